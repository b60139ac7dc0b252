//! Joins the nodes' reports into the one list of findings. `status` and `doctor` do so in the CLI, and `todo` on a node.

use crate::admin::v1::warning::Scope;
use crate::admin::v1::{CheckVerdict, Urgency, Warning};
use crate::refusal::received_text;
use plantao_text::Text;

impl Warning {
    /// Returns what is wrong.
    #[must_use]
    pub fn problem(&self) -> Text {
        received_text(self.what.as_ref(), &self.message)
    }

    /// Returns what to do.
    #[must_use]
    pub fn fix(&self) -> Text {
        received_text(self.remedy.as_ref(), &self.help)
    }

    /// Returns the name of the node that the sentence calls "this node". Other sentences name their subject themselves.
    #[must_use]
    pub fn node_name(&self) -> Option<&str> {
        Some(self.subject.as_str()).filter(|name| self.scope() == Scope::Unspecified && !name.is_empty())
    }

    /// Whether the clinic or one of its units cannot work as usual.
    #[must_use]
    pub fn stops_work(&self) -> bool {
        matches!(self.urgency(), Urgency::Stopped | Urgency::Unconfirmed)
    }

    /// Returns how `doctor` shows a finding that is neither a limit nor a passed check.
    #[must_use]
    pub fn verdict(&self) -> CheckVerdict {
        if !self.is_task && self.urgency() <= Urgency::Today { CheckVerdict::Bad } else { CheckVerdict::Attention }
    }

    /// Joins reports, each with the id and the name of its node. `source` is the leader, or else the best-informed node.
    /// Each finding appears once, from the node that knows best. Symptoms are still there.
    #[must_use]
    pub fn merge_reports<'a>(source: u64, reports: impl IntoIterator<Item = (u64, &'a str, Vec<Self>)>) -> Vec<Self> {
        let mut reported = Vec::new();
        for (node, name, findings) in reports {
            for mut one in findings {
                if one.id.is_empty() {
                    (one.id, one.node_id, one.subject) = (format!("{}-{node}", one.code), node, name.to_owned());
                }
                if node == source || one.scope() == Scope::Anyone || one.is_reported_by_subject(node) {
                    reported.push((node, one));
                }
            }
        }
        // A node's report about itself comes first, and then that of the source.
        reported.sort_by_key(|(node, one)| (!one.is_reported_by_subject(*node), *node != source));
        let mut kept: Vec<(u64, Self)> = Vec::new();
        for (node, one) in reported {
            if !kept.iter().any(|(other, known)| *other != node && known.replaces(&one, node)) {
                kept.push((node, one));
            }
        }
        kept.into_iter().map(|(_, one)| one).collect()
    }

    /// Drops each symptom whose cause is in the list, and sorts the rest with the most urgent first.
    #[must_use]
    pub fn without_symptoms(all: &[Self]) -> Vec<Self> {
        let is_explained = |at: usize, symptom: &Self| {
            // Of several symptoms of one unknown cause, the first one stays.
            let mut others = all.iter().enumerate().filter(|(other, one)| !one.is_symptom || *other < at);
            others.any(|(_, one)| one.explains_symptom(symptom))
        };
        let left = all.iter().enumerate().filter(|(at, one)| !one.is_symptom || !is_explained(*at, one));
        let mut left = Vec::from_iter(left.map(|(_, one)| one.clone()));
        left.sort_by_key(|one| if one.urgency() == Urgency::Unspecified { Urgency::Today } else { one.urgency() });
        left
    }

    fn explains_symptom(&self, symptom: &Self) -> bool {
        let is_about = self.subject == symptom.subject || (self.subject.is_empty() && self.stops_work());
        !self.is_task && self.claim == symptom.claim && is_about
    }

    fn is_reported_by_subject(&self, node: u64) -> bool {
        self.scope() == Scope::Unspecified && self.node_id == node
    }

    /// Whether `other`, from the report of `node`, is the same finding, or an indirect observation of it.
    fn replaces(&self, other: &Self, node: u64) -> bool {
        if other.scope() != Scope::Unspecified {
            return self.id == other.id;
        }
        let is_same_claim = !self.claim.is_empty() && self.claim == other.claim && !self.is_symptom;
        let is_indirect = !other.is_reported_by_subject(node) && self.is_reported_by_subject(other.node_id);
        self.node_id == other.node_id && (self.id == other.id || (is_indirect && is_same_claim))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(id: &str, scope: Scope, node_id: u64) -> Warning {
        let subject = if node_id == 0 { String::new() } else { node_id.to_string() };
        Warning { id: id.into(), scope: scope.into(), node_id, subject, claim: "saves".into(), ..Warning::default() }
    }

    fn symptom(id: &str, node_id: u64) -> Warning {
        Warning { is_symptom: true, ..finding(id, Scope::Unspecified, node_id) }
    }

    /// Node 1 is the source.
    fn merged_ids(reports: [Vec<Warning>; 3]) -> Vec<String> {
        let joined = Warning::merge_reports(1, (1..).zip(reports).map(|(node, findings)| (node, "", findings)));
        Warning::without_symptoms(&joined).into_iter().map(|one| one.id).collect()
    }

    #[test]
    fn a_fault_that_every_node_reports_is_listed_once() {
        let disk = || vec![finding("disk", Scope::Anyone, 3)];
        assert_eq!(merged_ids([disk(), disk(), disk()]), ["disk"]);
        assert_eq!(merged_ids([vec![], disk(), vec![]]), ["disk"]);
    }

    #[test]
    fn cut_off_node_is_trusted_only_about_itself() {
        let cut_off = vec![symptom("no-leader", 2), symptom("provisional", 2), finding("silent-1", Scope::Leader, 1)];
        assert_eq!(merged_ids([vec![], cut_off, vec![]]), ["no-leader"]);
    }

    #[test]
    fn nodes_own_report_replaces_the_leaders_report_about_it() {
        let heard = || vec![finding("sealed", Scope::Unspecified, 2), symptom("not-current", 3)];
        let own = vec![finding("missed-rotation", Scope::Unspecified, 2)];
        assert_eq!(merged_ids([heard(), own, vec![]]), ["missed-rotation", "not-current"]);
        assert_eq!(merged_ids([heard(), vec![], vec![finding("disk", Scope::Anyone, 3)]]), ["sealed", "disk"]);
    }

    #[test]
    fn a_lost_majority_explains_the_symptoms_of_all_nodes_and_comes_first() {
        let lost = Warning { urgency: Urgency::Unconfirmed.into(), ..finding("no-majority", Scope::Leader, 0) };
        let source = vec![symptom("no-leader", 1), finding("silent-3", Scope::Leader, 3), lost];
        assert_eq!(merged_ids([source, vec![symptom("no-leader", 2)], vec![]]), ["no-majority", "silent-3"]);
    }
}
