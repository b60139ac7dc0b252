//! Archives and copies as tables and as JSON.

use super::naming;
use crate::output::{Cell, Column, Formatter, Report, StateLabels, Table, Tone};
use crate::session::ids;
use crate::time::{rfc3339, rfc3339_if_set};
use plantao_json::{Object, object};
use plantao_messages::{format_size, format_span, say};
use plantao_net::archive::BackupProgress;
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::{ArchiveCopy, ArchivePeriod, ArchiveState, CopyKind, GetArchiveResponse};
use plantao_text::{Phrase, text};
use serde::Serialize;
use std::collections::BTreeSet;

impl Formatter<'_> {
    /// Adds the name of a copy and of its recovery key to a report's table.
    pub(super) fn add_copy_label_rows(&self, table: &mut Table, name: Option<String>, recovery_key: String) {
        let name = name.map(|name| (Phrase("name"), name.into()));
        let pairs = name.into_iter().chain([(Phrase("erasure-paper"), recovery_key.into())]);
        table.rows.splice(1..1, Table::from_fields(self.lang, pairs.collect()).rows);
    }

    pub(super) fn status_report(&self, nodes: &[&GetArchiveResponse], silent: &[String]) -> Report {
        let (mut rows, mut values, mut footer) = (Vec::new(), Vec::new(), Vec::new());
        for node in nodes {
            let labels = archive_state_labels(node.state());
            let about = [node.node_name.as_str().into(), node.node_id.to_string().into(), labels.cell(self.lang)];
            rows.push(self.archive_row(about, &node.periods, node.bytes, node.now_ms));
            values.push(Object::new(&CopyJson {
                medium: "node",
                id: node.node_id.to_string(),
                place: &node.node_name,
                state: labels.json_key,
                periods: periods_json(&node.periods),
                bytes: node.bytes,
                seen_at: rfc3339(node.now_ms),
                image_backlog_bytes: Some(node.image_backlog_bytes),
                image_backlog_ms: Some(node.image_backlog_ms),
                ..CopyJson::default()
            }));
            footer.extend(self.node_remarks(node, nodes));
        }
        for address in silent {
            let state = Cell::phrase(self.lang, Phrase("state-silent"), Tone::Bad);
            rows.push(self.archive_row([address.into(), "".into(), state], &[], 0, 0));
        }
        let best = nodes.iter().max_by_key(|node| node.applied_index);
        let (copies, now_ms) = best.map_or((&[][..], 0), |node| (&node.copies, node.now_ms));
        for copy in copies {
            let state = copy_state_labels(copy).cell(self.lang);
            let id = format!("{:.8}", ids::hex(&copy.id));
            let place =
                if copy.name.is_empty() { copy.place.clone() } else { format!("{}: {}", copy.name, copy.place) };
            rows.push(self.archive_row([place.into(), id.into(), state], copy.period.as_slice(), copy.bytes, now_ms));
            values.push(copy_json(copy));
        }
        footer.extend(copies.iter().map(|copy| self.describe_last_checks(copy)));
        footer.extend(copies.iter().all(is_folder).then(|| say!(self.lang, "backup-no-copies")));
        let key = nodes.iter().map(|node| &node.network_key).find(|key| !key.is_empty());
        let words = [Phrase("backup-place"), Phrase("id"), Phrase("state"), Phrase("valid-from"), Phrase("until")];
        let columns =
            words.map(Column::left).into_iter().chain([Phrase("backup-age"), Phrase("size")].map(Column::number));
        let head = object! { network_key: Option<&String> = key, silent: &[String] = silent };
        let table = Table::new(columns.collect(), rows).with_footer(footer);
        Report::many("archive_status", "copies", values, table).with_head(head)
    }

    /// Says when a copy last had a trial restore, and when its files were last read.
    pub(crate) fn describe_last_checks(&self, copy: &ArchiveCopy) -> String {
        let time = |ms| if ms == 0 { say!(self.lang, "backup-never") } else { self.zone.format_minute(ms, self.lang) };
        let name = naming::display_name(if copy.name.is_empty() { &copy.place } else { &copy.name }, &copy.id);
        let [tried, with_key, read] = [copy.tried_ms, copy.tried_with_key_ms, copy.read_since_ms].map(time);
        say!(self.lang, "backup-evidence", name, tried, with_key, read)
    }

    /// `about` holds the place, the id and the state.
    fn archive_row(&self, about: [Cell; 3], periods: &[ArchivePeriod], bytes: u64, now_ms: i64) -> Vec<Cell> {
        let figures = periods.first().zip(periods.last()).map(|(first, last)| {
            let age_ms = u64::try_from(now_ms - last.to_ms).unwrap_or(0);
            let [from, to] = [first.from_ms, last.to_ms].map(|ms| self.format_time(ms));
            [from, to, format_span(age_ms), format_size(self.lang, bytes)]
        });
        let figures = figures.unwrap_or_else(|| ["–"; 4].map(str::to_owned));
        about.into_iter().chain(figures.map(Cell::from)).collect()
    }

    fn node_remarks(&self, archive: &GetArchiveResponse, all: &[&GetArchiveResponse]) -> Vec<String> {
        let node = archive.node_name.as_str();
        let bytes = archive.image_backlog_bytes;
        let ms = Some(archive.image_backlog_ms).filter(|ms| *ms > 0);
        let gaps = archive.periods.windows(2).filter_map(|pair| {
            let (from_ms, to_ms) = (pair[0].to_ms, pair[1].from_ms);
            let (from, to) = (&self.format_time(from_ms), &self.format_time(to_ms));
            let covers = |period: &ArchivePeriod| period.from_ms <= from_ms && to_ms <= period.to_ms;
            let messages = match all.iter().find(|other| other.periods.iter().any(covers)) {
                Some(other) => text!("backup-gap-held-by", node, from, to, other = other.node_name),
                None => text!("backup-gap", node, from, to),
            };
            // A restore targets a whole second, so a shorter gap does not matter.
            (from != to).then(|| self.lang.say(messages))
        });
        gaps.chain((bytes > 0).then(|| say!(self.lang, "backup-image-backlog", node, bytes, ms))).collect()
    }

    pub(super) fn backup_report(
        &self,
        copy: &ArchiveCopy,
        progress: BackupProgress,
        cluster_archive: &GetArchiveResponse,
    ) -> Report {
        let BackupProgress { written_files: files, written_bytes: bytes, missing_chunks, .. } = progress;
        let outcome = if missing_chunks == 0 {
            text!("backup-attached", files, bytes)
        } else if cluster_archive.awaits_images {
            text!("backup-images-awaited", count = missing_chunks)
        } else {
            text!("backup-missing-chunks", count = missing_chunks)
        };
        let mut footer = Vec::from_iter(self.lang.say(outcome).lines().map(str::to_owned));
        footer.extend(self.folder_warning(copy));
        // The backup service unmounts its disk by itself.
        if medium_json_key(copy) == "disk" && copy.plugged_node_id == 0 {
            footer.push(say!(self.lang, "backup-detach-next", place = &shell_word(&copy.place)));
            footer.extend(copy.automatic.then(|| say!(self.lang, "backup-starts-by-itself")));
        }
        let size = format_size(self.lang, copy.bytes);
        let mut table =
            self.period_table(&copy.place, copy.period.as_slice(), (Phrase("size"), size)).with_footer(footer);
        let made_ms = cluster_archive.papers.iter().find(|key| key.number == copy.paper).map_or(0, |key| key.made_ms);
        let name = (!copy.name.is_empty()).then(|| naming::display_name(&copy.name, &copy.id));
        self.add_copy_label_rows(&mut table, name, self.recovery_key_name(copy.paper, made_ms));
        let head = object! { written_files: u64 = files, written_bytes: u64 = bytes };
        Report::one("archive_attach", "copy", copy_json(copy), table).with_head(head)
    }

    /// Adapts the report's footer to the kind of location: only a disk can be unplugged, and a folder must not look like a disk.
    pub(super) fn adapt_footer_to_location(&self, report: &mut Report, place: &ArchiveCopy) {
        let eject = say!(self.lang, "backup-safe-to-unplug");
        let footer = &mut report.table.footer;
        if let Some(line) = footer.iter_mut().find(|line| **line == eject && place.kind() != CopyKind::Disk) {
            *line = say!(self.lang, "backup-all-written");
        }
        footer.extend(footer.contains(&eject).then(|| say!(self.lang, "backup-report-the-departure")));
        footer.extend(self.folder_warning(place));
    }

    fn folder_warning(&self, copy: &ArchiveCopy) -> Option<String> {
        match copy.kind() {
            CopyKind::Folder => Some(say!(self.lang, "backup-plain-folder", place = copy.place)),
            CopyKind::Share => Some(say!(self.lang, "backup-shared-folder", place = copy.place)),
            CopyKind::Disk | CopyKind::Bucket | CopyKind::Unspecified => None,
        }
    }

    pub(super) fn forget_report(&self, copy: &ArchiveCopy) -> Report {
        let table = self.period_table(&copy.place, copy.period.as_slice(), (Phrase("id"), ids::hex(&copy.id)));
        Report::one("archive_forget", "copy", copy_json(copy), table.with_footer([say!(self.lang, "backup-forgotten")]))
    }

    pub(super) fn period_table(
        &self,
        place: &str,
        periods: &[ArchivePeriod],
        (field, value): (Phrase, String),
    ) -> Table {
        let mut fields = vec![(Phrase("backup-place"), place.into()), (field, value.into())];
        for period in periods {
            fields.push((Phrase("valid-from"), self.format_time(period.from_ms).into()));
            fields.push((Phrase("until"), self.format_time(period.to_ms).into()));
        }
        Table::from_fields(self.lang, fields)
    }
}

fn archive_state_labels(state: ArchiveState) -> StateLabels {
    let (json_key, phrase, tone) = match state {
        ArchiveState::Running => ("running", Phrase("state-active"), Tone::Plain),
        ArchiveState::Starting | ArchiveState::Unspecified => ("starting", Phrase("backup-starting"), Tone::Plain),
        ArchiveState::Paused => ("paused", Phrase("backup-paused"), Tone::Bad),
        ArchiveState::Failing => ("failing", Phrase("failing"), Tone::Bad),
        ArchiveState::Disabled => ("disabled", Phrase("backup-disabled"), Tone::Bad),
    };
    StateLabels { json_key, phrase, tone }
}

fn copy_state_labels(copy: &ArchiveCopy) -> StateLabels {
    let (json_key, phrase, tone) = match copy {
        ArchiveCopy { failure_code: 1.., .. } => ("failing", Phrase("backup-backup-failed"), Tone::Bad),
        _ if copy.overdue && copy.kind() == CopyKind::Bucket => ("overdue", Phrase("backup-bucket-overdue"), Tone::Bad),
        ArchiveCopy { overdue: true, .. } => ("overdue", Phrase("backup-overdue"), Tone::Bad),
        ArchiveCopy { missing_chunks: 1.., .. } => ("incomplete", Phrase("backup-incomplete"), Tone::Bad),
        _ if copy.kind() == CopyKind::Folder => ("stored", Phrase("backup-folder"), Tone::Plain),
        _ if copy.kind() == CopyKind::Share => ("stored", Phrase("backup-share"), Tone::Plain),
        ArchiveCopy { plugged_node_id: 1.., .. } => ("stored", Phrase("backup-plugged-in"), Tone::Bad),
        ArchiveCopy { offline: false, .. } => ("stored", Phrase("backup-not-seen-leaving"), Tone::Bad),
        _ => ("stored", Phrase("backup-stored"), Tone::Plain),
    };
    StateLabels { json_key, phrase, tone }
}

fn medium_json_key(copy: &ArchiveCopy) -> &'static str {
    match copy.kind() {
        CopyKind::Disk | CopyKind::Unspecified => "disk",
        CopyKind::Folder => "folder",
        CopyKind::Share => "share",
        CopyKind::Bucket => "bucket",
    }
}

fn is_folder(copy: &ArchiveCopy) -> bool {
    matches!(copy.kind(), CopyKind::Folder | CopyKind::Share)
}

/// A node's own archive and a copy outside the cluster have the same keys, so that a script reads both in one loop.
#[derive(Default, Serialize)]
struct CopyJson<'a> {
    medium: &'a str,
    id: String,
    place: &'a str,
    state: &'a str,
    periods: Vec<Object>,
    bytes: u64,
    seen_at: Option<String>,
    image_backlog_bytes: Option<u64>,
    image_backlog_ms: Option<u64>,
    offline: bool,
    automatic: bool,
    restorable: Option<bool>,
    tried_at: Option<String>,
    tried_with_recovery_key_at: Option<String>,
    oldest_read_at: Option<String>,
    name: Option<&'a str>,
    paper: Option<u32>,
    failure_code: Option<String>,
}

pub(crate) fn copy_json(copy: &ArchiveCopy) -> Object {
    Object::new(&CopyJson {
        medium: medium_json_key(copy),
        id: ids::hex(&copy.id),
        place: &copy.place,
        state: copy_state_labels(copy).json_key,
        periods: periods_json(copy.period.as_slice()),
        bytes: copy.bytes,
        seen_at: rfc3339(copy.seen_ms),
        offline: copy.offline,
        automatic: copy.automatic,
        restorable: Some(copy.restorable),
        tried_at: rfc3339_if_set(copy.tried_ms),
        tried_with_recovery_key_at: rfc3339_if_set(copy.tried_with_key_ms),
        oldest_read_at: rfc3339_if_set(copy.read_since_ms),
        name: (!copy.name.is_empty()).then_some(copy.name.as_str()),
        paper: (copy.paper != 0).then_some(copy.paper),
        failure_code: (copy.failure_code != 0).then(|| format!("PLT-{:04}", copy.failure_code)),
        ..CopyJson::default()
    })
}

/// The results of the steps that follow the writing of a backup: copying the outboxes, verifying and the trial restore.
pub(super) fn post_backup_results_json(
    copied: u32,
    incomplete_nodes: &BTreeSet<String>,
    damaged: usize,
    trial: &str,
) -> Object {
    object! {
        outbox_requests: u32 = copied,
        outboxes_lacking: &BTreeSet<String> = incomplete_nodes,
        damaged_files: usize = damaged,
        trial: &str = trial,
    }
}

pub(super) fn periods_json(periods: &[ArchivePeriod]) -> Vec<Object> {
    let to_json = |period: &ArchivePeriod| {
        object! { from: Option<String> = rfc3339(period.from_ms), to: Option<String> = rfc3339(period.to_ms) }
    };
    periods.iter().map(to_json).collect()
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses: a node with two gaps, a paused node that covers one gap, an unreachable node, and a long-unused disk.

    use super::*;
    use crate::backup::timelines::RestorableTimeline;
    use crate::backup::verify::{CheckDepth, CopyCheck, CopyMetadata};
    use crate::golden::{SAMPLE_TIME_MS, zone};
    use plantao_messages::Lang;
    use plantao_net::archive::{
        ArchiveHead, ArchiveSigner, ArchiveWritePermit, Catalog, CopyVerification, DAY_MS, FileKind, FileName,
        Timelines,
    };

    fn days_ago(from: i64, to: i64) -> ArchivePeriod {
        ArchivePeriod { from_ms: SAMPLE_TIME_MS - from * DAY_MS, to_ms: SAMPLE_TIME_MS - to * DAY_MS - 4_000 }
    }

    pub(crate) fn sample_disk(days: i64) -> ArchiveCopy {
        ArchiveCopy {
            id: vec![0x3f; 16].into(),
            place: "/media/HD externo".into(),
            period: Some(days_ago(days + 30, days)),
            bytes: 41_200_000_000,
            missing_chunks: 0,
            seen_ms: SAMPLE_TIME_MS - days * DAY_MS,
            overdue: days > 31,
            kind: CopyKind::Disk.into(),
            name: "Azul".into(),
            paper: 1,
            offline: days > 0,
            restorable: true,
            tried_ms: SAMPLE_TIME_MS - (days + 14) * DAY_MS,
            tried_with_key_ms: SAMPLE_TIME_MS - 200 * DAY_MS,
            read_since_ms: SAMPLE_TIME_MS - (days + 21) * DAY_MS,
            ..ArchiveCopy::default()
        }
    }

    pub(crate) fn status_report(lang: Lang) -> Report {
        let node = |node_id, name: &str, state: ArchiveState, periods| GetArchiveResponse {
            node_id,
            node_name: name.into(),
            now_ms: SAMPLE_TIME_MS,
            state: state.into(),
            periods,
            bytes: 830_000_000,
            network_key: "9c".repeat(32),
            copies: vec![sample_disk(40)],
            ..Default::default()
        };
        let centro = node(1, "centro", ArchiveState::Running, vec![days_ago(33, 30), days_ago(29, 9), days_ago(8, 0)]);
        let cofre = node(3, "cofre\u{1b}[2J", ArchiveState::Paused, vec![days_ago(20, 1)]);
        let cofre = GetArchiveResponse { image_backlog_bytes: 200_000_000, image_backlog_ms: 1_600_000, ..cofre };
        Formatter { lang, zone: &zone() }.status_report(&[&centro, &cofre], &["10.0.0.2:7401".to_owned()])
    }

    pub(crate) fn backup_report(lang: Lang) -> Report {
        let zone = zone();
        let timelines = Timelines::from_catalogs([catalog()]);
        let reader = Formatter { lang, zone: &zone };
        let progress = BackupProgress { written_files: 312, written_bytes: 96_000_000, ..BackupProgress::default() };
        let mut report = reader.backup_report(&sample_disk(0), progress, &GetArchiveResponse::default());
        report.head.extend(post_backup_results_json(0, &BTreeSet::new(), 0, "not_due"));
        RestorableTimeline::new(&timelines, &timelines.all()[0]).add_to_report(report, &reader)
    }

    pub(crate) fn forget_report(lang: Lang) -> Report {
        Formatter { lang, zone: &zone() }.forget_report(&sample_disk(40))
    }

    fn catalog() -> Catalog {
        let signer = ArchiveSigner::from_seed(&[1; 32]);
        let cluster_id = plantao_client::Id::from_bytes([1; 16]);
        let key = signer.public_key();
        let grant = ArchiveWritePermit {
            cluster: "estetica-sul".into(),
            cluster_id,
            cluster_key: key,
            recipient: [0; 32],
            node: 1,
            node_key: key,
        };
        let head = ArchiveHead {
            grant: grant.sign(&signer),
            recovery_slot: Vec::new(),
            incarnation: 1,
            lineage: Vec::new(),
            former_keys: Vec::new(),
            erased: Vec::new(),
            images: 0,
            sequence: 1,
            until_ms: SAMPLE_TIME_MS,
        };
        let file = FileName { kind: FileKind::Snapshot, first: 0, last: 7, time_ms: SAMPLE_TIME_MS - DAY_MS, part: 0 };
        Catalog::sign(head, [(file, [7; 32])].into(), &signer)
    }

    pub(crate) fn damaged_copy_report(lang: Lang) -> Report {
        let newest = catalog();
        let found = CopyVerification {
            damaged: newest.content_files().map(|(path, _)| path).collect(),
            timelines: Timelines::from_catalogs([newest.clone()]),
            missing_chunks: Default::default(),
            newest,
            files: 11,
        };
        let chosen = found.timelines.choose(None).ok();
        CopyCheck {
            place: "/media/backup".into(),
            verification: &found,
            chosen,
            depth: CheckDepth::Content,
            metadata: CopyMetadata::default(),
            lacks_backup_of: Vec::new(),
        }
        .report(&Formatter { lang, zone: &zone() })
    }
}
