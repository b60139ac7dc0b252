//! `chaos`: runs faults and slow links against real processes, and reports measurements.

fn main() -> std::process::ExitCode {
    plantao_chaos::chaos()
}
