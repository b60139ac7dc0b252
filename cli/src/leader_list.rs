//! The leader's `todo` list, for commands that say what remains after their own work.

use crate::session::Session;
use plantao_client::AdminNode;
use plantao_proto::admin::v1::{ListTodoRequest, ListTodoResponse};
use plantao_text::Lang;

/// `None` without a leader, or for a caller who may not ask.
pub(crate) async fn ask(session: &Session) -> Option<(AdminNode, ListTodoResponse)> {
    let (leader, _) = session.admin().ok()?.0.leader().await?;
    let list = leader.list_todo(ListTodoRequest { portuguese: session.out.lang == Lang::PtBr }).await.ok()?;
    Some((leader, list))
}
