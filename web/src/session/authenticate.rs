//! Turns a browser's request into the request of a signed-in person: checks the session, and chooses the unit.

use crate::App;
use crate::cluster::service_state::ServiceState;
use crate::common::fields::FormFields;
use crate::common::problem::Problem;
use crate::common::time::Zone;
use crate::server::cookies::Cookie;
use crate::server::middleware::REDIRECT_AS_HEADER;
use crate::session::browser_request::BrowserRequest;
use crate::session::menu::{blocked_bookings, copy_tasks, handover_tasks, import_tasks, privacy_tasks};
use crate::session::staff_request::{RELOAD_FIELD, StaffRequest, works_in_a_unit};
use axum::extract::{FromRequest, Request};
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};
use form_urlencoded::byte_serialize;
use plantao_client::Error;
use plantao_client::services::ActingPerson;
use plantao_proto::public::v1::SessionUnit;
use plantao_text::code;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// `live.js` sets this header on background refreshes, which must not keep a session unlocked.
const BACKGROUND_HEADER: &str = "plantao-background";

impl FromRequest<Arc<App>> for StaffRequest {
    type Rejection = Response;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Response> {
        let http = BrowserRequest::from_request(request, app).await.map_err(IntoResponse::into_response)?;
        let may_follow_save = may_follow_save(&http.head, &http.fields);
        if http.cluster_view.service_state == ServiceState::Down {
            return Err(Redirect::to(if may_follow_save { "/?conferir=1" } else { "/" }).into_response());
        }
        // A POST is not redirected, so that the form comes back with the person's input.
        let opens_other_page = http.head.method.is_safe() && http.head.uri.path() != "/agenda";
        if opens_other_page && http.cluster_view.is_provisional_deadline_past() {
            return Err(Redirect::to("/agenda").into_response());
        }
        // Only the agenda reopens after the sign-in, because the next person must not land in the previous person's chart.
        let agenda = http.head.uri.path_and_query().filter(|url| url.path() == "/agenda");
        let return_url: String = byte_serialize(agenda.map_or("", |url| url.as_str()).as_bytes()).collect();
        let explain = |error: Error| if may_follow_save { Problem::maybe_saved() } else { Problem::from(error) };
        let req = Self::authenticate(http).await.map_err(|error| explain(error).into_response())?;
        req.ok_or_else(|| Redirect::to(&format!("/entrar?volta={return_url}")).into_response())
    }
}

impl StaffRequest {
    /// Returns `None` unless the browser has an unlocked session that the node accepts.
    pub(crate) async fn authenticate(http: BrowserRequest) -> Result<Option<Self>, Error> {
        let Some(unlocked) = http.app.unlocked_sessions.get(http.cookie(Cookie::Ticket)) else { return Ok(None) };
        let session = match http.fetch_session(&unlocked.token).await {
            Err(error) if error.code() == Some(code::NO_SESSION) => return Ok(None),
            session => session?,
        };
        if !session.has_second_factor && http.is_outside() {
            return Ok(None);
        }
        let person = session.person.unwrap_or_default();
        let mut units = session.units;
        units.sort_by_cached_key(|unit| (unit.retired_ms != 0, unit.name.clone()));
        let unit = choose_unit(&http, &units, &unlocked.unit);
        if !http.head.headers.contains_key(BACKGROUND_HEADER) && !http.fields.has(RELOAD_FIELD) {
            http.app.unlocked_sessions.touch(http.cookie(Cookie::Ticket), &unit.slug);
        }
        let acting_unit = if works_in_a_unit(&person) { &unit.slug } else { "" };
        let acting = ActingPerson::Session { token: &unlocked.token, unit: acting_unit };
        let client = http.cluster_view.client().acting_for(&acting)?;
        let mut req = Self {
            zone: Zone::from_name(&unit.time_zone),
            http,
            person,
            units,
            unit,
            client,
            clinic_name: session.clinic_name,
            draft_key: data_encoding::HEXLOWER.encode(&session.draft_key),
            privacy_tasks: 0,
            handover_tasks: 0,
            import_tasks: 0,
            copy_tasks: None,
            agenda_gaps: Vec::new(),
            agenda_days: None,
            blocked_bookings: 0,
            token: unlocked.token,
            wrote_provisionally: AtomicBool::new(false),
        };
        (req.privacy_tasks, req.handover_tasks, req.import_tasks, req.copy_tasks, req.blocked_bookings) = tokio::join!(
            privacy_tasks::count_privacy_tasks(&req),
            handover_tasks::count_awaiting_handovers(&req),
            import_tasks::count_held_records(&req),
            copy_tasks::count_awaiting_export(&req),
            blocked_bookings::count_blocked_bookings(&req)
        );
        Ok(Some(req))
    }
}

/// Whether the person is waiting to learn the outcome of a form. The page that confirms a save is a request of its own, and the
/// service worker may send a form again that has been saved. A script that sends a form reports the outcome itself.
fn may_follow_save(head: &Parts, fields: &FormFields) -> bool {
    if head.method.is_safe() {
        fields.has("salvo") || fields.has("feito")
    } else {
        !head.headers.contains_key(REDIRECT_AS_HEADER)
    }
}

/// Chooses the unit in which the request acts. In order of preference: a unit whose provisional work is overdue, the unit that
/// the request names, the unit that the person used last, the unit of the browser, and the first of `units`.
fn choose_unit(http: &BrowserRequest, units: &[SessionUnit], last_used: &str) -> SessionUnit {
    let find = |slug: &str| units.iter().find(|unit| unit.slug == slug);
    // A retired unit opens only if the request names it.
    let find_active = |slug: &str| find(slug).filter(|unit| unit.retired_ms == 0);
    let overdue = units.iter().find(|unit| http.cluster_view.outbox_of(&unit.id).is_some_and(|outbox| outbox.overdue));
    let chosen = overdue.or_else(|| find(http.fields.get("unidade"))).or_else(|| find_active(last_used));
    chosen.or_else(|| find_active(http.home_unit())).or(units.first()).cloned().unwrap_or_default()
}
