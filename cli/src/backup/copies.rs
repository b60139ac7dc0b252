//! `plantao copies`: lists where the copies of an image, of a patient's images, of all images or of the records are, as their
//! holders report. `plantao compliance 321` verifies the copies.

use super::compliance::{answer_cell, answer_json_key, format_age, verdict_json_key, verdict_word};
use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::{Cell, Column, Report, Table};
use crate::session::{Session, ids};
use clap::{Args, ValueEnum};
use plantao_client::{Cluster, Error};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_net::id::{Id, LabelKind};
use plantao_proto::admin::v1::list_copies_request::Of;
use plantao_proto::admin::v1::{ListCopiesRequest, ListCopiesResponse, ObjectCopies, Verdict};
use plantao_text::Phrase;

/// The most objects that one command lists.
const OBJECTS_MAX: usize = 10_000;
const PAGE_ITEMS: u32 = 100;

#[derive(Debug, Args)]
#[group(id = "whose", required = true, multiple = false, args = ["patient", "image", "module"])]
pub(crate) struct CopiesArgs {
    #[arg(long, value_name = "PATIENT", help = "help-copies-patient")]
    patient: Option<String>,
    #[arg(long, value_name = "IMAGE", help = "help-copies-image")]
    image: Option<Id>,
    #[arg(long, value_enum, help = "help-copies-module")]
    module: Option<CopiedDataKind>,
}

/// The kind of data whose copies are listed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum CopiedDataKind {
    /// Images, one by one
    Images,
    /// Agenda, patients, records, consents and audit, which are replicated together
    State,
}

/// Resolves a patient's label. Only the public plane can do that, and only for a caller who may read patients. If the lookup
/// fails, the id is assumed to be the hash of the label.
async fn patient_id(text: &str, session: &Session) -> Result<Id> {
    let public = ids::parse_id(Phrase("patient"), LabelKind::Patient, text)?;
    if text.parse::<Id>().is_ok() {
        return Ok(public);
    }
    Ok(ids::resolve_patient_label(&session.cluster()?, text).await.unwrap_or(public))
}

pub(crate) async fn run(args: CopiesArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let of = match (&args.image, &args.patient, args.module) {
        (Some(image), ..) => Of::ImageId(image.to_wire()),
        (_, Some(patient), _) => Of::PatientId(patient_id(patient, session).await?.to_wire()),
        (.., Some(CopiedDataKind::State)) => Of::Kind("state".to_owned()),
        (.., Some(CopiedDataKind::Images) | None) => Of::Kind("images".to_owned()),
    };
    let mut response = ListCopiesResponse::default();
    loop {
        let page_token = std::mem::take(&mut response.next_page_token);
        let page =
            fetch_page(&cluster, ListCopiesRequest { of: Some(of.clone()), page_size: PAGE_ITEMS, page_token }).await?;
        response.applied_index = page.applied_index;
        response.objects.extend(page.objects);
        response.next_page_token = page.next_page_token;
        if response.next_page_token.is_empty() || response.objects.len() >= OBJECTS_MAX {
            break;
        }
    }
    let short = response.objects.iter().any(|object| object.verdict() == Verdict::DoesNotHold);
    session.print_list(&copies_report(&response, session.out.lang))?;
    Ok(if short { Exit::GoalNotMet } else { Exit::Done })
}

/// Returns the page of the first node that answers.
async fn fetch_page(cluster: &Cluster, request: ListCopiesRequest) -> Result<ListCopiesResponse> {
    let mut failure = Failure::Connect { why: String::new() };
    for node in cluster.admin_nodes() {
        match node.list_copies(request.clone()).await {
            Ok(page) => return Ok(page),
            Err(error @ Error::NotFound(_)) => return Err(Failure::NotFoundOnNode { why: error_chain(&error) }),
            Err(error) => failure = error.into(),
        }
    }
    Err(failure)
}

fn to_json(object: &ObjectCopies) -> Object {
    let copies = object.copies.iter().map(|copy| {
        object! {
            node_id: u64 = copy.node_id,
            name: &str = &copy.name,
            site: &str = &copy.site,
            country: &str = &copy.country,
            medium: &str = &copy.medium,
            off_site: bool = copy.off_site,
            answer: &str = answer_json_key(copy.answer()),
            chunks: u32 = copy.chunks,
            held: u32 = copy.held,
            check_age_ms_max: u64 = copy.check_age_ms,
        }
    });
    object! {
        kind: &str = &object.kind,
        id: String = ids::format_id(&object.id),
        bytes: u64 = object.bytes,
        copies: Vec<Object> = copies.collect(),
        three: u32 = object.three,
        two: u32 = object.two,
        one: u32 = object.one,
        errors: u32 = object.errors,
        verdict: &str = verdict_json_key(object.verdict()),
    }
}

fn copies_report(response: &ListCopiesResponse, lang: Lang) -> Report {
    let rows = response.objects.iter().flat_map(|object| {
        let (word, tone) = verdict_word(object.verdict());
        object.copies.iter().enumerate().map(move |(number, copy)| {
            // Only an object's first row shows its name.
            let first = |text: String| if number == 0 { text } else { String::new() };
            let name = if object.id.is_empty() { object.kind.clone() } else { ids::format_id(&object.id) };
            let held = if copy.chunks == 0 { String::new() } else { format!("{}/{}", copy.held, copy.chunks) };
            vec![
                first(name).into(),
                copy.name.as_str().into(),
                copy.site.as_str().into(),
                copy.country.as_str().into(),
                copy.medium.as_str().into(),
                Cell::yes_or_no(lang, copy.off_site),
                answer_cell(copy.answer(), lang),
                held.into(),
                format_age(copy.check_age_ms).into(),
                Cell { text: first(lang.localize(word).to_owned()), tone },
            ]
        })
    });
    let head = object! { applied_index: u64 = response.applied_index };
    let columns = vec![
        Column::left(Phrase("object")),
        Column::left(Phrase("node")),
        Column::left(Phrase("site")),
        Column::left(Phrase("country")).only_if_wide(),
        Column::left(Phrase("medium")),
        Column::left(Phrase("off-site")),
        Column::left(Phrase("state")),
        Column::number(Phrase("chunks")),
        Column::number(Phrase("checked")),
        Column::left(Phrase("three-two-one")),
    ];
    Report::many("copies", "objects", response.objects.iter().map(to_json), Table::new(columns, rows.collect()))
        .with_head(head)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed copies for golden files.
    use super::*;
    use crate::golden::id;
    use plantao_proto::admin::v1::{Copy, HolderAnswer};

    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let copy = |node_id, name: &str, medium: &str, held| Copy {
            node_id,
            name: name.into(),
            site: name.into(),
            country: "BR".into(),
            medium: medium.into(),
            off_site: node_id == 3,
            answer: HolderAnswer::Answered.into(),
            chunks: 4,
            held,
            check_age_ms: 7_200_000,
        };
        let image = |byte, held, verdict: Verdict| ObjectCopies {
            kind: "image".into(),
            id: id(byte),
            bytes: 4_000_000,
            copies: vec![copy(1, "centro", "ssd", 4), copy(2, "jardins", "ssd", 4), copy(3, "cofre", "hdd", held)],
            three: if held == 4 { 3 } else { 2 },
            two: if held == 4 { 2 } else { 1 },
            one: u32::from(held == 4),
            errors: u32::from(held < 4),
            verdict: verdict.into(),
        };
        let objects = vec![image(4, 4, Verdict::Holds), image(5, 3, Verdict::DoesNotHold)];
        copies_report(&ListCopiesResponse { applied_index: 918_204, objects, ..ListCopiesResponse::default() }, lang)
    }
}
