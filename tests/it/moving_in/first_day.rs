//! The first import: untidy values, an ordinary agenda, and old photographs.

use super::*;
use plantao_client::services::LINEARIZABLE;
use plantao_import::{ImportError, IssueKind};
use plantao_import_read::Export;
use plantao_synthetic::cpf_with_check_digits;
use plantao_test_harness::clinic::gallery::sample_png;
use v1::AppointmentState::{Booked, Cancelled, Closed, NoShow};

pub(super) async fn reception_spreadsheets_import_as_the_dry_run_predicted(world: &ClinicFixture) {
    let (software, mother) = (world.client_of("centro"), cpf_with_check_digits(700_000_101));
    let patients = format!(
        "Código;Nome;CPF;Data de Nascimento;Celular;Time do coração\n\
         1;Odete Quaresma;{mother};15/03/1985;(11) 98888-0101 (recado);Vasco\n\
         2;Téo Quaresma;{mother};04/05/2019;;\n\
         3;Ulisses Varanda;000.000.000-00;31/02/1990;333-0244;\n\
         4;Ulisses Varanda;;;;\n"
    );
    let agenda = "Data;Hora;Código do paciente;Profissional;Status\n\
                  02/02/2024;09:00;1;Dra. Zuleica Pontes;Atendido\n\
                  03/02/2024;09:00;1;Dra. Zuleica Pontes;Cancelado\n\
                  03/02/2024;09:00;2;Zuleica Pontes;Faltou\n\
                  12/01/2077;09:00;1;Dra. Zuleica Pontes;Agendado\n\
                  12/01/2077;10:00;9;Dra. Zuleica Pontes;Agendado\n";
    let notes = "Paciente;Data;Evolução\nTéo Quaresma;20/02/2024;\"Febre,\nsem tosse\"\nUlisses Varanda;20/02/2024;De qual dos dois?\n";
    let dump = "-- MySQL dump 10.13\nCREATE TABLE `pacientes` (`id` int);\n";
    let folder = ExportFolder::with(&[("a.csv", &patients), ("b.txt", agenda), ("c.csv", notes), ("backup.sql", dump)]);
    let options = source_options("balcao");
    let foretold = folder.run(&software, &ImportOptions { is_dry_run: true, ..options.clone() }).await;
    assert_eq!(
        (foretold.patients.new, foretold.duplicate_count, patients_named(&software, "Quaresma").await.len()),
        (4, 1, 0)
    );

    let report = folder.import(&software, &options).await;
    let new = [report.patients, report.practitioners, report.locations, report.appointments, report.records]
        .map(|tally| tally.new);
    assert_eq!((new, issue_codes(&report)), ([4, 1, 1, 4, 1], vec![9213, 9243, 9260]), "{report:#?}");
    assert_eq!(report.issues[0].what, IssueKind::Unread);
    let mut set_aside: Vec<_> = report.set_aside.iter().map(|issue| (issue.line, issue.code.unwrap())).collect();
    set_aside.sort_unstable();
    assert_eq!(set_aside, [(2, 9224), (3, 9224), (4, 9220), (4, 9221), (4, 9222)]);
    assert!(!serde_json::to_string(&report).unwrap().contains("Quaresma"));

    let (odete, who) = find_patient(&software, "Odete Quaresma").await;
    assert_eq!(
        (who.cpf.as_str(), who.birth_date.as_str(), &who.phones),
        ("", "1985-03-15", &vec!["11988880101".to_owned()])
    );
    assert!(String::from_utf8_lossy(&who.document).contains("Vasco"), "a column without a meaning is kept");
    let states = |all: Vec<v1::Appointment>| all.iter().map(v1::Appointment::state).collect::<Vec<_>>();
    assert_eq!(states(bookings(&software, odete).await), [Closed, Cancelled, Booked]);
    let (teo, _) = find_patient(&software, "Téo Quaresma").await;
    assert_eq!(states(bookings(&software, teo).await), [NoShow]);
    assert!(chart_documents(&software, teo).await.concat().contains("Febre"));
    assert_eq!(folder.import(&software, &options).await.change_count(), 0);
}

pub(super) async fn only_overlaps_within_one_source_become_encaixes_and_only_with_the_right(world: &ClinicFixture) {
    let (software, manager) = (world.client_of("centro"), world.cluster.client("centro/manager/gerencia", &["centro"]));
    let staffs = world.centro.slot(0, parse_time_ms("2077-03-01T11:00:00-03:00"), 30);
    software.book(plantao_test_harness::clinic::world::book_request(world.patients[0], staffs)).await.unwrap();
    let agenda = "Data;Início;Fim;Paciente;Profissional\n\
                  01/03/2077;09:00;09:30;Wanda Xavier;Profissional 0\n\
                  01/03/2077;09:15;09:45;Yuri Zanetti;Profissional 0\n\
                  01/03/2077;11:15;11:45;Yuri Zanetti;Profissional 0\n\
                  01/03/2077;09:10;09:20;Wanda Xavier;Profissional 1\n";
    let (folder, options) =
        (ExportFolder::with(&[("agenda.csv", agenda)]), ImportOptions { source: None, ..source_options("") });
    let report = folder.import(&software, &options).await;
    assert_eq!(
        (report.appointments.new, report.patients_from_agenda, issue_codes(&report)),
        (1, 2, vec![9263, 9277, 9278])
    );

    let options = ImportOptions { allows_encaixes: true, ..options };
    let denied = Importer::new(&software).with_options(options.clone()).run(folder.directory.path(), &|_| {}).await;
    assert!(matches!(denied, Err(ImportError::NoRightToEncaixe)), "{denied:?}");
    let report = folder.import(&manager, &options).await;
    assert_eq!((report.appointments.new, report.encaixes, issue_codes(&report)), (1, 1, vec![9277, 9278]));
    let (yuri, _) = find_patient(&software, "Yuri Zanetti").await;
    assert_eq!(bookings(&software, yuri).await.iter().map(|booking| booking.encaixe).collect::<Vec<_>>(), [true]);

    // Another file without a name is another source.
    let other = "Data;Hora;Paciente;Profissional\n01/03/2077;09:00;Xênia Abreu;Profissional 0\n";
    assert_eq!(issue_codes(&ExportFolder::with(&[("outra.csv", other)]).import(&manager, &options).await), [9278]);
    let notes = "Nome;Data de Nascimento;Alergias\nXerxes Abreu;01/01/1950;dipirona\n";
    let report = ExportFolder::with(&[("alergias.csv", notes)]).import(&manager, &options).await;
    assert_eq!((report.patients.new, issue_codes(&report)), (1, vec![9268]), "a manager writes into no chart");
}

pub(super) async fn imported_times_use_the_units_time_zone(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let zone = Some(v1::UnitZone { unit_id: world.jardins.unit.to_wire(), name: "America/Manaus".to_owned() });
    software.set_unit_zone(v1::SetUnitZoneRequest { header: None, zone }).await.unwrap();
    let agenda = "Data;Hora;Paciente;Profissional;Unidade\n01/04/2077;08:00;Iracema Tapajós;Profissional 0;Jardins\n";
    assert!(ExportFolder::with(&[("agenda.csv", agenda)]).import(&software, &source_options("norte")).await.is_clean());
    let [booking] = bookings(&software, patient_id_of(&software, "Iracema Tapajós").await).await.try_into().unwrap();
    assert_eq!(start_ms(&booking), parse_time_ms("2077-04-01T08:00:00-04:00"));
    assert_eq!(booking.slot.unwrap().practitioner_id, world.jardins.practitioners[0].to_wire());

    let mistyped = ImportOptions { unit: Some("cntro".to_owned()), ..ImportOptions::default() };
    let refused = Importer::new(&software)
        .with_options(mistyped)
        .run(ExportFolder::with(&[("a.csv", agenda)]).directory.path(), &|_| {})
        .await;
    assert!(
        matches!(&refused, Err(ImportError::UnknownUnit { known }) if known == &["centro", "jardins"]),
        "{refused:?}"
    );
}

pub(super) async fn old_photographs_are_imported_unless_the_patient_objected(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("fotos"));
    let patients = "Código;Nome;Data de Nascimento\n101;Berenice Falcão;01/02/1970\n102;Clotilde Gouveia;02/03/1971\n";
    let refusal = r#"{"resourceType":"Consent","id":"c","status":"active","patient":{"reference":"Patient/102"},
        "dateTime":"2024-01-01","provision":{"type":"deny","purpose":[{"code":"HMARKT"}]}}"#;
    let report =
        ExportFolder::with(&[("pacientes.csv", patients), ("recusa.json", refusal)]).import(&software, &options).await;
    assert_eq!(issue_codes(&report), [9075]);

    // The photographs come on another day, without the refusal.
    let folder = ExportFolder::with(&[]);
    folder.write("Berenice Falcão/antes.png", sample_png(40));
    folder.write("Berenice Falcão/cópia/antes.png", sample_png(40));
    folder.write("Berenice Falcão/laudo.pdf", b"%PDF-1.4\n%%EOF\n");
    folder.write("102 - Clotilde Gouveia/antes.png", sample_png(41));
    folder.write("102 - Berenice Falcão/de quem.png", sample_png(42));
    let report = folder.import(&software, &options).await;
    let counts = (report.images.new, report.images_without_consent, report.documents.new);
    assert_eq!((counts, issue_codes(&report)), ((1, 1, 1), vec![9261, 9266]), "{report:#?}");
    for (name, count) in [("Berenice Falcão", 1), ("Clotilde Gouveia", 0)] {
        let request =
            v1::ListImagesRequest { patient_id: patient_id_of(&software, name).await.to_wire(), ..Default::default() };
        let images = software.list_images(request).await.unwrap().images;
        assert!(images.len() == count && images.iter().all(|image| image.consent_id.is_empty()), "{images:?}");
    }
    assert_eq!(folder.import(&software, &options).await.change_count(), 0);

    let export = Export::open(&[folder.directory.path().to_owned()], Default::default(), &|_| {}).unwrap();
    let importer = Importer::new(&software).with_options(options);
    let [_, files] = importer.read_back(export.into(), LINEARIZABLE, &|_| {}).await.unwrap();
    assert!(files.all_identical(), "a photograph that stayed out is not missing: {files:#?}");
}
