//! A lazy view of JSON, which parses a value only on access and keeps the text of the others.
//!
//! It forgives the shapes that programs get wrong: one value counts as a list of one, a number as its digits, and anything
//! unexpected as absent.

use plantao_import_items::fault::Fault;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::fmt;

/// The text of one valid value, or the empty text for a value that is absent.
#[derive(Clone, Copy, Default)]
pub struct Json<'a>(&'a str);

impl<'a> Json<'a> {
    pub fn raw(self) -> &'a str {
        self.0
    }

    /// Whether the value is present and not empty. FHIR has no empty values, so an empty value counts as absent.
    pub(super) fn is_present(self) -> bool {
        !matches!(self.0, "" | "null" | "\"\"" | "[]" | "{}")
    }

    pub fn is_string(self) -> bool {
        self.0.starts_with('"')
    }

    /// Returns a string's text or a number's digits, and the empty string for any other value.
    pub fn text(self) -> Cow<'a, str> {
        match self.0.as_bytes() {
            [b'0'..=b'9', ..] => self.0.into(),
            [b'"', ..] => serde_json::from_str::<Text<'a>>(self.0).map(|Text(text)| text).unwrap_or_default(),
            _ => Cow::default(),
        }
    }

    pub fn array_items(self) -> Vec<Self> {
        if !self.0.starts_with('[') {
            return Vec::from_iter(self.is_present().then_some(self));
        }
        let items: Vec<&RawValue> = serde_json::from_str(self.0).unwrap_or_default();
        items.into_iter().map(|item| Self(item.get())).collect()
    }

    pub(super) fn first(self) -> Self {
        self.array_items().first().copied().unwrap_or_default()
    }

    pub(super) fn object(self) -> Object<'a> {
        if self.0.starts_with('{') { Object::parse(self.0).unwrap_or_default() } else { Object::default() }
    }

    pub(super) fn get(self, name: &str) -> Self {
        self.object().get(name)
    }
}

/// The members of an object, in their order.
#[derive(Default)]
pub struct Object<'a> {
    members: Vec<(Cow<'a, str>, Json<'a>)>,
}

impl<'a> Object<'a> {
    pub fn parse(text: &'a str) -> Result<Self, Fault> {
        serde_json::from_str(text).map_err(|error| Fault::NotJson { column: error.column() })
    }

    /// If two members have the same name, the last one wins, as it does in the node and the web app.
    pub(super) fn get(&self, name: &str) -> Json<'a> {
        self.members().rfind(|(found, _)| *found == name).map(|(_, value)| value).unwrap_or_default()
    }

    pub(super) fn items(&self, name: &str) -> impl Iterator<Item = Json<'a>> + use<'a> {
        self.get(name).array_items().into_iter()
    }

    pub fn text(&self, name: &str) -> Cow<'a, str> {
        self.get(name).text()
    }

    pub fn members(&self) -> impl DoubleEndedIterator<Item = (&str, Json<'a>)> {
        self.members.iter().map(|(name, value)| (name.as_ref(), *value))
    }
}

/// Writes an object from the names of its members and the JSON of their values.
pub(super) fn write_object<'a>(members: impl Iterator<Item = (&'a str, Cow<'a, str>)>) -> String {
    let members: Vec<String> = members.map(|(name, value)| format!("{}:{value}", write_string(name))).collect();
    format!("{{{}}}", members.join(","))
}

pub(super) fn write_string(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A string that is borrowed unless it has escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> Deserialize<'de> for Object<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members)
    }
}

struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Object<'de>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some((Text(name), value)) = map.next_entry::<Text<'de>, &RawValue>()? {
            members.push((name, Json(value.get())));
        }
        Ok(Object { members })
    }
}
