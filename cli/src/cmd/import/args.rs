//! The command line of `plantao import`.

use crate::cause::Needs;
use crate::failure::Failure;
use crate::when;
use clap::{Args, Subcommand, ValueEnum};
use plantao_client::import::{Decision, ImportOptions, MissingBookings};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Files, or a subcommand.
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
    /// List the imports, and the sources that are expected regularly
    List {
        /// Show at most this many, newest first
        #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
        limit: u32,
    },
    /// Withdraw what an import added and restore what it changed; revocations and later work stay
    Undo(UndoArgs),
}

#[derive(Debug, Args)]
pub(super) struct UndoArgs {
    /// The import: id or beginning of the id
    #[arg(value_name = "ID", required_unless_present = "last")]
    pub(super) import: Option<String>,
    /// The newest import that changed something
    #[arg(long, conflicts_with = "import")]
    pub(super) last: bool,
    /// Only count what would be undone
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    pub(super) yes: bool,
}

/// What to import, how, and what to prove afterwards.
#[derive(Debug, Default, PartialEq, Args)]
pub(super) struct FileArgs {
    /// Folders, files or ZIP archives
    #[arg(value_name = "PATH", required_unless_present = "every")]
    pub(super) paths: Vec<PathBuf>,
    /// The unit for data that does not name one
    #[arg(long, value_name = "UNIT")]
    pub(super) unit: Option<String>,
    /// Name of the source system; keeps its ids apart from those of other sources
    #[arg(long, value_name = "NAME", value_parser = source_name)]
    pub(super) source: Option<String>,
    /// Show what would be imported, and write nothing
    #[arg(long, conflicts_with_all = ["read_back", "conflicting"])]
    pub(super) dry_run: bool,
    /// Apply corrections, moves, cancellations and withdrawn consents; changes by staff stay
    #[arg(long)]
    update: bool,
    /// Import overlapping bookings of this source as deliberate overbookings (encaixes)
    #[arg(long)]
    encaixe: bool,
    /// With --update: what happens to coming bookings of this source that the export lacks
    #[arg(long, value_name = "WHAT", requires_all = ["update", "source"])]
    missing: Option<MissingArg>,
    /// Accept an export that is older than the last one, lacks a table, or ends without a line end
    #[arg(long)]
    trust_export: bool,
    /// Warn if this source is not imported again within this time, such as 24h; 0 turns that off and needs no files
    #[arg(long, value_name = "DURATION", value_parser = interval)]
    pub(super) every: Option<Duration>,
    /// File that corrects how columns are matched
    #[arg(long, value_name = "FILE")]
    pub(super) columns: Option<PathBuf>,
    /// Print how columns are matched, as a file for --columns, and import nothing
    #[arg(long)]
    pub(super) print_columns: bool,
    /// Write the refused rows into this folder, each with its reason
    #[arg(long, value_name = "DIR")]
    pub(super) refused: Option<PathBuf>,
    /// This possible duplicate is the patient already registered: FILE:LINE or the source's id; may be repeated
    #[arg(long, value_name = "KEY", allow_hyphen_values = true)]
    same_person: Vec<String>,
    /// This possible duplicate is another person: FILE:LINE or the source's id; may be repeated
    #[arg(long, value_name = "KEY", allow_hyphen_values = true)]
    other_person: Vec<String>,
    /// Read every document back and compare byte by byte
    #[arg(long)]
    pub(super) read_back: bool,
    /// For a test: a file of conflicting bookings, all of which the cluster must reject
    #[arg(long, value_name = "FILE")]
    pub(super) conflicting: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum MissingArg {
    Cancel,
    Keep,
}

impl ImportArgs {
    pub(crate) fn needs(&self) -> Needs {
        if self.files.print_columns { Needs::Unknown } else { Needs::PublicPort }
    }

    /// Whether it imports this path and no other.
    pub(crate) fn imports_only(&self, path: &Path) -> bool {
        self.command.is_none() && self.files.paths == [path]
    }
}

impl FileArgs {
    pub(super) fn options(&self) -> Result<ImportOptions, Failure> {
        if self.same_person.iter().any(|key| self.other_person.contains(key)) {
            let why = "one patient cannot be both the same person and another".into();
            return Err(Failure::BadValue { field: "--other-person", why });
        }
        let same = self.same_person.iter().map(|key| (key.clone(), Decision::SamePerson));
        let other = self.other_person.iter().map(|key| (key.clone(), Decision::OtherPerson));
        Ok(ImportOptions {
            source: self.source.clone(),
            unit: self.unit.clone(),
            is_dry_run: self.dry_run,
            is_update: self.update,
            allows_encaixes: self.encaixe,
            every: self.every,
            trusts_export: self.trust_export,
            missing: match self.missing {
                None => MissingBookings::Report,
                Some(MissingArg::Cancel) => MissingBookings::Cancel,
                Some(MissingArg::Keep) => MissingBookings::Keep,
            },
            decisions: same.chain(other).collect(),
            ..ImportOptions::default()
        })
    }
}

/// A folder may be called `list` or `undo`. This gives each reading of the command line in which such a word is an existing
/// folder, together with that folder's path.
pub(crate) fn with_folder_as_path(arguments: &[OsString]) -> impl Iterator<Item = (Vec<OsString>, PathBuf)> {
    let after_import = arguments.iter().enumerate().skip_while(|(_, word)| *word != "import");
    let folders = after_import.filter(|(_, word)| (*word == "list" || *word == "undo") && Path::new(word).is_dir());
    folders.map(|(at, word)| {
        let (mut arguments, path) = (arguments.to_vec(), Path::new(".").join(word));
        arguments[at] = path.clone().into();
        (arguments, path)
    })
}

/// As in an id: it stands before the labels of the source, with a colon between them.
fn source_name(text: &str) -> Result<String, &'static str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    if (1..=32).contains(&text.len()) && text.bytes().all(is_plain) {
        Ok(text.to_owned())
    } else {
        Err("1 to 32 letters, digits, hyphens and dots")
    }
}

fn interval(text: &str) -> Result<Duration, &'static str> {
    let ms = if text == "0" { Some(0) } else { when::span_ms(text) };
    ms.and_then(|ms| u64::try_from(ms).ok()).map(Duration::from_millis).ok_or("a time such as 24h or 7d, or 0")
}
