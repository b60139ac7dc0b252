//! Which patient's chart a record goes to when sources disagree.

use super::*;
use plantao_import::PatientDecision;
use plantao_synthetic::cpf_with_check_digits;
use plantao_test_harness::benchmark::is_full_size;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

pub(super) async fn decision_on_a_held_patient_applies_to_later_imports(world: &ClinicFixture) {
    let (software, options) = (world.client_of("centro"), source_options("duvida"));
    let export = |first: &str, second: &str| {
        ExportFolder::with(&[("p.csv", &format!("Código;Nome;Data de Nascimento;Alergias\n1;{first}\n2;{second}\n"))])
    };
    export("Jandira Oiticica;01/01/1950;iodo", "Leôncio Paranhos;02/02/1952;sulfa").import(&software, &options).await;
    let later = export("Nair Oiticica;01/01/1950;camarão", "Otávia Rebouças;03/03/1993;látex");
    let report = later.import(&software, &options).await;
    assert_eq!((report.change_count(), issue_codes(&report)), (0, vec![9071, 9071, 9072, 9072]));
    assert_eq!((report.held[0].key.as_str(), report.held[0].in_cluster.name.as_str()), ("p.csv:2", "Jandira Oiticica"));

    let decisions =
        [("p.csv:2".to_owned(), PatientDecision::SamePerson), ("2".to_owned(), PatientDecision::OtherPerson)].into();
    assert!(later.import(&software, &ImportOptions { decisions, ..options.clone() }).await.is_clean());
    assert!(later.import(&software, &options).await.nothing_changed(), "the decisions last");
    for (name, records) in [("Jandira", 2), ("Leôncio", 1), ("Otávia", 1)] {
        assert_eq!(chart_documents(&software, patient_id_of(&software, name).await).await.len(), records, "{name}");
    }
    // The source has used number 1 twice for the same person, and number 2 for two different people.
    let notes = "Código;Código do paciente;Data;Evolução\na;1;20/02/2024;Retorno\nb;2;20/02/2024;Gestante\n";
    let report = ExportFolder::with(&[("evolucoes.csv", notes)]).import(&software, &options).await;
    assert_eq!((report.records.new, report.records.held_back, issue_codes(&report)), (1, 1, vec![9290]), "{report:#?}");
    later.write("evolucoes.csv", notes);
    assert!(later.import(&software, &options).await.is_clean());
    for (name, has_note) in [("Leôncio", false), ("Otávia", true)] {
        let documents = chart_documents(&software, patient_id_of(&software, name).await).await;
        assert_eq!(documents.concat().contains("Gestante"), has_note, "{name}");
    }
    let decisions = [("p.csv:9".to_owned(), PatientDecision::SamePerson)].into();
    assert_eq!(issue_codes(&later.import(&software, &ImportOptions { decisions, ..options }).await), [9281]);
}

const PEOPLE: u64 = 8;

/// Generates a source that knows some of eight people, who share three names. Ids start at 1, and CPF and birth date may be
/// missing. The last person is a child registered with the first person's CPF. A note and a column record the true identity.
fn generate_source(seed: u64, nth: u64, rng: &mut TestRng) -> ExportFolder {
    let (mut patients, mut notes) = (String::from("Código;Nome;CPF;Data de Nascimento;Marca\n"), String::new());
    let (first, reference) = (rng.next_below(PEOPLE), rng.next_below(4));
    let has_ids = reference == 0 || rng.next_below(2) == 0;
    for id in 1..=5 {
        let person = (first + id * 3) % PEOPLE;
        let name = format!("{} Sorteio {}", ["Maria", "José", "Ana"][(person % 3) as usize], seed_word(seed));
        let own_cpf = cpf_with_check_digits(u32::try_from(710_000_000 + seed * 10 + person % (PEOPLE - 1)).unwrap());
        let cpf = if rng.next_below(2) == 0 { own_cpf } else { String::new() };
        let born = if rng.next_below(3) == 0 {
            String::new()
        } else {
            format!("{:02}/{:02}/{}", 13 + person, 1 + person, 1950 + person)
        };
        let id = if has_ids { id.to_string() } else { String::new() };
        writeln!(patients, "{id};{name};{cpf};{born};pessoa-{person}").unwrap();
        let who = [format!("{id};;;"), format!(";{name};;"), format!(";{name};;{born}"), format!(";{name};{cpf};")];
        writeln!(notes, "{};{};20/02/2024;pessoa-{person} origem-{nth}", id, who[reference as usize]).unwrap();
    }
    let notes = format!("Código;Código do paciente;Paciente;CPF;Data de Nascimento;Data;Evolução\n{notes}");
    ExportFolder::with(&[("pacientes.csv", &patients), ("evolucoes.csv", &notes)])
}

fn person_in(document: &str) -> &str {
    &document[document.find("pessoa-").unwrap()..][..8]
}

pub(super) async fn no_pair_of_sources_puts_a_record_into_another_persons_chart(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let (mut stored, mut held) = (0, 0);
    for seed in 0..if is_full_size() { 1_000 } else { 40 } {
        let mut rng = TestRng { state: seed };
        let sources = [generate_source(seed, 0, &mut rng), generate_source(seed, 1, &mut rng)];
        // Import both sources under one name, as two unnamed sources would be, so that their ids collide.
        for folder in &sources {
            held += folder.run(&software, &source_options(&format!("sorteio-{seed}"))).await.records.held_back;
        }
        let mut charts: BTreeMap<Id, BTreeSet<String>> = BTreeMap::new();
        for patient in patients_named(&software, &format!("Sorteio {}", seed_word(seed))).await {
            let id = Id::from_wire(&patient.id).unwrap();
            let mut documents = chart_documents(&software, id).await;
            stored += documents.len();
            documents.push(String::from_utf8(patient.demographics.unwrap().document.to_vec()).unwrap());
            charts.insert(id, documents.iter().map(|document| person_in(document).to_owned()).collect());
        }
        let files = sources.each_ref().map(|folder| {
            ["pacientes.csv", "evolucoes.csv"]
                .map(|name| fs::read_to_string(folder.directory.path().join(name)).unwrap())
                .concat()
        });
        assert!(charts.values().all(|people| people.len() == 1), "seed {seed}: {charts:?}\n{}", files.join("\n"));
    }
    assert!(stored > 100 && held > 20, "the sources test too little: {stored} records stored, {held} held back");
}
