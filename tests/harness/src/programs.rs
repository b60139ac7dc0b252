//! Finds the programs that the package `plantao-tests` builds with its tests, and starts a program behind a command prefix.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::sync::LazyLock;
use tokio::process::Command;

/// The path of `plantaod` under test.
pub fn daemon_path() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| find_test_program("plantaod-under-test"));
    &PATH
}

/// The path of `plantao` under test.
pub fn cli_path() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| find_test_program("plantao-under-test"));
    &PATH
}

/// The path of `plantao-web` under test.
pub fn web_app_path() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| find_test_program("plantao-web-under-test"));
    &PATH
}

/// Cargo gives a test the path of each program. A test that was started by hand finds the program in a folder above its own file.
fn find_test_program(name: &str) -> String {
    let above_this_test = || {
        let test = std::env::current_exe().ok()?;
        test.ancestors().skip(1).map(|folder| folder.join(name)).find(|path| path.is_file())
    };
    let path = std::env::var_os(format!("CARGO_BIN_EXE_{name}")).map(PathBuf::from).or_else(above_this_test);
    path.unwrap_or_else(|| panic!("{name} is not built; run the test with tests/run")).display().to_string()
}

/// Builds a command that runs `program` behind `prefix`, such as `ip netns exec NAME`. The prefix may be empty.
pub fn prefixed_command(prefix: &[String], program: impl AsRef<OsStr>) -> Command {
    let Some((first, rest)) = prefix.split_first() else { return Command::new(program) };
    let mut command = Command::new(first);
    command.args(rest).arg(program);
    command
}
