//! Writes the macro `embed!`, which names the files of the manual. Only the crate that calls it reads their content, so an edit
//! of a page recompiles only that crate.

use std::path::Path;
use std::{env, fs, io};

const DOCS: &str = "../../docs";
/// A new page must enter one of these lists (`tests/tidy/manual.rs`). Watching all of `docs` would rebuild after each edit.
const WATCHED_PATHS: [&str; 6] =
    ["SUMARIO.md", "SUMMARY.md", "internals.md", "reference/alerts.md", "diagrams", "equipe/imagens"];
/// An editor's temporary file must not enter the list, because the build would fail once it is gone.
const EXTENSIONS: [&str; 7] = [".md", ".png", ".svg", ".json", ".py", ".sh", ".ts"];

fn main() -> io::Result<()> {
    for path in WATCHED_PATHS {
        println!("cargo::rerun-if-changed={DOCS}/{path}");
    }
    let entry = |path: &String| format!("({path:?}, include_bytes!(concat!($docs, \"/\", {path:?})).as_slice()),\n");
    let entries = String::from_iter(list_files("")?.iter().map(entry));
    let code = format!(
        "/// The manual as [`Embedded`]. The argument is the path from the calling file to `docs`.\n\
         #[macro_export]\nmacro_rules! embed {{ ($docs:literal) => {{ const {{ &[\n{entries}] }} }} }}\n"
    );
    fs::write(Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("embed.rs"), code)
}

fn list_files(folder: &str) -> io::Result<Vec<String>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(Path::new(DOCS).join(folder))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with('.') || name == "node_modules" {
            continue;
        }
        if entry.file_type()?.is_dir() {
            paths.extend(list_files(&format!("{folder}{name}/"))?);
        } else if EXTENSIONS.iter().any(|ending| name.ends_with(ending)) {
            paths.push(format!("{folder}{name}"));
        }
    }
    paths.sort();
    Ok(paths)
}
