//! Limits the number of open watch streams.

use plantao_node_raft::transport::{QuotaPermit, Quotas};
use plantao_proto::refusal::refusal_with_help;
use plantao_text::{Phrase, code, text};
use std::sync::Arc;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

/// Each watch holds up to 220 KiB while its client is not reading.
const WATCHES_MAX: usize = 256;
const WATCHES_PER_CALLER_MAX: usize = 64;

/// The id of an actor.
type CallerId = [u8; 16];

/// The open watches of one node.
#[derive(Clone)]
pub(crate) struct WatchQuotas {
    pub(crate) all: Arc<Quotas<()>>,
    pub(crate) by_caller: Arc<Quotas<CallerId>>,
    pub(crate) stopping: CancellationToken,
}

impl WatchQuotas {
    pub(crate) fn new(stopping: CancellationToken) -> Self {
        Self { all: Quotas::new(WATCHES_MAX), by_caller: Quotas::new(WATCHES_PER_CALLER_MAX), stopping }
    }

    pub(crate) fn acquire_permits(&self, caller: CallerId) -> Result<(QuotaPermit<()>, QuotaPermit<CallerId>), Status> {
        Quotas::try_acquire(&self.all, ()).zip(Quotas::try_acquire(&self.by_caller, caller)).ok_or_else(|| {
            let text = text!("request-too-many-watches", all = WATCHES_MAX, per_caller = WATCHES_PER_CALLER_MAX);
            let help = Phrase("request-close-watches");
            refusal_with_help(Code::ResourceExhausted, text, code::BUSY, help)
        })
    }
}
