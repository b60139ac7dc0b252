//! A person changes their own password.

use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use plantao_client::words::compose;
use plantao_message::code;
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "password.html")]
struct Form<'a> {
    visit: &'a StaffRequest,
    is_done: bool,
}

pub(super) async fn form(visit: StaffRequest) -> Answer {
    visit.page("Senha", &Form { visit: &visit, is_done: visit.call.fields.has("trocada") })
}

pub(super) async fn save(visit: StaffRequest) -> Answer {
    match visit.change_in_network(write(&visit)).await {
        Err(problem) => form(visit.with(problem)).await,
        done => done,
    }
}

async fn write(visit: &StaffRequest) -> Result<String, Problem> {
    visit.call.count_attempt()?;
    let fields = &visit.call.fields;
    if compose(fields.get("senha")) != compose(fields.get("repetida")) {
        return Err(Problem::invalid("As duas senhas novas são diferentes."));
    }
    let request = v1::ChangePasswordRequest {
        header: None,
        token: visit.token().to_owned(),
        password: fields.get("atual").to_owned(),
        new_password: fields.get("senha").to_owned(),
    };
    match visit.call.sight.cluster().change_password(request).await {
        Ok(_) => Ok("/senha?trocada=1".to_owned()),
        Err(error) if error.code() == Some(code::SIGN_IN_REFUSED) => Err(Problem::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            "A senha atual não confere.",
            "Digite de novo. Após dez erros, espere 15 minutos ou fale com o gestor.",
        )),
        Err(error) => Err(error.into()),
    }
}
