//! `plantao privacy alert`: alerts on unusual use, which block nobody and wait for a review.

use super::view::{PrivacyWriteResult, none_if_default};
use crate::clinic::agenda::author_name;
use crate::exit::Exit;
use crate::failure::Result;
use crate::input;
use crate::output::{Cell, Formatter, Report, Table, Tone};
use crate::session::{Session, ids};
use crate::time::rfc3339_if_set;
use clap::Subcommand;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{Alert, AlertKind, AsOf, ReviewAlertRequest};
use plantao_text::Phrase;

#[derive(Debug, Subcommand)]
pub(super) enum AlertCommand {
    #[command(about = "help-privacy-alert-list")]
    List {
        #[arg(long, help = "help-privacy-alert-list-all")]
        all: bool,
    },
    #[command(about = "help-privacy-alert-review")]
    Review {
        #[arg(help = "help-privacy-alert-review-number")]
        number: u32,
        #[arg(long, value_name = "TEXT", help = "help-privacy-alert-review-explanation")]
        explanation: String,
    },
}

pub(super) async fn run(command: AlertCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    match command {
        AlertCommand::List { all } => {
            let (as_of, alerts) = cluster.usage_alerts(!all).await?;
            session.print_list(&list_report(&session.formatter(), as_of.as_ref(), &alerts))
        }
        AlertCommand::Review { number, explanation } => {
            let request = ReviewAlertRequest { header: None, number, explanation: input::flag_or_stdin(explanation)? };
            let changed = cluster.review_alert(&session.new_write_header()?, request).await?.changed;
            PrivacyWriteResult { action: "alert.review", number: Some(number), changed }.print(session, [])
        }
    }
}

fn describe_alert(lang: Lang, alert: &Alert) -> (&'static str, String) {
    match alert.kind() {
        AlertKind::ManyCharts => ("many_charts", say!(lang, "privacy-alert-charts", count = alert.count)),
        AlertKind::Night => ("night", say!(lang, "privacy-alert-night")),
        AlertKind::FailedSignIns => ("failed_sign_ins", say!(lang, "privacy-alert-sign-ins", count = alert.count)),
        AlertKind::Lockout => ("lockout", say!(lang, "privacy-alert-lockout")),
        AlertKind::RefusedReads => ("refused_reads", say!(lang, "privacy-alert-refused", count = alert.count)),
        AlertKind::TwoPlaces => ("two_places", say!(lang, "privacy-alert-two-places")),
        AlertKind::Unspecified => ("unknown", lang.localize(Phrase("unknown")).into()),
    }
}

pub(super) fn list_report(reader: &Formatter<'_>, at: Option<&AsOf>, alerts: &[Alert]) -> Report {
    let lang = reader.lang;
    let value = |alert: &Alert| {
        object! {
            number: u32 = alert.number,
            kind: &str = describe_alert(lang, alert).0,
            at: Option<String> = rfc3339_if_set(alert.at_ms),
            actor_id: String = ids::format_id(&alert.actor_id),
            actor: &str = &alert.actor,
            count: u32 = alert.count,
            reviewed_at: Option<String> = rfc3339_if_set(alert.reviewed_ms),
            reviewed_by: &str = &alert.reviewed_by,
            explanation: &str = &alert.explanation,
            incident: Option<u32> = none_if_default(alert.incident),
        }
    };
    let oldest = alerts.iter().rfind(|alert| alert.reviewed_ms == 0);
    let footer = oldest.map(|alert| say!(lang, "privacy-alerts-wait", number = alert.number));
    let table = Table::of(alerts)
        .number(Phrase("privacy-number"), |alert| alert.number.to_string())
        .left(Phrase("at"), |alert| reader.zone.format_minute_if_set(alert.at_ms, lang))
        .left(Phrase("actor"), |alert| author_name(&alert.actor, &alert.actor_id))
        .left(Phrase("what"), |alert| describe_alert(lang, alert).1)
        .left(Phrase("state"), |alert| match (alert.reviewed_ms, alert.incident) {
            (0, 0) => Cell::phrase(lang, Phrase("privacy-awaits-review"), Tone::Warn),
            (_, 0) => lang.localize(Phrase("privacy-reviewed")).into(),
            (_, incident) => format!("{} {incident}", lang.localize(Phrase("privacy-incident"))).into(),
        })
        .wide(Phrase("privacy-reviewed-by"), |alert| &alert.reviewed_by)
        .wide(Phrase("privacy-explanation"), |alert| &alert.explanation)
        .with_footer(footer);
    Report::many("usage_alerts", "alerts", alerts.iter().map(value), table).read_at(at)
}
