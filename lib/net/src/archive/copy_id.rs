//! The file `copy.id`, by which the cluster recognises a backup copy at any mount point.

use super::Error;
use super::format::name::COPY_ID_FILE;
use super::format::source::ArchiveSource as _;
use super::location::ArchiveLocation;
use crate::id::Id;

impl ArchiveLocation {
    /// Returns the id of the backup copy in this location, if there is a copy.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn copy_id(&self) -> Result<Option<Id>, Error> {
        Ok(self.read(COPY_ID_FILE).await?.and_then(|bytes| std::str::from_utf8(&bytes).ok()?.trim().parse().ok()))
    }

    /// Writes `id`, or a new id if `id` is `None`, and returns the written id.
    ///
    /// # Errors
    /// The disk or bucket fails.
    pub async fn put_copy_id(&self, id: Option<Id>) -> Result<Id, Error> {
        let id = id.map_or_else(Id::random, Ok).map_err(Error::Randomness)?;
        self.write_with_checksum(COPY_ID_FILE, format!("{id}\n").into()).await?;
        Ok(id)
    }
}
