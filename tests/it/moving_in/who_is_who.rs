//! Seeded clinics whose people are easy to confuse. The generator knows who is who, and writes that into each note.

use super::*;
use futures_util::{StreamExt as _, stream};
use plantao_synthetic::cpf_with_check_digits;
use plantao_test_harness::benchmark::workload_size;
use std::collections::BTreeSet;
use std::fmt::Write as _;

const NIGHTS: u64 = 5;
/// Each clinic has its own family name and numbers, so many clinics can share one export.
const CLINICS_OF_A_SOURCE: u64 = 50;
const PATIENTS: &str = "Código;Nome;CPF;Nascimento;Celular;Marca\n";
const NOTES: &str = "Código;Código do paciente;Paciente;CPF;Nascimento;Data;Evolução\n";

/// Each person's given names, birth year, and the indices of CPF and telephone. Equal years mean equal birth dates.
#[rustfmt::skip]
const CAST: [(&str, u32, u32, u32); 12] = [
    // A mother, whose twins have her CPF and her telephone.
    ("Maria Aparecida", 1960, 0, 0), ("Ana Clara", 2015, 0, 0), ("Ana Cecília", 2015, 0, 0),
    // A woman with the mother's first name, and her husband, who has it as his second name.
    ("Maria Helena", 1962, 1, 1), ("José Maria", 1958, 2, 0),
    // Namesakes.
    ("João Batista", 1948, 3, 2), ("João Batista", 2019, 4, 3),
    ("Rita", 1977, 5, 4),
    // People who arrive later, and get the number of a patient who has left.
    ("João Batista", 1990, 6, 5), ("Maria Antônia", 1960, 7, 6), ("Ana Carolina", 2015, 0, 0), ("Hugo", 1981, 8, 7),
];
const AT_FIRST: usize = 8;

#[derive(Clone)]
struct Person {
    mark: usize,
    number: u64,
    name: String,
    cpf: String,
    born: String,
    phone: String,
}

impl Person {
    fn row(&self, name: &str) -> String {
        format!("{};{name};{};{};{};pessoa-{:02}\n", self.number, self.cpf, self.born, self.phone, self.mark)
    }
}

struct GeneratedClinic {
    rng: TestRng,
    listed: Vec<Person>,
    to_come: Vec<Person>,
    notes: u64,
}

fn family_name(seed: u64) -> String {
    format!("Quem{}", seed_word(seed))
}

/// Returns the same name, spelled as another person might type it.
fn respelled(name: &str, rng: &mut TestRng) -> String {
    match (rng.next_below(3), &name.split(' ').collect::<Vec<_>>()[..]) {
        (0, [first, middle, rest @ ..]) if !rest.is_empty() => {
            format!("{first} {}. {}", middle.chars().next().unwrap(), rest.join(" "))
        }
        (1, _) => name.to_uppercase(),
        _ => plantao_net::normalize::fold_case_and_accents(name),
    }
}

impl GeneratedClinic {
    fn new(seed: u64) -> Self {
        let (mut rng, nth) = (TestRng { state: seed }, u32::try_from(seed).unwrap());
        let person = |(mark, (given, year, of_cpf, of_phone)): (usize, (&str, u32, u32, u32))| Person {
            mark,
            number: 1_000 + seed * 20 + mark as u64,
            name: format!("{given} {}", family_name(seed)),
            cpf: if rng.next_below(3) == 0 {
                String::new()
            } else {
                cpf_with_check_digits(720_000_000 + nth * 10 + of_cpf)
            },
            born: format!("{}/{:02}/{year}", 13 + year % 15, 1 + year % 11),
            phone: format!("11 97{nth:03}-000{of_phone}"),
        };
        let mut listed: Vec<Person> = CAST.into_iter().enumerate().map(person).collect();
        Self { to_come: listed.split_off(AT_FIRST), listed, rng, notes: seed * 1_000 }
    }

    fn random_person(&mut self) -> usize {
        self.rng.next_below(self.listed.len() as u64) as usize
    }

    fn list_patients(&mut self, night: u64, table: &mut String) {
        if night > 0 && self.rng.next_below(2) == 0 {
            let (leaves, comes) = (self.random_person(), self.rng.next_below(self.to_come.len() as u64) as usize);
            self.listed[leaves] = Person { number: self.listed[leaves].number, ..self.to_come.swap_remove(comes) };
        }
        table.extend(self.listed.iter().map(|person| person.row(&person.name)));
    }

    /// Writes a note. A wrong number or CPF always comes with contradicting data, because otherwise no importer could detect it.
    fn write_note(&mut self, table: &mut String) {
        let [person, other] = [self.random_person(), self.random_person()].map(|at| self.listed[at].clone());
        let name =
            if self.rng.next_below(3) == 0 { respelled(&person.name, &mut self.rng) } else { person.name.clone() };
        let Person { number, cpf, born, mark, .. } = &person;
        let who = match self.rng.next_below(8) {
            0 => format!("{number};;;"),
            1 => format!("{number};{name};;"),
            2 => format!(";{name};;"),
            3 => format!(";{name};;{born}"),
            4 => format!(";{name};{cpf};"),
            5 => format!(";{};{};{born}", person.name, other.cpf),
            6 if other.name != person.name => format!("{};{name};;", other.number),
            _ => format!("{};{name};;{born}", other.number),
        };
        self.notes += 1;
        let text = format!("pessoa-{mark:02} nota-{}", self.notes);
        writeln!(table, "{};{who};20/02/2024;{text}", self.notes).unwrap();
    }
}

/// Returns the number of a clinic's stored notes, and each chart that mixes two people, with the clinic's rows.
async fn read_back(software: &Cluster, seed: u64, files: &str) -> (u64, Vec<String>) {
    let (mut stored, mut wrong) = (0, Vec::new());
    for patient in patients_named(software, &family_name(seed)).await {
        let mut documents = chart_documents(software, Id::from_wire(&patient.id).unwrap()).await;
        stored += documents.len() as u64;
        documents.push(String::from_utf8(patient.demographics.unwrap().document.to_vec()).unwrap());
        let people: BTreeSet<&str> = documents.iter().map(|it| &it[it.find("pessoa-").unwrap()..][..9]).collect();
        if people.len() > 1 {
            let own = files.lines().filter(|line| line.to_lowercase().contains(&family_name(seed).to_lowercase()));
            wrong.push(format!("seed {seed}: {}\n{}", documents.join("\n"), own.collect::<Vec<_>>().join("\n")));
        }
    }
    (stored, wrong)
}

pub(super) async fn five_nightly_imports_put_no_note_in_a_wrong_chart(world: &ClinicFixture) {
    let (software, mut written, mut stored, mut wrong) = (world.client_of("centro"), 0, 0, Vec::new());
    for source in 0..workload_size(1, 20) as u64 {
        let seeds = source * CLINICS_OF_A_SOURCE..(source + 1) * CLINICS_OF_A_SOURCE;
        let mut clinics: Vec<GeneratedClinic> = seeds.clone().map(GeneratedClinic::new).collect();
        let (options, mut files) =
            (ImportOptions { is_update: true, ..source_options(&format!("quem-{source}")) }, String::new());
        for night in 0..NIGHTS {
            let (mut patients, mut notes, folder) = (PATIENTS.to_owned(), NOTES.to_owned(), ExportFolder::with(&[]));
            // Every other night, the export has only the notes.
            if night % 2 == 0 {
                clinics.iter_mut().for_each(|clinic| clinic.list_patients(night, &mut patients));
                folder.write("pacientes.csv", &patients);
            }
            clinics.iter_mut().for_each(|clinic| (0..6).for_each(|_| clinic.write_note(&mut notes)));
            folder.write("evolucoes.csv", &notes);
            let report = if source == 0 {
                folder.import(&software, &options).await
            } else {
                folder.run(&software, &options).await
            };
            written += report.records.read;
            files += &(patients + &notes);
        }
        let read: Vec<_> =
            stream::iter(seeds).map(|seed| read_back(&software, seed, &files)).buffered(8).collect().await;
        stored += read.iter().map(|(notes, _)| notes).sum::<u64>();
        wrong.extend(read.into_iter().flat_map(|(_, wrong)| wrong));
    }
    assert!(wrong.is_empty(), "{} charts have another's note:\n{}", wrong.len(), wrong.join("\n"));
    assert!((written / 3..written * 9 / 10).contains(&stored), "the clinics test too little: {stored} of {written}");
}

const GIVEN: &str = "Maria,Maria,Maria,Ana,Ana,José,José,João,Antônio,Francisco,Carlos,Paulo,Lúcia,Márcia,Luís,Vitória,Sônia,\
                     Cláudia,Fábio,Júlia,Patrícia,André,Letícia,Sérgio,Mônica,Rafael,Conceição,Débora,Vinícius,Bruno";
const FAMILY: &str = "da Silva,da Silva,da Silva,dos Santos,dos Santos,Oliveira,de Souza,Rodrigues,Ferreira,Alves,Pereira,Lima,\
                      Gomes,Araújo,Gonçalves,Magalhães,Simões,Brandão,Damião,Romão,Assunção,Galvão,Falcão,Guimarães,Sá";

pub(super) async fn other_spellings_hold_back_at_most_25_of_5000_patients(world: &ClinicFixture) {
    let (software, mut rng) = (world.client_of("centro"), TestRng { state: 66 });
    let pick = |list: &'static str, rng: &mut TestRng| {
        list.split(',').nth(rng.next_below(list.split(',').count() as u64) as usize)
    };
    let (mut first, mut second, mut notes) = (PATIENTS.to_owned(), PATIENTS.to_owned(), NOTES.to_owned());
    for nth in 0..5_000_u32 {
        let words = [GIVEN, if rng.next_below(2) == 0 { GIVEN } else { FAMILY }, FAMILY]
            .map(|list| pick(list, &mut rng).unwrap());
        let person = Person {
            mark: 0,
            number: nth.into(),
            name: words.join(" "),
            cpf: if rng.next_below(4) == 0 { String::new() } else { cpf_with_check_digits(730_000_000 + nth) },
            born: format!("{:02}/{:02}/{}", 1 + rng.next_below(28), 1 + rng.next_below(12), 1935 + rng.next_below(85)),
            phone: format!("11 96000-{nth:04}"),
        };
        let name = if rng.next_below(20) == 0 { respelled(&person.name, &mut rng) } else { person.name.clone() };
        first += &person.row(&person.name);
        second += &person.row(&name);
        let who = match rng.next_below(4) {
            0 => format!(";{name};{};{}", person.cpf, person.born),
            _ => format!("{nth};{name};;"),
        };
        writeln!(notes, "{nth};{who};20/02/2024;Retorno").unwrap();
    }
    let options = ImportOptions { is_update: true, ..source_options("grafias") };
    assert_eq!(ExportFolder::with(&[("pacientes.csv", &first)]).run(&software, &options).await.patients.new, 5_000);
    let next = ExportFolder::with(&[("pacientes.csv", &second), ("evolucoes.csv", &notes)]);
    let report = next.run(&software, &ImportOptions { is_dry_run: true, ..options }).await;
    let held = report.patients.held_back + (5_000 - report.records.new);
    crate::cut_off::print_measurement(&format!("of 5,000 patients, {held} were held or had their note held"));
    assert!(held <= 25, "{held}: {:#?}", report.issues);
}
