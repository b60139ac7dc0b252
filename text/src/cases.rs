//! Sentences that travel as a name and its values, so that each reader gets their own language.

use crate::Lang;
use plantao_message::Text;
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

/// A text from the health tables, which have both languages themselves.
pub fn in_both_languages(line: impl Fn(Lang) -> String) -> Text {
    Text::Received { text: Box::new(Text::Literal(line(Lang::PtBr))), english: line(Lang::En) }
}

/// The first line says what is wrong, and the second gives the remedy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wording(pub(crate) fn(Lang, &[String]) -> Option<String>);

impl Wording {
    /// `None` for the wrong number of values.
    pub(crate) fn lines(self, lang: Lang, values: &[String]) -> Option<(String, String)> {
        let value = |value: &String| {
            crate::time(lang, value).filter(|_| lang == Lang::PtBr).unwrap_or_else(|| value.replace('\n', " "))
        };
        let text = self.0(lang, &Vec::from_iter(values.iter().map(value)))?;
        let (what, remedy) = text.split_once('\n').unwrap_or((&text, ""));
        Some((what.to_owned(), remedy.to_owned()))
    }
}

/// A sentence that names an undeclared value does not compile.
macro_rules! wording {
    (@count ($($value:ident),*)) => { <[&str]>::len(&[$(stringify!($value)),*]) };
    (($($value:ident),*) $portuguese:literal, $english:literal $(, $remedy:expr)?) => {
        $crate::cases::Wording(|lang, values| {
            let [$($value),*] = values else { return None };
            $(let _ = $value;)*
            Some(match lang {
                $crate::Lang::PtBr => format!($portuguese),
                $crate::Lang::En => format!($english),
            } $(+ "\n" + &lang.say($remedy))?)
        })
    };
}

pub(crate) use wording;
