//! A person changes their own password.

use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use plantao_net::normalize::compose_accents;
use plantao_proto::public::v1;
use plantao_text::code;

#[derive(Template)]
#[template(path = "password.html")]
struct PasswordForm<'a> {
    req: &'a StaffRequest,
    is_done: bool,
}

pub(crate) async fn form(req: StaffRequest) -> PageResult {
    req.page("Senha", &PasswordForm { req: &req, is_done: req.http.fields.has("trocada") })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    match req.run_majority_change(change_password(&req)).await {
        Err(problem) => form(req.with_problem(problem)).await,
        done => done,
    }
}

async fn change_password(req: &StaffRequest) -> Result<String, Problem> {
    req.http.count_password_attempt()?;
    let fields = &req.http.fields;
    if compose_accents(fields.get("senha")) != compose_accents(fields.get("repetida")) {
        return Err(Problem::invalid("As duas senhas novas são diferentes."));
    }
    let request = v1::ChangePasswordRequest {
        header: None,
        token: req.token().to_owned(),
        password: fields.get("atual").to_owned(),
        new_password: fields.get("senha").to_owned(),
    };
    match req.http.cluster_view.client().change_password(request).await {
        Ok(_) => Ok("/senha?trocada=1".to_owned()),
        Err(error) if error.code() == Some(code::SIGN_IN_REFUSED) => Err(Problem::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "A senha atual não confere.",
            "Digite de novo. Após dez erros, espere 15 minutos ou fale com o gestor.",
        )),
        Err(error) => Err(error.into()),
    }
}
