//! `plantaod extract`: for people, for `plantao import`, and from copies that no node could start on.

use super::{BackupFixture, RECORD_TEXT, START};
use crate::clinic::undo::{amend, move_booking};
use plantao_node_local::local_cluster::NodeSpec;
use plantao_test_harness::clinic::world::{DAY, PEOPLE, SOFTWARE};
use plantao_test_harness::cluster::TestCluster;
use plantao_test_harness::programs;

pub(crate) async fn an_extract_is_imported_into_another_cluster(clinic: &mut BackupFixture) {
    let software = clinic.world.client_of("centro");
    move_booking(&software, clinic.bookings[0], 1, clinic.world.jardins.slot(1, START + DAY, 30)).await;
    amend(&software, clinic.record).await;
    clinic.world.cluster.assert_digests_agree().await;
    // Copy each file at a different moment, as a backup program would.
    clinic.run_expecting(0, "mkdir copia && cp -a cofre/data/log copia");
    clinic.add_records(20).await;
    clinic.world.cluster.assert_digests_agree().await;
    clinic.world.cluster.stop("cofre").await;
    clinic.run_expecting(
        0,
        "cp -a cofre/data lacuna && rm -r lacuna/log && cp -a lacuna/. copia && cp -a cofre/data/log lacuna",
    );
    clinic.world.cluster.start_node("cofre").await;
    let extract = |from: &str| {
        let data = clinic.path(from);
        format!(
            "plantaod extract --config cofre/plantaod.toml --set node.data_dir={} --recovery-file papel.txt --versions --out de-{from}",
            data.display()
        )
    };
    clinic.assert_prints(0, &extract("copia"), "3 patients, 6 bookings");
    clinic.assert_prints(0, &format!("cat de-copia/patients/{}", clinic.world.patients[0]), PEOPLE[0].name);
    clinic.assert_prints(0, &format!("cat de-copia/records/{}.v1", clinic.record), RECORD_TEXT);
    assert_eq!(
        std::fs::read(clinic.path(&format!("de-copia/images/{}.dcm", clinic.image_id))).unwrap(),
        clinic.image_bytes
    );

    let new_cluster =
        TestCluster::start(programs::daemon_path(), vec![NodeSpec::unit("norte"), NodeSpec::unit("sul")], &[]).await;
    let ((certificate, key), roots) = (new_cluster.credentials(SOFTWARE), new_cluster.roots_file());
    let cli = format!(
        "plantao --ca {} --cert {} --key {} --endpoint {}",
        roots.display(),
        certificate.display(),
        key.display(),
        new_cluster.node("norte").public_address()
    );
    clinic.terminal.run_with_retries(&clinic.world, &format!("{cli} import de-copia")).await;
    let day = &plantao_net::time::format_rfc3339(START + DAY).unwrap()[..10];
    clinic.assert_prints(
        0,
        &format!("{cli} agenda list --unit jardins --day {day} -o json"),
        &clinic.bookings[0].to_string(),
    );
    clinic.assert_prints(0, &format!("{cli} patient find --cpf {}", PEOPLE[0].cpf), PEOPLE[0].name);
    merges_and_consent_purposes_survive_an_extract(clinic, new_cluster, &cli).await;

    // Remove the rows, and leave a gap in the log from which they would be rebuilt.
    clinic.run_expecting(0, "rm -r lacuna/state lacuna/snapshots");
    let log = std::fs::read_dir(clinic.path("lacuna/log")).unwrap().map(|entry| entry.unwrap().path());
    let log = log.filter(|path| path.extension().is_some_and(|ending| ending == "wal")).min().unwrap();
    let mut bytes = std::fs::read(&log).unwrap();
    bytes[200_000..210_000].fill(1);
    std::fs::write(log, bytes).unwrap();
    clinic.assert_prints(9, &extract("lacuna"), "of the log");
}

/// Imports a merge and an image-only consent, extracts them with a recovery key that Notepad saved, and imports them again.
async fn merges_and_consent_purposes_survive_an_extract(clinic: &BackupFixture, mut other: TestCluster, cli: &str) {
    let patient = |id: &str, more: &str| {
        let unit = r#""managingOrganization":{"reference":"Organization/centro"}"#;
        format!(r#"{{"resourceType":"Patient","id":"{id}","name":[{{"text":"Helena"}}],{unit}{more}}}"#) + "\n"
    };
    let link = r#","link":[{"other":{"reference":"Patient/helena"},"type":"replaced-by"}]"#;
    std::fs::create_dir(clinic.path("unidos")).unwrap();
    std::fs::write(clinic.path("unidos/patients.ndjson"), patient("de-novo", link) + &patient("helena", "")).unwrap();
    for _ in 0..2 {
        clinic.run_expecting(0, &format!("{cli} import unidos"));
    }
    clinic.assert_prints(0, &format!("{cli} undo plan --patient helena --at '2026-01-01 08:00'"), "--undo");
    clinic.run_expecting(0, &format!("{cli} patient merge de-novo --into helena --undo --yes"));
    clinic.assert_prints(3, &format!("{cli} import unidos"), "PLT-9127");
    clinic.run_expecting(0, &format!("{cli} patient merge de-novo --into helena --yes"));
    let grant = "consent grant --patient helena --unit centro --purpose marketing --from '2026-01-05 09:00' --document termo.txt";
    std::fs::write(clinic.path("termo.txt"), "termo").unwrap();
    clinic.run_expecting(0, &format!("{cli} {grant}"));

    let refusal =
        r#"{"resourceType":"Consent","id":"nao","status":"rejected","patient":{"reference":"Patient/helena"}}"#;
    std::fs::write(clinic.path("recusa.json"), refusal).unwrap();
    clinic.assert_prints(3, &format!("{cli} import recusa.json"), "PLT-9075");

    other.assert_digests_agree().await;
    other.stop("sul").await;
    let recovery_key = format!("\u{feff}{}.\r\n", std::fs::read_to_string(other.recovery_key_file()).unwrap().trim());
    std::fs::write(
        clinic.path("notepad.txt"),
        recovery_key.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>(),
    )
    .unwrap();
    let config = other.node("sul").config_file().to_owned();
    clinic.run_expecting(
        0,
        &format!("plantaod extract --config {} --recovery-file notepad.txt --out de-sul", config.display()),
    );
    clinic.run_expecting(
        0,
        "grep -q '\"replaces\"' de-sul/patients.ndjson && grep -q replaced-by de-sul/patients.ndjson",
    );
    clinic.run_expecting(0, "grep objection- de-sul/records.ndjson | grep -q inactive");
    // The consent gets another id, so that the import creates a second consent from it.
    clinic.run_expecting(0, "mkdir termo && grep marketing de-sul/records.ndjson | grep policyRule >linha");
    let mut consent: serde_json::Value = serde_json::from_slice(&std::fs::read(clinic.path("linha")).unwrap()).unwrap();
    consent["id"] = "copia".into();
    std::fs::write(clinic.path("termo/records.ndjson"), format!("{consent}\n")).unwrap();
    other.start_node("sul").await;
    clinic.terminal.run_with_retries(&clinic.world, &format!("{cli} import termo")).await;
    clinic.run_expecting(0, &format!("{cli} consent list --patient helena -o jsonl >termos"));
    clinic.run_expecting(0, "test $(grep -c marketing termos) = 2 && ! grep treatment termos");
}
