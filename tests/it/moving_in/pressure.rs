//! Concurrent imports, a folder that is still being written, and a million rows.

use super::*;
use plantao_import::ImportProgress;
use plantao_import_read::Phase;
use plantao_synthetic::cpf_with_check_digits;
use plantao_test_harness::benchmark::is_full_size;
use plantao_test_harness::clinic::world::SOFTWARE;
use std::fmt::Write as _;
use std::process::Stdio;
use std::time::{Duration, Instant};

fn patients_csv(family: &str, first_cpf: u32, count: u32) -> String {
    (0..count).fold(String::from("Código;Nome;CPF;Data de Nascimento;Celular\n"), |mut table, n| {
        let name: String = n.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect();
        writeln!(table, "{n};Nome{name} {family};{};15/03/1985;11 9{n:08}", cpf_with_check_digits(first_cpf + n))
            .unwrap();
        table
    })
}

/// Generates an agenda with twenty bookings a day, one for each patient.
fn agenda_csv(practitioner: &str, count: u32) -> String {
    (0..count).fold(String::from("Data;Hora;Código do paciente;Profissional\n"), |mut table, n| {
        let day = jiff::civil::date(2078, 1, 1) + jiff::Span::new().days(n / 20);
        writeln!(table, "{day};{:02}:{:02};{n};{practitioner}", 8 + n % 20 / 2, n % 2 * 30).unwrap();
        table
    })
}

pub(super) async fn two_imports_at_once_store_everything_once(world: &ClinicFixture) {
    let folder = ExportFolder::with(&[
        ("p.csv", &patients_csv("Simultâneo", 720_000_000, 200)),
        ("a.csv", &agenda_csv("Dra. Dupla", 200)),
    ]);
    let (centro, jardins, options) = (world.client_of("centro"), world.client_of("jardins"), source_options("dupla"));
    let (one, other) = tokio::join!(folder.run(&centro, &options), folder.run(&jardins, &options));
    assert!(one.is_clean() && other.is_clean(), "{:?} {:?}", one.issues.first(), other.issues.first());
    let new: Vec<u64> = tallies(&one).iter().zip(tallies(&other)).map(|(one, other)| one.new + other.new).collect();
    assert_eq!(new, [1, 1, 200, 0, 200, 0, 0]);
}

pub(super) async fn a_folder_that_changes_stops_its_import(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let notes = |text: &str| format!("Código do paciente;Data;Evolução\n1;20/02/2024;{text}\n");
    let folder =
        ExportFolder::with(&[("p.csv", "Código;Nome\n1;Quitéria Salgado\n"), ("r.csv", &notes("de Quitéria"))]);
    // The next export uses number 1 for a different patient.
    let export_again = |progress: ImportProgress| {
        if progress.phase == Phase::Patients {
            folder.write("r.csv", notes("de outra pessoa"));
        }
    };
    let report = Importer::new(&software)
        .with_options(source_options("mutante"))
        .run(folder.directory.path(), &export_again)
        .await
        .unwrap();
    assert_eq!((report.stopped_code, report.issues[0].file.as_str()), (Some(9251), "r.csv"));
    assert_eq!(
        chart_documents(&software, patient_id_of(&software, "Quitéria Salgado").await).await,
        Vec::<String>::new()
    );
}

/// A dry run uses the most memory, because it cannot ask the cluster about what it would have written.
pub(super) async fn a_million_rows_need_at_most_300_mib(world: &ClinicFixture) {
    let rows = if is_full_size() { 1_000_000 } else { 4_000 };
    let only_patients = ExportFolder::with(&[("p.csv", &patients_csv("Milhão", 100_000_000, rows))]);
    let both = ExportFolder::with(&[
        ("p.csv", &patients_csv("Milhão", 100_000_000, rows / 2)),
        ("a.csv", &agenda_csv("Dra. Milhão", rows / 2)),
    ]);
    for folder in [only_patients, both] {
        let words = [
            "import",
            "--dry-run",
            "--unit",
            "centro",
            "--source",
            "milhao",
            "-o",
            "json",
            folder.directory.path().to_str().unwrap(),
        ];
        let mut cli = crate::clinic::undo::cli_command(world, SOFTWARE, &words);
        let (mut child, started) = (cli.stdout(Stdio::null()).spawn().unwrap(), Instant::now());
        let mut peak_kib = 0;
        let status = loop {
            let status = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
            let line =
                status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")?.parse().ok());
            peak_kib = line.unwrap_or(peak_kib);
            match child.try_wait().unwrap() {
                Some(status) => break status,
                None => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        };
        let figures = format!("{rows} rows: {} MiB, {} s\n", peak_kib / 1024, started.elapsed().as_secs());
        std::io::Write::write_all(&mut std::io::stderr(), figures.as_bytes()).unwrap();
        assert!(status.success() && (1..=300 * 1024).contains(&peak_kib), "{status}: {figures}");
    }
}
