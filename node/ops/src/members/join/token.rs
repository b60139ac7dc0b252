//! Generates join tokens.

use super::convert::token_digest;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_rules::ops::members::CreateJoinToken;
use plantao_node_rules::{ClusterTime, Command};
use plantao_proto::admin::v1 as admin;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use tonic::{Code, Status};

const TOKEN_LIFETIME_MS_DEFAULT: i64 = 3_600_000;
const TOKEN_LIFETIME_MS_MAX: i64 = 7 * 24 * 3_600_000;

/// A new join token: the text for the operator, and the command that registers it.
pub(crate) struct NewJoinToken {
    /// The secret token, which is shown to the operator only once.
    pub(crate) token: String,
    /// The last instant at which the token is accepted.
    pub(crate) not_after_ms: i64,
    /// The command contains only a digest of the token.
    pub(crate) command: Command,
}

/// Generates the join token that an operator requests.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
pub(crate) fn generate_join_token(
    request: &admin::CreateJoinTokenRequest,
    now: ClusterTime,
    entropy: &dyn Entropy,
) -> Result<NewJoinToken, Status> {
    let lifetime_ms = match request.lifetime_ms {
        0 => TOKEN_LIFETIME_MS_DEFAULT,
        asked => i64::try_from(asked).unwrap_or(i64::MAX),
    };
    if lifetime_ms > TOKEN_LIFETIME_MS_MAX {
        return Err(localized_status(Code::InvalidArgument, Phrase("service-join-token-lifetime")));
    }
    let bytes: [u8; 20] = random(entropy);
    let token = format!("plt-{}", data_encoding::HEXLOWER.encode(&bytes));
    let not_after = ClusterTime::saturating_from_millis(now.millis().saturating_add(lifetime_ms));
    let create = CreateJoinToken { token: token_digest(&token), not_after, keyed: request.keyed, voter: request.voter };
    Ok(NewJoinToken { token, not_after_ms: not_after.millis(), command: Command::CreateJoinToken(create) })
}
