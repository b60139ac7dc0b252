//! The contexts of a person or a program. A context names a cluster, its addresses and the certificate to use. The TOML
//! file holds no secret, but only its owner may read it, because it shows where the keys are.
//!
//! ```toml
//! current = "demo"
//!
//! [contexts.demo]
//! cluster = "demo"                              # short name of the cluster: its nodes must belong to it
//! label = "demonstration"                       # free text, shown only
//! endpoints = ["127.0.0.1:7101"]                # public plane, in order of preference
//! admin_endpoints = ["127.0.0.1:7201"]          # admin plane; may be left out
//! ca = "pki/ca.crt"                             # paths are relative to this file's directory
//! cert = "pki/importador.crt"
//! key = "pki/importador.key"
//! admin_cert = "pki/operador.crt"               # where the admin plane takes another identity
//! admin_key = "pki/operador.key"
//! ```

use crate::system::files;
use http::uri::Authority;
use plantao_text::{Phrase, text};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::env;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// The size limit of the contexts file, which fits a few thousand contexts.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// The maximum number of public endpoints, and of admin endpoints, in a context.
pub const ENDPOINTS_MAX: usize = 64;

/// The path of the contexts file below `$XDG_CONFIG_HOME` or `$HOME/.config`. `PLANTAO_CONFIG` overrides it.
const BELOW_CONFIG_HOME: &str = "plantao/config.toml";

/// Why contexts were not read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Neither `PLANTAO_CONFIG`, `XDG_CONFIG_HOME` nor `HOME` is set.
    #[error("{}", Phrase("client-config-no-place"))]
    NoPlace,
    /// The contexts file is missing or unreadable.
    #[error("{}", text!("client-config-read", path))]
    Read {
        /// The path of the contexts file.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The contexts file could not be written. The old file is intact.
    #[error("{}", text!("client-config-write", path))]
    Write {
        /// The path of the contexts file.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The contexts file is larger than 1 MiB.
    #[error("{}", text!("client-config-too-large", path, file_bytes_max = FILE_BYTES_MAX))]
    TooLarge {
        /// The path of the contexts file.
        path: PathBuf,
    },
    /// The file is not TOML, or has an unknown key, a missing key or a value of the wrong type.
    #[error("{}", text!("client-config-syntax", path))]
    Syntax {
        /// The path of the contexts file.
        path: PathBuf,
        /// The parser's error, with its position in the file.
        source: Box<toml::de::Error>,
    },
    /// The contexts could not be encoded as TOML.
    #[error("{}", Phrase("client-config-encode"))]
    Encode(#[source] toml::ser::Error),
    /// A context is invalid.
    #[error("{}", text!("client-config-context", name = format!("{name:?}"), fault))]
    Context {
        /// The name of the invalid context.
        name: String,
        /// The reason why the context is invalid.
        fault: ContextFault,
    },
    /// The file has no context of the requested name.
    #[error("{}", text!("client-config-unknown-context", name = format!("{name:?}")))]
    UnknownContext {
        /// The requested name.
        name: String,
    },
    /// No context was chosen, and the file names none as current.
    #[error("{}", Phrase("client-config-no-current"))]
    NoCurrent,
}

/// Why a context is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ContextFault {
    /// The context's name is not 1 to 64 characters of `[a-z0-9-]`.
    #[error("{}", Phrase("client-context-name"))]
    Name,
    /// The context has no public endpoint.
    #[error("{}", Phrase("client-context-no-endpoint"))]
    NoEndpoint,
    /// A plane has more than [`ENDPOINTS_MAX`] endpoints.
    #[error("{}", text!("client-context-too-many-endpoints", endpoints_max = ENDPOINTS_MAX))]
    TooManyEndpoints,
    /// An endpoint is not `host:port`.
    #[error("{}", Phrase("client-context-endpoint"))]
    Endpoint,
    /// The same address twice in one plane.
    #[error("{}", Phrase("client-context-endpoint-twice"))]
    EndpointTwice,
    /// Only one of `admin_cert` and `admin_key` is set.
    #[error("{}", Phrase("client-context-half-admin-pair"))]
    HalfAdminPair,
    /// The cluster's name is not 1 to 64 characters of `[a-z0-9-]`.
    #[error("{}", Phrase("client-context-cluster"))]
    Cluster,
}

/// The addresses and credentials with which one identity connects to one cluster.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, Default)]
#[serde(deny_unknown_fields)]
pub struct Context {
    /// The cluster's short name. The certificate must belong to this cluster.
    pub cluster: String,
    /// Free text for people.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// `host:port` of the public plane, in order of preference; at least one.
    pub endpoints: Vec<String>,
    /// `host:port` of the admin plane.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub admin_endpoints: Vec<String>,
    /// PEM file with the roots to trust.
    pub ca: PathBuf,
    /// PEM file with the certificate.
    pub cert: PathBuf,
    /// PEM file with the certificate's private key, mode 0600.
    pub key: PathBuf,
    /// The certificate for the admin plane. `None` uses `cert`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_cert: Option<PathBuf>,
    /// The private key for the admin plane. `None` uses `key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub admin_key: Option<PathBuf>,
    /// The directory where the CA drive is mounted, which is the default of `--dir`.
    #[serde(default, skip_serializing_if = "Option::is_none", rename = "authority")]
    pub ca_directory: Option<PathBuf>,
    /// If true, the CLI replaces both lists of endpoints with the [`NodePorts`] of the cluster's members.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follow_members: bool,
    /// The member behind each endpoint. The CLI writes this list only if some members are not reachable by address alone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<KnownNode>,
}

/// The facts about a cluster member that an operator's CLI needs to open a tunnel.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownNode {
    /// The node's Raft id.
    pub id: u64,
    /// The node's entry in `endpoints`. If two units have the same private address, one entry is a name that ends in `.relay`.
    pub endpoint: String,
    /// The address of the node's peer port, as the cluster records it.
    pub peer_address: String,
    /// Some nodes cannot connect to this node, so clients also try to reach it through relays.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub behind_nat: bool,
}

impl KnownNode {
    /// The suffix of a host name that only identifies a member, and is never looked up in DNS.
    pub const RELAY_SUFFIX: &str = ".relay";

    /// Returns the ports that follow from the node's `endpoint`.
    #[must_use]
    pub fn ports(&self) -> Option<NodePorts> {
        NodePorts::from_public_address(&self.endpoint)
    }

    /// Returns the host and ports for a direct connection. For a `.relay` name, these come from `peer_address`.
    #[must_use]
    pub fn direct_ports(&self) -> Option<NodePorts> {
        let named = self.ports().filter(|ports| !ports.host.ends_with(Self::RELAY_SUFFIX));
        named.or_else(|| NodePorts::from_peer_address(&self.peer_address))
    }
}

impl Context {
    /// Validates the context without reading any file.
    pub fn check(&self) -> Result<(), ContextFault> {
        if !is_slug(&self.cluster) {
            return Err(ContextFault::Cluster);
        }
        if self.endpoints.is_empty() {
            return Err(ContextFault::NoEndpoint);
        }
        for endpoints in [&self.endpoints, &self.admin_endpoints] {
            if endpoints.len() > ENDPOINTS_MAX {
                return Err(ContextFault::TooManyEndpoints);
            }
            for (at, endpoint) in endpoints.iter().enumerate() {
                if !is_host_and_port(endpoint) {
                    return Err(ContextFault::Endpoint);
                }
                if endpoints[..at].contains(endpoint) {
                    return Err(ContextFault::EndpointTwice);
                }
            }
        }
        if self.nodes.len() > ENDPOINTS_MAX {
            return Err(ContextFault::TooManyEndpoints);
        }
        if self.admin_cert.is_some() != self.admin_key.is_some() {
            return Err(ContextFault::HalfAdminPair);
        }
        Ok(())
    }

    /// Returns a copy whose relative paths are resolved against `directory`.
    fn resolved_against(&self, directory: &Path) -> Self {
        let anchor = |path: &PathBuf| directory.join(path);
        Self {
            ca: anchor(&self.ca),
            cert: anchor(&self.cert),
            key: anchor(&self.key),
            admin_cert: self.admin_cert.as_ref().map(anchor),
            admin_key: self.admin_key.as_ref().map(anchor),
            ca_directory: self.ca_directory.as_ref().map(anchor),
            ..self.clone()
        }
    }
}

/// The addresses of a node that `plantaod setup` or an invitation configured: three ports in a row on one host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodePorts {
    /// A name or an IP address, without brackets.
    pub host: String,
    /// The public port.
    pub first: u16,
}

impl NodePorts {
    /// The usual public port.
    pub const FIRST: u16 = 7400;

    /// Derives the ports from a node's peer address.
    #[must_use]
    pub fn from_peer_address(address: &str) -> Option<Self> {
        let (host, port) = address.rsplit_once(':')?;
        Some(Self { host: host.trim_matches(['[', ']']).to_owned(), first: port.parse::<u16>().ok()?.checked_sub(2)? })
    }

    /// Returns the address of the public port, which programs call.
    #[must_use]
    pub fn public(&self) -> String {
        self.address_at_offset(0)
    }

    /// Returns the address of the admin port, which operators call.
    #[must_use]
    pub fn admin(&self) -> String {
        self.address_at_offset(1)
    }

    /// Returns the address of the peer port, which other nodes call.
    #[must_use]
    pub fn peer(&self) -> String {
        self.address_at_offset(2)
    }

    /// Returns the web app's plain HTTP address, which only reports whether the unit can work.
    #[must_use]
    pub fn http(&self) -> String {
        self.address_at_offset(80)
    }

    /// Returns the web app's HTTPS address.
    #[must_use]
    pub fn https(&self) -> String {
        self.address_at_offset(43)
    }

    /// Derives the ports from a node's public address.
    #[must_use]
    pub fn from_public_address(address: &str) -> Option<Self> {
        Self::from_peer_address(address).map(|ports| Self { first: ports.first + 2, ..ports })
    }

    fn address_at_offset(&self, offset: u16) -> String {
        let host = &self.host;
        let port = self.first.saturating_add(offset);
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }
}

fn is_slug(text: &str) -> bool {
    text.parse::<crate::identity::Slug>().is_ok()
}

fn is_host_and_port(text: &str) -> bool {
    let is_complete =
        |address: Authority| address.port_u16().is_some_and(|port| port != 0) && !address.host().is_empty();
    text.len() <= 260 && !text.contains('@') && text.parse().is_ok_and(is_complete)
}

/// All contexts of one file.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ContextsFile {
    /// The name of the default context.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<String>,
    /// The contexts, by name.
    #[serde(default)]
    pub contexts: BTreeMap<String, Context>,
}

impl ContextsFile {
    /// Returns the path of this user's contexts file: `PLANTAO_CONFIG`, else `$XDG_CONFIG_HOME/plantao/config.toml`, else
    /// `$HOME/.config/plantao/config.toml`. An empty variable counts as not set.
    pub fn default_path() -> Result<PathBuf, Error> {
        default_path_from(|name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from))
            .ok_or(Error::NoPlace)
    }

    /// Reads and checks `path`. A missing file is an error of kind `NotFound`: see [`Self::load_or_empty`].
    pub fn load(path: &Path) -> Result<Self, Error> {
        let read_error = |source| Error::Read { path: path.to_owned(), source };
        let mut text = String::new();
        let file = File::open(path).map_err(read_error)?;
        file.take(FILE_BYTES_MAX + 1).read_to_string(&mut text).map_err(read_error)?;
        if text.len() as u64 > FILE_BYTES_MAX {
            return Err(Error::TooLarge { path: path.to_owned() });
        }
        let contexts: Self = toml::from_str(&text)
            .map_err(|source| Error::Syntax { path: path.to_owned(), source: Box::new(source) })?;
        contexts.check()?;
        Ok(contexts)
    }

    /// Like [`Self::load`], but returns no contexts if the file is missing.
    pub fn load_or_empty(path: &Path) -> Result<Self, Error> {
        match Self::load(path) {
            Err(Error::Read { source, .. }) if source.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            other => other,
        }
    }

    fn check(&self) -> Result<(), Error> {
        for (name, context) in &self.contexts {
            let fault = if is_slug(name) { context.check() } else { Err(ContextFault::Name) };
            fault.map_err(|fault| Error::Context { name: name.clone(), fault })?;
        }
        match &self.current {
            Some(name) if !self.contexts.contains_key(name) => Err(Error::UnknownContext { name: name.clone() }),
            _ => Ok(()),
        }
    }

    /// Validates the contexts and atomically replaces the file at `path`, synced and with mode 0600. Creates missing directories
    /// with mode 0700. Blocks.
    pub fn save(&self, path: &Path) -> Result<(), Error> {
        self.check()?;
        let text = toml::to_string_pretty(self).map_err(Error::Encode)?;
        write_durably(path, text.as_bytes()).map_err(|source| Error::Write { path: path.to_owned(), source })
    }

    /// Returns the context `name`, or the current context. Relative paths are resolved against the directory of `path`.
    pub fn get(&self, name: Option<&str>, path: &Path) -> Result<(String, Context), Error> {
        let name = name.or(self.current.as_deref()).ok_or(Error::NoCurrent)?;
        let context = self.contexts.get(name).ok_or_else(|| Error::UnknownContext { name: name.to_owned() })?;
        let directory = path.parent().unwrap_or(Path::new(""));
        Ok((name.to_owned(), context.resolved_against(directory)))
    }
}

fn default_path_from(variable: impl Fn(&str) -> Option<PathBuf>) -> Option<PathBuf> {
    variable("PLANTAO_CONFIG")
        .or_else(|| Some(variable("XDG_CONFIG_HOME")?.join(BELOW_CONFIG_HOME)))
        .or_else(|| Some(variable("HOME")?.join(".config").join(BELOW_CONFIG_HOME)))
}

fn write_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let directory = files::parent_directory(path);
    files::create_directory(directory)?;
    let temporary = files::with_suffix(path, &format!(".{}.tmp", std::process::id()));
    let mut file = files::create_temporary(&temporary, files::FileReadPermission::Owner)?;
    let written = file.write_all(bytes).and_then(|()| file.sync_all()).and_then(|()| fs::rename(&temporary, path));
    if let Err(error) = written {
        // Report the first error, not a failure of the cleanup.
        let _ = fs::remove_file(&temporary);
        return Err(error);
    }
    File::open(directory)?.sync_all()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn context() -> Context {
        Context {
            cluster: "demo".to_owned(),
            label: "demonstração".to_owned(),
            endpoints: vec!["127.0.0.1:7101".to_owned(), "[::1]:7102".to_owned()],
            admin_endpoints: vec!["centro.example:7201".to_owned()],
            ca: "pki/ca.crt".into(),
            cert: "pki/a.crt".into(),
            key: "/secure/a.key".into(),
            admin_cert: None,
            admin_key: None,
            ..Context::default()
        }
    }

    fn contexts() -> ContextsFile {
        ContextsFile { current: Some("demo".to_owned()), contexts: BTreeMap::from([("demo".to_owned(), context())]) }
    }

    #[test]
    fn saved_contexts_load_back_and_only_the_owner_can_read_the_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("deep").join("config.toml");
        assert_eq!(ContextsFile::load_or_empty(&path).unwrap(), ContextsFile::default());
        contexts().save(&path).unwrap();
        contexts().save(&path).unwrap();
        assert_eq!(ContextsFile::load(&path).unwrap(), contexts());
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
        let (name, found) = contexts().get(None, &path).unwrap();
        assert_eq!(name, "demo");
        assert_eq!(found.ca, path.parent().unwrap().join("pki/ca.crt"));
        assert_eq!(found.key, Path::new("/secure/a.key"));
        assert!(matches!(contexts().get(Some("other"), &path), Err(Error::UnknownContext { .. })));
        assert!(matches!(ContextsFile::default().get(None, &path), Err(Error::NoCurrent)));
    }

    #[test]
    fn unknown_keys_wrong_types_and_garbage_are_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("config.toml");
        let good = toml::to_string(&contexts()).unwrap();
        for bad in [
            format!("colour = \"red\"\n{good}"),
            format!("{good}password = \"x\"\n"),
            good.replace("cluster = \"demo\"\n", ""),
            good.replace("cluster = \"demo\"", "cluster = 5"),
            "= =".to_owned(),
        ] {
            fs::write(&path, &bad).unwrap();
            assert!(matches!(ContextsFile::load(&path), Err(Error::Syntax { .. })), "{bad}");
        }
        fs::write(&path, [0xff, 0xfe]).unwrap();
        assert!(matches!(ContextsFile::load(&path), Err(Error::Read { .. })));
        fs::write(&path, vec![b'#'; 2 << 20]).unwrap();
        assert!(matches!(ContextsFile::load(&path), Err(Error::TooLarge { .. })));
    }

    #[test]
    fn invalid_context_is_refused_before_it_is_written() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("config.toml");
        let mut none = context();
        none.endpoints.clear();
        let mut port = context();
        port.endpoints[0] = "127.0.0.1".to_owned();
        let mut twice = context();
        twice.endpoints[1] = twice.endpoints[0].clone();
        let mut half = context();
        half.admin_cert = Some("x".into());
        let mut cluster = context();
        cluster.cluster = "Demo!".to_owned();
        for (bad, fault) in [
            (none, ContextFault::NoEndpoint),
            (port, ContextFault::Endpoint),
            (twice, ContextFault::EndpointTwice),
            (half, ContextFault::HalfAdminPair),
            (cluster, ContextFault::Cluster),
        ] {
            assert_eq!(bad.check(), Err(fault));
            let contexts = ContextsFile { current: None, contexts: BTreeMap::from([("a".to_owned(), bad)]) };
            assert!(matches!(contexts.save(&path), Err(Error::Context { .. })));
        }
        assert!(!path.exists());
    }

    #[test]
    fn default_path_follows_environment_variables() {
        let home = |name: &str| (name == "HOME").then(|| PathBuf::from("/h"));
        assert_eq!(default_path_from(home), Some("/h/.config/plantao/config.toml".into()));
        let xdg = |name: &str| (name != "PLANTAO_CONFIG").then(|| PathBuf::from("/x"));
        assert_eq!(default_path_from(xdg), Some("/x/plantao/config.toml".into()));
        assert_eq!(default_path_from(|_| Some("/c.toml".into())), Some("/c.toml".into()));
        assert_eq!(default_path_from(|_| None), None);
    }
}
