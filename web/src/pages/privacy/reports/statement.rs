//! The form for the part of the inventory that only the clinic knows.

use super::inventory;
use crate::common::fields::FormFields;
use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::{change_as_officer, freshest_read, page, problem, typed_text};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_net::identity::Kind;
use plantao_proto::public::v1;

pub(crate) const PATH: &str = "/privacidade/declaracao";
const TEXT_MAX: usize = 500;

#[derive(Template)]
#[template(path = "privacy/statement.html")]
struct Form<'a> {
    fields: &'a FormFields,
    /// Each data class's number, which is the suffix of its field names, and its name.
    classes: Vec<(i32, &'static str)>,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    // A manager follows the same link from Resumo, and gets the inventory because only an officer edits the statement.
    if !req.has_role(Kind::Dpo) {
        return inventory::show(req).await;
    }
    let stated = current(&req).await?;
    let fields = &mut req.http.fields;
    let mut classes = Vec::new();
    fields.suggest("controlador", stated.controller);
    fields.suggest("encarregado", stated.officer);
    fields.suggest("operadores", stated.processors);
    for one in stated.classes {
        classes.push((one.class, inventory::names(one.class()).0));
        for (name, text) in [("finalidade", one.purpose), ("base", one.legal_basis), ("responsavel", one.owner)] {
            fields.suggest(&format!("{name}{}", one.class), text);
        }
    }
    page(&req, inventory::PATH, &Form { fields: &req.http.fields, classes })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    match change_as_officer(&req, write(&req)).await {
        Err(problem) => show(req.with_problem(problem)).await,
        done => done,
    }
}

async fn current(req: &StaffRequest) -> Result<v1::Statement, Problem> {
    let request = v1::GetInventoryRequest { read: freshest_read(req), only_statement: true };
    Ok(req.client.get_inventory(request).await.map_err(problem)?.statement.unwrap_or_default())
}

/// Saves the statement. A field that the form lacks keeps its stored text.
async fn write(req: &StaffRequest) -> Result<String, Problem> {
    let take = |text: &mut String, name: &str, caption: &str| -> Result<(), Problem> {
        if let Some(typed) = req.http.fields.find(name) {
            *text = typed_text(typed, caption, 0..=TEXT_MAX)?;
        }
        Ok(())
    };
    let mut stated = current(req).await?;
    take(&mut stated.controller, "controlador", "Controlador")?;
    take(&mut stated.officer, "encarregado", "Encarregado de dados")?;
    take(&mut stated.processors, "operadores", "Operadores")?;
    for one in &mut stated.classes {
        let class = one.class;
        take(&mut one.purpose, &format!("finalidade{class}"), "Finalidade")?;
        take(&mut one.legal_basis, &format!("base{class}"), "Base legal")?;
        take(&mut one.owner, &format!("responsavel{class}"), "Responsável")?;
    }
    req.client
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
