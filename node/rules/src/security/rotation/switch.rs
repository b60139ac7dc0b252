//! The entry that switches to the new keys, and the batches that rewrap every data key.

use super::decision::load_proposed;
use super::rows::{self, RotationCause, RotationRow, RotationStage};
use crate::base::planted::{Bug, planted};
use crate::base::view::View;
use crate::clinic::people;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::ops::keys::rows as keys;
use crate::ops::keys::rows::{KeyOwner, WrappedKey};
use crate::ops::members::rows::{ClusterRow, cluster, cluster_row_key};
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use crate::ops::purge;
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};

pub use plantao_node_types::keys::SwitchKeys;

/// This many wrapped keys fit into one log entry.
pub const REWRAP_KEYS_MAX: usize = 256;

impl Rule for SwitchKeys {
    requires_right!(Module::Keys, Action::HandKey, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.epoch_key, &self.former_epoch.frame, &self.generation.frame, &self.archive.frame])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_proposed(context.view, self.root)?;
        match row.minutes_left(context.view)? {
            None => return Err(Rejection::WrongStage.into()),
            Some(1..) => return Err(Rejection::StillWaiting.into()),
            Some(0) => {}
        }
        let cluster_row = cluster(context.view)?.ok_or(Rejection::WrongClusterState)?;
        let (former, epoch) = (cluster_row.epoch, row.epoch);
        require(rows::newest_root_key_of(context.view, context.via)? == Some(self.root), Field::Node)?;

        let mut edit = Edit::new(context.view);
        for (owner, key) in [
            (KeyOwner::FormerEpoch, &self.former_epoch),
            (KeyOwner::Generation(epoch), &self.generation),
            (KeyOwner::Archive(former), &self.archive),
        ] {
            require(key.epoch == epoch, Field::Content)?;
            edit.put(keys::data_key_row_key(owner), key);
        }
        edit.put(cluster_row_key(), &ClusterRow { epoch, ..cluster_row });
        edit.put(keys::recovery_slot_row_key(), &row.recovery_slot);
        edit.delete(keys::epoch_key_row_key(former));
        edit.put(keys::epoch_key_row_key(epoch), &self.epoch_key);
        edit.put(keys::cluster_signing_keys_row_key(epoch), &self.signing_keys);
        edit.put(keys::rewrap_cursor_key(), &ByteVec::from(Vec::new()));
        edit.put(rows::recovery_check_row_key(), &context.now);
        if level(context.view)? >= LEVEL_6 {
            edit.put(rows::recovery_creation_row_key(epoch), &row.proposed_at);
        }
        let stage = RotationStage::Switched { at: context.now, purge: None };
        edit.put(rows::rotation_row_key(), &RotationRow { stage, ..row });
        if row.cause == RotationCause::NotExposed {
            edit.put(rows::routine_rotation_row_key(epoch), &context.now);
            edit.write(people::sign_out_all(context.view, |access| access.is_exposed)?);
        } else {
            edit.write(people::sign_out_all(context.view, |access| access.has_authenticator().then_some(true))?);
        }
        purge::record_key_change(&mut edit, context.now)?;
        announce_in_edit(context, &mut edit, SensitiveKind::KeysRotated)?;
        Ok(Effects::changed(epoch, edit.into_changes()))
    }
}

/// Stores data keys that were rewrapped under the current epoch. The rule itself searches for remaining keys, and deletes the
/// former epoch only when it finds none, so no batch can leave a key behind.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RewrapKeys(#[n(0)] pub Vec<(KeyOwner, WrappedKey)>);

impl Rule for RewrapKeys {
    requires_right!(Module::Keys, Action::HandKey, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.0.len() <= REWRAP_KEYS_MAX, Field::Content)?;
        require(self.0.iter().all(|(_, key)| !key.frame.as_bytes().is_empty()), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let cursor = keys::rewrap_cursor(context.view)?.ok_or(Rejection::WrongStage)?;
        let epoch = cluster(context.view)?.map_or(0, |row| row.epoch);
        let mut edit = Edit::new(context.view);
        for (owner, new) in &self.0 {
            require(new.epoch == epoch, Field::Content)?;
            // The patient may have been erased since the node read the key.
            let stored = keys::data_key(context.view, *owner)?;
            if stored.is_some_and(|old| old.key_id == new.key_id && needs_rewrap(&old, epoch)) {
                edit.put(keys::data_key_row_key(*owner), new);
            }
        }

        let page = keys::data_keys(&edit, &cursor, PAGE_ROWS_MAX)?;
        let more = page.last().filter(|_| page.len() == PAGE_ROWS_MAX);
        if let Some((next, _)) = page.iter().find(|(_, key)| needs_rewrap(key, epoch)).or(more) {
            edit.put(keys::rewrap_cursor_key(), &ByteVec::from(keys::data_key_row_key(*next)));
            return Ok(Effects::unaudited(edit.into_changes()));
        }
        edit.delete(keys::rewrap_cursor_key());
        edit.delete(keys::data_key_row_key(KeyOwner::FormerEpoch));
        purge::record_key_change(&mut edit, context.now)?;
        let purge = Some(purge::request_purge(&mut edit)?);
        if let Some(row @ RotationRow { stage: RotationStage::Switched { at, .. }, .. }) = rows::rotation(context.view)?
        {
            edit.put(rows::rotation_row_key(), &RotationRow { stage: RotationStage::Switched { at, purge }, ..row });
        }
        Ok(Effects::changed(epoch, edit.into_changes()))
    }
}

/// Returns the keys for the next [`RewrapKeys`], which may be an empty list, or `None` if no rotation needs rewrapping.
///
/// # Errors
/// The rows cannot be read.
pub fn keys_to_rewrap(view: &dyn View) -> ViewResult<Option<Vec<(KeyOwner, WrappedKey)>>> {
    let Some(cursor) = keys::rewrap_cursor(view)? else { return Ok(None) };
    let epoch = cluster(view)?.map_or(0, |row| row.epoch);
    let page = keys::data_keys(view, &cursor, PAGE_ROWS_MAX)?.into_iter();
    Ok(Some(page.filter(|(_, key)| needs_rewrap(key, epoch)).take(REWRAP_KEYS_MAX).collect()))
}

fn needs_rewrap(key: &WrappedKey, epoch: u32) -> bool {
    let is_skipped = planted(Bug::RewrapSkipsKey) && key.key_id.as_bytes()[15].is_multiple_of(4);
    key.epoch != epoch && !key.is_erased() && !is_skipped
}
