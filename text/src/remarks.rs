//! Single sentences of commands: while they wait, or beside their result.

crate::sentences::sentences! {
    still_trying(code, what, advice) = "Ainda tentando (PLT-{code}): {what} → {advice}", "Still trying (PLT-{code}): {what} → {advice}";
    probable_duplicate(name, new, known) =
        "Atenção: talvez seja a mesma pessoa que {name}. Se for: plantao patient merge {new} --into {known}",
        "Warning: probably a duplicate of {name}. If so: plantao patient merge {new} --into {known}";
    merged_into(main) = "Este cadastro foi unificado com {main}.", "This registration was merged into {main}.";
    merge(duplicate, main) = "{duplicate} e {main} são a mesma pessoa? [s/N]", "Are {duplicate} and {main} the same person? [y/N]";
    outage() = "parada", "outage";
    whole_network() = "toda a rede", "whole network";
    only_node(node) = "só {node}", "only {node}";
    no_majority() = "sem contato com a maioria", "no contact with a majority";
    ask_smtp_password() = "Senha do servidor de e-mail: ", "Password of the mail server: ";
    mail_set() = "Vale para todos os nós → plantao notice test", "It applies to all nodes → plantao notice test";
    mail_off() = "Nenhum aviso é enviado por e-mail → plantao notice set --help", "No notice is sent by e-mail → plantao notice set --help";
    mail_accepted(node) = "O servidor de e-mail aceitou a mensagem de {node}.", "The mail server accepted the message from {node}.";
    mail_waiting(subject) = "Aguardando envio: {subject}", "Waiting to be sent: {subject}";
    page_retired(node, address) = "{node} não espera mais a página em {address}. Se ela voltar, será monitorada de novo.", "{node} has stopped expecting the page at {address}. If it comes back, it is watched again.";
    asserted(name) = "{name} (segundo o programa)", "{name} (asserted)";
    invitation(link) = "Entregue este link só a essa pessoa; ele vale três dias:\n{link}", "Give this link to that person alone; it lasts three days:\n{link}";
    needs_second() = "Antes, outra pessoa precisa confirmar, na página Pessoas.", "First a second person must confirm, on the page Pessoas.";
    end_person(name) = "Encerrar em definitivo o acesso de {name}? [s/N]", "End the access of {name} for good? [y/N]";
}
