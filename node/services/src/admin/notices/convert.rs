//! Converts e-mail settings between protobuf messages and domain types.

use plantao_domain::notices::{Mail, Password, Security};
use plantao_domain::{Command, View, rows};
use plantao_node_data::requests::Error;
use plantao_proto::admin::v1::{self, MailSecurity};

pub(super) fn mail(wire: v1::Mail) -> Mail {
    let security = match wire.security() {
        MailSecurity::Unspecified if wire.server.ends_with(":465") => Security::Tls,
        MailSecurity::Unspecified | MailSecurity::Starttls => Security::StartTls,
        MailSecurity::Tls => Security::Tls,
        MailSecurity::None => Security::Plain,
    };
    let v1::Mail { server, roots_pem: roots, user, password, from, to, contact, .. } = wire;
    Mail { server, security, roots, user, password: Password(password), from, to, contact }
}

pub(super) fn set(mail: Mail) -> Command {
    Command::SetMail(mail)
}

pub(super) fn settings(view: &dyn View) -> Result<v1::GetMailResponse, Error> {
    let Mail { server, security, roots: roots_pem, user, from, to, contact, .. } = rows::mail(view)?;
    let security = match security {
        Security::StartTls => MailSecurity::Starttls,
        Security::Tls => MailSecurity::Tls,
        Security::Plain => MailSecurity::None,
    };
    let mail =
        v1::Mail { server, security: security.into(), roots_pem, user, password: String::new(), from, to, contact };
    Ok(v1::GetMailResponse {
        mail: Some(mail),
        waiting: rows::outbox(view)?.into_iter().map(|notice| notice.subject).collect(),
    })
}
