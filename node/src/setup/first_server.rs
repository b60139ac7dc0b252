//! `plantaod setup`: installs the first server of a new or restored cluster.

use super::installation::{Installation, InstallationArguments, NOT_FINISHED, ServerRole, UnfinishedCommand};
use super::installed::{self, InstallOutcome, RequestedSettings};
use super::residence::DataResidence;
use super::restore_record::{RequestedRestore, RestoreRecord, digest_inputs};
use super::service::ServiceUser;
use super::{defaults, service};
use crate::archive::arguments::{ArchiveArguments, display_time_zone, parse_past_time};
use crate::bootstrap::unseal::{obtain_recovery_key, parse_recovery_key};
use crate::bootstrap::{date_check, init};
use crate::common::ConfigArguments;
use crate::common::console::Console;
use crate::common::console::Output;
use crate::restore::{self, ImageRestoreTiming, RestoreChoices, RestoredMailPolicy};
use anyhow::{Context as _, bail, ensure};
use plantao_client::country::{Country, LegalBasis};
use plantao_client::operator_access::OperatorAccess;
use plantao_client::{Cluster, ConnectOptions};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_net::config::{ContextsFile, NodePorts};
use plantao_net::identity::{Identity, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec, Passphrase};
use plantao_net::time::format_rfc3339;
use plantao_net::transport::unix_seconds;
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::recovery_key::RecoveryKey;
use plantao_text::{Phrase, text};
use std::borrow::Cow;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use tokio::runtime::Handle;

/// The files that make a directory a CA. The name of its key file is known only once the key exists.
const CA_FILES: [&str; 2] = ["ca.crt", "authority.json"];

/// Arguments of `setup`. It asks for the first three, and for `--host`, if they are missing.
#[derive(Debug, clap::Args)]
pub(crate) struct SetupArguments {
    #[arg(long = "network", value_name = "NAME", help = "help-server-install-first-setup-network")]
    cluster: Option<Slug>,
    #[arg(long, value_name = "NAME", help = "help-server-install-first-setup-name")]
    name: Option<Slug>,
    #[arg(long = "authority", value_name = "DIR", help = "help-server-install-first-setup-authority")]
    ca: Option<PathBuf>,
    #[command(flatten)]
    installation: InstallationArguments,
    #[arg(long, value_name = "TEXT", requires = "country", help = "help-residence-country-basis")]
    basis: Option<LegalBasis>,
    #[arg(long, value_name = "FILE", help = "help-server-install-first-setup-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long, value_name = "DIR", requires_all = (!std::io::stdin().is_terminal()).then_some("recovery_file"), help = "help-server-install-first-setup-restore")]
    restore: Vec<String>,
    #[arg(long, value_name = "TIME", requires = "restore", value_parser = parse_past_time, help = "help-server-install-first-setup-at")]
    at: Option<i64>,
    #[arg(id = "history", long = "history", value_name = "ID", requires = "restore")]
    #[arg(help = "help-server-archived-archive-history")]
    timeline: Option<String>,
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

pub(crate) fn setup(arguments: &SetupArguments, console: Console, runtime: &Handle) -> anyhow::Result<()> {
    let lang = console.lang;
    let console = console.with_output(arguments.output);
    let mut installation = arguments.installation.inspect_server(&arguments.config, console)?;
    let contexts = ContextsFile::default_path()?;
    match installation.unfinished.clone() {
        Some(UnfinishedCommand::Setup { ca }) => return resume_setup(installation, arguments, ca, &contexts, runtime),
        Some(UnfinishedCommand::Join) => bail!(Phrase("server-server-unfinished-installation")),
        None if installation.is_installed() => {
            return installation.check_installed_as_requested(&arguments.requested_settings(arguments.ca.as_deref()));
        }
        None => installation.clear_interrupted_install()?,
    }
    let archive = arguments.archive_arguments();
    let question =
        if archive.is_some() { say!(lang, "install-ask-former-network") } else { say!(lang, "install-ask-network") };
    let cluster_slug =
        console.flag_or_prompt("--network", arguments.cluster.clone(), &question, Some("clinica".into()))?;
    let question = say!(lang, "install-ask-name");
    let name = console.flag_or_prompt("--name", arguments.name.clone(), &question, defaults::host_name())?;
    let ports = installation.ask_own_address()?;
    let medium = std::path::absolute(ask_for_ca_drive(arguments.ca.clone(), console)?)?;
    ensure!(!installation.is_stolen_with_server(&medium), text!("server-on-disk-of-server", medium));
    refuse_used_ca_drive(&medium, name.as_str())?;
    let is_new = !ContextsFile::load_or_empty(&contexts)?.contexts.contains_key(cluster_slug.as_str());
    ensure!(is_new, text!("server-you-context-of-name-already", cluster_slug, name));
    let new_key_file = arguments.recovery_file.as_ref().filter(|file| archive.is_none() && *file != Path::new("-"));
    if let Some(file) = new_key_file.filter(|file| file.exists()) {
        bail!(text!("server-recovery-file-exists", file = file.display(), name));
    }
    let residence = DataResidence::ask(&mut installation, Country::default(), arguments.basis.clone())?;
    let now = unix_seconds(SystemTime::now());
    date_check::confirm_date(now, now)?;

    installation.decide_whether_to_lock(ServerRole::Unit, arguments.recovery_file.as_deref())?;

    let phrase = match &archive {
        Some(archive) => archive.recovery_key()?,
        None => RecoveryKey::generate(&SystemEntropy),
    };
    // The archives are checked first, because the next step makes the operator write down an unlock code.
    let sources = archive.as_ref().map(|archive| archive.open_archives(&phrase, runtime)).transpose()?;
    if let Some(sources) = &sources {
        restore::check_cluster_name(sources, cluster_slug.as_str())?;
    }
    let config = installation.write_keys_and_draft_config(&name, &ports, ServerRole::Unit)?;
    let ca = issue_certificates(&mut installation, &config, &cluster_slug, &medium, &phrase)?;
    let requested = arguments.requested_restore();
    installation.write_origin(&requested.as_ref().map(|restore| restore.flags.to_string()).unwrap_or_default())?;
    installation.claim_data_dir()?;
    match archive.as_ref().zip(sources) {
        Some((archive, sources)) => {
            let choices = arguments.restore_choices();
            let replayed = restore::restore_node(&config, archive, &sources, choices, Output::Text, runtime)?;
            installation.write_restore_record(&RestoreRecord {
                last_change_at: format_rfc3339(replayed.time.millis()).unwrap_or_default(),
                last_index: replayed.last.index,
                digests: requested.map(|restore| restore.digests).unwrap_or_default(),
            })?;
        }
        None => {
            let platform = Platform::default();
            runtime.block_on(init::create_cluster_with(&config, cluster_slug.as_str(), &phrase, None, &platform))?;
            match &arguments.recovery_file {
                Some(file) => {
                    installation.written.add_paths(new_key_file.filter(|file| !file.exists()).cloned())?;
                    init::write_recovery_key(file, &phrase)?;
                }
                None => show_recovery_key(&phrase, console)?,
            }
            let today = jiff::ZonedDateTime::now().with_time_zone(display_time_zone()?);
            let date = today.strftime(if lang == Lang::PtBr { "%d/%m/%Y" } else { "%Y-%m-%d" });
            console.print_line(text!("keys-write-on-paper", name = say!(lang, "keys-paper-name", number = 1, date)));
        }
    }
    installation.commit_config(&config, &UnfinishedCommand::Setup { ca: medium })?;
    runtime.block_on(start_first_server(&installation, &config, &ca, &contexts, residence)).context(NOT_FINISHED)
}

/// Finishes a `setup` that stopped after it had installed the configuration.
fn resume_setup(
    mut installation: Installation<'_>,
    arguments: &SetupArguments,
    ca_drive: PathBuf,
    contexts: &Path,
    runtime: &Handle,
) -> anyhow::Result<()> {
    let medium = std::path::absolute(arguments.ca.clone().unwrap_or(ca_drive))?;
    let config = installation.resume_unfinished_install(&arguments.requested_settings(Some(&medium)))?;
    let residence = DataResidence::ask(&mut installation, config.node.country.parse()?, arguments.basis.clone())?;
    installation.check_country(&config)?;
    let file = arguments.recovery_file.as_deref().filter(|file| file.exists());
    let phrase = obtain_recovery_key(file, Phrase("server-ca-encrypted-and-needs-recovery"))?;
    let ca = CertificateAuthority::open_with_passphrase(&medium, Some(Passphrase::new(&phrase.to_text())))?;
    runtime.block_on(start_first_server(&installation, &config, &ca, contexts, residence)).context(NOT_FINISHED)
}

/// Runs the steps that follow the installation of the configuration. Each step is idempotent.
async fn start_first_server(
    installation: &Installation<'_>,
    config: &Config,
    ca: &CertificateAuthority,
    contexts: &Path,
    residence: Option<DataResidence>,
) -> anyhow::Result<()> {
    let console = installation.console;
    installation.start_node(config).await?;
    let host = service::local_address(config.listen.admin).ip().to_string();
    let node = NodePorts { host, first: config.listen.public.port() };
    let access = OperatorAccess { name: config.node.name.parse()?, node, contexts, options: ConnectOptions::default() };
    if let Some(key_store) = &installation.key_store {
        // Create the symlink first, so that the operator's key, which is written next, goes into the key store.
        let key = contexts.with_file_name(ca.cluster().as_str()).join(format!("{}.key", access.name));
        ServiceUser::Trial.write_key(Some(key_store), &std::path::absolute(key)?, &[])?;
    }
    let cluster = access.grant_access(ca).await.context(Phrase("server-node-running"))?;
    let web_app = LeafSpec::for_web_app(ca.cluster(), 1).identity.to_string();
    for record in ca.issued_certificates()?.iter().filter(|record| record.identity == web_app) {
        cluster.admit_certificate(record.into()).await?;
    }
    revoke_earlier_certificates(&cluster, ca).await?;
    if let Some(residence) = residence {
        residence.record(&cluster).await.context(Phrase("server-cluster-not-recorded-country"))?;
    }
    installation.finish(ServerRole::Unit).await?;
    if installation.key_store.is_some() {
        console.print_line(text!("lock-no-keeper"));
    }
    console.print_line(text!("install-network-ready", cluster = ca.cluster(), medium = ca.directory().display()));
    installed::print_install_json(&installed::load_identity(config)?, InstallOutcome::Made, console);
    Ok(())
}

/// Revokes the certificates of the former CA, which a restored cluster still lists but no node accepts.
async fn revoke_earlier_certificates(cluster: &Cluster, ca: &CertificateAuthority) -> anyhow::Result<()> {
    let issued = ca.issued_certificates()?;
    let known = cluster.certificates().await?.into_iter().filter(|known| known.revoked_ms.is_none());
    let known = known.filter_map(|known| known.certificate);
    let former = known.filter(|one| issued.iter().all(|record| record.serial != one.serial)).collect();
    Ok(cluster.revoke_certificates(former).await?)
}

impl SetupArguments {
    fn restore_choices(&self) -> RestoreChoices<'_> {
        let mailing = if self.no_mail { RestoredMailPolicy::End } else { RestoredMailPolicy::Hold };
        let images = if self.images_later { ImageRestoreTiming::Later } else { ImageRestoreTiming::Now };
        RestoreChoices { manager: self.manager.as_deref(), mailing, images }
    }

    fn requested_settings(&self, ca_drive: Option<&Path>) -> RequestedSettings<'_> {
        RequestedSettings {
            cluster: self.cluster.as_ref(),
            name: self.name.as_ref(),
            purpose: Some(ServerRole::Unit),
            // After an installation, the CA drive is usually locked away.
            roots: ca_drive.map(|medium| medium.join("ca.crt")).filter(|file| file.exists()),
            invitation: None,
            restore: self.requested_restore(),
        }
    }

    fn requested_restore(&self) -> Option<RequestedRestore> {
        let Self { restore, at, timeline, accept_loss, erasures, manager, no_mail, images_later, .. } = self;
        let flags = object! {
            restore: &[String] = restore,
            at: Option<i64> = *at,
            history: Option<&str> = timeline.as_deref(),
            accept_loss: bool = *accept_loss,
            manager: Option<&str> = manager.as_deref(),
            erasures: Vec<Cow<'_, str>> = erasures.iter().map(|file| file.to_string_lossy()).collect(),
            no_mail: bool = *no_mail,
            images_later: bool = *images_later,
        };
        (!restore.is_empty()).then(|| RequestedRestore { flags, digests: digest_inputs(restore, erasures) })
    }

    fn archive_arguments(&self) -> Option<ArchiveArguments> {
        (!self.restore.is_empty()).then(|| ArchiveArguments {
            from: self.restore.clone(),
            recovery_file: self.recovery_file.clone(),
            at: self.at,
            timeline: self.timeline.clone(),
            accept_loss: self.accept_loss,
            erasures: self.erasures.clone(),
        })
    }
}

/// Returns the directory that `--authority` names, or else asks for it.
pub(crate) fn ask_for_ca_drive(flag: Option<PathBuf>, console: Console) -> anyhow::Result<PathBuf> {
    let question = say!(console.lang, "install-ask-medium");
    console.flag_or_prompt("--authority", flag, &question, defaults::removable_medium())
}

fn refuse_used_ca_drive(medium: &Path, name: &str) -> anyhow::Result<()> {
    ensure!(!CA_FILES.iter().any(|file| medium.join(file).exists()), text!("server-already-holds-ca", medium, name));
    Ok(())
}

/// Creates the CA on the CA drive, and the certificates of node 1 and of its web app.
fn issue_certificates(
    installation: &mut Installation<'_>,
    config: &Config,
    cluster: &Slug,
    medium: &Path,
    phrase: &RecoveryKey,
) -> anyhow::Result<CertificateAuthority> {
    let files = || Vec::from_iter(std::fs::read_dir(medium).into_iter().flatten().flatten().map(|entry| entry.path()));
    let before = files();
    let now = SystemTime::now();
    // The drive may have changed while this command waited for an answer, and a failure removes the listed files.
    refuse_used_ca_drive(medium, &config.node.name)?;
    installation.written.add_paths(CA_FILES.map(|file| medium.join(file)))?;
    let ca =
        CertificateAuthority::create_with_passphrase(cluster, medium, Some(Passphrase::new(&phrase.to_text())), now);
    installation.written.add_paths(files().into_iter().filter(|file| !before.contains(file)))?;
    let ca = ca?;
    let [key, web_app_key] = installation.generate_tls_keys(config)?;
    let identity = Identity::Node { cluster: cluster.clone(), id: 1 };
    let wanted = LeafSpec { identity, names: installation.hosts.clone(), terms: CertificateTerms::leased() };
    let signed = ca.sign_request(key.request_pem(), &wanted, now)?;
    let web_app = ca.sign_request(web_app_key.request_pem(), &LeafSpec::for_web_app(cluster, 1), now)?;
    installation.write_root_certificates(config, ca.roots_pem())?;
    installation.write_certificates(config, &signed.certificate_pem, &web_app.certificate_pem)?;
    Ok(ca)
}

/// Shows the recovery key. On a terminal, the operator types it back, so a copying mistake is found before a restore.
fn show_recovery_key(phrase: &RecoveryKey, console: Console) -> anyhow::Result<()> {
    console.print_line(text!("install-paper", phrase = phrase.to_text().as_str()));
    while std::io::stdin().is_terminal() && std::io::stdout().is_terminal() {
        let typed = zeroize::Zeroizing::new(rpassword::prompt_password(say!(console.lang, "change-type-paper-back"))?);
        if parse_recovery_key(&typed).is_ok_and(|typed| typed.to_text() == phrase.to_text()) {
            break;
        }
        console.print_line(text!("change-other-paper"));
    }
    Ok(())
}
