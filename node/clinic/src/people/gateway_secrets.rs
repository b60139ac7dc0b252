//! Encrypts and decrypts the gateway's secrets. They are encrypted like people's secrets, so only a unit can read them.

use super::People;
use crate::pipeline::Result;
use minicbor::{Decode, Encode};
use plantao_node_rules::{ActorId, Sealed};

/// The secrets are bound to an id that no person has, and to a part number that no person's data uses.
const NO_PERSON: ActorId = ActorId::from_bytes([0; 16]);
const GATEWAY_PART: u32 = 0xd8;

/// The gateway's secrets. The type has no `Debug`, so that they cannot reach a service log.
#[derive(Clone, Default, Encode, Decode)]
pub struct GatewaySecrets {
    /// Empty until the first certificate has arrived.
    #[n(0)]
    pub certificate_pem: String,
    #[n(1)]
    pub key_pem: String,
    /// The key with which the web app encrypts session tokens for the gateway.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub gateway_token_key: [u8; 32],
    /// `None` if the operator supplies the certificate.
    #[n(3)]
    pub account: Option<AcmeAccount>,
    /// The account from before a key rotation, until its certificate is replaced and revoked. Only rows that were written
    /// at format level 6 hold one.
    #[n(4)]
    pub exposed_account: Option<AcmeAccount>,
    /// A new account that waits for its CAA record or its first certificate.
    #[n(5)]
    pub next_account: Option<AcmeAccount>,
}

#[derive(Clone, Encode, Decode)]
pub struct AcmeAccount {
    #[n(0)]
    pub directory: String,
    /// Root certificates for a CA whose server the system does not trust.
    #[n(1)]
    pub roots_pem: String,
    /// The account's URL and key, as JSON.
    #[n(2)]
    pub credentials: String,
    /// The generation of the cluster's keys in which the account was created.
    #[n(3)]
    pub generation: u32,
}

impl People<'_> {
    pub fn encrypt_gateway_secrets(&self, secrets: &GatewaySecrets) -> Result<Sealed> {
        self.profiles().encrypt_with_people_key(NO_PERSON, GATEWAY_PART, secrets)
    }

    pub fn decrypt_gateway_secrets(&self, sealed: &Sealed) -> Result<GatewaySecrets> {
        self.profiles().decrypt_with_people_key(NO_PERSON, GATEWAY_PART, sealed)
    }
}
