//! The fixture of most tests: a cluster of three nodes and a small clinic with two units.

use crate::cluster::TestCluster;
use crate::programs;
use crate::wait::until;
use plantao_client::{Cluster, Error, Id};
use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::public::v1::{
    AddRecordRequest, BookRequest, Demographics, ListAppointmentsRequest, ListConsentsRequest, ListPatientsRequest,
    ListRecordsRequest, Practitioner, ReadOptions, RegisterPatientRequest, RegisterPractitionerRequest,
    RegisterRoomRequest, RegisterUnitRequest, Room, Slot, Unit, list_appointments_request,
};

/// The identity of clinic software that may do everything except overbook, in both units.
pub const SOFTWARE: &str = "rede/integration/software";
pub const MINUTE: i64 = 60_000;
/// 1 March 2027, 12:00 UTC. Each test takes days of its own.
pub const NOON: i64 = 1_803_902_400_000;
pub const DAY: i64 = 24 * 60 * MINUTE;
const YEAR_9999_END: i64 = 253_402_300_799_000;

pub struct SamplePerson {
    pub name: &'static str,
    pub cpf: &'static str,
    pub phone: &'static str,
    pub email: &'static str,
}

/// Invented people, with valid CPF check digits.
pub const PEOPLE: [SamplePerson; 3] = [
    SamplePerson {
        name: "Zulmira Quitéria Bragança",
        cpf: "529.982.247-25",
        phone: "+55 11 91234-5678",
        email: "zulmira.braganca@example.org",
    },
    SamplePerson {
        name: "Hermenegildo Vasconcelos",
        cpf: "111.444.777-35",
        phone: "+55 21 98765-4321",
        email: "hermenegildo@example.org",
    },
    SamplePerson {
        name: "Iracema Tupinambá Furtado",
        cpf: "123.456.789-09",
        phone: "+55 48 99876-1234",
        email: "iracema.furtado@example.org",
    },
];

/// One of the two units.
#[derive(Clone, Copy)]
pub struct UnitFixture {
    pub unit: Id,
    pub practitioners: [Id; 2],
    pub rooms: [Id; 2],
}

pub struct ClinicFixture {
    pub cluster: TestCluster,
    pub centro: UnitFixture,
    pub jardins: UnitFixture,
    pub patients: [Id; 3],
}

pub fn random_id() -> Id {
    Id::random().unwrap()
}

/// Returns the error code of a refusal.
pub fn refusal_code<T: std::fmt::Debug>(result: Result<T, Error>) -> u32 {
    match result {
        Err(error) => error.code().unwrap_or_else(|| panic!("a refusal without a number: {error}")),
        Ok(done) => panic!("not refused: {done:?}"),
    }
}

impl ClinicFixture {
    pub async fn start(settings: &[&str]) -> Self {
        Self::start_program(programs::daemon_path(), settings).await
    }

    /// Starts the fixture with another `plantaod` program.
    pub async fn start_program(program: &str, settings: &[&str]) -> Self {
        let nodes = vec![NodeSpec::unit("centro"), NodeSpec::unit("jardins"), NodeSpec::off_site("cofre")];
        let cluster = TestCluster::start(program, nodes, settings).await;
        let software = cluster.client(SOFTWARE, &["centro", "jardins"]);
        let centro = UnitFixture::register(&software, "centro").await;
        let jardins = UnitFixture::register(&software, "jardins").await;
        let mut patients = [random_id(), random_id(), random_id()];
        for (patient, SamplePerson { name, cpf, phone, email }) in patients.iter_mut().zip(PEOPLE) {
            let demographics = Demographics {
                name: name.to_owned(),
                cpf: cpf.to_owned(),
                phones: vec![phone.to_owned()],
                email: email.to_owned(),
                birth_date: "1970-01-31".to_owned(),
                social_name: None,
                death: None,
                document: Vec::new().into(),
            };
            let request = RegisterPatientRequest {
                header: None,
                patient_id: patient.to_wire(),
                unit_id: centro.unit.to_wire(),
                demographics: Some(demographics),
            };
            software.register_patient(request).await.unwrap();
        }
        // A node registers its chunk directory and shows that it stores entries, a moment after it is a member.
        until("every node and chunk directory to count", || async {
            let status = cluster.status("centro").await.map_err(|error| error.to_string())?;
            if status.members.iter().any(|member| member.lacks_evidence) {
                return Err(format!("{:?}", status.members));
            }
            let count = status.images.map_or(0, |images| images.nodes.len());
            if count == cluster.nodes().len() { Ok(()) } else { Err(format!("{count} directories")) }
        })
        .await;
        Self { cluster, centro, jardins, patients }
    }

    /// Returns a client of the clinic's software that uses only this node.
    pub fn client_of(&self, node: &str) -> Cluster {
        self.cluster.client(SOFTWARE, &[node])
    }

    /// A small record of a patient, written in the first unit.
    pub fn record_request(&self, record: Id, patient: Id) -> AddRecordRequest {
        AddRecordRequest {
            header: None,
            record_id: record.to_wire(),
            patient_id: patient.to_wire(),
            unit_id: self.centro.unit.to_wire(),
            kind: "Observation".to_owned(),
            authored_ms: NOON,
            document: b"{}".to_vec().into(),
        }
    }

    /// Lists everything that a refused request could have changed, as the public plane shows it.
    pub async fn list_all_data(&self) -> Vec<String> {
        let software = self.client_of("centro");
        let mut lines = Vec::new();
        for place in [self.centro, self.jardins] {
            lines.push(format!("{:?}", appointments(&software, place.unit).await));
        }
        let patients = ListPatientsRequest { read: None, page: None };
        lines.push(format!("{:?}", software.list_patients(patients).await.unwrap().patients));
        for patient in self.patients {
            let records = ListRecordsRequest { patient_id: patient.to_wire(), ..Default::default() };
            lines.push(format!("{:?}", software.list_records(records).await.unwrap().records));
            let consents =
                ListConsentsRequest { read: None, patient_id: patient.to_wire(), page: None, to_revoke: false };
            lines.push(format!("{:?}", software.list_consents(consents).await.unwrap().consents));
        }
        lines
    }
}

pub async fn appointments(cluster: &Cluster, unit: Id) -> Vec<plantao_proto::public::v1::Appointment> {
    let request = ListAppointmentsRequest {
        read: None::<ReadOptions>,
        of: Some(list_appointments_request::Of::UnitId(unit.to_wire())),
        from_ms: 0,
        to_ms: YEAR_9999_END,
        page: Some(plantao_proto::public::v1::Page { size: 500, token: Vec::new().into() }),
    };
    cluster.list_appointments(request).await.unwrap().appointments
}

impl UnitFixture {
    pub async fn register(software: &Cluster, name: &str) -> Self {
        let place =
            Self { unit: random_id(), practitioners: [random_id(), random_id()], rooms: [random_id(), random_id()] };
        let unit = Unit {
            id: place.unit.to_wire(),
            slug: name.to_owned(),
            name: format!("Unidade {name}"),
            ..Unit::default()
        };
        software.register_unit(RegisterUnitRequest { header: None, unit: Some(unit) }).await.unwrap();
        for (n, practitioner) in place.practitioners.iter().enumerate() {
            let practitioner = Practitioner {
                id: practitioner.to_wire(),
                unit_id: place.unit.to_wire(),
                name: format!("Profissional {n}"),
                label: format!("{name}-prof-{n}"),
                ..Practitioner::default()
            };
            let request = RegisterPractitionerRequest { header: None, practitioner: Some(practitioner) };
            software.register_practitioner(request).await.unwrap();
        }
        for (n, room) in place.rooms.iter().enumerate() {
            let room = Room {
                id: room.to_wire(),
                unit_id: place.unit.to_wire(),
                name: format!("Sala {n}"),
                label: format!("{name}-sala-{n}"),
                ..Room::default()
            };
            software.register_room(RegisterRoomRequest { header: None, room: Some(room) }).await.unwrap();
        }
        place
    }

    pub fn slot(&self, n: usize, start_ms: i64, minutes: i64) -> Slot {
        Slot {
            unit_id: self.unit.to_wire(),
            practitioner_id: self.practitioners[n].to_wire(),
            room_id: self.rooms[n].to_wire(),
            start_ms,
            end_ms: start_ms + minutes * MINUTE,
        }
    }
}

pub fn book_request(patient: Id, slot: Slot) -> BookRequest {
    BookRequest {
        header: None,
        appointment_id: random_id().to_wire(),
        patient_id: patient.to_wire(),
        slot: Some(slot),
        encaixe_reason: String::new(),
        document: Vec::new().into(),
    }
}

/// A retry policy for calls that the only known node will refuse. Such a refusal is final, so the long deadline only allows for a
/// slow machine.
pub fn long_deadline_retry_policy() -> plantao_client::retry::RetryPolicy {
    let patience = crate::wait::DEFAULT_TIMEOUT;
    plantao_client::retry::RetryPolicy { read_deadline: patience, attempt_timeout: patience, ..Default::default() }
}
