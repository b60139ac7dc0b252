//! Strict validation for `/fhir`. An import tolerates wrong shapes, because nobody can fix an old export. A client program can be
//! fixed, and must learn that a member would be ignored. This checks shapes and plain codes, not FHIR's invariants or
//! terminologies.

mod shapes;

use plantao_fhir_read::json::{Json, Object};
use plantao_fhir_read::resource::{exclusive_end, is_fhir_id, period_start};
use plantao_fhir_read::split::compact_json;
use plantao_import_items::item::Moment;
use plantao_text::Phrase;
use shapes::MemberRule;

/// Deep questionnaires in a Bundle reach about 20.
const DEPTH_MAX: usize = 32;
const VALUES_MAX: usize = 50_000;
/// Limit on the length of a name that an error quotes.
const NAME_CHARS_MAX: usize = 64;

/// A resource with the shape of R4. The resources in a Bundle's entries are not checked with it.
#[derive(Debug)]
pub struct ValidResource {
    /// The value of `resourceType`.
    pub kind: String,
    /// The resource's JSON, without white space.
    pub json: String,
}

/// Why a text is not a valid resource. The error never quotes a value.
#[derive(Debug, PartialEq, Eq)]
pub struct ValidationError {
    /// The faulty member, such as `Patient.name[0].given`. Empty if the fault concerns the whole text.
    pub path: String,
    /// The reason, worded to continue a sentence that begins with the path.
    pub reason: String,
}

impl ValidationError {
    fn prefix_path(self, outer: &str) -> Self {
        Self { path: outer.chars().take(NAME_CHARS_MAX).chain(self.path.chars()).collect(), ..self }
    }
}

fn malformed<T>(reason: impl Into<String>) -> Result<T, ValidationError> {
    Err(ValidationError { path: String::new(), reason: reason.into() })
}

impl ValidResource {
    /// # Errors
    /// The first fault found.
    pub fn new(bytes: &[u8]) -> Result<Self, ValidationError> {
        let text = str::from_utf8(bytes).or_else(|_| malformed("is not UTF-8"))?.trim_start_matches('\u{feff}');
        check_size_limits(text)?;
        let fields = Object::parse(text).or_else(|_| malformed("is not one JSON object"))?;
        let Some(members) = members_of_resource(&fields) else {
            return malformed("has no resourceType that this server stores");
        };
        let kind = fields.text("resourceType").into_owned();
        check_object(&fields, members).map_err(|fault| fault.prefix_path(&kind))?;
        let json = String::from_utf8(compact_json(text.as_bytes())).or_else(|_| malformed("is not UTF-8"))?;
        Ok(Self { kind, json })
    }
}

fn members_of_resource(fields: &Object<'_>) -> Option<&'static [MemberRule]> {
    shapes::members_of_type(&fields.text("resourceType")).filter(|members| shapes::is_resource(members))
}

/// Limits the nesting depth and the number of values, which bounds the time and memory of all later steps.
fn check_size_limits(text: &str) -> Result<(), ValidationError> {
    let mut bytes = text.bytes();
    let mut is_in_string = false;
    let mut depth = 0_usize;
    let mut values = 0;
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            b'{' | b'[' if depth == DEPTH_MAX => return malformed(format!("is nested more than {DEPTH_MAX} deep")),
            b'{' | b'[' => (depth, values) = (depth + 1, values + 1),
            b'}' | b']' => depth = depth.saturating_sub(1),
            b',' => values += 1,
            _ => {}
        }
    }
    if values > VALUES_MAX { malformed(format!("has more than {VALUES_MAX} values")) } else { Ok(()) }
}

fn check_object(fields: &Object<'_>, members: &[MemberRule]) -> Result<(), ValidationError> {
    let mut seen_names = Vec::new();
    for (name, value) in fields.members() {
        // `_birthDate` holds the extensions of `birthDate`.
        let extended = name.strip_prefix('_');
        let known = members.iter().find_map(|member| Some((member, member.type_for_name(extended.unwrap_or(name))?)));
        let checked = match known {
            None => malformed("is no member that this server knows in FHIR R4"),
            Some((member, _)) if seen_names.contains(&(member.name, extended.is_some())) => malformed("is given twice"),
            Some((member, type_name)) => {
                seen_names.push((member.name, extended.is_some()));
                check_member(value, member, extended.map_or(type_name, |_| "Element"))
            }
        };
        checked.map_err(|fault| fault.prefix_path(name).prefix_path("."))?;
    }
    match members.iter().find(|member| member.is_required && !seen_names.contains(&(member.name, false))) {
        Some(member) => Err(ValidationError { path: format!(".{}", member.name), reason: "is required".into() }),
        None if seen_names.is_empty() => malformed(Phrase("client-parse-slug-empty").local()),
        None => Ok(()),
    }
}

fn check_member(value: Json<'_>, member: &MemberRule, type_name: &str) -> Result<(), ValidationError> {
    if !member.is_list {
        return check_value(value, member, type_name);
    }
    let items = value.array_items();
    if !value.raw().starts_with('[') || items.is_empty() {
        return malformed("must be a list with at least one item");
    }
    let mut items = items.into_iter().enumerate().filter(|(_, item)| type_name != "Element" || item.raw() != "null");
    items.try_for_each(|(at, item)| {
        check_value(item, member, type_name).map_err(|fault| fault.prefix_path(&format!("[{at}]")))
    })
}

fn check_value(value: Json<'_>, member: &MemberRule, type_name: &str) -> Result<(), ValidationError> {
    if let Some(codes) = type_name.strip_prefix('=') {
        let code = value.text();
        let mut known = codes.split('|');
        return if known.any(|one| one == code) { Ok(()) } else { malformed(format!("must be one of {codes}")) };
    }
    if type_name.starts_with(char::is_lowercase) {
        return if is_primitive(value, type_name) { Ok(()) } else { malformed(format!("is no valid {type_name}")) };
    }
    let fields = Object::parse(value.raw()).or_else(|_| malformed(format!("must be an object of type {type_name}")))?;
    let members =
        if member.name == "contained" { members_of_resource(&fields) } else { shapes::members_of_type(type_name) };
    members.map_or(Ok(()), |members| check_object(&fields, members))
}

fn is_primitive(value: Json<'_>, type_name: &str) -> bool {
    let raw = value.raw();
    let text = value.text();
    match type_name {
        "boolean" => matches!(raw, "true" | "false"),
        "decimal" => raw.parse().is_ok_and(f64::is_finite),
        "integer" => raw.parse::<i32>().is_ok(),
        "unsignedInt" => raw.parse().is_ok_and(|number: i32| number >= 0),
        "positiveInt" => raw.parse().is_ok_and(|number: i32| number > 0),
        _ if !value.is_string() || text.trim().is_empty() => false,
        "date" => is_date(&text),
        "instant" => is_instant(&text),
        "dateTime" => is_date(&text) || is_instant(&text),
        "time" => is_time(&text),
        "id" => is_fhir_id(&text),
        "code" => text.trim() == text,
        "uri" | "url" | "canonical" | "oid" | "uuid" => !text.contains(char::is_whitespace),
        "base64Binary" => text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/= \r\n".contains(&byte)),
        _ => !text.bytes().any(|byte| byte < b' ' && !b"\t\r\n".contains(&byte)),
    }
}

/// In a pattern, 0 stands for any digit.
fn matches_digit_pattern(text: &str, pattern: &str) -> bool {
    text.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte }).eq(pattern.bytes())
}

fn is_date(text: &str) -> bool {
    let completions = [("0000", "-01-01"), ("0000-00", "-01"), ("0000-00-00", "")];
    completions.iter().any(|(form, rest)| {
        matches_digit_pattern(text, form) && format!("{text}{rest}").parse::<jiff::civil::Date>().is_ok()
    })
}

fn is_time(text: &str) -> bool {
    let (clock, fraction) = text.split_once('.').unwrap_or((text, ""));
    matches_digit_pattern(clock, "00:00:00")
        && fraction.bytes().all(|byte| byte.is_ascii_digit())
        && text.parse::<jiff::civil::Time>().is_ok()
}

fn is_instant(text: &str) -> bool {
    let Some((day, rest)) = text.split_once('T') else { return false };
    let (time, offset) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(0));
    day.len() == 10
        && is_date(day)
        && is_time(time)
        && ["Z", "+00:00", "-00:00"].iter().any(|form| matches_digit_pattern(offset, form))
}

/// Returns the half-open interval that a date in a search covers. A time without an offset is in the clinic's zone.
#[must_use]
pub fn parse_search_date_range(text: &str) -> Option<(Moment, Moment)> {
    let start = period_start(text)?;
    if is_date(text) {
        return Some((start, exclusive_end(text)?));
    }
    let precision = jiff::SignedDuration::from_millis(if text.contains('.') { 1 } else { 1_000 });
    (is_instant(text) || is_instant(&format!("{text}Z")))
        .then_some((start, plantao_import_items::values::dates::add_duration(start, precision)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn validation_error(members: &str) -> Option<String> {
        ValidResource::new(format!(r#"{{"resourceType":"Patient",{members}}}"#).as_bytes())
            .err()
            .map(|fault| fault.path)
    }

    #[test]
    fn an_error_names_the_malformed_member_that_an_import_would_tolerate() {
        for (members, path) in [
            (r#""name":{"text":"Ana"}"#, "Patient.name"),
            (r#""name":[{"given":"Ana"}]"#, "Patient.name[0].given"),
            (r#""birthdate":"1980-01-02""#, "Patient.birthdate"),
            (r#""birthDate":"02/01/1980""#, "Patient.birthDate"),
            (r#""birthDate":"1981-02-29""#, "Patient.birthDate"),
            (r#""gender":"F""#, "Patient.gender"),
            (r#""active":null"#, "Patient.active"),
            (r#""identifier":[{"value":7}]"#, "Patient.identifier[0].value"),
            (r#""deceasedBoolean":false,"deceasedDateTime":"2020""#, "Patient.deceasedDateTime"),
            (r#""deceasedDateTime":"2020-01-01T10:00:00""#, "Patient.deceasedDateTime"),
            (r#""link":[{"type":"refer"}]"#, "Patient.link[0].other"),
            (r#""modifierExtension":[{"url":"urn:x"}]"#, "Patient.modifierExtension"),
        ] {
            assert_eq!(validation_error(members).as_deref(), Some(path), "{members}");
        }
        assert_eq!(
            validation_error(
                r#""_birthDate":{"extension":[{"url":"urn:x","valueDateTime":"1980-01-02T10:00:00.5-03:00"}]}"#
            ),
            None
        );
    }

    #[test]
    fn depth_limit_ignores_brackets_inside_strings() {
        let deep = format!("{}{}", "[".repeat(40), "]".repeat(40));
        assert_eq!(validation_error(&format!(r#""name":{deep}"#)).as_deref(), Some(""));
        assert_eq!(validation_error(&format!(r#""name":[{{"text":"\"{deep}"}}]"#)), None);
    }
}
