//! `plantao`, the operator's CLI.

fn main() -> std::process::ExitCode {
    plantao_cli::main()
}
