//! Findings in the manager's words, for *Proteção*. Findings that a manager could not tell apart share a task.

/// Takes the finding's own sentence as the title, where that is plain already.
pub const USE_FINDING_TITLE: &str = "";
/// The usual next step.
pub const TELL_IT: &str = "Avise a TI.";
/// The next step when work is in danger.
pub const CALL_IT: &str = "Ligue para a TI agora.";

/// A finding as a task for the manager. A task names no CLI command.
#[derive(Clone, Copy, Debug)]
pub struct ManagerTask {
    /// The problem, in the manager's words.
    pub title: &'static str,
    /// The manager's next step.
    pub step: &'static str,
    /// The caption and address of a link to the page for that step.
    pub button: Option<(&'static str, &'static str)>,
}

const fn task(title: &'static str, step: &'static str) -> ManagerTask {
    ManagerTask { title, step, button: None }
}

impl ManagerTask {
    const fn with_button(self, caption: &'static str, address: &'static str) -> Self {
        Self { button: Some((caption, address)), ..self }
    }
}

pub const NEEDS_UPKEEP: ManagerTask = task("Um computador precisa de manutenção", TELL_IT);
pub const CANNOT_DECRYPT: ManagerTask = task("Um computador não consegue abrir os dados dos pacientes", CALL_IT);
pub const DATA_DIFFER: ManagerTask = task("As unidades mostram dados diferentes", CALL_IT);
pub const NO_LINK: ManagerTask =
    task("Há computadores sem conexão entre si", "Confira a internet das unidades, e avise a TI.");
pub const DISK_SPACE: ManagerTask = task("O disco de um computador está ficando cheio", TELL_IT);
pub const CATCHING_UP: ManagerTask =
    task("Um computador ainda está se pondo em dia", "Se durar mais de uma hora, avise a TI.");
pub const ONE_UNIT_ONLY: ManagerTask =
    task("Há trabalho salvo em uma só unidade", "Ele é enviado quando a conexão volta. Não troque esse computador.");
pub const PENDING_ITEMS: ManagerTask =
    task("Há pendências do trabalho sem internet", "Um paciente pode estar contando com um horário que não tem.")
        .with_button("Abrir Pendências", "/pendencias");
pub const OUTBOX_CLOSED: ManagerTask = task("Uma unidade sem internet não consegue mais salvar", CALL_IT);
pub const DISKS_FULL: ManagerTask = task("Os discos estão cheios, e nada é gravado", CALL_IT);
pub const OUTBOX_AT_RISK: ManagerTask = task("O trabalho sem internet não está garantido", TELL_IT);
pub const RENEW_CERTIFICATES: ManagerTask = task("Há certificados a renovar", TELL_IT);
pub const CANNOT_STORE: ManagerTask = task("Um computador não consegue gravar", CALL_IT);
pub const WRONG_CLOCK: ManagerTask = task("O relógio de um computador está errado", TELL_IT);
pub const BACKUP_FAILED: ManagerTask = task("Um backup falhou", TELL_IT);
pub const PLUG_IN_DISK: ManagerTask = task("Conecte o disco de backup", "“Backups” mostra qual está atrasado.")
    .with_button("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const DRILL_FAILED: ManagerTask = task("Um simulado não trouxe os dados de volta", TELL_IT);
pub const BUCKET_LATE: ManagerTask = task("O backup na nuvem está atrasado", TELL_IT);
pub const UNPLUG_DISK: ManagerTask =
    task("Desconecte o disco de backup", "Conectado, ele não protege contra o sequestro dos dados.")
        .with_button("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const RESTORE_IMAGES: ManagerTask =
    task("Falta trazer as imagens de volta do backup", "Guarde o disco de backup até a TI terminar.");
pub const MAIL_FAILS: ManagerTask = task("Os avisos por e-mail não estão saindo", TELL_IT);
pub const MONITOR_UNREACHED: ManagerTask = task("O monitor externo não recebe o sinal da rede", TELL_IT);
pub const WEB_APP: ManagerTask = task("A página de uma unidade parou", TELL_IT);
pub const IMPORT_LATE: ManagerTask = task("Uma importação periódica está atrasada ou incompleta", TELL_IT)
    .with_button("Ver as importações", "/importar");
pub const KEY_ROTATION: ManagerTask =
    task("Há uma troca de chaves em andamento", "Confira com a TI se o pedido é dela.")
        .with_button("Ver a troca", "/privacidade/chaves");
pub const RECOVERY_KEY: ManagerTask =
    task("A chave de recuperação não é conferida há mais de um ano", "Confira-a junto com a TI.");
pub const ERASURE_LIST: ManagerTask =
    task("Falta conferir a lista de eliminações", "Se houve eliminações, a lista chegou por e-mail.")
        .with_button("Ver a lista", "/privacidade/lista");
pub const INVITE_AGAIN: ManagerTask =
    task("Há pessoas que precisam de um novo convite", "O aplicativo autenticador delas é anterior à troca de chaves.")
        .with_button("Ver as pessoas", "/pessoas");
pub const COMPUTER_BACKUP: ManagerTask = task(USE_FINDING_TITLE, TELL_IT).with_button("Ver o computador", "#computers");
pub const SUSPENDED_BROWSERS: ManagerTask = task("Há navegadores suspensos", "Confirme os que continuam na clínica.")
    .with_button("Ver os navegadores", "#browsers");
pub const GATEWAY_FAULT: ManagerTask =
    task("Há um problema no acesso de contingência, que a equipe usa quando o computador para", TELL_IT);
pub const LOCK_REFUSED: ManagerTask =
    task("A rede se recusa a desbloquear um computador trancado", "Libere-o só se ele está na unidade.")
        .with_button("Ver a tranca", "#locks");
pub const UNLOCK_CODE: ManagerTask =
    task("Confira o código de desbloqueio do computador trancado", "Faça isso na própria unidade.")
        .with_button("Ver a tranca", "#locks");
pub const UNLOCK_AT_RISK: ManagerTask = task("Um computador trancado pode não se desbloquear sozinho", TELL_IT);
pub const MISSING_IMAGES: ManagerTask = task("Faltam imagens em um computador, ou elas estão danificadas", TELL_IT);
pub const PLAIN_FINDING: ManagerTask = task(USE_FINDING_TITLE, TELL_IT);
pub const DAMAGED_IMAGES: ManagerTask =
    task("Um computador achou imagens danificadas no último dia, e buscou cópias boas", TELL_IT);
pub const SILENT_NODE: ManagerTask = task(USE_FINDING_TITLE, "Confira a energia e a internet de lá, e avise a TI.")
    .with_button("Ver o que fazer", "/ajuda/equipe/computador-parou.html");
pub const UNREACHABLE_NODE: ManagerTask =
    task(USE_FINDING_TITLE, "Se a internet daqui funciona, confira a energia e a internet de lá.");
pub const CANNOT_RUN: ManagerTask = task("O Plantão não consegue iniciar em um computador", CALL_IT);
pub const NO_MAJORITY: ManagerTask = task(
    "Este computador perdeu o contato com a maior parte da rede",
    "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.",
);
pub const NO_RELAY: ManagerTask = task(
    "Há computadores sem conexão entre si",
    "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.",
);
pub const NO_UNIT: ManagerTask = task("Nenhuma unidade consegue abrir os dados dos pacientes", CALL_IT);
pub const FAILOVER_PAUSED: ManagerTask =
    task("A TI suspendeu a troca automática entre os computadores", "Pergunte se o serviço já terminou.");
pub const FEW_VOTERS: ManagerTask =
    task("Se um computador parar, nenhum outro assume", "Peça à TI uma rede de três computadores.");
pub const CROWDED_SITE: ManagerTask = task("Se um prédio ficar sem energia, a rede não confirma o trabalho", TELL_IT);
pub const ONE_RELAY: ManagerTask = task("A conexão entre as unidades depende de um só computador", TELL_IT);
pub const BAD_ADDRESSES: ManagerTask = task("Os computadores podem ter dificuldade para se conectar entre si", TELL_IT);
pub const BAD_DISK: ManagerTask = task("O disco de um computador é lento, inadequado ou tem defeito", TELL_IT);
pub const PLAIN_DISK: ManagerTask = task("O disco de um computador não é criptografado por inteiro", TELL_IT);
pub const OFF_SITE_DISK: ManagerTask =
    task("O disco do servidor externo mostra códigos e horários, mas não nomes nem prontuários", TELL_IT);
pub const SHARED_MEDIUM: ManagerTask = task("As cópias podem não estar em discos diferentes", TELL_IT);
pub const UNSAFE_KEYS: ManagerTask = task("As chaves de um computador não estão bem guardadas", TELL_IT);
pub const NOT_LOCKED: ManagerTask = task(USE_FINDING_TITLE, "Peça à TI para trancá-lo.");
pub const LIST_INCOMPLETE: ManagerTask =
    task("Falta a resposta de um computador, e esta lista pode estar incompleta", "Confira de novo em um minuto.");
pub const FINISH_UPGRADE: ManagerTask = task("Falta concluir uma atualização do Plantão", TELL_IT);
pub const FEW_COPIES: ManagerTask = task("Nem tudo tem três cópias conferidas", TELL_IT);
pub const NO_UNITS: ManagerTask = task("Falta cadastrar as unidades", TELL_IT);
pub const NO_MAIL: ManagerTask = task(USE_FINDING_TITLE, "Dê à TI os endereços que devem ser avisados.");
pub const MAIL_HELD: ManagerTask = task("Os avisos por e-mail estão retidos desde a restauração", TELL_IT);
pub const NO_BACKUP: ManagerTask =
    task("Falta um backup desconectado da rede", "Peça à TI para preparar um disco de backup.")
        .with_button("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const COPY_LACKS: ManagerTask = task("Faltam imagens em um backup", TELL_IT);
pub const NO_TRIAL_RESTORE: ManagerTask = task("Um backup ainda não foi restaurado em teste", TELL_IT);
pub const WORN_DISK: ManagerTask = task("Um disco de backup está falhando", "Peça um disco novo à TI.");
pub const NO_DRILL: ManagerTask = task("Falta um simulado de recuperação recente e dentro da meta", "Peça um à TI.");
pub const NO_COMPUTER_BACKUP: ManagerTask =
    task("Um computador da clínica está sem fazer backup", "Veja qual no fim desta página, e avise a TI.");
pub const NO_GATEWAY: ManagerTask = task("Se o computador de uma unidade parar, a equipe dela não continua", TELL_IT);
pub const UNREADY_BROWSER: ManagerTask = task(
    "Há navegadores que não continuariam se o computador da unidade parasse",
    "Peça à TI para prepará-los, ou diga quais não fazem falta.",
)
.with_button("Ver os navegadores", "#door");
pub const REVIEW_ACCESS: ManagerTask =
    task(USE_FINDING_TITLE, "Mantenha ou encerre cada acesso.").with_button("Revisar os acessos", "/pessoas");
pub const READMIT_STAFF: ManagerTask =
    task(USE_FINDING_TITLE, "Confirme quem ainda trabalha na clínica.").with_button("Revisar os acessos", "/pessoas");
pub const EMERGENCY_ACCESS: ManagerTask =
    task(USE_FINDING_TITLE, "Confira se cada motivo justifica o acesso.").with_button("Ler os motivos", "/pessoas");
pub const MANAGER_WAITS: ManagerTask =
    task(USE_FINDING_TITLE, "Se ninguém pediu isso, ligue para a TI e avise o encarregado de dados.");
pub const PROGRAM_SECRETS: ManagerTask =
    task(USE_FINDING_TITLE, "Gere um novo segredo para cada um em Pessoas, Programas.");
pub const ORPHANED_KEY: ManagerTask = task("Um ex-operador pode ter a chave de um programa", TELL_IT);
pub const ROTATION_STEPS: ManagerTask =
    task("Faltam passos da troca de chaves", "Guarde a chave de recuperação antiga até a TI terminar.");
pub const REMOVED_NODE_KEYS: ManagerTask = task(
    "Um computador que saiu da rede ainda pode abrir os dados",
    "Se ele foi furtado, a TI precisa trocar as chaves. Se foi destruído, diga isso a ela.",
);
pub const NEW_CERTIFICATES: ManagerTask = task("Faltam certificados novos depois da restauração", TELL_IT);
pub const FORMER_KEYS: ManagerTask = task("A restauração pode ter trazido de volta chaves antigas", TELL_IT);
pub const CANCELLED_ERASURE: ManagerTask =
    task(USE_FINDING_TITLE, "Avise o encarregado de dados, que precisa pedi-la de novo.");
pub const ERASED_ON_COPY: ManagerTask =
    task("Uma cópia antiga ainda tem dados de pacientes eliminados", "Peça à TI para limpá-la.");
