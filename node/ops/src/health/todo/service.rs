//! The admin service for the operator's to-do list.

use crate::health::todo::{TodoList, changes};
use crate::operator::propose_for_operator;
use plantao_messages::Lang;
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_rules::Command;
use plantao_node_rules::ops::todo::{OperatorResolution, SettleTodo, todo_resolution};
use plantao_proto::admin::v1::{self, settle_todo_request as asked};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};

impl rpc::admin::TodoService for TodoList {
    async fn list_todo(&self, request: call::ListTodo) -> Reply<v1::ListTodoResponse> {
        let lang = if request.get_ref().portuguese { Lang::PtBr } else { Lang::En };
        let inventory = changes::runbook_inventory(&self.requests)?;
        let items = self.items(lang).await?.into_iter().map(|item| item.wire).collect();
        Ok(v1::ListTodoResponse { inventory, items })
    }

    async fn settle_todo(&self, request: call::SettleTodo) -> Reply<v1::SettleTodoResponse> {
        let decision = request.get_ref().decision.clone().map(|decision| match decision {
            asked::Decision::AcceptBecause(reason) => OperatorResolution::Accepted(reason),
            asked::Decision::Done(_) => OperatorResolution::Done,
        });
        let former = todo_resolution(self.requests.view(), &request.get_ref().id)
            .map_err(|fault| error_to_status(&fault.into()))?;
        propose_for_operator(&self.requests, &request, |asked| {
            Ok(Command::SettleTodo(SettleTodo { id: asked.id.clone(), decision }))
        })
        .await?;
        // Wait until this node has applied the change, because the caller reads the list next.
        let _ = self.requests.catch_up().await;
        if request.get_ref().id == plantao_messages::todo::RUNBOOKS {
            let printed = changes::runbook_inventory_checksum(&self.requests)?;
            ReplicatedFactTopic::PrintedRunbooks
                .post(printed, &self.requests, &self.deadlines.locks.identity())
                .await?;
        }
        Ok(v1::SettleTodoResponse { was_decided: former.is_some() })
    }
}
