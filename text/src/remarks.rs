//! Single sentences of commands: while they wait, or beside their result.

crate::sentences::sentences! {
    too_few_nodes() =
        "A regra 3-2-1 precisa de três nós, um deles externo → plantao member add --help",
        "The 3-2-1 rule needs three nodes, one of them off-site → plantao member add --help";
    too_few_copies() =
        "Cópias novas levam algum tempo → repita em alguns minutos; se continuar, confira as colunas de mídia e de nó externo, e veja plantao todo",
        "New copies take some time → repeat in a few minutes; if it lasts, check the columns of media and off-site nodes, and see plantao todo";
    still_trying(code, what, advice) = "Ainda tentando (PLT-{code}): {what} → {advice}", "Still trying (PLT-{code}): {what} → {advice}";
    probable_duplicate(name, new, known) =
        "Atenção: talvez seja a mesma pessoa que {name}. Se for: plantao patient merge {new} --into {known}",
        "Warning: probably a duplicate of {name}. If so: plantao patient merge {new} --into {known}";
    zone_of_new_unit(unit) =
        "A unidade usa o horário de São Paulo. Se o dela é outro, rode antes de agendar ou importar: plantao unit zone {unit} FUSO",
        "The unit uses the time of São Paulo. If it has another, run this before you book or import: plantao unit zone {unit} ZONE";
    zone_assumed(units) =
        "Atenção: os horários foram lidos como de São Paulo, porque falta o fuso de: {units}. Informe-o com plantao unit zone. \
         Se ele é outro, desfaça antes o que já foi importado, com plantao import undo.",
        "Warning: times were read as those of São Paulo, because these units have no time zone: {units}. Set it with plantao \
         unit zone. If it is another, first take back what is already imported, with plantao import undo.";
    zone_changed(former) =
        "Se a unidade já tem agendamentos feitos no fuso {former}, eles aparecem agora em outra hora: remarque-os. Os \
         importados, desfaça com plantao import undo antes de importar de novo, ou eles podem entrar em dobro.",
        "If the unit already has bookings from the zone {former}, they now show at another hour: move them. Take imported \
         ones back with plantao import undo before you import again, or they may go in twice.";
    merged_into(main) = "Este cadastro foi unificado com {main}.", "This registration was merged into {main}.";
    merge(duplicate, main) = "{duplicate} e {main} são a mesma pessoa? [s/N]", "Are {duplicate} and {main} the same person? [y/N]";
    booked_twice(start, id, version) =
        "Atenção: o agendamento de {start} coincide com outro deste paciente. Para cancelar: plantao agenda cancel {id} --seen-version {version}",
        "Warning: the booking at {start} overlaps another of this patient. To cancel it: plantao agenda cancel {id} --seen-version {version}";
    bookings_unchecked(patient) =
        "Atenção: os agendamentos não puderam ser lidos. Veja se dois coincidem: plantao agenda list --patient {patient}",
        "Warning: the bookings could not be read. Check whether two overlap: plantao agenda list --patient {patient}";
    record_withdrawn() = "Este registro foi retirado do prontuário.", "This record was withdrawn from the chart.";
    undo_keeps_merge(duplicate, main) =
        "Este paciente tem cadastros unificados, e restore não os separa. Para separar: plantao patient merge {duplicate} --into {main} --undo",
        "This patient has merged registrations, which restore does not separate. To separate them: plantao patient merge {duplicate} --into {main} --undo";
    undo_needs_certificate() =
        "Para desfazer, use um certificado provisório de gestor (veja desfazer.md): plantao pki issue --name desfazer --role manager --days 1 --out .",
        "To undo, use a short-lived manager's certificate (see undo.md): plantao pki issue --name desfazer --role manager --days 1 --out .";
    time_zones(zones) = "Fuso dos horários: {zones}", "Times are in {zones}";
    no_lag() = "nenhum", "none";
    lag(entries) = "{entries} alterações", "{entries} entries";
    days(days) = "{days} dias", "{days} days";
    years(years) = "{years} anos", "{years} years";
    outage() = "parada", "outage";
    whole_network() = "todo o cluster", "whole cluster";
    only_node(node) = "só {node}", "only {node}";
    no_majority() = "sem contato com a maioria", "no contact with a majority";
    ask_smtp_password() = "Senha do servidor de e-mail: ", "Password of the mail server: ";
    mail_set() =
        "A configuração de e-mail vale para todos os nós → plantao notice test",
        "The mail configuration applies to all nodes → plantao notice test";
    mail_off() = "Nenhum aviso é enviado por e-mail → plantao notice set --help", "No notice is sent by e-mail → plantao notice set --help";
    mail_accepted(node) = "O servidor de e-mail aceitou a mensagem de {node}.", "The mail server accepted the message from {node}.";
    mail_waiting(subject) = "Aguardando envio: {subject}", "Waiting to be sent: {subject}";
    page_retired(node, address) =
        "{node} não espera mais o sistema web em {address}. Se ele voltar, será monitorado de novo.",
        "{node} has stopped expecting the web app at {address}. If it comes back, it is watched again.";
    asserted(name) = "{name} (segundo o programa)", "{name} (according to the program)";
    invitation(link) = "Entregue este link só a essa pessoa; ele vale três dias:\n{link}", "Give this link to that person alone; it lasts three days:\n{link}";
    other_address() =
        "Se a unidade abre o sistema web por outro endereço, troque só o começo do link, até a porta.",
        "If the unit opens its web app at another address, change only the start of the link, up to the port.";
    needs_second() = "Antes, outra pessoa precisa confirmar, na página Pessoas.", "First a second person must confirm, on the page Pessoas.";
    needs_manager(login) =
        "Antes, outro gestor precisa confirmar, na página Pessoas. Se nenhum consegue entrar, use a chave de recuperação: \
         plantao person confirm {login} --ask-paper",
        "First another manager must confirm, on the page Pessoas. If none can sign in, use the recovery key: plantao person \
         confirm {login} --ask-paper";
    link_has_ended(login) =
        "O convite de {login} não vale mais. Para um link novo: plantao person reset {login}",
        "The invitation of {login} no longer works. For a new link: plantao person reset {login}";
    link_waits(login, hours) =
        "Nenhum gestor pode confirmar {login}, por isso o link só vale daqui a {hours} h. Com a chave de recuperação, vale \
         já: plantao person confirm {login} --ask-paper",
        "No manager can confirm {login}, so the link begins to work in {hours} h. With the recovery key it works at once: \
         plantao person confirm {login} --ask-paper";
    needs_new_secret(program) =
        "Um ex-gestor pode conhecer o segredo do programa {program}. Peça a um gestor que gere outro, em Pessoas, Programas.",
        "A former manager may know the secret of the program {program}. Ask a manager for a new one, under Pessoas, Programas.";
    router_becomes_outside() =
        "Daqui em diante, quem chega ao sistema web com o endereço do roteador ou do próprio servidor precisa do código.",
        "From then on, staff who reach the web app with the address of the router or of the server itself need a code.";
    end_person(name) = "Encerrar o acesso de {name}? [s/N]", "End the access of {name}? [y/N]";
    may_be_incomplete() = "Esta resposta pode estar incompleta.", "This answer may be incomplete.";
    access_goes_on() =
        "Em uma unidade sem contato, a pessoa continua entrando até a conexão voltar, a menos que um gestor encerre o acesso lá.",
        "In a unit without contact, the person can sign in until its link returns, unless a manager ends the access there.";
    repeated(what, count, since) = "{what} ({count}× desde {since})", "{what} ({count}× since {since})";
    named_then(name, then) = "{name} (na época, {then})", "{name} (then {then})";
    former_names(login, names) =
        "O usuário {login} já teve estes nomes: {names}. As ações feitas com qualquer desses nomes são desse \
         mesmo usuário.",
        "The login {login} has had these names: {names}. Actions under any of these names belong to this same login.";
    proposed(login, roles, units) =
        "Aguarda uma segunda pessoa: {login} como {roles}, em {units} → plantao person confirm {login}",
        "Waits for a second person: {login} as {roles}, in {units} → plantao person confirm {login}";
    needs_authenticator() =
        "O novo perfil exige um aplicativo autenticador. Quando a mudança valer, a senha antiga deixa de funcionar e o link passa a valer.",
        "The new role needs an authenticator app. When the change takes effect, the old password stops working and \
         the invitation link becomes valid.";
    retired(name) = "{name} (fora de uso)", "{name} (retired)";
}

/// How many changes a node lacks.
#[must_use]
pub fn lacking(lang: crate::Lang, entries: u64) -> String {
    match (entries, lang) {
        (0, _) => no_lag(lang),
        (1, crate::Lang::PtBr) => "1 alteração".to_owned(),
        (1, crate::Lang::En) => "1 entry".to_owned(),
        _ => lag(lang, entries),
    }
}

/// How long a certificate still lasts.
#[must_use]
pub fn life_left(lang: crate::Lang, count: i64) -> String {
    match (count, lang) {
        (730.., _) => years(lang, (count + 182) / 365),
        (1, crate::Lang::PtBr) => "1 dia".to_owned(),
        (1, crate::Lang::En) => "1 day".to_owned(),
        _ => days(lang, count),
    }
}
