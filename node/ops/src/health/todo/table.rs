//! The table of all kinds of findings. `docs/reference/checks.md` is generated from it.

use super::{access, changes, collect, duties};
use crate::backup::copies;
use crate::computers::status;
use crate::health::claims;
use crate::health::findings::{cluster, node, records, server};
use crate::signals::finding::FindingKind;
use crate::signals::{import_sources, web_apps};
use crate::upgrade::level;
use crate::{gateway, lock};

/// Returns every kind.
pub fn all_finding_kinds() -> impl Iterator<Item = &'static FindingKind> {
    const KINDS_BY_MODULE: &[&[&FindingKind]] = &[
        claims::causes::KINDS,
        cluster::KINDS,
        node::KINDS,
        server::KINDS,
        level::KINDS,
        web_apps::KINDS,
        gateway::readiness::KINDS,
        lock::checks::KINDS,
        records::KINDS,
        copies::KINDS,
        status::KINDS,
        import_sources::KINDS,
        collect::KINDS,
        duties::KINDS,
        access::KINDS,
        changes::KINDS,
    ];
    KINDS_BY_MODULE.iter().copied().flatten().copied()
}

/// Returns the kind of this name. A kind of another version counts as a fault without special rules.
pub(super) fn kind_named(name: &str) -> &'static FindingKind {
    all_finding_kinds().find(|kind| kind.name == name).unwrap_or(&FindingKind::PLAIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::signals::finding::Severity;
    use plantao_messages::Lang;
    use plantao_text::Text;
    use std::collections::BTreeSet;

    #[test]
    fn each_finding_kind_has_a_unique_name_and_texts_in_both_languages() {
        assert_eq!(BTreeSet::from_iter(all_finding_kinds().map(|kind| kind.name)).len(), all_finding_kinds().count());
        for kind in all_finding_kinds() {
            let sample = |name: &&str| Text::Literal(if *name == "key" { "closed" } else { "7" }.to_owned());
            let [what, remedy] = kind.sentences(&Vec::from_iter(kind.values.iter().map(sample)));
            let needs_remedy = matches!(kind.severity, Severity::Fault(_) | Severity::Task(_) | Severity::Missing(_));
            for lang in [Lang::PtBr, Lang::En] {
                assert!(lang.translate(&what).is_some(), "{}", kind.name);
                assert!(lang.translate(&remedy).is_some_and(|it| !needs_remedy || !it.is_empty()), "{}", kind.name);
            }
        }
    }

    #[test]
    fn finding_kinds_that_share_a_code_share_a_severity() {
        for kind in all_finding_kinds().filter(|kind| kind.code != 0 && kind.name != "HUB_LOST") {
            let mut others = all_finding_kinds().filter(|other| other.code == kind.code && other.name != "HUB_LOST");
            assert!(others.all(|other| other.severity == kind.severity), "{}", kind.name);
        }
    }

    #[test]
    fn incident_topic_depends_on_names_but_not_on_counts() {
        let overdue = |copy, days| copies::COPY_LATE.with([&copy, &days]).topic();
        assert_eq!(overdue("usb1", 9), overdue("usb1", 10));
        assert_ne!(overdue("usb1", 9), overdue("usb2", 9));
    }

    #[test]
    fn expired_and_expiring_gateway_certificate_share_an_incident_topic() {
        use gateway::readiness::{DOOR_CERTIFICATE_ENDS, DOOR_CERTIFICATE_EXPIRED};
        assert_eq!(DOOR_CERTIFICATE_EXPIRED.finding().topic(), DOOR_CERTIFICATE_ENDS.with([&3]).topic());
    }

    #[test]
    fn a_risk_that_was_accepted_under_version_0_3_0_keeps_its_id() {
        for (finding, released) in [
            (status::QUOTA_NEARLY_USED.with([&"raio-x"]), "the backups of raio-x have used nine tenths of their quota"),
            (lock::checks::OPERATORS_LOCKED_IN.finding(), "every operator's access is on a locked computer"),
        ] {
            let checksum = crc32fast::hash(released.replace(' ', "").as_bytes()) >> 16;
            assert_eq!(finding.id(), format!("{}-{checksum:04x}", finding.kind.code));
        }
    }
}
