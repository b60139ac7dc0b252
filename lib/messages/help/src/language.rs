//! The one place that chooses the language of a command. The staff's pages, the e-mails and the runbooks do not ask: they are
//! in Portuguese.

use clap::builder::PossibleValue;
use plantao_messages::Lang;
use std::ffi::OsString;

const LANG_VARIABLE: &str = "PLANTAO_LANG";
/// The locale variables, in the order of precedence that POSIX defines.
const LOCALE_VARIABLES: [&str; 3] = ["LC_ALL", "LC_MESSAGES", "LANG"];

/// Makes the parser accept, check and describe `--lang`. Programs get its value from [`choose_language`].
#[derive(Clone, Debug, clap::Args)]
pub struct LangOption {
    #[arg(long, global = true, env = LANG_VARIABLE, value_name = "LANGUAGE",
        value_parser = [PossibleValue::new("pt-br").alias("pt"), PossibleValue::new("en")], help = "help-language-lang-option-lang")]
    lang: Option<String>,
}

/// The language of this process: `--lang`, then `PLANTAO_LANG`, then the locale. It does not need a command line that parses,
/// because help pages and usage errors follow it too.
pub fn choose_language(arguments: &[OsString]) -> Lang {
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty());
    let named = language_from_flag(arguments).or_else(|| Lang::from_name(variable(LANG_VARIABLE)?.to_str()?));
    named.unwrap_or_else(|| {
        let locale = LOCALE_VARIABLES.into_iter().find_map(variable).unwrap_or_default();
        // A locale is `language[_territory][.codeset][@modifier]`.
        if locale.to_string_lossy().split(['_', '.', '@']).next() == Some("pt") { Lang::PtBr } else { Lang::En }
    })
}

/// As in the parser, the flag of a subcommand overrides that of the program, and `--` ends the flags.
fn language_from_flag(arguments: &[OsString]) -> Option<Lang> {
    let mut words = arguments.iter().filter_map(|word| word.to_str()).take_while(|word| *word != "--");
    let mut lang = None;
    while let Some(word) = words.next() {
        let value = if word == "--lang" { words.next() } else { word.strip_prefix("--lang=") };
        lang = value.and_then(Lang::from_name).or(lang);
    }
    lang
}

/// Whether the flag, or else the environment, asks for JSON. It works before the command line is parsed.
pub fn wants_json(arguments: &[OsString]) -> bool {
    let mut texts = arguments.iter().filter_map(|argument| argument.to_str());
    while let Some(text) = texts.next() {
        let attached = text.strip_prefix("--output=").or_else(|| text.strip_prefix("-o"));
        let value = match text {
            "-o" | "--output" => texts.next(),
            _ => attached.map(|value| value.trim_start_matches('=')),
        };
        if let Some(value) = value {
            return matches!(value, "json" | "jsonl");
        }
    }
    matches!(std::env::var("PLANTAO_OUTPUT").as_deref(), Ok("json" | "jsonl"))
}
