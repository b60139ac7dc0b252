//! The web apps of a cluster that was installed as the manual says. The scenarios are in `tests/browser`.

use plantao_test_harness::browser::{BROWSER, WEBKIT, play_on};
use plantao_test_needs::has_tools;
use std::time::{Duration, Instant};

use plantao_test_harness::site::Site;

fn play(scenario: &str, needs: &str) {
    if has_tools(needs) {
        play_on(Site::installed(), scenario, serde_json::json!({}));
    }
}

/// Plays a scenario that ends with a read-only unit.
fn play_without_provisional_work(scenario: &str) {
    if has_tools(BROWSER) {
        let mut site = Site::new();
        site.environment = vec![("PLANTAO_OUTBOX_ACCEPT_FOR", "0s".into())];
        site.follow(include_str!("../scripts/install-direct.md"));
        play_on(site, scenario, serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn a_browser_works_through_a_failover_and_prints_when_it_is_cut_off() {
    play("day.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn a_browser_adds_photographs_consents_and_documents_and_twenty_phones_fit_in_memory() {
    play("files.js", "node chromium certutil playwright-core openssl");
}

#[test]
#[ignore = "tier long"]
fn a_series_finds_its_rooms_and_the_keyboard_keeps_its_place() {
    play("series.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn webkit_signs_in_books_writes_a_note_and_adds_a_photograph() {
    play("webkit_visit.js", WEBKIT);
}

#[test]
#[ignore = "tier long"]
fn a_whole_day_needs_no_terminal_while_the_leader_is_killed_twice() {
    play("workday.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn a_chart_hides_nothing_and_loses_no_typed_text() {
    play_without_provisional_work("chart.js");
}

#[test]
#[ignore = "tier long"]
fn each_change_of_the_agenda_is_confirmed_and_can_be_undone() {
    play_without_provisional_work("agenda.js");
}

#[test]
#[ignore = "tier long"]
fn without_a_gateway_the_tab_keeps_note_and_agenda_when_the_web_app_dies() {
    play("dead_page.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn a_visit_takes_few_clicks_and_reads_well_on_a_phone_and_in_print() {
    play("visit.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn unsaved_notes_and_photographs_return_to_their_author_alone() {
    play("unsaved_work.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn the_owner_sees_a_failover_and_a_lost_majority_at_a_glance() {
    play("protection.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn each_role_reaches_its_pages_and_nothing_else() {
    play("rights.js", "node");
}

#[test]
#[ignore = "tier long"]
fn links_use_the_address_that_the_operator_named_for_the_persons_unit() {
    let mut site = Site::new();
    let expected_text = site.follow(
        "```console\ncentro# plantaod setup --network clinica --name centro --authority /media/autoridade --page-host centro.example\n```",
    );
    assert!(
        expected_text.contains("https://centro.example:7443") && expected_text.contains("http://centro.example:7480"),
        "{expected_text}"
    );
    site.join(site.spawn("centro", "plantao member add jardins"), "jardins", "--page-host jardins.example");
    for unit in ["centro", "jardins"] {
        site.run("centro", &format!("plantao unit add {unit} --name Unidade"));
        // A node learns its web app's address from the web app's first call, a moment after `join` has ended.
        let deadline = Instant::now() + plantao_test_harness::wait::PATIENCE;
        for attempt in 0.. {
            let invite = format!("plantao person invite de.{unit}.{attempt} --name Ana --role reception --unit {unit}");
            let expected_text = site.run("centro", &invite);
            if expected_text.matches(".example:7443").count() == 2 {
                assert!(expected_text.contains(&format!("https://{unit}.example:7443/convite/")), "{expected_text}");
                break;
            }
            assert!(Instant::now() < deadline, "it names the other page too: {expected_text}");
            std::thread::sleep(Duration::from_millis(500));
        }
    }
}

#[test]
#[ignore = "tier long"]
fn a_manager_keeps_units_rooms_and_people_up_to_date() {
    play("upkeep.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn staff_preview_import_and_undo_a_file_within_their_own_rights() {
    play("import.js", BROWSER);
}

#[test]
#[ignore = "tier long"]
fn the_officer_and_a_manager_erase_patients_and_confirm_a_rotation() {
    if has_tools(&format!("{BROWSER} openssl")) {
        let mut site = Site::new();
        site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
        site.follow(include_str!("../scripts/install-direct.md"));
        play_on(site, "privacy.js", serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn the_officer_takes_an_incident_from_its_alert_to_the_closed_file_and_does_each_other_duty() {
    play("incident.js", &format!("{BROWSER} openssl python3"));
}

#[test]
#[ignore = "tier long"]
fn a_manager_decides_handovers_and_follows_the_backups_of_computers() {
    if has_tools(&format!("{BROWSER} restic")) {
        let mut site = Site::new();
        site.environment = vec![("PLANTAO_CHUNKS_BACKUP_RESERVE", "0 MiB".into())];
        site.follow(include_str!("../scripts/install-direct.md"));
        play_on(site, "computers.js", serde_json::json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn pages_stay_small_and_quick_for_fifty_browsers() {
    play("load.js", "node");
}
