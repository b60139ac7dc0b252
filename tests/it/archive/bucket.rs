//! A copy in a bucket of a real S3 server: SeaweedFS, if `weed` is on the path.

use super::{Clinic, Process};
use crate::machine::skip;
use plantao_tests::network::text;
use plantao_tests::wait::until;
use std::process::{Command, Stdio};

const USERS: &str = r#"{"identities": [{"name": "teste", "credentials": [{"accessKey": "chave", "secretKey": "segredo"}], "actions": ["Admin"]}]}"#;
const LOCK: &str = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
                    <Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>";

pub(crate) async fn a_bucket_with_object_lock_holds_a_copy(clinic: &Clinic) {
    clinic.says(
        1,
        "plantao archive attach s3://cofre --lang en",
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set",
    );
    // Each network of the tests has loopback addresses of its own.
    let host = clinic.world.network.node("cofre").public().split(':').next().unwrap().to_owned();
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
    let Ok(_server) =
        server.current_dir(clinic.path("s3")).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Process)
    else {
        return skip("weed (SeaweedFS) is not on this machine");
    };
    let url = format!("http://{host}:8333");
    let put = |words: &str| {
        format!(
            "curl -fsS -X PUT --aws-sigv4 aws:amz:sa-east-1:s3 -u chave:segredo -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' {url}/{words}"
        )
    };
    until("the S3 server", || async {
        let made = clinic.desk.run(&clinic.world, &put("cofre -H 'x-amz-bucket-object-lock-enabled: true'"));
        if made.status.success() { Ok(()) } else { Err(text(&made)) }
    })
    .await;
    let says = |code, secret: &str, command: &str, words: &str| {
        let mut shell = clinic.desk.shell(&clinic.world, command);
        shell.envs([
            ("AWS_ENDPOINT_URL", url.as_str()),
            ("AWS_ACCESS_KEY_ID", "chave"),
            ("AWS_SECRET_ACCESS_KEY", secret),
        ]);
        let output = shell.output().unwrap();
        assert!(output.status.code() == Some(code) && text(&output).contains(words), "{command}: {}", text(&output));
    };
    let attach = "plantao archive attach s3://cofre/rede";
    says(1, "segredo", attach, "o bucket precisa de object lock");
    clinic.output(0, &put(&format!("cofre?object-lock= -H 'content-type: application/xml' -d '{LOCK}'")));
    says(1, "errado", attach, "HTTP 403");
    says(0, "segredo", attach, "A cópia está em dia");
    says(1, "errado", attach, "PLT-9080");
    clinic.status_says("o último backup em s3://cofre/rede falhou").await;
    clinic.add_records(20).await;
    says(0, "segredo", attach, "A cópia está em dia");
    assert!(!text(&clinic.output(0, "plantao archive status")).contains("falhou"));
    says(0, "segredo", "plantao archive verify s3://cofre/rede", "íntegros");
    says(0, "segredo", &clinic.restore("do-bucket", "--from s3://cofre/rede"), "1 images");
}
