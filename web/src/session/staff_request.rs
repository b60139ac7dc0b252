//! One HTTP request of a signed-in person. Roles here only decide what a page offers; the node authorizes each action.
//!
//! The field `unidade` chooses the unit, and `unit_links` puts it into each link and form. Only an address without it, such as a
//! bookmark, opens the unit that the person used last.

use crate::cluster::service_state::ServiceState;
use crate::common::fields::id_text;
use crate::common::problem::{NextUrl, PageResult, Problem, deny_unless};
use crate::common::time::Zone;
use crate::session::browser_request::BrowserRequest;
use crate::session::unit_links;
use axum::response::{IntoResponse as _, Redirect};
use plantao_client::services::{ActingPerson, roles_of};
use plantao_client::{Cluster, Error, WriteConfirmation};
use plantao_net::identity::ClientRole;
use plantao_net::identity::ClientRole::{Auditor, Clinician, Dpo, Finance, Manager, Operator, Reception};
use plantao_proto::public::v1::{Person, SessionUnit};
use std::sync::atomic::{AtomicBool, Ordering};

/// The query field that marks a background refresh, for a page that reloads itself without JavaScript.
pub(super) const RELOAD_FIELD: &str = "recarga";

const MENU: [(&str, &str, &[ClientRole]); 8] = [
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
    pub(crate) http: BrowserRequest,
    pub(crate) person: Person,
    pub(crate) units: Vec<SessionUnit>,
    pub(crate) unit: SessionUnit,
    pub(crate) zone: Zone,
    /// A client whose calls carry the person's session.
    pub(crate) client: Cluster,
    /// The clinic's name, for the header of a printout.
    pub(crate) clinic_name: String,
    /// The key for the drafts that `tab.js` stores, in hexadecimal.
    pub(crate) draft_key: String,
    /// The tasks on *Privacidade* that wait for this person.
    pub(crate) privacy_tasks: usize,
    /// The handovers on *Proteção* that wait for this person.
    pub(crate) handover_tasks: usize,
    /// The records that imports have left for the clinicians of this unit.
    pub(super) import_tasks: usize,
    /// The patients' copies that this person has to export. `None` unless an open request names them.
    pub(crate) copy_tasks: Option<usize>,
    /// Why the agenda on this page may be incomplete, for the banner.
    pub(crate) agenda_gaps: Vec<String>,
    /// The time range that the agenda shows. Changes outside the range do not reload the agenda.
    pub(crate) agenda_days: Option<std::ops::Range<i64>>,
    /// The number of the unit's future bookings that overlap a block.
    pub(super) blocked_bookings: usize,
    pub(super) token: String,
    /// At least one of this request's writes is provisional, and waits in the node's outbox.
    pub(super) wrote_provisionally: AtomicBool,
}

impl StaffRequest {
    /// Runs a change, and redirects to the URL that the change returns. After an error, the caller shows its form again.
    /// After a provisional change, the URL has the field `provisorio`.
    pub(crate) async fn run_change(&self, change: impl Future<Output = NextUrl>) -> PageResult {
        if !self.can_write() {
            return Err(Problem::unavailable());
        }
        // A form of a unit in which the person does not work must not be saved in another one.
        deny_unless(!self.http.fields.has("unidade") || self.http.fields.get("unidade") == self.unit.slug)?;
        let mut next = change.await?;
        if self.is_change_provisional() {
            next.push_str("&provisorio=1");
        }
        self.http.wait_for_own_writes(&self.token).await;
        Ok(self.redirect(&next).into_response())
    }

    /// Like [`Self::run_change`], for a change that cannot be provisional.
    pub(crate) async fn run_majority_change(&self, change: impl Future<Output = NextUrl>) -> PageResult {
        self.require_majority()?;
        self.run_change(change).await
    }

    pub(crate) fn require_majority(&self) -> Result<(), Problem> {
        match self.http.cluster_view.service_state {
            ServiceState::Works => Ok(()),
            ServiceState::Provisional => Err(Problem::needs_majority()),
            _ => Err(Problem::unavailable()),
        }
    }

    /// Records whether a write was provisional, so that the next page says so. Call this for every write that may be.
    pub(crate) fn track_write(&self, written: WriteConfirmation) -> WriteConfirmation {
        self.track_provisional(written.is_provisional);
        written
    }

    pub(crate) fn track_provisional(&self, is_provisional: bool) {
        self.wrote_provisionally.fetch_or(is_provisional, Ordering::Relaxed);
    }

    /// Whether the change is provisional. A resubmitted form writes nothing, so the unit's state counts too.
    pub(crate) fn is_change_provisional(&self) -> bool {
        self.wrote_provisionally.load(Ordering::Relaxed) || self.service_state() == ServiceState::Provisional
    }

    pub(crate) fn service_state(&self) -> ServiceState {
        self.http.cluster_view.service_state_in(&self.unit.id)
    }

    /// Whether the daily work of this unit can be saved, if only provisionally.
    pub(crate) fn can_write(&self) -> bool {
        matches!(self.service_state(), ServiceState::Works | ServiceState::Provisional)
    }

    pub(crate) fn works_fully(&self) -> bool {
        self.http.cluster_view.works_fully()
    }

    /// The pending items that wait for this person, in all of their units.
    pub(crate) fn pending_count(&self) -> u32 {
        self.units.iter().map(|unit| unit.pending).chain(u32::try_from(self.blocked_bookings)).sum()
    }

    /// Returns a redirect that keeps the current unit, unless `address` names another unit.
    pub(crate) fn redirect(&self, address: &str) -> Redirect {
        Redirect::to(&unit_links::add_unit_to_url(address, &self.unit.slug))
    }

    /// Waits until the node that this page reads has every change that was confirmed so far.
    pub(crate) async fn wait_for_confirmed_writes(&self) {
        self.http.wait_until_readable(plantao_client::services::LINEARIZABLE, &self.token).await;
    }

    /// Returns a client that acts in another of the person's units.
    pub(crate) fn client_in_unit(&self, unit: &SessionUnit) -> Result<Cluster, Error> {
        self.http.cluster_view.client().acting_for(&ActingPerson::Session { token: &self.token, unit: &unit.slug })
    }

    pub(crate) fn with_problem(mut self, problem: Problem) -> Self {
        self.http.problem = Some(problem);
        self
    }

    /// Returns the URL and title of each menu entry for this person.
    pub(crate) fn menu(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        MENU.iter().filter(|(.., roles)| self.has_any_role(roles)).map(|(path, title, _)| (*path, *title))
    }

    /// For an entry of the menu that counts decisions: the id of its link, and the count.
    pub(crate) fn menu_task_count(&self, path: &str) -> Option<(&'static str, usize)> {
        match path {
            "/privacidade" => Some(("privacy", self.privacy_tasks)),
            "/protecao" => Some(("protection", self.handover_tasks)),
            "/importar" if self.import_tasks > 0 => Some(("import", self.import_tasks)),
            _ => None,
        }
    }

    /// Returns the unit with this id, if the person works there.
    pub(crate) fn own_unit(&self, id: &[u8]) -> Option<&SessionUnit> {
        self.units.iter().find(|unit| unit.id == id)
    }

    /// Whether the browser is located in this unit.
    pub(crate) fn is_browser_in_unit(&self, unit_id: &[u8]) -> bool {
        self.units.iter().any(|unit| unit.id == unit_id && unit.slug == self.http.home_unit())
    }

    pub(crate) fn offers_page(&self, path: &str) -> bool {
        self.menu().any(|(offered, _)| offered == path)
    }

    /// Returns a client that names no unit if the person's roles cover the whole cluster, and the usual client otherwise.
    pub(crate) fn client_for_all_units(&self) -> Result<Cluster, Error> {
        let unit = if self.person.unit_ids.is_empty() { "" } else { &self.unit.slug };
        self.http.cluster_view.client().acting_for(&ActingPerson::Session { token: &self.token, unit })
    }

    /// Returns a client for an import into `unit`. It never writes provisionally, and reaches all units if the person's roles do.
    pub(crate) fn import_client_in(&self, unit: &SessionUnit) -> Result<Cluster, Error> {
        let nodes = self.http.cluster_view.nodes.for_nth_caller(self.http.cluster_view.serving_node);
        let unit = if self.person.unit_ids.is_empty() { "" } else { &unit.slug };
        nodes.acting_for(&ActingPerson::Session { token: &self.token, unit })
    }

    /// Makes a browser without JavaScript open `address` again in a moment.
    pub(crate) fn reload_soon(&mut self, address: &str) {
        self.http.reload_url =
            Some(unit_links::add_unit_to_url(&format!("{address}&{RELOAD_FIELD}=1"), &self.unit.slug));
    }

    pub(crate) fn token(&self) -> &str {
        &self.token
    }

    pub(crate) fn has_role(&self, role: ClientRole) -> bool {
        self.has_any_role(&[role])
    }

    /// Whether this person has the role, and the majority that a decision needs is there.
    pub(crate) fn can_decide_as(&self, role: ClientRole) -> bool {
        self.has_role(role) && self.works_fully()
    }

    pub(crate) fn has_any_role(&self, roles: &[ClientRole]) -> bool {
        has_any_role(&self.person, roles)
    }

    pub(crate) fn can_book(&self) -> bool {
        self.has_any_role(&[Reception, Clinician, Manager]) && self.can_write() && self.unit.retired_ms == 0
    }

    /// Whether this person can block time and undo changes. Neither can be provisional.
    pub(crate) fn can_block_time_and_undo(&self) -> bool {
        self.can_book() && self.works_fully()
    }

    pub(crate) fn can_overbook(&self) -> bool {
        self.has_any_role(&[Clinician, Manager])
    }

    pub(crate) fn is_clinician(&self) -> bool {
        self.has_role(Clinician)
    }

    /// Whether this professional's patients are the person's own. A clinician without a column may attend anybody's.
    pub(crate) fn may_attend_patients_of(&self, professional: &[u8]) -> bool {
        self.is_clinician() && (self.person.practitioner_id.is_empty() || self.person.practitioner_id == professional)
    }

    pub(crate) fn does_reception_work(&self) -> bool {
        self.has_any_role(&[Reception, Manager])
    }

    pub(crate) fn works_in_a_unit(&self) -> bool {
        works_in_a_unit(&self.person)
    }

    pub(crate) fn can_choose_unit(&self) -> bool {
        self.units.len() > 1 && works_in_a_unit(&self.person)
    }

    pub(crate) fn id(&self) -> String {
        id_text(&self.person.id)
    }

    pub(crate) fn version(&self) -> String {
        let (cluster_view, unit) = (&self.http.cluster_view, &self.unit.id);
        let days = self.agenda_days.as_ref();
        days.map_or_else(|| cluster_view.version(Some(unit)), |days| cluster_view.agenda_page_version(unit, days))
    }
}

/// Brings a refused form back with the person's input.
pub(crate) trait OrShow: Sized {
    /// Passes a response on. After a problem, shows `page` with that problem above it.
    async fn or_show<F: Future<Output = Self>>(self, req: StaffRequest, page: fn(StaffRequest) -> F) -> Self;
}

impl OrShow for PageResult {
    async fn or_show<F: Future<Output = Self>>(self, req: StaffRequest, page: fn(StaffRequest) -> F) -> Self {
        match self {
            Err(problem) => {
                // If the page fails too, its error would say that nothing has changed.
                let unknown = problem.is_unknown_outcome().then(|| problem.clone());
                Box::pin(page(req.with_problem(problem))).await.map_err(|later| unknown.unwrap_or(later))
            }
            done => done,
        }
    }
}

fn has_any_role(person: &Person, roles: &[ClientRole]) -> bool {
    roles_of(person).iter().any(|own| roles.iter().any(|role| role.as_str() == own))
}

/// Officers, auditors and operators of the whole cluster act in no unit.
pub(super) fn works_in_a_unit(person: &Person) -> bool {
    !person.unit_ids.is_empty() || has_any_role(person, &[Reception, Clinician, Finance, Manager])
}
