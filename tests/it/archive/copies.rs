//! `plantao backup` with disks.

use super::{BackupFixture, RECORD_TEXT};
use plantao_net::archive::ArchiveSource as _;
use plantao_test_harness::clinic::world::PEOPLE;
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::machine::disks::Tmpfs;
use plantao_test_harness::manual::{parse_commands, sections_under};
use plantao_test_harness::scan::PlaintextScanner;
use plantao_test_harness::wait::until;
use plantao_test_needs::skip;
use std::process::Stdio;
use std::time::{Duration, Instant};

/// Runs the commands of the manual's page on backups, including `sha256sum`, `openssl` and all five drills.
pub(crate) fn backup_manual_page_works_as_printed(clinic: &BackupFixture) {
    let has_openssl = clinic.terminal.run(&clinic.world, "openssl version").status.success();
    let page = include_str!("../../../docs/operations/backups.md");
    for command in parse_commands(&sections_under(page, &["The first copy on a disk", "Drills", "Check a copy"])) {
        if command.contains("openssl") && !has_openssl {
            skip("openssl is not on this machine");
        } else {
            clinic.run_expecting(0, &command);
        }
    }
    let drills = clinic.run_json(0, "plantao drill list");
    assert_eq!(drills["drills"].as_array().unwrap().len(), 6, "the backup has run one too");
    for drill in drills["drills"].as_array().unwrap() {
        let figures = |key: &str| [0, 1, 2].map(|module| drill["measures"][module][key].as_u64().unwrap());
        assert_eq!((figures("restored"), figures("compared")), (figures("live"), [6, 50, 1]), "{drill}");
    }
    clinic.run_expecting(0, "test ! -e centro/data/drill -a ! -e jardins/data/drill");
}

pub(crate) fn unchanged_backup_writes_little_and_no_plaintext(clinic: &BackupFixture) {
    clinic.run_expecting(0, "plantao backup attach disco");
    let second = clinic.run_json(0, "plantao backup attach disco");
    assert!(second["written_bytes"].as_u64().unwrap() * 100 < second["copy"]["bytes"].as_u64().unwrap(), "{second}");
    let mut scanner = PlaintextScanner::default();
    PEOPLE
        .iter()
        .flat_map(|person| [&person.name, &person.cpf, &person.phone])
        .chain([&RECORD_TEXT])
        .for_each(|text| scanner.add_needle(text));
    let (found, bytes) = scanner.find_in_files(&clinic.path("disco"));
    assert!(found.is_empty() && bytes > 2 << 20, "{found:?} in {bytes} bytes");
    // A chunk that the cluster does not reference is reported, but not deleted yet.
    let stray = format!("disco/chunks/00/{:064}", 0);
    clinic.run_expecting(0, &format!("mkdir -p disco/chunks/00 && echo x >{stray}"));
    clinic.run_expecting(0, "plantao backup attach disco");
    let pruned = &clinic.run_json(0, "plantao backup prune disco --yes")["prune"];
    assert!(pruned["used_chunks"] != 0 && pruned["waiting_chunks"] == 1 && pruned["removed"] == false, "{pruned}");
    clinic.run_expecting(0, &format!("rm {stray} disco/chunks/unnamed.json"));
    clinic.run_expecting(0, &format!("plantao backup forget {}", &second["copy"]["id"].as_str().unwrap()[..8]));
    clinic.assert_prints(0, "plantao backup status", "Nenhuma cópia fora do cluster");
}

pub(crate) async fn only_operators_download_files_and_only_archive_files(clinic: &BackupFixture) {
    let (certificate, key) = clinic.world.cluster.credentials("rede/manager/dona");
    let manager = |words| format!("plantao --cert {} --key {} {words}", certificate.display(), key.display());
    clinic.run_expecting(0, &manager("backup status"));
    clinic.run_expecting(8, &manager("backup attach dela"));
    clinic.run_expecting(8, &manager("drill run deletion"));
    clinic.assert_prints(1, "plantao backup attach cofre/data", "é o diretório de dados de um nó");
    clinic.assert_prints(1, "plantao backup attach sem/disco", "PLT-9080");
    let node = clinic.world.cluster.admin("centro");
    let series = node.flush_archive(Default::default()).await.unwrap().series;
    assert!(node.read(&format!("{series}/grant.txt")).await.unwrap().is_some());
    for path in ["identity".to_owned(), format!("{series}/../../identity")] {
        assert_eq!(node.read(&path).await.unwrap(), None, "{path}");
    }
}

pub(crate) async fn full_backup_disk_keeps_its_previous_backup(clinic: &BackupFixture) {
    clinic.run_expecting(0, "mkdir pequeno");
    let disk = match Tmpfs::mount(&clinic.path("pequeno")) {
        Ok(disk) => disk,
        Err(why) => return skip(&format!("no small disk can be mounted here: {why}")),
    };
    clinic.run_expecting(0, "plantao backup attach pequeno");
    let (before, filler) = (clinic.run_json(0, "plantao backup verify pequeno"), disk.fill_free_space(0).unwrap());
    clinic.add_records(20).await;
    clinic.assert_prints(1, "plantao backup attach pequeno --lang en", "No space left");
    clinic.assert_prints(1, &clinic.restore_command("pequeno/dados", "--from disco"), "No space left");
    assert_eq!(clinic.run_json(0, "plantao backup verify pequeno")["check"]["restore"], before["check"]["restore"]);
    std::fs::remove_file(filler).unwrap();
    clinic.run_expecting(0, "plantao backup attach pequeno");
    clinic.run_expecting(0, &clinic.restore_command("pequeno/dados", "--from disco --set 'chunks.reserve=0 B'"));
}

/// The kernel's own driver is missing on many machines, so a driver in user space mounts a real FAT32 image.
pub(crate) fn fat32_disk_is_refused_at_its_first_backup(clinic: &BackupFixture) {
    let mount = "PATH=$PATH:/usr/sbin && mkdir fat && truncate -s 64M fat.img && mkfs.vfat -F 32 fat.img && \
                 (mount -o loop fat.img fat || fusefat -o rw+ fat.img fat) >/dev/null 2>&1 && mountpoint fat";
    if !clinic.terminal.run(&clinic.world, mount).status.success() {
        return skip("FAT32 needs root, dosfstools, and the kernel's vfat or fusefat");
    }
    let attached = clinic.terminal.run(&clinic.world, "plantao backup attach fat --lang en");
    let left = output_text(&clinic.run_expecting(0, "ls -A fat; umount fat"));
    let text = output_text(&attached);
    assert!(attached.status.code() == Some(1) && text.contains("FAT32") && text.contains("exFAT or ext4"), "{text}");
    assert_eq!(left.trim(), "");
}

/// Also covers the checks that need the recovery key.
pub(crate) fn verify_reports_what_a_restore_would_give(clinic: &BackupFixture) {
    clinic.run_expecting(0, "plantao backup attach conferido");
    let verify = "plantao backup verify conferido --lang en";
    for words in ["The timeline is continuous", "gives the data of", "Without the recovery key"] {
        clinic.assert_prints(0, verify, words);
    }
    let replayed = clinic.run_json(0, "plantao backup verify conferido --recovery-file papel.txt");
    assert_eq!(["bookings", "images"].map(|kind| &replayed["check"]["replay"]["counts"][kind]), [6, 1], "{replayed}");
    clinic.assert_prints(1, &format!("echo 0000 >errado.txt; {verify} --recovery-file errado.txt"), "did NOT rebuild");
    for command in ["attach conferido/archive", "attach conferido/chunks/nova", "verify conferido/archive"] {
        clinic.assert_prints(7, &format!("plantao backup {command} --lang en"), "/conferido instead");
    }
    clinic.run_expecting(0, "test ! -e conferido/archive/archive && test ! -e conferido/chunks/nova");
    clinic.assert_prints(
        9,
        &format!("rm -r conferido/chunks conferido/archive/*/heads/*.images && {verify}"),
        "chunks/lists",
    );
    clinic.assert_prints(9, &format!("{verify} --recovery-file papel.txt"), "chunks/");
    clinic.assert_prints(9, "plantaod verify --from conferido --recovery-file papel.txt", "chunks/");
    clinic.run_expecting(0, "plantao backup attach conferido");
    assert_eq!(clinic.run_json(0, "plantaod verify --from conferido --recovery-file papel.txt")["counts"]["images"], 1);
}

pub(crate) fn a_node_replaces_a_corrupt_archive_file(clinic: &BackupFixture) {
    clinic.corrupt_file("jardins/data/archive/*/snapshots/*");
    clinic.run_expecting(0, "plantao backup attach disco --node jardins");
    clinic.run_expecting(0, "plantao drill run ransomware");
}

pub(crate) async fn backup_obeys_the_bandwidth_limit_and_resumes_after_unplugging(clinic: &mut BackupFixture) {
    clinic.restart("centro", &["links.bulk=archive = else 4 Mbit/s"]).await;
    let (attach, began) = ("plantao backup attach lento --node centro", Instant::now());
    let running = clinic.terminal.shell(&clinic.world, attach).stderr(Stdio::piped()).spawn().unwrap();
    until("the first file", || async { clinic.path("lento/archive").metadata() }).await;
    clinic.assert_prints(11, "plantao backup detach lento", "PLT-9084");
    clinic.run_expecting(0, "mv lento puxado");
    let text = output_text(&running.wait_with_output().unwrap());
    assert!(text.contains("o disco foi desconectado") && !clinic.path("lento").exists(), "{text}");
    clinic.run_expecting(0, "mv puxado lento");
    clinic.assert_prints(7, "plantao backup detach lento", "PLT-9083");
    clinic.run_expecting(0, attach);
    assert!(began.elapsed() > Duration::from_secs(4), "2 MiB of images at 4 Mbit/s");
    clinic.run_expecting(0, "plantao backup verify lento");
}
