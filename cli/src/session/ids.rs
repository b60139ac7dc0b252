//! Parses ids as people type them: a UUID, a label such as `centro-prof-1`, or an id prefix if the candidates can be listed.

use crate::failure::{Failure, Result};
use crate::session::calls::ClusterCalls;
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::public::v1::Unit;
use plantao_text::Phrase;

/// A shorter prefix is too ambiguous.
const PREFIX_CHARS_MIN: usize = 4;
/// Long enough for the ids of every known source system.
const LABEL_CHARS_MAX: usize = 64;
/// How many matches of an ambiguous prefix are named.
const MATCHES_SHOWN: usize = 5;

/// Formats an id from a wire message. An absent id gives the empty string.
pub(crate) fn format_id(bytes: &[u8]) -> String {
    match Id::from_wire(bytes) {
        Ok(id) => id.to_string(),
        // No id, a digest, or an id of a length that this version does not know.
        Err(_) => hex(bytes),
    }
}

/// Bytes in lowercase hexadecimal.
pub(crate) fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// Parses a UUID, or derives the id from an import's label, without asking the cluster.
pub(crate) fn parse_id(what: Phrase, kind: LabelKind, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let label = !text.is_empty()
        && text.len() <= LABEL_CHARS_MAX
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._:".contains(&byte));
    // A text that is almost a UUID is a typo, not a label.
    let slip = text.len() > 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    if label && !slip { Ok(id_for_label(kind, text)) } else { Err(Failure::BadId { what, text: text.to_owned() }) }
}

/// Picks one of `candidates` by label or by a unique id prefix. Each candidate is an id and a label, which may be empty.
pub(crate) fn pick_candidate(what: Phrase, kind: LabelKind, text: &str, candidates: &[(Id, String)]) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let one_of = |matches: Vec<Id>| match matches.as_slice() {
        [] => None,
        [id] => Some(Ok(*id)),
        many => Some(Err(Failure::AmbiguousId {
            what,
            text: text.to_owned(),
            matches: many.iter().take(MATCHES_SHOWN).map(Id::to_string).collect(),
        })),
    };
    let labelled = candidates.iter().filter(|(_, label)| label == text && !text.is_empty()).map(|(id, _)| *id);
    if let Some(found) = one_of(labelled.collect()) {
        return found;
    }
    let id = parse_id(what, kind, text)?;
    if candidates.iter().any(|(candidate, _)| *candidate == id) {
        return Ok(id);
    }
    let prefix = text.replace('-', "").to_ascii_lowercase();
    if prefix.len() >= PREFIX_CHARS_MIN && prefix.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        let begins = |id: &Id| hex(id.as_bytes()).starts_with(&prefix);
        if let Some(found) = one_of(candidates.iter().map(|(id, _)| *id).filter(begins).collect()) {
            return found;
        }
    }
    Err(Failure::NotFound { what, text: text.to_owned() })
}

/// Returns the only one of `matches`. If there are several, the failure lists their labels.
pub(crate) fn only_match<T: Copy>(what: Phrase, text: &str, matches: &[T], label: impl Fn(T) -> String) -> Result<T> {
    let text = text.to_owned();
    match matches {
        [] => Err(Failure::NotFound { what, text }),
        [only] => Ok(*only),
        _ => Err(Failure::AmbiguousId { what, text, matches: matches.iter().copied().map(label).collect() }),
    }
}

/// Returns a unit's short name, or its id if `units` lacks the unit.
pub(crate) fn unit_slug(units: &[Unit], id: &[u8]) -> String {
    units.iter().find(|unit| unit.id == id).map_or_else(|| format_id(id), |unit| unit.slug.clone())
}

/// Resolves a unit by id, short name or prefix.
pub(crate) async fn resolve_unit(cluster: &ClusterCalls, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let (_, units) = cluster.units().await?;
    let candidates = units.iter().filter_map(|unit| Some((Id::from_wire(&unit.id).ok()?, unit.slug.clone())));
    pick_candidate(Phrase("unit"), LabelKind::Unit, text, &candidates.collect::<Vec<_>>())
}

/// As [`resolve_unit`], for an optional argument.
pub(crate) async fn resolve_optional_unit(cluster: &ClusterCalls, text: Option<&str>) -> Result<Option<Id>> {
    match text {
        None => Ok(None),
        Some(text) => resolve_unit(cluster, text).await.map(Some),
    }
}

/// Resolves a professional by id, label or prefix.
pub(crate) async fn resolve_practitioner(cluster: &ClusterCalls, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let (_, all) = cluster.practitioners(None).await?;
    let candidates = all.iter().filter_map(|one| Some((Id::from_wire(&one.id).ok()?, one.label.clone())));
    pick_candidate(Phrase("practitioner"), LabelKind::Practitioner, text, &candidates.collect::<Vec<_>>())
}

/// Resolves a room by id, label or prefix.
pub(crate) async fn resolve_room(cluster: &ClusterCalls, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let (_, all) = cluster.rooms(None).await?;
    let candidates = all.iter().filter_map(|one| Some((Id::from_wire(&one.id).ok()?, one.label.clone())));
    pick_candidate(Phrase("room"), LabelKind::Room, text, &candidates.collect::<Vec<_>>())
}

/// Resolves a patient by id, label or prefix. Only the cluster can resolve a label, because it derives the id with a secret key.
pub(crate) async fn resolve_patient(cluster: &ClusterCalls, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let labelled = resolve_patient_label(cluster, text).await?;
    let (_, all) = cluster.patients().await?;
    let candidates = all.iter().filter_map(|one| {
        let id = Id::from_wire(&one.id).ok()?;
        Some((id, if id == labelled { text.to_owned() } else { String::new() }))
    });
    pick_candidate(Phrase("patient"), LabelKind::Patient, text, &candidates.collect::<Vec<_>>())
}

/// The id of a patient by UUID or label, registered or not.
pub(crate) async fn resolve_patient_label(cluster: &ClusterCalls, text: &str) -> Result<Id> {
    let public = parse_id(Phrase("patient"), LabelKind::Patient, text)?;
    if text.parse::<Id>().is_ok() { Ok(public) } else { cluster.patient_id(text).await }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    const A: &str = "875ac127-ec8a-41b8-bb68-0c2161c61913";
    const B: &str = "875ac127-ec8a-41b8-bb68-0c2161c61914";

    fn candidates() -> Vec<(Id, String)> {
        vec![(A.parse().unwrap(), "centro-prof-1".into()), (B.parse().unwrap(), "centro-prof-2".into())]
    }

    fn pick_practitioner(text: &str) -> Result<Id, Failure> {
        pick_candidate(Phrase("practitioner"), LabelKind::Practitioner, text, &candidates())
    }

    #[test]
    fn an_id_is_found_by_uuid_label_or_unique_prefix() {
        assert_eq!(pick_practitioner(A).unwrap().to_string(), A);
        assert_eq!(pick_practitioner("centro-prof-2").unwrap().to_string(), B);
        assert_eq!(pick_practitioner("875ac127-ec8a-41b8-bb68-0c2161c61914").unwrap().to_string(), B);
        assert_eq!(
            pick_practitioner("875AC127EC8A41B8BB680C2161C6191").map_err(|e| e.exit().code()),
            Err(7),
            "begins both"
        );
        let one = [(B.parse().unwrap(), String::new())];
        let found = pick_candidate(Phrase("patient"), LabelKind::Patient, "875a", &one).unwrap();
        assert_eq!(found.to_string(), B);
        let derived = [(id_for_label(LabelKind::Patient, "p-1"), String::new())];
        assert_eq!(pick_candidate(Phrase("patient"), LabelKind::Patient, "p-1", &derived).unwrap(), derived[0].0);
    }

    #[test]
    fn unknown_or_ambiguous_id_is_refused() {
        assert!(matches!(pick_practitioner("875a"), Err(Failure::AmbiguousId { matches, .. }) if matches.len() == 2));
        assert!(matches!(pick_practitioner("875"), Err(Failure::NotFound { .. })));
        assert!(matches!(pick_practitioner("moema-prof-9"), Err(Failure::NotFound { .. })));
        for text in ["", " ", "a b", "ação", "x\u{1b}", &"x".repeat(65)] {
            assert!(matches!(pick_practitioner(text), Err(Failure::BadId { .. })), "{text:?}");
        }
        let slip = "875ac127-ec8a-41b8-bb68-0c2161c6191";
        assert!(parse_id(Phrase("record"), LabelKind::Record, slip).is_err());
    }
}
