//! Writes out who did what: the people and programs, without their secrets, and the audit trail. No import reads either.

use super::super::convert;
use super::{Extractor, uuid};
use crate::archive::arguments::ProgressPrinter;
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_net::identity::Identity;
use plantao_node_clinic::grpc::convert::{audit_entry, role};
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::rows::{PAGE_ROWS_MAX, prefix};
use plantao_node_rules::{ActorId, Sealed, rows};
use plantao_text::text;
use serde_json::{Value, json};

const PEOPLE: &str = "people.ndjson";

impl Extractor<'_> {
    /// Writes the people and programs, and collects their names for use as authors.
    pub(super) fn people(&mut self) -> Result<()> {
        let view = self.plain.view();
        for row in rows::people(view)? {
            let profile = self.plain.profile(&row)?;
            let units = row.units.iter().map(|unit| Ok(self.directory_entry(prefix::UNIT, unit.as_bytes())?.fhir_id));
            let more = json!({
                "kind": "person", "login": profile.login, "role": role(row.role), "units": units.collect::<Result<Vec<_>>>()?,
                "ended_at": row.ended_at.map(convert::time),
            });
            self.actor(row.id, profile.name, more)?;
        }
        for row in scan_rows::<Sealed>(view, prefix::ASSERTED_NAME) {
            let (id, frame) = row.map(|(id, frame)| (ActorId::from_bytes(id), frame))?;
            let profile = self.plain.profile_in(id, &frame)?;
            let name = if profile.name.is_empty() { profile.login.clone() } else { profile.name };
            self.actor(id, name, json!({ "kind": "named_by_program", "login": profile.login }))?;
        }
        for identity in rows::certificates(view)?.into_iter().map(|row| row.certificate.identity) {
            if let Ok(id) = identity.parse::<Identity>().map(|identity| ActorId::from_bytes(identity.actor_id())) {
                let name = identity.split_once("/unit/").map_or(&*identity, |(_, short)| short).to_owned();
                self.actor(id, name, json!({ "kind": "certificate" }))?;
            }
        }
        Ok(())
    }

    fn actor(&mut self, id: ActorId, name: String, mut line: Value) -> Result<()> {
        (line["id"], line["name"]) = (uuid(*id.as_bytes()).into(), name.as_str().into());
        if self.authors.insert(id, name).is_none() {
            self.out.line(PEOPLE, line)?;
        }
        Ok(())
    }

    /// Writes the audit trail, and returns the number of entries.
    pub(super) fn audit_trail(&mut self) -> Result<u64> {
        let (progress, mut next, mut count) = (ProgressPrinter::new(), 1, 0);
        while let page @ [.., (_, last)] = &rows::audit_from_sequence(self.plain.view(), next, PAGE_ROWS_MAX)?[..] {
            for (_, entry) in page {
                let (wire, id) = (audit_entry(entry), |wire: &[u8]| Id::from_wire(wire).ok().map(|id| id.to_string()));
                let unit = entry.unit.and_then(|unit| self.directory_entry(prefix::UNIT, unit.as_bytes()).ok());
                let line = json!({
                    "sequence": wire.sequence, "at": convert::time(entry.at), "made_at": entry.made_at.map(convert::time),
                    "by": id(&wire.actor_id), "name": self.authors.get(&entry.actor.id), "role": wire.role,
                    "program": id(&wire.program_id), "node": wire.via_node_id, "module": wire.module, "action": wire.action,
                    "object_kind": wire.object_kind, "object": id(&wire.object_id), "version": wire.version,
                    "patient": id(&wire.patient_id), "unit": unit.map(|unit| unit.fhir_id),
                    "refusal": Some(wire.refusal).filter(|code| *code != 0), "previous": HEXLOWER.encode(&wire.previous),
                });
                self.out.line("trail.ndjson", line)?;
            }
            (next, count) = (last.sequence + 1, count + page.len() as u64);
            progress.show(text!("server-audit-trail", count));
        }
        Ok(count)
    }
}
