//! E-mails for the clinic's owner: what happened, whether the clinic can work, what to do, whom to call.

use crate::protection::{ReportLine, UNKNOWN_ANSWER, format_duration};

/// Answers to "can the clinic work?", for the kinds of findings whose answer is not a plain yes. `{name}` stands for the node.
pub mod can_work {
    pub const ONLY_READING: &str = "Só para consulta: anote em papel.";
    pub const WITH_KEY: &str =
        "Só se outra unidade tiver a chave. Onde a página diz LIGUE PARA A TI, o trabalho parou: anote em papel.";
    pub const WITHOUT_DISK: &str =
        "Sim, pelos outros computadores. Se mais um parar, pode ser que nada seja confirmado.";
    pub const IN_OTHER_UNITS: &str = "Sim, nas outras unidades.";
    pub const WITHOUT_MAIL: &str = "Sim. Mas se só {name} continuar funcionando, ninguém é avisado.";
    pub const WITHOUT_ADDRESS: &str = "Sim, nas outras unidades. Em {name}, só onde a página continua abrindo; senão, anote em papel. \
                                       Nenhum dado se perdeu.";
    pub const WITHOUT_SPARE: &str = "Sim, onde a página diz PODE TRABALHAR. Nenhum dado confirmado se perdeu, mas {name} não pode \
                                     assumir se outro computador parar.";
}

/// The text of an e-mail about a problem that a person should act on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProblemNotice {
    /// One line that says what happened.
    pub title: String,
    can_work: String,
    what_to_do: String,
}

impl ProblemNotice {
    /// A node does not answer the leader. `has_spare` says whether another voter may still fail.
    #[must_use]
    pub fn silent_node(name: &str, is_unit: bool, has_spare: bool) -> Self {
        let can_work = if is_unit {
            &format!(
                "Sim, nas outras unidades. Se só a internet caiu, {name} continua em modo provisório, e a página de lá avisa. Se a \
                 página não salva, use outra unidade ou anote em papel."
            )
        } else {
            "Sim, mas os dados novos estão sem cópia externa."
        };
        let risk = if has_spare { "" } else { " Se mais um computador parar, nada é confirmado." };
        Self {
            title: format!("{name} não responde"),
            can_work: format!("{can_work} Nenhum dado confirmado se perdeu.{risk}"),
            what_to_do: format!(
                "Confira a energia e a internet de {name}. Se o computador se perdeu, guarde o disco, e a TI o substitui:\n\
                 plantao member replace {name} --invite --reason perdido"
            ),
        }
    }

    /// Two running nodes have lost their link. `stranded` is the one that gets no changes, and the named relays now connect the
    /// others.
    #[must_use]
    pub fn cut_link([one, other]: [&str; 2], stranded: Option<&str>, relays: &str) -> Self {
        let works = match stranded {
            Some(name) => format!("Sim. Em {name}, o trabalho fica provisório até a conexão voltar."),
            None => "Sim, em todas as unidades.".to_owned(),
        };
        let risks = relays
            .split_terminator(", ")
            .map(|relay| format!(" Se {relay} também parar, unidades passam ao modo provisório."));
        Self {
            title: format!("a conexão entre {one} e {other} caiu"),
            can_work: format!("{works} Nenhum dado se perdeu.{}", String::from_iter(risks)),
            what_to_do: format!(
                "Os dois computadores funcionam: não substitua nenhum. Peça à TI para conferir a internet, a VPN e o firewall \
                 entre {one} e {other} (PLT-2305):\nplantao doctor"
            ),
        }
    }

    /// A web app has stopped calling the node `name`.
    #[must_use]
    pub fn silent_web_app(name: &str, address: &str) -> Self {
        Self {
            title: format!("a página de {name} ({address}) não está funcionando"),
            can_work: "Sim, pela página de outra unidade. Se não for possível, anote em papel. Nenhum dado se perdeu."
                .to_owned(),
            what_to_do: format!(
                "Encaminhe à TI (PLT-2342). No computador da página, o motivo aparece em: journalctl -u plantao-web\n\
                 Se a página foi desativada de propósito: plantao notice retire-page {name}"
            ),
        }
    }

    /// The sender reaches no majority, and cannot know whether the others do. `failures` say why nodes cannot run.
    #[must_use]
    pub fn no_majority(sender: &str, silent: &[String], failures: &[String]) -> Self {
        let failures = String::from_iter(failures.iter().map(|failure| format!("{failure}.\n")));
        Self {
            title: if silent.is_empty() {
                "a rede está sem líder".into()
            } else {
                format!("{sender} perdeu o contato com {}", silent.join(", "))
            },
            can_work: format!(
                "Sim, em modo provisório, onde a página diz PODE TRABALHAR. Onde ela não salva, anote em papel. Se a falha é só na \
                 conexão de {sender}, as outras unidades trabalham normalmente."
            ),
            what_to_do: format!(
                "{failures}Ligue para as unidades e confira a energia e a internet. A TI começa por: plantao status"
            ),
        }
    }

    /// Nodes answer, and too few of them can store a write.
    #[must_use]
    pub fn writes_stall(bad_disks: &[String], silent: &[String]) -> Self {
        let disks = bad_disks.iter().map(|name| format!(" O disco de {name} está cheio, travado ou com erro."));
        let silent = silent.iter().map(|name| format!(" {name} não responde."));
        Self {
            title: "a rede não está confirmando gravações".to_owned(),
            can_work: "Só em modo provisório, onde a página diz PODE TRABALHAR. Onde ela não salva, anote em papel. Nenhum dado \
                       confirmado se perdeu."
                .to_owned(),
            what_to_do: format!("Chame a TI agora (PLT-2309).{}\nplantao status", String::from_iter(disks.chain(silent))),
        }
    }

    /// The sender has lost the node through which it reached the other units.
    #[must_use]
    pub fn lost_relay(sender: &str, relay: &str) -> Self {
        Self {
            title: format!("{sender} perdeu o contato com {relay}, por onde alcança as outras unidades"),
            can_work: format!(
                "Sim, em modo provisório, onde a página diz PODE TRABALHAR. Onde ela não salva, anote em papel. Se a falha é só na \
                 conexão de {sender}, as outras unidades trabalham normalmente. Nenhum dado se perdeu."
            ),
            what_to_do: format!(
                "Peça à TI para conferir a internet de {sender} e se {relay} está no ar. Ela começa por: plantao status"
            ),
        }
    }

    /// An emergency access waits for its review.
    #[must_use]
    pub fn emergency_access() -> Self {
        let title = "há acesso de emergência a revisar".into();
        Self { title, can_work: "Sim.".into(), what_to_do: "Leia o motivo na página Pessoas.".into() }
    }

    /// Provisional work of the unit `name` waits for a person.
    #[must_use]
    pub fn pending_items(name: &str) -> Self {
        Self {
            title: format!("{name} tem pendências a resolver"),
            can_work: "Sim. Mas parte do que foi feito sem internet pode não ter entrado, e um paciente pode estar \
                       contando com um horário que não tem."
                .to_owned(),
            what_to_do: format!(
                "Peça à equipe de {name} que abra a página Pendências e resolva cada item. A TI vê a lista em: plantao pending"
            ),
        }
    }

    /// The source `name` has sent no new export in time. Nothing is lost: the cluster only knows less than the source.
    #[must_use]
    pub fn late_import_source(name: &str) -> Self {
        Self {
            title: format!("a importação periódica de {name} está atrasada"),
            can_work: format!(
                "Sim. Os dados já guardados continuam protegidos. Só falta no Plantão o que mudou em {name} desde a última \
                 exportação."
            ),
            what_to_do: format!(
                "Peça à TI para conferir a exportação de {name} e o agendamento da importação (PLT-2347):\n\
                 plantao import list"
            ),
        }
    }

    /// The newest unattended import of a source left something out.
    #[must_use]
    pub fn incomplete_import(left: &crate::protection::IncompleteImport) -> Self {
        Self {
            title: format!("a importação de {} está incompleta", left.source),
            can_work: format!(
                "Sim, mas falta no Plantão uma parte do que está no outro sistema. {} Os prontuários com dados à espera de \
                 conferência mostram um aviso.",
                left.sentence()
            ),
            what_to_do: "Peça à TI para repetir essa importação com --dry-run, que mostra o que ficou de fora e por \
                         quê (PLT-2348)."
                .to_owned(),
        }
    }

    /// The node `name` has a majority again, and delivers nothing.
    #[must_use]
    pub fn outbox_stalled(name: &str) -> Self {
        Self {
            title: format!("{name} não está enviando o trabalho feito sem internet"),
            can_work: format!(
                "Sim. Mas o que aparece como “a confirmar” em {name} ainda não chegou às outras unidades."
            ),
            what_to_do: format!(
                "Não troque o computador de {name} nem apague as fotos originais. Encaminhe à TI (PLT-2120):\n\
                 plantao outbox --node {name}"
            ),
        }
    }

    /// A finding in its own sentences. `place` is the node that they call "this node", and `code` may be 0.
    #[must_use]
    pub fn from_finding(place: Option<&str>, code: u32, [what, can_work, remedy]: [String; 3]) -> Self {
        let place = place.map(|node| format!("{node}: ")).unwrap_or_default();
        let code = if code == 0 { String::new() } else { format!(" (PLT-{code})") };
        Self { title: format!("{place}{what}{code}"), can_work, what_to_do: format!("Encaminhe à TI: {remedy}") }
    }

    /// The body of the first message.
    #[must_use]
    pub fn first_mail_body(&self, since: &str) -> String {
        let Self { title, can_work, what_to_do } = self;
        mail_body(&format!("{title}, desde {since}."), can_work, what_to_do)
    }
}

/// Joins the three parts that most e-mails have.
fn mail_body(what: &str, can_work: &str, what_to_do: &str) -> String {
    format!("O que aconteceu\n{what}\n\nA clínica pode trabalhar?\n{can_work}\n\nO que fazer\n{what_to_do}\n")
}

/// Added to the e-mail about a problem that returns soon after its end.
pub const RELAPSE_NOTE: &str =
    "\nO problema voltou em menos de uma hora. O próximo aviso só vem depois de uma hora sem falhas.\n";
/// Added to the e-mail about an intermittent problem.
pub const INTERMITTENT_NOTE: &str =
    "\nO problema vai e volta. O próximo aviso só vem quando ele parar de se repetir.\n";

/// Subject and body of `plantao notice test`, with the name of the node that sends it.
#[must_use]
pub fn test_mail(node: &str) -> (String, String) {
    let body = format!("Os avisos chegam a este endereço. Não é preciso fazer nada.\nEnviado por {node}.\n");
    ("Teste de aviso".to_owned(), body)
}

/// The subject of a message about a sensitive change, and what follows from the change.
pub type SensitiveText = (&'static str, &'static str);

/// A manager's access was ended.
pub const MANAGER_ENDED: SensitiveText = (
    "o acesso de um gestor foi encerrado",
    "Essa pessoa não entra mais no sistema e não confirma mais os convites de outras.",
);
/// A manager's password and app were reset.
pub const MANAGER_RESET: SensitiveText = (
    "a senha de um gestor foi redefinida",
    "Quem usar o novo link de convite entra com o login dessa pessoa e pode dar a outros acesso aos prontuários.",
);
/// Somebody's own roles or units changed; the message names the role of the second person.
pub const OWN_DUTIES_CHANGED: SensitiveText = (
    "a mudança que uma pessoa fez nos próprios perfis ou unidades foi confirmada",
    "Com outro perfil, essa pessoa pode ter passado a abrir prontuários. A página Pessoas mostra quem pode o quê.",
);
/// A manager's roles or units changed, or a person became a manager.
pub const MANAGER_DUTIES_CHANGED: SensitiveText = (
    "os perfis ou as unidades de um gestor foram alterados",
    "Um gestor pode dar a outros acesso aos prontuários. A página Pessoas mostra quem pode o quê.",
);
/// The former recipients get this text after a change of the mail settings.
pub const MAIL_CHANGED: SensitiveText = (
    "a configuração dos avisos por e-mail foi alterada",
    "Mudou o servidor, a conta, o remetente, a lista de destinatários ou o monitor externo. Este endereço pode deixar de receber os avisos.",
);
/// The former recipients get this text after a change of the mail settings.
pub const MAIL_ENDED: SensitiveText = (
    "os avisos por e-mail foram desligados",
    "Ninguém mais recebe avisos de falhas nem de mudanças no acesso dos gestores.",
);
/// Names the author of a sensitive change by role.
pub const BY_OPERATOR: &str = "alguém da TI";
/// Names the author of a sensitive change by role.
pub const BY_MANAGER: &str = "um gestor";
/// Names the approver of a sensitive change by role.
pub const BY_OFFICER: &str = "quem é encarregado de dados";

/// Subject and body of the message about a sensitive change. It names no person.
#[must_use]
pub fn sensitive_change_mail((what, consequence): SensitiveText, by: &str, at: &str) -> (String, String) {
    let advice = "Confirme com um gestor que a mudança foi combinada. Se não foi, avise o encarregado de dados: a \
                  trilha de auditoria mostra quem a fez.";
    (what.to_owned(), mail_body(&format!("Em {at}, {what} por {by}.\n{consequence}"), "Sim.", advice))
}

/// The subject of a message about a key rotation or an erasure, what it means, and what to do.
pub type StepText = [&'static str; 3];

/// An operator asked for new keys.
pub const ROTATION_PROPOSED: StepText = [
    "a TI pediu a troca das chaves",
    "A troca só acontece depois que um gestor a confirmar na página Privacidade.",
    "Fale com a TI, por telefone ou pessoalmente, antes de confirmar. Se ninguém pediu a troca, cancele-a na mesma página.",
];
/// A rotation without the recovery key or the CA drive is in its waiting period.
pub const ROTATION_WAITS: StepText = [
    "uma troca das chaves está em espera",
    "A TI informou que perdeu a chave de recuperação ou o pendrive da autoridade certificadora. A troca acontece três \
     dias depois da confirmação.",
    "Se a troca não foi combinada, cancele-a agora na página Privacidade.",
];
/// Somebody cancelled the key rotation.
pub const ROTATION_CANCELLED: StepText = [
    "a troca das chaves foi cancelada",
    "As chaves de criptografia e a chave de recuperação continuam as mesmas.",
    "Destrua o papel com a chave de recuperação nova: ela não abre nada.",
];
/// The new keys are in use.
pub const KEYS_ROTATED: StepText = [
    "as chaves foram trocadas",
    "Todas as pessoas precisam entrar de novo. Os discos de backup ainda abrem só com a chave de recuperação antiga.",
    "Conecte cada disco de backup, e guarde a chave antiga até a TI dizer que ela pode ser destruída. Se a página \
     Pessoas indicar alguém, um gestor envia um novo convite.",
];
/// An operator asked for the passwords of a computer's backups.
pub const BACKUP_PASSWORDS_REQUESTED: StepText = [
    "a TI pediu a senha dos backups de um computador",
    "Essa senha abre tudo o que o computador guardou, inclusive bancos de dados. Ela só é entregue depois da \
     confirmação de um gestor.",
    "Pergunte à TI se o pedido é dela. Depois, confirme ou recuse na página Proteção.",
];
/// The operator received the passwords of a computer's backups.
pub const BACKUP_PASSWORDS_RELEASED: StepText = [
    "a senha dos backups de um computador foi entregue à TI",
    "Essa senha abre tudo o que o computador guardou. A entrega ficou registrada na auditoria.",
    "Se nenhum gestor confirmou essa entrega, fale com o encarregado de dados.",
];
/// A computer's backups will be deleted in 30 days.
pub const COMPUTER_REMOVED: StepText = [
    "um computador foi retirado dos backups",
    "Ele não faz mais backups, e os que existem serão apagados em 30 dias.",
    "Veja qual é na página Proteção. Se foi engano, a TI desfaz com plantao computer undelete.",
];
/// For at most an hour, a computer can delete its own backups.
pub const PRUNING_ALLOWED: StepText = [
    "a TI permitiu apagar backups de um computador",
    "Por até uma hora, esse computador pode apagar os próprios backups. O que ele apagar pode ser recuperado \
     por 30 dias.",
    "Se ninguém planejou essa limpeza, peça à TI que a desfaça com plantao computer undelete.",
];
/// restic has tried to forget the last complete snapshot.
pub const PRUNING_UNDONE: StepText = [
    "um computador tentou apagar o seu último backup completo",
    "A rede recusou, encerrou a permissão de apagar e traz de volta o que foi apagado com ela.",
    "Peça à TI para obter um backup completo antes de repetir a limpeza. Ela começa por: plantao computer list",
];
/// The cluster has recorded an extension of provisional work.
pub const WORK_EXTENDED: StepText = [
    "um gestor prorrogou o modo provisório de uma unidade",
    "Isso ocorreu enquanto ela estava sem contato. Quem perdeu o acesso em outra unidade pôde continuar entrando nela.",
    "Confira a página Pendências. A trilha de auditoria diz quem prorrogou e quando.",
];
/// No manager can confirm a manager's new link.
pub const MANAGER_WAITS: StepText = [
    "um novo acesso de gestor vai valer sem a confirmação de um gestor",
    "A TI convidou um gestor ou redefiniu a senha de um, e nenhum gestor pode confirmar. O link passa a valer três dias \
     depois do pedido. Quem o tiver poderá dar acesso aos prontuários.",
    "Se nenhum gestor pediu isso, cancele antes do prazo com plantao person end, e fale com o encarregado de dados.",
];
/// The recovery key has confirmed a manager.
pub const MANAGER_CONFIRMED_BY_KEY: StepText = [
    "a chave de recuperação liberou um acesso de gestor",
    "A TI confirmou um gestor com a chave de recuperação, e esse acesso já vale. Ele pode dar acesso aos prontuários.",
    "Se nenhum gestor pediu isso, encerre o acesso com plantao person end, e fale com o encarregado de dados.",
];
/// A learner has replaced a silent voter.
pub const VOTE_MOVED: StepText = [
    "o voto de um computador passou para outro",
    "Isso acontece quando um computador fica parado, ou quando um só prédio tem a maioria dos votos. Assim a rede \
     suporta mais uma falha. O computador que ficou sem voto continua atendendo a unidade dele.",
    "Nada. A TI vê quem vota em: plantao member list",
];
/// An operator turned the gateway on.
pub const GATEWAY_ENABLED: StepText = [
    "a TI abriu o acesso de contingência",
    "Se o computador de uma unidade parar, os navegadores conhecidos dela continuam pela internet, por meio de outra unidade.",
    "Se isso não foi combinado, pergunte à TI. Ela fecha o acesso de contingência com plantao gateway close.",
];
/// An operator turned the gateway off.
pub const GATEWAY_DISABLED: StepText = [
    "a TI fechou o acesso de contingência",
    "Se o computador de uma unidade parar, a equipe dela não continua por meio de outra unidade.",
    "Se isso não foi combinado, pergunte à TI.",
];
/// The first browser of a unit has come through the gateway in an outage.
pub const GATEWAY_USED: StepText = [
    "uma unidade está trabalhando pelo acesso de contingência",
    "O computador dela parou, ou um gestor está ensaiando a troca. Enquanto isso, os navegadores dela entram pela \
     internet só com a senha.",
    "Veja na página Proteção quais navegadores usaram o acesso de contingência. Se houve um furto, encerre lá os que \
     foram levados.",
];
/// A manager asked for a program, a new secret or a wider right.
pub const PROGRAM_PROPOSED: StepText = [
    "há um pedido de acesso para um programa",
    "Um gestor cadastrou um programa, ou pediu para ele um novo segredo ou mais direitos. Nada muda sem uma segunda pessoa.",
    "Outro gestor ou o encarregado de dados confirma ou recusa o pedido na página Pessoas, em Programas.",
];
/// A second person confirmed the request for a program.
pub const PROGRAM_CONFIRMED: StepText = [
    "o acesso de um programa foi confirmado",
    "Quem tem o segredo desse programa lê dados de pacientes, também pela internet se o acesso de contingência estiver aberto.",
    "Se isso não foi combinado, encerre o acesso na página Pessoas, em Programas.",
];
/// A program's access was ended.
pub const PROGRAM_ENDED: StepText = [
    "o acesso de um programa foi encerrado",
    "O segredo dele não vale mais. O fornecedor continua com o que já copiou.",
    "Se o contrato terminou, peça ao fornecedor que apague os dados.",
];
/// The officer asked for an erasure.
pub const ERASURE_REQUESTED: StepText = [
    "há um pedido de eliminação de pacientes",
    "Nada é eliminado antes da confirmação de um gestor e de sete dias de espera.",
    "Confira o pedido na página Privacidade.",
];
/// A confirmed erasure waits.
pub const ERASURE_WAITS: StepText = [
    "uma eliminação de pacientes está em espera",
    "A eliminação acontece sete dias depois da confirmação, e não pode ser desfeita.",
    "A página Privacidade mostra quanto tempo falta. Se a eliminação não foi combinada, cancele-a lá.",
];
/// A person, or another change, cancelled the erasure.
pub const ERASURE_CANCELLED: StepText = [
    "uma eliminação de pacientes foi cancelada",
    "Ninguém foi eliminado.",
    "A página Privacidade mostra o motivo. Se a eliminação ainda for necessária, peça-a de novo.",
];
/// The e-mail that carries the erasure list.
pub const ERASURES_LISTED: StepText = [
    "há uma nova lista de eliminações",
    "A lista em anexo identifica as chaves destruídas. Ela não contém nomes nem dados de pacientes.",
    "Guarde este e-mail. Com a lista, a restauração de um disco antigo não traz de volta os pacientes eliminados. \
     Se o anexo faltar, baixe a lista na página Privacidade.",
];
/// The file name of the attached erasure list.
pub const ERASURE_LIST_FILE: &str = "eliminacoes.txt";

/// Subject and body of the message about such a step. It names no person.
#[must_use]
pub fn step_mail([what, meaning, advice]: StepText, at: &str) -> (String, String) {
    (what.to_owned(), mail_body(&format!("Aviso de {at}: {what}.\n{meaning}"), "Sim.", advice))
}

/// Subject and body of the last message of an incident.
#[must_use]
pub fn incident_ended_mail(title: &str, at: &str, lasted_ms: i64) -> (String, String) {
    let lasted = format_duration(lasted_ms);
    let what = format!("O problema “{title}” terminou. A rede constatou isso em {at}, {lasted} depois do início dele.");
    let advice = "Se algo foi anotado em papel, passe para o sistema.";
    let body = mail_body(&what, "Sim, se não houver outro aviso em aberto.", advice);
    (format!("Resolvido: {title}"), body)
}

/// As [`incident_ended_mail`], for a majority that is back without the nodes `silent_node`.
#[must_use]
pub fn majority_back_mail(title: &str, at: &str, silent: &str) -> (String, String) {
    let body = format!(
        "O que aconteceu\nDepois do aviso “{title}”, a rede voltou a confirmar o trabalho em {at}. Ainda sem resposta: {silent}.\n\n\
         A clínica pode trabalhar?\nSim, onde a página diz PODE TRABALHAR.\n\n\
         O que fazer\nSe algo foi anotado em papel, passe para o sistema. Veja o que falta na página Proteção.\n"
    );
    (format!("A rede voltou a funcionar, ainda sem {silent}"), body)
}

/// Subject and body of the reminder of `plantao todo`. Each item has its urgency, what is wrong, and its remedy.
pub fn todo_reminder<'a>(items: impl Iterator<Item = ((String, String), &'a str)>) -> (String, String) {
    let items =
        items.map(|((urgency, what), remedy)| format!("- {urgency}: {what:.200}.\n  Como resolver: {remedy:.400}\n"));
    let body = format!(
        "O que falta fazer\n{}\nA clínica pode trabalhar?\nSim, se não houver outro aviso em aberto.\n\n\
         O que fazer\nEncaminhe à TI. A lista inteira está na página Proteção e em: plantao todo\n\
         Este lembrete se repete uma vez por semana, ou quando há um item novo.\n",
        String::from_iter(items)
    );
    ("Lembrete: o que falta fazer".to_owned(), body)
}

/// As [`incident_ended_mail`], for a node that an operator has removed.
#[must_use]
pub fn node_removed_mail(title: &str) -> (String, String) {
    let what = format!("A TI retirou da rede o computador do aviso “{title}”. Isso encerra o aviso.");
    let body = mail_body(&what, "Sim, onde a página diz PODE TRABALHAR.", "Veja o que falta na página Proteção.");
    (format!("Computador retirado da rede: {title}"), body)
}

/// Subject and body of the monthly report.
#[must_use]
pub fn monthly_report_mail(month: &str, lines: &[ReportLine]) -> (String, String) {
    let verdict = if lines.iter().all(|line| line.advice.is_none()) { "tudo em ordem" } else { "há pendências" };
    let problems = lines.iter().map(|ReportLine { topic, answer, detail, advice, items, .. }| {
        let items = String::from_iter(items.iter().map(|item| format!("  - {item}\n")));
        match advice {
            None if answer == UNKNOWN_ANSWER => format!("– {topic}: {answer}. {detail}\n{items}"),
            None => format!("✓ {topic}: {answer}. {detail}\n{items}"),
            Some(advice) => format!("! {topic}: {answer}. {detail}\n{items}  {advice}\n"),
        }
    });
    (format!("Relatório de {month}: {verdict}"), problems.collect::<Vec<_>>().join("\n"))
}

/// The end of every message.
#[must_use]
pub fn contact_footer(contact: &str) -> String {
    format!("\nPara quem ligar\n{}\n", if contact.is_empty() { "Para a TI da clínica." } else { contact })
}
