//! `chaos-planted`: `chaos-sim` with planted bugs, of which `--bug` enables one (docs/testing.md). It is built only with the
//! feature `planted`, and `chaos mutants` starts it.

#[path = "sim_main.rs"]
mod sim_main;

fn main() -> std::process::ExitCode {
    sim_main::main()
}
