//! The part of the agenda that a page shows, and the URL that returns to it after a change.

use crate::common::fields::FormFields;
use crate::common::problem::Problem;
use crate::common::time;
use crate::session::receipts::Receipt;
use crate::session::staff_request::StaffRequest;
use jiff::civil::Date;
use plantao_client::{Error, Id};
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AgendaView {
    pub(crate) day: Date,
    pub(crate) is_week: bool,
    pub(crate) by_room: bool,
    /// If set, the agenda shows only this professional or room.
    pub(crate) only: Option<Id>,
}

impl AgendaView {
    /// The agenda's address has three fields for a view. Other pages pass it on in one, `vista`.
    pub(crate) fn from_fields(fields: &FormFields, day: Date) -> Self {
        let mut parts = fields.get("vista").split('_');
        let [span, by, only] = [(); 3].map(|()| parts.next().unwrap_or_default());
        Self { day, is_week: span == "semana", by_room: by == "sala", only: only.parse().ok() }
    }

    pub(crate) fn from_agenda_query(fields: &FormFields, day: Date) -> Self {
        if fields.has("vista") {
            return Self::from_fields(fields, day);
        }
        let (is_week, by_room) = (fields.get("ver") == "semana", fields.get("por") == "sala");
        Self { day, is_week, by_room, only: fields.get("de").parse().ok() }
    }

    /// Encodes the view as the value of the field `vista`.
    pub(crate) fn token(self) -> String {
        format!("{}_{}_{}", self.span_parameter(), self.grouping_parameter(), self.filter_id_text())
    }

    pub(crate) fn href(self) -> String {
        self.href_of(&self.day.to_string())
    }

    /// Returns the view's URL for `day`. With an empty `day`, the URL always opens the current day.
    pub(crate) fn href_of(self, day: &str) -> String {
        let mut href = format!("/agenda?dia={day}");
        if self.is_week {
            href.push_str("&ver=semana");
        }
        if self.by_room {
            href.push_str("&por=sala");
        }
        href.extend(self.only.map(|id| format!("&de={id}")));
        href
    }

    /// Stores the receipt, and returns the URL at which this view shows it.
    pub(crate) fn url_with_receipt(self, req: &StaffRequest, receipt: Receipt) -> Result<String, Problem> {
        Ok(format!("{}&feito={}", self.href(), store_receipt(req, receipt)?))
    }

    pub(crate) const fn length_days(self) -> i8 {
        if self.is_week { 7 } else { 1 }
    }

    pub(crate) fn first_day(self) -> Date {
        time::add_days(self.day, if self.is_week { -self.day.weekday().to_monday_zero_offset() } else { 0 })
    }

    pub(crate) fn shifted_by(self, steps: i8) -> Self {
        Self { day: time::add_days(self.day, steps * self.length_days()), ..self }
    }

    pub(crate) const fn as_day(self) -> Self {
        Self { is_week: false, only: None, ..self }
    }

    pub(crate) const fn as_week(self) -> Self {
        Self { is_week: true, ..self }
    }

    /// Switches the view between professionals and rooms.
    pub(crate) const fn with_other_grouping(self) -> Self {
        Self { by_room: !self.by_room, only: None, ..self }
    }

    pub(crate) fn filtered_to(self, id: &str) -> Self {
        Self { only: id.parse().ok(), ..self }
    }

    pub(crate) const fn span_parameter(self) -> &'static str {
        if self.is_week { "semana" } else { "dia" }
    }

    pub(crate) const fn grouping_parameter(self) -> &'static str {
        if self.by_room { "sala" } else { "profissional" }
    }

    pub(crate) fn filter_id_text(self) -> String {
        self.only.map(|id| id.to_string()).unwrap_or_default()
    }
}

/// Stores the receipt, and returns the value of the field `feito` that shows it.
pub(crate) fn store_receipt(req: &StaffRequest, receipt: Receipt) -> Result<Id, Problem> {
    let id = Id::random().map_err(Error::Randomness)?;
    let receipt = Receipt { is_provisional: req.is_change_provisional(), ..receipt };
    req.http.app.receipts.add(id, req.person.id.clone(), receipt);
    Ok(id)
}

/// Returns the receipt that the field `feito` names, unless expired. A provisional change's receipt expires on delivery.
pub(crate) fn requested_receipt(req: &StaffRequest) -> Option<Arc<Receipt>> {
    let receipt = req.http.app.receipts.get(req.http.fields.get("feito").parse().ok()?, &req.person.id);
    receipt.filter(|receipt| !(receipt.is_provisional && req.http.cluster_view.is_outbox_settled()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_round_trips_through_its_url_and_its_token() {
        let day = Date::constant(2026, 12, 22);
        let plain = AgendaView { day, is_week: false, by_room: false, only: None };
        for view in [plain, AgendaView { only: Some(Id::from_bytes([7; 16])), ..plain.with_other_grouping().as_week() }]
        {
            let (href, token) = (view.href(), format!("vista={}", view.token()));
            assert_eq!(
                AgendaView::from_agenda_query(&FormFields::parse(b"", href.trim_start_matches("/agenda?")), day),
                view
            );
            assert_eq!(AgendaView::from_agenda_query(&FormFields::parse(b"", &token), day), view);
        }
    }
}
