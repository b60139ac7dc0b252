//! The sentences of most commands, with their values. Those about one subject stand with it: [`crate::lead`],
//! [`crate::members`], [`crate::quorum`], [`crate::see`], [`crate::upgrade`].

use crate::certificates::CertificateSay;
use crate::lead::LeadSay;
use crate::members::MembersSay;
use crate::quorum::QuorumSay;
use crate::restore::RestoreSay;
use crate::see::See;
use crate::upgrade::UpgradeSay;
use crate::{Lang, Word};

/// The copies of images on one node.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub struct CopiesOfNode {
    pub node: String,
    pub medium: String,
    /// Chunks that are there, of those that should be.
    pub received: u64,
    pub expected: u64,
    /// Bytes that it still lacks, and how long they take, where that is known.
    pub missing_bytes: u64,
    pub missing_ms: Option<u64>,
    /// Since the oldest check of a copy.
    pub checked_ms: Option<u64>,
    /// Bad copies found since its start.
    pub bad: Option<u64>,
}

impl CopiesOfNode {
    /// What is missing: an amount, and a time.
    pub(crate) fn missing(&self) -> (String, Option<String>) {
        (amount(self.missing_bytes), self.missing_ms.map(span))
    }
}

/// Bytes in the largest decimal unit that leaves a whole number above nine, or kilobytes.
fn amount(bytes: u64) -> String {
    match bytes {
        0..10_000_000 => format!("{} kB", bytes.div_ceil(1_000)),
        10_000_000..10_000_000_000 => format!("{} MB", bytes / 1_000_000),
        _ => format!("{} GB", bytes / 1_000_000_000),
    }
}

/// A number with the mark that a language puts before its fraction.
pub fn decimal(lang: Lang, number: f64, digits: usize) -> String {
    let text = format!("{number:.digits$}");
    if lang == Lang::PtBr { text.replace('.', ",") } else { text }
}

/// `1,8 MiB`.
pub fn size(lang: Lang, bytes: u64) -> String {
    const UNITS: [(&str, u64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    match UNITS.into_iter().find(|(_, unit)| bytes >= *unit) {
        None => format!("{bytes} B"),
        Some((name, unit)) => format!("{} {name}", decimal(lang, bytes as f64 / unit as f64, 1)),
    }
}

/// A time in the largest unit that leaves more than one.
pub fn span(milliseconds: u64) -> String {
    let seconds = milliseconds.div_ceil(1_000);
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3_600),
        _ => format!("{} d", seconds / 86_400),
    }
}

pub(crate) fn worded(node: &str, code: u32, (what, remedy): &(String, String)) -> String {
    let code = if code == 0 { String::new() } else { format!(" (PLT-{code:04})") };
    format!("▲ {node}: {what}{code} → {remedy}")
}

/// What a proof of 3-2-1 counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ProvedKind {
    Images,
    State,
    Backups,
}

/// A sentence for people, with its values.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Say {
    NothingFound,
    See(See),
    Situation {
        word: Word,
        voters: usize,
        alive: usize,
        spare: Option<usize>,
    },
    NodeSilent {
        node: String,
        why: String,
    },
    NodeUnreached {
        node: String,
        why: String,
    },
    NodeBehind {
        node: String,
        entries: u64,
    },
    LinkCut(CutLink),
    NodeSealed {
        node: String,
    },
    Copies(CopiesOfNode),
    NoLeader,
    /// A warning or a claim, with what is wrong and the remedy in each language. A claim has the code 0.
    Worded {
        node: String,
        code: u32,
        portuguese: (String, String),
        english: (String, String),
    },
    ServerWarning {
        node: String,
        code: u32,
        message: String,
        help: String,
    },
    Plan {
        from: String,
        to: String,
        behind: Option<u64>,
    },
    Planned(LeadSay),
    AnyVoter,
    Ask {
        label: String,
    },
    TypeName {
        of: Named,
        name: String,
        label: String,
    },
    Before,
    After,
    DigestsEqual {
        nodes: usize,
        index: u64,
    },
    DigestsNotCompared {
        nodes: usize,
    },
    DigestMissing {
        node: String,
        why: String,
    },
    QuorumThere {
        answering: usize,
        voters: usize,
    },
    QuorumLost {
        answering: usize,
        voters: usize,
        latest: String,
    },
    TrailWhole {
        entries: u64,
    },
    TokenOnce,
    ContextAdded {
        name: String,
    },
    ContextUsed {
        name: String,
    },
    ContextRemoved {
        name: String,
    },
    NotDue {
        due: String,
    },
    Certificates(CertificateSay),
    RootMade {
        directory: String,
    },
    NothingChanged,
    ImportDone,
    ImportStopped {
        why: String,
    },
    Issue {
        place: String,
        code: Option<u32>,
        why: String,
        help: String,
    },
    Conflicts {
        submitted: u64,
        refused: u64,
        accepted: u64,
        otherwise: u64,
    },
    ReadBack {
        endpoint: String,
        records: u64,
    },
    Watching {
        from: u64,
    },
    MorePatients,
    ReportWritten {
        file: String,
        signed: bool,
    },
    ProofObjects {
        kind: ProvedKind,
        objects: u64,
        copies: u32,
        media: u32,
        off_site: u32,
        short: u64,
    },
    ProofFinding {
        kind: Finding,
        node: String,
        image: Option<String>,
        count: u64,
    },
    MoreFindings {
        count: u64,
    },
    SeeStatus,
    NotSet {
        setting: &'static str,
    },
    AddFlag {
        flag: String,
    },
    HowToCheck {
        request_id: String,
        not_after: String,
        over: bool,
    },
    HeldBy {
        holder: String,
        slot: Option<Slot>,
    },
    ImagesPut {
        images: u64,
        unchanged: u64,
        rate: u64,
    },
    ImagesReadBack {
        endpoint: String,
        images: u64,
    },
    NoImage {
        path: String,
    },
    OffSiteAwaited {
        waited_ms: u64,
        late: bool,
    },
    ImageWhole,
    ImageNotWhole,
    Lead(LeadSay),
    Members(MembersSay),
    Upgrade(UpgradeSay),
    Quorum(QuorumSay),
    Restore(RestoreSay),
    /// A majority answers and will have a leader in a moment.
    Electing,
}

/// When a booking is, as the reader writes times.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub struct Slot {
    pub day: String,
    pub from: String,
    pub to: String,
}

/// What has a name that is typed before it changes for good.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Named {
    Node,
    Network,
}

/// Two nodes that are up, and a link between them that is not.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CutLink {
    /// Who does not reach the other, and whether it leads.
    pub from: (String, bool),
    /// The other.
    pub to: (String, bool),
    /// Neither reaches the other.
    pub both: bool,
    /// Since when.
    pub since: String,
    /// Where the other listens for nodes.
    pub address: String,
}

impl CutLink {
    /// The pair, and the command that tries the link, with the node to run it on.
    pub(crate) fn told(&self, leader: &str) -> (String, String) {
        let named = |(name, leads): &(String, bool)| if *leads { format!("{name} ({leader})") } else { name.clone() };
        let arrow = if self.both { '⇄' } else { '→' };
        let pair = format!("{} {arrow} {}", named(&self.from), named(&self.to));
        (pair, format!("{}: {}", self.from.0, try_listener(&self.address)))
    }
}

/// The command that tries a listener from another computer. An address that is more than one goes into no command line:
/// somebody will paste it.
fn try_listener(address: &str) -> String {
    let plain = |host: &str| host.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':'));
    match address.rsplit_once(':').map(|(host, port)| (host.trim_matches(['[', ']']), port)) {
        Some((host, port)) if plain(host) && plain(port) => format!("nc -vz {host} {port}"),
        _ => "plantao status -o wide".to_owned(),
    }
}

/// What is wrong with a copy, in a proof of copies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Finding {
    Lost,
    Awaited,
    Refuted,
    Overdue,
    Silent,
    NoStore,
    State,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_for_people() {
        assert_eq!(size(Lang::En, 0), "0 B");
        assert_eq!(size(Lang::PtBr, 1_023), "1023 B");
        assert_eq!(size(Lang::PtBr, 1_936_540), "1,8 MiB");
        assert_eq!(size(Lang::En, 2 << 30), "2.0 GiB");
    }

    #[test]
    fn only_an_address_goes_into_a_command() {
        assert_eq!(try_listener("10.0.0.2:7402"), "nc -vz 10.0.0.2 7402");
        assert_eq!(try_listener("[fd00::2]:7402"), "nc -vz fd00::2 7402");
        for bad in ["", "10.0.0.2", "x;reboot:1", "$(reboot):1", "x:1 2"] {
            assert_eq!(try_listener(bad), "plantao status -o wide", "{bad}");
        }
    }
}
