//! Fetches root keys from the other units: a unit's first root key, only once, and the new key of each rotation.

use crate::keys::FetchRootKey;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::consensus::LocalIdentity;
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{KeySlot, KeySlotFile, Keyring, PassphraseCost, RootKey, SlotSecret};
use plantao_proto::peer::v1::FetchRootKeyRequest;
use plantao_proto::rpc;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::{Code, Status};
use tracing::{error, info, warn};

const PAUSE: Duration = Duration::from_millis(500);
const CALL_TIME_MAX: Duration = Duration::from_secs(10);

/// Fetches a root key from the other units. Cheap to clone.
#[derive(Clone)]
pub struct RootKeyFetcher {
    pub requests: Requests,
    pub local_identity: LocalIdentity,
    pub channels: PeerChannels,
}

/// The parameters for storing the root key once it arrives.
pub struct RootSlotOptions {
    /// Identifies the owner of the key slot.
    pub owner: SlotOwner,
    /// The file to which the slot is written.
    pub slot: KeySlotFile,
    /// The secret that wraps the root key.
    pub secret: SlotSecret,
    /// The cost of stretching a passphrase.
    pub cost: PassphraseCost,
    pub entropy: SharedEntropy,
}

impl RootSlotOptions {
    fn store_root_key(&self, keyring: &Keyring, root: RootKey) -> anyhow::Result<()> {
        self.slot.store(&KeySlot::wrap_root_key(&root, self.owner, &self.secret, self.cost, &*self.entropy)?)?;
        Ok(keyring.unseal(root)?)
    }
}

/// Asks the members for the root key until one sends it, stores it in the slot, and unlocks the keyring. Also returns if the
/// request is permanently refused.
pub async fn fetch_root_key(
    requests: Requests,
    local_identity: LocalIdentity,
    channels: PeerChannels,
    options: RootSlotOptions,
) {
    let fetcher = RootKeyFetcher { requests: requests.clone(), local_identity, channels };
    let consensus = requests.consensus();
    let mut has_logged = false;
    loop {
        sleep(PAUSE).await;
        let members = consensus.status().members;
        // A new node hears the leader before it has received the list of members.
        let is_member = members.iter().any(|member| member.id == local_identity.node);
        let is_alone = members.iter().all(|member| member.id == local_identity.node || !member.member.keyed);
        if is_alone && is_member && !has_logged && consensus.leader().is_some() {
            warn!("no other unit can hand over the root key: stop this node and run `plantaod unseal`");
            has_logged = true;
        }
        match fetcher.fetch_from_units(&[]).await {
            Ok(None) => {}
            Ok(Some(root)) => {
                return match options.store_root_key(requests.keyring(), root) {
                    Ok(()) => info!("this node is unsealed; its root slot is written"),
                    Err(error) => error!(%error, "the root key cannot be stored; use the recovery key"),
                };
            }
            Err(refusal) => {
                return error!(reason = refusal.message(), "this node gets no root key and stays sealed");
            }
        }
    }
}

impl RootKeyFetcher {
    /// Returns the fetcher for the task that follows key rotations, which retries even after a refusal.
    pub fn into_rotation_fetcher(self) -> FetchRootKey {
        Arc::new(move |id| {
            let peers = self.clone();
            Box::pin(async move { peers.fetch_from_units(id.as_bytes()).await.ok().flatten() })
        })
    }

    /// Asks each unit once for the root key `root_id`, or for the current key if the id is empty. An error is a permanent
    /// refusal.
    async fn fetch_from_units(&self, root_id: &[u8]) -> Result<Option<RootKey>, Status> {
        let consensus = self.requests.consensus();
        let mut units = consensus.status().members;
        units.retain(|member| member.id != self.local_identity.node && member.member.keyed);
        units.sort_by_key(|member| !crate::signals::links::is_reachable(consensus, member.id));
        for member in units {
            let Ok(channel) = self.channels.channel(member.id, &member.member.peer_address, Lane::Forward) else {
                continue;
            };
            let header = Some(self.local_identity.header(member.id));
            let request = FetchRootKeyRequest { header, root_id: root_id.to_vec().into() };
            match timeout(CALL_TIME_MAX, rpc::call(channel, tonic::Request::new(request))).await {
                Ok(Ok(answer)) => return Ok(answer.root_key.as_ref().try_into().ok().map(RootKey::from_bytes)),
                Ok(Err(status)) if status.code() == Code::PermissionDenied => return Err(status),
                Ok(Err(_)) | Err(_) => {}
            }
        }
        Ok(None)
    }
}
