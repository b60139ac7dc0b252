//! `plantao keys`: the rotation of the root key and the recovery key (docs/decisions/security.md).

mod ca_drive;
mod recovery_key;
mod rotate;
pub(crate) mod view;

use crate::backup::computer;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::Report;
use crate::session::Session;
use crate::session::calls::ClusterCalls;
use ca_drive::CaDriveState;
use clap::Subcommand;
use plantao_client::Id;
use plantao_messages::say;
use plantao_proto::public::v1::{CancelRotationRequest, Keys, Rotation, RotationStage};
use plantao_text::text;
use recovery_key::UnitsWithRootKey;
use std::path::{Path, PathBuf};

/// The commands about keys.
#[derive(Debug, Subcommand)]
pub(crate) enum KeysCommand {
    #[command(about = "help-keys-rotate")]
    Rotate(rotate::RotateArgs),
    #[command(about = "help-keys-status")]
    Status,
    #[command(about = "help-keys-cancel")]
    Cancel {
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
    #[command(about = "help-keys-check-paper")]
    #[command(name = "check-paper")]
    CheckRecoveryKey {
        #[arg(long, value_name = "FILE", env = "PLANTAO_RECOVERY_FILE", help = "help-keys-check-paper-recovery-file")]
        recovery_file: Option<PathBuf>,
    },
}

pub(crate) async fn run(command: KeysCommand, session: &Session) -> Result<Exit> {
    let cluster = session.operator_cluster()?;
    match command {
        KeysCommand::Rotate(args) => return Box::pin(rotate::run(&args, &cluster, session)).await,
        KeysCommand::Status => {}
        KeysCommand::Cancel { yes } => {
            let rotation =
                fetch_keys(&cluster).await?.rotation.filter(is_before_key_switch).ok_or(Failure::NoRotation)?;
            session.confirm(yes, &text!("keys-ask-cancel", id = view::short_id(&rotation)))?;
            cancel_rotation(&rotation, &cluster, session).await?;
        }
        KeysCommand::CheckRecoveryKey { recovery_file } => {
            check_recovery_key(recovery_file.as_deref(), &cluster, session).await?
        }
    }
    session.print_list(&keys_status_report(&fetch_keys(&cluster).await?, None, &cluster, session).await?)
}

async fn keys_status_report(
    keys: &Keys,
    ca_drive: Option<&CaDriveState>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<Report> {
    let computers = computer::list_active_computers(cluster).await?.into_iter();
    let expired: Vec<String> = computers.filter(|one| one.account_expired).map(|one| one.name).collect();
    Ok(view::status_report(&session.formatter(), keys, ca_drive, &expired))
}

async fn check_recovery_key(file: Option<&Path>, cluster: &ClusterCalls, session: &Session) -> Result<()> {
    let keys = fetch_keys(cluster).await?;
    let name = session.formatter().recovery_key_name(keys.epoch, keys.paper_made_ms);
    session.hint(text!("keys-paper-in-use", name));
    let units = UnitsWithRootKey::new(&keys, session);
    units.read_checked_key(file, &say!(session.out.lang, "install-ask-paper"), None).await?;
    session.hint(text!("keys-paper-fits"));
    Ok(())
}

/// Confirms a person with the recovery key.
pub(crate) async fn confirm_person_with_recovery_key(
    person: Id,
    file: Option<&Path>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<()> {
    let mut units = UnitsWithRootKey::new(&fetch_keys(cluster).await?, session);
    units.person_to_confirm = Some(person);
    units.read_checked_key(file, &say!(session.out.lang, "install-ask-paper"), None).await.map(drop)
}

async fn fetch_keys(cluster: &ClusterCalls) -> Result<Keys> {
    Ok(cluster.privacy_state().await?.keys.unwrap_or_default())
}

async fn cancel_rotation(rotation: &Rotation, cluster: &ClusterCalls, session: &Session) -> Result<()> {
    let request = CancelRotationRequest { header: None, rotation_id: rotation.id.clone() };
    cluster.cancel_rotation(&session.new_write_header()?, request).await.map(drop)
}

pub(super) fn is_before_key_switch(rotation: &Rotation) -> bool {
    matches!(rotation.stage(), RotationStage::AwaitsPaper | RotationStage::AwaitsManager | RotationStage::Waiting)
}
