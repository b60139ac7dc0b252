//! E-mail, against a real SMTP server with STARTTLS or implicit TLS.

use super::leader_name;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::{OFFICE, RunningCommand, SimulatedSite};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::has_python;
use rustix::process::Signal;
use std::time::Duration;

const READ: &str = r#"python3 -c '
import email, email.policy, glob, os
for name in sorted(glob.glob("box/new/*"), key=os.path.getmtime):
    message = email.message_from_binary_file(open(name, "rb"), policy=email.policy.default)
    print(message["subject"], "|", *message.get_content().split())'"#;

const HANDLER: &str = r#"
import aiosmtpd.handlers
class Box(aiosmtpd.handlers.Mailbox):
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("saiu@"):
            return "550 no such mailbox"
        envelope.rcpt_tos.append(address)
        return "250 OK"
"#;

/// A mail server that speaks TLS from the first byte, and requires the password in the file `senha`.
const IMPLICIT_TLS: &str = r#"
import aiosmtpd.controller, aiosmtpd.handlers, aiosmtpd.smtp, pathlib, signal, ssl, sys
def check(server, session, envelope, mechanism, login):
    wanted = (b"avisos", pathlib.Path("senha").read_bytes().strip())
    open("logins", "a").write("login\n")
    return aiosmtpd.smtp.AuthResult(success=(login.login, login.password) == wanted, handled=False)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("tls/node.crt", "tls/node.key")
aiosmtpd.controller.Controller(
    aiosmtpd.handlers.Mailbox("box"), hostname=sys.argv[1], port=int(sys.argv[2]), server_hostname="smtp", ssl_context=tls,
    authenticator=check, auth_required=True, auth_require_tls=False, ready_timeout=60,
).start()
print("listens now", flush=True)
signal.pause()
"#;

fn start_smtp_server(site: &SimulatedSite) -> RunningCommand {
    std::fs::write(site.path("centro/handler.py"), HANDLER).unwrap();
    site.spawn(
        "centro",
        "python3 -m aiosmtpd -n -l 10.0.0.1:2525 --tlscert tls/node.crt --tlskey tls/node.key -c handler.Box box",
    )
}

/// Asserts that exactly these messages arrive, in this order, and empties the mailbox.
#[track_caller]
fn expect_mails(site: &SimulatedSite, subjects: &[&str]) -> String {
    eventually(|| {
        Some(site.run("centro", READ))
            .filter(|mail| mail.lines().count() >= subjects.len())
            .ok_or(format!("no {subjects:?}"))
    });
    // An extra message would arrive within this time.
    std::thread::sleep(Duration::from_secs(4));
    let mail = site.run("centro", &format!("{READ}; rm -f box/new/*"));
    let fits = mail.lines().zip(subjects).all(|(line, subject)| {
        line.starts_with(&format!("[estetica-sul] {subject}")) && line.ends_with("TI: 5555-0100")
    });
    assert!(fits && mail.lines().count() == subjects.len(), "{subjects:?}:\n{mail}");
    mail
}

#[test]
#[ignore = "tier long"]
fn smtp_port_465_uses_implicit_tls_and_its_password_can_be_changed() {
    let mut site = SimulatedSite::new();
    if !has_python("aiosmtpd") {
        return;
    }
    site.follow_manual(
        "```console\ncentro# plantaod setup --network clinica --name centro --authority /media/autoridade\n```",
    );
    // Only root may listen on that port. Any other needs the flag.
    let may_listen = std::net::TcpListener::bind((site.address("centro"), 465)).is_ok();
    let (port, security) = if may_listen { (465, "") } else { (4650, "--security tls") };
    std::fs::write(site.path("centro/server.py"), IMPLICIT_TLS).unwrap();
    let smtp = site.spawn("centro", &format!("echo velha >senha; exec python3 server.py 10.0.0.1 {port}"));
    smtp.word_after("listens");

    let set = format!("plantao notice set --smtp 10.0.0.1:{port} {security} --from a@c.example --to dona@c.example");
    site.repeat_until("centro", "plantao notice set --password-file senha", 2, "--smtp");
    site.repeat_until("centro", &format!("{set},ti.c.example"), 2, r#"não é válido: "ti.c.example""#);
    site.repeat_until("centro", &format!("{set} && plantao notice test"), 6, "autoridade desconhecida");
    site.repeat_until(
        "centro",
        &format!("{set} --smtp-ca tls/ca.crt && plantao notice set --password-file senha"),
        2,
        "--user",
    );
    site.run("centro", "plantao notice set --user avisos --password-file senha && plantao notice test");
    site.repeat_until("centro", "echo nova >senha; plantao notice test", 6, "535");

    // A queued message does not repeat the refused password.
    site.run("centro", "plantao person invite renata --name 'Renata Lima' --role manager");
    site.run("centro", ": >logins && plantao person reset renata && sleep 5");
    assert!(site.run("centro", "plantao notice show").contains("Aguardando envio"));
    assert_eq!(site.run("centro", "cat logins"), "");

    site.run("centro", "plantao notice set --password-file senha && plantao notice test");
    assert_eq!(site.run("centro", READ).matches("Teste de aviso").count(), 2);
}

#[test]
#[ignore = "tier long"]
fn incident_sends_one_mail_at_start_and_one_at_end() {
    let mut site = SimulatedSite::new();
    if !has_python("aiosmtpd") {
        return;
    }
    site.environment.push(("PLANTAO_NOTICES_AFTER", "10s".into()));
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let smtp = start_smtp_server(&site);
    let set = "plantao notice set --smtp 10.0.0.1:2525 --from plantao@clinica.example --to dona@clinica.example --contact 'TI: 5555-0100'";
    site.run(OFFICE, set);
    site.repeat_until(OFFICE, "plantao notice test", 6, "autoridade desconhecida");
    site.run(
        OFFICE,
        &format!(
            "{set} --smtp-ca estetica-sul/ca.crt && plantao notice test --node centro && plantao notice test --report --node cofre"
        ),
    );
    let report = expect_mails(&site, &["Teste de aviso", "Relatório de"]);
    assert!(
        ["3-2-1): Cumprida", "simulado", "RPO", "RTO", "sem gravar", "Certificados"]
            .iter()
            .all(|topic| report.contains(topic)),
        "{report}"
    );

    site.run(OFFICE, &format!("{set} --smtp-ca estetica-sul/ca.crt --to saiu@clinica.example"));
    site.repeat_until(OFFICE, "plantao notice show | grep -c 'foi alterada'", 0, "1");
    let refused = site.repeat_until(OFFICE, "plantao notice test --node centro", 6, "550");
    assert!(refused.contains("centro: "), "{refused}");
    expect_mails(&site, &["a configuração dos avisos por e-mail foi alterada", "Teste de aviso"]);
    let dead = leader_name(&site);
    site.stop(&dead, Signal::KILL);
    assert!(expect_mails(&site, &[&format!("{dead} não responde")]).contains("A clínica pode trabalhar? Sim"));

    // The message waits for the mail server, and outlives the leader that wrote it.
    drop(smtp);
    site.start(&dead);
    site.repeat_until(OFFICE, "plantao notice show", 0, "Aguardando envio: Resolvido");
    let author = leader_name(&site);
    site.stop(&author, Signal::KILL);
    site.start(&author);
    let _smtp = start_smtp_server(&site);
    expect_mails(&site, &[&format!("Resolvido: {dead}")]);

    ["centro", "jardins"].into_iter().for_each(|unit| site.stop(unit, Signal::KILL));
    expect_mails(&site, &["cofre perdeu o contato com centro, jardins"]);
    // The off-site node remembers its alarm over a restart.
    site.stop("cofre", Signal::KILL);
    ["centro", "jardins", "cofre"].into_iter().for_each(|node| site.start(node));
    expect_mails(&site, &["Resolvido: cofre perdeu"]);

    if has_faketime() {
        // Jump to early in the next month, so that the week after the report ends in the same month.
        let days = 35 - site.run(OFFICE, "date +%-d").trim().parse::<u32>().unwrap();
        restart_later(&mut site, days);
        expect_mails(&site, &["Relatório de"]);
        restart_later(&mut site, days + 8);
        assert!(expect_mails(&site, &["Lembrete: o que falta fazer"]).contains("plantao backup attach"));
    }
}

fn restart_later(site: &mut SimulatedSite, days: u32) {
    ["centro", "jardins", "cofre"].into_iter().for_each(|node| site.stop(node, Signal::KILL));
    site.environment = vec![
        ("LD_PRELOAD", FAKETIME.into()),
        ("FAKETIME", format!("+{days}d")),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ("PLANTAO_NOTICES_AFTER", "10s".into()),
    ];
    ["centro", "jardins", "cofre"].into_iter().for_each(|node| site.start(node));
    site.environment.clear();
}
