//! What is said of the archive, its copies and the drills. In Portuguese the archive is the *backup*: *arquivo* is a file.

use super::{Lang, size, span};

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ArchiveWord {
    Place,
    Since,
    Age,
    Starting,
    Paused,
    Failing,
    Disabled,
    Stored,
    Overdue,
    Incomplete,
    Folder,
    Share,
    PluggedIn,
    NotSeenLeaving,
    BackupFailed,
    BucketOverdue,
    Scenario,
    Restored,
    Live,
    Compared,
    Rpo,
    Rto,
    LastRestore,
    Never,
    Running,
    Passed,
    GoalMissed,
    Failed,
    Stopped,
}

impl ArchiveWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Place => ("onde", "place"),
            Self::Since => ("desde", "from"),
            Self::Age => ("idade", "age"),
            Self::Starting => ("iniciando", "starting"),
            Self::Paused => ("pausado: disco quase cheio", "paused: disk nearly full"),
            Self::Failing => ("com erro", "failing"),
            Self::Disabled => ("desativado", "disabled"),
            Self::Stored => ("cópia externa", "external copy"),
            Self::Overdue => ("mais de 31 dias sem atualizar", "no backup for 31 days"),
            Self::Incomplete => ("faltam imagens", "images are missing"),
            Self::Folder => ("pasta comum, no próprio computador", "plain folder, on the computer itself"),
            Self::Share => ("pasta em um servidor de arquivos", "folder on a file server"),
            Self::PluggedIn => ("disco ainda conectado", "disk still plugged in"),
            Self::NotSeenLeaving => ("desconexão não vista", "not seen unplugged"),
            Self::BackupFailed => ("o último backup falhou", "the last backup failed"),
            Self::BucketOverdue => ("atrasado: o backup diário parou", "overdue: the daily backup stopped"),
            Self::Scenario => ("cenário", "scenario"),
            Self::Restored => ("restaurados", "restored"),
            Self::Live => ("no cluster", "in the cluster"),
            Self::Compared => ("conferidos", "compared"),
            Self::Rpo => ("perda (RPO)", "loss (RPO)"),
            Self::Rto => ("tempo (RTO)", "time (RTO)"),
            Self::LastRestore => ("última restauração", "last restore"),
            Self::Never => ("nunca", "never"),
            Self::Running => ("em andamento", "running"),
            Self::Passed => ("aprovado", "passed"),
            Self::GoalMissed => ("fora da meta", "goal missed"),
            Self::Failed => ("reprovado", "failed"),
            Self::Stopped => ("interrompido", "stopped"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

/// A sentence. Times arrive as text in the reader's zone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ArchiveSay<'a> {
    Gap { node: &'a str, from: &'a str, to: &'a str },
    GapHeldBy { node: &'a str, from: &'a str, to: &'a str, other: &'a str },
    ImageBacklog { node: &'a str, bytes: u64, ms: Option<u64> },
    NoCopies,
    Preparing { node: &'a str },
    Attached { files: u64, bytes: u64 },
    MissingChunks(u64),
    ImagesAwaited(u64),
    NotNoted { why: &'a str },
    DetachNext { place: &'a str },
    SafeToUnplug,
    Intact { files: u64 },
    Damaged { files: usize, place: &'a str },
    Forgotten,
    BookedImagesHere,
    ImagesReturned { chunks: u64, bytes: u64 },
    AllImagesHere { node: &'a str },
    ImagesNotOnCopy { chunks: u64, place: &'a str },
    ImagesGivenUp { chunks: u64 },
    DrillBegun { number: u32, node: &'a str },
    DrillTitle { number: u32, scenario: &'a str, node: &'a str, verdict: ArchiveWord },
    Goals { rpo_ms: u64, rto_ms: u64 },
    Estimated,
    ReportNext { number: u32 },
    RunNext { scenario: &'a str },
    NoneOverdue,
    VerifyWith { command: &'a str },
}

impl ArchiveSay<'_> {
    /// In a language.
    pub fn say(self, lang: Lang) -> String {
        let (pt_br, en) = match self {
            Self::Gap { node, from, to } => (
                format!(
                    "O backup de {node} tem uma lacuna de {from} a {to}. Para restaurar um momento desse \
                     período, é preciso outro nó ou um disco que o cubra."
                ),
                format!(
                    "The archive of {node} has a gap from {from} to {to}. Only another node or a disk that has that time can restore it."
                ),
            ),
            Self::GapHeldBy { node, from, to, other } => (
                format!(
                    "O backup de {node} tem uma lacuna de {from} a {to}. Não há o que fazer: o de {other} tem esses horários."
                ),
                format!(
                    "The archive of {node} has a gap from {from} to {to}. You need do nothing: the archive of {other} \
                     covers that period."
                ),
            ),
            Self::ImageBacklog { node, bytes, ms } => {
                let (bytes, left) =
                    (size(lang, bytes), |words| ms.map(|ms| format!("{words} {}", span(ms))).unwrap_or_default());
                (
                    format!("{node} ainda vai receber {bytes} de imagens{}.", left(", em cerca de")),
                    format!("{node} has yet to receive {bytes} of images{}.", left(", in about")),
                )
            }
            Self::NoCopies => (
                "Nenhuma cópia fora do cluster. Conecte um disco e execute: plantao backup attach DIR".into(),
                "No copy outside the cluster. Plug in a disk and run: plantao backup attach DIR".into(),
            ),
            Self::Preparing { node } => {
                (format!("{node} ainda está preparando o backup…"), format!("{node} is still preparing its archive…"))
            }
            Self::Attached { files, bytes } => (
                format!("A cópia está em dia. Arquivos gravados: {files} ({}).", size(lang, bytes)),
                format!("The copy is up to date. Files written: {files} ({}).", size(lang, bytes)),
            ),
            Self::MissingChunks(count) => (
                format!(
                    "Blocos de imagens que nenhum nó entregou: {count}. Ligue os nós que estão fora do ar e repita.\n\
                     Se todos estão ligados, o cluster perdeu esses blocos. Traga-os de outra cópia: plantao backup \
                     restore-images DIR\n\
                     Todo o resto está nesta cópia."
                ),
                format!(
                    "Chunks of images that no node could supply: {count}. Start the nodes that are down, and repeat.\n\
                     If all are running, the cluster has lost these chunks. Bring them from another copy: plantao \
                     backup restore-images DIR\n\
                     Everything else is in this copy."
                ),
            ),
            Self::ImagesAwaited(count) => (
                format!(
                    "Blocos de imagens que a restauração ainda não trouxe: {count}.\n\
                     Execute plantao backup restore-images com o backup usado na restauração e repita este comando."
                ),
                format!(
                    "Chunks of images that the restore has not brought yet: {count}.\n\
                     Run plantao backup restore-images with the backup that you restored from, and repeat this command."
                ),
            ),
            Self::NotNoted { why } => (
                format!("A cópia pode ser restaurada, mas o cluster não a registrou:\n{why}"),
                format!("The copy can be restored, but the cluster did not record it:\n{why}"),
            ),
            Self::DetachNext { place } => (
                format!("Antes de desconectar o disco: plantao backup detach {place}"),
                format!("Before you unplug the disk: plantao backup detach {place}"),
            ),
            Self::SafeToUnplug => (
                "Nenhuma gravação está em andamento. Pode ejetar o disco. Guarde-o longe da chave de recuperação."
                    .into(),
                "Nothing is being written to the disk. You can eject it. Keep it apart from the recovery key.".into(),
            ),
            Self::Intact { files } => {
                (format!("Os {files} arquivos estão íntegros."), format!("All {files} files are intact."))
            }
            Self::Damaged { files, place } => (
                format!(
                    "Arquivos ausentes ou danificados: {files}. Para reparar: plantao backup attach --verify {place}"
                ),
                format!(
                    "Files that are missing or damaged: {files}. To repair them: plantao backup attach --verify {place}"
                ),
            ),
            Self::Forgotten => (
                "O cluster não acompanha mais esta cópia. Nenhum arquivo foi apagado.".into(),
                "The cluster has stopped tracking this copy. No file was removed.".into(),
            ),
            Self::BookedImagesHere => (
                "As imagens dos pacientes de hoje e de amanhã já chegaram. As demais vêm em seguida.".into(),
                "The images of today's and tomorrow's patients have arrived. The others follow.".into(),
            ),
            Self::ImagesReturned { chunks, bytes } => (
                format!("Blocos trazidos da cópia: {chunks} ({}).", size(lang, bytes)),
                format!("Chunks brought from the copy: {chunks} ({}).", size(lang, bytes)),
            ),
            Self::AllImagesHere { node } => (
                format!("{node} tem todas as imagens que deve guardar. Acompanhe as outras cópias com: plantao status"),
                format!("{node} has all images that it should hold. Follow the other copies with: plantao status"),
            ),
            Self::ImagesNotOnCopy { chunks, place } => (
                format!(
                    "Blocos que faltam ou estão danificados nesta cópia: {chunks}. Repita o comando com outro disco ou bucket, de preferência mais novo.\n\
                     Se não houver outra cópia, desista deles: plantao backup restore-images {place} --accept-loss"
                ),
                format!(
                    "Chunks that are missing or damaged in this copy: {chunks}. Repeat the command with another disk or bucket, preferably a newer one.\n\
                     If there is no other copy, give them up: plantao backup restore-images {place} --accept-loss"
                ),
            ),
            Self::ImagesGivenUp { chunks } => (
                format!(
                    "Blocos dados como perdidos: {chunks}. Para ver as imagens afetadas: plantao copies --module images\n\
                     Se aparecer outra cópia, este comando ainda os traz de volta."
                ),
                format!(
                    "Chunks that were given up: {chunks}. To see the affected images: plantao copies --module images\n\
                     If another copy turns up, this command still brings them back."
                ),
            ),
            Self::DrillBegun { number, node } => (
                format!(
                    "O simulado {number} começou em {node}. Os dados da clínica não são alterados. Aguardando o resultado…"
                ),
                format!(
                    "Drill {number} has begun on {node}. It changes none of the clinic's data. Waiting for its result…"
                ),
            ),
            Self::DrillTitle { number, scenario, node, verdict } => (
                format!("Simulado {number} ({scenario}) em {node}: {}", verdict.say(lang)),
                format!("Drill {number} ({scenario}) on {node}: {}", verdict.say(lang)),
            ),
            Self::Goals { rpo_ms, rto_ms } => (
                format!("Metas: perder no máximo {} de trabalho e voltar em até {}.", span(rpo_ms), span(rto_ms)),
                format!("Goals: lose at most {} of work, and be back within {}.", span(rpo_ms), span(rto_ms)),
            ),
            Self::Estimated => (
                "≈ O tempo para copiar todas as imagens foi estimado por amostra.".into(),
                "≈ The time to copy all images is extrapolated from a sample.".into(),
            ),
            Self::ReportNext { number } => (
                format!("Relatório assinado: plantao drill report {number} --out simulado-{number}.json"),
                format!("Signed report: plantao drill report {number} --out drill-{number}.json"),
            ),
            Self::RunNext { scenario } => {
                (format!("Próximo passo: plantao drill run {scenario}"), format!("Next: plantao drill run {scenario}"))
            }
            Self::NoneOverdue => ("Todos os simulados estão em dia.".into(), "No drill is overdue.".into()),
            Self::VerifyWith { command } => {
                (format!("Para conferir a assinatura: {command}"), format!("To verify the signature: {command}"))
            }
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}
