//! Prefixes for suggested commands. They keep this run's certificate and context, so that the commands work when pasted.

use plantao_net::system::shell::shell_word;

/// The global options that select the cluster and the identity. Each takes a value.
const CONNECTION_FLAGS: [&str; 9] =
    ["-c", "--context", "--config", "--endpoint", "--admin-endpoint", "--ca", "--cert", "--key", "--cluster"];

/// A command line, quoted for a shell.
#[derive(PartialEq, Debug)]
pub(super) struct CommandLine {
    /// The program name with its connection options.
    pub(super) program: String,
    /// The whole command line.
    pub(super) command: String,
}

impl CommandLine {
    pub(super) fn current() -> Self {
        Self::from_arguments(
            &std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect::<Vec<_>>(),
        )
    }

    pub(super) fn from_arguments(arguments: &[impl AsRef<str>]) -> Self {
        let (mut program, mut command) = ("plantao".to_owned(), "plantao".to_owned());
        let mut is_value = false;
        for word in arguments.iter().map(AsRef::as_ref) {
            let quoted = format!(" {}", shell_word(word));
            let flag = word.split_once('=').map_or(word, |(flag, _)| flag);
            if is_value || CONNECTION_FLAGS.contains(&flag) {
                program.push_str(&quoted);
            }
            is_value = !is_value && CONNECTION_FLAGS.contains(&word);
            command.push_str(&quoted);
        }
        Self { program, command }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suggested_command_keeps_the_identity_and_quotes_the_paths() {
        let command_line =
            CommandLine::from_arguments(&["--cert", "a b.crt", "import", "$(x)", "--update", "--key=a.key"]);
        assert_eq!(command_line.program, "plantao --cert 'a b.crt' '--key=a.key'");
        assert_eq!(command_line.command, "plantao --cert 'a b.crt' import '$(x)' --update '--key=a.key'");
    }
}
