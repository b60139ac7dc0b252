//! Tests `/fhir` as programs use it. The scenarios are in `tests/browser`; `first_day::gateway` runs the one with the gateway.

use plantao_test_harness::browser::play_scenario;
use plantao_test_harness::manual::parse_commands;
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_needs::{has_python, has_tools};
use serde_json::json;

/// Whether the stock FHIR clients are installed. Their npm packages are installed beside `proto-loader-gen-types`.
pub(crate) fn has_clients() -> bool {
    has_tools("node curl proto-loader-gen-types") && has_python("fhirpy, fhirclient")
}

fn run_scenario(scenario: &str) {
    if has_clients() {
        let mut site = SimulatedSite::new();
        site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
        site.follow_manual(include_str!("../scripts/install-direct.md"));
        let examples = plantao_tidy::root().join("../shared/data/fhir-examples/examples.ndjson");
        let world = json!({ "examples": examples, "paper": site.path("papel.txt") });
        play_scenario(site, scenario, world);
    }
}

#[test]
#[ignore = "tier long"]
fn stock_fhir_clients_work_within_their_rights_and_races_have_one_winner() {
    run_scenario("fhir.js");
}

#[test]
#[ignore = "tier long"]
fn fhir_api_serves_routine_changes_and_searches() {
    run_scenario("fhir_daily.js");
}

#[test]
#[ignore = "tier long"]
fn fhir_resource_is_refused_or_reads_back_with_every_field() {
    run_scenario("fhir_members.js");
}

#[test]
#[ignore = "tier long"]
fn fhir_reaches_half_the_grpc_throughput_in_bounded_memory() {
    if has_clients() {
        play_scenario(SimulatedSite::with_three_servers(), "fhir_load.js", json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn fhir_sandbox_and_first_booking_example_work_as_printed() {
    if !has_clients() {
        return;
    }
    let (site, root) = (SimulatedSite::new(), plantao_tidy::root());
    let modules = r#""$(dirname "$(command -v proto-loader-gen-types)")/..""#;
    site.run(OFFICE, &format!("cp '{}'/docs/integrate/* . && ln -s {modules} node_modules", root.display()));
    // The demo stops its web apps when this test closes its input, also after a failure.
    let mut demo = site.spawn(OFFICE, "{ plantaod demo --dir demo & cat; kill -INT $!; } | tee demo.txt");
    demo.word_after("Authorization:");
    let printed = site.repeat_until(OFFICE, "grep -A3 'export FHIR=' demo.txt", 0, "Patient");
    let run = |command: &str| site.run(OFFICE, &format!("export no_proxy='*'\n{printed}\n{command}"));
    assert!(run("").contains(r#""resourceType":"Patient""#));
    let mut written = parse_commands(include_str!("../../../docs/integrate/fhir.md"));
    written.retain(|command| command.contains(" fhir_book."));
    assert_eq!(run(&written.join(" && ")).matches("booked ").count(), 2, "{written:?}");
    demo.expect_success();
}
