//! How the admin plane is called: one node, one try, with a timeout. A retry would hide the fault that an operator asks about.

use crate::connect::AdminNode;
use crate::error::{Answer, Error};
use std::time::Duration;
use tonic::{Code, Response, Status};

/// Defines methods of [`AdminNode`] that make one call each. The node learns the timeout. A method without a timeout of its own
/// uses that of one try of the retry policy, and a method whose request stands in braces takes no argument.
macro_rules! admin_calls {
    ($client:ident: $($(#[$doc:meta])* $name:ident $request:tt -> $response:ident $(, $timeout:ident)?;)*) => {
        impl $crate::connect::AdminNode {
            $(admin_calls!(@method $(#[$doc])* $client $name $request $response $($timeout)?);)*
        }
    };
    (@method $(#[$doc:meta])* $client:ident $name:ident ($request:ident) $response:ident $($timeout:ident)?) => {
        $(#[$doc])*
        pub fn $name(&self, request: v1::$request) -> BoxFuture<'_, Result<v1::$response, Error>> {
            admin_calls!(@call self $client $name request $($timeout)?)
        }
    };
    (@method $(#[$doc:meta])* $client:ident $name:ident {$request:ident} $response:ident $($timeout:ident)?) => {
        $(#[$doc])*
        pub fn $name(&self) -> BoxFuture<'_, Result<v1::$response, Error>> {
            let request = v1::$request {};
            admin_calls!(@call self $client $name request $($timeout)?)
        }
    };
    (@call $node:ident $client:ident $name:ident $request:ident) => {{
        let timeout = $node.policy().attempt_timeout;
        admin_calls!(@call $node $client $name $request timeout)
    }};
    (@call $node:ident $client:ident $name:ident $request:ident $timeout:ident) => {
        Box::pin(async move {
            let request = $crate::services::timed($request, $timeout);
            $node.once($timeout, $client::new($node.channel()).$name(request)).await
        })
    };
}

pub(super) use admin_calls;

impl AdminNode {
    /// Waits for `call` a little longer than `timeout`, so that the node's own answer to a timeout comes first.
    pub(super) async fn once<T>(
        &self,
        timeout: Duration,
        call: impl Future<Output = Result<Response<T>, Status>>,
    ) -> Result<T, Error> {
        let answer = tokio::time::timeout(timeout + Duration::from_millis(100), call).await;
        let answer = answer.unwrap_or_else(|_| Err(Status::deadline_exceeded("no answer in time")));
        answer.map(Response::into_inner).map_err(|status| self.error(&status))
    }

    pub(super) fn error(&self, status: &Status) -> Error {
        let answer = Box::new(Answer::from_status(status, self.address()));
        match status.code() {
            Code::InvalidArgument | Code::OutOfRange | Code::Unimplemented => Error::Invalid(answer),
            Code::Unauthenticated | Code::PermissionDenied => Error::Denied(answer),
            Code::NotFound => Error::NotFound(answer),
            _ => Error::Unavailable(answer),
        }
    }
}
