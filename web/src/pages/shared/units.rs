//! The names and time zones of all units, for pages that show what happened in other units.

use crate::common::time::Zone;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::collections::HashMap;

/// The largest page that a node returns, and ten times the units of the largest cluster.
const UNITS_MAX: u32 = 500;

pub(crate) struct UnitDirectory {
    names: HashMap<Bytes, String>,
    zones: HashMap<Bytes, String>,
}

impl UnitDirectory {
    pub(crate) async fn read(req: &StaffRequest) -> Result<Self, Error> {
        let page = Some(v1::Page { size: UNITS_MAX, token: Bytes::new() });
        let all = req.client.list_units(v1::ListUnitsRequest { read: Some(LOCAL), page }).await?;
        Ok(Self {
            names: all.units.into_iter().map(|unit| (unit.id, unit.name)).collect(),
            zones: all.zones.into_iter().map(|zone| (zone.unit_id, zone.name)).collect(),
        })
    }

    pub(crate) fn count(&self) -> usize {
        self.names.len()
    }

    pub(crate) fn name(&self, unit: &[u8]) -> &str {
        self.names.get(unit).map_or("", String::as_str)
    }

    pub(crate) fn zone(&self, unit: &[u8]) -> Zone {
        Zone::from_name(self.zones.get(unit).map_or("", String::as_str))
    }
}
