//! Search tokens for bookings and files. They find an object by its sender's identifier, and a file by the file that it replaces.
//!
//! A replacement changes no row of the replaced file. So withdrawing or undoing the new file makes the former file current again.

use crate::pipeline::content::documents::{identifier_values, replaced_files};
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{Error, ImageContent, Result, handle};
use plantao_node_rules::clinic::identifiers::{IdentifierTokens, objects_with_token};
use plantao_node_rules::command::Tag;
use plantao_node_rules::rows::ImageRow;
use plantao_node_rules::{ImageId, View, rows};
use plantao_text::Phrase;

const IDENTIFIER: &str = "identifier";
pub(crate) const REPLACES: &str = "replaces";
/// Limit on the withdrawn files through which a chain of replacements is followed.
const CHAIN_MAX: usize = 32;

handle! {
    /// Makes the search tokens of documents, and looks them up.
    pub(crate) struct SearchTokens;
}

impl SearchTokens<'_> {
    /// Returns a document's search tokens. A token leaves out the identifier's system, because a search may leave it out.
    pub(crate) fn document_tokens(&self, document: &[u8]) -> Result<IdentifierTokens> {
        let own = identifier_values(document).map(|value| self.keyed_token(IDENTIFIER, value.as_bytes()));
        let replaced = replaced_files(document).into_iter().map(|id| self.keyed_token(REPLACES, &id));
        let tokens = own.chain(replaced).collect::<Result<Vec<_>, _>>()?;
        Ok((!tokens.is_empty()).then_some(tokens))
    }

    /// The bookings and files that may have an identifier with this value.
    pub(crate) fn find_by_identifier(&self, value: &str) -> Result<Vec<[u8; 16]>> {
        let found = objects_with_token(self.view(), self.keyed_token(IDENTIFIER, value.as_bytes())?)?;
        if found.len() == rows::PAGE_ROWS_MAX {
            return Err(Error::Invalid { field: "identifier", why: Phrase("request-matches-too-many-records") });
        }
        Ok(found)
    }

    /// Returns the file that replaces file `id`, if that file is in use and in the same chart.
    pub(crate) fn replacement_of(&self, id: ImageId, row: &ImageRow) -> Result<Option<ImageId>> {
        let token = |id: ImageId| self.keyed_token(REPLACES, id.as_bytes());
        find_replacement(self.view(), &token, id, row, &|id, row| self.decrypt_file_metadata(id, row))
    }

    /// Returns the files that file `id` says it replaces. Where those are withdrawn, also returns the files that they replace.
    pub(crate) fn files_replaced_by(&self, id: ImageId) -> Result<Vec<ImageId>> {
        let mut chain = vec![id];
        for position in 0..CHAIN_MAX {
            let Some(&file) = chain.get(position) else { break };
            let row = rows::image(self.view(), file)?.filter(|row| position == 0 || row.withdrawal.is_some());
            match row.map(|row| self.decrypt_file_metadata(file, &row)) {
                None | Some(Err(Error::Erased)) => {}
                Some(content) => chain.extend(replaced_files(content?.document()).into_iter().map(ImageId::from_bytes)),
            }
        }
        Ok(chain.split_off(1))
    }

    fn decrypt_file_metadata(&self, id: ImageId, row: &ImageRow) -> Result<ImageContent> {
        let key = self.data_key_of(row.owner())?.ok_or(Error::Erased)?;
        self.decrypt_image_metadata(&key, row.owner(), id, &row.content)
    }

    fn keyed_token(&self, purpose: &str, text: &[u8]) -> Result<Tag> {
        self.with_keys(|| self.keyring().account_digest(purpose, text))
    }
}

type DecryptMetadata<'a> = &'a dyn Fn(ImageId, &ImageRow) -> Result<ImageContent>;

pub(crate) fn find_replacement(
    view: &dyn View,
    token: &dyn Fn(ImageId) -> Result<Tag>,
    id: ImageId,
    row: &ImageRow,
    decrypt: DecryptMetadata<'_>,
) -> Result<Option<ImageId>> {
    let mut replaced = vec![id];
    for _ in 0..CHAIN_MAX {
        let Some(former) = replaced.pop() else { break };
        for other in objects_with_token(view, token(former)?)?.into_iter().map(ImageId::from_bytes) {
            if let Some(newer) = rows::image(view, other)?
                && let Some((own, theirs)) = row.patient.zip(newer.patient)
                && readable_registrations(view, own)?.contains(&theirs)
                && replaced_files(decrypt(other, &newer)?.document()).contains(former.as_bytes())
            {
                if newer.withdrawal.is_none() {
                    return Ok(Some(other));
                }
                replaced.push(other);
            }
        }
    }
    Ok(None)
}
