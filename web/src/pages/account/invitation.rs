//! An invited person chooses a password and sets up the authenticator app.

use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::shared::words;
use crate::pages::shared::words::qr_code_svg;
use crate::server::cookies::Cookie;
use crate::session::browser_request::BrowserRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use data_encoding::BASE32_NOPAD;
use plantao_client::services::new_secret;
use plantao_net::normalize::compose_accents;
use plantao_proto::public::v1;

const RECOVERY_CODES: usize = 8;
const KEY_BYTES: usize = 20;

#[derive(Template)]
#[template(path = "invitation.html")]
struct InvitationForm<'a> {
    person: v1::Person,
    needs_code: bool,
    key: &'a str,
    picture: &'a str,
}

#[derive(Template)]
#[template(path = "enrolled.html")]
struct RecoveryCodesPage<'a> {
    codes: &'a [String],
}

pub(crate) async fn show_form(http: BrowserRequest) -> PageResult {
    let invitation =
        http.cluster_view.client().get_invitation(v1::GetInvitationRequest { token: invitation_token(&http) }).await?;
    let person = invitation.person.unwrap_or_default();
    // Reuse the key after a mistake or a reload, because the authenticator app already has it. A URL can never supply the key.
    let sent = if http.problem.is_some() { http.fields.get("chave") } else { "" };
    let is_key = |text: &&str| BASE32_NOPAD.decode(text.as_bytes()).is_ok_and(|key| key.len() == KEY_BYTES);
    let key = match [sent, http.cookie(Cookie::InvitationKey)].into_iter().find(is_key) {
        Some(shown) => shown.to_owned(),
        None => new_secret()?,
    };
    let uri = format!("otpauth://totp/Plantao:{}?secret={key}&issuer=Plantao", person.login);
    let picture = &qr_code_svg(&uri, 4).ok_or_else(|| Problem::bad_field("chave"))?;
    let form = InvitationForm { person, needs_code: invitation.needs_second_factor, key: &key, picture };
    Ok(([http.set_cookie(Cookie::InvitationKey, &key)], http.page(None, "Convite", &form)?).into_response())
}

pub(crate) async fn accept_invitation(mut http: BrowserRequest) -> PageResult {
    match enrol_account(&http).await {
        Ok(codes) => {
            let page = http.page(None, "Convite", &RecoveryCodesPage { codes: &codes })?;
            // The key is a second factor from here on, and must not stay in the browser.
            Ok(([http.set_cookie(Cookie::InvitationKey, "")], page).into_response())
        }
        Err(problem) => {
            http.problem = Some(problem);
            show_form(http).await
        }
    }
}

/// Returns the recovery codes.
async fn enrol_account(http: &BrowserRequest) -> Result<Vec<String>, Problem> {
    http.count_password_attempt()?;
    let fields = &http.fields;
    let differs = compose_accents(fields.get("senha")) != compose_accents(fields.get("repetida"));
    refuse_if(differs, "As duas senhas são diferentes.")?;
    let mut request = v1::EnrolRequest {
        token: invitation_token(http),
        password: fields.get("senha").into(),
        code: fields.get("codigo").into(),
        ..Default::default()
    };
    if fields.has("codigo") {
        request.authenticator_key =
            BASE32_NOPAD.decode(fields.get("chave").as_bytes()).map_err(|_| Problem::bad_field("chave"))?.into();
        request.recovery_codes = (0..RECOVERY_CODES)
            .map(|_| new_secret().map(|text| format!("{}-{}", &text[..5], &text[5..10])))
            .collect::<Result<_, _>>()?;
    }
    http.cluster_view.client().enrol(request.clone()).await?;
    Ok(request.recovery_codes)
}

fn invitation_token(http: &BrowserRequest) -> String {
    http.head.uri.path().rsplit('/').next().unwrap_or_default().to_owned()
}
