//! A message for people, as an id and named values. Every crate may make one, and none below the services knows a sentence.
//!
//! ```text
//! text!("store-full", path) ─► an error, or any other Display ─► Text::from_display ─► gRPC ─► the reader's language
//!                                        └─► to_string() ─► the language of this process, which is English in a node
//! ```
//! `plantao-messages` registers its [`Catalogue`] in every program that links it. Without it, a message shows its id and values.

pub mod code;
mod system;
mod values;

pub use system::{error_chain_text, error_text};
#[doc(hidden)]
pub use values::{MacroValue, ViaDisplay, ViaToText};

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt::{self, Display};

/// Makes a [`Text`] from an id of the catalogue and its values, as in `text!("lock-added", file, count = files.len())`.
#[macro_export]
macro_rules! text {
    (@value $name:ident) => { $crate::text!(@value $name $name) };
    (@value $name:ident $value:expr) => {{
        #[allow(unused_imports, reason = "the type of the value chooses one of them")]
        use $crate::{ViaDisplay as _, ViaToText as _};
        (stringify!($name).into(), (&$crate::MacroValue(&$value)).text())
    }};
    ($id:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {
        $crate::Text::Message { id: $id.into(), values: vec![$($crate::text!(@value $name $($value)?)),*] }
    };
}

/// A text for people that is not yet rendered in a language.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Text {
    /// The same in every language, such as a name, a number or a library's error.
    Literal(String),
    /// A message of the catalogue.
    Message {
        /// The id, or `id.attribute`.
        id: Cow<'static, str>,
        /// The values, by the names that the message uses.
        values: Vec<(Cow<'static, str>, Text)>,
    },
    /// Several texts, one after the other.
    Joined(Vec<Text>),
    /// A text whose English another program has written. That English is also the fallback if this version lacks one of the ids.
    Received {
        /// The ids and values from which other languages are rendered.
        text: Box<Text>,
        /// The English text as the other program sent it.
        english: String,
    },
}

/// The id of a message without values, such as the title of a column.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Phrase(pub &'static str);

/// The functions that turn messages into sentences.
pub struct Catalogue {
    /// Renders a text in English.
    pub english: fn(&Text) -> String,
    /// Renders a text in the language of this process.
    pub local: fn(&Text) -> String,
    /// Renders a phrase in the language of this process.
    pub local_phrase: fn(Phrase) -> &'static str,
}

inventory::collect!(Catalogue);

fn catalogue() -> Option<&'static Catalogue> {
    inventory::iter::<Catalogue>().next()
}

/// The place of a message in the output that [`Text::from_display`] reads. Unicode reserves it for such internal use.
const PLACEHOLDER: char = '\u{fdd0}';

thread_local! {
    /// The messages that were displayed since [`Text::from_display`] began.
    static DISPLAYED: RefCell<Option<Vec<Text>>> = const { RefCell::new(None) };
}

impl Text {
    /// The text that `value` displays, with each message still an id and values. `Display` is all that an error, its sources and
    /// `anyhow` have in common, so this is the one way to ask any of them.
    pub fn from_display(value: &(impl Display + ?Sized)) -> Self {
        Self::from_arguments(format_args!("{value}"))
    }

    fn from_arguments(arguments: fmt::Arguments<'_>) -> Self {
        let outer = DISPLAYED.replace(Some(Vec::new()));
        let output = fmt::format(arguments);
        let messages = DISPLAYED.replace(outer).unwrap_or_default();
        if messages.is_empty() {
            return Self::Literal(output);
        }
        // A message displays its number between two marks, so every second piece is one.
        let part = |(place, piece): (usize, &str)| match piece.parse().ok().and_then(|n: usize| messages.get(n)) {
            Some(message) if place % 2 == 1 => Some(message.clone()),
            _ => (!piece.is_empty()).then(|| Self::Literal(piece.to_owned())),
        };
        let parts = Vec::from_iter(output.split(PLACEHOLDER).enumerate().filter_map(part));
        <[Self; 1]>::try_from(parts).map_or_else(Self::Joined, |[only]| only)
    }

    /// Renders the text in English, for other makers' programs and for stored data.
    pub fn english(&self) -> String {
        catalogue().map_or_else(|| self.ids_and_values(), |catalogue| (catalogue.english)(self))
    }

    /// Whether `phrase` is this text, or any part of it.
    pub fn contains_phrase(&self, phrase: Phrase) -> bool {
        match self {
            Self::Literal(_) => false,
            Self::Message { id, values } => {
                id == phrase.0 || values.iter().any(|(_, value)| value.contains_phrase(phrase))
            }
            Self::Joined(parts) => parts.iter().any(|part| part.contains_phrase(phrase)),
            Self::Received { text, .. } => text.contains_phrase(phrase),
        }
    }

    /// The ids and values, such as `store-full (path: /data)`.
    pub fn ids_and_values(&self) -> String {
        match self {
            Self::Literal(english) | Self::Received { english, .. } => english.clone(),
            Self::Message { id, values } if values.is_empty() => id.to_string(),
            Self::Message { id, values } => {
                let values =
                    Vec::from_iter(values.iter().map(|(name, value)| format!("{name}: {}", value.ids_and_values())));
                format!("{id} ({})", values.join(", "))
            }
            Self::Joined(parts) => parts.iter().map(Self::ids_and_values).collect(),
        }
    }
}

impl Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = DISPLAYED.with_borrow_mut(|displayed| {
            let messages = displayed.as_mut()?;
            messages.push(self.clone());
            Some(messages.len() - 1)
        });
        match (number, catalogue()) {
            (Some(number), _) => write!(f, "{PLACEHOLDER}{number}{PLACEHOLDER}"),
            (None, Some(catalogue)) => f.pad(&(catalogue.local)(self)),
            (None, None) => f.pad(&self.ids_and_values()),
        }
    }
}

impl std::error::Error for Text {}

impl Default for Text {
    fn default() -> Self {
        Self::Literal(String::new())
    }
}

impl Phrase {
    /// The phrase in the language of this process. It cannot travel to a reader of another language any more.
    pub fn local(self) -> &'static str {
        catalogue().map_or(self.0, |catalogue| (catalogue.local_phrase)(self))
    }
}

impl From<Phrase> for Text {
    fn from(phrase: Phrase) -> Self {
        Self::Message { id: phrase.0.into(), values: Vec::new() }
    }
}

impl Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Text::from(*self).fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_keep_their_ids_through_any_display() {
        let (inner, literal) = (text!("inner", count = 2), |text: &str| Text::Literal(text.to_owned()));
        let outer = text!("outer", why = format_args!("7: {inner}"));
        let why = Text::Joined(vec![literal("7: "), inner]);
        assert_eq!(Text::from_display(&outer), Text::Message { id: "outer".into(), values: vec![("why".into(), why)] });
        assert_eq!(outer.to_string(), "outer (why: 7: inner (count: 2))");
    }

    #[test]
    fn placeholder_character_in_user_text_stays_literal() {
        let typed = format!("{PLACEHOLDER}0{PLACEHOLDER}");
        assert_eq!(Text::from_display(&typed), Text::Literal(typed));
    }
}
