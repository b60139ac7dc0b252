//! This computer's operator certificate: how it is named, and how a command renews it before it expires.

use crate::certificates::ca::start_certificate_lease;
use crate::failure::{Failure, Result};
use crate::session::context::contexts_file_failure;
use crate::session::{Session, context};
use plantao_net::config::{Context, ContextsFile};
use plantao_net::identity::Slug;
use plantao_net::pki::{CertificateAuthority, LeafSpec};
use plantao_net::system::key_store::KeyFolder;
use plantao_net::transport::{Credentials, CredentialsPaths, Leaf, unix_seconds};
use plantao_text::text;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The certificate name that the first releases gave to every computer. A computer with a key of this name keeps the name.
const LEGACY_CERTIFICATE_NAME: &str = "escritorio";
/// Leaves room for a numeric suffix.
const NAME_CHARS_MAX: usize = 56;

/// Returns the certificate with which this run calls the admin plane.
pub(crate) fn own_certificate(session: &Session) -> Option<Leaf> {
    let Context { ca, cert, key, admin_cert, admin_key, .. } = context::resolve_context(&session.global).ok()?.context;
    let paths = CredentialsPaths { certificate: admin_cert.unwrap_or(cert), key: admin_key.unwrap_or(key), roots: ca };
    Some(Credentials::load(&paths, SystemTime::now()).ok()?.leaf().clone())
}

/// Returns the current context, if `setup` or `context setup` created its files and no flag overrides them.
pub(crate) fn context_created_by_setup(session: &Session) -> Option<Context> {
    let global = &session.global;
    let is_given = global.ca.is_some() || global.cert.is_some() || global.key.is_some();
    let context = context::resolve_context(global).ok()?.context;
    (!is_given && context.ca_directory.is_some() && context.admin_cert.is_none()).then_some(context)
}

/// Chooses a certificate name that no other computer has. `directory` holds this computer's keys.
///
/// On a node's server the name is the node's name, so that the key is revoked together with that server.
pub(crate) fn choose_certificate_name(ca: &CertificateAuthority, directory: &Path) -> Result<Slug> {
    let is_here = |name: &str| directory.join(format!("{name}.key")).exists();
    let issued = ca.issued_certificates()?;
    let now = unix_seconds(SystemTime::now());
    let is_free = |name: &Slug| {
        let identity = LeafSpec::for_operator(ca.cluster(), name).identity.to_string();
        is_here(name.as_str()) || !issued.iter().any(|record| record.identity == identity && record.is_live(now))
    };
    let fixed = node_name().or_else(|| is_here(LEGACY_CERTIFICATE_NAME).then(|| LEGACY_CERTIFICATE_NAME.to_owned()));
    let host = host_to_certificate_name(&fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default());
    let numbered = (2..issued.len() + 3).map(|number| format!("{host}-{number}"));
    let mut names = std::iter::once(host.clone()).chain(numbered).filter_map(|name| name.parse().ok());
    let name = fixed.and_then(|name| name.parse().ok()).or_else(|| names.find(is_free));
    Ok(name.expect("there are more names than certificates"))
}

/// Gives a managed context a new key and certificate under `name`.
pub(crate) async fn renew_operator_certificate(
    session: &Session,
    ca: &CertificateAuthority,
    context: &Context,
    name: &Slug,
) -> Result<()> {
    if KeyFolder::of_key_file(&context.key).is_some() {
        check_key_is_in_key_store(context_directory(context), name)?;
    }
    let leaf = ca.prepare_operator_leaf(name, context_directory(context), SystemTime::now())?;
    start_certificate_lease(&session.admin_cluster()?, leaf.index_entry()).await?;
    leaf.write()?;
    let path = context::contexts_path(&session.global)?;
    let mut contexts = ContextsFile::load(&path).map_err(contexts_file_failure)?;
    let (used, _) = contexts.get(session.global.context.as_deref(), &path).map_err(contexts_file_failure)?;
    if let Some(stored) = contexts.contexts.get_mut(&used) {
        stored.key = stored.cert.with_file_name(format!("{name}.key"));
        stored.cert.set_file_name(format!("{name}.crt"));
    }
    contexts.save(&path).map_err(contexts_file_failure)
}

/// Returns the directory of a managed context's files.
pub(crate) fn context_directory(context: &Context) -> &Path {
    context.cert.parent().unwrap_or(Path::new("."))
}

/// Lists the keys of `used` and of the caller's other contexts that are outside the key store. `None` if there is no key store.
pub(crate) fn keys_outside_key_store(session: &Session, used: &Context) -> Option<Vec<String>> {
    let path = context::contexts_path(&session.global).unwrap_or_default();
    let saved = ContextsFile::load(&path).unwrap_or_default();
    let contexts =
        saved.contexts.keys().filter_map(|name| saved.get(Some(name), &path).ok()).map(|(_, context)| context);
    let keys = contexts.chain([used.clone()]).flat_map(|context| [Some(context.key), context.admin_key]).flatten();
    let (in_key_store, outside_key_store): (BTreeSet<_>, BTreeSet<_>) =
        keys.partition(|key| KeyFolder::of_key_file(key).is_some());
    let is_locked = !in_key_store.is_empty() || has_key_store();
    is_locked
        .then(|| outside_key_store.iter().filter(|key| key.exists()).map(|key| key.display().to_string()).collect())
}

/// Refuses to write an operator's new key to the disk of a locked server, where it would give a thief access to all data.
pub(crate) fn check_key_is_in_key_store(directory: &Path, name: &Slug) -> Result<()> {
    let key = directory.join(format!("{name}.key"));
    if !has_key_store() || KeyFolder::of_key_file(&key).is_some() {
        return Ok(());
    }
    let file = plantao_net::system::shell::shell_word(&key.to_string_lossy());
    let create = if key.exists() { String::new() } else { format!("install -Dm600 /dev/null {file} && ") };
    let command = format!("{create}plantaod lock add {file}");
    Err(Failure::bad_value("--name", text!("cli-new-key-would-unprotected", command)))
}

/// Checks only that the key store's directory exists, because only root can read it.
fn has_key_store() -> bool {
    node_config_path().with_file_name("lock").is_dir()
}

fn node_config_path() -> PathBuf {
    std::env::var_os("PLANTAO_CONFIG_FILE").map_or("/etc/plantao/plantaod.toml".into(), PathBuf::from)
}

fn node_name() -> Option<String> {
    let text = fs::read_to_string(node_config_path()).ok()?;
    let (_, after_heading) = text.split_once("[node]")?;
    let section = after_heading.lines().take_while(|line| !line.starts_with('['));
    let (_, value) = section.filter_map(|line| line.split_once('=')).find(|(key, _)| key.trim() == "name")?;
    Some(value.split('"').nth(1)?.to_owned())
}

/// Turns a host name into a certificate name. The CA reserves `ca` and `root-…` for its own files.
fn host_to_certificate_name(host: &str) -> String {
    let label = host.trim().split('.').next().unwrap_or_default().to_lowercase();
    let letters = label.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '-' });
    let name: String = letters.take(NAME_CHARS_MAX).collect();
    match name.trim_matches('-') {
        name if matches!(name, "" | "ca" | "root") || name.starts_with("root-") => "computador".to_owned(),
        name => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_host_name_yields_a_valid_certificate_name() {
        let names = ["Notebook_TI.clinica.local\n", "", "root-1", "ca"].map(host_to_certificate_name);
        assert_eq!(names, ["notebook-ti", "computador", "computador", "computador"]);
        assert!(format!("{}-100000", host_to_certificate_name(&"x".repeat(253))).parse::<Slug>().is_ok());
    }
}
