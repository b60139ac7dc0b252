//! `plantaod join --request` and `--answer`: the two messages of a join, carried by files instead of an invitation.
//!
//! ```text
//! --request ─► keys, draft of the configuration, the CA's roots ─► request file ─► plantao member add
//! --answer  ◄─ checked against those keys and roots, and the clock ◄─ answer file ◄─┘
//! ```
//! Neither file is a secret. The answer has certificates for keys that never leave this server, and a unit's has the root key
//! under the recovery key, as every backup does.
//!
//! The answer expires with the temporary certificate of a node without an id, so nobody can extend it by editing the
//! file. The server checks that expiry, and only the holder of its keys could skip the check.

use super::installation::{Installation, ServerRole};
use super::installed::RequestedSettings;
use super::{installed, join_steps};
use crate::bootstrap::unseal::obtain_recovery_key;
use crate::common::console::json_header;
use anyhow::{Context as _, anyhow, ensure};
use plantao_json::object;
use plantao_net::identity::{Identity, Slug};
use plantao_net::pki::{JoinFile, certificate_matches_csr, root_fingerprints};
use plantao_net::time::format_rfc3339;
use plantao_net::transport::{Credentials, CredentialsError, unix_seconds};
use plantao_node_app::config::Config;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use plantao_text::{Phrase, text};
use std::fs;
use std::path::{self, Path, PathBuf};
use std::time::SystemTime;
use zeroize::Zeroizing;

/// A request or an answer has a few KiB, and fifty members add less than 20.
const FILE_BYTES_MAX: u64 = 256 << 10;

/// The flags that make a request.
#[derive(Debug, clap::Args)]
pub(crate) struct JoinRequestArguments {
    #[arg(long, value_name = "FILE", group = "way", requires_all = ["name", "ca"], help = "help-server-join-request")]
    request: Option<PathBuf>,
    #[arg(long, value_name = "NAME", requires = "request", help = "help-server-install-first-setup-name")]
    name: Option<Slug>,
    #[arg(long, value_name = "FILE", requires = "request", help = "help-server-join-ca")]
    ca: Option<PathBuf>,
    #[arg(long, requires = "request", help = "help-token-create-off-site")]
    off_site: bool,
}

pub(crate) async fn write_join_request(
    arguments: &JoinRequestArguments,
    mut installation: Installation<'_>,
) -> anyhow::Result<()> {
    let JoinRequestArguments { request: Some(out), name: Some(name), ca: Some(ca), off_site } = arguments else {
        unreachable!("--request requires --name and --ca");
    };
    let purpose = if *off_site { ServerRole::OffSite } else { ServerRole::Unit };
    let console = installation.console;
    let roots = String::from_utf8_lossy(&read_bounded(ca, FILE_BYTES_MAX)?).into_owned();
    // Any other content would travel in the request, and the file may be a key by mistake.
    let is_ca =
        root_fingerprints(roots.as_bytes()).is_ok_and(|roots| !roots.is_empty()) && !roots.contains("PRIVATE KEY");
    ensure!(is_ca, text!("server-no-root-certificate", file = ca.display()));
    let wanted = RequestedSettings {
        name: Some(name),
        purpose: Some(purpose),
        roots: Some(ca.clone()),
        ..RequestedSettings::default()
    };
    if installation.is_installed() {
        return installation.check_installed_as_requested(&wanted);
    }
    if installation.unfinished.is_some() {
        return join_steps::resume_join(&mut installation, &wanted, &mut None).await;
    }
    let is_free = !out.exists() || read_join_file::<ApplyRequest>(out).is_ok();
    ensure!(is_free, text!("install-not-overwritten", file = out.display()));

    let waiting = reusable_request(&mut installation, &wanted, &roots)?;
    let changed = waiting.is_none();
    let request = match waiting {
        Some(request) => request,
        None => {
            installation.clear_interrupted_install()?;
            let ports = installation.ask_own_address()?;
            installation.decide_whether_to_lock(purpose, None)?;
            let config = installation.write_keys_and_draft_config(name, &ports, purpose)?;
            installation.write_root_certificates(&config, &roots)?;
            let request = join_steps::make_join_request(&mut installation, &config)?;
            let request = ApplyRequest { roots_pem: roots, keyed: purpose == ServerRole::Unit, ..request };
            installation.save_join_request(&request.to_text())?;
            request
        }
    };
    write_durably(&path::absolute(out)?, request.to_text().as_bytes())?;
    let code = join_steps::join_confirmation_code(&request);
    let flags = if *off_site { " --off-site" } else { "" };
    if !changed {
        console.print_line(Phrase("install-unchanged"));
    }
    console.print_line(text!("install-requested", name, code, file = out.display(), flags));
    console.print_json(&object! {
        changed: bool = changed,
        name: &str = name.as_str(),
        code: &str = &code,
        file: &Path = out,
        ..json_header("join_request"),
    });
    Ok(())
}

/// Returns the request that this server has made earlier, if its keys are at hand and it is what the command asks for.
fn reusable_request(
    installation: &mut Installation<'_>,
    wanted: &RequestedSettings<'_>,
    roots: &str,
) -> anyhow::Result<Option<ApplyRequest>> {
    let Ok((config, request)) = earlier_request(installation) else { return Ok(None) };
    let has_hosts = installation.arguments.host.iter().all(|host| request.hosts.contains(&host.to_string()));
    refuse_changed_flags(installation, &config, wanted)?;
    Ok((has_hosts && request.roots_pem == roots).then_some(request))
}

fn refuse_changed_flags(
    installation: &Installation<'_>,
    config: &Config,
    wanted: &RequestedSettings<'_>,
) -> anyhow::Result<()> {
    let differences = installation.differing_flags(&installation.draft_config_path(), config, wanted)?;
    let text = installed::format_differences(&differences);
    ensure!(
        differences.is_empty(),
        text!("server-request-differs", differences = text, file = installation.request_file())
    );
    Ok(())
}

fn earlier_request(installation: &mut Installation<'_>) -> anyhow::Result<(Config, ApplyRequest)> {
    let file = installation.request_file();
    ensure!(file.exists() && installation.draft_config_path().exists(), Phrase("server-no-request"));
    let config = installation.resume_join_request()?;
    // A locked server has no unlock server yet, so it loses its keys with its power.
    ensure!(config.tls.key.exists(), Phrase("server-request-lost-its-keys"));
    Ok((config, read_join_file(&file)?))
}

pub(crate) async fn apply_join_answer(
    file: &Path,
    mut installation: Installation<'_>,
    recovery_file: Option<&Path>,
) -> anyhow::Result<()> {
    let answer: ApplyResponse = read_join_file(file)?;
    if installation.file.exists() {
        let own = installed::load_identity(&installation.installed_config()?)?;
        let is_own = answer.joined.as_ref().is_some_and(|joined| {
            // A restore gives out node ids again, in a later incarnation.
            (joined.node_id == own.node.get() && joined.incarnation <= own.incarnation)
                && joined.cluster_id == own.cluster.as_bytes().as_slice()
        });
        ensure!(is_own, text!("server-answer-for-another-node", name = own.name, node = own.node.get()));
        let wanted = RequestedSettings::default();
        return match installation.unfinished {
            Some(_) => join_steps::resume_join(&mut installation, &wanted, &mut None).await,
            None => installation.check_installed_as_requested(&wanted),
        };
    }
    let (config, request) = earlier_request(&mut installation)?;
    refuse_changed_flags(&installation, &config, &RequestedSettings::default())?;
    check_join_answer(&answer, &request, &config)?;
    let why = Phrase("server-no-unit-left-to-hand");
    // The answer's flag has no signature, and the recovery key must never be typed on the off-site server.
    let phrase = (answer.needs_paper && request.keyed).then(|| obtain_recovery_key(recovery_file, why)).transpose()?;
    installation.write_origin(&join_steps::join_confirmation_code(&request))?;
    let joined = join_steps::install_join_answer(&mut installation, &config, answer, phrase)?;
    join_steps::start_joined_node(&installation, &config, joined).await
}

/// Accepts only an answer that the CA of the request has signed for this server's keys, and that has not expired.
fn check_join_answer(answer: &ApplyResponse, request: &ApplyRequest, config: &Config) -> anyhow::Result<()> {
    let key = Zeroizing::new(fs::read(&config.tls.key)?);
    let now = SystemTime::now();
    let is_for_own_key = certificate_matches_csr(answer.certificate_pem.as_bytes(), &request.request_pem);
    ensure!(is_for_own_key, Phrase("server-answer-for-another-server"));
    join_steps::refuse_slow_clock(unix_seconds(now), answer.now_ms)?;
    let identity = |pem: &str| match Credentials::from_pem(pem.as_bytes(), &key, request.roots_pem.as_bytes(), now) {
        Ok(credentials) => Ok(credentials.leaf().identity.clone()),
        Err(CredentialsError::Expired { not_after, now }) => {
            let [until, now] =
                [not_after, now].map(|time| format_rfc3339(time.saturating_mul(1_000)).unwrap_or_default());
            Err(anyhow!(text!("server-answer-expired", until, now)))
        }
        Err(error) => Err(anyhow!(error).context(Phrase("server-answer-of-another-cluster"))),
    };
    let joined = answer.joined.as_ref().context(Phrase("server-answer-damaged"))?;
    let cluster: Slug = joined.cluster_name.parse().ok().context(Phrase("server-answer-damaged"))?;
    let is_whole = identity(&answer.certificate_pem)?
        == Identity::Node { cluster: cluster.clone(), id: joined.node_id }
        && identity(&answer.new_node_certificate_pem)?
            == Identity::NewNode { cluster, name: config.node.name.parse()? }
        && joined.keyed == request.keyed
        && (!request.keyed
            || certificate_matches_csr(answer.page_certificate_pem.as_bytes(), &request.page_request_pem));
    ensure!(is_whole, Phrase("server-answer-damaged"));
    Ok(())
}

fn read_join_file<T: JoinFile>(file: &Path) -> anyhow::Result<T> {
    T::from_text(&read_bounded(file, FILE_BYTES_MAX)?)
        .with_context(|| text!("install-not-a-join-file", file, label = T::LABEL))
}
