//! *Unidade*: a manager adds, renames and retires professionals, rooms and units.

pub(crate) mod change;

pub(crate) use change::change;

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use futures_util::TryStreamExt as _;
use plantao_client::services::LOCAL;
use plantao_net::identity::ClientRole;
use plantao_net::normalize::fold_case_and_accents;
use plantao_net::time::ZONE_DEFAULT;
use plantao_proto::public::v1::{self, EntryKind};

/// One zone for each of Brazil's four times. `plantao unit zone` sets any other.
const ZONES: [(&str, &str); 4] = [
    (ZONE_DEFAULT, "Brasília"),
    ("America/Manaus", "Amazonas (uma hora a menos)"),
    ("America/Rio_Branco", "Acre (duas horas a menos)"),
    ("America/Noronha", "Fernando de Noronha (uma hora a mais)"),
];

/// A professional or a room.
struct EntryRow {
    id: String,
    name: String,
    former_names: Vec<v1::FormerName>,
    retired_ms: i64,
}

struct EntrySection {
    /// The value of the field `tipo`.
    kind: &'static str,
    title: &'static str,
    new_label: &'static str,
    add_label: &'static str,
    entries: Vec<EntryRow>,
}

#[derive(Template)]
#[template(path = "unit.html")]
struct UnitPage<'a> {
    req: &'a StaffRequest,
    sections: [EntrySection; 2],
    can_write: bool,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    deny_unless(req.has_any_role(&[ClientRole::Manager, ClientRole::Operator]))?;
    req.http.fields.suggest_new_id()?;
    let sections = [
        EntrySection {
            kind: "profissional",
            title: "Profissionais",
            new_label: "Nome do novo profissional",
            add_label: "Adicionar profissional",
            entries: read_entry_rows(&req, EntryKind::Practitioner).await?,
        },
        EntrySection {
            kind: "sala",
            title: "Salas",
            new_label: "Nome da nova sala",
            add_label: "Adicionar sala",
            entries: read_entry_rows(&req, EntryKind::Room).await?,
        },
    ];
    let can_write = req.works_fully();
    req.page("Unidade", &UnitPage { req: &req, sections, can_write })
}

/// Returns the unit's professionals or rooms by name, with the retired ones last.
async fn read_entry_rows(req: &StaffRequest, kind: EntryKind) -> Result<Vec<EntryRow>, Problem> {
    let read = Some(LOCAL);
    let unit_id = req.unit.id.clone();
    let entry =
        |id: &[u8], name, former_names, retired_ms| EntryRow { id: id_text(id), name, former_names, retired_ms };
    let mut entries: Vec<EntryRow> = if kind == EntryKind::Room {
        let rooms = req.client.rooms(v1::ListRoomsRequest { read, unit_id, page: None });
        rooms.map_ok(|one| entry(&one.id, one.name, one.former_names, one.retired_ms)).try_collect().await?
    } else {
        let all = req.client.practitioners(v1::ListPractitionersRequest { read, unit_id, page: None });
        all.map_ok(|one| entry(&one.id, one.name, one.former_names, one.retired_ms)).try_collect().await?
    };
    entries.sort_by_cached_key(|entry| (entry.retired_ms != 0, fold_case_and_accents(&entry.name)));
    Ok(entries)
}

impl UnitPage<'_> {
    /// Whether the problem above the page is about this form.
    fn was_sent(&self, action: &str, kind: &str) -> bool {
        self.req.http.fields.get("acao") == action && self.req.http.fields.get("tipo") == kind
    }

    /// Returns the name that was typed into a refused form for a new entry of this kind.
    fn typed_name(&self, kind: &str) -> &str {
        if self.was_sent("adicionar", kind) { self.req.http.fields.get("nome") } else { "" }
    }

    fn shown_name<'a>(&'a self, id: &str, stored: &'a str) -> &'a str {
        let is_typed = self.req.http.fields.get("id") == id && self.req.http.fields.has("nome");
        if is_typed { self.req.http.fields.get("nome") } else { stored }
    }

    fn is_open(&self, id: &str) -> bool {
        self.req.http.fields.get("id") == id
    }

    fn retirement_date(&self, retired_ms: &i64) -> String {
        self.req.zone.date(*retired_ms)
    }

    fn zone(&self) -> &str {
        if self.req.unit.time_zone.is_empty() { ZONE_DEFAULT } else { &self.req.unit.time_zone }
    }

    /// Returns each time zone's name, its caption, and whether it is the unit's zone.
    fn zones(&self) -> Vec<(&str, &str, bool)> {
        let mut zones = Vec::from(ZONES.map(|(name, caption)| (name, caption, name == self.zone())));
        if !zones.iter().any(|(.., is_own)| *is_own) {
            zones.push((self.zone(), self.zone(), true));
        }
        zones
    }
}
