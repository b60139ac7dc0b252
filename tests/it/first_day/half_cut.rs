//! Only the link between the two units fails, in a network that has nothing but IPv6.

use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::network::internet::SimulatedInternet;
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::{has_python, skip};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const UNITS: [&str; 2] = ["centro", "jardins"];

#[test]
#[ignore = "tier long"]
fn units_keep_working_and_report_it_when_only_their_direct_link_fails() {
    if !has_python("socketserver") {
        return;
    }
    let Some(mut internet) = SimulatedInternet::new() else {
        return skip("it needs root, iproute2, nftables and conntrack");
    };
    (1..).zip(["centro", "jardins", "cofre", OFFICE]).for_each(|(host, server)| internet.add_ipv6_server(server, host));
    let mut site = SimulatedSite::on_internet(internet);
    // Delay notices for longer than it takes to find the indirect route. Until then, the other unit does look silent.
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "12s".into())];
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let _servers = UNITS.map(|unit| site.start_mail_server(unit, ".", "127.0.0.1"));
    site.run(OFFICE, "plantao notice set --smtp 127.0.0.1:2525 --security none --from p@c.example --to dona@c.example");
    let software = issue_program_command(&site, "software", "--role integration");
    let term = || site.run_json(OFFICE, "plantao status")["term"].as_u64().unwrap();
    let before = term();

    site.internet().drop_packets("centro", "jardins");
    let cut = Instant::now();
    let at = |unit| format!("{software} --endpoint '[{}]:7400'", site.internet().address(unit));
    for unit in UNITS {
        let register = format!(
            "{0} patient register --unit centro --id de-{unit} --name Ana; {0} patient get de-{unit}",
            at(unit)
        );
        site.repeat_until(OFFICE, &register, 0, "");
    }
    site.repeat_until(
        OFFICE,
        &format!("{} patient get de-centro && {} patient get de-jardins", at("jardins"), at("centro")),
        0,
        "",
    );
    assert_benchmark_time("the way around the cut", cut.elapsed(), Duration::from_secs(15));

    let output = site.repeat_until(OFFICE, "plantao status --check", 4, "PLT-2305");
    assert!(output.contains("o tráfego passa por cofre") && !output.contains("não responde"), "{output}");
    assert_eq!(site.run_json(OFFICE, "plantao status")["may_lose"], 0);
    site.repeat_until(OFFICE, "plantao doctor", 4, "caiu; por enquanto, por meio de cofre");
    let mails = eventually(|| {
        let mails =
            UNITS.map(|unit| std::fs::read_to_string(site.path(unit).join("mails")).unwrap_or_default()).concat();
        if mails.contains("a conexão entre centro e jardins caiu") { Ok(mails) } else { Err(mails) }
    });
    assert!(!mails.contains("não responde"), "{mails}");

    site.internet().restore_packets("jardins");
    eventually(|| {
        let status = site.run_json(OFFICE, "plantao status");
        let is_direct = |link: &Value| {
            (&link["reachable"], &link["reverse"], &link["relay"]) == (&json!(true), &json!(false), &Value::Null)
        };
        if status["links"].as_array().unwrap().iter().all(is_direct) { Ok(()) } else { Err(status.to_string()) }
    });
    // A busy computer may cause one election.
    assert!(term() <= before + 1, "the lead moved back and forth");
}
