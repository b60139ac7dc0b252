use super::*;
use jiff::civil::date;
use plantao_import_items::item::Purpose::{ClinicalImages, Marketing, Research, Sharing, Treatment};
use plantao_import_items::item::{Consent, ConsentAnswer, Moment, Purpose};

fn consent_with(members: &Value) -> Consent {
    let plain = json!({"resourceType": "Consent", "id": "c", "status": "active", "dateTime": "2025-06-01",
        "patient": {"reference": "Patient/1"}, "scope": {"coding": [{"code": "patient-privacy"}]}});
    items!(Consent, read_all(&[with_members(plain, members.clone())])).remove(0)
}

fn with_category_text(text: &str) -> Value {
    json!({"category": [{"text": text}]})
}

#[test]
fn a_consent_with_any_limit_grants_nothing() {
    let limits = ["actor", "data", "action", "class", "code", "securityLabel", "dataPeriod", "provision"];
    let limited = limits.map(|limit| json!({"provision": {"type": "permit", limit: [{"id": "x"}]}}));
    for members in limited.into_iter().chain([
        json!({"provision": {"type": "deny"}}),
        json!({"provision": [{"purpose": [{"code": "HMARKT"}]}]}),
        json!({"policyRule": {"coding": [{"code": "OPTOUT"}]}}),
        json!({"policy": [{"uri": "https://example.com/opt-out"}]}),
        json!({"scope": {"coding": [{"code": "adr"}]}}),
        json!({"category": [{"coding": [{"code": "42348-3"}]}]}),
        json!({"category": [{"coding": [{"code": "clinical-images", "display": "Recusa de imagens"}]}]}),
        json!({"status": "rejected"}),
        json!({"decision": "deny"}),
        json!({"modifierExtension": [{"url": "x", "valueBoolean": false}]}),
        json!({"text": {"div": "<div><p>The patient <b>withholds</b> the data of January.</p></div>"}}),
        json!({"text": {"div": "<div>N&atilde;o autorizo.</div>"}}),
        with_category_text("Imagens para fins clínicos, exceto o rosto"),
        with_category_text("Tratamento somente com a Dra. Ana"),
    ]) {
        assert_eq!(consent_with(&members).answer, ConsentAnswer::Doubtful(Fault::ConsentRefused), "{members}");
    }
}

#[test]
fn free_text_refusal_also_covers_clinical_images() {
    assert_eq!(
        consent_with(&with_category_text("Não autorizo fotos nem divulgação")).purposes,
        [ClinicalImages, Marketing]
    );
}

#[test]
fn only_an_active_consent_with_valid_dates_is_granted() {
    for (members, answer) in [
        (json!({"status": "inactive"}), ConsentAnswer::Withdrawn),
        (json!({"status": "draft"}), ConsentAnswer::Doubtful(Fault::Status)),
        (json!({"dateTime": null}), ConsentAnswer::Doubtful(Fault::Missing { field: "dateTime" })),
        (
            json!({"provision": {"period": {"end": "logo"}}}),
            ConsentAnswer::Doubtful(Fault::BadTime { field: "provision.period.end" }),
        ),
    ] {
        assert_eq!(consent_with(&members).answer, answer);
    }
}

#[test]
fn an_inclusive_end_lasts_until_its_day_is_over() {
    let until = |end| consent_with(&json!({"provision": {"period": {"end": end}}})).valid_until;
    let midnights = [date(2026, 12, 24), date(2026, 3, 1), date(2027, 1, 1)].map(|day| Some(Moment::Local(day.into())));
    assert_eq!(["2026-12-23", "2026-02", "2026"].map(until), midnights);
    assert_eq!(until("9999-12-31"), Some(Moment::Instant(plantao_import_items::values::INSTANT_MS_MAX)));
}

#[test]
fn purposes_are_read_from_codes_and_from_words() {
    let as_extracted = json!({"category": [{"coding": [{"code": "59284-0"}]}], "policyRule": {"coding": [{"code": "OPTIN"}]},
        "provision": {"purpose": [{"system": PURPOSE_SYSTEM, "code": "sharing"}]}});
    let cases: [(Value, &[Purpose]); 13] = [
        (json!({}), &[Treatment]),
        (with_category_text("care"), &[Treatment]),
        (with_category_text("atendimento"), &[Treatment]),
        (with_category_text("clinical-images"), &[Treatment, ClinicalImages]),
        (with_category_text("marketing-images"), &[Treatment, Marketing]),
        (as_extracted, &[Sharing]),
        (with_category_text("Termo de Consentimento Livre e Esclarecido"), &[Treatment]),
        (with_category_text("Autorização de uso de imagem para fins clínicos"), &[ClinicalImages]),
        (with_category_text("Autorização de uso de imagem para divulgação"), &[Marketing]),
        (with_category_text("Fotos para divulgação de casos clínicos e do tratamento"), &[Marketing]),
        (with_category_text("Tratamento de dados para pesquisa"), &[Research]),
        (json!({"scope": {"coding": [{"code": "patient-privacy"}], "text": "Fotos nas redes sociais"}}), &[Marketing]),
        (json!({"text": {"div": "<div>Autorizo minhas fotos no Instagram.</div>"}}), &[Marketing]),
    ];
    for (members, purposes) in cases {
        let consent = consent_with(&members);
        assert_eq!((consent.answer, &consent.purposes[..]), (ConsentAnswer::Given, purposes), "{members}");
    }
}

#[test]
fn a_privacy_notice_grants_no_purpose_beyond_its_scope() {
    for text in ["aviso de privacidade", "Política de Privacidade", "Privacy notice"] {
        let consent = consent_with(&with_category_text(text));
        assert_eq!((consent.answer, consent.is_treatment_assumed), (ConsentAnswer::Given, true), "{text}");
    }
}

#[test]
fn consent_with_unknown_wording_grants_nothing() {
    for members in [
        with_category_text("Autorização de uso de imagem pela clínica"),
        with_category_text("Autorização para débito em conta"),
        with_category_text("Divulgação de dados ao convênio"),
        json!({"text": {"div": "O procedimento tem riscos, descritos em pesquisas. ".repeat(5)}}),
        json!({"category": [{"coding": [{"code": "59284-0"}], "text": "Débito em conta"}]}),
        json!({"provision": {"purpose": [{"code": "ETREAT"}]}}),
    ] {
        assert_eq!(consent_with(&members).answer, ConsentAnswer::Doubtful(Fault::ConsentUnclear), "{members}");
    }
}
