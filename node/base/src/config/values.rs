//! Collects the given values by key: first the file, then the environment, then flags. It records every fault, not only
//! the first.

use super::forms::Form;
use super::setting::{Key, Presence};
use std::collections::BTreeMap;
use std::fmt;
use toml::de::{DeTable, DeValue};

/// Where a value came from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Origin {
    /// 1-based line of the file.
    Line(usize),
    /// A variable of the environment.
    Environment(String),
    /// `--set`.
    Flag,
    /// Nobody gave it.
    Absent,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(line) => write!(f, "line {line}"),
            Self::Environment(name) => write!(f, "environment variable {name}"),
            Self::Flag => f.write_str("flag --set"),
            Self::Absent => f.write_str("not given"),
        }
    }
}

/// One thing that is wrong.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fault {
    /// `section.key`.
    pub key: String,
    /// Where it was given.
    pub origin: Origin,
    /// What is wrong and what would be right. Never quotes a secret: values of keys in `slots` are not shown.
    pub message: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.key, self.origin, self.message)
    }
}

/// As TOML has it.
#[derive(Clone, Debug)]
pub enum Value {
    Text(String),
    Integer(u64),
    Boolean(bool),
    /// `{ key = "text" }`.
    Choice(String, String),
    /// Nothing that any key takes.
    Wrong,
}

impl Value {
    fn of(value: &DeValue<'_>) -> Self {
        match value {
            DeValue::String(text) => Self::Text(text.to_string()),
            DeValue::Boolean(value) => Self::Boolean(*value),
            DeValue::Integer(number) => match u64::from_str_radix(number.as_str(), number.radix()) {
                Ok(number) => Self::Integer(number),
                Err(_) => Self::Wrong,
            },
            DeValue::Table(table) if table.len() == 1 => match table.iter().next() {
                Some((name, inner)) => match inner.get_ref() {
                    DeValue::String(text) => Self::Choice(name.get_ref().to_string(), text.to_string()),
                    _ => Self::Wrong,
                },
                None => Self::Wrong,
            },
            DeValue::Float(_) | DeValue::Datetime(_) | DeValue::Array(_) | DeValue::Table(_) => Self::Wrong,
        }
    }

    /// As flags and the environment have it: TOML where it is that, else plain text.
    fn of_text(text: &str) -> Self {
        match text {
            "true" => return Self::Boolean(true),
            "false" => return Self::Boolean(false),
            _ => {}
        }
        if let Ok(number) = text.parse() {
            return Self::Integer(number);
        }
        if text.starts_with('{')
            && let Ok(value) = DeValue::parse(text)
        {
            return Self::of(value.get_ref());
        }
        Self::Text(text.to_string())
    }
}

/// Values by key, and what is wrong.
pub struct Values {
    keys: Vec<Key>,
    given: BTreeMap<String, (Value, Origin)>,
    faults: Vec<Fault>,
}

impl Values {
    /// Nothing given, of these keys.
    pub fn new(keys: Vec<Key>) -> Self {
        Self { keys, given: BTreeMap::new(), faults: Vec::new() }
    }

    fn find(&self, name: &str) -> Option<Key> {
        self.keys.iter().find(|key| key.name == name).copied()
    }

    /// Takes the text of the file; the error is that of TOML.
    pub fn file(&mut self, text: &str) -> Result<(), String> {
        let line_at = |offset: usize| text.as_bytes().iter().take(offset).filter(|b| **b == b'\n').count() + 1;
        let document = DeTable::parse(text).map_err(|error| error.to_string())?;
        for (section, table) in document.get_ref() {
            let line = line_at(section.span().start);
            let DeValue::Table(table) = table.get_ref() else {
                self.fault(section.get_ref(), Origin::Line(line), "keys must be inside a section, such as [node]");
                continue;
            };
            for (key, value) in table {
                let name = format!("{}.{}", section.get_ref(), key.get_ref());
                let origin = Origin::Line(line_at(key.span().start));
                if self.find(&name).is_some() {
                    self.given.insert(name, (Value::of(value.get_ref()), origin));
                } else {
                    self.fault(&name, origin, "no such key; `plantaod check-config --reference` lists them");
                }
            }
        }
        Ok(())
    }

    /// Takes `PLANTAO_SECTION_KEY` for each key. Other names are not ours.
    pub fn environment(&mut self, environment: &BTreeMap<String, String>) {
        for key in &self.keys {
            let name = format!("PLANTAO_{}", key.name.replace('.', "_").to_uppercase());
            if let Some(text) = environment.get(&name) {
                self.given.insert(key.name.to_string(), (Value::of_text(text), Origin::Environment(name)));
            }
        }
    }

    /// Takes `section.key=value` of `--set`.
    pub fn flags(&mut self, flags: &[String]) {
        for flag in flags {
            match flag.split_once('=') {
                Some((name, text)) if self.find(name).is_some() => {
                    self.given.insert(name.to_string(), (Value::of_text(text), Origin::Flag));
                }
                Some((name, _)) => self.fault(name, Origin::Flag, "no such key"),
                None => self.fault(flag, Origin::Flag, "write it as section.key=value"),
            }
        }
    }

    /// Of a key that must be there.
    pub fn given<T: 'static>(&mut self, name: &str, form: &Form<T>) -> Option<T> {
        let found = self.optional(name, form)?;
        if found.is_none() {
            self.fault(name, Origin::Absent, &format!("it must be given: {}", form.wanted));
        }
        found
    }

    /// Of a key that has a value in any case.
    pub fn default<T: 'static>(&mut self, name: &str, form: &Form<T>) -> Option<T> {
        self.optional(name, form)?
    }

    /// `None` after a fault, `Some(None)` where nobody gave it.
    pub fn optional<T: 'static>(&mut self, name: &str, form: &Form<T>) -> Option<Option<T>> {
        let Some((value, origin)) = self.value(name) else { return Some(None) };
        match form.read(&value) {
            Ok(read) => Some(Some(read)),
            Err(faults) if faults.is_empty() => {
                self.fault(name, origin, &format!("not {}", form.wanted));
                None
            }
            Err(faults) => {
                faults.iter().for_each(|fault| self.fault(name, origin.clone(), fault));
                None
            }
        }
    }

    /// The same for a look beyond one component: what is wrong was noted before.
    pub fn look<T: 'static>(&self, name: &str, form: &Form<T>) -> Option<T> {
        form.read(&self.value(name)?.0).ok()
    }

    /// As given, or the default.
    fn value(&self, name: &str) -> Option<(Value, Origin)> {
        let key = self.find(name)?;
        let default = || {
            let text = (key.presence == Presence::Default).then(|| key.example.trim_matches('"'))?;
            Some((Value::of_text(text), Origin::Absent))
        };
        self.given.get(name).cloned().or_else(default)
    }

    /// Where the value is from.
    pub fn origin(&self, name: &str) -> Origin {
        self.given.get(name).map_or(Origin::Absent, |(_, origin)| origin.clone())
    }

    /// Notes what is wrong.
    pub fn fault(&mut self, key: &str, origin: Origin, message: &str) {
        self.faults.push(Fault { key: key.to_string(), origin, message: message.to_string() });
    }

    /// Everything that is wrong: unknown keys, then the others in the order of the reference.
    pub fn into_faults(self) -> Vec<Fault> {
        let Self { keys, mut faults, .. } = self;
        faults.sort_by_key(|fault| keys.iter().position(|key| key.name == fault.key));
        faults
    }
}
