//! `plantao audit who`: one patient's audit trail, with names.

use super::module_name;
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Cell, Column, Report, Table};
use crate::session::{Session, ids};
use crate::time;
use clap::Args;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{Access, ListAccessesRequest};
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
    let (accesses, gaps) = cluster
        .client()
        .patient_accesses_with_gaps(ListAccessesRequest {
            read: Some(cluster.read_options()),
            patient_id,
            since_ms,
            after_sequence: 0,
        })
        .await?;
    crate::session::gaps::warn_of_data_gaps(session, &gaps);
    let has_provisional = accesses.iter().flat_map(|access| &access.entry).any(|entry| entry.made_ms != 0);
    let (items, rows): (Vec<_>, _) = accesses.into_iter().map(|access| access_json_and_row(access, session)).unzip();
    let columns = [
        Phrase("at"),
        Phrase("name"),
        Phrase("access-role"),
        Phrase("unit"),
        Phrase("action"),
        Phrase("object"),
        Phrase("certificate"),
        Phrase("refusal"),
    ];
    let made = Column { wide: !has_provisional, ..Column::left(Phrase("outbox-made")) };
    let table = Table::new(columns.into_iter().map(Column::left).chain([made]).collect(), rows);
    session.print_list(&Report::many("access_list", "accesses", items, table))
}

fn access_json_and_row(access: Access, session: &Session) -> (Object, Vec<Cell>) {
    let Access { entry, name, name_then, program, unit, repetitions, first_ms } = access;
    let entry = entry.unwrap_or_default();
    let lang = session.out.lang;
    let item = object! {
        sequence: u64 = entry.sequence,
        at: Option<String> = time::rfc3339(entry.at_ms),
        actor_id: String = ids::format_id(&entry.actor_id),
        name: &str = &name,
        role: &str = &entry.role,
        unit: &str = &unit,
        program: &str = &program,
        asserted: bool = entry.asserted,
        module: &str = module_name(entry.module()),
        action: &str = &entry.action,
        object_kind: &str = &entry.object_kind,
        object_id: String = ids::format_id(&entry.object_id),
        refused: bool = entry.refusal != 0,
        count: u32 = repetitions + 1,
        first_at: Option<String> = time::rfc3339(first_ms),
        made: Option<String> = time::rfc3339_if_set(entry.made_ms),
        name_then: Option<&String> = (!name_then.is_empty()).then_some(&name_then),
    };
    let name = if name.is_empty() { ids::format_id(&entry.actor_id) } else { name };
    let name = if name_then.is_empty() { name } else { say!(lang, "cli-named-then", name, then = name_then) };
    let name = if entry.asserted { say!(lang, "cli-asserted", name) } else { name };
    let [role, action, object] =
        [&entry.role, &entry.action, &entry.object_kind].map(|key| say!(lang, "audit-key", key).to_owned());
    let object = match repetitions {
        0 => object,
        _ => say!(
            lang,
            "cli-repeated",
            what = object,
            count = repetitions + 1,
            since = session.zone.format_second(first_ms, lang)
        ),
    };
    let refusal = if entry.refusal == 0 { String::new() } else { format!("PLT-{}", entry.refusal) };
    let at = session.zone.format_second(entry.at_ms, lang);
    let made = session.zone.format_minute_if_set(entry.made_ms, lang);
    (item, [at, name, role, unit, action, object, program, refusal, made].map(Cell::from).into())
}
