//! One unit's internet link fails while people work in its web app. The scenario is `tests/browser/cut_off.js`.

use plantao_test_harness::browser::{BROWSER, play_scenario};
use plantao_test_harness::network::internet::SimulatedInternet;
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_needs::{has_tools, skip};

#[test]
#[ignore = "tier long"]
fn staff_of_a_cut_off_unit_keep_working_and_resolve_conflicts_later() {
    let Some(mut internet) = SimulatedInternet::new() else {
        return skip("it needs root, iproute2, nftables and conntrack");
    };
    if !has_tools(BROWSER) {
        return;
    }
    (1..).zip(["centro", "jardins", "cofre", OFFICE]).for_each(|(host, server)| internet.add_vpn_server(server, host));
    let [cut, mend] = internet.cut_and_restore_commands("jardins", &["centro", "cofre"]);
    let more = serde_json::json!({"cut": cut, "mend": mend, "namespace": internet.namespace("jardins")});
    let mut site = SimulatedSite::on_private_network(internet);
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    play_scenario(site, "cut_off.js", more);
}
