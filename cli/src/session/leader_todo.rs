//! The leader's `todo` list, for commands that say what remains after their own work.

use crate::session::Session;
use plantao_client::AdminNode;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{ListTodoRequest, ListTodoResponse};

/// Returns `None` if there is no leader, or if the caller lacks the permission.
pub(crate) async fn fetch_leader_todo(session: &Session) -> Option<(AdminNode, ListTodoResponse)> {
    let (leader, _) = session.admin_cluster().ok()?.find_leader().await?;
    let list = leader.list_todo(ListTodoRequest { portuguese: session.out.lang == Lang::PtBr }).await.ok()?;
    Some((leader, list))
}
