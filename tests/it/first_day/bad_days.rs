//! Procedures that must leave nothing half done: a failed installation, a change of the root certificate, and servers that leave.

use plantao_net::transport::{Credentials, CredentialsPaths};
use plantao_test_harness::machine::clocks::FAKETIME;
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::eventually;
use rustix::process::Signal;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::time::SystemTime;

/// Returns the states of the certificates whose identity ends with `name`.
fn certificate_states(site: &SimulatedSite, name: &str) -> Vec<String> {
    let list = site.run_json(OFFICE, "plantao pki list");
    let all = list["certificates"].as_array().unwrap().iter();
    let named = all.filter(|one| one["identity"].as_str().unwrap().ends_with(name));
    let mut states: Vec<String> = named.map(|one| one["state"].as_str().unwrap().to_owned()).collect();
    states.sort();
    states.dedup();
    states
}

fn assert_web_app_works(site: &mut SimulatedSite, server: &str) {
    let address = format!("{}:7480", site.address(server));
    eventually(|| {
        let (mut stream, mut text) = (TcpStream::connect(&address).unwrap(), String::new());
        write!(stream, "GET / HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n").unwrap();
        stream.read_to_string(&mut text).unwrap();
        if text.to_uppercase().contains("PODE TRABALHAR") { Ok(()) } else { Err(text) }
    });
}

#[test]
#[ignore = "tier long"]
fn install_root_ca_change_and_server_removal_leave_nothing_half_done() {
    let mut site = SimulatedSite::new();
    setup_is_finished_by_repeating_it(&mut site);
    join_is_finished_by_repeating_it(&mut site);
    site.join(site.spawn("centro", "plantao member add cofre --off-site"), "cofre", "");
    computers_of_one_host_name_get_two_identities(&site);
    web_apps_follow_the_new_root(&mut site);
    certificate_from_the_spare_drive_is_left_behind(&site);
    servers_leave_with_their_keys(&mut site);
    certificate_of_a_removed_server_is_a_task(&site);
}

fn setup_is_finished_by_repeating_it(site: &mut SimulatedSite) {
    let address = site.address("centro");
    let setup = format!(
        "plantaod setup --network clinica --name centro --host {address} --authority /media/autoridade --recovery-file papel.txt"
    );
    site.run("centro", "mkdir -p data/lost+found tls && echo 'of another network' >tls/revoked.pem");
    let taken = TcpListener::bind(format!("{address}:7443")).unwrap();
    let mut first = site.spawn("centro", &setup);
    site.nodes.insert("centro".to_owned(), first.word_after("processo").parse().unwrap());
    let (code, text) = first.wait_for_exit_code();
    assert!(code == 1 && text.contains("repita este comando") && text.contains(":7443"), "{text}");
    assert!(text.contains("no mesmo disco dos dados") && !text.contains("pronto"), "{text}");
    drop(taken);
    site.repeat_until("centro", &setup.replace("clinica", "outra"), 1, "--network é “clinica”");
    let mut second = site.spawn("centro", &setup);
    site.web_apps.push(second.word_after("PID").parse().unwrap());
    assert!(second.expect_success().contains("Cluster clinica pronto"));
    assert_web_app_works(site, "centro");
    assert!(!site.path("centro/tls/revoked.pem").exists());
    site.repeat_until("centro", &setup, 0, "Nada mudou");
}

fn join_is_finished_by_repeating_it(site: &mut SimulatedSite) {
    let mut inviting = site.spawn("centro", "plantao member add jardins");
    let address = site.address("jardins");
    let join = format!("plantaod join {} --host {address}", inviting.word_after("plantaod join"));
    if fs::exists(FAKETIME).unwrap() {
        let slow = format!("LD_PRELOAD={FAKETIME} FAKETIME=-1d DONT_FAKE_MONOTONIC=1 {join}");
        site.repeat_until("jardins", &slow, 1, "o relógio deste servidor");
        assert_eq!(site.run("jardins", "find . -type f"), "");
    }
    let mut first = site.spawn("jardins", &join);
    let code = first.word_after("Código");
    let taken = TcpListener::bind(format!("{address}:7401")).unwrap();
    inviting.type_lines(&code);
    let (code, text) = first.wait_for_exit_code();
    assert!(code == 1 && text.contains("repita este comando") && text.contains(":7401"), "{text}");
    drop(taken);
    site.repeat_until("jardins", &format!("{join} --site outro"), 1, "--site é “jardins”");
    site.run("jardins", "chmod 644 tls/node.key");
    site.repeat_until("jardins", &join, 1, "node.key");
    site.run("jardins", "chmod 600 tls/node.key");
    let mut last = site.spawn("jardins", &join);
    site.nodes.insert("jardins".to_owned(), last.word_after("processo").parse().unwrap());
    site.web_apps.push(last.word_after("PID").parse().unwrap());
    last.expect_success();
    inviting.expect_success();
    assert_web_app_works(site, "jardins");
}

fn computers_of_one_host_name_get_two_identities(site: &SimulatedSite) {
    let setup = "plantao context setup 10.0.0.2 --dir /media/autoridade";
    let name = |server| site.run(server, setup).lines().find(|line| line.contains("operator/")).unwrap().to_owned();
    let (office, laptop) = (name(OFFICE), name("notebook"));
    assert!(office != laptop && name("notebook") == laptop, "{office}\n{laptop}");
    let revoke = format!("plantao pki revoke {} --yes -q", laptop.rsplit(' ').next().unwrap());
    assert!(site.run("notebook", &revoke).contains("o seu próprio certificado"));
    site.repeat_until("notebook", "plantao status", 12, "PLT-9042");
    let (code, text) =
        site.spawn(OFFICE, &format!("echo 0000 >errada; {setup} --recovery-file errada")).wait_for_exit_code();
    assert!(code == 1 && text.contains("digite de novo"), "{text}");
}

fn web_apps_follow_the_new_root(site: &mut SimulatedSite) {
    site.repeat_until(OFFICE, "plantao pki rotate-ca finish --yes", 6, "rotate-ca start");
    let software = issue_program_command(site, "software", "--role integration");
    site.run(OFFICE, "cp -r /media/autoridade antiga && cp -r antiga perdida");
    site.run(OFFICE, "plantao pki rotate-ca start --yes --dir perdida");
    site.repeat_until(OFFICE, "plantao pki rotate-ca start --yes", 2, "--stick-lost");
    assert!(!site.run(OFFICE, "plantao pki rotate-ca start --yes --stick-lost").contains("Atenção"));
    site.run(OFFICE, "plantao pki rotate-ca switch --yes");
    assert_stale_drive_is_refused(site);
    site.repeat_until(OFFICE, "plantao pki rotate-ca finish --yes", 6, ": 2 (integration/software, operator/centro)");
    site.run(OFFICE, "plantao pki renew --now --out . software");
    site.repeat_until(OFFICE, "plantao pki rotate-ca finish --yes", 6, ": 1 (operator/centro)");
    site.run("centro", "plantao context setup 10.0.0.1 --dir /media/autoridade");
    site.run(OFFICE, &format!("plantao pki rotate-ca finish --yes && {software} unit list"));
    for server in ["centro", "jardins"] {
        let paths = CredentialsPaths::in_directory(&site.path(server).join("web"), "web");
        // The web app learns from its node that only one root is left, which shows that it reaches the node under the new root.
        eventually(|| match Credentials::load(&paths, SystemTime::now()).unwrap().root_certificates().len() {
            1 => Ok(()),
            roots => Err(format!("{server} trusts {roots} roots")),
        });
        assert_web_app_works(site, server);
    }
    assert_eq!(certificate_states(site, "/software"), ["revoked", "valid"]);
    assert_stale_drive_is_refused(site);
}

fn assert_stale_drive_is_refused(site: &SimulatedSite) {
    for command in [
        "pki list",
        "pki list --admin-endpoint 10.0.0.1:9",
        "pki issue --name tarde --role integration --out .",
        "pki rotate-ca start --yes --stick-lost",
        "keys rotate --new-recovery-file nova.txt --no-wait --yes",
    ] {
        site.repeat_until(OFFICE, &format!("plantao {command} --dir antiga"), 2, "troca do certificado raiz");
    }
    site.run(OFFICE, "test ! -e nova.txt && plantao pki list --dir /media/autoridade");
}

fn certificate_from_the_spare_drive_is_left_behind(site: &SimulatedSite) {
    site.run(OFFICE, "cp -r /media/autoridade reserva");
    issue_program_command(site, "lab", "--role integration --dir reserva");
    site.run(OFFICE, "plantao pki rotate-ca start --yes && plantao pki rotate-ca switch --yes");
    site.run("centro", "plantao context setup 10.0.0.1 --dir /media/autoridade");
    site.repeat_until(OFFICE, "plantao pki rotate-ca finish --yes --leave-behind", 0, "");
    eventually(|| {
        Some(certificate_states(site, "/lab")).filter(|states| *states == ["revoked"]).ok_or("lab".to_owned())
    });
}

/// The new certificate stands for one that an interrupted removal has left, because Ctrl-C would race with the revocation.
fn certificate_of_a_removed_server_is_a_task(site: &SimulatedSite) {
    issue_program_command(site, "jardins", "--role operator");
    let task = "plantao todo --all -o json | grep 'pki revoke 2 --machine'";
    site.repeat_until(OFFICE, task, 0, "");
    site.run(OFFICE, "plantao pki revoke 2 --machine --yes");
    site.repeat_until(OFFICE, task, 1, "");
}

fn servers_leave_with_their_keys(site: &mut SimulatedSite) {
    site.repeat_until(OFFICE, "plantao pki revoke centro --machine --yes", 2, "plantao member remove centro");
    // The operator works with a copy of the first server's key.
    site.run("copia", "cp -r ../centro/contexts.toml ../centro/clinica .");
    site.repeat_until("copia", "plantao status --check", 0, "");
    site.stop("centro", Signal::KILL);
    site.repeat_until("copia", "plantao member list", 0, "");
    let replace = site.spawn("copia", "plantao member replace centro --invite --reason furto --confirm centro");
    let text = site.join(replace, "novo", "");
    assert!(text.contains("o seu próprio certificado") && text.contains("continua válida"), "{text}");
    for name in ["/node/1", "/web/node-1", "/operator/centro"] {
        eventually(|| {
            Some(certificate_states(site, name)).filter(|states| *states == ["revoked"]).ok_or(name.to_owned())
        });
    }
    site.repeat_until("centro", "plantao unit list --endpoint 10.0.0.2:7400", 12, "PLT-9042");
    site.repeat_until("copia", "plantao status --check", 0, "");

    let text = site.run(OFFICE, "plantao member remove jardins --reason fechou --confirm jardins --allow-fewer-voters");
    assert!(text.contains("continua válida") && !text.contains("próprio"), "{text}");
    for name in ["/node/2", "/web/node-2"] {
        eventually(|| {
            Some(certificate_states(site, name)).filter(|states| *states == ["revoked"]).ok_or(name.to_owned())
        });
    }
    assert_eq!(certificate_states(site, "/web/node-4"), ["valid"]);
}
