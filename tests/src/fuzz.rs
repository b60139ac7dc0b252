//! Fuzz targets for every parser of untrusted bytes and for sequences of commands. Each checks its properties, not only the
//! absence of panics. Two drivers share this list: libFuzzer, which searches for new inputs (`tests/fuzz`), and a test that
//! replays the stored corpus and mutations of it in every `cargo test` (`tests/it/fuzz.rs`). See docs/testing.md.
//!
//! A target accepts any bytes, and panics only if a property is violated. It keeps no state between inputs except one-time setup,
//! uses no clock or randomness, and allocates little more than its input's size. The driver bounds time and memory.

mod archive;
mod disk;
mod exports;
mod input;
mod mutation;
mod outbox;
mod people;
mod pictures;
mod replicated;
mod sealed;
mod snapshots;
mod trust;
mod wire;
// The fixture of the rules' tests, which builds a sample of every command and derives commands from bytes.
#[allow(dead_code, unused_imports, reason = "the rules' own tests use more of it")]
#[path = "../../node/rules/tests/rules/world/mod.rs"]
mod world;

pub use mutation::Mutations;

use std::path::{Path, PathBuf};

/// A fuzz target: one property of one parser.
#[derive(Clone, Copy)]
pub struct Target {
    /// The target's name, which is also the name of its corpus.
    pub name: &'static str,
    /// Longest input that makes sense, in bytes.
    pub bytes_max: usize,
    /// Valid inputs from the format's own encoder, from which a search begins.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// Panics if the input violates the property.
    pub run: fn(&[u8]),
}

macro_rules! targets {
    ($($module:ident: $($name:ident $bytes_max:literal),* ;)*) => {
        /// All fuzz targets.
        pub const TARGETS: &[Target] = &[$($(
            Target {
                name: stringify!($name),
                bytes_max: $bytes_max,
                seeds: $module::$name::seeds,
                run: $module::$name::run,
            },
        )*)*];
    };
}

targets! {
    replicated: envelope 4096, outcome 512, row 4096, apply 1024;
    snapshots: snapshot 4096;
    archive: archive_text 256, erasure_list 2048;
    disk: identity_file 1024, mark_file 2048, double_file 2048, watermark 8192, checkpoint 4096, meta_row 512, log_value 1024, log_file 64,
        log_payload 2048, journal_of_reads 256, chunk_directory 1024;
    outbox: outbox_request 2048;
    sealed: sealed_frame 512, chunk_frame 512, slot 246, recovery_phrase 128;
    trust: certificate 2048, credentials 4096, revocations 4096, identity_name 256;
    wire: peer_call 2048, tunnel_message 1024, request_form 2048, typed_request 2048, page_token 64;
    people: node_configuration 2048, contexts 2048, calendar 256, numbers 64, time 64;
    exports: fhir 4096, table 2048, ics 2048, web_page 2048, upload 8192, corrections 2048;
    pictures: kind_of_image 256, end_of_image 1024, thumbnail 8192;
}

/// The target with this name.
pub fn find_target(name: &str) -> Option<&'static Target> {
    TARGETS.iter().find(|target| target.name == name)
}

/// Returns the directory of a target's stored corpus, which has one file for each input.
pub fn corpus_directory(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus").join(name)
}
