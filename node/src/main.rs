//! `plantaod`: one node of the cluster.

mod allocator;

/// Planted bugs are deliberate faults that test the simulation. If this build could turn one on, this expression would not be constant, and the daemon
/// would not compile (docs/testing.md).
const _: bool = plantao_node_rules::base::planted::planted(plantao_node_rules::base::planted::Bug::AckBeforeFlush);

fn main() -> std::process::ExitCode {
    allocator::limit_resident_memory();
    plantao_node::main()
}
