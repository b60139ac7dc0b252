//! The scenarios of `demo --once`. `sequence` runs them in order.

pub(crate) mod cut_off;
pub(crate) mod damage;
pub(crate) mod drill;
mod gateway;
mod images;
mod proof;
pub(crate) mod sequence;

use crate::figures::{DemoFigures, ImageFigures};
use crate::printer::Printer;
use futures_util::TryStreamExt;
use plantao_client::Cluster;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1;

/// The output of the image scenarios: they print through `printer` and record their figures here.
struct ImageScenarioOutput<'a> {
    /// The image figures, which are added to `figures` only after the last image scenario.
    found: ImageFigures,
    figures: &'a mut DemoFigures,
    printer: &'a Printer,
}

/// Lists all images of the cluster.
async fn all_images(client: &Cluster) -> anyhow::Result<Vec<v1::Image>> {
    let read = Some(LINEARIZABLE);
    let patients: Vec<_> = client.patients(v1::ListPatientsRequest { read, page: None }).try_collect().await?;
    let mut all = Vec::new();
    for patient in patients {
        let request = v1::ListImagesRequest { read, patient_id: patient.id, newest_first: false, page: None };
        let images: Vec<v1::Image> = client.images(request).try_collect().await?;
        all.extend(images);
    }
    Ok(all)
}
