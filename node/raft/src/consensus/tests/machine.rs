//! A small state machine for the tests: a set of numbers. It applies a repeated proposal once, as the clinic's rules do.
//!
//! ```text
//! proposal = time i64 BE | number u32 BE          row: 0x20 | number ─► the index of the entry that added it, also the outcome
//! ```

use bytes::Bytes;
use plantao_node_store::storage::metadata::level::FormatLevels;
use plantao_node_types::cbor::DecodeError;
use plantao_node_types::{Changes, ClusterTime, RequestId, View};

use crate::machine::{AppliedEntry, ApplyError, CommittedEntry, RequestDeadline, StateMachine};

pub(super) struct NumberSet;

pub(super) fn add_number(number: u32) -> Bytes {
    [&[0; 8][..], &number.to_be_bytes()].concat().into()
}

pub(super) fn number_key(number: u32) -> Vec<u8> {
    [&[0x20][..], &number.to_be_bytes()].concat()
}

fn decode(proposal: &[u8]) -> Result<(ClusterTime, u32), DecodeError> {
    let (time, number) = proposal.split_first_chunk().ok_or(DecodeError::Truncated)?;
    let number = number.try_into().map_err(|_| DecodeError::Malformed)?;
    Ok((ClusterTime::saturating_from_millis(i64::from_be_bytes(*time)), u32::from_be_bytes(number)))
}

impl StateMachine for NumberSet {
    fn validate_proposal(&self, proposal: &[u8]) -> Result<RequestDeadline, DecodeError> {
        decode(proposal).map(|_| RequestDeadline { not_after_ms: 0, ahead_ms_max: 0, is_set_by_client: false })
    }

    fn stamp_proposal(&self, proposal: &mut [u8], time: ClusterTime) -> Result<(), DecodeError> {
        proposal[..8].copy_from_slice(&time.millis().to_be_bytes());
        Ok(())
    }

    fn apply(&self, rows: &dyn View, entry: CommittedEntry<'_>, _: &FormatLevels) -> Result<AppliedEntry, ApplyError> {
        let index = entry.id.index;
        let (time, number) = decode(entry.proposal).map_err(|source| ApplyError::Entry { index, source })?;
        let earlier = rows.get(&number_key(number)).map_err(|source| ApplyError::View { index, source })?;
        let outcome = earlier.unwrap_or_else(|| index.to_be_bytes().to_vec());
        let changes = Changes::from([(number_key(number), Some(outcome.clone()))]);
        Ok(AppliedEntry { outcome, changes, time: time.max(entry.not_before), new_level: None })
    }

    fn digest_at(&self, _: &dyn View, _: u64) -> Option<[u8; 32]> {
        None
    }

    fn is_node_removed(&self, _: &dyn View, _: u64) -> bool {
        false
    }

    fn with_request_id(&self, _: &[u8], _: RequestId) -> Option<Vec<u8>> {
        None
    }
}
