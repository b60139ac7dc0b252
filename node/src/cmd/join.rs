//! `plantaod join`: spends a token and makes the directory of a new node. With an invitation, `install` does the steps around it.

use super::ConfigArguments;
use super::console::Console;
use super::install::{self, MachineArguments};
use super::unseal::read_phrase;
use anyhow::{Context, bail, ensure};
use plantao_client::identity::Identity;
use plantao_client::transport::{
    ChannelOptions, ClientTls, Credentials, CredentialsPaths, ExpectedServer, Target, TlsVersions, channel,
};
use plantao_node_app::app::{Platform, passphrase_cost, slot_secret};
use plantao_node_app::config::{Config, LoadError, address};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_raft::transport::system_time;
use plantao_node_services::join::call_back::{self, Found};
use plantao_node_services::join::{convert, seeds};
use plantao_node_store::crypto::slots::SlotPlace;
use plantao_node_store::crypto::{RecoveryPhrase, Slot, SlotFile, StorageKey, StorageSeal};
use plantao_node_store::storage::fs::{DataDir, read_bounded};
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_proto::peer::v1::JoinResponse;
use plantao_proto::rpc;
use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

const CALL_TIME_MAX: Duration = Duration::from_secs(30);

/// Joins a network with an invitation, or by hand with a one-use token.
#[derive(Debug, clap::Args)]
pub struct Join {
    /// The invitation from `plantao member add NAME`. It is enough to create keys, configuration, certificate and service.
    #[arg(required_unless_present_any = ["peer", "token_file"])]
    #[arg(conflicts_with_all = ["peer", "token_file", "certificate", "call_later"])]
    invitation: Option<String>,
    #[command(flatten)]
    machine: MachineArguments,
    #[command(flatten)]
    config: ConfigArguments,
    /// Peer listener of any member, host:port.
    #[arg(long, value_name = "HOST:PORT", requires = "token_file", conflicts_with_all = ["lock", "card_file"])]
    peer: Option<String>,
    /// File with the token; it is not an argument, because other users could read that.
    #[arg(long, value_name = "FILE", requires = "peer")]
    token_file: Option<PathBuf>,
    /// Certificate spiffe://<cluster>/node/new/<name>; default: the configured one.
    #[arg(long, value_name = "FILE", requires = "key")]
    certificate: Option<PathBuf>,
    /// The private key of that certificate.
    #[arg(long, value_name = "FILE", requires = "certificate")]
    key: Option<PathBuf>,
    /// Skip the member's test connection to this node, if this node's address does not work yet.
    #[arg(long)]
    call_later: bool,
    /// File with the recovery key; needed if no other unit is left to hand over the root key.
    #[arg(long, value_name = "FILE")]
    recovery_file: Option<PathBuf>,
}

/// Runs it.
///
/// # Errors
/// Anything that is not as it must be. The token is spent once the network answered.
pub async fn run(arguments: &Join, console: Console) -> anyhow::Result<()> {
    let (Some(peer), Some(token_file)) = (&arguments.peer, &arguments.token_file) else {
        let invitation = arguments.invitation.as_deref().unwrap_or_default().parse()?;
        let machine = arguments.machine.inspect(&arguments.config, console)?;
        return install::join(&invitation, machine, arguments.recovery_file.as_deref(), console).await;
    };
    let config = arguments.config.load()?;
    if !config.doubts.is_empty() {
        return Err(LoadError::Faults { faults: config.doubts }.into());
    }
    arguments.machine.check_for_token(&config, &arguments.config.config)?;
    address::check(peer).context("--peer is not the address of a member's peer listener")?;
    let paths = CredentialsPaths {
        certificate: arguments.certificate.clone().unwrap_or_else(|| config.tls.certificate.clone()),
        key: arguments.key.clone().unwrap_or_else(|| config.tls.key.clone()),
        roots: config.tls.roots.clone(),
    };
    let text = plantao_client::text_file::decode(&read_bounded(token_file, 4096)?)
        .context("the token is not text")?
        .to_string();
    let phrase = arguments.recovery_file.as_deref().map(read_phrase).transpose()?;
    if !arguments.call_later {
        check_reached(&config, &paths, peer, find_token(&text)?).await?;
    }
    let ticket = Ticket { paths, peer: peer.clone(), token: text, phrase };
    let joined = join(&config, ticket, &Platform::default()).await?;
    let identity = &joined.identity;
    writeln!(
        std::io::stdout().lock(),
        "node {} ({}) of cluster {}; issue spiffe://{}/node/{} and start it with `plantaod run`",
        identity.node,
        identity.name,
        identity.cluster_name,
        identity.cluster_name,
        identity.node
    )?;
    // The token is spent and the node is whole; only its root slot is missing.
    joined.rooted.context(
        "it joined, but the recovery key did not give it the root key: run it, stop it, and repeat with `plantaod unseal`",
    )
}

/// Whether the network reaches this node, as far as a member can say. What else is wrong is found when it joins.
#[expect(clippy::print_stderr, reason = "a command's output")]
async fn check_reached(config: &Config, paths: &CredentialsPaths, peer: &str, token: &str) -> anyhow::Result<()> {
    let Ok(credentials) = Credentials::load(paths, std::time::SystemTime::now()) else { return Ok(()) };
    let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13);
    let at = &config.node.peer_address;
    // A job that joins in a pod of its own is never where the service leads.
    let in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    let target = Target { address: peer.to_owned(), expected: ExpectedServer::AnyNode };
    let (why, may_come) =
        match call_back::ask(config.listen.peer, &config.node.peer_address, &tls, &target, token, &SystemEntropy).await
        {
            Found::Us => return Ok(()),
            Found::Unknown { why } => {
                eprintln!("warning: the member at {peer} did not test whether it reaches this node at {at}: {why}");
                return Ok(());
            }
            Found::NoName { why } => (why, in_pod || address::is_bare_name(at)),
            Found::NotUs { why } => (why, in_pod),
        };
    if may_come {
        eprintln!("warning: the member at {peer} does not reach this node at {at} yet: {why}");
        return Ok(());
    }
    bail!(
        "the member at {peer} does not reach this node at {at}: {why}. The token is still valid. Correct \
         node.peer_address, or let its port through the firewall and to {}; `--call-later` joins all the same, as a \
         server behind CGNAT must",
        config.listen.peer
    )
}

/// `plantao token create` may have said more than the token.
fn find_token(text: &str) -> anyhow::Result<&str> {
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    words.find(|word| word.starts_with("plt-")).context("the file has no token: a token begins with plt-")
}

/// What joining takes beside a configuration.
pub struct Ticket {
    /// A certificate `spiffe://<network>/node/new/<name>`.
    pub paths: CredentialsPaths,
    /// Peer listener of any member, `host:port`.
    pub peer: String,
    /// A text that has the token in it: it may be what `plantao token create` printed.
    pub token: String,
    /// The paper passphrase, where no unit is left to hand over the root key.
    pub phrase: Option<RecoveryPhrase>,
}

/// A node that joined.
pub struct Joined {
    /// Who it is from now on.
    pub identity: NodeIdentity,
    /// Whether its root slot was made where the paper passphrase was given; the node is whole without it.
    pub rooted: anyhow::Result<()>,
}

/// Spends the token, and makes the directory of the node.
///
/// # Errors
/// As [`run`].
pub async fn join(config: &Config, ticket: Ticket, platform: &Platform) -> anyhow::Result<Joined> {
    let Ticket { paths, peer, token: text, phrase } = ticket;
    let credentials =
        Credentials::load(&paths, system_time(platform.clock.now())).context("the certificate cannot be used")?;
    match &credentials.leaf().identity {
        Identity::NewNode { name, .. } if name.as_str() == config.node.name => {}
        other => bail!("the certificate says {other}, and joining needs one for node/new/{}", config.node.name),
    }
    let token = find_token(&text)?;
    let data = DataDir::new(&config.node.data_dir);
    data.create().context("the data directory cannot be made")?;
    let _lock = data.lock().context("the data directory is in use")?;
    ensure!(!data.identity().exists(), "{} is a node's directory already", config.node.data_dir.display());
    // Everything that can be refused is looked at before the token is spent.
    slot_secret(config, &config.slots.storage)?;
    if let Some(root) = &config.slots.root {
        slot_secret(config, root)?;
    }
    passphrase_cost(config)?;
    ensure!(
        phrase.is_none() || config.slots.root.is_some(),
        "slots.root is not configured: only a unit takes the root key"
    );

    let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13).with_network(platform.network.clone());
    let target = Target { address: peer.clone(), expected: ExpectedServer::AnyNode };
    let channel = channel(&tls, &target, &ChannelOptions::default()).context("the member's address cannot be used")?;
    let request = convert::request(&config.node, config.upgrade.level_max, token);
    let answer = tokio::time::timeout(CALL_TIME_MAX, rpc::call(channel, tonic::Request::new(request))).await;
    let joined = match answer {
        Ok(Ok(response)) => response,
        Ok(Err(status)) => bail!("the cluster refused: {}", status.message()),
        Err(_) => {
            bail!("no answer from {peer} within {CALL_TIME_MAX:?}: the token may have been used up; make a new one")
        }
    };
    make_directory(config, joined, phrase, platform)
}

/// Writes the files of a node that has received its number, the identity last.
pub(super) fn make_directory(
    config: &Config,
    joined: JoinResponse,
    phrase: Option<RecoveryPhrase>,
    platform: &Platform,
) -> anyhow::Result<Joined> {
    let (data, entropy) = (DataDir::new(&config.node.data_dir), &*platform.entropy);
    let (secret, cost) = (slot_secret(config, &config.slots.storage)?, passphrase_cost(config)?);
    let recovery = Slot::decode(&joined.recovery_slot);
    seeds::write(&data, &joined.members)?;
    let identity = convert::identity(joined, &config.node.name).context("the cluster answered without its id")?;
    let place = SlotPlace { cluster: identity.cluster, node: identity.node, serial: 1 };
    let storage = StorageKey::generate(entropy);
    SlotFile::new(&data.slots(), "storage").store(&Slot::seal_storage(&storage, place, &secret, cost, entropy)?)?;
    let seal = Arc::new(StorageSeal::new(storage, identity.cluster, identity.node, entropy));
    platform.storage.create_log(&data, &identity, seal)?;
    let root = phrase.filter(|_| identity.keyed).zip(config.slots.root.as_ref());
    let rooted = root.map_or(Ok(()), |(phrase, source)| {
        let root = recovery?.open_recovery(identity.cluster, &phrase)?;
        let slot = Slot::seal_root(&root, place, &slot_secret(config, source)?, cost, entropy)?;
        SlotFile::new(&data.slots(), "root").store(&slot).map_err(anyhow::Error::from)
    });
    identity.create(&data.identity()).context("the identity cannot be written")?;
    Ok(Joined { identity, rooted })
}
