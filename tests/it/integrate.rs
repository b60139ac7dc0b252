//! The manual for makers of clinic software: `docs/integrate.md` and the pages in `docs/integrate`. The pages show or link
//! every example program. Their commands run against a real cluster, also when the first node of their list is lost.
//! `.ci/run` puts the tools of each language on `PATH`; if one is missing, the test says so.

use plantao_test_harness::clinic::gallery::sample_png;
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::manual::parse_commands;
use plantao_test_harness::programs;
use plantao_test_harness::wait::DEFAULT_TIMEOUT;
use plantao_test_needs::{has_python, has_tools, skip};
use plantao_tidy::root;
use std::collections::BTreeSet;
use std::env;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::time::timeout;

/// All pages, in the order in which their commands run.
const PAGES: &str = concat!(
    include_str!("../../docs/integrate.md"),
    include_str!("../../docs/integrate/rules.md"),
    include_str!("../../docs/integrate/compatibility.md"),
    include_str!("../../docs/integrate/fhir.md"),
);

/// The files in `docs/integrate`, by name: the programs and the pages beside them.
fn example_files() -> Vec<(String, String)> {
    let entries = fs::read_dir(root().join("docs/integrate")).unwrap().map(|entry| entry.unwrap().path());
    entries
        .map(|path| (path.file_name().unwrap().to_str().unwrap().to_owned(), fs::read_to_string(&path).unwrap()))
        .collect()
}

#[test]
fn integration_guide_quotes_or_links_every_example_program() {
    let mut program_count = 0;
    for (name, program) in example_files() {
        let language = match Path::new(&name).extension().unwrap().to_str().unwrap() {
            "py" => "python",
            "ts" => "typescript",
            "sh" => "sh",
            "md" => {
                assert!(PAGES.contains(&program), "docs/integrate/{name} is missing in PAGES");
                continue;
            }
            _ => continue,
        };
        let is_shown = PAGES.contains(program.lines().next().unwrap());
        let expected = if is_shown { format!("```{language}\n{program}```\n") } else { format!("]({name})") };
        assert!(PAGES.contains(&expected), "the pages show another {name}, or do not link it");
        program_count += 1;
    }
    assert!(program_count > 3, "only {program_count} programs");
}

#[test]
fn integration_guide_lists_every_certificate_role() {
    let golden = fs::read_to_string(root().join("node/rules/tests/access.golden")).unwrap();
    let roles: BTreeSet<String> =
        golden.lines().skip(1).map(|line| line.split(' ').next().unwrap().to_lowercase()).collect();
    assert!(roles.len() > 5, "{roles:?}");
    for role in roles.iter().filter(|role| *role != "node") {
        assert!(PAGES.contains(&format!("\n| `{role}` |")), "the pages do not say what {role} may do");
    }
}

/// A working folder as the manual assumes it, and the languages that are installed.
struct ExamplesFolder {
    directory: PathBuf,
    /// The programs that are installed, as the first words of commands.
    installed: Vec<&'static str>,
    /// Each address as the manual writes it, with its equivalent in this cluster.
    addresses: [(&'static str, String); 4],
}

impl ExamplesFolder {
    fn new(world: &ClinicFixture) -> Self {
        let directory = world.cluster.directory().join("integrator");
        fs::create_dir_all(directory.join("bin")).unwrap();
        for (name, program) in example_files() {
            fs::write(directory.join(name), program).unwrap();
        }
        fs::write(directory.join("photo.png"), sample_png(900)).unwrap();
        // The watch example starts at the beginning of the log, so it need not be running when a change happens.
        fs::write(directory.join("position"), "0 1").unwrap();
        symlink(root().join("proto"), directory.join("proto")).unwrap();
        symlink(programs::cli_path(), directory.join("bin/plantao")).unwrap();
        symlink(world.cluster.directory().join("network/authority"), directory.join("autoridade")).unwrap();
        // The test's cluster has the same files as the one that `plantaod demo --dir demo` makes.
        symlink(world.cluster.directory().join("network"), directory.join("demo")).unwrap();
        let mut installed = vec!["plantao"];
        let searched = env::var_os("PATH").unwrap_or_default();
        match env::split_paths(&searched).find(|path| path.ends_with("node_modules/.bin") && path.join("tsc").exists())
        {
            Some(path) => {
                symlink(path.parent().unwrap(), directory.join("node_modules")).unwrap();
                installed.extend(["npm", "node"]);
            }
            None => skip("it needs a node_modules/.bin with tsc on PATH"),
        }
        installed.extend(has_python("grpc, grpc_tools").then_some("python3"));
        installed.extend(has_tools("grpcurl").then_some("sh"));
        let address = |name: &str| world.cluster.node(name).public_address();
        let addresses = [
            ("centro.example:7400", address("centro")),
            ("jardins.example:7400", address("jardins")),
            ("$CENTRO", address("centro")),
            ("$JARDINS", address("jardins")),
        ];
        Self { directory, installed, addresses }
    }

    fn shell(&self, command: &str) -> Command {
        let mut command = command.to_owned();
        for (written, real) in &self.addresses {
            command = command.replace(written, real);
        }
        let mut path = self.directory.join("bin").into_os_string();
        path.push(":");
        path.push(env::var_os("PATH").unwrap_or_default());
        let mut shell = Command::new("/bin/sh");
        // Clear the environment, so that this computer's settings for `plantao`, Python or npm do not apply.
        shell.env_clear().env("PATH", path).env("HOME", &self.directory).current_dir(&self.directory);
        shell.args(["-c", &format!("exec {command}")]);
        shell
    }

    fn run(&self, command: &str, expected: &str) {
        let output = self.shell(command).output().unwrap();
        let text = output_text(&output);
        assert!(output.status.success() && text.contains(expected), "{command}: {text}");
    }

    /// Runs a command that never exits, until it has printed a line with each `expected_output` text, in order.
    async fn run_until_output(&self, command: &str, expected: &[&str]) {
        let mut shell = tokio::process::Command::from(self.shell(command));
        let mut child = shell.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let read = async {
            for wanted in expected {
                while !lines.next_line().await.unwrap().unwrap_or_else(|| panic!("no {wanted}")).contains(wanted) {}
            }
        };
        timeout(DEFAULT_TIMEOUT, read).await.unwrap_or_else(|_| panic!("{command} does not print {expected:?}"));
    }
}

/// Returns the text that a command prints on success.
fn expected_output(command: &str) -> &'static str {
    let expected_text = [(" book.", "booked"), (" image.py ", "read back whole"), (" room.sh ", "confirmed")];
    expected_text
        .into_iter()
        .find(|(program, _)| command.contains(program))
        .map_or("", |(_, expected_text)| expected_text)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_examples_for_integrators_run_as_written() {
    let mut world = ClinicFixture::start(&[]).await;
    let folder = ExamplesFolder::new(&world);
    let mut written = parse_commands(PAGES);
    assert!(written.len() > 8, "{written:?}");
    // What the pages install is on `PATH` already.
    // `clinic::fhir` runs the examples for FHIR.
    written.retain(|command| !command.contains(" -m venv ") && !command.contains(" fhir_book."));
    written.retain(|command| {
        !command.contains(" install") && folder.installed.iter().any(|first| command.split(' ').next() == Some(*first))
    });
    for command in &written {
        if command.contains(" watch.py ") {
            folder.run_until_output(command, &["practitioner", "appointment", "image"]).await;
        } else {
            folder.run(command, expected_output(command));
        }
    }
    world.cluster.kill("centro").await;
    for command in written.iter().filter(|command| command.contains(" book.")) {
        folder.run(command, "booked");
    }
    for command in written.iter().filter(|command| command.contains(" watch.py ")) {
        folder.run_until_output(command, &["appointment"]).await;
    }
}
