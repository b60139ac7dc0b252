//! The router is compared with tonic's generated server: both get the same bytes, and must answer with the same bytes.

use super::*;
use crate::public::v1::condition_service_server::{ConditionService, ConditionServiceServer};
use crate::public::v1::{
    GetConditionRequest, GetConditionResponse, GetProtectionRequest, GetProtectionResponse, ReportAddressRequest,
    ReportAddressResponse,
};
use crate::refusal::CODE_KEY;
use http_body::{Body as _, Frame};
use proptest::prelude::*;
use std::convert::Infallible;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::service::Routes;
use tonic::{Request, Response};

const GET_CONDITION: &str = GetConditionRequest::PATH;
const BYTES_MAX: usize = 8;

/// A service that echoes the request's metadata, or refuses the request.
struct Echo;

#[tonic::async_trait]
impl ConditionService for Echo {
    async fn get_condition(
        &self,
        request: Request<GetConditionRequest>,
    ) -> Result<Response<GetConditionResponse>, Status> {
        let answer = GetConditionResponse { node_name: "centro".to_owned(), ..Default::default() };
        Ok(Response::from_parts(request.metadata().clone(), answer, Default::default()))
    }

    async fn report_address(
        &self,
        _: Request<ReportAddressRequest>,
    ) -> Result<Response<ReportAddressResponse>, Status> {
        Err(Status::permission_denied("not for you"))
    }

    async fn get_protection(
        &self,
        _: Request<GetProtectionRequest>,
    ) -> Result<Response<GetProtectionResponse>, Status> {
        Err(Status::permission_denied("not for you"))
    }
}

struct OneFrameBody(Option<Bytes>);

impl http_body::Body for OneFrameBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        Poll::Ready(self.0.take().map(|bytes| Ok(Frame::data(bytes))))
    }
}

#[derive(Debug, PartialEq)]
struct Answer {
    /// Headers and trailers.
    metadata: Vec<http::HeaderMap>,
    body: Vec<u8>,
}

impl Answer {
    fn get(&self, key: &str) -> Option<&str> {
        self.metadata.iter().find_map(|map| map.get(key)?.to_str().ok())
    }
}

fn call_server(
    mut server: impl Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible>,
    path: &str,
    body: &[u8],
) -> Answer {
    let context = &mut Context::from_waker(Waker::noop());
    let body = Body::new(OneFrameBody(Some(Bytes::copy_from_slice(body))));
    let request = http::Request::post(path).header("unit", "centro").body(body).unwrap();
    let Poll::Ready(Ok(response)) = pin!(server.call(request)).poll(context) else { panic!("nothing here waits") };
    let (mut head, mut frames) = response.into_parts();
    // Only axum adds this one, to an empty body.
    head.headers.remove("content-length");
    let mut answer = Answer { metadata: vec![head.headers], body: Vec::new() };
    while let Poll::Ready(Some(frame)) = Pin::new(&mut frames).poll_frame(context) {
        match frame.unwrap().into_data() {
            Ok(data) => answer.body.extend(data),
            Err(frame) => answer.metadata.push(frame.into_trailers().unwrap()),
        }
    }
    answer
}

fn assert_same_answer(path: &str, body: &[u8]) -> Answer {
    let ours = Router::default().with(public::condition(Echo).request_bytes_max(BYTES_MAX));
    let generated = Routes::new(ConditionServiceServer::new(Echo).max_decoding_message_size(BYTES_MAX));
    let answer = call_server(ours, path, body);
    assert_eq!(answer, call_server(generated, path, body), "{path}, {body:?}");
    answer
}

fn grpc_frame(message: &[u8]) -> Vec<u8> {
    [&[0], &u32::try_from(message.len()).unwrap().to_be_bytes()[..], message].concat()
}

#[test]
fn the_router_answers_and_refuses_as_the_generated_server_does() {
    let good = assert_same_answer(GET_CONDITION, &grpc_frame(&[]));
    assert_eq!((good.get("grpc-status"), good.get("unit")), (Some("0"), Some("centro")));
    assert!(good.body.ends_with(b"centro"));

    let unknown_field = grpc_frame(&[0xf8, 0x07, 1]);
    for (path, body, status, code) in [
        (GetProtectionRequest::PATH, grpc_frame(&[]), "7", None),
        (GET_CONDITION, unknown_field.clone(), "3", Some("1402")),
        (GET_CONDITION, grpc_frame(&[0x80]), "3", Some("1403")),
        // The first message is validated before the second one is noticed.
        (GET_CONDITION, [unknown_field, grpc_frame(&[])].concat(), "3", Some("1402")),
        (GET_CONDITION, [grpc_frame(&[]), grpc_frame(&[])].concat(), "13", None),
        (GET_CONDITION, Vec::new(), "13", None),
        (GET_CONDITION, grpc_frame(&[0; BYTES_MAX + 1]), "11", None),
        ("/plantao.public.v1.ConditionService/Later", grpc_frame(&[]), "12", None),
        ("/plantao.public.v1.LaterService/Later", grpc_frame(&[]), "12", None),
    ] {
        let answer = assert_same_answer(path, &body);
        assert_eq!((answer.get("grpc-status"), answer.get(CODE_KEY)), (Some(status), code), "{path}, {body:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_bytes_get_the_answer_of_the_generated_server(
        message in prop::collection::vec(any::<u8>(), 0..12),
        rest in prop::collection::vec(0..2_u8, 0..7),
    ) {
        assert_same_answer(GET_CONDITION, &[grpc_frame(&message), rest].concat());
    }
}
