//! `chaos-sim`: runs one simulated seed. It needs its own process, because it replaces the clocks and the entropy of the whole
//! process. `chaos run --world sim` starts one process for each seed.

use rand::SeedableRng;
use rand::rngs::StdRng;

/// The same allocator as the daemon's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// No other binary may link `mad_turmoil`, because merely linking it overrides functions of libc.
pub(crate) fn main() -> std::process::ExitCode {
    plantao_chaos::chaos_sim(|seed| {
        mad_turmoil::rand::set_rng(StdRng::seed_from_u64(seed));
        mad_turmoil::time::SimClocksGuard::init()
    })
}
