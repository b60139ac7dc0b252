//! Units that accept no incoming connections are installed as the manual says, and survive the usual failures.

use super::restore_runbook;
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::clinic::gallery::sample_dicom;
use plantao_test_harness::network::internet::{PRIVATE, SimulatedInternet};
use plantao_test_harness::site::{OFFICE, RunningCommand, SimulatedSite, issue_program_command};
use plantao_test_needs::{has_python, skip};
use rustix::process::Signal;
use serde_json::json;
use std::fs;
use std::time::Duration;

pub(super) const BEHIND_NAT: &str = include_str!("../scripts/install-behind-nat.md");
const RELAY_LOST: &str = include_str!("../../../docs/operacao/unidade-isolada.md");

#[test]
#[ignore = "tier long"]
fn units_behind_separate_cgnats_install_and_survive_failures() {
    if !has_python("socketserver") {
        return;
    }
    let Some(mut internet) = SimulatedInternet::new() else {
        return skip("it needs root, iproute2, nftables and conntrack");
    };
    internet.add_public_server("cofre", 3);
    internet.add_public_server("cofre2", 4);
    for (server, host) in [("centro", 11), ("jardins", 12), ("novo", 13), ("reserva", 14)] {
        internet.add_server_behind_nat(server, host, PRIVATE);
    }
    internet.add_server_behind_nat(OFFICE, 20, "192.168.0.20");
    let mut site = SimulatedSite::on_internet(internet);
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "3s".into())];

    let output = site.follow_manual(BEHIND_NAT);
    assert!(output.contains("só com conexões de saída"), "{output}");
    site.run("cofre", "! grep -rlE 'PLTROOT' . && ! ls keys/root.key");
    assert_relay_is_reported(&site);
    let software = set_up_clinic(&site);
    assert_both_units_book(&site, &software, ["centro", "jardins"], 8);
    a_photograph_reaches_the_other_unit(&site, &software);

    site.internet().change_router_address("centro", 21);
    site.internet().change_router_address("jardins", 22);
    assert_both_units_book(&site, &software, ["centro", "jardins"], 9);

    site.repeat_until(OFFICE, "plantao switchover --to jardins --reason teste --yes", 0, "");
    site.stop("jardins", Signal::KILL);
    assert_both_units_book(&site, &software, ["centro", "centro"], 10);
    site.repeat_until(OFFICE, "plantao member list", 0, "");
    site.join(
        site.spawn(OFFICE, "plantao member replace jardins --invite --reason fogo --confirm jardins"),
        "novo",
        "",
    );
    assert_both_units_book(&site, &software, ["centro", "novo"], 11);
    site.repeat_until(OFFICE, "mkdir -p /media/backup && plantao backup attach /media/backup", 0, "");

    rolled_back_relay_still_relays(&mut site, &software);
    one_forwarded_port_replaces_a_lost_relay(&mut site, &software);
    cluster_is_restored_from_one_disk(&mut site);
}

/// Both units and the office are behind NAT, and `cofre2` is a spare public computer.
pub(super) fn with_spare_relay() -> Option<SimulatedSite> {
    let Some(mut internet) = SimulatedInternet::new() else {
        skip("it needs root, iproute2, nftables and conntrack");
        return None;
    };
    internet.add_public_server("cofre", 3);
    internet.add_public_server("cofre2", 4);
    internet.add_server_behind_nat("centro", 11, PRIVATE);
    internet.add_server_behind_nat("jardins", 12, PRIVATE);
    internet.add_server_behind_nat(OFFICE, 20, "192.168.0.20");
    Some(SimulatedSite::on_internet(internet))
}

#[test]
#[ignore = "tier long"]
fn a_new_public_server_replaces_a_lost_relay_without_a_visit_to_any_unit() {
    let Some(mut site) = with_spare_relay().filter(|_| has_python("socketserver")) else { return };
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "3s".into())];
    site.follow_manual(BEHIND_NAT);
    let software = set_up_clinic(&site);
    assert_both_units_book(&site, &software, ["centro", "jardins"], 8);
    super::upkeep::operator_reads_todo_and_logs_remotely(&site);
    site.run(
        OFFICE,
        "plantao runbook --out roteiros && grep -q 'plantaod relay ponte/node-2.crt' roteiros/queda-cofre.md",
    );

    let _servers = start_mail_servers(&site, &["centro", "jardins"]);
    let mails = |site: &SimulatedSite, words| site.repeat_until(OFFICE, "cat ../*/mails", 0, words);
    site.stop("cofre", Signal::KILL);
    site.repeat_until("centro", "plantao status --check", 5, "plantao pki issue --node 2");
    mails(&site, "perdeu o contato com cofre");
    site.repeat_until(
        "centro",
        "plantao quorum recover --keep centro --reason teste --confirm estetica-sul",
        2,
        "--units-lost",
    );

    let [issue, relay] = ["plantao pki issue --node 2 --days 3 --out ponte", "plantaod relay ponte/node-2.crt --host"];
    assert!(RELAY_LOST.contains(issue) && RELAY_LOST.contains(relay));
    site.internet().move_address("cofre", "cofre2");
    site.run(OFFICE, &format!("{issue} && mkdir ../cofre2 && mv ponte ../cofre2"));
    let mut relaying = site.spawn("cofre2", &format!("exec {relay} 203.0.113.3"));
    assert_both_units_book(&site, &software, ["centro", "jardins"], 9);
    site.repeat_until(OFFICE, "plantao status --check", 4, "PLT-2314");
    mails(&site, "voltou a funcionar, ainda sem cofre");
    mails(&site, "] cofre não responde");

    replace_relay(&mut site, &mut relaying);
    assert_both_units_book(&site, &software, ["centro", "jardins"], 10);
    site.repeat_until(OFFICE, "plantao status --check", 0, "só se alcançam por meio de cofre");
    site.repeat_until(OFFICE, "plantao digest", 0, "");
    site.run("jardins", &format!("{software} agenda get v8-0 && {software} agenda get v9-0"));
    let all = mails(&site, "Computador retirado da rede: cofre não responde");
    // A new server that takes more than three seconds to start causes an incident of its own, under the same name.
    let [begun, resolved] = ["] cofre não responde", "Resolvido: cofre"].map(|words| all.matches(words).count());
    assert!(resolved < begun, "the lost computer never came back: {all}");
}

#[test]
#[ignore = "tier long"]
fn operator_cli_reaches_a_replacement_relay_at_its_new_address() {
    let Some(mut site) = with_spare_relay() else { return };
    site.follow_manual(BEHIND_NAT);
    let software = set_up_clinic(&site);
    site.run("centro", "plantao status");
    site.stop("cofre", Signal::KILL);
    site.run(OFFICE, "plantao pki issue --node 2 --days 3 --out ponte && mkdir ../cofre2 && mv ponte ../cofre2");

    let set_up = "plantao context setup 203.0.113.4 --dir /media/autoridade --timeout 3";
    site.run(OFFICE, &format!("cat contexts.toml estetica-sul/* >before && ! {set_up} && ! timeout 6 {set_up}0"));
    site.run(OFFICE, "cat contexts.toml estetica-sul/* | cmp - before");

    let mut relaying = site.spawn("cofre2", "exec plantaod relay ponte/node-2.crt --host 203.0.113.4");
    site.repeat_until(OFFICE, set_up, 12, "search_addresses");
    site.run("centro", &format!("! {set_up}"));
    for unit in ["centro", "jardins"] {
        site.stop(unit, Signal::TERM);
        site.run(unit, r#"sed -i '/^\[node]/a search_addresses = "203.0.113.4:7402"' plantaod.toml"#);
        site.start(unit);
    }
    assert_both_units_book(&site, &software, ["centro", "jardins"], 9);
    site.run(OFFICE, set_up);
    site.repeat_until(OFFICE, "plantao todo", 0, "conclua a substituição");
    for leader in ["centro", "jardins"] {
        site.repeat_until(
            OFFICE,
            &format!("plantao switchover --to {leader} --reason teste --yes; plantao status | grep '{leader} *Líder'"),
            0,
            "",
        );
        assert!(!site.repeat_until("centro", "plantao status", 0, "2 de 3").contains("■ cofre não responde"));
    }
    replace_relay(&mut site, &mut relaying);
    site.repeat_until(OFFICE, "plantao status --check", 0, "3 de 3");
}

#[test]
#[ignore = "tier long"]
fn a_unit_that_was_off_while_the_provider_changed_returns_under_its_new_address() {
    assert_unit_rejoins_after(|site| {
        site.run("lapa", r#"sed -i '/^\[node]/a search_addresses = "203.0.113.4:7402"' plantaod.toml"#);
    });
}

#[test]
#[ignore = "tier long"]
fn a_unit_that_was_off_finds_the_new_relay_at_the_address_of_the_former_one() {
    assert_unit_rejoins_after(|site| site.internet_mut().redirect_address("cofre", "cofre2"));
}

#[test]
#[ignore = "tier long"]
fn a_unit_that_was_off_learns_of_its_removal_from_the_new_relay() {
    let Some((mut site, _)) = replace_relay_while_unit_is_off() else { return };
    site.internet_mut().redirect_address("cofre", "cofre2");
    site.run(OFFICE, "plantao member remove lapa --reason vendida --confirm lapa");
    site.start("lapa");
    site.repeat_until(OFFICE, "plantao lock status --lang en | grep lapa", 0, "has confirmed");
}

/// Sets up a unit that was off while the relay was replaced. Also returns the command line of a program.
fn replace_relay_while_unit_is_off() -> Option<(SimulatedSite, String)> {
    let mut site = with_spare_relay()?;
    site.internet_mut().add_server_behind_nat("lapa", 13, PRIVATE);
    site.follow_manual(BEHIND_NAT);
    let software = set_up_clinic(&site);
    site.join(site.spawn(OFFICE, "plantao member add lapa"), "lapa", "");
    assert_both_units_book(&site, &software, ["centro", "lapa"], 8);
    site.stop("lapa", Signal::KILL);
    site.repeat_until(OFFICE, "plantao status", 0, "lapa não responde");
    let replace = "plantao member replace cofre --invite --call 203.0.113.4 --reason provedor --confirm cofre";
    let output = site.join(site.spawn(OFFICE, replace), "cofre2", "");
    assert!(output.contains("lapa não responde, e não ficará sabendo"), "{output}");
    Some((site, software))
}

fn assert_unit_rejoins_after(remedy: fn(&mut SimulatedSite)) {
    let Some((mut site, software)) = replace_relay_while_unit_is_off() else { return };
    remedy(&mut site);
    site.run("lapa", r#"sed -i 's/^peer_address.*/peer_address = "192.168.15.10:7402"/' plantaod.toml"#);
    site.start("lapa");
    assert_both_units_book(&site, &software, ["centro", "lapa"], 9);
    site.repeat_until(OFFICE, "plantao member show lapa", 0, "192.168.15.10");
}

fn replace_relay(site: &mut SimulatedSite, relaying: &mut RunningCommand) {
    let mut inviting = site.spawn(OFFICE, "plantao member replace cofre --invite --reason perdido --confirm cofre");
    relaying.type_lines(&format!("plantaod join {}", inviting.word_after("plantaod join")));
    inviting.type_lines(&relaying.word_after("Código"));
    site.adopt_processes("cofre2", relaying);
    relaying.expect_success();
    inviting.expect_success();
}

#[test]
#[ignore = "tier long"]
fn new_unit_behind_nat_resumes_catching_up_after_a_crash() {
    let Some(mut site) = with_spare_relay() else { return };
    let steps: Vec<_> = BEHIND_NAT.split_inclusive("```\n\n").collect();
    site.follow_manual(steps[0]);
    site.run(
        "centro",
        "plantao unit add centro --name Centro && plantao pki issue --name i --role integration --out .",
    );
    site.run("centro", "{ echo id,nome; for n in {a..z}{a..z}{a..c}; do echo $n,Ana Pr$n; done; } >pacientes.csv");
    site.run("centro", "plantao --cert i.crt --key i.key import --unit centro pacientes.csv");
    site.follow_manual(steps[1]);

    site.run("cofre", "tc qdisc add dev wan root tbf rate 500kbit burst 4kb latency 200ms");
    let mut inviting = site.spawn("centro", "plantao member add jardins");
    let mut joining = site.begin_join(&inviting, "jardins", "");
    inviting.type_lines(&joining.word_after("Código"));
    site.adopt_processes("jardins", &mut joining);
    site.repeat_until("jardins", "cat plantaod.log", 0, "marked with the cluster's format level");
    site.run("centro", "plantao member list | grep jardins | grep -v 'em dia'");
    site.stop("jardins", Signal::KILL);
    site.run("cofre", "tc qdisc delete dev wan root");
    site.start("jardins");
    site.repeat_until("centro", "plantao status --check", 0, "só se alcançam por meio de cofre");
}

#[test]
#[ignore = "tier long"]
fn commands_reach_a_unit_behind_a_relay_and_a_link_of_800_ms() {
    let internet = SimulatedInternet::new().filter(|_| has_python("fcntl") && fs::exists("/dev/net/tun").unwrap());
    let Some(mut internet) = internet else {
        return skip("it needs root, iproute2, nftables, conntrack and tap devices");
    };
    internet.add_public_server("cofre", 3);
    internet.add_server_behind_nat("centro", 11, PRIVATE);
    internet.add_server_behind_nat("jardins", 12, PRIVATE);
    internet.add_server_behind_nat(OFFICE, 20, "192.168.0.20");
    let mut site = SimulatedSite::on_internet(internet);
    site.follow_manual(BEHIND_NAT);
    let software = set_up_clinic(&site).replace("--timeout 5", "--timeout 20");
    site.internet_mut().set_round_trip(12, Duration::from_millis(800));
    site.stop("centro", Signal::KILL);
    assert_both_units_book(&site, &software, ["jardins", "jardins"], 8);

    // Writes work, so each command must report that on its first attempt.
    let (code, output) = site.spawn(OFFICE, "plantao status --check").wait_for_exit_code();
    assert_eq!(code, 4, "{output}");
    assert!(site.run(OFFICE, "plantao member list").contains("jardins"));
}

fn assert_relay_is_reported(site: &SimulatedSite) {
    site.repeat_until(OFFICE, "plantao status --check", 0, "só se alcançam por meio de cofre");
    site.repeat_until(OFFICE, "plantao todo --all", 0, "encaminhe a porta 7402");
    let status = site.run_json(OFFICE, "plantao status");
    assert_eq!((&status["may_lose"], &status["hubs"]), (&json!(0), &json!(["cofre"])), "{status}");
    assert_eq!(site.run_json(OFFICE, "plantao member list")["may_lose"], 0);
    let promoted = site.run_json(OFFICE, "plantao member promote centro --reason teste --yes");
    assert_eq!(promoted["member_change"]["may_lose"], 0);
    let remove = "plantao member remove cofre --reason teste --confirm cofre --allow-fewer-voters";
    for command in [remove, "plantao member replace cofre --invite --reason teste --confirm cofre"] {
        site.repeat_until(OFFICE, command, 2, "antes, adicione outro servidor com endereço público");
    }
    let (_, doctor) = site.spawn(OFFICE, "plantao doctor").wait_for_exit_code();
    let pairs = ["centro ⇄ cofre direta; só centro consegue conectar", "centro ⇄ jardins por meio de cofre"];
    let doctor = doctor.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        pairs.iter().all(|pair| doctor.contains(pair)) && !doctor.contains("D33") && !doctor.contains("D36"),
        "{doctor}"
    );
}

/// Gives the command line of a program that knows only the node of the unit in which it runs.
pub(super) fn set_up_clinic(site: &SimulatedSite) -> String {
    site.run(OFFICE, "plantao unit add centro --name Centro && plantao room add sala --unit centro --name Sala");
    site.run(OFFICE, "plantao practitioner add prof --unit centro --name 'Eduardo Rocha'");
    let in_the_office = issue_program_command(site, "software", "--role integration");
    site.run(
        OFFICE,
        &format!("{in_the_office} patient register --unit centro --id ana --name 'Ana Prado' --cpf 529.982.247-25"),
    );
    let files = site.path(OFFICE).display().to_string();
    let identity =
        format!("--cluster estetica-sul --ca {files}/ca.crt --cert {files}/software.crt --key {files}/software.key");

    // With the operator's addresses and without the operator's key, the relay carries nothing.
    let borrowed = "sed 's/= \"estetica-sul\\/[^\"]*\\.\\(crt\\|key\\)\"/= \"software.\\1\"/; s/^ca = .*/ca = \"ca.crt\"/' contexts.toml >program.toml";
    site.run(
        OFFICE,
        &format!("{borrowed} && grep -q software.key program.toml && cp contexts.nodes.json program.nodes.json"),
    );
    site.run(OFFICE, "! plantao --config program.toml --timeout 2 patient get ana");
    format!("plantao --config none.toml {identity} --endpoint {PRIVATE}:7400 --timeout 5")
}

/// Each of the two servers books through its own node, and reads the other's booking.
pub(super) fn assert_both_units_book(site: &SimulatedSite, software: &str, servers: [&str; 2], hour: u8) {
    for (server, minute) in servers.into_iter().zip([0, 30]) {
        let slot =
            format!("--start '2031-03-03 {hour:02}:{minute:02}' --end '2031-03-03 {hour:02}:{:02}'", minute + 20);
        let book = format!(
            "agenda book --id v{hour}-{minute} --patient ana --unit centro --practitioner prof --room sala {slot}"
        );
        site.repeat_until(server, &format!("{software} {book}; {software} agenda get v{hour}-{minute}"), 0, "");
    }
    for (server, minute) in servers.into_iter().zip([30, 0]) {
        site.repeat_until(server, &format!("{software} agenda get v{hour}-{minute}"), 0, "");
    }
}

fn a_photograph_reaches_the_other_unit(site: &SimulatedSite, software: &str) {
    let sent = sample_dicom(7, 3 << 20);
    fs::write(site.path("centro").join("exame.dcm"), &sent).unwrap();
    let consent = "consent grant --id termo --patient ana --unit centro --purpose treatment,clinical-images --from '2020-01-01 09:00' \
                   --document termo.txt";
    fs::write(site.path("centro").join("termo.txt"), "Autorizo.").unwrap();
    site.run("centro", &format!("{software} {consent}"));
    let put = format!(
        "{} image put exame.dcm --id exame --patient ana --consent termo",
        software.replace(" --timeout 5", "")
    );
    let mut sending = site.spawn("centro", &put);
    let queue_ms = site.internet().measure_queue_delay_ms("centro", || drop(sending.expect_success()));
    assert_benchmark_time(
        "a heartbeat's wait behind the photograph",
        Duration::from_millis(queue_ms),
        Duration::from_millis(150),
    );
    site.run("jardins", &format!("mkdir fotos && {software} image get exame --out fotos"));
    let received = fs::read_dir(site.path("jardins").join("fotos")).unwrap().next().unwrap().unwrap();
    assert!(fs::read(received.path()).unwrap() == sent);
}

fn rolled_back_relay_still_relays(site: &mut SimulatedSite, software: &str) {
    for (hour, step) in [(14, "cp -a data snapshot"), (15, "rm -r data && mv snapshot data")] {
        site.stop("cofre", Signal::TERM);
        site.run("cofre", step);
        site.start("cofre");
        assert_both_units_book(site, software, ["centro", "novo"], hour);
    }
    site.repeat_until(OFFICE, "plantao status --check", 4, "PLT-2321");
    // After a start, a unit knows nothing of the relay that it used.
    site.stop("novo", Signal::KILL);
    site.start("novo");
    assert_both_units_book(site, software, ["centro", "novo"], 16);
}

/// Starts a mail server on each of these servers.
fn start_mail_servers(site: &SimulatedSite, hosts: &[&str]) -> Vec<RunningCommand> {
    let servers = hosts.iter().map(|server| site.start_mail_server(server, ".", "127.0.0.1")).collect();
    let set = "plantao notice set --smtp 127.0.0.1:2525 --security none --from p@c.example --to dona@c.example";
    site.repeat_until("centro", set, 0, "");
    servers
}

/// Applies the manual's remedy after the relay is permanently lost.
fn one_forwarded_port_replaces_a_lost_relay(site: &mut SimulatedSite, software: &str) {
    let _servers = start_mail_servers(site, &["centro"]);
    site.stop("cofre", Signal::KILL);
    site.repeat_until("centro", "plantao status --check", 5, "podem estar funcionando");
    site.repeat_until("centro", "cat mails", 0, "centro perdeu o contato com cofre");
    site.internet().forward_peer_port("centro");
    for (server, key) in [("centro", "peer_address"), ("novo", "search_addresses")] {
        assert!(RELAY_LOST.contains(&format!("{key} = \"centro.clinica.example:7402\"")));
        site.stop(server, Signal::TERM);
        site.run(server, &format!("sed -i '/^{key}/d; /^\\[node]/a {key} = \"203.0.113.21:7402\"' plantaod.toml"));
        site.start(server);
    }
    assert_both_units_book(site, software, ["centro", "novo"], 12);
    site.repeat_until("centro", "plantao member list -o json", 0, "203.0.113.21:7402");
    site.join(
        site.spawn("centro", "plantao member replace cofre --invite --reason perdido --confirm cofre"),
        "cofre2",
        "",
    );
    site.repeat_until("centro", "plantao status --check -o json", 0, "\"may_lose\": 1");
    site.stop("cofre2", Signal::KILL);
    assert_both_units_book(site, software, ["centro", "novo"], 13);
}

fn cluster_is_restored_from_one_disk(site: &mut SimulatedSite) {
    ["centro", "novo"].into_iter().for_each(|server| site.stop(server, Signal::KILL));
    // The disk is older than this clinic's first manager.
    site.follow_manual(&restore_runbook().replace(" --manager renata", ""));
    site.run("reserva", "plantao pki issue --name software --out . --role integration");
    site.run("reserva", "mkdir fotos && plantao --cert software.crt --key software.key image get exame --out fotos");
}
