//! Runs every fuzz target on its stored corpus, on its seeds, and on a bounded number of mutations of both. The mutations are the
//! same on every machine.

#![allow(clippy::print_stdout, reason = "how much was tried")]

use plantao_tests::fuzz::{Mutations, TARGETS, Target, corpus_directory};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

/// The total number of mutations for each target. A slow target tries fewer.
const MUTATIONS: usize = 2_000;
/// The time budget for one target's mutations. Reaching it ends the mutations, and fails nothing.
const TIME_MAX: Duration = Duration::from_secs(3);
/// The size limit of the whole stored corpus. For more inputs, run the fuzzer again.
const CORPUS_BYTES_MAX: usize = 2 << 20;

fn stored_corpus(target: &Target) -> Vec<(String, Vec<u8>)> {
    let mut stored_corpus: Vec<(String, Vec<u8>)> = std::fs::read_dir(corpus_directory(target.name))
        .unwrap_or_else(|error| panic!("the corpus of {}: {error}", target.name))
        .map(|entry| entry.unwrap())
        .map(|entry| (entry.file_name().into_string().unwrap(), std::fs::read(entry.path()).unwrap()))
        .collect();
    stored_corpus.sort();
    stored_corpus
}

/// Whether the target passes on `input`. A failure is added to `broken` with the input's bytes.
fn target_passes(target: &Target, name: &str, input: &[u8], broken: &mut Vec<String>) -> bool {
    let held = catch_unwind(AssertUnwindSafe(|| (target.run)(input))).is_ok();
    if !held {
        let shown: String = input.iter().map(|byte| format!("{byte:02x}")).collect();
        broken.push(format!("{} does not hold for {name}: {shown}", target.name));
    }
    held
}

#[test]
fn every_fuzz_target_passes_on_its_corpus_and_mutations() {
    let (mut bytes, mut broken) = (0, Vec::new());
    'targets: for target in TARGETS {
        let stored_corpus = stored_corpus(target);
        assert!(!stored_corpus.is_empty(), "nothing was kept for {}", target.name);
        bytes += stored_corpus.iter().map(|(_, input)| input.len()).sum::<usize>();
        let seeds = (target.seeds)();
        assert!(!seeds.is_empty(), "{} has no seed", target.name);
        let named = seeds.into_iter().enumerate().map(|(n, seed)| (format!("seed {n}"), seed));
        let inputs: Vec<(String, Vec<u8>)> = stored_corpus.into_iter().chain(named).collect();
        for (name, input) in &inputs {
            if !target_passes(target, name, input, &mut broken) {
                continue 'targets;
            }
        }
        let each = (MUTATIONS / inputs.len()).max(4);
        let started = Instant::now();
        let mut tried = 0;
        for (n, (name, input)) in inputs.iter().enumerate() {
            let (_, next_input) = &inputs[(n + 1) % inputs.len()];
            for (m, mutation) in Mutations::new(input, next_input, target.bytes_max, 1).take(each).enumerate() {
                if started.elapsed() > TIME_MAX {
                    break;
                }
                if !target_passes(target, &format!("mutation {m} of {name}"), &mutation, &mut broken) {
                    continue 'targets;
                }
                tried += 1;
            }
        }
        println!("{}: {} inputs, {tried} mutations", target.name, inputs.len());
    }
    println!("{} targets, {bytes} bytes kept", TARGETS.len());
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    assert!(bytes < CORPUS_BYTES_MAX, "{bytes} bytes are kept");
}

#[test]
fn fuzz_target_names_are_unique_and_every_corpus_has_a_target() {
    let mut names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), TARGETS.len());
    assert!(names.len() >= 12);
    let mut directories: Vec<String> = std::fs::read_dir(corpus_directory("x").parent().unwrap())
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    directories.sort_unstable();
    assert_eq!(directories, names);
}
