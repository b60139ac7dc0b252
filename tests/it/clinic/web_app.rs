//! The web apps of a cluster that was installed as the manual says. The scenarios are in `tests/browser`.

use plantao_test_harness::browser::{BROWSER, WEBKIT, play_scenario};
use plantao_test_needs::has_tools;
use std::time::{Duration, Instant};

use plantao_test_harness::site::SimulatedSite;

fn run_scenario(scenario: &str, needs: &str) {
    if has_tools(needs) {
        play_scenario(SimulatedSite::with_three_servers(), scenario, serde_json::json!({}));
    }
}

/// Plays a scenario that ends with a read-only unit.
fn run_scenario_without_outbox(scenario: &str) {
    if has_tools(BROWSER) {
        let mut site = SimulatedSite::new();
        site.environment = vec![("PLANTAO_OUTBOX_ACCEPT_FOR", "0s".into())];
        site.follow_manual(include_str!("../scripts/install-direct.md"));
        play_scenario(site, scenario, serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn a_browser_works_through_a_failover_and_prints_when_it_is_cut_off() {
    run_scenario("day.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn browser_uploads_work_and_twenty_at_once_fit_in_memory() {
    run_scenario("files.js", "node chromium certutil playwright-core openssl");
}

#[test]
#[ignore = "tier long"]
fn recurring_bookings_get_free_rooms_and_keyboard_focus_is_kept() {
    run_scenario("series.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn webkit_signs_in_books_writes_a_note_and_adds_a_photograph() {
    run_scenario("webkit_visit.js", WEBKIT);
}

#[test]
#[ignore = "tier long"]
fn staff_work_a_whole_day_in_the_browser_through_two_failovers() {
    run_scenario("workday.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn chart_page_shows_all_content_and_keeps_typed_text() {
    run_scenario_without_outbox("chart.js");
}

#[test]
#[ignore = "tier long"]
fn each_change_of_the_agenda_is_confirmed_and_can_be_undone() {
    run_scenario_without_outbox("agenda.js");
}

#[test]
#[ignore = "tier long"]
fn without_a_gateway_the_tab_keeps_note_and_agenda_when_the_web_app_dies() {
    run_scenario("dead_page.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn a_visit_takes_few_clicks_and_reads_well_on_a_phone_and_in_print() {
    run_scenario("visit.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn unsaved_notes_and_photographs_return_to_their_author_alone() {
    run_scenario("unsaved_work.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn protection_page_reports_a_failover_and_a_lost_majority() {
    run_scenario("protection.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn each_role_reaches_its_pages_and_nothing_else() {
    run_scenario("rights.js", "node");
}

#[test]
#[ignore = "tier long"]
fn links_use_the_address_that_the_operator_named_for_the_persons_unit() {
    let mut site = SimulatedSite::new();
    let output = site.follow_manual(
        "```console\ncentro# plantaod setup --network clinica --name centro --authority /media/autoridade --page-host centro.example\n```",
    );
    assert!(
        output.contains("https://centro.example:7443") && output.contains("http://centro.example:7480"),
        "{output}"
    );
    site.join(site.spawn("centro", "plantao member add jardins"), "jardins", "--page-host jardins.example");
    for unit in ["centro", "jardins"] {
        site.run("centro", &format!("plantao unit add {unit} --name Unidade"));
        // A node learns its web app's address from the web app's first call, a moment after `join` has ended.
        let deadline = Instant::now() + plantao_test_harness::wait::DEFAULT_TIMEOUT;
        for attempt in 0.. {
            let invite = format!("plantao person invite de.{unit}.{attempt} --name Ana --role reception --unit {unit}");
            let output = site.run("centro", &invite);
            if output.matches(".example:7443").count() == 2 {
                assert!(output.contains(&format!("https://{unit}.example:7443/convite/")), "{output}");
                break;
            }
            assert!(Instant::now() < deadline, "it names the other page too: {output}");
            std::thread::sleep(Duration::from_millis(500));
        }
    }
}

#[test]
#[ignore = "tier long"]
fn a_manager_keeps_units_rooms_and_people_up_to_date() {
    run_scenario("upkeep.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn staff_preview_import_and_undo_a_file_within_their_own_rights() {
    run_scenario("import.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn the_officer_and_a_manager_erase_patients_and_confirm_a_rotation() {
    if has_tools(&format!("{BROWSER} openssl")) {
        let mut site = SimulatedSite::new();
        site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
        site.follow_manual(include_str!("../scripts/install-direct.md"));
        play_scenario(site, "privacy.js", serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn privacy_officer_handles_an_incident_and_other_duties_in_the_browser() {
    run_scenario("incident.js", &format!("{BROWSER} openssl python3"));
}

#[test]
#[ignore = "tier long"]
fn manager_approves_password_handovers_and_sees_computer_backups() {
    if has_tools(&format!("{BROWSER} restic")) {
        let mut site = SimulatedSite::new();
        site.environment = vec![("PLANTAO_CHUNKS_BACKUP_RESERVE", "0 MiB".into())];
        site.follow_manual(include_str!("../scripts/install-direct.md"));
        play_scenario(site, "computers.js", serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn pages_stay_small_and_quick_for_fifty_browsers() {
    run_scenario("load.js", "node");
}
