//! An invited person chooses a password and sets up the authenticator app.

use super::words;
use crate::call::{Answer, Call};
use crate::problem::Problem;
use askama::Template;
use data_encoding::BASE32_NOPAD;
use plantao_client::services::secret;
use plantao_proto::public::v1;
use qrcode::QrCode;
use qrcode::render::svg;

const RECOVERY_CODES: usize = 8;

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
    // After a mistake the app keeps its key. A link never chooses one.
    let key = if call.problem.is_some() { call.fields.get("chave").to_owned() } else { secret()? };
    let code = QrCode::new(format!("otpauth://totp/Plantao:{}?secret={key}&issuer=Plantao", person.login))
        .map_err(|_| Problem::field("chave"))?;
    let picture = code.render::<svg::Color<'_>>().module_dimensions(4, 4).build();
    let picture = &picture[picture.find("<svg").unwrap_or(0)..];
    call.page(None, "Convite", &Form { person, needs_code: invitation.needs_second_factor, key: &key, picture })
}

pub(super) async fn accept(mut call: Call) -> Answer {
    match enrol(&call).await {
        Ok(codes) => call.page(None, "Convite", &Enrolled { codes: &codes }),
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
    if fields.get("senha") != fields.get("repetida") {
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
