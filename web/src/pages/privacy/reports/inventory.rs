//! *Inventário*: the record of processing (LGPD art. 37). The node knows the facts, and `statement` asks for the rest.

use super::countries;
use crate::common::problem::PageResult;
use crate::common::time;
use crate::pages::privacy::actors::ActorList;
use crate::pages::privacy::proof::SignedFiles;
use crate::pages::privacy::{acts_as_officer, check_role, freshest_read_options, privacy_problem, render_page, words};
use crate::pages::shared::words::format_roles;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_messages::Lang;
use plantao_privacy::theft::lock_state_texts;
use plantao_proto::public::v1::{self, DataClass, LockState};

pub(crate) const PATH: &str = "/privacidade/inventario";

#[derive(Template)]
#[template(path = "privacy/inventory.html")]
struct InventoryPage {
    missing: usize,
    issued: String,
    /// The labels and values about the clinic. An empty value, here and in `DataClassRow`, is shown as missing.
    clinic: [(&'static str, String); 3],
    classes: Vec<DataClassRow>,
    places: Vec<countries::CountryRow>,
    computers: Vec<v1::ComputerLock>,
    actors: ActorList,
    proof: Option<SignedFiles>,
    is_officer: bool,
}

struct DataClassRow {
    name: &'static str,
    count: String,
    facts: Vec<(&'static str, String)>,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let request = v1::GetInventoryRequest { read: freshest_read_options(&req), only_statement: false };
    let answer = req.client.with_scan_timeouts().get_inventory(request).await.map_err(privacy_problem)?;
    let stated = answer.statement.unwrap_or_default();
    let inventory = InventoryPage {
        missing: answer.missing as usize,
        issued: req.zone.date_time(time::now_ms()),
        classes: answer.classes.iter().map(|facts| data_class_row(&stated.classes, facts)).collect(),
        clinic: [
            ("Controlador", stated.controller),
            ("Encarregado de dados", stated.officer),
            ("Operadores", stated.processors),
        ],
        places: answer.places.iter().map(|place| countries::country_row(&req.zone, place)).collect(),
        computers: answer.computers,
        actors: ActorList::new(&answer.actors, answer.partial),
        proof: SignedFiles::from_report(&req, format!("inventario-{}", req.zone.today()), answer.report.as_ref()),
        is_officer: acts_as_officer(&req),
    };
    render_page(&req, PATH, &inventory)
}

/// Returns the CSS class, the name and the explanation of a server's lock.
fn lock_style_and_texts(computer: &v1::ComputerLock) -> (&'static str, String, String) {
    let (word, meaning) = lock_state_texts(Lang::PtBr, computer.state());
    (if computer.state() == LockState::Locked { "good" } else { "warn" }, word, meaning)
}

fn data_class_row(statements: &[v1::ClassStatement], known: &v1::ClassFacts) -> DataClassRow {
    let stated = statements.iter().find(|one| one.class == known.class).cloned().unwrap_or_default();
    let or_none = |text: String| if text.is_empty() { "Nenhum".to_owned() } else { text };
    let mut readers = or_none(format_roles(&known.roles));
    if !known.term_roles.is_empty() {
        readers += &format!(". Só os termos assinados: {}", format_roles(&known.term_roles));
    }
    let (name, one, many) = data_class_names(known.class());
    DataClassRow {
        name,
        count: format!("{} {}", words::format_count(known.count), if known.count == 1 { one } else { many }),
        facts: vec![
            ("Finalidade", stated.purpose),
            ("Base legal", stated.legal_basis),
            ("Responsável", stated.owner),
            ("Perfis que leem", readers),
            ("Programas que leem", or_none(known.programs.join(", "))),
            ("Prazo de guarda", known.retention.clone()),
        ],
    }
}

/// Returns the data class's name, and the singular and plural of the things that it counts.
pub(crate) const fn data_class_names(class: DataClass) -> (&'static str, &'static str, &'static str) {
    match class {
        DataClass::Patients => ("Cadastros de pacientes", "cadastro", "cadastros"),
        DataClass::Bookings => ("Agenda", "agendamento", "agendamentos"),
        DataClass::Records => ("Prontuários", "registro", "registros"),
        DataClass::Files => ("Fotos e documentos", "arquivo", "arquivos"),
        DataClass::Consents => ("Termos de consentimento", "termo", "termos"),
        DataClass::Staff => ("Equipe", "pessoa", "pessoas"),
        DataClass::Trail => ("Histórico de acessos", "entrada", "entradas"),
        DataClass::Backups => ("Backups de outros computadores", "computador", "computadores"),
        DataClass::Unspecified => ("Outros dados", "item", "itens"),
    }
}
