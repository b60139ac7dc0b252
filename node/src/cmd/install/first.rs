//! `plantaod setup`: installs the first server of a new or restored cluster.

use super::installed::{self, Change, RequestedSettings};
use super::machine::{Machine, MachineArguments, NOT_FINISHED, Purpose, Unfinished};
use super::residence::Residence;
use super::service::Service;
use super::{defaults, service};
use crate::cmd::archived::{ArchiveArguments, past_time, zone};
use crate::cmd::console::Console;
use crate::cmd::inspect::Output;
use crate::cmd::{ConfigArguments, date, init, restore};
use anyhow::{Context as _, bail, ensure};
use plantao_client::config::{Contexts, Ports};
use plantao_client::country::{Basis, Country};
use plantao_client::identity::{Identity, Slug};
use plantao_client::pki::{Authority, OperatorAccess, Passphrase, Request, Terms};
use plantao_client::transport::unix_seconds;
use plantao_client::{Cluster, ConnectOptions};
use plantao_message::{Phrase, text};
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::recovery_phrase::RecoveryPhrase;
use plantao_text::{Lang, say};
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use tokio::runtime::Handle;

/// The files that make a directory a CA. The name of its key file is known only once the key exists.
const CA_FILES: [&str; 2] = ["ca.crt", "authority.json"];

/// Arguments of `setup`. It asks for the first three, and for `--host`, if they are missing.
#[derive(Debug, clap::Args)]
pub(in crate::cmd) struct Setup {
    #[arg(long, value_name = "NAME", help = "help-server-install-first-setup-network")]
    network: Option<Slug>,
    #[arg(long, value_name = "NAME", help = "help-server-install-first-setup-name")]
    name: Option<Slug>,
    #[arg(long, value_name = "DIR", help = "help-server-install-first-setup-authority")]
    authority: Option<PathBuf>,
    #[command(flatten)]
    machine: MachineArguments,
    #[arg(long, value_name = "TEXT", requires = "country", help = "help-residence-country-basis")]
    basis: Option<Basis>,
    #[arg(long, value_name = "FILE", help = "help-server-install-first-setup-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long, value_name = "DIR", requires_all = (!std::io::stdin().is_terminal()).then_some("recovery_file"), help = "help-server-install-first-setup-restore")]
    restore: Vec<String>,
    #[arg(long, value_name = "TIME", requires = "restore", value_parser = past_time, help = "help-server-install-first-setup-at")]
    at: Option<i64>,
    #[arg(long, value_name = "ID", requires = "restore", help = "help-server-archived-archive-history")]
    history: Option<String>,
    #[arg(long, requires = "restore", help = "help-server-install-first-setup-accept-loss")]
    accept_loss: bool,
    #[arg(long, value_name = "FILE", requires = "restore", help = "help-server-archived-archive-erasures")]
    erasures: Vec<PathBuf>,
    #[arg(long, value_name = "LOGIN", requires = "restore", help = "help-server-install-first-setup-manager")]
    manager: Option<String>,
    #[arg(long, requires = "restore", help = "help-server-install-first-setup-no-mail")]
    no_mail: bool,
    #[arg(long, requires = "restore", help = "help-server-install-first-setup-images-later")]
    images_later: bool,
    #[arg(short, long, value_enum, default_value_t = Output::Text, conflicts_with = "restore", help = "help-server-inspect-verify-output")]
    output: Output,
    #[command(flatten)]
    config: ConfigArguments,
}

pub(in crate::cmd) fn setup(arguments: &Setup, console: Console, runtime: &Handle) -> anyhow::Result<()> {
    let (lang, console) = (console.lang, console.with_output(arguments.output));
    let mut machine = arguments.machine.inspect(&arguments.config, console)?;
    let contexts = Contexts::default_path()?;
    match machine.unfinished.clone() {
        Some(Unfinished::Setup { authority }) => {
            let config = machine.resume()?;
            let residence =
                Residence::ask(&mut machine, config.node.country.parse()?, arguments.basis.clone(), console)?;
            machine.check_country(&config)?;
            let why = Phrase("server-ca-encrypted-and-needs-recovery").local();
            let phrase = crate::cmd::unseal::paper(
                arguments.recovery_file.as_deref().filter(|file| file.exists()),
                why,
                console,
            )?;
            let medium = std::path::absolute(arguments.authority.as_ref().unwrap_or(&authority))?;
            let authority = Authority::open_with(&medium, Some(Passphrase::new(&phrase.to_text())))?;
            let starting = start(&machine, &config, &authority, &contexts, residence, console);
            return runtime.block_on(starting).context(NOT_FINISHED);
        }
        Some(Unfinished::Join) => bail!(Phrase("server-server-unfinished-installation")),
        None if machine.is_installed() => {
            // The CA drive is usually locked away by now.
            let roots = arguments.authority.as_ref().map(|medium| medium.join("ca.crt")).filter(|file| file.exists());
            // A newer backup can be at the same path, so only the CA that a restore has made shows that it is repeated.
            let is_repeated = |restore: String| roots.is_some() && machine.has_origin(&restore);
            let file = machine.file.display();
            ensure!(arguments.origin().is_none_or(is_repeated), text!("server-restore-differs", file));
            let (cluster, name) = (arguments.network.as_ref(), arguments.name.as_ref());
            return machine.confirm_installed(&RequestedSettings {
                cluster,
                name,
                purpose: Some(Purpose::Unit),
                roots,
            });
        }
        None => machine.clear()?,
    }
    let archive = arguments.archive();
    let question =
        if archive.is_some() { say!(lang, "install-ask-former-network") } else { say!(lang, "install-ask-network") };
    let network = console.ask(("--network", arguments.network.clone()), &question, Some("clinica".into()))?;
    let name =
        console.ask(("--name", arguments.name.clone()), &say!(lang, "install-ask-name"), defaults::host_name())?;
    let ports = machine.ask_address()?;
    let medium = console.ask(
        ("--authority", arguments.authority.clone()),
        &say!(lang, "install-ask-medium"),
        defaults::removable_medium(),
    )?;
    let medium = std::path::absolute(medium)?;
    ensure!(!machine.holds(&medium), text!("server-on-disk-of-server", medium));
    refuse_used_medium(&medium, name.as_str())?;
    let is_new = !Contexts::load_or_empty(&contexts)?.contexts.contains_key(network.as_str());
    ensure!(is_new, text!("server-you-context-of-name-already", network, name));
    let new_key_file = arguments.recovery_file.as_ref().filter(|file| archive.is_none() && *file != Path::new("-"));
    if let Some(file) = new_key_file.filter(|file| file.exists()) {
        bail!(text!("server-recovery-file-exists", file = file.display(), name));
    }
    let residence = Residence::ask(&mut machine, Country::default(), arguments.basis.clone(), console)?;
    let now = unix_seconds(SystemTime::now());
    date::question(now, now)?;

    machine.decide_lock(Purpose::Unit, arguments.recovery_file.as_deref())?;

    let phrase = match &archive {
        Some(archive) => archive.paper()?,
        None => RecoveryPhrase::generate(&SystemEntropy),
    };
    let config = machine.prepare(&name, &ports, Purpose::Unit)?;
    let authority = certify(&mut machine, &config, &network, &medium, &phrase)?;
    machine.write_origin(&arguments.origin().unwrap_or_default())?;
    machine.claim_data()?;
    match &archive {
        Some(archive) => {
            let mailing = if arguments.no_mail { restore::Mailing::End } else { restore::Mailing::Hold };
            let images = if arguments.images_later { restore::Images::Later } else { restore::Images::Now };
            let choices = restore::Choices { manager: arguments.manager.as_deref(), mailing, images };
            restore::restore(&config, (archive, &phrase), choices, Output::Text, runtime)?;
        }
        None => {
            runtime.block_on(init::begin_with(&config, network.as_str(), (&phrase, None), &Platform::default()))?;
            match &arguments.recovery_file {
                Some(file) => {
                    machine.written.add(new_key_file.filter(|file| !file.exists()).cloned())?;
                    init::write_phrase(file, &phrase)?;
                }
                None => show_paper(&phrase, console)?,
            }
            let today = jiff::ZonedDateTime::now().with_time_zone(zone()?);
            let date = today.strftime(if lang == Lang::PtBr { "%d/%m/%Y" } else { "%Y-%m-%d" });
            console.say(text!("keys-write-on-paper", name = say!(lang, "keys-paper-name", number = 1, date)));
        }
    }
    machine.commit(&config, &Unfinished::Setup { authority: medium })?;
    runtime.block_on(start(&machine, &config, &authority, &contexts, residence, console)).context(NOT_FINISHED)
}

/// Runs the steps that follow the installation of the configuration. Each step is idempotent.
async fn start(
    machine: &Machine<'_>,
    config: &Config,
    authority: &Authority,
    contexts: &Path,
    residence: Option<Residence>,
    console: Console,
) -> anyhow::Result<()> {
    machine.start(config).await?;
    let node = Ports { host: service::local(config.listen.admin).ip().to_string(), first: config.listen.public.port() };
    let access = OperatorAccess { name: config.node.name.parse()?, node, contexts, options: ConnectOptions::default() };
    if let Some(key_box) = &machine.key_box {
        // Create the symlink first, so that the operator's key, which is written next, goes into the key store.
        let key = contexts.with_file_name(authority.cluster().as_str()).join(format!("{}.key", access.name));
        Service::Trial.write_key(Some(key_box), &std::path::absolute(key)?, &[])?;
    }
    let cluster = access.grant(authority).await.context(Phrase("server-node-running"))?;
    let page = Request::of_page(authority.cluster(), 1).identity.to_string();
    for record in authority.list()?.iter().filter(|record| record.identity == page) {
        cluster.admit(record.into()).await?;
    }
    revoke_earlier_certificates(&cluster, authority).await?;
    if let Some(residence) = residence {
        residence.record(&cluster).await.context(Phrase("server-cluster-not-recorded-country"))?;
    }
    machine.finish(Purpose::Unit).await?;
    if machine.key_box.is_some() {
        console.say(text!("lock-no-keeper"));
    }
    console.say(text!(
        "install-network-ready",
        network = authority.cluster(),
        medium = authority.directory().display()
    ));
    installed::report(&installed::identity(config)?, Change::Made, console);
    Ok(())
}

/// Revokes the certificates of the former CA, which a restored cluster still lists but no node accepts.
async fn revoke_earlier_certificates(cluster: &Cluster, authority: &Authority) -> anyhow::Result<()> {
    let issued = authority.list()?;
    let known = cluster.certificates().await?.into_iter().filter(|known| known.revoked_ms.is_none());
    let known = known.filter_map(|known| known.certificate);
    Ok(cluster.revoke(known.filter(|one| issued.iter().all(|record| record.serial != one.serial)).collect()).await?)
}

impl Setup {
    /// Describes a restore by the flags that decide its result.
    fn origin(&self) -> Option<String> {
        let Self { restore, at, history, accept_loss, erasures, manager, no_mail, images_later, .. } = self;
        let flags = serde_json::json!({
            "restore": restore, "at": at, "history": history, "accept_loss": accept_loss, "manager": manager,
            "erasures": Vec::from_iter(erasures.iter().map(|file| file.to_string_lossy())),
            "no_mail": no_mail, "images_later": images_later,
        });
        (!restore.is_empty()).then(|| flags.to_string())
    }

    fn archive(&self) -> Option<ArchiveArguments> {
        (!self.restore.is_empty()).then(|| ArchiveArguments {
            from: self.restore.clone(),
            recovery_file: self.recovery_file.clone(),
            at: self.at,
            history: self.history.clone(),
            accept_loss: self.accept_loss,
            erasures: self.erasures.clone(),
        })
    }
}

fn refuse_used_medium(medium: &Path, name: &str) -> anyhow::Result<()> {
    ensure!(!CA_FILES.iter().any(|file| medium.join(file).exists()), text!("server-already-holds-ca", medium, name));
    Ok(())
}

/// Creates the CA on the CA drive, and the certificates of node 1 and of its web app.
fn certify(
    machine: &mut Machine<'_>,
    config: &Config,
    network: &Slug,
    medium: &Path,
    phrase: &RecoveryPhrase,
) -> anyhow::Result<Authority> {
    let files = || -> Vec<PathBuf> {
        std::fs::read_dir(medium).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
    };
    let (before, now) = (files(), SystemTime::now());
    // The drive may have changed while this command waited for an answer, and a failure removes the listed files.
    refuse_used_medium(medium, &config.node.name)?;
    machine.written.add(CA_FILES.map(|file| medium.join(file)))?;
    let authority = Authority::create_with(network, medium, Some(Passphrase::new(&phrase.to_text())), now);
    machine.written.add(files().into_iter().filter(|file| !before.contains(file)))?;
    let (authority, [key, page_key]) = (authority?, machine.make_keys(config)?);
    let identity = Identity::Node { cluster: network.clone(), id: 1 };
    let wanted = Request { identity, names: machine.hosts.clone(), terms: Terms::leased() };
    let signed = authority.answer(key.request_pem(), &wanted, now)?;
    let page = authority.answer(page_key.request_pem(), &Request::of_page(network, 1), now)?;
    machine.write_roots(config, authority.roots_pem())?;
    machine.write_certificates(config, &signed.certificate_pem, &page.certificate_pem)?;
    Ok(authority)
}

/// Shows the recovery key. On a terminal, the operator types it back, so a copying mistake is found before a restore.
fn show_paper(phrase: &RecoveryPhrase, console: Console) -> anyhow::Result<()> {
    console.say(text!("install-paper", phrase = phrase.to_text().as_str()));
    while std::io::stdin().is_terminal() && std::io::stdout().is_terminal() {
        let typed = zeroize::Zeroizing::new(rpassword::prompt_password(say!(console.lang, "change-type-paper-back"))?);
        if crate::cmd::unseal::parse_phrase(&typed).is_ok_and(|typed| typed.to_text() == phrase.to_text()) {
            break;
        }
        console.say(text!("change-other-paper"));
    }
    Ok(())
}
