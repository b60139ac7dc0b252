//! Checks that the manifests support the documented installation from Git. No gate runs the command itself, because it compiles
//! the shared crates three times:
//!
//! ```text
//! cargo install --locked --git URL plantao-node plantao-cli plantao-web
//! ```

use plantao_tidy::{root, texts};

#[test]
fn cargo_install_finds_its_packages_and_programs() {
    let manifests = texts().into_iter().filter(|(path, _)| path.ends_with("Cargo.toml"));
    let manifests: Vec<toml::Table> = manifests.map(|(_, text)| text.parse().unwrap()).collect();
    // Cargo searches the whole repository, also outside the workspace.
    let package = |name: &str| {
        let is_named = |manifest: &&toml::Table| {
            manifest.get("package").is_some_and(|package| package["name"].as_str() == Some(name))
        };
        let found: Vec<&toml::Table> = manifests.iter().filter(is_named).collect();
        assert_eq!(found.len(), 1, "packages with the name {name}");
        found[0]
    };
    assert!(root().join("Cargo.lock").is_file());
    for (name, program) in [("plantao-node", "plantaod"), ("plantao-cli", "plantao"), ("plantao-web", "plantao-web")] {
        let manifest = package(name);
        let programs = manifest["bin"].as_array().unwrap();
        let is_installed =
            |bin: &toml::Value| bin["name"].as_str() == Some(program) && bin.get("required-features").is_none();
        assert!(programs.iter().any(is_installed), "{name} does not install {program}");
    }
}
