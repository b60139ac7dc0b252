//! What the tool says about provisional work: outboxes, results and pending items.

use crate::Lang;

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum OutboxWord {
    Provisional,
    OnlyHere,
    Node,
    Changes,
    Files,
    SignIns,
    HeldFiles,
    Mirror,
    Made,
    Decided,
    Opened,
    Pending,
    Topic,
    Wanted,
    InNetwork,
    HeldBy,
    OtherPatient,
    // States of an outbox.
    Ready,
    Delivering,
    Accepting,
    TurnedOff,
    NoUnit,
    Sealed,
    OldCopy,
    CutOffTooLong,
    Full,
    MirrorWhole,
    MirrorFailing,
    // Results of a request.
    Unknown,
    Waiting,
    WaitsForPerson,
    Resolved,
    Discarded,
    Refused,
    // Results of an import.
    Taken,
    AlreadyWaiting,
    AlreadyDelivered,
}

impl OutboxWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Provisional => ("provisório", "provisional"),
            Self::OnlyHere => ("só neste nó", "only on this node"),
            Self::Node => ("nó", "node"),
            Self::Changes => ("alterações", "changes"),
            Self::Files => ("arquivos", "files"),
            Self::SignIns => ("logins", "sign-ins"),
            Self::HeldFiles => ("arquivos retidos", "held files"),
            Self::Mirror => ("espelho", "mirror"),
            Self::Made => ("feito em", "made"),
            Self::Decided => ("decidido em", "decided"),
            Self::Opened => ("aberta em", "opened"),
            Self::Pending => ("pendência", "pending item"),
            Self::Topic => ("assunto", "topic"),
            Self::Wanted => ("a unidade queria", "the unit wanted"),
            Self::InNetwork => ("o cluster tem", "the cluster has"),
            Self::HeldBy => ("ocupado por", "taken by"),
            Self::OtherPatient => ("mesmo CPF", "same CPF"),
            Self::Ready => ("pronto", "ready"),
            Self::Delivering => ("enviando", "delivering"),
            Self::Accepting => ("isolado, trabalhando", "cut off, working"),
            Self::TurnedOff => ("desativado", "turned off"),
            Self::NoUnit => ("sem unidade", "no unit"),
            Self::Sealed => ("não aceita", "takes none"),
            Self::OldCopy => ("nó revertido", "rolled back"),
            Self::CutOffTooLong => ("isolado há tempo demais", "cut off for too long"),
            Self::Full => ("sem espaço", "full"),
            Self::MirrorWhole => ("em dia", "up to date"),
            Self::MirrorFailing => ("com erro", "failing"),
            Self::Unknown => ("desconhecido", "unknown"),
            Self::Waiting => ("aguarda envio", "waiting"),
            Self::WaitsForPerson => ("aguarda uma pessoa", "pending"),
            Self::Resolved => ("aplicado por uma pessoa", "applied by a person"),
            Self::Discarded => ("descartado", "discarded"),
            Self::Refused => ("recusado", "refused"),
            Self::Taken => ("importados", "imported"),
            Self::AlreadyWaiting => ("já aguardavam", "already waiting"),
            Self::AlreadyDelivered => ("já entregues", "already delivered"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

/// Key, Portuguese and English of the topics of pending items, and of the actions of requests.
const KEYS: &[(&str, &str, &str)] = &[
    ("booking", "agendamento", "booking"),
    ("patient", "cadastro", "registration"),
    ("same_cpf", "mesmo CPF", "same CPF"),
    ("chart", "prontuário", "chart"),
    ("file", "arquivo", "file"),
    ("access", "fim de acesso", "end of access"),
    ("review", "revisão", "review"),
    ("lost", "possível perda", "possible loss"),
    ("register_patient", "cadastrar paciente", "register a patient"),
    ("amend_patient", "corrigir cadastro", "correct a registration"),
    ("book", "agendar", "book"),
    ("move", "remarcar", "move a booking"),
    ("change_state", "mudar a situação", "change a booking's state"),
    ("amend_booking", "corrigir agendamento", "correct a booking"),
    ("add_record", "adicionar registro", "add a record"),
    ("amend_record", "corrigir registro", "correct a record"),
    ("withdraw_record", "retirar registro", "withdraw a record"),
    ("grant_consent", "registrar consentimento", "grant a consent"),
    ("revoke_consent", "revogar consentimento", "revoke a consent"),
    ("add_file", "adicionar arquivo", "add a file"),
    ("end_access", "encerrar acesso", "end an access"),
    ("emergency", "acesso de emergência", "emergency access"),
    ("sign_in", "entrada ou saída do sistema web", "sign-in or sign-out"),
    ("note_name", "anotar o nome de um usuário", "note a user's name"),
];

/// A topic or an action in this language. One of a newer node stays as it is.
pub fn told(lang: Lang, key: &str) -> &str {
    match (KEYS.iter().find(|(known, ..)| *known == key), lang) {
        (Some((_, pt_br, _)), Lang::PtBr) => pt_br,
        (Some((_, _, en)), Lang::En) => en,
        (None, _) => key,
    }
}

crate::sentences::sentences! {
    saved_provisionally(request) =
        "Provisório: está gravado só neste nó, e o cluster ainda vai confirmar ou recusar → plantao outbox result {request}",
        "Provisional: it is saved only on this node, and the cluster has yet to confirm or reject it → plantao outbox \
         result {request}";
    files_saved_provisionally(count) =
        "Arquivos que estão só neste nó: {count}. Guarde os originais até a confirmação → plantao outbox result PEDIDO",
        "Files that are only on this node: {count}. Keep the originals until they are confirmed → plantao outbox result REQUEST";
    shows_forecast() =
        "Esta é a visão de um só nó: ela inclui o trabalho provisório dele e pode não ter o das outras unidades.",
        "This is the view of one node: it includes that node's provisional work, and may lack the work of other units.";
    unit_is_silent() =
        "Atenção: uma unidade está sem contato e pode ter dado este horário a outro paciente. Este agendamento \
         está confirmado; avise a unidade.",
        "Warning: a unit is out of contact and may have given this slot to another patient. This booking stands; tell that unit.";
    keep_the_disk(node) =
        "{node} não responde e pode ter trabalho provisório só no disco dele. Guarde o disco e importe: plantao outbox import DIRETÓRIO",
        "{node} does not answer, and may have provisional work only on its disk. Keep the disk and import it: plantao outbox import DIR";

    accepting(node, since, until) =
        "▲ {node} está isolado desde {since} e aceita trabalho provisório até {until} → restabeleça a conexão e não apague o disco",
        "▲ {node} has been cut off since {since}, and takes provisional work until {until} → restore its link, and keep its disk";
    accepting_without_end(node, since) =
        "▲ {node} está isolado desde {since} e aceita trabalho provisório sem prazo → restabeleça a conexão e faça backup todo dia",
        "▲ {node} has been cut off since {since}, and takes provisional work without a deadline → restore its link, and back up daily";
    copied(count, node) =
        "A cópia também tem a caixa de saída de {node}, criptografada. Pedidos de trabalho provisório: {count}.",
        "The copy also has the outbox of {node}, encrypted. Requests of provisional work: {count}.";
    not_copied(count, node) =
        "▲ Faltam na cópia {count} alterações provisórias de {node} → faça backup em um disco, nessa unidade; um bucket não as guarda",
        "▲ The copy lacks {count} provisional changes of {node} → back up to a disk, in that unit; a backup to \
         a bucket does not include them";
    still_on_copy(place) =
        "▲ A cópia guarda trabalho provisório que o cluster não tem → se aquele servidor se perdeu: plantao outbox \
         import {place}",
        "▲ The copy holds provisional work that the cluster lacks → if that server is lost: plantao outbox import {place}";
    not_asked(node) =
        "▲ {node} pode ter trabalho provisório que falta na cópia → se a falha durar, faça backup em um disco nessa unidade",
        "▲ {node} may have provisional work that the copy lacks → if the outage lasts, back up to a disk in that unit";
    written_without_all() =
        "A cópia foi gravada, mas pode não ter todo o trabalho recente.", "The copy was written, but may lack recent work.";
    delivering(node) =
        "{node} está enviando o trabalho provisório que guardou. Se os números não caírem: plantao explain PlantaoOutboxStalled",
        "{node} is delivering its provisional work. If the numbers do not fall: plantao explain PlantaoOutboxStalled";
    turned_off(node) =
        "{node} não aceita trabalho provisório, porque outbox.accept_for é 0s.",
        "{node} takes no provisional work, because outbox.accept_for is 0s.";
    no_unit(node) =
        "{node} não aceita trabalho provisório, porque não é de nenhuma unidade → informe o nome curto dela em outbox.unit e reinicie o nó",
        "{node} takes no provisional work, because it belongs to no unit → set outbox.unit to the unit's short name, and restart the node";
    sealed(node) =
        "{node} não tem a chave raiz ou não consegue ler a caixa de saída. No nó externo, isso é normal; em uma unidade → plantao status",
        "{node} has no root key, or cannot read its outbox. That is normal for the off-site node; in a unit → plantao status";
    old_copy(node) =
        "▲ {node} foi revertido para um estado anterior dos dados e não aceita trabalho → plantao status; importe a \
         caixa de saída antes de apagar os dados",
        "▲ {node} was rolled back to an earlier state of its data, and takes no work → plantao status; import its \
         outbox before you delete the data";
    cut_off_too_long(node, since) =
        "▲ {node} está isolado desde {since}, além de outbox.accept_for, e não aceita mais trabalho → restabeleça a \
         conexão; o sistema web de lá diz se um gestor pode prorrogar",
        "▲ {node} has been cut off since {since}, longer than outbox.accept_for, and takes no more work → restore its \
         link; its web app says whether a manager can extend the time limit";
    full(node) =
        "▲ A caixa de saída de {node} está cheia, ou o disco falha → restabeleça a conexão e confira o disco: plantao doctor",
        "▲ The outbox of {node} is full, or its disk fails → restore its link, and check the disk: plantao doctor";
    mirror_fails(node) =
        "▲ {node} não consegue gravar o espelho da caixa de saída → confira o disco e as permissões de outbox.mirror",
        "▲ {node} cannot write the mirror of its outbox → check the disk and the permissions of outbox.mirror";
    no_answer(address, why) =
        "▲ Não foi possível ver a caixa de saída de {address}: {why}",
        "▲ The outbox at {address} could not be seen: {why}";
    more_entries(node, shown) =
        "De {node}, aparecem só os primeiros {shown} pedidos.", "Only the first {shown} requests of {node} are shown.";
    open_items(count) = "▲ Pendências abertas: {count} → plantao pending", "▲ Open pending items: {count} → plantao pending";
    unknown_request() =
        "Um pedido desconhecido pode estar em um nó que não responde. Pedidos que nunca foram provisórios não aparecem aqui.",
        "An unknown request may wait on a node that does not answer. Requests that were never provisional do not appear here.";

    not_imported(file, why) = "✗ {file}: {why}", "✗ {file}: {why}";
    see_delivery(node) =
        "{node} envia os pedidos ao cluster. Guarde o diretório até a caixa de saída esvaziar: plantao outbox --node {node}",
        "{node} delivers the requests to the cluster. Keep the directory until the outbox is empty: plantao outbox --node {node}";
    import_incomplete() =
        "Alguns pedidos ficaram de fora. Se houver outra cópia do diretório, como o espelho, importe-a também.",
        "Some requests were left out. If there is another copy of the directory, such as the mirror, import that too.";

    without_content() =
        "A equipe vê os detalhes e resolve na página Pendências.",
        "Staff see the details and resolve the items on the page Pendências.";
    see_item() = "Para ver os dois lados: plantao pending show ID", "To see both sides: plantao pending show ID";
    blocked() = "um bloqueio da agenda", "a block in the agenda";
    lost_period(from, to) =
        "O trabalho de {from} a {to} pode ter se perdido. Se o disco ou o espelho existe: plantao outbox import DIRETÓRIO",
        "Work from {from} to {to} may be lost. If the disk or its mirror exists: plantao outbox import DIR";
    how_to_close_loss(id) =
        "Senão, peça à unidade que lance de novo o que fez nesse período, e encerre o item: plantao pending discard {id}",
        "Otherwise ask the unit to enter its work of that period again, and close the item: plantao pending discard {id}";
    to_review() =
        "Estes itens entraram, mas o autor já tinha perdido o acesso, ou usava um certificado de antes de uma restauração. \
         Confira-os na trilha de auditoria.",
        "These changes were accepted although their author had lost their access, or had a certificate from before a \
         restore. Check them in the audit trail.";
    to_merge() =
        "Os dois cadastros têm o mesmo CPF. Aplicar os unifica; descartar os mantém separados.",
        "The two registrations have the same CPF. Applying merges them, and discarding keeps them apart.";
    how_to_apply(id) = "Para aplicar: plantao pending apply {id}", "To apply it: plantao pending apply {id}";
    how_to_rebook(id) =
        "Em outro horário: plantao pending apply {id} --start HORÁRIO; como encaixe: --encaixe MOTIVO",
        "At another time: plantao pending apply {id} --start TIME; as an encaixe (overbooking): --encaixe REASON";
    how_to_discard(id) = "Para descartar: plantao pending discard {id}", "To discard it: plantao pending discard {id}";
    not_yours() = "Seu perfil não resolve esta pendência.", "Your role cannot resolve this item.";
    ask_discard(id, count) =
        "Descartar a pendência {id} em definitivo? Pedidos nela: {count}. [s/N]",
        "Discard the item {id} for good? Requests in it: {count}. [y/N]";
}
