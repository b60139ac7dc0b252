//! The texts that nodes write for the data protection officer: e-mails, terms of the inventory, and the drafts of an incident's
//! notices. All of it is in Portuguese, and no e-mail names a person.

/// The subject of an alert, and what happened.
pub type AlertText = (&'static str, &'static str);

/// A person opened many charts.
pub const MANY_CHARTS: AlertText =
    ("muitos prontuários abertos", "Uma pessoa abriu mais prontuários em uma hora do que o limite.");
/// A program opened many charts.
pub const MANY_CHARTS_BY_PROGRAM: AlertText =
    ("um programa leu muitos prontuários", "Um programa leu muito mais prontuários em uma hora do que costuma ler.");
/// Somebody opened a chart at night.
pub const NIGHT_ACCESS: AlertText =
    ("prontuário aberto à noite", "Uma pessoa abriu um prontuário no horário noturno da unidade.");
/// Many sign-ins failed across the cluster.
pub const FAILED_SIGN_INS: AlertText =
    ("muitas tentativas de entrar", "Houve muitas tentativas de entrar com senha ou usuário errados em dez minutos.");
/// Failed sign-ins locked one login.
pub const LOCKED_LOGIN: AlertText =
    ("usuário bloqueado", "Dez tentativas erradas seguidas bloquearam um usuário por 15 minutos.");
/// Many reads by one actor were refused.
pub const REFUSED_READS: AlertText = (
    "muitas consultas recusadas",
    "Uma pessoa ou um programa tentou muitas vezes ver dados que o seu perfil não permite.",
);
/// One login was used in two places.
pub const TWO_PLACES: AlertText =
    ("um usuário em dois lugares", "Um mesmo usuário trabalhou ao mesmo tempo pelas páginas de duas unidades.");

/// Returns the subject and body of the e-mail about an alert.
pub fn alert_mail((title, what): AlertText, at: &str) -> (String, String) {
    let body = format!(
        "{what} Foi em {at}.\n\nIsso pode ter uma explicação simples. O alerta não impede ninguém de trabalhar.\n\n\
         O que fazer: o encarregado de dados abre a página Privacidade, vê quem foi e registra a explicação, ou abre um incidente.\n"
    );
    (format!("Uso incomum: {title}"), body)
}

/// Reminds the officer of the quarterly access review.
pub const REVIEW_REMINDER: &str = "Assinar a revisão trimestral de acessos";
/// Reminds the officer of the incident exercise.
pub const EXERCISE_REMINDER: &str = "Fazer o simulado semestral de incidente";

/// Reminds the officer of an incident's notices to the ANPD and the patients.
pub fn incident_notices_reminder(number: u32, is_practice: bool) -> String {
    format!("{} nº {number}: comunicar a ANPD e os pacientes, ou registrar por que não", incident_noun(is_practice))
}

/// Reminds the officer of the supplement to a preliminary notice.
pub fn anpd_supplement_reminder(number: u32, is_practice: bool) -> String {
    format!("{} nº {number}: complementar a comunicação à ANPD", incident_noun(is_practice))
}

/// Reminds the officer to declare to the ANPD that the patients were notified.
pub fn anpd_declaration_reminder(number: u32, is_practice: bool) -> String {
    format!("{} nº {number}: declarar à ANPD que os pacientes foram comunicados", incident_noun(is_practice))
}

const fn incident_noun(is_practice: bool) -> &'static str {
    if is_practice { "Simulado" } else { "Incidente" }
}

/// Reminds the officer of a patient's request for a copy.
pub fn patient_copy_request_reminder(number: u32) -> String {
    format!("Pedido nº {number}: entregar a cópia ao paciente")
}

/// One line of a reminder.
pub fn deadline_line(what: &str, day: &str, days_left: i32) -> String {
    match days_left {
        ..0 => format!("{what}. O prazo venceu em {day}."),
        0 => format!("{what}. O prazo vence hoje, {day}."),
        _ => format!("{what}. O prazo vence em {day}."),
    }
}

/// Returns the subject and body of the e-mail with the officer's due duties. It lists at most twenty.
pub fn reminder_mail<'a>(lines: impl Iterator<Item = &'a str>) -> (String, String) {
    let list: String = lines.take(20).flat_map(|line| ["- ", line, "\n"]).collect();
    let body = format!(
        "{list}\nO que fazer: o encarregado de dados abre a página Privacidade, que mostra tudo o que está pendente.\n"
    );
    ("Prazos do encarregado de dados".to_owned(), body)
}

/// How long a patient's data is kept.
pub fn patient_retention_text(chart_years: u16) -> String {
    format!(
        "{chart_years} anos depois do último registro no prontuário; sem prontuário, 5 anos depois do último agendamento. \
         Nada é eliminado sem a decisão de duas pessoas."
    )
}

/// How long the data of staff is kept.
pub const STAFF_RETENTION: &str = "Sem prazo: o nome continua na auditoria depois que a pessoa sai.";
/// How long the audit trail is kept.
pub const AUDIT_TRAIL_RETENTION: &str = "Sem prazo. Guarda códigos, e nenhum nome ou conteúdo de paciente.";
/// How long other computers' backups are kept.
pub const BACKUPS_RETENTION: &str = "Até a TI permitir a limpeza ou remover o computador, e mais 30 dias.";

/// Translates one of the sentences about retention into English.
pub fn retention_in_english(sentence: &str, chart_years: u16) -> String {
    match sentence {
        STAFF_RETENTION => "No limit: the name stays in the audit trail after the person leaves.".to_owned(),
        AUDIT_TRAIL_RETENTION => "No limit. It holds ids, and no patient's name or content.".to_owned(),
        BACKUPS_RETENTION => "Until an operator allows pruning or removes the computer, and 30 more days.".to_owned(),
        _ => format!(
            "{chart_years} years after the last record in the chart; without a chart, 5 years after the last booking. \
             Nothing is erased without the decision of two people."
        ),
    }
}

/// The facts from an incident's file. An empty string means that the fact is missing.
#[derive(Default)]
pub struct IncidentFacts {
    pub is_practice: bool,
    pub title: String,
    pub controller: String,
    pub officer: String,
    pub processors: String,
    pub is_small_business: bool,
    pub known_day: String,
    /// When the incident happened.
    pub period: String,
    pub is_late: bool,
    /// The counts of all affected patients, of minors, of the elderly, and of those without a date of birth.
    pub affected: Option<[u32; 4]>,
    /// For a lost server or copy: whether its keys were lost too.
    pub keys_lost: Option<bool>,
    /// The notes of the identification.
    pub description: String,
    /// The notes of containment, eradication and recovery.
    pub measures: String,
    /// The notes of the assessment.
    pub assessment: String,
}

const SAFEGUARDS_TEXT: &str =
    "Nomes, contatos, prontuários e imagens são guardados cifrados, e toda consulta a eles fica registrada.";
const PRACTICE_BANNER: &str = "SIMULADO: NÃO ENVIAR\n\n";

fn placeholder(what: &str) -> String {
    format!("[PREENCHER: {what}]")
}

fn or_placeholder(text: &str, what: &str) -> String {
    if text.is_empty() { placeholder(what) } else { text.to_owned() }
}

impl IncidentFacts {
    /// Drafts the notice to the ANPD, with the twelve items of Resolution CD/ANPD 15/2024, art. 6, § 2.
    pub fn regulator_draft(&self) -> String {
        let affected = self.affected.map(|[all, minors, elderly, unknown]| {
            format!("{all}, dos quais {minors} crianças ou adolescentes, {elderly} idosos e {unknown} sem data de nascimento.")
        });
        let size = if self.is_small_business { " Declara-se agente de tratamento de pequeno porte." } else { "" };
        let delay = if self.is_late {
            placeholder("por que a comunicação não foi feita no prazo")
        } else {
            "Não se aplica.".into()
        };
        let safeguards = format!("{SAFEGUARDS_TEXT} {}", placeholder("outras medidas da clínica"));
        let risks = if self.assessment.is_empty() { self.risks_text() } else { self.assessment.clone() };
        let period = or_placeholder(&self.period, "quando ocorreu");
        let description = or_placeholder(&self.description, "o que aconteceu, e a causa");
        let items = [
            ("Natureza e categoria dos dados", self.affected_data_text()),
            ("Titulares afetados", affected.unwrap_or_else(|| placeholder("defina quem foi afetado"))),
            ("Medidas de segurança antes e depois do incidente", safeguards),
            ("Riscos e possíveis impactos aos titulares", risks),
            ("Motivo da demora", delay),
            ("Medidas para reverter ou mitigar os efeitos", or_placeholder(&self.measures, "o que foi feito")),
            ("Datas", format!("Ocorrência: {period}. Conhecimento: {}.", self.known_day)),
            ("Encarregado", or_placeholder(&self.officer, "nome e contato do encarregado")),
            ("Controlador", or_placeholder(&self.controller, "nome e CNPJ da clínica") + size),
            ("Operadores", or_placeholder(&self.processors, "empresas envolvidas, se houver")),
            ("Descrição do incidente e causa principal", format!("{}\n{description}", self.title)),
            ("Total de titulares na atividade afetada", placeholder("total de pacientes, que está no inventário")),
        ];
        let opening = "Comunicação de incidente de segurança à ANPD (Resolução CD/ANPD nº 15/2024, art. 6º)\n";
        self.format_letter(opening, &items)
    }

    /// Drafts the notice to patients, with the seven items of art. 9. It omits the officer's notes, which may name staff.
    pub fn patients_draft(&self) -> String {
        let opening = format!(
            "Aviso sobre os seus dados pessoais\n\n{} informa que houve um incidente de segurança que pode ter envolvido dados seus.\n",
            or_placeholder(&self.controller, "nome da clínica")
        );
        let mut items = vec![
            ("O que aconteceu", placeholder("o ocorrido, em palavras simples")),
            ("Quais dados", self.affected_data_text()),
            ("Como os dados são protegidos", SAFEGUARDS_TEXT.to_owned()),
            ("Quais são os riscos", self.risks_text()),
            ("O que fizemos", placeholder("as medidas tomadas, em palavras simples")),
            ("Quando soubemos", format!("Em {}.", self.known_day)),
            ("Com quem falar", or_placeholder(&self.officer, "nome e contato do encarregado")),
        ];
        if self.is_late {
            items.push(("Por que avisamos só agora", placeholder("o motivo da demora")));
        }
        self.format_letter(&opening, &items)
    }

    /// Drafts the declaration of art. 9, § 4: that the patients were notified on `day`, and by which means.
    pub fn declaration_draft(&self, day: &str, means: &str) -> String {
        let opening = format!(
            "Declaração de comunicação aos titulares (Resolução CD/ANPD nº 15/2024, art. 9º, § 4º)\n\n\
             {} declara que comunicou aos titulares afetados o incidente de segurança de que tomou conhecimento em {}.\n",
            or_placeholder(&self.controller, "nome e CNPJ da clínica"),
            self.known_day
        );
        let means = or_placeholder(means, "telefone, e-mail, carta ou aviso público");
        let items = [
            ("Processo na ANPD", placeholder("número do processo")),
            ("Data da comunicação", day.to_owned()),
            ("Meios de comunicação ou de divulgação", means),
            ("Encarregado", or_placeholder(&self.officer, "nome e contato do encarregado")),
        ];
        self.format_letter(&opening, &items)
    }

    fn affected_data_text(&self) -> String {
        let all =
            "Cadastro (nome, CPF, contatos), agenda, prontuário, fotos e documentos, que são dados sensíveis de saúde.";
        match self.keys_lost {
            Some(true) => format!("{all} As chaves que os abrem também foram perdidas."),
            Some(false) => "Uma cópia cifrada de cadastro, prontuário, fotos e documentos, sem as chaves que a abrem. \
                 Os horários da agenda e os códigos internos podem ser lidos nela, sem os nomes dos pacientes."
                .to_owned(),
            None => format!("{all} {}", placeholder("retire o que não foi acessado")),
        }
    }

    fn risks_text(&self) -> String {
        let usual = "Exposição de informações de saúde, e golpes em nome da clínica.";
        if self.keys_lost == Some(false) {
            placeholder("os riscos que restam com os dados cifrados")
        } else {
            format!("{usual} {}", placeholder("confira e complete"))
        }
    }

    fn format_letter(&self, opening: &str, items: &[(&str, String)]) -> String {
        let items = (1..).zip(items).map(|(number, (title, text))| format!("\n{number}. {title}\n{text}\n"));
        [if self.is_practice { PRACTICE_BANNER } else { "" }, opening].concat() + &items.collect::<String>()
    }
}
