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

/// Declares one constant for each row: its name, the title, the step, and perhaps a button.
macro_rules! tasks {
    (@button) => { None };
    (@button $button:tt) => { Some($button) };
    ($($name:ident: $title:expr, $step:expr $(, button $button:tt)?;)*) => {
        $(pub const $name: ManagerTask =
            ManagerTask { title: $title, step: $step, button: tasks!(@button $($button)?) };)*
    };
}

tasks! {
    NEEDS_UPKEEP: "Um computador precisa de manutenção", TELL_IT;
    CANNOT_DECRYPT: "Um computador não consegue abrir os dados dos pacientes", CALL_IT;
    DATA_DIFFER: "As unidades mostram dados diferentes", CALL_IT;
    NO_LINK: "Há computadores sem conexão entre si", "Confira a internet das unidades, e avise a TI.";
    DISK_SPACE: "O disco de um computador está ficando cheio", TELL_IT;
    CATCHING_UP: "Um computador ainda está se pondo em dia", "Se durar mais de uma hora, avise a TI.";
    ONE_UNIT_ONLY: "Há trabalho salvo em uma só unidade",
        "Ele é enviado quando a conexão volta. Não troque esse computador.";
    PENDING_ITEMS: "Há pendências do trabalho sem internet",
        "Um paciente pode estar contando com um horário que não tem.", button("Abrir Pendências", "/pendencias");
    OUTBOX_CLOSED: "Uma unidade sem internet não consegue mais salvar", CALL_IT;
    DISKS_FULL: "Os discos estão cheios, e nada é gravado", CALL_IT;
    OUTBOX_AT_RISK: "O trabalho sem internet não está garantido", TELL_IT;
    RENEW_CERTIFICATES: "Há certificados a renovar", TELL_IT;
    CANNOT_STORE: "Um computador não consegue gravar", CALL_IT;
    WRONG_CLOCK: "O relógio de um computador está errado", TELL_IT;
    BACKUP_FAILED: "Um backup falhou", TELL_IT;
    PLUG_IN_DISK: "Conecte o disco de backup", "“Backups” mostra qual está atrasado.",
        button("Ver como", "/ajuda/equipe/disco-de-backup.html");
    DRILL_FAILED: "Um simulado não trouxe os dados de volta", TELL_IT;
    BUCKET_LATE: "O backup na nuvem está atrasado", TELL_IT;
    UNPLUG_DISK: "Desconecte o disco de backup", "Conectado, ele não protege contra o sequestro dos dados.",
        button("Ver como", "/ajuda/equipe/disco-de-backup.html");
    RESTORE_IMAGES: "Falta trazer as imagens de volta do backup", "Guarde o disco de backup até a TI terminar.";
    MAIL_FAILS: "Os avisos por e-mail não estão saindo", TELL_IT;
    MONITOR_UNREACHED: "O monitor externo não recebe o sinal da rede", TELL_IT;
    WEB_APP: "A página de uma unidade parou", TELL_IT;
    IMPORT_LATE: "Uma importação periódica está atrasada ou incompleta", TELL_IT,
        button("Ver as importações", "/importar");
    KEY_ROTATION: "Há uma troca de chaves em andamento", "Confira com a TI se o pedido é dela.",
        button("Ver a troca", "/privacidade/chaves");
    RECOVERY_KEY: "A chave de recuperação não é conferida há mais de um ano", "Confira-a junto com a TI.";
    ERASURE_LIST: "Falta conferir a lista de eliminações", "Se houve eliminações, a lista chegou por e-mail.",
        button("Ver a lista", "/privacidade/lista");
    INVITE_AGAIN: "Há pessoas que precisam de um novo convite",
        "O aplicativo autenticador delas é anterior à troca de chaves.", button("Ver as pessoas", "/pessoas");
    COMPUTER_BACKUP: USE_FINDING_TITLE, TELL_IT, button("Ver o computador", "#computers");
    SUSPENDED_BROWSERS: "Há navegadores suspensos", "Confirme os que continuam na clínica.",
        button("Ver os navegadores", "#browsers");
    GATEWAY_FAULT: "Há um problema no acesso de contingência, que a equipe usa quando o computador para", TELL_IT;
    LOCK_REFUSED: "A rede se recusa a desbloquear um computador trancado", "Libere-o só se ele está na unidade.",
        button("Ver a tranca", "#locks");
    UNLOCK_CODE: "Confira o código de desbloqueio do computador trancado", "Faça isso na própria unidade.",
        button("Ver a tranca", "#locks");
    UNLOCK_AT_RISK: "Um computador trancado pode não se desbloquear sozinho", TELL_IT;
    MISSING_IMAGES: "Faltam imagens em um computador, ou elas estão danificadas", TELL_IT;
    PLAIN_FINDING: USE_FINDING_TITLE, TELL_IT;
    DAMAGED_IMAGES: "Um computador achou imagens danificadas no último dia, e buscou cópias boas", TELL_IT;
    SILENT_NODE: USE_FINDING_TITLE, "Confira a energia e a internet de lá, e avise a TI.",
        button("Ver o que fazer", "/ajuda/equipe/computador-parou.html");
    UNREACHABLE_NODE: USE_FINDING_TITLE, "Se a internet daqui funciona, confira a energia e a internet de lá.";
    CANNOT_RUN: "O Plantão não consegue iniciar em um computador", CALL_IT;
    NO_MAJORITY: "Este computador perdeu o contato com a maior parte da rede",
        "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.";
    NO_RELAY: "Há computadores sem conexão entre si",
        "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.";
    NO_UNIT: "Nenhuma unidade consegue abrir os dados dos pacientes", CALL_IT;
    FAILOVER_PAUSED: "A TI suspendeu a troca automática entre os computadores", "Pergunte se o serviço já terminou.";
    FEW_VOTERS: "Se um computador parar, nenhum outro assume", "Peça à TI uma rede de três computadores.";
    CROWDED_SITE: "Se um prédio ficar sem energia, a rede não confirma o trabalho", TELL_IT;
    ONE_RELAY: "A conexão entre as unidades depende de um só computador", TELL_IT;
    BAD_ADDRESSES: "Os computadores podem ter dificuldade para se conectar entre si", TELL_IT;
    BAD_DISK: "O disco de um computador é lento, inadequado ou tem defeito", TELL_IT;
    PLAIN_DISK: "O disco de um computador não é criptografado por inteiro", TELL_IT;
    OFF_SITE_DISK: "O disco do servidor externo mostra códigos e horários, mas não nomes nem prontuários", TELL_IT;
    SHARED_MEDIUM: "As cópias podem não estar em discos diferentes", TELL_IT;
    UNSAFE_KEYS: "As chaves de um computador não estão bem guardadas", TELL_IT;
    NOT_LOCKED: USE_FINDING_TITLE, "Peça à TI para trancá-lo.";
    LIST_INCOMPLETE: "Falta a resposta de um computador, e esta lista pode estar incompleta",
        "Confira de novo em um minuto.";
    FINISH_UPGRADE: "Falta concluir uma atualização do Plantão", TELL_IT;
    FEW_COPIES: "Nem tudo tem três cópias conferidas", TELL_IT;
    NO_UNITS: "Falta cadastrar as unidades", TELL_IT;
    NO_MAIL: USE_FINDING_TITLE, "Dê à TI os endereços que devem ser avisados.";
    MAIL_HELD: "Os avisos por e-mail estão retidos desde a restauração", TELL_IT;
    NO_BACKUP: "Falta um backup desconectado da rede", "Peça à TI para preparar um disco de backup.",
        button("Ver como", "/ajuda/equipe/disco-de-backup.html");
    COPY_LACKS: "Faltam imagens em um backup", TELL_IT;
    NO_TRIAL_RESTORE: "Um backup ainda não foi restaurado em teste", TELL_IT;
    WORN_DISK: "Um disco de backup está falhando", "Peça um disco novo à TI.";
    NO_DRILL: "Falta um simulado de recuperação recente e dentro da meta", "Peça um à TI.";
    NO_COMPUTER_BACKUP: "Um computador da clínica está sem fazer backup",
        "Veja qual no fim desta página, e avise a TI.";
    NO_GATEWAY: "Se o computador de uma unidade parar, a equipe dela não continua", TELL_IT;
    UNREADY_BROWSER: "Há navegadores que não continuariam se o computador da unidade parasse",
        "Peça à TI para prepará-los, ou diga quais não fazem falta.", button("Ver os navegadores", "#door");
    REVIEW_ACCESS: USE_FINDING_TITLE, "Mantenha ou encerre cada acesso.", button("Revisar os acessos", "/pessoas");
    READMIT_STAFF: USE_FINDING_TITLE, "Confirme quem ainda trabalha na clínica.",
        button("Revisar os acessos", "/pessoas");
    EMERGENCY_ACCESS: USE_FINDING_TITLE, "Confira se cada motivo justifica o acesso.",
        button("Ler os motivos", "/pessoas");
    MANAGER_WAITS: USE_FINDING_TITLE, "Se ninguém pediu isso, ligue para a TI e avise o encarregado de dados.";
    PROGRAM_SECRETS: USE_FINDING_TITLE, "Gere um novo segredo para cada um em Pessoas, Programas.";
    ORPHANED_KEY: "Um ex-operador pode ter a chave de um programa", TELL_IT;
    ROTATION_STEPS: "Faltam passos da troca de chaves", "Guarde a chave de recuperação antiga até a TI terminar.";
    REMOVED_NODE_KEYS: "Um computador que saiu da rede ainda pode abrir os dados",
        "Se ele foi furtado, a TI precisa trocar as chaves. Se foi destruído, diga isso a ela.";
    NEW_CERTIFICATES: "Faltam certificados novos depois da restauração", TELL_IT;
    FORMER_KEYS: "A restauração pode ter trazido de volta chaves antigas", TELL_IT;
    CANCELLED_ERASURE: USE_FINDING_TITLE, "Avise o encarregado de dados, que precisa pedi-la de novo.";
    ERASED_ON_COPY: "Uma cópia antiga ainda tem dados de pacientes eliminados", "Peça à TI para limpá-la.";
}
