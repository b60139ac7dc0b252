//! The command line: the tree of commands, and where each leads. The English here is what `--lang en` shows; the
//! Portuguese stands in [`plantao_text`], options that several commands have in [`crate::options`].

use crate::cause::{self, Needs};
use crate::cmd;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Global;
use crate::session::Session;
use clap::{Parser, Subcommand};
use futures_util::future::LocalBoxFuture;

/// Operates a Plantão cluster
#[derive(Debug, Parser)]
#[command(name = "plantao", version, propagate_version = false, disable_help_subcommand = true, max_term_width = 100)]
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
    /// Show what is left to do, by urgency
    Todo(cmd::todo::TodoArgs),
    /// Do the monthly routine: backup, drills and proof of copies
    Monthly(cmd::monthly::MonthlyArgs),
    /// Show the recent log of a node or its web app
    Logs(cmd::logs::LogsArgs),
    /// Collect one file for support, without patient data
    Support(cmd::support::SupportArgs),
    /// Restart the nodes and web apps, one at a time
    Restart(cmd::restart::RestartArgs),
    /// Show the nodes and whether the cluster works
    Status(cmd::status::StatusArgs),
    /// Watch the cluster on one screen
    Top,
    /// Check the health of each node
    Health,
    /// Look for common problems, and say how to fix them
    Doctor(cmd::doctor::DoctorArgs),
    /// Show what happened on the nodes
    Events(cmd::events::EventsArgs),
    /// Print the address of a node, for scripts
    Endpoint(cmd::endpoint::EndpointArgs),
    /// Hand leadership to another node, without losing data
    Switchover(cmd::switchover::SwitchoverArgs),
    /// Hand leadership back to the preferred node
    Failback(cmd::switchover::FailbackArgs),
    /// Make a node the leader when the current leader is failing or unreachable
    Failover(cmd::failover::FailoverArgs),
    /// Pause automatic failover for a time; a leader that fails meanwhile is not replaced
    Pause(cmd::lead::Until),
    /// Resume automatic failover
    Resume(cmd::lead::Consent),
    /// Commands for one node
    #[command(subcommand)]
    Node(cmd::lead::NodeCommand),
    /// Start or end a maintenance window
    #[command(subcommand)]
    Maintenance(cmd::lead::MaintenanceCommand),
    /// Show each change of leader and how long writes waited
    History(cmd::history::HistoryArgs),
    /// E-mail about incidents, and the monthly report
    #[command(subcommand)]
    Notice(cmd::notice::NoticeCommand),
    /// Failover gateway: staff and programs work through another unit when their server stops
    #[command(subcommand, name = "gateway")]
    Door(cmd::door::DoorCommand),
    /// Show the provisional writes that nodes saved while cut off and have yet to deliver
    Outbox(cmd::outbox::OutboxArgs),
    /// List provisional writes that the cluster could not apply, and that need a person's decision
    Pending(cmd::pending::PendingArgs),
    /// Check that all nodes hold the same data
    Digest(cmd::digest::DigestArgs),
    /// Inspect the quorum, or recover from its loss
    #[command(subcommand)]
    Quorum(cmd::quorum::QuorumCommand),
    /// Show where the copies of the data are
    Copies(cmd::copies::CopiesArgs),
    /// Prove that there are enough copies in enough places
    #[command(subcommand)]
    Compliance(cmd::compliance::ComplianceCommand),
    /// Follow changes as they happen
    Watch(cmd::watch::WatchArgs),
    /// Import spreadsheets, calendars, FHIR files and images from other software
    Import(cmd::import::ImportArgs),
    /// Benchmark the cluster; writes synthetic data that cannot be deleted
    Bench(cmd::bench::BenchArgs),
    /// Patients
    #[command(subcommand)]
    Patient(cmd::patient::PatientCommand),
    /// Appointments
    #[command(subcommand)]
    Agenda(cmd::agenda::AgendaCommand),
    /// Patient records
    #[command(subcommand)]
    Record(cmd::record::RecordCommand),
    /// Consents
    #[command(subcommand)]
    Consent(cmd::consent::ConsentCommand),
    /// Clinical images
    #[command(subcommand)]
    Image(cmd::image::ImageCommand),
    /// Documents of patients and units: consent forms, reports, contracts
    #[command(subcommand)]
    File(cmd::file::FileCommand),
    /// Units
    #[command(subcommand)]
    Unit(cmd::directory::UnitCommand),
    /// Professionals
    #[command(subcommand)]
    Practitioner(cmd::directory::PractitionerCommand),
    /// Rooms
    #[command(subcommand)]
    Room(cmd::directory::RoomCommand),
    /// Undo changes to appointments, patients and records
    #[command(subcommand, name = "undo")]
    Restore(cmd::restore::RestoreCommand),
    /// Back up the last 30 days to disks and buckets
    #[command(subcommand, name = "backup")]
    Archive(cmd::archive::ArchiveCommand),
    /// Back up the clinic's other computers with restic
    #[command(subcommand, name = "computer")]
    Protect(cmd::protect::ProtectCommand),
    /// Run recovery drills, which test that the data can be restored
    #[command(subcommand)]
    Drill(cmd::drill::DrillCommand),
    /// The audit trail
    #[command(subcommand)]
    Audit(cmd::audit::AuditCommand),
    /// Manage the accounts of the web app
    #[command(subcommand)]
    Person(cmd::person::PersonCommand),
    /// LGPD tasks: deadlines, patients' copies, alerts, incidents and reports
    Privacy(cmd::privacy::PrivacyArgs),
    /// How long patients' data is kept, and legal holds
    #[command(subcommand)]
    Retention(cmd::retention::RetentionCommand),
    /// Follow the erasures of patients that the data protection officer requests in the web app
    #[command(subcommand)]
    Erasure(cmd::erasure::ErasureCommand),
    /// Check and rotate the root key and the recovery key
    #[command(subcommand)]
    Keys(cmd::keys::KeysCommand),
    /// Manage the lock, which keeps a server's keys off its disk in case of theft
    #[command(subcommand)]
    Lock(cmd::lock::LockCommand),
    /// Manage the certificates of the built-in certificate authority (CA)
    #[command(subcommand)]
    Pki(cmd::pki::PkiCommand),
    /// Add, replace and remove nodes, and choose the voters
    #[command(subcommand)]
    Member(cmd::member::MemberCommand),
    /// Tokens with which nodes join
    #[command(subcommand)]
    Token(cmd::token::TokenCommand),
    /// Follow and finish a rolling upgrade
    #[command(subcommand)]
    Upgrade(cmd::upgrade::UpgradeCommand),
    /// Saved connections to clusters
    #[command(subcommand)]
    Context(cmd::context::ContextCommand),
    /// Print a completion script for a shell
    Completion(cmd::completion::CompletionArgs),
    /// Write emergency runbooks for this cluster's current nodes, in Portuguese
    Runbook(cmd::runbook::RunbookArgs),
    /// Write the man pages of all commands into a directory
    Man(cmd::man::ManArgs),
    /// Explain an error code or an alert
    Explain(cmd::explain::ExplainArgs),
    /// Print the version
    Version,
}

impl Command {
    /// Does it.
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

    /// Each command has a box of its own. One future for all would repeat their code in its state machine and its destructor.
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

    /// This file names every command. Whatever a command uses must not name this file or a command: all of the tool would
    /// be one circle, and nothing in it could be read or built alone.
    #[test]
    fn what_commands_use_names_neither_the_tree_nor_a_command() {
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
