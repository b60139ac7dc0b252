//! Tests `/fhir` as programs use it. The scenarios are in `tests/browser`; `first_day::gateway` runs the one with the gateway.

use plantao_test_harness::browser::play_on;
use plantao_test_harness::manual::commands;
use plantao_test_harness::site::{OFFICE, Site};
use plantao_test_needs::{has_python, has_tools};
use serde_json::json;

/// Whether the stock FHIR clients are installed. Their npm packages are installed beside `proto-loader-gen-types`.
pub(crate) fn has_clients() -> bool {
    has_tools("node curl proto-loader-gen-types") && has_python("fhirpy, fhirclient")
}

fn play(scenario: &str) {
    if has_clients() {
        let mut site = Site::new();
        site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
        site.follow(include_str!("../scripts/install-direct.md"));
        let examples = plantao_tidy::root().join("../shared/data/fhir-examples/examples.ndjson");
        let world = json!({ "examples": examples, "paper": site.path("papel.txt") });
        play_on(site, scenario, world);
    }
}

#[test]
#[ignore = "tier long"]
fn stock_fhir_clients_work_within_their_rights_and_races_have_one_winner() {
    play("fhir.js");
}

#[test]
#[ignore = "tier long"]
fn fhir_answers_a_vendors_daily_questions() {
    play("fhir_daily.js");
}

#[test]
#[ignore = "tier long"]
fn each_resource_is_refused_or_comes_back_with_every_member() {
    play("fhir_members.js");
}

#[test]
#[ignore = "tier long"]
fn fhir_has_half_the_rate_of_grpc_and_copies_a_clinic_in_little_memory() {
    if has_clients() {
        play_on(Site::installed(), "fhir_load.js", json!({}));
    }
}

#[test]
#[ignore = "tier long"]
fn the_sandbox_prints_a_curl_that_works_and_the_first_booking_runs_as_written() {
    if !has_clients() {
        return;
    }
    let (site, root) = (Site::new(), plantao_tidy::root());
    let modules = r#""$(dirname "$(command -v proto-loader-gen-types)")/..""#;
    site.run(OFFICE, &format!("cp '{}'/docs/integrate/* . && ln -s {modules} node_modules", root.display()));
    // The demo stops its web apps when this test closes its input, also after a failure.
    let mut demo = site.spawn(OFFICE, "{ plantaod demo --dir demo & cat; kill -INT $!; } | tee demo.txt");
    demo.word_after("Authorization:");
    let printed = site.until(OFFICE, "grep -A3 'export FHIR=' demo.txt", 0, "Patient");
    let run = |command: &str| site.run(OFFICE, &format!("export no_proxy='*'\n{printed}\n{command}"));
    assert!(run("").contains(r#""resourceType":"Patient""#));
    let mut written = commands(include_str!("../../../docs/integrate/fhir.md"));
    written.retain(|command| command.contains(" fhir_book."));
    assert_eq!(run(&written.join(" && ")).matches("booked ").count(), 2, "{written:?}");
    demo.succeed();
}
