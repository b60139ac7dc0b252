//! How staff, a manager and the data protection officer see a locked server. The cluster is the one from `gateway`.

use super::gateway::GatewayFixture;
use plantao_test_harness::browser::BROWSER;
use plantao_test_needs::has_tools;

fn play(scenario: &str, locked: &[&'static str]) {
    if let Some(clinic) =
        has_tools(&format!("{BROWSER} faketime")).then(|| GatewayFixture::with_locks(3_600, locked)).flatten()
    {
        clinic.play(scenario);
    }
}

#[test]
#[ignore = "tier long"]
fn without_internet_only_its_own_code_unlocks_a_unit_and_its_outbox_is_delivered_once() {
    play("power_cut.js", &["centro", "jardins"]);
}

#[test]
#[ignore = "tier long"]
fn staff_of_a_locked_unit_use_the_gateway_until_a_manager_blocks_it_and_the_officer_sees_who_came() {
    play("theft.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn banner_reports_each_route_link_and_lock() {
    play("banners.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn readiness_counts_each_browser_in_use_and_a_lost_address_opens_the_gateway_only_from_the_clinic() {
    play("readiness.js", &[]);
}
