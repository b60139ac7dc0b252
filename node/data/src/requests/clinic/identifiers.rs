//! The tokens by which bookings and files are found: by their senders' numbers, and by the files that they replace.
//!
//! A replacement changes no row of the replaced file. So withdrawing the new file, or undoing it, makes the former one current.

use crate::requests::pipeline::read::readable_registrations;
use crate::requests::programs::{identifier_values, replaced_files};
use crate::requests::{Error, ImageContent, Requests};
use plantao_domain::command::Tag;
use plantao_domain::identifiers::{Tokens, objects};
use plantao_domain::rows::{self, ImageRow};
use plantao_domain::upgrade::LEVEL_EVIDENCE;
use plantao_domain::{ImageId, View};

const IDENTIFIER: &str = "identifier";
const REPLACES: &str = "replaces";

impl Requests {
    /// The system of an identifier is no part of its token, because a search may leave it out.
    pub(crate) fn tokens_of(&self, document: &[u8]) -> Result<Tokens, Error> {
        let own = identifier_values(document).map(|value| self.keyed(IDENTIFIER, value.as_bytes()));
        let replaced = replaced_files(document).into_iter().map(|id| self.keyed(REPLACES, &id));
        let tokens = own.chain(replaced).collect::<Result<Vec<_>, _>>()?;
        Ok((!tokens.is_empty() && self.level()? >= LEVEL_EVIDENCE).then_some(tokens))
    }

    /// The bookings and files that may have an identifier with this value.
    pub(in crate::requests) fn identified_by(&self, value: &str) -> Result<Vec<[u8; 16]>, Error> {
        let found = objects(self.view(), self.keyed(IDENTIFIER, value.as_bytes())?)?;
        if found.len() == rows::PAGE_ROWS_MAX {
            return Err(Error::Invalid { field: "identifier", why: "has too many holders: add the patient" });
        }
        Ok(found)
    }

    /// The file in use, in the same chart, that replaces this one.
    pub fn replacement_of(&self, id: ImageId, row: &ImageRow) -> Result<Option<ImageId>, Error> {
        replacement(self.view(), self.keyed(REPLACES, id.as_bytes())?, id, row, &|id, row| self.content_of(id, row))
    }

    /// The files that this one says it replaces.
    pub(in crate::requests) fn replaced_by(&self, id: ImageId) -> Result<Vec<ImageId>, Error> {
        match rows::image(self.view(), id)?.map(|row| self.content_of(id, &row)) {
            None | Some(Err(Error::Erased)) => Ok(Vec::new()),
            Some(content) => Ok(replaced_files(content?.document()).into_iter().map(ImageId::from_bytes).collect()),
        }
    }

    fn content_of(&self, id: ImageId, row: &ImageRow) -> Result<ImageContent, Error> {
        self.open_image(&*self.key(row.owner())?.ok_or(Error::Erased)?, row.owner(), id, &row.content)
    }

    fn keyed(&self, purpose: &str, text: &[u8]) -> Result<Tag, Error> {
        self.with_keys(|| self.keyring().people_digest(purpose, text))
    }
}

impl crate::requests::pipeline::plaintext::Plaintext<'_> {
    /// As [`Requests::replacement_of`].
    pub fn replacement_of(&self, id: ImageId, row: &ImageRow) -> Result<Option<ImageId>, Error> {
        let token = self.keyring.people_digest(REPLACES, id.as_bytes()).map_err(|_| Error::Damaged)?;
        replacement(self.view(), token, id, row, &|id, row| self.image(id, row))
    }
}

type Open<'a> = &'a dyn Fn(ImageId, &ImageRow) -> Result<ImageContent, Error>;

fn replacement(
    view: &dyn View,
    token: Tag,
    id: ImageId,
    row: &ImageRow,
    open: Open<'_>,
) -> Result<Option<ImageId>, Error> {
    for other in objects(view, token)?.into_iter().map(ImageId::from_bytes) {
        if let Some(newer) = rows::image(view, other)?.filter(|newer| newer.withdrawal.is_none())
            && let Some((own, theirs)) = row.patient.zip(newer.patient)
            && readable_registrations(view, own)?.contains(&theirs)
            && replaced_files(open(other, &newer)?.document()).contains(id.as_bytes())
        {
            return Ok(Some(other));
        }
    }
    Ok(None)
}
