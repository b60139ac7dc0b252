//! A restore or the reset of an approver cancels the erasures that wait, and `plantao todo` says so until the officer has requested them again.

use super::{People, charts, is_listed};
use crate::archive::BackupFixture;
use plantao_client::Id;
use plantao_proto::public::v1::ListPeopleRequest;

#[tokio::test(flavor = "multi_thread")]
async fn the_list_names_an_erasure_that_a_restore_has_cancelled() {
    let mut clinic = BackupFixture::start(&[]).await;
    let (people, patients) = (People::of(&clinic.world).await, charts::register(&clinic.world, 2).await);
    let cancelled = format!("cancelled-{}", people.begin_erasure(&patients).await);
    clinic.world.cluster.digests_agree().await;
    clinic.output(0, "plantao backup attach disco --node centro");
    assert!(!is_listed(&clinic, "new-certificates"));

    clinic.world.cluster.kill_all().await;
    clinic.output(
        0,
        &format!("rm -r centro/data && {}", clinic.restore("centro/data", "--from disco --manager gerente")),
    );
    clinic.world.cluster.run_node("centro").await;
    people.readmit(|_| true).await;
    assert!(is_listed(&clinic, "new-certificates") && is_listed(&clinic, "former-keys"));
    for patient in patients {
        assert!(is_listed(&clinic, &cancelled));
        people.begin_erasure(&[patient]).await;
    }
    assert!(!is_listed(&clinic, &cancelled));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_list_names_an_erasure_that_the_reset_of_an_approver_has_cancelled() {
    let clinic = BackupFixture::start(&[]).await;
    let (people, patients) = (People::of(&clinic.world).await, charts::register(&clinic.world, 1).await);
    let cancelled = format!("cancelled-{}", people.begin_erasure(&patients).await);
    assert!(!is_listed(&clinic, &cancelled));
    let manager = people.manager().await;
    let listed = manager.list_people(ListPeopleRequest::default()).await.unwrap().people;
    let officer = listed.iter().find(|person| person.role == "dpo").unwrap();
    manager.reset(Id::from_wire(&officer.id).unwrap()).await.unwrap();
    clinic.world.cluster.digests_agree().await;
    assert!(is_listed(&clinic, &cancelled));
}
