//! The CA's notes of the node id that each join request has got, so that no request gets a second one.
//!
//! A note holds only the public request. The answer stays out, because that of a unit has the root key under the recovery key,
//! which a key rotation would leave behind on the drive.

use super::{Authority, BUNDLE_BYTES_MAX, Error};
use crate::files::{self, Readers};
use plantao_proto::peer::v1::ApplyResponse;
use std::fs;

const FOLDER: &str = "requests";

/// The node id that a request has got.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct GivenId {
    /// The id.
    pub node: u64,
    incarnation: u32,
    at_ms: i64,
}

impl GivenId {
    /// Returns the id in an answer.
    #[must_use]
    pub fn of(answer: &ApplyResponse) -> Option<Self> {
        let joined = answer.joined.as_ref()?;
        Some(Self { node: joined.node_id, incarnation: joined.incarnation, at_ms: answer.now_ms })
    }

    /// Whether the node that has the id in this incarnation, and joined at `joined_ms`, is another server. A restore gives out the
    /// ids after its backup again.
    #[must_use]
    pub const fn is_reused(self, incarnation: u32, joined_ms: i64) -> bool {
        incarnation != self.incarnation && joined_ms > self.at_ms
    }

    fn file_name(self) -> String {
        format!("{}_{}_{}.csr", self.node, self.incarnation, self.at_ms)
    }

    fn from_file_name(name: &str) -> Option<Self> {
        let [node, incarnation, at_ms] = Vec::from_iter(name.strip_suffix(".csr")?.split('_')).try_into().ok()?;
        Some(Self { node: node.parse().ok()?, incarnation: incarnation.parse().ok()?, at_ms: at_ms.parse().ok()? })
    }
}

impl Authority {
    /// Notes the id of a request.
    pub fn note_id(&self, request_pem: &str, given: GivenId) -> Result<(), Error> {
        let folder = self.directory().join(FOLDER);
        let file = folder.join(given.file_name());
        files::create_directory(&folder).map_err(Error::write(&folder))?;
        files::write(&file, request_pem.as_bytes(), Readers::Owner).map_err(Error::write(&file))
    }

    /// Returns the id that this drive has noted for a request.
    pub fn noted_id(&self, request_pem: &str) -> Result<Option<GivenId>, Error> {
        let folder = self.directory().join(FOLDER);
        if !folder.exists() {
            return Ok(None);
        }
        for entry in fs::read_dir(&folder).map_err(Error::read(&folder))? {
            let entry = entry.map_err(Error::read(&folder))?;
            if let Some(given) = entry.file_name().to_str().and_then(GivenId::from_file_name)
                && files::read(&entry.path(), BUNDLE_BYTES_MAX).map_err(Error::read(&entry.path()))?
                    == request_pem.as_bytes()
            {
                return Ok(Some(given));
            }
        }
        Ok(None)
    }
}
