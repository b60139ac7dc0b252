//! `chaos-planted`: `chaos-sim` with mistakes on purpose built in, of which `--bug` turns one on
//! (docs/testing.md). Built with the feature `planted` alone; `chaos mutants` starts it.

#[path = "sim_main.rs"]
mod sim_main;

fn main() -> std::process::ExitCode {
    sim_main::main()
}
