//! `plantao computer` as an operator uses it, with a manager who answers each handover.

use super::ResticFixture;
use crate::privacy::rotation::{confirm_recovery_key, propose_rotation};
use crate::privacy::{People, wait_for_rotation};
use plantao_proto::public::v1::{self as wire, RotationStage};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_tests::json_tables::checked_json;
use serde_json::Value;
use std::process::{Command, Output, Stdio};

const ADD: &str = "add caixa --unit centro";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn computer_commands_release_passwords_only_with_a_managers_approval() {
    let fixture = ResticFixture::start(&[]).await;
    let people = People::create_in(&fixture.clinic.world).await;
    assert!(fixture.json("status").get("computers").is_none());
    fixture.assert_refused(2, &format!("{ADD} --folder exames"), "PLT-9012");
    fixture.assert_refused(7, &format!("{ADD} --via cofre --timeout 2"), "estes nós têm sistema web: centro, jardins");
    fixture.assert_refused(7, "set caixa --quota 1GiB", "PLT-9009");
    fixture.assert_refused(2, "set caixa", "--quota");

    fixture.assert_refused(10, &format!("{ADD} --wait 0"), "confirme a entrega 1");
    fixture.assert_refused(10, &format!("{ADD} --wait 0 --quota 5GiB"), "confirme a entrega 1");
    let listed = &fixture.computer_json("list")["computers"][0];
    assert_eq!((listed["quota_bytes"].as_u64(), listed["every_ms"].as_u64()), (Some(5 << 30), Some(86_400_000)));
    let first =
        checked_json(&fixture.run_with_manager_answer(&people, &format!("{ADD} -o json"), PromptAnswer::Confirm).await);
    assert!(first["repository"].as_str().unwrap().ends_with(&format!("@{}/restic/caixa/", fixture.web_app("centro"))));
    let declined = fixture.run_with_manager_answer(&people, ADD, PromptAnswer::Decline).await;
    assert_eq!((declined.status.code(), declined.stdout.len()), (Some(6), 0), "{}", output_text(&declined));
    assert!(output_text(&declined).contains("PLT-9151"));

    fixture.assert_refused(11, "add caixa --unit jardins", "PLT-1202");
    fixture.assert_refused(7, "restore caixa", "PLT-9155");
    fixture.assert_refused(6, "repair caixa", "PLT-9153");
    assert!(fixture.computer_json("prune caixa --for 5min")["computer"]["pruning_until"].is_string());
    assert!(fixture.computer_json("prune caixa --end")["computer"]["pruning_until"].is_null());
    fixture.computer_json("prune caixa");
    fixture.assert_refused(7, "undelete caixa", "PLT-9154");
    fixture.assert_refused(2, "remove caixa", "--yes");
    assert_eq!(fixture.computer_json("remove caixa --yes")["computer"]["state"], "removed");
    fixture.assert_refused(6, ADD, "PLT-1908");
    assert_eq!(fixture.computer_json("undelete caixa")["computer"]["state"], "no_backup");
    assert_eq!(fixture.json("status")["computers"][0]["name"], "caixa");

    let world = &fixture.clinic.world;
    confirm_recovery_key(world, propose_rotation(world).await).await;
    people.confirm_rotation().await;
    wait_for_rotation(&fixture.operator(), |rotation| rotation.stage() == RotationStage::Done).await;
    assert_eq!(fixture.json("keys status")["computers_to_renew"], serde_json::json!(["caixa"]));
    until("status to name the computer in Portuguese", || async {
        let text = output_text(&fixture.cli("status").output().unwrap());
        if text.contains("caixa não consegue fazer backup desde a troca") { Ok(()) } else { Err(text) }
    })
    .await;
    let second =
        checked_json(&fixture.run_with_manager_answer(&people, &format!("{ADD} -o json"), PromptAnswer::Confirm).await);
    assert_ne!(second["repository"], first["repository"]);
    assert_eq!(second["password"], first["password"]);
    assert_eq!(fixture.json("keys status")["computers_to_renew"], serde_json::json!([]));
}

enum PromptAnswer {
    Confirm,
    Decline,
}

impl ResticFixture {
    fn cli(&self, arguments: &str) -> Command {
        let world = &self.clinic.world;
        let mut shell = self.clinic.terminal.shell(world, &format!("plantao {arguments}"));
        shell.env(
            "PLANTAO_ENDPOINTS",
            ["centro", "jardins"].map(|node| world.cluster.node(node).public_address()).join(","),
        );
        shell.stdin(Stdio::null());
        shell
    }

    #[track_caller]
    fn json(&self, arguments: &str) -> Value {
        let output = self.cli(&format!("{arguments} -o json")).output().unwrap();
        assert!(output.status.success(), "{arguments}: {}", output_text(&output));
        checked_json(&output)
    }

    /// A shell that runs `plantao computer`.
    pub(super) fn computer_command(&self, arguments: &str) -> Command {
        self.cli(&format!("computer {arguments}"))
    }

    #[track_caller]
    pub(super) fn computer_json(&self, arguments: &str) -> Value {
        self.json(&format!("computer {arguments}"))
    }

    /// Asserts that the command fails, and prints nothing that could be mistaken for a script.
    #[track_caller]
    fn assert_refused(&self, code: i32, arguments: &str, words: &str) {
        let output = self.computer_command(arguments).output().unwrap();
        assert_eq!(
            (output.status.code(), output.stdout.len()),
            (Some(code), 0),
            "{arguments}: {}",
            output_text(&output)
        );
        assert!(output_text(&output).contains(words), "{arguments}: {}", output_text(&output));
    }

    /// Runs a command while a manager answers its handover.
    async fn run_with_manager_answer(&self, people: &People, arguments: &str, answer: PromptAnswer) -> Output {
        let mut command = self.computer_command(&format!("{arguments} --wait 60s"));
        let waiting = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let asked = || async { self.list_computers().await.computers.remove(0).handover.ok_or("no handover") };
        let (name, number) = ("caixa".to_owned(), until("the handover", asked).await.number);
        let manager = people.manager().await;
        let answered = match answer {
            PromptAnswer::Confirm => {
                manager.confirm_handover(wire::ConfirmHandoverRequest { header: None, name, number })
            }
            PromptAnswer::Decline => {
                manager.decline_handover(wire::DeclineHandoverRequest { header: None, name, number })
            }
        };
        answered.await.unwrap();
        waiting.wait_with_output().unwrap()
    }
}
