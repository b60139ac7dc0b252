//! An invited person chooses a password and sets up the authenticator app.

use super::words;
use crate::call::{Answer, Call, Cookie};
use crate::problem::Problem;
use askama::Template;
use axum::response::IntoResponse as _;
use data_encoding::BASE32_NOPAD;
use plantao_client::services::secret;
use plantao_client::words::compose;
use plantao_proto::public::v1;
use qrcode::QrCode;
use qrcode::render::svg;

const RECOVERY_CODES: usize = 8;
const KEY_BYTES: usize = 20;

#[derive(Template)]
#[template(path = "invitation.html")]
struct Form<'a> {
    person: v1::Person,
    needs_code: bool,
    key: &'a str,
    picture: &'a str,
}

#[derive(Template)]
#[template(path = "enrolled.html")]
struct Enrolled<'a> {
    codes: &'a [String],
}

pub(super) async fn form(call: Call) -> Answer {
    let invitation = call.sight.cluster().get_invitation(v1::GetInvitationRequest { token: token(&call) }).await?;
    let person = invitation.person.unwrap_or_default();
    // Reuse the key after a mistake or a reload, because the authenticator app already has it. A URL can never supply the key.
    let sent = if call.problem.is_some() { call.fields.get("chave") } else { "" };
    let is_key = |text: &&str| BASE32_NOPAD.decode(text.as_bytes()).is_ok_and(|key| key.len() == KEY_BYTES);
    let key = match [sent, call.cookie(Cookie::Key)].into_iter().find(is_key) {
        Some(shown) => shown.to_owned(),
        None => secret()?,
    };
    let code = QrCode::new(format!("otpauth://totp/Plantao:{}?secret={key}&issuer=Plantao", person.login))
        .map_err(|_| Problem::field("chave"))?;
    let picture = code.render::<svg::Color<'_>>().module_dimensions(4, 4).build();
    let picture = &picture[picture.find("<svg").unwrap_or(0)..];
    let form = Form { person, needs_code: invitation.needs_second_factor, key: &key, picture };
    Ok(([call.set_cookie(Cookie::Key, &key)], call.page(None, "Convite", &form)?).into_response())
}

pub(super) async fn accept(mut call: Call) -> Answer {
    match enrol(&call).await {
        Ok(codes) => {
            let page = call.page(None, "Convite", &Enrolled { codes: &codes })?;
            // The key is a second factor from here on, and must not stay in the browser.
            Ok(([call.set_cookie(Cookie::Key, "")], page).into_response())
        }
        Err(problem) => {
            call.problem = Some(problem);
            form(call).await
        }
    }
}

/// Returns the recovery codes.
async fn enrol(call: &Call) -> Result<Vec<String>, Problem> {
    call.count_attempt()?;
    let fields = &call.fields;
    if compose(fields.get("senha")) != compose(fields.get("repetida")) {
        return Err(Problem::invalid("As duas senhas são diferentes."));
    }
    let mut request = v1::EnrolRequest {
        token: token(call),
        password: fields.get("senha").into(),
        code: fields.get("codigo").into(),
        ..Default::default()
    };
    if fields.has("codigo") {
        request.authenticator_key =
            BASE32_NOPAD.decode(fields.get("chave").as_bytes()).map_err(|_| Problem::field("chave"))?.into();
        request.recovery_codes = (0..RECOVERY_CODES)
            .map(|_| secret().map(|text| format!("{}-{}", &text[..5], &text[5..10])))
            .collect::<Result<_, _>>()?;
    }
    call.sight.cluster().enrol(request.clone()).await?;
    Ok(request.recovery_codes)
}

fn token(call: &Call) -> String {
    call.head.uri.path().rsplit('/').next().unwrap_or_default().to_owned()
}
