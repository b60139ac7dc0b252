//! The form for the part of the inventory that only the clinic knows.

use super::{change_as_officer, freshest, inventory, page, problem, typed_text};
use crate::call::Answer;
use crate::fields::Fields;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use plantao_client::identity::Kind;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/declaracao";
const TEXT_MAX: usize = 500;

#[derive(Template)]
#[template(path = "privacy/statement.html")]
struct Form<'a> {
    fields: &'a Fields,
    /// Each data class's number, which is the suffix of its field names, and its name.
    classes: Vec<(i32, &'static str)>,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    // A manager follows the same link from Resumo, and gets the inventory because only an officer edits the statement.
    if !visit.has_role(Kind::Dpo) {
        return inventory::show(visit).await;
    }
    let stated = current(&visit).await?;
    let (fields, mut classes) = (&mut visit.call.fields, Vec::new());
    fields.suggest("controlador", stated.controller);
    fields.suggest("encarregado", stated.officer);
    fields.suggest("operadores", stated.processors);
    for one in stated.classes {
        classes.push((one.class, inventory::names(one.class()).0));
        for (name, text) in [("finalidade", one.purpose), ("base", one.legal_basis), ("responsavel", one.owner)] {
            fields.suggest(&format!("{name}{}", one.class), text);
        }
    }
    page(&visit, inventory::PATH, &Form { fields: &visit.call.fields, classes })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match change_as_officer(&visit, write(&visit)).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}

async fn current(visit: &StaffRequest) -> Result<v1::Statement, Problem> {
    let request = v1::GetInventoryRequest { read: freshest(visit), only_statement: true };
    Ok(visit.cluster.get_inventory(request).await.map_err(problem)?.statement.unwrap_or_default())
}

/// Saves the statement. A field that the form lacks keeps its stored text.
async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    let take = |text: &mut String, name: &str, caption: &str| -> Result<(), Problem> {
        if let Some(typed) = visit.call.fields.find(name) {
            *text = typed_text(typed, caption, 0..=TEXT_MAX)?;
        }
        Ok(())
    };
    let mut stated = current(visit).await?;
    take(&mut stated.controller, "controlador", "Controlador")?;
    take(&mut stated.officer, "encarregado", "Encarregado de dados")?;
    take(&mut stated.processors, "operadores", "Operadores")?;
    for one in &mut stated.classes {
        let class = one.class;
        take(&mut one.purpose, &format!("finalidade{class}"), "Finalidade")?;
        take(&mut one.legal_basis, &format!("base{class}"), "Base legal")?;
        take(&mut one.owner, &format!("responsavel{class}"), "Responsável")?;
    }
    visit
        .cluster
        .set_statement(v1::SetStatementRequest { header: None, statement: Some(stated) })
        .await
        .map_err(problem)?;
    Ok(format!("{}?salvo=1", inventory::PATH))
}

impl Form<'_> {
    fn value(&self, name: &str, class: &i32) -> &str {
        self.fields.find(&format!("{name}{class}")).unwrap_or_default()
    }
}
