//! Fills the invented clinic with people, today's agenda, charts and privacy tasks.

mod agenda;
mod charts;
mod fhir;
pub(crate) mod people;
mod privacy;
pub(crate) mod samples;

use plantao_client::{Cluster, Id};

/// The signed-in people of one unit.
pub(crate) struct UnitSessions {
    pub(crate) slug: &'static str,
    pub(crate) id: Id,
    reception: Cluster,
    /// The professional in the first column of the unit's agenda.
    clinician: Cluster,
}
