//! Adjusts rows restored from an archive, so that one new server can run the whole cluster. This is not a command: no other node
//! exists yet, and nodes that join get the rows in a snapshot. A `Recovery` follows, which drops all other members.

use super::rows::{DrillRow, archive_copies, archive_copy_row_key};
use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::level::{LEVEL_8, level};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, decode, delete, for_each_row, prefix, put};
use crate::ops::leadership::rows::{handover_row_key, leadership_policy_row_key};
use crate::ops::members::rows;
use crate::ops::members::rows::{ClusterRow, LayoutRow, NodeDescription, NodeRow};
use crate::ops::notices::rows::{MailSettings, mail_settings, mail_settings_row_key, notice_row_key, unsent_notices};
use crate::ops::todo::{OperatorResolution, TodoResolutionRow, todo_done_at, todo_resolution_row_key};

/// The node with which a restored cluster starts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FirstRestoredNode {
    /// The id in the node's certificate. The node takes over that id, whatever became of its previous owner.
    pub node: NodeId,
    /// Taken from the node's configuration.
    pub description: NodeDescription,
    /// The lowest node id that the cluster never assigned, even after the restored point in time.
    pub next_node: NodeId,
    /// The time of the restore.
    pub at: ClusterTime,
}

/// Makes `first` a voter with the root key, and drops pending state for the lost servers: join tokens, staged changes and pauses.
///
/// # Errors
/// The rows cannot be read.
pub fn prepare_restore(view: &dyn View, mut cluster: ClusterRow, first: FirstRestoredNode) -> ViewResult<Changes> {
    let FirstRestoredNode { node, description, next_node, at } = first;
    if cluster.dropped_by_recovery(node)
        && let Some(newest) = cluster.recoveries.as_mut().and_then(|recoveries| recoveries.last_mut())
    {
        newest.recovery.kept.push(node);
    }
    cluster.next_node = cluster.next_node.max(next_node).max(NodeId(node.get().saturating_add(1)));
    let mut changes = Changes::new();
    put(&mut changes, rows::cluster_row_key(), &cluster);
    put(&mut changes, rows::node_row_key(node), &NodeRow { description, joined_at: at, root_handed: true });
    let version = rows::layout(view)?.version.saturating_add(1);
    put(&mut changes, rows::layout_row_key(), &LayoutRow { version, ..LayoutRow::default() });
    let tokens = rows::join_tokens(view, PAGE_ROWS_MAX)?.into_iter().map(|row| rows::join_token_row_key(&row.token));
    for key in tokens.chain([rows::desired_role_row_key(node), handover_row_key(), leadership_policy_row_key()]) {
        delete(&mut changes, key);
    }
    Ok(changes)
}

/// Copies the newest state of the backup copies, and the results of later drills, into rows that are restored to an earlier time.
/// So a copy that has since been forgotten, has failed or was plugged in does not count as a good offline backup again.
///
/// # Errors
/// The rows cannot be read.
pub fn carry_over_backup_rows(restored: &dyn View, newest: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    // Every restore reaches level 7, so only the fields of level 8 may have to go.
    let has_level_8 = level(restored)? >= LEVEL_8;
    let in_use = archive_copies(newest)?;
    for (copy, _) in archive_copies(restored)? {
        match in_use.iter().find(|(id, _)| *id == copy).cloned() {
            Some((_, mut row)) => {
                row.checks.take_if(|_| !has_level_8);
                put(&mut changes, archive_copy_row_key(copy), &row);
            }
            None => delete(&mut changes, archive_copy_row_key(copy)),
        }
    }
    for_each_row(newest, KeyRange::of_kind(prefix::DRILL), &mut |key, value| {
        let mut row: DrillRow = decode(key, value)?;
        if let Some((_, result)) = &mut row.end {
            result.message.take_if(|_| !has_level_8);
            put(&mut changes, key.to_vec(), &row);
        }
        Ok(())
    })?;
    Ok(changes)
}

/// The item of `plantao todo` with which the operator says that a restored cluster is the real one.
pub const REAL_CLUSTER: &str = "real-cluster";
/// The restore records this checklist item. Clusters restored by 0.4.0 lack it, and keep sending e-mail.
const MAIL_HELD: &str = "mail-held";

/// Keeps restored rows from sending e-mail, because the restore may be a rehearsal.
///
/// # Errors
/// The rows cannot be read.
pub fn pause_mail_after_restore(view: &dyn View, at: ClusterTime) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let MailSettings { server, monitor, .. } = mail_settings(view)?;
    if !server.is_empty() || monitor.is_some() {
        let row = TodoResolutionRow { id: MAIL_HELD.to_owned(), decision: OperatorResolution::Done, at };
        put(&mut changes, todo_resolution_row_key(MAIL_HELD), &row);
        delete(&mut changes, todo_resolution_row_key(REAL_CLUSTER));
    }
    Ok(changes)
}

/// Whether the cluster was restored, and the operator has not said that it is the real one.
///
/// # Errors
/// The rows cannot be read.
pub fn is_mail_held(view: &dyn View) -> ViewResult<bool> {
    Ok(todo_done_at(view, MAIL_HELD)?.is_some() && todo_done_at(view, REAL_CLUSTER)?.is_none())
}

/// Returns the mail settings that nodes use. While mail is held, they name no mail server and no monitor.
///
/// # Errors
/// The rows cannot be read.
pub fn active_mail_settings(view: &dyn View) -> ViewResult<MailSettings> {
    let stored = mail_settings(view)?;
    Ok(if is_mail_held(view)? { MailSettings { contact: stored.contact, ..MailSettings::default() } } else { stored })
}

/// Turns e-mail off in restored rows and drops the queued messages. `SetMail` would announce the change to the real recipients,
/// who must not hear from a rehearsal.
///
/// # Errors
/// The rows cannot be read.
pub fn disable_mail(view: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let MailSettings { server, contact, monitor, .. } = mail_settings(view)?;
    // A cluster below format level 4 must not get this row.
    if !server.is_empty() || monitor.is_some() {
        put(&mut changes, mail_settings_row_key(), &MailSettings { contact, ..MailSettings::default() });
    }
    for notice in unsent_notices(view)? {
        delete(&mut changes, notice_row_key(notice.at, &notice.id));
    }
    Ok(changes)
}
