//! Undoes an import in parts. `rules::clinic::imports::UndoPlanner` decides what happens to each item; this module
//! proposes the commands.
//!
//! ```text
//! the next items ─► their actions ─► batches ─► applied here ─► the next items … until the part's time is over
//! ```
//! Each write deletes its item, so a part that is repeated finds only what is left.

use super::{ActorPerRole, Imports, ItemKind};
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::pipeline::{Draft, Error, Requests, Result};
use crate::records::allergies::IMPORT_UNDO_REASON;
use crate::undo::Undo;
use plantao_node_base::work;
use plantao_node_rules::clinic::agenda::RestoreTarget;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::images::{AbandonUpload, FileCategory};
use plantao_node_rules::clinic::imports::{
    BeginUndo, HeldVerdict, ImportAction, ImportSubject, SettleHeld, UndoAction, UndoPlanner, UndoSkipReason,
    WithdrawPatient,
};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{HeldItemCategory, ImportItem, ItemCursor, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, ClusterTime, Command, ImportId, Outcome, Rejection, RestoreId, rows};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// A part takes no further items after this time, so that it ends well within a client's 5 s for one attempt.
const PART_TIME: Duration = Duration::from_secs(1);
/// Items that are planned together. They are also written together, unless one may depend on another.
const ITEMS_AHEAD: usize = 128;
/// Limit on the ids that one `UndoTally` lists.
const LISTED_MAX: usize = 20;
/// The cursor of an undo while it is still removing held items.
const BEFORE_ALL_ITEMS: ItemCursor = ItemCursor { undo_stage: 0, number: u64::MAX };

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UndoMode {
    /// Only counts the items, and writes nothing.
    Count,
    Apply,
}

/// The result of the undo for one item.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UndoResult {
    Withdrawn,
    Restored,
    Left(UndoSkipReason),
}

/// The items of one kind that had the same result.
#[derive(Default)]
pub struct UndoTally {
    pub count: u64,
    /// The first ids of the items that the undo leaves unchanged.
    pub ids: Vec<[u8; 16]>,
}

/// One part of an undo.
#[derive(Default)]
pub struct UndoBatchResult {
    pub counts: BTreeMap<(ItemKind, UndoResult), UndoTally>,
    /// Where the next part begins, if there may be one.
    pub next: Option<ItemCursor>,
}

impl Imports<'_> {
    /// Undoes or counts the items beyond `after`, for about a second.
    ///
    /// # Errors
    /// The caller may not import or may not see this import, or a write has an unknown outcome. Earlier writes stay in effect.
    pub(crate) async fn undo_import(
        &self,
        actor: &Actor,
        import: ImportId,
        mode: UndoMode,
        after: Option<ItemCursor>,
    ) -> Result<UndoBatchResult> {
        let _permit = self.acquire_permit()?;
        let rights = self.authorize_import(actor).await?;
        self.require_root_key()?;
        let row = rows::import(self.view(), import)?.filter(|row| row.is_visible_to(actor));
        let row = row.ok_or(Error::NotFound(ObjectKind::Import))?;
        let requests = self.without_forecast();
        let is_author = row.author.id == actor.id;
        let undoer = ImportUndoer { requests, actor: *actor, is_author, rights, import, begun_at: row.started_at };
        if mode == UndoMode::Apply
            && row.undone_at.is_none()
            && let Some(Some(rejection)) = undoer.propose_all(vec![Command::BeginUndo(BeginUndo(import))]).await?.pop()
        {
            return Err(self.rejected(rejection));
        }
        undoer.undo_part(mode, after).await
    }
}

#[derive(Clone)]
struct ImportUndoer {
    requests: Requests,
    actor: Actor,
    /// Whether the actor made the import.
    is_author: bool,
    rights: ActorPerRole,
    import: ImportId,
    begun_at: ClusterTime,
}

/// Objects, each with the result of the undo.
type UndoResults = Vec<(ImportSubject, UndoResult)>;

impl ImportUndoer {
    async fn undo_part(&self, mode: UndoMode, mut after: Option<ItemCursor>) -> Result<UndoBatchResult> {
        let mut undo_part = UndoBatchResult::default();
        let end = Instant::now() + PART_TIME;
        if mode == UndoMode::Apply
            && after.is_none_or(|at| at == BEFORE_ALL_ITEMS)
            && !self.remove_held_items(end).await?
        {
            return Ok(UndoBatchResult { next: Some(BEFORE_ALL_ITEMS), ..undo_part });
        }
        loop {
            let undoer = self.clone();
            let planned =
                work::blocking(move || undoer.plan_next_items(mode, after)).await.map_err(|_| Error::Damaged)??;
            let Some((last, _)) = planned.last() else { return Ok(undo_part) };
            after = Some(last.cursor());
            let steps = match mode {
                UndoMode::Count => planned.iter().map(|(item, action)| predicted_results(item, action)).collect(),
                UndoMode::Apply => self.apply_planned(&planned).await?,
            };
            for (subject, step) in steps.into_iter().flatten() {
                let tally = undo_part.counts.entry((self.kind_of(subject)?, step)).or_default();
                tally.count += 1;
                if matches!(step, UndoResult::Left(_)) && tally.ids.len() < LISTED_MAX {
                    tally.ids.push(subject.id());
                }
            }
            if Instant::now() >= end {
                return Ok(UndoBatchResult { next: after, ..undo_part });
            }
        }
    }

    /// Removes the import's held items, and returns whether all are gone. It stops after `end`, once it has made progress.
    async fn remove_held_items(&self, end: Instant) -> Result<bool> {
        let view = self.requests.view();
        let source = rows::import(view, self.import)?.map(|row| row.source);
        for shelf in [HeldItemCategory::Markers, HeldItemCategory::Records] {
            let mut page = rows::undecided_held_items(view, shelf, source.as_deref(), &[], PAGE_ROWS_MAX)?;
            while let Some(last) = page.last() {
                let own = page.iter().filter(|item| item.import == self.import);
                let clear = |key| Command::SettleHeld(SettleHeld { key, verdict: HeldVerdict::Cleared });
                let commands: Vec<Command> = own.map(|item| clear(item.key)).collect();
                if !commands.is_empty() {
                    Imports::new(&self.requests).propose_held_commands(&self.actor, commands).await?;
                    if Instant::now() >= end {
                        return Ok(false);
                    }
                }
                page = rows::undecided_held_items(view, shelf, source.as_deref(), &last.cursor, PAGE_ROWS_MAX)?;
            }
        }
        Ok(true)
    }

    /// The next items that can be written together, each with its action. Blocks.
    fn plan_next_items(&self, mode: UndoMode, after: Option<ItemCursor>) -> Result<Vec<(ImportItem, UndoAction)>> {
        let mut items = rows::import_items(self.requests.view(), self.import, after, ITEMS_AHEAD)?;
        if mode == UndoMode::Apply {
            let stage = items.first().map(|item| item.subject.undo_stage());
            let is_independent =
                |item: &&ImportItem| Some(item.subject.undo_stage()) == stage && !may_depend_on_newer(item);
            let together = items.iter().take_while(is_independent).count();
            items.truncate(together.max(1));
        }
        let may = |module, action, unit| self.rights.has_permission(module, action, unit);
        let undo = UndoPlanner { view: self.requests.view(), import: self.import, has_right: &may };
        items.into_iter().map(|item| Ok((item.clone(), self.deny_hidden_reverts(undo.plan(&item)?)?))).collect()
    }

    /// Denies an action that would revert hidden columns. Reception may undo the clinical columns of its own import, which it has
    /// seen, but of no other.
    fn deny_hidden_reverts(&self, action: UndoAction) -> Result<UndoAction> {
        let reverts =
            |object, seen, to| HiddenFields::new(&self.requests).reverts_hidden_fields(&self.actor, object, seen, to);
        let is_denied = match &action {
            _ if self.is_author => false,
            UndoAction::RestorePatient { id, seen, to } => reverts(Object::Patient(*id), *seen, *to)?,
            UndoAction::ReturnBookings { items, .. } => items.iter().try_fold(false, |found, one| match one.to {
                RestoreTarget::Version(to) if !found => {
                    reverts(Object::Appointment(one.appointment), one.seen_version, to)
                }
                _ => Ok(found),
            })?,
            _ => false,
        };
        Ok(if is_denied { UndoAction::Leave(UndoSkipReason::Denied) } else { action })
    }

    async fn apply_planned(&self, planned: &[(ImportItem, UndoAction)]) -> Result<Vec<UndoResults>> {
        let (mut steps, mut sent, mut commands) = (Vec::new(), Vec::new(), Vec::new());
        for (item, action) in planned {
            match Box::pin(self.command_for(action.clone())).await {
                Ok(Some(command)) => {
                    sent.push((item, action));
                    commands.push(command);
                }
                Ok(None) => steps.push(predicted_results(item, action)),
                Err(Error::Erased) => steps.push(predicted_results(item, &UndoAction::Leave(UndoSkipReason::Changed))),
                Err(error) => return Err(error),
            }
        }
        for ((item, action), refusal) in sent.into_iter().zip(self.propose_all(commands).await?) {
            steps.push(self.results_of(item, action, refusal)?);
        }
        Ok(steps)
    }

    fn results_of(&self, item: &ImportItem, action: &UndoAction, refusal: Option<Rejection>) -> Result<UndoResults> {
        let left = |why| Ok(predicted_results(item, &UndoAction::Leave(why)));
        match (refusal, action) {
            // The entry's other bookings are counted here, because their items are deleted and no later step sees them.
            (None, UndoAction::ReturnBookings { items, .. }) => {
                let step = |to: &RestoreTarget| {
                    if *to == RestoreTarget::Cancelled { UndoResult::Withdrawn } else { UndoResult::Restored }
                };
                Ok(items.iter().map(|one| (ImportSubject::Booking(one.appointment), step(&one.to))).collect())
            }
            (None, _) => Ok(predicted_results(item, action)),
            // A concurrent undo has already handled the item, and counts it.
            _ if rows::import_item(self.requests.view(), self.import, item.cursor())?.is_none() => {
                Ok(UndoResults::new())
            }
            (Some(Rejection::Denied), _) => left(UndoSkipReason::Denied),
            (Some(Rejection::SlotTaken { .. } | Rejection::Duplicate { .. }), _) => left(UndoSkipReason::Taken),
            (Some(_), _) => left(UndoSkipReason::Changed),
        }
    }

    /// Returns the command for an action, or `None` if there is nothing to write.
    async fn command_for(&self, action: UndoAction) -> Result<Option<Command>> {
        let requests = &self.requests;
        let undo = Undo::new(requests);
        let reason = IMPORT_UNDO_REASON.to_owned();
        let draft = match action {
            UndoAction::Nothing | UndoAction::Leave(_) => return Ok(None),
            UndoAction::AbandonUpload(upload) => return Ok(Some(Command::AbandonUpload(AbandonUpload { upload }))),
            UndoAction::WithdrawFile(id) => Draft::WithdrawFile(id, reason),
            UndoAction::ReturnBookings { unit, items } => Draft::Plain(
                undo.restore_bookings_command(self.restore_id(), unit, IMPORT_UNDO_REASON, self.begun_at, items)
                    .await?,
            ),
            UndoAction::Block(blocking) => Draft::Plain(Command::BlockTime(blocking)),
            UndoAction::WithdrawRecord { id, seen } => {
                Draft::WithdrawRecord { id, seen_version: seen, reason, undo: false, document_of: seen }
            }
            UndoAction::RestoreRecord { id, patient, seen, to } => {
                undo.record_restore_draft(patient, id, seen, to, reason)?
            }
            UndoAction::RevokeConsent { id, seen } => Draft::RevokeConsent { id, seen_version: seen, reason },
            UndoAction::Separate(merge) => Draft::Plain(Command::MergePatients(merge)),
            UndoAction::WithdrawPatient(id) => Draft::Plain(Command::WithdrawPatient(WithdrawPatient(id))),
            UndoAction::RestorePatient { id, seen, to } => undo.patient_restore_draft(id, seen, to, reason)?,
        };
        Ok(Some(Drafts::new(requests).build_command(draft).await?.wrap_in_import(self.import, ImportAction::Undo)))
    }

    /// Proposes the commands, waits until this node has applied them, and returns each command's rejection, if any.
    async fn propose_all(&self, commands: Vec<Command>) -> Result<Vec<Option<Rejection>>> {
        let answers = self.requests.propose_all_and_wait(self.actor, commands).await?;
        let refusal = |outcome| if let Outcome::Rejected(rejection) = outcome { Some(rejection) } else { None };
        Ok(answers.into_iter().map(|written| refusal(written.outcome)).collect())
    }

    /// Derives the restore id from the import and the actor. A restore has one actor, but several may undo parts of one import.
    fn restore_id(&self) -> RestoreId {
        let of = [*self.import.as_bytes(), *self.actor.id.as_bytes()].concat();
        let digest = blake3::derive_key("plantao 2026-12 restore of an import", &of);
        RestoreId::from_bytes(digest.first_chunk().copied().unwrap_or_default())
    }

    fn kind_of(&self, subject: ImportSubject) -> Result<ItemKind> {
        Ok(match subject {
            ImportSubject::File(id) => match rows::image(self.requests.view(), id)?.map(|row| row.category()) {
                Some(FileCategory::Documents | FileCategory::UnitDocuments) => ItemKind::Document,
                Some(FileCategory::Images) | None => ItemKind::Image,
            },
            ImportSubject::Booking(_) => ItemKind::Booking,
            ImportSubject::Block(_) => ItemKind::Block,
            ImportSubject::Record(_) => ItemKind::Record,
            ImportSubject::Consent(_) => ItemKind::Consent,
            ImportSubject::Merge(_) | ImportSubject::Patient(_) => ItemKind::Patient,
        })
    }
}

/// Whether undoing the item may need a slot, a CPF or a chart that a newer item has to release first.
fn may_depend_on_newer(item: &ImportItem) -> bool {
    match item.subject {
        ImportSubject::Booking(_) | ImportSubject::Patient(_) => item.before.is_some(),
        ImportSubject::Merge(_) => true,
        _ => false,
    }
}

/// Returns the result that an action predicts for the item's own object.
fn predicted_results(item: &ImportItem, action: &UndoAction) -> UndoResults {
    let step = match action {
        _ if !item.is_counted => return UndoResults::new(),
        UndoAction::Nothing | UndoAction::AbandonUpload(_) => return UndoResults::new(),
        UndoAction::Leave(why) => UndoResult::Left(*why),
        UndoAction::Separate(_) => UndoResult::Restored,
        _ if item.before.is_some() => UndoResult::Restored,
        _ => UndoResult::Withdrawn,
    };
    vec![(item.subject, step)]
}
