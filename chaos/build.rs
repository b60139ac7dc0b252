//! `chaos-sim` replaces libc's entropy functions. Some libraries look them up at run time, so their symbols must be exported.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    for program in ["chaos-sim", "chaos-planted"] {
        for name in ["getrandom", "getentropy"] {
            println!("cargo::rustc-link-arg-bin={program}=-Wl,--export-dynamic-symbol={name}");
        }
    }
}
