//! Erasure and key rotation on real nodes. This file has the two people who decide both, and the waits for each stage.

mod charts;
mod copy;
mod doubted;
mod dpo;
mod dpo_commands;
mod erasure;
mod interrupted;
mod logins;
mod missed_rotation;
mod released;
pub(crate) mod rotation;
pub(crate) mod runbooks;
mod search;

use crate::archive::BackupFixture;
use bytes::Bytes;
use plantao_client::services::{ActingPerson, LINEARIZABLE};
use plantao_client::{Cluster, Id};
use plantao_node_store::crypto::login_factors;
use plantao_proto::public::v1::{self as wire, ErasureBasis, ErasureStage, RotationStage};
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::wait::until;
use std::sync::Mutex;

/// The setting with which seven days last about ten seconds.
pub(crate) const QUICK: &str = "privacy.minute=1ms";
const PASSWORD: &str = "cavalo azul na ponte";
/// Each sign-in uses up one recovery code. An authenticator would give only one code in thirty seconds.
const RECOVERY_CODES: usize = 16;

/// A cluster's data protection officer and manager. They sign in again when a rotation or a restore has ended their sessions.
pub(crate) struct People {
    pub(crate) web_app: Cluster,
    officer: Login,
    manager: Login,
}

struct Login {
    name: &'static str,
    password: &'static str,
    /// The second factor of each sign-in.
    codes: Vec<String>,
    /// The token of the last session, and the number of used codes.
    session: Mutex<(String, usize)>,
}

impl Login {
    fn new(name: &'static str, password: &'static str, codes: Vec<String>) -> Self {
        Self { name, password, codes, session: Mutex::default() }
    }
}

impl People {
    /// Creates both people in a [`ClinicFixture`] that has none.
    pub(crate) async fn create_in(world: &ClinicFixture) -> Self {
        let client = |who| world.cluster.client(who, &["centro", "jardins"]);
        Self::create_accounts(client("rede/web/pagina"), &client("rede/manager/gerencia")).await
    }

    /// Creates both people in a cluster without a manager. `web_app` needs the role `web`, and `inviter` the role `manager`.
    pub(crate) async fn create_accounts(web_app: Cluster, inviter: &Cluster) -> Self {
        Self::create_accounts_at(web_app, inviter, jiff::Timestamp::now()).await
    }

    /// Like `create_accounts`, for a cluster whose clocks show `now`.
    pub(crate) async fn create_accounts_at(web_app: Cluster, inviter: &Cluster, now: jiff::Timestamp) -> Self {
        let codes: Vec<String> = (0..RECOVERY_CODES).map(|nth| format!("RESERVA{nth:03}")).collect();
        let login = |name| Login::new(name, PASSWORD, codes.clone());
        let people = Self { web_app, officer: login("encarregada"), manager: login("gerente") };
        for (login, role) in [(&people.manager, "manager"), (&people.officer, "dpo")] {
            let (login, name) = (login.name.to_owned(), format!("Ana {}", login.name));
            let request = wire::InvitePersonRequest { login, name, role: role.into(), ..Default::default() };
            let invited = inviter.invite(request).await.unwrap();
            if role == "dpo" {
                let (person_id, change) = (invited.person.id, wire::PersonChange::Confirm.into());
                let request = wire::ManagePersonRequest { person_id, change, ..Default::default() };
                people.manager().await.manage_person(request).await.unwrap();
            }
            let key = Bytes::from_static(b"12345678901234567890");
            let request = wire::EnrolRequest {
                header: None,
                token: invited.token,
                password: PASSWORD.into(),
                code: login_factors::totp_code(&key, now.as_millisecond()),
                authenticator_key: key,
                recovery_codes: codes.clone(),
            };
            people.web_app.enrol(request).await.unwrap();
        }
        people
    }

    /// A client with the officer's session.
    pub(crate) async fn officer(&self) -> Cluster {
        self.session(&self.officer).await
    }

    /// A client with the manager's session.
    pub(crate) async fn manager(&self) -> Cluster {
        self.session(&self.manager).await
    }

    /// After a restore, the manager confirms those who still work at the clinic.
    pub(crate) async fn readmit(&self, stays: impl Fn(&wire::Person) -> bool) {
        let manager = self.manager().await;
        let listed = manager.list_people(Default::default()).await.unwrap().people;
        for person in listed.into_iter().filter(|person| person.awaits_readmission && stays(person)) {
            let (person_id, change) = (person.id, wire::PersonChange::Confirm.into());
            manager.manage_person(wire::ManagePersonRequest { person_id, change, ..Default::default() }).await.unwrap();
        }
    }

    async fn session(&self, login: &Login) -> Cluster {
        let (mut token, used) = login.session.lock().unwrap().clone();
        let look_up = |token| self.web_app.get_session(wire::GetSessionRequest { read: Some(LINEARIZABLE), token });
        if token.is_empty() || look_up(token.clone()).await.is_err() {
            let (name, password, code) = (login.name.into(), login.password.into(), login.codes[used].clone());
            let request = wire::SignInRequest { login: name, password, code, ..Default::default() };
            token = self.web_app.sign_in(request).await.unwrap();
            // A follower knows the session only once it has applied it.
            look_up(token.clone()).await.unwrap();
            *login.session.lock().unwrap() = (token.clone(), used + 1);
        }
        self.web_app.acting_for(&ActingPerson::Session { token: &token, unit: "" }).unwrap()
    }

    /// The officer requests an erasure and the manager confirms it. Returns the erasure's number. The patients must have no chart
    /// and no future booking, or a last chart entry that is twenty years old.
    pub(crate) async fn begin_erasure(&self, patients: &[Id]) -> u32 {
        let patient_ids = patients.iter().map(|patient| patient.to_wire()).collect();
        let request = wire::RequestErasureRequest { header: None, patient_ids, basis: ErasureBasis::Request.into() };
        let number = self.officer().await.request_erasure(request).await.unwrap().version;
        self.manager().await.confirm_erasure(wire::ConfirmErasureRequest { header: None, number }).await.unwrap();
        number
    }

    /// Like `begin_erasure`, and then waits until the keys are destroyed. The nodes need [`QUICK`].
    pub(crate) async fn erase(&self, patients: &[Id]) -> u32 {
        let number = self.begin_erasure(patients).await;
        wait_for_erasure(&self.officer().await, number, |erasure| erasure.stage() == ErasureStage::Erased).await;
        number
    }

    /// Waits until the operator has typed the new recovery key back, and confirms that rotation as the manager.
    pub(crate) async fn confirm_rotation(&self) {
        let manager = self.manager().await;
        let rotation = wait_for_rotation(&manager, |rotation| rotation.stage() == RotationStage::AwaitsManager).await;
        manager
            .confirm_rotation(wire::ConfirmRotationRequest { header: None, rotation_id: rotation.id })
            .await
            .unwrap();
    }
}

pub(crate) async fn wait_for_erasure(
    reader: &Cluster,
    number: u32,
    is_reached: impl Fn(&wire::Erasure) -> bool,
) -> wire::Erasure {
    until("a stage of the erasure", || async {
        let request = wire::ListErasuresRequest { read: Some(LINEARIZABLE), page: None };
        let erasures = reader.list_erasures(request).await.map_err(|error| error.to_string())?.erasures;
        let erasure = erasures.into_iter().find(|erasure| erasure.number == number).ok_or("it is not listed")?;
        if is_reached(&erasure) { Ok(erasure) } else { Err(format!("{erasure:?}")) }
    })
    .await
}

pub(crate) async fn wait_for_report(
    reader: &Cluster,
    number: u32,
    is_reached: impl Fn(&wire::GetErasureReportResponse) -> bool,
) -> wire::GetErasureReportResponse {
    until("a state of the erasure's report", || async {
        let request = wire::GetErasureReportRequest { read: Some(LINEARIZABLE), number };
        let report = reader.get_erasure_report(request).await.map_err(|error| error.to_string())?;
        if is_reached(&report) { Ok(report) } else { Err(format!("{:?}", report.places)) }
    })
    .await
}

/// Waits for a rotation. The key switch ends all sessions, so a `reader` that waits past it must use a certificate.
pub(crate) async fn wait_for_rotation(
    reader: &Cluster,
    is_reached: impl Fn(&wire::Rotation) -> bool,
) -> wire::Rotation {
    until("a stage of the rotation", || async {
        let request = wire::GetPrivacyRequest { read: Some(LINEARIZABLE) };
        let privacy = reader.get_privacy(request).await.map_err(|error| error.to_string())?;
        let rotation = privacy.keys.and_then(|keys| keys.rotation).ok_or("there is none")?;
        if is_reached(&rotation) { Ok(rotation) } else { Err(format!("{rotation:?}")) }
    })
    .await
}

/// Whether `plantao todo` has this item.
fn is_in_todo(clinic: &BackupFixture, id: &str) -> bool {
    clinic.run_json(0, "plantao todo")["items"].as_array().unwrap().iter().any(|item| item["id"] == id)
}
