//! Requests of imports (docs/decisions/application.md): comparing a source's items with the cluster's data, the writes that only
//! an import makes, the list of imports, and their undo.

mod compare;
mod held;
pub(in crate::requests) mod memory;
mod origins;
mod undo;
mod write;

pub use compare::{Comparison, Finding, Holder, ItemToCompare, Nameless, Query};
pub use held::{HeldDraft, OpenHeld, PlainRecord};
pub use memory::{OpenSource, SourceOf};
pub(super) use origins::masked;
pub use origins::{ErasedElsewhere, OriginDraft, essence_in_chart};
pub use undo::{Step, Tally, UndoMode, UndoPart};
pub use write::{Booking, ImportDraft};

use super::undo::Authors;
use super::{Error, Requests};
use plantao_domain::access::{Decision, decide};
use plantao_domain::audit::{Action, Module, Object};
use plantao_domain::rows::{self, ImportRow, SourceRow};
use plantao_domain::{Actor, ClusterTime, ImportId, Role, UnitId};

/// The reason that an importer gives to an *encaixe*.
pub const ENCAIXE_REASON: &str = "importado";

/// The kinds of objects by which an import's counts are shown to people.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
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
    pub authors: Authors,
    /// Where the next page begins, if there may be one.
    pub next: Option<(ClusterTime, ImportId)>,
    /// The known sources; filled only on the first page.
    pub sources: Vec<(String, SourceRow)>,
}

/// A caller as one actor for each of their roles.
#[derive(Clone)]
struct Rights(Vec<Actor>);

impl Rights {
    /// Whether any of the roles has the permission. A `unit` of `None` means the caller's own unit.
    fn has(&self, module: Module, action: Action, unit: Option<UnitId>) -> bool {
        self.0.iter().any(|actor| decide(actor, module, action, unit.or(actor.unit)) == Decision::Allowed)
    }

    fn may_import(&self) -> bool {
        self.has(Module::Patients, Action::Create, None)
    }
}

impl Requests {
    /// Lists imports, newest first. Imports that the caller may not see are left out, so a page may be shorter than requested.
    ///
    /// # Errors
    /// The caller is no operator and may not import.
    pub async fn list_imports(
        &self,
        actor: &Actor,
        after: Option<(ClusterTime, ImportId)>,
        limit: usize,
    ) -> Result<ImportsPage, Error> {
        if actor.role != Role::Operator {
            self.importer(actor).await?;
        }
        let mut imports = rows::imports(self.view(), after, limit)?;
        let next = imports.last().filter(|_| imports.len() == limit).map(|(id, row)| (row.begun_at, *id));
        imports.retain(|(_, row)| actor.role == Role::Operator || row.is_seen_by(actor));
        let authors = self.author_names(imports.iter().map(|(_, row)| row.author.id))?;
        let sources = if after.is_none() { rows::regular_sources(self.view())? } else { Vec::new() };
        Ok(ImportsPage { imports, authors, next, sources })
    }

    fn rights_of(&self, actor: &Actor) -> Result<Rights, Error> {
        Ok(Rights([vec![*actor], self.in_other_roles(actor)?].concat()))
    }

    /// Checks that the caller may import, and audits a refusal.
    async fn importer(&self, actor: &Actor) -> Result<Rights, Error> {
        let rights = self.rights_of(actor)?;
        if !rights.may_import() {
            self.note(actor, Object::Many, None, None).await?;
            return Err(Error::Denied);
        }
        Ok(rights)
    }
}
