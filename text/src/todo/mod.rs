//! The words of `plantao todo` and `plantao monthly`.

pub mod items;

/// The id of the step that `plantao keys rotate` ticks off.
pub const STICK: &str = "stick";
/// The item that `plantao runbook` ends.
pub const RUNBOOKS: &str = "runbooks";
/// The item that `plantao upgrade finalize` shows before it asks.
pub const ROUTER_USERS: &str = "router-users";

/// The id of the step that `plantao computer renew` ticks off.
#[must_use]
pub fn renewal_id(computer: &str) -> String {
    format!("renewed-{computer:.56}")
}

/// The id of a finding of `plantao doctor`.
#[must_use]
pub fn check_id(check: &str, case: &str) -> String {
    format!("{}-{case}", check.to_lowercase())
}

crate::sentences::sentences! {
    stopped() = "O TRABALHO PAROU", "WORK HAS STOPPED";
    unconfirmed() = "NADA É CONFIRMADO", "NOTHING IS CONFIRMED";
    today() = "Hoje", "Today";
    soon() = "Nos próximos dias", "In the next days";
    risk() = "Risco conhecido", "Known risk";
    accepted() = "Risco aceito", "Accepted risk";
    nothing() = "Não há nada a fazer.", "Nothing is left to do.";
    or_accept(id) =
        "ou aceite o risco: plantao todo accept {id} --reason 'MOTIVO'",
        "or accept the risk: plantao todo accept {id} --reason 'WHY'";
    then_tick(id) = "depois: plantao todo done {id}", "then: plantao todo done {id}";
    accepted_until(until, reason) = "aceito até {until}: {reason}", "accepted until {until}: {reason}";
    accepted_count(count) =
        "Riscos aceitos, que não aparecem aqui: {count}. Veja: plantao todo --all",
        "Accepted risks that are not shown here: {count}. See: plantao todo --all";
    pointer() =
        "Tudo o que falta fazer, com os lembretes: plantao todo",
        "All that is left to do, with the reminders: plantao todo";
    summary(count, urgent) =
        "Itens a fazer: {count}; para hoje: {urgent}. Veja: plantao todo",
        "Items left to do: {count}; for today: {urgent}. See: plantao todo";
    placeholder() = "escreva o motivo com as suas palavras", "write the reason in your own words";
    only_a_folder(place) =
        "{place} é uma pasta no disco deste computador; se é isso mesmo, use --folder",
        "{place} is a folder on this computer's own disk; if that is meant, add --folder";
    not_listed(id) =
        "a lista não tem o item {id}; veja plantao todo --all",
        "the list has no item {id}; see plantao todo --all";
    not_acceptable(id) =
        "{id} não é um risco que se possa aceitar; plantao todo diz como resolver",
        "{id} is not a risk that can be accepted; plantao todo gives its remedy";
    ticks_itself(id) =
        "{id} sai da lista sozinho quando a causa acaba; plantao todo diz como resolver",
        "{id} leaves the list by itself when its cause ends; plantao todo gives its remedy";
    not_decided(id) =
        "{id} não é um risco aceito nem um passo dado como feito; plantao todo --all mostra os riscos aceitos",
        "{id} is neither an accepted risk nor a ticked step; plantao todo --all shows the accepted risks";
    ticked(id) = "Feito. Para desfazer: plantao todo reopen {id}", "Done. To undo this: plantao todo reopen {id}";

    step_passed() = "em ordem", "in order";
    step_failed() = "FALHOU", "FAILED";
    month_done() =
        "A rotina do mês está feita. Desmonte o disco, desconecte-o e guarde-o longe da chave de recuperação.",
        "The monthly routine is done. Unmount the disk, unplug it, and keep it away from the recovery key.";
    month_failed() =
        "A rotina do mês NÃO está feita. Resolva o que falhou, conforme as mensagens acima, e repita o comando.",
        "The monthly routine is NOT done. Repair what failed, as the messages above say, and repeat the command.";
}
