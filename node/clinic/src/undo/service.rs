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
use plantao_proto::rpc::public::{Reply, call};
use std::pin::Pin;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

/// The number of results queued for a slow caller.
const RESULTS_QUEUE_MAX: usize = 64;

type ResponseStream<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl rpc::public::HistoryService for PublicServices {
    async fn list_appointment_versions(
        &self,
        request: call::ListAppointmentVersions,
    ) -> Reply<v1::ListAppointmentVersionsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let id = common::appointment_id("appointment_id", &request.get_ref().appointment_id)?;
        let history = Undo::new(&requests).appointment_history(&actor, id).await?;
        let authors = Profiles::new(&requests).author_logins(history.versions.iter().map(|one| one.row.by))?;
        let names = Profiles::new(&requests).author_names(history.versions.iter().map(|one| one.row.by))?;
        Ok(convert::history_to_wire(as_of, history, &authors, &names))
    }

    async fn list_unit_changes(&self, request: call::ListUnitChanges) -> Reply<v1::ListUnitChangesResponse> {
        let (actor, as_of) = self.begin_read(&request).await?;
        let unit = common::unit_id("unit_id", &request.get_ref().unit_id)?;
        let since = common::parse_time_after_1970("since_ms", request.get_ref().since_ms)?;
        let found = Audit::new(&self.requests).list_unit_changes(&actor, unit, since).await?;
        Ok(convert::unit_changes_to_wire(as_of, found))
    }

    async fn describe_restore_scope(
        &self,
        request: call::DescribeRestoreScope,
    ) -> Reply<v1::DescribeRestoreScopeResponse> {
        let (scope, changed_by) = convert::parse_describe_request(request.get_ref())?;
        let cluster = caller_of(&request)?.leaf.identity.cluster().to_string();
        let (actor, _) = self.begin_default_read(&request).await?;
        let description = Undo::new(&self.requests).describe_restore(&actor, scope, cluster, changed_by).await?;
        Ok(convert::description_to_wire(&description))
    }

    type PlanRestoreStream = ResponseStream<v1::PlanRestoreResponse>;

    async fn plan_restore(&self, request: call::PlanRestore) -> Reply<Self::PlanRestoreStream> {
        let (scope, at) = convert::parse_target(request.get_ref().scope.as_ref(), request.get_ref().at_ms)?;
        let (actor, as_of) = self.begin_default_read(&request).await?;
        // Cheap checks fail the call itself. The search runs inside the stream, because it may outlast the caller's response
        // timeout.
        Undo::new(&self.requests).check_restore(&actor, &scope, at).await?;
        let requests = self.requests.clone();
        let planned = async move {
            let plan = Undo::new(&requests).plan_restore(&actor, &scope, at, None).await?;
            let names = plan_names(&requests, Undo::new(&requests).read_patient_names(&actor, &plan).await?, &plan)?;
            Ok((plan, names, as_of))
        };
        let answers = stream::once(planned).flat_map(|planned| match planned {
            Ok((plan, names, as_of)) => stream::iter(convert::plan_responses(&plan, &names, as_of)),
            Err(error) => stream::iter(vec![Err(to_status(error))]),
        });
        Ok(Box::pin(answers))
    }

    type ApplyRestoreStream = ResponseStream<v1::ApplyRestoreResponse>;

    async fn apply_restore(&self, request: call::ApplyRestore) -> Reply<Self::ApplyRestoreStream> {
        let who = caller_of(&request)?;
        let restore = convert::parse_undo_request(request.get_ref())?;
        let (actor, _) = self.begin_default_read(&request).await?;
        Undo::new(&self.requests).check_restore(&actor, &restore.scope, restore.at).await?;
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
        Ok(Box::pin(progress.chain(end)))
    }
}

fn plan_names(requests: &Requests, patients: PatientNames, plan: &UndoPlan) -> Result<convert::PlanNames, Error> {
    let authors = Profiles::new(requests).author_logins(plan.items.iter().map(|item| item.changed_by))?;
    Ok(convert::PlanNames { patients, authors })
}
