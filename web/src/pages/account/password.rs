//! A person changes their own password.

use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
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
    req.run_majority_change(change_password(&req)).await.or_show(req, form).await
}

async fn change_password(req: &StaffRequest) -> Result<String, Problem> {
    req.http.count_password_attempt()?;
    let fields = &req.http.fields;
    let differs = compose_accents(fields.get("senha")) != compose_accents(fields.get("repetida"));
    refuse_if(differs, "As duas senhas novas são diferentes.")?;
    let [password, new_password] = ["atual", "senha"].map(|name| fields.get(name).to_owned());
    let request = v1::ChangePasswordRequest { header: None, token: req.token().to_owned(), password, new_password };
    match req.http.cluster_view.client().change_password(request).await {
        Ok(_) => Ok("/senha?trocada=1".to_owned()),
        Err(error) if error.code() == Some(code::SIGN_IN_REFUSED) => Err(Problem::refused(
            "A senha atual não confere.",
            "Digite de novo. Após dez erros, espere 15 minutos ou fale com o gestor.",
        )),
        Err(error) => Err(error.into()),
    }
}
