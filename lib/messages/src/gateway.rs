//! Texts about the gateway, and whether a unit's staff could keep working without their server.

use crate::{Lang, say};

/// The case in which nothing is known to be missing, and nothing shows that the staff could keep working.
pub const UNPROVED: &str = "unproved";

/// Returns the missing prerequisite and its remedy. A case of a later version is shown as it came.
#[must_use]
pub fn problem_and_remedy(lang: Lang, case: &str) -> (String, String) {
    (say!(lang, "finding-staff-lack", key = case), say!(lang, "finding-staff-lack.fix", key = case))
}

/// Returns one line about all units that lack the same prerequisite. An empty case says that they are ready.
#[must_use]
pub fn readiness_line(lang: Lang, units: &str, case: &str) -> String {
    match (case, problem_and_remedy(lang, case)) {
        ("", _) => say!(lang, "gateway-ready", units),
        ("no-page" | UNPROVED, (what, fix)) => format!("{units}: {what} → {fix}"),
        (_, (what, fix)) => say!(lang, "gateway-not-ready", units, what, fix),
    }
}
