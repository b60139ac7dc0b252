//! The schema in `tests/json/schema.txt`, and whether a document follows it.

use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The text of the schema. Its first lines describe its format.
pub const SCHEMA: &str = include_str!("../json/schema.txt");

/// The schema, parsed.
#[derive(Debug)]
pub struct JsonSchema {
    /// The sections by `kind`. Shared shapes are stored here too, under their names.
    sections: BTreeMap<String, Section>,
    shared: BTreeSet<String>,
}

/// The schema of one kind of document, or of one shared shape.
#[derive(Debug, Default)]
struct Section {
    /// The commands that print this kind, from the section's first line.
    commands: Vec<String>,
    /// The allowed types for each key path.
    keys: BTreeMap<String, Vec<String>>,
}

impl JsonSchema {
    /// Parses [`SCHEMA`].
    #[must_use]
    pub fn read() -> Self {
        let (mut sections, mut shared, mut name) = (BTreeMap::<String, Section>::new(), BTreeSet::new(), None);
        let mut in_shared = false;
        for line in SCHEMA.lines() {
            if let Some(title) = line.strip_prefix("== ") {
                in_shared = title == "Shared shapes";
                name = None;
            } else if let Some(title) = line.strip_prefix("= ") {
                let title = title.to_owned();
                assert!(!sections.contains_key(&title), "tests/json/schema.txt: {title} twice");
                sections.insert(title.clone(), Section::default());
                if in_shared {
                    shared.insert(title.clone());
                }
                name = Some(title);
            } else if let Some(section) = name.as_ref().and_then(|name| sections.get_mut(name)) {
                section.parse_line(line);
            }
        }
        Self { sections, shared }
    }

    /// Every kind of document.
    pub fn kinds(&self) -> impl Iterator<Item = &str> {
        self.sections.keys().filter(|name| !self.shared.contains(*name)).map(String::as_str)
    }

    /// Every command that prints a document, according to the schema.
    pub fn commands(&self) -> impl Iterator<Item = &str> {
        self.sections.values().flat_map(|section| &section.commands).map(String::as_str)
    }

    /// Every name of a key.
    #[must_use]
    pub fn key_names(&self) -> BTreeSet<&str> {
        let paths = self.sections.values().flat_map(|section| section.keys.keys());
        paths.filter_map(|path| path.trim_end_matches("[]").rsplit('.').next()).collect()
    }

    /// The path of every key of a kind, including those inside shared shapes.
    #[must_use]
    pub fn key_paths(&self, kind: &str) -> BTreeSet<String> {
        let mut paths = BTreeSet::new();
        for (path, types) in self.sections.get(kind).into_iter().flat_map(|section| &section.keys) {
            paths.insert(path.trim_end_matches("[]").to_owned());
            for name in types {
                let (shape, list) = name.strip_prefix("list of ").map_or((name.as_str(), ""), |shape| (shape, "[]"));
                if self.shared.contains(shape) {
                    paths.extend(self.key_paths(shape).iter().map(|below| format!("{path}{list}.{below}")));
                }
            }
        }
        paths
    }

    /// Returns the ways in which `document` violates the schema, or nothing if it conforms.
    #[must_use]
    pub fn violations(&self, document: &Value) -> Vec<String> {
        let mut violations = Vec::new();
        let Some(mut document) = document.as_object().cloned() else { return vec!["no object".to_owned()] };
        let kind = ["kind", "message_type"].into_iter().find_map(|key| document.get(key)?.as_str()).map(str::to_owned);
        let Some((kind, section)) = kind.and_then(|kind| Some((kind.clone(), self.sections.get(&kind)?))) else {
            return vec![format!("its kind has no section: {:?}", document.get("kind"))];
        };
        document.remove("kind");
        if document.remove("schema_version") != Some(1.into()) {
            violations.push(format!("{kind}: schema_version is not 1"));
        }
        wrap_jsonl_line(section, &mut document);
        self.check_object(section, "", &document, &kind, &mut violations);
        violations
    }

    fn check_object(
        &self,
        section: &Section,
        path: &str,
        object: &Map<String, Value>,
        at: &str,
        violations: &mut Vec<String>,
    ) {
        for (key, value) in object {
            let below = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
            self.check_value(section, &below, value, &format!("{at}.{key}"), violations);
        }
        for (key, types) in section.children(path) {
            if !object.contains_key(key) && !types.iter().any(|one| one == "absent") {
                violations.push(format!("{at}: {key} is missing"));
            }
        }
    }

    fn check_value(&self, section: &Section, path: &str, value: &Value, at: &str, violations: &mut Vec<String>) {
        let Some(types) = section.keys.get(path) else {
            violations.push(format!("{at} is not described"));
            return;
        };
        if !types.iter().any(|one| self.has_type(one, value)) {
            violations.push(format!("{at} is not {}", types.join(" or ")));
            return;
        }
        match value {
            Value::Object(object) => match types.iter().find_map(|one| self.shared_shape(one)) {
                Some(shape) => self.check_object(shape, "", object, at, violations),
                None => self.check_object(section, path, object, at, violations),
            },
            Value::Array(elements) if types.iter().any(|one| one == "list") => {
                let path = format!("{path}[]");
                for element in elements {
                    if section.keys.contains_key(&path) {
                        self.check_value(section, &path, element, at, violations);
                    } else if let Value::Object(object) = element {
                        self.check_object(section, &path, object, at, violations);
                    } else {
                        violations.push(format!("{at} has an element that is no object"));
                    }
                }
            }
            _ => {}
        }
    }

    fn shared_shape(&self, name: &str) -> Option<&Section> {
        self.shared.contains(name).then(|| &self.sections[name])
    }

    fn has_type(&self, kind: &str, value: &Value) -> bool {
        let hex = |text: &str| text.bytes().all(|c| c.is_ascii_digit() || (b'a'..=b'f').contains(&c));
        let text = |matches_kind: &dyn Fn(&str) -> bool| value.as_str().is_some_and(matches_kind);
        match kind {
            "absent" => false,
            "null" => value.is_null(),
            "empty" => text(&str::is_empty),
            "text" => value.is_string(),
            "boolean" => value.is_boolean(),
            "integer" => value.is_i64() || value.is_u64(),
            "number" => value.is_number(),
            "object" => value.is_object(),
            "list" => value.is_array(),
            "id" => text(&|text| text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.split('-').all(hex)),
            "digest" => text(&|text| text.len() == 64 && hex(text)),
            "code" => text(&|text| {
                text.strip_prefix("PLT-")
                    .is_some_and(|rest| rest.len() == 4 && rest.bytes().all(|c| c.is_ascii_digit()))
            }),
            "time" => text(&|text| {
                let form: String = text.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
                form == "0000-00-00T00:00:00.000Z"
            }),
            kind => match kind.strip_prefix("list of ") {
                Some(kind) => value.as_array().is_some_and(|all| all.iter().all(|one| self.has_type(kind, one))),
                None => {
                    assert!(self.shared.contains(kind), "tests/json/schema.txt: {kind} is no type");
                    value.is_object()
                }
            },
        }
    }
}

impl Section {
    fn parse_line(&mut self, line: &str) {
        if let Some(row) = line.strip_prefix("  ") {
            let cells: Vec<&str> = row.split(" | ").collect();
            assert!(cells.len() == 3 && !cells[2].is_empty(), "tests/json/schema.txt: {line}");
            let types = cells[1].split(" or ").map(str::to_owned).collect();
            let known = self.keys.insert(cells[0].to_owned(), types);
            assert!(known.is_none(), "tests/json/schema.txt, twice: {line}");
        } else if self.keys.is_empty() && line.starts_with('`') {
            let quoted = line.split('`').skip(1).step_by(2);
            self.commands = quoted.filter(|text| text.starts_with("plantao")).map(str::to_owned).collect();
        }
    }

    /// Keys right below a path.
    fn children<'a>(&'a self, path: &'a str) -> impl Iterator<Item = (&'a str, &'a Vec<String>)> {
        self.keys.iter().filter_map(move |(key, types)| {
            let rest = if path.is_empty() { key } else { key.strip_prefix(path)?.strip_prefix('.')? };
            (!rest.contains('.') && !rest.ends_with("[]")).then_some((rest, types))
        })
    }
}

/// Converts a line of `jsonl` to the equivalent document with a one-element list.
fn wrap_jsonl_line(section: &Section, document: &mut Map<String, Value>) {
    let unknown = document.keys().find(|key| !section.keys.contains_key(*key)).cloned();
    let Some(singular) = unknown else { return };
    let plural = match singular.strip_suffix('y') {
        Some(stem) => format!("{stem}ies"),
        None => format!("{singular}s"),
    };
    if section.keys.contains_key(&plural)
        && let Some(value) = document.remove(&singular)
    {
        document.insert(plural, vec![value].into());
    }
}

/// Asserts that a document which a program printed follows the schema.
///
/// # Panics
/// The document violates the schema.
pub fn assert_matches_schema(document: &Value) {
    let violations = JsonSchema::read().violations(document);
    assert!(violations.is_empty(), "tests/json/schema.txt: {violations:#?}\n{document:#}");
}

/// Returns a command's JSON output, or null if there is none. Checks the output and any failure document against the schema.
///
/// # Panics
/// The output is not JSON, or violates the schema.
pub fn checked_json(output: &std::process::Output) -> Value {
    let failures = String::from_utf8_lossy(&output.stderr);
    let failures = failures.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    failures
        .filter(|failure| failure["message_type"] == "exit_error")
        .for_each(|failure| assert_matches_schema(&failure));
    if output.stdout.is_empty() {
        return Value::Null;
    }
    let document = serde_json::from_slice(&output.stdout).unwrap();
    assert_matches_schema(&document);
    document
}
