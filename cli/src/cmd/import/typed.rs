//! Prefixes for suggested commands. They keep this run's certificate and context, so that the commands work when pasted.

use plantao_client::shell::shell_word;

/// The global options that select the cluster and the identity. Each takes a value.
const CONNECTING: [&str; 9] =
    ["-c", "--context", "--config", "--endpoint", "--admin-endpoint", "--ca", "--cert", "--key", "--cluster"];

/// A command line, quoted for a shell.
#[derive(PartialEq, Debug)]
pub(super) struct Typed {
    /// The program name with its connection options.
    pub(super) tool: String,
    /// The whole command line.
    pub(super) command: String,
}

impl Typed {
    pub(super) fn of_this_run() -> Self {
        Self::of(&std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect::<Vec<_>>())
    }

    pub(super) fn of(arguments: &[impl AsRef<str>]) -> Self {
        let (mut tool, mut command) = ("plantao".to_owned(), "plantao".to_owned());
        let mut is_value = false;
        for word in arguments.iter().map(AsRef::as_ref) {
            let quoted = format!(" {}", shell_word(word));
            let flag = word.split_once('=').map_or(word, |(flag, _)| flag);
            if is_value || CONNECTING.contains(&flag) {
                tool.push_str(&quoted);
            }
            is_value = !is_value && CONNECTING.contains(&word);
            command.push_str(&quoted);
        }
        Self { tool, command }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suggested_command_keeps_the_identity_and_quotes_the_paths() {
        let typed = Typed::of(&["--cert", "a b.crt", "import", "$(x)", "--update", "--key=a.key"]);
        assert_eq!(typed.tool, "plantao --cert 'a b.crt' '--key=a.key'");
        assert_eq!(typed.command, "plantao --cert 'a b.crt' import '$(x)' --update '--key=a.key'");
    }
}
