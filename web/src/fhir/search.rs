//! Searches, `$everything` and `_history`: one page of a node's selection as a Bundle.

use super::directory;
use super::issue::FhirError;
use super::metadata::{ResourceFamily, ResourceType};
use super::program::{CallingProgram, StoredObject};
use super::query::SearchQuery;
use super::reply::{FhirReply, bundle_entry};
use super::search_page::SearchPage;
use plantao_client::Id;
use plantao_fhir::readable::gap_sentences;
use plantao_messages::Lang;
use plantao_net::id::LabelKind;
use plantao_net::time::{format_rfc3339, parse_rfc3339};
use plantao_proto::public::v1;
use plantao_proto::public::v1::AppointmentState;
use plantao_proto::public::v1::select_request::Selection;
use plantao_text::code;
use serde_json::json;

/// Clients take an empty page for the end of the results, so the web app skips up to this many empty pages.
const EMPTY_PAGES_MAX: usize = 100;

pub(super) async fn search_resource_type(
    program: &CallingProgram,
    kind: ResourceType,
    query: &SearchQuery,
) -> Result<FhirReply, FhirError> {
    let sort = kind.search_parameters().contains(&"patient").then_some("_sort");
    query.check_allowed_or_paging_params(&Vec::from_iter(kind.search_parameters().into_iter().chain(sort)))?;
    let page = match kind.family {
        ResourceFamily::Directory(label) => directory::search_directory(program, kind.name, label, query).await?,
        _ if query.get("_id").is_some() => search_by_id(program, kind.name, query).await?,
        ResourceFamily::Patient => {
            fetch_search_page(program, Selection::Patients(query.patient_selection()?), query).await?
        }
        ResourceFamily::Appointment => fetch_search_page(program, booking_selection(program, query)?, query).await?,
        _ => fetch_search_page(program, chart_selection(program, kind.name, query)?, query).await?,
    };
    page.searchset(program, kind.name, query)
}

pub(super) async fn patient_everything(
    program: &CallingProgram,
    patient: Id,
    query: &SearchQuery,
) -> Result<FhirReply, FhirError> {
    query.check_allowed_or_paging_params(&[])?;
    let chart = Selection::Chart(v1::ChartSelection { patient_id: patient.to_wire(), ..Default::default() });
    fetch_search_page(program, chart, query).await?.searchset(program, &format!("Patient/{patient}/$everything"), query)
}

pub(super) async fn search_history(program: &CallingProgram, query: &SearchQuery) -> Result<FhirReply, FhirError> {
    query.check_allowed_or_paging_params(&["_since"])?;
    let since_ms = query.get("_since").map(|since| parse_rfc3339(&since.replace(' ', "+"))).transpose();
    let since_ms = since_ms
        .map_err(|_| FhirError::new(400, "_since is no instant", "give meta.lastUpdated of your last Bundle"))?;
    let page = fetch_search_page(program, Selection::Changes(v1::ChangeSelection { since_ms }), query).await?;
    let entries = page.resources.iter().map(|(path, resource)| {
        let (method, status) = if resource.is_empty() { ("DELETE", "204") } else { ("PUT", "200") };
        let address = format!("{}/{path}", program.base);
        let request = json!({ "method": method, "url": path });
        bundle_entry(&json!({ "fullUrl": address, "request": request, "response": { "status": status } }), resource)
    });
    page.bundle("history", &format!("{}/_history", program.base), query, &Vec::from_iter(entries))
}

fn booking_selection(program: &CallingProgram, query: &SearchQuery) -> Result<Selection, FhirError> {
    let state = |token: &v1::SearchToken| match token.value.as_str() {
        "booked" => Ok(AppointmentState::Booked.into()),
        "arrived" => Ok(AppointmentState::Arrived.into()),
        "fulfilled" => Ok(AppointmentState::Closed.into()),
        "cancelled" => Ok(AppointmentState::Cancelled.into()),
        "noshow" => Ok(AppointmentState::NoShow.into()),
        _ => Err(FhirError::new(
            400,
            "no booking has this status",
            "use booked, arrived, fulfilled, cancelled or noshow",
        )),
    };
    let mut selection = v1::BookingSelection {
        patient_id: query.id("patient", "Patient", None)?,
        practitioner_id: query.id("practitioner", "Practitioner", Some(LabelKind::Practitioner))?,
        room_id: query.id("location", "Location", Some(LabelKind::Room))?,
        start: query.time_range("date", &program.search_zone())?,
        states: query.tokens("status").iter().map(state).collect::<Result<_, _>>()?,
        unit_id: query.id("location.organization", "Organization", Some(LabelKind::Unit))?,
        identifiers: query.tokens("identifier"),
        newest_first: query.is_newest_first()?,
        start_by_unit: Vec::new(),
    };
    let unit = Some(selection.unit_id.clone()).filter(|id| !id.is_empty()).or(program.unit());
    let units = program.context.zones.iter().map(|zone| &zone.unit_id);
    for id in units.filter(|id| unit.as_ref().is_none_or(|only| only == *id)) {
        let range = query.time_range("date", &program.zone(id))?;
        selection.start_by_unit.extend(range.is_some().then(|| v1::UnitTimeRange { unit_id: id.clone(), range }));
    }
    let widen = |one: v1::TimeRange, other: v1::TimeRange| v1::TimeRange {
        from_ms: one.from_ms.min(other.from_ms),
        to_ms: one.to_ms.max(other.to_ms),
    };
    selection.start = selection.start_by_unit.iter().filter_map(|unit| unit.range).reduce(widen).or(selection.start);
    if [&selection.patient_id, &selection.practitioner_id, &selection.room_id].iter().all(|id| id.is_empty())
        && selection.identifiers.is_empty()
        && selection.start_by_unit.is_empty()
    {
        let fix = "add date, identifier, patient, practitioner or location, and choose a unit from /Organization";
        return Err(FhirError::new(400, "this search names no agenda", fix));
    }
    Ok(Selection::Bookings(selection))
}

fn chart_selection(program: &CallingProgram, kind: &str, query: &SearchQuery) -> Result<Selection, FhirError> {
    let patient_id = query.patient()?;
    let identifiers = query.tokens("identifier");
    if patient_id.is_empty() && (kind != "DocumentReference" || identifiers.is_empty()) {
        return Err(FhirError::new(400, "this search names no chart", "add patient=ID"));
    }
    Ok(Selection::Chart(v1::ChartSelection {
        patient_id,
        identifiers,
        statuses: query.tokens("status"),
        clinical_statuses: query.tokens("clinical-status"),
        newest_first: query.is_newest_first()?,
        r#type: kind.to_owned(),
        date: query.time_range("date", &program.search_zone())?,
        codes: query.tokens("code"),
        categories: query.tokens("category"),
    }))
}

async fn search_by_id(program: &CallingProgram, kind: &str, query: &SearchQuery) -> Result<SearchPage, FhirError> {
    query.check_allowed_or_paging_params(&["_id"])?;
    let one = Selection::One(v1::OneSelection { r#type: kind.to_owned(), id: query.id("_id", kind, None)? });
    let mut objects = program
        .select_first_page(one)
        .await
        .or_else(|issue| if issue.status == 404 { Ok(Vec::new()) } else { Err(issue) })?;
    objects.retain(|one| one.content.is_some());
    let total = Some(u32::from(!objects.is_empty()));
    objects.truncate(query.page()?.size as usize);
    Ok(SearchPage { total, resources: render_resources(program, objects), ..SearchPage::default() })
}

async fn fetch_search_page(
    program: &CallingProgram,
    selection: Selection,
    query: &SearchQuery,
) -> Result<SearchPage, FhirError> {
    let v1::Page { size, token } = query.page()?;
    let ask = |token| {
        let page = Some(v1::Page { size, token });
        program.client.select(v1::SelectRequest { selection: Some(selection.clone()), page, only_count: size == 0 })
    };
    let mut page = ask(token).await?;
    // Use the first page's time. With a later time, a client would miss changes made behind the cursor meanwhile.
    let time = format_rfc3339(page.time_ms);
    for _ in 0..EMPTY_PAGES_MAX {
        if page.objects.is_empty() && page.incomplete_patient_ids.is_empty() && !page.next_page_token.is_empty() {
            page = ask(page.next_page_token).await?;
        }
    }
    if page.recovered_since {
        let what = "the cluster was restored after _since, so some changes may have been undone";
        return Err(FhirError::new(410, what, "copy the clinic again, and compare it with your copy")
            .with_code(code::INVALID_VALUE));
    }
    if size == 0 && page.total.is_none() {
        return Err(FhirError::new(
            400,
            "this search has too many candidates to count",
            "narrow it, or count its pages",
        ));
    }
    let mut warnings = gap_sentences(Lang::En, &page.gaps, &|ms| format_rfc3339(ms).unwrap_or_default());
    let other_forms = "The chart has more records of this kind in free text. \
        Search without code, category and status, and also search DocumentReference.";
    warnings.extend(page.has_other_forms.then(|| other_forms.to_owned()));
    let incomplete = page.incomplete_patient_ids.iter().filter_map(|id| Id::from_wire(id).ok());
    warnings.extend(
        incomplete
            .map(|id| format!("Your copy of the chart of Patient/{id} may be incomplete. Its $everything says why.")),
    );
    Ok(SearchPage {
        resources: render_resources(program, page.objects),
        next: page.next_page_token,
        // Stock clients drop the warning, and would take a total of 0 for "no allergy".
        total: page.total.filter(|_| warnings.is_empty()),
        time,
        warnings,
    })
}

fn render_resources(program: &CallingProgram, objects: Vec<v1::Selected>) -> Vec<(String, String)> {
    let resource = |v1::Selected { r#type: kind, id, changed_ms, content }| {
        let id = Id::from_wire(&id).ok()?;
        let resource = content
            .map(|content| FhirReply::stored(program, &kind, id, &StoredObject { content, changed_ms }).resource);
        Some((format!("{kind}/{id}"), resource.unwrap_or_default()))
    };
    objects.into_iter().filter_map(resource).collect()
}
