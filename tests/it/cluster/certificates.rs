//! Certificates change while the cluster works: nodes renew them, a revocation takes effect within a minute, and the root changes
//! without a lost or failed write. When all certificates have expired, the manual's procedure recovers the cluster.

use futures_util::future::join_all;
use plantao_client::Id;
use plantao_net::identity::Identity;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec, RenewWhen};
use plantao_proto::admin::v1::{GetCertificateRequest, GetCertificateResponse};
use plantao_proto::public::v1::{Demographics, ListPatientsRequest, Page, RegisterPatientRequest};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE, random_id};
use plantao_test_harness::cluster::CLUSTER;
use plantao_test_harness::wait::until;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::time::timeout;

const ALL: [&str; 3] = ["centro", "jardins", "cofre"];
const OPERATOR: &str = "rede/operator/plantao";

fn ca_dir(world: &ClinicFixture) -> PathBuf {
    world.cluster.directory().join("network").join("authority")
}

fn open_ca(world: &ClinicFixture) -> CertificateAuthority {
    CertificateAuthority::open(&ca_dir(world)).unwrap()
}

/// Runs `plantao pki …` as the operator, against every node's admin plane. Returns the exit code, the JSON document and the
/// printed text.
async fn run_pki(world: &ClinicFixture, arguments: &[&str]) -> (Option<i32>, Value, String) {
    let ca_dir = ca_dir(world);
    let flags = ["--dir", ca_dir.to_str().unwrap(), "-o", "json", "--no-input"];
    let output = world.cluster.cli(OPERATOR, &["centro"], &ALL).output(&[&["pki"], arguments, &flags].concat()).await;
    let document = plantao_tests::json_tables::checked_json(&output);
    (output.status.code(), document, plantao_test_harness::cluster::output_text(&output))
}

/// Retries `run_pki` until it succeeds. A node may be slow to respond, and finished steps are not undone.
async fn run_pki_until_done(world: &ClinicFixture, arguments: &[&str]) -> Value {
    until(&format!("{arguments:?}"), || async {
        match run_pki(world, arguments).await {
            (Some(0), document, _) => Ok(document),
            (_, _, output) => Err(output),
        }
    })
    .await
}

async fn certificate_of(world: &ClinicFixture, node: &str) -> GetCertificateResponse {
    until(&format!("the certificate of {node}"), || async {
        world.cluster.admin(node).get_certificate(GetCertificateRequest {}).await
    })
    .await
}

fn registration(world: &ClinicFixture, patient: Id) -> RegisterPatientRequest {
    let demographics = Demographics {
        name: "Paciente Sintético".to_owned(),
        cpf: String::new(),
        phones: Vec::new(),
        email: String::new(),
        birth_date: "1980-02-29".to_owned(),
        social_name: None,
        death: None,
        document: Vec::new().into(),
    };
    RegisterPatientRequest {
        header: None,
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        demographics: Some(demographics),
    }
}

/// Returns the ids of all patients on one node.
async fn patient_ids(world: &ClinicFixture, node: &str) -> BTreeSet<Vec<u8>> {
    let software = world.client_of(node);
    let (mut found, mut token) = (BTreeSet::new(), Default::default());
    loop {
        let request = ListPatientsRequest { read: None, page: Some(Page { size: 500, token }) };
        let page = until("a page of patients", || async { software.list_patients(request.clone()).await }).await;
        found.extend(page.patients.iter().map(|patient| patient.id.to_vec()));
        if page.next_page_token.is_empty() {
            return found;
        }
        token = page.next_page_token;
    }
}

/// Returns the arguments after `plantao pki` in `plantao-renew.service`, without those that the test supplies itself.
fn nightly_renewal_arguments() -> Vec<&'static str> {
    let unit = include_str!("../../../deploy/systemd/plantao-renew.service");
    let line = unit.lines().find_map(|line| line.strip_prefix("ExecStart=/usr/bin/plantao pki ")).unwrap();
    let own = |word: &str| ["--dir", "/var/lib/plantao-authority", "--no-input"].contains(&word);
    line.split(' ').filter(|word| !own(word)).collect()
}

/// Afterwards each node has a new certificate for a key that it generated itself, and no client was disturbed.
pub(crate) async fn nightly_renewal_gives_every_node_a_new_certificate(world: &ClinicFixture) {
    let mut before = Vec::new();
    for node in ALL {
        before.push((
            certificate_of(world, node).await,
            fs::read(world.cluster.node(node).tls_dir().join("node.key")).unwrap(),
        ));
    }
    // No certificate is due, so neither this command nor the nightly timer's command changes any, inside or outside its window.
    run_pki_until_done(world, &["renew", "--nodes", "--yes"]).await;
    let nightly = nightly_renewal_arguments();
    assert!(nightly.contains(&"--window") && nightly.contains(&"--nodes"), "{nightly:?}");
    run_pki_until_done(world, &nightly).await;
    let (centro_before, _) = &before[0];
    assert_eq!(certificate_of(world, "centro").await.serial, centro_before.serial);
    // Without a terminal, the command cannot ask for confirmation and fails.
    let (code, _, output) = run_pki(world, &["renew", "--nodes", "--now"]).await;
    assert_eq!(code, Some(2), "{output}");
    assert!(output.contains("--yes"), "{output}");

    let document = run_pki_until_done(world, &["renew", "--nodes", "--now", "--yes"]).await;
    assert_eq!(document["nodes"].as_array().unwrap().len(), ALL.len(), "{document}");
    for (node, (old, old_key)) in ALL.into_iter().zip(before) {
        let now = certificate_of(world, node).await;
        assert_eq!(now.identity, old.identity);
        assert_ne!(now.serial, old.serial);
        assert!(now.failures.is_empty(), "{:?}", now.failures);
        let key = fs::read(world.cluster.node(node).tls_dir().join("node.key")).unwrap();
        assert_ne!(key, old_key);
        let ledger = open_ca(world).issued_certificates().unwrap();
        assert!(ledger.iter().any(|record| record.serial == now.serial && record.identity == now.identity));
    }
    let software = world.client_of("jardins");
    until("a write", || async { software.register_patient(registration(world, random_id())).await }).await;
}

/// Every node refuses the revoked certificate, and another operator can see which nodes know of the revocation.
pub(crate) async fn revoked_certificate_is_refused_by_every_node(world: &ClinicFixture) {
    let lost = "rede/integration/perdida";
    for node in ALL {
        let client = world.cluster.client(lost, &[node]);
        until("the key to work before", || async {
            client.list_patients(ListPatientsRequest { read: None, page: None }).await
        })
        .await;
    }
    let (code, _, output) =
        run_pki(world, &["revoke", "unit/rede/integration/ninguem", "--reason", "superseded", "--yes"]).await;
    assert_eq!(code, Some(1), "{output}");
    let document = run_pki_until_done(
        world,
        &["revoke", &format!("unit/{lost}"), "--reason", "key-compromise", "--push", "--yes"],
    )
    .await;
    assert_eq!(document["revoked_count"], 1, "{document}");
    for node in ALL {
        let client = world.cluster.client(lost, &[node]);
        until(&format!("{node} to refuse the lost key"), || async {
            match timeout(Duration::from_secs(5), client.list_patients(ListPatientsRequest { read: None, page: None }))
                .await
            {
                Ok(Ok(_)) => Err("it is let in"),
                // The client is either refused or still trying to connect.
                Ok(Err(_)) | Err(_) => Ok(()),
            }
        })
        .await;
        assert_eq!(certificate_of(world, node).await.revoked_count, 1);
    }
    let software = world.client_of("centro");
    until("the others to go on", || async { software.register_patient(registration(world, random_id())).await }).await;
}

/// A continuous write load with retries. It records the acknowledged writes and the permanent failures.
struct RetryingWriter {
    client: Arc<Mutex<plantao_client::Cluster>>,
    acknowledged: Arc<Mutex<Vec<Vec<u8>>>>,
    failed: Arc<Mutex<Vec<String>>>,
    task: tokio::task::JoinHandle<()>,
}

impl RetryingWriter {
    fn start(world: &ClinicFixture) -> Self {
        let client = Arc::new(Mutex::new(world.cluster.client(SOFTWARE, &["centro", "jardins"])));
        let (acknowledged, failed) = (Arc::new(Mutex::new(Vec::new())), Arc::new(Mutex::new(Vec::new())));
        let (current, done, lost) = (Arc::clone(&client), Arc::clone(&acknowledged), Arc::clone(&failed));
        let unit = world.centro.unit;
        let task = tokio::spawn(async move {
            loop {
                let cluster = current.lock().unwrap().clone();
                let patient = random_id();
                let demographics = Demographics {
                    name: "Paciente Sintético".to_owned(),
                    cpf: String::new(),
                    phones: Vec::new(),
                    email: String::new(),
                    birth_date: "1980-02-29".to_owned(),
                    social_name: None,
                    death: None,
                    document: Vec::new().into(),
                };
                let request = RegisterPatientRequest {
                    header: None,
                    patient_id: patient.to_wire(),
                    unit_id: unit.to_wire(),
                    demographics: Some(demographics),
                };
                match cluster.register_patient(request).await {
                    Ok(_) => done.lock().unwrap().push(patient.as_bytes().to_vec()),
                    Err(error) => lost.lock().unwrap().push(format!("{error:?}")),
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        });
        Self { client, acknowledged, failed, task }
    }

    /// Reconnects, as a program does after it gets a new certificate or new roots.
    fn reopen(&self, world: &ClinicFixture) {
        *self.client.lock().unwrap() = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    }

    /// Waits until writes that began after this call are acknowledged.
    async fn wait_for_progress(&self) {
        let before = self.acknowledged.lock().unwrap().len();
        until("the load to go on", || async {
            let now = self.acknowledged.lock().unwrap().len();
            if now >= before + 5 { Ok(()) } else { Err((now, self.failed.lock().unwrap().clone())) }
        })
        .await;
    }

    fn stop(self) -> (Vec<Vec<u8>>, Vec<String>) {
        self.task.abort();
        let acknowledged = self.acknowledged.lock().unwrap().clone();
        let failed = self.failed.lock().unwrap().clone();
        (acknowledged, failed)
    }
}

/// Gives people and programs the new root bundle, and certificates signed by the current root, as an operator would.
fn renew_client_certificates(world: &ClinicFixture) {
    let ca = open_ca(world);
    let cluster = world.cluster.directory().join("network");
    for directory in [cluster.join("identities"), world.cluster.directory().join("people")] {
        for entry in fs::read_dir(&directory).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
            if path.extension().is_some_and(|extension| extension == "crt") && name != "ca" {
                ca.renew(&directory, &name.parse().unwrap(), RenewWhen::Now, SystemTime::now()).unwrap();
            }
        }
    }
}

/// Changes the root under load. No write may fail, and every acknowledged write must be present.
pub(crate) async fn root_certificate_is_rotated_under_load(world: &ClinicFixture) {
    let load = RetryingWriter::start(world);
    load.wait_for_progress().await;
    let old = certificate_of(world, "centro").await.root;
    let (code, _, output) = run_pki(world, &["rotate-ca", "switch", "--yes"]).await;
    assert_eq!(code, Some(6), "not before the start: {output}");

    run_pki_until_done(world, &["rotate-ca", "start", "--yes"]).await;
    for node in ALL {
        assert_eq!(certificate_of(world, node).await.trusted_roots.len(), 2, "{node}");
    }
    load.wait_for_progress().await;
    let (code, _, output) = run_pki(world, &["rotate-ca", "switch", "--yes"]).await;
    assert_eq!(code, Some(6), "this tool does not trust the new root yet: {output}");
    fs::write(world.cluster.roots_file(), open_ca(world).roots_pem()).unwrap();
    load.reopen(world);

    run_pki_until_done(world, &["rotate-ca", "switch", "--yes"]).await;
    for node in ALL {
        assert_ne!(certificate_of(world, node).await.root, old, "{node}");
    }
    load.wait_for_progress().await;
    let (code, _, output) = run_pki(world, &["rotate-ca", "finish", "--yes"]).await;
    assert_eq!(code, Some(6), "people are under the old root: {output}");
    renew_client_certificates(world);
    load.reopen(world);
    load.wait_for_progress().await;

    // `--leave-behind` is needed: the certificate revoked earlier and the join certificates are under the old root.
    run_pki_until_done(world, &["rotate-ca", "finish", "--yes", "--leave-behind"]).await;
    fs::write(world.cluster.roots_file(), open_ca(world).roots_pem()).unwrap();
    for node in ALL {
        let now = certificate_of(world, node).await;
        assert_eq!(now.trusted_roots, std::slice::from_ref(&now.root), "{node}");
        assert!(now.failures.is_empty(), "{node}: {:?}", now.failures);
    }
    load.reopen(world);
    load.wait_for_progress().await;
    let (acknowledged, failed) = load.stop();
    assert!(failed.is_empty(), "{failed:?}");
    for node in ["centro", "jardins"] {
        let found = patient_ids(world, node).await;
        assert!(acknowledged.iter().all(|patient| found.contains(patient)), "an acknowledged write is not on {node}");
    }
}

/// Gives a node a certificate that is valid for 40 seconds, and returns its expiry time.
fn give_short_certificate(world: &ClinicFixture, node: &str) -> i64 {
    let lifetime = Some(Duration::from_secs(40));
    let identity: Identity = format!("spiffe://{CLUSTER}/node/{}", world.cluster.node(node).id()).parse().unwrap();
    let into = world.cluster.directory().join("by-hand").join(random_id().to_string());
    let request =
        LeafSpec { identity, names: Vec::new(), terms: CertificateTerms { lifetime, ..CertificateTerms::default() } };
    let issued = open_ca(world).issue(&request, &into, &"node".parse().unwrap(), SystemTime::now()).unwrap();
    install_certificate(world, node, &issued.key, &issued.certificate);
    issued.record.not_after
}

/// Installs the files in the manual's order: first the key, then the certificate.
fn install_certificate(world: &ClinicFixture, node: &str, key: &Path, certificate: &Path) {
    let tls = world.cluster.node(node).tls_dir();
    for (from, to) in [(key, "node.key"), (certificate, "node.crt")] {
        let new = tls.join(format!("{to}.by-hand"));
        fs::copy(from, &new).unwrap();
        fs::rename(&new, tls.join(to)).unwrap();
    }
}

/// Nobody renewed the certificates. The nodes refuse each other, lose no data, and recover when only the files are replaced.
pub(crate) async fn expired_certificates_on_all_nodes_stop_the_cluster_and_lose_nothing(world: &mut ClinicFixture) {
    let before = patient_ids(world, "centro").await;
    // The certificates expire during the test, but last long enough to be loaded on a slow machine.
    for node in ALL {
        let world = &*world;
        until(&format!("{node} to take a short certificate"), || async {
            let not_after_ms = give_short_certificate(world, node) * 1000;
            let deadline = tokio::time::Instant::now() + Duration::from_secs(10);
            loop {
                let admin = world.cluster.admin(node);
                let status = admin.get_certificate(GetCertificateRequest {}).await.map_err(|error| error.to_string());
                match status {
                    Ok(now) if now.not_after_ms == not_after_ms => return Ok(()),
                    other if tokio::time::Instant::now() > deadline => return Err(format!("{other:?}")),
                    _ => tokio::time::sleep(Duration::from_millis(100)).await,
                }
            }
        })
        .await;
    }
    // Check the nodes concurrently, because `status` retries for a minute before it reports that a node does not respond.
    let cluster = &world.cluster;
    join_all(ALL.map(async |node| {
        until(&format!("the certificate of {node} to be refused"), || async {
            match cluster.status(node).await {
                Err(_) => Ok(()),
                Ok(status) => Err(status.certificate_not_after_ms),
            }
        })
        .await;
    }))
    .await;
    let (exit, _, output) = run_pki(world, &["renew", "--nodes", "--yes", "--timeout", "5"]).await;
    assert!(exit == Some(12) && output.contains("PLT-9043"), "{exit:?}: {output}");
    // One node is stopped meanwhile, as a desperate operator might do. It restarts only with valid files.
    world.cluster.kill("jardins").await;
    let refused = world.cluster.run_subcommand("run", world.cluster.node("jardins"), &[]);
    assert!(!refused.status.success());
    let output = plantao_test_harness::cluster::output_text(&refused);
    assert!(output.contains("expired"), "{output}");

    for node in ALL {
        let number = world.cluster.node(node).id().to_string();
        let out = world.cluster.directory().join("by-hand").join(node);
        run_pki_until_done(
            world,
            &["issue", "--out", out.to_str().unwrap(), "--node", &number, "--host", "centro.example"],
        )
        .await;
        let file = |ending| out.join(format!("node-{number}.{ending}"));
        install_certificate(world, node, &file("key"), &file("crt"));
    }
    world.cluster.start_node("jardins").await;
    for node in ALL {
        let world = &*world;
        until(&format!("{node} to work again"), || async {
            let status = world.cluster.status(node).await.map_err(|error| error.to_string())?;
            if status.leader_id == 0 { Err("no leader".to_owned()) } else { Ok(()) }
        })
        .await;
    }
    let software = world.client_of("jardins");
    let world = &*world;
    until("a write", || async { software.register_patient(registration(world, random_id())).await }).await;
    assert!(patient_ids(world, "centro").await.is_superset(&before));
}
