//! Units, professionals and rooms: the cluster's directory, and the three phases that add the entries in the files.
//!
//! An export names every hospital and insurer that its program knows. So an organization becomes a unit only if it is in
//! `organizations.ndjson`, or if patients belong to it and the caller named no unit.

pub(crate) mod inactive;
mod resolve;

use crate::batches::{BatchReader, HaltReason, PhaseResult};
use crate::client::creation_outcome;
use crate::labels::is_uuid;
use crate::ledger::{ItemChange, ItemError, ItemOutcome, Tally};
use crate::matching::single_item;
use crate::report::push_limited;
use crate::{ImportError, ImportRun};
use bytes::Bytes;
use futures_util::TryStreamExt;
use inactive::InactiveEntry;
use plantao_client::error::Error;
use plantao_fhir::zone::SourceZone;
use plantao_fhir_read::referenced_id;
use plantao_import_read::values::comparison_key;
use plantao_import_read::{DirectoryRef, ExportPosition, Fault, Item, Phase, Practitioner, Room, Unit};
use plantao_net::id::{Id, LabelKind, uuid_or_label_id};
use plantao_proto::public::v1::{self, EntryKind};
use resolve::normalised_name;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap, HashSet};

/// A unit, a professional or a room.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Entry {
    /// The entry's unit. For a unit, this is its own id.
    pub(crate) unit: Id,
    /// For a unit, this is its short name.
    pub(crate) label: String,
    pub(crate) name: String,
    pub(crate) document: Bytes,
    pub(super) former_names: Vec<v1::FormerName>,
    pub(super) is_retired: bool,
}

impl Entry {
    pub(crate) fn new(unit: Id, label: String, name: String, document: Bytes) -> Self {
        Self { unit, label, name, document, former_names: Vec::new(), is_retired: false }
    }

    /// Returns the current and former names, because a source may still use a name from before a renaming.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        std::iter::once(&self.name).chain(self.former_names.iter().map(|former| &former.name)).map(String::as_str)
    }

    /// Whether `name` is another professional's. A corrected name keeps the first name.
    fn names_other_person(&self, name: &str) -> bool {
        let first = |name: &str| normalised_name(name).split(' ').next().map(str::to_owned);
        self.names().all(|known| first(known) != first(name))
    }
}

/// The cluster's units, professionals and rooms, and those that this import has added.
#[derive(Default)]
pub(crate) struct ClinicDirectory {
    pub(crate) units: BTreeMap<Id, Entry>,
    pub(crate) practitioners: BTreeMap<Id, Entry>,
    pub(crate) rooms: BTreeMap<Id, Entry>,
    pub(crate) zones: HashMap<Id, SourceZone>,
    /// The zone for units that have none.
    pub(super) default_zone: SourceZone,
    /// Units by their short names, and by their ids in the source.
    pub(crate) unit_labels: BTreeMap<String, Id>,
    /// Organizations that the patients of the files belong to.
    pub(super) patient_organizations: HashSet<String>,
    /// The unit that the caller named.
    pub(super) chosen_unit: Option<Id>,
    /// The unit for items that name none: the chosen unit, else the only unit of the files, of the caller or of the cluster.
    pub(crate) default: Option<Id>,
    /// Locations of other organizations, by id in the source. Such a location becomes a room when a booking needs it.
    pub(super) spare_rooms: HashMap<String, Room>,
    /// Caches the entry that a table's name or number resolves to in a unit.
    pub(super) resolved: HashMap<(EntryKind, Id, DirectoryRef), Id>,
    /// The labels under which this import has matched entries that the cluster already had.
    pub(super) codes: HashMap<Id, String>,
    /// Professionals of the files whose id belongs to somebody else in the cluster, keyed by that id.
    pub(crate) displaced: HashMap<String, Id>,
    /// Locations of the files whose id is that of another unit's room. Their bookings must not go to that unit.
    pub(super) foreign_rooms: HashSet<String>,
}

/// Limit on the remembered entries. No clinic has this many units or rooms.
pub(crate) const REMEMBERED_MAX: usize = 10_000;

impl ClinicDirectory {
    /// Matches a unit of an extract by its slug, even if a program registered the unit under an id of its own.
    fn unit_by_extract_slug(&self, unit: &Unit) -> Option<Id> {
        let known = self.units.get(self.unit_labels.get(&unit.id)?)?;
        (unit.is_declared && known.names().any(|name| name == unit.name)).then_some(known.unit)
    }

    /// Notes a location that the files put into `unit`, if the cluster has a room with its id in another unit.
    fn mark_room_if_foreign(&mut self, room: &Room, unit: Id) {
        // A location that names no known unit may be the known room, so only a different name tells the two apart.
        let names_unit = room.unit.as_ref().is_some_and(|unit| self.find_unit_by_ref(unit).is_some());
        let is_other =
            |known: &Entry| known.unit != unit && (names_unit || known.names().all(|name| name != room.name));
        if self.rooms.get(&uuid_or_label_id(LabelKind::Room, &room.id)).is_some_and(is_other) {
            self.foreign_rooms.insert(room.id.clone());
        }
    }

    pub(super) fn entries_mut(&mut self, kind: EntryKind) -> &mut BTreeMap<Id, Entry> {
        match kind {
            EntryKind::Practitioner => &mut self.practitioners,
            EntryKind::Room => &mut self.rooms,
            EntryKind::Unit | EntryKind::Unspecified => &mut self.units,
        }
    }
}

impl ImportRun<'_> {
    /// Loads the cluster's directory. An identity that may not list it works with the entries in its files alone.
    pub(crate) async fn load_directory(&mut self) -> PhaseResult<()> {
        match self.list_directory().await {
            Ok(()) | Err(Error::Denied(_) | Error::Invalid(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn list_directory(&mut self) -> Result<(), Error> {
        let cluster = &self.client.cluster;
        let read = Some(self.client.read);
        let directory = &mut self.directory;
        let id = crate::client::parse_id;
        let mut page = v1::Page::default();
        loop {
            let answer = cluster.list_units(v1::ListUnitsRequest { read, page: Some(page.clone()) }).await?;
            for v1::Unit { id: unit, slug, name, document, retired_ms, former_names } in answer.units {
                let unit = id(&unit)?;
                directory.unit_labels.insert(slug.clone(), unit);
                let listed = Entry { unit, label: slug, name, document, former_names, is_retired: retired_ms != 0 };
                directory.units.insert(unit, listed);
            }
            for zone in answer.zones {
                directory.zones.extend(Some(id(&zone.unit_id)?).zip(SourceZone::from_iana_name(&zone.name)));
            }
            page.token = answer.next_page_token;
            if page.token.is_empty() {
                break;
            }
        }
        let request = v1::ListPractitionersRequest { read, ..Default::default() };
        for one in cluster.practitioners(request).try_collect::<Vec<_>>().await? {
            let listed = Entry::new(id(&one.unit_id)?, one.label, one.name, one.document);
            let listed = Entry { former_names: one.former_names, is_retired: one.retired_ms != 0, ..listed };
            directory.practitioners.insert(id(&one.id)?, listed);
        }
        for one in cluster.rooms(v1::ListRoomsRequest { read, ..Default::default() }).try_collect::<Vec<_>>().await? {
            let listed = Entry::new(id(&one.unit_id)?, one.label, one.name, one.document);
            let listed = Entry { former_names: one.former_names, is_retired: one.retired_ms != 0, ..listed };
            directory.rooms.insert(id(&one.id)?, listed);
        }
        Ok(())
    }

    /// Imports the units. The module comment says which organizations become units.
    pub(crate) async fn import_units(&mut self) -> PhaseResult<()> {
        self.check_chosen_unit().await?;
        let mut of_files = HashSet::new();
        let mut batches = self.begin_phase(Phase::Organizations);
        while let Some(items) = self.next_items(&mut batches).await? {
            for (position, item, _) in items {
                let Item::Unit(unit) = item else { continue };
                let id = self.directory.unit_by_extract_slug(&unit);
                let id = id.unwrap_or_else(|| uuid_or_label_id(LabelKind::Unit, &unit.id));
                let is_wanted =
                    self.client.options.unit.is_none() && self.directory.patient_organizations.contains(&unit.id);
                if !(unit.is_declared || is_wanted || self.directory.units.contains_key(&id)) {
                    self.ledger.count_skipped(position);
                    continue;
                }
                let listed = Entry::new(id, unit_slug(&unit, id), unit.name, unit.document);
                let outcome = self.import_entry(position, EntryKind::Unit, id, listed).await;
                self.ledger.count_outcome(Tally::Unit, position, outcome);
                if self.directory.units.contains_key(&id) {
                    self.directory.unit_labels.entry(unit.id).or_insert(id);
                    of_files.insert(id);
                }
            }
        }
        let directory = &mut self.directory;
        let in_use = directory.units.iter().filter(|(_, unit)| !unit.is_retired).map(|(id, _)| *id);
        let default = single_item(of_files).or(self.client.own_unit).or(single_item(in_use));
        directory.chosen_unit = self.client.options.unit.as_deref().and_then(|text| directory.find_unit(text));
        directory.default = if self.client.options.unit.is_some() { directory.chosen_unit } else { default };
        Ok(())
    }

    /// Refuses a unit that the caller mistyped, before anything is written.
    async fn check_chosen_unit(&self) -> PhaseResult<()> {
        let Some(text) = &self.client.options.unit else { return Ok(()) };
        if self.directory.find_unit(text).is_some() {
            return Ok(());
        }
        let is_chosen =
            |unit: &Unit| unit.is_declared && (unit.id == *text || comparison_key(&unit.name) == comparison_key(text));
        let mut batches = BatchReader::spawn(&self.export, Phase::Organizations);
        while let Some(entries) = batches.next().await? {
            if entries.iter().any(|entry| matches!(&entry.item, Ok(Item::Unit(unit)) if is_chosen(unit))) {
                return Ok(());
            }
        }
        let mut known: Vec<String> = self.directory.units.values().map(|unit| unit.label.clone()).collect();
        known.sort();
        Err(HaltReason::InvalidOption(ImportError::UnknownUnit { known }))
    }

    pub(crate) async fn import_practitioners(&mut self) -> PhaseResult<()> {
        let mut batches = self.begin_phase(Phase::Practitioners);
        while let Some(items) = self.next_items(&mut batches).await? {
            for (position, item, _) in items {
                let Item::Practitioner(practitioner) = item else { continue };
                let outcome = self.import_practitioner(position, practitioner).await;
                self.ledger.count_outcome(Tally::Practitioner, position, outcome);
            }
        }
        Ok(())
    }

    async fn import_practitioner(&mut self, position: ExportPosition, practitioner: Practitioner) -> ItemOutcome {
        let Practitioner { id: mention, name, unit, document } = practitioner;
        let text = match mention {
            DirectoryRef::Id(text) => text,
            DirectoryRef::Named { code, .. } => {
                let unit = self.resolve_unit(position, unit.as_ref())?;
                let named = self.find_or_register_entry(EntryKind::Practitioner, unit, &code, &name, document).await;
                return named.map(|(_, change)| change);
            }
        };
        let shared = uuid_or_label_id(LabelKind::Practitioner, &text);
        let own = self.practitioner_id(&text);
        // A professional who got a separate id in an earlier import keeps it when the name is corrected.
        let is_displaced =
            self.directory.practitioners.get(&own).is_some_and(|listed| !listed.names_other_person(&name));
        let id = if is_displaced { own } else { shared };
        // In the standard layout a professional's id begins with that of the unit.
        let begins = |unit: &str| text.strip_prefix(unit).is_some_and(|rest| rest.starts_with(['-', '.']));
        let labels = self.directory.unit_labels.iter().filter(|(label, _)| begins(label));
        let of_id = labels.max_by_key(|(label, _)| label.len()).map(|(_, unit)| *unit);
        // The ids of professionals are shared by all sources, and two programs may both have a professional 1.
        let is_taken = self.directory.practitioners.get(&id).is_some_and(|listed| listed.names_other_person(&name));
        if is_taken && self.client.options.source.is_some() && !is_uuid(&text) && !self.assigned_ids.is_claimed(id) {
            let unit =
                of_id.filter(|_| unit.is_none()).map_or_else(|| self.resolve_unit(position, unit.as_ref()), Ok)?;
            let (own, change) =
                self.find_or_register_entry(EntryKind::Practitioner, unit, &text, &name, document).await?;
            self.directory.displaced.insert(text, own);
            return Ok(change);
        }
        let known = of_id.or(self.directory.practitioners.get(&id).map(|listed| listed.unit));
        let unit = match known {
            Some(known) if unit.is_none() => known,
            _ => self.resolve_unit(position, unit.as_ref())?,
        };
        let entry = Entry::new(unit, label_unless_uuid(text), name, document);
        self.import_entry(position, EntryKind::Practitioner, id, entry).await
    }

    pub(crate) async fn import_rooms(&mut self) -> PhaseResult<()> {
        let mut batches = self.begin_phase(Phase::Locations);
        while let Some(items) = self.next_items(&mut batches).await? {
            for (position, item, _) in items {
                let Item::Room(room) = item else { continue };
                let is_ours = room.unit.as_ref().is_some_and(|unit| self.directory.find_unit_by_ref(unit).is_some());
                if room.is_declared || is_ours {
                    let outcome = self.import_room(position, room).await;
                    self.ledger.count_outcome(Tally::Room, position, outcome);
                    continue;
                }
                self.ledger.count_skipped(position);
                if let Some(unit) = self.directory.chosen_unit {
                    self.directory.mark_room_if_foreign(&room, unit);
                }
                if self.directory.spare_rooms.len() < REMEMBERED_MAX {
                    self.directory.spare_rooms.insert(room.id.clone(), room);
                }
            }
        }
        Ok(())
    }

    async fn import_room(&mut self, position: ExportPosition, room: Room) -> ItemOutcome {
        let id = uuid_or_label_id(LabelKind::Room, &room.id);
        let unit = self.resolve_unit(position, room.unit.as_ref())?;
        self.directory.mark_room_if_foreign(&room, unit);
        let entry = Entry::new(unit, label_unless_uuid(room.id), room.name, room.document);
        self.import_entry(position, EntryKind::Room, id, entry).await
    }

    /// Registers a line's entry, or compares it with the cluster's.
    async fn import_entry(&mut self, position: ExportPosition, kind: EntryKind, id: Id, ours: Entry) -> ItemOutcome {
        if let Some(outcome) = self.assigned_ids.reserve_directory_entry_id(id, position) {
            return outcome;
        }
        let Some(theirs) = self.directory.entries_mut(kind).get(&id).cloned() else {
            let inactive = InactiveEntry::detect(kind, id, &ours.document);
            let change = self.register_entry(kind, id, ours).await?;
            self.inactive.extend(inactive.filter(|_| change == ItemChange::New).map(|entry| (position, entry)));
            return Ok(change);
        };
        let is_update = self.client.options.is_update;
        if theirs.unit != ours.unit {
            return Err(ItemError::Different(vec!["managingOrganization"]));
        }
        if theirs.names().any(|name| name == ours.name) {
            // Only a name can be corrected, so an update ignores other differences.
            let is_same = is_update
                || theirs.document.is_empty()
                || theirs.document == ours.document
                || matches_entry(kind, &ours, &theirs.document);
            return if is_same { Ok(ItemChange::Unchanged) } else { Err(ItemError::Different(vec!["other data"])) };
        }
        if !is_update || (kind == EntryKind::Practitioner && theirs.names_other_person(&ours.name)) {
            return Err(ItemError::Different(vec!["name"]));
        }
        if !theirs.former_names.is_empty() {
            return Err(ItemError::ConflictsWith(Fault::ChangedByStaff, id.to_string()));
        }
        let request = v1::RenameEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), name: ours.name };
        self.client.write(|cluster| cluster.rename_entry(request)).await?;
        Ok(ItemChange::Updated)
    }

    pub(crate) async fn register_entry(&mut self, kind: EntryKind, id: Id, listed: Entry) -> ItemOutcome {
        let client = self.client;
        if !client.may_register_places {
            return Err(Fault::MayNotRegisterPlaces.into());
        }
        let Entry { label, name, document, .. } = listed.clone();
        let wire = id.to_wire();
        let unit_id = listed.unit.to_wire();
        let written = client.write(|cluster| match kind {
            EntryKind::Practitioner => {
                let practitioner = v1::Practitioner { id: wire, unit_id, name, label, document, ..Default::default() };
                let request = v1::RegisterPractitionerRequest { header: None, practitioner: Some(practitioner) };
                cluster.register_practitioner(request)
            }
            EntryKind::Room => {
                let room = Some(v1::Room { id: wire, unit_id, name, label, document, ..Default::default() });
                cluster.register_room(v1::RegisterRoomRequest { header: None, room })
            }
            EntryKind::Unit | EntryKind::Unspecified => {
                let unit = Some(v1::Unit { id: wire, slug: label, name, document, ..Default::default() });
                cluster.register_unit(v1::RegisterUnitRequest { header: None, unit })
            }
        });
        let outcome = written.await.and_then(creation_outcome);
        if matches!(outcome, Ok(ItemChange::New)) {
            push_limited(&mut self.ledger.report.new_places, listed.name.clone());
        }
        if matches!(outcome, Ok(_) | Err(ItemError::Different(_))) {
            self.directory.entries_mut(kind).insert(id, listed);
        }
        outcome
    }
}

/// Returns the source's id as a label, or the empty string if the id is a UUID.
pub(crate) fn label_unless_uuid(id: String) -> String {
    if is_uuid(&id) { String::new() } else { id }
}

/// Derives a unit's short name: the source's id if it is a valid slug, else a slug of the name, else the id's first digits.
fn unit_slug(unit: &Unit, id: Id) -> String {
    let is_plain = |c: char| matches!(c, 'a'..='z' | '0'..='9' | '-');
    if (1..=32).contains(&unit.id.len()) && unit.id.chars().all(is_plain) {
        return unit.id.clone();
    }
    let name = comparison_key(&unit.name);
    let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let slug: String = words.join("-").chars().take(32).collect();
    match slug.trim_end_matches('-') {
        "" => format!("u-{}", &id.to_string()[..8]),
        slug => slug.to_owned(),
    }
}

/// Whether `ours` is a unit, a professional or a room with this stored document.
fn matches_entry(kind: EntryKind, ours: &Entry, stored: &[u8]) -> bool {
    let Ok(line) = serde_json::from_slice::<Value>(&ours.document) else { return false };
    let id = line["id"].as_str().unwrap_or_default();
    let unit = line["managingOrganization"]["reference"].as_str().and_then(|it| referenced_id(it, "Organization"));
    let resource = match kind {
        EntryKind::Practitioner => plantao_fhir::practitioner_resource(id, &ours.name, stored),
        EntryKind::Room => plantao_fhir::location_resource(id, unit.unwrap_or_default(), &ours.name, stored),
        EntryKind::Unit | EntryKind::Unspecified => plantao_fhir::organization_resource(id, &ours.name, stored),
    };
    [None, Some(0)].into_iter().any(|retired_ms| plantao_fhir::with_retirement(resource.clone(), retired_ms) == line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn location_with_the_id_of_another_units_room_is_marked_foreign() {
        let [centro, jardins] = ["centro", "jardins"].map(|label| uuid_or_label_id(LabelKind::Unit, label));
        let is_foreign = |(id, name, unit): (&str, &str, Id)| {
            let mut directory = ClinicDirectory::default();
            directory.rooms.insert(
                uuid_or_label_id(LabelKind::Room, "1"),
                Entry::new(centro, "1".into(), "Laser".into(), Bytes::new()),
            );
            let room =
                Room { id: id.into(), name: name.into(), unit: None, is_declared: false, document: Bytes::new() };
            directory.mark_room_if_foreign(&room, unit);
            directory.foreign_rooms.contains(id)
        };
        let rooms = [("1", "Sala", jardins), ("1", "Sala", centro), ("1", "Laser", jardins), ("2", "Sala", jardins)];
        assert_eq!(rooms.map(is_foreign), [true, false, false, false]);
    }
}
