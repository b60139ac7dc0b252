//! A forbidden request from a backup client gets a clear refusal, and changes nothing.

use super::{Computer, FULL_DISK, MIB, Office};
use crate::privacy::rotation::{propose, type_back};
use crate::privacy::{People, wait_for_rotation};
use crate::support::world::code;
use plantao_proto::public::v1::{self as wire, RotationStage};
use plantao_test_needs::has_tools;
use plantao_tests::network::text;
use plantao_tests::wait::until;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_computer_needs_a_manager_keeps_to_its_own_repository_and_loses_its_account_in_a_rotation() {
    if !has_tools("curl") {
        return;
    }
    let mut office = Office::start(&[]).await;
    let people = People::of(&office.clinic.world).await;
    let computer = hand_over(&office, &people, "caixa").await;
    let other = hand_over(&office, &people, "raio-x").await;
    let (pack, other_pack) = (office.pack("pack", 2 * MIB + 7), office.pack("other", 3 * MIB));
    office.answers(&computer, &format!("--data-binary @pack {pack}"), 200, "");
    office.answers(&computer, "--data-binary first config", 200, "");

    let before = office.holdings().await;
    office.answers(&computer, &format!("--data-binary @pack {pack}"), 200, "");
    office.answers(&computer, "--data-binary first config", 200, "");
    let mut thief = computer.clone();
    thief.secrets.account_password.clone_from(&other.secrets.account_password);
    office.answers(&thief, &pack, 401, "PLT-1901");
    office.answers(&thief, &format!("--data-binary @other {other_pack}"), 401, "PLT-1901");
    office.answers(&other, &format!("../caixa/{pack}"), 403, "PLT-1902");
    office.answers(&other, &pack, 404, "PLT-1911");
    office.answers(&computer, &format!("--data-binary @other {other_pack}"), 507, "PLT-1905");
    office.answers(&other, &format!("--data-binary @pack {other_pack}"), 400, "PLT-1903");
    office.answers(&computer, &format!("--data-binary @other {pack}"), 400, "PLT-1903");
    office.answers(&computer, "--data-binary second config", 403, "PLT-1904");
    office.answers(&computer, &format!("--request DELETE {pack}"), 403, "PLT-1904");
    office.answers(&computer, "--request DELETE .", 403, "computer remove");
    office.answers(&computer, &format!("--range 9999999- {pack}"), 416, "");
    office.restart(&["centro"], &[FULL_DISK]).await;
    office.answers(&other, &format!("--data-binary @other {other_pack}"), 507, "PLT-2410");
    assert_eq!(office.holdings().await, before);

    // A full disk stops neither the clinic nor a restore.
    let world = &office.clinic.world;
    world.through("centro").add_record(world.record(crate::support::world::id(), world.patients[0])).await.unwrap();
    office.answers(&computer, &format!("--range 1048570-2097155 --output part {pack}"), 206, "");
    office.clinic.output(0, "tail -c +1048571 pack | head -c 1048586 | cmp - part");
    office.answers(&other, "--request POST failed", 507, "PLT-1905");
    assert!(office.state_of(&other).await.failed_at_ms > 0);

    type_back(world, propose(world).await).await;
    people.confirm_rotation().await;
    wait_for_rotation(&office.operator(), |rotation| rotation.stage() == RotationStage::Done).await;
    office.answers(&computer, "keys/", 401, "PLT-1907");
    until("status to name the account", || async {
        let said = text(&office.clinic.desk.run(world, "plantao status"));
        if said.contains("PLT-2362") { Ok(()) } else { Err(said) }
    })
    .await;
    office.operator().renew_account(wire::RenewAccountRequest { header: None, name: "caixa".into() }).await.unwrap();
    let renewed = hand_over(&office, &people, "caixa").await;
    assert_eq!(renewed.secrets.restic_password, computer.secrets.restic_password);
    office.answers(&computer, &pack, 401, "PLT-1901");
    office.answers(&renewed, &format!("--output whole {pack}"), 200, "");
    office.clinic.output(0, "cmp pack whole");

    for node in ["centro", "jardins", "cofre"] {
        let (account, restic) = (&renewed.secrets.account_password, &renewed.secrets.restic_password);
        office.clinic.output(1, &format!("grep -rqF -e {account} -e {restic} {node}/"));
    }
}

async fn hand_over(office: &Office, people: &People, name: &str) -> Computer {
    let (operator, number) = (office.operator(), office.ask_for(name, 4 * MIB).await);
    let confirmation = wire::ConfirmHandoverRequest { header: None, name: name.to_owned(), number };
    assert_eq!(code(operator.collect_secrets(name.to_owned()).await), 1910);
    assert_eq!(code(operator.confirm_handover(confirmation.clone()).await), 1001);
    people.manager().await.confirm_handover(confirmation).await.unwrap();
    let computer = office.collect(name, "").await;
    assert_eq!(code(operator.collect_secrets(name.to_owned()).await), 1910, "each handover is confirmed anew");
    computer
}

impl Office {
    /// Writes a file, and gives its path in a repository.
    pub(super) fn pack(&self, file: &str, bytes: u64) -> String {
        self.write(file, bytes);
        format!("data/{}", &text(&self.clinic.output(0, &format!("sha256sum {file}")))[..64])
    }

    /// Asserts the response to a request. `request` is curl's options, followed by a path in the computer's repository.
    #[track_caller]
    pub(super) fn answers(&self, computer: &Computer, request: &str, status: u16, words: &str) {
        let (options, path) = request.rsplit_once(' ').unwrap_or(("", request));
        let (root, url) = (computer.root(), computer.url());
        let curl = format!("curl --silent --cacert {root} --write-out ' %{{http_code}}' {options} {url}{path}");
        let said = text(&self.clinic.desk.run(&self.clinic.world, &curl));
        assert!(said.ends_with(&format!(" {status}")) && said.contains(words), "{request}: {said:.300}");
    }

    /// Returns the size of each repository, and the chunk files of their node.
    async fn holdings(&self) -> (Vec<u64>, String) {
        let used = self.list().await.computers.iter().map(|computer| computer.used_bytes).collect();
        (used, text(&self.clinic.output(0, "find centro/data/chunks -type f -size +500k | sort")))
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_released_script_spoils_only_the_snapshot_of_its_failed_run_and_wrong_passwords_are_limited() {
    let Some(restic) = super::restics().pop().filter(|_| has_tools("curl")) else { return };
    let office = Office::start(&[super::NO_MANAGER]).await;
    let computer = office.add("caixa", &restic).await;
    office.write("dados/a", 100);
    let incomplete = || office.protect_json("restore caixa")["incomplete_snapshots"].as_array().unwrap().len();
    computer.does("backup dados");
    office.answers(&computer, "--output /dev/null config", 200, "");
    office.answers(&computer, "--data-binary '' failed", 200, "noted");
    assert_eq!(incomplete(), 0, "that run made no snapshot");
    computer.does("backup dados");
    office.answers(&computer, "--data-binary '' failed", 200, "noted");
    assert_eq!(incomplete(), 1);

    let mut thief = computer.clone();
    thief.secrets.account_password.push('0');
    (0..30).for_each(|_| office.answers(&thief, "config", 401, "PLT-1901"));
    office.answers(&thief, "config", 429, "wait a minute");
}
