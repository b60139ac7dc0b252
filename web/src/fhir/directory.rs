//! Units, professionals and rooms. They are few, so the web app reads a whole list and filters it.

use super::issue::FhirError;
use super::program::CallingProgram;
use super::query::SearchQuery;
use super::reply::FhirReply;
use super::search_page::SearchPage;
use crate::common::fields::id_text;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::Id;
use plantao_client::services::LINEARIZABLE;
use plantao_net::id::LabelKind;
use plantao_net::normalize::fold_case_and_accents;
use plantao_net::time::ZONE_DEFAULT;
use plantao_proto::public::v1;
use serde_json::{Value, json};

const ZONE_URL: &str = "urn:plantao:time-zone";
const UNIT_URL: &str = "urn:plantao:unit";

struct DirectoryResource {
    id: Bytes,
    unit: Bytes,
    name: String,
    resource: String,
}

impl DirectoryResource {
    fn new(resource: Value, id: Bytes, unit: Bytes, name: &str, retired_ms: i64) -> Self {
        let resource = plantao_fhir::with_retirement(resource, Some(retired_ms).filter(|ms| *ms != 0)).to_string();
        Self { id, unit, name: fold_case_and_accents(name), resource }
    }
}

pub(super) async fn read_directory_entry(
    program: &CallingProgram,
    kind: LabelKind,
    id: Id,
) -> Result<FhirReply, FhirError> {
    let entry = list_directory(program, kind).await?.into_iter().find(|one| one.id == id.to_wire());
    entry.map(|one| FhirReply::from_json(one.resource)).ok_or_else(FhirError::not_found)
}

/// A program of one unit lists only that unit's entries. It can read others by id, as its bookings may name a guest professional.
pub(super) async fn search_directory(
    program: &CallingProgram,
    name: &str,
    kind: LabelKind,
    query: &SearchQuery,
) -> Result<SearchPage, FhirError> {
    let id = query.id("_id", name, Some(kind))?;
    let words = fold_case_and_accents(&query.text("name")?);
    let page = query.page()?;
    let mut entries = list_directory(program, kind).await?;
    entries.retain(|one| if id.is_empty() { program.unit().is_none_or(|own| own == one.unit) } else { one.id == id });
    entries.retain(|one| words.split_whitespace().all(|word| one.name.split(' ').any(|part| part.starts_with(word))));
    let total = u32::try_from(entries.len()).ok();
    entries.retain(|one| one.id > page.token);
    let has_more = entries.len() > page.size as usize;
    entries.truncate(page.size as usize);
    let next = entries.last().filter(|_| has_more).map(|last| last.id.clone()).unwrap_or_default();
    let resources = entries.into_iter().map(|one| (format!("{name}/{}", id_text(&one.id)), one.resource)).collect();
    Ok(SearchPage { resources, next, total, ..SearchPage::default() })
}

/// Returns all entries of this kind, in the order of their ids.
async fn list_directory(program: &CallingProgram, kind: LabelKind) -> Result<Vec<DirectoryResource>, FhirError> {
    let client = &program.client;
    let read = Some(LINEARIZABLE);
    let unit = |one: v1::Unit| {
        let resource = plantao_fhir::organization_resource(&id_text(&one.id), &one.name, &one.document);
        let zone = program.context.zones.iter().find(|zone| zone.unit_id == one.id);
        let resource =
            with_extension(resource, json!({ "url": ZONE_URL, "valueCode": zone.map_or(ZONE_DEFAULT, |it| &it.name) }));
        DirectoryResource::new(resource, one.id.clone(), one.id, &one.name, one.retired_ms)
    };
    let room = |one: v1::Room| {
        let resource =
            plantao_fhir::location_resource(&id_text(&one.id), &id_text(&one.unit_id), &one.name, &one.document);
        DirectoryResource::new(resource, one.id, one.unit_id, &one.name, one.retired_ms)
    };
    let practitioner = |one: v1::Practitioner| {
        let resource = plantao_fhir::practitioner_resource(&id_text(&one.id), &one.name, &one.document);
        let unit = json!({ "reference": format!("Organization/{}", id_text(&one.unit_id)) });
        let resource = with_extension(resource, json!({ "url": UNIT_URL, "valueReference": unit }));
        DirectoryResource::new(resource, one.id, one.unit_id, &one.name, one.retired_ms)
    };
    Ok(match kind {
        LabelKind::Unit => client.units(v1::ListUnitsRequest { read, page: None }).map_ok(unit).try_collect().await?,
        LabelKind::Room => {
            client.rooms(v1::ListRoomsRequest { read, ..Default::default() }).map_ok(room).try_collect().await?
        }
        _ => {
            let request = v1::ListPractitionersRequest { read, ..Default::default() };
            client.practitioners(request).map_ok(practitioner).try_collect().await?
        }
    })
}

fn with_extension(mut resource: Value, extension: Value) -> Value {
    let others = resource["extension"].as_array().into_iter().flatten().filter(|one| one["url"] != extension["url"]);
    resource["extension"] = others.chain([&extension]).cloned().collect();
    resource
}
