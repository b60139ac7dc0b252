//! Turns what the nodes said, or their silence, into items. Pure.

use super::findings::{Answer, Heard, has_several_roots};
use super::list::List;
use crate::monitoring::warnings;
use plantao_proto::admin::v1::Urgency::{self, Risk, Soon, Stopped, Today, Unconfirmed};
use plantao_proto::admin::v1::{Check, CheckVerdict, Warning};
use plantao_proto::public::v1::{Claim, claim::Weight};
use plantao_text::claims::causes;
use plantao_text::todo::check_id;
use plantao_text::warnings::{self as table, HUB_LOST, Kind, MEMBER_SILENT, NO_LEADER, SEALED, WRITES_STALL};
use plantao_text::{Lang, doctor, say};

/// What the node that collects knows by itself.
pub(super) struct Network {
    pub(super) asker: String,
    pub(super) has_majority: bool,
    /// It is a unit, and its staff can save nothing without a majority.
    pub(super) refuses_provisional_work: bool,
    pub(super) is_paused: bool,
    pub(super) level: u32,
}

impl Network {
    const fn urgency_without_majority(&self) -> Urgency {
        if self.refuses_provisional_work { Stopped } else { Unconfirmed }
    }
}

pub(super) fn add(list: &mut List, network: &Network, heard: &[Heard]) {
    add_stoppage(list, network, heard);
    heard.iter().for_each(|one| add_member(list, network, one));
    let lang = list.lang;
    // Only a leader warns about backups, drills and keys.
    if network.has_majority && heard.iter().all(|one| one.found().is_some_and(|found| !found.leads)) {
        list.add("incomplete", Today, &say!(lang, "todo-unheard", name = network.asker));
    }
    let voters = heard.iter().filter(|one| one.is_voter).count();
    if let (2 | 4, Some(learner)) = (voters, heard.iter().find(|one| !one.is_voter && one.has_answered())) {
        list.add("even-voters", Soon, &say!(lang, "change-even-voters", count = voters, name = learner.name))
            .may_accept = true;
    }
    if voters < 3 {
        list.add("voters", Today, &say!(lang, "todo-few-voters")).may_accept = true;
    }
    if heard.iter().all(|one| one.found().is_some_and(|found| found.format_level_max > network.level)) {
        list.add("upgrade", Soon, &say!(lang, "todo-unfinished-upgrade"));
    }
}

fn add_stoppage(list: &mut List, network: &Network, heard: &[Heard]) {
    let (lang, is_explained) = (list.lang, heard.iter().any(|one| one.warns(&HUB_LOST) || one.warns(&WRITES_STALL)));
    let urgency = if network.has_majority { Today } else { network.urgency_without_majority() };
    if network.is_paused {
        list.add("paused", urgency, &say!(lang, "todo-paused"));
    } else if !network.has_majority && !is_explained {
        list.add("no-majority", urgency, &say!(lang, "todo-no-majority", node = network.asker));
    }
    let may_open = |one: &Heard| one.is_unit && !matches!(one.answer, Answer::Silent) && !one.warns(&SEALED);
    if network.has_majority && !heard.iter().any(may_open) {
        list.add("no-unit", Stopped, &say!(lang, "todo-no-unit"));
    }
}

fn add_member(list: &mut List, network: &Network, member: &Heard) {
    let (lang, name) = (list.lang, &member.name);
    if matches!(member.answer, Answer::Silent) {
        let text = if network.has_majority {
            say!(lang, "todo-silent", name)
        } else {
            say!(lang, "todo-silent-without-majority", name)
        };
        list.add(format!("silent-{}", member.node), Today, &text);
    } else if matches!(member.answer, Answer::Awaited) {
        list.add("incomplete", Today, &say!(lang, "todo-awaited", name));
    } else if member.found().is_none_or(|found| found.unchecked) {
        list.add("incomplete", Today, &say!(lang, "todo-unheard", name));
    }
    let Some(found) = member.found() else { return };
    found.warnings.iter().for_each(|warning| add_warning(list, network, member, warning));
    for (check, urgency) in found.checks.iter().filter_map(|check| Some((check, urgency_of(check)?))) {
        let translated = doctor::of_node(&check.id, &check.case, &check.values).filter(|_| lang == Lang::PtBr);
        let (what, remedy) = translated.unwrap_or_else(|| (check.seen.clone(), &check.help));
        let item = list.add_parts(check_id(&check.id, &check.case), urgency, &what, remedy);
        // Every node finds the same hub.
        item.nodes.extend((check.id != "D12").then(|| name.clone()));
    }
    if found.checks.iter().any(has_several_roots) {
        // A clinic with an authority of its own may trust two for good.
        list.add("roots", Soon, &say!(lang, "todo-two-roots")).may_accept = true;
    }
    if found.outdated {
        list.add("restart", Soon, &say!(lang, "todo-outdated")).nodes.push(name.clone());
    }
}

fn add_warning(list: &mut List, network: &Network, member: &Heard, warning: &Warning) {
    let (code, kind, id) = (warning.code, Kind::of_code(warning.code), warnings::id(warning, member.node));
    let is_told = code == MEMBER_SILENT.code || (code == NO_LEADER.code && !network.has_majority);
    if is_told || warnings::is_explained(warning) || (kind.is_of_network() && list.has(&id)) {
        return;
    }
    let urgency = match kind.urgency {
        _ if code == HUB_LOST.code && !network.has_majority => network.urgency_without_majority(),
        table::Urgency::Stopped => Stopped,
        table::Urgency::Today => Today,
        table::Urgency::Soon => Soon,
        table::Urgency::Risk => Risk,
    };
    let (what, remedy) = warnings::lines(list.lang, warning);
    let item = list.add_parts(id, urgency, &what, &remedy);
    item.code = code;
    item.nodes.extend((!kind.is_of_network()).then(|| member.name.clone()));
}

/// The claims that do not hold, and that no other item explains.
pub(super) fn add_claims(list: &mut List, claims: &[Claim], heard: &[Heard]) {
    let warnings = || heard.iter().filter_map(|one| Some((&one.name, &one.found()?.warnings)));
    for claim in claims.iter().filter(|claim| matches!(claim.weight(), Weight::Alarm | Weight::Task)) {
        let explains = |giver: &str, warning: &Warning| {
            Kind::named(&warning.case)
                .is_some_and(|kind| kind.explains(giver, &warning.values, &claim.kind, &claim.subject))
        };
        let is_unheard =
            heard.iter().any(|one| one.node == claim.node_id && matches!(one.answer, Answer::Silent | Answer::Awaited));
        if is_unheard || warnings().any(|(giver, all)| all.iter().any(|warning| explains(giver, warning))) {
            continue;
        }
        let (what, remedy) = causes::lines(list.lang, &claim.cause, &claim.values);
        let urgency = if claim.weight() == Weight::Alarm { Today } else { Soon };
        list.add_parts(format!("claim-{}", claim.kind), urgency, &what, &remedy).nodes.push(claim.subject.clone());
    }
}

/// `None` for a finding that a warning or a silence already tells.
fn urgency_of(check: &Check) -> Option<Urgency> {
    Some(match (check.id.as_str(), check.case.as_str()) {
        ("D07" | "D09" | "D11" | "D13" | "D14" | "D17" | "D24" | "D26", _)
        | ("D01", "reset" | "ahead")
        | ("D08", "ok")
        | ("D12", "edge" | "lost")
        | ("D18", "bad" | "no-source")
        | ("D19", "waits")
        | ("D27", "unreadable" | "stopped" | "mirror") => return None,
        _ if check.verdict() == CheckVerdict::Bad => Today,
        ("D15", "closed" | "missing") => Today,
        ("D05" | "D06" | "D10" | "D12" | "D15" | "D16" | "D22" | "D23" | "D25" | "D27", _) => Risk,
        _ => Soon,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::peer::v1::GetFindingsResponse;

    fn network(has_majority: bool) -> Network {
        Network { asker: "1".into(), has_majority, refuses_provisional_work: false, is_paused: false, level: 6 }
    }

    /// Two units and the off-site node, which leads. Each has these warnings, or is silent.
    fn listed(network: &Network, codes: [Option<&[u32]>; 3]) -> Vec<(String, Urgency)> {
        let warning = |code: &u32| Warning { code: *code, help: "mend it".into(), ..Default::default() };
        let heard = (1..).zip(codes).map(|(node, codes)| {
            let found = |warnings| GetFindingsResponse { warnings, leads: node == 3, ..Default::default() };
            let answer =
                codes.map_or(Answer::Silent, |codes| Answer::Given(found(codes.iter().map(warning).collect())));
            Heard { node, name: node.to_string(), is_unit: node < 3, is_voter: true, answer }
        });
        let mut list = List::new(Lang::En);
        add(&mut list, network, &Vec::from_iter(heard));
        list.sorted().into_iter().map(|item| (item.id.clone(), item.urgency())).collect()
    }

    #[test]
    fn one_sealed_unit_stops_the_work_only_when_the_other_is_gone() {
        assert_eq!(listed(&network(true), [Some(&[]), Some(&[SEALED.code]), Some(&[])]), [("2001-2".into(), Today)]);
        assert_eq!(listed(&network(true), [None, Some(&[SEALED.code]), Some(&[2353])])[0], ("no-unit".into(), Stopped));
    }

    #[test]
    fn a_lost_hub_replaces_the_advice_for_a_lost_majority() {
        let urgent = |codes: &[u32]| {
            Vec::from_iter(listed(&network(false), [Some(codes), None, None]).into_iter().filter(|it| it.1 < Today))
        };
        assert_eq!(urgent(&[NO_LEADER.code]), [("no-majority".into(), Unconfirmed)]);
        assert_eq!(urgent(&[NO_LEADER.code, HUB_LOST.code]), [("2314-0000".into(), Unconfirmed)]);
    }

    #[test]
    fn work_has_stopped_in_a_cut_off_unit_that_takes_no_provisional_work() {
        let network = Network { refuses_provisional_work: true, ..network(false) };
        assert_eq!(listed(&network, [Some(&[NO_LEADER.code]), None, None])[0], ("no-majority".into(), Stopped));
    }

    #[test]
    fn what_every_node_says_of_one_disk_is_one_item() {
        assert_eq!(listed(&network(true), [Some(&[2306]); 3]).len(), 1);
    }
}
