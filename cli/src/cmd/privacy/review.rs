//! `plantao privacy review`: the quarterly review of all people and programs that have access.

use super::actors;
use super::view::{Change, SignedFiles};
use crate::cluster::ClusterCalls;
use crate::cmd::archive::view::Reader;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::input;
use crate::options::Write;
use crate::output::json::list_head;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use crate::when::rfc3339_if_set;
use clap::{Args, Subcommand};
use plantao_proto::public::v1::{
    AccessReview, GetAccessReviewRequest, GetAccessReviewResponse, SignAccessReviewRequest,
};
use plantao_text::Word;
use plantao_text::desk as say;
use serde_json::{Value, json};
use std::path::PathBuf;

/// The table names the reviews of one year. JSON has all that the node sends.
const REVIEWS_SHOWN: usize = 4;

/// Without a command, it shows a review.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(super) struct ReviewArgs {
    #[command(subcommand)]
    command: Option<ReviewCommand>,
    /// The number of a signed review (default: today's access)
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    number: Option<u32>,
    /// Write the report, its signature and the cluster's public key into this directory
    #[arg(long, value_name = "DIR", requires = "number")]
    out: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum ReviewCommand {
    /// Sign a record of everybody who has access now
    Sign(SignArgs),
}

/// What the signer adds.
#[derive(Debug, Args)]
struct SignArgs {
    /// What was checked and changed; - reads the standard input
    #[arg(long, value_name = "TEXT")]
    remarks: Option<String>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    write: Write,
}

pub(super) async fn run(args: ReviewArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, number) = (session.decided_cluster()?, args.number.unwrap_or_default());
    if let Some(ReviewCommand::Sign(args)) = args.command {
        return sign(args, &cluster.fresh(), session).await;
    }
    let review = read(number, &cluster).await?;
    let files = SignedFiles::write(args.out.as_deref(), &format!("access-review-{number}"), review.report.as_ref())?;
    session.list(&report(&Reader::of(session), &review, &files))
}

async fn read(number: u32, cluster: &ClusterCalls) -> Result<GetAccessReviewResponse, Failure> {
    Ok(cluster.client().get_access_review(GetAccessReviewRequest { read: Some(cluster.read()), number }).await?)
}

async fn sign(args: SignArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let (remarks, lang) = (input::value(args.remarks.unwrap_or_default())?, session.out.lang);
    if !args.yes {
        // A person signs what they have just seen.
        let today = read(0, cluster).await?.actors;
        if session.may_ask() {
            session.out.line(actors::table(lang, &today).text(lang, session.out.style, false).trim_end());
        }
        let programs = today.iter().filter(|actor| actor.program).count();
        session.confirm_text(args.yes, &say::ask_sign(lang, today.len() - programs, programs))?;
    }
    let header = session.header(&args.write)?;
    let request = SignAccessReviewRequest { header: None, id: header.request_id.to_wire(), remarks };
    let written = cluster.sign_access_review(&header, request).await?;
    let change = Change { action: "review.sign", number: Some(written.version), changed: written.changed };
    session.list(&change.report(lang, vec![say::review_kept(lang, written.version)]))
}

fn value(review: &AccessReview) -> Value {
    json!({
        "number": review.number, "signed_at": rfc3339_if_set(review.signed_ms), "signed_by": review.signed_by,
        "remarks": review.remarks,
    })
}

pub(super) fn report(reader: &Reader<'_>, answer: &GetAccessReviewResponse, files: &SignedFiles) -> Report {
    let lang = reader.lang;
    let signed = |review: &AccessReview| {
        say::review_signed(lang, review.number, reader.zone.minute(review.signed_ms, lang), &review.signed_by)
    };
    let (title, footer): (_, Vec<_>) = match &answer.review {
        Some(review) => {
            let remarks =
                (!review.remarks.is_empty()).then(|| format!("{}: {}", lang.word(Word::Remarks), review.remarks));
            (signed(review), remarks.into_iter().chain(files.advice(lang)).collect())
        }
        None => {
            let earlier = answer.reviews.iter().take(REVIEWS_SHOWN).map(signed);
            (say::review_today(lang), earlier.chain([say::review_next(lang)]).collect())
        }
    };
    let footer = actors::limits(lang, answer.partial).chain(footer).collect();
    let mut head = list_head(answer.as_of.as_ref());
    head.insert("review".to_owned(), answer.review.as_ref().map(value).into());
    head.insert("reviews".to_owned(), answer.reviews.iter().map(value).collect());
    head.insert("partial".to_owned(), answer.partial.into());
    head.insert("files".to_owned(), files.value());
    Report {
        kind: "access_review",
        head,
        items: Items::Many("actors", answer.actors.iter().map(actors::value).collect()),
        table: Table { title: Some(title), footer, ..actors::table(lang, &answer.actors) },
    }
}
