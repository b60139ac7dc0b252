//! Turns the values of [`text!`](crate::text) into texts.
//!
//! The macro calls `(&Value(&value)).text()`. The compiler prefers [`SpecialValue`], which needs no further reference, and
//! falls back to [`AnyValue`].

use crate::Text;
use std::fmt::Display;
use std::path::{Path, PathBuf};

pub struct Value<'a, T: ?Sized>(pub &'a T);

pub trait AnyValue {
    fn text(&self) -> Text;
}

impl<T: Display + ?Sized> AnyValue for &Value<'_, T> {
    fn text(&self) -> Text {
        Text::of(self.0)
    }
}

pub trait SpecialValue {
    fn text(&self) -> Text;
}

impl<T: Special + ?Sized> SpecialValue for Value<'_, T> {
    fn text(&self) -> Text {
        self.0.to_text()
    }
}

/// A value that has no `Display`, or a better text than that.
pub trait Special {
    fn to_text(&self) -> Text;
}

impl<T: Special + ?Sized> Special for &T {
    fn to_text(&self) -> Text {
        T::to_text(self)
    }
}

impl Special for std::io::Error {
    fn to_text(&self) -> Text {
        crate::error_text(self)
    }
}

impl Special for Path {
    fn to_text(&self) -> Text {
        Text::of(&self.display())
    }
}

impl Special for PathBuf {
    fn to_text(&self) -> Text {
        self.as_path().to_text()
    }
}

/// `None` is the empty text, which a message can test with `HAS`.
impl<T: Display> Special for Option<T> {
    fn to_text(&self) -> Text {
        self.as_ref().map(Text::of).unwrap_or_default()
    }
}

/// The items are separated by commas.
impl<T: Display> Special for Vec<T> {
    fn to_text(&self) -> Text {
        let parts = self.iter().flat_map(|item| [Text::Literal(", ".to_owned()), Text::of(item)]);
        Text::Joined(parts.skip(1).collect())
    }
}
