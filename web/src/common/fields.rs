//! The fields of a form and of its URL's query, cleaned of stray characters that people type and paste.

use crate::common::problem::Problem;
use axum::body::Bytes;
use plantao_client::Id;
pub(crate) use plantao_fhir::readable::visible_char;
use std::str::FromStr;

/// The name of a field that the source spells out.
pub(crate) type FieldName = &'static str;

/// The fields that a click on a free slot sets. They are carried along while the patient is found or registered.
const SLOT_FIELDS: [&str; 5] = ["dia", "hora", "profissional", "sala", "vista"];
/// The query fields that a POST accepts besides the slot. A link may name a form's subject, but must not choose its action.
const SUBJECT_FIELDS: [&str; 5] = ["id", "paciente", "agendamento", "volta", "unidade"];
/// The one field that keeps its line breaks.
const MULTILINE_FIELD: &str = "texto";

pub(crate) struct FormFields {
    pairs: Vec<(String, String)>,
}

impl FormFields {
    /// Parses a body and a query. If both have a field of the same name, the body wins.
    pub(crate) fn parse(body: &[u8], query: &str) -> Self {
        let counts = |name: &str| body.is_empty() || SLOT_FIELDS.contains(&name) || SUBJECT_FIELDS.contains(&name);
        let pairs = form_urlencoded::parse(body)
            .chain(form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| counts(name)));
        let pairs = pairs.map(|(name, value)| {
            let lines = value.lines().map(|line| line.chars().filter_map(visible_char).collect::<String>());
            let value = lines.collect::<Vec<_>>().join(if name == MULTILINE_FIELD { "\n" } else { " " });
            (name.into_owned(), value.trim().to_owned())
        });
        Self { pairs: pairs.collect() }
    }

    pub(crate) fn get_all(&self, name: FieldName) -> impl Iterator<Item = &str> {
        self.pairs.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Returns the field's value, or an empty string if the field is missing.
    pub(crate) fn get(&self, name: FieldName) -> &str {
        self.get_all(name).next().unwrap_or_default()
    }

    /// Looks up a field whose name is built at run time. Returns `None` if the field is missing.
    pub(crate) fn find(&self, name: &str) -> Option<&str> {
        self.pairs.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    pub(crate) fn has(&self, name: FieldName) -> bool {
        !self.get(name).is_empty()
    }

    pub(crate) fn parsed<T: FromStr>(&self, name: FieldName) -> Result<T, Problem> {
        self.get(name).parse().map_err(|_| Problem::bad_field(name))
    }

    /// Like [`Self::parsed`], for a field that may be empty.
    pub(crate) fn optional<T: FromStr>(&self, name: FieldName) -> Result<Option<T>, Problem> {
        self.has(name).then(|| self.parsed(name)).transpose()
    }

    pub(crate) fn id(&self, name: FieldName) -> Result<Bytes, Problem> {
        self.parsed(name).map(Id::to_wire)
    }

    /// Sets a field unless the person has already filled it in.
    pub(crate) fn set_if_empty(&mut self, name: &str, value: impl ToString) {
        self.pairs.push((name.to_owned(), value.to_string()));
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.pairs.retain(|(key, _)| key != name);
    }

    /// Sets a field, overwriting the person's input.
    pub(crate) fn replace(&mut self, name: &str, value: impl ToString) {
        self.remove(name);
        self.set_if_empty(name, value);
    }

    /// Adds a new object's id to the form, so that submitting the form twice creates only one object.
    pub(crate) fn suggest_new_id(&mut self) -> Result<(), Problem> {
        self.set_if_empty("novo", Id::random().map_err(plantao_client::Error::Randomness)?);
        Ok(())
    }

    /// Returns the id of a form's `nth` new object. The first has the form's own id, and the others differ in the last byte.
    pub(crate) fn nth_new_id(&self, nth: u8) -> Result<Bytes, Problem> {
        let mut bytes = *self.parsed::<Id>("novo")?.as_bytes();
        bytes[15] ^= nth;
        Ok(Id::from_bytes(bytes).to_wire())
    }

    /// Copies the free time whose button was pressed into the field `hora`.
    pub(crate) fn adopt_clicked_free_time(&mut self) {
        if self.has("livre") {
            let time = self.get("livre").to_owned();
            self.replace("hora", time);
        }
    }

    pub(crate) fn slot_fields(&self) -> impl Iterator<Item = (&'static str, &str)> {
        SLOT_FIELDS.into_iter().filter(|name| self.has(name)).map(|name| (name, self.get(name)))
    }

    pub(crate) fn slot_query_string(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(self.slot_fields()).finish()
    }
}

/// Formats an id for URLs and forms.
pub(crate) fn id_text(wire: &[u8]) -> String {
    Id::from_wire(wire).map(|id| id.to_string()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_multiline_field_keeps_line_breaks() {
        let fields = super::FormFields::parse(b"texto=a%0D%0A%0D%0Ab%00%E2%80%AEc&nome=a%0D%0Ab", "");
        assert_eq!(["texto", "nome"].map(|name| fields.get(name)), ["a\n\nb c", "a b"]);
    }

    #[test]
    fn post_ignores_action_fields_in_the_url_query() {
        let fields = super::FormFields::parse(b"hora=10%3A00", "id=7&hora=09%3A00&passo=4");
        assert_eq!(["id", "hora", "passo"].map(|name| fields.get(name)), ["7", "10:00", ""]);
    }
}
