//! A unit that is cut off may have booked a slot provisionally, so the booking form warns about that. It never refuses.
//!
//! The field `ciente` names the professional about whom the form has warned. A sender that leaves the field out is a script,
//! which could not answer a question.

use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "silent_units.html")]
pub(super) struct SilentUnitWarning {
    /// "Unidade Jardins está sem contato desde 4 dez, 10:00."
    lines: Vec<String>,
}

impl SilentUnitWarning {
    pub(crate) async fn for_slot(req: &StaffRequest, slot: v1::Slot) -> Option<Self> {
        // To a unit that is cut off, all others are silent, and its pages say so already.
        if !req.works_fully() {
            return None;
        }
        // A failure of this query must not prevent a booking.
        let silent = req.client.find_silent_units(v1::FindSilentUnitsRequest { slot: Some(slot) }).await.ok()?;
        let line = |unit: &v1::SilentUnit| match unit.since_ms {
            0 => format!("{} está sem contato.", unit.name),
            since_ms => format!("{} está sem contato desde {}.", unit.name, req.zone.format_short_datetime(since_ms)),
        };
        // At the gateway, the silent unit's staff book here, so skip their unit unless its server holds undelivered work.
        let skips_own = req.http.gateway_client().is_some_and(|gateway_client| gateway_client.last_heard.waiting == 0);
        let others = silent.units.iter().filter(|silent| !(skips_own && req.is_browser_in_unit(&silent.unit_id)));
        let lines: Vec<String> = others.map(line).collect();
        (!lines.is_empty()).then_some(Self { lines })
    }

    /// Returns the warning for the professional that is selected in the form.
    pub(super) async fn for_form(req: &StaffRequest) -> Option<Self> {
        let fields = &req.http.fields;
        // The answer does not depend on the time or the room, which a new form does not have yet.
        let start_ms =
            req.zone.parse_fields_ms(fields, "dia", "hora").unwrap_or_else(|_| crate::common::time::now_ms());
        let practitioner_id = fields.id("profissional").ok()?;
        let room_id = fields.id("sala").unwrap_or_else(|_| practitioner_id.clone());
        let unit_id = req.unit.id.clone();
        Self::for_slot(req, v1::Slot { unit_id, practitioner_id, room_id, start_ms, end_ms: start_ms + 60_000 }).await
    }
}

/// Whether the form must come back with a warning that the person has not seen yet.
pub(super) async fn must_show_warning(req: &StaffRequest) -> bool {
    let fields = &req.http.fields;
    fields.has("ciente")
        && fields.get("ciente") != fields.get("profissional")
        && SilentUnitWarning::for_form(req).await.is_some()
}
