//! A record's document for reading. The summary picks the usual fields of FHIR; the page always offers the whole text too.

use serde_json::Value;

const KINDS: [(&str, &str); 10] = [
    ("AllergyIntolerance", "Alergia"),
    ("CarePlan", "Plano de cuidado"),
    ("Condition", "Diagnóstico"),
    ("DiagnosticReport", "Laudo"),
    ("DocumentReference", "Documento"),
    ("Encounter", "Atendimento"),
    ("Immunization", "Vacina"),
    ("MedicationRequest", "Prescrição"),
    ("Observation", "Observação"),
    ("Procedure", "Procedimento"),
];
/// A state can reverse what a title says, so every other one is shown, translated or not.
const ORDINARY_STATES: [&str; 6] = ["final", "finished", "completed", "current", "confirmed", ""];
const STATES: [(&str, &str); 9] = [
    ("active", "ativo"),
    ("inactive", "inativo"),
    ("resolved", "resolvido"),
    ("stopped", "suspenso"),
    ("cancelled", "cancelado"),
    ("refuted", "descartado"),
    ("not-done", "não realizado"),
    ("preliminary", "preliminar"),
    ("entered-in-error", "registrado por engano"),
];

#[derive(Default)]
pub(super) struct Summary {
    pub(super) kind: String,
    pub(super) title: String,
    pub(super) states: Vec<String>,
    pub(super) lines: Vec<String>,
    pub(super) source: String,
}

impl Summary {
    pub(super) fn of(document: &[u8]) -> Self {
        let Ok(fhir @ Value::Object(_)) = serde_json::from_slice(document) else {
            return Self { lines: vec![String::from_utf8_lossy(document).into_owned()], ..Self::default() };
        };
        let each = |key: &str| fhir[key].as_array().into_iter().flatten();
        let titles = [
            &fhir["code"],
            &fhir["medicationCodeableConcept"],
            &fhir["vaccineCode"],
            &fhir["type"][0],
            &fhir["type"],
            &fhir["category"][0],
        ];
        let states = [
            &fhir["status"],
            &fhir["docStatus"],
            &fhir["clinicalStatus"]["coding"][0]["code"],
            &fhir["verificationStatus"]["coding"][0]["code"],
        ];
        let mut states: Vec<String> = states
            .map(text)
            .into_iter()
            .filter(|state| !ORDINARY_STATES.contains(state))
            .map(|state| translated(&STATES, state))
            .collect();
        states.extend((fhir["doNotPerform"] == true).then(|| "não realizar".to_owned()));

        let mut lines = vec![value(&fhir), text(&fhir["description"]).into(), text(&fhir["conclusion"]).into()];
        lines.extend(each("component").map(|part| format!("{}: {}", text(&part["code"]), value(part))));
        lines.extend(
            ["reasonCode", "dosageInstruction", "note"].into_iter().flat_map(each).map(|part| text(part).into()),
        );
        lines.extend(
            each("content").map(|part| &part["attachment"]).chain(each("presentedForm")).filter_map(attached_text),
        );
        lines.retain(|line| !line.is_empty());
        let kind = translated(&KINDS, text(&fhir["resourceType"]));
        let (kind, title) = match titles.map(text).into_iter().find(|title| !title.is_empty()) {
            Some(title) => (kind, title.to_owned()),
            None => (String::new(), kind),
        };
        Self { kind, title, states, lines, source: format!("{fhir:#}") }
    }
}

fn translated(words: &[(&str, &str)], key: &str) -> String {
    words.iter().find(|(known, _)| *known == key).map_or(key, |(_, word)| word).to_owned()
}

fn text(concept: &Value) -> &str {
    [concept, &concept["text"], &concept["coding"][0]["display"]]
        .into_iter()
        .find_map(Value::as_str)
        .unwrap_or_default()
}

fn value(part: &Value) -> String {
    let quantity = &part["valueQuantity"];
    match (quantity["value"].as_number().or(part["valueInteger"].as_number()), part["valueBoolean"].as_bool()) {
        (Some(number), _) => format!(
            "{}{} {}",
            text(&quantity["comparator"]),
            number.to_string().replace('.', ","),
            quantity["unit"].as_str().unwrap_or(text(&quantity["code"]))
        ),
        (_, Some(is_so)) => if is_so { "sim" } else { "não" }.to_owned(),
        _ => [text(&part["valueString"]), text(&part["valueCodeableConcept"])].concat(),
    }
}

fn attached_text(attachment: &Value) -> Option<String> {
    let data = attachment["data"].as_str().filter(|_| text(&attachment["contentType"]).starts_with("text/"))?;
    Some(String::from_utf8_lossy(&data_encoding::BASE64.decode(data.as_bytes()).ok()?).into_owned())
}

#[cfg(test)]
mod tests {
    use super::Summary;

    #[test]
    fn a_summary_keeps_what_changes_the_meaning() {
        let summary = Summary::of(
            br#"{"resourceType": "Observation", "status": "entered-in-error", "code": {"text": "PCR"},
            "valueQuantity": {"comparator": "<", "value": 0.5, "unit": "mg/L"},
            "presentedForm": [{"contentType": "text/plain", "data": "b2s="}]}"#,
        );
        assert_eq!(
            [summary.kind, summary.title, summary.states.concat()],
            ["Observação", "PCR", "registrado por engano"]
        );
        assert_eq!(summary.lines, ["<0,5 mg/L", "ok"]);
        assert_eq!(Summary::of(br#"{"resourceType": "Encounter"}"#).title, "Atendimento");
        assert_eq!(Summary::of(b"texto livre").lines, ["texto livre"]);
    }
}
