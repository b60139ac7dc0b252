//! The JSON objects that `plantao` and `plantaod` print. Every key is a field of a struct that implements `Serialize`.
//!
//! [`object!`] declares such a struct and fills it in one place. Each key states its type, so a changed type in the Protobuf
//! interface or in the rules stops the build, and cannot silently change a document. `tests/json/schema.txt` describes the keys.

use serde::Serialize;
use serde_json::{Map, Value};
use std::fmt;

/// A serialized struct. Its keys are printed in alphabetical order, whatever the order of the struct's fields.
#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize)]
#[serde(transparent)]
pub struct Object(Map<String, Value>);

impl Object {
    /// Serializes a struct or a map.
    ///
    /// # Panics
    /// `fields` is neither of them, or contains a path that is not UTF-8.
    pub fn new(fields: &impl Serialize) -> Self {
        match serde_json::to_value(fields).expect("a report has only strings as keys, and paths in UTF-8") {
            Value::Object(map) => Self(map),
            _ => unreachable!("a struct or a map is serialized as an object"),
        }
    }

    /// Adds the keys of `other`. `None` adds nothing.
    pub fn extend(&mut self, other: impl Into<Option<Self>>) {
        self.0.extend(other.into().unwrap_or_default().0);
    }

    /// Returns the value of a key, unless the key is absent.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.0.get(key)
    }

    /// Removes a key, if it is present.
    pub fn remove(&mut self, key: &str) {
        self.0.remove(key);
    }
}

/// `{}` prints one line, and `{:#}` prints an indented document.
impl fmt::Display for Object {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = if out.alternate() { serde_json::to_string_pretty(self) } else { serde_json::to_string(self) };
        out.write_str(&text.map_err(|_| fmt::Error)?)
    }
}

/// Declares a struct with one field for each `key: Type = value`, fills it, and returns it as an [`Object`].
///
/// A field that is `None` is printed as `null`. After the fields, each `..other` adds the keys of an `Object` or an
/// `Option<Object>`, which is how a key can be absent.
///
/// ```text
/// object! {
///     name: &str = &node.name,
///     leader_id: Option<u64> = node.leader,
///     ..node.is_provisional.then(|| object! { provisional: bool = true }),
/// }
/// ```
#[macro_export]
macro_rules! object {
    ($($key:ident: $type:ty = $value:expr),+ $(, ..$other:expr)* $(,)?) => {{
        #[allow(non_camel_case_types, reason = "each type parameter has the name of its field")]
        #[allow(unused_mut, reason = "most objects add no other keys")]
        let mut object = {
            // Each field's type is a parameter, so that a caller can write `&str` without naming a lifetime.
            #[derive(::serde::Serialize)]
            struct Fields<$($key),+> {
                $($key: $key),+
            }
            $crate::Object::new(&Fields::<$($type),+> { $($key: $value),+ })
        };
        $(object.extend($other);)*
        object
    }};
}

#[cfg(test)]
mod tests {
    #[test]
    fn keys_are_sorted_and_none_is_null_in_a_field_but_absent_after_the_fields() {
        let optional = |is_present: bool| is_present.then(|| object! { b: bool = true });
        let document = |is_present| object! { c: Option<u8> = None, a: &str = "x", ..optional(is_present) };
        assert_eq!(document(true).to_string(), r#"{"a":"x","b":true,"c":null}"#);
        assert_eq!(format!("{:#}", document(false)), "{\n  \"a\": \"x\",\n  \"c\": null\n}");
    }
}
