//! `plantao explain PLT-1204`: what a code means, why it happens, and what to do. `plantao explain PlantaoNoLeader`: the
//! page of an alert.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Format, Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_json::object;
use plantao_messages::alerts::AlertPage;
use plantao_messages::codes::Code;
use plantao_messages::{Lang, alerts, codes};
use plantao_text::Phrase;

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    #[arg(help = "help-explain-code")]
    code: String,
}

pub(crate) fn run(args: &ExplainArgs, session: &Session) -> Result<Exit> {
    let lang = session.out.lang;
    if let Some(code) = parse_code(&args.code) {
        return session.print_result(&code_report(lang, code));
    }
    let alert = alerts::find_alert(&args.code).ok_or_else(|| Failure::UnknownCode { text: args.code.clone() })?;
    match session.out.format {
        Format::Table | Format::Wide => session.out.write_raw(alert.markdown(lang).as_bytes())?,
        _ => session.out.print_report(&alert_report(lang, alert))?,
    }
    Ok(Exit::Done)
}

fn parse_code(text: &str) -> Option<Code> {
    let upper = text.to_ascii_uppercase();
    let digits = upper.strip_prefix("PLT-").unwrap_or(&upper);
    let is_number = digits.len() == 4 && digits.bytes().all(|byte| byte.is_ascii_digit());
    codes::find_code(digits.parse().ok().filter(|_| is_number)?)
}

fn code_report(lang: Lang, code: Code) -> Report {
    let name = format!("PLT-{:04}", code.number);
    let exit = (!codes::EVENT_CODES.contains(&code.number)).then(|| Exit::from_error_code(code.number));
    let why = code.cause(lang).map(|why| (Phrase("reason"), why.into()));
    let fields = [(Phrase("code"), name.as_str().into()), (Phrase("what"), code.description(lang).into())];
    let exits = exit.map(|exit| (Phrase("exit"), format!("{} ({})", exit.code(), exit.meaning(lang)).into()));
    // The Portuguese texts have no extended explanation.
    let footer = code.details().filter(|_| lang == Lang::En).map(str::to_owned);
    let rest = std::iter::once((Phrase("fix"), code.remedy(lang).into())).chain(exits);
    let item = object! {
        code: &str = &name,
        what: &str = code.description(Lang::En),
        cause: Option<&str> = code.cause(Lang::En),
        help: &str = code.remedy(Lang::En),
        exit_code: Option<u8> = exit.map(Exit::code),
    };
    let table = Table::from_fields(lang, fields.into_iter().chain(why).chain(rest).collect()).with_footer(footer);
    Report::one("explanation", "explanation", item, table)
}

fn alert_report(lang: Lang, alert: &AlertPage) -> Report {
    let item = object! {
        name: &str = alert.name,
        severity: &str = if alert.is_critical() { "critical" } else { "warning" },
        meaning: String = alert.meaning(Lang::En),
        first_look: Vec<&str> = alert.commands_to_run_first(),
        remedy: String = alert.remedy(Lang::En),
        when_to_call: String = alert.when_to_call(Lang::En),
    };
    let fields = vec![
        (Phrase("code"), alert.name.into()),
        (Phrase("what"), alert.meaning(lang).into()),
        (Phrase("fix"), alert.remedy(lang).into()),
        (Phrase("call"), alert.when_to_call(lang).into()),
    ];
    Report::one("alert", "alert", item, Table::from_fields(lang, fields))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! Fixed codes for golden files.
    use super::*;

    pub(crate) fn slot_taken(lang: Lang) -> Report {
        code_report(lang, parse_code("plt-1204").unwrap())
    }

    pub(crate) fn no_leader(lang: Lang) -> Report {
        alert_report(lang, alerts::find_alert("PlantaoNoLeader").unwrap())
    }

    #[test]
    fn event_code_has_no_exit_code_and_warning_has_the_exit_code_of_status() {
        let last_row =
            |code| code_report(Lang::En, parse_code(code).unwrap()).table.rows.pop().unwrap().pop().unwrap().text;
        assert_eq!(last_row("2378"), parse_code("2378").unwrap().remedy(Lang::En));
        assert!(last_row("2377").starts_with("4 (") && last_row("2101").starts_with("5 ("));
    }

    #[test]
    fn error_code_parses_with_or_without_the_plt_prefix() {
        assert_eq!(parse_code("1204").unwrap().number, 1204);
        for text in ["", "PLT-", "12", "PLT-12040", "PLT-+204", "XYZ-1204", "PLT-0000"] {
            assert!(parse_code(text).is_none(), "{text}");
        }
    }
}
