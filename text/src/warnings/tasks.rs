//! Warnings in the manager's words, for *Proteção*. Warnings that a manager could not tell apart share a task.

/// Takes the warning's own sentence as the title, where that is plain already.
pub const AS_LISTED: &str = "";
/// The usual next step.
pub const TELL_IT: &str = "Avise a TI.";
/// The next step when work is in danger.
pub const CALL_IT: &str = "Ligue para a TI agora.";

/// It names no command.
#[derive(Clone, Copy, Debug)]
pub struct Task {
    /// What is wrong.
    pub title: &'static str,
    /// What the manager does.
    pub step: &'static str,
    /// Caption and address of the page for that.
    pub button: Option<(&'static str, &'static str)>,
}

const fn task(title: &'static str, step: &'static str) -> Task {
    Task { title, step, button: None }
}

impl Task {
    const fn at(self, caption: &'static str, address: &'static str) -> Self {
        Self { button: Some((caption, address)), ..self }
    }
}

pub(super) const UPKEEP: Task = task("Um computador precisa de manutenção", TELL_IT);
pub(super) const CANNOT_OPEN: Task = task("Um computador não consegue abrir os dados dos pacientes", CALL_IT);
pub(super) const DATA_DIFFER: Task = task("As unidades mostram dados diferentes", CALL_IT);
pub(super) const NO_LINK: Task =
    task("Há computadores sem conexão entre si", "Confira a internet das unidades, e avise a TI.");
pub(super) const DISK_SPACE: Task = task("O disco de um computador está ficando cheio", TELL_IT);
pub(super) const CATCHING_UP: Task =
    task("Um computador ainda está se pondo em dia", "Se durar mais de uma hora, avise a TI.");
pub(super) const ONE_UNIT_ONLY: Task =
    task("Há trabalho salvo em uma só unidade", "Ele é enviado quando a conexão volta. Não troque esse computador.");
pub(super) const PENDING: Task =
    task("Há pendências do trabalho sem internet", "Um paciente pode estar contando com um horário que não tem.")
        .at("Abrir Pendências", "/pendencias");
pub(super) const OUTBOX: Task = task("O trabalho sem internet não está garantido", TELL_IT);
pub(super) const CERTIFICATES: Task = task("Há certificados a renovar", TELL_IT);
pub(super) const CANNOT_STORE: Task = task("Um computador não consegue gravar", CALL_IT);
pub(super) const CLOCK: Task = task("O relógio de um computador está errado", TELL_IT);
pub(super) const BACKUP_FAILED: Task = task("Um backup falhou", TELL_IT);
pub(super) const PLUG_IN: Task = task("Conecte o disco de backup", "“Backups” mostra qual está atrasado.")
    .at("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub(super) const DRILL: Task = task("Um simulado não trouxe os dados de volta", TELL_IT);
pub(super) const BUCKET: Task = task("O backup na nuvem está atrasado", TELL_IT);
pub(super) const UNPLUG: Task =
    task("Desconecte o disco de backup", "Conectado, ele não protege contra o sequestro dos dados.")
        .at("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub(super) const RESTORE_IMAGES: Task =
    task("Falta trazer as imagens de volta do backup", "Guarde o disco de backup até a TI terminar.");
pub(super) const MAIL: Task = task("Os avisos por e-mail não estão saindo", TELL_IT);
pub(super) const MONITOR: Task = task("O monitor externo não recebe o sinal da rede", TELL_IT);
pub(super) const PAGE: Task = task("A página de uma unidade parou", TELL_IT);
pub(super) const IMPORT: Task =
    task("Uma importação periódica está atrasada ou incompleta", TELL_IT).at("Ver as importações", "/importar");
pub(super) const ROTATION: Task = task("Há uma troca de chaves em andamento", "Confira com a TI se o pedido é dela.")
    .at("Ver a troca", "/privacidade/chaves");
pub(super) const PAPER: Task =
    task("A chave de recuperação não é conferida há mais de um ano", "Confira-a junto com a TI.");
pub(super) const ERASURE_LIST: Task =
    task("Falta conferir a lista de eliminações", "Se houve eliminações, a lista chegou por e-mail.")
        .at("Ver a lista", "/privacidade/lista");
pub(super) const INVITATIONS: Task =
    task("Há pessoas que precisam de um novo convite", "O aplicativo autenticador delas é anterior à troca de chaves.")
        .at("Ver as pessoas", "/pessoas");
pub(super) const COMPUTER: Task = task(AS_LISTED, TELL_IT).at("Ver o computador", "#computers");
pub(super) const BROWSERS: Task = task("Há navegadores suspensos", "Confirme os que continuam na clínica.").at(
    "Ver os \
     navegadores",
    "#browsers",
);
pub(super) const DOOR: Task =
    task("Há um problema no acesso de contingência, que a equipe usa quando o computador para", TELL_IT);
pub(super) const LOCK_REFUSED: Task =
    task("A rede se recusa a desbloquear um computador trancado", "Libere-o só se ele está na unidade.")
        .at("Ver a tranca", "#locks");
pub(super) const CARD: Task =
    task("Confira o código de desbloqueio do computador trancado", "Faça isso na própria unidade.")
        .at("Ver a tranca", "#locks");
pub(super) const LOCK: Task = task("Um computador trancado pode não se desbloquear sozinho", TELL_IT);
pub(super) const IMAGES: Task = task("Faltam imagens em um computador, ou elas estão danificadas", TELL_IT);
