//! Checks that the machine has what a test needs. Every skipped check goes through here, so that none is skipped silently.
//!
//! ```text
//! left out: archive::a_test: it needs faketime (tests/it/archive/drills.rs:38:9)
//! ```
//! Cargo hides what a passing test prints, so the line goes straight to standard error. `tests/run` repeats it at the end.

use std::io::Write;
use std::panic::Location;
use std::process::Command;

/// `.ci/run` sets this variable, because it has installed every tool. A missing one then fails the test.
const ALL_TOOLS: &str = "PLANTAO_ALL_TOOLS";

/// Says that a check is left out, because the machine lacks a tool or a right.
///
/// # Panics
/// In CI.
#[track_caller]
pub fn skip(why: &str) {
    assert!(std::env::var_os(ALL_TOOLS).is_none(), "no check may be left out here, but {why}; run `.ci/run tools`");
    print_skip(why);
}

/// Whether all these programs, separated by spaces, are on `PATH`. Otherwise it calls [`skip`].
#[track_caller]
pub fn has_tools(programs: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = |program: &&str| !std::env::split_paths(&path).any(|folder| folder.join(program).is_file());
    let missing: Vec<&str> = programs.split(' ').filter(is_missing).collect();
    require(&missing.join(", "), missing.is_empty())
}

/// Whether Python can import these modules, separated by commas. Otherwise it calls [`skip`].
#[track_caller]
pub fn has_python(modules: &str) -> bool {
    let imported = Command::new("python3").args(["-c", &format!("import {modules}")]).output();
    require(&format!("python3 with {modules}"), imported.is_ok_and(|output| output.status.success()))
}

/// Returns `is_already_stored`, and calls [`skip`] if it is false.
#[track_caller]
pub fn require(what: &str, is_there: bool) -> bool {
    if !is_there {
        skip(&format!("it needs {what}"));
    }
    is_there
}

#[track_caller]
fn print_skip(why: &str) {
    let (test, why) = (std::thread::current(), why.trim().replace('\n', "; "));
    let line = format!("left out: {}: {why} ({})\n", test.name().unwrap_or("a test"), Location::caller());
    std::io::stderr().write_all(line.as_bytes()).expect("a test has a standard error");
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_shell_is_found() {
        assert_eq!(has_tools("sh"), std::env::var_os("PATH").is_some());
    }

    #[test]
    fn missing_tool_prints_a_skip_line_and_fails_in_ci() {
        let mut test = Command::new(std::env::current_exe().unwrap());
        let output = test.arg("the_shell_is_found").env_clear().output().unwrap();
        let said = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success() && said.contains("the_shell_is_found: it needs sh"), "{said}");
        assert!(!test.env(ALL_TOOLS, "1").output().unwrap().status.success());
    }
}
