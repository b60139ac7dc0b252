//! The client of `plantao.peer.v1.ArchiveService`: grants for nodes without the root key, and files for another node's drill.

use bytes::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::services::receive_file;
use plantao_net::archive::{self, ArchiveSource, ArchiveWritePermit, Catalog, PublicKey, SignedArchivePermit};
use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::privacy::Privacy;
use plantao_node_raft::consensus::LocalIdentity;
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::archive_service_client::ArchiveServiceClient;
use std::time::Duration;
use tokio::time::timeout;
use tonic::transport::Channel;

const GRANT_TIME_MAX: Duration = Duration::from_secs(3);
pub(super) const FLUSH_TIME_MAX: Duration = Duration::from_secs(10);

/// A client for the archives of the other nodes. Cheap to clone.
#[derive(Clone)]
pub struct ArchivePeers {
    requests: Requests,
    cluster_name: String,
    own_identity: LocalIdentity,
    channels: PeerChannels,
}

/// A client for one other node's archive.
pub struct PeerArchive {
    node: u64,
    client: ArchiveServiceClient<Channel>,
    header: Option<wire::PeerHeader>,
}

impl ArchivePeers {
    /// Creates the client of node `own_identity` in the cluster named `cluster_name`.
    pub fn new(requests: Requests, cluster_name: String, own_identity: LocalIdentity, channels: PeerChannels) -> Self {
        Self { requests, cluster_name, own_identity, channels }
    }

    /// Returns the grant for this node's key after `rotations` key rotations. A node with the root key signs the grant itself.
    /// Any other node gets it from the first unit that answers.
    pub(super) async fn obtain_signing_grant(&self, key: PublicKey, rotations: usize) -> Option<SignedArchivePermit> {
        let own = self.own_identity.node;
        if let Some((grant, _)) = self.sign_grant(own, key).filter(|(_, after)| *after as usize == rotations) {
            return Some(grant);
        }
        // Only units are asked, because any other node could name its own key as the recipient.
        for (_, mut peer) in self.peer_archives().into_iter().filter(|(keyed, _)| *keyed).collect::<Vec<_>>() {
            let request = wire::GetGrantRequest { header: peer.header, node_key: key.to_bytes().to_vec().into() };
            if let Ok(Ok(answer)) = timeout(GRANT_TIME_MAX, peer.client.get_grant(request)).await
                && let Some(grant) = SignedArchivePermit::parse(&answer.get_ref().grant)
                && (grant.node, grant.node_key, answer.get_ref().rotations as usize) == (own, key, rotations)
            {
                return Some(grant);
            }
        }
        None
    }

    /// Returns the archive of the first node that answers. Off-site nodes are asked first, because they survive a disaster.
    pub async fn first_peer_archive(&self) -> Option<(Catalog, PeerArchive)> {
        let mut peer_archives = self.peer_archives();
        peer_archives.sort_by_key(|(keyed, _)| *keyed);
        for (_, mut peer) in peer_archives {
            let request = wire::GetHeadRequest { header: peer.header.clone() };
            if let Ok(Ok(answer)) = timeout(FLUSH_TIME_MAX * 2, peer.client.get_head(request)).await
                && let Ok(catalog) = Catalog::load(&peer, &answer.get_ref().series, &answer.get_ref().head).await
            {
                return Some((catalog, peer));
            }
        }
        None
    }

    /// Signs a grant for `node_key`. Also returns the number of rotations that led to the signing key.
    pub(super) fn sign_grant(&self, node: u64, node_key: PublicKey) -> Option<(SignedArchivePermit, u32)> {
        let keys = Privacy::new(&self.requests).signing_keys().ok()?;
        let rotations = Privacy::new(&self.requests).rotation_count_of(&keys.signer().public_key()).ok()?;
        let grant = ArchiveWritePermit {
            cluster: self.cluster_name.clone(),
            cluster_id: Id::from_bytes(*self.own_identity.cluster.as_bytes()),
            cluster_key: keys.signer().public_key(),
            recipient: keys.recipient(),
            node,
            node_key,
        };
        Some((grant.sign(keys.signer()), rotations))
    }

    /// Returns a client for each other member, with whether that member may have the root key.
    fn peer_archives(&self) -> Vec<(bool, PeerArchive)> {
        let others =
            self.requests.consensus().status().members.into_iter().filter(|other| other.id != self.own_identity.node);
        let connect = others.filter_map(|other| {
            let channel = self.channels.channel(other.id, &other.member.peer_address, Lane::Capped).ok()?;
            let header = Some(self.own_identity.header(other.id));
            let client = ArchiveServiceClient::new(channel);
            Some((other.member.keyed, PeerArchive { node: other.id, client, header }))
        });
        connect.collect()
    }
}

#[tonic::async_trait]
impl ArchiveSource for PeerArchive {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, archive::Error> {
        let request = wire::ReadFileRequest { header: self.header.clone(), path: path.to_owned() };
        let call = async { Ok(self.client.clone().read_file(request).await?.into_inner().map_ok(|piece| piece.piece)) };
        receive_file(call).await.map_err(|status| archive::Error::Io {
            path: format!("{path} (node {})", self.node),
            source: std::io::Error::other(status.message().to_owned()),
        })
    }
}
