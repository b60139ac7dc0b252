//! The history service. It lists the earlier versions of a booking and the changes of a unit, and plans and applies an undo.

use super::{PatientNames, Undo, UndoPlan, convert};
use crate::audit::Audit;
use crate::calls::Calls;
use crate::grpc::{PublicServices, caller_of, convert as common, to_status};
use crate::pipeline::profiles::Profiles;
use crate::pipeline::{Consistency, Error, Requests};
use futures_util::{Stream, StreamExt, stream};
use plantao_node_base::work;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use std::pin::Pin;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

/// The number of results queued for a slow caller.
const RESULTS_QUEUE_MAX: usize = 64;

type ResponseStream<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl rpc::public::HistoryService for PublicServices {
    async fn list_appointment_versions(
        &self,
        request: Request<v1::ListAppointmentVersionsRequest>,
    ) -> Result<Response<v1::ListAppointmentVersionsResponse>, Status> {
        let (requests, (actor, position)) =
            self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let id = common::appointment_id("appointment_id", &request.get_ref().appointment_id).map_err(to_status)?;
        let history = Undo::new(&requests).appointment_history(&actor, id).await.map_err(to_status)?;
        let authors =
            Profiles::new(&requests).author_logins(history.versions.iter().map(|one| one.row.by)).map_err(to_status)?;
        let names =
            Profiles::new(&requests).author_names(history.versions.iter().map(|one| one.row.by)).map_err(to_status)?;
        Ok(Response::new(convert::history_to_wire(
            common::position_to_wire(&position, requests.node()),
            history,
            &authors,
            &names,
        )))
    }

    async fn list_unit_changes(
        &self,
        request: Request<v1::ListUnitChangesRequest>,
    ) -> Result<Response<v1::ListUnitChangesResponse>, Status> {
        let (actor, position) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let unit = common::unit_id("unit_id", &request.get_ref().unit_id).map_err(to_status)?;
        let since = common::parse_time_after_1970("since_ms", request.get_ref().since_ms).map_err(to_status)?;
        let found = Audit::new(&self.requests).list_unit_changes(&actor, unit, since).await.map_err(to_status)?;
        Ok(Response::new(convert::unit_changes_to_wire(
            common::position_to_wire(&position, self.requests.node()),
            found,
        )))
    }

    async fn describe_restore_scope(
        &self,
        request: Request<v1::DescribeRestoreScopeRequest>,
    ) -> Result<Response<v1::DescribeRestoreScopeResponse>, Status> {
        let (scope, changed_by) = convert::parse_describe_request(request.get_ref()).map_err(to_status)?;
        let cluster = caller_of(&request)?.leaf.identity.cluster().to_string();
        let (actor, _) = self.begin_read(&request, None).await?;
        let description =
            Undo::new(&self.requests).describe_restore(&actor, scope, cluster, changed_by).await.map_err(to_status)?;
        Ok(Response::new(convert::description_to_wire(&description)))
    }

    type PlanRestoreStream = ResponseStream<v1::PlanRestoreResponse>;

    async fn plan_restore(
        &self,
        request: Request<v1::PlanRestoreRequest>,
    ) -> Result<Response<Self::PlanRestoreStream>, Status> {
        let (scope, at) = convert::parse_scope_and_time(request.get_ref().scope.as_ref(), request.get_ref().at_ms)
            .map_err(to_status)?;
        let (actor, position) = self.begin_read(&request, None).await?;
        // Cheap checks fail the call itself. The search runs inside the stream, because it may outlast the caller's response
        // timeout.
        Undo::new(&self.requests).check_restore(&actor, &scope, at).await.map_err(to_status)?;
        let requests = self.requests.clone();
        let planned = async move {
            let plan = Undo::new(&requests).plan_restore(&actor, &scope, at, None).await?;
            let names = plan_names(&requests, Undo::new(&requests).read_patient_names(&actor, &plan).await?, &plan)?;
            Ok((plan, names, common::position_to_wire(&position, requests.node())))
        };
        let answers = stream::once(planned).flat_map(|planned| match planned {
            Ok((plan, names, as_of)) => stream::iter(convert::plan_responses(&plan, &names, as_of)),
            Err(error) => stream::iter(vec![Err(to_status(error))]),
        });
        Ok(Response::new(Box::pin(answers)))
    }

    type ApplyRestoreStream = ResponseStream<v1::ApplyRestoreResponse>;

    async fn apply_restore(
        &self,
        request: Request<v1::ApplyRestoreRequest>,
    ) -> Result<Response<Self::ApplyRestoreStream>, Status> {
        let who = caller_of(&request)?;
        let restore = convert::parse_undo_request(request.get_ref()).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Undo::new(&self.requests).check_restore(&actor, &restore.scope, restore.at).await.map_err(to_status)?;
        let (sender, progress) = mpsc::channel(RESULTS_QUEUE_MAX);
        let requests = self.requests.clone();
        // The restore runs in its own task, so that a log entry in flight completes even if the caller disconnects.
        let applied = work::spawn(async move {
            let left = Undo::new(&requests).apply_restore(&who, &restore, &sender).await?;
            drop(sender);
            let (actor, position) = Calls::new(&requests).begin_read(&who, Consistency::Linearizable).await?;
            let names = plan_names(&requests, Undo::new(&requests).read_patient_names(&actor, &left).await?, &left)?;
            Ok::<_, Error>((left, names, common::position_to_wire(&position, requests.node())))
        });
        let progress = ReceiverStream::new(progress).map(|restored| Ok(convert::applied_response(&restored)));
        let end = stream::once(applied).flat_map(|applied| match applied {
            Ok(Ok((left, names, as_of))) => stream::iter(convert::remaining_item_responses(&left, &names, as_of)),
            Ok(Err(error)) => stream::iter(vec![Err(to_status(error))]),
            Err(_) => stream::iter(vec![Err(to_status(Error::Unknown))]),
        });
        Ok(Response::new(Box::pin(progress.chain(end))))
    }
}

fn plan_names(requests: &Requests, patients: PatientNames, plan: &UndoPlan) -> Result<convert::PlanNames, Error> {
    Ok(convert::PlanNames {
        patients,
        authors: Profiles::new(requests).author_logins(plan.items.iter().map(|item| item.changed_by))?,
    })
}
