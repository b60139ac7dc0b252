//! Records the evidence that each browser in use could fail over to the gateway (`plantao_node_rules::door::devices`).

use super::Gateway;
use plantao_messages::{Lang, say};
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::profiles::Profiles;
use plantao_node_rules::ops::gateway::devices::{ClinicDevice, NoteDevice, NoteWebAppFingerprint, device, devices};
use plantao_node_rules::{Command, rows};
use std::time::Duration;
use tokio::time::sleep;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl Gateway {
    /// Hashes the gateway's name, any operator-supplied certificate, and the off-site nodes that serve the name. Never returns 0.
    pub(crate) fn config_fingerprint(&self) -> u64 {
        let name = self.open_state().map(|open| {
            // Browsers may not trust an operator's new certificate, or it may lack its intermediate. ACME renewals have a full
            // chain.
            let own = open.row.validity.filter(|_| open.row.account.is_empty()).map_or(0, |(from, _)| from.millis());
            format!("{}:{} {own}", open.row.name, open.row.ports.browsers)
        });
        let gates = self.consensus().status().members.into_iter().filter(|one| !one.member.keyed);
        let gates = gates.map(|one| format!(" {} {}", one.id, one.member.peer_address));
        let text = String::from_iter(name.into_iter().chain(gates));
        blake3::hash(text.as_bytes()).as_bytes().first_chunk().map_or(1, |bytes| u64::from_be_bytes(*bytes).max(1))
    }

    /// Records a browser's evidence, and returns whether a manager has excused that browser.
    pub(crate) async fn record_failover_evidence(&self, note: NoteDevice) -> Result<bool, Error> {
        let known = device(self.requests().view(), &note.id)?;
        // A browser's failure is not recorded while this unit cannot reach the open gateway either.
        if note.evidence.is_none() && self.probe_gateway_is_unreachable().await {
            return Err(Error::Busy);
        }
        self.propose_as_node(Command::NoteDevice(note)).await?;
        Ok(known.is_some_and(|known| known.is_excused))
    }

    /// Returns the name of the browser's last user, or "somebody" on a node without the root key, which cannot read names.
    pub(crate) fn last_user_name(&self, device: &ClinicDevice, lang: Lang) -> String {
        let row = rows::person(self.requests().view(), device.last_use.person).ok().flatten();
        row.and_then(|row| Profiles::new(self.requests()).decrypt_profile(&row).ok())
            .map_or_else(|| say!(lang, "claim-somebody"), |profile| profile.name)
    }

    /// Voids older evidence when this node's web app gets a new address or root certificate. No other node learns of that change.
    pub(super) async fn watch_web_app_fingerprint(&self) {
        let mut followed = None;
        loop {
            sleep(POLL_INTERVAL).await;
            let mark = self.shared.parts.web_apps.own_web_app_fingerprint(self.requests().node().get());
            if let Some(new) = mark.filter(|_| mark != followed)
                && self.invalidate_failover_evidence(new).await.is_ok()
            {
                followed = mark;
            }
        }
    }

    async fn invalidate_failover_evidence(&self, web_app_mark: u64) -> Result<(), Error> {
        // After a power cut, the rows may still lack the newest evidence.
        self.requests().wait_for_consistency(plantao_node_clinic::pipeline::Consistency::Linearizable).await?;
        let node = self.requests().node();
        if devices(self.requests().view())?.iter().any(|device| device.is_reach_evidence_outdated(node, web_app_mark)) {
            self.propose_as_node(Command::NoteWebAppFingerprint(NoteWebAppFingerprint(web_app_mark))).await?;
        }
        Ok(())
    }
}
