//! Upgrades the data that a released version left, rotates its keys, and erases a patient.

use super::charts::DRILLS;
use super::{Login, People, wait_for_report, wait_for_rotation};
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::ContextsFile;
use plantao_node_store::crypto::login_factors;
use plantao_proto::public::v1::{self as wire, PlaceKind, PlaceState};
use plantao_test_harness::site::SimulatedSite;
use plantao_test_needs::skip;
use plantao_tidy::root;
use std::fs;
use std::net::TcpListener;

/// The operator's computer: the directory with the release's contexts.
const HERE: &str = ".";
const NODES: [&str; 3] = ["centro", "manaus", "cofre"];
const NAME: &str = "Esquecida Para Sempre";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn data_of_the_last_release_supports_rotation_erasure_and_restore() {
    let released_data = root().join("tests/released/3f30fac/data");
    // The release's settings have fixed addresses, and its certificates would be accepted by any other running copy of it.
    let (Ok(_mail), Ok(_)) = (TcpListener::bind("127.0.28.1:28425"), TcpListener::bind("127.0.28.1:28401").map(drop))
    else {
        return skip("another check uses the addresses of the released data");
    };
    let mut site = SimulatedSite::new();
    let unpack = r#"umask 077 && for file in network archive; do tar --no-same-owner -xJf "$DATA/$file.tar.xz"; done &&
        sed -i "s|@DIR@|$PWD|g" contexts.toml */plantaod.toml && cp "$DATA"/papel.* . && cp -a disco gaveta"#;
    site.run(HERE, &format!("DATA='{}'; {unpack}", released_data.display()));
    site.environment.push(("PLANTAO_PRIVACY_MINUTE", "0ms".into()));
    NODES.iter().for_each(|node| site.start(node));
    site.environment.clear();
    site.repeat_until(HERE, "plantao digest", 0, "");
    // Every chart of the release is too recent to erase. The nodes accept this patient once they have raised the format level.
    let software = "plantao --context integration";
    site.repeat_until(
        HERE,
        &format!("{software} patient register --unit centro --id esquecida --name '{NAME}'"),
        0,
        "",
    );
    let patient = site.run_json(HERE, &format!("{software} patient get esquecida"))["patient"]["id"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    site.run(HERE, "plantao backup attach disco --node centro");
    let before = jiff::Timestamp::now();
    site.repeat_until(HERE, "plantao upgrade finalize --reason 'todos na versão nova' --confirm legado", 0, "");

    let file = site.path("contexts.toml");
    let context =
        |name| ContextsFile::load_or_empty(&file).unwrap().get(Some(name), &file).map(|(_, context)| context).unwrap();
    let mut web_app = context("integration");
    (web_app.cert, web_app.key) = (site.path("centro/web/web.crt"), site.path("centro/web/web.key"));
    let [web_app, operator] =
        [web_app, context("legado")].map(|one| Cluster::open(&one, &ConnectOptions::default()).unwrap());
    let mut rotating =
        site.spawn(HERE, "plantao keys rotate --recovery-file papel.txt --new-recovery-file nova.txt --yes");
    wait_for_rotation(&operator, |_| true).await;
    let people = released_people(web_app, &fs::read_to_string(released_data.join("factors")).unwrap());
    people.confirm_rotation().await;
    rotating.expect_success();

    let number = people.erase(&[patient]).await;
    let is_clean = |place: &wire::ErasurePlace| place.kind() != PlaceKind::Node || place.state() == PlaceState::Clean;
    wait_for_report(&operator, number, |signed| signed.places.iter().all(is_clean)).await;
    site.repeat_until(HERE, &format!("! {software} patient get {patient}"), 0, "PLT-1212");
    site.run(HERE, &format!("{software} record get exame && {software} image verify depois"));
    site.run(HERE, "plantao backup attach disco --node centro");
    for drill in DRILLS {
        let from = if drill == "ransomware" { "--from disco" } else { "" };
        site.run(HERE, &format!("plantao drill run {drill} --node centro {from}"));
    }
    site.repeat_until(HERE, "plantao digest && plantao compliance 321", 0, "");

    // Three extracts must give the same documents: the untouched disk with its old recovery key, and the new key at a time before
    // and after the rotation.
    let extract = "env -u PLANTAO_CONFIG_FILE plantaod extract";
    site.run(
        HERE,
        &format!("{extract} --from gaveta --recovery-file papel.txt --out como-era && grep -r Aparecida como-era"),
    );
    for at in [format!("--at {before:.3}"), String::new()] {
        site.run(HERE, &format!("rm -rf agora && {extract} --from disco --recovery-file nova.txt {at} --out agora"));
        site.run(HERE, "diff -r -x carried.ndjson -x trail.ndjson -x people.ndjson como-era agora");
    }
    let restore = "plantaod restore --config centro/plantaod.toml --no-mail --set node.data_dir=$PWD";
    site.run(HERE, &format!("{restore}/velho --from gaveta --recovery-file papel.txt"));
    site.run(HERE, &format!("{restore}/novo --from disco --recovery-file nova.txt"));
}

/// The release's officer and manager. Each line of `factors` has a login, an authenticator's key and a recovery code.
fn released_people(web_app: Cluster, factors: &str) -> People {
    let [manager, officer] = ["renata", "denise"]
        .map(|login| Vec::from_iter(factors.lines().find(|line| line.starts_with(login)).unwrap().split(' ')));
    let digit = |letter: u8| u64::from(if letter.is_ascii_digit() { letter - b'2' + 26 } else { letter - b'A' });
    let base32 =
        |group: &[u8]| group.iter().fold(0, |bits, letter| bits << 5 | digit(*letter)).to_be_bytes()[3..].to_vec();
    let key: Vec<u8> = manager[1].as_bytes().chunks(8).flat_map(base32).collect();
    let codes = vec![login_factors::totp_code(&key, jiff::Timestamp::now().as_millisecond()), manager[2].to_owned()];
    People {
        web_app,
        officer: Login::new("denise", "arquivo bem guardado", vec![officer[2].to_owned()]),
        manager: Login::new("renata", "maçã verde na janela", codes),
    }
}
