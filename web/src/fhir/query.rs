//! The parameters of a search. Unknown parameters are refused, because an ignored filter would return too much.

use super::issue::FhirError;
use super::program::PAGE_MAX;
use axum::body::Bytes;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_fhir::validation::parse_search_date_range;
use plantao_fhir::zone::SourceZone;
use plantao_fhir_read::{is_cpf_system, referenced_id};
use plantao_import_read::values;
use plantao_net::id::{LabelKind, uuid_or_label_id};
use plantao_net::time;
use plantao_proto::public::v1;

const PARAMETERS_MAX: usize = 32;
const PAGE_DEFAULT: u32 = 100;
/// `_totalMethod` is how fhirpy asks for a count.
const PAGING: [&str; 5] = ["_count", "_page", "_summary", "_total", "_totalMethod"];

pub(super) struct SearchQuery {
    pairs: Vec<(String, String)>,
}

fn invalid_parameter(name: &str, why: &str, fix: &str) -> FhirError {
    let name: String = name.chars().filter(char::is_ascii_graphic).take(40).collect();
    FhirError::new(400, format!("the parameter {name} {why}"), fix)
}

impl SearchQuery {
    pub(super) fn parse(text: &str) -> Result<Self, FhirError> {
        let mut pairs = Vec::<(String, String)>::new();
        for (name, value) in form_urlencoded::parse(text.as_bytes()).into_owned() {
            let is_repeated = pairs.iter().any(|(known, _)| *known == name) && !name.ends_with("date");
            match name.as_str() {
                _ if value.trim().is_empty() => {
                    return Err(invalid_parameter(&name, "is empty", "give it a value, or leave it out"));
                }
                _ if is_repeated || pairs.len() == PARAMETERS_MAX => {
                    return Err(invalid_parameter(&name, "comes too often", "give it once"));
                }
                "_format" if !value.contains("json") => {
                    return Err(FhirError::new(406, "this server writes only JSON", "leave out _format"));
                }
                "_format" | "_pretty" => {}
                _ => pairs.push((name, value)),
            }
        }
        Ok(Self { pairs })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    pub(super) fn check_allowed_parameters(&self, names: &[&str]) -> Result<(), FhirError> {
        match self.pairs.iter().find(|(name, _)| !names.contains(&name.as_str())) {
            Some((name, _)) if names.is_empty() => {
                Err(invalid_parameter(name, "is not supported here", "leave it out"))
            }
            Some((name, _)) => {
                Err(invalid_parameter(name, "is not supported here", &format!("use only {}", names.join(", "))))
            }
            None => Ok(()),
        }
    }

    pub(super) fn check_allowed_or_paging_params(&self, filters: &[&str]) -> Result<(), FhirError> {
        self.check_allowed_parameters(&[filters, &PAGING].concat())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Returns the requested page. A size of 0 asks only for the total.
    pub(super) fn page(&self) -> Result<v1::Page, FhirError> {
        let size = match (self.get("_summary"), self.get("_count")) {
            (Some("count"), _) => 0,
            (None | Some("false"), None) => PAGE_DEFAULT,
            (None | Some("false"), Some(count)) => {
                count.parse().map_err(|_| invalid_parameter("_count", "is no count", "give 0 to 500"))?
            }
            _ => return Err(invalid_parameter("_summary", "can only be count", "leave it out")),
        };
        let token = HEXLOWER.decode(self.get("_page").unwrap_or_default().as_bytes());
        let token =
            token.map_err(|_| invalid_parameter("_page", "is not one that was given", "follow the link next"))?;
        Ok(v1::Page { size: size.min(PAGE_MAX), token: token.into() })
    }

    /// Returns the URL of another page of this search.
    pub(super) fn page_url(&self, address: &str, page: &[u8]) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.extend_pairs(self.pairs.iter().filter(|(name, _)| name != "_page"));
        query.extend_pairs((!page.is_empty()).then(|| ("_page", HEXLOWER.encode(page))));
        format!("{address}?{}", query.finish()).trim_end_matches('?').to_owned()
    }

    /// Parses `SYSTEM|VALUE,VALUE`, where a backslash escapes the next character.
    pub(super) fn tokens(&self, name: &str) -> Vec<v1::SearchToken> {
        let Some(mut rest) = self.get(name).map(str::chars) else { return Vec::new() };
        let mut all = Vec::new();
        let mut token = v1::SearchToken::default();
        while let Some(next) = rest.next() {
            match next {
                '\\' => token.value.extend(rest.next()),
                ',' => all.push(std::mem::take(&mut token)),
                '|' if token.system.is_none() => token.system = Some(std::mem::take(&mut token.value)),
                _ => token.value.push(next),
            }
        }
        all.push(token);
        all
    }

    fn token(&self, name: &str) -> Result<Option<v1::SearchToken>, FhirError> {
        let mut all = self.tokens(name);
        if all.len() > 1 || all.iter().any(|token| token.value.trim().is_empty()) {
            return Err(invalid_parameter(name, "takes exactly one value", "search for each value by itself"));
        }
        Ok(all.pop())
    }

    /// Returns a text parameter, or an empty string if it is absent.
    pub(super) fn text(&self, name: &str) -> Result<String, FhirError> {
        match self.token(name)?.unwrap_or_default() {
            v1::SearchToken { system: None, value } => Ok(value),
            _ => Err(invalid_parameter(name, "has no system", "leave out the |")),
        }
    }

    /// Returns the id in a reference parameter, or empty if absent. A unit, professional or room may also be named by its label.
    pub(super) fn id(&self, name: &str, kind: &str, label: Option<LabelKind>) -> Result<Bytes, FhirError> {
        let text = self.text(name)?;
        match (referenced_id(&text, kind).unwrap_or(&text), label) {
            ("", _) => Ok(Bytes::new()),
            (id, Some(label)) => Ok(uuid_or_label_id(label, id).to_wire()),
            (id, None) => id
                .parse()
                .map(Id::to_wire)
                .map_err(|_| invalid_parameter(name, "is no id", &format!("give {kind}/UUID"))),
        }
    }

    /// Returns the id of the patient that the search names, or an empty id.
    pub(super) fn patient(&self) -> Result<Bytes, FhirError> {
        match [self.id("patient", "Patient", None)?, self.id("subject", "Patient", None)?] {
            [one, other] | [other, one] if other.is_empty() || one == other => Ok(one),
            _ => Err(invalid_parameter("subject", "names another patient", "give patient or subject")),
        }
    }

    pub(super) fn is_newest_first(&self) -> Result<bool, FhirError> {
        match self.get("_sort") {
            None | Some("date") => Ok(false),
            Some("-date") => Ok(true),
            Some(_) => Err(invalid_parameter("_sort", "can only be date or -date", "sort by other members yourself")),
        }
    }

    /// Returns the time range that satisfies all values of a date parameter.
    pub(super) fn time_range(&self, name: &str, zone: &SourceZone) -> Result<Option<v1::TimeRange>, FhirError> {
        let no_date = || {
            invalid_parameter(
                name,
                "is no date",
                "give 2027-03-01 or 2027-03-01T09:00:00-03:00, perhaps after ge, gt, le or lt",
            )
        };
        let mut range = None;
        for (_, value) in self.pairs.iter().filter(|(known, _)| known == name) {
            let (prefix, date) = value.split_at(value.find(|c: char| c.is_ascii_digit()).unwrap_or(0));
            // An offset's + arrives as a space unless its sender has escaped it.
            let (start, end) = parse_search_date_range(&date.replace(' ', "+")).ok_or_else(no_date)?;
            let (from_ms, to_ms) = match (prefix, zone.to_utc_ms(start), zone.to_utc_ms(end)) {
                ("" | "eq", start, end) => (start, end),
                ("ge", from, _) | ("gt", _, from) => (from, time::TIME_MS_MAX),
                ("lt", to, _) | ("le", _, to) => (time::TIME_MS_MIN, to),
                _ => return Err(no_date()),
            };
            let range = range.get_or_insert(v1::TimeRange { from_ms, to_ms });
            *range = v1::TimeRange { from_ms: from_ms.max(range.from_ms), to_ms: to_ms.min(range.to_ms) };
        }
        Ok(range)
    }

    pub(super) fn patient_selection(&self) -> Result<v1::PatientSelection, FhirError> {
        let mut selection = v1::PatientSelection {
            name: self.text("name")?,
            phone: self.text("phone")?,
            given: self.text("given")?,
            family: self.text("family")?,
            ..Default::default()
        };
        if let Some(born) = self.time_range("birthdate", &SourceZone::from_iana_name("UTC").unwrap_or_default())? {
            let day =
                |ms| time::format_rfc3339(ms).map_or_else(|| "9999-12-31".into(), |at| at.chars().take(10).collect());
            (selection.born_from, selection.born_to) = (day(born.from_ms), day(born.to_ms - 1));
        }
        if let Some(token) = self.token("identifier")? {
            let has_all_digits = token.value.bytes().filter(u8::is_ascii_digit).count() == 11;
            let cpf = values::parse_cpf(&token.value).ok().filter(|cpf| has_all_digits && !cpf.is_empty());
            match token.system.as_deref().map(is_cpf_system) {
                Some(true) => {
                    selection.cpf =
                        cpf.ok_or_else(|| invalid_parameter("identifier", "is no valid CPF", "check its 11 digits"))?
                }
                Some(false) => selection.identifier = Some(token),
                None => (selection.cpf, selection.identifier) = (cpf.unwrap_or_default(), Some(token)),
            }
        }
        Ok(selection)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn date_filters_intersect_in_the_clinics_time_zone() {
        let range = SearchQuery::parse("date=gt2027-02&date=le2027-03-02")
            .unwrap()
            .time_range("date", &SourceZone::default())
            .unwrap()
            .unwrap();
        let expected =
            ["2027-03-01T00:00:00-03:00", "2027-03-03T00:00:00-03:00"].map(|at| time::parse_rfc3339(at).unwrap());
        assert_eq!([range.from_ms, range.to_ms], expected);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(73), ..ProptestConfig::default() })]

        #[test]
        fn malformed_filter_never_selects_all_patients(text in r"(name|given|family|phone|identifier|birthdate)=(ge|cpf|1980|-02|%20|[|,\\ é7]){0,5}") {
            if let Ok(asked) = SearchQuery::parse(&text).and_then(|query| query.patient_selection()) {
                prop_assert_ne!(asked, v1::PatientSelection::default());
            }
        }
    }
}
