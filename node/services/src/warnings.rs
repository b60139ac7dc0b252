//! What each warning means for people: how urgent it is, whom it concerns, and whether it is worth an e-mail. `status`, `todo`,
//! *Proteção* and the e-mails all judge by this table.

use plantao_proto::admin::v1::TodoItem;
use plantao_proto::admin::v1::Urgency::{self, Risk, Soon, Stopped, Today};
pub(crate) use plantao_proto::admin::v1::Warning;
use std::collections::BTreeSet;

/// The remedy of a warning that another one explains. Nobody is shown it, and no e-mail says that it has ended.
pub(crate) const EXPLAINED: &str = "";

/// Whom a warning concerns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// The node that gives it.
    Node,
    /// Its message names the subject.
    Network,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mail {
    Sent,
    /// The daily reading of the list names it.
    Reminded,
    /// The monthly report is enough, or `notices` has words of its own for it.
    NotSent,
}

#[derive(Clone, Copy)]
pub(crate) struct Kind {
    pub(crate) urgency: Urgency,
    pub(crate) scope: Scope,
    pub(crate) mail: Mail,
}

impl Kind {
    /// `docs/errors.md` explains the codes.
    pub(crate) const fn of(code: u32) -> Self {
        use {Mail::*, Scope::*};
        let (urgency, scope, mail) = match code {
            // Writes
            2105 => (Stopped, Network, Sent),
            2309 => (Stopped, Network, NotSent),
            2123 => (Stopped, Node, NotSent),
            // Members and links
            2306 | 2308 | 2313 | 2381 => (Today, Network, Sent),
            2305 | 2314 => (Today, Network, NotSent),
            2106 | 2304 => (Soon, Network, NotSent),
            2311 => (Soon, Network, Reminded),
            2101 | 2120 | 2303 | 2342 => (Today, Node, NotSent),
            // A node's keys, outbox, certificate, clock, archive, lock and images
            2001 | 2002 | 2124 | 2301 | 2312 | 2332 | 2384 | 3101..=3103 => (Today, Node, Sent),
            2122 | 2354 | 2383 => (Soon, Node, Sent),
            2307 => (Soon, Node, Reminded),
            2333 | 2380 => (Risk, Node, NotSent),
            // Backups, drills and restores
            2335 | 2336 | 2338 | 2339 | 2352 | 2361..=2363 => (Today, Network, Sent),
            2334 | 2337 | 2351 | 2360 => (Soon, Network, Sent),
            2364 => (Risk, Network, Sent),
            // The door
            2371..=2373 | 2377 => (Today, Node, Sent),
            2374..=2376 => (Today, Network, Sent),
            // Work for people
            2121 | 2341 => (Today, Network, NotSent),
            2347 | 2348 | 2350 => (Soon, Network, NotSent),
            2353 => (Soon, Network, Reminded),
            2382 => (Risk, Network, NotSent),
            // The rest, and the warnings of a later version
            _ => (Today, Node, Reminded),
        };
        Self { urgency, scope, mail }
    }
}

/// Its id in `plantao todo`. `node` gave the warning.
pub(crate) fn id(warning: &Warning, node: u64) -> String {
    match Kind::of(warning.code).scope {
        Scope::Node => format!("{}-{node}", warning.code),
        Scope::Network => format!("{}-{:04x}", warning.code, subject(&warning.message) >> 16),
    }
}

/// Whether it is explained by another warning, or is among the `accepted` risks.
pub(crate) fn is_muted(warning: &Warning, node: u64, accepted: &BTreeSet<String>) -> bool {
    warning.help == EXPLAINED || (Kind::of(warning.code).urgency == Risk && accepted.contains(&id(warning, node)))
}

/// Tells two full disks apart, but not the same forgotten disk on two days.
pub(crate) fn subject(message: &str) -> u32 {
    crc32fast::hash(message.split(' ').filter(|word| word.parse::<u64>().is_err()).collect::<String>().as_bytes())
}

/// A known risk waits for the monthly report, and a passing state needs no e-mail.
pub(crate) fn needs_reminder(item: &TodoItem) -> bool {
    let is_told = match item.code {
        0 => item.id.starts_with("silent-") || ["emergencies", "incomplete"].contains(&item.id.as_str()),
        code => Kind::of(code).mail != Mail::Reminded,
    };
    !is_told && item.accepted_until_ms == 0 && matches!(item.urgency(), Today | Soon)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_make_another_incident_and_counts_do_not() {
        let overdue = |copy, days| subject(&format!("the copy {copy} was last attached {days} days ago"));
        assert_eq!(overdue("usb1", 9), overdue("usb1", 10));
        assert_ne!(overdue("usb1", 9), overdue("usb2", 9));
    }

    #[test]
    fn an_acceptance_mutes_a_risk_of_one_node_and_never_a_fault() {
        let warning = |code| Warning { code, message: "wrong".into(), help: "mend it".into() };
        let accepted = BTreeSet::from([2380, 2001].map(|code| id(&warning(code), 1)));
        let muted = [(2380, 1), (2380, 2), (2001, 1)].map(|(code, node)| is_muted(&warning(code), node, &accepted));
        assert_eq!(muted, [true, false, false]);
    }
}
