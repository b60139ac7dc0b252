//! Locked units lose their power and are stolen. `tests/debian/locked.py` adds systemd, a real router and the raw disk.

use super::nat::{BEHIND_NAT, assert_both_units_book, set_up_clinic, with_spare_relay};
use crate::privacy::{People, runbooks::client};
use plantao_net::system::key_store::{KeyFolder, UnlockRequest};
use plantao_net::transport::{ChannelOptions, ConnectTarget, ExpectedServer, TimeFloor, channel};
use plantao_node_ops::health::findings::{unencrypted_swap, unencrypted_swap_at_boot};
use plantao_node_ops::lock::KeyStoreState;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::{has_python, require};
use prost::Message as _;
use std::fs;
use tokio::runtime::Runtime;

const UNITS: [&str; 2] = ["centro", "jardins"];
const ALL: [&str; 3] = ["centro", "jardins", "cofre"];

pub(crate) fn can_lock() -> bool {
    require(
        "a computer without unencrypted swap",
        unencrypted_swap().is_empty() && unencrypted_swap_at_boot().is_empty(),
    )
}

fn key_folder(site: &SimulatedSite, unit: &str) -> KeyFolder {
    KeyFolder { path: site.path(unit).join("lock/memory").read_link().unwrap() }
}

/// Waits until the key store is unlocked, or is locked for the reason `lock_reason`.
#[track_caller]
pub(super) fn wait_for_key_store(site: &SimulatedSite, unit: &str, lock_reason: Option<&str>) {
    eventually(|| match key_folder(site, unit).lock_reason() {
        Ok(found) if found.as_deref() == lock_reason => Ok(()),
        other => Err(format!("{unit}: {other:?}, not {lock_reason:?}")),
    });
}

fn wait_for_unlock_server(site: &SimulatedSite, unit: &str, unlock_server: &str) {
    site.repeat_until(unit, &format!("plantaod lock | grep 'quem o desbloqueia.*{unlock_server}'"), 0, "");
}

pub(super) fn type_unlock_code(site: &SimulatedSite, unit: &str) -> String {
    site.run(unit, &format!("plantaod lock card --card-file {}", site.unlock_code_file(unit).display()))
}

fn restart(site: &mut SimulatedSite, servers: &[&str]) {
    servers.iter().for_each(|server| site.cut_power(server));
    servers.iter().for_each(|server| site.boot(server));
}

fn install(mut site: SimulatedSite, page: &str) -> SimulatedSite {
    site.locked = UNITS.to_vec();
    site.follow_manual(page);
    UNITS.iter().for_each(|unit| wait_for_unlock_server(&site, unit, "cofre"));
    site
}

fn behind_nat() -> Option<SimulatedSite> {
    with_spare_relay().filter(|_| can_lock())
}

/// Sets the clock offset for processes that start after this call.
fn set_clocks(site: &mut SimulatedSite, offset: &str) {
    site.environment = vec![
        ("LD_PRELOAD", FAKETIME.into()),
        ("FAKETIME", offset.into()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
    ];
}

#[test]
fn locked_unit_unlocks_after_a_power_cut_but_not_for_a_thief() {
    if !can_lock() {
        return;
    }
    // The warning lasts until the last step of the script.
    let page = include_str!("../scripts/install-direct.md")
        .replace("plantao status --check\n", "plantao status | grep PLT-2382\n ");
    let mut site = install(SimulatedSite::new(), &page);
    site.repeat_until(OFFICE, "plantao status --check", 0, "centro, jardins (trancado)");
    let software = issue_program_command(&site, "software", "--role integration");
    site.run(OFFICE, &format!("{software} patient register --unit centro --id ana --name 'Ana Prado'"));
    key_on_a_stolen_disk_can_only_request_unlocking(&mut site);
    let private = site
        .run("centro", "grep -h -A2 'BEGIN PRIVATE' tls/node.key web/web.key estetica-sul/centro.key | sed -n 3~4p");
    assert_eq!(private.lines().count(), 3);
    site.run(".", &format!("! grep -rlF '{}' centro cofre && ! find centro/keys -type f | grep .", private.trim()));

    let (runtime, people) = hire_people(&mut site);
    runtime.block_on(rotate_keys(&site, &people, "--not-exposed"));
    site.run(OFFICE, "! plantao todo | grep -e PLT-2353 -e other-secrets");
    restart(&mut site, &["centro", "cofre"]);
    wait_for_key_store(&site, "centro", None);
    assert!(type_unlock_code(&site, "centro").contains("Este é o código de desbloqueio"));
    site.repeat_until(OFFICE, &format!("{software} --endpoint 10.0.0.1:7400 patient get ana"), 0, "Ana Prado");
    site.repeat_until("centro", "plantao digest", 0, "");

    // The thief tries another router, and then the right one.
    for router in ["thief", "trial"] {
        site.cut_power("jardins");
        fs::write(site.path("jardins/lock/router"), router).unwrap();
        site.boot("jardins");
        wait_for_key_store(&site, "jardins", Some("other-router"));
    }
    site.run("jardins", "! cat keys/root.key && ! plantaod verify");
    site.repeat_until(OFFICE, REMOVE, 0, "não foi desbloqueado");
    restart(&mut site, &["jardins"]);
    wait_for_key_store(&site, "jardins", Some("removed"));

    site.repeat_until(OFFICE, "plantao lock status", 0, "não foi desbloqueado");
    runtime.block_on(rotate_keys(&site, &people, ""));
    site.repeat_until(OFFICE, "plantao todo", 0, "PLT-2353");
    site.run(
        OFFICE,
        "! plantao lock status | grep 'foi desbloqueado' && plantao lock status --since 1s | grep 'foi desbloqueado'",
    );
    site.run(OFFICE, "plantao todo done other-secrets && ! plantao todo | grep other-secrets");
    site.run(OFFICE, "plantao todo reopen other-secrets | grep 'todo done other-secrets'");
    site.repeat_until(OFFICE, "plantao todo reopen other-secrets", 7, "nem um passo");
}

const REMOVE: &str = "plantao member remove jardins --now --reason furto --confirm jardins --allow-fewer-voters";

fn hire_people(site: &mut SimulatedSite) -> (Runtime, People) {
    // Renata never opened her invitation, and the only manager needs no confirmation.
    site.run(OFFICE, "plantao person end renata --yes");
    issue_program_command(site, "gerencia", "--role manager");
    let runtime = Runtime::new().unwrap();
    let people = runtime.block_on(async {
        People::create_accounts(client(site, "centro/web", "web"), &client(site, OFFICE, "gerencia")).await
    });
    (runtime, people)
}

async fn rotate_keys(site: &SimulatedSite, people: &People, flags: &str) {
    let rotate = format!("plantao keys rotate --recovery-file papel.txt --new-recovery-file nova.txt --yes {flags}");
    let mut rotating = site.spawn(OFFICE, &format!("{rotate} && mv nova.txt papel.txt"));
    people.confirm_rotation().await;
    rotating.expect_success();
}

/// Calls every method on every port of an unlock server, with the only key that the stolen disk yields.
fn key_on_a_stolen_disk_can_only_request_unlocking(site: &mut SimulatedSite) {
    let state: KeyStoreState = key_folder(site, "centro").call(&UnlockRequest::UnlockServers(None)).unwrap();
    let roots = site.path("centro/tls/ca.crt");
    let tls = plantao_net::pki::locked_server_tls(&state.seed, "estetica-sul", &roots, TimeFloor::default()).unwrap();
    let mut methods = Vec::new();
    for file in prost_types::FileDescriptorSet::decode(plantao_proto::DESCRIPTORS).unwrap().file {
        for service in &file.service {
            let path = |method: &str| &*format!("/{}.{}/{method}", file.package(), service.name()).leak();
            methods.extend(service.method.iter().map(|method| path(method.name())));
        }
    }
    let (unlock_server, mut answers) = (site.address("cofre"), Vec::new());
    Runtime::new().unwrap().block_on(async {
        for port in 7400..=7402 {
            let target =
                ConnectTarget { address: format!("{unlock_server}:{port}"), expected: ExpectedServer::AnyNode };
            for method in &methods {
                let channel = channel(&tls, &target, &ChannelOptions::default()).unwrap();
                match plantao_test_harness::probes::raw::call_with_raw_bytes(channel, method, Vec::new().into()).await {
                    Err(status) if status.code() == tonic::Code::PermissionDenied => {}
                    answer => answers.push((port, *method, answer.map_err(|status| status.to_string()))),
                }
            }
        }
    });
    let copy = plantao_proto::peer::v1::UnlockResponse { refusal: "copy".into(), ..Default::default() };
    assert_eq!(answers, [(7402, "/plantao.peer.v1.KeeperService/Unlock", Ok(copy.encode_to_vec().into()))]);
}

#[test]
#[ignore = "tier long"]
fn long_silent_unit_stays_locked_until_its_offline_unlock_code_is_typed() {
    let Some(site) = behind_nat().filter(|_| has_faketime() && has_python("socketserver")) else { return };
    let mut site = install(site, BEHIND_NAT);
    let software = set_up_clinic(&site);
    site.run(OFFICE, "plantao unit add jardins --name Jardins");
    let _server = site.start_mail_server("cofre", ".", "127.0.0.1");
    site.repeat_until(OFFICE, "plantao notice set --smtp 127.0.0.1:2525 --security none --from p@c.example --to dona@c.example; plantao digest", 0, "");

    set_clocks(&mut site, "+8h");
    site.internet().change_router_address("jardins", 22);
    restart(&mut site, &ALL);
    assert_both_units_book(&site, &software, UNITS, 8);
    site.repeat_until("cofre", "cat mails", 0, "O computador de jardins foi desbloqueado");

    // No majority exists while both units wait.
    for offset in ["+10d", "+9h"] {
        set_clocks(&mut site, offset);
        restart(&mut site, &ALL);
        UNITS.iter().for_each(|unit| wait_for_key_store(&site, unit, Some("silent-too-long")));
        site.repeat_until("cofre", "cat mails", 0, "O computador de jardins continua trancado");
    }

    site.cut_power("cofre");
    set_clocks(&mut site, "-400d");
    restart(&mut site, &UNITS);
    for unit in UNITS {
        wait_for_key_store(&site, unit, Some("no-answer"));
        assert!(type_unlock_code(&site, unit).contains("está desbloqueado"));
    }
    set_clocks(&mut site, "+10d");
    for unit in UNITS {
        site.repeat_until(
            unit,
            &format!("{software} --provisional patient register --unit {unit} --id {unit} --name Bia"),
            13,
            "",
        );
    }
    set_clocks(&mut site, "+9h");
    site.boot("cofre");
    site.repeat_until("cofre", "cat mails", 0, "O computador de jardins foi desbloqueado com o código");

    // A thief has the router and a server with an empty clock battery. The unlock server dies right after its response.
    set_clocks(&mut site, "-400d");
    restart(&mut site, &["jardins"]);
    site.stop("jardins", rustix::process::Signal::KILL);
    wait_for_key_store(&site, "jardins", None);
    set_clocks(&mut site, "+9h");
    restart(&mut site, &["cofre", "centro"]);
    site.repeat_until(OFFICE, REMOVE, 0, "jardins: desbloqueado em");
}

#[test]
#[ignore = "tier long"]
fn unlock_server_and_code_work_in_any_order_and_after_root_or_server_changes() {
    let Some(site) = behind_nat() else { return };
    let mut site = install(site, BEHIND_NAT);
    let (software, mut hours) = (set_up_clinic(&site), 1..);
    let mut lose_power = |site: &mut SimulatedSite, order: [&str; 3]| {
        restart(site, &order);
        assert_both_units_book(site, &software, UNITS, hours.next().unwrap());
        UNITS.iter().for_each(|unit| assert!(type_unlock_code(site, unit).contains("Este é o código de desbloqueio")));
    };
    for order in [[0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        lose_power(&mut site, order.map(|nth| ALL[nth]));
    }

    site.run(
        OFFICE,
        "plantao pki rotate-ca start --yes && plantao pki rotate-ca switch --yes && plantao pki renew --now --out . software",
    );
    site.repeat_until(OFFICE, "plantao pki rotate-ca finish --leave-behind --yes", 0, "");
    lose_power(&mut site, ALL);

    site.join(site.spawn(OFFICE, "plantao member add cofre2 --off-site"), "cofre2", "");
    UNITS.iter().for_each(|unit| wait_for_unlock_server(&site, unit, "cofre2"));
    site.repeat_until(OFFICE, "plantao member remove cofre --reason troca --confirm cofre --allow-fewer-voters", 0, "");
    site.cut_power("cofre");
    lose_power(&mut site, ["centro", "jardins", "cofre2"]);
    (1..hours.start).for_each(|hour| drop(site.run("centro", &format!("{software} agenda get v{hour}-30"))));
    site.run("jardins", "test -L tls/node.key -a -L web/web.key");

    // The unlock server is down when the clinic blocks automatic unlocking.
    site.cut_power("cofre2");
    site.stop("jardins", rustix::process::Signal::TERM);
    site.run("jardins", r#"printf '[lock]\nopen_within = "0s"\n' >>plantaod.toml"#);
    site.start("jardins");
    site.repeat_until("jardins", "! grep -q cofre2 lock/box", 0, "");
    restart(&mut site, &["cofre2", "jardins"]);
    wait_for_key_store(&site, "jardins", Some("no-keeper"));
}
