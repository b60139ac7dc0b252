//! Words and sentences of `plantao computer`, and what other commands say about the clinic's computers. The scripts that it
//! prints carry their own sentences.

use super::Lang;

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ProtectWord {
    Computer,
    LastProtected,
    LastBackup,
    Used,
    Quota,
    Deleted,
    Every,
    NoBackup,
    Protected,
    OnlyInUnit,
    NeedsRepair,
    Removed,
    Late,
    Failed,
    Expired,
    Never,
    NeedsScript,
}

impl ProtectWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Computer => ("computador", "computer"),
            Self::LastProtected => ("último protegido", "last protected"),
            Self::LastBackup => ("último backup", "last backup"),
            Self::Used => ("uso", "used"),
            Self::Quota => ("cota", "quota"),
            Self::Deleted => ("apagado", "deleted"),
            Self::Every => ("a cada", "every"),
            Self::NoBackup => ("sem backup", "no backup"),
            Self::Protected => ("protegido", "protected"),
            Self::OnlyInUnit => ("só nesta unidade", "only in this unit"),
            Self::NeedsRepair => ("precisa de reparo", "needs repair"),
            Self::Removed => ("retirado", "removed"),
            Self::Late => ("atrasado", "late"),
            Self::Failed => ("falhou", "failed"),
            Self::Expired => ("conta vencida", "account expired"),
            Self::NeedsScript => ("falta o script novo", "needs its new script"),
            Self::Never => ("nenhum", "none"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

// The list, and what to do about each computer.
crate::sentences::sentences! {
    no_computers() =
        "Nenhum computador faz backup neste cluster → plantao computer add --help",
        "No computer backs up into this cluster → plantao computer add --help";
    time_left(span) = "faltam {span}", "{span} left";
    last_protected(name, time, state) =
        "Computador {name}: {state}; último backup protegido: {time}",
        "Computer {name}: {state}; last protected backup: {time}";
    do_repair(name) =
        "■ {name}: arquivos dos backups se perderam, e nenhum backup conta como protegido → plantao computer repair {name}",
        "■ {name}: files of its backups were lost, so no backup counts as protected → plantao computer repair {name}";
    do_renew(name) =
        "■ {name}: a troca de chaves encerrou a senha da conta, e os backups pararam → plantao computer renew {name}",
        "■ {name}: the key rotation invalidated its account's password, so its backups have stopped → plantao \
         computer renew {name}";
    do_read_log(name, time) =
        "■ {name}: o backup de {time} falhou → leia o log nesse computador: journalctl -u plantao-protect-{name}, ou backup.log no Windows",
        "■ {name}: the backup of {time} failed → read the log on that computer: journalctl -u plantao-protect-{name}, or backup.log on Windows";
    do_look_at_computer(name) =
        "▲ {name}: o backup está atrasado → veja se o computador está ligado, se alcança o sistema web da unidade e \
         se o script está instalado",
        "▲ {name}: the backup is late → check that the computer is on, that it reaches its unit's web app, and that \
         the script is installed";
    do_first_backup(name) =
        "▲ {name}: ainda não há backup utilizável → instale o script nesse computador e execute um backup",
        "▲ {name}: there is no usable backup yet → install the script on that computer, and run a backup";
    copies_follow(name, size) =
        "▲ {name}: {size} ainda a caminho de outro local; o cluster copia sozinho",
        "▲ {name}: {size} still on the way to another site; the cluster copies it by itself";
    do_look_at_links(name, size) =
        "▲ {name}: {size} ainda por copiar para outro local → veja os nós e as conexões com plantao status, e o limite links.bulk",
        "▲ {name}: {size} not yet copied to another site → check the nodes and links with plantao status, and the limit links.bulk";
    do_raise_quota(name, size) =
        "▲ {name}: a cota está quase cheia, e o que é apagado ainda ocupa a cota por 30 dias → plantao computer \
         set {name} --quota {size}",
        "▲ {name}: the quota is nearly full, and deleted files still use quota for 30 days → plantao computer \
         set {name} --quota {size}";
    may_prune(name, time) =
        "▲ {name}: o restic pode apagar backups até {time} → para encerrar antes: plantao computer prune {name} --end",
        "▲ {name}: restic is allowed to delete backups until {time} → to end that earlier: plantao computer \
         prune {name} --end";
    is_removed(name, time) =
        "▲ {name}: os backups serão apagados em {time} → para desfazer: plantao computer undelete {name}",
        "▲ {name}: its backups will be deleted on {time} → to undo that: plantao computer undelete {name}";
    handover_waits(name) =
        "▲ {name}: um pedido das senhas aguarda um gestor na página Proteção",
        "▲ {name}: a request for its passwords waits for a manager on the page Proteção";
    handover_confirmed(name) =
        "▲ {name}: um gestor confirmou a entrega das senhas → quem pediu repete o comando",
        "▲ {name}: a manager has confirmed the handover of its passwords → the operator who asked repeats the command";
}

// Handovers and scripts.
crate::sentences::sentences! {
    awaits_page() =
        "Aguardando o sistema web da unidade informar o endereço dele…",
        "Waiting for the unit's web app to report its address…";
    terms_changed(name, quota, every) =
        "{name} já existia, e agora tem cota de {quota} e intervalo de {every}.",
        "{name} existed already, and now has a quota of {quota} and a period of {every}.";
    account_renewed(name) =
        "A conta de {name} tem uma nova senha. O computador só volta a fazer backup com um script novo instalado.",
        "The account of {name} has a new password. The computer makes no backup until a new script is installed on it.";
    ask_manager(name, number) =
        "Estas senhas abrem tudo o que {name} guardou. Peça a um gestor que abra a página Proteção com o próprio login e confirme a \
         entrega {number}.\nSe você interromper a espera, o mesmo comando continua esta entrega em até um dia.",
        "These passwords open all that {name} has backed up. Ask a manager to open the page Proteção with their own login, and to \
         confirm handover {number}.\nIf you stop waiting, the same command continues this handover within a day.";
    awaits_manager() = "aguardando um gestor", "waiting for a manager";
    install_linux(name) =
        "Leve o script para {name} e execute como root: sh ARQUIVO. Depois apague todas as cópias, pois ele contém as senhas.",
        "Take the script to {name}, and run it as root: sh FILE. Then delete every copy, because it contains the passwords.";
    install_windows(name) =
        "Leve o script para {name} e execute como administrador: powershell -ExecutionPolicy Bypass -File ARQUIVO.ps1. Depois apague \
         todas as cópias, pois ele contém as senhas.",
        "Take the script to {name}, and run it as administrator: powershell -ExecutionPolicy Bypass -File FILE.ps1. Then delete \
         every copy, because it contains the passwords.";
    no_sources() =
        "O script não indica pastas nem bancos de dados. Ele mantém a lista que o computador já tem; em um computador novo, preencha o \
         lugar marcado no começo dele.",
        "The script names no folder and no database. It keeps the list that the computer has; for a new computer, fill in the \
         marked place at its top.";
    run_restore() =
        "Leia o começo do script e execute-o no computador vazio. Depois apague todas as cópias, pois ele contém as senhas.",
        "Read the top of the script, and run it on the empty computer. Then delete every copy, because it contains the passwords.";
    reads_as_of(time) =
        "O script lê os backups como eram em: {time}.",
        "The script reads the backups as they were at: {time}.";
    reads_last_protected(time) =
        "Parte dos backups ainda não saiu da unidade, por isso o script vai até o último protegido: {time}. Se o nó da unidade funciona, --at 0s inclui os mais novos.",
        "Some backups have not left their unit, so the script goes up to the last protected one: {time}. If the unit's node works, --at 0s includes the newer ones.";
    takes_snapshot(id, time) =
        "O script restaura o último snapshot completo: {id}, de {time}.",
        "The script restores the last complete snapshot: {id}, of {time}.";
    nothing_complete() =
        "Atenção: nenhum snapshot é completo, e o script só restaura um que você indicar.",
        "Warning: no snapshot is complete, so the script restores only one that you name.";
    is_incomplete(id, time) =
        "Atenção: o snapshot {id}, de {time}, é mais novo, mas incompleto. Para restaurar o que ele tem, use o passo: files {id}",
        "Warning: the snapshot {id}, of {time}, is newer, but incomplete. To restore what it has, use the step: files {id}";
    nothing_protected() =
        "Atenção: nenhum backup está protegido ainda. A restauração só funciona se o nó da unidade responder.",
        "Warning: no backup is protected yet. The restore works only if the unit's node answers.";
    files_were_lost() =
        "Atenção: arquivos destes backups se perderam. Se o snapshot mais recente não restaurar, tente um anterior.",
        "Warning: files of these backups were lost. If the newest snapshot does not restore, try an earlier one.";
}

// Changes.
crate::sentences::sentences! {
    schedule_stays(name, unit) =
        "O agendamento no computador continua o mesmo. Para mudá-lo, instale o script de novo: plantao computer add {name} --unit {unit}",
        "The schedule on the computer stays as it is. To change it, install the script again: plantao computer add {name} --unit {unit}";
    on_computer(name) = "Em {name}, como root:", "On {name}, as root:";
    on_windows(linux, windows) =
        "No Windows, como administrador, troque {linux} por: {windows}",
        "On Windows, as administrator, replace {linux} with: {windows}";
    look_at_snapshots() =
        "1. Confira os snapshots. Um ransomware pode acrescentar snapshots falsos; se houver algum que você não reconhece, pare aqui.",
        "1. Look at the snapshots. Ransomware can add fake ones; if you see one that you do not recognise, stop here.";
    try_policy() =
        "2. Veja o que seria apagado. Use só regras --keep-within…: com --keep-last ou --keep-daily, os falsos tomam o lugar dos bons.",
        "2. See what would be deleted. Use only --keep-within… policies: with --keep-last or --keep-daily, fake snapshots push out good ones.";
    then_prune() = "3. Apague.", "3. Delete.";
    may_undelete(name) =
        "O que o restic apagar pode ser recuperado por 30 dias, e conta na cota até lá: plantao computer \
         undelete {name}",
        "What restic deletes can be recovered for 30 days, and counts against the quota until then: plantao \
         computer undelete {name}";
    pruning_ended(name) = "{name} só pode acrescentar arquivos.", "{name} can only add files.";
    repair_does() =
        "Isso refaz o índice (restic repair index --read-all-packs; na versão 0.14, rebuild-index --read-all-packs) e faz um backup completo.",
        "That rebuilds the index (restic repair index --read-all-packs; in 0.14, rebuild-index --read-all-packs), and makes a full backup.";
    after_repair() =
        "Só os backups feitos depois do reparo contam como protegidos. Confira com plantao computer list.",
        "Only backups made after the repair count as protected. Check with plantao computer list.";
    files_restored(count) = "Arquivos que voltaram: {count}.", "Files that came back: {count}.";
    reopened(name) = "A conta de {name} está aberta de novo.", "The account of {name} is open again.";
    ask_remove(name, label) =
        "Retirar {name} de {label}? Ele deixa de fazer backup, e os backups dele são apagados em 30 dias. [s/N]",
        "Remove {name} from {label}? It makes no more backups, and its backups are deleted in 30 days. [y/N]";
    stop_schedule(name) =
        "Se o computador continua em uso, desligue o agendamento nele: systemctl disable --now plantao-protect-{name}.timer, ou a tarefa \
         plantao-protect-{name} no Windows.",
        "If the computer stays in use, turn off its schedule: systemctl disable --now plantao-protect-{name}.timer, or the task \
         plantao-protect-{name} on Windows.";
}

// Key rotations.
crate::sentences::sentences! {
    rotation_stops(names) =
        "Atenção: com a troca de chaves, os backups destes computadores param até cada um receber um script novo \
         (plantao computer renew): {names}.",
        "Warning: after the key rotation, the backups of these computers stop until each has a new script (plantao \
         computer renew): {names}.";
    renew_after_rotation(name) =
        "- Os backups de {name} pararam. Gere um script novo e instale-o nesse computador: plantao computer renew {name}",
        "- The backups of {name} have stopped. Print a new script, and install it on that computer: plantao computer renew {name}";
}
