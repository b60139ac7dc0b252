//! A unit that a released version installed is locked, and loses its power at each step.

use super::lock::{can_lock, wait_for_key_store};
use plantao_test_harness::site::SimulatedSite;
use plantao_test_harness::wait::DEFAULT_TIMEOUT;
use plantao_test_needs::skip;
use plantao_tidy::root;
use std::net::TcpListener;
use std::time::{Duration, Instant};

/// The operator's computer: the directory with the release's contexts.
const HERE: &str = ".";
const LOCK: &str =
    "exec plantaod lock --authority ../authority --recovery-file papel.txt --card-file ../cartao-manaus.txt";

#[test]
#[ignore = "tier long"]
fn locking_an_existing_unit_survives_power_cuts_and_voids_its_old_keys() {
    let released_data = root().join("tests/released/1450e1a/data");
    if !can_lock() {
        return;
    }
    let mut site = SimulatedSite::new();
    let unpack = r#"umask 077 && tar --no-same-owner -xJf "$DATA/network.tar.xz" && cp "$DATA"/papel.* . &&
        sed -i "s|@DIR@|$PWD|g" contexts.toml */plantaod.toml */web.env && mkdir old && cp -a manaus/keys manaus/web old"#;
    site.run(HERE, &format!("DATA='{}'; {unpack}", released_data.display()));
    // The release's settings have fixed addresses, and its certificates would be accepted by any other running copy of it.
    let address = site.run("manaus", r#"sed -n 's/^public = "\(.*\)"/\1/p' plantaod.toml"#).trim().to_owned();
    if TcpListener::bind(&address).is_err() {
        return skip("another check uses the addresses of the released data");
    }
    let ca_drive = tempfile::tempdir_in("/dev/shm").unwrap();
    site.run(
        "manaus",
        &format!(r#"mv keys/* {0} && sed -i "s|$PWD/keys|{0}|" plantaod.toml"#, ca_drive.path().display()),
    );
    ["centro", "manaus", "cofre"].iter().for_each(|node| site.start(node));
    site.repeat_until(HERE, "plantao upgrade finalize --reason 'todos na versão nova' --confirm legado", 0, "");
    site.repeat_until(HERE, "plantao digest", 0, "");

    let cuts = (1..).take_while(|writes| cut_power_after_writes(&mut site, *writes)).count();
    assert!(cuts >= 4, "{cuts}");
    drop(ca_drive);
    site.cut_power("manaus");
    site.boot("manaus");
    wait_for_key_store(&site, "manaus", None);
    let reading = format!("plantao --context integration --endpoint {address} patient get maria");
    site.repeat_until(
        HERE,
        &format!("{reading} && plantao digest && plantao status"),
        0,
        "podem restar chaves antigas",
    );
    site.repeat_until(
        HERE,
        "! plantao --cert old/web/web.crt --key old/web/web.key --timeout 5 unit list",
        0,
        "revogado",
    );

    site.run("manaus", "plantaod lock --stick-destroyed");
    site.repeat_until(HERE, "plantao status", 0, "manaus (trancado)");
    site.stop("manaus", rustix::process::Signal::TERM);
    site.run(
        "manaus",
        "plantaod verify && rm -r keys && plantaod lock --off && ! test -L keys/root.key && plantaod verify",
    );
    site.run("manaus", "! cmp keys/root.key ../old/keys/root.key && cp ../old/keys/* keys && ! plantaod verify");
}

/// Runs the command, and cuts the power after `writes` writes of the key store. Returns `false` if the command ends first.
fn cut_power_after_writes(site: &mut SimulatedSite, mut writes: u32) -> bool {
    let (file, began) = (site.path("manaus/lock/box"), Instant::now());
    let written = || file.metadata().and_then(|found| found.modified()).ok();
    let (mut last, command) = (written(), site.spawn("manaus", LOCK));
    while writes > 0 && !command.text().contains("Chaves antigas") {
        assert!(began.elapsed() < DEFAULT_TIMEOUT, "{}", command.text());
        let now = written();
        writes -= u32::from(std::mem::replace(&mut last, now) != now);
        std::thread::sleep(Duration::from_micros(200));
    }
    let output = command.kill();
    site.adopt_printed_processes("manaus", &output);
    if writes == 0 {
        site.cut_power("manaus");
    } else if output.contains("só o código de desbloqueio o destranca") {
        // The last power cut came before an unlock server had its secret. systemd would have started the node, which sends it.
        site.start("manaus");
        site.repeat_until("manaus", LOCK, 0, "quem o desbloqueia");
    }
    writes == 0
}
