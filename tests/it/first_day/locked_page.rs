//! How staff, a manager and the data protection officer see a locked server. The cluster is the one from `door`.

use super::door::Clinic;
use crate::clinic::pages::BROWSER;
use plantao_test_needs::has_tools;

fn play(scene: &str, locked: &[&'static str]) {
    if let Some(clinic) = has_tools(&format!("{BROWSER} faketime")).then(|| Clinic::with_locks(3_600, locked)).flatten()
    {
        clinic.play(scene);
    }
}

#[test]
#[ignore = "tier long"]
fn without_internet_only_its_own_card_opens_a_unit_and_its_outbox_enters_once() {
    play("power_cut.js", &["centro", "jardins"]);
}

#[test]
#[ignore = "tier long"]
fn staff_of_a_locked_unit_use_the_door_until_a_manager_blocks_it_and_the_officer_sees_who_came() {
    play("theft.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn one_small_banner_tells_the_truth_about_each_route_line_and_lock() {
    play("banners.js", &["centro"]);
}

#[test]
#[ignore = "tier long"]
fn readiness_counts_each_browser_in_use_and_a_lost_address_opens_the_door_only_from_the_clinic() {
    play("readiness.js", &[]);
}
