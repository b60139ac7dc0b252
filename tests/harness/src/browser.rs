//! Plays the scenarios of `tests/browser`. Node.js runs a scenario on the site's office computer, and the scenario starts its browser.

use crate::site::{OFFICE, SimulatedSite, issue_program_command};
use std::path::Path;

/// The tools that a scenario in Chromium needs.
pub const BROWSER: &str = "node chromium certutil playwright-core";
/// The tools that a scenario in WebKit needs.
pub const WEBKIT: &str = "node WebKitWebDriver xvfb-run xauth";

/// Plays a browser scenario on `site`. `more` is added to the scenario's `world.json`.
pub fn play_scenario(mut site: SimulatedSite, scenario: &str, extra_world: serde_json::Value) {
    let mut world = serde_json::json!({
        "software": issue_program_command(&site, "software", "--role integration").replace(" --timeout 5", ""),
        "hosts": {"centro": site.address("centro"), "jardins": site.address("jardins")},
        "nodes": site.nodes,
        "unlockers": site.unlockers,
        "pages": {"centro": site.web_apps[0], "jardins": site.web_apps[1]},
    });
    world.as_object_mut().unwrap().extend(serde_json::from_value::<serde_json::Map<_, _>>(extra_world).unwrap());
    std::fs::write(site.path(OFFICE).join("world.json"), world.to_string()).unwrap();
    launch_scenario(&site, scenario);
}

/// Runs a scenario without a `world.json`, and asserts that it succeeds.
#[expect(clippy::print_stdout, reason = "a scenario prints its figures")]
pub fn launch_scenario(site: &SimulatedSite, scenario: &str) {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let script = tests.join("browser").join(scenario);
    let mut playing = site.spawn(OFFICE, &format!("timeout 1800 node '{}'", script.display()));
    playing.wait();
    println!("{}", playing.expect_success());
}
