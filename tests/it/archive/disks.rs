//! Backup disks as loop devices: missing, cloned, foreign, and plugged in by somebody who has no terminal.

use crate::status::alerts::{expect, mail_server};
use plantao_client::AdminNode;
use plantao_proto::admin::v1;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::{RunningCommand, Site};
use plantao_test_needs::{has_python, skip};
use serde_json::Value;

const BACK_UP: &str = "plantao backup attach /media/cofre/plantao";

/// One USB port: a loop device that takes one image at a time.
struct UsbPort<'a> {
    site: &'a Site,
    /// A link to the device while a disk is plugged in.
    link: String,
}

impl UsbPort<'_> {
    fn plug(&self, image: &str) {
        self.site.run("centro", &format!("ln -s $(losetup --find --show {image}) {}", self.link));
    }

    fn unplug(&self) {
        self.site.run("centro", &format!("device=$(readlink {0}) && rm {0} && losetup --detach $device", self.link));
    }

    /// Plugs in a disk and mounts it for one command of the operator.
    fn by_hand(&self, image: &str, command: &str) -> String {
        self.plug(image);
        let expected_text = self.site.run("centro", &format!("mount {} /media/cofre && {command}", self.link));
        self.site.run("centro", "umount /media/cofre");
        self.unplug();
        expected_text
    }

    fn serve(&self, server: &str) -> RunningCommand {
        let flags = format!("--socket /media/{server}.sock --mount-point /media/auto --device {}", self.link);
        self.site.spawn(server, &format!("exec plantao backup auto {flags}"))
    }

    /// Plugs in a disk, waits for `words` on the web page at `host`, and unplugs it. Returns whether a byte of the disk changed.
    fn plug_in_and_wait(&self, image: &str, host: &str, words: &str) -> bool {
        let (page, sum) = (format!("curl -sS http://{host}:7480/"), format!("cksum {image}"));
        let before = self.site.run("centro", &sum);
        self.plug(image);
        self.site.until("centro", &page, 0, words);
        self.unplug();
        self.site.until("centro", &format!("{page} | grep -ci backup"), 1, "0");
        self.site.run("centro", &sum) != before
    }
}

impl Drop for UsbPort<'_> {
    fn drop(&mut self) {
        let clean = format!("umount /media/cofre /media/auto; losetup --detach $(readlink {0}); rm {0}", self.link);
        self.site.spawn("centro", &clean).end();
    }
}

fn port(site: &Site) -> UsbPort<'_> {
    UsbPort { site, link: site.path("usb").display().to_string() }
}

fn set_up(site: &mut Site, server: &str, flags: &str) -> String {
    let names = format!("--network clinica --name centro --authority /media/autoridade-{server}");
    site.follow(&format!(
        "```console\n{server}# plantaod setup {names} --set archive.socket=/media/{server}.sock {flags}\n```"
    ));
    site.address(server)
}

/// Returns the cluster's known copies on this medium.
fn copies(site: &Site, medium: &str) -> Vec<Value> {
    let all = site.json("centro", "plantao backup status")["copies"].as_array().unwrap().clone();
    all.into_iter().filter(|copy| copy["medium"] == medium).collect()
}

#[test]
fn a_backup_goes_only_to_a_known_disk() {
    if !has_python("socketserver") {
        return;
    }
    let mut site = Site::new();
    let prepare = "mkdir -p /media/cofre && for disk in a b foreign; do truncate -s 24M $disk && mkfs.ext4 -q $disk; done \
                   && command -v curl && mount -o loop a /media/cofre && umount /media/cofre";
    if let (1.., why) = site.spawn("centro", prepare).end() {
        return skip(&format!("no ext4 disk can be mounted here: {why}"));
    }
    let centro = set_up(&mut site, "centro", r#"--set 'notices.after="1s"'"#);
    a_folder_is_named_and_a_missing_disk_is_refused(&site);
    a_clone_becomes_a_copy_of_its_own(&site);
    the_socket_only_copies(&site);
    let _server = mail_server(&site);
    site.run(
        "centro",
        "plantao notice set --smtp 10.0.0.1:2525 --security none --from a@c.example --to dona@c.example",
    );
    let before_last_update = copies(&site, "disk");
    plugging_in_a_known_disk_starts_its_backup(&site, &centro);
    a_second_disk_that_does_not_mount_gets_an_e_mail_of_its_own(&site, &centro);

    // A rehearsal from the disk that the service wrote last.
    port(&site).by_hand("a", "cp -a /media/cofre/plantao /media/ensaio");
    a_restore_holds_e_mail_and_names_its_own_flags(&site);
    let spare = set_up(&mut site, "reserva", "--restore /media/ensaio --recovery-file papel.txt --no-mail");
    let mail = &site.json("reserva", "plantao notice show")["mail"];
    assert!(mail["server"] == "" && mail["waiting"] == serde_json::json!([]), "{mail}");
    assert!(site.run("reserva", "plantao unit list").contains("Unidade Nova"));
    // The rows stored on the disk record only the disk's second-to-last update.
    let restored = site.json("reserva", "plantao backup status")["copies"].take();
    let newest = |all: &[Value]| {
        let disks = all.iter().filter(|copy| copy["medium"] == "disk");
        disks.map(|copy| copy["seen_at"].as_str().unwrap().to_owned()).max()
    };
    assert!(newest(restored.as_array().unwrap()) > newest(&before_last_update), "{restored}");
    let usb = port(&site);
    let service = usb.serve("reserva");
    assert!(!usb.plug_in_and_wait("a", &spare, "a TI precisa confirmar este disco"));
    drop(service);
    usb.by_hand("a", &format!("PLANTAO_CONFIG=../reserva/contexts.toml {BACK_UP}"));
    let _service = usb.serve("reserva");
    assert!(usb.plug_in_and_wait("a", &spare, "Backup concluído"));
}

#[test]
fn a_disk_that_loses_a_folder_or_its_id_or_keeps_rotting_is_no_backup() {
    let mut site = Site::new();
    let prepare = "mkdir -p /media/cofre && truncate -s 25M a && mkfs.ext4 -q a && mount -o loop a /media/cofre && umount /media/cofre";
    if let (1.., why) = site.spawn("centro", prepare).end() {
        return skip(&format!("no ext4 disk can be mounted here: {why}"));
    }
    set_up(&mut site, "centro", "");
    let (usb, restorable) =
        (port(&site), || Vec::from_iter(copies(&site, "disk").iter().map(|copy| copy["restorable"] == true)));
    usb.by_hand(
        "a",
        &format!("{BACK_UP} && for _ in 1 2; do echo x >/media/cofre/plantao/label.json && {BACK_UP}; done"),
    );
    assert!(site.run("centro", "plantao todo").contains("2 backups tiveram de substituir"));
    assert_eq!(restorable(), [true]);

    assert!(
        usb.by_hand("a", &format!("echo x >/media/cofre/plantao/copy.id && {BACK_UP}"))
            .contains("agora conta como falho")
    );
    assert_eq!(restorable().iter().filter(|is_restorable| **is_restorable).count(), 1, "the former id has failed");

    site.run("centro", "debugfs -w -R 'zap_block -f plantao/archive -p 7 0' a");
    assert!(usb.by_hand("a", "! plantao backup verify /media/cofre/plantao").contains("PLT-9083"));
    assert_eq!(restorable(), [false; 2]);
}

fn a_folder_is_named_and_a_missing_disk_is_refused(site: &Site) {
    let expected_text =
        site.run("centro", "plantao backup attach pasta && plantao backup detach pasta && plantao backup status");
    assert_eq!(expected_text.matches("é uma pasta comum").count(), 2, "{expected_text}");
    assert!(
        expected_text.contains("Nenhuma cópia fora do cluster") && !expected_text.contains("ejetar"),
        "{expected_text}"
    );
    assert_eq!(copies(site, "folder")[0]["offline"], false);

    let expected_text = port(site).by_hand("a", &format!("{BACK_UP} && plantao backup detach /media/cofre/plantao"));
    assert!(
        expected_text.contains("basta conectar este disco") && expected_text.contains("Pode ejetar"),
        "{expected_text}"
    );
    assert!(expected_text.contains("Um teste restaurou os dados"), "{expected_text}");
    let expected_text = port(site).by_hand("a", &format!("{BACK_UP} && plantao todo && plantao compliance 321; true"));
    assert!(
        !expected_text.contains("Um teste restaurou")
            && expected_text.contains("ransomware")
            && expected_text.contains("todos os dados"),
        "{expected_text}"
    );
    site.until("centro", "plantao todo | grep -c ransomware", 1, "0");
    assert!(site.run("centro", "plantao compliance 321; true").contains("o backup offline vai até"));
    assert!(port(site).by_hand("a", "plantao todo").contains("ransomware"), "it is back, without a backup");
    for place in ["cofre", "cofre/plantao", "cofre/outra", "cofer"] {
        site.until("centro", &format!("plantao backup attach /media/{place}"), 6, "PLT-9101");
    }
    site.run("centro", "test ! -e /media/cofer && rmdir /media/cofre && mkdir /media/cofre");
    site.run("centro", "plantao backup attach /media/cofer --folder && plantao backup attach /media/cofer");
}

fn a_clone_becomes_a_copy_of_its_own(site: &Site) {
    let usb = port(site);
    usb.by_hand("a", "cp -a /media/cofre/plantao clone");
    usb.by_hand("b", &format!("cp -a clone /media/cofre/plantao && {BACK_UP}"));
    assert_eq!(copies(site, "disk").len(), 2);
    // This clone has the same UUID too, and is detected only when the two disks are used alternately.
    site.run("centro", "cp b twin");
    for image in ["b", "twin", "a", "b", "twin"] {
        usb.by_hand(image, BACK_UP);
    }
    site.until("centro", r#"plantao backup status -o json | grep -c '"offline": true'"#, 0, "3");
}

fn the_socket_only_copies(site: &Site) {
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let node = AdminNode::at_socket(&site.path("media/centro.sock"));
        let copies = node.get_archive(v1::GetArchiveRequest {}).await.unwrap().copies;
        let known = copies.into_iter().find(|copy| copy.automatic).unwrap();
        let unknown = v1::ArchiveCopy { id: vec![7; 16].into(), volume: "7".into(), ..known.clone() };
        for (copy, forget) in [(known, true), (unknown, false)] {
            assert!(node.note_copy(v1::NoteCopyRequest { copy: Some(copy), forget }).await.is_err());
        }
        let drill = v1::StartDrillRequest { scenario: v1::DrillScenario::Deletion.into(), copy: String::new() };
        assert!(node.start_drill(drill).await.is_err() && node.get_status().await.is_err());
    });
    assert_eq!(site.run("centro", "stat -c %a /media/centro.sock"), "600\n");
}

fn plugging_in_a_known_disk_starts_its_backup(site: &Site, host: &str) {
    let usb = port(site);
    // This file has expired. The operator of this disk is not root.
    let old = "$(echo /media/cofre/plantao/archive/node-*)/log/20200101T000000.000Z-000000000001-000000000001-00000-00000000.plt";
    usb.by_hand("a", &format!("mkdir -p $(dirname {old}) && echo x >{old} && touch -d 2020-01-01 {old}"));
    if has_faketime() {
        let ahead = format!("LD_PRELOAD={FAKETIME} FAKETIME=+2d FAKETIME_DONT_FAKE_MONOTONIC=1 {BACK_UP}");
        assert!(usb.by_hand("a", &format!("{ahead} && test -e {old}")).contains("relógio deste computador"));
    }
    usb.by_hand(
        "a",
        "chown -R 1234 /media/cofre/plantao && shred -x -n 1 /media/cofre/plantao/archive/*/snapshots/*.plt",
    );
    site.run("centro", "plantao unit add nova --name 'Unidade Nova'");
    let service = usb.serve("centro");
    // Repairing the disk makes a trial restore due.
    let drills = || site.json("centro", "plantao drill list")["drills"].as_array().unwrap().len();
    let before = drills();
    usb.plug("a");
    site.until("centro", &format!("curl -sS http://{host}:7480/"), 0, "Pode desconectar o disco");
    site.until("centro", "plantao backup status", 0, "disco ainda conectado");
    assert_eq!(drills(), before + 1);
    site.run("centro", "! mountpoint -q /media/auto");
    usb.unplug();
    site.until("centro", "plantao backup status | grep -c 'ainda conectado'", 1, "0");

    site.run("centro", "mkfs.ext4 -qF -U $(blkid -p -s UUID -o value a) foreign");
    assert!(!usb.plug_in_and_wait("foreign", host, "O backup falhou"), "it has only the UUID of a known disk");
    drop(service);
    usb.by_hand("a", &format!("test ! -e {old} && test -z \"$(find /media/cofre/plantao -user root)\""));
}

/// The first disk at this path has already failed, and is not repaired.
fn a_second_disk_that_does_not_mount_gets_an_e_mail_of_its_own(site: &Site, host: &str) {
    expect(site, "falhou", "dona");
    // Linux refuses a file system with a feature that it does not know.
    site.run("centro", "debugfs -w -R 'feature FEATURE_I31' b");
    let usb = port(site);
    let _service = usb.serve("centro");
    assert!(!usb.plug_in_and_wait("b", host, "O backup falhou"));
    expect(site, "falhou", "dona dona");
}

fn a_restore_holds_e_mail_and_names_its_own_flags(site: &Site) {
    let copy = "/media/ensaio --recovery-file papel.txt";
    let restore = format!("plantaod restore --lang pt-br --set node.data_dir=$PWD/restaurado --from {copy}");
    let expected_text = site.run("centro", &restore);
    assert!(
        expected_text.contains("o e-mail está retido") && expected_text.contains("real-cluster"),
        "{expected_text}"
    );
    let setup = "plantaod setup --network clinica --name centro --host 10.0.0.9 --authority /media/outra";
    let expected_text =
        site.until("cedo", &format!("{setup} --restore {copy} --at '2020-01-01 08:00'"), 2, "com --restore");
    assert!(!expected_text.contains("--from"), "{expected_text}");
}
