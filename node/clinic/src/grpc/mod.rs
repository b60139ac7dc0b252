//! Code shared by the public gRPC services. Each handler validates its input, calls the request layer and converts the answer.

pub mod convert;
pub mod credentials;
pub mod validate;
mod watches;

use crate::calls::Calls;
use crate::drafts::Drafts;
use crate::grpc::credentials::parse_caller;
use crate::grpc::watches::WatchQuotas;
use crate::outbox::OutboxRequests;
use crate::pipeline::caller::CallerCredential;
use crate::pipeline::draft::Draft;
use crate::pipeline::{Caller, Error, ReadContext, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_proto::public::v1;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Status};

/// All public services of one node.
#[derive(Clone)]
pub struct PublicServices {
    pub(crate) requests: Requests,
    pub(crate) watches: WatchQuotas,
}

impl PublicServices {
    pub fn new(requests: Requests) -> Self {
        Self { requests, watches: WatchQuotas::new(CancellationToken::new()) }
    }

    /// Ends the watch streams when `stopping` is cancelled, because an open stream would delay the server's shutdown.
    #[must_use]
    pub fn with_shutdown(self, stopping: CancellationToken) -> Self {
        Self { requests: self.requests, watches: WatchQuotas::new(stopping) }
    }

    pub fn requests(&self) -> &Requests {
        &self.requests
    }

    /// Proposes one write, and converts its outcome. `parse` makes the draft; see [`Calls::write`] for the other parameters.
    pub async fn write(
        &self,
        caller: &Caller,
        header: Option<&v1::RequestHeader>,
        method: &'static str,
        request_bytes: &[u8],
        parse: &(dyn Fn() -> Result<Draft, Error> + Sync),
    ) -> Result<Option<v1::WriteOutcome>, Status> {
        let header = convert::parse_header(header, self.requests.clock().now()).map_err(to_status)?;
        let draft = parse().map_err(to_status)?;
        let slot = draft.slot();
        let written =
            Calls::new(&self.requests).write(caller, header, method, request_bytes, draft).await.map_err(to_status)?;
        let has_same_content = if convert::is_unchanged(&written) {
            // An unchanged write is rare, so parse the message again instead of keeping a copy of every draft.
            Drafts::new(&self.requests).has_same_content(written.index, &parse().map_err(to_status)?).await
        } else {
            None
        };
        let mut outcome = convert::compared_outcome_to_wire(written, has_same_content);
        if let Some(slot) = slot.filter(|_| caller.accepts_provisional) {
            flag_outcome_if_unit_silent(&self.requests, &slot, &mut outcome);
        }
        Ok(outcome)
    }

    /// Begins a read: identifies the caller, waits for the requested consistency, and returns the log position reached.
    pub async fn begin_read<T>(
        &self,
        request: &Request<T>,
        read: Option<&v1::ReadOptions>,
    ) -> Result<ReadContext, Status> {
        self.begin_read_with_view(request, read).await.map(|(_, context)| context)
    }

    /// Like `begin_read`, but also returns the request layer to read from, which includes provisional work if the call opts in.
    pub(crate) async fn begin_read_with_view<T>(
        &self,
        request: &Request<T>,
        read: Option<&v1::ReadOptions>,
    ) -> Result<(Requests, ReadContext), Status> {
        self.begin_read_as(&caller_of(request)?, read).await
    }

    /// Like [`Self::begin_read`], but also accepts a program's token.
    pub(crate) async fn begin_read_allowing_token<T>(
        &self,
        request: &Request<T>,
        read: Option<&v1::ReadOptions>,
    ) -> Result<ReadContext, Status> {
        self.begin_read_as(&caller_allowing_token(request)?, read).await.map(|(_, context)| context)
    }

    pub(crate) async fn begin_read_as(
        &self,
        caller: &Caller,
        read: Option<&v1::ReadOptions>,
    ) -> Result<(Requests, ReadContext), Status> {
        let requests = self.request_layer_for(caller, read);
        let consistency = convert::parse_consistency(read).map_err(to_status)?;
        let context = Calls::new(&requests).begin_read(caller, consistency).await.map_err(to_status)?;
        Ok((requests, context))
    }

    /// Chooses the request layer for a read. An explicitly linearizable read never sees provisional work.
    pub(crate) fn request_layer_for(&self, caller: &Caller, read: Option<&v1::ReadOptions>) -> Requests {
        let is_linearizable = read.is_some_and(|read| read.consistency() == v1::Consistency::Linearizable);
        if is_linearizable { self.requests.clone() } else { self.requests.with_view_for(caller) }
    }
}

/// Identifies the caller. Refuses a program's token, because most calls do not enforce the token's narrower rights.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
pub fn caller_of<T>(request: &Request<T>) -> Result<Caller, Status> {
    let who = caller_allowing_token(request)?;
    if matches!(who.person, Some(CallerCredential::Program(_))) { Err(to_status(Error::Denied)) } else { Ok(who) }
}

#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
pub fn caller_allowing_token<T>(request: &Request<T>) -> Result<Caller, Status> {
    parse_caller(peer_identity(request)?, request.metadata()).map_err(to_status)
}

pub fn to_status(error: Error) -> Status {
    if matches!(error, Error::State(_) | Error::Damaged | Error::Journal(crate::journal::JournalWriteError::Broken)) {
        tracing::error!(%error, code = error.code(), "a request failed on this node's own data");
    }
    convert::error_to_status(&error)
}

/// Implements a service's unary writes with [`PublicServices::write`]. Each line names the method, its messages, the label of the
/// request and the function that parses the draft. Any other methods of the service follow the lines. A booking's line is:
///
/// ```text
/// book: BookRequest -> BookResponse, "Book", convert::book_draft;
/// ```
#[macro_export]
macro_rules! writes {
    ($service:ident for $type:ty; $($method:ident: $request:ident -> $response:ident, $label:literal, $draft:expr;)*; $($rest:item)*) => {
        impl plantao_proto::rpc::public::$service for $type {
            $(async fn $method(
                &self,
                request: tonic::Request<v1::$request>,
            ) -> Result<tonic::Response<v1::$response>, tonic::Status> {
                let caller = $crate::grpc::caller_allowing_token(&request)?;
                let message = request.into_inner();
                let bytes = prost::Message::encode_to_vec(&message);
                let outcome = self.write(&caller, message.header.as_ref(), $label, &bytes, &|| $draft(&message)).await?;
                Ok(tonic::Response::new(v1::$response { outcome }))
            })*
            $($rest)*
        }
    };
}

/// Marks a booking's outcome if its unit is silent. The booking stands either way, so a failure here only loses the warning.
pub(crate) fn flag_outcome_if_unit_silent(requests: &Requests, slot: &Slot, outcome: &mut Option<v1::WriteOutcome>) {
    if let Some(v1::WriteOutcome { outcome: Some(v1::write_outcome::Outcome::Confirmed(confirmed)), .. }) = outcome {
        confirmed.unit_is_silent =
            OutboxRequests::new(requests).silent_units(slot).is_ok_and(|units| !units.is_empty());
    }
}
