//! How well the clinic's data is protected, for its owner: the lines of the monthly report and of the page *Proteção*.
//! The node applies every limit and goal, so the facts carry its verdicts.

use crate::functions::count_with_noun;

/// More names would not fit on a card of the page.
const COMPUTERS_NAMED_MAX: usize = 5;
/// The answer of a line that is neither in order nor at fault, unless it has advice.
pub const UNKNOWN_ANSWER: &str = "Sem informação";
/// The ids of the lines that the page *Proteção* selects.
pub const COPIES_LINE: &str = "copies";
pub const DOWNTIME_LINE: &str = "downtime";
pub const CERTIFICATES_LINE: &str = "certificates";
pub const COMPUTERS_LINE: &str = "computers";
pub const IMPORTS_LINE: &str = "imports";
pub const SIGN_INS_LINE: &str = "sign-ins";
pub const DRILL_RPO_LINE: &str = "drill-rpo";
pub const DRILL_RTO_LINE: &str = "drill-rto";
const RESTORED_NOTE: &str = "A rede foi restaurada, e não conhece as paradas entre o backup e a restauração.";

#[derive(Clone, Debug, Default)]
pub struct ProtectionFacts {
    /// The result of the 3-2-1 check, or `None` if the check did not finish.
    pub copies: Option<CopyFacts>,
    /// How far back the archive reaches without a gap; `None` if it does not run.
    pub archived_ms: Option<i64>,
    /// The age of the youngest offline copy. One that can be restored comes before one that may not.
    pub backed_up_ms_ago: Option<i64>,
    /// The age of that copy's trial restore, unless it is too old to count.
    pub trial_restore_ms_ago: Option<i64>,
    pub has_plugged_disk: bool,
    /// A copy lies on a computer's own disk or on a file server.
    pub has_folder: bool,
    /// The youngest offline copy should have been updated.
    pub is_offline_overdue: bool,
    pub drill: Option<DrillFacts>,
    /// How often the whole cluster has stopped writing in the period.
    pub stoppages: usize,
    pub downtime: Measurement,
    /// A restore during or after the period has forgotten the stoppages since its backup.
    pub is_restored: bool,
    pub certificates: CertificateFacts,
    /// `None` in a cluster without people.
    pub people: Option<AccountSecurityFacts>,
    /// The other programs whose exports are imported regularly.
    pub sources: Vec<ImportSourceFacts>,
    pub left_out: Vec<IncompleteImport>,
    /// The other computers that restic backs up, without the removed ones.
    pub computers: Vec<ComputerFacts>,
}

#[derive(Clone, Debug)]
pub struct ComputerFacts {
    pub name: String,
    /// The age of its newest protected backup.
    pub protected_ms_ago: Option<i64>,
    /// The sentence of the finding that speaks against its backups.
    pub fault: Option<String>,
}

impl ComputerFacts {
    /// A computer that was never protected is not in order, even before its first backup is due.
    fn is_protected(&self) -> bool {
        self.fault.is_none() && self.protected_ms_ago.is_some()
    }

    fn sentence(&self) -> String {
        let fault = self.fault.as_ref().map(|fault| format!(" ({fault})")).unwrap_or_default();
        match self.protected_ms_ago {
            Some(ago) => format!("{}{fault}: último backup protegido há {}.", self.name, format_duration(ago)),
            None => format!("{}{fault}: nenhum backup protegido.", self.name),
        }
    }
}

#[derive(Clone, Debug)]
pub struct ImportSourceFacts {
    pub name: String,
    /// The age of its newest export.
    pub ms_ago: i64,
    pub is_late: bool,
}

/// What the newest unattended import of a source left out.
#[derive(Clone, Debug)]
pub struct IncompleteImport {
    pub source: String,
    /// The number of rows and files that need attention.
    pub problems: u64,
    pub stopped_tables: u32,
}

impl IncompleteImport {
    pub(crate) fn sentence(&self) -> String {
        let counts =
            [("linhas ou arquivos de fora", self.problems), ("tabelas que pararam", self.stopped_tables.into())];
        let parts = counts.into_iter().filter(|(_, count)| *count > 0).map(|(what, count)| format!("{what}: {count}"));
        format!("Na última importação de {}, {}.", self.source, Vec::from_iter(parts).join("; "))
    }
}

#[derive(Clone, Debug)]
pub struct CopyFacts {
    pub holds: bool,
    pub is_simulated: bool,
    /// Each node's name, and whether the node answered.
    pub nodes: Vec<(String, bool)>,
}

#[derive(Clone, Copy, Debug)]
pub struct DrillFacts {
    pub ms_ago: i64,
    /// The drill restored from a disk or a bucket, and not from a node's own archive.
    pub is_of_backup: bool,
    pub has_restored: bool,
    /// The drill is too old to count as proof.
    pub is_overdue: bool,
    pub rpo: Measurement,
    pub rto: Measurement,
}

impl DrillFacts {
    /// Whether the drill restored the data, and is not overdue.
    #[must_use]
    pub const fn is_recent_success(&self) -> bool {
        self.has_restored && !self.is_overdue
    }
}

/// A measured time, with its goal.
#[derive(Clone, Copy, Debug, Default)]
pub struct Measurement {
    pub ms: i64,
    pub goal_ms: i64,
    pub misses_goal: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct CertificateFacts {
    pub in_use: usize,
    pub leased: usize,
    pub ending: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct AccountSecurityFacts {
    pub failed_sign_ins: u64,
    pub locked: usize,
    pub reviews_due: usize,
    pub emergencies: usize,
}

impl AccountSecurityFacts {
    fn report_lines(self) -> [ReportLine; 3] {
        let waiting = |topic, count, advice| match count {
            0 => report_line(topic, "Em dia", "", None),
            _ => report_line(topic, format!("{count} a revisar"), "", Some(advice)),
        };
        let reviews = "Mantenha ou encerre cada acesso na página Pessoas.";
        [
            report_line(
                (SIGN_INS_LINE, "Entradas recusadas"),
                self.failed_sign_ins.to_string(),
                format!("Pessoas bloqueadas agora: {}.", self.locked),
                (self.locked > 0).then_some("Veja em Pessoas quem está bloqueado e pergunte se foi a própria pessoa."),
            ),
            waiting(("emergencies", "Acessos de emergência"), self.emergencies, "Leia os motivos na página Pessoas."),
            waiting(("reviews", "Acessos a manter ou encerrar"), self.reviews_due, reviews),
        ]
    }
}

/// One topic of the report. The topic is in order if it has no advice.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReportLine {
    /// Programs select a line by this id, which stays when the heading is reworded.
    pub id: &'static str,
    pub topic: &'static str,
    pub answer: String,
    pub detail: String,
    pub advice: Option<&'static str>,
    /// A list that only the report prints.
    pub items: Vec<String>,
}

/// The id and the heading of a line.
type Topic = (&'static str, &'static str);

fn report_line(
    (id, topic): Topic,
    answer: impl Into<String>,
    detail: impl Into<String>,
    advice: Option<&'static str>,
) -> ReportLine {
    ReportLine { id, topic, answer: answer.into(), detail: detail.into(), advice, items: Vec::new() }
}

fn goal_line(topic: Topic, measured: Option<Measurement>, advice: &'static str) -> ReportLine {
    let Some(Measurement { ms, goal_ms, misses_goal }) = measured else {
        return report_line(topic, "Ainda sem medida", "", Some("O próximo simulado bem-sucedido mede isto."));
    };
    let detail = format!("Meta: {}.", format_duration(goal_ms));
    report_line(topic, format_duration(ms), detail, misses_goal.then_some(advice))
}

/// The list of `plantao todo` in the monthly report. `open` counts the items that are not accepted.
#[must_use]
pub fn todo_line(open: usize, items: Vec<String>) -> ReportLine {
    let answer = if open == 0 { "Nada".to_owned() } else { count_with_noun(open as u64, "item", "itens") };
    let advice = (open > 0).then_some("A TI vê como resolver em: plantao todo");
    ReportLine { items, ..report_line(("todo", "O que falta fazer"), answer, "", advice) }
}

impl ProtectionFacts {
    #[must_use]
    pub fn report_lines(&self) -> Vec<ReportLine> {
        let CertificateFacts { in_use, leased, ending } = self.certificates;
        let restored = self.drill.filter(|drill| drill.has_restored);
        let rpo = restored.map(|drill| drill.rpo);
        let rto = restored.map(|drill| drill.rto);
        let lines = [
            self.copies_line(),
            self.archive_line(),
            self.offline_backup_line(),
            self.drill_line(),
            goal_line((DRILL_RPO_LINE, "Perda no simulado (RPO)"), rpo, "Atualize o backup com mais frequência."),
            goal_line((DRILL_RTO_LINE, "Tempo para restaurar (RTO)"), rto, "Use um disco ou computador mais rápido."),
            self.downtime_line(),
            report_line(
                (CERTIFICATES_LINE, "Certificados"),
                if ending == 0 { "Em dia".into() } else { format!("{ending} no fim da validade") },
                format!("Em uso: {in_use}; sem necessidade de renovação: {}.", leased.min(in_use)),
                (ending > 0).then_some("Peça à TI para renová-los: plantao pki list --due"),
            ),
        ];
        let lines = lines.into_iter().chain(self.computers_line()).chain(self.imports_line());
        lines.chain(self.people.into_iter().flat_map(AccountSecurityFacts::report_lines)).collect()
    }

    fn archive_line(&self) -> ReportLine {
        let topic = ("archive", "Voltar no tempo");
        match self.archived_ms.map(format_duration) {
            Some(reach) => {
                report_line(topic, format!("Até {reach} atrás"), "Qualquer segundo pode ser restaurado.", None)
            }
            None => report_line(topic, "Backup parado", "", Some("Peça à TI para ver a causa: plantao backup status")),
        }
    }

    fn drill_line(&self) -> ReportLine {
        let (topic, advice) = (("drill", "Último simulado"), "Peça à TI um simulado: plantao drill run deletion");
        let Some(drill) = self.drill else { return report_line(topic, "Nenhum", "", Some(advice)) };
        let answer = if drill.has_restored { "Os dados voltaram" } else { "Falhou" };
        let detail = format!("Há {}. {}", format_duration(drill.ms_ago), source_of_drill(drill.is_of_backup));
        report_line(topic, answer, detail, (!drill.is_recent_success()).then_some(advice))
    }

    fn downtime_line(&self) -> ReportLine {
        let Measurement { ms: total_ms, goal_ms, misses_goal } = self.downtime;
        let known = count_with_noun(self.stoppages as u64, "parada", "paradas");
        let (answer, detail): (String, String) = match (self.is_restored, total_ms) {
            (true, 0) => (UNKNOWN_ANSWER.into(), RESTORED_NOTE.into()),
            (true, _) => (format!("Pelo menos {}", format_duration(total_ms)), RESTORED_NOTE.into()),
            (false, 0) => ("Nenhum".into(), format!("{known} de toda a rede no período.")),
            (false, _) => (format_duration(total_ms), format!("{known} de toda a rede no período.")),
        };
        let detail = if misses_goal { format!("{detail} Meta: {}.", format_duration(goal_ms)) } else { detail };
        let advice = "Passou da meta. Pergunte à TI qual foi a causa, e como evitá-la.";
        report_line((DOWNTIME_LINE, "Minutos sem gravar"), answer, detail, misses_goal.then_some(advice))
    }

    fn computers_line(&self) -> Option<ReportLine> {
        if self.computers.is_empty() {
            return None;
        }
        let topic = (COMPUTERS_LINE, "Backup dos computadores");
        let all = count_with_noun(self.computers.len() as u64, "computador", "computadores");
        let faulty: Vec<&str> =
            self.computers.iter().filter(|one| !one.is_protected()).map(|one| one.name.as_str()).collect();
        let summary = if faulty.is_empty() {
            report_line(topic, "Em dia", format!("{all} com backup em dois locais."), None)
        } else {
            let (named, others) = faulty.split_at(faulty.len().min(COMPUTERS_NAMED_MAX));
            let more = if others.is_empty() { String::new() } else { format!(" e mais {}", others.len()) };
            let answer = count_with_noun(faulty.len() as u64, "pede atenção", "pedem atenção");
            let detail = format!("De {all}: {}{more}.", named.join(", "));
            report_line(topic, answer, detail, Some("Peça à TI para ver a causa: plantao computer list"))
        };
        Some(ReportLine { items: self.computers.iter().map(ComputerFacts::sentence).collect(), ..summary })
    }

    fn imports_line(&self) -> Option<ReportLine> {
        let ages = self.sources.iter().map(|ImportSourceFacts { name, ms_ago, is_late }| {
            format!("{name}{}: dados de {} atrás.", if *is_late { " (atrasada)" } else { "" }, format_duration(*ms_ago))
        });
        let is_late = self.sources.iter().any(|source| source.is_late);
        let advice = "Os dados já guardados não são afetados; falta só o que mudou no outro sistema. Peça à TI para ver a \
                      causa: plantao import list";
        let repeat = "Peça à TI para repetir a importação com --dry-run, que mostra o que ficou de fora.";
        let (answer, advice) = match self.left_out.is_empty() {
            _ if is_late => ("Atrasada", Some(advice)),
            false => ("Incompleta", Some(repeat)),
            true => ("Em dia", None),
        };
        let sentences = Vec::from_iter(ages.chain(self.left_out.iter().map(IncompleteImport::sentence)));
        (!sentences.is_empty())
            .then(|| report_line((IMPORTS_LINE, "Importação periódica"), answer, sentences.join(" "), advice))
    }

    fn offline_backup_line(&self) -> ReportLine {
        let plugged =
            if self.has_plugged_disk { " Um disco que continua conectado não protege contra ransomware." } else { "" };
        let folder = if self.has_folder { " Uma pasta em um computador não protege contra ransomware." } else { "" };
        let advice = match self.backed_up_ms_ago {
            Some(_) if !self.is_offline_overdue && self.trial_restore_ms_ago.is_some() => None,
            Some(_) if !self.is_offline_overdue => {
                Some("Falta restaurar esse backup em teste. A TI vê como em: plantao todo")
            }
            _ if self.has_plugged_disk => Some("Quando o backup terminar, desconecte o disco e guarde-o."),
            Some(_) => Some("Conecte o disco de backup ao computador da unidade, ou peça à TI: plantao backup status"),
            None => Some("Peça à TI para fazer um backup: plantao backup attach /media/backup"),
        };
        let tried = self.backed_up_ms_ago.zip(self.trial_restore_ms_ago).map(|(attached, tried)| {
            let (loss, tried) = (format_duration(attached), format_duration(tried));
            format!(" Restaurado em teste há {tried}. Perder todos os computadores hoje custaria {loss} de trabalho.")
        });
        let age = self.backed_up_ms_ago.map(format_duration);
        let answer = age.map_or("Nenhum".into(), |age| format!("Atualizado há {age}"));
        let detail = format!("Disco ou bucket, contra ransomware.{}{plugged}{folder}", tried.unwrap_or_default());
        report_line(("offline-backup", "Backup fora da rede"), answer, detail, advice)
    }

    fn copies_line(&self) -> ReportLine {
        let (topic, advice) =
            ((COPIES_LINE, "Cópias (regra 3-2-1)"), "Peça à TI para ver o que falta: plantao compliance 321");
        let Some(CopyFacts { holds, is_simulated, nodes }) = &self.copies else {
            return report_line(topic, UNKNOWN_ANSWER, "", Some(advice));
        };
        let name =
            |(name, answers): &(String, bool)| format!("{name}{}", if *answers { "" } else { " (não responde)" });
        let names = Vec::from_iter(nodes.iter().map(name));
        let answer = match (holds, is_simulated) {
            (false, _) => "Não cumprida",
            (true, true) => "Cumprida, em teste",
            (true, false) => "Cumprida",
        };
        report_line(topic, answer, format!("Em {}.", names.join(", ")), (!holds).then_some(advice))
    }
}

/// Names the source from which a drill restored.
#[must_use]
pub const fn source_of_drill(is_of_backup: bool) -> &'static str {
    if is_of_backup {
        "Leu um backup."
    } else {
        "Leu o histórico dos próprios computadores, e não prova nenhum backup."
    }
}

/// Formats a duration for people: "6 min 42 s", "2 dias".
#[must_use]
pub fn format_duration(milliseconds: i64) -> String {
    let pair = |large, unit, small, small_unit| {
        if small == 0 { format!("{large} {unit}") } else { format!("{large} {unit} {small} {small_unit}") }
    };
    match milliseconds.max(0) / 1_000 {
        0 => "menos de 1 s".to_owned(),
        seconds @ ..60 => format!("{seconds} s"),
        seconds @ ..3_600 => pair(seconds / 60, "min", seconds % 60, "s"),
        seconds @ ..172_800 => pair(seconds / 3_600, "h", seconds / 60 % 60, "min"),
        seconds => format!("{} dias", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    #[test]
    fn report_flags_a_late_import_source_beside_a_punctual_one() {
        let source =
            |name: &str, days, is_late| ImportSourceFacts { name: name.to_owned(), ms_ago: days * DAY_MS, is_late };
        let line = |sources| ProtectionFacts { sources, ..ProtectionFacts::default() }.imports_line();
        assert_eq!(line(Vec::new()), None);
        assert!(line(vec![source("norte", 1, false)]).is_some_and(|line| line.advice.is_none()));
        let both = line(vec![source("norte", 1, false), source("sul", 3, true)]).filter(|line| line.advice.is_some());
        let detail = "norte: dados de 24 h atrás. sul (atrasada): dados de 3 dias atrás.";
        assert_eq!(both.map(|line| line.detail).as_deref(), Some(detail));
    }

    fn report_of(computers: Vec<ComputerFacts>) -> (String, String) {
        let lines = Vec::from_iter(ProtectionFacts { computers, ..ProtectionFacts::default() }.computers_line());
        crate::notices::monthly_report_mail("maio", &lines)
    }

    fn computer(name: &str, protected_ms_ago: Option<i64>, fault: Option<&str>) -> ComputerFacts {
        ComputerFacts { name: name.to_owned(), protected_ms_ago, fault: fault.map(str::to_owned) }
    }

    #[test]
    fn the_report_names_the_last_protected_backup_of_each_computer() {
        assert_eq!(report_of(Vec::new()).1, "");
        let (subject, body) = report_of(vec![computer("caixa", Some(DAY_MS), None)]);
        assert_eq!(subject, "Relatório de maio: tudo em ordem");
        assert_eq!(
            body,
            "✓ Backup dos computadores: Em dia. 1 computador com backup em dois locais.\n  \
             - caixa: último backup protegido há 24 h.\n"
        );
    }

    #[test]
    fn report_flags_an_unprotected_computer_beside_a_protected_one() {
        for (protected_ms_ago, fault, sentence) in [
            (Some(3 * DAY_MS), Some("atrasado"), "raio-x (atrasado): último backup protegido há 3 dias."),
            (None, None, "raio-x: nenhum backup protegido."),
        ] {
            let computers = vec![computer("caixa", Some(DAY_MS), None), computer("raio-x", protected_ms_ago, fault)];
            let (subject, body) = report_of(computers);
            assert_eq!(subject, "Relatório de maio: há pendências");
            assert!(body.contains("1 pede atenção. De 2 computadores: raio-x.") && body.contains(sentence), "{body}");
        }
        let (_, body) = report_of((1..=7).map(|at| computer(&format!("pc{at}"), None, None)).collect());
        assert!(body.contains("pc4, pc5 e mais 2.") && body.contains("- pc7: nenhum"), "{body}");
    }

    #[test]
    fn unknown_or_late_facts_are_never_reported_as_ok() {
        let in_order = |facts: &ProtectionFacts| {
            facts
                .report_lines()
                .iter()
                .filter(|line| line.advice.is_none())
                .map(|line| line.answer.clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(in_order(&ProtectionFacts::default()), ["Nenhum", "Em dia"]);
        let restored = ProtectionFacts { is_restored: true, ..ProtectionFacts::default() };
        assert_eq!(in_order(&restored), [UNKNOWN_ANSWER, "Em dia"]);
        assert!(
            crate::notices::monthly_report_mail("maio", &restored.report_lines())
                .1
                .contains("– Minutos sem gravar: Sem informação")
        );
        let missed = Measurement { ms: 1_200_000, goal_ms: 900_000, misses_goal: true };
        assert_eq!(
            in_order(&ProtectionFacts { stoppages: 2, downtime: missed, ..ProtectionFacts::default() }),
            ["Em dia"]
        );
        let drill = Some(DrillFacts {
            is_of_backup: false,
            ms_ago: 40 * DAY_MS,
            has_restored: true,
            is_overdue: true,
            rpo: missed,
            rto: Measurement { ms: 402_000, goal_ms: 900_000, misses_goal: false },
        });
        assert_eq!(
            in_order(&ProtectionFacts { drill, ..ProtectionFacts::default() }),
            ["6 min 42 s", "Nenhum", "Em dia"]
        );
    }
}
