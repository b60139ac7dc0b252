//! The professionals and rooms of the request's unit.

use crate::common::fields::id_text;
use crate::session::staff_request::StaffRequest;
use futures_util::TryStreamExt as _;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{ResourceKind, Slot};

pub(crate) struct DirectoryEntry {
    pub(crate) resource: v1::Resource,
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) is_retired: bool,
}

impl DirectoryEntry {
    pub(crate) fn has_id(&self, id: &str) -> bool {
        self.id == id
    }
}

/// Each list is sorted by name.
#[derive(Default)]
pub(crate) struct Directory {
    pub(crate) professionals: Vec<DirectoryEntry>,
    pub(crate) rooms: Vec<DirectoryEntry>,
    /// Professionals and rooms that no form offers. They still give their names to the bookings of the past.
    pub(super) retired: Vec<DirectoryEntry>,
}

impl Directory {
    pub(crate) async fn read(req: &StaffRequest) -> Result<Self, Error> {
        let read = Some(LOCAL);
        let unit_id = req.unit.id.clone();
        let professionals =
            req.client.practitioners(v1::ListPractitionersRequest { read, unit_id: unit_id.clone(), page: None });
        let rooms = req.client.rooms(v1::ListRoomsRequest { read, unit_id, page: None });
        let mut directory = Self::default();
        for one in professionals.try_collect::<Vec<_>>().await? {
            let list = if one.retired_ms == 0 { &mut directory.professionals } else { &mut directory.retired };
            list.push(professional_entry(one));
        }
        for one in rooms.try_collect::<Vec<_>>().await? {
            let list = if one.retired_ms == 0 { &mut directory.rooms } else { &mut directory.retired };
            list.push(DirectoryEntry {
                is_retired: one.retired_ms != 0,
                ..entry(ResourceKind::Room, one.id, one.name)
            });
        }
        for entries in [&mut directory.professionals, &mut directory.rooms, &mut directory.retired] {
            entries.sort_by_cached_key(|entry| fold_case_and_accents(&entry.name));
        }
        Ok(directory)
    }

    /// Reads the directory with everybody and every room that these slots name.
    pub(crate) async fn read_with_slots(req: &StaffRequest, slots: Vec<&Slot>) -> Result<Self, Error> {
        let mut directory = Self::read(req).await?;
        directory.add_guests_and_retired(req, &slots).await?;
        Ok(directory)
    }

    /// Adds the professionals of other units, and the retired professionals and rooms, that have one of these slots.
    pub(crate) async fn add_guests_and_retired(&mut self, req: &StaffRequest, slots: &[&Slot]) -> Result<(), Error> {
        let is_booked = |one: &mut DirectoryEntry| {
            slots.iter().any(|slot| [&slot.practitioner_id, &slot.room_id].contains(&&one.resource.id))
        };
        for one in self.retired.extract_if(.., is_booked) {
            let is_room = one.resource.kind() == ResourceKind::Room;
            let list = if is_room { &mut self.rooms } else { &mut self.professionals };
            list.push(one);
        }
        let mut guests: Vec<_> = slots.iter().map(|slot| &slot.practitioner_id).collect();
        guests.retain(|id| self.find(id).is_none());
        if !guests.is_empty() {
            let booked = list_professionals(req).await?.into_iter().filter(|one| guests.contains(&&one.id));
            self.professionals.extend(booked.map(professional_entry));
        }
        Ok(())
    }

    pub(crate) fn find(&self, id: &[u8]) -> Option<&DirectoryEntry> {
        self.professionals.iter().chain(&self.rooms).chain(&self.retired).find(|entry| entry.resource.id == id)
    }

    pub(crate) fn name(&self, id: &[u8]) -> &str {
        self.find(id).map_or("", |entry| &entry.name)
    }
}

/// The professionals of all units.
pub(crate) async fn list_professionals(req: &StaffRequest) -> Result<Vec<v1::Practitioner>, Error> {
    let request = v1::ListPractitionersRequest { read: Some(LOCAL), ..Default::default() };
    req.client.practitioners(request).try_collect().await
}

pub(crate) fn entry(kind: ResourceKind, id: axum::body::Bytes, name: String) -> DirectoryEntry {
    DirectoryEntry { id: id_text(&id), resource: v1::Resource { kind: kind.into(), id }, name, is_retired: false }
}

fn professional_entry(one: v1::Practitioner) -> DirectoryEntry {
    DirectoryEntry { is_retired: one.retired_ms != 0, ..entry(ResourceKind::Practitioner, one.id, one.name) }
}
