//! The standard gRPC services of a port. `grpc.reflection` lists the services, in its current version and in the one
//! that older tools use. `grpc.health.v1` reports which of them are serving.

use anyhow::Context;
use plantao_node_base::work::blocking;
use plantao_node_clinic::pipeline::Requests;
use plantao_proto::public::v1;
use plantao_proto::rpc::public::SERVICES;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tonic::service::RoutesBuilder;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tracing::info;

/// The interval at which the serving status is recomputed.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The service name that stands for the whole server. A load balancer asks for it by default.
const WHOLE_SERVER: &str = "";

/// The services that are reported as serving on a node without the root key. Such a node also answers reads of the
/// agenda, but it refuses every booking, so clients should use another node.
const SERVICES_WITHOUT_ROOT_KEY: [&str; 2] =
    [v1::audit_service_server::SERVICE_NAME, v1::change_service_server::SERVICE_NAME];

/// Adds gRPC reflection for the services in `descriptors`.
///
/// # Errors
/// A descriptor set cannot be decoded.
pub fn add_reflection(routes: &mut RoutesBuilder, descriptors: &[&[u8]]) -> anyhow::Result<()> {
    let builder = || {
        let own = [tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET, tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET];
        let all = descriptors.iter().copied().chain(own);
        all.fold(tonic_reflection::server::Builder::configure().include_reflection_service(false), |builder, set| {
            builder.register_encoded_file_descriptor_set(set)
        })
    };
    routes.add_service(builder().build_v1().context("the descriptors cannot be served")?);
    routes.add_service(builder().build_v1alpha().context("the descriptors cannot be served")?);
    Ok(())
}

/// The facts that decide which services are reported as serving.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct ServingStatusInputs {
    /// Clients should use another node, because this node is drained, has a bad disk, cannot serve the format level, or is
    /// stopping.
    should_avoid: bool,
    /// This node does not have the root key.
    sealed: bool,
}

impl ServingStatusInputs {
    fn status(self, service: &str) -> ServingStatus {
        let serves = !self.should_avoid && (!self.sealed || SERVICES_WITHOUT_ROOT_KEY.contains(&service));
        if serves { ServingStatus::Serving } else { ServingStatus::NotServing }
    }
}

/// Publishes the serving status for gRPC health checks. Clones share their state.
#[derive(Clone)]
pub struct GrpcHealthPublisher {
    reporter: HealthReporter,
    is_stopping: Arc<AtomicBool>,
}

impl GrpcHealthPublisher {
    /// `reporter` must belong to the health service that the port serves.
    pub fn new(reporter: HealthReporter) -> Self {
        Self { reporter, is_stopping: Arc::default() }
    }

    /// Reports the node as not serving, until [`Self::publish_continuously`] publishes its real status.
    pub async fn publish_not_serving(&self) {
        self.publish(ServingStatusInputs { should_avoid: true, sealed: false }).await;
    }

    async fn publish(&self, condition: ServingStatusInputs) {
        for service in SERVICES {
            self.reporter.set_service_status(service, condition.status(service)).await;
        }
        self.reporter.set_service_status(WHOLE_SERVER, condition.status(WHOLE_SERVER)).await;
    }

    /// Keeps the published status in step with the node's state, for as long as the node runs.
    pub async fn publish_continuously(self, requests: Requests) {
        let (mut published, mut drained, mut reading) = (None, false, None);
        loop {
            // Read on another thread, because the read may hang on the same bad disk that this loop must report.
            let read = reading.get_or_insert_with(|| {
                let requests = requests.clone();
                blocking(move || {
                    let policy = requests.leadership_policy();
                    policy.is_ok_and(|policy| policy.is_drained(requests.node(), requests.consensus().cluster_time()))
                })
            });
            if let Ok(read) = tokio::time::timeout(POLL_INTERVAL, read).await {
                (drained, reading) = (read.unwrap_or(drained), None);
            }
            let has_bad_disk = requests.consensus().disk_fault(requests.node().get()).is_some();
            let is_served = requests.consensus().levels().is_level_served();
            let should_avoid = drained || has_bad_disk || !is_served || self.is_stopping.load(Ordering::Relaxed);
            let now = ServingStatusInputs { should_avoid, sealed: requests.keyring().is_sealed() };
            if published != Some(now) {
                self.publish(now).await;
                if published.is_some() {
                    info!(leaves = now.should_avoid, sealed = now.sealed, "health follows");
                }
                published = Some(now);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Reports every service as not serving from here on, because the node is stopping.
    pub async fn publish_stopping(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
        self.publish(ServingStatusInputs { should_avoid: true, sealed: false }).await;
    }

    /// Ends the health watch streams, because an open stream would delay the server's shutdown.
    pub async fn end_streams(mut self) {
        for service in SERVICES {
            self.reporter.clear_service_status(service).await;
        }
        self.reporter.clear_service_status(WHOLE_SERVER).await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tokio_stream::StreamExt;
    use tonic_health::pb::HealthCheckRequest;
    use tonic_health::pb::health_server::Health;
    use tonic_health::server::HealthService;

    fn health_request(service: &str) -> tonic::Request<HealthCheckRequest> {
        tonic::Request::new(HealthCheckRequest { service: service.to_owned() })
    }

    #[tokio::test]
    async fn sealed_node_reports_only_services_without_root_key_as_serving() {
        let reporter = HealthReporter::new();
        let (serving, health) =
            (GrpcHealthPublisher::new(reporter.clone()), HealthService::from_health_reporter(reporter));
        let check =
            async |service: &str| health.check(health_request(service)).await.map(|answer| answer.get_ref().status);
        let (open, closed) = (ServingStatus::Serving as i32, ServingStatus::NotServing as i32);
        let published = async |condition| {
            serving.publish(condition).await;
            let names = [WHOLE_SERVER, "plantao.public.v1.PatientService", "plantao.public.v1.AuditService"];
            [check(names[0]).await.ok(), check(names[1]).await.ok(), check(names[2]).await.ok()]
        };
        let all = ServingStatusInputs { should_avoid: false, sealed: false };
        assert_eq!(published(all).await, [Some(open); 3]);
        assert_eq!(check("plantao.public.v1.BatchService").await.ok(), Some(open));
        assert_eq!(
            published(ServingStatusInputs { sealed: true, ..all }).await,
            [Some(closed), Some(closed), Some(open)]
        );
        assert_eq!(published(ServingStatusInputs { should_avoid: true, ..all }).await, [Some(closed); 3]);
        assert_eq!(
            check("plantao.admin.v1.ClusterService").await.map_err(|status| status.code()),
            Err(tonic::Code::NotFound)
        );
    }

    #[tokio::test]
    async fn health_watch_reports_the_shutdown_and_then_ends() {
        let reporter = HealthReporter::new();
        let (serving, health) =
            (GrpcHealthPublisher::new(reporter.clone()), HealthService::from_health_reporter(reporter));
        let mut stream = health.watch(health_request(WHOLE_SERVER)).await.unwrap().into_inner();
        assert_eq!(stream.next().await.unwrap().unwrap().status, ServingStatus::Serving as i32);
        serving.publish_stopping().await;
        assert_eq!(stream.next().await.unwrap().unwrap().status, ServingStatus::NotServing as i32);
        serving.end_streams().await;
        assert!(stream.next().await.is_none());
    }
}
