//! `plantaod unlock`: the service that unlocks a server's key store, and afterwards saves it for the programs that change a key.
//!
//! ```text
//! locked ─► asks each unlock server, or the web app brings the code ─► unlocked: node and web app find their keys, and start
//! ```
//! Stopping this service, the node or the web app does not lock the key store. Only a power cut or the node's removal does.

use super::common::ConfigArguments;
use super::key_store::{KeyStore, KeyStoreContents, LockingStage, UnlockSecret, UnlockedKeyStore, check_active_swap};
use crate::common::protect_memory;
use anyhow::{Context as _, ensure};
use futures_util::{StreamExt as _, stream};
use plantao_messages::Lang;
use plantao_messages::lock::LockReason;
use plantao_net::identity::ClientRole;
use plantao_net::system::key_store::{MESSAGE_BYTES_MAX, UnlockRequest};
use plantao_net::transport::{Leaf, TimeFloor};
use plantao_node_app::config::Config;
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_base::work::run_possibly_blocking;
use plantao_node_ops::lock::{FaultMessage, KeyStoreState, UnlockClient, UnlockServerAddress};
use plantao_node_ops::maintenance::{dns_cache, time_floor};
use plantao_node_store::storage::directory_lock::DirectoryLock;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Phrase, Text};
use serde_json::Value;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;
use std::time::{Duration, SystemTime};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};
use zeroize::Zeroizing;

const ASK_EVERY: Duration = Duration::from_secs(2);
/// After a refusal the service retries less often, because a refusal lasts until a person acts.
const ASK_AFTER_REFUSAL: Duration = Duration::from_secs(10);
const CALLERS_MAX: usize = 16;
const CALLER_TIME_MAX: Duration = Duration::from_secs(5);

#[derive(Debug, clap::Args)]
pub(super) struct UnlockArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-unlock-mount")]
    mount: bool,
}

struct UnlockService {
    config: Config,
    key_store: KeyStore,
    lock_reason: watch::Sender<LockReason>,
}

/// Runs until the lock is turned off.
pub(super) async fn run(arguments: &UnlockArguments) -> anyhow::Result<()> {
    protect_memory()?;
    let key_store = KeyStore::find(&arguments.config.config)?.context(NOT_LOCKED)?;
    key_store.create_memory_folder()?;
    if arguments.mount {
        return Ok(());
    }
    let config = arguments.config.load()?;
    plantao_node_ops::telemetry::start_logging(&config.log.level, config.log.format)?;
    let only = DirectoryLock::acquire(&key_store.folder.path.join("service"));
    let _only = only.ok().context(Phrase("server-service-runs-already"))?;
    let socket = key_store.folder.socket();
    let _ = std::fs::remove_file(&socket);
    let listener = UnixListener::bind(&socket)?;
    std::fs::set_permissions(&socket, std::fs::Permissions::from_mode(0o666))?;
    let service = &UnlockService { config, key_store, lock_reason: watch::Sender::new(LockReason::NoAnswer) };
    let callers = stream::repeat(()).then(|()| listener.accept());
    let serving = callers.for_each_concurrent(CALLERS_MAX, |caller| async move {
        match caller {
            Ok((stream, _)) => drop(service.serve_connection(stream).await),
            Err(_) => sleep(ASK_EVERY).await,
        }
    });
    tokio::select! {
        () = serving => {}
        () = service.keep_unlocked() => {}
    }
    ensure!(!service.key_store.exists(), Phrase("server-folder-in-memory-removed"));
    Ok(())
}

pub(super) const NOT_LOCKED: Phrase = Phrase("server-server-not-locked");

impl UnlockService {
    async fn keep_unlocked(&self) {
        let attempt = u64::from_be_bytes(random(&SystemEntropy));
        let mut logged = None;
        dns_cache::load_cache(&DataDir::new(&self.config.node.data_dir).resolved_names_file());
        while self.key_store.exists() && self.key_store.folder.socket().exists() {
            if self.key_store.has_outdated_copy() {
                // The node's next request meets the same failure, and reports it as a fault of the lock.
                let _ = run_possibly_blocking(|| self.key_store.unlocked()?.replace_outdated_copies());
            }
            let lock_reason =
                if self.key_store.is_unlocked() { None } else { self.ask_unlock_servers(attempt).await.err() };
            if logged.replace(lock_reason) != Some(lock_reason) {
                match lock_reason {
                    Some(lock_reason) => warn!(
                        why = lock_reason.explanation(Lang::En),
                        what_now = lock_reason.remedy(Lang::En),
                        "this computer is locked"
                    ),
                    None => info!("the keys of this computer are in memory"),
                }
            }
            self.lock_reason.send_replace(lock_reason.unwrap_or(LockReason::NoAnswer));
            sleep(if lock_reason > Some(LockReason::NoRouter) { ASK_AFTER_REFUSAL } else { ASK_EVERY }).await;
        }
    }

    async fn ask_unlock_servers(&self, attempt: u64) -> Result<(), LockReason> {
        // Check the local marker, because an unlock server that lags may not know that this node was removed.
        if self.config.node.data_dir.join(super::run::daemon::REMOVED_MARKER).exists() {
            return Err(LockReason::Removed);
        }
        let failed = |error: anyhow::Error| {
            warn!(error = format!("{error:#}"), "no unlock server can unlock this server");
            LockReason::NoAnswer
        };
        let sealed = self.key_store.read_encrypted().map_err(|_| LockReason::Damaged)?;
        let mut lock_reason = LockReason::NoUnlockServer;
        let unlock_client = unlock_client(&self.config, &sealed.seed).map_err(failed)?;
        for unlock_server in &sealed.unlock_servers {
            match unlock_client.request_secret(unlock_server, self.key_store.router_mac_addresses(), attempt).await {
                Ok(secret) => {
                    let secret = UnlockSecret::UnlockServer(unlock_server.node, &secret);
                    if self.key_store.unlock_with(secret).map_err(failed)?.is_some() {
                        return Ok(());
                    }
                }
                // A person has unlocked the server with the unlock code in the meantime.
                Err(_) if self.key_store.is_unlocked() => return Ok(()),
                // Stop here: the other unlock servers would refuse too, and each would send an e-mail.
                Err(refusal) if refusal > LockReason::SilentTooLong => return Err(refusal),
                Err(other) => lock_reason = lock_reason.max(other),
            }
        }
        Err(lock_reason)
    }

    async fn serve_connection(&self, mut stream: UnixStream) -> anyhow::Result<()> {
        let user = stream.peer_cred()?.uid();
        let mut line = Zeroizing::new(String::new());
        timeout(CALLER_TIME_MAX, BufReader::new((&mut stream).take(MESSAGE_BYTES_MAX)).read_line(&mut line)).await??;
        let request = serde_json::from_str(&line)?;
        let answer = run_possibly_blocking(|| self.answer_request(request, user)).map_err(|error| format!("{error:#}"));
        Ok(timeout(CALLER_TIME_MAX, stream.write_all(&serde_json::to_vec(&answer)?)).await??)
    }

    fn answer_request(&self, request: UnlockRequest, user: u32) -> anyhow::Result<Value> {
        Ok(match request {
            UnlockRequest::Closure => {
                serde_json::to_value((!self.key_store.is_unlocked()).then(|| self.lock_reason.borrow().wire_name()))?
            }
            UnlockRequest::UnlockCode(typed) => {
                serde_json::to_value(self.key_store.try_unlock_code(&Zeroizing::new(typed), now_ms(&self.config))?)?
            }
            UnlockRequest::Save => self.key_store.unlocked()?.save().map(|()| Value::Null)?,
            UnlockRequest::UnlockServers(_) | UnlockRequest::Close
                if user != DataDir::new(&self.config.node.data_dir).identity_file().metadata()?.uid() =>
            {
                anyhow::bail!(Phrase("server-only-node-may-ask"))
            }
            UnlockRequest::Close => self.key_store.unlocked()?.lock().map(|()| Value::Null)?,
            UnlockRequest::UnlockServers(unlock_servers) => {
                let mut open = self.key_store.unlocked()?;
                if let Some(unlock_servers) = unlock_servers {
                    open.sealed.set_unlock_servers(&mut open.contents, serde_json::from_str(&unlock_servers)?)?;
                    open.save()?;
                } else if open.has_edited_file() {
                    open.save()?;
                }
                let fault = check_no_key_on_disk(&open).err().map(|fault| Text::from_display(&fault));
                // A key that has reached the disk once may remain recoverable there, so the key store records that permanently.
                let KeyStoreContents { stage, may_hold_old_keys, had_key_drive, .. } = &mut open.contents;
                if fault.is_some() && *stage == LockingStage::Done && (*had_key_drive || !*may_hold_old_keys) {
                    (*may_hold_old_keys, *had_key_drive) = (true, false);
                    open.save()?;
                }
                let fault = open.replace_outdated_copies().err().map(|error| Text::from_display(&error)).or(fault);
                serde_json::to_value(self.key_store_state(&open, fault.as_ref()))?
            }
        })
    }

    fn key_store_state(&self, open: &UnlockedKeyStore<'_>, fault: Option<&Text>) -> KeyStoreState {
        let UnlockedKeyStore { sealed, contents, .. } = open;
        let with_secret =
            |one: &UnlockServerAddress| Some((one.clone(), *contents.unlock_server_secrets.get(&one.node)?));
        KeyStoreState {
            seed: sealed.seed,
            unlock_servers: sealed.unlock_servers.iter().filter_map(with_secret).collect(),
            routers: self.key_store.router_mac_addresses(),
            has_portable_router: KeyStore::has_portable_router(),
            unlock_id: open.unlock_id,
            unlock_code_uses: contents.unlock_code_uses,
            unlock_code_checked_ms: contents.unlock_code_checked_ms,
            may_hold_old_keys: contents.may_hold_old_keys,
            operators: contents.files.keys().filter_map(|key| operator_identity_of(key)).collect(),
            fault: fault.map(Text::english),
            fault_message: fault.and_then(FaultMessage::from_text),
        }
    }
}

/// Fails if a key may be on the disk.
fn check_no_key_on_disk(open: &UnlockedKeyStore<'_>) -> anyhow::Result<()> {
    ensure!(open.contents.stage == LockingStage::Done, Phrase("server-locking-of-server-not-finished-2"));
    ensure!(open.files_on_disk().is_empty(), Phrase("server-key-of-locked-server-lies"));
    check_active_swap()
}

/// The identity in the certificate beside this key, if it is an operator's.
fn operator_identity_of(key: &Path) -> Option<String> {
    let identity = Leaf::read(&key.with_extension("crt")).ok()?.identity;
    (identity.role() == Some(ClientRole::Operator)).then(|| identity.to_string())
}

/// Builds the client that asks the unlock servers. It needs nothing from inside the key store.
pub(super) fn unlock_client(config: &Config, seed: &[u8; 32]) -> anyhow::Result<UnlockClient> {
    let cluster = NodeIdentity::load(&DataDir::new(&config.node.data_dir).identity_file())?.cluster_name;
    let tls = plantao_net::pki::locked_server_tls(seed, &cluster, &config.tls.roots, time_floor(config))?;
    Ok(UnlockClient { tls })
}

pub(super) fn now_ms(config: &Config) -> i64 {
    plantao_net::time::unix_ms(time_floor(config).raise_to_floor(SystemTime::now()))
}

/// The last known time, for a server whose clock battery is empty.
fn time_floor(config: &Config) -> TimeFloor {
    let time_floor = TimeFloor::default();
    time_floor.set(time_floor::load_time_floor(&DataDir::new(&config.node.data_dir)));
    time_floor
}
