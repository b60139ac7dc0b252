//! A client with its own unit, professional, room and patient, for timed writes and visits.

use plantao_client::{Cluster, Id, WriteConfirmation};
use plantao_proto::public::v1;
use std::cell::Cell;

/// 2031-01-01, where no import has bookings.
const FIRST_SLOT_MS: i64 = 1_924_992_000_000;
const SLOT_MS: i64 = 10 * 60 * 1_000;

pub struct BookingClient {
    client: Cluster,
    /// The template for bookings; each booking fills in its start and end.
    slot: v1::Slot,
    patient: Id,
    booked: Cell<i64>,
}

impl BookingClient {
    /// Registers the client's unit, practitioner, room and first patient.
    pub async fn register(client: Cluster) -> anyhow::Result<Self> {
        let [unit, practitioner, room] = [Id::random()?, Id::random()?, Id::random()?];
        let (unit_id, name) = (unit.to_wire(), format!("desk-{}", &unit.to_string()[..8]));
        let unit = v1::Unit { id: unit_id.clone(), slug: name.clone(), name: name.clone(), ..Default::default() };
        client.register_unit(v1::RegisterUnitRequest { header: None, unit: Some(unit) }).await?;
        let slot = v1::Slot {
            unit_id: unit_id.clone(),
            practitioner_id: practitioner.to_wire(),
            room_id: room.to_wire(),
            ..Default::default()
        };
        let (id, unit_id, name) = (practitioner.to_wire(), || unit_id.clone(), || name.clone());
        let practitioner = Some(v1::Practitioner { id, unit_id: unit_id(), name: name(), ..Default::default() });
        client.register_practitioner(v1::RegisterPractitionerRequest { header: None, practitioner }).await?;
        let room = Some(v1::Room { id: room.to_wire(), unit_id: unit_id(), name: name(), ..Default::default() });
        client.register_room(v1::RegisterRoomRequest { header: None, room }).await?;
        let mut booking_client = Self { client, slot, patient: Id::random()?, booked: Cell::new(0) };
        booking_client.switch_to_new_patient(v1::Demographics { name: name(), ..Default::default() }).await?;
        Ok(booking_client)
    }

    /// Registers a new patient, whom all later bookings and records refer to.
    pub async fn switch_to_new_patient(&mut self, demographics: v1::Demographics) -> anyhow::Result<()> {
        self.patient = Id::random()?;
        let (patient_id, unit_id, demographics) =
            (self.patient.to_wire(), self.slot.unit_id.clone(), Some(demographics));
        self.client
            .register_patient(v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics })
            .await?;
        Ok(())
    }

    /// Runs a visit as staff do: books, marks the arrival, opens the chart `openings` times, adds a note, and closes the visit.
    pub async fn run_visit(&self, openings: usize, note_bytes: usize) -> anyhow::Result<()> {
        let id = Id::random()?;
        let change = |seen_version, state: v1::AppointmentState| {
            let request = v1::ChangeAppointmentStateRequest {
                appointment_id: id.to_wire(),
                seen_version,
                state: state.into(),
                ..Default::default()
            };
            self.client.change_appointment_state(request)
        };
        self.book_with_id(id, &self.client).await?;
        change(1, v1::AppointmentState::Arrived).await?;
        for _ in 0..openings {
            self.client
                .open_chart(v1::OpenChartRequest { patient_id: self.patient.to_wire(), ..Default::default() })
                .await?;
        }
        self.add_record(note_bytes).await?;
        Ok(change(2, v1::AppointmentState::Closed).await.map(drop)?)
    }

    /// Books the next free slot.
    pub async fn book_next_slot(&self) -> anyhow::Result<()> {
        self.book_through(&self.client).await.map(drop)
    }

    /// Books the next free slot through the given connection instead of this client's own.
    pub async fn book_through(&self, client: &Cluster) -> anyhow::Result<WriteConfirmation> {
        self.book_with_id(Id::random()?, client).await
    }

    async fn book_with_id(&self, id: Id, client: &Cluster) -> anyhow::Result<WriteConfirmation> {
        let start_ms = FIRST_SLOT_MS + self.booked.replace(self.booked.get() + 1) * SLOT_MS;
        let request = v1::BookRequest {
            appointment_id: id.to_wire(),
            patient_id: self.patient.to_wire(),
            slot: Some(v1::Slot { start_ms, end_ms: start_ms + SLOT_MS, ..self.slot.clone() }),
            ..Default::default()
        };
        Ok(client.book(request).await?)
    }

    pub async fn add_record(&self, document_bytes: usize) -> anyhow::Result<()> {
        let request = v1::AddRecordRequest {
            header: None,
            record_id: Id::random()?.to_wire(),
            patient_id: self.patient.to_wire(),
            unit_id: self.slot.unit_id.clone(),
            kind: "Observation".to_owned(),
            authored_ms: FIRST_SLOT_MS,
            document: vec![b' '; document_bytes].into(),
        };
        Ok(self.client.add_record(request).await.map(drop)?)
    }
}
