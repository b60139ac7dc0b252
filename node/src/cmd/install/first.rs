//! `plantaod setup`: the first machine of a new or restored network.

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
use plantao_client::pki::{Authority, KeyRequest, OperatorAccess, Passphrase, Request, Terms};
use plantao_client::transport::unix_seconds;
use plantao_client::{Cluster, ConnectOptions};
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::recovery_phrase::RecoveryPhrase;
use plantao_text::changes;
use plantao_text::{Lang, install as say, keys};
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use tokio::runtime::Handle;

/// Arguments of `setup`. It asks for the first three, and for `--host`, if they are missing.
#[derive(Debug, clap::Args)]
pub(in crate::cmd) struct Setup {
    /// Short name of the cluster: lowercase letters, digits, hyphens.
    #[arg(long, value_name = "NAME")]
    network: Option<Slug>,
    /// Name of this server, usually that of its unit.
    #[arg(long, value_name = "NAME")]
    name: Option<Slug>,
    /// The CA drive: a USB drive for the certificate authority, which is encrypted with the recovery key.
    #[arg(long, value_name = "DIR")]
    authority: Option<PathBuf>,
    #[command(flatten)]
    machine: MachineArguments,
    /// For a country other than Brazil: record this legal basis (LGPD art. 33).
    #[arg(long, value_name = "TEXT", requires = "country")]
    basis: Option<Basis>,
    /// Write the recovery key to this file instead of printing it. With --restore: read it from there.
    #[arg(long, value_name = "FILE")]
    recovery_file: Option<PathBuf>,
    /// Start with the data of this backup, as `plantaod restore --from` does; may be repeated.
    #[arg(long, value_name = "DIR", requires_all = (!std::io::stdin().is_terminal()).then_some("recovery_file"))]
    restore: Vec<String>,
    /// Restore the state at this time instead of the newest.
    #[arg(long, value_name = "TIME", requires = "restore", value_parser = past_time)]
    at: Option<i64>,
    /// The timeline to read, if the backup holds several (each restore starts one). Default: the only one, or ask.
    #[arg(long, value_name = "ID", requires = "restore")]
    history: Option<String>,
    /// Restore even if some files are damaged in every backup copy.
    #[arg(long, requires = "restore")]
    accept_loss: bool,
    /// An erasure list from an e-mail or from `plantao erasure save-list`. The patients on it stay erased.
    #[arg(long, value_name = "FILE", requires = "restore")]
    erasures: Vec<PathBuf>,
    /// The login of a manager who still works at the clinic. Nobody else can sign in until this manager confirms them.
    #[arg(long, value_name = "LOGIN", requires = "restore")]
    manager: Option<String>,
    /// Forget the e-mail settings. Otherwise they stay, and nothing is sent until `plantao todo done real-cluster`.
    #[arg(long, requires = "restore")]
    no_mail: bool,
    /// Skip the images, so that the clinic can work sooner. Restore them later with `plantao backup restore-images`.
    #[arg(long, requires = "restore")]
    images_later: bool,
    #[command(flatten)]
    config: ConfigArguments,
}

pub(in crate::cmd) fn setup(arguments: &Setup, console: Console, runtime: &Handle) -> anyhow::Result<()> {
    let lang = console.lang;
    let mut machine = arguments.machine.inspect(&arguments.config, console)?;
    let contexts = Contexts::default_path()?;
    match machine.unfinished.clone() {
        Some(Unfinished::Setup { authority }) => {
            let config = machine.resume()?;
            let residence =
                Residence::ask(&mut machine, config.node.country.parse()?, arguments.basis.clone(), console)?;
            machine.check_country(&config)?;
            let why = "the CA is encrypted and needs the recovery key: add --recovery-file FILE";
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
        Some(Unfinished::Join) => bail!("this server has an unfinished installation: repeat `plantaod join`"),
        None => {}
    }
    let archive = arguments.archive();
    let question = if archive.is_some() { say::ask_former_network(lang) } else { say::ask_network(lang) };
    let network = console.ask(("--network", arguments.network.clone()), &question, Some("clinica".into()))?;
    let name = console.ask(("--name", arguments.name.clone()), &say::ask_name(lang), defaults::host_name())?;
    let ports = machine.ask_address()?;
    let medium = console.ask(
        ("--authority", arguments.authority.clone()),
        &say::ask_medium(lang),
        defaults::removable_medium(),
    )?;
    let medium = std::path::absolute(medium)?;
    ensure!(!machine.holds(&medium), "{} is on a disk of this server: mount a USB drive for the CA", medium.display());
    ensure!(!medium.join("ca.crt").exists(), "{} already holds a CA: use an empty drive", medium.display());
    let residence = Residence::ask(&mut machine, Country::default(), arguments.basis.clone(), console)?;
    let is_new = !Contexts::load_or_empty(&contexts)?.contexts.contains_key(network.as_str());
    ensure!(is_new, "you have a context of this name already: remove it with plantao context rm {network}");
    let now = unix_seconds(SystemTime::now());
    date::question(now, now)?;

    machine.decide_lock(Purpose::Unit, arguments.recovery_file.as_deref())?;

    let phrase = match &archive {
        Some(archive) => archive.paper()?,
        None => RecoveryPhrase::generate(&SystemEntropy),
    };
    let config = machine.prepare(&name, &ports, Purpose::Unit)?;
    let authority = certify(&mut machine, &config, &network, &medium, &phrase)?;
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
                    init::write_phrase(file, &phrase)?;
                    if file.as_os_str() != "-" {
                        machine.undo_on_failure(file.clone());
                    }
                }
                None => show_paper(&phrase, console)?,
            }
            let today = jiff::ZonedDateTime::now().with_time_zone(zone()?);
            let date = today.strftime(if lang == Lang::PtBr { "%d/%m/%Y" } else { "%Y-%m-%d" });
            console.say(keys::write_on_paper(lang, keys::paper_name(lang, 1, date)));
        }
    }
    machine.commit(Purpose::Unit, &Unfinished::Setup { authority: medium })?;
    runtime.block_on(start(&machine, &config, &authority, &contexts, residence, console)).context(NOT_FINISHED)
}

/// The steps after the configuration is in place. Each may be repeated.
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
        // The link leads the key that comes next into the box.
        let key = contexts.with_file_name(authority.cluster().as_str()).join(format!("{}.key", access.name));
        Service::Trial.write_key(Some(key_box), &std::path::absolute(key)?, &[])?;
    }
    let cluster =
        access.grant(authority).await.context("the node is running, but your operator access was not set up")?;
    let page = Request::of_page(authority.cluster(), 1).identity.to_string();
    for record in authority.list()?.iter().filter(|record| record.identity == page) {
        cluster.admit(record.into()).await?;
    }
    revoke_earlier_certificates(&cluster, authority).await?;
    if let Some(residence) = residence {
        residence.record(&cluster).await.context("the cluster has not recorded the country")?;
    }
    machine.finish(Purpose::Unit).await?;
    if machine.key_box.is_some() {
        console.say(plantao_text::lock::machine::no_keeper(console.lang));
    }
    console.say(say::network_ready(console.lang, authority.cluster(), authority.directory().display()));
    Ok(())
}

/// A restored network lists the certificates of its former authority, which no node accepts.
async fn revoke_earlier_certificates(cluster: &Cluster, authority: &Authority) -> anyhow::Result<()> {
    let issued = authority.list()?;
    let known = cluster.certificates().await?.into_iter().filter(|known| known.revoked_ms.is_none());
    let known = known.filter_map(|known| known.certificate);
    Ok(cluster.revoke(known.filter(|one| issued.iter().all(|record| record.serial != one.serial)).collect()).await?)
}

impl Setup {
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

/// Creates the authority on its medium, and the certificates of node 1 and of its page.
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
    let authority = Authority::create_with(network, medium, Some(Passphrase::new(&phrase.to_text())), now);
    files().into_iter().filter(|file| !before.contains(file)).for_each(|file| machine.undo_on_failure(file));
    let (authority, key) = (authority?, KeyRequest::new(None)?);
    let identity = Identity::Node { cluster: network.clone(), id: 1 };
    let wanted = Request { identity, names: machine.hosts.clone(), terms: Terms::leased() };
    let signed = authority.answer(key.request_pem(), &wanted, now)?;
    machine.write_certificate(config, &key, &signed.certificate_pem, authority.roots_pem())?;
    let key = KeyRequest::new(None)?;
    let page = authority.answer(key.request_pem(), &Request::of_page(network, 1), now)?;
    machine.write_page(config, &key, &page.certificate_pem, authority.roots_pem())?;
    Ok(authority)
}

/// On a terminal, a wrong letter on the paper is found now, and not on the day of a restore.
fn show_paper(phrase: &RecoveryPhrase, console: Console) -> anyhow::Result<()> {
    console.say(say::paper(console.lang, phrase.to_text().as_str()));
    while std::io::stdin().is_terminal() && std::io::stdout().is_terminal() {
        let typed = zeroize::Zeroizing::new(rpassword::prompt_password(changes::type_paper_back(console.lang))?);
        if crate::cmd::unseal::parse_phrase(&typed).is_ok_and(|typed| typed.to_text() == phrase.to_text()) {
            break;
        }
        console.say(changes::other_paper(console.lang));
    }
    Ok(())
}
