//! The command line of `plantao import`.

use crate::failure::{Failure, Result};
use crate::session::reachability::RequiredPorts;
use crate::time;
use clap::{Args, Subcommand, ValueEnum};
use plantao_import::{ImportOptions, MissingBookingPolicy, PatientDecision};
use plantao_text::Phrase;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The arguments of `plantao import`: either files or a subcommand.
#[derive(Debug, Args)]
#[command(subcommand_negates_reqs = true)]
pub(crate) struct ImportArgs {
    #[command(subcommand)]
    pub(super) command: Option<ImportCommand>,
    #[command(flatten)]
    pub(super) files: FileArgs,
}

#[derive(Debug, Subcommand)]
pub(super) enum ImportCommand {
    #[command(about = "help-import-list")]
    List {
        #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..), help = "help-history-limit")]
        limit: u32,
    },
    #[command(about = "help-import-undo")]
    Undo(UndoArgs),
}

#[derive(Debug, Args)]
pub(super) struct UndoArgs {
    #[arg(value_name = "ID", required_unless_present = "last", help = "help-import-undo-import")]
    pub(super) import: Option<String>,
    #[arg(long, conflicts_with = "import", help = "help-import-undo-last")]
    pub(super) last: bool,
    #[arg(long, help = "help-import-undo-dry-run")]
    pub(super) dry_run: bool,
    #[arg(long, help = "help-door-close-yes")]
    pub(super) yes: bool,
}

#[derive(Debug, Default, PartialEq, Args)]
pub(super) struct FileArgs {
    #[arg(value_name = "PATH", required_unless_present = "every", help = "help-import-file-paths")]
    pub(super) paths: Vec<PathBuf>,
    #[arg(long, value_name = "UNIT", help = "help-import-file-unit")]
    pub(super) unit: Option<String>,
    #[arg(long, value_name = "NAME", value_parser = parse_source_name, help = "help-import-file-source")]
    pub(super) source: Option<String>,
    #[arg(long, conflicts_with_all = ["read_back", "conflicting"], help = "help-import-file-dry-run")]
    pub(super) dry_run: bool,
    #[arg(long, help = "help-import-file-update")]
    update: bool,
    #[arg(long, help = "help-import-file-encaixe")]
    encaixe: bool,
    #[arg(long, value_name = "WHAT", requires_all = ["update", "source"], help = "help-import-file-missing")]
    missing: Option<MissingBookingAction>,
    #[arg(long, help = "help-import-file-trust-export")]
    trust_export: bool,
    #[arg(long, value_name = "DURATION", value_parser = parse_interval, help = "help-import-file-every")]
    pub(super) every: Option<Duration>,
    #[arg(long, value_name = "FILE", help = "help-import-file-columns")]
    pub(super) columns: Option<PathBuf>,
    #[arg(long, help = "help-import-file-print-columns")]
    pub(super) print_columns: bool,
    #[arg(long, value_name = "DIR", help = "help-import-file-refused")]
    pub(super) refused: Option<PathBuf>,
    #[arg(long, value_name = "KEY", allow_hyphen_values = true, help = "help-import-file-same-person")]
    same_person: Vec<String>,
    #[arg(long, value_name = "KEY", allow_hyphen_values = true, help = "help-import-file-other-person")]
    other_person: Vec<String>,
    #[arg(long, help = "help-import-file-read-back")]
    pub(super) read_back: bool,
    #[arg(long, value_name = "FILE", help = "help-import-file-conflicting")]
    pub(super) conflicting: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum MissingBookingAction {
    Cancel,
    Keep,
}

impl ImportArgs {
    pub(crate) fn required_ports(&self) -> RequiredPorts {
        if self.files.print_columns { RequiredPorts::Unknown } else { RequiredPorts::PublicPort }
    }

    /// Whether the command imports this path and no other.
    pub(crate) fn imports_only_this_path(&self, path: &Path) -> bool {
        self.command.is_none() && self.files.paths == [path]
    }
}

impl FileArgs {
    pub(super) fn import_options(&self) -> Result<ImportOptions> {
        if self.same_person.iter().any(|key| self.other_person.contains(key)) {
            return Err(Failure::bad_value("--other-person", Phrase("cli-one-patient-cannot-both-same")));
        }
        let same_people = self.same_person.iter().map(|key| (key.clone(), PatientDecision::SamePerson));
        let other_people = self.other_person.iter().map(|key| (key.clone(), PatientDecision::OtherPerson));
        Ok(ImportOptions {
            source: self.source.clone(),
            unit: self.unit.clone(),
            is_dry_run: self.dry_run,
            is_update: self.update,
            allows_encaixes: self.encaixe,
            every: self.every,
            trusts_export: self.trust_export,
            missing: match self.missing {
                None => MissingBookingPolicy::Report,
                Some(MissingBookingAction::Cancel) => MissingBookingPolicy::Cancel,
                Some(MissingBookingAction::Keep) => MissingBookingPolicy::Keep,
            },
            decisions: same_people.chain(other_people).collect(),
            ..ImportOptions::default()
        })
    }
}

/// A folder may be called `list` or `undo`. This gives each reading of the command line in which such a word is an existing
/// folder, together with that folder's path.
pub(crate) fn reread_subcommands_as_folders(arguments: &[OsString]) -> impl Iterator<Item = (Vec<OsString>, PathBuf)> {
    let after_import = arguments.iter().enumerate().skip_while(|(_, word)| *word != "import");
    let folders = after_import.filter(|(_, word)| (*word == "list" || *word == "undo") && Path::new(word).is_dir());
    folders.map(|(at, word)| {
        let mut arguments = arguments.to_vec();
        let path = Path::new(".").join(word);
        arguments[at] = path.clone().into();
        (arguments, path)
    })
}

/// Validates a source's name. In an id, the name comes before each label of the source, separated by a colon.
fn parse_source_name(text: &str) -> Result<String, &'static str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    if (1..=32).contains(&text.len()) && text.bytes().all(is_plain) {
        Ok(text.to_owned())
    } else {
        Err(Phrase("cli-1-to-32-letters").local())
    }
}

fn parse_interval(text: &str) -> Result<Duration, &'static str> {
    let ms = if text == "0" { Some(0) } else { time::parse_span_ms(text) };
    ms.and_then(|ms| u64::try_from(ms).ok()).map(Duration::from_millis).ok_or(Phrase("cli-time-such-as-24h").local())
}
