//! The web app's view of the cluster. The monitor keeps it up to date.

use crate::cluster::service_state::ServiceState;
use crate::common::time;
use axum::body::Bytes;
use plantao_client::Cluster;
use plantao_client::retry::RetryPolicy;
use plantao_net::config::NodePorts;
use plantao_proto::public::v1::{BackupDisk, BackupProgress, GetConditionResponse, OutboxCondition};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// Beyond this many change counters, the counters of hours are dropped, and every agenda reloads once.
const CHANGE_COUNTERS_MAX: usize = 4_096;

/// Builds the key of a unit's change counter for one hour. The keys of one unit sort by their hour.
fn hourly_counter_key(unit: &[u8], hour: i64) -> Vec<u8> {
    [unit, &(hour ^ i64::MIN).to_be_bytes()].concat()
}

#[derive(Clone)]
pub(crate) struct ClusterView {
    pub(crate) service_state: ServiceState,
    pub(crate) since_ms: i64,
    /// The time up to which the node's data is complete.
    pub(crate) data_ms: i64,
    pub(crate) name: String,
    pub(crate) contact: String,
    pub(crate) other_web_app: Option<OtherWebApp>,
    pub(crate) other_units: Vec<NodePorts>,
    /// The state of the backup disk at this unit's server, whichever node serves the pages.
    pub(crate) disk: BackupDisk,
    /// The progress of the backup to this unit's disk.
    pub(crate) progress: BackupProgress,
    /// The outbox of the node that serves the pages. `None` if that node never accepts provisional work.
    pub(crate) outbox: Option<OutboxCondition>,
    /// The current or last outage was caused by the cluster's disks, and not by this unit's internet link.
    pub(crate) writes_stall: bool,
    /// The disk of the node that answers the pages hangs or refuses writes.
    pub(crate) has_bad_disk: bool,
    /// No other server has confirmed the date since the node that serves the pages started.
    pub(crate) is_date_unchecked: bool,
    /// A manager's new invitation link will work after a wait, without another manager's confirmation.
    pub(crate) manager_waits: bool,
    /// The data came from a backup, and some people cannot sign in until a manager confirms them.
    pub(crate) staff_await_readmission: bool,
    /// The units whose work the node may lack.
    pub(crate) gaps: Vec<plantao_proto::public::v1::Gap>,
    pub(crate) node_id: u64,
    /// A client for all known nodes. This unit's node comes first.
    pub(crate) nodes: Cluster,
    /// A separate connection to this unit's node, so that no page waits behind the bytes of a backup.
    pub(crate) own_node: Cluster,
    /// The index in `nodes` of the node that serves the pages.
    pub(crate) serving_node: usize,
    /// Change counters. The key is a unit's id, the empty id for changes that concern all units, a single byte for the charts
    /// whose patient id ends in that byte, or a unit's id with an hour.
    pub(crate) changes: Arc<BTreeMap<Vec<u8>, u64>>,
}

/// Another unit's web app, as this server reaches it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct OtherWebApp {
    /// The URL, with its scheme and without a path.
    pub(crate) address: String,
    /// This unit counts as outside there, so only a person with an authenticator gets in.
    pub(crate) needs_code: bool,
}

impl ClusterView {
    /// Returns a client that accepts provisional writes. It never fails over from a node with such work, as no other has it.
    pub(crate) fn client(&self) -> Cluster {
        let nodes = self.nodes.for_nth_caller(self.serving_node).accepting_provisional();
        if self.serving_node != 0 || (self.service_state != ServiceState::Provisional && self.provisional_count() == 0)
        {
            return nodes;
        }
        let own = nodes.addresses().first().and_then(|address| nodes.with_only_endpoint(address));
        own.unwrap_or(nodes)
    }

    /// Whether all changes are possible, including those that cannot be provisional.
    pub(crate) fn works_fully(&self) -> bool {
        self.service_state == ServiceState::Works
    }

    /// Whether people without a session can get one.
    pub(crate) fn can_sign_in(&self) -> bool {
        self.works_fully() || self.outbox.as_ref().is_some_and(|outbox| outbox.signs_in || outbox.overdue)
    }

    /// Whether provisional work has ended, and only the sheet of the day is left.
    pub(crate) fn is_provisional_deadline_past(&self) -> bool {
        self.outbox.as_ref().is_some_and(|outbox| outbox.overdue)
    }

    pub(crate) fn is_extended(&self) -> bool {
        self.outbox.as_ref().is_some_and(|outbox| outbox.extended)
    }

    /// Returns the new deadline for provisional work that a manager could set.
    pub(crate) fn extended_deadline_ms(&self) -> Option<i64> {
        self.outbox.as_ref().map(|outbox| outbox.extension_until_ms).filter(|ms| *ms != 0 && self.serving_node == 0)
    }

    /// Why the node has no majority.
    pub(crate) fn outage_cause(&self) -> &str {
        match &self.outbox {
            _ if self.writes_stall => "A rede não está confirmando gravações",
            Some(outbox) if !outbox.cause.is_empty() => &outbox.cause,
            _ => "Sem contato com as outras unidades",
        }
    }

    /// How many changes exist only on the node.
    pub(crate) fn provisional_count(&self) -> u32 {
        self.outbox.as_ref().map_or(0, provisional_change_count)
    }

    /// Whether the cluster has decided on every provisional change.
    pub(crate) fn is_outbox_settled(&self) -> bool {
        self.works_fully() && self.provisional_count() == 0
    }

    pub(crate) fn outbox_of(&self, unit: &[u8]) -> Option<&OutboxCondition> {
        self.outbox.as_ref().filter(|outbox| outbox.unit_id == unit)
    }

    /// Returns the state for work in `unit`. A node accepts provisional work only for its own unit.
    pub(crate) fn service_state_in(&self, unit: &[u8]) -> ServiceState {
        match self.service_state {
            ServiceState::Provisional if self.outbox_of(unit).is_none() => ServiceState::CutOff,
            standing => standing,
        }
    }

    /// Returns the sentence that explains the current state, shown below the state's headline.
    pub(crate) fn explanation(&self) -> String {
        let step =
            match (self.service_state, self.outbox.as_ref().filter(|_| self.serving_node == 0 && !self.writes_stall)) {
                (ServiceState::Down, _) if self.has_bad_disk => {
                    return "O disco deste computador não está funcionando. Anote os atendimentos em papel.".to_owned();
                }
                (ServiceState::Works | ServiceState::DisksFull | ServiceState::Down, _) => {
                    return self.service_state.explanation().to_owned();
                }
                _ if self.is_provisional_deadline_past() => {
                    "O prazo do modo provisório terminou. Consulte a agenda de hoje e anote as mudanças em papel."
                }
                (ServiceState::CutOff, Some(outbox)) if outbox.cut_off_since_ms == 0 => {
                    "Se continuar assim, você poderá trabalhar em modo provisório em instantes."
                }
                (ServiceState::CutOff, Some(outbox)) if outbox.signs_in => {
                    "Este computador não consegue guardar mais alterações. Anote as mudanças em papel e avise a TI."
                }
                _ => self.service_state.explanation(),
            };
        format!("{}. {step}", self.outage_cause())
    }

    /// Returns the warning that the day shown as today may be an earlier one. Empty if another server has confirmed the date.
    pub(crate) fn wrong_date_warning(&self) -> &'static str {
        match (self.service_state == ServiceState::Works && !self.is_date_unchecked, time::is_clock_behind()) {
            (false, true) => {
                "O relógio deste computador está errado, e o dia mostrado como hoje pode já ter passado. Confira a data da agenda."
            }
            (true, true) => {
                "O relógio deste computador está errado. A página usa a hora das outras unidades. Avise a TI."
            }
            _ if self.is_date_unchecked && self.service_state != ServiceState::Down => {
                "Nenhum outro computador conferiu o relógio deste. Confira se a data da agenda é mesmo a de hoje."
            }
            _ => "",
        }
    }

    /// Returns a version that changes whenever the patient's chart may have. Ids with the same last byte share a counter.
    pub(crate) fn chart_version(&self, patient: &[u8]) -> String {
        let changes = patient.last().and_then(|last| self.changes.get([*last].as_slice())).unwrap_or(&0);
        format!("{}-{changes}-{}", self.since_ms, self.provisional_count())
    }

    pub(crate) fn update_change_counters(&mut self, answer: &GetConditionResponse) {
        let is_whole = |unit: &&Bytes| answer.changed_hours.iter().all(|some| some.unit_id != *unit);
        let units = answer.changed_unit_ids.iter().filter(is_whole).map(|unit| unit.to_vec());
        let hours = answer
            .changed_hours
            .iter()
            .flat_map(|some| some.hours.iter().map(|at| hourly_counter_key(&some.unit_id, *at)));
        for key in units.chain(hours).chain(answer.changed_charts.chunks(1).map(Vec::from)) {
            *Arc::make_mut(&mut self.changes).entry(key).or_default() += 1;
        }
        if self.changes.len() > CHANGE_COUNTERS_MAX {
            let all = self.changes.values().sum::<u64>() + 1;
            let changes = Arc::make_mut(&mut self.changes);
            changes.retain(|key, _| key.len() <= size_of::<plantao_client::Id>());
            changes.insert(Vec::new(), all);
        }
    }

    /// Like [`Self::version`], for an agenda of this time range. The version encodes the range, so a heartbeat need not send it.
    pub(crate) fn agenda_page_version(&self, unit: &[u8], days: &Range<i64>) -> String {
        let [from, to] =
            [days.start, days.end.max(days.start)].map(|ms| hourly_counter_key(unit, ms.div_euclid(3_600_000)));
        let changes: u64 = self.changes.range(from..to).map(|(_, count)| count).sum();
        format!("{}-{changes}_{}_{}", self.version(Some(unit)), days.start, days.end)
    }

    /// Returns the current version of the page whose last version was `seen`.
    pub(crate) fn current_page_version(&self, unit: Option<&[u8]>, seen: &str) -> String {
        match (unit, &Vec::from_iter(seen.split('_').skip(1).flat_map(str::parse))[..]) {
            (Some(unit), &[start, end]) => self.agenda_page_version(unit, &(start..end)),
            _ => self.version(unit),
        }
    }

    /// Returns a version that changes whenever all open pages of this unit are outdated, whichever days they show.
    pub(crate) fn version(&self, unit: Option<&[u8]>) -> String {
        let changes: u64 = unit.into_iter().flat_map(|unit| [unit, &[]]).filter_map(|id| self.changes.get(id)).sum();
        // A text such as "for 3 min" outdates a page each minute, but a working agenda shows no such text.
        let works = matches!(self.service_state, ServiceState::Works | ServiceState::Provisional);
        let minutes = if unit.is_some() && works { 0 } else { (time::now_ms() - self.since_ms) / 60_000 };
        let disk = if unit.is_some() {
            String::new()
        } else {
            format!("{}-{}-{}", i32::from(self.disk), self.progress.step, self.progress.percent)
        };
        let forecast =
            self.outbox.as_ref().filter(|_| self.provisional_count() > 0).map_or(0, |outbox| outbox.revision);
        format!("{}-{changes}-{minutes}-{disk}-{}-{forecast}", self.since_ms, self.provisional_count())
    }
}

pub(crate) const fn provisional_change_count(outbox: &OutboxCondition) -> u32 {
    outbox.requests.saturating_add(outbox.files)
}

/// When provisional work ends, as a time and as a sentence.
pub(crate) fn provisional_deadline(outbox: &OutboxCondition) -> (i64, String) {
    let moment = |ms| time::Zone::from_name(&outbox.time_zone).format_weekday_datetime(ms);
    match (outbox.full_ms, outbox.until_ms) {
        (0, 0) => (i64::MAX, "Não há prazo.".to_owned()),
        (0, until_ms) => (until_ms, format!("O modo provisório vale até {}.", moment(until_ms))),
        (full_ms, _) => (full_ms, format!("Neste ritmo, o espaço para isso acaba {}.", moment(full_ms))),
    }
}

/// Returns a client that makes one attempt at this unit's node, and never fails over to another node.
pub(crate) fn own_node(cluster_view: &ClusterView, time_max: Duration) -> Cluster {
    let once = RetryPolicy { read_deadline: Duration::ZERO, attempt_timeout: time_max, ..RetryPolicy::default() };
    let own = cluster_view.nodes.addresses().first().and_then(|address| cluster_view.nodes.with_only_endpoint(address));
    own.unwrap_or_else(|| cluster_view.own_node.clone()).with_policy(once)
}
