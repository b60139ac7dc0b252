//! Warnings as they travel. `plantao_text::warnings` declares them.

pub(crate) use plantao_proto::admin::v1::Warning;
use plantao_text::Lang;
use plantao_text::cases::Case;
use plantao_text::warnings::{self as table, Kind, Urgency};
use std::collections::BTreeSet;

/// A node's warnings, while it collects them.
#[derive(Default)]
pub(crate) struct Raised(pub(crate) Vec<Warning>);

impl Raised {
    pub(crate) fn add(&mut self, Case { kind, values }: Case<Kind>) {
        let (message, help) = kind.lines(Lang::En, &values).unwrap_or_default();
        self.0.push(Warning { code: kind.code, message, help, case: kind.name.to_owned(), values });
    }

    /// The first one explains the others, which travel without a remedy. Nobody is shown those, and no e-mail calls them ended.
    pub(crate) fn add_chain(&mut self, chain: impl IntoIterator<Item = Option<Case<Kind>>>) {
        let mut chain = chain.into_iter().flatten();
        chain.next().into_iter().for_each(|cause| self.add(cause));
        chain.for_each(|effect| self.add_explained(effect));
    }

    pub(crate) fn add_explained(&mut self, case: Case<Kind>) {
        self.add(case);
        self.0.last_mut().into_iter().for_each(|added| added.help.clear());
    }
}

pub(crate) fn is_explained(warning: &Warning) -> bool {
    warning.help.is_empty()
}

/// What is wrong, and the remedy.
pub(crate) fn lines(lang: Lang, warning: &Warning) -> (String, String) {
    table::lines(lang, warning.code, (&warning.case, &warning.values), [&warning.message, &warning.help])
}

/// Its id in `plantao todo`. `node` gave the warning.
pub(crate) fn id(warning: &Warning, node: u64) -> String {
    match Kind::of_code(warning.code).is_of_network() {
        true => format!("{}-{:04x}", warning.code, subject(warning) >> 16),
        false => format!("{}-{node}", warning.code),
    }
}

/// Whether it is explained by another warning, or is among the `accepted` risks.
pub(crate) fn is_muted(warning: &Warning, node: u64, accepted: &BTreeSet<String>) -> bool {
    is_explained(warning)
        || (Kind::of_code(warning.code).urgency == Urgency::Risk && accepted.contains(&id(warning, node)))
}

pub(crate) fn subject(warning: &Warning) -> u32 {
    let declared = Kind::named(&warning.case).and_then(|kind| kind.subject(&warning.values));
    crc32fast::hash(declared.unwrap_or_else(|| table::without_counts(&warning.message)).as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn raised(case: Case<Kind>) -> Warning {
        let mut all = Raised::default();
        all.add(case);
        all.0.remove(0)
    }

    #[test]
    fn names_make_another_incident_and_counts_do_not() {
        let overdue = |copy, days| subject(&raised(table::COPY_LATE.with([&copy, &days])));
        assert_eq!(overdue("usb1", 9), overdue("usb1", 10));
        assert_ne!(overdue("usb1", 9), overdue("usb2", 9));
    }

    #[test]
    fn a_risk_that_was_accepted_under_version_0_3_0_stays_accepted_in_other_words() {
        for (case, released) in [
            (table::QUOTA_NEARLY_USED.with([&"raio-x"]), "the backups of raio-x have used nine tenths of their quota"),
            (table::OPERATORS_LOCKED_IN.with([]), "every operator's access is on a locked computer"),
        ] {
            let stored =
                format!("{}-{:04x}", case.kind.code, crc32fast::hash(released.replace(' ', "").as_bytes()) >> 16);
            assert!(is_muted(&Warning { message: "other words".into(), ..raised(case) }, 1, &[stored].into()));
        }
    }

    #[test]
    fn an_acceptance_mutes_a_risk_of_one_node_and_never_a_fault() {
        let [risk, fault] = [table::NO_KEEPER, table::SEALED].map(|row| raised(row.with([])));
        let accepted = BTreeSet::from([id(&risk, 1), id(&fault, 1)]);
        let muted = [(&risk, 1), (&risk, 2), (&fault, 1)].map(|(warning, node)| is_muted(warning, node, &accepted));
        assert_eq!(muted, [true, false, false]);
    }
}
