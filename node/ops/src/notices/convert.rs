//! Converts e-mail settings between protobuf messages and the rules' types.

use crate::notices::monitor_origin;
use crate::notices::wording::with_subject_and_body;
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::ops::notices::{MailSettings, MailTlsMode, Password};
use plantao_node_rules::{View, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use plantao_proto::admin::v1::{self, MailSecurity};

/// Returns the e-mail settings that result from applying `request` to the stored settings.
pub(super) fn merged_mail_settings(view: &dyn View, request: &v1::SetMailRequest) -> Result<MailSettings, Error> {
    let old = rows::mail_settings(view)?;
    let new = parse_mail_settings(request.mail.clone().unwrap_or_default());
    let pick = |keep| if keep { &old } else { &new };
    let monitor = |url: String| (!url.is_empty()).then_some(Password(url));
    let mut mail = MailSettings {
        from: pick(request.keep_from).from.clone(),
        to: pick(request.keep_to).to.clone(),
        contact: pick(request.keep_contact).contact.clone(),
        monitor: request.monitor.clone().map_or_else(|| old.monitor.clone(), monitor),
        // A stored password is never sent to a different mail server.
        ..pick(request.keep_server).clone()
    };
    if request.new_login {
        mail.password = new.password;
        if !new.user.is_empty() {
            mail.user = new.user;
        }
    }
    Ok(mail)
}

fn parse_mail_settings(wire: v1::Mail) -> MailSettings {
    let security = match wire.security() {
        MailSecurity::Unspecified if wire.server.ends_with(":465") => MailTlsMode::Tls,
        MailSecurity::Unspecified | MailSecurity::Starttls => MailTlsMode::StartTls,
        MailSecurity::Tls => MailTlsMode::Tls,
        MailSecurity::None => MailTlsMode::Plain,
    };
    let v1::Mail { server, roots_pem: roots, user, password, from, to, contact, .. } = wire;
    MailSettings { server, security, roots, user, password: Password(password), from, to, contact, monitor: None }
}

pub(super) fn are_settings_stored(view: &dyn View, mail: &MailSettings) -> Result<bool, Error> {
    Ok(rows::mail_settings(view)? == *mail)
}

pub(super) fn get_mail_response(view: &dyn View, zone: &CalendarZone) -> Result<v1::GetMailResponse, Error> {
    let MailSettings { server, security, roots: roots_pem, user, from, to, contact, monitor, .. } =
        rows::mail_settings(view)?;
    let security = match security {
        MailTlsMode::StartTls => MailSecurity::Starttls,
        MailTlsMode::Tls => MailSecurity::Tls,
        MailTlsMode::Plain => MailSecurity::None,
    };
    let mail =
        v1::Mail { server, security: security.into(), roots_pem, user, password: String::new(), from, to, contact };
    let unsent = rows::unsent_notices(view)?;
    Ok(v1::GetMailResponse {
        mail: Some(mail),
        monitor: monitor.and_then(|url| monitor_origin(url.as_str())).unwrap_or_default(),
        waiting: unsent.into_iter().map(|notice| with_subject_and_body(notice, zone).subject).collect(),
    })
}
