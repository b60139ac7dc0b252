//! Remembers which member is behind each endpoint of a context. The data has its own file beside the contexts file, because
//! version 0.4.0 refuses a contexts file with a key that it does not know.

use plantao_net::config::{Context, KnownNode};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Keyed by the name of the context.
type KnownNodesFile = BTreeMap<String, Vec<KnownNode>>;

/// Adds the remembered nodes to the context `name`, unless somebody has changed its endpoints since.
pub(super) fn add_known_nodes(mut context: Context, name: &str, contexts: &Path) -> Context {
    let fits = |nodes: &Vec<KnownNode>| nodes.iter().map(|node| &node.endpoint).eq(&context.endpoints);
    if let Some(nodes) = load_known_nodes(contexts).remove(name).filter(fits) {
        context.nodes = nodes;
    }
    context
}

/// Saves the nodes of a context. An empty `nodes` removes the context's entry.
pub(super) fn save_known_nodes(nodes: Vec<KnownNode>, name: &str, contexts: &Path) -> io::Result<()> {
    let mut remembered = load_known_nodes(contexts);
    if remembered.remove(name).is_none() && nodes.is_empty() {
        return Ok(());
    }
    remembered.extend((!nodes.is_empty()).then(|| (name.to_owned(), nodes)));
    // The temporary name includes the process id, because two commands may run at once.
    let draft = contexts.with_extension(format!("nodes.{}", std::process::id()));
    fs::write(&draft, serde_json::to_vec_pretty(&remembered)?)?;
    fs::rename(draft, known_nodes_path(contexts))
}

/// A lost or damaged file counts as empty, and is rebuilt from the first node that answers.
fn load_known_nodes(contexts: &Path) -> KnownNodesFile {
    fs::read(known_nodes_path(contexts)).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

fn known_nodes_path(contexts: &Path) -> PathBuf {
    contexts.with_extension("nodes.json")
}
