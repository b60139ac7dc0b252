use super::*;
use jiff::civil::date;
use plantao_import_items::item::{
    AttachmentLocation, AttachmentOwner, BookingStatus, DirectoryRef, Moment, PatientRef,
};

fn patient_resource(id: &str) -> Value {
    json!({"resourceType": "Patient", "id": id, "name": [{"text": "Ana Lima"}]})
}

fn appointment(members: Value) -> Value {
    with_members(
        json!({"resourceType": "Appointment", "id": "a", "status": "booked", "start": "2027-01-12T09:00:00"}),
        members,
    )
}

fn by_id(id: &str) -> PatientRef {
    PatientRef { id: id.to_owned(), ..PatientRef::default() }
}

fn faults(entry: &ExportEntry) -> Vec<Fault> {
    entry.item.as_ref().err().into_iter().chain(&entry.set_aside).map(|problem| problem.fault).collect()
}

#[test]
fn bad_values_are_set_aside_and_the_patient_is_imported() {
    let untidy = json!({
        "name": [{"use": "maiden", "text": "Ana Reis"}, {"use": "official", "given": ["Ana\t"], "family": "Lima"},
            {"use": "usual", "text": "Aninha"}],
        "identifier": [{"system": "https://saude.gov.br/fhir/sid/cpf", "value": "00000000000"}, {"system": "urn:x", "value": 7}],
        "birthDate": "1974",
        "telecom": [
            {"system": "phone", "use": "old", "value": "11 3333-0001"},
            {"system": "phone", "period": {"end": "2020"}, "value": "11 3333-0002"},
            {"system": "phone", "period": {"end": "2999-01-01"}, "value": "11 3333-0003 (recado)"},
            {"system": "phone", "value": "333-0244"}, {"system": "phone"}, {"system": "email", "value": "não tem"}],
    });
    let entries = read_all(&[
        with_members(patient_resource("nº 1"), untidy),
        with_members(patient_resource("2"), json!({"birthDate": "04/03/1980"})),
    ]);
    assert_eq!(faults(&entries[0]), [Fault::BadCpf, Fault::BadBirthDate, Fault::BadPhone, Fault::BadEmail]);
    let patients = items!(Patient, entries);
    let ana = &patients[0];
    assert_eq!([&ana.id, &ana.name, &ana.social_name, &ana.cpf], ["nº 1", "Ana Lima", "Aninha", ""]);
    assert_eq!([&ana.phones[..], &ana.aliases[..]], [["11 3333-0003"], ["urn:x|7"]]);
    assert_eq!(patients[1].birth_date, "1980-03-04");
    let standard = read_files(&[patient_resource("nº 1").to_string().as_bytes()], Some(Phase::Records));
    assert_eq!(faults(&standard[0]), [Fault::BadId]);
}

#[test]
fn every_kind_of_reference_leads_to_the_patient() {
    let cpf = PatientRef { cpf: "46258753906".into(), ..PatientRef::default() };
    let named = PatientRef { name: "Ana Lima".into(), ..PatientRef::default() };
    for (members, who) in [
        (
            json!({"subject": {"reference": "https://example.com/fhir/Patient/7/_history/2", "display": "Bia"}}),
            by_id("7"),
        ),
        (json!({"beneficiary": {"reference": "urn:uuid:7"}}), by_id("7")),
        (
            json!({"for": {"reference": "Patient?identifier=urn:x%7C7"}}),
            PatientRef { alias: "urn:x|7".into(), ..PatientRef::default() },
        ),
        (json!({"patient": {"identifier": {"system": "urn:cpf", "value": "462.587.539-06"}}}), cpf),
        (json!({"subject": {"display": "Ana Lima"}}), named.clone()),
        (json!({"subject": {"reference": "#p"}, "contained": [patient_resource("p")]}), named),
    ] {
        let entries = read_all(&[with_members(json!({"resourceType": "Task"}), members.clone())]);
        assert_eq!(items!(Record, entries)[0].patient, who, "{members}");
    }
}

#[test]
fn two_bundles_with_the_same_full_url_keep_their_patients_apart() {
    let record = with_members(finding(""), json!({"subject": {"reference": "urn:uuid:p"}}));
    let of = |id| bundle(&[("urn:uuid:r", record.clone()), ("urn:uuid:p", patient_resource(id))]);
    let records = items!(Record, read_all(&[of("1"), of("2"), of("")]));
    assert_eq!(Vec::from_iter(records.iter().map(|record| &record.patient.id)), ["1", "2", "p"]);
    assert_eq!(records[0].id, "r");
}

#[test]
fn reference_to_another_fhir_server_matches_no_local_patient() {
    let about = |url: &str| ("", with_members(finding("r"), json!({"subject": {"reference": url}})));
    let entries = read_all(&[bundle(&[
        ("http://a.example/fhir/Patient/2", patient_resource("2")),
        about("https://A.example:8443/Patient/2"),
        about("http://b.example/fhir/Patient/2"),
    ])]);
    assert_eq!(items!(Record, entries).len(), 1);
    assert_eq!(entries[2].item.as_ref().unwrap_err().fault, Fault::UnknownReference { field: "subject" });
}

#[test]
fn a_second_patient_of_an_appointment_is_reported() {
    let faults_with = |ids: [u8; 2]| {
        let participant = ids.map(|id| json!({"actor": {"reference": format!("Patient/{id}")}}));
        faults(&read_all(&[appointment(json!({ "participant": participant }))])[0])
    };
    assert_eq!([[1, 1], [1, 2]].map(faults_with), [vec![], vec![Fault::SeveralPatients]]);
}

#[test]
fn only_resource_types_that_concern_no_patient_are_skipped() {
    let group = json!({"subject": {"reference": "Group/1"}});
    let kinds =
        ["Provenance", "ValueSet", "Bundle", "AllergyIntolerance", "Binary"].map(|kind| json!({"resourceType": kind}));
    let entries = read_all(&[kinds.as_slice(), &[with_members(finding("a"), group)]].concat());
    let expected = [Fault::Missing { field: "subject" }, Fault::NoOwner, Fault::NotARecord];
    assert_eq!(Vec::from_iter(entries.iter().flat_map(faults)), expected);
}

#[test]
fn a_record_takes_its_first_date_or_is_imported_without_one() {
    let local = |month, day, hour| Some(Moment::Local(date(2024, month, day).at(hour, 0, 0, 0)));
    for (members, authored) in [
        (json!({"issued": "2025", "effectivePeriod": {"start": "2024-03"}}), local(3, 1, 0)),
        (json!({"authored": "04/03/2024"}), local(3, 4, 0)),
        (json!({"sent": "2024-03-04T10:00:00"}), local(3, 4, 10)),
        (json!({"meta": {"lastUpdated": "1970-01-01T00:00:01Z"}}), Some(Moment::Instant(1000))),
        (json!({"date": "ontem"}), None),
    ] {
        let entries = read_all(&[with_members(finding("a"), members)]);
        assert_eq!(items!(Record, entries)[0].authored, authored);
        assert_eq!(faults(&entries[0]), Vec::from_iter(authored.is_none().then_some(Fault::BadDate)));
    }
    let never_true = json!({"verificationStatus": {"coding": [{"code": "entered-in-error"}]}});
    assert!(items!(Record, read_all(&[with_members(finding("a"), never_true)]))[0].is_entered_in_error);
}

#[test]
fn prescription_gains_its_drug_name_except_in_the_standard_layout() {
    let prescription =
        with_members(finding("a"), json!({"medicationReference": {"reference": "Medication/m"}})).to_string();
    let drug =
        json!({"resourceType": "Medication", "id": "m", "code": {"coding": [{"display": "Varfarina"}]}}).to_string();
    let document =
        |standard| items!(Record, read_files(&[prescription.as_bytes(), drug.as_bytes()], standard)).remove(0).document;
    assert_eq!(document(None), prescription.replace("Medication/m\"", "Medication/m\",\"display\":\"Varfarina\""));
    assert_eq!(document(Some(Phase::Records)), prescription);
}

#[test]
fn participants_are_resolved_across_files() {
    let crm = json!([{"system": "urn:crm", "value": "12"}]);
    let by_crm = json!({"reference": "Practitioner?identifier=urn:crm|12"});
    let directory = bundle(&[
        (
            "urn:uuid:d",
            json!({"resourceType": "Practitioner", "id": "ana", "name": [{"text": "Ana"}], "identifier": crm}),
        ),
        ("urn:uuid:s", json!({"resourceType": "Location", "name": "Sala 1"})),
        (
            "urn:uuid:r",
            json!({"resourceType": "PractitionerRole", "practitioner": by_crm, "organization": {"reference": "Organization/o"}}),
        ),
    ]);
    let taking_part = |urls: &[&str]| {
        appointment(json!({"participant": Vec::from_iter(urls.iter().map(|url| json!({"actor": {"reference": url}})))}))
    };
    let agenda = json!([
        taking_part(&["urn:uuid:s", "urn:uuid:p", "urn:uuid:d"]),
        taking_part(&["urn:uuid:r", "Patient/p", "Location/s"]),
        taking_part(&["urn:uuid:d"]),
        taking_part(&["urn:uuid:p", "urn:uuid:stranger"]),
    ]);
    let entries = read_files(&[agenda.to_string().as_bytes(), directory.to_string().as_bytes()], None);
    let id = |id: &str| Some(DirectoryRef::Id(id.to_owned()));
    let found = items!(Booking, entries).into_iter().map(|it| (it.patient, it.practitioner, it.room));
    let whole = (Some(by_id("p")), id("ana"), id("s"));
    assert_eq!(Vec::from_iter(found), [whole.clone(), whole, (None, id("ana"), None)]);
    assert_eq!(faults(&entries[3]), [Fault::UnknownReference { field: "participant" }]);
    assert_eq!(items!(Practitioner, entries)[0].unit, id("o"));
    assert!(!items!(Room, entries)[0].is_declared);
}

#[test]
fn an_appointment_keeps_its_status_and_gets_an_end() {
    let read = |members| items!(Booking, read_all(&[appointment(members)])).pop();
    let words = ["pending", "checked-in", "fulfilled", "noshow", "entered-in-error"];
    let statuses = [
        BookingStatus::Booked,
        BookingStatus::Arrived,
        BookingStatus::Closed,
        BookingStatus::NoShow,
        BookingStatus::Cancelled,
    ];
    assert_eq!(words.map(|status| read(json!({"status": status})).unwrap().status), statuses);
    let at = |minute| Moment::Local(date(2027, 1, 12).at(9, minute, 0, 0));
    assert_eq!([json!({}), json!({"minutesDuration": 45})].map(|it| read(it).unwrap().end), [at(30), at(45)]);
    assert_eq!(read(json!({"serviceType": [{"text": "Laser"}], "description": "x"})).unwrap().service, "Laser");
    assert_eq!(read(json!({"start": "2027-01-12"})), None, "a day is not its midnight");
}

#[test]
fn an_oversized_resource_becomes_an_attachment() {
    let scan = vec![7; 2 << 20];
    let attachment = json!({"title": "Termo", "data": data_encoding::BASE64.encode(&scan)});
    let consent =
        json!({"resourceType": "Consent", "status": "active", "dateTime": "2024", "sourceAttachment": attachment});
    let report = json!({"resourceType": "DocumentReference", "content": [{"attachment": attachment}]});
    let long = with_members(finding("3"), json!({"valueString": "x".repeat(DOCUMENT_BYTES_MAX)}));
    let entries = read_all(&[with_members(finding("1"), consent), with_members(finding("2"), report), long.clone()]);
    let [record] = &items!(Record, entries)[..] else { panic!("{} entries", entries.len()) };
    assert_eq!(
        serde_json::from_slice::<Value>(&record.document).unwrap()["content"],
        json!([{"attachment": {"title": "Termo"}}])
    );
    let files = items!(Attachment, entries);
    let bytes =
        [scan.clone(), scan, long.to_string().into_bytes()].map(|bytes| AttachmentLocation::Inline(bytes.into()));
    assert!(files.iter().map(|file| &file.location).eq(&bytes));
    assert!(files.iter().all(|file| file.owner == AttachmentOwner::Patient(by_id("1"))));
    assert_eq!([&files[0].kind, &files[0].consent, &files[0].name], ["term", "1", "Termo"]);
}
