//! Sentences that travel as a name and its values, so that each reader gets their own language.

use crate::{Lang, reasons};
use std::fmt::Display;
use std::ops::Deref;

/// A row of a table, whose sentences take `N` values.
pub struct Declared<T: 'static, const N: usize>(pub(crate) &'static T);

/// A row with its values.
#[derive(Clone, Debug)]
pub struct Case<T: 'static> {
    /// The row.
    pub kind: &'static T,
    /// In the order of its declaration.
    pub values: Vec<String>,
}

impl<T, const N: usize> Declared<T, N> {
    /// Fills in the values.
    #[must_use]
    pub fn with(&self, values: [&dyn Display; N]) -> Case<T> {
        Case { kind: self.0, values: values.iter().map(ToString::to_string).collect() }
    }
}

impl<T, const N: usize> Deref for Declared<T, N> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0
    }
}

/// The first line says what is wrong, and the second gives the remedy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wording(pub(crate) fn(Lang, &[String]) -> Option<String>);

impl Wording {
    /// `None` for the wrong number of values.
    pub(crate) fn lines(self, lang: Lang, values: &[String]) -> Option<(String, String)> {
        // A value of several words is an error of the system or of a library, in English.
        let value = |value: &String| match value.replace('\n', " ") {
            words if lang == Lang::PtBr && words.contains(' ') => reasons::portuguese(&words),
            word if lang == Lang::PtBr => reasons::moment(&word).unwrap_or(word),
            english => english,
        };
        let text = self.0(lang, &Vec::from_iter(values.iter().map(value)))?;
        let (what, remedy) = text.split_once('\n').unwrap_or((&text, ""));
        Some((what.to_owned(), remedy.to_owned()))
    }
}

/// A sentence that names an undeclared value does not compile.
macro_rules! wording {
    (@count ($($value:ident),*)) => { <[&str]>::len(&[$(stringify!($value)),*]) };
    (($($value:ident),*) $portuguese:literal, $english:literal) => {
        $crate::cases::Wording(|lang, values| {
            let [$($value),*] = values else { return None };
            $(let _ = $value;)*
            Some(match lang {
                $crate::Lang::PtBr => format!($portuguese),
                $crate::Lang::En => format!($english),
            })
        })
    };
}

pub(crate) use wording;
