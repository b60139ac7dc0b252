//! Planted bugs are only for `chaos`. No program that a clinic runs may contain them.

use plantao_node_rules::base::planted::BINARY_MARKER;
use plantao_test_harness::programs;
use plantao_tidy::texts;
use std::path::Path;

fn has_planted_bugs(program: &Path) -> bool {
    String::from_utf8_lossy(&std::fs::read(program).unwrap()).contains(BINARY_MARKER)
}

#[test]
fn no_shipped_program_has_planted_bugs() {
    let this = std::env::current_exe().unwrap();
    assert!(has_planted_bugs(&this), "this test names the mark, so it has to be found here");
    for program in [programs::daemon_path(), programs::cli_path()] {
        assert!(!has_planted_bugs(Path::new(program)), "{program} was built with the feature `planted`");
    }
}

/// Whether `value` asks for the feature, be it as `planted` or as `plantao-node/planted`.
fn enables_feature(value: &toml::Value) -> bool {
    let is_it = |name: &toml::Value| name.as_str().is_some_and(|name| name.rsplit('/').next() == Some("planted"));
    value.as_array().is_some_and(|names| names.iter().any(is_it))
}

/// Lists every feature and dependency of a manifest that turns the planted bugs on.
fn feature_enablers(manifest: &toml::Table) -> Vec<String> {
    let mut enablers = Vec::new();
    for (name, value) in manifest {
        match value {
            toml::Value::Table(inner) if name == "features" => {
                enablers.extend(
                    inner.iter().filter(|(_, needs)| enables_feature(needs)).map(|(name, _)| format!("feature {name}")),
                );
            }
            toml::Value::Table(inner) => {
                enablers
                    .extend(inner.get("features").filter(|features| enables_feature(features)).map(|_| name.clone()));
                enablers.extend(feature_enablers(inner));
            }
            _ => {}
        }
    }
    enablers
}

#[test]
fn only_the_planted_feature_enables_planted_bugs() {
    let bad = "[features]\ndefault = [\"x\", \"planted\"]\n[dependencies]\na = { path = \"a\", features = [\"a/planted\"] }\nb = \"1\"";
    assert_eq!(feature_enablers(&bad.parse().unwrap()), ["a", "feature default"]);
    let mut looked_at = 0;
    for (path, text) in texts() {
        if path.ends_with("Cargo.toml") {
            looked_at += 1;
            let mut found = feature_enablers(&text.parse().unwrap());
            found.retain(|name| name != "feature planted");
            assert!(found.is_empty(), "{path}: {found:?}");
        } else if path.starts_with("deploy/") {
            assert!(!text.contains("--all-features") && !text.contains("planted"), "{path} builds with mistakes");
        }
    }
    assert!(looked_at >= 8, "{looked_at} manifests");
}
