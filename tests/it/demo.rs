//! Tests `plantaod demo` as a visitor uses it. `.ci/run demo` runs all its scenarios.

use plantao_test_harness::browser;
use plantao_test_harness::site::{OFFICE, Site};

#[test]
fn a_node_that_ends_by_itself_ends_the_demo_with_its_reason() {
    let site = Site::new();
    let mut demo = site.spawn(OFFICE, "echo demo: $$; exec plantaod demo --once --dir rede");
    demo.word_after("no ar em");
    let children =
        site.run(OFFICE, &format!("grep -lsP '^PPid:\\t{}$' /proc/*/status; true", demo.word_after("demo:")));
    let mut nodes = children.lines().filter_map(|status| status.split('/').nth(2));
    let off_site = nodes.find(|pid| std::fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap().contains("cofre"));
    site.run(OFFICE, &format!("kill -9 {}", off_site.unwrap()));

    let (code, expected_text) = demo.end();
    assert!(
        code == 1 && expected_text.contains("cofre parou sozinho") && expected_text.contains("SIGKILL"),
        "{code}: {expected_text}"
    );
}

#[test]
fn into_a_pipe_the_demo_prints_english_logins_and_commands_that_work() {
    let site = Site::new();
    // The demo stops when this test closes its input, also after a failure.
    let line = "{ env -u PLANTAO_LANG LC_ALL=C plantaod demo --dir 'a b' & cat; kill -INT $!; } | tee demo.txt";
    let mut demo = site.spawn(OFFICE, line);
    demo.word_after("Press Ctrl-C");
    // The demo prints the path of the CLI beside its own program, but a test build gives the CLI another name.
    site.until(OFFICE, r#"eval "$(grep 'export PLANTAO_CONFIG=' demo.txt)" && plantao status"#, 0, "jardins");

    let expected_text = demo.succeed();
    for words in ["Agenda: https://127.0.0.1:", "Senha: sexta de plantao", "kill -9", "Stopping the nodes"] {
        assert!(expected_text.contains(words), "no {words}: {expected_text}");
    }
    let is_portuguese = |word: &str| ["e", "em", "o", "os", "um", "para", "com", "não"].contains(&word);
    assert!(!expected_text.split_whitespace().any(is_portuguese), "{expected_text}");
}

#[test]
#[ignore = "tier long"]
fn each_button_of_the_control_room_does_to_the_nodes_what_it_says() {
    if plantao_test_needs::has_tools("node chromium playwright-core script curl ps") {
        browser::launch(&Site::new(), "control_room.js");
    }
}
