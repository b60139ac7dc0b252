//! The admin service for the operator's to-do list.

use super::convert::order;
use crate::api::convert::status;
use crate::monitoring::board::Fact;
use crate::monitoring::todo::Todo;
use crate::monitoring::todo::changes;
use plantao_domain::Command;
use plantao_domain::todo::{Decision, SettleTodo, remark};
use plantao_proto::admin::v1::{self, settle_todo_request as asked};
use plantao_proto::rpc;
use plantao_text::Lang;
use tonic::{Request, Response, Status};

impl rpc::admin::TodoService for Todo {
    async fn list_todo(&self, request: Request<v1::ListTodoRequest>) -> Result<Response<v1::ListTodoResponse>, Status> {
        let lang = if request.get_ref().portuguese { Lang::PtBr } else { Lang::En };
        let inventory = changes::inventory(&self.requests).map_err(|error| status(&error))?;
        Ok(Response::new(v1::ListTodoResponse {
            inventory,
            items: self.items(lang).await.map_err(|error| status(&error))?.into_iter().map(|item| item.wire).collect(),
        }))
    }

    async fn settle_todo(
        &self,
        request: Request<v1::SettleTodoRequest>,
    ) -> Result<Response<v1::SettleTodoResponse>, Status> {
        let decision = request.get_ref().decision.clone().map(|decision| match decision {
            asked::Decision::AcceptBecause(reason) => Decision::Accepted(reason),
            asked::Decision::Done(_) => Decision::Done,
        });
        let former = remark(self.requests.view(), &request.get_ref().id).map_err(|fault| status(&fault.into()))?;
        order(&self.requests, &request, |asked| Ok(Command::SettleTodo(SettleTodo { id: asked.id.clone(), decision })))
            .await?;
        // Wait until this node has applied the change, because the caller reads the list next.
        let _ = self.requests.up_to_date().await;
        if request.get_ref().id == plantao_text::todo::RUNBOOKS {
            let printed = changes::checksum(&self.requests).map_err(|error| status(&error))?;
            Fact::Printed
                .post(printed, &self.requests, &self.deadlines.locks.identity())
                .await
                .map_err(|error| status(&error))?;
        }
        Ok(Response::new(v1::SettleTodoResponse { was_decided: former.is_some() }))
    }
}
