//! Puts provisional work beside the archive, where `plantao outbox import` finds it, and removes it once the archive has it.

use crate::failure::Result;
use futures_util::future::join_all;
use plantao_client::AdminNode;
use plantao_messages::{Lang, say};
use plantao_net::archive::ArchiveLocation;
use plantao_proto::admin::v1::{ExportOutboxRequest, ExportOutboxResponse, FindDeliveredRequest, GetOutboxResponse};
use std::collections::BTreeSet;

const FOLDER: &str = "outbox";
const NAMES_AT_ONCE: usize = 1_000;
/// More requests than an outbox can hold, even after an import.
const REQUESTS_MAX: usize = 200_000;

/// Lists the copy's outbox files whose work all of `nodes` already have. Call this before copying the archive from any of them.
pub(super) async fn list_delivered_outbox_files(place: &ArchiveLocation, nodes: &[AdminNode]) -> Result<Vec<String>> {
    let paths = if place.is_bucket() { Default::default() } else { place.list(FOLDER).await? };
    // A deleted file may have left its checksum behind.
    let paths = BTreeSet::from_iter(paths.into_keys().chain(place.paths_with_checksum().await?));
    let all = Vec::from_iter(paths.iter().filter_map(|path| path.strip_prefix("outbox/")).map(str::to_owned));
    let mut delivered = BTreeSet::new();
    for mut names in all.chunks(NAMES_AT_ONCE).map(<[String]>::to_vec) {
        for node in nodes {
            let response = node.find_delivered(FindDeliveredRequest { names: names.clone() }).await.unwrap_or_default();
            names.retain(|name| response.names.contains(name));
        }
        delivered.extend(names);
    }
    let kept_parts = all.iter().filter(|name| !delivered.contains(*name)).filter_map(|name| name.rsplit_once('-'));
    let needed = BTreeSet::from_iter(kept_parts.map(|(request, _)| format!("{request}.request")));
    Ok(delivered.into_iter().filter(|name| name.split_once('-').is_none_or(|(_, end)| !needed.contains(end))).collect())
}

/// The result of copying the outboxes during a backup.
#[derive(Default)]
pub(super) struct OutboxBackup {
    pub(super) copied: u32,
    /// The nodes that have, or may have, work which the copy lacks.
    pub(super) incomplete_nodes: BTreeSet<String>,
    /// At least one node in `incomplete_nodes` certainly has such work.
    pub(super) is_partial: bool,
    pub(super) lines: Vec<String>,
}

impl OutboxBackup {
    pub(super) async fn copy_outboxes(
        place: &ArchiveLocation,
        nodes: &[AdminNode],
        delivered: &[String],
        lang: Lang,
    ) -> Result<Self> {
        for name in delivered {
            place.remove_with_checksum(&format!("{FOLDER}/{name}")).await?;
        }
        let answers = nodes.iter().zip(join_all(nodes.iter().map(AdminNode::outbox)).await);
        let answers = Vec::from_iter(answers.filter_map(|(node, answer)| Some((node, answer.ok()?))));
        let nodes_with_work = answers.iter().flat_map(|(_, outbox)| &outbox.waiting_elsewhere);
        let incomplete_nodes =
            nodes_with_work.filter(|name| answers.iter().all(|(_, outbox)| outbox.node_name != **name));
        let mut backup = Self { incomplete_nodes: incomplete_nodes.cloned().collect(), ..Self::default() };
        let silent =
            nodes.iter().map(AdminNode::address).filter(|it| answers.iter().all(|(node, _)| node.address() != *it));
        backup.incomplete_nodes.extend(silent.map(str::to_owned));
        backup.lines.extend(backup.incomplete_nodes.iter().map(|name| say!(lang, "outbox-not-asked", node = name)));
        for (node, GetOutboxResponse { node_name, requests, files, held_files, .. }) in answers {
            // Outbox files stay out of buckets, whose object locks would keep them after their delivery, and after an erasure.
            let count = requests + files + if place.is_bucket() { 0 } else { held_files };
            if count == 0 {
                continue;
            }
            if !place.is_bucket() && copy_node_outbox(place, node).await? {
                backup.copied += count;
                backup.lines.push(say!(lang, "outbox-copied", count, node = node_name));
            } else {
                backup.lines.push(say!(lang, "outbox-not-copied", count, node = node_name));
                backup.is_partial |= backup.incomplete_nodes.insert(node_name);
            }
        }
        if backup.copied == 0 && place.count_outbox_requests().await? > 0 {
            backup.lines.push(say!(lang, "outbox-still-on-copy", place));
        }
        Ok(backup)
    }
}

/// Copies a node's outbox, and returns whether every file arrived. Parts come before their request, as in the outbox itself.
async fn copy_node_outbox(place: &ArchiveLocation, node: &AdminNode) -> Result<bool> {
    let mut name = String::new();
    let mut is_complete = true;
    for _ in 0..REQUESTS_MAX {
        let Ok(next) = node.export_outbox(ExportOutboxRequest { name }).await else { break };
        if next.name.is_empty() {
            return Ok(is_complete);
        }
        for name in next.part_names.clone() {
            let part = node.export_outbox(ExportOutboxRequest { name }).await.unwrap_or_default();
            is_complete &= write_outbox_file(place, &part).await?;
        }
        is_complete &= write_outbox_file(place, &next).await?;
        name = next.name;
    }
    Ok(false)
}

async fn write_outbox_file(place: &ArchiveLocation, file: &ExportOutboxResponse) -> Result<bool> {
    let ExportOutboxResponse { name, content, .. } = file;
    Ok(!content.is_empty() && place.write_with_checksum(&format!("{FOLDER}/{name}"), content.clone()).await?)
}
