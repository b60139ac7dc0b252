//! An invalid configuration is refused with exit code 2 before any port or directory is opened. All faults are reported at once,
//! each with its key and line.

use plantao_net::pki::CertificateTerms;
use plantao_test_harness::programs;
use plantao_tidy::root;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output};

fn run_daemon(arguments: &[&str]) -> Output {
    Command::new(programs::daemon_path()).env("LC_ALL", "C").args(arguments).output().unwrap()
}

fn valid_config(directory: &Path) -> String {
    let at = |name: &str| directory.join(name).display().to_string();
    format!(
        "[node]\ndata_dir = \"{}\"\nname = \"centro\"\nsite = \"centro\"\nmedium = \"ssd\"\npeer_address = \"127.0.0.1:7402\"\n\
         [listen]\npublic = \"127.0.0.1:7400\"\nadmin = \"127.0.0.1:7401\"\npeer = \"127.0.0.1:7402\"\n\
         [tls]\ncertificate = \"{}\"\nkey = \"{}\"\nroots = \"{}\"\nreload_interval = \"10s\"\n\
         [slots]\nstorage = {{ key_file = \"{}\" }}\nroot = {{ key_file = \"{}\" }}\n",
        at("data"),
        at("node.crt"),
        at("node.key"),
        at("ca.crt"),
        at("storage.key"),
        at("root.key"),
    )
}

#[test]
fn committed_reference_configuration_is_current() {
    let printed = run_daemon(&["check-config", "--reference"]);
    assert!(printed.status.success());
    let path = root().join("deploy/reference.toml");
    if std::env::var_os("PLANTAO_UPDATE_GOLDEN").is_some() {
        fs::write(&path, &printed.stdout).unwrap();
    }
    let kept = fs::read_to_string(&path).unwrap();
    assert_eq!(String::from_utf8(printed.stdout).unwrap(), kept, "PLANTAO_UPDATE_GOLDEN=1 writes it");
    // The reference is also a valid configuration.
    let checked = run_daemon(&["check-config", "--config", path.to_str().unwrap()]);
    assert!(checked.status.success(), "{}", String::from_utf8_lossy(&checked.stderr));
    // The systemd unit starts the daemon with the paths that the daemon's defaults expect.
    let unit = fs::read_to_string(root().join("deploy/systemd/plantaod.service")).unwrap();
    assert!(unit.contains("ExecStart=/usr/bin/plantaod run --config /etc/plantao/plantaod.toml\n"));
    assert!(unit.contains("StateDirectory=plantao\n") && kept.contains("data_dir = \"/var/lib/plantao\""));
}

#[test]
fn each_error_names_its_key_line_and_valid_values() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("plantaod.toml");
    let whole = valid_config(directory.path());
    let check = |text: &str| {
        fs::write(&file, text).unwrap();
        run_daemon(&["check-config", "--config", file.to_str().unwrap()])
    };
    assert!(check(&whole).status.success());
    let inside = directory.path().join("data/storage.key").display().to_string();
    let outside = directory.path().join("storage.key").display().to_string();
    for (what, old, new, words) in [
        ("an unknown key", "medium = ", "colour = \"red\"\nmedium = ", ["node.colour", "line 5"]),
        ("a time without unit", "\"10s\"", "\"10\"", ["tls.reload_interval", "line 15"]),
        ("one port twice", "127.0.0.1:7401", "127.0.0.1:7400", ["7400", "listen.public"]),
        ("a key inside the data directory", &outside, &inside, ["slots.storage", "inside node.data_dir"]),
        ("a secret in the file", "storage = {", "storage = \"segredo-da-casa\" #", ["slots.storage", "never written"]),
        ("no data directory", "data_dir = ", "# data_dir = ", ["node.data_dir", "must be given"]),
        ("no TOML", "[node]", "[node", ["line", "1"]),
    ] {
        assert!(whole.contains(old), "{what}: {old}");
        let output = check(&whole.replacen(old, new, 1));
        let message = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{what}: {message}");
        for word in words {
            assert!(message.contains(word), "{what} does not say {word:?}: {message}");
        }
        assert!(!message.contains("segredo"), "{what} repeats a secret: {message}");
        let run = run_daemon(&["run", "--config", file.to_str().unwrap()]);
        assert_eq!(run.status.code(), Some(2), "{what}: run goes further than check-config");
        assert!(!directory.path().join("data").exists(), "{what}: a directory was made");
    }
    let both = whole.replace("\"10s\"", "\"10\"").replace("medium = ", "colour = \"red\"\nmedium = ");
    let output = check(&both);
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(message.contains("node.colour") && message.contains("tls.reload_interval"), "all at once: {message}");
    let none = run_daemon(&["check-config", "--config", directory.path().join("none").to_str().unwrap()]);
    assert_eq!(none.status.code(), Some(2));
}

/// `run` keeps English as the language of its process, so it shows whether a fault keeps its ids until it is printed.
#[test]
fn configuration_faults_follow_the_language() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("plantaod.toml");
    let text = valid_config(directory.path())
        .replace("127.0.0.1:7401", "127.0.0.1:7400")
        .replace("peer_address = \"127.0.0.1:7402\"", "peer_address = \"centro\"")
        .replace("\"10s\"", "\"10\"");
    fs::write(&file, text + "[links]\nbulk = \"else fast\"\n").unwrap();
    for command in ["check-config", "run"] {
        let output = run_daemon(&["--lang", "pt-br", command, "--config", file.to_str().unwrap()]);
        let message = String::from_utf8_lossy(&output.stderr);
        for fault in [
            "node.peer_address (linha 6): \"centro\" não serve como endereço: falta a porta; escreva \"centro:7402\"\n",
            "listen.admin (linha 9): a porta 7400 já é usada por listen.public\n",
            "tls.reload_interval (linha 15): valor inválido; informe um tempo com a unidade",
            "links.bulk (linha 20): \"fast\" não é uma velocidade",
        ] {
            assert!(message.contains(fault), "{command} does not say {fault:?}: {message}");
        }
    }
}

#[test]
fn key_file_readable_by_others_is_refused() {
    use plantao_net::pki::{CertificateAuthority, LeafSpec};
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("plantaod.toml");
    fs::write(&file, valid_config(directory.path())).unwrap();
    let now = std::time::SystemTime::now();
    let ca = CertificateAuthority::create(&"rede".parse().unwrap(), &directory.path().join("ca"), now).unwrap();
    let request = LeafSpec {
        identity: "spiffe://rede/node/1".parse().unwrap(),
        names: Vec::new(),
        terms: CertificateTerms::default(),
    };
    ca.issue(&request, directory.path(), &"node".parse().unwrap(), now).unwrap();
    for key in ["storage.key", "root.key"] {
        plantao_test_harness::cluster::write_random_key(&directory.path().join(key));
    }
    let (recovery, readable) = (directory.path().join("papel"), directory.path().join("root.key"));
    let init = || {
        let arguments = ["init", "--config", file.to_str().unwrap(), "--cluster", "rede", "--recovery-file"];
        run_daemon(&[&arguments[..], &[recovery.to_str().unwrap()]].concat())
    };
    for (path, mode) in [(&readable, 0o644), (&directory.path().join("node.key"), 0o640)] {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
        let output = init();
        assert!(!output.status.success(), "{} with mode {mode:o} was taken", path.display());
        assert!(!recovery.exists() && !directory.path().join("data/identity").exists(), "something was made");
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    }
    let output = init();
    assert!(output.status.success(), "{}", plantao_test_harness::cluster::output_text(&output));
    // The recovery key is written once, readable only by its owner, and a second `init` does not overwrite it.
    assert_eq!(fs::metadata(&recovery).unwrap().permissions().mode() & 0o777, 0o600);
    let phrase = fs::read(&recovery).unwrap();
    assert!(!init().status.success());
    assert_eq!(fs::read(&recovery).unwrap(), phrase);

    // A start that fails gives its cause and its remedy in the operator's language.
    fs::write(directory.path().join("storage.key"), "short").unwrap();
    let output = run_daemon(&["--lang", "pt-br", "inspect", "--config", file.to_str().unwrap()]);
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(message.contains("gere outra chave") && message.contains("não contém uma chave de 32 bytes"), "{message}");
}
