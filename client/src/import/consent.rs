//! What a FHIR `Consent` says. Only a plain permission becomes a consent of the network: a refusal, an advance directive, or
//! rules that this reader does not weigh against each other are for a person to enter.

use super::dates::Zone;
use super::fault::Fault;
use super::fhir::{Period, Reference, Resource};
use super::identity::fold;
use plantao_proto::public::v1;
use serde::Deserialize;
use serde_json::Value;

/// The code system of the network's own purposes: `treatment`, `clinical-images`, `sharing`, `research` and `marketing`.
pub const PURPOSE_SYSTEM: &str = "urn:plantao:consent-purpose";

#[derive(Deserialize)]
struct Coding {
    system: Option<Value>,
    code: Option<String>,
    display: Option<String>,
}

#[derive(Deserialize)]
struct Concept {
    text: Option<String>,
    #[serde(default)]
    coding: Vec<Coding>,
}

#[derive(Deserialize)]
struct Provision {
    #[serde(rename = "type")]
    kind: Option<String>,
    period: Option<Period>,
    #[serde(default)]
    purpose: Vec<Coding>,
    #[serde(default)]
    provision: Vec<Value>,
}

#[derive(Deserialize)]
struct Policy {
    uri: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Body {
    status: Option<String>,
    patient: Option<Reference>,
    date_time: Option<String>,
    scope: Option<Concept>,
    #[serde(default)]
    category: Vec<Concept>,
    policy_rule: Option<Concept>,
    #[serde(default)]
    policy: Vec<Policy>,
    provision: Option<Provision>,
    /// Of R5.
    decision: Option<String>,
    /// Exceptions, as STU3 wrote them.
    except: Option<Value>,
    /// Turns the meaning of the whole round in a way that only its sender knows.
    modifier_extension: Option<Value>,
}

/// A consent as its source has it.
pub(super) struct Consent {
    pub(super) patient: Option<Reference>,
    /// Sorted, never empty.
    pub(super) purposes: Vec<i32>,
    /// Whether the patient said yes; else why not.
    pub(super) given: Result<(), Fault>,
    pub(super) valid_from_ms: Result<i64, Fault>,
    pub(super) valid_until_ms: Result<i64, Fault>,
}

/// Categories that say what shall be done with the patient, or whom to tell in an emergency: directives, not permissions.
const DIRECTIVES: [&str; 9] = ["adr", "acd", "dnr", "hcd", "polst", "emrgonly", "42348-3", "75320-2", "86533-7"];

/// What a refusal, a withdrawal or a directive is called, without accents and in lower case.
const WORDS: [&str; 36] = [
    "recus",
    "nao autoriz",
    "nao consent",
    "nao conced",
    "nao permit",
    "nao aceit",
    "nao concord",
    "nao reanim",
    "nao ressusc",
    "nao deseja",
    "nao quer",
    "sem autoriz",
    "sem consent",
    "negad",
    "nega ",
    "revog",
    "proib",
    "oposicao",
    "diretiva",
    "testamento vital",
    "opt-out",
    "opt out",
    "optout",
    "refus",
    "declined",
    "declines",
    "not authori",
    "not consent",
    "not permit",
    "deny",
    "denied",
    "dissent",
    "withdr",
    "do not",
    "advance directive",
    "living will",
];

fn is_refusal(text: &str) -> bool {
    let text = fold(text);
    DIRECTIVES.contains(&text.as_str()) || WORDS.iter().any(|word| text.contains(word))
}

impl Concept {
    fn refuses(&self) -> bool {
        let codings = self.coding.iter().flat_map(|coding| [coding.code.as_deref(), coding.display.as_deref()]);
        codings.chain([self.text.as_deref()]).flatten().any(is_refusal)
    }
}

impl Provision {
    /// Rules within a rule are its exceptions. Without a kind they are exceptions to a policy that may refuse everything else.
    fn refuses(&self) -> bool {
        self.kind.as_deref().is_some_and(|kind| kind != "permit") || !self.provision.is_empty()
    }
}

impl Body {
    fn given(&self) -> Result<(), Fault> {
        if self.status.as_deref() == Some("rejected") {
            return Err(Fault::ConsentRefused);
        }
        if self.status.as_deref() != Some("active") {
            return Err(Fault::Status);
        }
        let refuses = self.decision.as_deref().is_some_and(|decision| decision != "permit")
            || self.provision.as_ref().is_some_and(Provision::refuses)
            || self.scope.iter().chain(&self.category).chain(&self.policy_rule).any(Concept::refuses)
            || self.policy.iter().filter_map(|policy| policy.uri.as_deref()).any(is_refusal)
            || self.except.is_some()
            || self.modifier_extension.is_some();
        if refuses { Err(Fault::ConsentRefused) } else { Ok(()) }
    }
}

impl Consent {
    pub(super) fn read(resource: &Resource<'_>, zone: &Zone) -> Result<Self, Fault> {
        let body: Body = resource.body()?;
        let given = body.given();
        let (period, purpose) = body.provision.map_or((None, Vec::new()), |it| (it.period, it.purpose));
        let scope = body.scope.map_or(Vec::new(), |scope| scope.coding);
        // What a category says in words only is as good as its code.
        let category = body.category.into_iter().flat_map(|concept| {
            let text = concept.text.map(|text| Coding { system: None, code: Some(text), display: None });
            concept.coding.into_iter().chain(text)
        });
        // Purposes of our own system are the whole list: FHIR demands a scope, which must not add one.
        let is_ours = |coding: &Coding| coding.system.as_ref().is_some_and(|system| system == PURPOSE_SYSTEM);
        let has_ours = purpose.iter().any(is_ours);
        let codings = scope.into_iter().chain(category).chain(purpose).filter(|coding| !has_ours || is_ours(coding));
        let codes = codings.filter_map(|coding| coding.code);
        let mut purposes: Vec<i32> = codes
            .filter_map(|code| match code.as_str() {
                "treatment" | "patient-privacy" | "TREAT" => Some(v1::Purpose::Treatment as i32),
                "clinical-images" => Some(v1::Purpose::ClinicalImages as i32),
                "sharing" => Some(v1::Purpose::Sharing as i32),
                "research" | "HRESCH" => Some(v1::Purpose::Research as i32),
                "HMARKT" | "marketing" | "marketing-images" => Some(v1::Purpose::Marketing as i32),
                _ => None,
            })
            .collect();
        purposes.sort_unstable();
        purposes.dedup();
        if purposes.is_empty() {
            purposes.push(v1::Purpose::Treatment as i32);
        }
        let (start, end) = period.map_or((None, None), |period| (period.start, period.end));
        let valid_from_ms = match start.or(body.date_time) {
            Some(start) => zone.start(&start).map_err(|_| Fault::BadTime { field: "dateTime" }),
            None => Err(Fault::Missing { field: "dateTime" }),
        };
        let valid_until_ms = match end {
            Some(end) => zone.end(&end).map_err(|_| Fault::BadTime { field: "provision.period.end" }),
            None => Ok(0),
        };
        Ok(Self { patient: body.patient, purposes, given, valid_from_ms, valid_until_ms })
    }

    /// Whether a refusal of this concerns photographs: it names them, or nothing in particular.
    pub(super) fn concerns_images(&self) -> bool {
        let named = |purpose: v1::Purpose| self.purposes.contains(&(purpose as i32));
        named(v1::Purpose::ClinicalImages) || !(named(v1::Purpose::Marketing) || named(v1::Purpose::Research))
    }
}
