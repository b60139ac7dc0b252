//! The command tree and its dispatch. Each `about` and `help` is the id of a text in [`plantao_messages`]. Options that several
//! commands share are in [`crate::session::options`].

use crate::backup::{compliance, computer, copies, drill, unplugged_disks};
use crate::clinic::{
    agenda, audit, consent, directory, file, image, import, outbox, patient, pending, person, record, undo, watch,
};
use crate::cluster::{failover, gateway, leadership, member, quorum, restart, switchover, token, upgrade};
use crate::exit::Exit;
use crate::failure::Result;
use crate::monitoring::{digest, doctor, endpoint, events, health, history, logs, notice, status, support, todo, top};
use crate::privacy::{erasure, retention};
use crate::security::{keys, lock, pki};
use crate::session::options::GlobalOptions;
use crate::session::reachability::RequiredPorts;
use crate::session::{Session, reachability};
use crate::utilities::{bench, completion, context, explain, man, runbook, version};
use crate::{backup, monthly, privacy};
use clap::{CommandFactory, Parser, Subcommand};
use futures_util::future::LocalBoxFuture;

#[derive(Debug, Parser)]
#[command(
    name = "plantao",
    version,
    propagate_version = false,
    disable_help_subcommand = true,
    max_term_width = 100,
    about = "help-args"
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: GlobalOptions,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(about = "help-args-todo")]
    Todo(todo::TodoArgs),
    #[command(about = "help-args-monthly")]
    Monthly(monthly::MonthlyArgs),
    #[command(about = "help-args-logs")]
    Logs(logs::LogsArgs),
    #[command(about = "help-args-support")]
    Support(support::SupportArgs),
    #[command(about = "help-args-restart")]
    Restart(restart::RestartArgs),
    #[command(about = "help-args-status")]
    Status(status::StatusArgs),
    #[command(about = "help-args-top")]
    Top,
    #[command(about = "help-args-health")]
    Health,
    #[command(about = "help-args-doctor")]
    Doctor(doctor::DoctorArgs),
    #[command(about = "help-args-events")]
    Events(events::EventsArgs),
    #[command(about = "help-args-endpoint")]
    Endpoint(endpoint::EndpointArgs),
    #[command(about = "help-args-switchover")]
    Switchover(switchover::SwitchoverArgs),
    #[command(about = "help-args-failback")]
    Failback(switchover::FailbackArgs),
    #[command(about = "help-args-failover")]
    Failover(failover::FailoverArgs),
    #[command(about = "help-args-pause")]
    Pause(leadership::TimedChangeArgs),
    #[command(about = "help-args-resume")]
    Resume(leadership::ConfirmationArgs),
    #[command(subcommand, about = "help-args-node")]
    Node(leadership::NodeCommand),
    #[command(subcommand, about = "help-args-maintenance")]
    Maintenance(leadership::MaintenanceCommand),
    #[command(about = "help-args-history")]
    History(history::HistoryArgs),
    #[command(subcommand, about = "help-args-notice")]
    Notice(notice::NoticeCommand),
    #[command(subcommand, name = "gateway", about = "help-args-door")]
    Gateway(gateway::GatewayCommand),
    #[command(about = "help-args-outbox")]
    Outbox(outbox::OutboxArgs),
    #[command(about = "help-args-pending")]
    Pending(pending::PendingArgs),
    #[command(about = "help-args-digest")]
    Digest(digest::DigestArgs),
    #[command(subcommand, about = "help-args-quorum")]
    Quorum(quorum::QuorumCommand),
    #[command(about = "help-args-copies")]
    Copies(copies::CopiesArgs),
    #[command(subcommand, about = "help-args-compliance")]
    Compliance(compliance::ComplianceCommand),
    #[command(about = "help-args-watch")]
    Watch(watch::WatchArgs),
    #[command(about = "help-args-import")]
    Import(import::ImportArgs),
    #[command(about = "help-args-bench")]
    Bench(bench::BenchArgs),
    #[command(subcommand, about = "help-args-patient")]
    Patient(patient::PatientCommand),
    #[command(subcommand, about = "help-args-agenda")]
    Agenda(agenda::AgendaCommand),
    #[command(subcommand, about = "help-args-record")]
    Record(record::RecordCommand),
    #[command(subcommand, about = "help-args-consent")]
    Consent(consent::ConsentCommand),
    #[command(subcommand, about = "help-args-image")]
    Image(image::ImageCommand),
    #[command(subcommand, about = "help-args-file")]
    File(file::FileCommand),
    #[command(subcommand, about = "help-args-unit")]
    Unit(directory::UnitCommand),
    #[command(subcommand, about = "help-args-practitioner")]
    Practitioner(directory::PractitionerCommand),
    #[command(subcommand, about = "help-args-room")]
    Room(directory::RoomCommand),
    #[command(subcommand, name = "undo", about = "help-args-restore")]
    Undo(undo::UndoCommand),
    #[command(subcommand, name = "backup", about = "help-args-archive")]
    Backup(backup::BackupCommand),
    #[command(subcommand, name = "computer", about = "help-args-protect")]
    Computer(computer::ComputerCommand),
    #[command(subcommand, about = "help-args-drill")]
    Drill(drill::DrillCommand),
    #[command(subcommand, about = "help-args-audit")]
    Audit(audit::AuditCommand),
    #[command(subcommand, about = "help-args-person")]
    Person(person::PersonCommand),
    #[command(about = "help-args-privacy")]
    Privacy(privacy::PrivacyArgs),
    #[command(subcommand, about = "help-args-retention")]
    Retention(retention::RetentionCommand),
    #[command(subcommand, about = "help-args-erasure")]
    Erasure(erasure::ErasureCommand),
    #[command(subcommand, about = "help-args-keys")]
    Keys(keys::KeysCommand),
    #[command(subcommand, about = "help-args-lock")]
    Lock(lock::LockCommand),
    #[command(subcommand, about = "help-args-pki")]
    Pki(pki::PkiCommand),
    #[command(subcommand, about = "help-args-member")]
    Member(member::MemberCommand),
    #[command(subcommand, about = "help-args-token")]
    Token(token::TokenCommand),
    #[command(subcommand, about = "help-args-upgrade")]
    Upgrade(upgrade::UpgradeCommand),
    #[command(subcommand, about = "help-args-context")]
    Context(context::ContextCommand),
    #[command(about = "help-args-completion")]
    Completion(completion::CompletionArgs),
    #[command(about = "help-args-runbook")]
    Runbook(runbook::RunbookArgs),
    #[command(about = "help-args-man")]
    Man(man::ManArgs),
    #[command(about = "help-args-explain")]
    Explain(explain::ExplainArgs),
    #[command(about = "help-args-version")]
    Version,
}

impl Command {
    /// Updates the context's addresses and the state of backup disks where the command depends on them, then runs the command.
    pub(crate) async fn run(self, session: &Session) -> Result<Exit> {
        if !matches!(self, Self::Context(_) | Self::Completion(_) | Self::Man(_) | Self::Explain(_) | Self::Version) {
            crate::session::context::sync_context_with_members(&session.global).await;
        }
        if matches!(
            self,
            Self::Status(_)
                | Self::Todo(_)
                | Self::Compliance(_)
                | Self::Backup(backup::BackupCommand::Status | backup::BackupCommand::Attach(_))
        ) {
            Box::pin(unplugged_disks::report_disk_changes(session)).await;
        }
        reachability::run_with_diagnosis(self.required_ports(session), session, self.dispatch(session)).await
    }

    fn required_ports(&self, session: &Session) -> RequiredPorts {
        use Command::*;
        match self {
            Watch(_) | Bench(_) | Patient(_) | Agenda(_) | Record(_) | Consent(_) | Image(_) | File(_) | Unit(_)
            | Practitioner(_) | Room(_) | Undo(_) | Audit(_) | Person(_) | Retention(_) | Erasure(_) | Privacy(_)
            | Computer(_) => RequiredPorts::PublicPort,
            Import(args) => args.required_ports(),
            Outbox(args) => args.required_ports(),
            Pending(args) => args.required_ports(session),
            Member(_) | Token(_) | Switchover(_) | Failback(_) | History(_) | Notice(_) => RequiredPorts::Leader,
            Pki(pki::PkiCommand::Admit(_) | pki::PkiCommand::List { dir: None, .. }) => RequiredPorts::AdminPorts,
            Pki(_)
            | Backup(backup::BackupCommand::Verify { .. } | backup::BackupCommand::Auto(_))
            | Context(_)
            | Completion(_)
            | Man(_)
            | Explain(_)
            | Version => RequiredPorts::Unknown,
            _ => RequiredPorts::AdminPorts,
        }
    }

    /// Boxes each command's future separately. A single future would repeat every command's code in its state machine and
    /// destructor.
    fn dispatch(self, session: &Session) -> LocalBoxFuture<'_, Result<Exit>> {
        match self {
            Self::Todo(args) => Box::pin(todo::run(args, session)),
            Self::Monthly(args) => Box::pin(monthly::run(args, session)),
            Self::Logs(args) => Box::pin(logs::run(args, session)),
            Self::Support(args) => Box::pin(support::run(args, session)),
            Self::Restart(args) => Box::pin(restart::run(args, session)),
            Self::Person(command) => Box::pin(person::run(command, session)),
            Self::Notice(command) => Box::pin(notice::run(command, session)),
            Self::Gateway(command) => Box::pin(gateway::run(command, session)),
            Self::Outbox(args) => Box::pin(outbox::run(args, session)),
            Self::Pending(args) => Box::pin(pending::run(args, session)),
            Self::Status(args) => Box::pin(status::run(args, session, todo::fetch_summary_line(session))),
            Self::Top => Box::pin(top::run(session)),
            Self::Health => Box::pin(health::run(session)),
            Self::Doctor(args) => Box::pin(doctor::run(args, session)),
            Self::Events(args) => Box::pin(events::run(args, session)),
            Self::Endpoint(args) => Box::pin(endpoint::run(args, session)),
            Self::Switchover(args) => Box::pin(switchover::run(args, session)),
            Self::Failback(args) => Box::pin(switchover::failback(args, session)),
            Self::Failover(args) => Box::pin(failover::run(args, session)),
            Self::Pause(args) => Box::pin(leadership::pause_automation(args, session)),
            Self::Resume(consent) => Box::pin(leadership::resume_automation(consent, session)),
            Self::Node(command) => Box::pin(leadership::run_node_command(command, session)),
            Self::Maintenance(command) => Box::pin(leadership::run_maintenance_command(command, session)),
            Self::History(args) => Box::pin(history::run(args, session)),
            Self::Digest(args) => Box::pin(digest::run(args, session)),
            Self::Quorum(command) => Box::pin(quorum::run(command, session)),
            Self::Copies(args) => Box::pin(copies::run(args, session)),
            Self::Compliance(command) => Box::pin(compliance::run(command, session)),
            Self::Watch(args) => Box::pin(watch::run(args, session)),
            Self::Import(args) => Box::pin(import::run(args, session)),
            Self::Bench(args) => Box::pin(bench::run(args, session)),
            Self::Patient(command) => Box::pin(patient::run(command, session)),
            Self::Agenda(command) => Box::pin(agenda::run(command, session)),
            Self::Record(command) => Box::pin(record::run(command, session)),
            Self::Consent(command) => Box::pin(consent::run(command, session)),
            Self::Image(command) => Box::pin(image::run(command, session)),
            Self::File(command) => Box::pin(file::run(command, session)),
            Self::Unit(command) => Box::pin(directory::run_unit_command(command, session)),
            Self::Practitioner(command) => Box::pin(directory::run_practitioner_command(command, session)),
            Self::Room(command) => Box::pin(directory::run_room_command(command, session)),
            Self::Undo(command) => Box::pin(undo::run(command, session)),
            Self::Backup(command) => Box::pin(backup::run(command, session)),
            Self::Computer(command) => Box::pin(computer::run(command, session)),
            Self::Drill(command) => Box::pin(drill::run(command, session)),
            Self::Audit(command) => Box::pin(audit::run(command, session)),
            Self::Privacy(args) => Box::pin(privacy::run(args, session)),
            Self::Retention(command) => Box::pin(retention::run(command, session)),
            Self::Erasure(command) => Box::pin(erasure::run(command, session)),
            Self::Keys(command) => Box::pin(keys::run(command, session)),
            Self::Lock(command) => Box::pin(lock::run(command, session)),
            Self::Pki(command) => Box::pin(pki::run(command, session)),
            Self::Member(command) => Box::pin(member::run(command, session)),
            Self::Token(command) => Box::pin(token::run(command, session)),
            Self::Upgrade(command) => Box::pin(upgrade::run(command, session)),
            Self::Context(command) => Box::pin(context::run(command, session)),
            Self::Completion(args) => Box::pin(async move { completion::run(&args, Cli::command(), session) }),
            Self::Runbook(args) => Box::pin(runbook::run(args, session)),
            Self::Man(args) => Box::pin(async move { man::run(&args, Cli::command(), session) }),
            Self::Explain(args) => Box::pin(async move { explain::run(&args, session) }),
            Self::Version => Box::pin(async move { version::run(session) }),
        }
    }
}
