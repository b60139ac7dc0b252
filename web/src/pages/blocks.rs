//! Blocking time of a professional or a room, and giving it back.

use super::directory::Directory;
use super::{agenda, booking};
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "block.html")]
struct Form<'a> {
    visit: &'a Visit,
    fields: &'a Fields,
    directory: Directory,
    block: Option<v1::Block>,
}

pub(super) async fn form(mut visit: Visit) -> Answer {
    visit.call.fields.suggest_new_id()?;
    let (directory, block) = (Directory::of(&visit).await?, existing(&visit).await?);
    visit.page("Agenda", &Form { visit: &visit, fields: &visit.call.fields, directory, block })
}

pub(super) async fn save(visit: Visit) -> Answer {
    match visit.change(write(&visit)).await {
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &Visit) -> Result<String, Problem> {
    let (fields, day) = (&visit.call.fields, visit.call.fields.parsed("dia")?);
    let block = match existing(visit).await? {
        Some(block) => block,
        None => v1::Block {
            id: fields.id("novo")?,
            resource: Directory::of(visit).await?.find(&fields.id("de")?).map(|entry| entry.resource.clone()),
            start_ms: visit.zone.typed(fields, "dia", "hora")?,
            end_ms: visit.zone.typed(fields, if fields.has("ultimo") { "ultimo" } else { "dia" }, "fim")?,
            reason: fields.get("motivo").into(),
        },
    };
    let by = if block.resource.as_ref().is_some_and(|resource| resource.kind() == v1::ResourceKind::Room) {
        "&por=sala"
    } else {
        ""
    };
    match visit
        .cluster
        .block_time(v1::BlockTimeRequest { header: None, block: Some(block), remove: fields.has("id") })
        .await
    {
        Ok(_) => Ok(format!("/agenda?dia={day}{by}")),
        Err(error) => Err(booking::explain(visit, error, day).await),
    }
}

async fn existing(visit: &Visit) -> Result<Option<v1::Block>, Problem> {
    let fields = &visit.call.fields;
    if !fields.has("id") {
        return Ok(None);
    }
    let (id, blocks) = (fields.id("id")?, agenda::open(visit, fields.parsed("dia")?, 1).await?.blocks);
    blocks.into_iter().find(|block| block.id == id).map(Some).ok_or_else(Problem::not_found)
}
