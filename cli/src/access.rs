//! This computer's operator certificate: how it is named, and how a command renews it before it expires.

use crate::authority::admit;
use crate::context::{self, file_failure};
use crate::failure::Failure;
use crate::session::Session;
use plantao_client::config::{Context, Contexts};
use plantao_client::identity::Slug;
use plantao_client::lock::KeyFolder;
use plantao_client::pki::{Authority, Request};
use plantao_client::transport::{Credentials, CredentialsPaths, Leaf, unix_seconds};
use plantao_message::text;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The certificate name that the first releases gave to every computer. A computer with a key of this name keeps the name.
const FORMER_NAME: &str = "escritorio";
/// Leaves room for a numeric suffix.
const NAME_CHARS_MAX: usize = 56;

/// Returns the certificate with which this run calls the admin plane.
pub(crate) fn own(session: &Session) -> Option<Leaf> {
    let Context { ca, cert, key, admin_cert, admin_key, .. } = context::resolve(&session.global).ok()?.context;
    let paths = CredentialsPaths { certificate: admin_cert.unwrap_or(cert), key: admin_key.unwrap_or(key), roots: ca };
    Some(Credentials::load(&paths, SystemTime::now()).ok()?.leaf().clone())
}

/// Returns the current context, if `setup` or `context setup` created its files and no flag overrides them.
pub(crate) fn managed(session: &Session) -> Option<Context> {
    let global = &session.global;
    let is_given = global.ca.is_some() || global.cert.is_some() || global.key.is_some();
    let context = context::resolve(global).ok()?.context;
    (!is_given && context.authority.is_some() && context.admin_cert.is_none()).then_some(context)
}

/// Chooses a certificate name that no other computer has. `directory` holds this computer's keys.
///
/// On a node's server the name is the node's name, so that the key is revoked together with that server.
pub(crate) fn computer_name(authority: &Authority, directory: &Path) -> Result<Slug, Failure> {
    let is_here = |name: &str| directory.join(format!("{name}.key")).exists();
    let (issued, now) = (authority.list()?, unix_seconds(SystemTime::now()));
    let is_free = |name: &Slug| {
        let identity = Request::of_operator(authority.cluster(), name).identity.to_string();
        is_here(name.as_str()) || !issued.iter().any(|record| record.identity == identity && record.is_live(now))
    };
    let fixed = node_name().or_else(|| is_here(FORMER_NAME).then(|| FORMER_NAME.to_owned()));
    let host = slug_of(&fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default());
    let numbered = (2..issued.len() + 3).map(|number| format!("{host}-{number}"));
    let mut names = std::iter::once(host.clone()).chain(numbered).filter_map(|name| name.parse().ok());
    let name = fixed.and_then(|name| name.parse().ok()).or_else(|| names.find(is_free));
    Ok(name.expect("there are more names than certificates"))
}

/// Gives a managed context a new key and certificate under `name`.
pub(crate) async fn renew(
    session: &Session,
    authority: &Authority,
    context: &Context,
    name: &Slug,
) -> Result<(), Failure> {
    if KeyFolder::of(&context.key).is_some() {
        check_is_boxed(directory(context), name)?;
    }
    let leaf = authority.prepare_operator(name, directory(context), SystemTime::now())?;
    admit(&session.admin()?.0, leaf.record()).await?;
    leaf.write()?;
    let path = context::path(&session.global)?;
    let mut contexts = Contexts::load(&path).map_err(|error| file_failure(&error))?;
    let (used, _) = contexts.get(session.global.context.as_deref(), &path).map_err(|error| file_failure(&error))?;
    if let Some(kept) = contexts.contexts.get_mut(&used) {
        kept.key = kept.cert.with_file_name(format!("{name}.key"));
        kept.cert.set_file_name(format!("{name}.crt"));
    }
    contexts.save(&path).map_err(|error| file_failure(&error))
}

/// Returns the directory of a managed context's files.
pub(crate) fn directory(context: &Context) -> &Path {
    context.cert.parent().unwrap_or(Path::new("."))
}

/// Lists the keys of `used` and of the caller's other contexts that are outside the key store. `None` if there is no key store.
pub(crate) fn unboxed_keys(session: &Session, used: &Context) -> Option<Vec<String>> {
    let path = context::path(&session.global).unwrap_or_default();
    let saved = Contexts::load(&path).unwrap_or_default();
    let contexts = saved.contexts.keys().filter_map(|name| Some(saved.get(Some(name), &path).ok()?.1));
    let keys = contexts.chain([used.clone()]).flat_map(|context| [Some(context.key), context.admin_key]).flatten();
    let (boxed, unboxed): (BTreeSet<_>, BTreeSet<_>) = keys.partition(|key| KeyFolder::of(key).is_some());
    let is_locked = !boxed.is_empty() || has_box();
    is_locked.then(|| unboxed.iter().filter(|key| key.exists()).map(|key| key.display().to_string()).collect())
}

/// Refuses to write an operator's new key to the disk of a locked server, where it would give a thief access to all data.
pub(crate) fn check_is_boxed(directory: &Path, name: &Slug) -> Result<(), Failure> {
    let key = directory.join(format!("{name}.key"));
    if !has_box() || KeyFolder::of(&key).is_some() {
        return Ok(());
    }
    let file = plantao_client::shell::shell_word(&key.to_string_lossy());
    let create = if key.exists() { String::new() } else { format!("install -Dm600 /dev/null {file} && ") };
    let command = format!("{create}plantaod lock add {file}");
    let why = text!("cli-new-key-would-unprotected", command).to_string();
    Err(Failure::BadValue { field: "--name", why })
}

/// Checks only that the key store's directory exists, because only root can read it.
fn has_box() -> bool {
    node_settings().with_file_name("lock").is_dir()
}

fn node_settings() -> PathBuf {
    std::env::var_os("PLANTAO_CONFIG_FILE").map_or("/etc/plantao/plantaod.toml".into(), PathBuf::from)
}

fn node_name() -> Option<String> {
    let text = fs::read_to_string(node_settings()).ok()?;
    let section = text.split_once("[node]")?.1.lines().take_while(|line| !line.starts_with('['));
    let (_, value) = section.filter_map(|line| line.split_once('=')).find(|(key, _)| key.trim() == "name")?;
    Some(value.split('"').nth(1)?.to_owned())
}

/// Turns a host name into a certificate name. The CA reserves `ca` and `root-…` for its own files.
fn slug_of(host: &str) -> String {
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
        let names = ["Notebook_TI.clinica.local\n", "", "root-1", "ca"].map(slug_of);
        assert_eq!(names, ["notebook-ti", "computador", "computador", "computador"]);
        assert!(format!("{}-100000", slug_of(&"x".repeat(253))).parse::<Slug>().is_ok());
    }
}
