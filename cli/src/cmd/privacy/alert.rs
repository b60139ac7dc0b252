//! `plantao privacy alert`: alerts on unusual use, which block nobody and wait for a review.

use super::view::{Change, if_set, toned};
use crate::cmd::archive::view::Reader;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Write;
use crate::output::json::list_head;
use crate::output::{Column, Items, Report, Table, Tone};
use crate::session::Session;
use crate::when::rfc3339_if_set;
use crate::{ids, input};
use clap::Subcommand;
use plantao_proto::public::v1::{Alert, AlertKind, AsOf, ReviewAlertRequest};
use plantao_text::desk::{self as say, DeskWord};
use plantao_text::{Lang, Word};
use serde_json::json;

#[derive(Debug, Subcommand)]
pub(super) enum AlertCommand {
    /// List the alerts that wait for a review, newest first
    List {
        /// Include reviewed alerts
        #[arg(long)]
        all: bool,
    },
    /// Close an alert by recording why the access was legitimate
    Review {
        /// The number of the alert
        number: u32,
        /// What happened, without patients' names; - reads the standard input
        #[arg(long, value_name = "TEXT")]
        explanation: String,
    },
}

pub(super) async fn run(command: AlertCommand, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.decided_cluster()?;
    match command {
        AlertCommand::List { all } => {
            let (at, alerts) = cluster.usage_alerts(!all).await?;
            session.list(&list(&Reader::of(session), at.as_ref(), &alerts))
        }
        AlertCommand::Review { number, explanation } => {
            let request = ReviewAlertRequest { header: None, number, explanation: input::value(explanation)? };
            let changed = cluster.review_alert(&session.header(&Write::default())?, request).await?.changed;
            let change = Change { action: "alert.review", number: Some(number), changed };
            session.list(&change.report(session.out.lang, Vec::new()))
        }
    }
}

fn describe(lang: Lang, alert: &Alert) -> (&'static str, String) {
    match alert.kind() {
        AlertKind::ManyCharts => ("many_charts", say::alert_charts(lang, alert.count)),
        AlertKind::Night => ("night", say::alert_night(lang)),
        AlertKind::FailedSignIns => ("failed_sign_ins", say::alert_sign_ins(lang, alert.count)),
        AlertKind::Lockout => ("lockout", say::alert_lockout(lang)),
        AlertKind::RefusedReads => ("refused_reads", say::alert_refused(lang, alert.count)),
        AlertKind::TwoPlaces => ("two_places", say::alert_two_places(lang)),
        AlertKind::Unspecified => ("unknown", DeskWord::Unknown.say(lang).into()),
    }
}

pub(super) fn list(reader: &Reader<'_>, at: Option<&AsOf>, alerts: &[Alert]) -> Report {
    let lang = reader.lang;
    let row = |alert: &Alert| {
        let state = match (alert.reviewed_ms, alert.incident) {
            (0, 0) => toned(DeskWord::AwaitsReview.say(lang), Tone::Warn),
            (_, 0) => DeskWord::Reviewed.say(lang).into(),
            (_, incident) => format!("{} {incident}", DeskWord::Incident.say(lang)).into(),
        };
        vec![
            alert.number.to_string().into(),
            reader.zone.minute_if_set(alert.at_ms, lang).into(),
            if alert.actor.is_empty() { ids::text(&alert.actor_id) } else { alert.actor.clone() }.into(),
            describe(lang, alert).1.into(),
            state,
            alert.reviewed_by.as_str().into(),
            alert.explanation.as_str().into(),
        ]
    };
    let value = |alert: &Alert| {
        json!({
            "number": alert.number, "kind": describe(lang, alert).0, "at": rfc3339_if_set(alert.at_ms),
            "actor_id": ids::text(&alert.actor_id), "actor": alert.actor, "count": alert.count,
            "reviewed_at": rfc3339_if_set(alert.reviewed_ms), "reviewed_by": alert.reviewed_by,
            "explanation": alert.explanation, "incident": if_set(alert.incident),
        })
    };
    let columns = vec![
        Column::number(DeskWord::Number.into()),
        Column::of(Word::At),
        Column::of(Word::Actor),
        Column::of(Word::What),
        Column::of(Word::State),
        Column::of(DeskWord::ReviewedBy.into()).wide(),
        Column::of(DeskWord::Explanation.into()).wide(),
    ];
    let oldest = alerts.iter().rfind(|alert| alert.reviewed_ms == 0);
    let footer = Vec::from_iter(oldest.map(|alert| say::alerts_wait(lang, alert.number)));
    Report {
        kind: "usage_alerts",
        head: list_head(at),
        items: Items::Many("alerts", alerts.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, alerts.iter().map(row).collect()) },
    }
}
