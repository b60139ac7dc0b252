//! `plantaod restore`: restores a cluster from one disk and the recovery key.

use super::{BackupFixture, ChildProcess, RECORD_TEXT, START};
use crate::clinic::undo::{amend, cancel, cluster_time_now, list_bookings, read_record};
use crate::privacy::People;
use futures_util::TryStreamExt as _;
use plantao_client::services::LINEARIZABLE;
use plantao_net::archive::{ArchiveHead, ArchiveLocation, ArchiveSigner, ArchiveWritePermit, Catalog, SeriesListing};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_local::local_cluster::NodeSpec;
use plantao_node_store::crypto::RecoveryKey;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::clinic::world::{PEOPLE, random_id};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::manual::{parse_commands, sections_under};
use plantao_test_harness::wait::until;
use std::process::Stdio;
use std::time::Duration;

pub(crate) fn impossible_restore_is_refused_and_leaves_no_files(clinic: &BackupFixture) {
    std::fs::write(clinic.path("outro.txt"), RecoveryKey::generate(&SystemEntropy).to_text().as_bytes()).unwrap();
    clinic.run_expecting(0, "cp -r disco forjado && mkdir vazio");
    // Anybody can encrypt to the cluster's public key and sign with keys of their own.
    let forge = async {
        let (place, forger) =
            (ArchiveLocation::open_private(&clinic.path("forjado")).unwrap(), ArchiveSigner::from_seed(&[6; 32]));
        let real = SeriesListing::read_from(&place).await.unwrap().catalogs.remove(0);
        let grant = ArchiveWritePermit {
            cluster_key: forger.public_key(),
            node_key: forger.public_key(),
            ..ArchiveWritePermit::clone(&real.head.grant)
        };
        for (path, bytes) in
            Catalog::sign(ArchiveHead { grant: grant.sign(&forger), ..real.head }, real.files, &forger).index_files()
        {
            place.write(&path, bytes).await.unwrap();
        }
    };
    tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(forge));
    for (code, flags, words) in [
        (2, "--from disco --at '2999-01-01 08:00'", "in the future"),
        (
            2,
            "--from disco --at '2020-01-01 08:00:30'",
            "the archive does not hold 2020-01-01 08:00:30 (America/Sao_Paulo)",
        ),
        (2, "--from disco --at '2020-01-01 08:00:30' --lang pt-br", "não tem 01/01/2020 08:00:30 (America/Sao_Paulo)"),
        (1, "--from vazio", "no finished archive"),
        (9, "--from forjado --accept-loss", "foreign or was replaced"),
    ] {
        clinic.assert_prints(code, &clinic.restore_command("nada", flags), words);
    }
    clinic.assert_prints(
        1,
        &clinic.restore_command("nada", "--from disco").replace("papel.txt", "outro.txt"),
        "does not open this archive",
    );
    clinic.run_expecting(1, "find nada -type f | grep -v lock");
    clinic.assert_prints(1, &clinic.restore_command("centro/data", "--from disco"), "a node or another restore uses");
}

pub(crate) fn restore_takes_damaged_files_from_a_second_copy_or_lists_them(clinic: &BackupFixture) {
    clinic.run_expecting(0, "plantao backup attach disco");
    for (nth, files) in
        ["archive/*/log/*", "archive/*/keys/*", "chunks/??/*", "archive/*/heads/*.sha256"].iter().enumerate()
    {
        clinic.run_expecting(0, "rm -rf ferido && cp -r disco ferido && rm -r ferido/archive/*/spare");
        let file = clinic.corrupt_file(&format!("ferido/{files}"));
        clinic.assert_prints(9, &clinic.restore_command(&format!("parte-{nth}"), "--from ferido"), &file);
        let rest = clinic.run_json(0, &clinic.restore_command(&format!("parte-{nth}"), "--from ferido --accept-loss"));
        assert!(rest["lost"].to_string().contains(&file) && rest["counts"]["bookings"] == 6, "{rest}");
        let whole = clinic.run_json(0, &clinic.restore_command(&format!("todo-{nth}"), "--from ferido --from disco"));
        assert!(whole["damaged"].to_string().contains(&file) && whole["erased_patients"] == 0, "{whole}");
    }
}

pub(crate) fn killed_restore_can_be_repeated(clinic: &BackupFixture) {
    let command = clinic.restore_command("morto", "--from disco");
    for step in ["restoring", "state/CHECKPOINT", "chunks/incarnation", "watermark"] {
        let mut shell = clinic.terminal.shell(&clinic.world, &format!("exec {command}"));
        let mut running = ChildProcess { child: shell.stdout(Stdio::null()).spawn().unwrap() };
        while !clinic.path("morto").join(step).exists() {
            assert!(running.child.try_wait().unwrap().is_none_or(|status| status.success()), "before {step}");
            std::thread::sleep(Duration::from_millis(1));
        }
    }
    // The last run may have finished before it was killed.
    if !clinic.path("morto/identity").exists() {
        clinic.run_expecting(0, &command);
    }
    clinic.assert_prints(1, &command, "is a node's directory");
    clinic.run_expecting(
        0,
        &format!(
            "plantaod verify --config centro/plantaod.toml --set node.data_dir={}",
            clinic.path("morto").display()
        ),
    );
}

pub(crate) async fn lost_cluster_is_restored_to_before_the_attack(clinic: &mut BackupFixture) {
    let (world, patient) = (&clinic.world, clinic.world.patients[1]);
    let consent = gallery::record_image_consent(world, patient).await;
    let (before, at) = (list_bookings(world, START).await, cluster_time_now(world).await);
    let attacker = world.cluster.client("rede/integration/invasor", &["centro"]);
    cancel(&attacker, clinic.bookings[1], 1).await;
    amend(&attacker, clinic.record).await;
    let revocation = wire::RevokeConsentRequest {
        header: None,
        consent_id: consent.to_wire(),
        seen_version: 1,
        reason: "não".into(),
    };
    world.client_of("centro").revoke_consent(revocation).await.unwrap();
    let list_consents = wire::ListConsentsRequest {
        read: Some(LINEARIZABLE),
        patient_id: patient.to_wire(),
        page: None,
        to_revoke: false,
    };
    let revoked: Vec<_> = world.client_of("centro").consents(list_consents.clone()).try_collect().await.unwrap();
    clinic.run_expecting(
        0,
        "plantao pki revoke --dir autoridade unit/rede/integration/invasor --reason key-compromise --push --yes",
    );
    clinic.run_expecting(0, "plantao backup attach disco");
    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(
        0,
        "rm -r centro/data jardins/data cofre/data centro/tls/revoked.pem jardins/tls/node.* cofre/tls/node.*",
    );

    let extract = format!("plantaod extract --from disco --recovery-file papel.txt --at {at} --out antes-do-ataque");
    clinic.assert_prints(0, &extract, "1 consent revoked since then stays revoked");
    clinic.run_expecting(0, &format!("grep {consent} antes-do-ataque/records.ndjson | grep -q inactive"));

    let restored = clinic.run_json(0, &clinic.restore_command("centro/data", &format!("--from disco --at {at}")));
    assert_eq!(
        ["incarnation", "consents_revoked_again", "revoked_certificates"].map(|key| &restored[key]),
        [2, 1, 1],
        "{restored}"
    );
    clinic.world.cluster.start_node("centro").await;
    for name in ["jardins", "cofre"] {
        let cluster = &mut clinic.world.cluster;
        let (at, token) = (
            cluster.nodes().iter().position(|node| node.name() == name).unwrap(),
            cluster.create_join_token(name == "jardins").await,
        );
        cluster.join(at, &token).await.unwrap();
        cluster.start_node(name).await;
    }
    let world = &clinic.world;
    world.cluster.assert_digests_agree().await;
    until("the root key", || async { world.cluster.status("jardins").await.unwrap().unsealed.then_some(()).ok_or(()) })
        .await;
    assert_eq!(
        (list_bookings(world, START).await, read_record(world, clinic.record).await),
        (before, RECORD_TEXT.into())
    );
    gallery::assert_reads_back(world, clinic.image_id, &clinic.image_bytes, &["centro", "jardins"]).await;
    gallery::wait_for_off_site_copy(world, clinic.image_id).await;
    let consents: Vec<_> = world.client_of("jardins").consents(list_consents).try_collect().await.unwrap();
    assert!(consents.len() == 1 && consents[0].revoked, "{consents:?}");
    assert_eq!(consents[0].revoked_ms, revoked[0].revoked_ms);
    let request =
        wire::ListAccessesRequest { read: Some(LINEARIZABLE), patient_id: patient.to_wire(), ..Default::default() };
    let accesses =
        world.cluster.client("rede/auditor/fiscal", &["centro"]).patient_accesses_with_gaps(request).await.unwrap().0;
    let revocations = accesses.into_iter().filter_map(|access| access.entry).filter(|entry| entry.action == "revoke");
    assert_eq!(Vec::from_iter(revocations.map(|entry| entry.at_ms)), [revoked[0].revoked_ms]);
    let list = clinic.run_json(0, "plantao todo");
    let lost = list["items"].as_array().unwrap().iter().filter(|it| it["id"].as_str().unwrap().starts_with("removed-"));
    assert_eq!(lost.count(), 2, "both former units had the root key: {list}");
    dropped_accesses_are_reported_and_extracted(clinic, &at).await;
    clinic.add_records(20).await;
}

/// The attacker worked after `at`, so only the former timeline on the disk has those accesses.
async fn dropped_accesses_are_reported_and_extracted(clinic: &BackupFixture, at: &str) {
    let auditor = clinic.world.cluster.client("rede/auditor/fiscal", &["centro"]);
    let is_dropped = |gap: &wire::Gap| gap.kind() == wire::GapKind::DroppedTrail;
    let (read, patient_id) = (Some(LINEARIZABLE), clinic.world.patients[0].to_wire());
    let request =
        wire::ListEntriesRequest { read, patient_id: patient_id.clone(), page_size: 500, ..Default::default() };
    let gaps = auditor.list_entries(request).await.unwrap().gaps;
    let stretch = gaps.into_iter().find(is_dropped).expect("the restore dropped a stretch");
    let verified = auditor.verify_trail(wire::VerifyTrailRequest { read }).await.unwrap();
    assert!(verified.whole && verified.gaps.contains(&stretch), "{verified:?}");
    for (since_ms, is_incomplete) in [(0, true), (stretch.until_ms, false)] {
        let request = wire::ListAccessesRequest { read, patient_id: patient_id.clone(), since_ms, after_sequence: 0 };
        let gaps = auditor.list_accesses(request).await.unwrap().gaps;
        assert_eq!(gaps.iter().any(is_dropped), is_incomplete, "{gaps:?}");
    }

    let officer = People::create_in(&clinic.world).await.officer().await;
    let id = || random_id().to_wire();
    let request = wire::OpenIncidentRequest { id: id(), title: "Invasão".into(), ..Default::default() };
    let number = officer.open_incident(request).await.unwrap().version;
    for (to_ms, expected) in [(stretch.since_ms, vec![]), (stretch.until_ms, vec![stretch.clone()])] {
        let from_ms = stretch.since_ms - 1_000;
        let scope = wire::IncidentScope { actor_ids: vec![id()], from_ms, to_ms, ..Default::default() };
        let step = Some(wire::incident_entry::Step::Scope(scope));
        let entry = Some(wire::IncidentEntry { step, ..Default::default() });
        let request = wire::AddIncidentEntryRequest { header: None, id: id(), number, entry };
        officer.with_scan_timeouts().add_incident_entry(request).await.unwrap();
        let file = officer.get_incident(wire::GetIncidentRequest { read, number }).await.unwrap();
        assert_eq!(file.incident.unwrap().gaps, expected);
        let report: serde_json::Value = serde_json::from_str(&file.report.unwrap().json).unwrap();
        assert_eq!(report["dropped_trail"].as_array().unwrap().len(), expected.len(), "{report}");
        assert_eq!(plantao_privacy::list_affected_patients(&officer, number).await.unwrap().1, expected);
    }

    clinic.flush_archives().await;
    let extract = format!(
        "plantaod extract --from disco --from centro/data --recovery-file papel.txt --affected \
         --identity rede/integration/invasor --since {at} --out afetados"
    );
    let refusal = output_text(&clinic.run_expecting(1, &extract));
    let ids = Vec::from_iter(refusal.split("--history ").skip(1).filter_map(|rest| rest.split([',', '\n']).next()));
    assert_eq!(ids.len(), 2, "{refusal}");
    clinic.assert_prints(0, &format!("{extract} --history {}", ids[0]), "affected patients written");
    assert!(std::fs::read_to_string(clinic.path("afetados/afetados.csv")).unwrap().lines().count() > 1);
}

pub(crate) async fn restore_runbooks_work_without_the_old_ca(clinic: &mut BackupFixture) {
    let at = cluster_time_now(&clinic.world).await;
    clinic.run_expecting(0, "plantao backup attach disco");
    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(0, "rm autoridade && rm -r centro/data centro/tls centro/keys/*");
    clinic.run_expecting(
        0,
        "umask 077; for key in root storage; do head -c 32 /dev/urandom > centro/keys/$key.key; done",
    );
    let ransomware = sections_under(include_str!("../../../docs/operacao/tudo-perdido.md"), &["Ransomware"]);
    for command in [&ransomware, include_str!("../scripts/restore-network.md")].into_iter().flat_map(parse_commands) {
        match command.as_str() {
            "plantaod run --config centro/plantaod.toml" => clinic.world.cluster.start_node("centro").await,
            _ => drop(clinic.run_expecting(0, &command.replace("2026-12-22 17:55", &at))),
        }
    }
    clinic.assert_prints(0, "cat documentos/agenda.csv", PEOPLE[0].name);
    let cli = "plantao --ca operador/ca.crt --cert operador/plantonista.crt --key operador/plantonista.key";
    let at = clinic.world.cluster.prepare_node(NodeSpec::unit("nova"));
    let (centro, config) = (clinic.world.cluster.node("centro"), clinic.world.cluster.nodes()[at].directory());
    let token = clinic.terminal.run_with_retries(&clinic.world, &format!("{cli} token create --yes -o json")).await;
    std::fs::write(clinic.path("token"), token.stdout).unwrap();
    clinic.run_expecting(
        0,
        &format!(
            "plantao pki issue --dir autoridade --out nova --new-node nova && cp nova/ca.crt {}/tls",
            config.display()
        ),
    );
    let join = format!(
        "plantaod join --config {}/config.toml --peer {} --token-file token",
        config.display(),
        centro.peer_address()
    );
    clinic.assert_prints(0, &format!("{join} --certificate nova/nova.crt --key nova/nova.key"), "node 6 (nova)");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn single_restored_node_serves_an_image_that_other_nodes_held() {
    let mut clinic = BackupFixture::start(&[]).await;
    until("three copies", || async {
        let counts = ["centro", "jardins", "cofre"].map(|name| gallery::chunk_files(&clinic.world, name).len());
        if counts.contains(&0) { Err(counts) } else { Ok(()) }
    })
    .await;
    clinic.world.cluster.add_node(NodeSpec { voter: false, ..NodeSpec::unit("moema") }).await;
    clinic.terminal.place_node_files(&clinic.world, "moema");
    clinic.run_expecting(0, "plantao backup attach disco");
    assert!(gallery::chunk_files(&clinic.world, "moema").is_empty(), "the image has its places already");

    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(0, "rm -r moema/data");
    clinic.run_expecting(
        0,
        &clinic.restore_command("moema/data", "--from disco").replace("--config centro/", "--config moema/"),
    );
    clinic.world.cluster.start_node("moema").await;
    gallery::assert_reads_back(&clinic.world, clinic.image_id, &clinic.image_bytes, &["moema"]).await;
}
