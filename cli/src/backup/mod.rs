//! `plantao backup`: what each node has archived, and copies of it on disks and in buckets.
//! The related commands `computer`, `drill`, `compliance` and `copies` have their modules here too.

mod auto;
pub(crate) mod compliance;
pub(crate) mod computer;
pub(crate) mod copies;
pub(crate) mod drill;
mod identity;
mod job;
mod mount;
mod naming;
mod outboxes;
mod progress;
pub(crate) mod prune;
mod record;
pub(crate) mod restore_images;
mod source_nodes;
mod target;
mod timelines;
pub(crate) mod unplugged_disks;
mod verify;
pub(crate) mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::{Session, ids};
use clap::{Args, Subcommand};
use futures_util::future::join_all;
use plantao_client::AdminNode;
use plantao_net::archive::{ArchiveCopy, ArchiveLocation, RecheckDepth};
use plantao_proto::admin::v1::{self, GetArchiveRequest, GetArchiveResponse};
use plantao_text::Phrase;

/// The commands about the nodes' archives and their backup copies.
#[derive(Debug, Subcommand)]
pub(crate) enum BackupCommand {
    #[command(about = "help-archive-status")]
    Status,
    #[command(about = "help-archive-attach")]
    Attach(job::BackUpArgs),
    #[command(about = "help-archive-auto")]
    Auto(auto::AutoBackupArgs),
    #[command(about = "help-archive-detach")]
    Detach(LocationArgs),
    #[command(about = "help-archive-verify")]
    Verify(verify::VerifyArgs),
    #[command(about = "help-archive-restore-images")]
    RestoreImages(restore_images::RestoreImagesArgs),
    #[command(about = "help-archive-prune")]
    Prune(prune::PruneArgs),
    #[command(about = "help-archive-forget")]
    Forget {
        #[arg(help = "help-archive-forget-id")]
        id: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct LocationArgs {
    #[arg(value_name = "DIR", help = "help-archive-place")]
    place: String,
}

pub(crate) async fn run(command: BackupCommand, session: &Session) -> Result<Exit> {
    match command {
        BackupCommand::Status => {
            let archives = NodeArchives::fetch(session).await?;
            let nodes: Vec<_> = archives.nodes.iter().map(|(_, archive)| archive).collect();
            session.print_list(&session.formatter().status_report(&nodes, &archives.silent_addresses))
        }
        BackupCommand::Attach(args) => Box::pin(job::run(args, session)).await,
        BackupCommand::Auto(args) => Box::pin(auto::run(args, session)).await,
        BackupCommand::Detach(args) => {
            let place = ArchiveLocation::open(&args.place)?;
            // Each file was synced when it was written, so only a run that still writes keeps the disk in use.
            let _unused = ArchiveCopy::open(place.clone(), RecheckDepth::Names).await?;
            verify::check_before_unplugging(&place, session).await
        }
        BackupCommand::Verify(args) => verify::run(args, session).await,
        BackupCommand::RestoreImages(args) => Box::pin(restore_images::run(args, session)).await,
        BackupCommand::Prune(args) => prune::run(args, session).await,
        BackupCommand::Forget { id } => forget_copy(id, session).await,
    }
}

/// Whether a copy at this location would be on this computer's own disk.
pub(crate) fn is_plain_folder(place: &str) -> bool {
    target::unrecorded_copy_at(place).kind() == v1::CopyKind::Folder
}

/// The archive state that each node reported.
pub(crate) struct NodeArchives {
    /// Never empty; in the order of the context.
    pub(crate) nodes: Vec<(AdminNode, GetArchiveResponse)>,
    /// Addresses that gave no answer.
    silent_addresses: Vec<String>,
}

impl NodeArchives {
    /// Asks all nodes concurrently.
    pub(crate) async fn fetch(session: &Session) -> Result<Self> {
        let nodes = session.admin_cluster()?.admin_nodes().to_vec();
        let answers = join_all(nodes.iter().map(|node| node.get_archive(GetArchiveRequest {}))).await;
        let mut archives = Self { nodes: Vec::new(), silent_addresses: Vec::new() };
        let mut first_error = None;
        for (node, answer) in nodes.into_iter().zip(answers) {
            match answer {
                Ok(mut archive) => {
                    archive.copies.iter_mut().for_each(record::infer_copy_kind);
                    archives.nodes.push((node, archive));
                }
                Err(error) => {
                    archives.silent_addresses.push(node.address().to_owned());
                    first_error.get_or_insert(error);
                }
            }
        }
        if archives.nodes.is_empty() { Err(first_error.map_or(Failure::NoLeader, Failure::from)) } else { Ok(archives) }
    }

    /// Returns the response with the newest list of copies.
    pub(crate) fn newest_response(&self) -> &GetArchiveResponse {
        let answers = self.nodes.iter().map(|(_, archive)| archive);
        answers.max_by_key(|one| one.applied_index).expect("`ask` fails without an answer")
    }

    /// Keeps only the node with this name or number, if `wanted` is given.
    pub(crate) fn retain_node(mut self, wanted: Option<&str>) -> Result<Self> {
        let Some(wanted) = wanted else { return Ok(self) };
        self.nodes.retain(|(_, one)| one.node_name == wanted || one.node_id.to_string() == wanted);
        if self.nodes.is_empty() && !self.silent_addresses.is_empty() {
            Err(Failure::Connect { why: self.silent_addresses.join(", ") })
        } else if self.nodes.is_empty() {
            Err(Failure::NotFound { what: Phrase("node"), text: wanted.to_owned() })
        } else {
            Ok(self)
        }
    }

    /// Returns the node with the highest applied index, and prefers nodes that have the root key.
    pub(crate) fn most_up_to_date_unit(mut self) -> (AdminNode, GetArchiveResponse) {
        self.nodes.sort_by_key(|(_, one)| std::cmp::Reverse((one.unsealed, one.applied_index)));
        self.nodes.swap_remove(0)
    }
}

async fn forget_copy(text: String, session: &Session) -> Result<Exit> {
    let (node, archive) = NodeArchives::fetch(session).await?.most_up_to_date_unit();
    let digits = text.replace('-', "").to_lowercase();
    let is_match = |copy: &&v1::ArchiveCopy| {
        ids::hex(&copy.id).starts_with(&digits) || copy.name.to_lowercase() == text.to_lowercase()
    };
    let matches: Vec<_> = archive.copies.iter().filter(|copy| !digits.is_empty() && is_match(copy)).collect();
    let copy = match matches[..] {
        [copy] => copy,
        [] => return Err(Failure::NotFound { what: Phrase("id"), text }),
        _ => {
            let matches = matches.iter().map(|copy| ids::hex(&copy.id)).collect();
            return Err(Failure::AmbiguousId { what: Phrase("id"), text, matches });
        }
    };
    let only_id = v1::ArchiveCopy { id: copy.id.clone(), ..v1::ArchiveCopy::default() };
    let request = v1::NoteCopyRequest { copy: Some(only_id), forget: true };
    node.note_copy(request).await.map_err(Failure::from_admin_error)?;
    target::RememberedDisks::load(session).forget_matching(|disk| disk.id == copy.id);
    session.print_list(&session.formatter().forget_report(copy))
}
