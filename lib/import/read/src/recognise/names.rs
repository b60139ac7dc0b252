//! Classifies files and folders by name. A name never makes a file readable, but it identifies system clutter.

use crate::values;

/// Whether file managers or office programs write a file of this name beside a user's files.
pub(crate) fn is_system_file(file_name: &str) -> bool {
    const NAMES: &str = ".ds_store .plantao-refused thumbs.db ehthumbs.db desktop.ini autorun.inf .directory \
                         .gitignore .gitkeep .nomedia";
    NAMES.split(' ').any(|name| file_name.eq_ignore_ascii_case(name))
        || ["._", "~$", ".~lock"].iter().any(|start| file_name.starts_with(start))
        || file_name.ends_with(":Zone.Identifier")
}

/// Whether the file is the index of a CD, which lists the patients of all its images.
pub(crate) fn is_disc_index(file_name: &str) -> bool {
    file_name.eq_ignore_ascii_case("DICOMDIR")
}

/// Whether the folder belongs to an operating system or a tool. Files in the trash were deleted on purpose.
pub(crate) fn is_system_folder(name: &str) -> bool {
    const NAMES: &str = "__MACOSX,.git,.Spotlight-V100,.fseventsd,$RECYCLE.BIN,System Volume Information,lost+found";
    NAMES.split(',').any(|known| name.eq_ignore_ascii_case(known)) || name.starts_with(".Trash")
}

/// Whether the file describes the export itself. *Licença* is not matched, because the word also means a sick note.
pub(crate) fn is_readme(file_name: &str) -> bool {
    let stem = values::comparison_key(file_stem(file_name)).replace(' ', "");
    ["readme", "leiame", "license", "licence", "copying"].contains(&stem.as_str())
}

/// Whether the file's extension is typical of a program's own files.
pub(crate) fn is_part_of_program(file_name: &str) -> bool {
    const ENDINGS: [&str; 14] =
        ["bat", "cfg", "chm", "cmd", "config", "css", "dll", "exe", "ico", "inf", "ini", "js", "manifest", "sh"];
    ENDINGS.iter().any(|ending| has_extension(file_name, ending))
}

/// Whether a path with `/` begins at a root or at a drive.
pub(crate) fn is_absolute(path: &str) -> bool {
    path.starts_with('/') || matches!(path.as_bytes(), [drive, b':', ..] if drive.is_ascii_alphabetic())
}

pub(crate) fn has_extension(file_name: &str, ending: &str) -> bool {
    let (_, extension) = split_extension(without_gzip_extension(file_name));
    extension.eq_ignore_ascii_case(ending)
}

/// Splits a file name into its stem and extension. The `.2024` of `15.03.2024` is not an extension.
pub(crate) fn split_extension(file_name: &str) -> (&str, &str) {
    let is_ending = |ending: &str| {
        let has_letter = ending.bytes().any(|byte| byte.is_ascii_alphabetic());
        ending.len() <= 8 && has_letter && ending.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    file_name.rsplit_once('.').filter(|(_, ending)| is_ending(ending)).unwrap_or((file_name, ""))
}

pub(crate) fn file_stem(file_name: &str) -> &str {
    let (stem, _) = split_extension(file_name);
    stem
}

pub(crate) fn without_gzip_extension(file_name: &str) -> &str {
    let (stem, ending) = split_extension(file_name);
    if ending.eq_ignore_ascii_case("gz") { stem } else { file_name }
}
