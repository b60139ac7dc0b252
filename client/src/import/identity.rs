//! Whether a patient whom the network has under an id is the one of the file. Two sources may both number their patients from
//! 1: the id alone says nothing.
//!
//! ```text
//! register ─► new ──────────────────────────────────────────────► new
//!          ─► there, with this very content ────────────────────► unchanged
//!          ─► there otherwise ─► read it ─► the same person ────► different; what refers to them goes on
//!                                        ─► perhaps, or another ► held back, and all that refers to them
//! ```

use crate::connect::Cluster;
use crate::error::Error;
use crate::services::{LINEARIZABLE, Written};
use crate::words;
use plantao_proto::public::v1;
use std::collections::hash_map::DefaultHasher;
use std::hash::{Hash, Hasher};

/// The number of "another object has this id".
pub(super) const CODE_EXISTS: u32 = 1202;
/// The numbers of "the network's format level is too low" and of an older node's "this field is not known".
const CODES_TOO_OLD: [u32; 2] = [1731, 1402];

/// What became of a patient's line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Registered {
    New,
    Unchanged,
    /// The same person, of whom the network has other data in these fields.
    Different(Vec<&'static str>),
    /// Under this id the network has somebody who may be another person. `agrees` where something speaks for the same one.
    Unproven {
        agrees: bool,
        fields: Vec<&'static str>,
    },
}

/// How much of two persons agrees.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Agreement {
    /// The CPF, or first name and birth date.
    Same,
    /// First name or birth date alone, or both under different CPFs.
    Perhaps,
    Other,
}

/// Asks the network for the patient's place, and who is there if it is taken. Nothing that is there changes.
pub(super) async fn register(cluster: &Cluster, request: v1::RegisterPatientRequest) -> Result<Registered, Error> {
    let unit_id = request.unit_id.clone();
    let patient_id = request.patient_id.clone();
    let ours = request.demographics.clone().unwrap_or_default();
    match register_at_any_level(cluster, request).await {
        Ok(written) if written.changed => return Ok(Registered::New),
        Ok(written) if written.kept_content == v1::KeptContent::Same => return Ok(Registered::Unchanged),
        Ok(_) => {}
        Err(Error::Refused(refusal)) if refusal.code == CODE_EXISTS => {}
        Err(error) => return Err(error),
    }
    let of_version = |version| {
        let request = v1::GetPatientRequest { read: Some(LINEARIZABLE), patient_id: patient_id.clone(), version };
        async move {
            let patient = cluster.get_patient(request).await?.patient;
            patient.ok_or(Error::Protocol("the patient is missing in the answer"))
        }
    };
    let current = of_version(0).await?;
    let theirs = current.demographics.unwrap_or_default();
    let mut fields = differences(&ours, &theirs);
    if current.unit_id != unit_id {
        fields.push("managingOrganization");
    }
    let mut agreement = agree(&ours, &theirs);
    // Somebody may have corrected name and birth date since the chart was begun with this line.
    if agreement != Agreement::Same && current.version > 1 && !contradict(&cpf(&ours), &cpf(&theirs)) {
        let first = of_version(1).await?.demographics.unwrap_or_default();
        if agree(&ours, &first) == Agreement::Same {
            agreement = Agreement::Same;
        }
    }
    Ok(match agreement {
        // Of nodes that do not compare.
        Agreement::Same if fields.is_empty() => Registered::Unchanged,
        Agreement::Same => Registered::Different(fields),
        Agreement::Perhaps => Registered::Unproven { agrees: true, fields },
        Agreement::Other => Registered::Unproven { agrees: false, fields },
    })
}

/// A network below format level 5 has no social names. It gets the patient without one; the document still has it.
async fn register_at_any_level(cluster: &Cluster, mut request: v1::RegisterPatientRequest) -> Result<Written, Error> {
    let written = cluster.register_patient(request.clone()).await;
    let is_too_old = written.as_ref().err().and_then(Error::code).is_some_and(|code| CODES_TOO_OLD.contains(&code));
    if is_too_old && request.demographics.as_mut().and_then(|who| who.social_name.take()).is_some() {
        return cluster.register_patient(request).await;
    }
    written
}

fn cpf(who: &v1::Demographics) -> String {
    digits(&who.cpf)
}

fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

fn contradict(one: &str, other: &str) -> bool {
    !one.is_empty() && !other.is_empty() && one != other
}

fn agree(ours: &v1::Demographics, theirs: &v1::Demographics) -> Agreement {
    let (our_cpf, their_cpf) = (cpf(ours), cpf(theirs));
    if !our_cpf.is_empty() && our_cpf == their_cpf {
        return Agreement::Same;
    }
    let name = same_first_name(&ours.name, &theirs.name);
    let birth = !ours.birth_date.is_empty() && ours.birth_date == theirs.birth_date;
    let contradicted = contradict(&our_cpf, &their_cpf);
    match (name, birth) {
        (true, true) if !contradicted => Agreement::Same,
        (false, false) => Agreement::Other,
        (true, false) | (false, true) if contradicted => Agreement::Other,
        _ => Agreement::Perhaps,
    }
}

/// What differs, as FHIR calls it. A document that the network does not have says nothing.
fn differences(ours: &v1::Demographics, theirs: &v1::Demographics) -> Vec<&'static str> {
    let phones = |who: &v1::Demographics| who.phones.iter().map(|phone| digits(phone)).collect::<Vec<_>>();
    let all = [
        ("name", ours.name != theirs.name),
        ("identifier (CPF)", cpf(ours) != cpf(theirs)),
        ("birthDate", ours.birth_date != theirs.birth_date),
        ("telecom", phones(ours) != phones(theirs) || ours.email != theirs.email),
    ];
    let mut fields: Vec<_> = all.into_iter().filter_map(|(field, differs)| differs.then_some(field)).collect();
    if fields.is_empty() && !theirs.document.is_empty() && ours.document != theirs.document {
        fields.push("other data");
    }
    fields
}

/// As [`words::fold`], with one blank between words.
pub(super) fn fold(text: &str) -> String {
    words::fold(text).split_whitespace().collect::<Vec<_>>().join(" ")
}

fn first_name(name: &str) -> String {
    // UTF-8 that somebody read as Latin-1: `JoÃ£o`.
    let bytes: Option<Vec<u8>> = name.chars().map(|c| u8::try_from(u32::from(c)).ok()).collect();
    let mended = bytes.and_then(|bytes| String::from_utf8(bytes).ok());
    let folded = fold(mended.as_deref().unwrap_or(name));
    folded.split(' ').next().unwrap_or_default().to_owned()
}

fn same_first_name(one: &str, other: &str) -> bool {
    const LOST: char = char::REPLACEMENT_CHARACTER;
    let (one, other) = (first_name(one), first_name(other));
    let (broken, whole) = if one.contains(LOST) { (&one, &other) } else { (&other, &one) };
    // An earlier export may have lost its accents: `Jo�o`.
    match (broken.split_once(LOST), broken.rsplit_once(LOST)) {
        (Some((before, _)), Some((_, after))) => {
            // One or two marks for each letter that was lost.
            let (marks, chars) = (broken.matches(LOST).count(), broken.chars().count());
            before.len() + after.len() >= 2
                && whole.starts_with(before)
                && whole.ends_with(after)
                && (chars - marks / 2..=chars).contains(&whole.chars().count())
        }
        _ => !one.is_empty() && one == other,
    }
}

/// As much of a person as two lines of one file are compared by: hashes, so that a million of them fit.
#[derive(Clone, Copy)]
pub(super) struct Persona {
    cpf: Option<u64>,
    named: Option<u64>,
    document: u64,
}

impl Persona {
    pub(super) fn of(who: &v1::Demographics) -> Self {
        let hash = |parts: &[&[u8]]| {
            let mut hasher = DefaultHasher::new();
            parts.hash(&mut hasher);
            hasher.finish()
        };
        let cpf = cpf(who);
        let first = first_name(&who.name);
        Self {
            cpf: (!cpf.is_empty()).then(|| hash(&[cpf.as_bytes()])),
            named: (!who.birth_date.is_empty()).then(|| hash(&[first.as_bytes(), who.birth_date.as_bytes()])),
            document: hash(&[&who.document]),
        }
    }

    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.document == other.document
            || match (self.cpf, other.cpf) {
                (Some(one), Some(other)) => one == other,
                _ => self.named.is_some() && self.named == other.named,
            }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn who(name: &str, cpf: &str, birth_date: &str) -> v1::Demographics {
        v1::Demographics { name: name.into(), cpf: cpf.into(), birth_date: birth_date.into(), ..Default::default() }
    }

    #[test]
    fn the_cpf_or_first_name_and_birth_date_make_a_person() {
        let maria = who("Maria  José da Silva", "529.982.247-25", "1980-02-29");
        for (same, why) in [
            (who("Souza", "52998224725", ""), "the CPF alone"),
            (who("MARIA JOSE SOUZA", "", "1980-02-29"), "first name and birth date"),
            (who(" María", "", "1980-02-29"), "accents and blanks aside"),
        ] {
            assert_eq!(agree(&maria, &same), Agreement::Same, "{why}");
            assert_eq!(agree(&same, &maria), Agreement::Same, "{why}");
        }
        for (unsure, why) in [
            (who("Maria José da Silva", "", ""), "a name is not enough"),
            (who("Marta", "", "1980-02-29"), "a birth date is not enough"),
            (who("Maria José da Silva", "11144477735", "1980-02-29"), "the CPFs contradict each other"),
        ] {
            assert_eq!(agree(&maria, &unsure), Agreement::Perhaps, "{why}");
        }
        for other in [who("João", "11144477735", "1990-01-01"), who("Maria", "11144477735", "1990-01-01")] {
            assert_eq!(agree(&maria, &other), Agreement::Other);
        }
        assert_eq!(agree(&who("", "", ""), &who("", "", "")), Agreement::Other);
    }

    #[test]
    fn accents_that_an_export_lost_do_not_make_another_person() {
        for (broken, whole) in [("Jo\u{fffd}o Concei\u{fffd}\u{fffd}o", "João Conceição"), ("JoÃ£o", "João")] {
            assert!(same_first_name(broken, whole) && same_first_name(whole, broken), "{broken}");
        }
        for (one, other) in [("Jo\u{fffd}o", "Joaquim"), ("\u{fffd}", "Ana"), ("Ana", "Anabela"), ("", "")] {
            assert!(!same_first_name(one, other), "{one} {other}");
        }
    }

    #[test]
    fn two_lines_of_one_id_are_one_person_only_if_they_agree() {
        let of = |name, cpf, birth| Persona::of(&who(name, cpf, birth));
        let ana = of("Ana Lima", "", "1990-01-01");
        assert!(ana.is_same(&of("ANA Souza", "", "1990-01-01")));
        assert!(!ana.is_same(&Persona { document: 1, ..of("Ana Lima", "", "1990-01-02") }));
        let with = |cpf| Persona { document: 2, ..of("Ana", cpf, "1990-01-01") };
        assert!(!Persona { document: 3, ..with("52998224725") }.is_same(&with("11144477735")));
    }
}
