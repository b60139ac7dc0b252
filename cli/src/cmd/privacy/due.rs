//! `plantao privacy due`: is anything due?

use super::view::{day, if_set, toned};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use plantao_proto::public::v1::{Duty, DutyKind, GetDeskResponse};
use plantao_text::desk::{self as say, DeskWord};
use plantao_text::{Lang, Word};
use serde_json::json;

pub(super) async fn run(session: &Session) -> Result<Exit, Failure> {
    let desk = super::desk(&session.operator_cluster()?).await?;
    session.out.report(&report(session.out.lang, &desk))?;
    Ok(if desk.duties.iter().any(|duty| duty.due) { Exit::Degraded } else { Exit::Done })
}

/// Its key, its sentence, and the words after `plantao privacy` that deal with it.
fn describe(lang: Lang, duty: &Duty) -> (&'static str, String, String) {
    let Duty { number, count, .. } = *duty;
    let show = format!("incident show {number}");
    match duty.kind() {
        DutyKind::IncidentNotices => ("incident_notices", say::duty_notices(lang, number), show),
        DutyKind::IncidentSupplement => ("incident_supplement", say::duty_supplement(lang, number), show),
        DutyKind::IncidentDeclaration => ("incident_declaration", say::duty_declaration(lang, number), show),
        DutyKind::IncidentClosing => ("incident_closing", say::duty_closing(lang, number), show),
        DutyKind::PatientCopy => ("patient_copy", say::duty_copy(lang, number), "copy list".into()),
        DutyKind::Alerts => ("alerts", say::duty_alerts(lang, count), "alert list".into()),
        DutyKind::AccessReview => ("access_review", say::duty_review(lang), "review".into()),
        DutyKind::Practice => ("practice", say::duty_practice(lang), "incident open simulado --practice".into()),
        DutyKind::Residency => ("residency", say::duty_residency(lang, count), "residency".into()),
        DutyKind::Statement => ("statement", say::duty_statement(lang), "inventory".into()),
        DutyKind::Unspecified => ("unknown", DeskWord::Unknown.say(lang).into(), "--help".into()),
    }
}

fn state(lang: Lang, duty: &Duty) -> Cell {
    match duty.days_left {
        _ if !duty.due => DeskWord::Upcoming.say(lang).into(),
        _ if duty.due_day.is_empty() => toned(DeskWord::Due.say(lang), Tone::Warn),
        0 => toned(say::due_today(lang), Tone::Bad),
        days @ 1.. => toned(say::days_left(lang, days), Tone::Warn),
        days => toned(say::days_late(lang, days.unsigned_abs()), Tone::Bad),
    }
}

pub(super) fn report(lang: Lang, desk: &GetDeskResponse) -> Report {
    let row = |duty: &Duty| {
        let (_, mut sentence, command) = describe(lang, duty);
        if duty.practice && duty.kind() != DutyKind::Practice {
            sentence = format!("{sentence} ({})", DeskWord::Practice.say(lang));
        }
        let command = if duty.due { format!("plantao privacy {command}") } else { String::new() };
        vec![sentence.into(), day(lang, &duty.due_day).into(), state(lang, duty), command.into()]
    };
    let value = |duty: &Duty| {
        json!({
            "kind": describe(lang, duty).0, "due": duty.due, "number": if_set(duty.number), "count": if_set(duty.count),
            "due_day": if_set(duty.due_day.as_str()), "days_left": (!duty.due_day.is_empty()).then_some(duty.days_left),
            "practice": duty.practice,
        })
    };
    let mut footer = Vec::from_iter(desk.duties.iter().all(|duty| !duty.due).then(|| say::nothing_due(lang)));
    footer.extend((!desk.sends_mail).then(|| say::no_mail(lang)));
    let columns = [DeskWord::Duty.into(), DeskWord::Deadline.into(), Word::State, Word::Fix].map(Column::of).into();
    let mut head = list_head(desk.as_of.as_ref());
    head.insert("sends_mail".to_owned(), desk.sends_mail.into());
    Report {
        kind: "desk_duties",
        head,
        items: Items::Many("duties", desk.duties.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, desk.duties.iter().map(row).collect()) },
    }
}
