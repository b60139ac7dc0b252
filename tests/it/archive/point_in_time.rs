//! The content of a node's own archive.

use super::{BackupFixture, START};
use crate::clinic::undo::{cancel, cluster_time_now, move_booking};
use plantao_net::archive::{
    ArchiveHead, ArchiveLocation, ArchiveSigner, ArchiveWritePermit, Catalog, FileKind, SeriesListing,
};
use plantao_net::time::parse_rfc3339;
use plantao_node_ops::backup::archive::{ArchiveSecret, ArchiveSources, LostFilePolicy, create_scratch_store, replay};
use plantao_node_rules::{AppointmentId, rows};
use plantao_node_store::crypto::RecoveryKey;
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_proto::public::v1::{Demographics, RegisterPatientRequest};
use plantao_test_harness::clinic::world::{DAY, MINUTE, PEOPLE, random_id};
use plantao_test_harness::wait::until;
use tokio::task::block_in_place;

fn archive_sources(clinic: &BackupFixture, place: &str) -> ArchiveSources {
    let recovery_key = RecoveryKey::parse(std::fs::read_to_string(clinic.path("papel.txt")).unwrap().trim()).unwrap();
    let places = [clinic.path(place).display().to_string()];
    block_in_place(|| {
        ArchiveSources::open(
            tokio::runtime::Handle::current(),
            &places,
            ArchiveSecret::RecoveryKey(recovery_key),
            LostFilePolicy::Refuse,
        )
    })
    .unwrap()
}

/// Runs on the node without the root key, whose log is purged long before its archive interval ends.
pub(crate) async fn archive_rebuilds_the_state_at_each_moment(clinic: &BackupFixture) {
    let (world, software, mut moments) = (&clinic.world, clinic.world.client_of("centro"), Vec::new());
    for (nth, version) in (0..20).zip(1..) {
        clinic.add_records(80).await;
        match nth {
            19 => cancel(&software, clinic.bookings[0], version).await,
            _ => {
                move_booking(
                    &software,
                    clinic.bookings[0],
                    version,
                    world.centro.slot(0, START + DAY + nth * MINUTE, 30),
                )
                .await
            }
        }
        moments
            .push((world.cluster.assert_digests_agree().await, parse_rfc3339(&cluster_time_now(world).await).unwrap()));
    }
    let (first_digest, _) = &moments[0];
    assert!(world.cluster.status("cofre").await.unwrap().purged_index > first_digest.applied_index);
    clinic.flush_archives().await;
    let sources = archive_sources(clinic, "cofre/data");
    let rebuild = |at_ms| {
        let scratch = tempfile::tempdir().unwrap();
        let state = create_scratch_store(scratch.path(), sources.cluster()).unwrap();
        (block_in_place(|| replay(&sources, at_ms, &*state, &|_| ())).unwrap(), state, scratch)
    };
    let newest = rebuild(None);
    let ((_, newest_state, _), booking) = (&newest, AppointmentId::from_bytes(*clinic.bookings[0].as_bytes()));
    let mut compared = 0;
    for (digest, at_ms) in moments {
        let (replayed, state, _) = &rebuild(Some(at_ms));
        // A node may have written an entry of its own between the two reads.
        if replayed.last.index == digest.applied_index {
            assert_eq!(state.meta().content.as_slice(), digest.content);
            compared += 1;
        }
        let versions = (1..).map_while(|version| rows::appointment_version(newest_state, booking, version).unwrap());
        let version = versions.take_while(|version| version.at.millis() <= at_ms).last().unwrap();
        let then = rows::appointment(state, booking).unwrap().unwrap();
        assert_eq!((then.slot, then.state), (version.slot, version.state));
    }
    assert!(compared >= 10 && sources.check_loss().unwrap().is_empty(), "{compared}");
}

/// Uses an archive head that lacks one key file, as an erasure would leave it.
pub(crate) async fn without_one_key_exactly_that_patient_is_unreadable(clinic: &BackupFixture) {
    let (world, patient) = (&clinic.world, random_id());
    let demographics = Some(Demographics { name: "Esquecida Para Sempre".into(), ..Default::default() });
    let request = RegisterPatientRequest {
        header: None,
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        demographics,
    };
    world.client_of("centro").register_patient(request).await.unwrap();
    world.client_of("centro").add_record(world.record_request(random_id(), patient)).await.unwrap();
    clinic.run_expecting(0, "plantao backup attach apagado");
    let (place, sources) =
        (ArchiveLocation::open_private(&clinic.path("apagado")).unwrap(), archive_sources(clinic, "apagado"));
    let mut old = SeriesListing::read_from(&place).await.unwrap().catalogs.remove(0);
    let newest_keys = *old.files.keys().rfind(|name| name.kind == FileKind::Keys).unwrap();
    old.files.remove(&newest_keys);
    let signer = ArchiveSigner::from_seed(&[7; 32]);
    let grant = ArchiveWritePermit { node_key: signer.public_key(), ..ArchiveWritePermit::clone(&old.head.grant) };
    let head = ArchiveHead {
        grant: grant.sign(ArchiveKeys::derive_from_root(sources.root_key(), sources.cluster()).signer()),
        ..old.head.clone()
    };
    clinic.run_expecting(
        0,
        &format!(
            "cd apagado && rm -r {0}/heads {0}/spare && mv {0} {1}",
            old.head.series_folder(),
            head.series_folder()
        ),
    );
    for (path, bytes) in Catalog::sign(head, old.files, &signer).index_files() {
        place.write(&path, bytes).await.unwrap();
    }
    // No erasure list names the key, so it counts as lost.
    let extract = "plantaod extract --from apagado --recovery-file papel.txt";
    clinic.assert_prints(9, &format!("{extract} --out recusado"), "the keys of 1 patient");
    clinic.assert_prints(0, &format!("{extract} --accept-loss --out sem-uma"), "1 patient has no key");
    clinic.run_expecting(
        1,
        &format!(
            "grep -r Esquecida sem-uma || grep -r {patient} sem-uma --exclude=trail.ndjson --exclude=carried.ndjson"
        ),
    );
    PEOPLE.iter().for_each(|person| clinic.assert_prints(0, "cat sem-uma/pacientes.csv", person.name));
    an_extract_without_the_last_log_files_ends_earlier(clinic).await;
}

async fn an_extract_without_the_last_log_files_ends_earlier(clinic: &BackupFixture) {
    // An extract prints whole seconds.
    clinic.run_expecting(0, "plantao backup attach cortado && ls cortado/archive/*/log/* >cortado.antes && sleep 2");
    clinic.add_records(1).await;
    clinic.run_expecting(0, "plantao backup attach cortado");
    let end = |out| {
        let extract = format!("plantaod extract --from cortado --recovery-file papel.txt --accept-loss --out {out}");
        clinic.run_expecting(0, &format!("{extract} | grep 'holds what happened up to'")).stdout
    };
    let whole = end("inteiro");
    clinic.run_expecting(0, "ls cortado/archive/*/log/* | grep -vxFf cortado.antes | xargs rm");
    assert!(end("encurtado") < whole);
}

pub(crate) async fn archive_pause_is_reported_and_peers_fill_its_gap(clinic: &mut BackupFixture) {
    // Set the reserve so that the free space is between one and two times the reserve.
    let disk = rustix::fs::statvfs(clinic.path("")).unwrap();
    clinic
        .restart("centro", &[&format!("storage.reserve={} MiB", (disk.f_bavail * disk.f_frsize * 2 / 3) >> 20)])
        .await;
    clinic.wait_for_status_text("o backup deste nó está pausado").await;
    clinic.assert_prints(1, "plantao backup attach disco --node centro", "PLT-9085");
    clinic.assert_prints(1, "plantao drill run deletion --node centro", "a clínica precisa do espaço em disco");
    let in_gap = cluster_time_now(&clinic.world).await;
    until("the log to go on without the archive", || async {
        clinic.add_records(200).await;
        let purged = clinic.world.cluster.status("centro").await.unwrap().purged_index;
        if purged > 200 { Ok(()) } else { Err(purged) }
    })
    .await;
    clinic.restart("centro", &[]).await;
    clinic.flush_archives().await;
    clinic.assert_prints(0, "plantao backup status", "O backup de centro tem uma lacuna");
    clinic.assert_prints(0, "cat centro/data/archive/*/heads/*.sha256; true", "# gap ");
    clinic.assert_prints(
        2,
        &clinic.restore_command("novo", &format!("--from centro/data --at {in_gap}")),
        "the archive does not hold",
    );
    let restored = clinic
        .run_json(0, &clinic.restore_command("novo", &format!("--from centro/data --from cofre/data --at {in_gap}")));
    assert_eq!(restored["counts"]["records"], 1, "{restored}");
}
