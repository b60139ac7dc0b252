//! One unit's internet link fails while people work in its web app. The scenario is `tests/browser/cut_off.js`.

use plantao_test_harness::browser::{BROWSER, play_on};
use plantao_test_harness::network::internet::Internet;
use plantao_test_harness::site::{OFFICE, Site};
use plantao_test_needs::{has_tools, skip};

#[test]
#[ignore = "tier long"]
fn a_unit_without_internet_keeps_working_in_a_browser_and_people_resolve_its_conflicts() {
    let Some(mut internet) = Internet::new() else { return skip("it needs root, iproute2, nftables and conntrack") };
    if !has_tools(BROWSER) {
        return;
    }
    (1..).zip(["centro", "jardins", "cofre", OFFICE]).for_each(|(host, server)| internet.private(server, host));
    let [cut, mend] = internet.commands_that_cut("jardins", &["centro", "cofre"]);
    let more = serde_json::json!({"cut": cut, "mend": mend, "namespace": internet.namespace("jardins")});
    let mut site = Site::on_private(internet);
    site.follow(include_str!("../scripts/install-direct.md"));
    play_on(site, "cut_off.js", more);
}
