//! A forbidden request from a backup client gets a clear refusal, and changes nothing.

use super::{Computer, FULL_DISK, MIB, ResticFixture};
use crate::privacy::rotation::{confirm_recovery_key, propose_rotation};
use crate::privacy::{People, wait_for_rotation};
use plantao_proto::public::v1::{self as wire, RotationStage};
use plantao_test_harness::clinic::world::refusal_code;
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_test_needs::has_tools;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn backup_account_needs_approval_is_isolated_and_ends_at_key_rotation() {
    if !has_tools("curl") {
        return;
    }
    let mut fixture = ResticFixture::start(&[]).await;
    let people = People::create_in(&fixture.clinic.world).await;
    let computer = hand_over(&fixture, &people, "caixa").await;
    let other_computer = hand_over(&fixture, &people, "raio-x").await;
    let (pack, other_pack) = (fixture.write_pack("pack", 2 * MIB + 7), fixture.write_pack("other", 3 * MIB));
    fixture.assert_response(&computer, &format!("--data-binary @pack {pack}"), 200, "");
    fixture.assert_response(&computer, "--data-binary first config", 200, "");

    let before = fixture.stored_sizes_and_chunks().await;
    fixture.assert_response(&computer, &format!("--data-binary @pack {pack}"), 200, "");
    fixture.assert_response(&computer, "--data-binary first config", 200, "");
    let mut thief = computer.clone();
    thief.secrets.account_password.clone_from(&other_computer.secrets.account_password);
    fixture.assert_response(&thief, &pack, 401, "PLT-1901");
    fixture.assert_response(&thief, &format!("--data-binary @other {other_pack}"), 401, "PLT-1901");
    fixture.assert_response(&other_computer, &format!("../caixa/{pack}"), 403, "PLT-1902");
    fixture.assert_response(&other_computer, &pack, 404, "PLT-1911");
    fixture.assert_response(&computer, &format!("--data-binary @other {other_pack}"), 507, "PLT-1905");
    fixture.assert_response(&other_computer, &format!("--data-binary @pack {other_pack}"), 400, "PLT-1903");
    fixture.assert_response(&computer, &format!("--data-binary @other {pack}"), 400, "PLT-1903");
    fixture.assert_response(&computer, "--data-binary second config", 403, "PLT-1904");
    fixture.assert_response(&computer, &format!("--request DELETE {pack}"), 403, "PLT-1904");
    fixture.assert_response(&computer, "--request DELETE .", 403, "computer remove");
    fixture.assert_response(&computer, &format!("--range 9999999- {pack}"), 416, "");
    fixture.restart(&["centro"], &[FULL_DISK]).await;
    fixture.assert_response(&other_computer, &format!("--data-binary @other {other_pack}"), 507, "PLT-2410");
    assert_eq!(fixture.stored_sizes_and_chunks().await, before);

    // A full disk stops neither the clinic nor a restore.
    let world = &fixture.clinic.world;
    world
        .client_of("centro")
        .add_record(world.record_request(plantao_test_harness::clinic::world::random_id(), world.patients[0]))
        .await
        .unwrap();
    fixture.assert_response(&computer, &format!("--range 1048570-2097155 --output part {pack}"), 206, "");
    fixture.clinic.run_expecting(0, "tail -c +1048571 pack | head -c 1048586 | cmp - part");
    fixture.assert_response(&other_computer, "--request POST failed", 507, "PLT-1905");
    let in_portuguese = "--header Accept-Language:pt-BR --request DELETE ";
    fixture.assert_response(&computer, in_portuguese, 403, "não pode apagar o próprio repositório");
    assert!(fixture.state_of(&other_computer).await.failed_at_ms > 0);

    confirm_recovery_key(world, propose_rotation(world).await).await;
    people.confirm_rotation().await;
    wait_for_rotation(&fixture.operator(), |rotation| rotation.stage() == RotationStage::Done).await;
    fixture.assert_response(&computer, "keys/", 401, "PLT-1907");
    until("status to name the account", || async {
        let text = output_text(&fixture.clinic.terminal.run(world, "plantao status"));
        if text.contains("PLT-2362") { Ok(()) } else { Err(text) }
    })
    .await;
    fixture.operator().renew_account(wire::RenewAccountRequest { header: None, name: "caixa".into() }).await.unwrap();
    let renewed = hand_over(&fixture, &people, "caixa").await;
    assert_eq!(renewed.secrets.restic_password, computer.secrets.restic_password);
    fixture.assert_response(&computer, &pack, 401, "PLT-1901");
    fixture.assert_response(&renewed, &format!("--output whole {pack}"), 200, "");
    fixture.clinic.run_expecting(0, "cmp pack whole");

    for node in ["centro", "jardins", "cofre"] {
        let (account, restic) = (&renewed.secrets.account_password, &renewed.secrets.restic_password);
        fixture.clinic.run_expecting(1, &format!("grep -rqF -e {account} -e {restic} {node}/"));
    }
}

async fn hand_over(fixture: &ResticFixture, people: &People, name: &str) -> Computer {
    let (operator, number) = (fixture.operator(), fixture.request_passwords(name, 4 * MIB).await);
    let confirmation = wire::ConfirmHandoverRequest { header: None, name: name.to_owned(), number };
    assert_eq!(refusal_code(operator.collect_secrets(name.to_owned()).await), 1910);
    assert_eq!(refusal_code(operator.confirm_handover(confirmation.clone()).await), 1001);
    people.manager().await.confirm_handover(confirmation).await.unwrap();
    let computer = fixture.collect_passwords(name, "").await;
    assert_eq!(refusal_code(operator.collect_secrets(name.to_owned()).await), 1910, "each handover is confirmed anew");
    computer
}

impl ResticFixture {
    /// Writes a file, and gives its path in a repository.
    pub(super) fn write_pack(&self, file: &str, bytes: u64) -> String {
        self.write_random_file(file, bytes);
        format!("data/{}", &output_text(&self.clinic.run_expecting(0, &format!("sha256sum {file}")))[..64])
    }

    /// Asserts the response to a request. `request` is curl's options, followed by a path in the computer's repository.
    #[track_caller]
    pub(super) fn assert_response(&self, computer: &Computer, request: &str, status: u16, words: &str) {
        let (options, path) = request.rsplit_once(' ').unwrap_or(("", request));
        let (root, url) = (computer.root(), computer.url());
        let curl = format!("curl --silent --cacert {root} --write-out ' %{{http_code}}' {options} {url}{path}");
        let text = output_text(&self.clinic.terminal.run(&self.clinic.world, &curl));
        assert!(text.ends_with(&format!(" {status}")) && text.contains(words), "{request}: {text:.300}");
    }

    /// Returns the size of each repository, and the chunk files of their node.
    async fn stored_sizes_and_chunks(&self) -> (Vec<u64>, String) {
        let used = self.list_computers().await.computers.iter().map(|computer| computer.used_bytes).collect();
        (used, output_text(&self.clinic.run_expecting(0, "find centro/data/chunks -type f -size +500k | sort")))
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn failed_run_marks_only_its_snapshot_incomplete_and_bad_passwords_are_throttled() {
    let Some(restic) = super::restic_programs().pop().filter(|_| has_tools("curl")) else { return };
    let fixture = ResticFixture::start(&[super::NO_MANAGER]).await;
    let computer = fixture.add_computer("caixa", &restic).await;
    fixture.write_random_file("dados/a", 100);
    let incomplete = || fixture.computer_json("restore caixa")["incomplete_snapshots"].as_array().unwrap().len();
    computer.run_ok("backup dados");
    fixture.assert_response(&computer, "--output /dev/null config", 200, "");
    fixture.assert_response(&computer, "--data-binary '' failed", 200, "noted");
    assert_eq!(incomplete(), 0, "that run made no snapshot");
    computer.run_ok("backup dados");
    fixture.assert_response(&computer, "--data-binary '' failed", 200, "noted");
    assert_eq!(incomplete(), 1);

    let mut thief = computer.clone();
    thief.secrets.account_password.push('0');
    (0..30).for_each(|_| fixture.assert_response(&thief, "config", 401, "PLT-1901"));
    fixture.assert_response(&thief, "config", 429, "wait a minute");
}
