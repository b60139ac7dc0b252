//! `plantao audit who`: one patient's audit trail, with names.

use super::module_name;
use crate::clinic::agenda::author_name;
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::json::text_or_null;
use crate::output::{Formatter, Report, Table};
use crate::session::gaps::{dropped_trail_json, gap_kinds_json, warn_of_data_gaps};
use crate::session::{Session, ids};
use crate::time;
use clap::Args;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{Access, AuditEntry, ListAccessesRequest};
use plantao_text::Phrase;

#[derive(Debug, Args)]
pub(crate) struct PatientAccessAuditArgs {
    #[arg(long, value_name = "PATIENT", help = "help-audit-list-patient")]
    patient: String,
    #[arg(long, value_name = "TIME", help = "help-audit-who-since")]
    since: Option<String>,
}

pub(super) async fn run(args: PatientAccessAuditArgs, session: &Session) -> Result<Exit> {
    let since_ms = args.since.map_or(Ok(0), |text| session.zone.parse_past(&text))?;
    let cluster = session.cluster_without_provisional()?;
    let patient_id = ids::resolve_patient(&cluster, &args.patient).await?.to_wire();
    let request = ListAccessesRequest { read: cluster.read(), patient_id, since_ms, after_sequence: 0 };
    let (accesses, gaps) = cluster.client().patient_accesses_with_gaps(request).await?;
    warn_of_data_gaps(session, &gaps);
    let Formatter { lang, zone } = session.formatter();
    let rows = Vec::from_iter(accesses.iter().map(|access| (access, access.entry.clone().unwrap_or_default())));
    let table = Table::of(&rows)
        .left(Phrase("at"), |(_, entry)| zone.format_second(entry.at_ms, lang))
        .left(Phrase("name"), |(Access { name, name_then: then, .. }, entry)| {
            let name = author_name(name, &entry.actor_id);
            let name = if then.is_empty() { name } else { say!(lang, "cli-named-then", name, then) };
            if entry.asserted { say!(lang, "cli-asserted", name) } else { name }
        })
        .left(Phrase("access-role"), |(_, entry)| say!(lang, "audit-key", key = entry.role))
        .left(Phrase("unit"), |(access, _)| &access.unit)
        .left(Phrase("action"), |(_, entry)| say!(lang, "audit-key", key = entry.action))
        .left(Phrase("object"), |(Access { repetitions, first_ms, .. }, entry)| {
            let what = say!(lang, "audit-key", key = entry.object_kind);
            let since = zone.format_second(*first_ms, lang);
            if *repetitions == 0 { what } else { say!(lang, "cli-repeated", what, count = repetitions + 1, since) }
        })
        .left(Phrase("certificate"), |(access, _)| &access.program)
        .left(
            Phrase("refusal"),
            |(_, one)| if one.refusal == 0 { String::new() } else { format!("PLT-{}", one.refusal) },
        )
        .left(Phrase("outbox-made"), |(_, entry)| zone.format_minute_if_set(entry.made_ms, lang))
        .wide_if(rows.iter().all(|(_, entry)| entry.made_ms == 0));
    let items = rows.iter().map(|(access, entry)| to_json(access, entry));
    let report = Report::many("access_list", "accesses", items, table);
    session.print_list(&report.with_head(gap_kinds_json(&gaps)).with_head(dropped_trail_json(&gaps)))
}

fn to_json(access: &Access, entry: &AuditEntry) -> Object {
    object! {
        sequence: u64 = entry.sequence,
        at: Option<String> = time::rfc3339(entry.at_ms),
        actor_id: String = ids::format_id(&entry.actor_id),
        name: &str = &access.name,
        role: &str = &entry.role,
        unit: &str = &access.unit,
        program: &str = &access.program,
        asserted: bool = entry.asserted,
        module: &str = module_name(entry.module()),
        action: &str = &entry.action,
        object_kind: &str = &entry.object_kind,
        object_id: String = ids::format_id(&entry.object_id),
        refused: bool = entry.refusal != 0,
        count: u32 = access.repetitions + 1,
        first_at: Option<String> = time::rfc3339(access.first_ms),
        made: Option<String> = time::rfc3339_if_set(entry.made_ms),
        name_then: Option<String> = text_or_null(&access.name_then),
    }
}
