//! A restore or the reset of an approver cancels the erasures that wait, and `plantao todo` says so until the officer has requested them again.

use super::{People, charts, is_in_todo};
use crate::archive::BackupFixture;
use plantao_client::Id;
use plantao_proto::public::v1::ListPeopleRequest;

#[tokio::test(flavor = "multi_thread")]
async fn todo_lists_an_erasure_cancelled_by_a_restore() {
    let mut clinic = BackupFixture::start(&[]).await;
    let (people, patients) = (People::create_in(&clinic.world).await, charts::register(&clinic.world, 2).await);
    let cancelled = format!("cancelled-{}", people.begin_erasure(&patients).await);
    clinic.world.cluster.assert_digests_agree().await;
    clinic.run_expecting(0, "plantao backup attach disco --node centro");
    assert!(!is_in_todo(&clinic, "new-certificates"));

    clinic.world.cluster.kill_all().await;
    clinic.run_expecting(
        0,
        &format!("rm -r centro/data && {}", clinic.restore_command("centro/data", "--from disco --manager gerente")),
    );
    clinic.world.cluster.start_node("centro").await;
    people.readmit(|_| true).await;
    assert!(is_in_todo(&clinic, "new-certificates") && is_in_todo(&clinic, "former-keys"));
    for patient in patients {
        assert!(is_in_todo(&clinic, &cancelled));
        people.begin_erasure(&[patient]).await;
    }
    assert!(!is_in_todo(&clinic, &cancelled));
}

#[tokio::test(flavor = "multi_thread")]
async fn todo_lists_an_erasure_cancelled_by_an_approvers_reset() {
    let clinic = BackupFixture::start(&[]).await;
    let (people, patients) = (People::create_in(&clinic.world).await, charts::register(&clinic.world, 1).await);
    let cancelled = format!("cancelled-{}", people.begin_erasure(&patients).await);
    assert!(!is_in_todo(&clinic, &cancelled));
    let manager = people.manager().await;
    let listed = manager.list_people(ListPeopleRequest::default()).await.unwrap().people;
    let officer = listed.iter().find(|person| person.role == "dpo").unwrap();
    manager.reset_sign_in(Id::from_wire(&officer.id).unwrap()).await.unwrap();
    clinic.world.cluster.assert_digests_agree().await;
    assert!(is_in_todo(&clinic, &cancelled));
}
