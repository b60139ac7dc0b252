//! The codes and words of consents, in Portuguese and English. An ambiguous text is read as a refusal, or as granting less.

use plantao_import_items::item::Purpose;
use plantao_import_items::values;

/// Categories that grant nothing: advance directives, emergency instructions, and a permission with restrictions.
const NO_PERMISSIONS: [&str; 10] =
    ["adr", "acd", "dnr", "hcd", "polst", "emrgonly", "42348 3", "75320 2", "86533 7", "optinr"];

// Each entry of these lists is a word prefix, normalised by `values::comparison_key`. A trailing blank makes it match a whole word.
#[rustfmt::skip]
const REFUSALS: &[&str] = &[
    "nao ", "sem ", "nunca ", "nenhum", "recus", "nega ", "negad", "negou", "nego ", "negativa", "revog", "proib", "vedad", "veto",
    "oposicao", "opoe", "desautoriz", "discord", "retirad", "retirou", "cancelad", "suspens", "diretiva", "testamento vital",
    "exceto", "excecao", "salvo ", "restri", "limit", "ressalva", "desde que", "parcial", "somente", "apenas", "so ", "exclusiv",
    "not ", "never ", "without ", "cannot ", "don t ", "doesn t ", "no consent", "no access", "no data", "no photo", "no image",
    "no shar", "no marketing", "opt out", "optout", "opted out", "opts out", "refus", "declin", "deny", "denie", "denial", "dissent",
    "withdr", "withh", "revok", "revoc", "prohibit", "forbid", "advance directive", "living will", "except", "exclud", "unless",
    "only ",
];
/// These phrases only limit a permission to a purpose, which every consent does.
#[rustfmt::skip]
const HARMLESS_LIMITS: [&str; 8] = [
    "somente para fins", "apenas para fins", "exclusivamente para fins", "somente para uso", "apenas para uso",
    "exclusivamente para uso", "only for clinical", "only for treatment",
];
const IMAGES: &[&str] = &["image", "foto", "photo", "picture", "filmage", "video"];
const CLINICAL_USE: &[&str] =
    &["fins clinicos", "uso clinico", "finalidade clinica", "prontuario", "clinical purpose", "clinical use"];
/// These words mean clinical use only if no other purpose is named: "divulgação de casos clínicos" is marketing.
#[rustfmt::skip]
const CLINICAL_HINTS: &[&str] = &[
    "clinico", "clinicas ", "clinical", "imagem clinica", "fotografia clinica", "documentacao", "acompanhamento", "diagnos",
    "fins medicos", "fins odontologicos", "medical record",
];
#[rustfmt::skip]
const TREATMENT: &[&str] = &[
    "tratamento", "atendimento", "procedimento", "cirurgi", "anestesi", "assistencia", "treatment", "care ", "procedure", "surgery",
];
#[rustfmt::skip]
const MARKETING: &[&str] = &[
    "divulga", "marketing", "publicidade", "publicitari", "propaganda", "promocion", "redes sociais", "rede social",
    "midias sociais", "instagram", "advertis", "promotion", "social media",
];
const RESEARCH: &[&str] = &["pesquisa", "research"];
const SHARING: &[&str] = &["compartilh", "sharing"];
/// Beside these words, the words above do not refer to Plantão's consent purposes.
const OTHER_SENSES: &[&str] = &[
    "divulgacao de dados",
    "divulgacao de informac",
    "divulgacao de resultado",
    "divulgacao cientifica",
    "de satisfacao",
];
/// Whole words that say no more than "this is a consent".
#[rustfmt::skip]
const GENERIC_WORDS: &[&str] = &[
    "termo", "de", "do", "da", "e", "para", "consentimento", "informado", "livre", "esclarecido", "tcle", "autorizacao", "geral",
    "paciente", "privacidade", "lgpd", "dados", "pessoais", "saude", "consent", "informed", "patient", "privacy", "general", "form",
    "document", "aviso", "politica", "notice", "policy",
];

/// The purposes of a consent, as read from a code or a text.
#[derive(Default)]
pub(super) struct PurposeReading {
    /// If the reading is unclear, these are the purposes that the consent may concern.
    pub(super) purposes: Vec<Purpose>,
    pub(super) is_in_words: bool,
    pub(super) is_unclear: bool,
    /// The number of treatment entries in `purposes` that are only inferred from the scope `patient-privacy`.
    pub(super) assumed_treatments: usize,
}

impl PurposeReading {
    pub(super) fn merge(mut self, other: Self) -> Self {
        self.purposes.extend(other.purposes);
        self.is_in_words |= other.is_in_words;
        self.is_unclear |= other.is_unclear;
        self.assumed_treatments += other.assumed_treatments;
        self
    }
}

/// Returns `None` for an unknown code.
pub(super) fn purposes_from_code(code: &str) -> Option<PurposeReading> {
    let purpose = match code {
        "treatment" | "patient-privacy" | "TREAT" => Purpose::Treatment,
        "clinical-images" => Purpose::ClinicalImages,
        "sharing" => Purpose::Sharing,
        "research" | "HRESCH" => Purpose::Research,
        "publication" => Purpose::Publication,
        "privacy" => Purpose::Privacy,
        "HMARKT" | "marketing" | "marketing-images" => Purpose::Marketing,
        // LOINC's "patient consent" and "privacy policy acknowledgement", and HL7's "notice of privacy practices".
        "59284-0" | "57016-8" | "npp" => return Some(PurposeReading::default()),
        _ => return None,
    };
    let assumed_treatments = usize::from(code == "patient-privacy");
    Some(PurposeReading { purposes: vec![purpose], assumed_treatments, ..PurposeReading::default() })
}

pub(super) fn purposes_from_text(text: &str) -> PurposeReading {
    // The LGPD calls any handling of data "tratamento".
    let words = NormalisedText(format!(" {} ", values::comparison_key(text).replace("tratamento de dados", "dados")));
    let named = [(Purpose::Marketing, MARKETING), (Purpose::Research, RESEARCH), (Purpose::Sharing, SHARING)];
    let mut purposes: Vec<Purpose> =
        named.iter().filter(|(_, list)| words.has_any_prefix(list)).map(|(it, _)| *it).collect();
    let is_for_care = purposes.is_empty() && (words.has_any_prefix(TREATMENT) || words.has_any_prefix(CLINICAL_HINTS));
    let mut is_unclear = words.has_any_prefix(OTHER_SENSES);
    if words.has_any_prefix(IMAGES) {
        let is_clinical = is_for_care || words.has_any_prefix(CLINICAL_USE);
        // "Uso de imagem" alone may mean the chart or Instagram.
        is_unclear |= !is_clinical && purposes.is_empty();
        purposes.extend((is_clinical || is_unclear).then_some(Purpose::ClinicalImages));
    } else if is_for_care && words.has_any_prefix(TREATMENT) {
        purposes.push(Purpose::Treatment);
    }
    is_unclear |= purposes.is_empty() && !words.0.split_whitespace().all(|word| GENERIC_WORDS.contains(&word));
    PurposeReading { is_in_words: !purposes.is_empty(), purposes, is_unclear, assumed_treatments: 0 }
}

/// Whether a code or a text refuses, withdraws or restricts.
pub(super) fn is_refusal(text: &str) -> bool {
    let key = values::comparison_key(text);
    let rest = HARMLESS_LIMITS.iter().fold(format!(" {key} "), |rest, limit| rest.replace(limit, ""));
    NO_PERMISSIONS.contains(&key.as_str()) || NormalisedText(rest).has_any_prefix(REFUSALS)
}

/// A text normalised by `values::comparison_key`, with a blank at both ends.
struct NormalisedText(String);

impl NormalisedText {
    fn has_any_prefix(&self, beginnings: &[&str]) -> bool {
        let mut from_each_word = self.0.match_indices(' ').map(|(at, _)| &self.0[at + 1..]);
        from_each_word.any(|rest| beginnings.iter().any(|beginning| rest.starts_with(beginning)))
    }
}
