//! `plantao privacy due`: lists the data protection duties that are due.

use super::view::{format_day, none_if_default};
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::Session;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{Duty, DutyKind, GetDeskResponse};
use plantao_text::Phrase;

pub(super) async fn run(session: &Session) -> Result<Exit> {
    let duties = super::fetch_duties(&session.operator_cluster()?).await?;
    session.out.print_report(&duties_report(session.out.lang, &duties))?;
    Ok(if duties.duties.iter().any(|duty| duty.due) { Exit::Degraded } else { Exit::Done })
}

/// Returns a duty's JSON key, its sentence, and the `plantao privacy` subcommand that deals with it.
fn describe_duty(lang: Lang, duty: &Duty) -> (&'static str, String, String) {
    let Duty { number, count, .. } = *duty;
    let show = format!("incident show {number}");
    match duty.kind() {
        DutyKind::IncidentNotices => ("incident_notices", say!(lang, "privacy-duty-notices", number), show),
        DutyKind::IncidentSupplement => ("incident_supplement", say!(lang, "privacy-duty-supplement", number), show),
        DutyKind::IncidentDeclaration => ("incident_declaration", say!(lang, "privacy-duty-declaration", number), show),
        DutyKind::IncidentClosing => ("incident_closing", say!(lang, "privacy-duty-closing", number), show),
        DutyKind::PatientCopy => ("patient_copy", say!(lang, "privacy-duty-copy", number), "copy list".into()),
        DutyKind::Alerts => ("alerts", say!(lang, "privacy-duty-alerts", count), "alert list".into()),
        DutyKind::AccessReview => ("access_review", say!(lang, "privacy-duty-review"), "review".into()),
        DutyKind::Practice => {
            ("practice", say!(lang, "privacy-duty-practice"), "incident open simulado --practice".into())
        }
        DutyKind::Residency => ("residency", say!(lang, "privacy-duty-residency", count), "residency".into()),
        DutyKind::Statement => ("statement", say!(lang, "privacy-duty-statement"), "inventory".into()),
        DutyKind::Unspecified => ("unknown", lang.localize(Phrase("unknown")).into(), "--help".into()),
    }
}

fn state_cell(lang: Lang, duty: &Duty) -> Cell {
    match duty.days_left {
        _ if !duty.due => lang.localize(Phrase("privacy-upcoming")).into(),
        _ if duty.due_day.is_empty() => Cell::phrase(lang, Phrase("privacy-due"), Tone::Warn),
        0 => Cell::new(say!(lang, "privacy-due-today"), Tone::Bad),
        days @ 1.. => Cell::new(say!(lang, "privacy-days-left", days), Tone::Warn),
        days => Cell::new(say!(lang, "privacy-days-late", days = days.unsigned_abs()), Tone::Bad),
    }
}

pub(super) fn duties_report(lang: Lang, duties: &GetDeskResponse) -> Report {
    let sentence = |duty: &Duty| {
        let (_, sentence, _) = describe_duty(lang, duty);
        let is_marked = duty.practice && duty.kind() != DutyKind::Practice;
        if is_marked { format!("{sentence} ({})", lang.localize(Phrase("privacy-practice"))) } else { sentence }
    };
    let value = |duty: &Duty| {
        object! {
            kind: &str = describe_duty(lang, duty).0,
            due: bool = duty.due,
            number: Option<u32> = none_if_default(duty.number),
            count: Option<u32> = none_if_default(duty.count),
            due_day: Option<&str> = none_if_default(duty.due_day.as_str()),
            days_left: Option<i32> = (!duty.due_day.is_empty()).then_some(duty.days_left),
            practice: bool = duty.practice,
        }
    };
    let mut footer =
        Vec::from_iter(duties.duties.iter().all(|duty| !duty.due).then(|| say!(lang, "privacy-nothing-due")));
    footer.extend((!duties.sends_mail).then(|| say!(lang, "privacy-no-mail")));
    let head = object! { sends_mail: bool = duties.sends_mail };
    let table = Table::of(&duties.duties)
        .left(Phrase("privacy-duty"), sentence)
        .left(Phrase("privacy-deadline"), |duty| format_day(lang, &duty.due_day))
        .left(Phrase("state"), |duty| state_cell(lang, duty))
        .left(Phrase("fix"), |duty| {
            let (.., command) = describe_duty(lang, duty);
            if duty.due { format!("plantao privacy {command}") } else { String::new() }
        })
        .with_footer(footer);
    Report::many("desk_duties", "duties", duties.duties.iter().map(value), table)
        .with_head(head)
        .read_at(duties.as_of.as_ref())
}
