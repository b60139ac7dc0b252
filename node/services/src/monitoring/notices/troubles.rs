//! Finds the problems that deserve an e-mail. The leader reports the network, and each node reports itself.

use super::stalled::{DeliveryWatch, Waiting};
use super::{Notices, nodes_of};
use crate::monitoring::claims::{Judged, State};
use crate::monitoring::outages::earlier;
use crate::monitoring::pages::Reach;
use crate::monitoring::signs::Sign;
use crate::monitoring::warnings::{self, Warning};
use crate::monitoring::{links, mail_check, sources, todo, units};
use plantao_domain::{NodeId, rows};
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::consensus::{Link, MemberStatus, Status};
use plantao_text::Lang;
use plantao_text::cases::Case;
use plantao_text::claims::Claim;
use plantao_text::claims::causes::{self, Cause, Weight};
use plantao_text::notices::Trouble;
use plantao_text::warnings::{DOOR_UNREACHED, Kind, Mail};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// An operator starts a node some time after it has joined.
const FIRST_START_WITHIN: Duration = Duration::from_secs(3_600);

/// After a power cut, a large node on a slow disk verifies its rows for minutes.
const VERIFIES_WITHIN: Duration = Duration::from_secs(600);

/// This node's warnings, the muted ones too.
pub(crate) type Warnings = Arc<dyn Fn() -> Vec<Warning> + Send + Sync>;

pub(super) struct Found {
    pub(super) trouble: Trouble,
    /// How long it is known to have lasted.
    pub(super) lasting: Duration,
    /// The time in trouble that needs no e-mail.
    pub(super) patience: Duration,
}

pub(super) struct TroubleScan<'a> {
    notices: &'a Notices,
    status: Status,
    /// By topic.
    pub(super) troubles: BTreeMap<String, Found>,
    /// Beginnings of the topics that this node reports now.
    watched: Vec<String>,
    /// Topics that neither begin nor end an incident now.
    pub(super) muted: BTreeSet<String>,
}

impl<'a> TroubleScan<'a> {
    pub(super) fn of(notices: &'a Notices, delivery: &mut DeliveryWatch) -> Result<Self, Error> {
        let (requests, status) = (&notices.requests, notices.requests.consensus().status());
        let (own, name) = (format!("node-{}-", status.node), links::name(&status, status.node));
        let mut scan =
            Self { notices, status, troubles: BTreeMap::new(), watched: vec![own.clone()], muted: BTreeSet::new() };
        let policy = requests.lead_policy()?;
        if !policy.is_maintained(notices.now()) {
            scan.add_pages(&name);
            // Every node keeps count, so that a new leader does not begin at zero.
            scan.add_computers()?;
            if scan.status.leads() {
                scan.watched.extend(["network-", "silent-", "link-", "mail-"].map(str::to_owned));
                scan.add_duties()?;
            }
        }
        scan.add_warnings(&own, &name);
        match delivery.overdue_for(waiting(requests)?, Instant::now()) {
            Some(overdue) if overdue >= notices.after => {
                scan.add(own + "outbox", Trouble::outbox_stalled(&name)).lasting = overdue
            }
            Some(_) => scan.mute(own + "outbox"),
            None => {}
        }
        if let Some(node) = policy.maintained_node(notices.now()) {
            scan.mute_absence(node.0);
        }
        Ok(scan)
    }

    /// Mutes what follows from switching this node's server off: its silence, its links, its web app and its gateway.
    fn mute_absence(&mut self, node: u64) {
        let has_gateway = self.status.member(node).is_some_and(|member| !member.member.keyed);
        let follows = |topic: &String, _: &mut Found| match topic.split('-').next() {
            Some("silent" | "link" | "page") => nodes_of(topic).any(|named| named == node),
            Some("node") => has_gateway && topic.ends_with(&format!("-{}", DOOR_UNREACHED.code)),
            _ => false,
        };
        self.muted.extend(self.troubles.extract_if(.., follows).map(|(topic, _)| topic));
    }

    pub(super) fn covers(&self, topic: &str) -> bool {
        self.watched.iter().any(|start| topic.starts_with(start))
    }

    fn add(&mut self, topic: String, trouble: Trouble) -> &mut Found {
        self.troubles.entry(topic).or_insert(Found { trouble, lasting: Duration::ZERO, patience: self.notices.after })
    }

    fn mute(&mut self, topic: String) {
        self.muted.insert(topic);
    }

    fn add_pages(&mut self, name: &str) {
        let (topics, notices) = (format!("page-{}-", self.status.node), self.notices);
        for (address, reach) in notices.claims.reach() {
            let topic = format!("{topics}{:08x}", crc32fast::hash(address.as_bytes()));
            match reach {
                Reach::Confirmed(_) | Reach::Unchecked => {}
                Reach::Awaited => self.mute(topic),
                Reach::LostAddress(cause) => _ = self.add(topic, of_claim(Claim::Reached, name, &cause)),
                Reach::Late(lasting) | Reach::Silent(lasting) => {
                    let found = self.add(topic, Trouble::silent_page(name, &address));
                    (found.lasting, found.patience) = (lasting, notices.after.max(notices.pages.silence_max()));
                }
            }
        }
        self.watched.push(topics);
    }

    fn add_computers(&mut self) -> Result<(), Error> {
        let (claims, consensus) = (&self.notices.claims, self.notices.requests.consensus());
        let (judged, links) = (claims.of_computers()?, links::known(consensus, &self.status));
        let topology = links::topology(consensus, &self.status, &links);
        self.add_cut_links(&links, || Vec::from_iter(topology.hubs().iter().map(|hub| hub.node)));
        let can_report = judged.iter().any(|one| one.claim == Claim::Mail && one.state.cause().is_none());
        for one in &judged {
            let Some(cause) = one.state.cause().filter(|cause| cause.kind.weight != Weight::Limit) else { continue };
            let (silent, mail) = (format!("silent-{}", one.node), format!("mail-{}", one.node));
            match (one.claim, &one.state) {
                (Claim::Saves, _) if !self.is_reported_otherwise(one, &links)? => {
                    let is_unit = self.status.member(one.node).is_some_and(|member| member.member.keyed);
                    let trouble = if one.state.is_due_to(&[&causes::SILENT]) {
                        let spare = topology.clone().with_unfit(claims.unproved(&self.status)?).spare().unwrap_or(0);
                        (if is_unit { Trouble::silent_unit } else { Trouble::silent_off_site })(&one.subject, spare)
                    } else {
                        of_claim(one.claim, &one.subject, cause)
                    };
                    let found = self.add(silent, trouble);
                    found.lasting = one.lasting;
                    // The outages in the log have used the patience up.
                    if one.state.is_due_to(&[&causes::RESTARTS, &causes::FLAPS]) {
                        found.patience = Duration::ZERO;
                    }
                }
                (Claim::Mail, State::Fails(_)) if can_report => {
                    self.add(mail, of_claim(one.claim, &one.subject, cause)).patience = mail_check::PATIENCE;
                }
                (Claim::Mail, _) => self.mute(mail),
                // A unit is back only when its staff reach it too.
                _ => self.mute(silent),
            }
        }
        Ok(())
    }

    /// Whether the failure of a computer has another e-mail, or is part of its start.
    fn is_reported_otherwise(&self, saves: &Judged, links: &[Link]) -> Result<bool, Error> {
        let (notices, state) = (self.notices, &saves.state);
        // A replacement has the name of the lost computer, so the end of its wait would read as the return of that one.
        let joined_at = rows::node(notices.requests.view(), NodeId(saves.node))?.map(|row| row.joined_at);
        let has_stored = notices
            .requests
            .consensus()
            .reachability()
            .offers(saves.node, std::time::Instant::now())
            .is_some_and(|(signs, _)| signs & Sign::Stores as u32 != 0);
        let has_never_run =
            |one: &MemberStatus| !has_stored && !one.voter && one.matched.is_none_or(|index| index == 0);
        let is_new = joined_at > Some(earlier(notices.now(), FIRST_START_WITHIN))
            && self.status.member(saves.node).is_some_and(has_never_run);
        let is_stranded = links
            .iter()
            .any(|link| (link.from, link.to) == (self.status.node, saves.node) && link.cut && !link.reachable);
        let has_warning = state.is_due_to(&[&causes::BAD_DISK, &causes::DISKS_FULL, &causes::NO_KEY]);
        let is_of_network = state.is_due_to(&[&causes::NETWORK_FLAPS, &causes::NO_MAJORITY]);
        Ok(is_new
            || is_stranded
            || is_of_network
            || (state.is_due_to(&[&causes::STARTING]) && saves.lasting < VERIFIES_WITHIN)
            || (has_warning && notices.claims.has_explanations()))
    }

    fn add_cut_links(&mut self, links: &[Link], hubs: impl Fn() -> Vec<u64>) {
        for (link, _) in links::cut_pairs(links) {
            let (one, other, name) =
                (link.from.min(link.to), link.from.max(link.to), |node| links::name(&self.status, node));
            let is_lost = |own: &&Link| {
                own.from == self.status.node
                    && [one, other] == [own.from.min(own.to), own.from.max(own.to)]
                    && !own.reachable
            };
            let trouble = Trouble::cut_link(
                [&name(one), &name(other)],
                links.iter().find(is_lost).map(|own| name(own.to)).as_deref(),
                &Vec::from_iter(hubs().into_iter().map(name)),
            );
            // A node that returns reaches its peers one by one, so the age of this link's silence says nothing of the link.
            self.add(format!("link-{one}-{other}"), trouble);
        }
    }

    fn add_warnings(&mut self, own: &str, name: &str) {
        let accepted = todo::accepted_ids(&self.notices.requests);
        for warning in (self.notices.warnings)() {
            let (code, kind) = (warning.code, Kind::of_code(warning.code));
            let (topic, node) = match kind.is_of_network() {
                true => (format!("network-{code}-{:08x}", warnings::subject(&warning)), None),
                false => (format!("{own}{code}"), Some(name)),
            };
            if warnings::is_muted(&warning, self.status.node, &accepted) {
                self.mute(topic);
            } else if kind.mail == Mail::Sent && self.covers(&topic) {
                self.add(topic, Trouble::worded(node, code, &warnings::lines(Lang::PtBr, &warning)));
            }
        }
    }

    /// Work that waits for people.
    fn add_duties(&mut self) -> Result<(), Error> {
        let requests = &self.notices.requests;
        let topic = |kind: &str, name: &str| format!("network-{kind}-{:08x}", crc32fast::hash(name.as_bytes()));
        if !requests.unreviewed_emergencies()?.is_empty() {
            self.add("network-emergency".to_owned(), Trouble::emergency());
        }
        for (unit, _) in units::with_pending_items(requests.view())? {
            self.add(topic("pending", &unit), Trouble::pending_items(&unit));
        }
        for name in sources::late(requests)? {
            self.add(topic("source", &name), Trouble::late_source(&name));
        }
        for left in sources::left_out(requests)? {
            self.add(topic("left-out", &left.source), Trouble::incomplete_import(&left));
        }
        Ok(())
    }
}

fn of_claim(claim: Claim, name: &str, cause: &Case<Cause>) -> Trouble {
    Trouble::claim(claim, name, &causes::lines(Lang::PtBr, cause.kind.name, &cause.values))
}

fn waiting(requests: &Requests) -> Result<Waiting, Error> {
    let report = requests.outbox_report()?;
    let delivered = report.round.confirmed + report.round.held;
    Ok(Waiting { requests: report.requests, files: report.files, file_bytes: report.file_bytes, delivered })
}
