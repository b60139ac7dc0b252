//! `plantao agenda amend`: the service of a booking, and whether its patient has confirmed.

use super::parse_appointment_id;
use crate::exit::Exit;
use crate::failure::Result;
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget};
use clap::Args;
use plantao_proto::public::v1::AmendAppointmentRequest;
use plantao_proto::public::v1::amend_appointment_request::Amendment;

#[derive(Debug, Args)]
pub(crate) struct AmendArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[command(flatten)]
    detail: AmendmentArgs,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct AmendmentArgs {
    #[arg(long, value_name = "TEXT", help = "help-agenda-amend-detail-service")]
    service: Option<String>,
    #[arg(long, help = "help-agenda-amend-detail-confirmed")]
    confirmed: bool,
    #[arg(long, help = "help-agenda-amend-detail-unconfirmed")]
    unconfirmed: bool,
}

pub(super) async fn run(args: AmendArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let object = parse_appointment_id(&args.appointment)?;
    let header = session.write_header(&args.write)?;
    let amendment = match args.detail {
        AmendmentArgs { service: Some(service), .. } => Amendment::Service(service),
        AmendmentArgs { confirmed, unconfirmed, .. } => Amendment::Confirmed(confirmed && !unconfirmed),
    };
    let request = AmendAppointmentRequest {
        header: None,
        appointment_id: object.to_wire(),
        seen_version: args.seen_version,
        amendment: Some(amendment),
    };
    let written = cluster.amend_appointment(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "agenda.amend", object }, &header, written)
}
