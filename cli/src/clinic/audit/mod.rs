//! `plantao audit list|verify`: who did what, and whether the hash chain of the audit trail is intact.

mod who;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Format, Report, Table, Tone};
use crate::session::gaps::{dropped_trail_json, warn_of_data_gaps, warn_of_gap_consequence};
use crate::session::names::Names;
use crate::session::options::choice_parser;
use crate::session::{Session, ids};
use crate::time::{self, Zone};
use clap::{Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::id::Id;
use plantao_proto::public::v1::{AsOf, AuditEntry, Gap, ListEntriesRequest, Module, VerifyTrailResponse};
use plantao_text::{Phrase, text};

/// The largest page that the cluster returns.
const PAGE_ITEMS: u32 = 500;

/// The audit trail.
#[derive(Debug, Subcommand)]
pub(crate) enum AuditCommand {
    #[command(about = "help-audit-list")]
    List(ListArgs),
    #[command(about = "help-audit-verify")]
    Verify,
    #[command(about = "help-audit-who")]
    Who(who::PatientAccessAuditArgs),
}

/// The modules of the clinic's data, by which `audit` and `watch` filter changes.
pub(crate) const MODULES: &[(&str, Module)] = &[
    ("directory", Module::Directory),
    ("patients", Module::Patients),
    ("agenda", Module::Agenda),
    ("records", Module::Records),
    ("consents", Module::Consents),
    ("audit", Module::Audit),
    ("cluster", Module::Cluster),
    ("keys", Module::Keys),
    ("images", Module::Images),
    ("documents", Module::Documents),
    ("unit_documents", Module::UnitDocuments),
    ("people", Module::People),
    ("pending", Module::Pending),
    ("privacy", Module::Privacy),
    ("backups", Module::Backups),
];

/// A module's name, the same in every language, because it is what `--module` takes.
pub(crate) fn module_name(module: Module) -> &'static str {
    MODULES.iter().find(|(_, known)| *known == module).map_or("unknown", |(name, _)| name)
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[arg(
        long,
        value_name = "SEQUENCE",
        default_value_t = 0,
        hide_default_value = true,
        help = "help-audit-list-from"
    )]
    from: u64,
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100_000), help = "help-audit-list-limit")]
    limit: u32,
    #[arg(long, value_name = "PATIENT", help = "help-audit-list-patient")]
    patient: Option<String>,
    #[arg(long, value_parser = choice_parser(MODULES), value_name = "MODULE", help = "help-audit-list-module")]
    module: Option<Module>,
    #[arg(long, value_name = "UNIT", help = "help-agenda-of-whom-unit")]
    unit: Option<String>,
    #[arg(long, value_name = "UUID", help = "help-audit-list-actor")]
    actor: Option<Id>,
}

pub(crate) async fn run(command: AuditCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    match command {
        AuditCommand::List(args) => {
            let wire = |id: Option<Id>| id.map(Id::to_wire).unwrap_or_default();
            let patient = match &args.patient {
                Some(text) => Some(ids::resolve_patient(&cluster, text).await?),
                None => None,
            };
            let mut request = ListEntriesRequest {
                read: None,
                from_sequence: args.from,
                patient_id: wire(patient),
                module: args.module.unwrap_or_default().into(),
                unit_id: wire(ids::resolve_optional_unit(&cluster, args.unit.as_deref()).await?),
                actor_id: wire(args.actor),
                page_size: PAGE_ITEMS.min(args.limit),
            };
            let limit = usize::try_from(args.limit).unwrap_or(usize::MAX);
            let mut entries = Vec::new();
            let mut gaps = Vec::new();
            let mut as_of = None;
            loop {
                let response = cluster.audit_entries(request.clone()).await?;
                as_of = as_of.or(response.as_of);
                entries.extend(response.entries);
                gaps.extend(response.gaps);
                // The audit trail ends with a page that does not advance the sequence number.
                if entries.len() >= limit || response.next_sequence <= request.from_sequence {
                    break;
                }
                request.from_sequence = response.next_sequence;
            }
            entries.truncate(limit);
            warn_of_data_gaps(session, &gaps);
            let patients = entries.iter().filter(|_| session.out.format == Format::Wide).map(|one| &*one.patient_id);
            let names = Names::load(session, &cluster, patients).await;
            session.print_list(&list_view(session.out.lang, &session.zone, as_of.as_ref(), &entries, &gaps, &names))
        }
        AuditCommand::Who(args) => who::run(args, session).await,
        AuditCommand::Verify => {
            let response = cluster.verify_audit_trail().await?;
            session.out.print_report(&verify_view(session.out.lang, &response))?;
            if !response.whole {
                return Err(Failure::AuditTrailBroken { sequence: response.broken_at });
            }
            if response.gaps.is_empty() {
                session.note(text!("cli-trail-whole", entries = response.entries));
            } else {
                warn_of_gap_consequence(session, &response.gaps, Phrase("cli-trail-incomplete"));
            }
            Ok(Exit::Done)
        }
    }
}

fn to_json(entry: &AuditEntry) -> Object {
    object! {
        sequence: u64 = entry.sequence,
        index: u64 = entry.index,
        at: Option<String> = time::rfc3339(entry.at_ms),
        actor_id: String = ids::format_id(&entry.actor_id),
        role: &str = &entry.role,
        actor_unit_id: String = ids::format_id(&entry.actor_unit_id),
        via_node_id: u64 = entry.via_node_id,
        module: &str = module_name(entry.module()),
        action: &str = &entry.action,
        object_kind: &str = &entry.object_kind,
        object_id: String = ids::format_id(&entry.object_id),
        version: u32 = entry.version,
        patient_id: String = ids::format_id(&entry.patient_id),
        unit_id: String = ids::format_id(&entry.unit_id),
        request_id: String = ids::format_id(&entry.request_id),
        refusal: Option<String> = (entry.refusal != 0).then(|| format!("PLT-{:04}", entry.refusal)),
        previous: String = ids::hex(&entry.previous),
        made: Option<String> = time::rfc3339_if_set(entry.made_ms),
    }
}

/// Returns the name of an entry's object. An object without a name shows its full id, which a next command may need.
fn object_name(entry: &AuditEntry, names: &Names) -> String {
    match entry.object_kind.as_str() {
        "unit" | "practitioner" | "room" | "patient" => names.name_or_id(&entry.object_id),
        "node" => <[u8; 8]>::try_from(&*entry.object_id)
            .map_or_else(|_| String::new(), |id| u64::from_be_bytes(id).to_string()),
        _ => ids::format_id(&entry.object_id),
    }
}

fn list_view(
    lang: Lang,
    zone: &Zone,
    as_of: Option<&AsOf>,
    entries: &[AuditEntry],
    gaps: &[Gap],
    names: &Names,
) -> Report {
    let table = Table::of(entries)
        .number(Phrase("sequence"), |entry| entry.sequence.to_string())
        .left(Phrase("at"), |entry| zone.format_minute(entry.at_ms, lang))
        .left(Phrase("module"), |entry| say!(lang, "audit-key", key = module_name(entry.module())))
        .left(Phrase("action"), |entry| {
            say!(lang, "audit-action", module = module_name(entry.module()), key = entry.action)
        })
        .left(Phrase("kind"), |entry| say!(lang, "audit-key", key = entry.object_kind))
        .left(Phrase("object"), |entry| object_name(entry, names))
        .left(Phrase("access-role"), |entry| say!(lang, "audit-key", key = entry.role))
        .left(Phrase("refusal"), |entry| match entry.refusal {
            0 => Cell::from("–"),
            code => Cell::new(format!("PLT-{code:04}"), Tone::Warn),
        })
        .wide(Phrase("actor"), |entry| ids::format_id(&entry.actor_id))
        .wide_number(Phrase("node"), |entry| entry.via_node_id.to_string())
        .wide(Phrase("patient"), |entry| names.name_or_id(&entry.patient_id))
        .wide(Phrase("request"), |entry| ids::format_id(&entry.request_id))
        .left(Phrase("outbox-made"), |entry| zone.format_minute_if_set(entry.made_ms, lang))
        .wide_if(entries.iter().all(|entry| entry.made_ms == 0));
    Report::many("audit_list", "entries", entries.iter().map(to_json), table)
        .read_at(as_of)
        .with_head(dropped_trail_json(gaps))
}

fn verify_view(lang: Lang, response: &VerifyTrailResponse) -> Report {
    let (word, tone) = if response.whole { (Phrase("yes"), Tone::Good) } else { (Phrase("no"), Tone::Bad) };
    let node = response.as_of.as_ref().map_or_else(|| "?".to_owned(), |as_of| as_of.node_id.to_string());
    let item = object! {
        whole: bool = response.whole,
        entries: u64 = response.entries,
        broken_at: Option<u64> = (response.broken_at != 0).then_some(response.broken_at),
        head: String = ids::hex(&response.head),
        ..dropped_trail_json(&response.gaps),
    };
    let fields = vec![
        (Phrase("whole"), Cell::phrase(lang, word, tone)),
        (Phrase("count"), response.entries.to_string().into()),
        (Phrase("head"), ids::hex(&response.head).into()),
        (Phrase("node"), node.into()),
    ];
    Report::one("audit_verify", "trail", item, Table::from_fields(lang, fields)).read_at(response.as_of.as_ref())
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use plantao_proto::public::v1::GapKind;

    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let entry = |sequence, refusal| AuditEntry {
            sequence,
            index: 40 + sequence,
            at_ms: SAMPLE_TIME_MS,
            actor_id: id(77),
            role: "reception".into(),
            via_node_id: 1,
            module: Module::Agenda.into(),
            action: "book".into(),
            object_kind: "appointment".into(),
            object_id: id(3),
            version: 1,
            patient_id: id(9),
            unit_id: id(1),
            request_id: id(88),
            refusal,
            previous: vec![0xaa; 32].into(),
            ..AuditEntry::default()
        };
        list_view(lang, &zone(), Some(&sample_as_of()), &[entry(1, 0), entry(2, 1204)], &[], &Names::default())
    }

    /// Entries with a node's action and a patient's name, as shown at a terminal.
    pub(crate) fn named_list_report(lang: Lang) -> Report {
        let node = AuditEntry {
            at_ms: SAMPLE_TIME_MS,
            module: Module::Images.into(),
            action: "note_copies".into(),
            object_kind: "node".into(),
            object_id: vec![0, 0, 0, 0, 0, 0, 0, 3].into(),
            role: "node".into(),
            previous: vec![0xaa; 32].into(),
            ..AuditEntry::default()
        };
        let read = AuditEntry {
            at_ms: SAMPLE_TIME_MS,
            made_ms: SAMPLE_TIME_MS - 3_600_000,
            module: Module::Patients.into(),
            action: "read".into(),
            object_kind: "patient".into(),
            object_id: id(9),
            patient_id: id(9),
            role: "reception".into(),
            previous: vec![0xbb; 32].into(),
            ..AuditEntry::default()
        };
        list_view(lang, &zone(), Some(&sample_as_of()), &[node, read], &[], &Names::sample([(9, "Ana Souza")]))
    }

    pub(crate) fn verify_report(lang: Lang) -> Report {
        let response = VerifyTrailResponse {
            as_of: Some(sample_as_of()),
            entries: 2,
            whole: false,
            broken_at: 2,
            head: vec![0xbb; 32].into(),
            gaps: vec![Gap {
                kind: GapKind::DroppedTrail.into(),
                since_ms: SAMPLE_TIME_MS - 3_600_000,
                until_ms: SAMPLE_TIME_MS,
                ..Gap::default()
            }],
        };
        verify_view(lang, &response)
    }
}
