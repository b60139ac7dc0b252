//! `plantao privacy review`: the quarterly review of all people and programs that have access.

use super::actors;
use super::view::{PrivacyWriteResult, SignedFiles};
use crate::exit::Exit;
use crate::failure::Result;
use crate::input;
use crate::output::{Formatter, Report};
use crate::session::Session;
use crate::session::calls::ClusterCalls;
use crate::session::options::WriteOptions;
use crate::time::rfc3339_if_set;
use clap::{Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{
    AccessReview, GetAccessReviewRequest, GetAccessReviewResponse, SignAccessReviewRequest,
};
use plantao_text::{Phrase, text};
use std::path::PathBuf;

/// The table names the reviews of one year. JSON has all that the node sends.
const REVIEWS_SHOWN: usize = 4;

/// Without a subcommand, the command shows an access review.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct ReviewArgs {
    #[command(subcommand)]
    command: Option<ReviewCommand>,
    #[arg(value_parser = clap::value_parser!(u32).range(1..), help = "help-privacy-review-number")]
    number: Option<u32>,
    #[arg(long, value_name = "DIR", requires = "number", help = "help-erasure-report-out")]
    out: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum ReviewCommand {
    #[command(about = "help-privacy-review-sign")]
    Sign(SignArgs),
}

#[derive(Debug, Args)]
struct SignArgs {
    #[arg(long, value_name = "TEXT", help = "help-privacy-review-sign-remarks")]
    remarks: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
    #[command(flatten)]
    write: WriteOptions,
}

pub(super) async fn run(args: ReviewArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    let number = args.number.unwrap_or_default();
    if let Some(ReviewCommand::Sign(args)) = args.command {
        return sign_access_review(args, &cluster.with_fresh_reads(), session).await;
    }
    let review = fetch_access_review(number, &cluster).await?;
    let files = SignedFiles::write(args.out.as_deref(), &format!("access-review-{number}"), review.report.as_ref())?;
    session.print_list(&review_report(&session.formatter(), &review, &files))
}

async fn fetch_access_review(number: u32, cluster: &ClusterCalls) -> Result<GetAccessReviewResponse> {
    Ok(cluster.client().get_access_review(GetAccessReviewRequest { read: cluster.read(), number }).await?)
}

async fn sign_access_review(args: SignArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let remarks = input::flag_or_stdin(args.remarks.unwrap_or_default())?;
    let lang = session.out.lang;
    if !args.yes {
        // Shows the current list first, so that a person signs what they have just seen.
        let today = fetch_access_review(0, cluster).await?.actors;
        if session.may_prompt() {
            let table = actors::actor_table(lang, &today);
            session.out.print_stderr(table.render_narrow(lang, session.out.style).trim_end());
        }
        let programs = today.iter().filter(|actor| actor.program).count();
        session.confirm(args.yes, &text!("privacy-ask-sign", people = today.len() - programs, programs))?;
    }
    let header = session.write_header(&args.write)?;
    let request = SignAccessReviewRequest { header: None, id: header.request_id.to_wire(), remarks };
    let written = cluster.sign_access_review(&header, request).await?;
    let change = PrivacyWriteResult { action: "review.sign", number: Some(written.version), changed: written.changed };
    change.print(session, [say!(lang, "privacy-review-kept", number = written.version)])
}

fn to_json(review: &AccessReview) -> Object {
    object! {
        number: u32 = review.number,
        signed_at: Option<String> = rfc3339_if_set(review.signed_ms),
        signed_by: &str = &review.signed_by,
        remarks: &str = &review.remarks,
    }
}

pub(super) fn review_report(reader: &Formatter<'_>, response: &GetAccessReviewResponse, files: &SignedFiles) -> Report {
    let lang = reader.lang;
    let signed = |review: &AccessReview| {
        let at = reader.zone.format_minute(review.signed_ms, lang);
        say!(lang, "privacy-review-signed", number = review.number, at, by = review.signed_by)
    };
    let (title, footer): (_, Vec<_>) = match &response.review {
        Some(review) => {
            let remarks = (!review.remarks.is_empty())
                .then(|| format!("{}: {}", lang.localize(Phrase("remarks")), review.remarks));
            (signed(review), remarks.into_iter().chain(files.verify_hint(lang)).collect())
        }
        None => {
            let earlier = response.reviews.iter().take(REVIEWS_SHOWN).map(signed);
            (say!(lang, "privacy-review-today"), earlier.chain([say!(lang, "privacy-review-next")]).collect())
        }
    };
    let footer = actors::omission_footnotes(lang, response.partial).chain(footer);
    let head = object! {
        review: Option<Object> = response.review.as_ref().map(to_json),
        reviews: Vec<Object> = response.reviews.iter().map(to_json).collect(),
        partial: bool = response.partial,
        files: Option<Object> = files.to_json(),
    };
    let table = actors::actor_table(lang, &response.actors).with_footer(footer).with_title(title);
    Report::many("access_review", "actors", response.actors.iter().map(actors::to_json), table)
        .with_head(head)
        .read_at(response.as_of.as_ref())
}
