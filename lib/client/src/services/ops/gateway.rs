//! Calls about the failover gateway and the browsers that may use it.

use super::single_attempt::admin_calls;
use crate::connect::Cluster;
use crate::error::Error;
use crate::services::clinic::rpcs::reads;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

reads! {
    /// Lists the registered browsers, and for each unit whether its staff could keep working without the unit's server.
    list_browsers(ListBrowsersRequest) -> v1::ListBrowsersResponse;
    /// Sends the web app's heartbeat to its node, and returns the gateway's secrets.
    report_page(ReportPageRequest) -> v1::ReportPageResponse;
    /// Registers a browser. The call is idempotent, so it is retried like a read.
    note_browser(NoteBrowserRequest) -> v1::NoteBrowserResponse;
    /// Checks whether a browser could keep working through the gateway.
    check_browser(CheckBrowserRequest) -> v1::CheckBrowserResponse;
    /// Decides whether to admit a browser that has connected through the gateway.
    admit_browser(AdmitBrowserRequest) -> v1::AdmitBrowserResponse;
    /// Looks up where a connection to the gateway came from.
    locate_visitor(LocateVisitorRequest) -> v1::LocateVisitorResponse;
    /// Records that a person uses a device inside the clinic. The call is idempotent.
    note_device(NoteDeviceRequest) -> v1::NoteDeviceResponse;
    /// Reports to the node where the web app's address leads.
    report_address(ReportAddressRequest) -> v1::ReportAddressResponse;
}

mod operators {
    use super::{BoxFuture, Error, admin_calls};
    use plantao_proto::admin::v1;
    use std::time::Duration;

    /// Opening the gateway waits for name servers, for the node's own ports and for a public CA.
    const OPEN_TIME_MAX: Duration = Duration::from_secs(240);
    const CLOSE_TIME_MAX: Duration = Duration::from_secs(15);

    admin_calls! {
        /// Enables the gateway, or checks and changes a gateway that is already enabled.
        open_door(OpenDoorRequest) -> OpenDoorResponse, OPEN_TIME_MAX;
        /// Disables the gateway.
        close_door{CloseDoorRequest} -> CloseDoorResponse, CLOSE_TIME_MAX;
    }
}
