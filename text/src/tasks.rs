//! Findings in the manager's words, for *Proteção*. Findings that a manager could not tell apart share a task.

/// Takes the finding's own sentence as the title, where that is plain already.
pub const AS_LISTED: &str = "";
/// The usual next step.
pub const TELL_IT: &str = "Avise a TI.";
/// The next step when work is in danger.
pub const CALL_IT: &str = "Ligue para a TI agora.";

/// A finding as a task for the manager. A task names no CLI command.
#[derive(Clone, Copy, Debug)]
pub struct Task {
    /// The problem, in the manager's words.
    pub title: &'static str,
    /// The manager's next step.
    pub step: &'static str,
    /// The caption and address of a link to the page for that step.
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

pub const UPKEEP: Task = task("Um computador precisa de manutenção", TELL_IT);
pub const CANNOT_OPEN: Task = task("Um computador não consegue abrir os dados dos pacientes", CALL_IT);
pub const DATA_DIFFER: Task = task("As unidades mostram dados diferentes", CALL_IT);
pub const NO_LINK: Task =
    task("Há computadores sem conexão entre si", "Confira a internet das unidades, e avise a TI.");
pub const DISK_SPACE: Task = task("O disco de um computador está ficando cheio", TELL_IT);
pub const CATCHING_UP: Task =
    task("Um computador ainda está se pondo em dia", "Se durar mais de uma hora, avise a TI.");
pub const ONE_UNIT_ONLY: Task =
    task("Há trabalho salvo em uma só unidade", "Ele é enviado quando a conexão volta. Não troque esse computador.");
pub const PENDING: Task =
    task("Há pendências do trabalho sem internet", "Um paciente pode estar contando com um horário que não tem.")
        .at("Abrir Pendências", "/pendencias");
pub const OUTBOX_CLOSED: Task = task("Uma unidade sem internet não consegue mais salvar", CALL_IT);
pub const DISKS_FULL: Task = task("Os discos estão cheios, e nada é gravado", CALL_IT);
pub const OUTBOX: Task = task("O trabalho sem internet não está garantido", TELL_IT);
pub const CERTIFICATES: Task = task("Há certificados a renovar", TELL_IT);
pub const CANNOT_STORE: Task = task("Um computador não consegue gravar", CALL_IT);
pub const CLOCK: Task = task("O relógio de um computador está errado", TELL_IT);
pub const BACKUP_FAILED: Task = task("Um backup falhou", TELL_IT);
pub const PLUG_IN: Task = task("Conecte o disco de backup", "“Backups” mostra qual está atrasado.")
    .at("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const DRILL: Task = task("Um simulado não trouxe os dados de volta", TELL_IT);
pub const BUCKET: Task = task("O backup na nuvem está atrasado", TELL_IT);
pub const UNPLUG: Task =
    task("Desconecte o disco de backup", "Conectado, ele não protege contra o sequestro dos dados.")
        .at("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const RESTORE_IMAGES: Task =
    task("Falta trazer as imagens de volta do backup", "Guarde o disco de backup até a TI terminar.");
pub const MAIL: Task = task("Os avisos por e-mail não estão saindo", TELL_IT);
pub const MONITOR: Task = task("O monitor externo não recebe o sinal da rede", TELL_IT);
pub const PAGE: Task = task("A página de uma unidade parou", TELL_IT);
pub const IMPORT: Task =
    task("Uma importação periódica está atrasada ou incompleta", TELL_IT).at("Ver as importações", "/importar");
pub const ROTATION: Task = task("Há uma troca de chaves em andamento", "Confira com a TI se o pedido é dela.")
    .at("Ver a troca", "/privacidade/chaves");
pub const PAPER: Task = task("A chave de recuperação não é conferida há mais de um ano", "Confira-a junto com a TI.");
pub const ERASURE_LIST: Task =
    task("Falta conferir a lista de eliminações", "Se houve eliminações, a lista chegou por e-mail.")
        .at("Ver a lista", "/privacidade/lista");
pub const INVITATIONS: Task =
    task("Há pessoas que precisam de um novo convite", "O aplicativo autenticador delas é anterior à troca de chaves.")
        .at("Ver as pessoas", "/pessoas");
pub const COMPUTER: Task = task(AS_LISTED, TELL_IT).at("Ver o computador", "#computers");
pub const BROWSERS: Task =
    task("Há navegadores suspensos", "Confirme os que continuam na clínica.").at("Ver os navegadores", "#browsers");
pub const DOOR: Task =
    task("Há um problema no acesso de contingência, que a equipe usa quando o computador para", TELL_IT);
pub const LOCK_REFUSED: Task =
    task("A rede se recusa a desbloquear um computador trancado", "Libere-o só se ele está na unidade.")
        .at("Ver a tranca", "#locks");
pub const CARD: Task = task("Confira o código de desbloqueio do computador trancado", "Faça isso na própria unidade.")
    .at("Ver a tranca", "#locks");
pub const LOCK: Task = task("Um computador trancado pode não se desbloquear sozinho", TELL_IT);
pub const IMAGES: Task = task("Faltam imagens em um computador, ou elas estão danificadas", TELL_IT);
pub const LISTED: Task = task(AS_LISTED, TELL_IT);
pub const DAMAGED_IMAGES: Task =
    task("Um computador achou imagens danificadas no último dia, e buscou cópias boas", TELL_IT);
pub const SILENT: Task = task(AS_LISTED, "Confira a energia e a internet de lá, e avise a TI.")
    .at("Ver o que fazer", "/ajuda/equipe/computador-parou.html");
pub const UNHEARD: Task = task(AS_LISTED, "Se a internet daqui funciona, confira a energia e a internet de lá.");
pub const CANNOT_RUN: Task = task("O Plantão não consegue iniciar em um computador", CALL_IT);
pub const NO_MAJORITY: Task = task(
    "Este computador perdeu o contato com a maior parte da rede",
    "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.",
);
pub const NO_RELAY: Task = task(
    "Há computadores sem conexão entre si",
    "Confira a internet desta unidade e ligue para a TI. Onde a página diz PODE TRABALHAR, a equipe continua.",
);
pub const NO_UNIT: Task = task("Nenhuma unidade consegue abrir os dados dos pacientes", CALL_IT);
pub const PAUSED: Task =
    task("A TI suspendeu a troca automática entre os computadores", "Pergunte se o serviço já terminou.");
pub const FEW_VOTERS: Task =
    task("Se um computador parar, nenhum outro assume", "Peça à TI uma rede de três computadores.");
pub const CROWDED_SITE: Task = task("Se um prédio ficar sem energia, a rede não confirma o trabalho", TELL_IT);
pub const ONE_HUB: Task = task("A conexão entre as unidades depende de um só computador", TELL_IT);
pub const ADDRESSES: Task = task("Os computadores podem ter dificuldade para se conectar entre si", TELL_IT);
pub const BAD_DISK: Task = task("O disco de um computador é lento, inadequado ou tem defeito", TELL_IT);
pub const PLAIN_DISK: Task = task("O disco de um computador não é criptografado por inteiro", TELL_IT);
pub const OFF_SITE_DISK: Task =
    task("O disco do servidor externo mostra códigos e horários, mas não nomes nem prontuários", TELL_IT);
pub const MEDIA: Task = task("As cópias podem não estar em discos diferentes", TELL_IT);
pub const KEYS: Task = task("As chaves de um computador não estão bem guardadas", TELL_IT);
pub const UNLOCKED: Task = task(AS_LISTED, "Peça à TI para trancá-lo.");
pub const INCOMPLETE: Task =
    task("Falta a resposta de um computador, e esta lista pode estar incompleta", "Confira de novo em um minuto.");
pub const UPGRADE: Task = task("Falta concluir uma atualização do Plantão", TELL_IT);
pub const COPIES: Task = task("Nem tudo tem três cópias conferidas", TELL_IT);
pub const NO_UNITS: Task = task("Falta cadastrar as unidades", TELL_IT);
pub const NO_MAIL: Task = task(AS_LISTED, "Dê à TI os endereços que devem ser avisados.");
pub const MAIL_HELD: Task = task("Os avisos por e-mail estão retidos desde a restauração", TELL_IT);
pub const NO_BACKUP: Task = task("Falta um backup desconectado da rede", "Peça à TI para preparar um disco de backup.")
    .at("Ver como", "/ajuda/equipe/disco-de-backup.html");
pub const COPY_LACKS: Task = task("Faltam imagens em um backup", TELL_IT);
pub const TRIAL: Task = task("Um backup ainda não foi restaurado em teste", TELL_IT);
pub const WORN_DISK: Task = task("Um disco de backup está falhando", "Peça um disco novo à TI.");
pub const NO_DRILL: Task = task("Falta um simulado de recuperação recente e dentro da meta", "Peça um à TI.");
pub const NO_COMPUTER_BACKUP: Task =
    task("Um computador da clínica está sem fazer backup", "Veja qual no fim desta página, e avise a TI.");
pub const NO_DOOR: Task = task("Se o computador de uma unidade parar, a equipe dela não continua", TELL_IT);
pub const UNREADY_BROWSER: Task = task(
    "Há navegadores que não continuariam se o computador da unidade parasse",
    "Peça à TI para prepará-los, ou diga quais não fazem falta.",
)
.at("Ver os navegadores", "#door");
pub const REVIEWS: Task = task(AS_LISTED, "Mantenha ou encerre cada acesso.").at("Revisar os acessos", "/pessoas");
pub const READMISSION: Task =
    task(AS_LISTED, "Confirme quem ainda trabalha na clínica.").at("Revisar os acessos", "/pessoas");
pub const EMERGENCIES: Task =
    task(AS_LISTED, "Confira se cada motivo justifica o acesso.").at("Ler os motivos", "/pessoas");
pub const MANAGER_WAITS: Task =
    task(AS_LISTED, "Se ninguém pediu isso, ligue para a TI e avise o encarregado de dados.");
pub const PROGRAM_SECRETS: Task = task(AS_LISTED, "Gere um novo segredo para cada um em Pessoas, Programas.");
pub const ORPHANED_KEY: Task = task("Um ex-operador pode ter a chave de um programa", TELL_IT);
pub const ROTATION_STEPS: Task =
    task("Faltam passos da troca de chaves", "Guarde a chave de recuperação antiga até a TI terminar.");
pub const REMOVED: Task = task(
    "Um computador que saiu da rede ainda pode abrir os dados",
    "Se ele foi furtado, a TI precisa trocar as chaves. Se foi destruído, diga isso a ela.",
);
pub const NEW_CERTIFICATES: Task = task("Faltam certificados novos depois da restauração", TELL_IT);
pub const FORMER_KEYS: Task = task("A restauração pode ter trazido de volta chaves antigas", TELL_IT);
pub const CANCELLED_ERASURE: Task = task(AS_LISTED, "Avise o encarregado de dados, que precisa pedi-la de novo.");
pub const ERASED_ON_COPY: Task =
    task("Uma cópia antiga ainda tem dados de pacientes eliminados", "Peça à TI para limpá-la.");
