//! Tests the CLI as a shell sees it: exit codes, output streams, languages, and the files that it writes. No node is running
//! here. Tests against a live cluster are in the workspace's own tests.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::io::Read;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use tempfile::TempDir;

/// Returns the CLI with a Brazilian locale and an otherwise empty environment, so that the test machine's settings do not matter.
fn plantao(home: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_plantao"));
    command.env_clear().env("LANG", "pt_BR.UTF-8").env("HOME", home).stdin(Stdio::null()).current_dir(home);
    command
}

fn run(home: &Path, arguments: &[&str]) -> Output {
    plantao(home).args(arguments).output().unwrap()
}

fn exit_code(output: &Output) -> i32 {
    output.status.code().unwrap()
}

fn stdout_of(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).unwrap()
}

fn stderr_of(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).unwrap()
}

fn stdout_json(output: &Output) -> serde_json::Value {
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Returns an address whose port was free a moment ago, so that nothing listens there.
fn unused_address() -> String {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string()
}

/// Creates a CA, an operator's certificate and a context `demo` whose nodes do not answer.
fn unreachable_cluster() -> TempDir {
    let home = tempfile::tempdir().unwrap();
    let at = home.path();
    assert_eq!(exit_code(&run(at, &["pki", "init", "--dir", "ca", "--network", "demo"])), 0);
    let issue = ["pki", "issue", "--dir", "ca", "--out", "op", "--name", "op", "--role", "operator"];
    let issued = run(at, &issue);
    assert_eq!(exit_code(&issued), 0, "{}", stderr_of(&issued));
    let (public, admin) = (unused_address(), unused_address());
    let add = [
        "context",
        "add",
        "demo",
        "--label",
        "PRODUÇÃO",
        "--cluster",
        "demo",
        "--endpoint",
        &public,
        "--admin-endpoint",
        &admin,
        "--ca",
        "op/ca.crt",
        "--cert",
        "op/op.crt",
        "--key",
        "op/op.key",
    ];
    let added = run(at, &add);
    assert_eq!(exit_code(&added), 0, "{}", stderr_of(&added));
    home
}

#[test]
fn usage_error_exits_with_2_and_leaves_stdout_empty() {
    let home = tempfile::tempdir().unwrap();
    let wrong: [&[&str]; 15] = [
        &[],
        &["agenda"],
        &["frobnicate"],
        &["status", "--frobnicate"],
        &["agenda", "list"],
        &["agenda", "list", "--unit", "a", "--room", "b"],
        &["patient", "find"],
        &["bench", "write", "--clients", "0"],
        &["record", "get", "x", "--version", "-1"],
        &["image", "put", "--patient", "p", "--consent", "c"],
        &["image", "put", "x", "--patient", "p"],
        &["image", "get", "x", "--range", "9-8"],
        &["bench", "image-put", "--bytes", "139"],
        &["version", "-o", "yaml"],
        &["version", "--zone", "Brasil/Centro"],
    ];
    for arguments in wrong {
        let output = run(home.path(), arguments);
        assert_eq!(exit_code(&output), 2, "{arguments:?}: {}", stderr_of(&output));
        assert_eq!(stdout_of(&output), "", "{arguments:?}");
        assert_ne!(stderr_of(&output), "", "{arguments:?}");
    }
    let portuguese = stderr_of(&run(home.path(), &["statsu"]));
    assert!(portuguese.contains("comando desconhecido: statsu") && portuguese.contains("status"), "{portuguese}");
    let english = stderr_of(&run(home.path(), &["statsu", "--lang", "en"]));
    assert!(english.contains("unrecognized subcommand"), "{english}");
}

#[test]
fn help_and_version_go_to_the_standard_output() {
    let home = tempfile::tempdir().unwrap();
    let help = run(home.path(), &["agenda", "book", "--help"]);
    assert_eq!(exit_code(&help), 0);
    assert!(stdout_of(&help).contains("Exemplos:") && stdout_of(&help).contains("Códigos de saída:"));
    let english = plantao(home.path()).env("PLANTAO_LANG", "en").args(["agenda", "book", "-h"]).output().unwrap();
    assert!(stdout_of(&english).contains("Exit codes:"));
    assert_eq!(stdout_of(&run(home.path(), &["--version"])).trim(), concat!("plantao ", env!("CARGO_PKG_VERSION")));
    let version = stdout_json(&run(home.path(), &["version", "-o", "json"]));
    assert_eq!(version["version"], env!("CARGO_PKG_VERSION"));
    assert_eq!(version["schema_version"], 1);
}

#[test]
fn flag_overrides_environment_and_environment_overrides_context() {
    let home = unreachable_cluster();
    let show = |environment: &[(&str, &str)], flags: &[&str]| {
        let mut command = plantao(home.path());
        command.envs(environment.iter().copied()).args(["context", "show", "-o", "json"]).args(flags);
        command.output().unwrap()
    };
    assert_eq!(stdout_json(&show(&[], &[]))["context"]["name"], "demo");
    let environment = [("PLANTAO_CONTEXT", "other")];
    let unknown = show(&environment, &[]);
    assert_eq!(exit_code(&unknown), 2, "the environment names a context that is not there");
    assert!(stderr_of(&unknown).contains("PLT-9002"));
    assert_eq!(stdout_json(&show(&environment, &["--context", "demo"]))["context"]["name"], "demo");
    let elsewhere = plantao(home.path()).env("PLANTAO_CONFIG", "none.toml").args(["patient", "list"]).output().unwrap();
    assert_eq!(exit_code(&elsewhere), 2);
    assert!(stderr_of(&elsewhere).contains("PLT-9001"), "{}", stderr_of(&elsewhere));
}

/// Nothing listens at the endpoint, so the error must be about the certificate and not about the connection.
#[test]
fn certificate_of_another_cluster_is_refused_before_connecting() {
    let home = unreachable_cluster();
    let made = |arguments: &[&str]| {
        let output = run(home.path(), arguments);
        assert_eq!(exit_code(&output), 0, "{}", stderr_of(&output));
    };
    made(&["pki", "init", "--dir", "outra", "--network", "outra-rede"]);
    made(&["pki", "issue", "--dir", "outra", "--out", "eu", "--name", "eu", "--role", "operator"]);
    let mine = ["--ca", "eu/ca.crt", "--cert", "eu/eu.crt", "--key", "eu/eu.key"];
    for command in [&["status"][..], &["member", "list"], &["switchover", "--reason", "x", "--yes"]] {
        let output = run(home.path(), &[command, &mine].concat());
        assert_eq!(exit_code(&output), 12, "{command:?}: {}", stderr_of(&output));
        let said = stderr_of(&output);
        assert!(said.contains("PLT-9045") && said.contains("outra-rede"), "{command:?}: {said}");
    }
}

#[test]
fn contexts_are_stored_in_a_private_file() {
    let home = unreachable_cluster();
    let path = home.path().join(".config/plantao/config.toml");
    assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    let list = stdout_json(&run(home.path(), &["context", "list", "-o", "json"]));
    assert_eq!(list["current"], "demo");
    assert_eq!(list["contexts"][0]["label"], "PRODUÇÃO");
    let again =
        ["context", "add", "demo", "--cluster", "demo", "--endpoint", "h:1", "--ca", "a", "--cert", "b", "--key", "c"];
    assert_eq!(exit_code(&run(home.path(), &again)), 2, "a context is not replaced by chance");
    assert_eq!(exit_code(&run(home.path(), &["context", "rm", "demo"])), 0);
    assert_eq!(exit_code(&run(home.path(), &["context", "use", "demo"])), 2);
    std::fs::write(&path, "colour = \"red\"\n").unwrap();
    let bad = run(home.path(), &["context", "list"]);
    assert_eq!(exit_code(&bad), 2);
    assert!(stderr_of(&bad).contains("PLT-9003"), "{}", stderr_of(&bad));
}

#[test]
fn unreachable_cluster_makes_every_command_exit_with_12() {
    let home = unreachable_cluster();
    let commands: [&[&str]; 11] = [
        &["status"],
        &["status", "--check", "-o", "json"],
        &["health"],
        &["doctor"],
        &["events"],
        &["endpoint", "--role", "leader"],
        &["digest", "--wait", "0"],
        &["switchover", "--reason", "teste", "--yes"],
        &["unit", "list"],
        &["patient", "get", "875ac127-ec8a-41b8-bb68-0c2161c61913"],
        &["agenda", "cancel", "875ac127-ec8a-41b8-bb68-0c2161c61913", "--seen-version", "1"],
    ];
    for arguments in commands {
        let once = || plantao(home.path()).env("PLANTAO_TIMEOUT", "1").args(arguments).output().unwrap();
        let mut output = once();
        // On a stalled machine an attempt can hit its deadline, which is an unknown outcome (exit 124). That does not happen to
        // every one of many attempts, so retry.
        for _ in 0..20 {
            if exit_code(&output) != 124 {
                break;
            }
            output = once();
        }
        assert_eq!(exit_code(&output), 12, "{arguments:?}: {}", stderr_of(&output));
        assert_eq!(stdout_of(&output), "", "{arguments:?}");
        assert!(stderr_of(&output).contains("PLT-9015"), "{arguments:?}: {}", stderr_of(&output));
    }
    let output = plantao(home.path()).args(["unit", "list", "-o", "json", "--timeout", "1"]).output().unwrap();
    let error: serde_json::Value = serde_json::from_str(stderr_of(&output).lines().last().unwrap()).unwrap();
    assert_eq!(error["message_type"], "exit_error");
    assert_eq!(error["exit_code"], 12);
}

/// The cluster could not distinguish a retry of an expired request from a new request, so the CLI does not send it.
#[test]
fn expired_request_is_not_sent_again() {
    let home = unreachable_cluster();
    let made_long_ago = "018f0000-0000-7000-8000-000000000000";
    let cancel = ["agenda", "cancel", "consulta-17", "--seen-version", "1", "--request-id", made_long_ago];
    let output = run(home.path(), &cancel);
    assert_eq!(exit_code(&output), 6, "{}", stderr_of(&output));
    assert!(
        stderr_of(&output).contains("PLT-9013") && stderr_of(&output).contains(made_long_ago),
        "{}",
        stderr_of(&output)
    );
}

#[test]
fn confirmation_without_a_terminal_names_the_missing_flag() {
    let home = unreachable_cluster();
    let output = run(home.path(), &["token", "create"]);
    assert_eq!(exit_code(&output), 2);
    assert!(stderr_of(&output).contains("PLT-9005") && stderr_of(&output).contains("--yes"), "{}", stderr_of(&output));
}

#[test]
fn ids_and_times_are_checked_before_anything_is_sent() {
    let home = unreachable_cluster();
    std::fs::write(home.path().join("a.jpg"), b"\xff\xd8\xff").unwrap();
    let put = ["--patient", "p", "--consent", "c"];
    let absent = [&["image", "put", "absent"], put.as_slice()].concat();
    let kind = [&["image", "put", "a.jpg", "--kind", "a b"], put.as_slice()].concat();
    let two = [&["image", "put", "a.jpg", "a.jpg", "--id", "x"], put.as_slice()].concat();
    let bad: [(&[&str], &str); 8] = [
        (&absent, "PLT-9014"),
        (&kind, "PLT-9012"),
        (&two, "PLT-9012"),
        (&["image", "get", "isto não é id"], "PLT-9007"),
        (&["record", "get", "isto não é id"], "PLT-9007"),
        (&["agenda", "list", "--unit", "centro", "--day", "2026-02-30"], "PLT-9010"),
        (&["agenda", "list", "--unit", "centro", "--from", "2026-11-24 10:00", "--to", "2026-11-24 09:00"], "PLT-9012"),
        (&["record", "amend", "x", "--seen-version", "1", "--reason", "r", "--document", "absent"], "PLT-9014"),
    ];
    for (arguments, plt) in bad {
        let output = run(home.path(), arguments);
        assert!(matches!(exit_code(&output), 1 | 2), "{arguments:?}");
        assert!(stderr_of(&output).contains(plt), "{arguments:?}: {}", stderr_of(&output));
    }
}

#[test]
fn ca_lists_its_certificates_and_refuses_a_second_init() {
    let home = unreachable_cluster();
    let node =
        ["pki", "issue", "--dir", "ca", "--out", "n1", "--node", "1", "--host", "127.0.0.1", "--host", "localhost"];
    assert_eq!(exit_code(&run(home.path(), &node)), 0);
    let list = stdout_json(&run(home.path(), &["pki", "list", "--dir", "ca", "-o", "json"]));
    let identities: Vec<_> = list["certificates"].as_array().unwrap().iter().map(|one| &one["identity"]).collect();
    assert_eq!(identities, ["spiffe://demo/unit/rede/operator/op", "spiffe://demo/node/1"]);
    let key = std::fs::metadata(home.path().join("n1/node-1.key")).unwrap();
    assert_eq!(key.permissions().mode() & 0o777, 0o600);
    let again = run(home.path(), &["pki", "init", "--dir", "ca", "--network", "demo"]);
    assert_eq!(exit_code(&again), 1);
    assert!(stderr_of(&again).contains("PLT-9028"));
    let early = run(home.path(), &["pki", "renew", "--dir", "ca", "--out", "n1", "node-1"]);
    assert_eq!((exit_code(&early), stdout_of(&early)), (0, String::new()));
    assert_eq!(exit_code(&run(home.path(), &["pki", "renew", "--dir", "ca", "--out", "n1", "node-1", "--now"])), 0);
    let bad = run(home.path(), &["pki", "issue", "--dir", "ca", "--out", "x", "--name", "Ana Maria", "--role", "dpo"]);
    assert_eq!(exit_code(&bad), 2);
}

#[test]
fn shell_completion_lists_the_commands() {
    let home = tempfile::tempdir().unwrap();
    for shell in ["bash", "zsh", "fish"] {
        let script = run(home.path(), &["completion", shell]);
        assert_eq!(exit_code(&script), 0);
        for word in ["switchover", "no-show", "expect-leader", "staleness-max"] {
            assert!(stdout_of(&script).contains(word), "{shell}: {word}");
        }
    }
}

#[test]
fn explain_describes_error_codes_in_both_languages() {
    let home = tempfile::tempdir().unwrap();
    assert!(stdout_of(&run(home.path(), &["explain", "PLT-1204"])).contains("o horário está ocupado"));
    assert!(stdout_of(&run(home.path(), &["explain", "1204", "--lang", "en"])).contains("the slot is taken"));
    let unknown = run(home.path(), &["explain", "PLT-0000\u{1b}[2J"]);
    assert_eq!(exit_code(&unknown), 2);
    assert!(!stderr_of(&unknown).contains('\u{1b}'), "{:?}", stderr_of(&unknown));
}

/// `plantao … | head -1` must neither panic nor complain.
#[test]
fn closed_stdout_pipe_prints_no_error() {
    let home = tempfile::tempdir().unwrap();
    let mut child =
        plantao(home.path()).args(["completion", "zsh"]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    drop(child.stdout.take());
    let mut said = String::new();
    child.stderr.take().unwrap().read_to_string(&mut said).unwrap();
    assert_eq!((child.wait().unwrap().code(), said.as_str()), (Some(0), ""));
}

#[test]
fn piped_output_has_no_colour_codes() {
    let home = unreachable_cluster();
    let list =
        |flags: &[&str]| stdout_of(&plantao(home.path()).args(["context", "list"]).args(flags).output().unwrap());
    assert!(!list(&[]).contains('\u{1b}'));
    let explain =
        |flags: &[&str]| stdout_of(&plantao(home.path()).args(["explain", "1204"]).args(flags).output().unwrap());
    assert!(!explain(&["--color", "never"]).contains('\u{1b}'));
}

#[test]
fn import_prints_and_corrects_column_mapping_without_a_cluster() {
    let home = tempfile::tempdir().unwrap();
    let at = home.path();
    std::fs::write(at.join("pacientes.csv"), "Nome;Zap da família\nAna Souza;11 98888-0101\n").unwrap();
    let with = |corrections: &str| {
        std::fs::write(at.join("colunas.toml"), corrections).unwrap();
        run(at, &["import", "--print-columns", "--columns", "colunas.toml", "pacientes.csv"])
    };
    let printed = stdout_of(&with(""));
    assert!(printed.contains(r#""Zap da família" = "guardar""#), "{printed}");
    let corrected = printed.replace(r#"= "guardar""#, r#"= "telefone""#);
    assert_eq!(stdout_of(&with(&corrected)), corrected);
    for (wrong, said) in [
        (corrected.replace("Zap da", "Zap de"), "PLT-9310"),
        (corrected.replace("pacientes.csv", "clientes.csv"), "clientes.csv"),
        ("\ntipo = \"gente\"".to_owned(), "colunas.toml:2"),
    ] {
        let refused = with(&wrong);
        assert!(exit_code(&refused) == 2 && stderr_of(&refused).contains(said), "{}", stderr_of(&refused));
    }
}

#[test]
fn a_folder_that_has_the_name_of_a_subcommand_is_imported() {
    let home = tempfile::tempdir().unwrap();
    let at = home.path();
    for name in ["list", "undo"] {
        let line = ["import", name, "--print-columns"];
        assert_eq!(exit_code(&run(at, &line)), 2, "the subcommand has no such option");
        std::fs::create_dir(at.join(name)).unwrap();
        std::fs::write(at.join(name).join("pacientes.csv"), "Nome\nAna Souza\n").unwrap();
        assert!(stdout_of(&run(at, &line)).contains("pacientes.csv"));
    }
    let misplaced = run(at, &["import", "--dry-run", "undo", "--last", "--yes"]);
    assert!(exit_code(&misplaced) == 2 && stderr_of(&misplaced).contains("PLT-9012"), "{}", stderr_of(&misplaced));
}
