//! Sends notices while there is no majority, or none that can store entries, when no row can record what was sent.
//!
//! One of the nodes that reach each other sends: the off-site node, or else the one with the lowest number. A unit that
//! is cut off cannot tell whether a leader already reports it, so it leaves the first 15 minutes to the off-site node.
//! A unit that has lost its relay does not wait, because without that relay there is probably no leader at all.
//! Nor does a unit wait for an off-site node that is known to be down or is under maintenance.

use super::Notices;
use super::mail_sender::MailSender;
use crate::health::claims::causes::CANNOT_RUN;
use crate::health::claims::recent_outages::RecentOutages;
use crate::signals::links;
use plantao_client::election::ELECTION_TIME_MAX;
use plantao_messages::notices::ProblemNotice;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_raft::consensus::MemberStatus;
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::notices::{Notice, NoticeIncident, QueueNotice};
use plantao_node_rules::{codec, rows};
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::path::Path;
use std::time::Duration;
use tokio::time::Instant;

const UNIT_DELAY: Duration = Duration::from_secs(15 * 60);
const FILE_BYTES_MAX: u64 = 64 << 10;

pub(super) struct MinorityNotifier {
    /// An incident that the rows lack, with its message until that is sent.
    unlogged: Option<(NoticeIncident, Option<Notice>)>,
    sender: MailSender,
}

impl MinorityNotifier {
    pub(super) fn load(file: &Path) -> Self {
        let saved = read_bounded(file, FILE_BYTES_MAX).ok().and_then(|bytes| codec::decode_row(&bytes).ok());
        Self { unlogged: saved.flatten(), sender: MailSender::default() }
    }

    pub(super) async fn run_once(&mut self, notices: &Notices) -> Result<(), Error> {
        let before = self.unlogged.clone();
        let result = self.update_cut_off_incident(notices).await;
        if self.unlogged != before {
            let file = notices.file.clone();
            let bytes = codec::encode_row(&self.unlogged);
            // Other tasks report a failing disk, and the incident stays in memory.
            let _ = plantao_node_base::work::blocking(move || write_durably(&file, &bytes)).await;
        }
        result
    }

    async fn update_cut_off_incident(&mut self, notices: &Notices) -> Result<(), Error> {
        let view = &**notices.requests.state();
        let condition = notices.outages.availability();
        let topic = format!("alone-{}", notices.requests.node());
        let logged = rows::incident(view, &topic)?;
        self.unlogged.take_if(|(incident, _)| {
            incident.topic != topic || logged.as_ref().is_some_and(|row| row.since >= incident.since)
        });
        self.record_recipients(notices).await?;
        let recent = RecentOutages::read(view, notices.now(), notices.after)?;
        if condition.is_confirmed {
            // The leader would send a second copy of a message that is under way.
            if self.sender.is_busy() {
                return Ok(());
            }
            let ended = || {
                let calm = Some(condition.lasting)
                    .filter(|calm| *calm >= notices.after.max(recent.flapping_interval() * 2))?;
                notices.next_incident(&topic, logged.as_ref(), None, subtract_duration(notices.now(), calm))
            };
            let next = self.unlogged.clone().or_else(|| ended().map(|(incident, notice)| (incident, Some(notice))));
            if let Some((incident, notice)) = next {
                notices.queue(QueueNotice { seen: logged, incident, notice }).await?;
            }
            return Ok(());
        }
        // A majority that comes and goes has used some of the patience up.
        let patience =
            notices.after.saturating_sub(recent.earlier_stoppage_time()).max(ELECTION_TIME_MAX.min(notices.after));
        // The time of the last confirmation survives a restart, and with it the Message-ID.
        if let Some(since) = condition.confirmed_at.filter(|_| self.unlogged.is_none() && condition.lasting >= patience)
            && let Some(trouble) = problem_to_report(notices, condition.lasting)?
        {
            let next = notices.next_incident(&topic, logged.as_ref(), Some(&trouble), since);
            self.unlogged = next.map(|(incident, notice)| (incident, Some(notice)));
        }
        if let Some((_, Some(notice))) = &self.unlogged {
            self.sender.start_due_attempts(notices, &[notice], &active_mail_settings(view)?);
        }
        Ok(())
    }

    /// Notes in the unsent message who has received it, and drops it when all have.
    async fn record_recipients(&mut self, notices: &Notices) -> Result<(), Error> {
        self.sender.collect_results(Duration::ZERO, notices.retry_pause()).await;
        let Some((_, unsent)) = &mut self.unlogged else { return Ok(()) };
        self.sender.attempts.sync_with_outbox(unsent.as_slice(), Instant::now());
        let Some(notice) = unsent else { return Ok(()) };
        let progress =
            self.sender.attempts.progress(notice, &active_mail_settings(&**notices.requests.state())?, notices.now());
        if progress.is_done {
            *unsent = None;
        } else if !progress.served_recipients.is_empty() {
            notice.done_recipients = Some(progress.served_recipients);
        }
        Ok(())
    }
}

/// Returns the trouble to report, or `None` if another node sends the e-mail.
fn problem_to_report(notices: &Notices, lasting: Duration) -> Result<Option<ProblemNotice>, Error> {
    let consensus = notices.requests.consensus();
    let status = notices.requests.consensus().status();
    let (silent, reached): (Vec<_>, Vec<_>) =
        status.members.iter().partition(|one| links::is_silent(consensus, one.id));
    let maintained = notices.requests.leadership_policy()?.node_in_maintenance(notices.now()).map(|node| node.get());
    // A unit under maintenance expects to be cut off, for example while its router is replaced.
    if matches!(reached[..], [own] if own.member.keyed && maintained == Some(own.id)) {
        return Ok(None);
    }
    // Learners exchange no Hello, so a learner of a unit never knows enough.
    let able = reached.into_iter().filter(|one| one.voter || !one.member.keyed);
    let is_blocked = |node| notices.claims.lacks_mail_server(&status, node);
    let rank =
        |one: &&MemberStatus| (is_blocked(one.id), consensus.cannot_store_entries(one.id), one.member.keyed, one.id);
    let Some(own) = able.min_by_key(rank).filter(|one| one.id == status.node) else { return Ok(None) };
    let names: Vec<String> = silent.iter().map(|one| one.member.name.clone()).collect();
    let bad_disks = status.members.iter().filter(|one| consensus.disk_fault(one.id).is_some());
    let bad_disks = Vec::from_iter(bad_disks.map(|one| one.member.name.clone()));
    if consensus.are_writes_stalled() || (status.leader.is_none() && !bad_disks.is_empty()) {
        return Ok(Some(ProblemNotice::writes_stall(&bad_disks, &names)));
    }
    if let Some(relay) = consensus.reachability().lost_relay().filter(|_| status.leader.is_none()) {
        return Ok(Some(ProblemNotice::lost_relay(&own.member.name, &links::member_name(&status, relay))));
    }
    if own.member.keyed && lasting < UNIT_DELAY {
        for off_site in silent.iter().filter(|one| !one.member.keyed && maintained != Some(one.id)) {
            let incident = rows::incident(&**notices.requests.state(), &format!("silent-{}", off_site.id))?;
            if incident.is_none_or(|incident| incident.ended.is_some()) {
                return Ok(None);
            }
        }
    }
    // A node that has a leader and only catches up needs no e-mail.
    let report = notices.todo.collector.findings.recent_report()?;
    let failures = report.all.iter().filter(|one| one.is_of_kind(&CANNOT_RUN)).map(|one| one.notice().title);
    Ok(status.leader.is_none().then(|| ProblemNotice::no_majority(&own.member.name, &names, &Vec::from_iter(failures))))
}
