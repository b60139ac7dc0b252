//! The file `copy.id`, by which the network knows a copy wherever it is mounted.

use super::Error;
use super::place::{Files as _, Place};
use crate::Id;

/// Its name in a place.
pub const COPY_ID_FILE: &str = "copy.id";

impl Place {
    /// The id of the copy that lies here, if there is one.
    ///
    /// # Errors
    /// The place fails.
    pub async fn copy_id(&self) -> Result<Option<Id>, Error> {
        Ok(self.read(COPY_ID_FILE).await?.and_then(|bytes| std::str::from_utf8(&bytes).ok()?.trim().parse().ok()))
    }

    /// Gives the copy this id, or a new one, and returns it.
    ///
    /// # Errors
    /// The place fails.
    pub async fn put_copy_id(&self, id: Option<Id>) -> Result<Id, Error> {
        let id = id.map_or_else(Id::random, Ok).map_err(crate::Error::Randomness)?;
        self.write_with_sum(COPY_ID_FILE, format!("{id}\n").into()).await?;
        Ok(id)
    }
}
