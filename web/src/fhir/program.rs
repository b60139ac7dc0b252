//! The program that sent a request, and the reads that many routes make on its behalf.

use super::issue::FhirError;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_client::{Cluster, Id};
use plantao_fhir::zone::SourceZone;
use plantao_net::time::ZONE_DEFAULT;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

/// The largest page that a node returns.
pub(super) const PAGE_MAX: u32 = 500;

pub(super) struct CallingProgram {
    /// A client whose calls carry the program's token.
    pub(super) client: Cluster,
    pub(super) context: Arc<ProgramContext>,
    /// The base URL of `/fhir`, as this program addresses it.
    pub(super) base: String,
}

/// Context that is cached for a few seconds and shared by the requests of one token.
pub(super) struct ProgramContext {
    pub(super) program_id: Bytes,
    grant: v1::ProgramGrant,
    pub(super) zones: Vec<v1::UnitZone>,
    units_of_rooms: Mutex<HashMap<Bytes, Bytes>>,
}

impl ProgramContext {
    pub(super) async fn fetch(client: &Cluster) -> Result<Self, FhirError> {
        let v1::GetGrantResponse { program_id, grant, .. } = client.get_grant(v1::GetGrantRequest {}).await?;
        let listed =
            client.list_units(v1::ListUnitsRequest { read: Some(LOCAL), page: largest_page_request() }).await?;
        let zone_of = |unit: v1::Unit| {
            let set = listed.zones.iter().find(|zone| zone.unit_id == unit.id);
            v1::UnitZone { name: set.map_or(ZONE_DEFAULT, |zone| &zone.name).to_owned(), unit_id: unit.id }
        };
        let zones = listed.units.into_iter().map(zone_of).collect();
        Ok(Self { program_id, grant: grant.unwrap_or_default(), zones, units_of_rooms: Mutex::default() })
    }
}

/// The current version of a stored object.
#[derive(Clone)]
pub(super) struct StoredObject {
    pub(super) content: Content,
    /// The time of the last change, or 0 if unknown.
    pub(super) changed_ms: i64,
}

fn largest_page_request() -> Option<v1::Page> {
    Some(v1::Page { size: PAGE_MAX, token: Bytes::new() })
}

impl CallingProgram {
    /// Returns the program's unit, or `None` if the program has access to the whole cluster.
    pub(super) fn unit(&self) -> Option<Bytes> {
        Some(self.context.grant.unit_id.clone()).filter(|unit| !unit.is_empty())
    }

    pub(super) fn may_read_charts(&self) -> bool {
        self.context.grant.role == "integration"
    }

    pub(super) fn zone(&self, unit: &[u8]) -> SourceZone {
        let set = self.context.zones.iter().find(|zone| zone.unit_id == unit);
        set.and_then(|zone| SourceZone::from_iana_name(&zone.name)).unwrap_or_default()
    }

    /// Returns the time zone for searches: that of the program's unit, or else the most common zone among the units.
    pub(super) fn search_zone(&self) -> SourceZone {
        let zones = &self.context.zones;
        let commonest = || zones.iter().max_by_key(|one| zones.iter().filter(|other| other.name == one.name).count());
        self.zone(&self.unit().or_else(|| Some(commonest()?.unit_id.clone())).unwrap_or_default())
    }

    /// Returns only the first page, so it suits only short selections.
    pub(super) async fn select_first_page(&self, selection: Selection) -> Result<Vec<v1::Selected>, FhirError> {
        let request = v1::SelectRequest { selection: Some(selection), page: largest_page_request(), only_count: false };
        Ok(self.client.select(request).await?.objects)
    }

    pub(super) async fn read_object(&self, kind: &str, id: Id) -> Result<StoredObject, FhirError> {
        let one = Selection::One(v1::OneSelection { r#type: kind.to_owned(), id: id.to_wire() });
        let object = self.select_first_page(one).await?.pop().ok_or_else(FhirError::not_found)?;
        Ok(StoredObject { content: object.content.ok_or_else(FhirError::gone)?, changed_ms: object.changed_ms })
    }

    pub(super) async fn find_object(&self, kind: &str, id: Id) -> Result<Option<StoredObject>, FhirError> {
        match self.read_object(kind, id).await {
            Err(issue) if issue.status == 404 => Ok(None),
            result => result.map(Some),
        }
    }

    pub(super) async fn unit_of_chart(&self, patient: Id) -> Result<Bytes, FhirError> {
        if let Some(own) = self.unit() {
            return Ok(own);
        }
        let located = self.client.locate_chart(v1::LocateChartRequest { patient_id: patient.to_wire() }).await;
        Ok(located.map_err(|error| FhirError::from(error).with_404_as_422())?.unit_id)
    }

    pub(super) async fn unit_of_room(&self, room: &Bytes) -> Result<Bytes, FhirError> {
        let lock_cache = || self.context.units_of_rooms.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(unit) = self.unit().or_else(|| lock_cache().get(room).cloned()) {
            return Ok(unit);
        }
        let rooms = self.client.rooms(v1::ListRoomsRequest { read: Some(LINEARIZABLE), ..Default::default() });
        let rooms = rooms.map_ok(|room| (room.id, room.unit_id)).try_collect().await?;
        *lock_cache() = rooms;
        lock_cache()
            .get(room)
            .cloned()
            .ok_or_else(|| FhirError::new(422, "the cluster has no such room", "choose one from /Location"))
    }
}
