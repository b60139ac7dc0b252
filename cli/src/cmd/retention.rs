//! `plantao retention`: how long patients' data is kept, and the legal holds that keep it longer. Lifting a hold needs two
//! people's sessions, so only the web app does that.

use super::archive::view::Reader;
use super::erasure::view::{changed, yes_or_no};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Write;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table};
use crate::session::Session;
use crate::when::rfc3339_if_set;
use crate::{ids, input};
use clap::Subcommand;
use plantao_message::Phrase;
use plantao_proto::public::v1::{AsOf, GetRetentionResponse, Hold, Retention, SetHoldRequest, SetRetentionRequest};
use plantao_text::say;
use serde_json::{Value, json};

/// The commands about terms and holds.
#[derive(Debug, Subcommand)]
pub(crate) enum RetentionCommand {
    #[command(about = "help-retention-expired")]
    Expired,
    #[command(about = "help-retention-show")]
    Show {
        #[arg(help = "help-of-patient")]
        patient: Option<String>,
    },
    #[command(about = "help-retention-holds")]
    Holds,
    #[command(about = "help-retention-hold")]
    Hold {
        #[arg(help = "help-of-patient")]
        patient: String,
        #[arg(long, value_name = "TEXT", help = "help-retention-hold-reason")]
        reason: String,
    },
    #[command(about = "help-retention-set")]
    Set {
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(20..=100), help = "help-retention-set-years")]
        years: u32,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

pub(crate) async fn run(command: RetentionCommand, session: &Session) -> Result<Exit, Failure> {
    let (cluster, reader, lang) = (session.decided_cluster()?, Reader::of(session), session.out.lang);
    let report = match command {
        RetentionCommand::Expired => {
            let (at, terms) = cluster.expired().await?;
            expired(&reader, at.as_ref(), &terms)
        }
        RetentionCommand::Show { patient } => {
            let privacy = cluster.privacy().await?;
            let found = match patient {
                Some(patient) => cluster.retention(ids::patient_label(&cluster, &patient).await?).await?,
                None => GetRetentionResponse { as_of: privacy.as_of, ..GetRetentionResponse::default() },
            };
            show(&reader, privacy.chart_years, &found)
        }
        RetentionCommand::Holds => {
            let (at, all) = cluster.holds().await?;
            holds(&reader, at.as_ref(), &all)
        }
        RetentionCommand::Hold { patient, reason } => {
            let patient_id = ids::patient_label(&cluster, &patient).await?.to_wire();
            let request = SetHoldRequest { header: None, patient_id, reason: input::value(reason)? };
            let written = cluster.set_hold(&session.header(&Write::default())?, request).await?;
            changed(lang, "retention.hold", written.changed)
        }
        RetentionCommand::Set { years, yes } => {
            session.confirm_text(yes, &say!(lang, "erasure-ask-years", years))?;
            let request = SetRetentionRequest { header: None, chart_years: years };
            let written = cluster.set_retention(&session.header(&Write::default())?, request).await?;
            changed(lang, "retention.set", written.changed)
        }
    };
    session.list(&report)
}

fn term_value(term: &Retention) -> Value {
    json!({
        "patient_ids": term.patient_ids.iter().map(|id| ids::text(id)).collect::<Vec<_>>(),
        "has_chart": term.has_chart,
        "last_entry_at": rfc3339_if_set(term.last_entry_ms),
        "until": rfc3339_if_set(term.until_ms),
        "on_hold": term.on_hold,
        "erasure": (term.erasure != 0).then_some(term.erasure),
    })
}

fn hold_value(hold: &Hold) -> Value {
    json!({
        "patient_id": ids::text(&hold.patient_id),
        "set_at": rfc3339_if_set(hold.set_ms),
        "set_by": ids::text(&hold.set_by),
        "reason": hold.reason,
        "lifted_by": (!hold.lifted_by.is_empty()).then(|| ids::text(&hold.lifted_by)),
    })
}

const TERM_WORDS: [Phrase; 7] = [
    Phrase("patient"),
    Phrase("registrations"),
    Phrase("erasure-chart"),
    Phrase("erasure-last-entry"),
    Phrase("erasure-kept-until"),
    Phrase("erasure-hold"),
    Phrase("erasure-erasure"),
];

fn term_cells(reader: &Reader<'_>, term: &Retention) -> [Cell; 7] {
    let lang = reader.lang;
    [
        term.patient_ids.first().map(|id| ids::text(id)).unwrap_or_default().into(),
        term.patient_ids.len().to_string().into(),
        yes_or_no(lang, term.has_chart),
        reader.zone.minute(term.last_entry_ms, lang).into(),
        reader.zone.minute(term.until_ms, lang).into(),
        yes_or_no(lang, term.on_hold),
        if term.erasure == 0 { "–".into() } else { term.erasure.to_string().into() },
    ]
}

fn expired(reader: &Reader<'_>, at: Option<&AsOf>, terms: &[Retention]) -> Report {
    let rows = terms.iter().map(|term| term_cells(reader, term).into()).collect();
    let footer = Vec::from_iter((!terms.is_empty()).then(|| say!(reader.lang, "erasure-request-on-page")));
    Report {
        kind: "retention_expired",
        head: list_head(at),
        items: Items::Many("terms", terms.iter().map(term_value).collect()),
        table: Table { footer, ..Table::new(TERM_WORDS.map(Column::of).into(), rows) },
    }
}

fn show(reader: &Reader<'_>, chart_years: u32, found: &GetRetentionResponse) -> Report {
    let mut fields = vec![(Phrase("erasure-chart-years"), chart_years.to_string().into())];
    if let Some(term) = &found.retention {
        fields.extend(TERM_WORDS.into_iter().zip(term_cells(reader, term)));
    }
    fields.extend(found.holds.iter().map(|hold| (Phrase("reason"), hold.reason.as_str().into())));
    fields.extend((found.erased_ms != 0).then(|| (Phrase("erasure-erased"), reader.time(found.erased_ms).into())));
    let value = json!({
        "chart_years": chart_years,
        "term": found.retention.as_ref().map(term_value),
        "holds": found.holds.iter().map(hold_value).collect::<Vec<_>>(),
        "erased_at": rfc3339_if_set(found.erased_ms),
    });
    Report {
        kind: "retention",
        head: list_head(found.as_of.as_ref()),
        items: Items::One("retention", value),
        table: Table::pairs(reader.lang, fields),
    }
}

fn holds(reader: &Reader<'_>, at: Option<&AsOf>, all: &[Hold]) -> Report {
    let row = |hold: &Hold| {
        let since = reader.zone.minute(hold.set_ms, reader.lang);
        [ids::text(&hold.patient_id), since, ids::text(&hold.set_by), hold.reason.clone()].map(Cell::from).into()
    };
    let columns = vec![
        Column::of(Phrase("patient")),
        Column::of(Phrase("start")),
        Column::of(Phrase("author")).wide(),
        Column::of(Phrase("reason")),
    ];
    let footer = Vec::from_iter((!all.is_empty()).then(|| say!(reader.lang, "erasure-lift-on-page")));
    Report {
        kind: "holds",
        head: list_head(at),
        items: Items::Many("holds", all.iter().map(hold_value).collect()),
        table: Table { footer, ..Table::new(columns, all.iter().map(row).collect()) },
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses: a patient with two registrations, whose retention period has ended, and who is on legal hold.

    use super::*;
    use crate::golden::{MOMENT, at, id, zone};
    use plantao_text::Lang;

    fn term() -> Retention {
        Retention {
            patient_ids: vec![id(9), id(10)],
            has_chart: true,
            last_entry_ms: MOMENT - 7_335 * 86_400_000,
            until_ms: MOMENT - 30 * 86_400_000,
            on_hold: true,
            erasure: 0,
        }
    }

    fn hold() -> Hold {
        let reason = "processo 0012345-67\u{1b}[2J".into();
        Hold { patient_id: id(9), set_ms: MOMENT, set_by: id(77), reason, ..Hold::default() }
    }

    pub(crate) fn over(lang: Lang) -> Report {
        expired(&Reader { lang, zone: &zone() }, Some(&at()), &[term()])
    }

    pub(crate) fn one(lang: Lang) -> Report {
        let found =
            GetRetentionResponse { as_of: Some(at()), retention: Some(term()), holds: vec![hold()], erased_ms: 0 };
        show(&Reader { lang, zone: &zone() }, 20, &found)
    }

    pub(crate) fn held(lang: Lang) -> Report {
        holds(&Reader { lang, zone: &zone() }, Some(&at()), &[hold()])
    }
}
