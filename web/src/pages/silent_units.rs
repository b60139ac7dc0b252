//! A unit that is cut off may have booked a slot provisionally, so the booking form warns about that. It never refuses.
//!
//! The field `ciente` names the professional about whom the form has warned. A sender that leaves the field out is a script,
//! which could not answer a question.

use crate::visit::StaffRequest;
use askama::Template;
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "silent_units.html")]
pub(super) struct Warning {
    /// "Unidade Jardins está sem contato desde 4 dez, 10:00."
    lines: Vec<String>,
}

impl Warning {
    pub(super) async fn about(visit: &StaffRequest, slot: v1::Slot) -> Option<Self> {
        // To a unit that is cut off, all others are silent, and its pages say so already.
        if !visit.works_fully() {
            return None;
        }
        // A failure of this query must not prevent a booking.
        let silent = visit.cluster.find_silent_units(v1::FindSilentUnitsRequest { slot: Some(slot) }).await.ok()?;
        let line = |unit: &v1::SilentUnit| match unit.since_ms {
            0 => format!("{} está sem contato.", unit.name),
            since_ms => format!("{} está sem contato desde {}.", unit.name, visit.zone.short_moment(since_ms)),
        };
        // At the gateway, the silent unit's staff book here, so skip their unit unless its server holds undelivered work.
        let skips_own = visit.call.through().is_some_and(|through| through.last_heard.waiting == 0);
        let others = silent.units.iter().filter(|silent| !(skips_own && visit.is_home(&silent.unit_id)));
        let lines: Vec<String> = others.map(line).collect();
        (!lines.is_empty()).then_some(Self { lines })
    }

    /// Returns the warning for the professional that is selected in the form.
    pub(super) async fn about_form(visit: &StaffRequest) -> Option<Self> {
        let fields = &visit.call.fields;
        // The answer does not depend on the time or the room, which a new form does not have yet.
        let start_ms = visit.zone.typed(fields, "dia", "hora").unwrap_or_else(|_| crate::when::now_ms());
        let practitioner_id = fields.id("profissional").ok()?;
        let room_id = fields.id("sala").unwrap_or_else(|_| practitioner_id.clone());
        let unit_id = visit.unit.id.clone();
        Self::about(visit, v1::Slot { unit_id, practitioner_id, room_id, start_ms, end_ms: start_ms + 60_000 }).await
    }
}

/// Whether the form must come back with a warning that the person has not seen yet.
pub(super) async fn must_ask(visit: &StaffRequest) -> bool {
    let fields = &visit.call.fields;
    fields.has("ciente")
        && fields.get("ciente") != fields.get("profissional")
        && Warning::about_form(visit).await.is_some()
}
