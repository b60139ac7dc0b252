//! The names and time zones of all units, for pages that show what happened in other units.

use crate::visit::StaffRequest;
use crate::when::Zone;
use axum::body::Bytes;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::HashMap;

/// The largest page that a node returns, and ten times the units of the largest cluster.
const UNITS_MAX: u32 = 500;

pub(super) struct Places {
    names: HashMap<Bytes, String>,
    zones: HashMap<Bytes, String>,
}

impl Places {
    pub(super) async fn of(visit: &StaffRequest) -> Result<Self, Error> {
        let page = Some(v1::Page { size: UNITS_MAX, token: Bytes::new() });
        let all = visit.cluster.list_units(v1::ListUnitsRequest { read: Some(LOCAL), page }).await?;
        Ok(Self {
            names: all.units.into_iter().map(|unit| (unit.id, unit.name)).collect(),
            zones: all.zones.into_iter().map(|zone| (zone.unit_id, zone.name)).collect(),
        })
    }

    pub(super) fn count(&self) -> usize {
        self.names.len()
    }

    pub(super) fn name(&self, unit: &[u8]) -> &str {
        self.names.get(unit).map_or("", String::as_str)
    }

    pub(super) fn zone(&self, unit: &[u8]) -> Zone {
        Zone::named(self.zones.get(unit).map_or("", String::as_str))
    }
}
