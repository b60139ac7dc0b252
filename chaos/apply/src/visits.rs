//! Builds the Raft log of a clinic whose agenda columns interleave their visits. The log's bytes are the same in every run.

use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, Overlap, Slot};
use plantao_node_rules::clinic::audit::{NoteReads, Object, ReadNote};
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::patients::RegisterPatient;
use plantao_node_rules::clinic::records::AddRecord;
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::command::{AppointmentState, Tag};
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::ops::upgrade::LEVEL_NEWEST;
use plantao_node_rules::rows::WrappedKey;
use plantao_node_rules::*;

pub(crate) const CLUSTER: ClusterId = ClusterId::from_bytes([1; 16]);
pub(crate) const NODE: NodeId = NodeId(1);
const UNIT: UnitId = UnitId::from_bytes([2; 16]);

const COLUMNS: usize = 20;
const PATIENTS: usize = 400;
const VISITS: usize = 2_000;
/// Matches the reads per visit of `chaos scale --only aged`.
const READS_OF_VISIT: usize = 20;
const START_MS: i64 = 1_800_000_000_000;
/// At this interval the log spans enough time for stored responses to expire.
const ENTRY_EVERY_MS: i64 = 200;
const SLOT_MS: i64 = 30 * 60 * 1_000;

pub(crate) fn build_visit_log() -> Vec<Vec<u8>> {
    let mut log = LogBuilder::default();
    log.create_cluster();
    let columns = [(); COLUMNS].map(|()| log.add_practitioner_and_room());
    let patients = [(); PATIENTS].map(|()| log.register_patient());
    for (round, patients) in (0..).zip(patients.chunks(COLUMNS).cycle().take(VISITS / COLUMNS)) {
        let [start, end] = [round, round + 1].map(|nth| ClusterTime::saturating_from_millis(START_MS + nth * SLOT_MS));
        let mut visits = Vec::from_iter(columns.into_iter().zip(patients).map(|((practitioner, room), patient)| {
            log.visit_commands(*patient, Slot { unit: UNIT, practitioner, room, interval: Interval { start, end } })
                .into_iter()
        }));
        while let Some(steps) = visits.iter_mut().map(Iterator::next).collect::<Option<Vec<_>>>() {
            steps.into_iter().for_each(|(role, command)| log.append(role, command));
        }
    }
    log.entries
}

#[derive(Default)]
struct LogBuilder {
    entries: Vec<Vec<u8>>,
    ids: u64,
    reads: u64,
}

impl LogBuilder {
    fn create_cluster(&mut self) {
        let [name, site, country, medium, peer_address] =
            ["centro", "sp", "BR", "ssd", "centro:7402"].map(String::from);
        let create = Command::CreateCluster(CreateCluster {
            cluster_id: CLUSTER,
            name: "clinica".into(),
            recovery_slot: fake_ciphertext(32),
            epoch_key: fake_ciphertext(32),
            search_key: self.next_wrapped_key(),
            tag_key: self.next_wrapped_key(),
            first_node: NodeDescription { name, site, country, medium, peer_address, keyed: true, voter: true },
            level: Some(LEVEL_NEWEST),
        });
        self.append(Role::Node, create);
        let unit = Command::RegisterUnit(RegisterUnit {
            unit: UNIT,
            slug: "centro".into(),
            key: self.next_wrapped_key(),
            content: fake_ciphertext(256),
        });
        self.append(Role::Manager, unit);
    }

    fn add_practitioner_and_room(&mut self) -> (PractitionerId, RoomId) {
        let (practitioner, room) = (PractitionerId::from_bytes(self.next_id()), RoomId::from_bytes(self.next_id()));
        self.append(
            Role::Manager,
            Command::RegisterPractitioner(RegisterPractitioner {
                practitioner,
                unit: UNIT,
                content: fake_ciphertext(256),
            }),
        );
        self.append(
            Role::Manager,
            Command::RegisterRoom(RegisterRoom { room, unit: UNIT, content: fake_ciphertext(256) }),
        );
        (practitioner, room)
    }

    fn register_patient(&mut self) -> PatientId {
        let patient = PatientId::from_bytes(self.next_id());
        let key = self.next_wrapped_key();
        let tokens = vec![Tag(base::digest::of_bytes(patient.as_bytes()))];
        self.append(
            Role::Reception,
            Command::RegisterPatient(RegisterPatient {
                patient,
                unit: UNIT,
                key,
                tokens,
                content: fake_ciphertext(256),
            }),
        );
        patient
    }

    /// Returns the commands of one visit: booking, arrival, chart reads, a note, and closing.
    fn visit_commands(&mut self, patient: PatientId, slot: Slot) -> [(Role, Command); 5] {
        let (appointment, record) = (AppointmentId::from_bytes(self.next_id()), RecordId::from_bytes(self.next_id()));
        let change = |seen_version, state| {
            Command::ChangeAppointmentState(ChangeAppointmentState {
                appointment,
                seen_version,
                state,
                reason: Sealed::default(),
            })
        };
        let reads = [(); READS_OF_VISIT].map(|()| self.read_note(patient)).into();
        let kind = "Observation".into();
        let authored_at = self.now();
        let overlap = Overlap::Refuse;
        [
            (
                Role::Reception,
                Command::Book(Book {
                    appointment,
                    patient,
                    slot,
                    overlap,
                    content: fake_ciphertext(256),
                    tokens: None,
                }),
            ),
            (Role::Reception, change(1, AppointmentState::Arrived)),
            (Role::Node, Command::NoteReads(NoteReads { node: NODE, journal: JournalId::from_bytes([3; 16]), reads })),
            (
                Role::Clinician,
                Command::AddRecord(AddRecord {
                    record,
                    patient,
                    unit: UNIT,
                    kind,
                    authored_at,
                    content: fake_ciphertext(768),
                }),
            ),
            (Role::Clinician, change(2, AppointmentState::Closed)),
        ]
    }

    fn read_note(&mut self, patient: PatientId) -> ReadNote {
        self.reads += 1;
        let actor = actor(Role::Clinician);
        let at = self.now();
        let object = Object::Record(RecordId::from_bytes(self.next_id()));
        ReadNote { sequence: self.reads, actor, at, object, patient: Some(patient), allowed: true, version: Some(1) }
    }

    fn append(&mut self, role: Role, command: Command) {
        let envelope = Envelope {
            request_id: RequestId::from_bytes(self.next_id()),
            content_tag: Tag::default(),
            actor: actor(role),
            via: NODE,
            not_after: ClusterTime::saturating_from_millis(self.now().millis() + Envelope::LIFETIME_MS),
            proposed_at: self.now(),
            command,
        };
        self.entries.push(codec::encode_envelope(&envelope));
    }

    fn now(&self) -> ClusterTime {
        ClusterTime::saturating_from_millis(START_MS + self.entries.len() as i64 * ENTRY_EVERY_MS)
    }

    /// Returns an id in the client library's layout: a timestamp, then pseudo-random bits.
    fn next_id(&mut self) -> [u8; 16] {
        self.ids += 1;
        let scattered = self.ids.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        ((self.now().millis() as u128) << 80 | u128::from(scattered) << 16).to_be_bytes()
    }

    fn next_wrapped_key(&mut self) -> WrappedKey {
        WrappedKey { key_id: KeyId::from_bytes(self.next_id()), epoch: 1, frame: fake_ciphertext(32) }
    }
}

fn actor(role: Role) -> Actor {
    Actor { id: ActorId::from_bytes([4; 16]), role, unit: (role == Role::Clinician).then_some(UNIT), via_program: None }
}

/// Returns a fake ciphertext. The rules never decrypt a frame, so only its length matters.
fn fake_ciphertext(plaintext_bytes: usize) -> Sealed {
    Sealed(vec![7; plaintext_bytes + plantao_node_store::crypto::frame::OVERHEAD_BYTES])
}
