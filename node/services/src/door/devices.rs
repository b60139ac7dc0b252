//! Keeps the evidence that each browser in use could go on (`plantao_domain::door::devices`).

use super::Door;
use plantao_domain::door::devices::{Device, NoteDevice, NotePageMark, device, devices};
use plantao_domain::{Command, rows};
use plantao_node_data::requests::Error;
use plantao_text::{Lang, say};
use std::time::Duration;
use tokio::time::sleep;

const LOOK_EVERY: Duration = Duration::from_secs(1);

impl Door {
    /// Stands for the door's name, for a certificate of the operator's, and for the computers that answer under it. Never 0.
    pub(crate) fn mark(&self) -> u64 {
        let name = self.open().map(|open| {
            // Browsers may not trust it, or it may lack its intermediate. An authority renews with a whole chain.
            let own = open.row.validity.filter(|_| open.row.account.is_empty()).map_or(0, |(from, _)| from.millis());
            format!("{}:{} {own}", open.row.name, open.row.ports.pages)
        });
        let gates = self.requests().consensus().status().members.into_iter().filter(|one| !one.member.keyed);
        let text = String::from_iter(
            name.into_iter().chain(gates.map(|one| format!(" {} {}", one.id, one.member.peer_address))),
        );
        blake3::hash(text.as_bytes()).as_bytes().first_chunk().map_or(1, |bytes| u64::from_be_bytes(*bytes).max(1))
    }

    /// Whether a manager has excused it.
    pub(crate) async fn note_device(&self, note: NoteDevice) -> Result<bool, Error> {
        let known = device(self.requests().view(), &note.id)?;
        // A browser is not to blame while nobody reaches an open door.
        if note.reach.is_none() && self.is_out_of_reach().await {
            return Err(Error::Busy);
        }
        self.propose_as_node(Command::NoteDevice(note)).await?;
        Ok(known.is_some_and(|known| known.is_excused))
    }

    /// A node without the root key cannot read the name.
    pub(crate) fn last_user(&self, device: &Device, lang: Lang) -> String {
        let row = rows::person(self.requests().view(), device.last.person).ok().flatten();
        row.and_then(|row| self.requests().profile(&row).ok())
            .map_or_else(|| say!(lang, "claim-somebody"), |profile| profile.name)
    }

    /// Only this node learns that its page has a new address or root.
    pub(super) async fn follow_page_mark(&self) {
        let mut followed = None;
        loop {
            sleep(LOOK_EVERY).await;
            let mark = self.0.parts.pages.own_mark(self.requests().node().0);
            if let Some(new) = mark.filter(|_| mark != followed)
                && self.void_evidence(new).await.is_ok()
            {
                followed = mark;
            }
        }
    }

    async fn void_evidence(&self, page_mark: u64) -> Result<(), Error> {
        // After a power cut, the rows may still lack the newest evidence.
        self.requests().settle(plantao_node_data::requests::Consistency::Linearizable).await?;
        if devices(self.requests().view())?.iter().any(|device| device.predates(self.requests().node(), page_mark)) {
            self.propose_as_node(Command::NotePageMark(NotePageMark(page_mark))).await?;
        }
        Ok(())
    }
}
