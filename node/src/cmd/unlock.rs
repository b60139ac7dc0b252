//! `plantaod unlock`: the service that unlocks a server's key store, and afterwards saves it for the programs that change a key.
//!
//! ```text
//! locked ─► asks each unlock server, or the web app brings the code ─► unlocked: node and web app find their keys, and start
//! ```
//! Stopping this service, the node or the web app does not lock the key store. Only a power cut or the node's removal does.

use super::ConfigArguments;
use super::key_box::{Contents, KeyBox, OpenBox, Opener, Stage, check_active_swap};
use anyhow::{Context as _, ensure};
use futures_util::{StreamExt as _, stream};
use plantao_client::identity::Kind;
use plantao_client::lock::{MESSAGE_BYTES_MAX, Request};
use plantao_client::transport::{Leaf, TimeFloor};
use plantao_message::Phrase;
use plantao_node_app::config::Config;
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_base::work::may_block;
use plantao_node_services::lock::{BoxState, UnlockClient};
use plantao_node_services::{names, time_floor};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::lock::DirectoryLock;
use plantao_text::Lang;
use plantao_text::lock::Closure;
use serde_json::{Value, json};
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
pub(super) struct Unlock {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-unlock-mount")]
    mount: bool,
}

struct Service {
    config: Config,
    key_box: KeyBox,
    closure: watch::Sender<Closure>,
}

/// Runs until the lock is turned off.
pub(super) async fn run(arguments: &Unlock) -> anyhow::Result<()> {
    plantao_node_store::crypto::process::protect_process_memory()
        .context(Phrase("server-core-dumps-cannot-turned-off"))?;
    let key_box = KeyBox::find(&arguments.config.config)?.context(NOT_LOCKED)?;
    key_box.prepare_memory()?;
    if arguments.mount {
        return Ok(());
    }
    let config = arguments.config.load()?;
    plantao_node_services::telemetry::start_logs(&config.log.level, config.log.format)?;
    let _only = DirectoryLock::acquire(&key_box.folder.0.join("service"))
        .ok()
        .context(Phrase("server-service-runs-already"))?;
    let socket = key_box.folder.socket();
    let _ = std::fs::remove_file(&socket);
    let listener = UnixListener::bind(&socket)?;
    std::fs::set_permissions(&socket, std::fs::Permissions::from_mode(0o666))?;
    let service = &Service { config, key_box, closure: watch::Sender::new(Closure::NoAnswer) };
    let callers = stream::repeat(()).then(|()| listener.accept());
    let serving = callers.for_each_concurrent(CALLERS_MAX, |caller| async move {
        match caller {
            Ok((stream, _)) => drop(service.serve(stream).await),
            Err(_) => sleep(ASK_EVERY).await,
        }
    });
    tokio::select! {
        () = serving => {}
        () = service.keep_open() => {}
    }
    ensure!(!service.key_box.exists(), Phrase("server-folder-in-memory-removed"));
    Ok(())
}

pub(super) const NOT_LOCKED: Phrase = Phrase("server-server-not-locked");

impl Service {
    async fn keep_open(&self) {
        let (attempt, mut told) = (u64::from_be_bytes(random(&SystemEntropy)), None);
        names::recall(&DataDir::new(&self.config.node.data_dir).names());
        while self.key_box.exists() && self.key_box.folder.socket().exists() {
            let closure = if self.key_box.is_open() { None } else { self.ask_keepers(attempt).await.err() };
            if told.replace(closure) != Some(closure) {
                match closure {
                    Some(closure) => warn!(
                        why = closure.why(Lang::En),
                        what_now = closure.remedy(Lang::En),
                        "this computer is locked"
                    ),
                    None => info!("the keys of this computer are in memory"),
                }
            }
            self.closure.send_replace(closure.unwrap_or(Closure::NoAnswer));
            sleep(if closure > Some(Closure::NoRouter) { ASK_AFTER_REFUSAL } else { ASK_EVERY }).await;
        }
    }

    async fn ask_keepers(&self, attempt: u64) -> Result<(), Closure> {
        // Check the local marker, because an unlock server that lags may not know that this node was removed.
        if self.config.node.data_dir.join(super::run::REMOVED).exists() {
            return Err(Closure::Removed);
        }
        let failed = |error: anyhow::Error| {
            warn!(error = format!("{error:#}"), "no unlock server can unlock this server");
            Closure::NoAnswer
        };
        let (sealed, mut closure) = (self.key_box.read().map_err(|_| Closure::Damaged)?, Closure::NoKeeper);
        let asker = asker(&self.config, &sealed.seed).map_err(failed)?;
        for keeper in &sealed.keepers {
            match asker.ask(keeper, self.key_box.routers(), attempt).await {
                Ok(secret)
                    if self.key_box.open_with(Opener::Keeper(keeper.node, &secret)).map_err(failed)?.is_some() =>
                {
                    return Ok(());
                }
                Ok(_) => {}
                // A person has unlocked the server with the unlock code in the meantime.
                Err(_) if self.key_box.is_open() => return Ok(()),
                // Stop here: the other unlock servers would refuse too, and each would send an e-mail.
                Err(refusal) if refusal > Closure::SilentTooLong => return Err(refusal),
                Err(other) => closure = closure.max(other),
            }
        }
        Err(closure)
    }

    async fn serve(&self, mut stream: UnixStream) -> anyhow::Result<()> {
        let (user, mut line) = (stream.peer_cred()?.uid(), Zeroizing::new(String::new()));
        timeout(CALLER_TIME_MAX, BufReader::new((&mut stream).take(MESSAGE_BYTES_MAX)).read_line(&mut line)).await??;
        let request = serde_json::from_str(&line)?;
        let answer = may_block(|| self.answer(request, user)).map_err(|error| format!("{error:#}"));
        Ok(timeout(CALLER_TIME_MAX, stream.write_all(&serde_json::to_vec(&answer)?)).await??)
    }

    fn answer(&self, request: Request, user: u32) -> anyhow::Result<Value> {
        Ok(match request {
            Request::Closure => json!((!self.key_box.is_open()).then(|| self.closure.borrow().word())),
            Request::Card(typed) => json!(self.key_box.try_card(&Zeroizing::new(typed), now_ms(&self.config))?),
            Request::Save => self.key_box.opened()?.save().map(|()| Value::Null)?,
            Request::Keepers(_) | Request::Close
                if user != DataDir::new(&self.config.node.data_dir).identity().metadata()?.uid() =>
            {
                anyhow::bail!(Phrase("server-only-node-may-ask"))
            }
            Request::Close => self.key_box.opened()?.close().map(|()| Value::Null)?,
            Request::Keepers(keepers) => {
                let mut open = self.key_box.opened()?;
                if let Some(keepers) = keepers {
                    open.sealed.set_keepers(&mut open.contents, serde_json::from_str(&keepers)?)?;
                    open.save()?;
                } else if open.is_edited() {
                    open.save()?;
                }
                let fault = check(&open).err().map(|fault| fault.to_string());
                // A key that has reached the disk once may remain recoverable there, so the key store records that permanently.
                let Contents { stage, may_hold_old_keys, had_stick, .. } = &mut open.contents;
                if fault.is_some() && *stage == Stage::Done && (*had_stick || !*may_hold_old_keys) {
                    (*may_hold_old_keys, *had_stick) = (true, false);
                    open.save()?;
                }
                json!(self.state(&open, fault))
            }
        })
    }

    fn state(&self, open: &OpenBox<'_>, fault: Option<String>) -> BoxState {
        let OpenBox { sealed, contents, .. } = open;
        let keepers =
            sealed.keepers.iter().filter_map(|one| Some((one.clone(), *contents.keeper_secrets.get(&one.node)?)));
        BoxState {
            seed: sealed.seed,
            keepers: keepers.collect(),
            routers: self.key_box.routers(),
            has_portable_router: KeyBox::has_portable_router(),
            opening: open.opening,
            card_openings: contents.card_openings,
            card_checked_ms: contents.card_checked_ms,
            may_hold_old_keys: contents.may_hold_old_keys,
            operators: contents.files.keys().filter_map(|key| operator_of(key)).collect(),
            fault,
        }
    }
}

/// Fails if a key may be on the disk.
fn check(open: &OpenBox<'_>) -> anyhow::Result<()> {
    ensure!(open.contents.stage == Stage::Done, Phrase("server-locking-of-server-not-finished-2"));
    ensure!(open.escaped().is_empty(), Phrase("server-key-of-locked-server-lies"));
    check_active_swap()
}

/// The identity in the certificate beside this key, if it is an operator's.
fn operator_of(key: &Path) -> Option<String> {
    let identity = Leaf::read(&key.with_extension("crt")).ok()?.identity;
    (identity.kind() == Some(Kind::Operator)).then(|| identity.to_string())
}

/// Builds the client that asks the unlock servers. It needs nothing from inside the key store.
pub(super) fn asker(config: &Config, seed: &[u8; 32]) -> anyhow::Result<UnlockClient> {
    let network = NodeIdentity::load(&DataDir::new(&config.node.data_dir).identity())?.cluster_name;
    Ok(UnlockClient(plantao_client::pki::locked_tls(seed, &network, &config.tls.roots, floor(config))?))
}

pub(super) fn now_ms(config: &Config) -> i64 {
    plantao_client::time::unix_ms(floor(config).raise(SystemTime::now()))
}

/// The last known time, for a server whose clock battery is empty.
fn floor(config: &Config) -> TimeFloor {
    let floor = TimeFloor::default();
    floor.set(time_floor::saved(&DataDir::new(&config.node.data_dir)));
    floor
}
