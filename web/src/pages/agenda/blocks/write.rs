//! Adds and removes several blocks as one change. The cluster accepts them only one by one.

use crate::common::problem::Problem;
use crate::pages::agenda::occupancy;
use crate::session::staff_request::StaffRequest;
use futures_util::future::join_all;
use plantao_client::Error;
use plantao_proto::public::v1::{self, Block};
use std::ops::Range;

const WRITES_AT_ONCE: usize = 16;

/// How to treat existing bookings that overlap a new block.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OverlapPolicy {
    Refuse,
    Keep,
}

/// Adds the blocks. After a refusal, removes the blocks that were already added.
pub(crate) async fn add_blocks(req: &StaffRequest, blocks: &[Block], bookings: OverlapPolicy) -> Result<(), Problem> {
    let request = v1::BlockTimeRequest { keep_bookings: bookings == OverlapPolicy::Keep, ..Default::default() };
    let (added, failure) = write_blocks(req, blocks, &request).await;
    let Some((error, during)) = failure else { return Ok(()) };
    if remove_blocks(req, &added).await.is_err() {
        return Err(partly_applied_problem());
    }
    Err(occupancy::explain_booking_error(req, error, during).await)
}

pub(crate) async fn remove_blocks(req: &StaffRequest, blocks: &[Block]) -> Result<(), Problem> {
    match write_blocks(req, blocks, &v1::BlockTimeRequest { remove: true, ..Default::default() }).await {
        (_, None) => Ok(()),
        (removed, Some((error, _))) if removed.is_empty() => Err(error.into()),
        _ => Err(partly_applied_problem()),
    }
}

/// Stops at the first failure. Returns the blocks that were written, and that failure with its block's time.
async fn write_blocks(
    req: &StaffRequest,
    blocks: &[Block],
    request: &v1::BlockTimeRequest,
) -> (Vec<Block>, Option<(Error, Range<i64>)>) {
    let mut written = Vec::new();
    let mut failure = None;
    for some in blocks.chunks(WRITES_AT_ONCE) {
        let write = |block: &Block| v1::BlockTimeRequest { block: Some(block.clone()), ..request.clone() };
        let answers = join_all(Vec::from_iter(some.iter().map(|block| req.client.block_time(write(block))))).await;
        for (block, answer) in some.iter().zip(answers) {
            match answer {
                Ok(_) => written.push(block.clone()),
                // An unknown outcome must not hide behind a refusal, which says that nothing changed.
                Err(error) if failure.is_none() || matches!(error, Error::Unknown { .. }) => {
                    failure = Some((error, block.start_ms..block.end_ms));
                }
                Err(_) => {}
            }
        }
        if failure.is_some() {
            break;
        }
    }
    (written, failure)
}

fn partly_applied_problem() -> Problem {
    Problem::retry_later("Só uma parte dos horários foi alterada.", "Confira a agenda e tente de novo.")
}
