//! Converts e-mail settings between protobuf messages and domain types.

use crate::monitoring::notices::monitor_origin;
use crate::monitoring::notices::wording::written;
use plantao_domain::notices::{Mail, Password, Security};
use plantao_domain::{Command, View, rows};
use plantao_node_data::requests::Error;
use plantao_node_store::chunks::zone::Zone;
use plantao_proto::admin::v1::{self, MailSecurity};

/// Returns the e-mail settings that result from applying `request` to the stored settings.
pub(super) fn changed(view: &dyn View, request: &v1::SetMailRequest) -> Result<Mail, Error> {
    let (old, new) = (rows::mail(view)?, mail(request.mail.clone().unwrap_or_default()));
    let pick = |keep| if keep { &old } else { &new };
    let mut mail = Mail {
        from: pick(request.keep_from).from.clone(),
        to: pick(request.keep_to).to.clone(),
        contact: pick(request.keep_contact).contact.clone(),
        monitor: request
            .monitor
            .clone()
            .map_or_else(|| old.monitor.clone(), |url| (!url.is_empty()).then_some(Password(url))),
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

fn mail(wire: v1::Mail) -> Mail {
    let security = match wire.security() {
        MailSecurity::Unspecified if wire.server.ends_with(":465") => Security::Tls,
        MailSecurity::Unspecified | MailSecurity::Starttls => Security::StartTls,
        MailSecurity::Tls => Security::Tls,
        MailSecurity::None => Security::Plain,
    };
    let v1::Mail { server, roots_pem: roots, user, password, from, to, contact, .. } = wire;
    Mail { server, security, roots, user, password: Password(password), from, to, contact, monitor: None }
}

pub(super) fn is_stored(view: &dyn View, mail: &Mail) -> Result<bool, Error> {
    Ok(rows::mail(view)? == *mail)
}

pub(super) fn set(mail: Mail) -> Command {
    Command::SetMail(mail)
}

pub(super) fn settings(view: &dyn View, zone: &Zone) -> Result<v1::GetMailResponse, Error> {
    let Mail { server, security, roots: roots_pem, user, from, to, contact, monitor, .. } = rows::mail(view)?;
    let security = match security {
        Security::StartTls => MailSecurity::Starttls,
        Security::Tls => MailSecurity::Tls,
        Security::Plain => MailSecurity::None,
    };
    let mail =
        v1::Mail { server, security: security.into(), roots_pem, user, password: String::new(), from, to, contact };
    Ok(v1::GetMailResponse {
        mail: Some(mail),
        monitor: monitor.and_then(|url| monitor_origin(&url.0)).unwrap_or_default(),
        waiting: rows::outbox(view)?.into_iter().map(|notice| written(notice, zone).subject).collect(),
    })
}
