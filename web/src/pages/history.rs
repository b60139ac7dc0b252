//! The versions of one booking, and their descriptions.

use super::directory::Directory;
use super::words;
use crate::visit::StaffRequest;
use axum::body::Bytes;
use plantao_client::Error;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState::{Arrived, Booked, Cancelled, Closed, NoShow, Unspecified};

pub(super) struct History {
    pub(super) patient_id: Bytes,
    pub(super) now: v1::AppointmentVersion,
    /// The earlier versions, newest first. `now` is not among them.
    pub(super) earlier: Vec<v1::AppointmentVersion>,
}

/// One version, as the booking's page lists it.
pub(super) struct Line {
    pub(super) version: u32,
    pub(super) author: String,
    pub(super) deed: &'static str,
    pub(super) moment: String,
    pub(super) summary: String,
    pub(super) reason: String,
    pub(super) differs_from_now: bool,
    pub(super) is_provisional: bool,
}

impl History {
    /// Reads all versions of a booking in one audited read.
    pub(super) async fn read(
        visit: &StaffRequest,
        appointment_id: Bytes,
        read: v1::ReadOptions,
    ) -> Result<Self, Error> {
        let request = v1::ListAppointmentVersionsRequest { read: Some(read), appointment_id };
        let found = visit.cluster.list_appointment_versions(request).await?;
        let mut versions = found.versions.into_iter();
        let now = versions.next().ok_or(Error::Protocol("a booking without a version"))?;
        Ok(Self { patient_id: found.patient_id, now, earlier: versions.collect() })
    }

    pub(super) fn slot(&self) -> v1::Slot {
        self.now.slot.clone().unwrap_or_default()
    }

    pub(super) fn versions(&self) -> impl Iterator<Item = &v1::AppointmentVersion> {
        std::iter::once(&self.now).chain(&self.earlier)
    }

    pub(super) fn slots(&self) -> Vec<&v1::Slot> {
        self.versions().filter_map(|version| version.slot.as_ref()).collect()
    }

    /// When the patient, who is still in the clinic, checked in.
    pub(super) fn arrived_ms(&self) -> Option<i64> {
        let since_arrival = self.versions().take_while(|version| matches!(version.state(), Arrived | Closed));
        since_arrival.last().map(|version| version.at_ms).filter(|_| self.now.state() == Arrived)
    }

    /// Returns the earlier versions back to `since_ms`, each with a description of its change.
    pub(super) fn earlier_deeds(&self, since_ms: i64) -> impl Iterator<Item = (&v1::AppointmentVersion, &'static str)> {
        let recent = self.earlier.iter().enumerate().take_while(move |(_, version)| version.at_ms >= since_ms);
        recent.map(|(at, version)| (version, deed(version, self.earlier.get(at + 1))))
    }

    pub(super) fn lines(&self, visit: &StaffRequest, directory: &Directory) -> Vec<Line> {
        let now = summary(visit, directory, &self.now);
        let lines = self.versions().enumerate().map(|(at, version)| {
            let summary = summary(visit, directory, version);
            Line {
                version: version.version,
                author: author(version).to_owned(),
                deed: deed(version, self.earlier.get(at)),
                moment: visit.zone.moment(version.at_ms),
                differs_from_now: summary != now,
                is_provisional: is_provisional(version.version),
                summary,
                reason: version.reason.clone(),
            }
        });
        lines.collect()
    }
}

pub(super) fn author(version: &v1::AppointmentVersion) -> &str {
    [&version.author_name, &version.author].into_iter().find(|name| !name.is_empty()).map_or("Alguém", String::as_str)
}

fn deed(version: &v1::AppointmentVersion, before: Option<&v1::AppointmentVersion>) -> &'static str {
    let Some(before) = before else {
        return if version.version == 1 || is_provisional(version.version) { "agendou" } else { "alterou" };
    };
    match version.state() {
        _ if version.restored_version > 0 => "voltou a uma versão anterior",
        state if state == before.state() => match (version.confirmed, before.confirmed) {
            _ if (&version.slot, version.encaixe) != (&before.slot, before.encaixe) => "remarcou",
            (true, false) => "anotou a confirmação",
            (false, true) => "retirou a confirmação",
            _ if version.service != before.service => "corrigiu o serviço",
            _ => "alterou outros dados",
        },
        Arrived => "registrou a chegada",
        Closed => "encerrou o atendimento",
        Cancelled => "cancelou",
        NoShow => "registrou a falta",
        Booked if before.state() == Cancelled => "desfez o cancelamento",
        Booked if before.state() == Arrived => "remarcou",
        Booked | Unspecified => "desfez a falta",
    }
}

/// "terça, 22 de dezembro, 11:00–11:30 · Eduardo Rocha · Sala 1 · Retorno · Chegou"
pub(super) fn summary(visit: &StaffRequest, directory: &Directory, version: &v1::AppointmentVersion) -> String {
    let place = place(visit, directory, &version.slot.clone().unwrap_or_default());
    let state =
        if version.confirmed && version.state() == Booked { "Confirmou" } else { words::state(version.state()).0 };
    let encaixe = if version.encaixe { words::encaixe(version.is_imported_encaixe) } else { "" };
    joined(&[&place, &version.service, state, encaixe])
}

/// "terça, 22 de dezembro, 11:00–11:30 · Eduardo Rocha · Sala 1"
pub(super) fn place(visit: &StaffRequest, directory: &Directory, slot: &v1::Slot) -> String {
    joined(&[&time(visit, slot), directory.name(&slot.practitioner_id), directory.name(&slot.room_id)])
}

/// "terça, 22 de dezembro, 11:00–11:30"
pub(super) fn time(visit: &StaffRequest, slot: &v1::Slot) -> String {
    format!("{}, {}", visit.zone.spoken(visit.zone.day(slot.start_ms)), visit.zone.span(slot.start_ms, slot.end_ms))
}

/// Joins the non-empty parts.
pub(super) fn joined(parts: &[&str]) -> String {
    parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" · ")
}
