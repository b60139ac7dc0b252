//! The admin service with which operators and auditors prove and list copies. `proof` does the proving. This module
//! limits the requests and streams the progress.
//!
//! A node runs one proof at a time, and a report names at most 1,000 findings.

use super::{ProofOptions, ProofProgress, ProveError, Prover, convert};
use plantao_net::time::millis;
use plantao_node_base::entropy::{SharedEntropy, random};
use plantao_node_base::work;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::{Consistency, Requests};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::{Phrase, text};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

type ResponseSender = mpsc::Sender<Result<v1::ProveResponse, Status>>;

/// The number of chunks that each holder must prove, unless the request gives another number.
const CHALLENGE_CHUNKS: usize = plantao_node_store::chunks::challenge::SAMPLE_CHUNKS;
/// The largest sample of a proof. Checking more chunks is the job of a scrub.
const CHALLENGE_CHUNKS_MAX: usize = 4_096;
/// The default age limit for a copy's last check: one and a half times the default scrub period.
const CHECK_AGE: Duration = Duration::from_secs(45 * 86_400);
/// The limit on concurrent `ListCopies` calls.
const LISTS_MAX: usize = 4;
/// The interval between two progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);
/// The number of progress messages queued for a slow client. Further messages are dropped.
const PROGRESS_QUEUE_MAX: usize = 16;

#[derive(Clone)]
pub struct ProofServices {
    requests: Requests,
    node: Arc<NodeIdentity>,
    entropy: SharedEntropy,
    prover: Prover,
    /// Allows one proof at a time, because each proof reads hundreds of chunks on every node.
    proofs: Arc<Semaphore>,
    lists: Arc<Semaphore>,
}

impl ProofServices {
    pub fn new(requests: Requests, node: Arc<NodeIdentity>, entropy: SharedEntropy, prover: Prover) -> Self {
        let (proofs, lists) = (Arc::new(Semaphore::new(1)), Arc::new(Semaphore::new(LISTS_MAX)));
        Self { requests, node, entropy, prover, proofs, lists }
    }

    async fn stream_proof(self, options: ProofOptions, answers: ResponseSender, _permit: OwnedSemaphorePermit) {
        let started = Instant::now();
        // A proof also works without a quorum; it then states that it is not linearizable.
        let linearizable = self.requests.wait_for_consistency(Consistency::Linearizable).await.is_ok();
        let made_at = self.requests.clock().now();
        let progress = answers.clone();
        let progress_receiver = std::sync::Mutex::new(None::<Instant>);
        let progress_receiver = Arc::new(move |now: ProofProgress| {
            let mut last = progress_receiver.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
            if last.is_none_or(|last| last.elapsed() >= PROGRESS_INTERVAL) {
                *last = Some(Instant::now());
                let _ = progress.try_send(Ok(convert::progress_to_wire(now)));
            }
        });
        let proving =
            self.prover.prove_copies(options, random(&*self.entropy), linearizable, move |now| progress_receiver(now));
        let report = tokio::select! {
            report = proving => report,
            // The client has disconnected.
            () = answers.closed() => return,
        };
        let answer = match report {
            Ok(report) => {
                let took = started.elapsed();
                tracing::info!(
                    verdict = ?report.verdict(),
                    findings = report.findings_total,
                    took_ms = millis(took),
                    "3-2-1 was looked at"
                );
                Ok(convert::proof_report_to_wire(&report, &self.node, options, made_at, took))
            }
            Err(error) => Err(to_status(error)),
        };
        let _ = answers.send(answer).await;
    }
}

fn to_status(error: ProveError) -> Status {
    match error {
        ProveError::State(fault) => status_of(&fault.into()),
        ProveError::Interrupted => localized_status(Code::Unavailable, Phrase("service-node-shutting-down")),
    }
}

impl rpc::admin::ProofService for ProofServices {
    type ProveStream = ReceiverStream<Result<v1::ProveResponse, Status>>;

    async fn prove(&self, request: call::Prove) -> Reply<Self::ProveStream> {
        let request = request.into_inner();
        let challenge_chunks = match usize::try_from(request.challenge_chunks).unwrap_or(usize::MAX) {
            0 => CHALLENGE_CHUNKS,
            asked if asked <= CHALLENGE_CHUNKS_MAX => asked,
            _ => {
                let text = text!("service-too-many-challenge-chunks", max = CHALLENGE_CHUNKS_MAX);
                return Err(localized_status(Code::InvalidArgument, text).into());
            }
        };
        let check_age_max = match request.check_age_ms_max {
            0 => CHECK_AGE,
            asked => Duration::from_millis(asked),
        };
        let permit = Arc::clone(&self.proofs)
            .try_acquire_owned()
            .map_err(|_| localized_status(Code::ResourceExhausted, Phrase("service-another-proof-being-made")))?;
        let (sender, receiver) = mpsc::channel(PROGRESS_QUEUE_MAX);
        let options = ProofOptions { challenge_chunks, check_age_max };
        work::spawn(self.clone().stream_proof(options, sender, permit));
        Ok(ReceiverStream::new(receiver))
    }

    async fn list_copies(&self, request: call::ListCopies) -> Reply<v1::ListCopiesResponse> {
        let of = convert::parse_query(request.get_ref())?;
        let _permit = self
            .lists
            .try_acquire()
            .map_err(|_| localized_status(Code::ResourceExhausted, Phrase("service-too-many-lists-of-copies")))?;
        let page = self.prover.list_copies(of).await.map_err(to_status)?;
        if let super::CopiesQuery::Image(id) = of
            && page.objects.is_empty()
        {
            return Err(localized_status(Code::NotFound, text!("service-there-no-image", id)).into());
        }
        Ok(convert::copies_page_to_wire(&page))
    }
}
