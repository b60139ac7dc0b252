//! The layers of the code: which crate may use which, and no cycle between the modules of a crate (`docs/architecture.md`).

use plantao_tidy::{assert_none, root, sources};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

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

/// The crates that each crate may use directly or through these. The reasons are in `docs/contributing.md`.
const ARROWS: &[(&str, &str)] = &[
    ("lib/text", ""),
    ("lib/formats", ""),
    ("lib/json", ""),
    ("lib/manual", ""),
    ("lib/import/words", "lib/formats"),
    ("proto", "lib/text"),
    ("lib/messages", "lib/text"),
    ("lib/messages/help", "lib/messages"),
    ("lib/net", "lib/formats proto"),
    ("lib/client", "lib/net"),
    ("lib/synthetic", "lib/client"),
    ("lib/import/items", "lib/import/words lib/text"),
    ("lib/fhir/read", "lib/import/items"),
    ("lib/import/read", "lib/fhir/read"),
    ("lib/fhir", "lib/client lib/fhir/read lib/messages"),
    ("lib/privacy", "lib/fhir lib/import/read"),
    ("lib/import", "lib/fhir lib/import/read"),
    // The replication core. Nothing here reaches the rules, or the client with its typed calls.
    ("node/types", "lib/text"),
    ("node/base", "node/types lib/net"),
    ("node/store", "node/base"),
    ("node/raft", "node/store"),
    // The application. Nothing here reaches the importer, so an edit there compiles no layer of the node.
    ("node/rules", "node/types"),
    ("node/clinic", "node/raft node/rules lib/client lib/import/words lib/messages"),
    ("node/ops", "node/clinic"),
    ("node/app", "node/ops"),
    ("node/local", "lib/client"),
    ("node/demo", "node/local node/store lib/json lib/import lib/synthetic"),
    ("node", "node/app node/demo lib/messages/help lib/privacy"),
    // Neither of these two can open a node's data.
    ("cli", "lib/import lib/json lib/messages/help lib/privacy lib/synthetic"),
    ("web", "lib/import lib/manual lib/privacy"),
    ("tests/features", "lib/net"),
    ("tests/needs", ""),
    ("tests/tidy", ""),
    ("tests/harness", "node/local tests/needs"),
    ("tests", "cli node web tests/harness"),
    ("chaos/apply", "node/clinic"),
    ("chaos/measure", "lib/import lib/synthetic node/ops tests/harness"),
    ("chaos", "chaos/measure node"),
];

fn may_use(folder: &str, used: &str) -> bool {
    let below = ARROWS.iter().filter(|(name, _)| *name == folder).flat_map(|(_, below)| below.split_whitespace());
    below.into_iter().any(|other| other == used || may_use(other, used))
}

#[test]
fn crate_dependencies_follow_the_architectures_layers() {
    assert!(may_use("node/raft", "lib/net") && !may_use("node/raft", "node/rules"));
    let (members, mut found) = (members(), Vec::new());
    for folder in members.values() {
        let manifest = manifest(folder);
        for table in ["dependencies", "dev-dependencies", "build-dependencies"] {
            let names = manifest.get(table).and_then(toml::Value::as_table).into_iter().flat_map(toml::Table::keys);
            for used in names.filter_map(|name| members.get(name)) {
                let is_for_tests = table == "dev-dependencies" && used.starts_with("tests/");
                if !is_for_tests && !may_use(folder, used) {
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
    let mut violations = Vec::new();
    // These crates have few dependencies, and should not wait for those of the other crates.
    let apart = [
        "plantao-fhir-read",
        "plantao-formats",
        "plantao-import-items",
        "plantao-import-read",
        "plantao-import-words",
        "plantao-node-rules",
        "plantao-json",
        "plantao-manual",
        "plantao-text",
        "plantao-proto",
        "plantao-messages",
        "plantao-node-types",
        "plantao-tidy",
    ];
    for name in members().keys().filter(|name| !apart.contains(&name.as_str())) {
        violations
            .extend(compiled_for(&["--package", name]).difference(&workspace).map(|other| format!("{name}: {other}")));
    }
    assert_none(
        "other features than in the workspace; add the crate that asks for them to tests/features",
        &violations,
    );
}

/// The README's first command builds without dev-dependencies, and its second with them.
#[test]
fn the_tests_compile_no_dependency_of_the_demo_again() {
    let (demo, tests) = (compiled_for(&["--edges", "no-dev"]), compiled_for(&["--workspace"]));
    assert_none("other features than in the tests; add them to tests/features", &Vec::from_iter(&demo - &tests));
}

/// The paths that the start of `tree` names, such as `a::b` and `a::c` for `a::{b, c}`, and the text after them.
fn paths_at(tree: &str) -> (Vec<String>, &str) {
    let tree = tree.trim_start();
    let (prefix, rest) =
        tree.split_at(tree.find(|c: char| !c.is_alphanumeric() && !"_:".contains(c)).unwrap_or(tree.len()));
    let Some(mut rest) = rest.strip_prefix('{').filter(|_| prefix.ends_with("::")) else {
        return (vec![prefix.to_owned()], rest);
    };
    let mut paths = Vec::new();
    while !rest.starts_with('}') {
        let (inner, after) = paths_at(rest.trim_start_matches(','));
        paths.extend(inner.iter().map(|path| format!("{prefix}{path}")));
        rest = &after[after.find([',', '}']).unwrap()..];
    }
    (paths, &rest[1..])
}

/// The paths inside its crate that a module's code names, as folders: `crate::a::B` in `x/src/y` is `x/src/a/B`.
fn imports_of(module: &str, code: &str) -> BTreeSet<String> {
    // Tests may use the modules above their own.
    let code = ["mod tests {", "mod samples {"].iter().fold(code, |code, start| code.split(start).next().unwrap());
    // Inside an inline module, the first `super` refers to the file itself.
    let (mut is_inside, mut flat) = (false, String::new());
    for line in code.split_inclusive('\n') {
        is_inside = line != "}\n" && (is_inside || line.contains("mod ") && line.ends_with("{\n"));
        flat += &line.replacen("super::", "", usize::from(is_inside)).replace("pub(in crate::", "");
    }
    let starts = flat.match_indices("crate::").chain(flat.match_indices("super::"));
    let starts = starts.filter(|(at, _)| !flat[..*at].ends_with("::"));
    let paths = starts.map(|(at, _)| paths_at(&flat[at..])).flat_map(|(paths, _)| paths);
    let step = |at: String, name: &str| match name {
        "crate" => module.split_once("/src/").map(|(package, _)| format!("{package}/src")).unwrap(),
        "super" => at.rsplit_once('/').map(|(parent, _)| parent.to_owned()).unwrap(),
        _ => format!("{at}/{name}"),
    };
    paths.map(|path| path.split("::").fold(module.to_owned(), step)).collect()
}

/// The two modules of one folder that hold `from` and `to`. There are none if one path contains the other.
fn sibling_modules(from: &str, to: &str) -> Option<[String; 2]> {
    let depth = from.split('/').zip(to.split('/')).position(|(one, other)| one != other)?;
    Some([from, to].map(|path| Vec::from_iter(path.split('/').take(depth + 1)).join("/")))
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

/// Each module below a `src` folder, outside tests, with its code.
fn modules() -> BTreeMap<String, String> {
    let is_test = |path: &str| {
        let endings = ["tests.rs", "/golden.rs", "/samples.rs", "/testing.rs"];
        path.starts_with("tests/") || path.contains("/tests/") || endings.iter().any(|ending| path.ends_with(ending))
    };
    let is_module = |path: &str| path.contains("/src/") && !is_test(path) && !path.ends_with("/lib.rs");
    let files = sources().into_iter().filter(|(path, _)| is_module(path));
    files.map(|(path, code)| (path.trim_end_matches(".rs").trim_end_matches("/mod").to_owned(), code)).collect()
}

#[test]
fn the_modules_of_a_folder_import_each_other_in_no_cycle() {
    let of = |names: &[&str]| names.iter().map(ToString::to_string).collect::<BTreeSet<String>>();
    let code = "use crate::{a::{b, c}, d as e}; super::super::f::g(); use super::h; mod tests { use crate::i; }";
    assert_eq!(imports_of("/src/x/y", code), of(&["/src/a/b", "/src/a/c", "/src/d", "/src/f/g", "/src/x/h"]));
    assert_eq!(imports_of("/src/x", "mod y {\nuse super::A;\nuse super::super::b;\n}\n"), of(&["/src/b"]));
    let made_up = [("top", &["a"][..]), ("a", &["b"]), ("b", &["a", "ground"]), ("ground", &[])];
    assert_eq!(cycles(made_up.map(|(name, imports)| (name.to_owned(), of(imports))).into()), ["a → b", "b → a"]);

    let (modules, mut imports) = (modules(), Imports::new());
    for (module, code) in &modules {
        for [from, to] in imports_of(module, code).iter().filter_map(|to| sibling_modules(module, to)) {
            if modules.contains_key(&to) {
                imports.entry(from).or_default().insert(to);
            }
        }
    }
    assert!(imports.len() > 100, "only {} modules import another", imports.len());
    assert_none("modules that import each other", &cycles(imports));
}
