//! Every public Rust path of the released crates, with one file for each crate. A path that is gone breaks the build of
//! this test. Names are only ever added. Methods, fields, variants and signatures are not listed.
//!
//! A release adds its new names to `client` and `proto` only. The other three lists end with version 0.3.0
//! (docs/integrate/compatibility.md).

/// Imports the names of each `module: name name …;`. Each module has a block of its own, because modules share names.
macro_rules! released {
    ($($($module:ident)::+: $($name:ident)+;)+) => {
        #[test]
        #[allow(unused_imports, reason = "the imports are the test")]
        fn released_paths_still_resolve() {
            $({
                use $($module)::+::{$($name),+};
            })+
        }
    };
}

mod client;
mod domain;
mod node;
mod proto;
mod text;

#[test]
fn released_faults_of_an_import_keep_their_variants() {
    use plantao_client::import::{Fault, ImageFault};
    let other = ImageFault::from(Fault::OtherKind { expected: "Patient" });
    assert!(matches!(other, ImageFault::Line(Fault::OtherKind { expected: "Patient" })));
    assert_eq!(ImageFault::OtherSize { found: 1, said: 2 }.to_string(), "the file has 1 bytes, the row says 2");
}
