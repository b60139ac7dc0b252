//! Resolves an item's unit, professional and room. Tables and calendars have only names and numbers, so a professional or a room
//! that the cluster lacks is registered when the first booking needs it.

use super::{ClinicDirectory, Entry, REMEMBERED_MAX, label_unless_uuid};
use crate::ImportRun;
use crate::labels::content_label;
use crate::ledger::{ItemChange, ItemError, ItemResult, Tally};
use crate::matching::single_item;
use bytes::Bytes;
use plantao_client::error::Error;
use plantao_import_read::values::{NAME_CHARS_MAX, comparison_key, single_line};
use plantao_import_read::{Booking, DirectoryRef, ExportPosition, Fault, Moment};
use plantao_net::id::{Id, LabelKind, id_for_label, uuid_or_label_id};
use plantao_proto::public::v1::EntryKind;

/// Words before a name that one program writes and another does not.
const NAME_PREFIXES: [&str; 8] = ["dr", "dra", "doutor", "doutora", "prof", "profa", "unidade", "clinica"];

/// A name without case, accents and titles.
pub(super) fn normalised_name(name: &str) -> String {
    let name = comparison_key(name);
    let rest: Vec<&str> = name.split(' ').skip_while(|word| NAME_PREFIXES.contains(word)).collect();
    if rest.is_empty() { name } else { rest.join(" ") }
}

impl ClinicDirectory {
    /// Finds a unit by its short name, its id or its name.
    pub(super) fn find_unit(&self, text: &str) -> Option<Id> {
        let by_id = Some(uuid_or_label_id(LabelKind::Unit, text)).filter(|id| self.units.contains_key(id));
        self.unit_labels.get(text).copied().or(by_id).or_else(|| {
            let name = normalised_name(text);
            let fits =
                |unit: &&Entry| unit.names().chain([unit.label.as_str()]).any(|known| normalised_name(known) == name);
            single_item(self.units.values().filter(fits)).map(|unit| unit.unit)
        })
    }

    pub(crate) fn find_unit_by_ref(&self, reference: &DirectoryRef) -> Option<Id> {
        match reference {
            DirectoryRef::Id(text) => self.find_unit(text),
            DirectoryRef::Named { code, name } => self.find_unit(name).or_else(|| self.find_unit(code)),
        }
    }

    /// The professional or room with this number in the source, else with this name. A professional may work in any unit.
    fn find_entry(&self, kind: EntryKind, unit: Id, label: &str, name: &str) -> Result<Option<Id>, Fault> {
        let name = normalised_name(name);
        let is_person = kind == EntryKind::Practitioner;
        let all = if is_person { &self.practitioners } else { &self.rooms };
        let has_name = |listed: &Entry| !name.is_empty() && listed.names().any(|known| normalised_name(known) == name);
        let in_unit = || all.iter().filter(|(_, listed)| listed.unit == unit);
        // Another source may use the same number for somebody else.
        let is_numbered =
            |listed: &Entry| !label.is_empty() && listed.label == label && (name.is_empty() || has_name(listed));
        if let Some((id, _)) = in_unit().find(|(_, listed)| is_numbered(listed)) {
            return Ok(Some(*id));
        }
        let may_be = |(id, listed): &(&Id, &Entry)| {
            let known = self.codes.get(*id).unwrap_or(&listed.label);
            has_name(listed) && !(is_person && listed.unit == unit && are_different_source_codes(label, known))
        };
        let in_use: Vec<&Entry> =
            in_unit().filter(may_be).map(|(_, listed)| listed).filter(|it| !it.is_retired).collect();
        if is_person && in_use.iter().any(|other| are_different_source_codes(&in_use[0].label, &other.label)) {
            return Err(Fault::Missing { field: "practitioner_id" });
        }
        let named = in_unit().filter(may_be).min_by_key(|(_, listed)| listed.is_retired);
        Ok(named.or_else(|| single_item(all.iter().filter(may_be)).filter(|_| is_person)).map(|(id, _)| *id))
    }
}

/// Whether these are two different codes of the same source, which means two people.
fn are_different_source_codes(one: &str, other: &str) -> bool {
    let source = |label: &str| label.split_once(':').map(|(source, _)| source.to_owned());
    !one.is_empty() && !other.is_empty() && one != other && source(one) == source(other)
}

impl ImportRun<'_> {
    /// Resolves the unit that an item names. The caller's chosen unit replaces any unit that the cluster does not know.
    pub(crate) fn resolve_unit(&mut self, position: ExportPosition, named: Option<&DirectoryRef>) -> Result<Id, Fault> {
        let Some(reference) = named else { return self.directory.default.ok_or(Fault::NoUnit) };
        if let Some(unit) = self.directory.find_unit_by_ref(reference) {
            return Ok(unit);
        }
        let chosen = self.directory.chosen_unit.ok_or(Fault::UnknownUnit)?;
        if matches!(reference, DirectoryRef::Named { .. }) {
            self.ledger.report_set_aside(position, Fault::OtherUnit);
        }
        Ok(chosen)
    }

    /// Converts a moment in a unit's time zone to UTC milliseconds.
    pub(crate) fn utc_ms_in_unit(&mut self, unit: Id, moment: Moment) -> i64 {
        if let Some(zone) = self.client.options.zone.as_ref().or_else(|| self.directory.zones.get(&unit)) {
            return zone.to_utc_ms(moment);
        }
        let assumed = &mut self.ledger.report.units_without_zone;
        if let (Moment::Local(_), Some(listed)) = (moment, self.directory.units.get(&unit))
            && !assumed.contains(&listed.label)
        {
            assumed.insert(listed.label.clone());
        }
        self.directory.default_zone.to_utc_ms(moment)
    }

    /// Returns a booking's unit: its room's, its own, the chosen one, or its professional's. `None` defers to its patient.
    pub(crate) fn unit_of_booking(&mut self, position: ExportPosition, booking: &Booking) -> Result<Option<Id>, Fault> {
        let directory = &self.directory;
        if let Some(DirectoryRef::Id(text)) = &booking.room
            && let Some(room) = directory.rooms.get(&uuid_or_label_id(LabelKind::Room, text))
        {
            if directory.foreign_rooms.contains(text) {
                return Err(Fault::UnknownReference { field: "room" });
            }
            return Ok(Some(room.unit));
        }
        if booking.unit.is_some() {
            return self.resolve_unit(position, booking.unit.as_ref()).map(Some);
        }
        let of_practitioner = match &booking.practitioner {
            Some(DirectoryRef::Id(text)) => directory.practitioners.get(&self.practitioner_id(text)).map(|it| it.unit),
            _ => None,
        };
        Ok(directory.chosen_unit.or(of_practitioner).or(directory.default))
    }

    /// Resolves a professional's FHIR id in this source. The label finds a displaced professional whom this export does not list.
    pub(crate) fn practitioner_id(&self, text: &str) -> Id {
        let label = self.labels.qualify_label(text);
        let labelled = || {
            let all = self.directory.practitioners.iter();
            single_item(all.filter(|(_, listed)| label != text && listed.label == label)).map(|(id, _)| *id)
        };
        let displaced = self.directory.displaced.get(text).copied().or_else(labelled);
        displaced.unwrap_or_else(|| uuid_or_label_id(LabelKind::Practitioner, text))
    }

    pub(crate) async fn resolve_practitioner(&mut self, unit: Id, reference: Option<&DirectoryRef>) -> ItemResult<Id> {
        let field = "practitioner";
        match reference {
            Some(DirectoryRef::Id(text)) => {
                let id = self.practitioner_id(text);
                let is_known = self.directory.practitioners.contains_key(&id);
                if is_known { Ok(id) } else { Err(Fault::UnknownReference { field }.into()) }
            }
            Some(DirectoryRef::Named { code, name }) => {
                self.ensure_entry(EntryKind::Practitioner, unit, code, name).await
            }
            None => {
                let all = self.directory.practitioners.iter();
                let in_unit = all.filter(|(_, listed)| listed.unit == unit && !listed.is_retired);
                let (id, _) = single_item(in_unit).ok_or(Fault::Missing { field })?;
                Ok(*id)
            }
        }
    }

    /// Resolves a booking's room. Without one in the source, each professional gets their own, so that rooms never overlap.
    pub(crate) async fn resolve_room(
        &mut self,
        unit: Id,
        practitioner: Id,
        reference: Option<&DirectoryRef>,
    ) -> ItemResult<Id> {
        let (id, listed) = match reference {
            Some(DirectoryRef::Named { code, name }) => {
                return self.ensure_entry(EntryKind::Room, unit, code, name).await;
            }
            Some(DirectoryRef::Id(text)) => {
                let id = uuid_or_label_id(LabelKind::Room, text);
                if self.directory.rooms.contains_key(&id) {
                    return Ok(id);
                }
                let room = self.directory.spare_rooms.get(text).ok_or(Fault::UnknownReference { field: "room" })?;
                (id, Entry::new(unit, label_unless_uuid(text.clone()), room.name.clone(), room.document.clone()))
            }
            None => {
                let id = id_for_label(LabelKind::Room, &format!("{unit} {practitioner}"));
                if self.directory.rooms.contains_key(&id) {
                    return Ok(id);
                }
                let owner = self.directory.practitioners.get(&practitioner).map_or("", |listed| &listed.name);
                let name = single_line(&format!("Sala de {owner}"), NAME_CHARS_MAX);
                (id, Entry::new(unit, String::new(), name, Bytes::new()))
            }
        };
        let change = self.register_entry(EntryKind::Room, id, listed).await?;
        self.ledger.count_change(Tally::Room, change);
        Ok(id)
    }

    /// Finds or registers the professional or room that a booking names.
    async fn ensure_entry(&mut self, kind: EntryKind, unit: Id, code: &str, name: &str) -> ItemResult<Id> {
        let (id, change) = self.find_or_register_entry(kind, unit, code, name, Bytes::new()).await?;
        if change == ItemChange::New {
            self.ledger.count_change(if kind == EntryKind::Room { Tally::Room } else { Tally::Practitioner }, change);
        }
        Ok(id)
    }

    /// Finds or registers a professional or a room by a number of the source, a name, or both.
    pub(super) async fn find_or_register_entry(
        &mut self,
        kind: EntryKind,
        unit: Id,
        code: &str,
        name: &str,
        document: Bytes,
    ) -> ItemResult<(Id, ItemChange)> {
        let meaning = |name: &str| (kind, unit, DirectoryRef::Named { code: code.to_owned(), name: name.to_owned() });
        if let Some(id) = self.directory.resolved.get(&meaning(name)) {
            return Ok((*id, ItemChange::Unchanged));
        }
        let label = if code.is_empty() { String::new() } else { self.labels.qualify_label(code) };
        let (id, change) = match self.directory.find_entry(kind, unit, &label, name)? {
            Some(id) => {
                if !label.is_empty() && self.directory.codes.len() < REMEMBERED_MAX {
                    self.directory.codes.entry(id).or_insert(label);
                }
                (id, ItemChange::Unchanged)
            }
            None => {
                let key = normalised_name(name);
                let parts = [kind.as_str_name().as_bytes(), unit.as_bytes(), label.as_bytes(), key.as_bytes()];
                let id = self.derive_entry_id(&parts).await?;
                let name = match (name, kind) {
                    ("", EntryKind::Room) => format!("Sala {code}"),
                    ("", _) => format!("Profissional {code}"),
                    _ => name.to_owned(),
                };
                (id, self.register_entry(kind, id, Entry::new(unit, label, name, document)).await?)
            }
        };
        if self.directory.resolved.len() < REMEMBERED_MAX {
            self.directory.resolved.insert(meaning(name), id);
            // A table of professionals gives the name for a number, and the agenda often only the number.
            if !code.is_empty() {
                self.directory.resolved.entry(meaning("")).or_insert(id);
            }
        }
        Ok((id, change))
    }

    /// Derives an entry's id, so that two concurrent imports agree. An operator may not ask for secret ids, and gets a random id.
    async fn derive_entry_id(&self, parts: &[&[u8]]) -> ItemResult<Id> {
        match self.client.secret_id(content_label("entry", parts)).await {
            Err(ItemError::Call(Error::Denied(_))) => Ok(Id::random().map_err(Error::Randomness)?),
            id => id,
        }
    }
}
