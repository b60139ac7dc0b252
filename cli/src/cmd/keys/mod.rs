//! `plantao keys`: the rotation of the root key and the recovery key (docs/decisions/security.md).

mod paper;
mod rotate;
mod stick;
pub(crate) mod view;

use super::archive::view::Reader;
use super::protect;
use crate::cluster::ClusterCalls;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::Write;
use crate::output::Report;
use crate::session::Session;
use clap::Subcommand;
use paper::Units;
use plantao_client::Id;
use plantao_proto::public::v1::{CancelRotationRequest, Keys, Rotation, RotationStage};
use plantao_text::say;
use std::path::{Path, PathBuf};
use stick::Stick;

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
    CheckPaper {
        #[arg(long, value_name = "FILE", env = "PLANTAO_RECOVERY_FILE", help = "help-keys-check-paper-recovery-file")]
        recovery_file: Option<PathBuf>,
    },
}

pub(crate) async fn run(command: KeysCommand, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.operator_cluster()?;
    match command {
        KeysCommand::Rotate(args) => return Box::pin(rotate::run(&args, &cluster, session)).await,
        KeysCommand::Status => {}
        KeysCommand::Cancel { yes } => match keys(&cluster).await?.rotation.filter(is_before_switch) {
            Some(rotation) => {
                session
                    .confirm_text(yes, &say!(session.out.lang, "keys-ask-cancel", id = view::short_id(&rotation)))?;
                cancel(&rotation, &cluster, session).await?;
            }
            None => return Err(Failure::NoRotation),
        },
        KeysCommand::CheckPaper { recovery_file } => check_paper(recovery_file.as_deref(), &cluster, session).await?,
    }
    session.list(&status(&keys(&cluster).await?, None, &cluster, session).await?)
}

async fn status(
    keys: &Keys,
    stick: Option<&Stick>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<Report, Failure> {
    let computers = protect::in_use(cluster).await?.into_iter();
    let expired: Vec<String> = computers.filter(|one| one.account_expired).map(|one| one.name).collect();
    Ok(view::status(&Reader::of(session), keys, stick, &expired))
}

async fn check_paper(file: Option<&Path>, cluster: &ClusterCalls, session: &Session) -> Result<(), Failure> {
    let keys = keys(cluster).await?;
    session.advise(&say!(
        session.out.lang,
        "keys-paper-in-use",
        name = Reader::of(session).paper(keys.epoch, keys.paper_made_ms)
    ));
    Units::of(&keys, session).obtain(file, &say!(session.out.lang, "install-ask-paper"), None).await?;
    session.advise(&say!(session.out.lang, "keys-paper-fits"));
    Ok(())
}

/// Confirms a person with the recovery key.
pub(super) async fn vouch_for(
    person: Id,
    file: Option<&Path>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<(), Failure> {
    let mut units = Units::of(&keys(cluster).await?, session);
    units.vouched = Some(person);
    units.obtain(file, &say!(session.out.lang, "install-ask-paper"), None).await.map(drop)
}

async fn keys(cluster: &ClusterCalls) -> Result<Keys, Failure> {
    Ok(cluster.privacy().await?.keys.unwrap_or_default())
}

async fn cancel(rotation: &Rotation, cluster: &ClusterCalls, session: &Session) -> Result<(), Failure> {
    let request = CancelRotationRequest { header: None, rotation_id: rotation.id.clone() };
    cluster.cancel_rotation(&session.header(&Write::default())?, request).await.map(drop)
}

fn is_before_switch(rotation: &Rotation) -> bool {
    matches!(rotation.stage(), RotationStage::AwaitsPaper | RotationStage::AwaitsManager | RotationStage::Waiting)
}
