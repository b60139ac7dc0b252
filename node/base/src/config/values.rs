//! Collects the given values by key: first the file, then the environment, then flags. It records every fault, not only
//! the first.

use super::parsers::{SettingParser, SettingValue};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;
use std::fmt;
use toml::de::{DeTable, DeValue};

/// Whether a key is required, has a default or is optional.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeyPresence {
    Required,
    /// The key's example is its default value.
    Default,
    Optional,
}

/// The declaration of one configuration key.
#[derive(Clone, Copy, Debug)]
pub struct SettingKey {
    /// `section.key`.
    pub name: &'static str,
    pub presence: KeyPresence,
    /// TOML text, for the reference configuration.
    pub example: &'static str,
    /// The key's description in the reference configuration.
    pub meaning: &'static str,
}

impl SettingKey {
    /// Declares a required key.
    pub const fn required(name: &'static str, example: &'static str, meaning: &'static str) -> Self {
        Self { name, presence: KeyPresence::Required, example, meaning }
    }

    /// Declares a key whose example is its default value.
    pub const fn default(name: &'static str, example: &'static str, meaning: &'static str) -> Self {
        Self { name, presence: KeyPresence::Default, example, meaning }
    }

    /// Declares a key that may be absent.
    pub const fn optional(name: &'static str, example: &'static str, meaning: &'static str) -> Self {
        Self { name, presence: KeyPresence::Optional, example, meaning }
    }
}

/// Where a value came from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ValueOrigin {
    /// 1-based line of the file.
    Line(usize),
    /// The name of an environment variable.
    Environment(String),
    /// The `--set` flag.
    Flag,
    /// The value was not given.
    Absent,
}

impl fmt::Display for ValueOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(line) => write!(f, "{}", text!("server-origin-line", line)),
            Self::Environment(name) => write!(f, "{}", text!("server-origin-environment", name)),
            Self::Flag => write!(f, "{}", Phrase("server-origin-flag")),
            Self::Absent => write!(f, "{}", Phrase("server-origin-absent")),
        }
    }
}

/// One error in the configuration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigFault {
    /// `section.key`.
    pub key: String,
    pub origin: ValueOrigin,
    /// Describes the error and the expected value. It never quotes a secret: values of keys in `slots` are not shown.
    pub message: Text,
}

impl fmt::Display for ConfigFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.key, self.origin, self.message)
    }
}

/// The configured values by key, and the faults found so far.
pub struct SettingValues {
    keys: Vec<SettingKey>,
    given: BTreeMap<String, (SettingValue, ValueOrigin)>,
    faults: Vec<ConfigFault>,
}

impl SettingValues {
    /// Creates an empty set of values for the declared `keys`.
    pub fn new(keys: Vec<SettingKey>) -> Self {
        Self { keys, given: BTreeMap::new(), faults: Vec::new() }
    }

    fn find_key(&self, name: &str) -> Option<SettingKey> {
        self.keys.iter().find(|key| key.name == name).copied()
    }

    /// Adds the values from the text of the configuration file. Fails only on a TOML syntax error.
    pub fn add_file(&mut self, text: &str) -> Result<(), String> {
        let line_at = |offset: usize| text.as_bytes().iter().take(offset).filter(|b| **b == b'\n').count() + 1;
        let document = DeTable::parse(text).map_err(|error| error.to_string())?;
        for (section, table) in document.get_ref() {
            let line = line_at(section.span().start);
            let DeValue::Table(table) = table.get_ref() else {
                self.add_fault(section.get_ref(), ValueOrigin::Line(line), Phrase("server-setting-outside-section"));
                continue;
            };
            for (key, value) in table {
                let name = format!("{}.{}", section.get_ref(), key.get_ref());
                let origin = ValueOrigin::Line(line_at(key.span().start));
                if self.find_key(&name).is_some() {
                    self.given.insert(name, (SettingValue::from_toml(value.get_ref()), origin));
                } else {
                    self.add_fault(&name, origin, Phrase("server-setting-unknown"));
                }
            }
        }
        Ok(())
    }

    /// Adds the value of the variable `PLANTAO_SECTION_KEY` for each key, and ignores all other variables.
    pub fn add_environment(&mut self, environment: &BTreeMap<String, String>) {
        for key in &self.keys {
            let name = format!("PLANTAO_{}", key.name.replace('.', "_").to_uppercase());
            if let Some(text) = environment.get(&name) {
                self.given
                    .insert(key.name.to_string(), (SettingValue::from_text(text), ValueOrigin::Environment(name)));
            }
        }
    }

    /// Adds the `section.key=value` pairs of `--set` flags.
    pub fn add_flags(&mut self, flags: &[String]) {
        for flag in flags {
            match flag.split_once('=') {
                Some((name, text)) if self.find_key(name).is_some() => {
                    self.given.insert(name.to_string(), (SettingValue::from_text(text), ValueOrigin::Flag));
                }
                Some((name, _)) => self.add_fault(name, ValueOrigin::Flag, Phrase("server-setting-unknown-flag")),
                None => self.add_fault(flag, ValueOrigin::Flag, Phrase("server-setting-malformed-flag")),
            }
        }
    }

    /// Reads a required key, and records a fault if it is missing.
    pub fn required<T: 'static>(&mut self, name: &str, parser: &SettingParser<T>) -> Option<T> {
        let value = self.optional(name, parser)?;
        if value.is_none() {
            self.add_fault(name, ValueOrigin::Absent, text!("server-setting-required", expected = parser.expected));
        }
        value
    }

    /// Reads a key that has a default value.
    pub fn default<T: 'static>(&mut self, name: &str, parser: &SettingParser<T>) -> Option<T> {
        self.optional(name, parser)?
    }

    /// Reads an optional key. Returns `None` after a fault, and `Some(None)` if the key is not set.
    pub fn optional<T: 'static>(&mut self, name: &str, parser: &SettingParser<T>) -> Option<Option<T>> {
        let Some((value, origin)) = self.value(name) else { return Some(None) };
        match parser.read(&value) {
            Ok(read) => Some(Some(read)),
            Err(faults) if faults.is_empty() => {
                self.add_fault(name, origin, text!("server-setting-invalid", expected = parser.expected));
                None
            }
            Err(faults) => {
                faults.into_iter().for_each(|message| self.add_fault(name, origin.clone(), message));
                None
            }
        }
    }

    /// Reads a key without recording faults, for checks across components. The key's own component has already recorded them.
    pub fn read_without_faults<T: 'static>(&self, name: &str, parser: &SettingParser<T>) -> Option<T> {
        self.value(name).and_then(|(value, _)| parser.read(&value).ok())
    }

    /// Returns the configured value of a key, or else its default.
    fn value(&self, name: &str) -> Option<(SettingValue, ValueOrigin)> {
        let key = self.find_key(name)?;
        let default = || {
            let text = (key.presence == KeyPresence::Default).then(|| key.example.trim_matches('"'))?;
            Some((SettingValue::from_text(text), ValueOrigin::Absent))
        };
        self.given.get(name).cloned().or_else(default)
    }

    pub fn origin(&self, name: &str) -> ValueOrigin {
        self.given.get(name).map_or(ValueOrigin::Absent, |(_, origin)| origin.clone())
    }

    /// Records a fault of `key`.
    pub fn add_fault(&mut self, key: &str, origin: ValueOrigin, message: impl Into<Text>) {
        self.faults.push(ConfigFault { key: key.to_string(), origin, message: message.into() });
    }

    /// Returns all faults: unknown keys first, then the others in the order of the reference configuration.
    pub fn into_faults(self) -> Vec<ConfigFault> {
        let Self { keys, mut faults, .. } = self;
        faults.sort_by_key(|fault| keys.iter().position(|key| key.name == fault.key));
        faults
    }
}
