//! A doubtful item waits for a person, and until then every chart that it may belong to shows a warning.

use super::*;
use plantao_client::services::LINEARIZABLE;
use plantao_import::MissingBookingPolicy;
use plantao_import_read::{Corrections, Export};
use plantao_test_harness::wait::until;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use v1::GapKind::{AwaitsClinician, HeldImport};
use v1::HeldVerdict::{Approved, Dismissed};

const CLINICIAN: &str = "centro/clinician/eduardo";
const MANAGER: &str = "rede/manager/renata";
const ONE_DAY: Duration = Duration::from_hours(24);

impl ExportFolder {
    async fn import_corrected(&self, cluster: &Cluster, options: &ImportOptions, corrections: &str) -> ImportReport {
        let reading = plantao_import_read::ExportOptions {
            corrections: Corrections::parse(corrections).unwrap(),
            ..Default::default()
        };
        let export = Export::open(&[self.directory.path().to_owned()], reading, &|_| {}).unwrap();
        Importer::new(cluster).with_options(options.clone()).run_export(Arc::new(export), &|_| {}).await.unwrap()
    }

    fn backdate_file(&self, name: &str, days: u32) {
        let file = fs::File::options().write(true).open(self.directory.path().join(name)).unwrap();
        file.set_modified(SystemTime::now() - ONE_DAY * days).unwrap();
    }
}

async fn open_chart(cluster: &Cluster, name: &str) -> v1::OpenChartResponse {
    let patient_id = patient_id_of(cluster, name).await.to_wire();
    cluster
        .open_chart(v1::OpenChartRequest { read: Some(LINEARIZABLE), patient_id, ..Default::default() })
        .await
        .unwrap()
}

/// Returns the number of a chart's records, and its gap warnings. The list of records must give the same warnings.
async fn records_and_gaps(cluster: &Cluster, name: &str) -> (usize, Vec<v1::GapKind>) {
    let (chart, patient_id) = (open_chart(cluster, name).await, patient_id_of(cluster, name).await.to_wire());
    let list = cluster.list_records(v1::ListRecordsRequest { patient_id, ..Default::default() }).await.unwrap();
    assert_eq!(list.gaps, chart.gaps);
    (chart.records.len(), chart.gaps.iter().map(v1::Gap::kind).collect())
}

async fn settle_held(cluster: &Cluster, verdict: v1::HeldVerdict, items: Vec<v1::HeldItem>) -> bool {
    cluster.settle_held(v1::SettleHeldRequest { verdict: verdict.into(), items }).await.is_ok()
}

pub(super) async fn a_possible_allergy_warns_in_its_chart_until_the_source_is_explained(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("formulario"));
    let form = "Código;Nome;Nascimento;Tem alergia a algum remédio?\n\
                1;Anísia Bulhões;01/02/1971;Dipirona\n2;Basílio Bulhões;03/04/1969;Não\n";
    let folder = ExportFolder::with(&[("respostas 1.csv", form)]);
    assert_eq!(issue_codes(&folder.import(&software, &options).await), [9320]);
    assert_eq!(
        [records_and_gaps(&software, "Anísia").await, records_and_gaps(&software, "Basílio").await],
        [(0, vec![HeldImport]), (0, vec![])]
    );
    let held = open_chart(&software, "Anísia").await.held;
    assert!(String::from_utf8_lossy(&held[0].record.as_ref().unwrap().document).contains("Dipirona"));

    let answer = "colunas = { \"Tem alergia a algum remédio?\" = \"alergias\" }";
    assert!(folder.import_corrected(&software, &options, answer).await.is_clean());
    assert_eq!(records_and_gaps(&software, "Anísia").await, (1, vec![]));
    let next = ExportFolder::with(&[("respostas 2.csv", &format!("{form}3;Cândida Bulhões;05/06/1999;Iodo\n"))]);
    assert!(next.import(&software, &options).await.is_clean(), "the question is asked once");
    assert_eq!(records_and_gaps(&software, "Cândida").await, (1, vec![]));
}

pub(super) async fn allergy_table_raises_one_question_until_its_column_is_mapped(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("tabela"));
    let allergies =
        "Código do paciente;Data;Descrição;Reação\n1;01/02/2020;Dipirona;Urticária\n1;02/02/2020;Látex;Edema\n";
    let folder = ExportFolder::with(&[
        ("pacientes.csv", "Código;Nome;Nascimento\n1;Saturnino Bessa;01/02/1960\n"),
        ("alergias.csv", allergies),
    ]);
    for answer in ["", "colunas = { \"Reação\" = \"guardar\" }"] {
        assert_eq!(folder.import_corrected(&software, &options, answer).await.issue_count, 1);
        assert_eq!(open_chart(&software, "Saturnino").await.held.len(), 2);
    }
    assert!(
        folder.import_corrected(&software, &options, "colunas = { \"Descrição\" = \"alergias\" }").await.is_clean()
    );
    let (_, gaps) = records_and_gaps(&software, "Saturnino").await;
    assert_eq!(gaps, []);
}

pub(super) async fn new_questions_are_deferred_for_a_source_from_the_last_release(world: &ClinicFixture) {
    let (software, options, name) = (world.client_of("centro"), source_options("antiga"), "antiga".to_owned());
    let notes = v1::NoteSourceRequest { name: name.clone(), notes: "{\"tables\":{}}".into(), ..Default::default() };
    software.note_source(notes).await.unwrap();
    let folder =
        ExportFolder::with(&[("pacientes.csv", "Código;Nome;Nascimento;Xpto\n1;Hildegarda Bessa;01/02/1960;✓\n")]);
    let asked = v1::GetSourceRequest { read: Some(LINEARIZABLE), name, ..Default::default() };
    for _night in 0..2 {
        assert!(folder.import(&software, &options).await.is_clean());
        assert_eq!(
            software.get_source(asked.clone()).await.unwrap().open_titles,
            [plantao_proto::imports::OPEN_QUESTIONS]
        );
    }
    assert!(folder.import_corrected(&software, &options, "colunas = { Xpto = \"guardar\" }").await.is_clean());
    assert!(software.get_source(asked).await.unwrap().open_titles.is_empty());
    folder.replace("pacientes.csv", "Xpto", "Outra");
    assert!(issue_codes(&folder.import(&software, &options).await).contains(&9338));
}

pub(super) async fn remapped_allergy_column_is_reported_while_its_records_remain(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("vivos") });
    let folder =
        ExportFolder::with(&[("pacientes.csv", "Código;Nome;Nascimento;Vivo\n1;Oswaldina Prates;01/02/1941;✓\n")]);
    assert!(folder.import_corrected(&software, &options, "colunas = { Vivo = \"alergias\" }").await.is_clean());
    for _night in 0..2 {
        assert_eq!(
            issue_codes(&folder.import_corrected(&software, &options, "colunas = { Vivo = \"guardar\" }").await),
            [9341]
        );
    }
    assert!(folder.import(&software, &ImportOptions { trusts_export: true, ..options.clone() }).await.is_clean());
    assert!(folder.import(&software, &options).await.is_clean());

    // Following that message's advice withdraws a column's meaning, for both allergies and deaths.
    for (meaning, name) in [("alergias", "Leocádia"), ("obito", "Asdrúbal")] {
        let options = ImportOptions { is_update: true, ..source_options(&format!("vivos-{meaning}")) };
        let folder = ExportFolder::with(&[(
            "pacientes.csv",
            &format!("Código;Nome;Nascimento;Zq\n1;{name} Tavora;05/02/1942;✓\n"),
        )]);
        let wrong = folder.import_corrected(&software, &options, &format!("colunas = {{ Zq = '{meaning}' }}")).await;
        let corrected = folder.import_corrected(&software, &options, "colunas = { Zq = 'guardar' }").await;
        assert_eq!(issue_codes(&corrected), [9341]);
        for report in [corrected, wrong] {
            nightly::undo(&software, &report).await;
        }
        assert!(folder.import(&software, &options).await.is_clean());
        assert_eq!(records_and_gaps(&software, name).await, (0, vec![]));
        assert_eq!(plantao_client::patients::death_date(&demographics_of(&software, name).await), None);
    }
}

pub(super) async fn chart_warns_of_an_undone_allergy_until_the_corrected_import(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("desfeita"));
    let patients = "Código;Nome;Nascimento;Alergias\n1;Teodolinda Quaresmeira;07/03/1943;penicilina\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients)]);
    let wrong = folder.import(&software, &options).await;
    let patient = patient_id_of(&software, "Teodolinda").await;
    let note = world.record_request(plantao_test_harness::clinic::world::random_id(), patient);
    software.add_record(note).await.unwrap();

    // The chart's count includes the withdrawn allergy.
    nightly::undo(&software, &wrong).await;
    assert_eq!(records_and_gaps(&software, "Teodolinda").await, (2, vec![v1::GapKind::UndoneAllergy]));

    assert_eq!(folder.import(&software, &options).await.records.new, 1);
    assert_eq!(records_and_gaps(&software, "Teodolinda").await, (3, vec![]));
    let documents = chart_documents(&software, patient).await;
    assert_eq!(documents.iter().filter(|document| document.contains("penicilina")).count(), 1);
}

pub(super) async fn undo_withdraws_the_records_that_a_clinician_included(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("incluida"));
    let [manager, clinician] = [MANAGER, CLINICIAN].map(|who| world.cluster.client(who, &["centro"]));
    let patients = "Código;Nome;Nascimento;Alergias\n1;Olegária Pimenteira;01/02/1970;penicilina\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients)]);
    let wrong = folder.import(&manager, &options).await;
    assert!(settle_held(&clinician, Approved, open_chart(&software, "Olegária").await.held).await);
    let patient = patient_id_of(&software, "Olegária").await;
    let note = world.record_request(plantao_test_harness::clinic::world::random_id(), patient);
    software.add_record(note).await.unwrap();

    nightly::undo(&software, &wrong).await;
    assert_eq!(records_and_gaps(&software, "Olegária").await, (2, vec![v1::GapKind::UndoneAllergy]));

    assert_eq!(folder.import(&manager, &options).await.awaiting_clinician, 1);
    assert!(settle_held(&clinician, Approved, open_chart(&software, "Olegária").await.held).await);
    assert_eq!(records_and_gaps(&software, "Olegária").await, (3, vec![]));
}

pub(super) async fn recorded_death_survives_an_export_that_lacks_it(world: &ClinicFixture) {
    let (software, options) =
        (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("obitos") });
    for day in ["03/04/2025", ""] {
        let folder = ExportFolder::with(&[(
            "pacientes.csv",
            &format!("Código;Nome;Nascimento;Xpto\n1;Nicanor Prates;01/02/1931;{day}\n"),
        )]);
        assert!(folder.import_corrected(&software, &options, "colunas = { Xpto = \"obito\" }").await.is_clean());
        let patient_id = patient_id_of(&software, "Nicanor").await.to_wire();
        let found =
            software.get_patient(v1::GetPatientRequest { read: Some(LINEARIZABLE), patient_id, version: 0 }).await;
        let who = found.unwrap().patient.unwrap().demographics.unwrap();
        assert_eq!(plantao_client::patients::death_date(&who).unwrap(), "2025-04-03");
    }
}

pub(super) async fn note_stored_in_its_legacy_form_is_not_rewritten(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("aspas") });
    let patients = "Código;Nome;Nascimento\n1;Leocádia Valadares;01/02/1950\n";
    let notes =
        |text: &str| format!("Código;Código do paciente;Data;Evolução\nn;1;20/02/2024;{text}\n;1;21/02/2024;{text}\n");
    // The plain text is the first reading of the RTF.
    let folder = ExportFolder::with(&[("pacientes.csv", patients), ("evolucoes.csv", &notes("Andou 5"))]);
    assert!(folder.import(&software, &options).await.is_clean());
    let rtf = r"{\rtf1 Andou 5\rquote}";
    let later = format!("{};1;22/02/2024;{rtf}\n", notes(rtf));
    let folder = ExportFolder::with(&[("pacientes.csv", patients), ("evolucoes.csv", &later)]);
    for counts in [(1, 2), (0, 3)] {
        let report = folder.import(&software, &options).await;
        assert!(report.is_clean() && report.stored_in_doubt.is_empty(), "{report:?}");
        assert_eq!((report.records.new, report.records.unchanged), counts);
    }
    let foretold = folder.run(&software, &ImportOptions { is_dry_run: true, ..options.clone() }).await;
    assert_eq!(foretold.stored_in_doubt.iter().map(|item| item.line).collect::<Vec<_>>(), [2, 3]);
}

pub(super) async fn a_note_in_doubt_warns_in_each_chart_that_it_may_belong_to(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("marias"));
    let patients = "Código;Nome;Nascimento\n1042;Marieta Aparecida Queluz;01/02/1950\n\
                    1024;Marieta Helena Ourives;03/04/1960\n7;Deocleciano Ourives;05/06/1970\n";
    let notes = "Código;Código do paciente;Paciente;Data;Evolução\nn;1042;;20/02/2024;Varfarina\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients), ("evolucoes.csv", notes)]);
    assert!(folder.import(&software, &options).await.is_clean());
    // Released versions stored this row too.
    folder.replace("evolucoes.csv", "1042;;", "1042;Marieta Helena Ourives;");
    let foretold = folder.run(&software, &ImportOptions { is_dry_run: true, ..options.clone() }).await;
    let stored: Vec<_> = foretold.stored_in_doubt.iter().map(|item| (item.line, item.patient_id)).collect();
    assert_eq!(stored, [(2, patient_id_of(&software, "Marieta Aparecida").await)]);

    folder.replace("evolucoes.csv", "\nn;", "\no;");
    assert_eq!(issue_codes(&folder.import(&software, &options).await), [9261]);
    let read_charts = async || {
        let names = ["Marieta Aparecida", "Marieta Helena", "Deocleciano"];
        futures_util::future::join_all(names.map(|name| records_and_gaps(&software, name))).await
    };
    assert_eq!(read_charts().await, [(1, vec![HeldImport]), (0, vec![HeldImport]), (0, vec![])]);
    assert_eq!(open_chart(&software, "Marieta Aparecida").await.held[0].record, None, "it may be a stranger's");
    folder.replace("evolucoes.csv", "1042;", "1024;");
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(read_charts().await, [(1, vec![]), (1, vec![]), (0, vec![])]);

    // The cases: a name under an unknown title, a number that matches no patient, and a file named like another patient.
    folder.write("fotos/1042 - Marieta Aparecida Queluz/Marieta Helena.pdf", "%PDF-1.7\n%%EOF\n");
    folder
        .write("evolucoes.csv", "Código do paciente;Pcte;Data;Evolução\n1042;Marieta Helena Ourives;21/02/2024;Iodo\n");
    folder.write("alergias.csv", "Código do paciente;Paciente;Alergia\n77;Deocleciano Ourives;Sulfa\n");
    assert_eq!(issue_codes(&folder.import(&software, &options).await), [9260, 9261, 9323]);
    assert_eq!(read_charts().await, [(1, vec![HeldImport]), (1, vec![HeldImport]), (0, vec![HeldImport])]);
}

pub(super) async fn other_patients_name_in_an_unknown_column_holds_the_row(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("so-evolucoes"));
    let patients = "Código;Nome;Nascimento\n12;Gumercinda Valadão;01/02/1950\n21;Hermengarda Sá Valadão;03/04/1960\n";
    assert!(ExportFolder::with(&[("pacientes.csv", patients)]).import(&software, &options).await.is_clean());
    let notes = "Código do paciente;Tipo Int;Pcte;Data;Evolução\n\
                 12;Primeira vez;Hermengarda Valadão;21/02/2024;Iodo\n12;Primeira vez;Gumercinda Valadão;22/02/2024;Alta\n";
    let folder = ExportFolder::with(&[("evolucoes.csv", notes)]);
    assert_eq!(issue_codes(&folder.import(&software, &options).await), [9323]);
    for name in ["Valadão, Hermengarda", "21 - Hermengarda Valadão", "Hermengarda Valadão (retorno)"] {
        let other_form = ExportFolder::with(&[("evolucoes.csv", &notes.replace("Hermengarda Valadão", name))]);
        assert_eq!(issue_codes(&other_form.import(&software, &options).await), [9323], "{name}");
    }
    // No patient has this name, but the other row, or else the title, shows that the column holds names.
    let of_stranger = notes.replace("Hermengarda Valadão", "Zuleica Brandão");
    let alone = of_stranger.split_inclusive('\n').take(2).collect();
    for notes in [of_stranger.replace("Pcte", "Campo 3"), alone] {
        assert_eq!(
            issue_codes(&ExportFolder::with(&[("evolucoes.csv", &notes)]).import(&software, &options).await),
            [9323],
            "{notes}"
        );
    }
    let export = Export::open(&[folder.directory.path().to_owned()], Default::default(), &|_| {}).unwrap();
    let unedited = Corrections::default().to_toml(export.outlines());
    assert_eq!(issue_codes(&folder.import_corrected(&software, &options, &unedited).await), [9323], "{unedited}");
    let seen = [records_and_gaps(&software, "Gumercinda").await, records_and_gaps(&software, "Hermengarda").await];
    assert_eq!(seen, [(1, vec![HeldImport]), (0, vec![HeldImport])]);
}

pub(super) async fn a_resource_that_cannot_be_read_warns_in_its_chart(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("recursos"));
    let names = ["Ildefonsa", "Jacinta", "Laurinda"];
    let person = |name| format!(r#"{{"resourceType":"Patient","id":"{name}","name":[{{"text":"{name} Xexéo"}}]}}"#);
    let allergy = |id: &str, name: &str, end: &str| {
        format!(r#"{{"resourceType":"AllergyIntolerance","id":"{id}","patient":{{"reference":"Patient/{name}"}}{end}"#)
    };
    let folder = ExportFolder::with(&[("Patient.ndjson", &names.map(person).join("\n"))]);
    let read_charts =
        async || futures_util::future::join_all(names.map(|name| records_and_gaps(&software, name))).await;
    let damaged = [allergy("c", names[2], "}"), allergy("a", names[0], ","), allergy(&"b".repeat(999), names[1], "}")];
    folder.write("AllergyIntolerance.ndjson", damaged.join("\n"));
    assert_eq!(folder.import(&software, &options).await.issue_count, 2);
    assert_eq!(read_charts().await, [(0, vec![HeldImport]), (0, vec![HeldImport]), (1, vec![])]);
    folder.write("AllergyIntolerance.ndjson", allergy("d", names[0], "}"));
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(
        read_charts().await,
        [(1, vec![HeldImport]), (0, vec![HeldImport]), (1, vec![])],
        "a file of news mends nothing"
    );
    let mended = [allergy("a", names[0], "}"), allergy("b", names[1], "}"), allergy("c", names[2], "}")];
    folder.write("AllergyIntolerance.ndjson", mended.join("\n"));
    assert!(folder.import(&software, &options).await.is_clean());
    assert_eq!(read_charts().await, [(2, vec![]), (1, vec![]), (1, vec![])]);

    folder.write("sozinha.json", allergy("e", names[0], ","));
    folder.write("sem-tipo.ndjson", allergy("f", names[1], "}").replace(r#""resourceType":"AllergyIntolerance","#, ""));
    let url = "urn:uuid:11111111-2222-4333-8444-555555555555";
    let broken = allergy("g", "x", r#","code":{"text":"Iodo "forte""}}"#).replace("Patient/x", url);
    let entries = format!("{{\"fullUrl\":\"{url}\",\"resource\":{}}},\n{{\"resource\":{broken}}}", person(names[2]));
    folder.write("pacote.json", format!("{{\"resourceType\":\"Bundle\",\"entry\":[\n{entries}\n]}}"));
    folder.import(&software, &options).await;
    assert_eq!(read_charts().await, [(2, vec![HeldImport]), (1, vec![HeldImport]), (1, vec![HeldImport])]);
}

pub(super) async fn a_dismissal_holds_for_every_importer_and_for_that_text_only(world: &ClinicFixture) {
    let (software, options) =
        (world.client_of("centro"), ImportOptions { is_update: true, ..source_options("recusada") });
    let [manager, clinician] = [MANAGER, CLINICIAN].map(|who| world.cluster.client(who, &["centro"]));
    let folder = ExportFolder::with(&[
        ("pacientes.csv", "Código;Nome;Nascimento\n1;Maximiliana Uchoa;01/02/1971\n"),
        ("evolucoes.csv", "Código;Código do paciente;Data;Evolução\n7;1;20/02/2024;Gestante\n"),
    ]);
    let dismiss = async || {
        assert_eq!(folder.import(&manager, &options).await.awaiting_clinician, 1);
        assert!(settle_held(&clinician, Dismissed, open_chart(&software, "Maximiliana").await.held).await);
        assert_eq!(folder.import(&software, &options).await.change_count(), 0);
    };
    dismiss().await;
    assert_eq!(records_and_gaps(&software, "Maximiliana").await, (0, vec![]));
    folder.replace("evolucoes.csv", "Gestante", "Retorno em um mês");
    assert_eq!(folder.import(&software, &options).await.records.new, 1, "nobody has dismissed this text");
    folder.replace("evolucoes.csv", "um mês", "um ano");
    dismiss().await;
    assert!(
        chart_documents(&software, patient_id_of(&software, "Maximiliana").await).await.concat().contains("um mês")
    );
}

pub(super) async fn the_clinical_part_of_a_managers_import_waits_for_a_clinician(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("gestora"));
    let [manager, clinician] = [MANAGER, CLINICIAN].map(|who| world.cluster.client(who, &["centro"]));
    let patients =
        "Código;Nome;Nascimento;Alergias\n1;Efigênia Taques;01/02/1971;látex\n2;Firmino Taques;03/04/1969;sulfa\n";
    let folder = ExportFolder::with(&[("pacientes.csv", patients)]);
    assert_eq!(folder.import(&manager, &options).await.awaiting_clinician, 2);
    assert_eq!(records_and_gaps(&software, "Efigênia").await, (0, vec![AwaitsClinician]));

    let request = v1::ListHeldRequest { source: options.source.clone(), with_record: true, ..Default::default() };
    assert_eq!(manager.list_held(request.clone()).await.unwrap().items, []);
    assert_eq!(clinician.list_held(request).await.unwrap().items.len(), 2);
    for (name, verdict) in [("Efigênia", Approved), ("Firmino", Dismissed)] {
        let held = open_chart(&software, name).await.held;
        assert!(!settle_held(&manager, verdict, held.clone()).await && settle_held(&clinician, verdict, held).await);
    }
    for importer in [&manager, &software] {
        assert_eq!(folder.import(importer, &options).await.change_count(), 0, "the decisions last");
        assert_eq!(
            [records_and_gaps(&software, "Efigênia").await, records_and_gaps(&software, "Firmino").await],
            [(1, vec![]), (0, vec![])]
        );
    }
}

pub(super) async fn nightly_import_checks_its_export_for_anomalies(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let nightly = ImportOptions { is_update: true, every: Some(ONE_DAY), ..source_options("desconfiada") };
    let agenda = "Código;Data;Hora;Código do paciente;Profissional\na;07/06/2077;09:00;1;Dr. Cético\n";
    let notes = "Código;Código do paciente;Data;Evolução\nr;1;20/02/2024;Prednisona 5 mg\n";
    let patients = "Código;Nome;Nascimento\n1;Gumercindo Vilaça;01/02/1941\n";
    let folder = ExportFolder::with(&[
        ("pacientes.csv", patients),
        ("agenda.csv", &format!("{agenda}b;08/06/2077;09:00;1;Dr. Cético\n")),
        ("evolucoes.csv", notes),
    ]);
    ["pacientes.csv", "agenda.csv", "evolucoes.csv"].into_iter().for_each(|name| folder.backdate_file(name, 3));
    assert!(folder.import(&software, &nightly).await.is_clean());
    let (gumercindo, _) = find_patient(&software, "Gumercindo").await;
    let is_warned = async |expected: bool| {
        until("the status", || async {
            let warnings = world.cluster.status("centro").await.unwrap().warnings;
            let is_there = warnings.iter().any(|it| it.code == 2348 && it.message.contains("desconfiada"));
            if is_there == expected { Ok(()) } else { Err(warnings) }
        })
        .await;
    };
    is_warned(false).await;

    folder.replace("evolucoes.csv", "5 mg", "50 mg");
    folder.backdate_file("evolucoes.csv", 30);
    let older = folder.run(&software, &nightly).await;
    assert_eq!((older.change_count(), older.stopped_code), (0, Some(9328)), "{older:#?}");
    let second_command = ExportFolder::with(&[("pacientes.csv", patients)]);
    second_command.backdate_file("pacientes.csv", 3);
    assert!(second_command.import(&software, &nightly).await.is_clean());
    let source = v1::GetSourceRequest { name: "desconfiada".to_owned(), ..Default::default() };
    let shortfall = software.get_source(source).await.unwrap().shortfall.unwrap_or_default();
    assert_eq!(shortfall.problems, 1, "a command that has not read the notes says nothing about them");

    folder.write("agenda.csv", agenda);
    folder.write("evolucoes.csv", format!("{notes}s;1;21/02/2024;Varfarina 2"));
    let cancelling = ImportOptions { missing: MissingBookingPolicy::Cancel, ..nightly.clone() };
    assert_eq!(
        issue_codes(&folder.import(&software, &cancelling).await),
        [9329, 9330, 9333],
        "a cut export cancels nothing"
    );
    assert_eq!(records_and_gaps(&software, "Gumercindo").await, (1, vec![HeldImport]));
    assert!(bookings(&software, gumercindo).await.iter().all(|it| it.state() == v1::AppointmentState::Booked));
    is_warned(true).await;

    folder.write("pacientes.csv", patients);
    folder.replace("evolucoes.csv", "Varfarina 2", "Varfarina 2,5 mg\n");
    assert!(folder.import(&software, &cancelling).await.is_clean());
    assert_eq!(records_and_gaps(&software, "Gumercindo").await, (2, vec![]));
    let live =
        bookings(&software, gumercindo).await.into_iter().filter(|it| it.state() == v1::AppointmentState::Booked);
    assert_eq!(live.map(|it| start_ms(&it)).collect::<Vec<_>>(), [parse_time_ms("2077-06-07T09:00:00-03:00")]);
    is_warned(false).await;

    folder.write("agenda.csv", agenda.split_inclusive('\n').next().unwrap());
    assert_eq!(issue_codes(&folder.import(&software, &cancelling).await), [9330]);
}
