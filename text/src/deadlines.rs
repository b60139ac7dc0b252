//! The limits that end work by themselves. Each has three lines: what ends, what follows from that, and the remedy.

use crate::Lang;

crate::sentences::sentences! {
    own_work(name, remedy) =
        "o modo provisório de {name}\n\
         Depois do prazo, {name} só consulta a agenda do dia e as alergias desses pacientes. O que já foi salvo continua salvo.\n\
         Peça à TI para restabelecer a conexão. {remedy}",
        "the provisional work of {name}\n\
         After that, {name} reads only the day's agenda and those patients' allergies. What it has saved stays saved.\n\
         Restore the link. {remedy}";
    may_extend() =
        "Um gestor pode prorrogar o prazo na página “Posso atender?” da unidade, também depois que ele vencer.",
        "A manager can extend the time limit of provisional work on the unit's page “Posso atender?”, also \
         after the deadline.";
    silent_work(name) =
        "o modo provisório de {name}\n\
         Essa data supõe que o computador ficou ligado e que nenhum gestor prorrogou o prazo. Depois dela, \
         {name} só consulta a agenda do dia \
         e as alergias desses pacientes.\n\
         Telefone para {name}: a página “Posso atender?” de lá mostra o prazo exato, e se um gestor pode prorrogá-lo.",
        "the provisional work of {name}\n\
         This deadline applies if the unit's server stayed on and no manager has extended it. After that, \
         {name} reads only the \
         day's agenda and those patients' allergies.\n\
         Phone {name}: its page “Posso atender?” shows the exact deadline, and whether a manager can extend it.";
    room(name) =
        "o espaço para o trabalho provisório de {name}\n\
         Essa é uma estimativa pelo ritmo até aqui. Sem espaço, {name} recusa fotos ou alterações novas.\n\
         Peça à TI para restabelecer a conexão antes disso.",
        "the storage space for the provisional work of {name}\n\
         This is an estimate by the pace so far. Without space, {name} refuses new photographs or changes.\n\
         Restore the link before that.";
    no_room(name) =
        "o espaço para o trabalho provisório de {name}\n\
         O espaço acabou, e {name} já recusa fotos ou alterações novas. O que já foi salvo continua salvo.\n\
         Anote em papel e peça à TI para restabelecer a conexão agora.",
        "the storage space for the provisional work of {name}\n\
         The space is used up, and {name} refuses new photographs or changes. What it has saved stays saved.\n\
         Work on paper, and restore the link now.";
    opening(name) =
        "o prazo do desbloqueio automático de {name}\n\
         Depois do prazo, esse computador pede o código de desbloqueio da unidade quando for ligado.\n\
         Tenha o código de desbloqueio à mão, ou peça à TI para liberar o desbloqueio automático na hora de ligar: \
         plantao lock allow {name}",
        "the period of automatic unlocking for {name}\n\
         After that, this server asks for the unit's unlock code when it starts.\n\
         Keep the unlock code at hand, or allow automatic unlocking when the server starts: plantao lock allow {name}";
    certificate(name) =
        "a validade do certificado de {name}\nDepois do prazo, a rede o recusa.\n\
         Se ele ainda é necessário, a TI vê como renová-lo em: plantao pki list --due",
        "the certificate of {name}\n\
         After that, the cluster refuses it.\n\
         If it is still needed, see how to renew it: plantao pki list --due";
    lease(name) =
        "o tempo que o certificado de {name} pode ficar sem uso\nDepois do prazo, a rede o recusa.\n\
         Se ele ainda é necessário, ligue esse computador ou programa. A TI confere em: plantao pki list --due",
        "the time for which the certificate of {name} may stay unused\n\
         After that, the cluster refuses it.\n\
         If it is still needed, start that computer or program, and check: plantao pki list --due";
    program() =
        "o tempo que o segredo de um programa pode ficar sem uso\nDepois do prazo, esse programa não entra mais.\n\
         Um gestor vê qual é em Pessoas, Programas. Se ele ainda é necessário, use-o ou gere outro segredo.",
        "the time for which a program's secret may stay unused\n\
         After that, this program cannot sign in.\n\
         A manager sees which it is under Pessoas, Programas. If it is still needed, use it or make a new secret.";
    door() =
        "a validade do certificado do acesso de contingência\n\
         Depois do prazo, navegadores e programas não passam por ele.\n\
         A TI o renova com: plantao gateway open",
        "the gateway's certificate\nAfter that, browsers and programs cannot use the gateway.\nRenew it: plantao gateway open";
    ends(what, at) = "{what} termina em {at}", "{what} ends on {at}";
}

/// For the first e-mail about the only unit.
pub const NO_DEADLINE: &str = "O modo provisório da única unidade não tem prazo. Ela guarda até 20.000 alterações e 2 GiB de \
                               arquivos, e a página de lá estima quando esse espaço acaba.\n";

/// The first of the three lines with its time, and the other two.
#[must_use]
pub fn dated<'a>(lang: Lang, text: &'a str, at: &str) -> (String, &'a str) {
    let (what, rest) = text.split_once('\n').unwrap_or((text, ""));
    (ends(lang, what, at), rest)
}

/// Subject and body.
#[must_use]
pub fn mail(text: &str, at: &str, has_ended: bool) -> (String, String) {
    let (title, rest) = dated(Lang::PtBr, text, at);
    let title = if has_ended { title.replace(" termina em ", " terminou em ") } else { title };
    let (effect, remedy) = rest.split_once('\n').unwrap_or_default();
    (title.clone(), format!("O que aconteceu\nAviso de prazo: {title}.\n{effect}\n\nO que fazer\n{remedy}\n"))
}

/// Subject and body of a unit's own e-mail about an extension.
#[must_use]
pub fn extended(name: &str, until: &str) -> (String, String) {
    let title = format!("um gestor prorrogou o modo provisório de {name} até {until}");
    let body = format!(
        "O que aconteceu\nAviso de prazo: {title}.\n\nA clínica pode trabalhar?\nSim, em modo provisório.\n\nO que fazer\n\
         Se alguém foi desligado em outra unidade, peça a um gestor que encerre esse acesso também em {name}.\n"
    );
    (title, body)
}

/// Why a unit is cut off. Each silent node comes with whether it is a unit.
#[must_use]
pub fn cause(silent: &[(&str, bool)], has_line: Option<bool>) -> String {
    let called =
        |(name, is_unit): &(&str, bool)| format!("{}{name}", if *is_unit { "" } else { "o servidor externo " });
    match (silent, has_line) {
        ([], _) => "A rede não confirma gravações".to_owned(),
        (_, Some(false)) => "Sem internet".to_owned(),
        ([(name, false)], Some(true)) => format!("O servidor externo {name} não responde"),
        ([one], _) => format!("Sem contato com {}", called(one)),
        ([one, other], _) => format!("Sem contato com {} e {}", called(one), called(other)),
        ([one, ..], _) => format!("Sem contato com {} e outras unidades", called(one)),
    }
}
