//! Renders messages from the Fluent files in `lib/messages`.
//!
//! A message lies in the file that the first word of its id names, or else in `words.ftl`. A file is parsed when it is first
//! needed, so a command pays only for what it says.

use crate::{Lang, functions};
use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue};
use plantao_text::{Catalogue, Phrase, Text};
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::{Mutex, OnceLock, PoisonError};

macro_rules! files {
    ($($name:literal)*) => {
        /// The name of each file, its English and its Portuguese.
        const FILES: &[(&str, [&str; 2])] = &[$(($name, [
            include_str!(concat!("../en/", $name, ".ftl")),
            include_str!(concat!("../pt-BR/", $name, ".ftl")),
        ]),)*];
    };
}

files! {
    "words" "audit" "backup" "change" "claim" "cli" "client" "code" "computer" "deadline" "demo" "drill" "erasure" "event"
    "finding" "gap" "gateway" "health" "help" "image" "import" "install" "intake" "keys" "lead" "link" "lock" "member" "outbox" "pki"
    "privacy" "process" "quorum" "raft" "relay" "request" "rule" "server" "service" "startup" "store" "system" "todo"
    "undo" "upgrade"
}

static LOCAL: OnceLock<Lang> = OnceLock::new();

inventory::submit!(Catalogue {
    english: |text| Lang::En.render(text),
    local: |text| Lang::process_language().render(text),
    local_phrase: |phrase| Lang::process_language().localize(phrase),
});

/// One file in one language.
struct MessageFile {
    bundle: FluentBundle<FluentResource>,
    /// The phrases that were asked for and had to be put together.
    phrases: Mutex<HashMap<String, &'static str>>,
}

impl Lang {
    /// Makes this the language in which this process displays messages and errors. Until then it is English.
    pub fn set_process_language(self) {
        LOCAL.get_or_init(|| self);
    }

    fn process_language() -> Self {
        LOCAL.get().copied().unwrap_or(Self::En)
    }

    /// Renders a [`Text`], an error, or anything else that displays messages.
    pub fn say(self, text: impl std::fmt::Display) -> String {
        self.render(&Text::from_display(&text))
    }

    /// Renders a phrase.
    pub fn localize(self, Phrase(id): Phrase) -> &'static str {
        self.find_phrase(id).unwrap_or(id)
    }

    /// Renders a message without values, if the catalogue has this id.
    pub fn find_phrase(self, id: &str) -> Option<&'static str> {
        Some(match self.format(id, None)? {
            Cow::Borrowed(text) => text,
            Cow::Owned(text) => {
                let mut phrases = self.message_file(id).phrases.lock().unwrap_or_else(PoisonError::into_inner);
                phrases.entry(id.to_owned()).or_insert_with(|| text.leak())
            }
        })
    }

    /// Renders a text. `None` if it came from another version, and this one lacks a message or a value of it.
    pub fn translate(self, text: &Text) -> Option<String> {
        match text {
            Text::Literal(text) => Some(text.clone()),
            Text::Joined(parts) => parts.iter().map(|part| self.translate(part)).collect(),
            Text::Received { english, .. } if self == Self::En => Some(english.clone()),
            Text::Received { text, english } => self.translate(text).or_else(|| Some(english.clone())),
            Text::Message { id, values } => {
                let value = |(name, value): &(Cow<'static, str>, Text)| {
                    Some((name.clone(), to_fluent_value(self.translate(value)?)))
                };
                let values: FluentArgs<'_> = values.iter().map(value).collect::<Option<_>>()?;
                self.format(id, Some(&values)).map(Cow::into_owned)
            }
        }
    }

    fn render(self, text: &Text) -> String {
        self.translate(text).unwrap_or_else(|| text.ids_and_values())
    }

    fn format(self, id: &str, values: Option<&FluentArgs<'_>>) -> Option<Cow<'static, str>> {
        let bundle = &self.message_file(id).bundle;
        let mut errors = Vec::new();
        let pattern = match id.split_once('.') {
            Some((id, attribute)) => bundle.get_message(id)?.get_attribute(attribute)?.value(),
            None => bundle.get_message(id)?.value()?,
        };
        let text = bundle.format_pattern(pattern, values, &mut errors);
        errors.is_empty().then_some(text)
    }

    fn message_file(self, id: &str) -> &'static MessageFile {
        static PARSED: [[OnceLock<MessageFile>; 2]; FILES.len()] =
            [const { [const { OnceLock::new() }; 2] }; FILES.len()];
        let first_word = id.split(['-', '.']).next();
        let file = FILES.iter().position(|(name, _)| Some(*name) == first_word).unwrap_or(0);
        let column = usize::from(self == Self::PtBr);
        let (_, sources) = FILES[file];
        PARSED[file][column].get_or_init(|| self.parse(sources[column]))
    }

    /// `tests/catalogue.rs` finds mistakes in a file, so none is reported here.
    fn parse(self, source: &str) -> MessageFile {
        let mut bundle = FluentBundle::new_concurrent(Vec::new());
        // A terminal would show the marks that isolate a value, and they would break a pasted command.
        bundle.set_use_isolating(false);
        bundle.add_resource_overriding(FluentResource::try_new(source.to_owned()).unwrap_or_else(|(rest, _)| rest));
        functions::register_functions(&mut bundle, self);
        MessageFile { bundle, phrases: Default::default() }
    }
}

/// A message can select by a value such as `[1]` only if it is a number. A name such as `007` must stay as it is.
fn to_fluent_value(value: String) -> FluentValue<'static> {
    match value.parse::<i32>() {
        Ok(number) if number.to_string() == value => number.into(),
        _ => value.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_text::{error_chain_text, text};

    #[test]
    fn unknown_message_id_falls_back_to_the_received_english() {
        let received = |text| Text::Received { text: Box::new(text), english: "as the node says".to_owned() };
        let unknown_id = Text::Message { id: "of-a-later-version".into(), values: Vec::new() };
        let lacks_a_value = Text::Message { id: "cli-add-flag".into(), values: Vec::new() };
        assert_eq!(Lang::PtBr.say(received(unknown_id)), "as the node says");
        assert_eq!(Lang::PtBr.say(received(lacks_a_value)), "as the node says");
        assert_eq!(Lang::PtBr.say(received(text!("cli-add-flag", flag = "--yes"))), "acrescente --yes");
    }

    #[test]
    fn message_values_are_inserted_verbatim() {
        for flag in ["007", "-0", "12345678901234567890", "{ $flag }", "the slot is taken"] {
            assert_eq!(Lang::PtBr.say(text!("cli-add-flag", flag)), format!("acrescente {flag}"));
        }
    }

    #[test]
    fn an_error_of_the_system_is_translated_by_its_kind() {
        let error = error_chain_text(&std::io::Error::from_raw_os_error(13));
        assert_eq!([Lang::PtBr.say(&error), error.english()], ["sem permissão", "Permission denied (os error 13)"]);
    }
}
