//! Calls about the door and its browsers.

use super::Written;
use super::once::admin_calls;
use super::public::{reads, writes};
use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

writes! {
    /// Ends browsers, or lifts their suspension.
    judge_browsers(JudgeBrowsersRequest);
    /// Says whether an outage needs a device.
    excuse_device(ExcuseDeviceRequest);
}

reads! {
    /// The known browsers, and for each unit whether its staff could go on without its computer.
    list_browsers(ListBrowsersRequest) -> v1::ListBrowsersResponse;
    /// Tells the node that its page runs, and learns the door's secrets.
    report_page(ReportPageRequest) -> v1::ReportPageResponse;
    /// Makes a browser known. It is retried like a read, because a repetition is harmless.
    note_browser(NoteBrowserRequest) -> v1::NoteBrowserResponse;
    /// Whether a browser could go on through the door.
    check_browser(CheckBrowserRequest) -> v1::CheckBrowserResponse;
    /// Decides about a browser that has come through the door.
    admit_browser(AdmitBrowserRequest) -> v1::AdmitBrowserResponse;
    /// From where a connection has come to the door.
    locate_visitor(LocateVisitorRequest) -> v1::LocateVisitorResponse;
    /// Notes the use of a device. A repetition is harmless.
    note_device(NoteDeviceRequest) -> v1::NoteDeviceResponse;
    /// Tells the node where the address of its page leads.
    report_address(ReportAddressRequest) -> v1::ReportAddressResponse;
}

mod operators {
    use super::{BoxFuture, Error, admin_calls};
    use plantao_proto::admin::v1;
    use std::time::Duration;

    /// The node waits for name servers, for its own ports and for an authority.
    const OPEN_TIME_MAX: Duration = Duration::from_secs(240);
    const CLOSE_TIME_MAX: Duration = Duration::from_secs(15);

    admin_calls! {
        /// Opens the door, or checks and changes an open one.
        open_door(OpenDoorRequest) -> OpenDoorResponse, OPEN_TIME_MAX;
        /// Closes the door.
        close_door{CloseDoorRequest} -> CloseDoorResponse, CLOSE_TIME_MAX;
    }
}
