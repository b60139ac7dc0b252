//! `plantao context list|use|setup|add|rm|show`: the clusters that the CLI knows. The contexts file holds paths, never keys.

use crate::certificates::ca::CaArgs;
use crate::certificates::current_ca;
use crate::certificates::operator_certificate::{check_key_is_in_key_store, choose_certificate_name};
use crate::exit::Exit;
use crate::failure::error_chain;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table};
use crate::session::Session;
use crate::session::context::{
    contexts_file_failure, contexts_path, follow_moved_relay, resolve_context, sync_context_with_members,
};
use crate::session::options::GlobalOptions;
use crate::session::reachability::try_port;
use clap::{Args, Subcommand};
use plantao_client::operator_access::AccessError;
use plantao_client::operator_access::OperatorAccess;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::config::{Context, ContextsFile, NodePorts};
use plantao_net::identity::Slug;
use plantao_net::pki::{CertificateAuthority, SubjectName};
use plantao_net::transport::CredentialsPaths;
use plantao_text::{Phrase, text};
use std::path::Path;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// An open port accepts a connection within this time, even if one packet is lost.
const PORT_TIME_MAX: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Saved connections to clusters.
#[derive(Debug, Subcommand)]
pub(crate) enum ContextCommand {
    #[command(about = "help-context-list")]
    List,
    #[command(about = "help-context-use")]
    Use {
        #[arg(help = "help-context-add-name")]
        name: String,
    },
    #[command(about = "help-context-add")]
    Add(AddArgs),
    #[command(about = "help-context-setup")]
    Setup(SetupArgs),
    #[command(about = "help-context-rm")]
    Rm {
        #[arg(help = "help-context-add-name")]
        name: String,
    },
    #[command(about = "help-context-show")]
    Show {
        #[arg(help = "help-context-add-name")]
        name: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SetupArgs {
    #[arg(value_name = "HOST", help = "help-context-setup-host")]
    host: SubjectName,
    #[arg(long, value_name = "N", default_value_t = NodePorts::FIRST, help = "help-context-setup-port")]
    port: u16,
    #[arg(long, help = "help-context-setup-name")]
    name: Option<Slug>,
    #[command(flatten)]
    ca: CaArgs,
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    #[arg(help = "help-context-add-name")]
    name: String,
    #[arg(long, default_value = "", hide_default_value = true, help = "help-context-add-label")]
    label: String,
    #[arg(long, value_name = "FILE", requires = "admin_key", help = "help-context-add-admin-cert")]
    admin_cert: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "admin_cert", help = "help-context-add-admin-key")]
    admin_key: Option<PathBuf>,
    #[arg(long, help = "help-context-add-replace")]
    replace: bool,
}

pub(crate) async fn run(command: ContextCommand, session: &Session) -> Result<Exit> {
    let path = contexts_path(&session.global)?;
    let mut contexts = ContextsFile::load_or_empty(&path).map_err(contexts_file_failure)?;
    let unknown = |name: &str| Failure::UnknownContext { name: name.to_owned() };
    let message = match command {
        ContextCommand::Setup(args) => return set_up_context(args, &path, session).await,
        ContextCommand::List => return session.print_list(&list_view(&contexts)),
        ContextCommand::Show { name } => {
            let name = name.or_else(|| session.global.context.clone());
            let (name, context) = contexts.get(name.as_deref(), &path).map_err(contexts_file_failure)?;
            return session.print_list(&context_view(session.out.lang, &name, &context));
        }
        ContextCommand::Use { name } => {
            if !contexts.contexts.contains_key(&name) {
                return Err(unknown(&name));
            }
            contexts.current = Some(name.clone());
            text!("cli-context-used", name)
        }
        ContextCommand::Add(args) => {
            if contexts.contexts.contains_key(&args.name) && !args.replace {
                return Err(Failure::bad_value("NAME", Phrase("cli-context-of-name-exists")));
            }
            let name = args.name.clone();
            let context = context_from_flags(args, &session.global)?;
            contexts.contexts.insert(name.clone(), context);
            // The first context becomes the current one, or nothing would work without a second command.
            contexts.current.get_or_insert_with(|| name.clone());
            text!("cli-context-added", name)
        }
        ContextCommand::Rm { name } => {
            contexts.contexts.remove(&name).ok_or_else(|| unknown(&name))?;
            contexts.current = contexts.current.filter(|current| *current != name);
            text!("cli-context-removed", name)
        }
    };
    contexts.save(&path).map_err(contexts_file_failure)?;
    session.out.print_note(&message);
    // A program gets the resulting list. A person has already seen a message about the change.
    if session.out.format.is_json() { session.print_list(&list_view(&contexts)) } else { Ok(Exit::Done) }
}

async fn set_up_context(args: SetupArgs, contexts: &Path, session: &Session) -> Result<Exit> {
    let ca = args.ca.open_unchecked(session)?;
    let node = NodePorts { host: args.host.to_string(), first: args.port };
    let state = || {
        let saved = ContextsFile::load(contexts).ok()?;
        let (_, context) = saved.get(Some(ca.cluster().as_str()), contexts).ok()?;
        Some((saved.current, std::fs::read(&context.cert).ok(), context.endpoints, context.ca_directory))
    };
    let earlier = state();
    if wait_for_endpoint(&node, ca.cluster(), contexts, session).await? == EndpointKind::Node {
        // Another address may lead to another cluster of this name. There, the TLS handshake checks the CA.
        if resolve_context(&session.global).is_ok_and(|it| it.context.admin_endpoints.contains(&node.admin())) {
            current_ca::check_if_cluster_answers(&ca, &[], session).await?;
        }
        let directory = contexts.with_file_name(ca.cluster().as_str());
        let name = args.name.map_or_else(|| choose_certificate_name(&ca, &directory), Ok)?;
        check_key_is_in_key_store(&directory, &name)?;
        // Keeps the old files, because another cluster's address must not destroy the access that this computer has.
        let CredentialsPaths { certificate, key, roots } = CredentialsPaths::in_directory(&directory, name.as_str());
        let old_files = [contexts.to_owned(), certificate, key, roots].map(|file| (std::fs::read(&file), file));
        let access = OperatorAccess { name, node, contexts, options: session.connect_options() };
        grant_operator_access(&access, &ca, session).await.inspect_err(|_| {
            for (bytes, file) in old_files {
                let _ = bytes.and_then(|bytes| std::fs::write(file, bytes));
            }
        })?;
    }
    session.note(text!("install-access-ready", cluster = ca.cluster()));
    let saved = ContextsFile::load(contexts).map_err(contexts_file_failure)?;
    let changed = state() != earlier;
    if session.out.format.is_json() {
        session.report_change(list_view(&saved), changed)?;
    } else if !changed {
        session.print_hint(Phrase("install-unchanged").local());
    }
    Ok(Exit::Done)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum EndpointKind {
    Node,
    /// The address is a temporary relay, and this computer's existing context was updated to use it.
    TemporaryRelay,
}

/// Waits until the node answers. Nothing is written before that, so an operator who gives up keeps their access.
async fn wait_for_endpoint(
    node: &NodePorts,
    cluster: &Slug,
    contexts: &Path,
    session: &Session,
) -> Result<EndpointKind> {
    let lang = session.out.lang;
    let until = Instant::now() + session.timeout();
    let mut last_message = String::new();
    loop {
        let Err(why) = try_port(&node.admin(), PORT_TIME_MAX).await else { return Ok(EndpointKind::Node) };
        let only_relays = try_port(&node.peer(), PORT_TIME_MAX).await.is_ok();
        if only_relays
            && follow_moved_relay(node, cluster.as_str(), contexts, &session.connect_options()).await.is_some()
        {
            return Ok(EndpointKind::TemporaryRelay);
        }
        let obstacle = if only_relays {
            say!(lang, "install-only-relay", host = node.host)
        } else {
            say!(lang, "install-port-silent", address = node.admin())
        };
        if obstacle != last_message {
            session.out.print_translated_note(&obstacle);
            last_message = obstacle;
        }
        if Instant::now() >= until {
            return Err(Failure::Connect { why: format!("{}: {why}", node.admin()) });
        }
        sleep(RETRY_PAUSE).await;
    }
}

async fn grant_operator_access(
    access: &OperatorAccess<'_>,
    ca: &CertificateAuthority,
    session: &Session,
) -> Result<()> {
    match access.grant_access(ca).await {
        Ok(_) => {}
        Err(AccessError::NotAdmitted(error)) => {
            // Without a majority the node still answers, and the operator needs this access most.
            session.admin_cluster()?.certificates().await.map_err(|_| error)?;
            session.note(text!("install-access-for-a-month"));
        }
        Err(error) => return Err(Failure::CaError { why: error_chain(&error) }),
    }
    sync_context_with_members(&session.global).await;
    session.note(text!("install-access-named", name = access.name));
    Ok(())
}

fn context_from_flags(args: AddArgs, global: &GlobalOptions) -> Result<Context> {
    let missing = |missing| Failure::NoContext { missing };
    // Paths in the contexts file are relative to that file, but command-line paths are relative to the working directory.
    let absolute = |path: PathBuf| std::path::absolute(&path).unwrap_or(path);
    if global.endpoint.is_empty() {
        return Err(missing("--endpoint"));
    }
    Ok(Context {
        cluster: global.cluster.clone().ok_or(missing("--cluster"))?,
        label: args.label,
        endpoints: global.endpoint.clone(),
        admin_endpoints: global.admin_endpoint.clone(),
        ca: absolute(global.ca.clone().ok_or(missing("--ca"))?),
        cert: absolute(global.cert.clone().ok_or(missing("--cert"))?),
        key: absolute(global.key.clone().ok_or(missing("--key"))?),
        admin_cert: args.admin_cert.map(absolute),
        admin_key: args.admin_key.map(absolute),
        ..Context::default()
    })
}

fn to_json(name: &str, context: &Context) -> Object {
    object! {
        name: &str = name,
        cluster: &str = &context.cluster,
        label: &str = &context.label,
        endpoints: &[String] = &context.endpoints,
        admin_endpoints: &[String] = &context.admin_endpoints,
        ca: &Path = &context.ca,
        cert: &Path = &context.cert,
        key: &Path = &context.key,
        admin_cert: Option<&Path> = context.admin_cert.as_deref(),
        admin_key: Option<&Path> = context.admin_key.as_deref(),
    }
}

fn list_view(contexts: &ContextsFile) -> Report {
    let current = |name: &String| contexts.current.as_ref() == Some(name);
    let all = Vec::from_iter(&contexts.contexts);
    let table = Table::of(&all)
        .left(Phrase("context"), |(name, _)| if current(name) { format!("● {name}") } else { format!("  {name}") })
        .left(Phrase("label"), |(_, context)| &context.label)
        .left(Phrase("cluster"), |(_, context)| &context.cluster)
        .left(Phrase("endpoints"), |(_, context)| context.endpoints.join(", "))
        .wide(Phrase("admin-endpoints"), |(_, context)| context.admin_endpoints.join(", "));
    let head = object! { current: Option<String> = contexts.current.clone() };
    Report::many("context_list", "contexts", all.iter().map(|(name, context)| to_json(name, context)), table)
        .with_head(head)
}

fn context_view(lang: Lang, name: &str, context: &Context) -> Report {
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("context"), name.into()),
        (Phrase("label"), context.label.as_str().into()),
        (Phrase("cluster"), context.cluster.as_str().into()),
        (Phrase("endpoints"), context.endpoints.join(", ").into()),
        (Phrase("admin-endpoints"), context.admin_endpoints.join(", ").into()),
        (Phrase("roots"), context.ca.display().to_string().into()),
        (Phrase("certificate"), context.cert.display().to_string().into()),
        (Phrase("key"), context.key.display().to_string().into()),
    ];
    if let (Some(cert), Some(key)) = (&context.admin_cert, &context.admin_key) {
        fields.push((Phrase("admin-certificate"), cert.display().to_string().into()));
        fields.push((Phrase("admin-key"), key.display().to_string().into()));
    }
    Report::one("context", "context", to_json(name, context), Table::from_fields(lang, fields))
}
