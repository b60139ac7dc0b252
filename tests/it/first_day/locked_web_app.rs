//! How staff, a manager and the data protection officer see a locked server. The cluster is the one from `gateway`.

use super::gateway::GatewayFixture;
use plantao_test_harness::browser::BROWSER;
use plantao_test_needs::has_tools;

fn run_scenario(scenario: &str, locked: &[&'static str]) {
    if let Some(clinic) =
        has_tools(&format!("{BROWSER} faketime")).then(|| GatewayFixture::with_locks(3_600, locked)).flatten()
    {
        clinic.run_scenario(scenario);
    }
}

#[test]
#[ignore = "tier long"]
fn offline_unit_unlocks_only_with_its_own_unlock_code() {
    run_scenario("power_cut.js", &["centro", "jardins"]);
}

#[test]
#[ignore = "tier long"]
fn staff_of_a_locked_unit_use_the_gateway_until_a_manager_blocks_it() {
    run_scenario("theft.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn banner_reports_each_route_link_and_lock() {
    run_scenario("banners.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn gateway_readiness_needs_evidence_from_each_browser_in_use() {
    run_scenario("readiness.js", &[]);
}
