//! `plantaod join`: spends a token and makes the directory of a new node. With an invitation or files, the other modules of `setup` do the steps around it.

use super::join_by_invitation::join_with_invitation;
use super::join_steps::{create_data_dir, failure_reason};
use super::{InstallOutcome, InstallationArguments, JoinRequestArguments};
use crate::bootstrap::init::lock_new_data_dir;
use crate::bootstrap::unseal::read_recovery_key;
use crate::common::ConfigArguments;
use crate::common::console::Console;
use crate::common::console::Output;
use crate::setup;
use anyhow::{Context, Result, bail, ensure};
use plantao_formats::text_file::decode_unicode;
use plantao_net::identity::Identity;
use plantao_net::transport::{
    ChannelOptions, ClientTls, ConnectTarget, Credentials, CredentialsPaths, ExpectedServer, TlsVersions, channel,
};
use plantao_node_app::app::{Platform, passphrase_cost, read_key_slot_secret};
use plantao_node_app::config::{Config, LoadError, address};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_ops::members::join::call_back::CallbackResult;
use plantao_node_ops::members::join::{call_back, convert};
use plantao_node_raft::transport::system_time;
use plantao_node_store::crypto::RecoveryKey;
use plantao_node_store::storage::fs::{DataDir, read_bounded, write_durably};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::rpc;
use plantao_text::{Phrase, text};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

pub use super::join_steps::JoinedNode;

const CALL_TIME_MAX: Duration = Duration::from_secs(30);

/// Joins a cluster with an invitation, with two files, or by hand with a one-use token.
#[derive(Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("way")))]
pub struct JoinArguments {
    #[arg(group = "way", required_unless_present_any = ["peer", "token_file", "request", "answer"], help = "help-server-join-invitation")]
    #[arg(conflicts_with_all = ["token_file", "certificate", "call_later"])]
    invitation: Option<String>,
    #[command(flatten)]
    requesting: JoinRequestArguments,
    #[arg(long, value_name = "FILE", group = "way", help = "help-server-join-answer")]
    answer: Option<PathBuf>,
    #[command(flatten)]
    installation: InstallationArguments,
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, value_name = "HOST:PORT", group = "way", requires = "token_file", conflicts_with_all = ["lock", "unlock_code_file", "country"], help = "help-server-join-peer")]
    peer: Option<String>,
    #[arg(long, value_name = "FILE", requires = "peer", help = "help-server-join-token-file")]
    token_file: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "key", help = "help-server-join-certificate")]
    certificate: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "certificate", help = "help-server-join-key")]
    key: Option<PathBuf>,
    #[arg(long, help = "help-server-join-call-later")]
    call_later: bool,
    #[arg(long, value_name = "FILE", help = "help-server-join-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(short, long, value_enum, default_value_t = Output::Text, help = "help-server-inspect-verify-output")]
    output: Output,
}

/// Runs `plantaod join`.
///
/// # Errors
/// A check or a step fails. The token is spent as soon as the cluster has responded.
pub async fn run(arguments: &JoinArguments, console: Console) -> Result<()> {
    let console = console.with_output(arguments.output);
    let (Some(peer), Some(token_file)) = (&arguments.peer, &arguments.token_file) else {
        let invitation = arguments.invitation.as_deref().map(str::parse).transpose()?;
        let installation = arguments.installation.inspect_server(&arguments.config, console)?;
        let recovery_file = arguments.recovery_file.as_deref();
        return match (invitation, &arguments.answer) {
            (Some(invitation), _) => join_with_invitation(&mut None, &invitation, installation, recovery_file).await,
            (None, Some(answer)) => setup::apply_join_answer(answer, installation, recovery_file).await,
            (None, None) => setup::write_join_request(&arguments.requesting, installation).await,
        };
    };
    let config = arguments.config.load()?;
    if !config.doubts.is_empty() {
        return Err(LoadError::Faults { faults: config.doubts }.into());
    }
    arguments.installation.locking.check_join_by_token(&config, &arguments.config.config)?;
    address::check_peer_address(peer).context(Phrase("server-peer-not-address-of-member"))?;
    let paths = CredentialsPaths {
        certificate: arguments.certificate.clone().unwrap_or_else(|| config.tls.certificate.clone()),
        key: arguments.key.clone().unwrap_or_else(|| config.tls.key.clone()),
        roots: config.tls.roots.clone(),
    };
    let text = decode_unicode(&read_bounded(token_file, 4096)?).context(Phrase("server-token-not-text"))?.to_string();
    let data_dir = DataDir::new(&config.node.data_dir);
    if data_dir.identity_file().exists() {
        let identity = NodeIdentity::load(&data_dir.identity_file())?;
        let (file, digest) = spent_token_marker(&data_dir, find_token(&text)?);
        ensure!(
            identity.name == config.node.name && std::fs::read_to_string(file).is_ok_and(|spent| spent == digest),
            text!("server-token-differs", data = config.node.data_dir, name = identity.name, node = identity.node)
        );
        console.print_line(Phrase("install-unchanged"));
        print_join_result(&identity, InstallOutcome::None, console);
        return Ok(());
    }
    let phrase = arguments.recovery_file.as_deref().map(read_recovery_key).transpose()?;
    if !arguments.call_later {
        check_reachable_from_member(&config, &paths, peer, find_token(&text)?).await?;
    }
    let inputs = JoinInputs { paths, peer: peer.clone(), token: text, phrase };
    let joined = join_with_token(&config, inputs, &Platform::default()).await?;
    print_join_result(&joined.identity, InstallOutcome::Made, console);
    // If this fails, the token is spent and the node is complete except for its root slot.
    joined.root_slot_result.context(Phrase("server-joined-but-recovery-key-did"))
}

fn print_join_result(identity: &NodeIdentity, change: InstallOutcome, console: Console) {
    let NodeIdentity { node, name, cluster_name, .. } = identity;
    console.print_line(text!("server-node-of-cluster-issue-spiffe", node, name, cluster_name));
    setup::print_install_json(identity, change, console);
}

/// Returns the path and the content of the file that tells a repeated join from one that asks for a new node.
fn spent_token_marker(data: &DataDir, token: &str) -> (PathBuf, String) {
    (data.root().join("spent-token"), blake3::hash(token.as_bytes()).to_string())
}

/// Asks a member whether it can connect back to this node. Other problems are left for the join itself to report.
#[expect(clippy::print_stderr, reason = "a command's output")]
async fn check_reachable_from_member(config: &Config, paths: &CredentialsPaths, peer: &str, token: &str) -> Result<()> {
    let Ok(credentials) = Credentials::load(paths, std::time::SystemTime::now()) else { return Ok(()) };
    let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13);
    let at = &config.node.peer_address;
    // In Kubernetes, the join may run in a separate pod, to which the node's service does not route.
    let in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    let target = ConnectTarget { address: peer.to_owned(), expected: ExpectedServer::AnyNode };
    let result = call_back::request_call_back(config.listen.peer, at, &tls, &target, token, &SystemEntropy).await;
    let (why, may_come) = match result {
        CallbackResult::Reached => return Ok(()),
        CallbackResult::Unknown { why } => {
            eprintln!("{}", text!("server-warning-member-at-did", peer, at, why));
            return Ok(());
        }
        CallbackResult::UnresolvedName { why } => (why, in_pod || address::is_dotless_host(at)),
        CallbackResult::NotReached { why } => (why, in_pod),
    };
    ensure!(may_come, text!("server-member-at-not-reach-node", peer, at, why, peer2 = config.listen.peer));
    eprintln!("{}", text!("server-warning-member-at-not-reach", peer, at, why));
    Ok(())
}

/// Finds the token in `text`, which may be the whole output of `plantao token create`.
fn find_token(text: &str) -> Result<&str> {
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    words.find(|word| word.starts_with("plt-")).context(Phrase("server-file-no-token"))
}

/// The inputs of a join, besides the configuration.
pub struct JoinInputs {
    /// A certificate `spiffe://<cluster>/node/new/<name>`.
    pub paths: CredentialsPaths,
    /// Peer listener of any member, `host:port`.
    pub peer: String,
    /// Text that contains the token, such as the output of `plantao token create`.
    pub token: String,
    /// The recovery key, for a cluster that has no unit left to hand over the root key.
    pub phrase: Option<RecoveryKey>,
}

/// Spends the token, and makes the directory of the node.
///
/// # Errors
/// As [`run`].
pub async fn join_with_token(config: &Config, inputs: JoinInputs, platform: &Platform) -> Result<JoinedNode> {
    let JoinInputs { paths, peer, token: text, phrase } = inputs;
    let credentials = Credentials::load(&paths, system_time(platform.clock.now()))
        .context(Phrase("server-certificate-cannot-used"))?;
    match &credentials.leaf().identity {
        Identity::NewNode { name, .. } if name.as_str() == config.node.name => {}
        other => bail!(text!("server-certificate-says-and-joining-needs-one", other, name = config.node.name)),
    }
    let token = find_token(&text)?;
    let (data_dir, _lock) = lock_new_data_dir(config)?;
    // Everything that can be refused is looked at before the token is spent.
    for source in [&config.slots.storage].into_iter().chain(&config.slots.root) {
        read_key_slot_secret(config, source)?;
    }
    passphrase_cost(config)?;
    ensure!(phrase.is_none() || config.slots.root.is_some(), Phrase("server-slots-root-not-configured"));

    let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13).with_network(platform.network.clone());
    let target = ConnectTarget { address: peer.clone(), expected: ExpectedServer::AnyNode };
    let channel =
        channel(&tls, &target, &ChannelOptions::default()).context(Phrase("service-member-address-cannot-used"))?;
    let request = convert::join_request(&config.node, config.upgrade.level_max, token);
    let answer = tokio::time::timeout(CALL_TIME_MAX, rpc::call(channel, tonic::Request::new(request))).await;
    let joined = match answer {
        Ok(Ok(response)) => response,
        Ok(Err(status)) => bail!(text!("server-cluster-refused", why = failure_reason(&status))),
        Err(_) => bail!(text!("server-no-answer-from-within", peer, call_time_max = format!("{CALL_TIME_MAX:?}"))),
    };
    let (file, digest) = spent_token_marker(&data_dir, token);
    write_durably(&file, digest.as_bytes())?;
    create_data_dir(config, joined, phrase, platform)
}
