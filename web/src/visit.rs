//! One HTTP request of a signed-in person. Roles here only decide what a page offers; the node authorizes each action.
//!
//! The field `unidade` chooses the unit, and `unit_links` puts it into each link and form. Only an address without it, such as a
//! bookmark, opens the unit that the person used last.

use crate::App;
use crate::call::{Answer, Call, Cookie};
use crate::fields::id_text;
use crate::handover_tasks;
use crate::privacy_tasks;
use crate::problem::Problem;
use crate::standing::Standing;
use crate::unit_links;
use crate::when::Zone;
use crate::{blocked_tasks, copy_tasks, import_tasks};
use askama::Template;
use axum::extract::{FromRequest, Request};
use axum::response::{IntoResponse, Redirect, Response};
use plantao_client::identity::Kind::{self, Auditor, Clinician, Dpo, Finance, Manager, Operator, Reception};
use plantao_client::services::{Acting, roles_of};
use plantao_client::{Cluster, Error, Written};
use plantao_message::code;
use plantao_proto::public::v1::{Person, SessionUnit};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// `live.js` sets this header on background refreshes, which must not keep a session unlocked.
const BACKGROUND: &str = "plantao-background";
/// The query field that marks a background refresh, for a page that reloads itself without JavaScript.
const RELOADED: &str = "recarga";

const MENU: [(&str, &str, &[Kind]); 8] = [
    ("/agenda", "Agenda", &[Reception, Clinician, Manager, Finance]),
    ("/pacientes", "Pacientes", &[Reception, Clinician, Manager, Dpo]),
    ("/protecao", "Proteção", &[Manager, Operator, Dpo, Auditor]),
    ("/pessoas", "Pessoas", &[Manager, Operator, Dpo]),
    ("/privacidade", "Privacidade", &[Manager, Dpo]),
    ("/unidade", "Unidade", &[Manager, Operator]),
    ("/importar", "Importar", &[Manager, Clinician]),
    ("/acessos", "Acessos", &[Auditor]),
];

pub(crate) struct StaffRequest {
    pub(crate) call: Call,
    pub(crate) person: Person,
    pub(crate) units: Vec<SessionUnit>,
    pub(crate) unit: SessionUnit,
    pub(crate) zone: Zone,
    /// A client whose calls carry the person's session.
    pub(crate) cluster: Cluster,
    /// The clinic's name, for the header of a printout.
    pub(crate) clinic_name: String,
    /// The key for the drafts that `tab.js` stores, in hexadecimal.
    pub(crate) draft_key: String,
    /// The tasks on *Privacidade* that wait for this person.
    pub(crate) privacy_tasks: usize,
    /// The handovers on *Proteção* that wait for this person.
    pub(crate) handover_tasks: usize,
    /// The records that imports have left for the clinicians of this unit.
    import_tasks: usize,
    /// The patients' copies that this person has to export. `None` unless an open request names them.
    pub(crate) copy_tasks: Option<usize>,
    /// Why the agenda on this page may be incomplete, for the banner.
    pub(crate) agenda_gaps: Vec<String>,
    /// The time range that the agenda shows. Changes outside the range do not reload the agenda.
    pub(crate) agenda_days: Option<std::ops::Range<i64>>,
    /// The number of the unit's future bookings that overlap a block.
    blocked: usize,
    token: String,
    /// At least one of this request's writes is provisional, and waits in the node's outbox.
    wrote_provisionally: AtomicBool,
}

impl FromRequest<Arc<App>> for StaffRequest {
    type Rejection = Response;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Response> {
        let call = Call::from_request(request, app).await.map_err(IntoResponse::into_response)?;
        if call.sight.standing == Standing::Down {
            return Err(Redirect::to("/").into_response());
        }
        // A POST is not redirected, so that the form comes back with the person's input.
        if call.sight.is_overdue() && call.head.method.is_safe() && call.head.uri.path() != "/agenda" {
            return Err(Redirect::to("/agenda").into_response());
        }
        let back =
            call.head.uri.path_and_query().filter(|back| back.path() == "/agenda").map_or("", |path| path.as_str());
        let sign_in = format!("/entrar?volta={}", form_urlencoded::byte_serialize(back.as_bytes()).collect::<String>());
        Self::of(call)
            .await
            .map_err(|error| Problem::from(error).into_response())?
            .ok_or_else(|| Redirect::to(&sign_in).into_response())
    }
}

impl StaffRequest {
    /// Returns `None` unless the browser has an unlocked session that the node accepts.
    pub(crate) async fn of(call: Call) -> Result<Option<Self>, Error> {
        let Some(desk) = call.app.desks.get(call.cookie(Cookie::Desk)) else { return Ok(None) };
        let session = match call.session(&desk.token).await {
            Ok(session) if session.has_second_factor || !call.is_outside() => session,
            Err(error) if error.code() != Some(code::NO_SESSION) => return Err(error),
            _ => return Ok(None),
        };
        let (person, mut units) = (session.person.unwrap_or_default(), session.units);
        units.sort_by_cached_key(|unit| (unit.retired_ms != 0, unit.name.clone()));
        // A retired unit opens only where the address names it.
        let is_in_use = |slug: &&str| units.iter().any(|unit| unit.slug == **slug && unit.retired_ms == 0);
        let usual = [desk.unit.as_str(), call.home()].into_iter().find(is_in_use);
        let only = units.iter().find(|unit| call.sight.outbox_of(&unit.id).is_some_and(|outbox| outbox.overdue));
        let wishes = [only.map_or("", |unit| &unit.slug), call.fields.get("unidade"), usual.unwrap_or_default()];
        let unit = wishes
            .iter()
            .find_map(|slug| units.iter().find(|unit| unit.slug == *slug))
            .or(units.first())
            .cloned()
            .unwrap_or_default();
        if !call.head.headers.contains_key(BACKGROUND) && !call.fields.has(RELOADED) {
            call.app.desks.touch(call.cookie(Cookie::Desk), &unit.slug);
        }
        let is_everywhere = !works_in_a_unit(&person);
        let cluster = call
            .sight
            .cluster()
            .acting_for(&Acting::Session { token: &desk.token, unit: if is_everywhere { "" } else { &unit.slug } })?;
        let mut visit = Self {
            zone: Zone::named(&unit.time_zone),
            call,
            person,
            units,
            unit,
            cluster,
            clinic_name: session.clinic_name,
            draft_key: data_encoding::HEXLOWER.encode(&session.draft_key),
            privacy_tasks: 0,
            handover_tasks: 0,
            import_tasks: 0,
            copy_tasks: None,
            agenda_gaps: Vec::new(),
            agenda_days: None,
            blocked: 0,
            token: desk.token,
            wrote_provisionally: AtomicBool::new(false),
        };
        (visit.privacy_tasks, visit.handover_tasks, visit.import_tasks, visit.copy_tasks, visit.blocked) = tokio::join!(
            privacy_tasks::count(&visit),
            handover_tasks::count(&visit),
            import_tasks::count(&visit),
            copy_tasks::count(&visit),
            blocked_tasks::count(&visit)
        );
        Ok(Some(visit))
    }

    pub(crate) fn page(&self, title: &str, content: &impl Template) -> Answer {
        self.call.page(Some(self), title, content)
    }

    /// Runs a change and goes to the address that it returns. After a problem, the caller shows its form again.
    /// After a provisional change, the address has the field `provisorio`.
    pub(crate) async fn change(&self, change: impl Future<Output = Result<String, Problem>>) -> Answer {
        if !self.can_write() {
            return Err(Problem::unavailable());
        }
        // A form of a unit in which the person does not work must not be saved in another one.
        if self.call.fields.has("unidade") && self.call.fields.get("unidade") != self.unit.slug {
            return Err(Problem::denied());
        }
        let mut next = change.await?;
        if self.is_change_provisional() {
            next.push_str("&provisorio=1");
        }
        self.call.follow_writes(&self.token).await;
        Ok(self.redirect(&next).into_response())
    }

    /// Like [`Self::change`], for a change that cannot be provisional.
    pub(crate) async fn change_in_network(&self, change: impl Future<Output = Result<String, Problem>>) -> Answer {
        self.check_network()?;
        self.change(change).await
    }

    pub(crate) fn check_network(&self) -> Result<(), Problem> {
        match self.call.sight.standing {
            Standing::Works => Ok(()),
            Standing::Provisional => Err(Problem::needs_network()),
            _ => Err(Problem::unavailable()),
        }
    }

    /// Records whether a write was provisional, so that the next page says so. Call this for every write that may be.
    pub(crate) fn note(&self, written: Written) -> Written {
        self.note_provisional(written.is_provisional);
        written
    }

    pub(crate) fn note_provisional(&self, is_provisional: bool) {
        self.wrote_provisionally.fetch_or(is_provisional, Ordering::Relaxed);
    }

    /// Whether the change is provisional. A resubmitted form writes nothing, so the unit's state counts too.
    pub(crate) fn is_change_provisional(&self) -> bool {
        self.wrote_provisionally.load(Ordering::Relaxed) || self.standing() == Standing::Provisional
    }

    pub(crate) fn standing(&self) -> Standing {
        self.call.sight.standing_in(&self.unit.id)
    }

    /// Whether the daily work of this unit can be saved, if only provisionally.
    pub(crate) fn can_write(&self) -> bool {
        matches!(self.standing(), Standing::Works | Standing::Provisional)
    }

    pub(crate) fn works_fully(&self) -> bool {
        self.call.sight.works_fully()
    }

    /// The pending items that wait for this person, in all of their units.
    pub(crate) fn pending(&self) -> u32 {
        self.units.iter().map(|unit| unit.pending).chain(u32::try_from(self.blocked)).sum()
    }

    /// Returns a redirect that keeps the current unit, unless `address` names another unit.
    pub(crate) fn redirect(&self, address: &str) -> Redirect {
        Redirect::to(&unit_links::in_address(address, &self.unit.slug))
    }

    /// Waits until the node that this page reads has every change that was confirmed so far.
    pub(crate) async fn catch_up(&self) {
        self.call.wait_for(plantao_client::services::LINEARIZABLE, &self.token).await;
    }

    /// Returns a client that acts in another of the person's units.
    pub(crate) fn acting_in(&self, unit: &SessionUnit) -> Result<Cluster, Error> {
        self.call.sight.cluster().acting_for(&Acting::Session { token: &self.token, unit: &unit.slug })
    }

    pub(crate) fn with(mut self, problem: Problem) -> Self {
        self.call.problem = Some(problem);
        self
    }

    /// Returns the URL and title of each menu entry for this person.
    pub(crate) fn menu(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        MENU.iter().filter(|(.., roles)| self.has_any_role(roles)).map(|(path, title, _)| (*path, *title))
    }

    /// For an entry of the menu that counts decisions: the id of its link, and the count.
    pub(crate) fn tasks_at(&self, path: &str) -> Option<(&'static str, usize)> {
        match path {
            "/privacidade" => Some(("privacy", self.privacy_tasks)),
            "/protecao" => Some(("protection", self.handover_tasks)),
            "/importar" if self.import_tasks > 0 => Some(("import", self.import_tasks)),
            _ => None,
        }
    }

    /// Whether the browser is located in this unit.
    pub(crate) fn is_home(&self, unit_id: &[u8]) -> bool {
        self.units.iter().any(|unit| unit.id == unit_id && unit.slug == self.call.home())
    }

    pub(crate) fn offers(&self, path: &str) -> bool {
        self.menu().any(|(offered, _)| offered == path)
    }

    /// Returns a client that names no unit if the person's roles cover the whole cluster, and the usual client otherwise.
    pub(crate) fn in_whole_network(&self) -> Result<Cluster, Error> {
        let unit = if self.person.unit_ids.is_empty() { "" } else { &self.unit.slug };
        self.call.sight.cluster().acting_for(&Acting::Session { token: &self.token, unit })
    }

    /// Returns a client for an import into `unit`. It never writes provisionally, and reaches all units if the person's roles do.
    pub(crate) fn importing_in(&self, unit: &SessionUnit) -> Result<Cluster, Error> {
        let (sight, unit) = (&self.call.sight, if self.person.unit_ids.is_empty() { "" } else { &unit.slug });
        sight.nodes.spread(sight.best).acting_for(&Acting::Session { token: &self.token, unit })
    }

    /// Makes a browser without JavaScript open `address` again in a moment.
    pub(crate) fn reload_soon(&mut self, address: &str) {
        self.call.reloads = Some(unit_links::in_address(&format!("{address}&{RELOADED}=1"), &self.unit.slug));
    }

    pub(crate) fn token(&self) -> &str {
        &self.token
    }

    pub(crate) fn has_role(&self, role: Kind) -> bool {
        self.has_any_role(&[role])
    }

    pub(crate) fn has_any_role(&self, roles: &[Kind]) -> bool {
        has_any_role(&self.person, roles)
    }

    pub(crate) fn can_book(&self) -> bool {
        self.has_any_role(&[Reception, Clinician, Manager]) && self.can_write() && self.unit.retired_ms == 0
    }

    /// Whether this person can block time and undo changes. Neither can be provisional.
    pub(crate) fn can_rearrange(&self) -> bool {
        self.can_book() && self.works_fully()
    }

    pub(crate) fn can_squeeze_in(&self) -> bool {
        self.has_any_role(&[Clinician, Manager])
    }

    pub(crate) fn is_clinician(&self) -> bool {
        self.has_role(Clinician)
    }

    /// Whether this professional's patients are the person's own. A clinician without a column may attend anybody's.
    pub(crate) fn attends_for(&self, professional: &[u8]) -> bool {
        self.is_clinician() && (self.person.practitioner_id.is_empty() || self.person.practitioner_id == professional)
    }

    pub(crate) fn works_at_the_desk(&self) -> bool {
        self.has_any_role(&[Reception, Manager])
    }

    pub(crate) fn works_in_a_unit(&self) -> bool {
        works_in_a_unit(&self.person)
    }

    pub(crate) fn chooses_unit(&self) -> bool {
        self.units.len() > 1 && works_in_a_unit(&self.person)
    }

    pub(crate) fn id(&self) -> String {
        id_text(&self.person.id)
    }

    pub(crate) fn version(&self) -> String {
        let (sight, unit) = (&self.call.sight, &self.unit.id);
        self.agenda_days.as_ref().map_or_else(|| sight.version(Some(unit)), |days| sight.version_of_days(unit, days))
    }
}

fn has_any_role(person: &Person, roles: &[Kind]) -> bool {
    roles_of(person).iter().any(|own| roles.iter().any(|role| role.as_str() == own))
}

/// Officers, auditors and operators of the whole cluster act in no unit.
fn works_in_a_unit(person: &Person) -> bool {
    !person.unit_ids.is_empty() || has_any_role(person, &[Reception, Clinician, Finance, Manager])
}
