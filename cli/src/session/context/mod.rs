//! Selects the cluster: flags override the environment, which overrides the contexts file. The client library defines the file's
//! format.

mod follow;
mod known_nodes;
mod moved_relay;

use crate::failure::{Failure, Result, error_chain};
use crate::session::options::GlobalOptions;
use plantao_net::config::{Context, ContextsFile, Error};
use std::path::PathBuf;

pub(crate) use follow::sync_context_with_members;
pub(crate) use moved_relay::follow_moved_relay;

/// The merged settings of the command line, the environment and the contexts file.
#[derive(Clone, Debug)]
pub(crate) struct ResolvedContext {
    /// The context is complete and syntactically valid.
    pub(crate) context: Context,
    /// The context as stored in the file, if flags replaced its identity. Relays still need the operator's identity.
    pub(crate) operator: Option<Context>,
}

impl ResolvedContext {
    /// Returns the context's label, or else the cluster's name.
    pub(crate) fn label(self) -> String {
        if self.context.label.is_empty() { self.context.cluster } else { self.context.label }
    }
}

/// Returns the path of the contexts file.
pub(crate) fn contexts_path(global: &GlobalOptions) -> Result<PathBuf> {
    match &global.config {
        Some(path) => Ok(path.clone()),
        None => ContextsFile::default_path().map_err(|_| Failure::NoContext { missing: "PLANTAO_CONFIG" }),
    }
}

/// Applies flags and environment on top of the chosen context. Without a context, they must supply every setting.
pub(crate) fn resolve_context(global: &GlobalOptions) -> Result<ResolvedContext> {
    let has_files = global.ca.is_some() && global.cert.is_some() && global.key.is_some();
    let complete = !global.endpoint.is_empty() && global.cluster.is_some() && has_files;
    let base = if complete && global.context.is_none() { None } else { load_from_file(global)? };
    let mut context = match base {
        Some(context) => context,
        None => Context {
            cluster: global.cluster.clone().ok_or(Failure::NoContext { missing: "--cluster" })?,
            ca: global.ca.clone().ok_or(Failure::NoContext { missing: "--ca" })?,
            cert: global.cert.clone().ok_or(Failure::NoContext { missing: "--cert" })?,
            key: global.key.clone().ok_or(Failure::NoContext { missing: "--key" })?,
            ..Context::default()
        },
    };
    // An identity from the flags applies to both planes. Keeping the context's identity on one plane would surprise the user.
    let mut operator = None;
    if global.cert.is_some() || global.key.is_some() {
        operator = Some(context.clone()).filter(|context| !context.nodes.is_empty());
        (context.admin_cert, context.admin_key) = (None, None);
    }
    override_with(&mut context.cluster, global.cluster.as_ref());
    override_with(&mut context.ca, global.ca.as_ref());
    override_with(&mut context.cert, global.cert.as_ref());
    override_with(&mut context.key, global.key.as_ref());
    if !global.endpoint.is_empty() {
        context.endpoints.clone_from(&global.endpoint);
    }
    if !global.admin_endpoint.is_empty() {
        context.admin_endpoints.clone_from(&global.admin_endpoint);
    }
    context.check().map_err(|fault| Failure::ContextFile { why: fault.to_string() })?;
    Ok(ResolvedContext { context, operator })
}

fn override_with<T: Clone>(setting: &mut T, flag: Option<&T>) {
    if let Some(flag) = flag {
        setting.clone_from(flag);
    }
}

fn load_from_file(global: &GlobalOptions) -> Result<Option<Context>> {
    let path = contexts_path(global)?;
    let contexts = ContextsFile::load_or_empty(&path).map_err(contexts_file_failure)?;
    match contexts.get(global.context.as_deref(), &path) {
        Ok((name, context)) => Ok(Some(known_nodes::add_known_nodes(context, &name, &path))),
        Err(Error::NoCurrent) => Ok(None),
        Err(error) => Err(contexts_file_failure(error)),
    }
}

/// Converts an error of the contexts file into a failure.
pub(crate) fn contexts_file_failure(error: Error) -> Failure {
    match error {
        Error::UnknownContext { name } => Failure::UnknownContext { name },
        Error::NoCurrent => Failure::NoContext { missing: "--context" },
        error => Failure::ContextFile { why: error_chain(&error) },
    }
}
