//! Programs that sign in with a secret.

use super::rpcs::reads;
use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

reads! {
    /// The programs of the caller's units.
    list_programs(ListProgramsRequest) -> v1::ListProgramsResponse;
    /// Trades a program's secret for a token.
    issue_token(IssueTokenRequest) -> v1::IssueTokenResponse;
    /// Returns the calling program's permissions.
    get_grant(GetGrantRequest) -> v1::GetGrantResponse;
    /// The unit in which the calling program writes into a chart.
    locate_chart(LocateChartRequest) -> v1::LocateChartResponse;
    /// One page of objects for the calling program.
    select(SelectRequest) -> v1::SelectResponse;
}
