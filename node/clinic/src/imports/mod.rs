//! Requests of imports (docs/decisions/application.md): comparing a source's items with the cluster's data, the writes that only
//! an import makes, the list of imports, and their undo.

mod compare;
pub(crate) mod convert;
mod convert_held;
mod convert_origins;
pub(crate) mod held;
mod origins;
mod service;
pub(crate) mod source_notes;
mod undo;
mod write;

pub use compare::{ItemComparison, ItemQuery, ItemToCompare, RecordWithoutId, SlotHolder, SourceComparison};
pub(super) use origins::mask_digests;
pub use origins::{ForeignErasures, ImportOriginDraft, record_fingerprint_in_chart};
pub use source_notes::{ImportSourceDetails, SourceSelector};
pub use undo::{UndoBatchResult, UndoMode, UndoResult, UndoTally};
pub use write::{ImportDraft, ImportedBooking};

use crate::pipeline::profiles::AuthorNames;
use crate::pipeline::{Result, handle, is_allowed};
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::rows::{ImportRow, RegularSource};
use plantao_node_rules::{Actor, ClusterTime, ImportId, Role, UnitId, rows};

/// The kinds of objects by which an import's counts are shown to people.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ItemKind {
    Patient,
    Record,
    Consent,
    Booking,
    Block,
    Image,
    Document,
}

/// One page of imports.
pub struct ImportsPage {
    pub imports: Vec<(ImportId, ImportRow)>,
    pub authors: AuthorNames,
    /// Where the next page begins, if there may be one.
    pub next: Option<(ClusterTime, ImportId)>,
    /// The known sources; filled only on the first page.
    pub sources: Vec<(String, RegularSource)>,
}

/// A caller as one actor for each of their roles.
#[derive(Clone)]
struct ActorPerRole {
    actors: Vec<Actor>,
}

impl ActorPerRole {
    /// Whether any of the roles has the permission. A `unit` of `None` means the caller's own unit.
    fn has_permission(&self, module: Module, action: Action, unit: Option<UnitId>) -> bool {
        self.actors.iter().any(|actor| is_allowed(actor, module, action, unit.or(actor.unit)))
    }

    fn may_import(&self) -> bool {
        self.has_permission(Module::Patients, Action::Create, None)
    }
}

handle! {
    /// Writes, compares and undoes imports.
    pub(crate) struct Imports;
}

impl Imports<'_> {
    /// Lists imports, newest first. Imports that the caller may not see are left out, so a page may be shorter than requested.
    ///
    /// # Errors
    /// The caller is no operator and may not import.
    pub(crate) async fn list_imports(
        &self,
        actor: &Actor,
        after: Option<(ClusterTime, ImportId)>,
        limit: usize,
    ) -> Result<ImportsPage> {
        if actor.role != Role::Operator {
            self.authorize_import(actor).await?;
        }
        let mut imports = rows::imports(self.view(), after, limit)?;
        let next = imports.last().filter(|_| imports.len() == limit).map(|(id, row)| (row.started_at, *id));
        imports.retain(|(_, row)| actor.role == Role::Operator || row.is_visible_to(actor));
        let authors = self.profiles().author_names(imports.iter().map(|(_, row)| row.author.id))?;
        let sources = if after.is_none() { rows::regular_sources(self.view())? } else { Vec::new() };
        Ok(ImportsPage { imports, authors, next, sources })
    }

    fn actors_by_role(&self, actor: &Actor) -> Result<ActorPerRole> {
        Ok(ActorPerRole { actors: [vec![*actor], self.actors_in_other_roles(actor)?].concat() })
    }

    /// Checks that the caller may import, and audits a refusal.
    async fn authorize_import(&self, actor: &Actor) -> Result<ActorPerRole> {
        let rights = self.actors_by_role(actor)?;
        if !rights.may_import() {
            return self.deny(actor, Object::Many, None).await;
        }
        Ok(rights)
    }
}
