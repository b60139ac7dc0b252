//! `chaos-disk`: serves one node's disk in its own process, so that a node that hangs on the disk blocks no other process.

fn main() -> std::process::ExitCode {
    plantao_chaos::chaos_disk()
}
