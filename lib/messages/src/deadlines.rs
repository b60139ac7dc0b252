//! Texts about deadlines that stop work. Each has three lines: what ends, what follows from that, and the remedy.

use crate::{Lang, say};

/// Says in the first outage e-mail of a single unit that its provisional work has no deadline.
pub const NO_DEADLINE: &str = "O modo provisório da única unidade não tem prazo. Ela guarda até 20.000 alterações e 2 GiB de \
                               arquivos, e a página de lá estima quando esse espaço acaba.\n";

/// Splits a deadline's text into its first line, with the time filled in, and the other two lines.
#[must_use]
pub fn split_deadline_text<'a>(lang: Lang, text: &'a str, at: &str) -> (String, &'a str) {
    let (what, rest) = text.split_once('\n').unwrap_or((text, ""));
    (say!(lang, "deadline-ends", what, at), rest)
}

/// Returns the subject and body of the e-mail about a deadline.
#[must_use]
pub fn deadline_mail(text: &str, at: &str, has_ended: bool) -> (String, String) {
    let (title, rest) = split_deadline_text(Lang::PtBr, text, at);
    let title = if has_ended { title.replace(" termina em ", " terminou em ") } else { title };
    let (effect, remedy) = rest.split_once('\n').unwrap_or_default();
    (title.clone(), format!("O que aconteceu\nAviso de prazo: {title}.\n{effect}\n\nO que fazer\n{remedy}\n"))
}

/// Subject and body of a unit's own e-mail about an extension.
#[must_use]
pub fn provisional_mode_extended_mail(name: &str, until: &str) -> (String, String) {
    let title = format!("um gestor prorrogou o modo provisório de {name} até {until}");
    let body = format!(
        "O que aconteceu\nAviso de prazo: {title}.\n\nA clínica pode trabalhar?\nSim, em modo provisório.\n\nO que fazer\n\
         Se alguém foi desligado em outra unidade, peça a um gestor que encerre esse acesso também em {name}.\n"
    );
    (title, body)
}

/// Why a unit is cut off. Each silent node comes with whether it is a unit.
#[must_use]
pub fn cut_off_cause(silent: &[(&str, bool)], has_link: Option<bool>) -> String {
    let called =
        |(name, is_unit): &(&str, bool)| format!("{}{name}", if *is_unit { "" } else { "o servidor externo " });
    match (silent, has_link) {
        ([], _) => "A rede não confirma gravações".to_owned(),
        (_, Some(false)) => "Sem internet".to_owned(),
        ([(name, false)], Some(true)) => format!("O servidor externo {name} não responde"),
        ([one], _) => format!("Sem contato com {}", called(one)),
        ([one, other], _) => format!("Sem contato com {} e {}", called(one), called(other)),
        ([one, ..], _) => format!("Sem contato com {} e outras unidades", called(one)),
    }
}
