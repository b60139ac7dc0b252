//! `plantaod`: one node of the network.

mod allocator;

/// Mistakes on purpose are for `chaos-planted` alone: no daemon compiles where one can be turned on, because this is no constant
/// then (docs/testing.md).
const _: bool = plantao_domain::planted::planted(plantao_domain::planted::Bug::AckBeforeFlush);

fn main() -> std::process::ExitCode {
    allocator::keep_small();
    plantao_node::cmd::main()
}
