//! `plantao privacy`: the data protection officer's commands, with one file for each subject. The node checks every permission.
//! The related commands `erasure` and `retention` have their modules here too.

pub(crate) mod actors;
mod alert;
mod copy;
mod due;
pub(crate) mod erasure;
mod incident;
mod inventory;
mod residency;
pub(crate) mod retention;
mod review;
#[cfg(test)]
pub(crate) mod samples;
mod settings;
mod statistics;
mod view;

use crate::exit::Exit;
use crate::failure::Result;
use crate::session::calls::ClusterCalls;
use crate::session::{Session, gaps};
use clap::{Args, Subcommand};
use futures_util::future::LocalBoxFuture;
use plantao_client::Error;
use plantao_proto::public::v1::{GetDeskRequest, GetDeskResponse};

/// Without a subcommand, `plantao privacy` lists the duties that are due.
#[derive(Debug, Args)]
pub(crate) struct PrivacyArgs {
    #[command(subcommand)]
    command: Option<PrivacyCommand>,
}

#[derive(Debug, Subcommand)]
enum PrivacyCommand {
    #[command(about = "help-privacy-due")]
    Due,
    #[command(about = "help-privacy-settings")]
    Settings(settings::SettingsArgs),
    #[command(subcommand, about = "help-privacy-copy")]
    Copy(copy::CopyCommand),
    #[command(subcommand, about = "help-privacy-alert")]
    Alert(alert::AlertCommand),
    #[command(subcommand, about = "help-privacy-incident")]
    Incident(incident::IncidentCommand),
    #[command(about = "help-privacy-inventory")]
    Inventory(inventory::InventoryArgs),
    #[command(about = "help-privacy-residency")]
    Residency(residency::ResidencyArgs),
    #[command(about = "help-privacy-statistics")]
    Statistics(statistics::StatisticsArgs),
    #[command(about = "help-privacy-review")]
    Review(review::ReviewArgs),
}

pub(crate) async fn run(args: PrivacyArgs, session: &Session) -> Result<Exit> {
    let running: LocalBoxFuture<'_, _> = match args.command.unwrap_or(PrivacyCommand::Due) {
        PrivacyCommand::Due => Box::pin(due::run(session)),
        PrivacyCommand::Settings(args) => Box::pin(settings::run(args, session)),
        PrivacyCommand::Copy(command) => Box::pin(copy::run(command, session)),
        PrivacyCommand::Alert(command) => Box::pin(alert::run(command, session)),
        PrivacyCommand::Incident(command) => Box::pin(incident::run(command, session)),
        PrivacyCommand::Inventory(args) => Box::pin(inventory::run(args, session)),
        PrivacyCommand::Residency(args) => Box::pin(residency::run(args, session)),
        PrivacyCommand::Statistics(args) => Box::pin(statistics::run(args, session)),
        PrivacyCommand::Review(args) => Box::pin(review::run(args, session)),
    };
    let exit = running.await?;
    gaps::warn_of_data_gaps(session, &gaps::fetch_data_gaps(session).await);
    Ok(exit)
}

async fn fetch_duties(cluster: &ClusterCalls) -> Result<GetDeskResponse, Error> {
    cluster.client().get_desk(GetDeskRequest { read: cluster.read() }).await
}
