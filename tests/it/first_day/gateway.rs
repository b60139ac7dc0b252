//! The gateway, with both units behind NAT, a name server and an ACME CA. The office is a computer inside Centro.
//!
//! ```text
//! escritorio, centro ── router ──┐            ┌── cofre 203.0.113.3 = acesso.clinica.example
//!            jardins ── router ──┴── internet ┴── acme 203.0.113.5: dnsmasq and Pebble
//! ```

use plantao_test_harness::browser::{BROWSER, WEBKIT, play_scenario};
use plantao_test_harness::manual::{ConsoleStep, parse_transcript};
use plantao_test_harness::network::internet::{PRIVATE, SimulatedInternet};
use plantao_test_harness::programs;
use plantao_test_harness::site::{OFFICE, RunningCommand, SimulatedSite, issue_program_command};
use plantao_test_needs::{has_python, has_tools, skip};
use rustix::process::Signal;
use serde_json::json;
use std::fs;
use std::time::{Duration, Instant};

const MANUAL: &str = include_str!("../../../docs/operacao/instalar.md");
const NAME: &str = "acesso.clinica.example";
const OPEN: &str = "plantao gateway open acesso.clinica.example --programs";
const PEBBLE: &str = "--acme https://203.0.113.5:14000/dir --acme-ca ../acme/server-root.crt";

pub(super) struct GatewayFixture {
    site: SimulatedSite,
    name_server: Option<RunningCommand>,
    _pebble: RunningCommand,
}

impl GatewayFixture {
    /// Installs the cluster. The ACME CA's certificates are valid for `life_seconds`.
    fn new(life_seconds: u32) -> Option<Self> {
        Self::with_locks(life_seconds, &[])
    }

    /// Creates the servers and the ACME CA, with nothing installed.
    fn uninstalled(life_seconds: u32, locked: &[&'static str]) -> Option<Self> {
        if !has_tools("pebble dnsmasq openssl curl") || !has_python("socketserver") {
            return None;
        }
        let Some(mut internet) = SimulatedInternet::new() else {
            skip("it needs root, iproute2, nftables and conntrack");
            return None;
        };
        for (server, host) in [("cofre", 3), ("cofre2", 4), ("acme", 5)] {
            internet.add_public_server(server, host);
        }
        internet.add_server_behind_nat("centro", 11, PRIVATE);
        internet.add_server_behind_nat("jardins", 12, PRIVATE);
        internet.add_computer_beside(OFFICE, "centro", "192.168.0.20");
        internet.lower_mtu(&["centro", "jardins", OFFICE]);
        internet.use_name_server("203.0.113.5");
        let mut site = SimulatedSite::on_internet(internet);
        site.locked = locked.to_vec();
        site.environment = vec![("PLANTAO_NOTICES_AFTER", "3s".into())];
        let pebble = start_pebble(&site, life_seconds);
        Some(Self { site, name_server: None, _pebble: pebble })
    }

    pub(super) fn with_locks(life_seconds: u32, locked: &[&'static str]) -> Option<Self> {
        let mut fixture = Self::uninstalled(life_seconds, locked)?;
        // The scenarios' browsers reach the second unit through a tunnel, so they have that server's own address.
        fixture.site.environment.push(("PLANTAO_WEB_INSIDE", "local,router".into()));
        fixture.site.follow_manual(super::nat::BEHIND_NAT);
        fixture.site.run(
            OFFICE,
            "plantao unit add centro --name 'Unidade Centro' && plantao room add centro-sala-1 --unit centro --name 'Sala 1' &&
             plantao practitioner add centro-prof-1 --unit centro --name 'Eduardo Rocha' &&
             plantao person invite renata --name 'Renata Lima' --role manager",
        );
        Some(fixture)
    }

    /// Restarts the name server with these flags.
    fn publish_dns_records(&mut self, records: &str) {
        self.name_server = None;
        let flags =
            "--keep-in-foreground --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --local=/#/ --user=root";
        self.name_server = Some(
            self.site.spawn("acme", &format!("exec dnsmasq {flags} --host-record=ok.example,203.0.113.5 {records}")),
        );
        self.site.repeat_until(OFFICE, "getent hosts ok.example", 0, "");
    }

    /// Follows the manual: the first attempt prints the DNS record, and the second opens the gateway.
    fn open_gateway(&mut self) -> String {
        assert!(MANUAL.contains(OPEN));
        self.publish_dns_records(&format!("--host-record={NAME},203.0.113.3"));
        let output = self.site.repeat_until(OFFICE, &format!("{OPEN} {PEBBLE}"), 6, "PLT-2684");
        let (_, rest) = output.split_once(&format!("{NAME}. CAA 0 issue \"")).unwrap();
        let (record, _) = rest.split_once('"').unwrap();
        self.publish_dns_records(&format!("--host-record={NAME},203.0.113.3 --caa-record='{NAME},0,issue,{record}'"));
        self.run_long(&format!("{OPEN} {PEBBLE}"));
        record.to_owned()
    }

    fn run_long(&self, line: &str) -> String {
        let mut running = self.site.spawn(OFFICE, line);
        running.wait();
        running.expect_success()
    }

    /// The serial number of the certificate that a visitor gets and trusts.
    fn certificate_serial(&self) -> String {
        let connect = format!(
            "openssl s_client -connect {NAME}:443 -CAfile ../acme/root.crt -verify_return_error </dev/null 2>/dev/null"
        );
        self.site.repeat_until(
            OFFICE,
            &format!("set -o pipefail; timeout 5 {connect} | openssl x509 -noout -serial"),
            0,
            "serial=",
        )
    }

    fn wait_for_new_certificate(&self, without: &str) {
        let (before, deadline) = (self.certificate_serial(), Instant::now() + Duration::from_secs(90));
        while self.certificate_serial() == before {
            assert!(Instant::now() < deadline, "no renewal without {without}");
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    /// Starts a mail server on every node, because the leader sends e-mail, and only a local mail server may lack TLS.
    fn start_mail_servers(&self) -> [RunningCommand; 3] {
        ["centro", "jardins", "cofre"].map(|node| self.site.start_mail_server(node, "../acme", "127.0.0.1"))
    }

    pub(super) fn run_scenario(mut self, scenario: &str) {
        let _mail = self.start_mail_servers();
        self.site.run(
            OFFICE,
            "plantao notice set --smtp 127.0.0.1:2525 --security none --from p@c.example --to dona@c.example",
        );
        self.site.run(OFFICE, "plantao notice set --contact 'TI: 5555-0100'");
        self.open_gateway();
        let servers = ["centro", "centro-router", "jardins", "cofre", "acme"];
        let namespaces =
            serde_json::Map::from_iter(servers.map(|one| (one.to_owned(), self.site.internet().namespace(one).into())));
        let page = programs::web_app_path();
        let more = json!({"namespace": true, "namespaces": namespaces, "reachable": [PRIVATE, NAME, "127.0.0.1"], "roots": ["../acme/root.crt"], "page": page, "open": format!("{OPEN} {PEBBLE}")});
        play_scenario(self.site, scenario, more);
    }
}

fn start_pebble(site: &SimulatedSite, life_seconds: u32) -> RunningCommand {
    let key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2";
    site.run(
        "acme",
        &format!(
            "openssl req -x509 {key} -subj /CN=root -keyout server-root.key -out server-root.crt &&
             openssl req -x509 {key} -subj /CN=acme -CA server-root.crt -CAkey server-root.key -keyout server.key -out server.crt \
                 -addext subjectAltName=IP:203.0.113.5 -addext basicConstraints=CA:false"
        ),
    );
    let settings = json!({"pebble": {
        "listenAddress": "203.0.113.5:14000", "managementListenAddress": "203.0.113.5:15000",
        "certificate": "server.crt", "privateKey": "server.key",
        "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": life_seconds,
    }});
    fs::write(site.path("acme/pebble.json"), settings.to_string()).unwrap();
    let pebble = site.spawn("acme", "PEBBLE_VA_NOSLEEP=1 exec pebble -config pebble.json -dnsserver 203.0.113.5:53");
    site.repeat_until(
        "acme",
        "curl --fail --silent --noproxy '*' --cacert server-root.crt https://203.0.113.5:15000/roots/0 -o root.crt",
        0,
        "",
    );
    pebble
}

#[test]
#[ignore = "tier long"]
fn install_guide_sets_up_locks_nat_gateway_backup_and_mail() {
    const UNITS: [&str; 2] = ["centro", "jardins"];
    let Some(mut fixture) = super::lock::can_lock().then(|| GatewayFixture::uninstalled(86_400, &UNITS)).flatten()
    else {
        return;
    };
    let _mail = fixture.start_mail_servers();
    let page = MANUAL.replace("smtp.example:587 --user avisos", "127.0.0.1:2525 --security none");
    let (servers, rest) = page.split_once("\n## 7. ").unwrap();

    fixture.site.follow_manual(servers);
    for unit in UNITS {
        let browse = format!("curl --silent --noproxy '*' --cacert web/raiz.crt https://{PRIVATE}:7443/");
        fixture.site.repeat_until(unit, &browse, 0, "PODE TRABALHAR");
        fixture.site.repeat_until(OFFICE, &format!("plantao lock status | grep {unit}"), 0, "cofre");
    }
    fixture.site.repeat_until(OFFICE, "plantao status --check --lang en", 0, "NO SPARE");

    // `open_gateway` runs the first two commands, and publishes the CAA record between them.
    let steps = parse_transcript(rest);
    assert_eq!([steps[0].command, steps[1].command], [OPEN; 2]);
    fixture.open_gateway();
    fixture.site.run(OFFICE, "mkdir -p /media/backup");
    for ConsoleStep { server, command, .. } in &steps[2..] {
        fixture.site.repeat_until(server, command, 0, "");
    }

    fixture.certificate_serial();
    fixture.site.repeat_until(OFFICE, "cat ../acme/mails", 0, "dona ");
    fixture.site.run(OFFICE, "plantao backup verify /media/backup");
    fixture.site.cut_power("jardins");
    fixture.site.boot("jardins");
    super::lock::wait_for_key_store(&fixture.site, "jardins", None);
}

#[test]
#[ignore = "tier long"]
fn gateway_checks_prerequisites_and_renews_with_either_unit_down() {
    let Some(mut fixture) = GatewayFixture::new(45) else { return };
    let listens = "timeout 3 bash -c '</dev/tcp/203.0.113.3/443'";
    fixture.publish_dns_records("");
    fixture.site.run(OFFICE, &format!("! {listens}"));
    fixture.site.repeat_until(OFFICE, "plantao status --check", 0, "plantao gateway open NOME");
    fixture.site.repeat_until(OFFICE, &format!("{OPEN} {PEBBLE}"), 6, "PLT-2683");
    // The gateway's name resolves to another computer.
    fixture.publish_dns_records(&format!("--host-record={NAME},203.0.113.4"));
    fixture
        .run_long(&format!("! {OPEN} {PEBBLE} --without-caa >said 2>&1 && grep PLT-2685 said && grep NET_BIND said"));
    fixture.site.repeat_until(OFFICE, &format!("! {listens}"), 0, "");
    let record = fixture.open_gateway();
    assert!(fixture.site.run(OFFICE, "plantao gateway show").contains(&record));
    fixture.site.repeat_until(OFFICE, "plantao doctor", 4, "nenhum navegador");
    let stranger = format!("curl --silent --noproxy '*' --cacert ../acme/root.crt https://{NAME}/entrar");
    assert!(!fixture.site.repeat_until(OFFICE, &stranger, 0, "acesso de contingência do Plantão").contains("<form"));

    // A mistyped ACME URL and a mistyped name change nothing, and the command without arguments keeps every setting.
    fixture.site.repeat_until(OFFICE, &format!("{OPEN} {}", PEBBLE.replace("/dir", "/dir?x")), 6, "PLT-2684");
    fixture.run_long("! plantao gateway open ok.example --without-caa && plantao gateway open");
    let shown = fixture.site.run(OFFICE, "plantao gateway show");
    assert!(shown.contains(&record) && shown.contains(&format!("{NAME}:7404")), "{shown}");

    fixture.site.run("centro", "ip route add prohibit 203.0.113.5");
    fixture.wait_for_new_certificate("centro's way to the authority");
    fixture.site.run("centro", "ip route del prohibit 203.0.113.5");
    for unit in ["centro", "jardins"] {
        fixture.site.stop(unit, Signal::KILL);
        fixture.wait_for_new_certificate(unit);
        fixture.site.start(unit);
        fixture.site.repeat_until(OFFICE, "plantao digest", 0, "");
    }

    // After each renewal, the units check that they can reach the gateway.
    let warns = |fixture: &GatewayFixture, code| {
        fixture.run_long(&format!("timeout 120 bash -c 'until plantao status | grep {code}; do sleep 1; done'"))
    };
    fixture.publish_dns_records(&format!("--host-record={NAME},203.0.113.3"));
    warns(&fixture, "PLT-2373");
    let _impostor =
        fixture.site.spawn("acme", "exec openssl s_server -quiet -www -accept 443 -cert server.crt -key server.key");
    fixture.publish_dns_records(&format!("--host-record={NAME},203.0.113.5"));
    warns(&fixture, "PLT-2372");
    fixture.site.run(OFFICE, "plantao gateway close");
    fixture.site.repeat_until(OFFICE, &format!("! {listens}"), 0, "");
    fixture.site.repeat_until(OFFICE, "plantao status --check", 0, "");
}

#[test]
#[ignore = "tier long"]
fn the_gateway_opens_and_renews_when_the_ca_asks_for_renewal_at_once() {
    let Some(mut fixture) = GatewayFixture::new(3_600) else { return };
    fs::write(fixture.site.path("acme/renew_now.py"), include_str!("renew_now.py")).unwrap();
    let _advice = fixture.site.spawn("acme", "exec python3 renew_now.py");
    fixture.site.repeat_until(
        "acme",
        "curl --noproxy '*' --cacert server-root.crt https://203.0.113.5:14001/dir",
        0,
        "",
    );
    fixture.publish_dns_records(&format!("--host-record={NAME},203.0.113.3"));
    // Block the final check of `open_gateway`, so that it succeeds only after the renewal.
    let late = "nft add table ip late && nft add chain ip late in '{ type filter hook input priority 0; }' &&
                nft add rule ip late in tcp dport 443 meta length gt 200 reject with tcp reset";
    fixture.site.run("cofre", late);
    let mut opening = fixture.site.spawn(OFFICE, &format!("{OPEN} {} --without-caa", PEBBLE.replace("14000", "14001")));
    fixture.site.repeat_until("acme", "test $(sort -u asked | wc -l) -ge 2", 0, "");
    fixture.site.run("cofre", "sleep 3; nft delete table ip late");
    opening.wait();
    opening.expect_success();
    fixture.certificate_serial();
}

#[test]
#[ignore = "tier long"]
fn stock_grpc_client_writes_exactly_once_through_the_gateway() {
    let Some(mut fixture) = GatewayFixture::new(3_600).filter(|_| has_python("grpc, grpc_tools")) else { return };
    fixture.open_gateway();
    let software = issue_program_command(&fixture.site, "software", "--role integration");
    let proto = plantao_tidy::root().join("proto");
    let proto = proto.display();
    fixture.site.run(OFFICE, &format!("python3 -m grpc_tools.protoc -I {proto} --python_out=. --grpc_python_out=. {proto}/plantao/public/v1/*.proto"));
    fs::write(fixture.site.path(OFFICE).join("through_the_door.py"), include_str!("through_the_door.py")).unwrap();
    let mut writing =
        fixture.site.spawn(OFFICE, &format!("exec python3 -u through_the_door.py {NAME}:7404 ../acme/root.crt"));
    let serving_unit = writing.word_after("served by");
    fixture.site.internet().unplug(&serving_unit);
    writing.wait();
    let pause_ms: u64 =
        writing.expect_success().split_once("longest pause ").map(|(_, ms)| ms).unwrap().trim().parse().unwrap();
    plantao_test_harness::benchmark::assert_benchmark_time(
        "a program's pause",
        Duration::from_millis(pause_ms),
        Duration::from_secs(15),
    );
    let patients = fixture.site.run_json(OFFICE, &format!("{software} --endpoint {NAME}:7404 patient list"));
    assert_eq!(patients["patients"].as_array().unwrap().len(), 1_000);
    fixture.site.internet().restore_packets(&serving_unit);

    // Follow the manual's procedure for a lost relay.
    let site = &mut fixture.site;
    site.repeat_until(OFFICE, "plantao digest", 0, "");
    site.stop("cofre", Signal::KILL);
    site.internet().move_address("cofre", "cofre2");
    site.run(OFFICE, "plantao pki issue --node 2 --days 3 --out ponte && mkdir -p ../cofre2 && mv ponte ../cofre2");
    let mut relaying = site.spawn("cofre2", "exec plantaod relay ponte/node-2.crt --host 203.0.113.3");
    site.repeat_until(OFFICE, "plantao status --check", 4, "PLT-2314");
    site.repeat_until(OFFICE, "plantao gateway show", 0, "falta contato com o nó externo");
    let mut inviting = site.spawn(OFFICE, "plantao member replace cofre --invite --reason perdido --confirm cofre");
    relaying.type_lines(&format!("plantaod join {}", inviting.word_after("plantaod join")));
    inviting.type_lines(&relaying.word_after("Código"));
    site.adopt_processes("cofre2", &mut relaying);
    inviting.expect_success();
    fixture.certificate_serial();
}

#[test]
#[ignore = "tier long"]
fn links_and_forms_work_through_the_gateway_and_after_failback() {
    if let Some(fixture) = has_tools(BROWSER).then(|| GatewayFixture::new(3_600)).flatten() {
        fixture.run_scenario("everything.js");
    }
}

#[test]
#[ignore = "tier long"]
fn staff_continue_in_the_same_tab_when_their_server_is_unplugged() {
    if let Some(fixture) = has_tools(BROWSER).then(|| GatewayFixture::new(3_600)).flatten() {
        fixture.run_scenario("unplugged.js");
    }
}

#[test]
#[ignore = "tier long"]
fn browser_books_again_within_seconds_of_each_server_power_loss() {
    if let Some(fixture) = has_tools(&format!("{BROWSER} firefox-esr")).then(|| GatewayFixture::new(3_600)).flatten() {
        fixture.run_scenario("plugs.js");
    }
}

#[test]
#[ignore = "tier long"]
fn webkit_handles_server_loss_with_and_without_a_gateway() {
    if let Some(fixture) = has_tools(&format!("{BROWSER} {WEBKIT}")).then(|| GatewayFixture::new(3_600)).flatten() {
        fixture.run_scenario("webkit_outage.js");
    }
}

#[test]
#[ignore = "tier long"]
fn web_app_works_despite_missing_browser_apis_or_a_broken_service_worker() {
    if let Some(fixture) = has_tools(BROWSER).then(|| GatewayFixture::new(3_600)).flatten() {
        fixture.run_scenario("healthy_page.js");
    }
}

#[test]
#[ignore = "tier long"]
fn fhir_integration_sees_every_change_despite_the_loss_of_a_unit() {
    if has_tools(BROWSER)
        && crate::clinic::fhir::has_clients()
        && let Some(fixture) = GatewayFixture::new(86_400)
    {
        fixture.run_scenario("fhir_failover.js");
    }
}

#[test]
#[ignore = "tier long"]
fn chart_and_patient_copy_never_say_no_allergies_if_one_is_known() {
    if has_tools(BROWSER)
        && crate::clinic::fhir::has_clients()
        && let Some(fixture) = GatewayFixture::new(86_400)
    {
        fixture.run_scenario("allergies.js");
    }
}
