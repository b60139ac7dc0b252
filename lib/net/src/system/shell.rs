//! Values inside the commands that messages suggest, which must work when they are pasted.

/// Quotes a value so that a shell takes it as one word.
#[must_use]
pub fn shell_word(text: &str) -> String {
    shlex::Quoter::new().allow_nul(true).quote(text).expect("only a NUL is refused").into_owned()
}

/// Quotes a path so that a shell takes it as one word.
#[must_use]
pub fn shell_quote(path: &std::path::Path) -> String {
    shell_word(&path.to_string_lossy())
}
