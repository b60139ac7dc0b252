//! Backup disks as loop devices: missing, cloned, foreign, and plugged in by somebody who has no terminal.

use crate::status::alerts::{expect_recipients, mail_server};
use plantao_client::AdminNode;
use plantao_proto::admin::v1;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::{RunningCommand, SimulatedSite};
use plantao_test_needs::{has_python, skip};
use serde_json::Value;
use std::path::PathBuf;
use std::process::Command;

const BACK_UP: &str = "plantao backup attach /media/cofre/plantao";

/// Makes the site's `/media` a shared mount until the value is dropped. Every `ip netns exec` of another test copies all mounts.
/// Below a private mount, that copy outlives our `umount`, and keeps the loop device attached after the disk was "unplugged".
pub(super) struct SharedMedia {
    path: PathBuf,
}

impl SharedMedia {
    /// Ignores a failure, because a test that may not mount skips itself.
    pub(super) fn mount(site: &SimulatedSite) -> Self {
        site.spawn("centro", "mkdir -p /media/ && mount --bind --make-shared /media/ /media/").wait_for_exit_code();
        Self { path: site.path("media") }
    }
}

impl Drop for SharedMedia {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.path).output();
    }
}

/// One USB port: a loop device that takes one image at a time.
struct UsbPort<'a> {
    site: &'a SimulatedSite,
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
    fn run_with_disk_mounted(&self, image: &str, command: &str) -> String {
        self.plug(image);
        let output = self.site.run("centro", &format!("mount {} /media/cofre && {command}", self.link));
        self.site.run("centro", "umount /media/cofre");
        self.unplug();
        output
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
        self.site.repeat_until("centro", &page, 0, words);
        self.unplug();
        self.site.repeat_until("centro", &format!("{page} | grep -ci backup"), 1, "0");
        self.site.run("centro", &sum) != before
    }
}

impl Drop for UsbPort<'_> {
    fn drop(&mut self) {
        let clean = format!("umount /media/cofre /media/auto; losetup --detach $(readlink {0}); rm {0}", self.link);
        self.site.spawn("centro", &clean).wait_for_exit_code();
    }
}

fn usb_port(site: &SimulatedSite) -> UsbPort<'_> {
    UsbPort { site, link: site.path("usb").display().to_string() }
}

fn set_up(site: &mut SimulatedSite, server: &str, flags: &str) -> String {
    let names = format!("--network clinica --name centro --authority /media/autoridade-{server}");
    site.follow_manual(&format!(
        "```console\n{server}# plantaod setup {names} --set archive.socket=/media/{server}.sock {flags}\n```"
    ));
    site.address(server)
}

/// Returns the cluster's known copies on this medium.
fn known_copies(site: &SimulatedSite, medium: &str) -> Vec<Value> {
    let all = site.run_json("centro", "plantao backup status")["copies"].as_array().unwrap().clone();
    all.into_iter().filter(|copy| copy["medium"] == medium).collect()
}

#[test]
fn a_backup_goes_only_to_a_known_disk() {
    if !has_python("socketserver") {
        return;
    }
    let mut site = SimulatedSite::new();
    let _media = SharedMedia::mount(&site);
    let prepare = "mkdir -p /media/cofre && for disk in a b foreign; do truncate -s 24M $disk && mkfs.ext4 -q $disk; done \
                   && command -v curl && mount -o loop a /media/cofre && umount /media/cofre";
    if let (1.., why) = site.spawn("centro", prepare).wait_for_exit_code() {
        return skip(&format!("no ext4 disk can be mounted here: {why}"));
    }
    let centro = set_up(&mut site, "centro", r#"--set 'notices.after="1s"'"#);
    plain_folder_is_reported_and_a_missing_disk_is_refused(&site);
    cloned_disk_is_registered_as_a_separate_copy(&site);
    backup_socket_refuses_other_admin_calls(&site);
    let _server = mail_server(&site);
    site.run(
        "centro",
        "plantao notice set --smtp 10.0.0.1:2525 --security none --from a@c.example --to dona@c.example",
    );
    let before_last_update = known_copies(&site, "disk");
    plugging_in_a_known_disk_starts_its_backup(&site, &centro);
    second_unmountable_disk_sends_its_own_email(&site, &centro);

    // A rehearsal from the disk that the service wrote last.
    usb_port(&site).run_with_disk_mounted("a", "cp -a /media/cofre/plantao /media/ensaio");
    restore_pauses_email_and_prints_its_flags(&site);
    let spare = set_up(&mut site, "reserva", "--restore /media/ensaio --recovery-file papel.txt --no-mail");
    let mail = &site.run_json("reserva", "plantao notice show")["mail"];
    assert!(mail["server"] == "" && mail["waiting"] == serde_json::json!([]), "{mail}");
    assert!(site.run("reserva", "plantao unit list").contains("Unidade Nova"));
    // The rows stored on the disk record only the disk's second-to-last update.
    let restored = site.run_json("reserva", "plantao backup status")["copies"].take();
    let newest = |all: &[Value]| {
        let disks = all.iter().filter(|copy| copy["medium"] == "disk");
        disks.map(|copy| copy["seen_at"].as_str().unwrap().to_owned()).max()
    };
    assert!(newest(restored.as_array().unwrap()) > newest(&before_last_update), "{restored}");
    let sizes = |all: &[Value]| {
        let disks = all.iter().filter(|copy| copy["medium"] == "disk");
        Vec::from_iter(disks.map(|copy| copy["bytes"].as_u64().unwrap()))
    };
    // A restore does not count the one line that states the number of chunks.
    let (restored, actual) = (sizes(restored.as_array().unwrap()), sizes(&known_copies(&site, "disk")));
    let is_actual = |sizes: &[u64]| sizes.iter().zip(&actual).all(|(size, actual)| size.abs_diff(*actual) < 100);
    assert!(is_actual(&restored) && !is_actual(&sizes(&before_last_update)), "{restored:?}, not {actual:?}");
    let usb = usb_port(&site);
    let service = usb.serve("reserva");
    assert!(!usb.plug_in_and_wait("a", &spare, "a TI precisa confirmar este disco"));
    drop(service);
    usb.run_with_disk_mounted("a", &format!("PLANTAO_CONFIG=../reserva/contexts.toml {BACK_UP}"));
    let _service = usb.serve("reserva");
    assert!(usb.plug_in_and_wait("a", &spare, "Backup concluído"));
}

#[test]
fn damaged_backup_disk_stops_counting_as_restorable() {
    let mut site = SimulatedSite::new();
    let _media = SharedMedia::mount(&site);
    let prepare = "mkdir -p /media/cofre && truncate -s 25M a && mkfs.ext4 -q a && mount -o loop a /media/cofre && umount /media/cofre";
    if let (1.., why) = site.spawn("centro", prepare).wait_for_exit_code() {
        return skip(&format!("no ext4 disk can be mounted here: {why}"));
    }
    set_up(&mut site, "centro", "");
    let (usb, restorable) =
        (usb_port(&site), || Vec::from_iter(known_copies(&site, "disk").iter().map(|copy| copy["restorable"] == true)));
    usb.run_with_disk_mounted(
        "a",
        &format!("{BACK_UP} && for _ in 1 2; do echo x >/media/cofre/plantao/label.json && {BACK_UP}; done"),
    );
    assert!(site.run("centro", "plantao todo").contains("2 backups tiveram de substituir"));
    assert_eq!(restorable(), [true]);

    assert!(
        usb.run_with_disk_mounted("a", &format!("echo x >/media/cofre/plantao/copy.id && {BACK_UP}"))
            .contains("agora conta como falho")
    );
    assert_eq!(restorable().iter().filter(|is_restorable| **is_restorable).count(), 1, "the former id has failed");

    site.run("centro", "debugfs -w -R 'zap_block -f plantao/archive -p 7 0' a");
    assert!(usb.run_with_disk_mounted("a", "! plantao backup verify /media/cofre/plantao").contains("PLT-9083"));
    assert_eq!(restorable(), [false; 2]);
}

fn plain_folder_is_reported_and_a_missing_disk_is_refused(site: &SimulatedSite) {
    let output =
        site.run("centro", "plantao backup attach pasta && plantao backup detach pasta && plantao backup status");
    assert_eq!(output.matches("é uma pasta comum").count(), 2, "{output}");
    assert!(output.contains("Nenhuma cópia fora do cluster") && !output.contains("ejetar"), "{output}");
    assert_eq!(known_copies(site, "folder")[0]["offline"], false);

    let output =
        usb_port(site).run_with_disk_mounted("a", &format!("{BACK_UP} && plantao backup detach /media/cofre/plantao"));
    assert!(output.contains("basta conectar este disco") && output.contains("Pode ejetar"), "{output}");
    assert!(output.contains("Um teste restaurou os dados"), "{output}");
    let output = usb_port(site)
        .run_with_disk_mounted("a", &format!("{BACK_UP} && plantao todo && plantao compliance 321; true"));
    assert!(
        !output.contains("Um teste restaurou") && output.contains("ransomware") && output.contains("todos os dados"),
        "{output}"
    );
    site.repeat_until("centro", "plantao todo | grep -B2 -A2 ransomware && losetup --all", 1, "");
    assert!(site.run("centro", "plantao compliance 321; true").contains("o backup offline vai até"));
    assert!(
        usb_port(site).run_with_disk_mounted("a", "plantao todo").contains("ransomware"),
        "it is back, without a backup"
    );
    for place in ["cofre", "cofre/plantao", "cofre/outra", "cofer"] {
        site.repeat_until("centro", &format!("plantao backup attach /media/{place}"), 6, "PLT-9101");
    }
    site.run("centro", "test ! -e /media/cofer && rmdir /media/cofre && mkdir /media/cofre");
    site.run("centro", "plantao backup attach /media/cofer --folder && plantao backup attach /media/cofer");
}

fn cloned_disk_is_registered_as_a_separate_copy(site: &SimulatedSite) {
    let usb = usb_port(site);
    usb.run_with_disk_mounted("a", "cp -a /media/cofre/plantao clone");
    usb.run_with_disk_mounted("b", &format!("cp -a clone /media/cofre/plantao && {BACK_UP}"));
    assert_eq!(known_copies(site, "disk").len(), 2);
    // This clone has the same UUID too, and is detected only when the two disks are used alternately.
    site.run("centro", "cp b twin");
    for image in ["b", "twin", "a", "b", "twin"] {
        usb.run_with_disk_mounted(image, BACK_UP);
    }
    site.repeat_until("centro", r#"plantao backup status -o json | grep -c '"offline": true'"#, 0, "3");
}

fn backup_socket_refuses_other_admin_calls(site: &SimulatedSite) {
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

fn plugging_in_a_known_disk_starts_its_backup(site: &SimulatedSite, host: &str) {
    let usb = usb_port(site);
    // This file has expired. The operator of this disk is not root.
    let old = "$(echo /media/cofre/plantao/archive/node-*)/log/20200101T000000.000Z-000000000001-000000000001-00000-00000000.plt";
    usb.run_with_disk_mounted("a", &format!("mkdir -p $(dirname {old}) && echo x >{old} && touch -d 2020-01-01 {old}"));
    if has_faketime() {
        let ahead = format!("LD_PRELOAD={FAKETIME} FAKETIME=+2d FAKETIME_DONT_FAKE_MONOTONIC=1 {BACK_UP}");
        assert!(
            usb.run_with_disk_mounted("a", &format!("{ahead} && test -e {old}")).contains("relógio deste computador")
        );
    }
    usb.run_with_disk_mounted(
        "a",
        "chown -R 1234 /media/cofre/plantao && shred -x -n 1 /media/cofre/plantao/archive/*/snapshots/*.plt",
    );
    site.run("centro", "plantao unit add nova --name 'Unidade Nova'");
    let service = usb.serve("centro");
    // Repairing the disk makes a trial restore due.
    let drills = || site.run_json("centro", "plantao drill list")["drills"].as_array().unwrap().len();
    let before = drills();
    usb.plug("a");
    site.repeat_until("centro", &format!("curl -sS http://{host}:7480/"), 0, "Pode desconectar o disco");
    site.repeat_until("centro", "plantao backup status", 0, "disco ainda conectado");
    assert_eq!(drills(), before + 1);
    site.run("centro", "! mountpoint -q /media/auto");
    usb.unplug();
    site.repeat_until("centro", "plantao backup status | grep -c 'ainda conectado'", 1, "0");

    site.run("centro", "mkfs.ext4 -qF -U $(blkid -p -s UUID -o value a) foreign");
    assert!(!usb.plug_in_and_wait("foreign", host, "O backup falhou"), "it has only the UUID of a known disk");
    drop(service);
    usb.run_with_disk_mounted("a", &format!("test ! -e {old} && test -z \"$(find /media/cofre/plantao -user root)\""));
}

/// The first disk at this path has already failed, and is not repaired.
fn second_unmountable_disk_sends_its_own_email(site: &SimulatedSite, host: &str) {
    expect_recipients(site, "falhou", "dona");
    // Linux refuses a file system with a feature that it does not know.
    site.run("centro", "debugfs -w -R 'feature FEATURE_I31' b");
    let usb = usb_port(site);
    let _service = usb.serve("centro");
    assert!(!usb.plug_in_and_wait("b", host, "O backup falhou"));
    expect_recipients(site, "falhou", "dona dona");
}

fn restore_pauses_email_and_prints_its_flags(site: &SimulatedSite) {
    let copy = "/media/ensaio --recovery-file papel.txt";
    let restore = format!("plantaod restore --lang pt-br --set node.data_dir=$PWD/restaurado --from {copy}");
    let output = site.run("centro", &restore);
    assert!(output.contains("o e-mail está retido") && output.contains("real-cluster"), "{output}");
    let setup = "plantaod setup --network clinica --name centro --host 10.0.0.9 --authority /media/outra";
    let output =
        site.repeat_until("cedo", &format!("{setup} --restore {copy} --at '2020-01-01 08:00'"), 2, "com --restore");
    assert!(!output.contains("--from"), "{output}");
}
