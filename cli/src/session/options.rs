//! Options that several commands share. This module imports no command, so that commands and their helpers can use these types
//! without a dependency cycle.

use crate::output::{Colour, Format};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgAction, Args};
use plantao_messages_help::LangOption;
use plantao_net::id::Id;
use plantao_net::identity::ClientRole;
use std::path::PathBuf;

/// Lists the roles in the help and in errors.
pub(crate) fn role_parser() -> impl TypedValueParser<Value = ClientRole> {
    PossibleValuesParser::new(ClientRole::ALL.map(ClientRole::as_str)).try_map(|name| name.parse::<ClientRole>())
}

pub(crate) fn person_role_parser() -> impl TypedValueParser<Value = ClientRole> {
    let roles = ClientRole::ALL.into_iter().filter(|role| !matches!(role, ClientRole::Integration | ClientRole::Web));
    PossibleValuesParser::new(roles.map(ClientRole::as_str)).try_map(|name| name.parse::<ClientRole>())
}

/// Options of every command. Each has a twin in the environment; the flag wins, then the environment, then the context.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct GlobalOptions {
    #[arg(
        long,
        short = 'c',
        global = true,
        env = "PLANTAO_CONTEXT",
        value_name = "NAME",
        help = "help-global-context"
    )]
    pub(crate) context: Option<String>,
    #[arg(long, global = true, env = "PLANTAO_CONFIG", value_name = "FILE", help = "help-global-config")]
    pub(crate) config: Option<PathBuf>,
    #[arg(
        long,
        global = true,
        env = "PLANTAO_ENDPOINTS",
        value_name = "ADDRESS",
        value_delimiter = ',',
        help = "help-global-endpoint"
    )]
    pub(crate) endpoint: Vec<String>,
    #[arg(
        long,
        global = true,
        env = "PLANTAO_ADMIN_ENDPOINTS",
        value_name = "ADDRESS",
        value_delimiter = ',',
        help = "help-global-admin-endpoint"
    )]
    pub(crate) admin_endpoint: Vec<String>,
    #[arg(long, global = true, env = "PLANTAO_CA", value_name = "FILE", help = "help-global-ca")]
    pub(crate) ca: Option<PathBuf>,
    #[arg(long, global = true, env = "PLANTAO_CERT", value_name = "FILE", help = "help-global-cert")]
    pub(crate) cert: Option<PathBuf>,
    #[arg(long, global = true, env = "PLANTAO_KEY", value_name = "FILE", help = "help-global-key")]
    pub(crate) key: Option<PathBuf>,
    #[arg(long, global = true, env = "PLANTAO_CLUSTER", value_name = "NAME", help = "help-global-cluster")]
    pub(crate) cluster: Option<String>,
    #[arg(
        long,
        short = 'o',
        global = true,
        env = "PLANTAO_OUTPUT",
        value_name = "FORMAT",
        value_enum,
        default_value_t,
        help = "help-global-output"
    )]
    pub(crate) output: Format,
    #[command(flatten)]
    _lang: LangOption,
    #[arg(long, global = true, env = "PLANTAO_ZONE", value_name = "ZONE", help = "help-global-zone")]
    pub(crate) zone: Option<String>,
    #[arg(
        long,
        global = true,
        env = "PLANTAO_COLOR",
        value_name = "WHEN",
        value_enum,
        default_value_t,
        help = "help-global-color"
    )]
    pub(crate) color: Colour,
    #[arg(long, global = true, env = "PLANTAO_TIMEOUT", value_name = "SEC", default_value_t = 30,
        value_parser = crate::time::seconds_parser(1..=540), help = "help-global-timeout")]
    pub(crate) timeout: u64,
    #[arg(long, global = true, env = "PLANTAO_STALE", action = ArgAction::SetTrue, help = "help-global-stale")]
    pub(crate) stale: bool,
    #[arg(long, global = true, env = "PLANTAO_STALENESS_MAX", value_name = "SEC",
        value_parser = crate::time::seconds_parser(1..=4_000_000).try_map(u32::try_from), help = "help-global-staleness-max")]
    pub(crate) staleness_max: Option<u32>,
    #[arg(long, global = true, env = "PLANTAO_PROVISIONAL", action = ArgAction::SetTrue, help = "help-global-provisional")]
    pub(crate) provisional: bool,
    #[arg(long, global = true, env = "PLANTAO_NO_INPUT", action = ArgAction::SetTrue, help = "help-global-no-input")]
    pub(crate) no_input: bool,
    #[arg(long, short = 'q', global = true, env = "PLANTAO_QUIET", action = ArgAction::SetTrue, help = "help-global-quiet")]
    pub(crate) quiet: bool,
}

/// Options of commands that change something: they make a repetition harmless.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct WriteOptions {
    #[arg(long, value_name = "UUID", help = "help-write-request-id")]
    pub(crate) request_id: Option<Id>,
    #[arg(long, value_name = "TIME", help = "help-write-not-after")]
    pub(crate) not_after: Option<String>,
}

#[derive(Debug, Clone, Args)]
pub(crate) struct PatientListOptions {
    #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
    pub(crate) patient: String,
    #[arg(long, help = "help-of-patient-newest-first")]
    pub(crate) newest_first: bool,
}

/// Returns the parser of an argument that takes one of the names in `choices`.
pub(crate) fn choice_parser<T: Copy + Send + Sync>(choices: &'static [(&str, T)]) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(choices.iter().map(|(name, _)| *name)).map(|given| {
        let (_, value) = choices.iter().find(|(name, _)| *name == given).expect("clap has checked the name");
        *value
    })
}
