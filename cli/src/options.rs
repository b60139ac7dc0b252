//! Options that several commands share. Nothing here knows a command, so that commands and what they use may name these
//! types without a circle.

use crate::output::{Colour, Format};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgAction, Args};
use plantao_client::id::Id;
use plantao_client::identity::Kind;
use plantao_text_help::LangOption;
use std::path::PathBuf;

/// Lists the roles in the help and in errors.
pub(crate) fn role() -> impl TypedValueParser<Value = Kind> {
    PossibleValuesParser::new(Kind::ALL.map(Kind::as_str)).try_map(|name| name.parse::<Kind>())
}

pub(crate) fn role_of_person() -> impl TypedValueParser<Value = Kind> {
    let roles = Kind::ALL.into_iter().filter(|role| !matches!(role, Kind::Integration | Kind::Web));
    PossibleValuesParser::new(roles.map(Kind::as_str)).try_map(|name| name.parse::<Kind>())
}

/// Options of every command. Each has a twin in the environment; the flag wins, then the environment, then the context.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// Context to use, instead of the current one
    #[arg(long, short = 'c', global = true, env = "PLANTAO_CONTEXT", value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// Contexts file
    #[arg(long, global = true, env = "PLANTAO_CONFIG", value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// Public addresses, host:port
    #[arg(long, global = true, env = "PLANTAO_ENDPOINTS", value_name = "ADDRESS", value_delimiter = ',')]
    pub(crate) endpoint: Vec<String>,
    /// Admin addresses, host:port
    #[arg(long, global = true, env = "PLANTAO_ADMIN_ENDPOINTS", value_name = "ADDRESS", value_delimiter = ',')]
    pub(crate) admin_endpoint: Vec<String>,
    /// Root certificates of the cluster, PEM
    #[arg(long, global = true, env = "PLANTAO_CA", value_name = "FILE")]
    pub(crate) ca: Option<PathBuf>,
    /// Your certificate, PEM
    #[arg(long, global = true, env = "PLANTAO_CERT", value_name = "FILE")]
    pub(crate) cert: Option<PathBuf>,
    /// Key of the certificate, PEM, readable by its owner only
    #[arg(long, global = true, env = "PLANTAO_KEY", value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// Short name of the cluster that has to answer
    #[arg(long, global = true, env = "PLANTAO_CLUSTER", value_name = "NAME")]
    pub(crate) cluster: Option<String>,
    /// How results are printed
    #[arg(
        long,
        short = 'o',
        global = true,
        env = "PLANTAO_OUTPUT",
        value_name = "FORMAT",
        value_enum,
        default_value_t
    )]
    pub(crate) output: Format,
    #[command(flatten)]
    _lang: LangOption,
    /// Time zone; default: that of the unit, or America/Sao_Paulo
    #[arg(long, global = true, env = "PLANTAO_ZONE", value_name = "ZONE")]
    pub(crate) zone: Option<String>,
    /// When colours are used
    #[arg(long, global = true, env = "PLANTAO_COLOR", value_name = "WHEN", value_enum, default_value_t)]
    pub(crate) color: Colour,
    /// Timeout for an answer, in seconds
    #[arg(long, global = true, env = "PLANTAO_TIMEOUT", value_name = "SEC", default_value_t = 30,
        value_parser = clap::value_parser!(u64).range(1..=540))]
    pub(crate) timeout: u64,
    /// Read from the nearest node, even without a leader; the data may be stale
    #[arg(long, global = true, env = "PLANTAO_STALE", action = ArgAction::SetTrue)]
    pub(crate) stale: bool,
    /// With --stale: refuse an answer older than this, in seconds
    #[arg(long, global = true, env = "PLANTAO_STALENESS_MAX", value_name = "SEC",
        value_parser = clap::value_parser!(u32).range(1..=4_000_000))]
    pub(crate) staleness_max: Option<u32>,
    /// If the unit's node is cut off, save the write on that node only (provisional) and exit with code 13
    #[arg(long, global = true, env = "PLANTAO_PROVISIONAL", action = ArgAction::SetTrue)]
    pub(crate) provisional: bool,
    /// Never ask; fail where an answer would be needed
    #[arg(long, global = true, env = "PLANTAO_NO_INPUT", action = ArgAction::SetTrue)]
    pub(crate) no_input: bool,
    /// Print no messages except errors
    #[arg(long, short = 'q', global = true, env = "PLANTAO_QUIET", action = ArgAction::SetTrue)]
    pub(crate) quiet: bool,
}

/// Options of commands that change something: they make a repetition harmless.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct Write {
    /// Retry the request with this id; the cluster applies it at most once
    #[arg(long, value_name = "UUID")]
    pub(crate) request_id: Option<Id>,
    /// Deadline of the request; when retrying, use the one that the first attempt printed
    #[arg(long, value_name = "TIME")]
    pub(crate) not_after: Option<String>,
}

/// Whose things a list is of, and in which order.
#[derive(Debug, Clone, Args)]
pub(crate) struct OfPatient {
    /// Patient
    #[arg(long, value_name = "PATIENT")]
    pub(crate) patient: String,
    /// Newest first
    #[arg(long)]
    pub(crate) newest_first: bool,
}
