//! Commands that rename and retire units, professionals and rooms.

use crate::exit::Exit;
use crate::failure::Result;
use crate::session::calls::ClusterCalls;
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget, ids, leader_todo};
use clap::Args;
use plantao_client::Id;
use plantao_proto::public::v1::{self, EntryKind};
use plantao_text::text;

#[derive(Debug, Args)]
pub(crate) struct RenameArgs {
    #[arg(help = "help-directory-change-retire-label")]
    label: String,
    #[arg(long, help = "help-person-change-name")]
    name: String,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct RetireArgs {
    #[arg(help = "help-directory-change-retire-label")]
    label: String,
    #[arg(long, help = "help-directory-change-retire-undo")]
    undo: bool,
    #[command(flatten)]
    write: WriteOptions,
}

pub(super) async fn rename_entry(kind: EntryKind, args: RenameArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let id = find_entry_id(&cluster, kind, &args.label).await?;
    let header = session.write_header(&args.write)?;
    let request = v1::RenameEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), name: args.name };
    let action = match kind {
        EntryKind::Practitioner => "practitioner.rename",
        EntryKind::Room => "room.rename",
        EntryKind::Unit | EntryKind::Unspecified => "unit.rename",
    };
    let written = cluster.rename_entry(&header, request).await;
    session.print_write_outcome(WriteTarget { action, object: id }, &header, written)
}

pub(super) async fn retire_entry(kind: EntryKind, args: RetireArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let id = find_entry_id(&cluster, kind, &args.label).await?;
    let header = session.write_header(&args.write)?;
    let request = v1::RetireEntryRequest { header: None, kind: kind.into(), id: id.to_wire(), undo: args.undo };
    let action = match kind {
        EntryKind::Practitioner => "practitioner.retire",
        EntryKind::Room => "room.retire",
        EntryKind::Unit | EntryKind::Unspecified => "unit.retire",
    };
    let written = cluster.retire_entry(&header, request).await;
    let exit = session.print_write_outcome(WriteTarget { action, object: id }, &header, written)?;
    if kind == EntryKind::Unit && !args.undo && exit == Exit::Done {
        session.hint(text!("change-what-remains"));
        let items = leader_todo::fetch_leader_todo(session).await.into_iter().flat_map(|(_, list)| list.items);
        for item in items.filter(|item| item.id.starts_with("retired-")) {
            session.print_hint(&format!("▲ {} → {}", item.what, item.remedy));
        }
    }
    Ok(exit)
}

async fn find_entry_id(cluster: &ClusterCalls, kind: EntryKind, text: &str) -> Result<Id> {
    match kind {
        EntryKind::Practitioner => ids::resolve_practitioner(cluster, text).await,
        EntryKind::Room => ids::resolve_room(cluster, text).await,
        EntryKind::Unit | EntryKind::Unspecified => ids::resolve_unit(cluster, text).await,
    }
}
