//! Turns the values of [`text!`](crate::text) into texts.
//!
//! The macro calls `(&MacroValue(&value)).text()`. The compiler prefers [`ViaToText`], which needs no further reference, and
//! falls back to [`ViaDisplay`].

use crate::Text;
use std::fmt::Display;
use std::path::{Path, PathBuf};

pub struct MacroValue<'a, T: ?Sized>(pub &'a T);

pub trait ViaDisplay {
    fn text(&self) -> Text;
}

impl<T: Display + ?Sized> ViaDisplay for &MacroValue<'_, T> {
    fn text(&self) -> Text {
        Text::from_display(self.0)
    }
}

pub trait ViaToText {
    fn text(&self) -> Text;
}

impl<T: ToText + ?Sized> ViaToText for MacroValue<'_, T> {
    fn text(&self) -> Text {
        self.0.to_text()
    }
}

/// A value that has no `Display`, or a better text than that.
pub trait ToText {
    fn to_text(&self) -> Text;
}

impl<T: ToText + ?Sized> ToText for &T {
    fn to_text(&self) -> Text {
        T::to_text(self)
    }
}

impl ToText for std::io::Error {
    fn to_text(&self) -> Text {
        crate::error_text(self)
    }
}

impl ToText for Path {
    fn to_text(&self) -> Text {
        Text::from_display(&self.display())
    }
}

impl ToText for PathBuf {
    fn to_text(&self) -> Text {
        self.as_path().to_text()
    }
}

/// `None` is the empty text, which a message can test with `HAS`.
impl<T: Display> ToText for Option<T> {
    fn to_text(&self) -> Text {
        self.as_ref().map(Text::from_display).unwrap_or_default()
    }
}

/// The items are separated by commas.
impl<T: Display> ToText for Vec<T> {
    fn to_text(&self) -> Text {
        let parts = self.iter().flat_map(|item| [Text::Literal(", ".to_owned()), Text::from_display(item)]);
        Text::Joined(parts.skip(1).collect())
    }
}
