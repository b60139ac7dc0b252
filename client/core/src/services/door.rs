//! Calls about the door and its browsers.

use super::Written;
use super::once::admin_calls;
use super::public::{reads, writes};
use crate::connect::Cluster;
use crate::error::Error;
use crate::transport::MESSAGE_BYTES_MAX;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1::door_page_service_client::DoorPageServiceClient;
use plantao_proto::public::v1::{self, browser_service_client::BrowserServiceClient};

writes! {
    /// Ends browsers, or lifts their suspension.
    judge_browsers(BrowserServiceClient, JudgeBrowsersRequest);
}

reads! {
    /// The known browsers, and for each unit whether its staff could go on without its computer.
    list_browsers(BrowserServiceClient, ListBrowsersRequest) -> v1::ListBrowsersResponse;
    /// Tells the node that its page runs, and learns the door's secrets.
    report_page(DoorPageServiceClient, ReportPageRequest) -> v1::ReportPageResponse;
    /// Makes a browser known. It is retried like a read, because a repetition is harmless.
    note_browser(DoorPageServiceClient, NoteBrowserRequest) -> v1::NoteBrowserResponse;
    /// Whether a browser could go on through the door.
    check_browser(DoorPageServiceClient, CheckBrowserRequest) -> v1::CheckBrowserResponse;
    /// Decides about a browser that has come through the door.
    admit_browser(DoorPageServiceClient, AdmitBrowserRequest) -> v1::AdmitBrowserResponse;
}

mod operators {
    use super::{BoxFuture, Error, admin_calls};
    use plantao_proto::admin::v1::{self, door_service_client::DoorServiceClient};
    use std::time::Duration;

    /// The node waits for name servers, for its own ports and for an authority.
    const OPEN_TIME_MAX: Duration = Duration::from_secs(240);
    const CLOSE_TIME_MAX: Duration = Duration::from_secs(15);

    admin_calls! { DoorServiceClient:
        /// Opens the door, or checks and changes an open one.
        open_door(OpenDoorRequest) -> OpenDoorResponse, OPEN_TIME_MAX;
        /// Closes the door.
        close_door{CloseDoorRequest} -> CloseDoorResponse, CLOSE_TIME_MAX;
    }
}
