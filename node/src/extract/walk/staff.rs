//! Writes out who did what: the people and programs, without their secrets, and the audit trail. No import reads either.

use super::super::convert;
use super::{Extractor, uuid};
use crate::archive::arguments::ProgressPrinter;
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_json::{Object, object};
use plantao_net::identity::Identity;
use plantao_node_clinic::audit::convert::entry_to_wire;
use plantao_node_clinic::grpc::convert::role_name;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::rows::{PAGE_ROWS_MAX, prefix};
use plantao_node_rules::{ActorId, Sealed, rows};
use plantao_text::text;

const PEOPLE_FILE: &str = "people.ndjson";

impl Extractor<'_> {
    /// Writes the people and programs, and collects their names for use as authors.
    pub(super) fn write_people(&mut self) -> Result<()> {
        let view = self.plain.view();
        for row in rows::people(view)? {
            let profile = self.plain.decrypt_profile(&row)?;
            let units = row.units.iter().map(|unit| Ok(self.directory_entry(prefix::UNIT, unit.as_bytes())?.fhir_id));
            let more = object! {
                kind: &str = "person",
                login: &str = &profile.login,
                role: &str = role_name(row.role),
                units: Vec<String> = units.collect::<Result<Vec<_>>>()?,
                ended_at: Option<String> = row.ended_at.map(convert::format_time),
            };
            self.write_actor(row.id, profile.name, more)?;
        }
        for row in scan_rows::<Sealed>(view, prefix::ASSERTED_NAME) {
            let (id, frame) = row.map(|(id, frame)| (ActorId::from_bytes(id), frame))?;
            let profile = self.plain.decrypt_profile_frame(id, &frame)?;
            let name = if profile.name.is_empty() { profile.login.clone() } else { profile.name };
            self.write_actor(id, name, object! { kind: &str = "named_by_program", login: &str = &profile.login })?;
        }
        for identity in rows::certificates(view)?.into_iter().map(|row| row.certificate.identity) {
            if let Ok(id) = identity.parse::<Identity>().map(|identity| ActorId::from_bytes(identity.actor_id())) {
                let name = identity.split_once("/unit/").map_or(&*identity, |(_, short)| short).to_owned();
                self.write_actor(id, name, object! { kind: &str = "certificate" })?;
            }
        }
        Ok(())
    }

    fn write_actor(&mut self, id: ActorId, name: String, mut line: Object) -> Result<()> {
        line.extend(object! { id: String = uuid(*id.as_bytes()), name: &str = &name });
        if self.authors.insert(id, name).is_none() {
            self.out.append_line(PEOPLE_FILE, line)?;
        }
        Ok(())
    }

    /// Writes the audit trail, and returns the number of entries.
    pub(super) fn write_audit_trail(&mut self) -> Result<u64> {
        let progress = ProgressPrinter::new();
        let mut next = 1;
        let mut count = 0;
        while let page @ [.., (_, last)] = &rows::audit_from_sequence(self.plain.view(), next, PAGE_ROWS_MAX)?[..] {
            for (_, entry) in page {
                let wire = entry_to_wire(entry);
                let id = |wire: &[u8]| Id::from_wire(wire).ok().map(|id| id.to_string());
                let unit = entry.unit.and_then(|unit| self.directory_entry(prefix::UNIT, unit.as_bytes()).ok());
                let line = object! {
                    sequence: u64 = wire.sequence,
                    at: String = convert::format_time(entry.at),
                    made_at: Option<String> = entry.made_at.map(convert::format_time),
                    by: Option<String> = id(&wire.actor_id),
                    name: Option<&String> = self.authors.get(&entry.actor.id),
                    role: &str = &wire.role,
                    program: Option<String> = id(&wire.program_id),
                    node: u64 = wire.via_node_id,
                    module: i32 = wire.module,
                    action: &str = &wire.action,
                    object_kind: &str = &wire.object_kind,
                    object: Option<String> = id(&wire.object_id),
                    version: u32 = wire.version,
                    patient: Option<String> = id(&wire.patient_id),
                    unit: Option<String> = unit.map(|unit| unit.fhir_id),
                    refusal: Option<u32> = Some(wire.refusal).filter(|code| *code != 0),
                    previous: String = HEXLOWER.encode(&wire.previous),
                };
                self.out.append_line("trail.ndjson", line)?;
            }
            (next, count) = (last.sequence + 1, count + page.len() as u64);
            progress.print_if_due(text!("server-audit-trail", count));
        }
        Ok(count)
    }
}
