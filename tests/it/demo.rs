//! `plantaod demo` as a visitor meets it. `.ci/run demo` runs its whole story.

use crate::first_day::OFFICE;
use crate::first_day::site::Site;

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

    let (code, said) = demo.end();
    assert!(code == 1 && said.contains("cofre parou sozinho") && said.contains("SIGKILL"), "{code}: {said}");
}

#[test]
#[ignore = "tier long"]
fn each_button_of_the_control_room_does_to_the_nodes_what_it_says() {
    if plantao_test_needs::has_tools("node chromium playwright-core script curl ps") {
        let (site, scene) = (Site::new(), plantao_tidy::root().join("tests/browser/control_room.js"));
        let mut playing = site.spawn(OFFICE, &format!("timeout 900 node '{}'", scene.display()));
        playing.wait();
        playing.succeed();
    }
}
