//! `plantao computer` as an operator uses it, with a manager who answers each handover.

use super::Office;
use crate::privacy::rotation::{propose, type_back};
use crate::privacy::{People, wait_for_rotation};
use plantao_proto::public::v1::{self as wire, RotationStage};
use plantao_tests::json_tables::told;
use plantao_tests::network::text;
use plantao_tests::wait::until;
use serde_json::Value;
use std::process::{Command, Output, Stdio};

const ADD: &str = "add caixa --unit centro";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn passwords_come_only_with_a_manager_and_no_command_reports_what_it_did_not_do() {
    let office = Office::start(&[]).await;
    let people = People::of(&office.clinic.world).await;
    assert!(office.json("status").get("computers").is_none());
    office.refuses(2, &format!("{ADD} --folder exames"), "PLT-9012");
    office.refuses(7, &format!("{ADD} --via cofre --timeout 2"), "estes nós têm sistema web: centro, jardins");
    office.refuses(7, "set caixa --quota 1GiB", "PLT-9009");
    office.refuses(2, "set caixa", "--quota");

    office.refuses(10, &format!("{ADD} --wait 0"), "confirme a entrega 1");
    office.refuses(10, &format!("{ADD} --wait 0 --quota 5GiB"), "confirme a entrega 1");
    let listed = &office.protect_json("list")["computers"][0];
    assert_eq!((listed["quota_bytes"].as_u64(), listed["every_ms"].as_u64()), (Some(5 << 30), Some(86_400_000)));
    let first = told(&office.answered(&people, &format!("{ADD} -o json"), Answer::Confirm).await);
    assert!(first["repository"].as_str().unwrap().ends_with(&format!("@{}/restic/caixa/", office.page("centro"))));
    let declined = office.answered(&people, ADD, Answer::Decline).await;
    assert_eq!((declined.status.code(), declined.stdout.len()), (Some(6), 0), "{}", text(&declined));
    assert!(text(&declined).contains("PLT-9151"));

    office.refuses(11, "add caixa --unit jardins", "PLT-1202");
    office.refuses(7, "restore caixa", "PLT-9155");
    office.refuses(6, "repair caixa", "PLT-9153");
    assert!(office.protect_json("prune caixa --for 5min")["computer"]["pruning_until"].is_string());
    assert!(office.protect_json("prune caixa --end")["computer"]["pruning_until"].is_null());
    office.protect_json("prune caixa");
    office.refuses(7, "undelete caixa", "PLT-9154");
    office.refuses(2, "remove caixa", "--yes");
    assert_eq!(office.protect_json("remove caixa --yes")["computer"]["state"], "removed");
    office.refuses(6, ADD, "PLT-1908");
    assert_eq!(office.protect_json("undelete caixa")["computer"]["state"], "no_backup");
    assert_eq!(office.json("status")["computers"][0]["name"], "caixa");

    let world = &office.clinic.world;
    type_back(world, propose(world).await).await;
    people.confirm_rotation().await;
    wait_for_rotation(&office.operator(), |rotation| rotation.stage() == RotationStage::Done).await;
    assert_eq!(office.json("keys status")["computers_to_renew"], serde_json::json!(["caixa"]));
    until("status to name the computer in Portuguese", || async {
        let said = text(&office.tool("status").output().unwrap());
        if said.contains("caixa não consegue fazer backup desde a troca") { Ok(()) } else { Err(said) }
    })
    .await;
    let second = told(&office.answered(&people, &format!("{ADD} -o json"), Answer::Confirm).await);
    assert_ne!(second["repository"], first["repository"]);
    assert_eq!(second["password"], first["password"]);
    assert_eq!(office.json("keys status")["computers_to_renew"], serde_json::json!([]));
}

enum Answer {
    Confirm,
    Decline,
}

impl Office {
    fn tool(&self, arguments: &str) -> Command {
        let world = &self.clinic.world;
        let mut shell = self.clinic.desk.shell(world, &format!("plantao {arguments}"));
        shell.env("PLANTAO_ENDPOINTS", ["centro", "jardins"].map(|node| world.network.node(node).public()).join(","));
        shell.stdin(Stdio::null());
        shell
    }

    #[track_caller]
    fn json(&self, arguments: &str) -> Value {
        let output = self.tool(&format!("{arguments} -o json")).output().unwrap();
        assert!(output.status.success(), "{arguments}: {}", text(&output));
        told(&output)
    }

    /// A shell that runs `plantao computer`.
    pub(super) fn protect(&self, arguments: &str) -> Command {
        self.tool(&format!("computer {arguments}"))
    }

    #[track_caller]
    pub(super) fn protect_json(&self, arguments: &str) -> Value {
        self.json(&format!("computer {arguments}"))
    }

    /// Asserts that the command fails, and prints nothing that could be mistaken for a script.
    #[track_caller]
    fn refuses(&self, code: i32, arguments: &str, words: &str) {
        let output = self.protect(arguments).output().unwrap();
        assert_eq!((output.status.code(), output.stdout.len()), (Some(code), 0), "{arguments}: {}", text(&output));
        assert!(text(&output).contains(words), "{arguments}: {}", text(&output));
    }

    /// Runs a command while a manager answers its handover.
    async fn answered(&self, people: &People, arguments: &str, answer: Answer) -> Output {
        let mut command = self.protect(&format!("{arguments} --wait 60s"));
        let waiting = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let asked = || async { self.list().await.computers.remove(0).handover.ok_or("no handover") };
        let (name, number) = ("caixa".to_owned(), until("the handover", asked).await.number);
        let manager = people.manager().await;
        let answered = match answer {
            Answer::Confirm => manager.confirm_handover(wire::ConfirmHandoverRequest { header: None, name, number }),
            Answer::Decline => manager.decline_handover(wire::DeclineHandoverRequest { header: None, name, number }),
        };
        answered.await.unwrap();
        waiting.wait_with_output().unwrap()
    }
}
