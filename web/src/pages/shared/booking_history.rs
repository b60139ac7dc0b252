//! The versions of one booking, and their descriptions.

use super::directory::Directory;
use super::words::{self, join_parts};
use crate::session::receipts::Receipt;
use crate::session::staff_request::StaffRequest;
use axum::body::Bytes;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, Error};
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow, Unspecified};
use plantao_proto::public::v1::{self, AppointmentVersion};

pub(crate) struct BookingHistory {
    pub(crate) patient_id: Bytes,
    pub(crate) now: AppointmentVersion,
    /// The earlier versions, newest first. `now` is not among them.
    pub(crate) earlier: Vec<AppointmentVersion>,
}

/// One version, as the booking's page lists it.
pub(crate) struct VersionRow {
    pub(crate) version: u32,
    pub(crate) author: String,
    pub(crate) action: &'static str,
    pub(crate) moment: String,
    pub(crate) summary: String,
    pub(crate) reason: String,
    pub(crate) differs_from_now: bool,
    pub(crate) is_provisional: bool,
}

impl BookingHistory {
    /// Reads all versions of a booking in one audited read.
    pub(crate) async fn read(req: &StaffRequest, appointment_id: Bytes, read: v1::ReadOptions) -> Result<Self, Error> {
        let request = v1::ListAppointmentVersionsRequest { read: Some(read), appointment_id };
        let response = req.client.list_appointment_versions(request).await?;
        let mut versions = response.versions.into_iter();
        let now = versions.next().ok_or(Error::Protocol("a booking without a version"))?;
        Ok(Self { patient_id: response.patient_id, now, earlier: versions.collect() })
    }

    pub(crate) fn slot(&self) -> v1::Slot {
        self.now.slot.clone().unwrap_or_default()
    }

    pub(super) fn versions(&self) -> impl Iterator<Item = &AppointmentVersion> {
        std::iter::once(&self.now).chain(&self.earlier)
    }

    pub(crate) fn slots(&self) -> Vec<&v1::Slot> {
        self.versions().filter_map(|version| version.slot.as_ref()).collect()
    }

    /// When the patient, who is still in the clinic, checked in.
    pub(crate) fn arrived_ms(&self) -> Option<i64> {
        let since_arrival = self.versions().take_while(|version| matches!(version.state(), Arrived | Closed));
        since_arrival.last().map(|version| version.at_ms).filter(|_| self.now.state() == Arrived)
    }

    /// Returns the earlier versions back to `since_ms`, each with a description of its change.
    pub(crate) fn earlier_changes(&self, since_ms: i64) -> impl Iterator<Item = (&AppointmentVersion, &'static str)> {
        let recent = self.earlier.iter().enumerate().take_while(move |(_, version)| version.at_ms >= since_ms);
        recent.map(|(at, version)| (version, describe_change(version, self.earlier.get(at + 1))))
    }

    pub(crate) fn version_rows(&self, req: &StaffRequest, directory: &Directory) -> Vec<VersionRow> {
        let now = version_summary(req, directory, &self.now);
        let lines = self.versions().enumerate().map(|(at, version)| {
            let summary = version_summary(req, directory, version);
            VersionRow {
                version: version.version,
                author: author_name(version).to_owned(),
                action: describe_change(version, self.earlier.get(at)),
                moment: req.zone.date_time(version.at_ms),
                differs_from_now: summary != now,
                is_provisional: is_provisional(version.version),
                summary,
                reason: version.reason.clone(),
            }
        });
        lines.collect()
    }
}

impl Receipt {
    /// Starts the receipt for a change of one booking, whose time is `slot`.
    pub(crate) fn of_booking(req: &StaffRequest, action: &'static str, booking: Bytes, slot: &v1::Slot) -> Self {
        Self { action, booking, detail: format_slot_time(req, slot), ..Self::default() }
    }
}

/// Reads a booking from this node, without its encrypted content.
pub(crate) async fn read_booking(client: &Cluster, appointment_id: Bytes) -> Result<Option<v1::Appointment>, Error> {
    let request = v1::GetAppointmentRequest { read: Some(LOCAL), appointment_id, content: false };
    Ok(client.get_appointment(request).await?.appointment)
}

/// Changes a booking's state, and returns its new version.
pub(crate) async fn set_booking_state(
    req: &StaffRequest,
    appointment_id: Bytes,
    seen_version: u32,
    state: v1::AppointmentState,
    reason: &str,
) -> Result<u32, Error> {
    let state = state.into();
    let reason = reason.to_owned();
    let request = v1::ChangeAppointmentStateRequest { header: None, appointment_id, seen_version, state, reason };
    Ok(req.track_write(req.client.change_appointment_state(request).await?).version)
}

pub(crate) fn author_name(version: &AppointmentVersion) -> &str {
    [&version.author_name, &version.author].into_iter().find(|name| !name.is_empty()).map_or("Alguém", String::as_str)
}

fn describe_change(version: &AppointmentVersion, previous: Option<&AppointmentVersion>) -> &'static str {
    let Some(previous) = previous else {
        return if version.version == 1 || is_provisional(version.version) { "agendou" } else { "alterou" };
    };
    match version.state() {
        _ if version.restored_version > 0 => "voltou a uma versão anterior",
        state if state == previous.state() => match (version.confirmed, previous.confirmed) {
            _ if (&version.slot, version.encaixe) != (&previous.slot, previous.encaixe) => "remarcou",
            (true, false) => "anotou a confirmação",
            (false, true) => "retirou a confirmação",
            _ if version.service != previous.service => "corrigiu o serviço",
            _ => "alterou outros dados",
        },
        Arrived => "registrou a chegada",
        Closed => "encerrou o atendimento",
        Cancelled => "cancelou",
        NoShow => "registrou a falta",
        Booked if previous.state() == Cancelled => "desfez o cancelamento",
        Booked if previous.state() == Arrived => "remarcou",
        Booked | Unspecified => "desfez a falta",
    }
}

/// "terça, 22 de dezembro, 11:00–11:30 · Eduardo Rocha · Sala 1 · Retorno · Chegou"
pub(crate) fn version_summary(req: &StaffRequest, directory: &Directory, version: &AppointmentVersion) -> String {
    let place = format_slot(req, directory, &version.slot.clone().unwrap_or_default());
    let state =
        if version.confirmed && version.state() == Booked { "Confirmou" } else { words::state_label(version.state()) };
    let encaixe = if version.encaixe { words::encaixe(version.is_imported_encaixe) } else { "" };
    join_parts(&[&place, &version.service, state, encaixe])
}

/// "terça, 22 de dezembro, 11:00–11:30 · Eduardo Rocha · Sala 1"
pub(crate) fn format_slot(req: &StaffRequest, directory: &Directory, slot: &v1::Slot) -> String {
    join_parts(&[&format_slot_time(req, slot), directory.name(&slot.practitioner_id), directory.name(&slot.room_id)])
}

/// "terça, 22 de dezembro, 11:00–11:30"
pub(crate) fn format_slot_time(req: &StaffRequest, slot: &v1::Slot) -> String {
    format!("{}, {}", req.zone.long_date(req.zone.day(slot.start_ms)), req.zone.time_range(slot.start_ms, slot.end_ms))
}
