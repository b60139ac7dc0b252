//! Access control over gRPC: checks every role against the table in `rules::engine::access`, and checks that each port rejects
//! certificates that are not meant for it.

use plantao_client::{Cluster, Error, Id};
use plantao_net::identity::ClientRole;
use plantao_net::pki::{CertificateAuthority, KeyUsage, LeafSigner, SignedLeaf, UncheckedLeaf};
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::command::Role;
use plantao_node_rules::engine::access::{RightScope, scope};
use plantao_proto::admin::v1::GetStatusRequest;
use plantao_proto::admin::v1::cluster_service_client::ClusterServiceClient;
use plantao_proto::public::v1 as wire;
use plantao_proto::public::v1::agenda_service_client::AgendaServiceClient;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, book_request, random_id};
use plantao_test_harness::cluster::CLUSTER;
use plantao_test_harness::probes::raw;
use plantao_test_harness::probes::transport::RawTlsClient;
use serde_json::{Value, json};
use std::path::Path;
use std::time::{Duration, SystemTime};
use tonic::Code;

fn role_of(kind: ClientRole) -> Option<Role> {
    Some(match kind {
        ClientRole::Web => return None,
        ClientRole::Reception => Role::Reception,
        ClientRole::Clinician => Role::Clinician,
        ClientRole::Finance => Role::Finance,
        ClientRole::Manager => Role::Manager,
        ClientRole::Operator => Role::Operator,
        ClientRole::Auditor => Role::Auditor,
        ClientRole::Dpo => Role::Dpo,
        ClientRole::Integration => Role::Integration,
    })
}

/// The objects in one unit on which the attempted operations work.
struct UnitObjects {
    unit: Id,
    patient: Id,
    record: Id,
    consent: Id,
    place: plantao_test_harness::clinic::world::UnitFixture,
}

/// One operation for each entry of the access table on the public plane. Each either fails harmlessly after the access check, or
/// makes a change that disturbs no other operation.
const OPERATIONS: [(Module, Action); 32] = [
    (Module::Directory, Action::Create),
    (Module::Patients, Action::Read),
    (Module::Patients, Action::Create),
    (Module::Patients, Action::Amend),
    (Module::Agenda, Action::Read),
    (Module::Agenda, Action::Create),
    (Module::Agenda, Action::Encaixe),
    (Module::Records, Action::Read),
    (Module::Records, Action::Create),
    (Module::Consents, Action::Read),
    (Module::Consents, Action::Create),
    (Module::Audit, Action::Read),
    (Module::Pending, Action::Confirm),
    (Module::Privacy, Action::Read),
    (Module::Privacy, Action::Review),
    (Module::Privacy, Action::Amend),
    (Module::Privacy, Action::Discard),
    (Module::Privacy, Action::Restore),
    (Module::Privacy, Action::Move),
    (Module::Privacy, Action::Create),
    (Module::Keys, Action::Discard),
    (Module::Backups, Action::Read),
    (Module::Backups, Action::Create),
    (Module::Backups, Action::Amend),
    (Module::Backups, Action::Withdraw),
    (Module::Backups, Action::Reset),
    (Module::Backups, Action::Confirm),
    (Module::Backups, Action::ChangeState),
    (Module::Backups, Action::Restore),
    (Module::Backups, Action::Review),
    (Module::Backups, Action::Discard),
    (Module::Backups, Action::HandKey),
];

const UNKNOWN: u32 = 1201;
const INVALID: u32 = 1401;
const NEEDS_OWN_SESSION: u32 = 1811;
const NOT_THIS_STEP: u32 = 1840;

fn some_demographics() -> wire::Demographics {
    wire::Demographics { name: "Pessoa de Teste".to_owned(), ..wire::Demographics::default() }
}

async fn attempt_operation(who: &Cluster, operation: (Module, Action), on: &UnitObjects, n: i64) -> Result<(), Error> {
    let unit_id = on.unit.to_wire();
    let slot = on.place.slot(1, NOON + 30 * DAY + n * 60 * plantao_test_harness::clinic::world::MINUTE, 30);
    match operation {
        (Module::Directory, _) => {
            let room = wire::Room {
                id: random_id().to_wire(),
                unit_id,
                name: "Sala".to_owned(),
                label: String::new(),
                ..Default::default()
            };
            who.register_room(wire::RegisterRoomRequest { header: None, room: Some(room) }).await.map(drop)
        }
        (Module::Patients, Action::Read) => {
            let request = wire::GetPatientRequest { read: None, patient_id: on.patient.to_wire(), version: 0 };
            who.get_patient(request).await.map(drop)
        }
        (Module::Patients, Action::Create) => {
            let request = wire::RegisterPatientRequest {
                header: None,
                patient_id: random_id().to_wire(),
                unit_id,
                demographics: Some(some_demographics()),
            };
            who.register_patient(request).await.map(drop)
        }
        (Module::Patients, _) => {
            let request = wire::AmendPatientRequest {
                header: None,
                patient_id: on.patient.to_wire(),
                seen_version: 99,
                demographics: Some(some_demographics()),
            };
            who.amend_patient(request).await.map(drop)
        }
        (Module::Agenda, Action::Read) => {
            let request = wire::ListAppointmentsRequest {
                read: None,
                of: Some(wire::list_appointments_request::Of::UnitId(unit_id)),
                from_ms: NOON,
                to_ms: NOON + DAY,
                page: None,
            };
            who.list_appointments(request).await.map(drop)
        }
        (Module::Agenda, action) => {
            let mut request = book_request(on.patient, slot);
            if action == Action::Encaixe {
                request.encaixe_reason = "motivo".to_owned();
            }
            who.book(request).await.map(drop)
        }
        (Module::Records, Action::Read) => {
            let request = wire::GetRecordRequest { read: None, record_id: on.record.to_wire(), version: 0 };
            who.get_record(request).await.map(drop)
        }
        (Module::Records, _) => who.add_record(record_request(on.patient, on.unit, random_id())).await.map(drop),
        (Module::Consents, Action::Read) => {
            let request = wire::GetConsentRequest { read: None, consent_id: on.consent.to_wire() };
            who.get_consent(request).await.map(drop)
        }
        (Module::Consents, _) => who.grant_consent(consent_request(on.patient, on.unit, random_id())).await.map(drop),
        (Module::Audit, _) => {
            let request = wire::ListEntriesRequest { unit_id, ..wire::ListEntriesRequest::default() };
            who.list_entries(request).await.map(drop)
        }
        (Module::Pending, _) => {
            who.list_pending(wire::ListPendingRequest { unit_id, ..Default::default() }).await.map(drop)
        }
        (Module::Privacy, Action::Read) => who.list_erasures(wire::ListErasuresRequest::default()).await.map(drop),
        (Module::Privacy, Action::Review) => who.list_holds(wire::ListHoldsRequest::default()).await.map(drop),
        (Module::Privacy, Action::Amend) => {
            who.set_retention(wire::SetRetentionRequest { header: None, chart_years: 20 }).await.map(drop)
        }
        (Module::Privacy, Action::Discard) => accept_refusal_code(
            UNKNOWN,
            who.cancel_erasure(wire::CancelErasureRequest { header: None, number: 9_999 }).await,
        ),
        (Module::Privacy, Action::Move) => {
            let basis = Some(wire::TransferBasis { country: "PT".into(), basis: "adequação".into() });
            who.set_transfer_basis(wire::SetTransferBasisRequest { header: None, basis }).await.map(drop)
        }
        (Module::Privacy, Action::Create) => {
            let request =
                wire::OpenIncidentRequest { id: random_id().to_wire(), title: "teste".into(), ..Default::default() };
            who.open_incident(request).await.map(drop)
        }
        (Module::Privacy, _) => {
            let request = wire::ReleasePatientRequest { header: None, patient_id: on.patient.to_wire() };
            accept_refusal_code(NOT_THIS_STEP, who.release_patient(request).await)
        }
        (Module::Keys, _) => {
            let request = wire::CancelRotationRequest { header: None, rotation_id: random_id().to_wire() };
            accept_refusal_code(NOT_THIS_STEP, who.cancel_rotation(request).await)
        }
        (Module::Backups, action) => attempt_on_computer(who, action, on.unit).await,
        other => unreachable!("no deed for {other:?}"),
    }
}

/// The computer does not exist, so it belongs to no unit. The tests in `node/rules` cover computers of another unit.
async fn attempt_on_computer(who: &Cluster, action: Action, unit: Id) -> Result<(), Error> {
    let (header, name) = (None, "nenhum".to_owned());
    let answer = match action {
        Action::Read => return who.list_computers(wire::ListComputersRequest::default()).await.map(drop),
        Action::Create => {
            let without_quota = wire::AddComputerRequest { name, unit_id: unit.to_wire(), ..Default::default() };
            return accept_refusal_code(INVALID, who.add_computer(without_quota).await);
        }
        Action::Confirm => {
            let request = wire::ConfirmHandoverRequest { header, name, number: 1 };
            return accept_refusal_code(NEEDS_OWN_SESSION, who.confirm_handover(request).await);
        }
        Action::HandKey => return accept_refusal_code(UNKNOWN, who.collect_secrets(name).await),
        Action::Amend => who.change_computer(wire::ChangeComputerRequest { name, ..Default::default() }).await,
        Action::Reset => who.renew_account(wire::RenewAccountRequest { header, name }).await,
        Action::Withdraw => who.remove_computer(wire::RemoveComputerRequest { header, name }).await,
        Action::ChangeState => who.allow_pruning(wire::AllowPruningRequest { header, name, for_ms: 1 }).await,
        Action::Restore => who.restore_deleted(wire::RestoreDeletedRequest { header, name, since_ms: 0 }).await,
        Action::Review => who.ask_handover(wire::AskHandoverRequest { header, name }).await,
        Action::Discard => who.decline_handover(wire::DeclineHandoverRequest { header, name, number: 1 }).await,
        other => unreachable!("no deed for {other:?}"),
    };
    accept_refusal_code(UNKNOWN, answer)
}

/// Only the web app serves restic, so every role is denied even before the account is checked.
async fn assert_repositories_are_denied(who: &Cluster, kind: ClientRole) {
    let answers = [
        who.offer_repositories(wire::OfferRepositoriesRequest::default()).await.map(drop),
        who.list_repository(wire::ListRepositoryRequest::default()).await.map(drop),
        who.read_repository_file(wire::ReadRepositoryFileRequest::default()).await.map(drop),
        who.admit_repository_file(wire::AdmitRepositoryFileRequest::default()).await.map(drop),
        who.put_repository_file(wire::AdmitRepositoryFileRequest::default(), vec!["x".into()]).await.map(drop),
        who.delete_repository_file(wire::DeleteRepositoryFileRequest::default()).await.map(drop),
        who.report_failed_backup(wire::ReportFailedBackupRequest::default()).await.map(drop),
    ];
    assert_eq!(answers.map(|answer| answer.err().and_then(|error| error.code())), [Some(1001); 7], "{kind}");
}

/// Treats a refusal with this code as success, because a business rule is reached only after the access check has passed.
fn accept_refusal_code<T>(code: u32, answer: Result<T, Error>) -> Result<(), Error> {
    answer.map(drop).or_else(|error| if error.code() == Some(code) { Ok(()) } else { Err(error) })
}

fn record_request(patient: Id, unit: Id, record: Id) -> wire::AddRecordRequest {
    wire::AddRecordRequest {
        header: None,
        record_id: record.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        kind: "Observation".to_owned(),
        authored_ms: NOON,
        document: b"{\"resourceType\":\"Observation\"}".to_vec().into(),
    }
}

fn consent_request(patient: Id, unit: Id, consent: Id) -> wire::GrantConsentRequest {
    wire::GrantConsentRequest {
        header: None,
        consent_id: consent.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        purposes: vec![wire::Purpose::Treatment.into()],
        valid_from_ms: NOON,
        valid_until_ms: 0,
        document: b"{}".to_vec().into(),
    }
}

pub(crate) async fn every_role_has_exactly_the_rights_of_the_access_table(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let mut things = Vec::new();
    for place in [world.centro, world.jardins] {
        let (patient, record, consent) = (random_id(), random_id(), random_id());
        let request = wire::RegisterPatientRequest {
            header: None,
            patient_id: patient.to_wire(),
            unit_id: place.unit.to_wire(),
            demographics: Some(some_demographics()),
        };
        software.register_patient(request).await.unwrap();
        software.add_record(record_request(patient, place.unit, record)).await.unwrap();
        software.grant_consent(consent_request(patient, place.unit, consent)).await.unwrap();
        things.push(UnitObjects { unit: place.unit, patient, record, consent, place });
    }
    let (mut wrong, mut n, mut denied) = (Vec::new(), 0, 0);
    for (kind, role) in ClientRole::ALL.into_iter().filter_map(|kind| Some((kind, role_of(kind)?))) {
        // Connect through the other unit's node, because rights depend on the certificate and not on the node.
        let who = world.cluster.client(&format!("centro/{kind}/tabela"), &["jardins"]);
        assert_repositories_are_denied(&who, kind).await;
        for (at, on) in things.iter().enumerate() {
            for operation @ (module, action) in OPERATIONS {
                n += 1;
                let right = scope(role, module, action);
                let expected = match right {
                    RightScope::Cluster => true,
                    RightScope::OwnUnit if module == Module::Backups => true,
                    // Amending a patient counts as an action in the caller's own unit.
                    RightScope::OwnUnit => at == 0 || operation == (Module::Patients, Action::Amend),
                    RightScope::Nowhere => false,
                };
                let (allowed, outcome) = match attempt_operation(&who, operation, on, n).await {
                    Ok(()) => (true, "done".to_owned()),
                    Err(error) if error.code() == Some(1001) => (false, "denied".to_owned()),
                    // A refusal for a stale version shows that the access check passed.
                    Err(error) if error.code() == Some(1203) => (true, "done".to_owned()),
                    Err(error) => (!expected, error.to_string()),
                };
                denied += usize::from(!allowed);
                if allowed != expected {
                    let whose = if at == 0 { "own unit" } else { "other unit" };
                    wrong.push(format!("{kind} {operation:?} {whose}: {right:?} in the table, but {outcome}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {n}:\n{}", wrong.len(), wrong.join("\n"));
    assert!(denied > 100, "only {denied} of {n} were denied");
}

pub(crate) async fn finance_reads_the_times_of_an_agenda_and_none_of_its_texts(world: &ClinicFixture) {
    let (software, start) = (world.client_of("centro"), NOON + 150 * DAY);
    let (slot, document) = (world.centro.slot(0, start, 30), br#"{"description":"Botox"}"#.to_vec().into());
    let booked = wire::BookRequest { document, ..book_request(world.patients[0], slot.clone()) };
    let appointment_id = booked.appointment_id.clone();
    software.book(booked).await.unwrap();
    let cancel = wire::ChangeAppointmentStateRequest {
        header: None,
        appointment_id: appointment_id.clone(),
        seen_version: 1,
        state: wire::AppointmentState::Cancelled.into(),
        reason: "alergia a Botox".to_owned(),
    };
    software.change_appointment_state(cancel).await.unwrap();
    let block = wire::Block {
        id: random_id().to_wire(),
        resource: Some(wire::Resource { kind: wire::ResourceKind::Room.into(), id: slot.room_id }),
        start_ms: slot.start_ms,
        end_ms: slot.end_ms,
        reason: "reservada para Botox".to_owned(),
    };
    software.block_time(wire::BlockTimeRequest { block: Some(block), ..Default::default() }).await.unwrap();

    for (role, may) in [("reception", true), ("finance", false)] {
        let who = world.cluster.client(&format!("centro/{role}/tabela"), &["centro"]);
        let get = |content| wire::GetAppointmentRequest { read: None, appointment_id: appointment_id.clone(), content };
        who.get_appointment(get(false)).await.unwrap();
        let refusal = who.get_appointment(get(true)).await.err().and_then(|error| error.code());
        assert_eq!(refusal, (!may).then_some(1001), "{role}");
        let versions = wire::ListAppointmentVersionsRequest { read: None, appointment_id: appointment_id.clone() };
        let versions = who.list_appointment_versions(versions).await.unwrap().versions;
        let day =
            wire::OpenAgendaRequest { read: None, unit_id: slot.unit_id.clone(), from_ms: start, to_ms: start + DAY };
        let day = who.open_agenda(day).await.unwrap();
        for text in [&versions[0].reason, &day.items[0].service, &day.blocks[0].reason] {
            assert_eq!(text.contains("Botox"), may, "{role}: {text}");
        }
    }
}

pub(crate) async fn reception_neither_reads_nor_erases_the_diagnosis_in_a_booking(world: &ClinicFixture) {
    const WHOLE: &str =
        r#"{"resourceType":"Appointment", "reasonCode":[{"text":"Sarcoma"}], "text":{"div":"Sarcoma"}}"#;
    let (software, reception) =
        (world.client_of("centro"), world.cluster.client("centro/reception/tabela", &["centro"]));
    let [foreign, own] = [0, 1].map(|nth| wire::BookRequest {
        document: WHOLE.into(),
        ..book_request(world.patients[0], world.centro.slot(0, NOON + 150 * DAY + (nth + 1) * 3_600_000, 30))
    });
    software.book(foreign.clone()).await.unwrap();
    reception.book(own.clone()).await.unwrap();
    let get = |booked: &wire::BookRequest| wire::GetAppointmentRequest {
        read: None,
        appointment_id: booked.appointment_id.clone(),
        content: true,
    };
    let text = |answer: wire::GetAppointmentResponse| answer.appointment.unwrap().document;
    assert_eq!(text(reception.get_appointment(get(&own)).await.unwrap()), WHOLE);
    let amend = |document: &'static str| wire::AmendAppointmentRequest {
        header: None,
        appointment_id: foreign.appointment_id.clone(),
        seen_version: 1,
        amendment: Some(wire::amend_appointment_request::Amendment::Document(document.into())),
    };
    for erasing in
        ["{}", r#"{"resourceType":"Appointment","reasonCode":[]}"#, r#"{"resourceType":"Appointment","text":{}}"#]
    {
        assert_eq!(reception.amend_appointment(amend(erasing)).await.unwrap_err().code(), Some(1001));
    }
    let commented = r#"{"comment":"cedo","resourceType":"Appointment"}"#;
    reception.amend_appointment(amend(commented)).await.unwrap();
    assert_eq!(text(reception.get_appointment(get(&foreign)).await.unwrap()), commented);
    let both =
        r#"{"comment":"cedo","reasonCode":[{"text":"Sarcoma"}],"resourceType":"Appointment","text":{"div":"Sarcoma"}}"#;
    assert_eq!(text(software.get_appointment(get(&foreign)).await.unwrap()), both);
}

pub(crate) async fn reception_neither_reads_nor_erases_a_clinical_column(world: &ClinicFixture) {
    let column = |title: &str, value: &str| {
        let parts = [("title", title), ("value", value)].map(|(url, text)| json!({ "url": url, "valueString": text }));
        json!({ "url": "urn:plantao:column", "extension": parts })
    };
    let plain = column("Bairro", "Lapa");
    let all = json!([column("CID", "C49"), plain, column("Convênio", "Unimed, alérgica a látex")]);
    let document = |kind: &str, columns: &Value| json!({ "resourceType": kind, "extension": columns }).to_string();
    let columns = |document: &[u8]| serde_json::from_slice::<Value>(document).unwrap()["extension"].clone();
    let (software, reception) =
        (world.client_of("centro"), world.cluster.client("centro/reception/colunas", &["centro"]));

    let who = |document: String| {
        Some(wire::Demographics {
            name: "Quitéria Colunas".to_owned(),
            document: document.into(),
            ..Default::default()
        })
    };
    let (patient, unit_id) = (random_id(), world.centro.unit.to_wire());
    let (patient_id, demographics) = (patient.to_wire(), who(document("Patient", &all)));
    let register = wire::RegisterPatientRequest { header: None, patient_id: patient_id.clone(), unit_id, demographics };
    software.register_patient(register).await.unwrap();
    let of_patient = async |reader: &Cluster| {
        let request = wire::GetPatientRequest { patient_id: patient_id.clone(), ..Default::default() };
        columns(&reader.get_patient(request).await.unwrap().patient.unwrap().demographics.unwrap().document)
    };
    let [manager, officer] =
        ["manager", "dpo"].map(|role| world.cluster.client(&format!("rede/{role}/colunas"), &["centro"]));
    for reader in [&reception, &manager, &officer] {
        assert_eq!(of_patient(reader).await, json!([plain]));
    }
    let by = Some(wire::find_patients_request::By::Name("Quitéria Colunas".to_owned()));
    let found = reception.find_patients(wire::FindPatientsRequest { by, ..Default::default() }).await.unwrap().patients;
    assert_eq!(columns(&found[0].demographics.as_ref().unwrap().document), json!([plain]));
    let amend = |seen_version, document| wire::AmendPatientRequest {
        header: None,
        patient_id: patient_id.clone(),
        seen_version,
        demographics: who(document),
    };
    assert_eq!(reception.amend_patient(amend(1, "mine".to_owned())).await.unwrap_err().code(), Some(1001));
    for (seen_version, (sender, sent)) in
        (1..).zip([(&manager, document("Patient", &json!([plain]))), (&reception, String::new())])
    {
        sender.amend_patient(amend(seen_version, sent)).await.unwrap();
        assert_eq!(of_patient(&software).await, all);
    }

    let booked = book_request(patient, world.centro.slot(0, NOON + 151 * DAY, 30));
    software
        .book(wire::BookRequest { document: document("Appointment", &all).into(), ..booked.clone() })
        .await
        .unwrap();
    let appointment_id = booked.appointment_id;
    let of_booking = async |reader: &Cluster| {
        let request = wire::GetAppointmentRequest { read: None, appointment_id: appointment_id.clone(), content: true };
        columns(&reader.get_appointment(request).await.unwrap().appointment.unwrap().document)
    };
    for reader in [&reception, &manager] {
        assert_eq!(of_booking(reader).await, json!([plain]));
    }
    let amendment =
        Some(wire::amend_appointment_request::Amendment::Document(document("Appointment", &json!([plain])).into()));
    let amend = wire::AmendAppointmentRequest {
        header: None,
        appointment_id: appointment_id.clone(),
        seen_version: 1,
        amendment,
    };
    let before = reception.amend_appointment(amend.clone()).await.unwrap();
    assert_eq!(of_booking(&software).await, all);

    let at_ms = software.get_patient(wire::GetPatientRequest { patient_id: patient_id.clone(), ..Default::default() });
    let at_ms = at_ms.await.unwrap().as_of.unwrap().time_ms;
    tokio::time::sleep(Duration::from_millis(20)).await;
    let newer = json!([column("CID", "C50")]);
    let amendment = Some(wire::amend_appointment_request::Amendment::Document(document("Appointment", &newer).into()));
    software
        .amend_appointment(wire::AmendAppointmentRequest { seen_version: before.version, amendment, ..amend })
        .await
        .unwrap();
    let demographics = who(document("Patient", &newer));
    let corrected =
        wire::AmendPatientRequest { header: None, patient_id: patient_id.clone(), seen_version: 3, demographics };
    software.amend_patient(corrected).await.unwrap();
    let scope = Some(wire::RestoreScope { patient_id, ..Default::default() });
    for (restorer, items) in [(&reception, 0), (&software, 2)] {
        let plan = restorer.plan_restore(wire::PlanRestoreRequest { scope: scope.clone(), at_ms }).await.unwrap();
        assert_eq!(plan.items.len(), items, "{plan:?}");
    }
}

fn sign_leaf(ca: &CertificateAuthority, uri: String, change: impl FnOnce(&mut UncheckedLeaf)) -> SignedLeaf {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs();
    let now = i64::try_from(now).unwrap();
    let mut leaf = UncheckedLeaf {
        uris: vec![uri],
        names: Vec::new(),
        not_before: now - 3600,
        not_after: now + 3600,
        usages: vec![KeyUsage::Client],
        signer: LeafSigner::Root,
    };
    change(&mut leaf);
    ca.sign_unchecked(&leaf).unwrap()
}

pub(crate) async fn certificate_for_another_port_cluster_or_time_is_rejected(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let node = cluster.node("centro");
    let (public, admin) = (node.public_address(), node.admin_address());
    let directory = cluster.directory().join("bad");
    std::fs::create_dir(&directory).unwrap();
    let list = || wire::ListAppointmentsRequest {
        of: Some(wire::list_appointments_request::Of::UnitId(world.centro.unit.to_wire())),
        to_ms: 1,
        ..wire::ListAppointmentsRequest::default()
    };
    let before = world.list_all_data().await;

    // A valid certificate on the wrong port gets an error that says so.
    let (certificate, key) = cluster.credentials("centro/reception/balcao");
    let status = ClusterServiceClient::new(raw::channel_with_certificate(cluster, &certificate, &key, &admin))
        .get_status(GetStatusRequest {})
        .await
        .unwrap_err();
    assert_eq!(status.code(), Code::PermissionDenied, "{status}");
    assert!(status.message().contains("public port"), "{status}");
    let status =
        AgendaServiceClient::new(raw::channel_with_certificate(cluster, &certificate, &key, &node.peer_address()))
            .list_appointments(list())
            .await
            .unwrap_err();
    assert_eq!(status.code(), Code::PermissionDenied, "{status}");
    let (certificate, key) = (node.tls_dir().join("node.crt"), node.tls_dir().join("node.key"));
    let status = AgendaServiceClient::new(raw::channel_with_certificate(cluster, &certificate, &key, &public))
        .list_appointments(list())
        .await
        .unwrap_err();
    assert_eq!(status.code(), Code::PermissionDenied, "{status}");

    // The handshake fails if the certificate is foreign, expired, not yet valid, self-signed, or without an identity.
    let cluster_name = CLUSTER.parse().unwrap();
    let foreign = CertificateAuthority::create(&cluster_name, &directory.join("foreign"), SystemTime::now()).unwrap();
    let who = format!("spiffe://{CLUSTER}/unit/rede/integration/software");
    let hour = 3600;
    let bad = [
        ("foreign", sign_leaf(&foreign, who.clone(), |_| {})),
        ("expired", sign_leaf(cluster.ca(), who.clone(), |leaf| leaf.not_after -= 2 * hour)),
        ("early", sign_leaf(cluster.ca(), who.clone(), |leaf| leaf.not_before += 2 * hour)),
        ("itself", sign_leaf(cluster.ca(), who.clone(), |leaf| leaf.signer = LeafSigner::Itself)),
        ("nobody", sign_leaf(cluster.ca(), "https://example.org/".to_owned(), |_| {})),
        ("elsewhere", sign_leaf(cluster.ca(), who.replace(CLUSTER, "outra"), |_| {})),
    ];
    for (name, leaf) in bad {
        let (certificate, key) = raw::write_leaf(&directory, name, &leaf);
        let refused = handshake(Some((&certificate, &key)), &public).await;
        assert!(refused.is_err(), "{name} got through: {refused:?}");
    }
    assert!(handshake(None, &public).await.is_err(), "no certificate got through");
    // The probe must succeed with a valid certificate, or the refusals above would prove nothing.
    let (certificate, key) = cluster.credentials(plantao_test_harness::clinic::world::SOFTWARE);
    handshake(Some((&certificate, &key)), &public).await.unwrap();

    assert_eq!(world.list_all_data().await, before, "and the node is well");
}

/// Whether the server at `address` accepts a client that offers this certificate and key, or none.
async fn handshake(files: Option<(&Path, &Path)>, address: &str) -> Result<(), String> {
    let (certificate, key) =
        files.map_or((None, None), |(certificate, key)| (Some(certificate.into()), Some(key.into())));
    let probe = RawTlsClient { certificate, key };
    match tokio::time::timeout(Duration::from_secs(30), probe.wait_for_first_bytes(address)).await {
        Ok(outcome) => outcome,
        Err(_) => Err("silence".to_owned()),
    }
}
