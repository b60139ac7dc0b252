//! Calls on behalf of a person, made without the web app.

use plantao_client::services::{ActingPerson, LOCAL};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::config::ContextsFile;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_test_harness::clinic::world::{NOON, book_request};
use plantao_test_harness::machine::clocks::FAKETIME;
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use rustix::process::Signal;

fn connect(site: &SimulatedSite, name: &str, flags: &str) -> Cluster {
    issue_program_command(site, name, flags);
    let file = site.path(OFFICE).join("contexts.toml");
    let (_, mut context) = ContextsFile::load_or_empty(&file).unwrap().get(None, &file).unwrap();
    (context.cert, context.key) =
        (file.with_file_name(format!("{name}.crt")), file.with_file_name(format!("{name}.key")));
    Cluster::open(&context, &ConnectOptions::default()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn integration_may_assert_only_its_listed_roles_and_is_audited() {
    let site = SimulatedSite::with_three_servers();
    let (vendor, plain) = (
        connect(&site, "erp", "--role integration --may-name reception,clinician"),
        connect(&site, "antigo", "--role integration"),
    );
    let named = |cluster: &Cluster, role| {
        cluster.acting_for(&ActingPerson::Asserted { id: "17", role, name: "Lúcia Reis", unit: "centro" }).unwrap()
    };
    let room = vendor.list_rooms(Default::default()).await.unwrap().rooms.remove(0);
    let practitioner_id = vendor.list_practitioners(Default::default()).await.unwrap().practitioners.remove(0).id;
    let (patient, demographics) =
        (Id::random().unwrap(), Some(v1::Demographics { name: "Ana".into(), ..Default::default() }));
    vendor
        .register_patient(v1::RegisterPatientRequest {
            header: None,
            patient_id: patient.to_wire(),
            unit_id: room.unit_id.clone(),
            demographics,
        })
        .await
        .unwrap();
    let slot =
        v1::Slot { unit_id: room.unit_id, practitioner_id, room_id: room.id, start_ms: NOON, end_ms: NOON + 60_000 };
    let encaixe = v1::BookRequest { encaixe_reason: "dor".into(), ..book_request(patient, slot) };
    for refused in [
        vendor.clone(),
        named(&vendor, ClientRole::Reception),
        named(&vendor, ClientRole::Manager),
        named(&plain, ClientRole::Clinician),
    ] {
        assert_eq!(refused.book(encaixe.clone()).await.unwrap_err().code(), Some(1001));
    }
    named(&vendor, ClientRole::Clinician).book(encaixe).await.unwrap();

    let asked = v1::DescribeRestoreScopeRequest { scope: None, changed_by: "17".into() };
    let scope = v1::RestoreScope {
        changed_by_id: vendor.describe_restore_scope(asked).await.unwrap().changed_by_ids.remove(0),
        ..Default::default()
    };
    let at_ms = jiff::Timestamp::now().as_millisecond() - 3_600_000;
    let plan = vendor.plan_restore(v1::PlanRestoreRequest { scope: Some(scope), at_ms }).await.unwrap();
    assert_eq!((plan.summary.cancels, plan.items[0].changed_by.as_str()), (1, "17"));

    site.run(OFFICE, "plantao unit add lapa --name Lapa");
    let visitor = vendor
        .acting_for(&ActingPerson::Asserted { id: "18", role: ClientRole::Clinician, name: "Rui Dias", unit: "lapa" })
        .unwrap();
    for count in ["1", "2"] {
        visitor
            .break_glass(v1::BreakGlassRequest {
                header: None,
                patient_id: patient.to_wire(),
                reason: "desmaio".into(),
            })
            .await
            .unwrap();
        site.repeat_until(OFFICE, "plantao events --admin-endpoint 10.0.0.1:7401 | grep -c PLT-1804", 0, count);
    }
    visitor.get_patient(v1::GetPatientRequest { patient_id: patient.to_wire(), ..Default::default() }).await.unwrap();
    let local = issue_program_command(&site, "local", "--role dpo --unit centro");
    site.repeat_until(
        OFFICE,
        &format!("{local} audit who --patient {patient} --since 1h | grep -c 'Rui Dias'"),
        0,
        "3",
    );

    site.run(OFFICE, "plantao pki revoke erp --yes");
    let officer = issue_program_command(&site, "encarregada", "--role dpo");
    let audit_trail = site.run(OFFICE, &format!("{officer} audit who --patient {patient} --since 1h"));
    let last = audit_trail.lines().rfind(|line| line.contains("Lúcia")).expect(&audit_trail);
    assert!(
        ["Lúcia Reis (segundo o programa)", "profissional de saúde", "centro", "rede/integration/erp"]
            .iter()
            .all(|part| last.contains(part)),
        "{audit_trail}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn web_app_acts_only_with_a_session_which_lasts_12_hours_when_cut_off() {
    let mut site = SimulatedSite::with_three_servers();
    let (page, manager) = (connect(&site, "pagina", "--role web"), connect(&site, "gerencia", "--role manager"));
    let unit_ids = vec![manager.list_units(Default::default()).await.unwrap().units.remove(0).id];
    let (login, password) = ("julia".to_owned(), "cavalo azul na ponte".to_owned());
    let invited = manager
        .invite(v1::InvitePersonRequest {
            login: login.clone(),
            name: "Júlia Prado".into(),
            role: "reception".into(),
            unit_ids,
            ..Default::default()
        })
        .await
        .unwrap();
    let not_after_ms = jiff::Timestamp::now().as_millisecond() + 60_000;
    let header = Some(v1::RequestHeader { request_id: Id::random().unwrap().to_wire(), not_after_ms });
    let enrolment = v1::EnrolRequest { header, token: invited.token, password: password.clone(), ..Default::default() };
    page.enrol(enrolment.clone()).await.unwrap();
    page.enrol(enrolment.clone()).await.expect("a retry gets the first answer");
    assert_eq!(page.enrol(v1::EnrolRequest { header: None, ..enrolment }).await.unwrap_err().code(), Some(1803));
    let token = page.sign_in(v1::SignInRequest { login, password, ..Default::default() }).await.unwrap();
    site.repeat_until(OFFICE, "plantao digest", 0, "");
    let session = ActingPerson::Session { token: &token, unit: "" };
    let refusal = async |cluster: Cluster| {
        cluster
            .list_patients(v1::ListPatientsRequest { read: Some(LOCAL), page: None })
            .await
            .err()
            .map(|error| error.code().unwrap())
    };
    assert_eq!([refusal(page.clone()).await, refusal(manager.acting_for(&session).unwrap()).await], [Some(1001); 2]);
    assert_eq!(
        site.spawn(OFFICE, &format!("grep -rlE 'Prado|julia|cavalo azul|{}' ../centro ../cofre", &token[37..]))
            .wait_for_exit_code(),
        (1, String::new())
    );

    ["centro", "cofre"].into_iter().for_each(|node| site.stop(node, Signal::KILL));
    assert_eq!(refusal(page.acting_for(&session).unwrap()).await, None);
    for (later, expected) in
        [("+11h", None), ("+13h", Some(1803))].into_iter().filter(|_| std::fs::exists(FAKETIME).unwrap())
    {
        site.stop("jardins", Signal::TERM);
        site.environment = vec![
            ("LD_PRELOAD", FAKETIME.into()),
            ("FAKETIME", later.into()),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
        ];
        site.start("jardins");
        assert_eq!(refusal(page.acting_for(&session).unwrap()).await, expected, "{later}");
    }
}
