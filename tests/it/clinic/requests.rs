//! Retries are safe: a request id takes effect once, through any node, and cannot be reused for different content.

use plantao_client::Id;
use plantao_proto::public::v1::RequestHeader;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, book_request, refusal_code};
use std::time::SystemTime;

fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    i64::try_from(since.as_millis()).unwrap()
}

fn header(lifetime_ms: i64) -> Option<RequestHeader> {
    Some(RequestHeader { request_id: Id::random().unwrap().to_wire(), not_after_ms: now_ms() + lifetime_ms })
}

pub(crate) async fn retried_request_returns_its_stored_outcome(world: &ClinicFixture) {
    let (centro, jardins) = (world.client_of("centro"), world.client_of("jardins"));
    let mut request = book_request(world.patients[0], world.centro.slot(0, NOON + 10 * DAY, 30));
    request.header = header(5 * MINUTE);
    let first = centro.book(request.clone()).await.unwrap();
    let before = world.list_all_data().await;
    for client in [&centro, &jardins] {
        let again = client.book(request.clone()).await.unwrap();
        assert_eq!((again.version, again.changed), (first.version, first.changed), "the stored answer");
    }
    // A refusal is stored too: the retry is still refused although the slot has become free.
    let mut refused = book_request(world.patients[1], world.centro.slot(0, NOON + 10 * DAY, 30));
    refused.header = header(5 * MINUTE);
    assert_eq!(refusal_code(centro.book(refused.clone()).await), 1204);
    assert_eq!(refusal_code(jardins.book(refused).await), 1204);
    assert_eq!(world.list_all_data().await, before);

    let mut other = request;
    other.slot = Some(world.centro.slot(0, NOON + 10 * DAY + 60 * MINUTE, 30));
    for client in [&centro, &jardins] {
        assert_eq!(refusal_code(client.book(other.clone()).await), 1102);
    }
    assert_eq!(world.list_all_data().await, before, "another content under the same id changed something");
}

pub(crate) async fn request_deadline_is_enforced(world: &ClinicFixture) {
    let centro = world.client_of("centro");
    let before = world.list_all_data().await;
    let mut request = book_request(world.patients[0], world.centro.slot(0, NOON + 11 * DAY, 30));
    request.header = header(30 * MINUTE);
    assert_eq!(refusal_code(centro.book(request.clone()).await), 1103);
    // The client still sends an expired request once, because only the cluster's clock decides whether it is late.
    request.header = header(-MINUTE);
    assert_eq!(refusal_code(centro.book(request).await), 1101);
    assert_eq!(world.list_all_data().await, before);
}
