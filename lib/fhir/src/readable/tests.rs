//! Summaries of typical resources, and of randomly generated ones.

use super::RecordSummary;
use plantao_net::time::find_zone;
use serde_json::{Value, json};

/// 2026-12-04, 10:00 in São Paulo.
const AUTHORED_MS: i64 = 1_796_389_200_000;

fn summary(document: &[u8]) -> RecordSummary {
    RecordSummary::from_document(
        "nota",
        document,
        AUTHORED_MS,
        &find_zone("America/Sao_Paulo").expect("the zone is bundled"),
    )
}

fn summary_text(resource: &Value) -> String {
    let RecordSummary { kind, title, states, facts, files, .. } = summary(resource.to_string().as_bytes());
    let facts = facts.iter().map(|fact| fact.label_prefix() + &fact.value);
    let parts = [kind, title].into_iter().chain(states).chain(facts).chain(files.into_iter().map(|file| file.title));
    super::join_non_empty(parts, " | ")
}

#[test]
fn a_summary_shows_every_clinical_field_in_portuguese() {
    for (resource, expected) in [
        (
            json!({"resourceType": "AllergyIntolerance", "code": {"text": "Lidocaína"}, "criticality": "high",
                "clinicalStatus": {"coding": [{"code": "active"}]}, "recordedDate": "2026-12-04T10:00:00-03:00",
                "reaction": [{"manifestation": [{"text": "Anafilaxia"}], "severity": "severe"}]}),
            "Alergia | Lidocaína | Reação: Anafilaxia · gravidade: grave | Risco: alto",
        ),
        (
            json!({"resourceType": "Observation", "status": "entered-in-error", "code": {"text": "PCR"},
                "valueQuantity": {"comparator": "<", "value": 0.5, "unit": "mg/L"}, "subject": {"reference": "Patient/1"},
                "interpretation": [{"coding": [{"code": "L"}]}],
                "component": [{"code": {"text": "Grupo"}, "valueCodeableConcept": {"coding": [{"code": "A"}]}}]}),
            "Observação | PCR | registrado por engano | <0,5 mg/L | Interpretação: baixo | Grupo: A",
        ),
        (
            json!({"resourceType": "Procedure", "code": {"text": "Extração"}, "bodySite": [{"text": "Dente 36"}],
                "complication": [{"text": "Sangramento"}], "performedDateTime": "2024-02-29", "novo": "sim"}),
            "Procedimento | Extração | Local: Dente 36 | Complicação: Sangramento | Data: 29/02/2024 | novo: sim",
        ),
        (
            json!({"resourceType": "MedicationStatement", "medicationCodeableConcept": {"text": "Varfarina"},
                "dosage": [{"text": "à noite", "doseAndRate": [{"doseQuantity": {"value": 5, "code": "mg"}}]}]}),
            "Medicamento | Varfarina | à noite · dose: 5 mg",
        ),
        (
            json!({"resourceType": "QuestionnaireResponse", "item": [{"linkId": "2", "text": "Fuma?"}, {"text": "Está grávida?",
                "answer": [{"valueBoolean": true, "item": [{"text": "Semanas", "answer": [{"valueInteger": 12}]}]}]}]}),
            "Anamnese | Fuma? sem resposta | Está grávida? sim | Semanas: 12",
        ),
        (
            json!({"resourceType": "DocumentReference", "text": {"status": "additional", "div": "<div>Hb &lt; 9</div>"},
                "content": [{"attachment": {"data": "b2s="}}, {"attachment": {"title": "Laudo", "data": "JVBERi0x"}}]}),
            "Documento | ok | Hb < 9 | Laudo",
        ),
    ] {
        assert_eq!(summary_text(&resource), expected);
    }
    for on_windows in [b"{\"code\": \"Lidoca\xedna\"}".as_slice(), "\u{feff}{\"code\": \"Lidocaína\"}".as_bytes()] {
        assert_eq!(summary(on_windows).title, "Lidocaína");
    }
    assert_eq!(summary(b"texto livre").facts[0].value, "texto livre");
    let pdf = summary(b"%PDF-1.4 only ASCII");
    assert!(pdf.facts.is_empty() && pdf.files[0].is_pdf());
}

#[test]
fn an_allergy_or_medicine_applies_unless_it_says_otherwise() {
    for (resource, has_ended) in [
        (json!({}), false),
        (json!({"status": "on-hold"}), false),
        (json!({"verificationStatus": {"coding": [{"code": "unconfirmed"}]}}), false),
        (json!({"effectivePeriod": {"end": "2999-01-01"}}), false),
        (json!({"effectivePeriod": {"end": "2020-01-01T10:00:00Z"}}), true),
        (json!({"clinicalStatus": {"coding": [{"code": "resolved"}]}}), true),
        (json!({"status": "active", "doNotPerform": true}), true),
    ] {
        assert_eq!(summary(resource.to_string().as_bytes()).has_ended, has_ended, "{resource}");
    }
}

/// Generates random resources with the usual fields in unusual places, and numbers each text.
struct RandomResources {
    state: u64,
    texts: u32,
}

impl RandomResources {
    const FIELDS: &str = "code text coding value item answer component note status type title data period start \
        valueString valueQuantity extension reaction effectivePeriod end doNotPerform Éstranho";

    fn random_below(&mut self, bound: usize) -> usize {
        self.state = self.state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.state >> 33) as usize % bound
    }

    fn value(&mut self, depth: usize) -> Value {
        match self.random_below(if depth == 0 { 3 } else { 7 }) {
            0 => json!(self.random_below(100)),
            1 | 2 => {
                self.texts += 1;
                format!("«{}»", self.texts).into()
            }
            3 | 4 => (0..self.random_below(3)).map(|_| self.value(depth - 1)).collect(),
            _ => self.object(depth - 1),
        }
    }

    fn object(&mut self, depth: usize) -> Value {
        let fields: Vec<&str> = Self::FIELDS.split_whitespace().collect();
        Value::Object(
            (0..self.random_below(5))
                .map(|_| (fields[self.random_below(fields.len())].to_owned(), self.value(depth)))
                .collect(),
        )
    }
}

#[test]
fn summary_of_a_random_resource_keeps_every_text_and_never_panics() {
    for seed in 0..3_000 {
        let mut draw = RandomResources { state: seed, texts: 0 };
        let resource = draw.object(4);
        let (source, summary_text) = (resource.to_string(), summary_text(&resource));
        for text in (1..=draw.texts).map(|number| format!("«{number}»")).filter(|text| source.contains(text)) {
            assert!(summary_text.contains(&text), "seed {seed}: {text} of {source} is not in {summary_text}");
        }
        let mut bytes = source.into_bytes();
        let at = draw.random_below(bytes.len());
        bytes[at] ^= 1 << draw.random_below(8);
        summary(&bytes);
    }
}

#[test]
fn a_lab_result_keeps_its_trailing_zeros() {
    let facts = summary(br#"{"valueQuantity": {"value": 0.010, "unit": "mg"}}"#).facts;
    assert_eq!(facts[0].value, "0,010 mg");
}

#[test]
fn the_newest_record_of_a_medicine_decides_and_a_disagreement_is_shown() {
    let decided = |ended_oldest_first: &[bool]| {
        let records = (0..).zip(ended_oldest_first).map(|(authored_ms, has_ended)| {
            let head = plantao_proto::public::v1::RecordHead {
                kind: "MedicationStatement".into(),
                authored_ms,
                ..Default::default()
            };
            (
                head,
                RecordSummary {
                    title: ["Varfarina 10mg", "varfarina 2,5 mg"][authored_ms as usize].into(),
                    has_ended: *has_ended,
                    ..RecordSummary::default()
                },
            )
        });
        let found = super::Medicine::group_records(records.collect(), |(head, summary)| (head, summary)).pop();
        found.map(|super::Medicine { state_label, newest: (head, _), remark, .. }| {
            (state_label, head.authored_ms, remark.contains("divergem"))
        })
    };
    assert_eq!(decided(&[false, false]), Some(("Em uso", 1, false)));
    assert_eq!(decided(&[false, true]), Some(("Suspenso", 1, true)));
    assert_eq!(decided(&[true, false]), Some(("Em uso", 1, true)));
    assert_eq!(decided(&[true, true]), None);
}
