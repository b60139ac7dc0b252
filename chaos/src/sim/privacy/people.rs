//! The data protection officer and the manager. Erasures and rotations need their sessions, which each key rotation ends.

use super::now;
use anyhow::ensure;
use bytes::Bytes;
use plantao_client::Cluster;
use plantao_client::services::{ActingPerson, LINEARIZABLE};
use plantao_net::time::signed_millis;
use plantao_node_store::crypto::login_factors;
use plantao_proto::public::v1;
use std::time::Duration;

const PASSWORD: &str = "cavalo azul na ponte";
const TOTP_KEY: &[u8] = b"12345678901234567890";
/// Logins use recovery codes first, because the authenticator gives only one code per [`CODE_EVERY`], and a node with a wrong
/// clock rejects that code.
const RECOVERY_CODES: usize = 16;
const CODE_EVERY: Duration = Duration::from_secs(30);
/// The error code for a session that has ended.
const NO_SESSION_CODE: u32 = 1803;

pub(super) struct PrivacyStaff {
    web_app: Cluster,
    officer: StaffLogin,
    manager: StaffLogin,
}

struct StaffLogin {
    name: &'static str,
    token: Option<String>,
    used_codes: usize,
    /// The time at which the authenticator shows an unused code.
    next_code_at: Duration,
}

impl PrivacyStaff {
    /// Creates both accounts: the operator invites them, and the manager confirms the officer.
    pub(super) async fn create_accounts(web_app: Cluster, operator: &Cluster) -> anyhow::Result<Self> {
        let login = |name| StaffLogin { name, token: None, used_codes: 0, next_code_at: now() + CODE_EVERY };
        let mut people = Self { web_app, officer: login("encarregada"), manager: login("gerente") };
        for (login, role) in [(people.manager.name, "manager"), (people.officer.name, "dpo")] {
            let (login, name) = (login.to_owned(), format!("Ana {login}"));
            let request = v1::InvitePersonRequest { login, name, role: role.into(), ..Default::default() };
            let invited = Box::pin(operator.invite(request)).await?;
            if role == "dpo" {
                let person_id = invited.person.id;
                let change = v1::PersonChange::Confirm.into();
                let request = v1::ManagePersonRequest { person_id, change, ..Default::default() };
                people.manager().await?.manage_person(request).await?;
            }
            let request = v1::EnrolRequest {
                header: None,
                token: invited.token,
                password: PASSWORD.into(),
                code: current_totp_code(),
                authenticator_key: Bytes::from_static(TOTP_KEY),
                recovery_codes: (0..RECOVERY_CODES).map(recovery_code).collect(),
            };
            people.web_app.enrol(request).await?;
        }
        Ok(people)
    }

    pub(super) async fn officer(&mut self) -> anyhow::Result<Cluster> {
        self.officer.signed_in_client(&self.web_app).await
    }

    pub(super) async fn manager(&mut self) -> anyhow::Result<Cluster> {
        self.manager.signed_in_client(&self.web_app).await
    }
}

impl StaffLogin {
    /// Returns a client that acts for this person. Signs in first, unless the last session is still valid.
    async fn signed_in_client(&mut self, web_app: &Cluster) -> anyhow::Result<Cluster> {
        if let Some(token) = self.token.clone() {
            match web_app.get_session(v1::GetSessionRequest { read: Some(LINEARIZABLE), token }).await {
                Err(error) if error.code() == Some(NO_SESSION_CODE) => self.token = None,
                answer => drop(answer?),
            }
        }
        let token = match self.token.clone() {
            Some(token) => token,
            None => {
                let login = self.name.into();
                let password = PASSWORD.into();
                let code = self.unused_second_factor_code()?;
                web_app.sign_in(v1::SignInRequest { login, password, code, ..Default::default() }).await?
            }
        };
        let client = web_app.acting_for(&ActingPerson::Session { token: &token, unit: "" })?;
        self.token = Some(token);
        Ok(client)
    }

    /// Returns an unused second-factor code.
    fn unused_second_factor_code(&mut self) -> anyhow::Result<String> {
        if self.used_codes < RECOVERY_CODES {
            self.used_codes += 1;
            return Ok(recovery_code(self.used_codes - 1));
        }
        ensure!(now() >= self.next_code_at, "the authenticator shows a code that was used");
        self.next_code_at = now() + CODE_EVERY;
        Ok(current_totp_code())
    }
}

fn current_totp_code() -> String {
    login_factors::totp_code(TOTP_KEY, signed_millis(now()))
}

fn recovery_code(nth: usize) -> String {
    format!("RESERVA{nth:03}")
}
