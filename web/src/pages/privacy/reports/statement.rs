//! The form for the part of the inventory that only the clinic knows.

use super::inventory;
use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::{
    change_as_officer, check_text_length, freshest_read_options, privacy_problem, render_page,
};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;

pub(crate) const PATH: &str = "/privacidade/declaracao";
const TEXT_MAX: usize = 500;

#[derive(Template)]
#[template(path = "privacy/statement.html")]
struct DataClassStatementForm<'a> {
    req: &'a StaffRequest,
    /// Each data class's number, which is the suffix of its field names, and its name.
    classes: Vec<(i32, &'static str)>,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    // A manager follows the same link from Resumo, and gets the inventory because only an officer edits the statement.
    if !req.has_role(ClientRole::Dpo) {
        return inventory::show(req).await;
    }
    let stated = read_statement(&req).await?;
    let fields = &mut req.http.fields;
    let mut classes = Vec::new();
    fields.set_if_empty("controlador", stated.controller);
    fields.set_if_empty("encarregado", stated.officer);
    fields.set_if_empty("operadores", stated.processors);
    for one in stated.classes {
        let (class_name, ..) = inventory::data_class_names(one.class());
        classes.push((one.class, class_name));
        for (name, text) in [("finalidade", one.purpose), ("base", one.legal_basis), ("responsavel", one.owner)] {
            fields.set_if_empty(&format!("{name}{}", one.class), text);
        }
    }
    render_page(&req, inventory::PATH, &DataClassStatementForm { req: &req, classes })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, save_statement(&req)).await.or_show(req, show).await
}

async fn read_statement(req: &StaffRequest) -> Result<v1::Statement, Problem> {
    let request = v1::GetInventoryRequest { read: freshest_read_options(req), only_statement: true };
    Ok(req.client.get_inventory(request).await.map_err(privacy_problem)?.statement.unwrap_or_default())
}

/// Saves the statement. A field that the form lacks keeps its stored text.
async fn save_statement(req: &StaffRequest) -> Result<String, Problem> {
    let take = |text: &mut String, name: &str, caption: &str| -> Result<(), Problem> {
        if let Some(typed) = req.http.fields.find(name) {
            *text = check_text_length(typed, caption, 0..=TEXT_MAX)?;
        }
        Ok(())
    };
    let mut stated = read_statement(req).await?;
    take(&mut stated.controller, "controlador", "Controlador")?;
    take(&mut stated.officer, "encarregado", "Encarregado de dados")?;
    take(&mut stated.processors, "operadores", "Operadores")?;
    for one in &mut stated.classes {
        let class = one.class;
        take(&mut one.purpose, &format!("finalidade{class}"), "Finalidade")?;
        take(&mut one.legal_basis, &format!("base{class}"), "Base legal")?;
        take(&mut one.owner, &format!("responsavel{class}"), "Responsável")?;
    }
    let request = v1::SetStatementRequest { header: None, statement: Some(stated) };
    req.client.set_statement(request).await.map_err(privacy_problem)?;
    Ok(format!("{}?salvo=1", inventory::PATH))
}

impl DataClassStatementForm<'_> {
    fn class_field(&self, name: &str, class: &i32) -> &str {
        self.req.http.fields.find(&format!("{name}{class}")).unwrap_or_default()
    }
}
