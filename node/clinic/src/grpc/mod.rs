//! Code shared by the public gRPC services. Each handler validates its input, calls the request layer and converts the answer.

pub mod convert;
pub mod credentials;
pub mod validate;
mod watches;

use crate::calls::Calls;
use crate::drafts::Drafts;
use crate::grpc::convert::{ApiResult, Reading};
use crate::grpc::credentials::parse_caller;
use crate::grpc::watches::WatchQuotas;
use crate::outbox::OutboxRequests;
use crate::pipeline::caller::CallerCredential;
use crate::pipeline::draft::Draft;
use crate::pipeline::{Caller, Error, ReadContext, RequestHeader, Requests, WriteResult};
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_proto::public::v1;
use plantao_proto::rpc::public::Reply;
use plantao_proto::rpc::{AdminStatus, ReadRequest, WriteRequest};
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

    /// Proposes one write, and converts its outcome. `parse` makes the draft.
    pub async fn write<T: WriteRequest>(
        &self,
        request: &Request<T>,
        parse: fn(&T) -> ApiResult<Draft>,
    ) -> Reply<Option<v1::WriteOutcome>> {
        let caller = caller_allowing_token(request)?;
        let message = request.get_ref();
        let header = header_of(&self.requests, message)?;
        self.write_draft(&caller, header, T::METHOD, &message.encode_to_vec(), &|| parse(message)).await
    }

    /// The part of [`Self::write`] that is compiled only once. See [`Calls::write`] for the parameters.
    async fn write_draft(
        &self,
        caller: &Caller,
        header: RequestHeader,
        method: &'static str,
        request_bytes: &[u8],
        parse: &(dyn Fn() -> ApiResult<Draft> + Sync),
    ) -> Reply<Option<v1::WriteOutcome>> {
        let draft = parse()?;
        let slot = draft.slot();
        let written = Calls::new(&self.requests).write(caller, header, method, request_bytes, draft).await?;
        let has_same_content = if convert::is_unchanged(&written) {
            // An unchanged write is rare, so parse the message again instead of keeping a copy of every draft.
            Drafts::new(&self.requests).has_same_content(written.index, &parse()?).await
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
    pub async fn begin_read(&self, request: &Request<impl ReadRequest>) -> Reply<Reading> {
        self.begin_reading(&caller_of(request)?, request.get_ref().read_options()).await
    }

    /// Like [`Self::begin_read`], for a request that has no read options.
    pub async fn begin_default_read<T>(&self, request: &Request<T>) -> Reply<Reading> {
        self.begin_reading(&caller_of(request)?, None).await
    }

    /// Like [`Self::begin_read`], but also accepts a program's token.
    pub(crate) async fn begin_read_allowing_token(&self, request: &Request<impl ReadRequest>) -> Reply<Reading> {
        self.begin_reading(&caller_allowing_token(request)?, request.get_ref().read_options()).await
    }

    /// Like `begin_read`, but also returns the request layer to read from, which includes provisional work if the call opts in.
    pub(crate) async fn begin_read_with_view(&self, request: &Request<impl ReadRequest>) -> Reply<(Requests, Reading)> {
        let (requests, context) = self.begin_read_as(&caller_of(request)?, request.get_ref().read_options()).await?;
        Ok((requests, convert::reading(&self.requests, context)))
    }

    async fn begin_reading(&self, caller: &Caller, read: Option<&v1::ReadOptions>) -> Reply<Reading> {
        let (_, context) = self.begin_read_as(caller, read).await?;
        Ok(convert::reading(&self.requests, context))
    }

    pub(crate) async fn begin_read_as(
        &self,
        caller: &Caller,
        read: Option<&v1::ReadOptions>,
    ) -> Reply<(Requests, ReadContext)> {
        let requests = self.request_layer_for(caller, read);
        let consistency = convert::parse_consistency(read)?;
        let context = Calls::new(&requests).begin_read(caller, consistency).await?;
        Ok((requests, context))
    }

    /// Chooses the request layer for a read. An explicitly linearizable read never sees provisional work.
    pub(crate) fn request_layer_for(&self, caller: &Caller, read: Option<&v1::ReadOptions>) -> Requests {
        let is_linearizable = read.is_some_and(|read| read.consistency() == v1::Consistency::Linearizable);
        if is_linearizable { self.requests.clone() } else { self.requests.with_view_for(caller) }
    }
}

/// Identifies the caller. Refuses a program's token, because most calls do not enforce the token's narrower rights.
pub fn caller_of<T>(request: &Request<T>) -> Result<Caller, Status> {
    let who = caller_allowing_token(request)?;
    if matches!(who.person, Some(CallerCredential::Program(_))) { Err(to_status(Error::Denied)) } else { Ok(who) }
}

pub fn caller_allowing_token<T>(request: &Request<T>) -> Result<Caller, Status> {
    Ok(parse_caller(peer_identity(request)?, request.metadata())?)
}

pub fn to_status(error: Error) -> Status {
    if matches!(error, Error::State(_) | Error::Damaged | Error::Journal(crate::journal::JournalWriteError::Broken)) {
        tracing::error!(%error, code = error.code(), "a request failed on this node's own data");
    }
    convert::error_to_status(&error)
}

impl From<Error> for Status {
    fn from(error: Error) -> Self {
        to_status(error)
    }
}

impl From<Error> for AdminStatus {
    fn from(error: Error) -> Self {
        Self(convert::error_to_status(&error))
    }
}

/// Parses a write's header against this node's clock.
pub fn header_of(requests: &Requests, message: &impl WriteRequest) -> ApiResult<RequestHeader> {
    convert::parse_header(message.header(), requests.clock().now())
}

/// Proposes one write that a program's token cannot make. `parse` makes the draft.
pub async fn submit_draft<T: WriteRequest>(
    requests: &Requests,
    request: &Request<T>,
    parse: impl FnOnce(&T) -> ApiResult<Draft>,
) -> Reply<WriteResult> {
    let caller = caller_of(request)?;
    let message = request.get_ref();
    let header = header_of(requests, message)?;
    let draft = parse(message)?;
    Ok(Calls::new(requests).write(&caller, header, T::METHOD, &message.encode_to_vec(), draft).await?)
}

/// Implements the methods whose response is only an outcome, with a `write` like [`PublicServices::write`]. Each line names the
/// method, its request and the function that parses the draft. A booking's line is:
///
/// ```text
/// book: BookRequest => convert::book_draft;
/// ```
#[macro_export]
macro_rules! writes {
    ($($method:ident: $request:ident => $draft:path;)*) => {$(
        async fn $method(
            &self,
            request: tonic::Request<v1::$request>,
        ) -> Result<<v1::$request as plantao_proto::rpc::Unary>::Response, tonic::Status> {
            type Response = <v1::$request as plantao_proto::rpc::Unary>::Response;
            Ok(Response { outcome: self.write(&request, $draft).await? })
        }
    )*};
}

/// Marks a booking's outcome if its unit is silent. The booking stands either way, so a failure here only loses the warning.
pub(crate) fn flag_outcome_if_unit_silent(requests: &Requests, slot: &Slot, outcome: &mut Option<v1::WriteOutcome>) {
    if let Some(v1::WriteOutcome { outcome: Some(v1::write_outcome::Outcome::Confirmed(confirmed)), .. }) = outcome {
        confirmed.unit_is_silent =
            OutboxRequests::new(requests).silent_units(slot).is_ok_and(|units| !units.is_empty());
    }
}
