//! Commands that nodes print for operators, read as these read them: whoever follows them must get the node back.

use plantao_proto::admin::v1::GetStatusResponse;

/// `plantao member reinit …`: a node whose directory is an old copy comes back as a new member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Reinit {
    /// Everything behind the name of the program.
    pub(crate) words: Vec<String>,
    /// Why, as it is to be kept.
    pub(crate) reason: String,
}

impl Reinit {
    /// What a node prints about itself; what it says about others, these say too.
    pub(crate) fn asked_by(status: &GetStatusResponse) -> Option<Self> {
        status.warnings.iter().find_map(|warning| Self::within(&warning.help, &status.node_name))
    }

    fn within(help: &str, node: &str) -> Option<Self> {
        let begin = help.find(&format!("plantao member reinit {node} "))?;
        // What follows the command is for people.
        let words = words(help[begin..].split([';', '\n']).next()?);
        let reason = words.iter().skip_while(|word| *word != "--reason").nth(1)?.clone();
        Some(Self { words: words.into_iter().skip(1).collect(), reason })
    }
}

/// As a shell takes a line apart that has no quotes but these: "…".
fn words(line: &str) -> Vec<String> {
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
    fn an_operator_runs_what_a_node_prints_about_itself() {
        let help = "add it again as a new member: plantao member reinit n2 --reason \"old copy\" --confirm n2";
        let warning = Warning { code: 2321, help: help.to_owned(), ..Default::default() };
        let status = |name: &str| GetStatusResponse {
            node_name: name.to_owned(),
            warnings: vec![Warning::default(), warning.clone()],
            ..Default::default()
        };
        let reinit = Reinit::asked_by(&status("n2")).unwrap();
        assert_eq!(reinit.words, ["member", "reinit", "n2", "--reason", "old copy", "--confirm", "n2"]);
        assert_eq!(reinit.reason, "old copy");
        assert_eq!(Reinit::asked_by(&status("n1")), None);
    }
}
