//! Planted bugs are only for `chaos`. No program that a clinic runs may contain them.

use crate::support::world::{PROGRAM, TOOL};
use plantao_domain::planted::MARK;
use plantao_tidy::texts;
use std::path::Path;

fn can_make_mistakes(program: &Path) -> bool {
    String::from_utf8_lossy(&std::fs::read(program).unwrap()).contains(MARK)
}

#[test]
fn no_program_for_clinics_can_make_a_mistake_on_purpose() {
    let this = std::env::current_exe().unwrap();
    assert!(can_make_mistakes(&this), "this test names the mark, so it has to be found here");
    for program in [PROGRAM, TOOL] {
        assert!(!can_make_mistakes(Path::new(program)), "{program} was built with the feature `planted`");
    }
}

/// Whether `value` asks for the feature, be it as `planted` or as `plantao-node/planted`.
fn asks(value: &toml::Value) -> bool {
    let is_it = |name: &toml::Value| name.as_str().is_some_and(|name| name.rsplit('/').next() == Some("planted"));
    value.as_array().is_some_and(|names| names.iter().any(is_it))
}

/// Lists every feature and dependency of a manifest that turns the planted bugs on.
fn askers(manifest: &toml::Table) -> Vec<String> {
    let mut found = Vec::new();
    for (name, value) in manifest {
        match value {
            toml::Value::Table(inner) if name == "features" => {
                found.extend(inner.iter().filter(|(_, needs)| asks(needs)).map(|(name, _)| format!("feature {name}")));
            }
            toml::Value::Table(inner) => {
                found.extend(inner.get("features").filter(|features| asks(features)).map(|_| name.clone()));
                found.extend(askers(inner));
            }
            _ => {}
        }
    }
    found
}

#[test]
fn nothing_but_the_feature_itself_turns_mistakes_on() {
    let bad = "[features]\ndefault = [\"x\", \"planted\"]\n[dependencies]\na = { path = \"a\", features = [\"a/planted\"] }\nb = \"1\"";
    assert_eq!(askers(&bad.parse().unwrap()), ["a", "feature default"]);
    let mut looked_at = 0;
    for (path, text) in texts() {
        if path.ends_with("Cargo.toml") {
            looked_at += 1;
            let mut found = askers(&text.parse().unwrap());
            found.retain(|name| name != "feature planted");
            assert!(found.is_empty(), "{path}: {found:?}");
        } else if path.starts_with("deploy/") {
            assert!(!text.contains("--all-features") && !text.contains("planted"), "{path} builds with mistakes");
        }
    }
    assert!(looked_at >= 8, "{looked_at} manifests");
}
