//! Repeated imports of the same source, and their undo.

use super::*;
use plantao_import::{MissingBookingPolicy, UndoMode, undo_import};
use plantao_import_read::Fault;
use plantao_synthetic::cpf_with_check_digits;
use v1::AppointmentState::{Arrived, Booked, Cancelled};

pub(super) async fn undo(cluster: &Cluster, report: &ImportReport) {
    let foretold = undo_import(cluster, report.id.unwrap(), UndoMode::Count, &|_| {}).await.unwrap();
    assert_eq!(undo_import(cluster, report.id.unwrap(), UndoMode::Apply, &|_| {}).await.unwrap(), foretold);
}

/// Imports three times and returns the fewest log entries added, because nodes occasionally write entries of their own.
async fn entries_written(folder: &ExportFolder, cluster: &Cluster, options: &ImportOptions) -> u64 {
    let mut fewest = u64::MAX;
    for _ in 0..3 {
        let before = log_index(cluster).await;
        assert!(folder.run(cluster, options).await.nothing_changed());
        fewest = fewest.min(log_index(cluster).await - before);
    }
    fewest
}

pub(super) async fn update_applies_source_changes_but_keeps_staff_edits(world: &ClinicFixture) {
    let (software, plain) = (world.client_of("centro"), source_options("noite"));
    let update = ImportOptions { is_update: true, ..plain.clone() };
    let patients = "Código;Nome;Data de Nascimento;Celular\n\
                    1;Dagoberto Ilhéus;15/03/1985;11 98888-0201\n\
                    2;Eulália Jatobá;01/01/1960;11 98888-0202\n\
                    3;Fausto Kairós;02/02/1962;11 98888-0203\n";
    let agenda = "Código;Data;Hora;Código do paciente;Profissional;Status\n\
                  a;03/05/2077;09:00;1;Dr. Noturno;Agendado\n\
                  b;03/05/2077;10:00;2;Dr. Noturno;Agendado\n\
                  c;03/05/2077;11:00;3;Dr. Noturno;Agendado\n\
                  d;04/05/2077;09:00;3;Dr. Noturno;Agendado\n\
                  e;05/05/2077;09:00;3;Dr. Noturno;Agendado\n";
    let notes = "Código;Código do paciente;Data;Evolução\nr;1;20/02/2024;Pressão 12x8\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients), ("agenda.csv", agenda), ("evolucao.csv", notes)]);
    assert!(folder.import(&software, &plain).await.is_clean());
    assert_eq!(entries_written(&folder, &software, &plain).await, 0);
    assert_eq!(entries_written(&folder, &software, &update).await, 1, "the source's sign of life");

    let (dagoberto, _) = find_patient(&software, "Dagoberto").await;
    let (eulalia, mut who) = find_patient(&software, "Eulália").await;
    let (fausto, _) = find_patient(&software, "Fausto").await;
    who.phones = vec!["11977770000".to_owned()];
    let with_number = std::mem::take(&mut who.document);
    let amend = v1::AmendPatientRequest {
        header: None,
        patient_id: eulalia.to_wire(),
        seen_version: 1,
        demographics: Some(who),
    };
    software.amend_patient(amend).await.unwrap();
    assert_eq!(
        demographics_of(&software, "Eulália").await.document,
        with_number,
        "a correction without a document keeps it"
    );
    let appointment_id = bookings(&software, fausto).await[1].id.clone();
    let arrive = v1::ChangeAppointmentStateRequest {
        appointment_id,
        seen_version: 1,
        state: Arrived.into(),
        ..Default::default()
    };
    software.change_appointment_state(arrive).await.unwrap();
    assert!(folder.import(&software, &update).await.nothing_changed(), "the source has nothing new to say");

    folder.replace("pacientes.csv", "15/03/1985", "13/05/1985");
    folder.replace("pacientes.csv", "0202", "0299");
    folder.replace("evolucao.csv", "12x8", "14x9");
    // Two bookings swap their times, one takes a time that a later line frees, and one is gone from the export.
    folder.write(
        "agenda.csv",
        "Código;Data;Hora;Código do paciente;Profissional;Status\n\
         f;03/05/2077;11:00;2;Dr. Noturno;Agendado\n\
         a;03/05/2077;10:00;1;Dr. Noturno;Agendado\n\
         b;03/05/2077;09:00;2;Dr. Noturno;Agendado\n\
         c;03/05/2077;11:00;3;Dr. Noturno;Cancelado\n\
         d;04/05/2077;09:00;3;Dr. Noturno;Cancelado\n",
    );
    assert_eq!(folder.import(&software, &plain).await.change_count(), 0, "without an update nothing is replaced");
    let report = folder.import(&software, &update).await;
    let updated = [report.patients, report.records, report.appointments].map(|tally| tally.updated);
    assert_eq!(
        (updated, report.appointments.new, issue_codes(&report)),
        ([1, 1, 3], 1, vec![9264, 9264, 9329]),
        "{report:#?}"
    );
    let day = |hour: u8| parse_time_ms(&format!("2077-05-03T{hour:02}:00:00-03:00"));
    let read_state = async || {
        let mut agenda = Vec::new();
        for patient in [dagoberto, eulalia, fausto] {
            agenda.push(
                bookings(&software, patient).await.iter().map(|one| (start_ms(one), one.state())).collect::<Vec<_>>(),
            );
        }
        (
            demographics_of(&software, "Dagoberto").await.birth_date,
            chart_documents(&software, dagoberto).await.concat().contains("14x9"),
            agenda,
        )
    };
    let of_fausto = |first| vec![(day(11), first), (day(9) + DAY, Arrived), (day(9) + 2 * DAY, Booked)];
    let updated = vec![vec![(day(10), Booked)], vec![(day(9), Booked), (day(11), Booked)], of_fausto(Cancelled)];
    assert_eq!(read_state().await, ("1985-05-13".to_owned(), true, updated.clone()));
    assert_eq!(demographics_of(&software, "Eulália").await.phones, ["11977770000"]);

    undo(&software, &report).await;
    let before = vec![vec![(day(9), Booked)], vec![(day(10), Booked)], of_fausto(Booked)];
    let (born, is_corrected, agenda) = read_state().await;
    assert_eq!((born.as_str(), is_corrected, agenda), ("1985-03-15", false, before));
    assert_eq!(tallies(&folder.import(&software, &update).await)[2..], tallies(&report)[2..]);
}

pub(super) async fn update_applies_a_bookings_extra_columns(world: &ClinicFixture) {
    let (software, plain) = (world.client_of("centro"), source_options("convenios"));
    let update = ImportOptions { is_update: true, ..plain.clone() };
    let agenda = "Código;Data;Hora;Código do paciente;Profissional;Convênio;Equipamento\n\
                  a;07/06/2077;09:00;1;Dr. Colunas;Unimed;Laser\n";
    let patients = "Código;Nome;Data de Nascimento\n1;Zoraide Lisboa;15/03/1985\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients), ("agenda.csv", agenda)]);
    assert!(folder.import(&software, &plain).await.is_clean());
    let appointment_id = bookings(&software, patient_id_of(&software, "Zoraide").await).await[0].id.clone();
    let get = v1::GetAppointmentRequest { read: None, appointment_id, content: true };
    let stored = async || {
        let document = software.get_appointment(get.clone()).await.unwrap().appointment.unwrap().document;
        ["Unimed", "Amil", "Laser", "Bisturi", "10:00"].map(|text| String::from_utf8_lossy(&document).contains(text))
    };

    folder.replace("agenda.csv", "Unimed;Laser", "Amil;Bisturi");
    assert_eq!(issue_codes(&folder.import(&software, &plain).await), [9074]);
    let report = folder.import(&software, &update).await;
    assert_eq!((report.appointments.updated, stored().await), (1, [false, true, false, true, false]));
    assert!(folder.import(&software, &update).await.nothing_changed());

    let reception = world.cluster.client("centro/reception/convenios", &["centro"]);
    undo(&reception, &report).await;
    assert_eq!(stored().await, [false, true, false, true, false], "reception reverts no hidden column");
    undo(&software, &report).await;
    assert_eq!(stored().await, [true, false, true, false, false]);

    folder.replace("agenda.csv", "09:00", "10:00");
    let manager = world.cluster.client("rede/manager/convenios", &["centro"]);
    assert_eq!(folder.import(&manager, &update).await.appointments.updated, 1);
    assert_eq!(stored().await, [false, true, false, true, true]);

    let poorer =
        "Código;Data;Hora;Código do paciente;Profissional;Equipamento\na;07/06/2077;10:00;1;Dr. Colunas;Bisturi\n";
    let renamed = ExportFolder::with(&[("pacientes.csv", patients), ("agendamentos (1).csv", poorer)]);
    folder.write("agenda.csv", poorer);
    for export in [&folder, &renamed] {
        let held = export.run(&software, &update).await;
        assert_eq!((held.change_count(), issue_codes(&held)), (0, vec![9342]), "{held:#?}");
        assert_eq!(held.issues[0].column.as_deref(), Some("Convênio"));
    }
    let answered = ImportOptions { trusts_export: true, ..update.clone() };
    assert_eq!(folder.import(&software, &answered).await.appointments.updated, 1);
    assert_eq!(stored().await, [false, false, false, true, true]);
    assert!(folder.import(&software, &update).await.is_clean());

    let appointment_id = get.appointment_id.clone();
    let seen_version = software.get_appointment(get.clone()).await.unwrap().appointment.unwrap().version;
    let amendment = Some(v1::amend_appointment_request::Amendment::Confirmed(true));
    software
        .amend_appointment(v1::AmendAppointmentRequest { header: None, appointment_id, seen_version, amendment })
        .await
        .unwrap();
    folder.replace("agenda.csv", "Equipamento", "Equipamento;Status");
    folder.replace("agenda.csv", "Bisturi", "Laser;Confirmado");
    assert_eq!(issue_codes(&folder.import(&software, &update).await), [9264], "the confirmation must stay the staff's");

    let rich = "Código;Data;Hora;Código do paciente;Profissional;Status;Serviço;Sala;Duração;CID\nb;07/06/2024;09:00;2;Dr. Colunas;Atendido;Laser;Sala Roxa;90;C49\n";
    let folder = ExportFolder::with(&[
        ("pacientes.csv", "Código;Nome;Nascimento;CID\n2;Zuleide Prata;02/02/1970;C49\n"),
        ("agenda.csv", rich),
    ]);
    let options = ImportOptions { is_update: true, ..source_options("colunas") };
    assert!(folder.import(&software, &options).await.is_clean());
    folder.write("pacientes.csv", "Código;Nome;Nascimento\n2;Zuleide Prata;02/02/1970\n");
    folder.write("agenda.csv", "Código;Data;Hora;Código do paciente;Profissional\nb;07/06/2024;09:00;2;Dr. Colunas\n");
    let report = folder.import(&software, &options).await;
    let lost = Vec::from_iter(report.issues.iter().filter_map(|issue| issue.column.as_deref()));
    assert_eq!((report.change_count(), lost), (0, vec!["CID", "Situação, Serviço, Sala, Duração, CID"]), "{report:#?}");

    folder.write("pacientes.csv", "Código;Nome;Nascimento;Celular\n2;Zuleide Prata;02/02/1970;11 98888-0707\n");
    folder.write("agenda.csv", rich.replace(";CID", "").replace(";C49", "").replace("09:00", "11:00"));
    assert_eq!(folder.import(&reception, &options).await.change_count(), 2);
    assert!(folder.import(&reception, &options).await.nothing_changed());
    let (zuleide, who) = find_patient(&software, "Zuleide").await;
    let get =
        v1::GetAppointmentRequest { appointment_id: bookings(&software, zuleide).await[0].id.clone(), ..get.clone() };
    for document in [who.document, software.get_appointment(get).await.unwrap().appointment.unwrap().document] {
        assert!(String::from_utf8_lossy(&document).contains("C49"), "reception deletes no clinical column");
    }
}

pub(super) async fn an_agenda_that_has_lost_its_ids_replaces_no_booking(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let options =
        ImportOptions { is_update: true, missing: MissingBookingPolicy::Cancel, ..source_options("sem-codigo") };
    let first = "Código;Data;Hora;Código do paciente;Profissional;Serviço;Status\n\
                 a;14/06/2077;09:00;1;Dr. Numerado;Peeling;Cancelado\n";
    let patients = "Código;Nome;Nascimento\n1;Zenaide Bulhões;04/04/1974\n";
    let folder = ExportFolder::with(&[
        ("pacientes.csv", patients),
        ("agenda.csv", &format!("{first}b;15/06/2077;09:00;1;Dr. Numerado;Laser;Confirmado\n")),
    ]);
    assert!(folder.import(&software, &options).await.is_clean());
    let appointment_id = bookings(&software, patient_id_of(&software, "Zenaide").await).await.pop().unwrap().id;

    for (title, id) in [("", ""), ("Código;", ";")] {
        let rows = [14, 15].map(|day| format!("{id}{day}/06/2077;09:00;1;Dr. Numerado\n")).concat();
        folder.write("agenda.csv", format!("{title}Data;Hora;Código do paciente;Profissional\n{rows}"));
        let held = folder.import(&software, &options).await;
        assert_eq!((held.change_count(), issue_codes(&held)), (0, vec![9342, 9342]), "{held:#?}");
    }
    let other_table = ExportFolder::with(&[("pacientes.csv", patients)]);
    assert!(other_table.import(&software, &ImportOptions { trusts_export: true, ..options.clone() }).await.is_clean());
    let source = v1::GetSourceRequest { name: "sem-codigo".to_owned(), ..Default::default() };
    let shortfall = software.get_source(source).await.unwrap().shortfall.unwrap_or_default();
    assert_eq!(shortfall.problems, 2, "trust in one table says nothing about another");

    let stored = async |appointment_id| {
        let get = v1::GetAppointmentRequest { read: None, appointment_id, content: true };
        let booking = software.get_appointment(get).await.unwrap().appointment.unwrap();
        (booking.state(), booking.service)
    };
    folder.write("agenda.csv", format!("{first}c;16/06/2077;09:00;1;Dr. Numerado;Botox;Agendado\n"));
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(stored(appointment_id).await, (Cancelled, "Laser".to_owned()), "it has vanished");

    let appointment_id = bookings(&software, patient_id_of(&software, "Zenaide").await).await.pop().unwrap().id;
    folder.write("pacientes.csv", format!("{patients}2;Zacarias Tupinambá;05/05/1975\n"));
    folder.replace("agenda.csv", "1;Dr. Numerado;Botox", "2;Dr. Numerado;Luz");
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(stored(appointment_id).await, (Cancelled, "Botox".to_owned()), "another patient has it");
}

pub(super) async fn a_withdrawn_consent_is_revoked_and_no_undo_brings_it_back(world: &ClinicFixture) {
    let (software, plain) = (world.client_of("centro"), source_options("termos"));
    let update = ImportOptions { is_update: true, ..plain.clone() };
    let export = r#"{"resourceType":"Patient","id":"1","name":[{"text":"Genoveva Lacerda"}],"birthDate":"1955-05-05"}
{"resourceType":"Consent","id":"1","status":"active","patient":{"reference":"Patient/1"},"dateTime":"2024-01-01","category":[{"coding":[{"code":"clinical-images"}]}]}
{"resourceType":"Observation","id":"1","subject":{"reference":"Patient/1"}}
{"resourceType":"AllergyIntolerance","id":"1","patient":{"reference":"Patient/1"}}
"#;
    let folder = ExportFolder::with(&[("export.ndjson", export)]);
    let report = folder.import(&software, &plain).await;
    assert!(report.is_clean() && report.records.new == 3, "ids count within their kind: {report:#?}");
    let (genoveva, _) = find_patient(&software, "Genoveva").await;
    let revoked = async || {
        let request = v1::ListConsentsRequest { patient_id: genoveva.to_wire(), ..Default::default() };
        software
            .list_consents(request)
            .await
            .unwrap()
            .consents
            .iter()
            .map(|consent| consent.revoked)
            .collect::<Vec<_>>()
    };
    folder.replace("export.ndjson", "\"active\"", "\"inactive\"");
    assert_eq!((issue_codes(&folder.import(&software, &plain).await), revoked().await), (vec![9265], vec![false]));
    let report = folder.import(&software, &update).await;
    assert_eq!((report.consents.updated, revoked().await), (1, vec![true]));
    assert!(folder.import(&software, &update).await.nothing_changed());
    undo(&software, &report).await;
    folder.replace("export.ndjson", "\"inactive\"", "\"active\"");
    folder.import(&software, &update).await;
    assert_eq!(revoked().await, [true]);

    // A later refusal under an id of its own ends an earlier consent too.
    let consent = |id: &str, rest: &str| {
        let purpose = r#""category":[{"coding":[{"code":"clinical-images"}]}]"#;
        format!(
            r#"{{"resourceType":"Consent","id":"{id}","status":"active","patient":{{"reference":"Patient/1"}},{purpose},{rest}}}"#
        )
    };
    folder.write("sim.json", consent("2", r#""dateTime":"2025-01-01""#));
    assert_eq!(folder.import(&software, &update).await.consents.new, 1);
    folder.write("nao.json", consent("3", r#""dateTime":"2025-06-01","provision":{"type":"deny"}"#));
    assert_eq!(issue_codes(&folder.import(&software, &plain).await), [9265]);
    folder.import(&software, &update).await;
    assert_eq!(revoked().await, [true, true]);

    // An extract from another cluster includes its revocation, so the old text cannot revive the consent.
    let terms = r#""provision":{"period":{"start":"2025-07-01","end":"2025-08-01"},"purpose":[{"system":"urn:plantao:consent-purpose","code":"research"}]}"#;
    folder.write("extrato.json", consent("4", terms).replace("active", "inactive"));
    assert_eq!((folder.import(&software, &update).await.consents.new, revoked().await), (1, vec![true; 3]));
    folder.write("extrato.json", consent("4", terms));
    assert!(issue_codes(&folder.import(&software, &update).await).contains(&9275));
    assert_eq!(revoked().await, [true; 3]);

    // A consent that an import had only replaced there leaves its id free, so the source's label still maps to the successor.
    let id = Id::random().unwrap().to_string();
    folder.write("extrato.json", consent(&id, terms).replace("active", "inactive"));
    folder.write("index.ndjson", r#"{"path":"","patient":"","kind":"","version":1,"bytes":0}"#);
    folder.write("patients.ndjson", export.lines().next().unwrap());
    let mark = r#""source":"termos","brought":[],"by_content":false,"is_superseded":true"#;
    folder.write("carried.ndjson", format!(r#"{{"line":"gone","kind":"consent","id":"{id}",{mark}}}"#));
    assert_eq!((folder.import(&software, &update).await.consents.new, revoked().await.len()), (0, 3));
}

pub(super) async fn the_wrong_file_is_undone_and_the_right_one_starts_afresh(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("engano"));
    let export = |name: &str, allergy: &str| {
        let patients = format!("Código;Nome;CPF;Alergias\n1;{name};{};{allergy}\n", cpf_with_check_digits(700_000_301));
        let agenda = "Código;Data;Hora;Código do paciente;Profissional\n1;07/06/2077;09:00;1;Dr. Engano\n";
        ExportFolder::with(&[("pacientes.csv", &patients), ("agenda.csv", agenda)])
    };
    let wrong = export("Hermínia Macedo", "penicilina").import(&software, &options).await;
    undo(&software, &wrong).await;
    assert_eq!(patients_named(&software, "Hermínia").await, []);

    let right = export("Isidoro Nogueira", "látex");
    let report = right.import(&software, &options).await;
    assert_eq!((report.is_clean(), report.patients.new, report.records.new, report.appointments.new), (true, 1, 1, 1));
    let (isidoro, _) = find_patient(&software, "Isidoro").await;
    let [allergy] = chart_documents(&software, isidoro).await.try_into().unwrap();
    assert!(allergy.contains("látex") && bookings(&software, isidoro).await.len() == 1);
    assert!(right.import(&software, &options).await.nothing_changed());
}

pub(super) async fn equal_record_ids_of_two_tables_do_not_collide(world: &ClinicFixture) {
    let (software, update) =
        (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("tabelas") });
    let notes = |title: &str, patient: u8| {
        format!(
            "Código;Código do paciente;Data;Evolução\n1;{patient};20/02/2024;{title} um\n2;1;21/02/2024;{title} dois\n"
        )
    };
    let patients = "Código;Nome;Data de Nascimento\n1;Nilo Trindade;01/01/1941\n2;Olga Uchoa;02/02/1942\n";
    let all =
        ExportFolder::with(&[("p.csv", patients), ("a.csv", &notes("Anamnese", 1)), ("e.csv", &notes("Retorno", 2))]);
    let report = all.import(&software, &update).await;
    assert!(report.is_clean() && report.records.new == 4, "{report:#?}");
    let partial = ExportFolder::with(&[("p.csv", patients), ("e.csv", &notes("Retorno", 2))]);
    for night in [&partial, &all] {
        assert!(night.import(&software, &update).await.nothing_changed());
    }
    assert_eq!(chart_documents(&software, patient_id_of(&software, "Nilo Trindade").await).await.len(), 3);

    // Yesterday's agenda file beside today's does not count as a second table.
    for (name, hour) in [("ontem.csv", 9), ("hoje.csv", 10)] {
        all.write(
            name,
            format!("Código;Data;Hora;Código do paciente;Profissional\n1;05/07/2077;{hour}:00;1;Dr. Noturno\n"),
        );
    }
    let report = all.import(&software, &update).await;
    assert_eq!((report.appointments.new, issue_codes(&report)), (1, vec![9210]));
}

pub(super) async fn next_years_table_takes_no_record_out_of_a_chart(world: &ClinicFixture) {
    let (software, update) = (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("anos") });
    let export = |row: &str| {
        let notes = format!("Código;Código do paciente;Data;Evolução\n{row}\n");
        ExportFolder::with(&[("p.csv", "Código;Nome;Nascimento\n1;Tarsila Xavante;01/02/1949\n"), ("e.csv", &notes)])
    };
    export("1;1;10/01/2025;Melanoma").import(&software, &update).await;
    let report = export("1;1;20/11/2026;Dieta").import(&software, &update).await;
    assert_eq!((report.change_count(), issue_codes(&report)), (0, vec![9287]));
    let report = export("1;1;11/01/2025;Melanoma").import(&software, &update).await;
    assert_eq!((report.records.updated, issue_codes(&report)), (1, vec![]), "only the date was corrected");
    let [note] =
        chart_documents(&software, patient_id_of(&software, "Tarsila Xavante").await).await.try_into().unwrap();
    assert!(note.contains("Melanoma") && note.contains("2025-01-11"), "{note}");
    for (text, listed) in [("Melanoma in situ", vec![]), ("Dieta", vec![9289])] {
        let report = export(&format!("1;1;11/01/2025;{text}")).import(&software, &update).await;
        assert_eq!(
            (report.records.updated, Vec::from_iter(report.set_aside.iter().filter_map(|it| it.code))),
            (1, listed)
        );
    }

    let titles = ExportFolder::with(&[("p.csv", "Código;Nome;Nascimento\n")]);
    assert_eq!(issue_codes(&titles.import(&software, &update).await), [Fault::Empty.number()]);
}

pub(super) async fn equal_professional_ids_of_two_sources_do_not_collide(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let mut practitioners = Vec::new();
    for (source, name, doctor) in [("um", "Paulo Ximenes", "Dra. Elisa"), ("dois", "Pietra Yamada", "Dr. Fábio")] {
        let booking = |id: u8| {
            format!(
                r#"{{"resourceType":"Appointment","id":"{id}","start":"2077-08-0{id}T09:00:00-03:00","participant":[{{"actor":{{"reference":"Patient/1"}}}},{{"actor":{{"reference":"Practitioner/1"}}}}]}}"#
            )
        };
        let people = format!(
            r#"{{"resourceType":"Patient","id":"1","name":[{{"text":"{name}"}}]}}
{{"resourceType":"Practitioner","id":"1","name":[{{"text":"{doctor}"}}]}}"#
        );
        let update = ImportOptions { is_update: true, ..source_options(source) };
        let first = ExportFolder::with(&[("p.ndjson", &people), ("a.json", &booking(1))]);
        assert_eq!(first.import(&software, &update).await.practitioners.new, 1);
        assert!(first.import(&software, &update).await.nothing_changed());
        let renamed = ExportFolder::with(&[("p.ndjson", &people.replace(doctor, &format!("{doctor} Lima")))]);
        assert_eq!(renamed.import(&software, &update).await.practitioners.updated, 1, "{source}");
        let partial = ImportOptions { missing: MissingBookingPolicy::Keep, ..update };
        assert!(ExportFolder::with(&[("a.json", &booking(2))]).import(&software, &partial).await.is_clean());
        let booked = bookings(&software, patient_id_of(&software, name).await).await;
        practitioners.extend(booked.into_iter().map(|one| one.slot.unwrap().practitioner_id));
    }
    assert!(
        practitioners[0] == practitioners[1]
            && practitioners[1] != practitioners[2]
            && practitioners[2] == practitioners[3],
        "{practitioners:?}"
    );
}

pub(super) async fn truncated_export_removes_nothing(world: &ClinicFixture) {
    let (software, update) =
        (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("cortado") });
    let patients = "Código;Data de Nascimento;Nome\n1;01/01/1951;Mirna Vasques de Oliveira\n";
    let notes = "Código;Código do paciente;Data;Evolução\n1;1;20/02/2024;Prednisona 100 mg. Não usar AAS.\n";
    let folder = ExportFolder::with(&[("p.csv", patients), ("e.csv", notes)]);
    folder.import(&software, &update).await;
    folder.replace("p.csv", " Oliveira\n", "");
    folder.replace("e.csv", " mg. Não usar AAS.\n", "");
    assert_eq!(issue_codes(&folder.import(&software, &update).await), [9072, 9333]);
    let report = folder.import(&software, &ImportOptions { trusts_export: true, ..update.clone() }).await;
    assert_eq!((report.change_count(), issue_codes(&report)), (0, vec![9203, 9203]));
    // If the files have no final newline, a corrected file needs none either.
    folder.write("p.csv", patients.replace("Oliveira\n", "Oliveira Abreu"));
    folder.write("e.csv", notes.replace("100", "10").replace("AAS.\n", "dipirona."));
    assert_eq!(folder.import(&software, &update).await.change_count(), 2);
}
