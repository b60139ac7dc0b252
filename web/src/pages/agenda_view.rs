//! The part of the agenda that a page shows, and the URL that returns to it after a change.

use crate::fields::Fields;
use crate::problem::Problem;
use crate::receipts::Receipt;
use crate::visit::StaffRequest;
use crate::when;
use jiff::civil::Date;
use plantao_client::{Error, Id};
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct View {
    pub(super) day: Date,
    pub(super) is_week: bool,
    pub(super) by_room: bool,
    /// If set, the agenda shows only this professional or room.
    pub(super) only: Option<Id>,
}

impl View {
    /// The agenda's address has three fields for a view. Other pages pass it on in one, `vista`.
    pub(super) fn of(fields: &Fields, day: Date) -> Self {
        let mut parts = fields.get("vista").split('_');
        let [span, by, only] = [(); 3].map(|()| parts.next().unwrap_or_default());
        Self { day, is_week: span == "semana", by_room: by == "sala", only: only.parse().ok() }
    }

    pub(super) fn of_agenda(fields: &Fields, day: Date) -> Self {
        if fields.has("vista") {
            return Self::of(fields, day);
        }
        let (is_week, by_room) = (fields.get("ver") == "semana", fields.get("por") == "sala");
        Self { day, is_week, by_room, only: fields.get("de").parse().ok() }
    }

    /// Encodes the view as the value of the field `vista`.
    pub(super) fn token(self) -> String {
        format!("{}_{}_{}", self.span(), self.by(), self.only_text())
    }

    pub(super) fn href(self) -> String {
        self.href_of(&self.day.to_string())
    }

    /// Returns the view's URL for `day`. With an empty `day`, the URL always opens the current day.
    pub(super) fn href_of(self, day: &str) -> String {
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
    pub(super) fn confirm(self, visit: &StaffRequest, receipt: Receipt) -> Result<String, Problem> {
        Ok(format!("{}&feito={}", self.href(), keep_receipt(visit, receipt)?))
    }

    pub(super) const fn length(self) -> i8 {
        if self.is_week { 7 } else { 1 }
    }

    pub(super) fn first(self) -> Date {
        when::add_days(self.day, if self.is_week { -self.day.weekday().to_monday_zero_offset() } else { 0 })
    }

    pub(super) fn step(self, steps: i8) -> Self {
        Self { day: when::add_days(self.day, steps * self.length()), ..self }
    }

    pub(super) const fn as_day(self) -> Self {
        Self { is_week: false, only: None, ..self }
    }

    pub(super) const fn as_week(self) -> Self {
        Self { is_week: true, ..self }
    }

    /// Switches the view between professionals and rooms.
    pub(super) const fn turned(self) -> Self {
        Self { by_room: !self.by_room, only: None, ..self }
    }

    pub(super) fn narrowed(self, id: &str) -> Self {
        Self { only: id.parse().ok(), ..self }
    }

    pub(super) const fn span(self) -> &'static str {
        if self.is_week { "semana" } else { "dia" }
    }

    pub(super) const fn by(self) -> &'static str {
        if self.by_room { "sala" } else { "profissional" }
    }

    pub(super) fn only_text(self) -> String {
        self.only.map(|id| id.to_string()).unwrap_or_default()
    }
}

/// Stores the receipt, and returns the value of the field `feito` that shows it.
pub(super) fn keep_receipt(visit: &StaffRequest, receipt: Receipt) -> Result<Id, Problem> {
    let id = Id::random().map_err(Error::Randomness)?;
    let receipt = Receipt { is_provisional: visit.is_change_provisional(), ..receipt };
    visit.call.app.receipts.add(id, visit.person.id.clone(), receipt);
    Ok(id)
}

/// Returns the receipt that the field `feito` names, unless expired. A provisional change's receipt expires on delivery.
pub(super) fn receipt(visit: &StaffRequest) -> Option<Arc<Receipt>> {
    let receipt = visit.call.app.receipts.get(visit.call.fields.get("feito").parse().ok()?, &visit.person.id);
    receipt.filter(|receipt| !(receipt.is_provisional && visit.call.sight.is_settled()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_round_trips_through_its_url_and_its_token() {
        let day = Date::constant(2026, 12, 22);
        let plain = View { day, is_week: false, by_room: false, only: None };
        for view in [plain, View { only: Some(Id::from_bytes([7; 16])), ..plain.turned().as_week() }] {
            let (href, token) = (view.href(), format!("vista={}", view.token()));
            assert_eq!(View::of_agenda(&Fields::parse(b"", href.trim_start_matches("/agenda?")), day), view);
            assert_eq!(View::of_agenda(&Fields::parse(b"", &token), day), view);
        }
    }
}
