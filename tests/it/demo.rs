//! Tests `plantaod demo` as a visitor uses it. `.ci/run demo` runs all its scenarios.

use plantao_test_harness::browser;
use plantao_test_harness::site::{OFFICE, SimulatedSite};

#[test]
fn demo_exits_with_the_reason_when_a_node_exits_unexpectedly() {
    let site = SimulatedSite::new();
    let mut demo = site.spawn(OFFICE, "echo demo: $$; exec plantaod demo --once --dir rede");
    demo.word_after("no ar em");
    let children =
        site.run(OFFICE, &format!("grep -lsP '^PPid:\\t{}$' /proc/*/status; true", demo.word_after("demo:")));
    let mut nodes = children.lines().filter_map(|status| status.split('/').nth(2));
    let off_site = nodes.find(|pid| std::fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap().contains("cofre"));
    site.run(OFFICE, &format!("kill -9 {}", off_site.unwrap()));

    let (code, output) = demo.wait_for_exit_code();
    assert!(code == 1 && output.contains("cofre parou sozinho") && output.contains("SIGKILL"), "{code}: {output}");
}

#[test]
fn piped_demo_prints_working_logins_and_commands_in_english() {
    let site = SimulatedSite::new();
    // The demo stops when this test closes its input, also after a failure.
    let line = "{ env -u PLANTAO_LANG LC_ALL=C plantaod demo --dir 'a b' & cat; kill -INT $!; } | tee demo.txt";
    let mut demo = site.spawn(OFFICE, line);
    demo.word_after("Press Ctrl-C");
    // The demo prints the path of the CLI beside its own program, but a test build gives the CLI another name.
    site.repeat_until(OFFICE, r#"eval "$(grep 'export PLANTAO_CONFIG=' demo.txt)" && plantao status"#, 0, "jardins");

    let output = demo.expect_success();
    for words in ["Agenda: https://127.0.0.1:", "Senha: sexta de plantao", "kill -9", "Stopping the nodes"] {
        assert!(output.contains(words), "no {words}: {output}");
    }
    let is_portuguese = |word: &str| ["e", "em", "o", "os", "um", "para", "com", "não"].contains(&word);
    assert!(!output.split_whitespace().any(is_portuguese), "{output}");
}

#[test]
#[ignore = "tier long"]
fn each_demo_control_button_affects_the_nodes_as_labelled() {
    if plantao_test_needs::has_tools("node chromium playwright-core script curl ps") {
        browser::launch_scenario(&SimulatedSite::new(), "control_room.js");
    }
}
