//! Lists units, professionals and rooms with their decrypted names, one page at a time, and renames them.

use crate::pipeline::former_names::rename;
use crate::pipeline::handle::{DirectoryContent, Error, Requests};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::directory::{DirectoryEntryId, Rename};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, UnitRow};
use plantao_node_rules::{Actor, ClusterTime, Command, PractitionerId, Rejection, RoomId, UnitId, rows};

/// A professional or a room: its id, its unit, its names, and when it was retired.
pub(crate) type UnitResource<I> = (I, UnitId, DirectoryContent, Option<ClusterTime>);

impl Requests {
    /// Returns a page of units, in id order after the given id.
    ///
    /// # Errors
    /// The caller lacks the permission, or this node cannot decrypt names.
    pub async fn units(
        &self,
        actor: &Actor,
        after: Option<UnitId>,
        limit: usize,
    ) -> Result<Vec<(UnitId, UnitRow, DirectoryContent)>, Error> {
        self.authorize_read(actor, Module::Directory, None, Object::Many, None).await?;
        let found = rows::units(&**self.state(), after, limit)?;
        let opened = found.into_iter().map(|(id, row)| {
            let content = self.directory(id, id.as_bytes(), &row.content)?;
            Ok((id, row, content))
        });
        opened.collect()
    }

    /// Returns a page of the professionals of one unit or of all units, in id order after the given id.
    ///
    /// # Errors
    /// As [`Requests::units`].
    pub async fn practitioners(
        &self,
        actor: &Actor,
        unit: Option<UnitId>,
        after: Option<PractitionerId>,
        limit: usize,
    ) -> Result<Vec<UnitResource<PractitionerId>>, Error> {
        self.authorize_read(actor, Module::Directory, unit, Object::Many, None).await?;
        let found = rows::practitioners(&**self.state(), unit, after, limit)?;
        let opened = found.iter().map(|(id, row)| {
            Ok((*id, row.unit, self.directory(row.unit, id.as_bytes(), &row.content)?, row.retired_at))
        });
        opened.collect()
    }

    /// Returns a page of the rooms of one unit or of all units, in id order after the given id.
    ///
    /// # Errors
    /// As [`Requests::units`].
    pub async fn rooms(
        &self,
        actor: &Actor,
        unit: Option<UnitId>,
        after: Option<RoomId>,
        limit: usize,
    ) -> Result<Vec<UnitResource<RoomId>>, Error> {
        self.authorize_read(actor, Module::Directory, unit, Object::Many, None).await?;
        let found = rows::rooms(&**self.state(), unit, after, limit)?;
        let opened = found.iter().map(|(id, row)| {
            Ok((*id, row.unit, self.directory(row.unit, id.as_bytes(), &row.content)?, row.retired_at))
        });
        opened.collect()
    }

    /// Builds a rename command. The new content is derived from the stored content, so this node catches up first.
    pub(crate) async fn rename_command(&self, id: DirectoryEntryId, name: String) -> Result<Command, Error> {
        let index = self.catch_up().await?;
        let entry = id.read(&**self.state())?.ok_or(Error::Rejected(Rejection::Unknown { what: id.kind() }, index))?;
        let mut content = self.directory(entry.unit, id.as_bytes(), &entry.content)?;
        if content.name == name {
            return Ok(Command::Rename(Rename { entry: id, content: entry.content }));
        }
        rename(&mut content.name, &mut content.former_names, name, self.consensus().cluster_time());
        let key = self.existing_key(KeyOwner::Unit(entry.unit), ObjectKind::Unit).await?;
        let content = self.encrypt_directory(&key, entry.unit, id.as_bytes(), &content);
        Ok(Command::Rename(Rename { entry: id, content }))
    }
}
