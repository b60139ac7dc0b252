//! The scenarios of `demo --once`. `sequence` runs them in order.

pub(crate) mod cut_off;
pub(crate) mod damage;
pub(crate) mod drill;
mod gateway;
mod images;
mod proof;
pub(crate) mod sequence;

use crate::figures::DemoFigures;
use crate::printer::Printer;
use crate::unit_client;
use futures_util::TryStreamExt;
use plantao_client::Cluster;
use plantao_client::services::LINEARIZABLE;
use plantao_messages::{Lang, say};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1;
use std::fmt::Display;
use std::path::PathBuf;
use std::time::Duration;

/// One run of all scenarios. Each scenario prints through `printer`, and records its results in `figures`.
struct Demo<'a> {
    cluster: &'a mut LocalCluster,
    client: Cluster,
    /// The directory of the clinic that the demo imports.
    files: PathBuf,
    figures: DemoFigures,
    printer: &'a Printer,
    lang: Lang,
}

impl Demo<'_> {
    /// Prints the sentence of a claim, and records the claim.
    fn show_claim(&mut self, id: &'static str, held: bool, text: impl Display) {
        let text = self.lang.say(text);
        self.printer.print_detail(&text);
        self.figures.record_claim(id, held, text);
    }

    fn record_time_goal(&mut self, id: &'static str, took: Duration, limit: Duration, text: &str) {
        let goal = say!(self.lang, "demo-with-goal", text, limit = self.printer.format_seconds(limit));
        self.figures.record_goal(id, millis(took), millis(limit), goal);
    }

    /// Starts a node again, and waits until it has caught up. Returns the time that the start took.
    async fn start_and_settle(&mut self, at: usize) -> anyhow::Result<Duration> {
        let took = self.cluster.start(at).await?;
        self.cluster.wait_until_settled().await?;
        Ok(took)
    }

    /// Returns each unit's name, and a client that connects to that unit only.
    fn unit_clients(&self) -> anyhow::Result<Vec<(String, Cluster)>> {
        let units = self.cluster.nodes().iter().filter(|node| node.spec().keyed);
        units.map(|node| Ok((node.name().to_owned(), unit_client(&self.client, node)?))).collect()
    }
}

/// Lists all images of the cluster.
async fn all_images(client: &Cluster) -> anyhow::Result<Vec<v1::Image>> {
    let read = Some(LINEARIZABLE);
    let patients: Vec<_> = client.patients(v1::ListPatientsRequest { read, page: None }).try_collect().await?;
    let mut all = Vec::new();
    for patient in patients {
        let request = v1::ListImagesRequest { read, patient_id: patient.id, newest_first: false, page: None };
        all.extend(client.images(request).try_collect::<Vec<_>>().await?);
    }
    Ok(all)
}

/// Returns the bytes of an image.
async fn download_image(client: &Cluster, request: v1::ReadImageRequest) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let sink = |piece: bytes::Bytes| {
        bytes.extend_from_slice(&piece);
        Ok(())
    };
    client.read_image(request, sink).await?;
    Ok(bytes)
}
