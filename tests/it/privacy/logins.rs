//! Who can sign in after a reset, a dismissal and a restore, and what a receptionist's login may do.

use super::{PASSWORD, People, is_in_todo};
use crate::archive::BackupFixture;
use plantao_client::services::ActingPerson;
use plantao_client::{Cluster, Error};
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{DAY, random_id, refusal_code};
use plantao_test_harness::wait::until;

const UNKNOWN_OBJECT: u32 = 1201;
const NO_LINK: u32 = 1803;
const NEEDS_MANAGER: u32 = 1813;

/// Invites a receptionist, and returns the token from the invitation link.
async fn invite(manager: &Cluster, clinic: &BackupFixture, login: &str) -> String {
    let (name, role, unit_ids) = (login.into(), "reception".into(), vec![clinic.world.centro.unit.to_wire()]);
    let request = wire::InvitePersonRequest { login: login.into(), name, role, unit_ids, ..Default::default() };
    manager.invite(request).await.unwrap().token
}

async fn enrol(web_app: &Cluster, token: String) -> Result<(), Error> {
    web_app.enrol(wire::EnrolRequest { token, password: PASSWORD.into(), ..Default::default() }).await.map(drop)
}

async fn sign_in(web_app: &Cluster, login: &str) -> Result<String, Error> {
    web_app.sign_in(wire::SignInRequest { login: login.into(), password: PASSWORD.into(), ..Default::default() }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn logins_lose_access_after_a_restore_reset_or_dismissal() {
    let mut clinic = BackupFixture::start(&[]).await;
    let people = People::create_in(&clinic.world).await;
    let person = format!("plantao --endpoint {} person", clinic.world.cluster.node("centro").public_address());
    let (web_app, manager) = (&people.web_app, people.manager().await);
    for login in ["julia", "paulo"] {
        enrol(web_app, invite(&manager, &clinic, login).await).await.unwrap();
    }
    clinic.world.cluster.assert_digests_agree().await;
    clinic.run_expecting(0, "plantao backup attach disco --node centro");
    let staff_wait =
        async || web_app.get_condition(wire::GetConditionRequest::default()).await.unwrap().staff_await_readmission;
    assert!(!staff_wait().await);

    // The backup does not know that Paulo leaves.
    clinic.run_expecting(0, &format!("{person} end paulo --yes"));
    clinic.world.cluster.kill_all().await;
    clinic.assert_prints(1, &clinic.restore_command("engano", "--from disco --manager julia"), "[gerente]");
    clinic.run_expecting(0, &format!("rm -r centro/data && {}", clinic.restore_command("centro/data", "--from disco")));
    clinic.world.cluster.start_node("centro").await;
    assert!(is_in_todo(&clinic, "readmission"));
    assert!(staff_wait().await);
    assert_eq!(refusal_code(sign_in(web_app, "julia").await), NEEDS_MANAGER);
    clinic.assert_prints(6, &format!("{person} confirm paulo"), "PLT-1813");
    clinic.run_expecting(0, &format!("{person} confirm gerente --recovery-file papel.txt"));
    people.readmit(|one| one.login != "paulo").await;
    sign_in(web_app, "julia").await.unwrap();
    assert_eq!(refusal_code(sign_in(web_app, "paulo").await), NEEDS_MANAGER);
    assert!(staff_wait().await, "one unconfirmed person is enough");

    // The only manager loses her phone. The invitation that she had made is void, and her new login waits for the recovery key.
    let unused = invite(&people.manager().await, &clinic, "lucia").await;
    let reset = clinic.run_json(0, &format!("{person} reset gerente"));
    let token = reset["link"].as_str().unwrap().rsplit('/').next().unwrap().to_owned();
    let open = || web_app.get_invitation(wire::GetInvitationRequest { token: token.clone() });
    assert_eq!(refusal_code(enrol(web_app, unused).await), NO_LINK);
    assert!(open().await.is_err() && is_in_todo(&clinic, "manager-waits"));
    let todo = clinic.run_json(0, "plantao todo");
    let waiting = todo["items"].as_array().unwrap().iter().find(|item| item["id"] == "manager-waits").unwrap();
    assert!(waiting.to_string().contains("person confirm LOGIN --ask-paper"), "{waiting}");
    clinic.assert_prints(6, &format!("{person} confirm gerente"), "PLT-1813");
    clinic.run_expecting(0, &format!("{person} confirm gerente --recovery-file papel.txt"));
    assert!(open().await.is_ok() && !is_in_todo(&clinic, "manager-waits"));
}

#[tokio::test(flavor = "multi_thread")]
async fn reception_revokes_a_consent_without_reading_its_content() {
    let clinic = BackupFixture::start(&[]).await;
    let (people, patient_id) = (People::create_in(&clinic.world).await, clinic.world.patients[0].to_wire());
    enrol(&people.web_app, invite(&people.manager().await, &clinic, "julia").await).await.unwrap();
    let token = sign_in(&people.web_app, "julia").await.unwrap();
    clinic.world.cluster.assert_digests_agree().await;
    let reception = people.web_app.acting_for(&ActingPerson::Session { token: &token, unit: "centro" }).unwrap();
    let list = |to_revoke| {
        reception.list_consents(wire::ListConsentsRequest {
            patient_id: patient_id.clone(),
            to_revoke,
            ..Default::default()
        })
    };
    assert_eq!(refusal_code(list(false).await), 1001);
    let consent_id = list(true).await.unwrap().consents.remove(0).id;
    assert_eq!(
        refusal_code(
            reception.get_consent(wire::GetConsentRequest { read: None, consent_id: consent_id.clone() }).await
        ),
        1001
    );
    reception
        .revoke_consent(wire::RevokeConsentRequest { consent_id, seen_version: 1, ..Default::default() })
        .await
        .unwrap();
    assert!(list(true).await.unwrap().consents[0].revoked);

    let (unit_id, from_ms) = (clinic.world.centro.unit.to_wire(), crate::archive::START);
    for _ in 0..150 {
        let day = wire::OpenAgendaRequest { read: None, unit_id: unit_id.clone(), from_ms, to_ms: from_ms + DAY };
        reception.open_agenda(day).await.unwrap();
    }
    let officer = people.officer().await;
    let views = until("the reads to reach the trail", || async {
        let request = wire::ListAccessesRequest { patient_id: patient_id.clone(), ..Default::default() };
        let mut views = officer.patient_accesses_with_gaps(request).await.unwrap().0;
        views.retain(|access| access.entry.as_ref().unwrap().object_kind == "agenda");
        if views.iter().map(|access| access.repetitions + 1).sum::<u32>() == 150 { Ok(views) } else { Err(views) }
    });
    assert!(views.await.len() <= 2, "one for each day, and midnight may fall between them");
    let mistyped = wire::ListAccessesRequest { patient_id: random_id().to_wire(), ..Default::default() };
    assert_eq!(refusal_code(officer.patient_accesses_with_gaps(mistyped).await), UNKNOWN_OBJECT);
    let mistyped = wire::ListEntriesRequest { patient_id: random_id().to_wire(), ..Default::default() };
    assert_eq!(refusal_code(officer.list_entries(mistyped).await), UNKNOWN_OBJECT);
}
