//! A clinic follows the manual's page on imports: the first import, the nightly job, and the undo.

use plantao_test_harness::manual::sections_under;
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use std::fs;

const PAGE: &str = include_str!("../../../docs/operacao/importar.md");

/// The fenced blocks of one language.
fn fenced_blocks<'a>(page: &'a str, language: &str) -> Vec<&'a str> {
    let fenced = page.split("```").skip(1).step_by(2);
    fenced.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// Runs the commands of a text in the office, except those that need root.
fn follow_manual(site: &mut SimulatedSite, text: &str) -> String {
    let lines = text.lines().filter(|line| !line.starts_with("$ sudo "));
    let prompted = lines.map(|line| match line.strip_prefix("$ ") {
        Some(command) => format!("{OFFICE}# {command}\n"),
        None => format!("{line}\n"),
    });
    site.follow_manual(&prompted.collect::<String>())
}

/// The service's command with its environment, for the folders and the addresses of this site.
fn nightly_job(site: &mut SimulatedSite) -> String {
    let settings = fenced_blocks(PAGE, "ini")[0].lines();
    let words =
        settings.filter_map(|line| line.strip_prefix("Environment=").or(line.strip_prefix("ExecStart=/usr/bin/")));
    format!("PLANTAO_CONFIG=none {}", words.collect::<Vec<_>>().join(" "))
        .replace("10.0.0.1:7400,10.0.0.2:7400", &format!("{}:7400", site.address("centro")))
        .replace("/etc/plantao-import", "noturna")
        .replace("/var/lib/plantao-import/", "")
        .replace("/srv/exportacao", "clinica")
}

pub(super) fn import_manual_works_as_written(site: &mut SimulatedSite) {
    let (export, tables) = (site.path(OFFICE).join("clinica"), fenced_blocks(PAGE, "csv"));
    fs::create_dir_all(&export).unwrap();
    fs::write(export.join("pacientes.csv"), tables[0]).unwrap();
    fs::write(export.join("agenda.csv"), tables[1]).unwrap();
    let output = follow_manual(site, &sections_under(PAGE, &["A primeira importação"]));
    assert!(
        output.contains("Helena Souza") && output.contains("Para desfazer: plantao --cert importacao.crt"),
        "{output}"
    );
    follow_manual(site, &sections_under(PAGE, &["Planilhas e suas colunas"]));

    let nightly = sections_under(PAGE, &["Importar toda noite", "Desfazer uma importação"]);
    let (setup, afterwards) = nightly.split_once("```ini").unwrap();
    follow_manual(site, setup);
    fs::write(export.join("pacientes.csv"), tables[0].replace("não tem", "(11) 97777-0202")).unwrap();
    let job = nightly_job(site);
    let report = site.run_json(OFFICE, &format!("{job} --columns colunas.toml"));
    assert_eq!(report["import"]["patients"]["updated"], 1, "{report}");
    // These tables have no record to read back, so the exit code is 3.
    let check = "plantao --cert noturna/noturna.crt --key noturna/noturna.key import --unit centro --source antigo \
                 --columns colunas.toml --read-back clinica -q -o json 2>/dev/null || test $? = 3";
    let checked: serde_json::Value = serde_json::from_str(&site.run(OFFICE, check)).unwrap();
    assert_eq!(checked["read_back"].as_array().unwrap().len(), 2, "the off-site node opens nothing: {checked}");
    let output = follow_manual(site, afterwards);
    for part in
        ["antigo é esperada a cada 24 h", "não é mais esperada", "voltam a ser como eram", "Importação desfeita."]
    {
        assert!(output.contains(part), "no “{part}” in {output}");
    }
    let bruno =
        site.run_json(OFFICE, "plantao --cert noturna/noturna.crt --key noturna/noturna.key patient get antigo:1043");
    assert_eq!(bruno["patient"]["phones"], serde_json::json!([]), "{bruno}");
}
