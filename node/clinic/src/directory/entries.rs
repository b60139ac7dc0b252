//! Lists units, professionals and rooms with their decrypted names, one page at a time.

use super::Directory;
use crate::pipeline::{DirectoryContent, Result};
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::rows::UnitRow;
use plantao_node_rules::{Actor, ClusterTime, PractitionerId, RoomId, UnitId, rows};

/// A professional or a room.
pub(crate) struct UnitResource<I> {
    pub(crate) id: I,
    pub(crate) unit: UnitId,
    pub(crate) content: DirectoryContent,
    pub(crate) retired_at: Option<ClusterTime>,
}

impl Directory<'_> {
    /// Returns a page of units, in id order after the given id.
    ///
    /// # Errors
    /// The caller lacks the permission, or this node cannot decrypt names.
    pub(crate) async fn list_units(
        &self,
        actor: &Actor,
        after: Option<UnitId>,
        limit: usize,
    ) -> Result<Vec<(UnitId, UnitRow, DirectoryContent)>> {
        self.authorize_list(actor, Module::Directory, None).await?;
        let found = rows::units(&**self.state(), after, limit)?;
        let opened = found.into_iter().map(|(id, row)| {
            let content = self.decrypt_directory(id, id.as_bytes(), &row.content)?;
            Ok((id, row, content))
        });
        opened.collect()
    }

    /// Returns a page of the professionals of one unit or of all units, in id order after the given id.
    ///
    /// # Errors
    /// As [`Self::list_units`].
    pub(crate) async fn list_practitioners(
        &self,
        actor: &Actor,
        unit: Option<UnitId>,
        after: Option<PractitionerId>,
        limit: usize,
    ) -> Result<Vec<UnitResource<PractitionerId>>> {
        self.authorize_list(actor, Module::Directory, unit).await?;
        let found = rows::practitioners(&**self.state(), unit, after, limit)?;
        let opened = found.iter().map(|(id, row)| {
            let content = self.decrypt_directory(row.unit, id.as_bytes(), &row.content)?;
            Ok(UnitResource { id: *id, unit: row.unit, content, retired_at: row.retired_at })
        });
        opened.collect()
    }

    /// Returns a page of the rooms of one unit or of all units, in id order after the given id.
    ///
    /// # Errors
    /// As [`Self::list_units`].
    pub(crate) async fn list_rooms(
        &self,
        actor: &Actor,
        unit: Option<UnitId>,
        after: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<UnitResource<RoomId>>> {
        self.authorize_list(actor, Module::Directory, unit).await?;
        let found = rows::rooms(&**self.state(), unit, after, limit)?;
        let opened = found.iter().map(|(id, row)| {
            let content = self.decrypt_directory(row.unit, id.as_bytes(), &row.content)?;
            Ok(UnitResource { id: *id, unit: row.unit, content, retired_at: row.retired_at })
        });
        opened.collect()
    }
}
