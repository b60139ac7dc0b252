//! `plantao retention`: how long patients' data is kept, and the legal holds that keep it longer. Lifting a hold needs two
//! people's sessions, so only the web app does that.

use super::erasure::view::change_report;
use crate::exit::Exit;
use crate::failure::Result;
use crate::input;
use crate::output::{Cell, Column, Formatter, Report, Table};
use crate::session::{Session, ids};
use crate::time::rfc3339_if_set;
use clap::Subcommand;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{AsOf, GetRetentionResponse, Hold, Retention, SetHoldRequest, SetRetentionRequest};
use plantao_text::{Phrase, text};

/// The commands about retention periods and legal holds.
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

pub(crate) async fn run(command: RetentionCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    let reader = session.formatter();
    let lang = session.out.lang;
    let report = match command {
        RetentionCommand::Expired => {
            let (as_of, retentions) = cluster.expired().await?;
            expired_retentions_report(&reader, as_of.as_ref(), &retentions)
        }
        RetentionCommand::Show { patient } => {
            let privacy = cluster.privacy_state().await?;
            let response = match patient {
                Some(patient) => cluster.retention(ids::resolve_patient_label(&cluster, &patient).await?).await?,
                None => GetRetentionResponse { as_of: privacy.as_of, ..GetRetentionResponse::default() },
            };
            retention_report(&reader, privacy.chart_years, &response)
        }
        RetentionCommand::Holds => {
            let (as_of, all) = cluster.holds().await?;
            holds_report(&reader, as_of.as_ref(), &all)
        }
        RetentionCommand::Hold { patient, reason } => {
            let patient_id = ids::resolve_patient_label(&cluster, &patient).await?.to_wire();
            let request = SetHoldRequest { header: None, patient_id, reason: input::flag_or_stdin(reason)? };
            let written = cluster.set_hold(&session.new_write_header()?, request).await?;
            change_report(lang, "retention.hold", written.changed)
        }
        RetentionCommand::Set { years, yes } => {
            session.confirm(yes, &text!("erasure-ask-years", years))?;
            let request = SetRetentionRequest { header: None, chart_years: years };
            let written = cluster.set_retention(&session.new_write_header()?, request).await?;
            change_report(lang, "retention.set", written.changed)
        }
    };
    session.print_list(&report)
}

fn retention_json(retention: &Retention) -> Object {
    object! {
        patient_ids: Vec<String> = retention.patient_ids.iter().map(|id| ids::format_id(id)).collect(),
        has_chart: bool = retention.has_chart,
        last_entry_at: Option<String> = rfc3339_if_set(retention.last_entry_ms),
        until: Option<String> = rfc3339_if_set(retention.until_ms),
        on_hold: bool = retention.on_hold,
        erasure: Option<u32> = (retention.erasure != 0).then_some(retention.erasure),
    }
}

fn hold_json(hold: &Hold) -> Object {
    object! {
        patient_id: String = ids::format_id(&hold.patient_id),
        set_at: Option<String> = rfc3339_if_set(hold.set_ms),
        set_by: String = ids::format_id(&hold.set_by),
        reason: &str = &hold.reason,
        lifted_by: Option<String> = (!hold.lifted_by.is_empty()).then(|| ids::format_id(&hold.lifted_by)),
    }
}

const RETENTION_COLUMNS: [Phrase; 7] = [
    Phrase("patient"),
    Phrase("registrations"),
    Phrase("erasure-chart"),
    Phrase("erasure-last-entry"),
    Phrase("erasure-kept-until"),
    Phrase("erasure-hold"),
    Phrase("erasure-erasure"),
];

fn retention_cells(reader: &Formatter<'_>, retention: &Retention) -> [Cell; 7] {
    let lang = reader.lang;
    [
        retention.patient_ids.first().map(|id| ids::format_id(id)).unwrap_or_default().into(),
        retention.patient_ids.len().to_string().into(),
        Cell::yes_or_no(lang, retention.has_chart),
        reader.zone.format_minute(retention.last_entry_ms, lang).into(),
        reader.zone.format_minute(retention.until_ms, lang).into(),
        Cell::yes_or_no(lang, retention.on_hold),
        if retention.erasure == 0 { "–".into() } else { retention.erasure.to_string().into() },
    ]
}

fn expired_retentions_report(reader: &Formatter<'_>, as_of: Option<&AsOf>, retentions: &[Retention]) -> Report {
    let rows = retentions.iter().map(|retention| retention_cells(reader, retention).into()).collect();
    let footer = (!retentions.is_empty()).then(|| say!(reader.lang, "erasure-request-on-page"));
    let table = Table::new(RETENTION_COLUMNS.map(Column::left).into(), rows).with_footer(footer);
    Report::many("retention_expired", "terms", retentions.iter().map(retention_json), table).read_at(as_of)
}

fn retention_report(reader: &Formatter<'_>, chart_years: u32, response: &GetRetentionResponse) -> Report {
    let mut fields = vec![(Phrase("erasure-chart-years"), chart_years.to_string().into())];
    if let Some(retention) = &response.retention {
        fields.extend(RETENTION_COLUMNS.into_iter().zip(retention_cells(reader, retention)));
    }
    fields.extend(response.holds.iter().map(|hold| (Phrase("reason"), hold.reason.as_str().into())));
    fields.extend(
        (response.erased_ms != 0).then(|| (Phrase("erasure-erased"), reader.format_time(response.erased_ms).into())),
    );
    let value = object! {
        chart_years: u32 = chart_years,
        term: Option<Object> = response.retention.as_ref().map(retention_json),
        holds: Vec<Object> = response.holds.iter().map(hold_json).collect(),
        erased_at: Option<String> = rfc3339_if_set(response.erased_ms),
    };
    let table = Table::from_fields(reader.lang, fields);
    Report::one("retention", "retention", value, table).read_at(response.as_of.as_ref())
}

fn holds_report(reader: &Formatter<'_>, as_of: Option<&AsOf>, all: &[Hold]) -> Report {
    let footer = (!all.is_empty()).then(|| say!(reader.lang, "erasure-lift-on-page"));
    let table = Table::of(all)
        .left(Phrase("patient"), |hold| ids::format_id(&hold.patient_id))
        .left(Phrase("start"), |hold| reader.zone.format_minute(hold.set_ms, reader.lang))
        .wide(Phrase("author"), |hold| ids::format_id(&hold.set_by))
        .left(Phrase("reason"), |hold| &hold.reason)
        .with_footer(footer);
    Report::many("holds", "holds", all.iter().map(hold_json), table).read_at(as_of)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses: a patient with two registrations, whose retention period has ended, and who is on legal hold.

    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use plantao_messages::Lang;

    fn retention() -> Retention {
        Retention {
            patient_ids: vec![id(9), id(10)],
            has_chart: true,
            last_entry_ms: SAMPLE_TIME_MS - 7_335 * 86_400_000,
            until_ms: SAMPLE_TIME_MS - 30 * 86_400_000,
            on_hold: true,
            erasure: 0,
        }
    }

    fn hold() -> Hold {
        let reason = "processo 0012345-67\u{1b}[2J".into();
        Hold { patient_id: id(9), set_ms: SAMPLE_TIME_MS, set_by: id(77), reason, ..Hold::default() }
    }

    pub(crate) fn sample_expired_report(lang: Lang) -> Report {
        expired_retentions_report(&Formatter { lang, zone: &zone() }, Some(&sample_as_of()), &[retention()])
    }

    pub(crate) fn sample_retention_report(lang: Lang) -> Report {
        let response = GetRetentionResponse {
            as_of: Some(sample_as_of()),
            retention: Some(retention()),
            holds: vec![hold()],
            erased_ms: 0,
        };
        retention_report(&Formatter { lang, zone: &zone() }, 20, &response)
    }

    pub(crate) fn sample_holds_report(lang: Lang) -> Report {
        holds_report(&Formatter { lang, zone: &zone() }, Some(&sample_as_of()), &[hold()])
    }
}
