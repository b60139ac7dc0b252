//! `plantao-manual DOCS OUT` writes the manual as HTML, for the packages.

use std::path::PathBuf;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let arguments = Vec::from_iter(env::args_os().skip(1).map(PathBuf::from));
    let [docs, out] = &arguments[..] else { return Err(io::Error::other("usage: plantao-manual DOCS OUT")) };
    for (path, bytes) in plantao_manual::export_site(&plantao_manual::read_sources(docs)?)? {
        let file = out.join(path);
        fs::create_dir_all(file.parent().unwrap_or(out))?;
        fs::write(file, bytes)?;
    }
    Ok(())
}
