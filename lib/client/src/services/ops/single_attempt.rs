//! How the admin plane is called: one node, one try, with a timeout. A retry would hide the fault that an operator asks about.

use crate::connect::AdminNode;
use crate::error::{Error, ErrorStatus};
use crate::services::typed_response;
use futures_util::future::BoxFuture;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc::{Call, Decoded, Unary};
use plantao_text::Phrase;
use std::time::Duration;
use tonic::{Code, Request, Response, Status};

/// Defines methods of [`AdminNode`] that make one call each, and send the timeout to the node. The default timeout is the retry
/// policy's `attempt_timeout`. A method whose request type stands in braces takes no argument.
macro_rules! admin_calls {
    ($($(#[$doc:meta])* $name:ident $request:tt -> $response:ident $(, $timeout:ident)?;)*) => {
        impl $crate::connect::AdminNode {
            $(admin_calls!(@method $(#[$doc])* $name $request $response $($timeout)?);)*
        }
    };
    (@method $(#[$doc:meta])* $name:ident ($request:ident) $response:ident $($timeout:ident)?) => {
        $(#[$doc])*
        pub fn $name(&self, request: v1::$request) -> BoxFuture<'_, Result<v1::$response, Error>> {
            self.call_once(request, admin_calls!(@timeout self $($timeout)?))
        }
    };
    (@method $(#[$doc:meta])* $name:ident {$request:ident} $response:ident $($timeout:ident)?) => {
        $(#[$doc])*
        pub fn $name(&self) -> BoxFuture<'_, Result<v1::$response, Error>> {
            self.call_once(v1::$request::default(), admin_calls!(@timeout self $($timeout)?))
        }
    };
    (@timeout $node:ident) => { $node.policy().attempt_timeout };
    (@timeout $node:ident $timeout:ident) => { $timeout };
}

pub(super) use admin_calls;

impl AdminNode {
    /// Makes one call without retries, and sends the timeout to the node.
    pub(super) fn call_once<R: Unary>(
        &self,
        request: R,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<R::Response, Error>> {
        let mut envelope = Request::new(());
        envelope.set_timeout(timeout);
        typed_response::<R>(self.send(Call::new(request), envelope, timeout))
    }

    /// Makes one call without retries, and does not send the timeout to the node.
    pub(super) fn call_once_without_deadline<R: Unary>(
        &self,
        request: R,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<R::Response, Error>> {
        typed_response::<R>(self.send(Call::new(request), Request::new(()), timeout))
    }

    /// Waits a little longer than `timeout`, so that the node's own timeout error arrives first.
    fn send(&self, call: Call, envelope: Request<()>, timeout: Duration) -> BoxFuture<'_, Result<Decoded, Error>> {
        Box::pin(async move {
            let sent = call.send(self.channel(), envelope);
            let answer = tokio::time::timeout(timeout + Duration::from_millis(100), sent).await;
            let answer = answer.unwrap_or_else(|_| {
                Err(localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time")))
            });
            answer.map(Response::into_inner).map_err(|status| self.status_to_error(&status))
        })
    }

    pub(crate) fn status_to_error(&self, status: &Status) -> Error {
        let answer = Box::new(ErrorStatus::from_status(status, self.address()));
        match status.code() {
            Code::InvalidArgument | Code::OutOfRange | Code::Unimplemented => Error::Invalid(answer),
            Code::Unauthenticated | Code::PermissionDenied => Error::Denied(answer),
            Code::NotFound => Error::NotFound(answer),
            _ => Error::Unavailable(answer),
        }
    }
}
