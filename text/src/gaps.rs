//! Why an answer may be incomplete. The page, the tool and the patient's copy say the same.

crate::sentences::sentences! {
    silent_unit(unit, since) =
        "{unit} está sem contato desde {since}. O que foi feito lá depois disso ainda não aparece aqui.",
        "{unit} has been out of contact since {since}. What was done there after that does not show here yet.";
    undelivered(unit) =
        "{unit} trabalhou sem a rede e ainda não entregou tudo. O que falta não aparece aqui.",
        "{unit} has worked while cut off from the cluster, and has not delivered everything yet. The rest does not show here.";
    cut_off(since) =
        "Esta unidade está sem contato com a rede desde {since}. O que as outras fizeram depois disso ainda não aparece aqui.",
        "This node has been out of contact with the cluster since {since}. What other units did after that does not \
         show here yet.";
    held_import() =
        "Uma importação reteve dados que podem ser deste prontuário.",
        "An import has held back data that may belong in this chart.";
    awaits_clinician() =
        "Uma importação trouxe dados clínicos que ainda esperam um profissional de saúde.",
        "An import has brought clinical data that still waits for a clinician.";
    pending() =
        "Um registro feito sem internet ainda espera em Pendências.",
        "A record that was written without internet still waits in a pending item.";
    same_cpf() =
        "Há outro cadastro com este CPF, e os registros dele não aparecem aqui.",
        "Another registration has this CPF, and its records do not show here.";
    duplicate() =
        "Há um cadastro parecido, que pode ser da mesma pessoa. Os registros dele não aparecem aqui.",
        "A similar registration may be of the same person. Its records do not show here.";
    unindexed() =
        "Este computador ainda não conseguiu procurar outros cadastros desta pessoa.",
        "This node could not look for other registrations of this person yet.";
    own_unit(unit) =
        "Seu acesso vale só para {unit}. O que foi feito nas outras unidades não aparece aqui.",
        "Your access is limited to {unit}. What was done in other units does not show here.";
    separated(since) =
        "Este cadastro esteve juntado por engano ao de outra pessoa. O que foi gravado desde {since} pode estar no prontuário errado.",
        "This registration was merged with another person's by mistake. What was saved since {since} may be in the wrong chart.";
    unknown() =
        "A rede informa que pode faltar algo aqui.",
        "The cluster says that something may be missing here.";
}
