//! The public gRPC services. Each handler validates its input, calls the request layer and converts the answer.

mod about;
mod agenda;
mod audit;
mod batches;
mod changes;
mod check;
mod computers;
mod condition;
mod consents;
pub mod convert;
mod convert_lock;
mod convert_protection;
mod directory;
mod door;
mod files;
mod history;
mod images;
mod imports;
mod outbox;
mod oversight;
mod patients;
mod people;
mod privacy;
mod programs;
mod records;
mod repositories;

pub use about::{HealthPublisher, add_reflection};
pub use computers::ComputerServices;
pub use condition::ConditionServices;
pub use images::ImageServices;
pub(crate) use images::convert::status as image_status;
pub use outbox::OutboxServices;
pub use oversight::OversightServices;
pub use repositories::RepositoryServices;

use plantao_node_data::requests::Caller;
use plantao_node_data::requests::people::caller::CallerCredential;
use plantao_node_data::requests::{Error, ReadContext, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_proto::public::v1;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Status};

/// All public services of one node.
#[derive(Clone)]
pub struct PublicServices(Requests, changes::Watches);

impl PublicServices {
    pub fn new(requests: Requests) -> Self {
        Self(requests, changes::Watches::until(CancellationToken::new()))
    }

    /// Ends the watch streams when `stopping` is cancelled, because an open stream would delay the server's shutdown.
    #[must_use]
    pub fn until(self, stopping: CancellationToken) -> Self {
        Self(self.0, changes::Watches::until(stopping))
    }

    /// Begins a read: identifies the caller, waits for the requested consistency, and returns the log position reached.
    async fn begin<T>(&self, request: &Request<T>, read: Option<&v1::ReadOptions>) -> Result<ReadContext, Status> {
        self.open(request, read).await.map(|(_, asked)| asked)
    }

    /// Like `begin`, but also returns the request layer to read from, which includes provisional work if the call opts in.
    async fn open<T>(
        &self,
        request: &Request<T>,
        read: Option<&v1::ReadOptions>,
    ) -> Result<(Requests, ReadContext), Status> {
        self.open_for(&caller(request)?, read).await
    }

    /// Like [`Self::begin`], but also accepts a program's token.
    async fn begin_for_any<T>(
        &self,
        request: &Request<T>,
        read: Option<&v1::ReadOptions>,
    ) -> Result<ReadContext, Status> {
        self.open_for(&any_caller(request)?, read).await.map(|(_, asked)| asked)
    }

    async fn open_for(&self, who: &Caller, read: Option<&v1::ReadOptions>) -> Result<(Requests, ReadContext), Status> {
        let requests = self.request_layer_for(who, read);
        let consistency = convert::consistency(read).map_err(to_status)?;
        let asked = requests.begin(who, consistency).await.map_err(to_status)?;
        Ok((requests, asked))
    }

    /// Chooses the request layer for a read. An explicitly linearizable read never sees provisional work.
    fn request_layer_for(&self, who: &Caller, read: Option<&v1::ReadOptions>) -> Requests {
        let insists = read.is_some_and(|read| read.consistency() == v1::Consistency::Linearizable);
        if insists { self.0.clone() } else { self.0.seeing(who) }
    }
}

/// Identifies the caller. Refuses a program's token, because most calls do not enforce the token's narrower rights.
#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
fn caller<T>(request: &Request<T>) -> Result<Caller, Status> {
    let who = any_caller(request)?;
    if matches!(who.person, Some(CallerCredential::Program(_))) { Err(to_status(Error::Denied)) } else { Ok(who) }
}

#[allow(clippy::result_large_err, reason = "tonic's handlers return statuses by value")]
fn any_caller<T>(request: &Request<T>) -> Result<Caller, Status> {
    people::convert::caller(peer_identity(request)?, request.metadata()).map_err(to_status)
}

fn to_status(error: Error) -> Status {
    if matches!(
        error,
        Error::State(_) | Error::Damaged | Error::Journal(plantao_node_store::journal::NoteError::Broken)
    ) {
        tracing::error!(%error, code = error.code(), "a request failed on this node's own data");
    }
    convert::status(&error)
}

/// Implements unary writes: parse the header and the draft, propose, convert the outcome. The canonical request is the message as
/// received.
macro_rules! writes {
    ($service:ident; $($method:ident: $request:ident -> $response:ident, $label:literal, $draft:expr;)*; $($rest:item)*) => {
        impl plantao_proto::rpc::public::$service for crate::api::PublicServices {
            $(async fn $method(
                &self,
                request: tonic::Request<v1::$request>,
            ) -> Result<tonic::Response<v1::$response>, tonic::Status> {
                let who = crate::api::any_caller(&request)?;
                let message = request.into_inner();
                let header = convert::header(message.header.as_ref(), self.0.clock().now());
                let header = header.map_err(crate::api::to_status)?;
                let draft = $draft(&message).map_err(crate::api::to_status)?;
                let (canonical, slot) = (prost::Message::encode_to_vec(&message), draft.slot());
                let written = self.0.write(&who, header, $label, &canonical, draft).await.map_err(crate::api::to_status)?;
                let is_kept = if convert::is_unchanged(&written) {
                    // An unchanged write is rare, so parse the message again instead of keeping a copy of every draft.
                    let draft = $draft(&message).map_err(crate::api::to_status)?;
                    self.0.is_kept(written.index, &draft).await
                } else {
                    None
                };
                let mut outcome = convert::outcome_comparing(written, is_kept);
                if let Some(slot) = slot.filter(|_| who.accepts_provisional) {
                    crate::api::outbox::warn_of_silence(&self.0, &slot, &mut outcome);
                }
                Ok(tonic::Response::new(v1::$response { outcome }))
            })*
            $($rest)*
        }
    };
}
use writes;
