//! The command tree and its dispatch. The English help here is what `--lang en` shows. The Portuguese help is in
//! [`plantao_text`], and options that several commands share are in [`crate::options`].

use crate::cause::{self, Needs};
use crate::cmd;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Global;
use crate::session::Session;
use clap::{Parser, Subcommand};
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
    /// Options of every command.
    #[command(flatten)]
    pub(crate) global: Global,
    /// What to do.
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// What to do.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(about = "help-args-todo")]
    Todo(cmd::todo::TodoArgs),
    #[command(about = "help-args-monthly")]
    Monthly(cmd::monthly::MonthlyArgs),
    #[command(about = "help-args-logs")]
    Logs(cmd::logs::LogsArgs),
    #[command(about = "help-args-support")]
    Support(cmd::support::SupportArgs),
    #[command(about = "help-args-restart")]
    Restart(cmd::restart::RestartArgs),
    #[command(about = "help-args-status")]
    Status(cmd::status::StatusArgs),
    #[command(about = "help-args-top")]
    Top,
    #[command(about = "help-args-health")]
    Health,
    #[command(about = "help-args-doctor")]
    Doctor(cmd::doctor::DoctorArgs),
    #[command(about = "help-args-events")]
    Events(cmd::events::EventsArgs),
    #[command(about = "help-args-endpoint")]
    Endpoint(cmd::endpoint::EndpointArgs),
    #[command(about = "help-args-switchover")]
    Switchover(cmd::switchover::SwitchoverArgs),
    #[command(about = "help-args-failback")]
    Failback(cmd::switchover::FailbackArgs),
    #[command(about = "help-args-failover")]
    Failover(cmd::failover::FailoverArgs),
    #[command(about = "help-args-pause")]
    Pause(cmd::lead::Until),
    #[command(about = "help-args-resume")]
    Resume(cmd::lead::Consent),
    #[command(subcommand, about = "help-args-node")]
    Node(cmd::lead::NodeCommand),
    #[command(subcommand, about = "help-args-maintenance")]
    Maintenance(cmd::lead::MaintenanceCommand),
    #[command(about = "help-args-history")]
    History(cmd::history::HistoryArgs),
    #[command(subcommand, about = "help-args-notice")]
    Notice(cmd::notice::NoticeCommand),
    #[command(subcommand, name = "gateway", about = "help-args-door")]
    Door(cmd::door::DoorCommand),
    #[command(about = "help-args-outbox")]
    Outbox(cmd::outbox::OutboxArgs),
    #[command(about = "help-args-pending")]
    Pending(cmd::pending::PendingArgs),
    #[command(about = "help-args-digest")]
    Digest(cmd::digest::DigestArgs),
    #[command(subcommand, about = "help-args-quorum")]
    Quorum(cmd::quorum::QuorumCommand),
    #[command(about = "help-args-copies")]
    Copies(cmd::copies::CopiesArgs),
    #[command(subcommand, about = "help-args-compliance")]
    Compliance(cmd::compliance::ComplianceCommand),
    #[command(about = "help-args-watch")]
    Watch(cmd::watch::WatchArgs),
    #[command(about = "help-args-import")]
    Import(cmd::import::ImportArgs),
    #[command(about = "help-args-bench")]
    Bench(cmd::bench::BenchArgs),
    #[command(subcommand, about = "help-args-patient")]
    Patient(cmd::patient::PatientCommand),
    #[command(subcommand, about = "help-args-agenda")]
    Agenda(cmd::agenda::AgendaCommand),
    #[command(subcommand, about = "help-args-record")]
    Record(cmd::record::RecordCommand),
    #[command(subcommand, about = "help-args-consent")]
    Consent(cmd::consent::ConsentCommand),
    #[command(subcommand, about = "help-args-image")]
    Image(cmd::image::ImageCommand),
    #[command(subcommand, about = "help-args-file")]
    File(cmd::file::FileCommand),
    #[command(subcommand, about = "help-args-unit")]
    Unit(cmd::directory::UnitCommand),
    #[command(subcommand, about = "help-args-practitioner")]
    Practitioner(cmd::directory::PractitionerCommand),
    #[command(subcommand, about = "help-args-room")]
    Room(cmd::directory::RoomCommand),
    #[command(subcommand, name = "undo", about = "help-args-restore")]
    Restore(cmd::restore::RestoreCommand),
    #[command(subcommand, name = "backup", about = "help-args-archive")]
    Archive(cmd::archive::ArchiveCommand),
    #[command(subcommand, name = "computer", about = "help-args-protect")]
    Protect(cmd::protect::ProtectCommand),
    #[command(subcommand, about = "help-args-drill")]
    Drill(cmd::drill::DrillCommand),
    #[command(subcommand, about = "help-args-audit")]
    Audit(cmd::audit::AuditCommand),
    #[command(subcommand, about = "help-args-person")]
    Person(cmd::person::PersonCommand),
    #[command(about = "help-args-privacy")]
    Privacy(cmd::privacy::PrivacyArgs),
    #[command(subcommand, about = "help-args-retention")]
    Retention(cmd::retention::RetentionCommand),
    #[command(subcommand, about = "help-args-erasure")]
    Erasure(cmd::erasure::ErasureCommand),
    #[command(subcommand, about = "help-args-keys")]
    Keys(cmd::keys::KeysCommand),
    #[command(subcommand, about = "help-args-lock")]
    Lock(cmd::lock::LockCommand),
    #[command(subcommand, about = "help-args-pki")]
    Pki(cmd::pki::PkiCommand),
    #[command(subcommand, about = "help-args-member")]
    Member(cmd::member::MemberCommand),
    #[command(subcommand, about = "help-args-token")]
    Token(cmd::token::TokenCommand),
    #[command(subcommand, about = "help-args-upgrade")]
    Upgrade(cmd::upgrade::UpgradeCommand),
    #[command(subcommand, about = "help-args-context")]
    Context(cmd::context::ContextCommand),
    #[command(about = "help-args-completion")]
    Completion(cmd::completion::CompletionArgs),
    #[command(about = "help-args-runbook")]
    Runbook(cmd::runbook::RunbookArgs),
    #[command(about = "help-args-man")]
    Man(cmd::man::ManArgs),
    #[command(about = "help-args-explain")]
    Explain(cmd::explain::ExplainArgs),
    #[command(about = "help-args-version")]
    Version,
}

impl Command {
    pub(crate) async fn run(self, session: &Session) -> Result<Exit, Failure> {
        if !matches!(self, Self::Context(_) | Self::Completion(_) | Self::Man(_) | Self::Explain(_) | Self::Version) {
            crate::context::follow_members(&session.global).await;
        }
        if matches!(
            self,
            Self::Status(_)
                | Self::Todo(_)
                | Self::Compliance(_)
                | Self::Archive(cmd::archive::ArchiveCommand::Status | cmd::archive::ArchiveCommand::Attach(_))
        ) {
            Box::pin(cmd::archive::departures::report(session)).await;
        }
        cause::run(self.needs(session), session, self.dispatch(session)).await
    }

    fn needs(&self, session: &Session) -> Needs {
        use Command::*;
        match self {
            Watch(_) | Bench(_) | Patient(_) | Agenda(_) | Record(_) | Consent(_) | Image(_) | File(_) | Unit(_)
            | Practitioner(_) | Room(_) | Restore(_) | Audit(_) | Person(_) | Retention(_) | Erasure(_)
            | Privacy(_) | Protect(_) => Needs::PublicPort,
            Import(args) => args.needs(),
            Outbox(args) => args.needs(),
            Pending(args) => args.needs(session),
            Member(_) | Token(_) | Switchover(_) | Failback(_) | History(_) | Notice(_) => Needs::Leader,
            Pki(cmd::pki::PkiCommand::Admit(_) | cmd::pki::PkiCommand::List { dir: None, .. }) => Needs::AdminPorts,
            Pki(_)
            | Archive(cmd::archive::ArchiveCommand::Verify { .. } | cmd::archive::ArchiveCommand::Auto(_))
            | Context(_)
            | Completion(_)
            | Man(_)
            | Explain(_)
            | Version => Needs::Unknown,
            _ => Needs::AdminPorts,
        }
    }

    /// Boxes each command's future separately. A single future would repeat every command's code in its state machine and
    /// destructor.
    fn dispatch(self, session: &Session) -> LocalBoxFuture<'_, Result<Exit, Failure>> {
        match self {
            Self::Todo(args) => Box::pin(cmd::todo::run(args, session)),
            Self::Monthly(args) => Box::pin(cmd::monthly::run(args, session)),
            Self::Logs(args) => Box::pin(cmd::logs::run(args, session)),
            Self::Support(args) => Box::pin(cmd::support::run(args, session)),
            Self::Restart(args) => Box::pin(cmd::restart::run(args, session)),
            Self::Person(command) => Box::pin(cmd::person::run(command, session)),
            Self::Notice(command) => Box::pin(cmd::notice::run(command, session)),
            Self::Door(command) => Box::pin(cmd::door::run(command, session)),
            Self::Outbox(args) => Box::pin(cmd::outbox::run(args, session)),
            Self::Pending(args) => Box::pin(cmd::pending::run(args, session)),
            Self::Status(args) => Box::pin(cmd::status::run(args, session)),
            Self::Top => Box::pin(cmd::top::run(session)),
            Self::Health => Box::pin(cmd::health::run(session)),
            Self::Doctor(args) => Box::pin(cmd::doctor::run(args, session)),
            Self::Events(args) => Box::pin(cmd::events::run(args, session)),
            Self::Endpoint(args) => Box::pin(cmd::endpoint::run(args, session)),
            Self::Switchover(args) => Box::pin(cmd::switchover::run(args, session)),
            Self::Failback(args) => Box::pin(cmd::switchover::failback(args, session)),
            Self::Failover(args) => Box::pin(cmd::failover::run(args, session)),
            Self::Pause(args) => Box::pin(cmd::lead::pause(args, session)),
            Self::Resume(consent) => Box::pin(cmd::lead::resume(consent, session)),
            Self::Node(command) => Box::pin(cmd::lead::node(command, session)),
            Self::Maintenance(command) => Box::pin(cmd::lead::maintenance(command, session)),
            Self::History(args) => Box::pin(cmd::history::run(args, session)),
            Self::Digest(args) => Box::pin(cmd::digest::run(args, session)),
            Self::Quorum(command) => Box::pin(cmd::quorum::run(command, session)),
            Self::Copies(args) => Box::pin(cmd::copies::run(args, session)),
            Self::Compliance(command) => Box::pin(cmd::compliance::run(command, session)),
            Self::Watch(args) => Box::pin(cmd::watch::run(args, session)),
            Self::Import(args) => Box::pin(cmd::import::run(args, session)),
            Self::Bench(args) => Box::pin(cmd::bench::run(args, session)),
            Self::Patient(command) => Box::pin(cmd::patient::run(command, session)),
            Self::Agenda(command) => Box::pin(cmd::agenda::run(command, session)),
            Self::Record(command) => Box::pin(cmd::record::run(command, session)),
            Self::Consent(command) => Box::pin(cmd::consent::run(command, session)),
            Self::Image(command) => Box::pin(cmd::image::run(command, session)),
            Self::File(command) => Box::pin(cmd::file::run(command, session)),
            Self::Unit(command) => Box::pin(cmd::directory::units(command, session)),
            Self::Practitioner(command) => Box::pin(cmd::directory::practitioners(command, session)),
            Self::Room(command) => Box::pin(cmd::directory::rooms(command, session)),
            Self::Restore(command) => Box::pin(cmd::restore::run(command, session)),
            Self::Archive(command) => Box::pin(cmd::archive::run(command, session)),
            Self::Protect(command) => Box::pin(cmd::protect::run(command, session)),
            Self::Drill(command) => Box::pin(cmd::drill::run(command, session)),
            Self::Audit(command) => Box::pin(cmd::audit::run(command, session)),
            Self::Privacy(args) => Box::pin(cmd::privacy::run(args, session)),
            Self::Retention(command) => Box::pin(cmd::retention::run(command, session)),
            Self::Erasure(command) => Box::pin(cmd::erasure::run(command, session)),
            Self::Keys(command) => Box::pin(cmd::keys::run(command, session)),
            Self::Lock(command) => Box::pin(cmd::lock::run(command, session)),
            Self::Pki(command) => Box::pin(cmd::pki::run(command, session)),
            Self::Member(command) => Box::pin(cmd::member::run(command, session)),
            Self::Token(command) => Box::pin(cmd::token::run(command, session)),
            Self::Upgrade(command) => Box::pin(cmd::upgrade::run(command, session)),
            Self::Context(command) => Box::pin(cmd::context::run(command, session)),
            Self::Completion(args) => Box::pin(async move { cmd::completion::run(&args, session) }),
            Self::Runbook(args) => Box::pin(cmd::runbook::run(args, session)),
            Self::Man(args) => Box::pin(async move { cmd::man::run(&args, session) }),
            Self::Explain(args) => Box::pin(async move { cmd::explain::run(&args, session) }),
            Self::Version => Box::pin(async move { cmd::version::run(session) }),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use std::path::{Path, PathBuf};

    fn sources(directory: &Path, found: &mut Vec<PathBuf>) {
        for entry in std::fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { sources(&path, found) } else { found.push(path) }
        }
    }

    /// This file imports every command, so a module that commands use must import neither this file nor a command. Otherwise the
    /// whole CLI would be one dependency cycle, and no part could be read or built alone.
    #[test]
    fn shared_modules_import_neither_the_command_tree_nor_a_command() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
        let mut files = Vec::new();
        sources(&root, &mut files);
        assert!(files.len() > 50, "{}", files.len());
        for path in files {
            let name = path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
            let text = std::fs::read_to_string(&path).unwrap();
            // Help pages show the tree; golden files hold what commands print.
            if !matches!(name.as_str(), "args.rs" | "lib.rs" | "help.rs" | "golden.rs") {
                assert!(!text.contains("crate::args"), "{name} names the tree of commands");
                assert!(!text.contains("crate::cmd") || name.starts_with("cmd/"), "{name} names a command");
            }
        }
    }
}
