//! Parses the commands that nodes print for operators. The tests run these commands as printed, which must repair the node.

use plantao_proto::admin::v1::GetStatusResponse;

/// A `plantao member reinit …` command, which brings a rolled-back node back as a new member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ReinitCommand {
    /// The arguments after the program name.
    pub(crate) words: Vec<String>,
    /// The value of `--reason`.
    pub(crate) reason: String,
}

impl ReinitCommand {
    /// Finds the command that a node prints about itself. Commands about other nodes are ignored: those nodes print them too.
    pub(crate) fn from_status(status: &GetStatusResponse) -> Option<Self> {
        status.warnings.iter().find_map(|warning| Self::find_in_help(&warning.help, &status.node_name))
    }

    fn find_in_help(help: &str, node: &str) -> Option<Self> {
        let begin = help.find(&format!("plantao member reinit {node} "))?;
        // The text after the command is an explanation for people.
        let words = split_shell_words(help[begin..].split([';', '\n']).next()?);
        let reason = words.iter().skip_while(|word| *word != "--reason").nth(1)?.clone();
        Some(Self { words: words.into_iter().skip(1).collect(), reason })
    }
}

/// Splits a line into words as a shell does. Supports only double quotes.
fn split_shell_words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (nth, part) in line.split('"').enumerate() {
        if nth % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
    }
    words
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::Warning;

    #[test]
    fn reinit_command_is_parsed_from_a_nodes_warning_about_itself() {
        let help = "add it again as a new member: plantao member reinit n2 --reason \"old copy\" --confirm n2";
        let warning = Warning { code: 2321, help: help.to_owned(), ..Default::default() };
        let status = |name: &str| GetStatusResponse {
            node_name: name.to_owned(),
            warnings: vec![Warning::default(), warning.clone()],
            ..Default::default()
        };
        let reinit = ReinitCommand::from_status(&status("n2")).unwrap();
        assert_eq!(reinit.words, ["member", "reinit", "n2", "--reason", "old copy", "--confirm", "n2"]);
        assert_eq!(reinit.reason, "old copy");
        assert_eq!(ReinitCommand::from_status(&status("n1")), None);
    }
}
