//! Units, professionals and rooms: the cluster's directory, and the three phases that add the entries in the files.
//!
//! An export names every hospital and insurer that its program knows. So an organization becomes a unit only if it is in
//! `organizations.ndjson`, or if patients belong to it and the caller named no unit.

use super::inactive::Inactive;
use super::intake::values::key;
use super::intake::{Fault, Item, Mention, Phase, Place, Practitioner, Room, Unit};
use super::labels::is_uuid;
use super::ledger::{Change, Kind, Outcome, Trouble};
use super::own;
use super::places::bare;
use super::run::{Batches, Halt, Run};
use super::{ImportError, Zone};
use crate::error::Error;
use crate::id::{Id, LabelKind, id_of};
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_proto::public::v1::{self, EntryKind};
use std::collections::{BTreeMap, HashMap, HashSet};

/// A unit, a professional or a room.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Listed {
    /// The entry's unit. For a unit, this is its own id.
    pub(super) unit: Id,
    /// For a unit, this is its short name.
    pub(super) label: String,
    pub(super) name: String,
    pub(super) document: Bytes,
    pub(super) former_names: Vec<v1::FormerName>,
    pub(super) is_retired: bool,
}

impl Listed {
    pub(super) fn new(unit: Id, label: String, name: String, document: Bytes) -> Self {
        Self { unit, label, name, document, former_names: Vec::new(), is_retired: false }
    }

    /// Returns the current and former names, because a source may still use a name from before a renaming.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        std::iter::once(&self.name).chain(self.former_names.iter().map(|former| &former.name)).map(String::as_str)
    }

    /// Whether `name` is another professional's. A corrected name keeps the first name.
    fn is_other_person(&self, name: &str) -> bool {
        let first = |name: &str| bare(name).split(' ').next().map(str::to_owned);
        self.names().all(|known| first(known) != first(name))
    }
}

/// The cluster's units, professionals and rooms, and those that this import has added.
#[derive(Default)]
pub(super) struct Directory {
    pub(super) units: BTreeMap<Id, Listed>,
    pub(super) practitioners: BTreeMap<Id, Listed>,
    pub(super) rooms: BTreeMap<Id, Listed>,
    pub(super) zones: HashMap<Id, Zone>,
    /// The zone for units that have none.
    pub(super) usual_zone: Zone,
    /// Units by their short names, and by their ids in the source.
    pub(super) unit_labels: BTreeMap<String, Id>,
    /// Organizations that the patients of the files belong to.
    pub(super) of_patients: HashSet<String>,
    /// The unit that the caller named.
    pub(super) chosen: Option<Id>,
    /// The unit for items that name none: the chosen unit, else the only unit of the files, of the caller or of the cluster.
    pub(super) default: Option<Id>,
    /// Locations of other organizations, by id in the source. Such a location becomes a room when a booking needs it.
    pub(super) spare_rooms: HashMap<String, Room>,
    /// Caches the entry that a table's name or number resolves to in a unit.
    pub(super) meanings: HashMap<(EntryKind, Id, Mention), Id>,
    /// The labels under which this import has matched entries that the cluster already had.
    pub(super) codes: HashMap<Id, String>,
    /// Professionals of the files whose id belongs to somebody else in the cluster, keyed by that id.
    pub(super) displaced: HashMap<String, Id>,
    /// Locations of the files whose id is that of another unit's room. Their bookings must not go to that unit.
    pub(super) foreign_rooms: HashSet<String>,
}

/// Limit on the remembered entries. No clinic has this many units or rooms.
pub(super) const REMEMBERED_MAX: usize = 10_000;

impl Directory {
    /// Matches a unit of an extract by its slug, even if a program registered the unit under an id of its own.
    fn own_unit(&self, unit: &Unit) -> Option<Id> {
        let known = self.units.get(self.unit_labels.get(&unit.id)?)?;
        (unit.is_declared && known.names().any(|name| name == unit.name)).then_some(known.unit)
    }

    /// Notes a location that the files put into `unit`, if the cluster has a room with its id in another unit.
    fn note_if_foreign(&mut self, room: &Room, unit: Id) {
        // A location that names no known unit may be the known room, so only a different name tells the two apart.
        let names_unit = room.unit.as_ref().is_some_and(|unit| self.unit_meant(unit).is_some());
        let is_other =
            |known: &Listed| known.unit != unit && (names_unit || known.names().all(|name| name != room.name));
        if self.rooms.get(&id_of(LabelKind::Room, &room.id)).is_some_and(is_other) {
            self.foreign_rooms.insert(room.id.clone());
        }
    }

    pub(super) fn list(&mut self, kind: EntryKind) -> &mut BTreeMap<Id, Listed> {
        match kind {
            EntryKind::Practitioner => &mut self.practitioners,
            EntryKind::Room => &mut self.rooms,
            EntryKind::Unit | EntryKind::Unspecified => &mut self.units,
        }
    }
}

impl Run<'_> {
    /// Loads the cluster's directory. An identity that may not list it works with the entries in its files alone.
    pub(super) async fn load_directory(&mut self) -> Result<(), Halt> {
        match self.list_directory().await {
            Ok(()) | Err(Error::Denied(_) | Error::Invalid(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn list_directory(&mut self) -> Result<(), Error> {
        let (cluster, read, directory) = (&self.network.cluster, Some(self.network.read), &mut self.directory);
        let id = super::network::id_from;
        let mut page = v1::Page::default();
        loop {
            let answer = cluster.list_units(v1::ListUnitsRequest { read, page: Some(page.clone()) }).await?;
            for v1::Unit { id: unit, slug, name, document, retired_ms, former_names } in answer.units {
                let unit = id(&unit)?;
                directory.unit_labels.insert(slug.clone(), unit);
                let listed = Listed { unit, label: slug, name, document, former_names, is_retired: retired_ms != 0 };
                directory.units.insert(unit, listed);
            }
            for zone in answer.zones {
                directory.zones.extend(Some(id(&zone.unit_id)?).zip(Zone::named(&zone.name)));
            }
            page.token = answer.next_page_token;
            if page.token.is_empty() {
                break;
            }
        }
        let request = v1::ListPractitionersRequest { read, ..Default::default() };
        for one in cluster.practitioners(request).try_collect::<Vec<_>>().await? {
            let listed = Listed::new(id(&one.unit_id)?, one.label, one.name, one.document);
            let listed = Listed { former_names: one.former_names, is_retired: one.retired_ms != 0, ..listed };
            directory.practitioners.insert(id(&one.id)?, listed);
        }
        for one in cluster.rooms(v1::ListRoomsRequest { read, ..Default::default() }).try_collect::<Vec<_>>().await? {
            let listed = Listed::new(id(&one.unit_id)?, one.label, one.name, one.document);
            let listed = Listed { former_names: one.former_names, is_retired: one.retired_ms != 0, ..listed };
            directory.rooms.insert(id(&one.id)?, listed);
        }
        Ok(())
    }

    /// Imports the units. The module comment says which organizations become units.
    pub(super) async fn units(&mut self) -> Result<(), Halt> {
        self.check_chosen_unit().await?;
        let mut of_files = HashSet::new();
        let mut batches = self.begin(Phase::Organizations);
        while let Some(items) = self.next(&mut batches).await? {
            for (place, item) in items {
                let Item::Unit(unit) = item else { continue };
                let id = self.directory.own_unit(&unit).unwrap_or_else(|| id_of(LabelKind::Unit, &unit.id));
                let is_wanted = self.network.options.unit.is_none() && self.directory.of_patients.contains(&unit.id);
                if !(unit.is_declared || is_wanted || self.directory.units.contains_key(&id)) {
                    self.ledger.pass_over(place);
                    continue;
                }
                let listed = Listed::new(id, slug(&unit, id), unit.name, unit.document);
                let outcome = self.enter(place, EntryKind::Unit, id, listed).await;
                self.ledger.count(Kind::Unit, place, outcome);
                if self.directory.units.contains_key(&id) {
                    self.directory.unit_labels.entry(unit.id).or_insert(id);
                    of_files.insert(id);
                }
            }
        }
        let directory = &mut self.directory;
        let in_use = directory.units.iter().filter(|(_, unit)| !unit.is_retired).map(|(id, _)| *id);
        let default = only(of_files).or(self.network.caller.own_unit).or(only(in_use));
        directory.chosen = self.network.options.unit.as_deref().and_then(|text| directory.unit_called(text));
        directory.default = if self.network.options.unit.is_some() { directory.chosen } else { default };
        Ok(())
    }

    /// Refuses a unit that the caller mistyped, before anything is written.
    async fn check_chosen_unit(&self) -> Result<(), Halt> {
        let Some(text) = &self.network.options.unit else { return Ok(()) };
        if self.directory.unit_called(text).is_some() {
            return Ok(());
        }
        let is_chosen = |unit: &Unit| unit.is_declared && (unit.id == *text || key(&unit.name) == key(text));
        let mut batches = Batches::read(&self.export, Phase::Organizations);
        while let Some(entries) = batches.next().await? {
            if entries.iter().any(|entry| matches!(&entry.item, Ok(Item::Unit(unit)) if is_chosen(unit))) {
                return Ok(());
            }
        }
        let mut known: Vec<String> = self.directory.units.values().map(|unit| unit.label.clone()).collect();
        known.sort();
        Err(Halt::Refused(ImportError::UnknownUnit { known }))
    }

    pub(super) async fn practitioners(&mut self) -> Result<(), Halt> {
        let mut batches = self.begin(Phase::Practitioners);
        while let Some(items) = self.next(&mut batches).await? {
            for (place, item) in items {
                let Item::Practitioner(practitioner) = item else { continue };
                let outcome = self.practitioner(place, practitioner).await;
                self.ledger.count(Kind::Practitioner, place, outcome);
            }
        }
        Ok(())
    }

    async fn practitioner(&mut self, place: Place, practitioner: Practitioner) -> Outcome {
        let Practitioner { id: mention, name, unit, document } = practitioner;
        let text = match mention {
            Mention::Id(text) => text,
            Mention::Named { code, .. } => {
                let unit = self.unit_of(place, unit.as_ref())?;
                let named = self.named_entry(EntryKind::Practitioner, unit, &code, &name, document).await;
                return named.map(|(_, change)| change);
            }
        };
        let (shared, own) = (id_of(LabelKind::Practitioner, &text), self.practitioner_id(&text));
        // A professional who got a separate id in an earlier import keeps it when the name is corrected.
        let is_displaced = self.directory.practitioners.get(&own).is_some_and(|listed| !listed.is_other_person(&name));
        let id = if is_displaced { own } else { shared };
        // In the standard layout a professional's id begins with that of the unit.
        let begins = |unit: &str| text.strip_prefix(unit).is_some_and(|rest| rest.starts_with(['-', '.']));
        let labels = self.directory.unit_labels.iter().filter(|(label, _)| begins(label));
        let of_id = labels.max_by_key(|(label, _)| label.len()).map(|(_, unit)| *unit);
        // The ids of professionals are shared by all sources, and two programs may both have a professional 1.
        let is_taken = self.directory.practitioners.get(&id).is_some_and(|listed| listed.is_other_person(&name));
        if is_taken && self.network.options.source.is_some() && !is_uuid(&text) && !self.claims.has(id) {
            let unit = of_id.filter(|_| unit.is_none()).map_or_else(|| self.unit_of(place, unit.as_ref()), Ok)?;
            let (own, change) = self.named_entry(EntryKind::Practitioner, unit, &text, &name, document).await?;
            self.directory.displaced.insert(text, own);
            return Ok(change);
        }
        let known = of_id.or(self.directory.practitioners.get(&id).map(|listed| listed.unit));
        let unit = match known {
            Some(known) if unit.is_none() => known,
            _ => self.unit_of(place, unit.as_ref())?,
        };
        self.enter(place, EntryKind::Practitioner, id, Listed::new(unit, label(text), name, document)).await
    }

    pub(super) async fn rooms(&mut self) -> Result<(), Halt> {
        let mut batches = self.begin(Phase::Locations);
        while let Some(items) = self.next(&mut batches).await? {
            for (place, item) in items {
                let Item::Room(room) = item else { continue };
                let is_ours = room.unit.as_ref().is_some_and(|unit| self.directory.unit_meant(unit).is_some());
                if room.is_declared || is_ours {
                    let outcome = self.room(place, room).await;
                    self.ledger.count(Kind::Room, place, outcome);
                    continue;
                }
                self.ledger.pass_over(place);
                if let Some(unit) = self.directory.chosen {
                    self.directory.note_if_foreign(&room, unit);
                }
                if self.directory.spare_rooms.len() < REMEMBERED_MAX {
                    self.directory.spare_rooms.insert(room.id.clone(), room);
                }
            }
        }
        Ok(())
    }

    async fn room(&mut self, place: Place, room: Room) -> Outcome {
        let (id, unit) = (id_of(LabelKind::Room, &room.id), self.unit_of(place, room.unit.as_ref())?);
        self.directory.note_if_foreign(&room, unit);
        self.enter(place, EntryKind::Room, id, Listed::new(unit, label(room.id), room.name, room.document)).await
    }

    /// Registers a line's entry, or compares it with the cluster's.
    async fn enter(&mut self, place: Place, kind: EntryKind, id: Id, ours: Listed) -> Outcome {
        if let Some(outcome) = self.claims.claim_entry(id, place) {
            return outcome;
        }
        let Some(theirs) = self.directory.list(kind).get(&id).cloned() else {
            let inactive = Inactive::of(kind, id, &ours.document);
            let change = self.register(kind, id, ours).await?;
            self.inactive.extend(inactive.filter(|_| change == Change::New).map(|entry| (place, entry)));
            return Ok(change);
        };
        let is_update = self.network.options.is_update;
        if theirs.unit != ours.unit {
            return Err(Trouble::Different(vec!["managingOrganization"]));
        }
        if theirs.names().any(|name| name == ours.name) {
            // Only a name can be corrected, so an update ignores other differences.
            let is_same = is_update
                || theirs.document.is_empty()
                || theirs.document == ours.document
                || own::is_entry(kind, &ours, &theirs.document);
            return if is_same { Ok(Change::Unchanged) } else { Err(Trouble::Different(vec!["other data"])) };
        }
        if !is_update || (kind == EntryKind::Practitioner && theirs.is_other_person(&ours.name)) {
            return Err(Trouble::Different(vec!["name"]));
        }
        if !theirs.former_names.is_empty() {
            return Err(Trouble::About(Fault::ChangedByStaff, id.to_string()));
        }
        let request = v1::RenameEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), name: ours.name };
        self.network.write(|cluster| cluster.rename_entry(request)).await?;
        Ok(Change::Updated)
    }

    pub(super) async fn register(&mut self, kind: EntryKind, id: Id, listed: Listed) -> Outcome {
        let network = self.network;
        if !network.caller.may_register_places {
            return Err(Fault::MayNotRegisterPlaces.into());
        }
        let Listed { label, name, document, .. } = listed.clone();
        let (wire, unit_id) = (id.to_wire(), listed.unit.to_wire());
        let outcome = match kind {
            EntryKind::Practitioner => {
                let practitioner = v1::Practitioner { id: wire, unit_id, name, label, document, ..Default::default() };
                let request = v1::RegisterPractitionerRequest { header: None, practitioner: Some(practitioner) };
                network.create(|cluster| cluster.register_practitioner(request)).await
            }
            EntryKind::Room => {
                let room = Some(v1::Room { id: wire, unit_id, name, label, document, ..Default::default() });
                network.create(|cluster| cluster.register_room(v1::RegisterRoomRequest { header: None, room })).await
            }
            EntryKind::Unit | EntryKind::Unspecified => {
                let unit = Some(v1::Unit { id: wire, slug: label, name, document, ..Default::default() });
                network.create(|cluster| cluster.register_unit(v1::RegisterUnitRequest { header: None, unit })).await
            }
        };
        let new_places = &mut self.ledger.report.new_places;
        if matches!(outcome, Ok(Change::New)) && new_places.len() < super::ISSUES_MAX {
            new_places.push(listed.name.clone());
        }
        if matches!(outcome, Ok(_) | Err(Trouble::Different(_))) {
            self.directory.list(kind).insert(id, listed);
        }
        outcome
    }
}

pub(super) fn only<T>(all: impl IntoIterator<Item = T>) -> Option<T> {
    let mut all = all.into_iter();
    all.next().filter(|_| all.next().is_none())
}

/// Returns the source's id as a label, or the empty string if the id is a UUID.
pub(super) fn label(id: String) -> String {
    if is_uuid(&id) { String::new() } else { id }
}

/// Derives a unit's short name: the source's id if it is a valid slug, else a slug of the name, else the id's first digits.
fn slug(unit: &Unit, id: Id) -> String {
    let is_plain = |c: char| matches!(c, 'a'..='z' | '0'..='9' | '-');
    if (1..=32).contains(&unit.id.len()) && unit.id.chars().all(is_plain) {
        return unit.id.clone();
    }
    let name = key(&unit.name);
    let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let made: String = words.join("-").chars().take(32).collect();
    match made.trim_end_matches('-') {
        "" => format!("u-{}", &id.to_string()[..8]),
        made => made.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_with_the_id_of_another_units_room_is_foreign() {
        let [centro, jardins] = ["centro", "jardins"].map(|label| id_of(LabelKind::Unit, label));
        let is_foreign = |(id, name, unit): (&str, &str, Id)| {
            let mut directory = Directory::default();
            directory
                .rooms
                .insert(id_of(LabelKind::Room, "1"), Listed::new(centro, "1".into(), "Laser".into(), Bytes::new()));
            let room =
                Room { id: id.into(), name: name.into(), unit: None, is_declared: false, document: Bytes::new() };
            directory.note_if_foreign(&room, unit);
            directory.foreign_rooms.contains(id)
        };
        let rooms = [("1", "Sala", jardins), ("1", "Sala", centro), ("1", "Laser", jardins), ("2", "Sala", jardins)];
        assert_eq!(rooms.map(is_foreign), [true, false, false, false]);
    }
}
