//! The professionals and rooms of the visit's unit.

use crate::fields::id_text;
use crate::visit::Visit;
use futures_util::TryStreamExt as _;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_client::words::fold;
use plantao_proto::public::v1;
use plantao_proto::public::v1::ResourceKind;

pub(super) struct Entry {
    pub(super) resource: v1::Resource,
    pub(super) id: String,
    pub(super) name: String,
}

impl Entry {
    pub(super) fn has_id(&self, id: &str) -> bool {
        self.id == id
    }
}

/// Each by name.
pub(super) struct Directory {
    pub(super) professionals: Vec<Entry>,
    pub(super) rooms: Vec<Entry>,
}

impl Directory {
    pub(super) async fn of(visit: &Visit) -> Result<Self, Error> {
        let (read, unit_id) = (Some(LOCAL), visit.unit.id.clone());
        let professionals =
            visit.cluster.practitioners(v1::ListPractitionersRequest { read, unit_id: unit_id.clone(), page: None });
        let rooms = visit.cluster.rooms(v1::ListRoomsRequest { read, unit_id, page: None });
        let mut found = Self {
            professionals: professionals
                .map_ok(|one| entry(ResourceKind::Practitioner, one.id, one.name))
                .try_collect()
                .await?,
            rooms: rooms.map_ok(|one| entry(ResourceKind::Room, one.id, one.name)).try_collect().await?,
        };
        for entries in [&mut found.professionals, &mut found.rooms] {
            entries.sort_by_cached_key(|entry| fold(&entry.name));
        }
        Ok(found)
    }

    /// Adds professionals of other units who have a booking here.
    pub(super) async fn add_guests(&mut self, visit: &Visit, slots: &[&v1::Slot]) -> Result<(), Error> {
        let mut guests: Vec<_> = slots.iter().map(|slot| &slot.practitioner_id).collect();
        guests.retain(|id| self.find(id).is_none());
        if !guests.is_empty() {
            let all: Vec<_> = visit
                .cluster
                .practitioners(v1::ListPractitionersRequest { read: Some(LOCAL), ..Default::default() })
                .try_collect()
                .await?;
            self.professionals.extend(
                all.into_iter()
                    .filter(|one| guests.contains(&&one.id))
                    .map(|one| entry(ResourceKind::Practitioner, one.id, one.name)),
            );
        }
        Ok(())
    }

    pub(super) fn find(&self, id: &[u8]) -> Option<&Entry> {
        self.professionals.iter().chain(&self.rooms).find(|entry| entry.resource.id == id)
    }

    pub(super) fn name(&self, id: &[u8]) -> &str {
        self.find(id).map_or("", |entry| &entry.name)
    }
}

fn entry(kind: ResourceKind, id: axum::body::Bytes, name: String) -> Entry {
    Entry { id: id_text(&id), resource: v1::Resource { kind: kind.into(), id }, name }
}
