//! The layers of the code: which crate may use which, and no cycle between the modules of a crate (`docs/architecture.md`).

use plantao_tidy::{assert_none, root, sources};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

/// The crates of the node, lowest first. Each may use those before it.
const NODE_LAYERS: [&str; 6] = ["node/base", "node/store", "node/raft", "node/clinic", "node/ops", "node/app"];

/// Modules, and the modules that each imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

fn manifest(folder: &str) -> toml::Table {
    std::fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap().parse().unwrap()
}

/// The folder of each crate of the workspace, by the crate's name.
fn members() -> BTreeMap<String, String> {
    let folders = manifest(".")["workspace"]["members"].as_array().unwrap().clone();
    let folders = folders.iter().map(|folder| folder.as_str().unwrap().to_owned());
    folders.map(|folder| (manifest(&folder)["package"]["name"].as_str().unwrap().to_owned(), folder)).collect()
}

/// For each crate, the crates that it may use. The reasons are in `docs/contributing.md`.
fn allowed_arrows() -> BTreeMap<&'static str, Vec<&'static str>> {
    let node = [&NODE_LAYERS[..], &["node", "node/local"]].concat();
    let mut allowed = BTreeMap::from([
        ("proto", vec![]),
        ("domain", vec![]),
        ("text", vec![]),
        ("lib/text", vec![]),
        ("lib/messages/help", vec!["text"]),
        ("lib/formats", vec![]),
        ("lib/client", vec!["lib/formats", "proto"]),
        ("lib/import/words", vec![]),
        ("lib/import/read", vec!["lib/formats", "lib/import/words"]),
        ("client", vec!["lib/client", "lib/import/read", "lib/import/words", "proto", "text"]),
        ("node/local", vec!["lib/client", "proto"]),
        (
            "node",
            [&NODE_LAYERS[..], &["node/local", "client", "domain", "proto", "text", "lib/messages/help"]].concat(),
        ),
        ("cli", vec!["client", "proto", "text", "lib/messages/help"]),
        ("manual", vec![]),
        ("web", vec!["client", "manual", "proto", "text"]),
        ("chaos/apply", vec!["domain", "node/base", "node/store"]),
        ("chaos/common", vec!["lib/client", "node/local", "proto"]),
        ("chaos/measure", vec!["chaos/common", "client", "node/clinic", "node/local", "node/store", "proto"]),
        ("chaos", [&node[..], &["chaos/common", "chaos/measure", "client", "domain", "proto"]].concat()),
        ("tests/features", vec!["lib/client"]),
        ("tests/needs", vec![]),
        ("tests/tidy", vec![]),
        ("tests", [&node[..], &["cli", "client", "lib/client", "domain", "proto", "text", "web"]].concat()),
    ]);
    for (at, layer) in NODE_LAYERS.into_iter().enumerate() {
        // Never `client`: an edit in the importer must not rebuild the node. `text` embeds pages of the manual.
        let text = (layer == "node/ops").then_some("text");
        allowed.insert(
            layer,
            [&NODE_LAYERS[..at], &["lib/client", "lib/import/words", "domain", "proto"], text.as_slice()].concat(),
        );
    }
    allowed
}

#[test]
fn arrows_between_crates_are_those_of_the_architecture() {
    let (allowed, members) = (allowed_arrows(), members());
    let folders: BTreeSet<&str> = members.values().map(String::as_str).collect();
    assert_eq!(folders, allowed.keys().copied().collect(), "the members of the workspace");
    let mut found = Vec::new();
    for (folder, allowed) in allowed {
        let manifest = manifest(folder);
        for table in ["dependencies", "dev-dependencies", "build-dependencies"] {
            let names = manifest.get(table).and_then(toml::Value::as_table).into_iter().flat_map(toml::Table::keys);
            for used in names.filter_map(|name| members.get(name)) {
                let is_for_tests = table == "dev-dependencies" && used.starts_with("tests/");
                // Every crate may name a message.
                if !is_for_tests && used != "lib/text" && !allowed.contains(&used.as_str()) {
                    found.push(format!("{folder} → {used}"));
                }
            }
        }
    }
    assert_none("an arrow that the architecture does not have", &found);
}

/// Each crate that the tests of `selection` compile, with its features.
fn compiled_for(selection: &[&str]) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(root()).args(["tree", "--locked", "--prefix", "none", "--format", "{p} [{f}]"]);
    let output = cargo.args(selection).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn testing_one_crate_compiles_no_dependency_again() {
    let workspace = compiled_for(&["--workspace"]);
    assert!(workspace.len() > 100, "only {} crates", workspace.len());
    let mut found = Vec::new();
    // These crates have few dependencies, and should not wait for those of the other crates.
    let apart = [
        "plantao-formats",
        "plantao-import-read",
        "plantao-import-words",
        "plantao-node-rules",
        "plantao-manual",
        "plantao-text",
        "plantao-proto",
        "plantao-messages",
        "plantao-tidy",
    ];
    for name in members().keys().filter(|name| !apart.contains(&name.as_str())) {
        found.extend(compiled_for(&["--package", name]).difference(&workspace).map(|other| format!("{name}: {other}")));
    }
    assert_none("other features than in the workspace; add the crate that asks for them to tests/features", &found);
}

/// The README's first command builds without dev-dependencies, and its second with them.
#[test]
fn the_tests_compile_no_dependency_of_the_demo_again() {
    let (demo, tests) = (compiled_for(&["--edges", "no-dev"]), compiled_for(&["--workspace"]));
    assert_none("other features than in the tests; add them to tests/features", &Vec::from_iter(&demo - &tests));
}

/// The replication core, as `docs/architecture.md` draws it.
const CORE: [&str; 3] = ["node/base/src/", "node/store/src/storage/", "node/raft/src/"];

/// All that the core may take from `domain`. Nothing here knows a patient, a booking or a record.
const CORE_IMPORTS: &str = "Changes ClusterId ClusterTime Command Envelope LogId MemView NodeId Outcome Overlay RequestId \
                            Role View ViewFault apply bounds chain_at codec digest layout lead planted rows upgrade view";

/// The commands that the core may look into. Both are about the cluster itself.
const CORE_COMMANDS: &str = "CreateCluster RaiseLevel";

fn beyond_the_border(code: &str) -> Vec<String> {
    let code = code.split("mod tests {").next().unwrap_or_default();
    let beyond = |(root, allowed): (&str, &'static str)| {
        names_after(root, code).into_iter().filter(move |name| !allowed.split(' ').any(|it| it == name))
    };
    [("plantao_node_rules::", CORE_IMPORTS), ("Command::", CORE_COMMANDS)].into_iter().flat_map(beyond).collect()
}

#[test]
fn the_replication_core_knows_nothing_of_a_clinic() {
    assert_eq!(beyond_the_border("use plantao_node_rules::{NodeId, agenda::Slot}; Command::Book"), ["agenda", "Book"]);
    let (sources, mut found) = (sources(), Vec::new());
    for folder in CORE {
        let files =
            Vec::from_iter(sources.iter().filter(|(path, _)| path.starts_with(folder) && !path.contains("test")));
        assert!(!files.is_empty(), "{folder} has no code");
        for (path, code) in files {
            found.extend(beyond_the_border(code).iter().map(|name| format!("{path}: {name}")));
        }
    }
    assert_none("the core reaches into the clinic's application", &found);
}

/// The first name of each path that follows `root` in `code`, also in braces.
fn names_after(root: &str, code: &str) -> BTreeSet<String> {
    let name = |path: &str| path.trim_start().chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
    let mut found = BTreeSet::new();
    for (at, _) in code.match_indices(root) {
        let path = &code[at + root.len()..];
        let Some(group) = path.strip_prefix('{') else {
            found.insert(name(path));
            continue;
        };
        let mut depth = 0;
        found.insert(name(group));
        for (at, c) in group.char_indices() {
            match c {
                '{' => depth += 1,
                '}' if depth == 0 => break,
                '}' => depth -= 1,
                ',' if depth == 0 => drop(found.insert(name(&group[at + 1..]))),
                _ => {}
            }
        }
    }
    found.remove("");
    found
}

/// The modules at the root of its crate that a file imports. `path` is relative to `src`.
fn imports_of(path: &str, code: &str) -> BTreeSet<String> {
    // Tests may use the modules above their own.
    let code = code.split("mod tests {").next().unwrap_or_default();
    let depth = path.trim_end_matches("/mod.rs").split('/').count();
    // Inside an inline module, the first `super` refers to the file itself.
    let (mut is_inside, mut flat) = (false, String::new());
    for line in code.split_inclusive('\n') {
        is_inside = line != "}\n" && (is_inside || line.contains("mod ") && line.ends_with("{\n"));
        flat += &line.replacen("super::", "", usize::from(is_inside));
    }
    &names_after("crate::", code) | &names_after(&"super::".repeat(depth), &flat)
}

/// Returns the imports in cycles: those left after repeatedly removing each module that imports nothing or is not imported.
fn cycles(mut imports: Imports) -> Vec<String> {
    loop {
        let imported: BTreeSet<String> = imports.values().flatten().cloned().collect();
        let is_between = |name: &String, of: &BTreeSet<String>| !of.is_empty() && imported.contains(name);
        let left: BTreeSet<String> =
            imports.iter().filter(|(name, of)| is_between(name, of)).map(|(name, _)| name.clone()).collect();
        if left.len() == imports.len() {
            return imports.iter().flat_map(|(name, of)| of.iter().map(move |of| format!("{name} → {of}"))).collect();
        }
        imports.retain(|name, _| left.contains(name));
        imports.values_mut().for_each(|of| of.retain(|name| left.contains(name)));
    }
}

/// A module is a file or a folder directly below `src`, or below `src/monitoring`.
#[test]
fn modules_of_the_domain_and_of_the_node_import_each_other_in_no_cycle() {
    let of = |names: &[&str]| names.iter().map(ToString::to_string).collect::<BTreeSet<String>>();
    let code = "use crate::{a::{b, c}, d}; super::super::e::f(); use super::g; mod tests { use crate::h; }";
    assert_eq!(imports_of("x/y.rs", code), of(&["a", "d", "e"]));
    assert_eq!(imports_of("x/mod.rs", "use super::g;"), of(&["g"]));
    assert_eq!(imports_of("x.rs", "mod y {\nuse super::A;\nuse super::super::b;\n}\nuse super::c;"), of(&["b", "c"]));
    let made_up = [("top", &["a"][..]), ("a", &["b"]), ("b", &["a", "ground"]), ("ground", &[])];
    assert_eq!(cycles(made_up.map(|(name, imports)| (name.to_owned(), of(imports))).into()), ["a → b", "b → a"]);

    let sources = sources();
    for folder in NODE_LAYERS.into_iter().chain(["node/local", "domain"]) {
        let mut imports = Imports::new();
        for (path, code) in &sources {
            let Some(path) = path.strip_prefix(&format!("{folder}/src/")) else { continue };
            let (path, code) =
                (path.trim_start_matches("monitoring/"), &code.replace("crate::monitoring::", "crate::"));
            if path != "lib.rs" && !path.ends_with("tests.rs") && !path.contains("/tests/") {
                let name = path.split(['/', '.']).next().unwrap_or(path);
                let others = imports_of(path, code).into_iter().filter(|other| other != name);
                imports.entry(name.to_owned()).or_default().extend(others);
            }
        }
        assert!(!imports.is_empty(), "{folder} has no modules");
        let lost = imports.iter().flat_map(|(name, of)| of.iter().map(move |of| (name, of)));
        let lost = lost.filter(|(_, of)| !imports.contains_key(*of)).map(|(name, of)| format!("{name}: crate::{of}"));
        let rule = format!("{folder}: import from the module that has it, not from the crate's root");
        assert_none(&rule, &lost.collect::<Vec<_>>());
        assert_none(&format!("{folder}: modules that import each other"), &cycles(imports));
    }
}
