//! The former names of a unit, a professional, a room or a person. They are encrypted together with the current name.

use minicbor::{Decode, Encode};
use plantao_node_rules::ClusterTime;

/// With this many names of maximum length and the largest document, the content still fits into a log entry.
const FORMER_NAMES_MAX: usize = 8;

#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub struct FormerName {
    #[n(0)]
    pub name: String,
    #[n(1)]
    pub until: ClusterTime,
}

/// Oldest first. `None` before the first change, so that contents without former names keep their stored form.
pub(crate) type FormerNames = Option<Vec<FormerName>>;

/// Replaces `name`, and adds the old name to `former`. The first name is always kept, because an import may use it again.
pub(crate) fn rename_keeping_history(name: &mut String, former: &mut FormerNames, new_name: String, now: ClusterTime) {
    if *name == new_name {
        return;
    }
    let former = former.get_or_insert_default();
    former.push(FormerName { name: std::mem::replace(name, new_name), until: now });
    if former.len() > FORMER_NAMES_MAX {
        former.remove(1);
    }
}

/// Returns the former name that applied at `time`, or `None` if the current name did.
pub(crate) fn former_name_at(former: &FormerNames, time: ClusterTime) -> Option<&str> {
    former.iter().flatten().find(|one| time < one.until).map(|one| one.name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_history_keeps_the_first_name_and_the_most_recent_ones() {
        let at = ClusterTime::saturating_from_millis;
        let (mut name, mut former) = ("0".to_owned(), None);
        rename_keeping_history(&mut name, &mut former, "0".to_owned(), at(1));
        assert!(former.is_none());
        for nth in 1..=20 {
            rename_keeping_history(&mut name, &mut former, nth.to_string(), at(nth * 10));
        }
        assert_eq!((name.as_str(), former.as_ref().map(Vec::len)), ("20", Some(FORMER_NAMES_MAX)));
        assert_eq!([5, 195, 200].map(|time| former_name_at(&former, at(time))), [Some("0"), Some("19"), None]);
    }
}
