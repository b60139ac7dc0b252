//! A copy in a bucket of a real S3 server: SeaweedFS, if `weed` is on the path.

use super::{BackupFixture, ChildProcess};
use plantao_net::archive::DAY_MS;
use plantao_net::time::{parse_rfc3339, unix_ms};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_test_needs::skip;
use std::process::{Command, Stdio};
use std::time::SystemTime;

const USERS: &str = r#"{"identities": [{"name": "teste", "credentials": [{"accessKey": "chave", "secretKey": "segredo"}], "actions": ["Admin"]}]}"#;
const FORGETFUL_RULE: &str = "<LifecycleConfiguration><Rule><ID>limpeza</ID><Status>Enabled</Status><Filter><Prefix>rede/</Prefix></Filter>\
                              <NoncurrentVersionExpiration><NoncurrentDays>30</NoncurrentDays></NoncurrentVersionExpiration>\
                              </Rule></LifecycleConfiguration>";
const EARLIER_VERSIONS: &str = "foram lidas as versões anteriores";

fn object_lock_config(mode: &str) -> String {
    format!(
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
         <Mode>{mode}</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
    )
}

/// The text of each XML element of this name.
fn xml_element_texts(xml: &str, name: &str) -> Vec<String> {
    xml.split(&format!("<{name}>")).skip(1).map(|rest| rest.split('<').next().unwrap().to_owned()).collect()
}

pub(crate) async fn backup_to_a_bucket_with_object_lock_works(clinic: &BackupFixture) {
    clinic.assert_prints(
        1,
        "plantao backup attach s3://cofre --lang en",
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set",
    );
    // Each test cluster has its own loopback addresses.
    let host = clinic.world.cluster.node("cofre").public_address().split(':').next().unwrap().to_owned();
    std::fs::create_dir(clinic.path("s3")).unwrap();
    std::fs::write(clinic.path("s3/users.json"), USERS).unwrap();
    let mut server = Command::new("weed");
    server.args(["server", "-s3", "-dir=.", "-s3.config=users.json", "-master.peers=none", "-master.telemetry=false"]);
    server.args([
        "-master.volumeSizeLimitMB=64",
        "-volume.max=100",
        &format!("-ip={host}"),
        &format!("-ip.bind={host}"),
    ]);
    let Ok(_server) = server
        .current_dir(clinic.path("s3"))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .map(|child| ChildProcess { child })
    else {
        return skip("weed (SeaweedFS) is not on this machine");
    };
    let url = format!("http://{host}:8333");
    let curl = |method: &str, words: &str| {
        format!(
            "curl -fsS -X {method} --aws-sigv4 aws:amz:sa-east-1:s3 -u chave:segredo -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' {url}/{words}"
        )
    };
    until("the S3 server", || async {
        let made =
            clinic.terminal.run(&clinic.world, &curl("PUT", "cofre -H 'x-amz-bucket-object-lock-enabled: true'"));
        if made.status.success() { Ok(()) } else { Err(output_text(&made)) }
    })
    .await;
    let assert_prints = |code, secret: &str, command: &str, words: &str| {
        let mut shell = clinic.terminal.shell(&clinic.world, command);
        shell.envs([
            ("AWS_ENDPOINT_URL", url.as_str()),
            ("AWS_ACCESS_KEY_ID", "chave"),
            ("AWS_SECRET_ACCESS_KEY", secret),
        ]);
        let output = shell.output().unwrap();
        assert!(
            output.status.code() == Some(code) && output_text(&output).contains(words),
            "{command}: {}",
            output_text(&output)
        );
        output_text(&output)
    };
    let call = |method: &str, words: &str| output_text(&clinic.run_expecting(0, &curl(method, words)));
    let configure =
        |what: &str, xml: &str| call("PUT", &format!("cofre?{what}= -H 'content-type: application/xml' -d '{xml}'"));
    let keys =
        |folder: &str| xml_element_texts(&call("GET", &format!("'cofre?list-type=2&prefix=rede%2F{folder}'")), "Key");
    let attach = "plantao backup attach s3://cofre/rede";
    assert_prints(1, "segredo", attach, "o bucket precisa de object lock");

    // The command warns of a weak object lock and a harmful lifecycle rule, and still makes the copy.
    configure("object-lock", &object_lock_config("GOVERNANCE"));
    configure("lifecycle", &FORGETFUL_RULE.replace("rede/", "fraca/"));
    let weak = assert_prints(0, "segredo", "plantao backup attach s3://cofre/fraca", "está no modo GOVERNANCE");
    assert!(weak.contains("\"limpeza\" faz expirar versões não atuais de imagens"), "{weak}");

    configure("object-lock", &object_lock_config("COMPLIANCE"));
    configure("lifecycle", &FORGETFUL_RULE.replace("rede/", "rede/archive/"));
    assert_prints(1, "errado", attach, "HTTP 403");
    let began_ms = unix_ms(SystemTime::now());
    assert_prints(0, "segredo", attach, "A cópia está em dia");
    assert_prints(1, "errado", attach, "PLT-9080");
    clinic.wait_for_status_text("conferência de s3://cofre/rede falhou").await;
    clinic.add_records(20).await;
    let attached = assert_prints(0, "segredo", attach, "A cópia está em dia");
    assert!(attached.matches("aviso").count() == 1 && attached.contains("retenção padrão para 60 dias"), "{attached}");
    assert_prints(1, "segredo", "plantao backup prune s3://cofre/rede", "guarda os blocos para sempre");
    assert!(!output_text(&clinic.run_expecting(0, "plantao backup status")).contains("falhou"));
    let images = keys("chunks");
    assert!(!images.is_empty());
    for key in &images {
        let until = xml_element_texts(&call("GET", &format!("cofre/{key}?retention=")), "RetainUntilDate");
        let until_ms = parse_rfc3339(&until[0]).unwrap();
        assert!(
            until_ms >= began_ms + 30 * DAY_MS && until_ms % DAY_MS == 0,
            "{key} has only its first lock: {until:?}"
        );
    }
    let verify = "plantao backup verify s3://cofre/rede";
    assert!(!assert_prints(0, "segredo", verify, "íntegros").contains(EARLIER_VERSIONS));

    // With a stolen key, every file is deleted, overwritten, or both.
    for (nth, key) in keys("").iter().enumerate() {
        if nth % 3 != 0 {
            call("PUT", &format!("cofre/{key} -H 'content-type: text/plain' -d lixo"));
        }
        if nth % 3 != 1 {
            call("DELETE", &format!("cofre/{key}"));
        }
    }
    assert!(assert_prints(0, "segredo", verify, "íntegros").contains(EARLIER_VERSIONS));
    let restored =
        assert_prints(0, "segredo", &clinic.restore_command("do-bucket", "--from s3://cofre/rede"), "1 image");
    assert!(restored.contains("attach --verify"), "{restored}");
    let extract = "plantaod extract --from s3://cofre/rede --recovery-file papel.txt --out do-bucket-extraido";
    assert_prints(0, "segredo", extract, "attach --verify");

    // A cluster that still runs uploads the files again.
    assert_prints(0, "segredo", &format!("{attach} --verify"), "A cópia está em dia");
    assert!(!assert_prints(0, "segredo", verify, "íntegros").contains(EARLIER_VERSIONS));
}
