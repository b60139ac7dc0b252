//! Tests the real `.ci/run` in a scratch repository with made-up steps.

use plantao_tidy::root;
use std::process::Command;

/// Each part notes that it ran, and then does what the file `target/PART` says.
const STEPS: &str = r#"
readonly RELEASE_PARTS=(one two:1/2 three)
act() { printf '%s ' "$1" >>target/ran; [[ ! -e target/$1 ]] || source "target/$1"; }
step_tools() { :; }
step_one() { act one; }
step_two() { act two; echo "slice $1"; }
step_three() { act three; }
"#;

#[test]
fn release_gate_continues_after_a_failure_and_resumes_only_on_the_same_tree() {
    if !plantao_test_needs::has_tools("git awk") {
        return;
    }
    let home = tempfile::tempdir().unwrap();
    let shell = |line: &str| {
        let mut shell = Command::new("bash");
        shell.args(["-c", line]).current_dir(home.path()).env_clear().env("PATH", std::env::var("PATH").unwrap());
        let output = shell.env("ROOT", root()).env("STEPS", STEPS).output().unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    };
    // A shell cannot trap Ctrl-C if it inherits that as ignored, as it does below a background job.
    let release = |before: &str| {
        let (passed, _) = shell(&format!("{before}; : >target/ran; env --default-signal=INT bash .ci/run release"));
        let (_, steps) = shell("cat target/ran");
        format!("{steps}{passed}")
    };
    let (is_made, commit) = shell(
        r#"mkdir .ci target && cp "$ROOT"/.ci/{run,receipts} .ci && cp "$ROOT/.gitignore" . && echo "$STEPS" >.ci/steps &&
           git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm a && git rev-parse --short HEAD"#,
    );
    assert!(is_made);

    assert_eq!(release("echo 'false; true' >target/two"), "one two three false");
    let (passed, status) = shell("bash .ci/run release --status");
    assert_eq!((passed, status.matches(commit.trim()).count()), (false, 2), "{status}");
    assert_eq!(release("echo 'echo left out: a check' >target/two"), "two false");
    assert_eq!(release("rm target/two"), "two true");
    assert_eq!(release(":"), "true");
    assert_eq!(shell("bash .ci/run release --status >/dev/null && git status --short"), (true, String::new()));

    assert_eq!(release("touch new; echo 'kill -9 $$' >target/two"), "one two false");
    assert_eq!(release("rm target/two"), "two three true");

    // Ctrl-C reaches the gate, and a tool that answers it with an ordinary failure.
    assert_eq!(release("touch newer; echo 'kill -INT $$; false' >target/two"), "one two false");
    let (passed, _) = shell("bash .ci/run four");
    assert!(!passed);
}
