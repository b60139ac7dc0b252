//! The steps of a key rotation that need a recovery key. The recovery key is never stored, and leaves this node only in the
//! response to the operator who asked.

use crate::requests::{Error, Requests, Written};
use plantao_client_core::archive::PublicKey;
use plantao_domain::people::{Change, Manage};
use plantao_domain::rotation::{Cause, NotePaper, Propose, Stage};
use plantao_domain::{Actor, ActorId, Command, KeyId, NodeId, Rejection, Sealed, rows};
use plantao_node_base::work::blocking;
use plantao_node_store::crypto::{PassphraseCost, RecoveryPhrase, RootKey, Slot};
use zeroize::Zeroizing;

impl Requests {
    /// Creates a root key and its recovery key, and proposes the rotation. `paper` is the current recovery key, unless lost.
    ///
    /// # Errors
    /// The recovery key is wrong, the rules reject the rotation, or this node has no root key.
    pub async fn propose_rotation(
        &self,
        operator: Actor,
        (paper, cause): (&str, Cause),
        units: Vec<NodeId>,
        cost: PassphraseCost,
    ) -> Result<(KeyId, Zeroizing<String>), Error> {
        if cause == Cause::PaperLost {
            self.check_is_unit().await?;
        } else {
            self.open_paper(paper, None).await?;
        }
        let (cluster, entropy) = (self.keyring().cluster(), self.0.parts.entropy.clone());
        let making = blocking(move || {
            let (root, phrase) = (RootKey::generate(&*entropy), RecoveryPhrase::generate(&*entropy));
            Slot::seal_recovery(&root, cluster, &phrase, cost, &*entropy)
                .map(|slot| (root.id(), slot, phrase.to_text()))
        });
        let (root, slot, text) = making.await.map_err(|_| Error::Busy)?.map_err(|_| Error::Busy)?;
        let propose = Propose { root, recovery_slot: Sealed(slot.encode()), cause, units };
        self.propose_once(operator, Command::ProposeRotation(propose)).await?.confirmed()?;
        Ok((root, text))
    }

    /// Decrypts a root key with a recovery key: the root key of the `proposed` rotation, or else the current one.
    ///
    /// # Errors
    /// The recovery key is wrong, or this node has no root key.
    pub async fn open_paper(&self, typed: &str, proposed: Option<KeyId>) -> Result<RootKey, Error> {
        let index = self.check_is_unit().await?;
        let slot = match proposed {
            None => rows::recovery_slot(self.view())?.ok_or(Error::Damaged)?,
            Some(root) => {
                let row = rows::rotation(self.view())?.filter(|row| row.root == root && row.stage == Stage::Proposed);
                row.ok_or(Error::Rejected(Rejection::NotThisStep, index))?.recovery_slot
            }
        };
        let slot = Slot::decode(&slot.0).map_err(|_| Error::Damaged)?;
        let phrase = RecoveryPhrase::parse(typed.trim().trim_end_matches('.')).map_err(|_| Error::WrongPaper)?;
        let cluster = self.keyring().cluster();
        let opened = blocking(move || slot.open_recovery(cluster, &phrase)).await.map_err(|_| Error::Busy)?;
        opened.map_err(|_| Error::WrongPaper)
    }

    /// Records that [`Self::open_paper`] succeeded.
    ///
    /// # Errors
    /// As [`Requests::write`].
    pub async fn note_paper(&self, operator: Actor, proposed: Option<KeyId>) -> Result<Written, Error> {
        self.propose_once(operator, Command::NotePaper(NotePaper { proposed })).await
    }

    /// Confirms a person without the usual second person, after [`Self::open_paper`] has succeeded.
    ///
    /// # Errors
    /// As [`Requests::write`].
    pub async fn vouch_for(&self, operator: Actor, person: ActorId) -> Result<Written, Error> {
        let change = Change::by_recovery_key(self.view())?;
        self.propose_once(operator, Command::ManagePerson(Manage(person, change))).await
    }

    /// Returns how many rotations led to this cluster key.
    pub(crate) fn rotations_until(&self, key: &PublicKey) -> Result<u32, Error> {
        let mut rotations = (1..).zip(rows::network_keys(&**self.state())?);
        Ok(rotations.find(|(_, row)| row.after.0 == key.0).map_or(0, |(count, _)| count))
    }

    /// Catches up, checks that this node has the root key, and returns the log index.
    async fn check_is_unit(&self) -> Result<u64, Error> {
        let index = self.catch_up().await?;
        self.follow_rotations()?;
        if self.keyring().is_sealed() { Err(Error::Sealed) } else { Ok(index) }
    }
}
