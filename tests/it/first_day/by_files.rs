//! Servers join with a request file and an answer file, and a join goes on when the leader dies.

use super::repeated::{assert_refused, install, run_json};
use plantao_net::pki::JoinFile as _;
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse};
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::SimulatedSite;
use plantao_test_harness::wait::eventually;
use rustix::process::Signal;
use std::fs;

const CA: &str = "/media/autoridade/ca.crt";

fn set_up(site: &mut SimulatedSite, server: &str, flags: &str) {
    let host = site.address(server);
    install(site, server, &format!("plantaod setup --network clinica --name centro --host {host} {flags}"));
}

/// Returns the command with which `server` asks to join as `name`. Its files are beside the servers.
fn join_request_command(site: &mut SimulatedSite, server: &str, name: &str, flags: &str) -> String {
    format!(
        "plantaod join --request ../{server}.request --name {name} --host {} --ca {CA} {flags}",
        site.address(server)
    )
}

fn member_add_command(server: &str, name: &str, flags: &str) -> String {
    format!("plantao member add {name} --request ../{server}.request --answer ../{server}.answer {flags}")
}

fn join_answer_command(server: &str) -> String {
    format!("plantaod join --answer ../{server}.answer")
}

fn join(site: &mut SimulatedSite, name: &str, flags: &str) {
    let asking = join_request_command(site, name, name, flags);
    site.run(name, &asking);
    site.run("centro", &member_add_command(name, name, flags));
    install(site, name, &join_answer_command(name));
    site.run("centro", &format!("plantao member add {name} {flags}"));
}

fn node_count(site: &SimulatedSite) -> usize {
    site.run_json("centro", "plantao member list --all")["members"].as_array().unwrap().len()
}

#[test]
fn join_answer_file_admits_only_the_server_that_requested_it() {
    let mut site = SimulatedSite::new();
    set_up(&mut site, "centro", "--authority /media/autoridade --recovery-file papel.txt");
    let asking = join_request_command(&mut site, "jardins", "jardins", "--card-file ../codigo --country BR");
    let (first, second) = (run_json(&site, "jardins", &asking), run_json(&site, "jardins", &asking));
    assert_eq!((&first["changed"], &second["changed"], &first["code"]), (&true.into(), &false.into(), &second["code"]));

    let signing = member_add_command("jardins", "jardins", "");
    assert_refused(&site, "centro", &member_add_command("jardins", "lapa", ""), 2, "--name is “jardins”");
    assert_refused(&site, "centro", &member_add_command("jardins", "jardins", "--off-site"), 2, "the node is a unit");
    assert_refused(&site, "centro", &signing.replace("../jardins.answer", "papel.txt"), 2, "holds something else");
    assert_refused(&site, "centro", &signing.replace("../jardins.answer", "no/where"), 1, "no/where");
    assert_eq!(node_count(&site), 1);
    let (first, second) = (run_json(&site, "centro", &signing), run_json(&site, "centro", &signing));
    assert_eq!((&first["changed"], &second["changed"]), (&true.into(), &false.into()));
    assert_eq!((&first["new_member"]["node_id"], node_count(&site)), (&2.into(), 2));
    site.run("centro", "! grep -l 'PRIVATE KEY' ../jardins.request ../jardins.answer");

    pending_join_request_and_answer_file_are_not_overwritten(&mut site, &asking);
    another_server_is_refused(&mut site);
    another_cluster_is_refused(&mut site);
    an_expired_answer_is_refused(&site);
    assert!(!site.path("jardins/plantaod.toml").exists());

    let joined = install(&mut site, "jardins", &join_answer_command("jardins"));
    assert_eq!((&joined["changed"], &joined["node"]), (&true.into(), &2.into()));
    let member = run_json(&site, "centro", "plantao member add jardins");
    assert_eq!((&member["changed"], &member["new_member"]["voter"]), (&false.into(), &true.into()));
    for (server, line) in [("jardins", &asking), ("centro", &signing), ("jardins", &join_answer_command("jardins"))] {
        assert_eq!(run_json(&site, server, line)["changed"], false, "{line}");
    }
    assert_refused(&site, "centro", &join_answer_command("jardins"), 1, "the answer is for another node");
    site.repeat_until("centro", "plantao unit list --endpoint 10.0.0.2:7400", 0, "");
    site.repeat_until("centro", "plantao lock status -o json", 0, "jardins");
    a_join_that_was_killed_at_its_end_is_finished(&site);
    join_with_the_answer_file_of_a_removed_node_fails(&mut site);
}

fn a_join_that_was_killed_at_its_end_is_finished(site: &SimulatedSite) {
    fs::write(site.path("jardins/plantaod.unfinished"), "").unwrap();
    assert_eq!(run_json(site, "jardins", &join_answer_command("jardins"))["changed"], true);
}

fn join_with_the_answer_file_of_a_removed_node_fails(site: &mut SimulatedSite) {
    site.run("centro", &member_add_command("lapa", "lapa", ""));
    site.run("centro", "plantao member remove lapa --reason perdido --confirm lapa --allow-fewer-voters");
    assert_refused(site, "centro", &member_add_command("lapa", "lapa", ""), 2, "node 3, which has left");
    let mut joining = site.spawn("lapa", &join_answer_command("lapa"));
    site.adopt_processes("lapa", &mut joining);
    let (code, output) = joining.wait_for_exit_code();
    assert!(code == 1 && output.contains("nenhum líder chegou") && !output.contains("entrou no"), "{output}");
}

fn pending_join_request_and_answer_file_are_not_overwritten(site: &mut SimulatedSite, asking: &str) {
    assert_refused(site, "jardins", &format!("{asking} --site lapa"), 1, "--site is “jardins”");
    assert_refused(site, "jardins", &format!("{asking} --host jardins.example"), 1, "waits for the answer");
    let asking = join_request_command(site, "lapa", "lapa", "");
    site.run("lapa", &asking);
    let overwriting = member_add_command("lapa", "lapa", "").replace("lapa.answer", "jardins.answer");
    assert_refused(site, "centro", &overwriting, 2, "holds something else");
}

/// A wiped server is another server too, because it has lost its key.
fn another_server_is_refused(site: &mut SimulatedSite) {
    assert_refused(site, "outro", &join_answer_command("jardins"), 1, "has made no request");
    let asking = join_request_command(site, "outro", "jardins", "");
    site.run("outro", &asking);
    assert_refused(site, "outro", &join_answer_command("jardins"), 1, "the answer is for another server");
    let signing = member_add_command("outro", "jardins", "");
    for line in [signing.replace("outro.answer", "jardins.answer"), signing] {
        assert_refused(site, "centro", &line, 11, "plantao member replace jardins");
    }
    assert_eq!(node_count(site), 2);
}

/// The other cluster has the same name, as a rehearsal has.
fn another_cluster_is_refused(site: &mut SimulatedSite) {
    set_up(site, "ensaio", "--authority /media/ensaio --recovery-file chave");
    let signing = "plantao member add jardins --recovery-file chave --answer ../ensaio.answer --request";
    assert_refused(site, "ensaio", &format!("{signing} ../jardins.request"), 2, "the CA of another cluster");
    let mut changed = ApplyRequest::from_text(&fs::read(site.path("jardins.request")).unwrap()).unwrap();
    changed.roots_pem = fs::read_to_string(site.path("media/ensaio/ca.crt")).unwrap();
    fs::write(site.path("ensaio.request"), changed.to_text()).unwrap();
    site.run("ensaio", &format!("{signing} ../ensaio.request"));
    assert_refused(site, "jardins", &join_answer_command("ensaio"), 1, "has not signed this answer");
    site.stop("ensaio", Signal::KILL);
    let issuing =
        "plantao pki issue --dir /media/ensaio --recovery-file ../ensaio/chave --out x --name erp --role integration";
    for line in [issuing, &format!("{issuing} --days 30")] {
        assert_refused(site, "centro", line, 2, "is from before a restore");
    }

    // The new server would trust a further root of its request, such as a retired one.
    changed.roots_pem += &fs::read_to_string(site.path("media/autoridade/ca.crt")).unwrap();
    fs::write(site.path("ensaio.request"), changed.to_text()).unwrap();
    assert_refused(site, "centro", &member_add_command("ensaio", "jardins", ""), 2, "the CA of another cluster");
}

fn an_expired_answer_is_refused(site: &SimulatedSite) {
    // The node's own certificate lasts for years, and must not pass for the one that expires.
    let mut changed = ApplyResponse::from_text(&fs::read(site.path("jardins.answer")).unwrap()).unwrap();
    changed.new_node_certificate_pem = changed.certificate_pem.clone();
    fs::write(site.path("changed.answer"), changed.to_text()).unwrap();
    assert_refused(site, "jardins", &join_answer_command("changed"), 1, "does not agree with its own certificates");
    if has_faketime() {
        let later = format!("LD_PRELOAD={FAKETIME} FAKETIME=+2h DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1");
        assert_refused(
            site,
            "jardins",
            &format!("{later} {}", join_answer_command("jardins")),
            1,
            "the answer expired",
        );
        site.run("centro", "cp ../jardins.answer ../later.answer");
        let signing = member_add_command("jardins", "jardins", "").replace("jardins.answer", "later.answer");
        let renewed = run_json(site, "centro", &format!("{later} {signing}"));
        assert_eq!(run_json(site, "centro", &signing)["changed"], true, "an answer from the future is renewed");
        assert_eq!((&renewed["changed"], &renewed["new_member"]["node_id"]), (&true.into(), &2.into()));
    }
}

#[test]
fn server_replacement_by_join_files_is_idempotent_at_each_step() {
    let mut site = SimulatedSite::new();
    set_up(&mut site, "centro", "--authority /media/autoridade --recovery-file papel.txt");
    the_off_site_server_never_asks_for_the_recovery_key(&mut site);
    let asking = join_request_command(&mut site, "jardins", "jardins", "--site sul");
    site.run("jardins", &asking);
    site.run("centro", &member_add_command("jardins", "jardins", ""));
    install(&mut site, "jardins", &join_answer_command("jardins"));
    site.run("centro", "plantao member add jardins");
    site.repeat_until("centro", "! plantao restart cofre --dry-run 2>&1 | grep 'Nada é confirmado'", 0, "");
    site.cut_power("jardins");
    site.repeat_until("centro", "plantao member add jardins --timeout 1", 11, "--request");
    site.repeat_until("centro", "plantao status -o json", 0, "\"may_lose\": 0");
    let diff = site.run_json("centro", "plantao member diff");
    assert_eq!([&diff["may_lose"], &diff["now"]["may_lose"], &diff["after"]["may_lose"]], [0, 0, 0]);
    assert_refused(&site, "centro", "plantao restart cofre --dry-run", 0, "Nothing is confirmed while cofre restarts");

    let replace =
        |server| member_add_command(server, "jardins", "--reason fogo --confirm jardins").replace(" add ", " replace ");
    assert_refused(&site, "centro", &replace("jardins"), 2, "jardins has joined with this request");
    let with_new_answer = replace("jardins").replace("jardins.answer", "outra.answer");
    assert_refused(&site, "centro", &with_new_answer, 2, "jardins has joined with this request");
    site.repeat_until("centro", &member_add_command("jardins", "jardins", "--timeout 1"), 11, "--request");
    let lost_address = site.address("jardins");
    let asking = join_request_command(&mut site, "errado", "cofre", "--off-site")
        .replace(&site.address("errado"), &lost_address);
    site.run("errado", &asking);
    let wrong_name =
        member_add_command("errado", "cofre", "--reason fogo --confirm cofre").replace(" add ", " replace ");
    assert_refused(&site, "centro", &wrong_name, 2, "comes from the address of jardins");
    let asking = join_request_command(&mut site, "outro", "jardins", "");
    site.run("outro", &asking);
    assert_refused(&site, "centro", &replace("outro"), 2, "at the site “sul”");
    let asking = join_request_command(&mut site, "novo", "jardins", "--site sul");
    site.run("novo", &asking);
    site.run("centro", "cp -a /media/autoridade /media/reserva");
    let sign = |site: &SimulatedSite| {
        let signed = run_json(site, "centro", &replace("novo"));
        (signed["changed"].as_bool().unwrap(), signed["new_member"]["node_id"].as_u64().unwrap())
    };
    assert_eq!([sign(&site), sign(&site)], [(true, 4), (false, 4)]);
    fs::remove_file(site.path("novo.answer")).unwrap();
    assert_eq!(sign(&site), (true, 4), "a lost answer is written again");
    fs::remove_file(site.path("novo.answer")).unwrap();
    let by_spare_drive = run_json(&site, "centro", &(replace("novo") + " --dir /media/reserva"));
    assert_eq!(by_spare_drive["new_member"]["node_id"], 4);
    install(&mut site, "novo", &join_answer_command("novo"));
    assert_eq!(run_json(&site, "centro", "plantao member add jardins")["new_member"]["voter"], true);
    assert_eq!(sign(&site), (false, 4));
    site.repeat_until("centro", "plantao member show 3 -o json", 0, "\"standing\": \"removed\"");
    assert_eq!(run_json(&site, "centro", &(replace("novo") + " --dir /media/reserva"))["changed"], false);
    assert_eq!((sign(&site), node_count(&site)), ((false, 4), 4));
    assert_refused(&site, "centro", &with_new_answer, 2, "node 3, which has left");
    // The repeated command must not take the new node for the one that leaves.
    site.run("centro", "! grep 'pki revoke' said.txt");
    let certificates = site.run("centro", "plantao pki list --lang en");
    let is_revoked = |node| certificates.lines().any(|line| line.contains(node) && line.contains("revoked"));
    assert_eq!(["node/3", "node/4"].map(is_revoked), [true, false], "{certificates}");
    a_repeat_revokes_what_the_first_run_could_not(&mut site);
    an_answer_from_after_a_restore_is_not_that_of_the_node_with_its_id(&site);
}

/// The old server still works during the first run, so it keeps its certificates.
fn a_repeat_revokes_what_the_first_run_could_not(site: &mut SimulatedSite) {
    let asking = join_request_command(site, "outra", "jardins", "--site sul");
    site.run("outra", &asking);
    let replace =
        member_add_command("outra", "jardins", "--reason troca --confirm jardins").replace(" add ", " replace ");
    assert_refused(site, "centro", &replace, 0, "plantao pki revoke");
    install(site, "outra", &join_answer_command("outra"));
    site.repeat_until("centro", "plantao member show 4 -o json", 0, "\"standing\": \"removed\"");
    let revoked = || site.run("centro", "plantao pki list --lang en | grep revoked");
    assert!(!revoked().contains("web/node-4"));
    site.repeat_until("centro", "plantao todo --all -o json | grep 'pki revoke 4 --machine'", 0, "");
    site.repeat_until("centro", &format!("{replace} -o json"), 0, "\"changed\": true");
    assert!(revoked().contains("web/node-4") && !revoked().contains("node-5"), "{}", revoked());
    assert_eq!(run_json(site, "centro", &replace)["changed"], false);
}

/// The answer is changed to what it would be after a restore that gives out this id again.
fn an_answer_from_after_a_restore_is_not_that_of_the_node_with_its_id(site: &SimulatedSite) {
    let mut answer = ApplyResponse::from_text(&fs::read(site.path("outra.answer")).unwrap()).unwrap();
    answer.joined.as_mut().unwrap().incarnation += 1;
    fs::write(site.path("outra.answer"), answer.to_text()).unwrap();
    assert_refused(site, "outra", &join_answer_command("outra"), 1, "the answer is for another node");
}

fn the_off_site_server_never_asks_for_the_recovery_key(site: &mut SimulatedSite) {
    let asking = join_request_command(site, "cofre", "cofre", "--off-site");
    site.run("cofre", &asking);
    site.run("centro", &member_add_command("cofre", "cofre", "--off-site"));
    let answer = ApplyResponse::from_text(&fs::read(site.path("cofre.answer")).unwrap()).unwrap();
    fs::write(site.path("cofre.answer"), ApplyResponse { needs_paper: true, ..answer }.to_text()).unwrap();
    install(site, "cofre", &format!("{} --recovery-file absent", join_answer_command("cofre")));
    site.run("centro", "plantao member add cofre --off-site");
}

/// Kills the leader, and returns its name.
fn kill_leader(site: &mut SimulatedSite) -> String {
    let leader = eventually(|| {
        let list: serde_json::Value =
            serde_json::from_str(&site.repeat_until("centro", "plantao member list -o json", 0, "")).unwrap();
        let leader = list["members"].as_array().unwrap().iter().find(|node| node["node_id"] == list["leader_id"]);
        Ok(leader.ok_or(list.to_string())?["name"].as_str().unwrap().to_owned())
    });
    site.stop(&leader, Signal::KILL);
    leader
}

#[test]
#[ignore = "tier long"]
fn a_join_survives_the_death_of_the_leader() {
    let mut site = SimulatedSite::new();
    set_up(&mut site, "centro", "--authority /media/autoridade --recovery-file papel.txt");
    join(&mut site, "cofre", "--off-site");
    join(&mut site, "jardins", "");

    // The node that passes the messages forgets the invitation after the new server has got its id.
    let mut inviting = site.spawn("centro", "plantao member add moema");
    let (invitation, address) = (inviting.word_after("plantaod join"), site.address("moema"));
    let host = ["centro", "cofre", "jardins"]
        .into_iter()
        .find(|name| invitation.contains(&format!("@{}:", site.address(name))));
    let mut joining = site.spawn("moema", &format!("echo $$ >pid; exec plantaod join {invitation} --host {address}"));
    let code = joining.word_after("Código");
    inviting.word_after("com o código");
    site.run("moema", "kill -STOP $(cat pid)");
    inviting.type_lines(&code);
    site.repeat_until("centro", "plantao pki list", 0, "web/node-4");
    site.stop(host.unwrap(), Signal::KILL);
    site.start(host.unwrap());
    site.run("moema", "kill -CONT $(cat pid)");
    site.adopt_processes("moema", &mut joining);
    joining.expect_success();
    inviting.expect_success();
    let again = run_json(&site, "moema", &format!("plantaod join {invitation} --host {address}"));
    assert_eq!((&again["changed"], &again["node"]), (&false.into(), &4.into()));

    // The leader is down when the request is signed, and the next one when the answer is taken.
    let asking = join_request_command(&mut site, "lapa", "lapa", "");
    site.run("lapa", &asking);
    let first = kill_leader(&mut site);
    site.run("centro", &member_add_command("lapa", "lapa", ""));
    site.start(&first);
    site.repeat_until("centro", &format!("plantao member add {first} || plantao member add {first} --off-site"), 0, "");
    let second = kill_leader(&mut site);
    install(&mut site, "lapa", &join_answer_command("lapa"));
    site.start(&second);
    site.repeat_until("centro", "plantao member add lapa >/dev/null; plantao member list", 0, "5 votantes");
    assert_eq!(node_count(&site), 5);

    // A node that never started leaves, and lapa is lost later. Only lapa may have held provisional work.
    site.run("centro", "plantao unit add sobra --name Sobra && plantao unit add lapa --name Lapa");
    let asking = join_request_command(&mut site, "sobra", "sobra", "");
    site.run("sobra", &asking);
    site.run("centro", &member_add_command("sobra", "sobra", ""));
    site.repeat_until("centro", "plantao status", 0, "sobra não responde");
    site.repeat_until("centro", "plantao member remove sobra --reason engano --confirm sobra", 0, "");

    // `join --country` confirms the country of a replacement too.
    site.cut_power("lapa");
    site.repeat_until("centro", "plantao member add lapa --timeout 1", 11, "plantao member replace lapa");
    let replacing = site.spawn("centro", "plantao member replace lapa --invite --reason troca --confirm lapa");
    site.join(replacing, "nova", "--country BR");
    let places = site.run_json("centro", "plantao privacy residency list")["places"].take();
    let is_confirmed = |place: &serde_json::Value| place["name"] == "lapa" && place["confirmed_at"].is_string();
    assert!(places.as_array().unwrap().iter().any(is_confirmed), "{places}");
    site.repeat_until("centro", "plantao pending --unit lapa", 0, "possível perda");
    assert!(!site.run("centro", "plantao pending --unit sobra").contains("possível perda"));
}
