//! A clinic chain with locked servers behind NAT moves a unit, sells it, loses a server that was off, and changes its operator.

use plantao_test_harness::network::internet::{PRIVATE, SimulatedInternet};
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_needs::{has_tools, skip};
use rustix::process::Signal;

const MOVED: &str = "192.168.0.77";

#[test]
#[ignore = "tier long"]
fn todo_lists_remaining_steps_after_a_unit_moves_is_sold_or_closes() {
    let Some(mut internet) = SimulatedInternet::new().filter(|_| has_tools("curl")) else {
        return skip("it needs root, iproute2, nftables and conntrack");
    };
    internet.add_public_server("cofre", 3);
    ["centro", "jardins", "moema"]
        .into_iter()
        .zip(11..)
        .for_each(|(unit, host)| internet.add_server_behind_nat(unit, host, PRIVATE));
    internet.add_computer_beside(OFFICE, "centro", "192.168.0.20");
    let mut site = SimulatedSite::on_internet(internet);
    site.locked = vec!["jardins"];
    site.follow_manual(include_str!("../scripts/install-behind-nat.md"));
    site.join(site.spawn(OFFICE, "plantao member add moema"), "moema", "");
    site.run(
        OFFICE,
        "plantao unit add jardins --name Jardins && plantao pki issue --name noturna --role integration --out .",
    );
    site.run(OFFICE, "plantao person invite renata --name 'Renata Lima' --role manager --unit jardins");
    site.repeat_until(OFFICE, "plantao lock status | grep jardins", 0, "cofre");
    site.run(
        OFFICE,
        "plantao runbook --out . && grep noturna sucessor.md && grep 'código de desbloqueio de jardins' sucessor.md",
    );
    let lists = |site: &SimulatedSite, text| site.repeat_until(OFFICE, "plantao todo --lang en -o json; true", 0, text);
    assert!(!lists(&site, "").contains("runbooks"));

    site.cut_power("jardins");
    site.run(
        "jardins",
        &format!(
            "ip address flush dev eth0 && ip address add {MOVED}/24 dev eth0 && ip route add default via 192.168.0.1"
        ),
    );
    site.repeat_until("jardins", "plantaod move 192.168.0.78", 1, "ip address");
    site.run("jardins", &format!("plantaod move {MOVED}"));
    site.boot("jardins");
    let page = format!("curl -s --noproxy '*' --cacert web/raiz.crt https://{MOVED}:7443/");
    site.repeat_until("jardins", &page, 0, "PODE TRABALHAR");
    assert!(lists(&site, "has moved from 192.168.0.10:7443 to 192.168.0.77:7443").contains("runbooks"));

    // A member without a majority also asks whether it was removed, and must keep running.
    site.signal("centro", Signal::STOP);
    site.signal("jardins", Signal::STOP);
    let moema = format!("curl -s --noproxy '*' --cacert web/raiz.crt https://{PRIVATE}:7443/");
    site.repeat_until("moema", &moema, 0, "SÓ CONSULTA");
    site.signal("centro", Signal::CONT);
    site.signal("jardins", Signal::CONT);
    site.repeat_until(OFFICE, "plantao digest", 0, "");

    site.stop("moema", Signal::KILL);
    let remove =
        |name| format!("plantao member remove {name} --reason venda --confirm {name} --allow-fewer-voters --lang en");
    assert!(site.run(OFFICE, &remove("moema")).contains("may still be unlocked"));
    site.start("moema");
    site.repeat_until(OFFICE, "plantao lock status --lang en | grep moema", 0, "has confirmed");
    site.repeat_until("moema", "plantaod run --lang en", 1, "removed");

    let output = site.run(OFFICE, "plantao unit retire jardins --lang en");
    assert!(output.contains("can still sign in: 1") && output.contains("member remove jardins"), "{output}");
    assert!(site.run(OFFICE, &remove("jardins")).contains("has confirmed"));
    site.run("jardins", "! cat tls/node.key && test -e data/identity");
    // A request from the server itself counts as outside the clinic, and learns no reason.
    site.repeat_until("jardins", &page, 0, "Computador trancado");

    let operators = site.run(OFFICE, "plantao pki list | grep -o 'operator/[a-z0-9-]*' | grep -v centro | head -n 1");
    let revoke = format!("plantao pki revoke {} --yes --lang en", operators.trim());
    let output = site.run("centro", &revoke);
    assert!(output.contains("the key integration/noturna") && !output.contains("the invitation of renata"), "{output}");
    site.run("centro", &format!("{revoke} --cascade && plantao pki list | grep noturna | grep revogado"));
}
