//! What is said about the lead, in both languages.

use super::Lang;

/// Titles and cells.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum LeadWord {
    Cause,
    Detection,
    Loss,
    Path,
    WriteGap,
    // How a leader came to lead.
    Automatic,
    Drill,
    Forced,
    Planned,
    Recovery,
    // Why.
    Clock,
    Drained,
    Failback,
    Failover,
    HandedOver,
    MajorityLost,
    Preferred,
    Scheduled,
    Silence,
    Started,
    Switchover,
}

impl LeadWord {
    /// In a language.
    pub(crate) const fn text(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Cause => ("causa", "cause"),
            Self::Detection => ("percebida em", "detection"),
            Self::Loss => ("perda", "loss"),
            Self::Path => ("de → para", "from → to"),
            Self::WriteGap => ("sem gravar", "write gap"),
            Self::Automatic => ("automática", "automatic"),
            Self::Drill => ("teste", "drill"),
            Self::Forced => ("forçada", "forced"),
            Self::Planned => ("planejada", "planned"),
            Self::Recovery => ("recuperação", "recovery"),
            Self::MajorityLost => ("maioria perdida", "majority lost"),
            Self::Clock => ("relógio", "clock"),
            Self::Drained => ("nó em manutenção", "node drained"),
            Self::Failback => ("retorno pedido", "failback"),
            Self::Failover => ("troca de emergência", "failover"),
            Self::HandedOver => ("o líder passou a vez", "leader handed over"),
            Self::Preferred => ("nó preferido", "preferred node"),
            Self::Scheduled => ("agendada", "scheduled"),
            Self::Silence => ("líder sem resposta", "no heartbeat"),
            Self::Started => ("os nós iniciaram", "nodes started"),
            Self::Switchover => ("troca pedida", "switchover"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

/// Sentences.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum LeadSay {
    /// What a recovery of the quorum may have lost.
    LostAfter {
        index: u64,
        at: Option<String>,
    },
    /// What the last planned changes took.
    Expected {
        count: usize,
        median_ms: u64,
    },
    /// Nothing was measured yet.
    NothingMeasured,
    /// The new leader, and for how long nothing was written.
    Gap {
        from: String,
        to: String,
        term: u64,
        gap_ms: u64,
    },
    /// It leads already.
    LeadsAlready {
        node: String,
    },
    /// What takes it back.
    Undo,
    /// What a failover will do.
    FailoverPlan {
        from: Option<String>,
        to: String,
    },
    /// What it did.
    Leads {
        node: String,
        term: u64,
        elected: bool,
    },
    // What is to be so, or is.
    Drained {
        node: String,
    },
    Undrained {
        node: String,
    },
    Preferred {
        node: Option<String>,
    },
    Paused {
        until: String,
    },
    /// Nobody leads, and nobody will by itself.
    NoLeaderInPause {
        to: String,
    },
    Resumed,
    Maintained {
        until: String,
    },
    MaintenanceOver,
    Scheduled {
        to: String,
        at: String,
    },
    ScheduleMissed {
        to: String,
        at: String,
    },
    ScheduleCancelled,
}

impl LeadSay {
    /// In a language.
    pub(crate) fn text(&self, lang: Lang) -> String {
        let pt_br = lang == Lang::PtBr;
        match self {
            Self::LostAfter { index, at: Some(at) } if pt_br => format!("após {at}, índice {index}"),
            Self::LostAfter { index, at: Some(at) } => format!("after {at}, index {index}"),
            Self::LostAfter { index, at: None } if pt_br => format!("após o índice {index}"),
            Self::LostAfter { index, at: None } => format!("after index {index}"),
            Self::Expected { count, median_ms } if pt_br => {
                format!(
                    "O cluster deve ficar {median_ms} ms sem gravar (mediana das últimas trocas planejadas: {count})"
                )
            }
            Self::Expected { count, median_ms } => {
                format!("Expected interruption of writes: {median_ms} ms (median of the last switchovers: {count})")
            }
            Self::NothingMeasured if pt_br => {
                "Ainda não houve troca planejada neste cluster: em geral ele fica menos de um segundo sem gravar"
                    .to_owned()
            }
            Self::NothingMeasured => "Expected interruption of writes: not measured in this cluster yet".to_owned(),
            Self::Gap { from, to, term, gap_ms } if pt_br => {
                format!("{from} → {to} (mandato {term}) · {gap_ms} ms sem gravar")
            }
            Self::Gap { from, to, term, gap_ms } => {
                format!("{from} → {to} (term {term}) · {gap_ms} ms without writes")
            }
            Self::LeadsAlready { node } if pt_br => format!("{node} já lidera; nada mudou"),
            Self::LeadsAlready { node } => format!("{node} leads already; nothing changed"),
            Self::Undo if pt_br => "Para desfazer: plantao failback ou outro plantao switchover".to_owned(),
            Self::Undo => "Undo: plantao failback, or another plantao switchover".to_owned(),
            Self::FailoverPlan { from: Some(from), to } if pt_br => {
                format!("Plano: {from} → {to}; se {from} não passar a liderança, os votantes elegem {to}")
            }
            Self::FailoverPlan { from: Some(from), to } => {
                format!("Plan: {from} → {to}; if {from} does not hand over, {to} stands for election")
            }
            Self::FailoverPlan { from: None, to } if pt_br => {
                format!("Plano: o cluster está sem líder; os votantes elegem {to}")
            }
            Self::FailoverPlan { from: None, to } => format!("Plan: no leader now; {to} stands for election"),
            Self::Leads { node, term, elected: true } if pt_br => format!("{node} foi eleito líder (mandato {term})"),
            Self::Leads { node, term, elected: true } => format!("{node} was elected leader (term {term})"),
            Self::Leads { node, term, elected: false } if pt_br => {
                format!("{node} recebeu a liderança (mandato {term})")
            }
            Self::Leads { node, term, elected: false } => format!("{node} was handed the leadership (term {term})"),
            Self::Drained { node } if pt_br => {
                format!(
                    "{node} está em manutenção: não lidera, e os programas usam outro nó; os dados dele continuam lá"
                )
            }
            Self::Drained { node } => {
                format!("{node}: drained, does not lead and sends programs elsewhere; its data stays")
            }
            Self::Undrained { node } if pt_br => format!("{node} pode liderar e atender de novo"),
            Self::Undrained { node } => format!("{node}: may lead and serve again"),
            Self::Preferred { node: Some(node) } if pt_br => {
                format!("{node} é o líder preferido; ele assume quando estiver em dia por 10 s")
            }
            Self::Preferred { node: Some(node) } => {
                format!("{node} is the preferred leader; it takes over once it has been up to date for 10 s")
            }
            Self::Preferred { node: None } if pt_br => {
                "Não há líder preferido: qualquer nó com a chave raiz pode liderar".to_owned()
            }
            Self::Preferred { node: None } => {
                "There is no preferred leader: any node with the root key may lead".to_owned()
            }
            Self::Paused { until } if pt_br => {
                format!(
                    "PAUSADO até {until}: se o líder parar, nenhum nó assume sozinho → para reativar: plantao resume"
                )
            }
            Self::Paused { until } => {
                format!("PAUSED until {until}: no node replaces a dead leader by itself → plantao resume")
            }
            Self::NoLeaderInPause { to } if pt_br => format!(
                "■ Nenhum nó lidera, e durante a pausa nenhum assume sozinho → plantao failover --to {to} --reason MOTIVO"
            ),
            Self::NoLeaderInPause { to } => format!(
                "■ no node leads, and during the pause none stands for election by itself → plantao failover --to {to} --reason TEXT"
            ),
            Self::Resumed if pt_br => "Troca automática de líder reativada".to_owned(),
            Self::Resumed => "Automatic failover is on again".to_owned(),
            Self::Maintained { until } if pt_br => {
                format!(
                    "MANUTENÇÃO até {until}: tarefas automáticas adiáveis suspensas → ao terminar: plantao maintenance stop"
                )
            }
            Self::Maintained { until } => {
                format!(
                    "MAINTENANCE until {until}: automatic tasks that can wait are suspended → plantao maintenance stop"
                )
            }
            Self::MaintenanceOver if pt_br => "Manutenção encerrada".to_owned(),
            Self::MaintenanceOver => "The maintenance is over".to_owned(),
            Self::Scheduled { to, at } if pt_br => format!("Troca de líder agendada para {at}: {to}"),
            Self::Scheduled { to, at } => format!("Switchover scheduled: {to}, {at}"),
            Self::ScheduleMissed { to, at } if pt_br => {
                format!("▲ A troca de líder agendada para {at} não aconteceu ({to}) → plantao switchover cancel")
            }
            Self::ScheduleMissed { to, at } => {
                format!("▲ The scheduled switchover did not happen: {to}, {at} → plantao switchover cancel")
            }
            Self::ScheduleCancelled if pt_br => "Não há troca de líder agendada".to_owned(),
            Self::ScheduleCancelled => "No switchover is scheduled".to_owned(),
        }
    }
}
