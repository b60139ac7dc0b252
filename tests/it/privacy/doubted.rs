//! Patients whom an unverified erasure list hides. This file makes the lists, and `tests/browser/doubted.js` decides them.

use super::search::DecryptedArchive;
use plantao_client::Id;
use plantao_net::archive::{ArchiveSigner, ErasedKey, ErasureList};
use plantao_net::time::unix_ms;
use plantao_test_harness::browser::{BROWSER, play_scenario};
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use plantao_test_needs::has_tools;
use serde_json::json;
use std::time::SystemTime;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn two_people_decide_on_patients_hidden_by_an_unverified_erasure_list() {
    if !has_tools(BROWSER) {
        return;
    }
    let mut site = SimulatedSite::new();
    site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let software = issue_program_command(&site, "cadastro", "--role integration");
    let names = ["Ana Prado", "Bruno Reis", "Caio Lins", "Carlos Melo", "Dora Cunha", "Dalva Torres"];
    let patients = names.map(|name| {
        let registered = site.run_json(OFFICE, &format!("{software} patient register --unit centro --name '{name}'"));
        registered["write"]["object_id"].as_str().unwrap().parse::<Id>().unwrap()
    });
    let [ana, bruno, caio, _, _, dalva] = patients;

    // An erasure list names keys, and only the holder of the recovery key can map them to patients.
    site.run(OFFICE, "mkdir ../disco && plantao backup attach ../disco --folder");
    let opened = DecryptedArchive::new(&site.path("disco"), &site.path("papel.txt"));
    for (file, listed) in [("manter.txt", [ana, bruno]), ("eliminar.txt", [caio, dalva])] {
        std::fs::write(site.path(OFFICE).join(file), signed_by_a_stranger(&opened, &listed).text()).unwrap();
    }
    play_scenario(site, "doubted.js", json!({ "patients": patients.map(|patient| patient.to_string()) }));
}

fn signed_by_a_stranger(opened: &DecryptedArchive, patients: &[Id]) -> ErasureList {
    let (signer, at_ms) = (ArchiveSigner::from_seed(&[7; 32]), unix_ms(SystemTime::now()));
    let erased = |patient: &Id| ErasedKey { key: *opened.key_of(*patient).id().as_bytes(), at_ms };
    let mut list = ErasureList {
        cluster_id: Id::from_bytes(*opened.cluster.as_bytes()),
        cluster_key: signer.public_key(),
        until_ms: at_ms,
        keys: patients.iter().map(erased).collect(),
        signature: Vec::new(),
    };
    list.signature = signer.sign(list.signed_text().as_bytes());
    list
}
