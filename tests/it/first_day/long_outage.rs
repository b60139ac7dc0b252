//! The off-site server is suspended for ten days, while all units are behind NAT. `curl` on each unit's server plays its staff.

use plantao_node_store::crypto::login_factors;
use plantao_test_harness::clinic::world::random_id;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::network::internet::{PRIVATE, SimulatedInternet};
use plantao_test_harness::site::{RunningCommand, SimulatedSite};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::{has_python, has_tools, skip};
use rustix::process::Signal;
use std::fs;

const SOFTWARE: &str = "plantao --cert software.crt --key software.key -q";
const PASSWORD: &str = "senha=cavalo azul na ponte";
/// This many hours with the server switched off do not count towards a deadline.
const UNCOUNTED_HOURS: i64 = 30 * 24;

struct OutageFixture {
    site: SimulatedSite,
    _mail: Vec<RunningCommand>,
    /// The manager's recovery codes. Each cut-off unit counts the spent ones by itself.
    codes: Vec<String>,
    acknowledged: Vec<String>,
}

impl OutageFixture {
    fn with_units(units: &[&'static str]) -> Option<Self> {
        if !has_tools("curl") || !has_python("socketserver") || !has_faketime() {
            return None;
        }
        let Some(mut internet) = SimulatedInternet::new() else {
            skip("it needs root, iproute2, nftables and conntrack");
            return None;
        };
        internet.add_public_server("cofre", 3);
        internet.add_public_server("cofre2", 4);
        units
            .iter()
            .chain(&["centro2"])
            .zip(11..)
            .for_each(|(unit, host)| internet.add_server_behind_nat(unit, host, PRIVATE));
        let mut site = SimulatedSite::on_internet(internet);
        fs::write(site.path("clock"), "+0").unwrap();
        fs::create_dir_all(site.path("media")).unwrap();
        site.environment = vec![
            ("LD_PRELOAD", FAKETIME.into()),
            ("FAKETIME_TIMESTAMP_FILE", site.path("clock").display().to_string()),
            ("FAKETIME_CACHE_DURATION", "1".into()),
            // Each unit's requests come from the server itself, which must count as inside the clinic.
            ("PLANTAO_WEB_INSIDE", "local,router".into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
            ("PLANTAO_NOTICES_AFTER", "3s".into()),
        ];
        let flags = "--network clinica --name centro --authority /media/autoridade --recovery-file papel.txt";
        let mut setup = site.spawn("centro", &format!("plantaod setup {flags} --host {PRIVATE} </dev/null"));
        site.adopt_processes("centro", &mut setup);
        site.join(site.spawn("centro", "plantao member add cofre --off-site --call 203.0.113.3"), "cofre", "");
        for unit in units {
            if *unit != "centro" {
                site.join(site.spawn("centro", &format!("plantao member add {unit}")), unit, "");
            }
            site.run("centro", &format!("plantao unit add {unit} --name {unit}"));
        }
        let mail = units.iter().chain(&["cofre"]).map(|node| site.start_mail_server(node, "..", "127.0.0.1")).collect();
        site.run(
            "centro",
            "plantao notice set --smtp 127.0.0.1:2525 --security none --from p@c.example --to dona@c.example &&
             plantao pki issue --name software --role integration --out . &&
             plantao room add sala --unit centro --name Sala && plantao practitioner add edu --unit centro --name Eduardo",
        );
        let mut chain = Self { site, _mail: mail, codes: Vec::new(), acknowledged: Vec::new() };
        let invited = chain.site.run_json("centro", "plantao person invite renata --name 'Renata Lima' --role manager");
        chain.codes = chain.enrol(invited["link"].as_str().unwrap());
        chain.fetch_page("centro", "/entrar", &["usuario=renata", PASSWORD, &format!("codigo={}", chain.codes[0])]);
        let listed = chain.site.run_json("centro", &format!("{SOFTWARE} unit list"));
        let all =
            listed["units"].as_array().unwrap().iter().map(|unit| format!("unidades={}", unit["id"].as_str().unwrap()));
        let form = Vec::from_iter(
            all.chain(["acao=convidar", "usuario=edu", "nome=Eduardo Rocha", "perfil=clinician"].map(String::from)),
        );
        chain.enrol(
            &recovery_codes_in(&chain.fetch_page(
                "centro",
                "/pessoas",
                &Vec::from_iter(form.iter().map(String::as_str)),
            ))[0],
        );
        Some(chain)
    }

    fn enrol(&self, link: &str) -> Vec<String> {
        let path = &link[link.find("/convite/").unwrap()..];
        let key = eventually(|| {
            recovery_codes_in(&self.fetch_page("centro", path, &[])).into_iter().next().ok_or("no form".to_owned())
        });
        let secret = data_encoding::BASE32_NOPAD.decode(key.as_bytes()).unwrap();
        let code = format!("codigo={}", login_factors::totp_code(&secret, jiff::Timestamp::now().as_millisecond()));
        recovery_codes_in(&self.fetch_page(
            "centro",
            path,
            &[PASSWORD, &PASSWORD.replace("senha", "repetida"), &format!("chave={key}"), &code],
        ))
    }

    /// Requests a web page, follows all redirects, and returns the final page.
    fn fetch_page(&self, unit: &str, path: &str, form: &[&str]) -> String {
        let (origin, form) =
            (format!("https://{PRIVATE}:7443"), form.iter().map(|field| format!(" --data-urlencode '{field}'")));
        let curl = format!("curl -sSLk --noproxy '*' -b jar -c jar -H 'Origin: {origin}'{}", String::from_iter(form));
        self.site.repeat_until(unit, &format!("{curl} '{origin}{path}'"), 0, "")
    }

    #[track_caller]
    fn wait_for_page_text(&self, unit: &str, path: &str, text: &str) -> String {
        eventually(|| {
            let page = self.fetch_page(unit, path, &[]);
            if page.contains(text) { Ok(page) } else { Err(format!("no {text} in {page}")) }
        })
    }

    fn suspend_server(&mut self, units: &[&str]) {
        self.site.repeat_until("centro", "plantao digest", 0, "");
        self.site.stop("cofre", Signal::KILL);
        units.iter().for_each(|unit| drop(self.wait_for_page_text(unit, "/", "o servidor externo cofre")));
    }

    /// Sets the clocks while the servers are off, because a running node does not follow a jump of its clock.
    fn set_clocks(&mut self, units: &[&str], hours: i64) {
        units.iter().for_each(|unit| self.site.cut_power(unit));
        fs::write(self.site.path("clock"), format!("+{}h", UNCOUNTED_HOURS + hours)).unwrap();
        units.iter().for_each(|unit| self.site.boot(unit));
        units.iter().for_each(|unit| drop(self.wait_for_page_text(unit, "/", "o servidor externo cofre")));
    }

    fn sign_in(&self, unit: &str) {
        let page = self.fetch_page(unit, "/entrar", &["usuario=edu", PASSWORD]);
        assert!(!page.contains("<title>Entrar"), "{page}");
    }

    fn work_provisionally(&mut self, unit: &str) {
        let patient = random_id().to_string();
        self.wait_for_page_text(unit, "/", "PODE TRABALHAR, PROVISÓRIO");
        self.sign_in(unit);
        let page = self.fetch_page(unit, "/paciente", &[&format!("novo={patient}"), "nome=Ana Prado", "outra=1"]);
        assert!(page.contains("salvos só nesta unidade"), "{page}");
        self.acknowledged.push(patient);
    }

    fn request_extension(&self, unit: &str, login: &str, code: &str) -> bool {
        self.fetch_page(unit, "/prorrogar", &[&format!("usuario={login}"), PASSWORD, &format!("codigo={code}")])
            .contains("prorrogado")
    }

    fn wait_for_mail(&self, subject: &str) {
        self.site.repeat_until("centro", "cat ../mails", 0, subject);
    }

    fn assert_each_write_stored_once(&self) {
        let listed = eventually(|| {
            let listed = self.site.repeat_until("centro", &format!("{SOFTWARE} patient list -o json"), 0, "");
            if self.acknowledged.iter().all(|id| listed.contains(id)) { Ok(listed) } else { Err(listed) }
        });
        assert!(self.acknowledged.iter().all(|id| listed.matches(id).count() == 1));
    }

    /// Runs the commands of a printed runbook, and types the input that they ask for.
    fn follow_runbook(&mut self, lost: &str, machine: &str, flags: &str) {
        let page = fs::read_to_string(self.site.path(&format!("centro/roteiros/queda-{lost}.md"))).unwrap();
        assert!(page.contains("continua trabalhando em modo provisório"));
        for command in page.lines().filter_map(|line| line.strip_prefix("$ ")) {
            let line = command.replace("ENDEREÇO", &self.site.address(machine));
            match command.split(' ').nth(1).unwrap() {
                "member" => self.site.join(self.site.spawn("centro", &line), machine, flags),
                "quorum" => self.site.repeat_until("centro", &format!("{line} --confirm clinica"), 0, ""),
                "pki" => self.site.repeat_until("centro", &format!("{line} --yes"), 0, ""),
                "status" | "todo" => self.site.spawn("centro", &line).wait_for_output(),
                _ => self.site.repeat_until("centro", &line, 0, ""),
            };
        }
        self.assert_each_write_stored_once();
    }
}

fn recovery_codes_in(page: &str) -> Vec<String> {
    page.split("<code>").skip(1).map(|rest| rest.split('<').next().unwrap().to_owned()).collect()
}

#[test]
#[ignore = "tier long"]
fn single_unit_works_through_a_long_outage_and_its_runbooks_work() {
    let Some(mut chain) = OutageFixture::with_units(&["centro"]) else { return };
    chain.site.run("centro", "plantao runbook --out roteiros");
    chain.suspend_server(&["centro"]);
    for day in 0..=10 {
        chain.set_clocks(&["centro"], day * 24);
        chain.work_provisionally("centro");
    }
    chain.wait_for_page_text("centro", "/", "Não há prazo");
    let back_up = "plantao backup attach /media/backup --folder --country BR --lang en";
    let output = chain.site.run("centro", back_up);
    assert!(output.contains("provisional work: 11"), "{output}");
    assert!(!output.contains("error PLT") && !output.contains("is up to date"), "{output}");
    chain.follow_runbook("cofre", "cofre2", "");
    chain.site.repeat_until("centro", &format!("{back_up} && ! ls /media/backup/outbox/*"), 0, "up to date");

    // The internet link fails, and then the unit's server is destroyed.
    chain.site.stop("cofre2", Signal::KILL);
    chain.work_provisionally("centro");
    chain.site.run("centro", back_up);
    chain.site.cut_power("centro");
    chain.site.start("cofre2");
    let access = "rm -f contexts.toml && plantao context setup 203.0.113.4 --dir /media/autoridade --name escritorio";
    chain.site.repeat_until("centro", access, 0, "");
    chain.follow_runbook("centro", "centro2", "--recovery-file papel.txt");
}

#[test]
#[ignore = "tier long"]
fn cut_off_units_warn_of_deadlines_and_managers_can_extend_them() {
    const UNITS: [&str; 4] = ["centro", "jardins", "moema", "santos"];
    let Some(mut chain) = OutageFixture::with_units(&UNITS) else { return };
    let at = |hours| jiff::Timestamp::now() + jiff::SignedDuration::from_hours(UNCOUNTED_HOURS + hours);
    let book = |patient, hours| {
        let [start, end] = [hours, hours + 1].map(|hours| at(hours).strftime("%FT%H:%M:00Z"));
        format!(
            "agenda book --patient {patient} --unit centro --practitioner edu --room sala --start {start} --end {end}"
        )
    };
    let (booked, visitor) = (random_id(), random_id());
    let record =
        |kind, text| format!("record add --patient {booked} --unit centro --kind {kind} --document - <<<'{text}'");
    for command in [
        format!("patient register --unit centro --id {booked} --name 'Bia Lins'"),
        format!("patient register --unit moema --id {visitor} --name 'Caio Reis'"),
        record("AllergyIntolerance", r#"{"resourceType":"AllergyIntolerance","code":{"text":"Dipirona"}}"#),
        record("Observation", "melasma"),
        book(booked, 73),
    ] {
        chain.site.run("centro", &format!("{SOFTWARE} {command}"));
    }
    chain.suspend_server(&UNITS);
    chain.wait_for_page_text("santos", "/", "O modo provisório vale até");
    for day in 0..=10 {
        chain.set_clocks(&UNITS, day * 24 + 1);
        if day == 2 {
            chain.wait_for_mail("o modo provisório de santos termina em");
        } else if day == 3 {
            chain.wait_for_mail("o modo provisório de centro terminou em");
            chain.sign_in("centro");
            let sheet =
                chain.wait_for_page_text("centro", &format!("/prontuario?paciente={booked}"), "Alergia: Dipirona");
            assert!(sheet.contains("Bia Lins") && !sheet.contains("melasma"));
            assert!(!chain.fetch_page("centro", "/pacientes", &["busca=Caio"]).contains("Caio Reis"));
            assert!(
                !chain.request_extension("centro", "renata", "")
                    && !chain.request_extension("centro", "renata", &chain.codes[0])
            );
        }
        for unit in UNITS {
            assert!(
                ![3, 5, 8].contains(&day) || chain.request_extension(unit, "renata", &chain.codes[day as usize / 2]),
                "{unit}, day {day}"
            );
            chain.work_provisionally(unit);
        }
    }
    chain.wait_for_mail("um gestor prorrogou o modo provisório de moema");
    chain.site.repeat_until("centro", &format!("{SOFTWARE} --provisional {}", book(visitor, 242)), 13, "");
    chain.work_provisionally("centro");
    let chart = format!("/prontuario?paciente={visitor}");
    chain.wait_for_page_text("centro", &format!("/prontuario?paciente={booked}"), "melasma");
    chain.wait_for_page_text("centro", &chart, "Prontuário fechado");
    assert!(chain.fetch_page("centro", &chart, &["motivo=reação aguda"]).contains("Nova evolução"));
    chain.set_clocks(&UNITS, 14 * 24 + 1);
    assert!(!chain.wait_for_page_text("centro", "/", "SÓ CONSULTA").contains("/prorrogar"));

    let sent = chain.site.run("centro", "grep -c 'modo provisório de santos' ../mails");
    assert!(sent.trim().parse::<u32>().unwrap() < 15, "{sent} e-mails about four deadlines");
    chain.site.start("cofre");
    chain.assert_each_write_stored_once();
    chain.site.run("centro", "plantao pki issue --name auditora --role auditor --out .");
    let audit_trail = "plantao --cert auditora.crt --key auditora.key audit list --limit 1000 -o json";
    chain.site.repeat_until("centro", &format!("{audit_trail} | grep -c '\"extend\"'"), 0, "12");
}
