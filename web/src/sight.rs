//! What pages know of the network. The monitor keeps it up to date.

use crate::standing::Standing;
use crate::when;
use plantao_client::Cluster;
use plantao_client::config::Ports;
use plantao_proto::public::v1::{BackupDisk, OutboxCondition};
use std::collections::BTreeMap;

#[derive(Clone)]
pub(crate) struct Sight {
    pub(crate) standing: Standing,
    pub(crate) since_ms: i64,
    /// Up to when the node's data is complete.
    pub(crate) data_ms: i64,
    pub(crate) name: String,
    pub(crate) contact: String,
    pub(crate) other_page: Option<OtherPage>,
    pub(crate) other_units: Vec<Ports>,
    /// At the computer of this unit, whichever node answers the pages.
    pub(crate) disk: BackupDisk,
    /// Of the node that answers the pages. `None` if it never takes provisional work.
    pub(crate) outbox: Option<OutboxCondition>,
    /// The current or last outage is one of the network's disks, not of this unit's line.
    pub(crate) writes_stall: bool,
    /// The disk of the node that answers the pages hangs or refuses writes.
    pub(crate) has_bad_disk: bool,
    /// No other computer has confirmed the date since that node started.
    pub(crate) is_date_unchecked: bool,
    /// A manager's new link will work after a wait.
    pub(crate) manager_waits: bool,
    pub(crate) node_id: u64,
    /// The own node comes first.
    pub(crate) nodes: Cluster,
    /// A connection of its own for backups, so that no page waits behind their bytes.
    pub(crate) own_node: Cluster,
    /// The place in `nodes` of the one that answers the pages.
    pub(crate) best: usize,
    /// Counts changes for each unit; the empty id counts those that concern all. A single byte counts those of some charts.
    pub(crate) changes: BTreeMap<Vec<u8>, u64>,
}

/// The page of another unit, as this computer reaches it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct OtherPage {
    /// With its scheme, and without a path.
    pub(crate) address: String,
    /// This unit counts as outside there, so only a person with an authenticator gets in.
    pub(crate) needs_code: bool,
}

impl Sight {
    /// Its calls accept provisional work. They do not fail over from a node with such work, because no other node knows it.
    pub(crate) fn cluster(&self) -> Cluster {
        let nodes = self.nodes.spread(self.best).accepting_provisional();
        if self.best != 0 || (self.standing != Standing::Provisional && self.waiting() == 0) {
            return nodes;
        }
        let own = nodes.addresses().first().and_then(|address| nodes.only(address));
        own.unwrap_or(nodes)
    }

    /// Whether the changes that need the network can be made too.
    pub(crate) fn works_fully(&self) -> bool {
        self.standing == Standing::Works
    }

    /// Whether people without a session can get one.
    pub(crate) fn signs_in(&self) -> bool {
        self.works_fully() || self.outbox.as_ref().is_some_and(|outbox| outbox.signs_in || outbox.overdue)
    }

    /// Whether provisional work has ended, and only the sheet of the day is left.
    pub(crate) fn is_overdue(&self) -> bool {
        self.outbox.as_ref().is_some_and(|outbox| outbox.overdue)
    }

    pub(crate) fn is_extended(&self) -> bool {
        self.outbox.as_ref().is_some_and(|outbox| outbox.extended)
    }

    /// The deadline that a manager could set now.
    pub(crate) fn extension(&self) -> Option<i64> {
        self.outbox.as_ref().map(|outbox| outbox.extension_until_ms).filter(|ms| *ms != 0 && self.best == 0)
    }

    /// Why the node has no majority.
    pub(crate) fn cause(&self) -> &str {
        match &self.outbox {
            _ if self.writes_stall => "A rede não está confirmando gravações",
            Some(outbox) if !outbox.cause.is_empty() => &outbox.cause,
            _ => "Sem contato com as outras unidades",
        }
    }

    /// How many changes exist only on the node.
    pub(crate) fn waiting(&self) -> u32 {
        self.outbox.as_ref().map_or(0, waiting_in)
    }

    /// Whether the network has decided about all that was saved provisionally.
    pub(crate) fn is_settled(&self) -> bool {
        self.works_fully() && self.waiting() == 0
    }

    pub(crate) fn outbox_of(&self, unit: &[u8]) -> Option<&OutboxCondition> {
        self.outbox.as_ref().filter(|outbox| outbox.unit_id == unit)
    }

    /// A node takes provisional work only of its own unit.
    pub(crate) fn standing_in(&self, unit: &[u8]) -> Standing {
        match self.standing {
            Standing::Provisional if self.outbox_of(unit).is_none() => Standing::CutOff,
            standing => standing,
        }
    }

    /// The sentence below the standing's word.
    pub(crate) fn meaning(&self) -> String {
        let step = match (self.standing, self.outbox.as_ref().filter(|_| self.best == 0 && !self.writes_stall)) {
            (Standing::Down, _) if self.has_bad_disk => {
                return "O disco deste computador não está funcionando. Anote os atendimentos em papel.".to_owned();
            }
            (Standing::Works | Standing::DisksFull | Standing::Down, _) => return self.standing.meaning().to_owned(),
            _ if self.is_overdue() => {
                "O prazo do modo provisório terminou. Consulte a agenda de hoje e anote as mudanças em papel."
            }
            (Standing::CutOff, Some(outbox)) if outbox.cut_off_since_ms == 0 => {
                "Se continuar assim, você poderá trabalhar em modo provisório em instantes."
            }
            (Standing::CutOff, Some(outbox)) if outbox.signs_in => {
                "Este computador não consegue guardar mais alterações. Anote as mudanças em papel e avise a TI."
            }
            _ => self.standing.meaning(),
        };
        format!("{}. {step}", self.cause())
    }

    /// The warning that the day shown as today may be an earlier one. Empty if another computer has confirmed the date.
    pub(crate) fn date_warning(&self) -> &'static str {
        match (self.standing == Standing::Works && !self.is_date_unchecked, when::is_clock_behind()) {
            (false, true) => {
                "O relógio deste computador está errado, e o dia mostrado como hoje pode já ter passado. Confira a data da agenda."
            }
            (true, true) => {
                "O relógio deste computador está errado. A página usa a hora das outras unidades. Avise a TI."
            }
            _ if self.is_date_unchecked && self.standing != Standing::Down => {
                "Nenhum outro computador conferiu o relógio deste. Confira se a data da agenda é mesmo a de hoje."
            }
            _ => "",
        }
    }

    /// Differs whenever this patient's chart may have changed. Ids with the same last byte share a count.
    pub(crate) fn chart_version(&self, patient: &[u8]) -> String {
        let changes = patient.last().and_then(|last| self.changes.get([*last].as_slice())).unwrap_or(&0);
        format!("{}-{changes}-{}", self.since_ms, self.waiting())
    }

    /// Differs whenever an open page of this unit is outdated.
    pub(crate) fn version(&self, unit: Option<&[u8]>) -> String {
        let changes: u64 = unit.into_iter().flat_map(|unit| [unit, &[]]).filter_map(|id| self.changes.get(id)).sum();
        // "For 3 min" ages too, but an agenda that works shows no such words.
        let works = matches!(self.standing, Standing::Works | Standing::Provisional);
        let minutes = if unit.is_some() && works { 0 } else { (when::now_ms() - self.since_ms) / 60_000 };
        let disk = if unit.is_some() { 0 } else { i32::from(self.disk) };
        let forecast = self.outbox.as_ref().filter(|_| self.waiting() > 0).map_or(0, |outbox| outbox.revision);
        format!("{}-{changes}-{minutes}-{disk}-{}-{forecast}", self.since_ms, self.waiting())
    }
}

pub(crate) const fn waiting_in(outbox: &OutboxCondition) -> u32 {
    outbox.requests.saturating_add(outbox.files)
}

/// When provisional work ends, as a time and as a sentence.
pub(crate) fn deadline_of(outbox: &OutboxCondition) -> (i64, String) {
    let moment = |ms| when::Zone::named(&outbox.time_zone).weekday_moment(ms);
    match (outbox.full_ms, outbox.until_ms) {
        (0, 0) => (i64::MAX, "Não há prazo.".to_owned()),
        (0, until_ms) => (until_ms, format!("O modo provisório vale até {}.", moment(until_ms))),
        (full_ms, _) => (full_ms, format!("Neste ritmo, o espaço para isso acaba {}.", moment(full_ms))),
    }
}
