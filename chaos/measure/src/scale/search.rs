//! Measures patient searches, once with a tenth of the patients and once with all.

use super::clinic::{self, ClinicSize};
use super::{create_cluster, delete_cluster, median, wait_until_applied};
use anyhow::ensure;
use plantao_client::{Cluster, ConnectOptions};
use plantao_proto::public::v1::FindPatientsRequest;
use plantao_proto::public::v1::find_patients_request::By;
use plantao_test_harness::command::{Workspace, print_line};
use plantao_test_harness::machine::usage::peak_resident_bytes;
use serde_json::{Map, Value, json};
use std::path::Path;
use std::time::{Duration, Instant};

/// The number of searches of each kind; each search is for a different patient.
const SEARCHES: u32 = 41;
/// The error code PLT-2107.
const STILL_INDEXING: u32 = 2107;
const INDEXING_MAX: Duration = Duration::from_secs(600);

/// Builds the search for the patient with the given number.
type SearchBuilder = fn(u32) -> By;

pub(super) async fn measure(workspace: &Workspace, patients: u32) -> anyhow::Result<Value> {
    let mut rows = Vec::new();
    for patients in [patients / 10, patients] {
        rows.push(Box::pin(measure_searches(workspace, patients)).await?);
    }
    Ok(rows.into())
}

async fn measure_searches(workspace: &Workspace, patients: u32) -> anyhow::Result<Value> {
    let files = workspace.directory.join("search-files");
    ClinicSize { patients, bookings: 0, records: 0 }.write_fhir_files(&files)?;
    let (mut cluster, operator) = create_cluster(workspace, "search").await?;
    let import = operator.run_ok(&[Path::new("import"), &files]).await?.took;
    wait_until_applied(&cluster).await?;
    print_line(&format!("search: {patients} patients, imported in {:.0} s", import.as_secs_f64()));
    let filled = peak_resident_bytes(&cluster.nodes()[0])? >> 20;

    cluster.stop(0).await?;
    cluster.start(0).await?;
    let mut context = cluster.context("sistema");
    context.endpoints = vec![cluster.nodes()[0].public_address()];
    let client = Cluster::open(&context, &ConnectOptions::default())?;
    let first = first_search_ms(&client).await?;

    let kinds: [(&str, SearchBuilder, bool); 4] = [
        ("name", |number| By::Name(clinic::person_name(number)), true),
        ("phone", |number| By::Phone(clinic::phone(number)), true),
        ("name_with_typo", |number| By::Text(format!("{}x", clinic::person_name(number))), true),
        ("unknown_name", |_| By::Text("Zuleica".to_owned()), false),
    ];
    let mut medians = Map::new();
    for (kind, by, is_there) in kinds {
        let mut times = Vec::new();
        for nth in 0..SEARCHES {
            times.push(timed_search_ms(&client, by(patients / SEARCHES * nth), is_there).await?);
        }
        let worst = times.iter().copied().fold(0.0, f64::max);
        print_line(&format!("  {kind}: {:.1} ms, at worst {worst:.1} ms", median(times.clone())));
        medians.insert(kind.to_owned(), json!(median(times)));
    }
    let memory = peak_resident_bytes(&cluster.nodes()[0])? >> 20;
    print_line(&format!(
        "  first search after a start: {first:.0} ms; memory: {memory} MiB, during the import {filled} MiB"
    ));
    delete_cluster(cluster).await?;
    Ok(json!({
        "patients": patients, "median_ms": medians, "first_after_start_ms": first,
        "memory_mebibytes": memory, "import_memory_mebibytes": filled,
    }))
}

/// Returns the milliseconds until a node that has just started finds a patient.
async fn first_search_ms(client: &Cluster) -> anyhow::Result<f64> {
    let started_at = Instant::now();
    let is_there = true;
    while let Err(error) = timed_search_ms(client, By::Phone(clinic::phone(0)), is_there).await {
        let code = error.downcast_ref().and_then(plantao_client::Error::code);
        ensure!(code == Some(STILL_INDEXING) && started_at.elapsed() < INDEXING_MAX, error);
    }
    Ok(started_at.elapsed().as_secs_f64() * 1_000.0)
}

/// Runs one search, checks whether it finds a patient, and returns its latency in milliseconds.
async fn timed_search_ms(client: &Cluster, by: By, is_there: bool) -> anyhow::Result<f64> {
    let started_at = Instant::now();
    let found = client.find_patients(FindPatientsRequest { read: None, by: Some(by) }).await?;
    ensure!(found.patients.is_empty() != is_there, "a search gave a wrong answer");
    Ok(started_at.elapsed().as_secs_f64() * 1_000.0)
}
