//! The promised Rust paths, with one file for each crate (docs/integrate/compatibility.md). A path that is gone breaks the
//! build of this test. Methods, fields, variants and signatures are not listed.

/// Imports the names of each `module: name name …;`. Each module has a block of its own, because modules share names.
macro_rules! released {
    ($($($module:ident)::+: $($name:ident)+;)+) => {
        #[test]
        #[allow(unused_imports, reason = "the imports are the test")]
        fn released_public_rust_paths_still_compile() {
            $({
                use $($module)::+::{$($name),+};
            })+
        }
    };
}

mod proto;

/// Only names the methods. Other tests make the typed calls.
#[test]
fn cluster_has_the_methods_that_the_manual_names() {
    use plantao_client::Cluster;
    let _ = Cluster::accepting_provisional;
    let _ = async |cluster: &Cluster, image, source| cluster.put_image(image, source, drop).await;
    let _ = async |cluster: &Cluster, file, source, options| cluster.put_document(file, source, options, drop).await;
}
