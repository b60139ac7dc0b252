//! Words and sentences of `plantao privacy`, and the question for the country of a node or a copy.

use super::Lang;

/// A column or a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the names say it")]
pub enum DeskWord {
    Number,
    Duty,
    Deadline,
    Due,
    Upcoming,
    ChartsPerHour,
    NightHours,
    FailedSignIns,
    RefusedReads,
    SmallBusiness,
    Holidays,
    Off,
    Received,
    Clinician,
    PermittedUntil,
    AwaitsExport,
    AwaitsDelivery,
    Delivered,
    Registrations,
    Accesses,
    Images,
    Documents,
    Explanation,
    ReviewedBy,
    AwaitsReview,
    Reviewed,
    Incident,
    Title,
    Practice,
    Known,
    Open,
    Closed,
    Identification,
    Containment,
    Eradication,
    Recovery,
    Communication,
    Scope,
    AuthorityTold,
    AuthorityToldInPart,
    SupplementSent,
    SupplementDue,
    PatientsTold,
    NoNotice,
    Patients,
    Bookings,
    Records,
    Files,
    Consents,
    Staff,
    Trail,
    Backups,
    Controller,
    Officer,
    Processors,
    Purpose,
    LegalBasis,
    Owner,
    Retention,
    Roles,
    Programs,
    Missing,
    Person,
    Program,
    Login,
    WholeNetwork,
    IdleDays,
    Unreviewed,
    Unconfirmed,
    LacksBasis,
    Month,
    AgeBand,
    Unknown,
    Assessment,
    DeclarationSent,
    DeclarationDue,
    Invited,
    CivilName,
    TermRoles,
}

impl DeskWord {
    /// In a language.
    pub const fn say(self, lang: Lang) -> &'static str {
        let (pt_br, en) = match self {
            Self::Number => ("nº", "number"),
            Self::Duty => ("obrigação", "duty"),
            Self::Deadline => ("prazo", "deadline"),
            Self::Due => ("pendente", "due"),
            Self::Upcoming => ("em dia", "not due yet"),
            Self::ChartsPerHour => ("prontuários por hora", "charts per hour"),
            Self::NightHours => ("horário noturno", "night hours"),
            Self::FailedSignIns => ("falhas de login em 10 min", "failed sign-ins in 10 min"),
            Self::RefusedReads => ("leituras recusadas em 10 min", "refused reads in 10 min"),
            Self::SmallBusiness => ("agente de pequeno porte", "small business"),
            Self::Holidays => ("feriados locais", "local holidays"),
            Self::Off => ("desligado", "off"),
            Self::Received => ("recebido", "received"),
            Self::Clinician => ("profissional", "clinician"),
            Self::PermittedUntil => ("autorizado até", "permitted until"),
            Self::AwaitsExport => ("aguarda a exportação", "awaits the export"),
            Self::AwaitsDelivery => ("aguarda a entrega", "awaits delivery"),
            Self::Delivered => ("entregue", "delivered"),
            Self::Registrations => ("cadastros", "registrations"),
            Self::Accesses => ("acessos", "accesses"),
            Self::Images => ("imagens", "images"),
            Self::Documents => ("documentos", "documents"),
            Self::Explanation => ("explicação", "explanation"),
            Self::ReviewedBy => ("analisado por", "reviewed by"),
            Self::AwaitsReview => ("aguarda análise", "awaits review"),
            Self::Reviewed => ("analisado", "reviewed"),
            Self::Incident => ("incidente", "incident"),
            Self::Title => ("título", "title"),
            Self::Practice => ("simulado", "practice"),
            Self::Known => ("conhecimento", "known since"),
            Self::Open => ("aberto", "open"),
            Self::Closed => ("encerrado", "closed"),
            Self::Identification => ("identificação", "identification"),
            Self::Containment => ("contenção", "containment"),
            Self::Eradication => ("erradicação", "eradication"),
            Self::Recovery => ("recuperação", "recovery"),
            Self::Communication => ("comunicação", "communication"),
            Self::Scope => ("alcance", "scope"),
            Self::AuthorityTold => ("ANPD comunicada", "ANPD notified"),
            Self::AuthorityToldInPart => ("comunicação preliminar à ANPD", "preliminary notice to the ANPD"),
            Self::SupplementSent => ("complemento enviado", "supplement sent"),
            Self::SupplementDue => ("prazo do complemento", "supplement due"),
            Self::PatientsTold => ("pacientes comunicados", "patients notified"),
            Self::NoNotice => ("sem risco relevante", "no relevant risk"),
            Self::Patients => ("pacientes", "patients"),
            Self::Bookings => ("agendamentos", "bookings"),
            Self::Records => ("registros", "records"),
            Self::Files => ("imagens e documentos", "images and documents"),
            Self::Consents => ("consentimentos", "consents"),
            Self::Staff => ("equipe", "staff"),
            Self::Trail => ("auditoria", "audit trail"),
            Self::Backups => ("backups de computadores", "backups of computers"),
            Self::Controller => ("controlador", "controller"),
            Self::Officer => ("encarregado", "officer"),
            Self::Processors => ("operadores de dados", "processors"),
            Self::Purpose => ("finalidade", "purpose"),
            Self::LegalBasis => ("base legal", "legal basis"),
            Self::Owner => ("responsável", "owner"),
            Self::Retention => ("guarda", "retention"),
            Self::Roles => ("perfis", "roles"),
            Self::Programs => ("programas", "programs"),
            Self::Missing => ("FALTA PREENCHER", "MISSING"),
            Self::Person => ("pessoa", "person"),
            Self::Program => ("programa", "program"),
            Self::Login => ("login", "login"),
            Self::WholeNetwork => ("todas as unidades", "all units"),
            Self::IdleDays => ("dias sem uso", "idle days"),
            Self::Unreviewed => ("falta revisar", "review is due"),
            Self::Unconfirmed => ("não confirmado", "unconfirmed"),
            Self::LacksBasis => ("sem base legal", "lacks a basis"),
            Self::Month => ("mês", "month"),
            Self::AgeBand => ("faixa etária", "age band"),
            Self::Assessment => ("avaliação do risco", "assessment of the risk"),
            Self::DeclarationSent => ("declaração enviada", "declaration sent"),
            Self::DeclarationDue => ("prazo da declaração", "declaration due"),
            Self::Invited => ("só convite", "only invited"),
            Self::CivilName => ("nome civil", "civil name"),
            Self::TermRoles => ("só termos assinados", "consent forms only"),
            Self::Unknown => ("desconhecido", "unknown"),
        };
        match lang {
            Lang::PtBr => pt_br,
            Lang::En => en,
        }
    }
}

crate::sentences::sentences! {
    nothing_due() = "Nada está pendente.", "Nothing is due.";
    no_mail() =
        "O cluster não tem servidor de e-mail, então não envia alertas nem lembretes: plantao notice set --help",
        "The cluster has no mail server, so it sends no alerts and no reminders: plantao notice set --help";
    duty_notices(number) = "incidente {number}: comunicar a ANPD e os pacientes", "incident {number}: notify the ANPD and the patients";
    duty_supplement(number) = "incidente {number}: enviar o complemento à ANPD", "incident {number}: send the supplement to the ANPD";
    duty_declaration(number) =
        "incidente {number}: declarar à ANPD que os pacientes foram comunicados",
        "incident {number}: declare to the ANPD that the patients were notified";
    duty_closing(number) = "incidente {number}: encerrar", "incident {number}: close the incident";
    duty_copy(number) = "pedido {number}: entregar a cópia ao paciente", "request {number}: deliver the patient's copy";
    duty_alerts(count) = "alertas para analisar: {count}", "alerts to review: {count}";
    duty_review() = "revisão trimestral de acessos", "quarterly access review";
    duty_practice() = "incidente simulado semestral", "half-yearly practice incident";
    duty_residency(count) =
        "nós e cópias sem país confirmado ou sem base legal: {count}",
        "nodes and copies without a confirmed country or a legal basis: {count}";
    duty_statement() = "completar o inventário", "complete the inventory";
    due_today() = "vence hoje", "due today";
    days_left(days) = "vence em {days} d", "due in {days} d";
    days_late(days) = "ATRASADO há {days} d", "LATE by {days} d";
    night_hours(from, until) = "das {from}h às {until}h", "from {from}:00 to {until}:00";

    copy_requested(clinician, number) =
        "Agora {clinician} exporta a cópia no sistema web, ou com: plantao privacy copy export {number} --to copia.zip",
        "Next, {clinician} exports the copy in the web app, or with: plantao privacy copy export {number} --to copy.zip";
    copy_exported(number) =
        "O arquivo tem dados de saúde e não é criptografado. Entregue-o só ao paciente e depois apague-o. O encarregado registra a \
         entrega: plantao privacy copy deliver {number}",
        "The file holds health data and is not encrypted. Give it only to the patient, and then delete it. The data \
         protection officer records the delivery: plantao privacy copy deliver {number}";
    copy_has_warnings() =
        "Atenção: esta cópia pode estar incompleta ou ter dados de outra pessoa. Antes de entregá-la, leia os avisos em index.html.",
        "Warning: this copy may be incomplete, or hold another person's data. Read the warnings in index.html before you hand \
         it over.";
    ask_cancel_copy(number) =
        "Cancelar o pedido {number}? O profissional não poderá mais exportar a cópia. [s/N]",
        "Cancel request {number}? The clinician will not be able to export the copy. [y/N]";

    alert_charts(count) = "{count} prontuários em uma hora", "{count} charts in an hour";
    alert_night() = "prontuário aberto à noite", "chart opened at night";
    alert_sign_ins(count) = "{count} falhas de login em dez minutos", "{count} failed sign-ins in ten minutes";
    alert_lockout() = "login bloqueado por tentativas erradas", "login locked by wrong attempts";
    alert_refused(count) = "{count} leituras recusadas em dez minutos", "{count} refused reads in ten minutes";
    alert_two_places() = "o mesmo login em dois lugares", "one login in two places";
    alerts_wait(number) =
        "Se o uso foi legítimo: plantao privacy alert review {number} --explanation TEXTO. Se não foi: plantao privacy incident open TÍTULO --alert {number}",
        "If the use was proper: plantao privacy alert review {number} --explanation TEXT. If not: plantao privacy incident open TITLE --alert {number}";

    scope_actors(names, from, until) = "{names}, de {from} a {until}", "{names}, from {from} to {until}";
    scope_lost(place, until) = "perda de {place} em {until}, sem as chaves", "{place} lost at {until}, without its keys";
    scope_lost_with_keys(place, until) = "perda de {place} em {until}, com as chaves", "{place} lost at {until}, with its keys";
    affected(patients, minors, elderly, without_age) =
        "{patients} (menores de 18 anos: {minors}; com 60 anos ou mais: {elderly}; sem idade: {without_age})",
        "{patients} (under 18: {minors}; 60 or older: {elderly}; age unknown: {without_age})";
    next_scope(number) =
        "Informe quais dados foram atingidos: plantao privacy incident scope {number} --help",
        "Say whose data is concerned: plantao privacy incident scope {number} --help";
    next_notices(day, number) =
        "Envie até {day} o que falta comunicar à ANPD e aos pacientes. Minutas: plantao privacy incident draft {number}",
        "Send the missing notices to the ANPD and the patients by {day}. Drafts: plantao privacy incident draft {number}";
    next_decide(number) =
        "Registre cada comunicação, ou o motivo de não comunicar: plantao privacy incident decide {number} --help",
        "Record each notice, or the reason for sending none: plantao privacy incident decide {number} --help";
    next_supplement(day, number) =
        "Envie o complemento à ANPD até {day} e registre: plantao privacy incident decide {number} supplement-sent",
        "Send the supplement to the ANPD by {day}, and record it: plantao privacy incident decide {number} supplement-sent";
    next_declaration(day, number) =
        "Declare à ANPD até {day} que comunicou os pacientes, e registre: plantao privacy incident decide {number} declaration-sent",
        "Declare to the ANPD by {day} that the patients were notified, and record it: plantao privacy incident decide {number} declaration-sent";
    record_lacks(what, number, phase) =
        "Falta no registro uma anotação de {what}: plantao privacy incident note {number} --phase {phase} --text TEXTO",
        "The record lacks a note on the {what}: plantao privacy incident note {number} --phase {phase} --text TEXT";
    next_close(number) =
        "O incidente pode ser encerrado: plantao privacy incident close {number}",
        "The incident can be closed: plantao privacy incident close {number}";
    practice_sends_nothing() = "Este incidente é simulado: não envie nada a ninguém.", "This is a practice incident: send nothing to anybody.";
    ask_close(number) =
        "Encerrar o incidente {number}? Depois disso ele só aceita anotações. [s/N]",
        "Close incident {number}? Afterwards you can only add notes to it. [y/N]";
    drafts_are_not_sent() =
        "O Plantão não envia as comunicações. Complete os trechos marcados com [PREENCHER] e envie-as você.",
        "Plantão sends neither notice. Complete the parts marked [PREENCHER], and send them yourself.";
    sheet_has_contacts() =
        "O arquivo tem nomes e contatos de pacientes. Apague-o depois de comunicá-los.",
        "The file holds patients' names and contacts. Delete it once they are notified.";

    statement_lacks(count) =
        "Campos por preencher: {count} → plantao privacy inventory set --help",
        "Empty fields: {count} → plantao privacy inventory set --help";
    small_cells_left_out() =
        "Grupos com menos de dez pacientes ficam de fora, por isso as linhas não somam o total.",
        "Groups of fewer than ten patients are left out, so the rows do not add up to a total.";
    review_signed(number, at, by) = "Revisão {number}, assinada em {at} por {by}", "Review {number}, signed at {at} by {by}";
    unused_certificates() =
        "O cluster só conhece um certificado depois do primeiro uso. Pergunte à TI se ela emitiu outros.",
        "The cluster knows a certificate only after its first use. Ask the operator whether others were issued.";
    only_own_units() =
        "Esta lista deixa de fora quem só tem acesso a outras unidades. Quem assina a revisão é o encarregado ou um \
         gestor de todas as unidades.",
        "This list leaves out those who have access only to other units. The data protection officer or a manager of \
         all units signs the review.";
    review_today() = "Quem tem acesso hoje", "Who has access today";
    review_next() =
        "Retire os acessos desnecessários e depois assine: plantao privacy review sign",
        "Remove the access that nobody needs, and then sign: plantao privacy review sign";
    review_kept(number) =
        "Para guardar o relatório assinado: plantao privacy review {number} --out DIR",
        "To keep the signed report: plantao privacy review {number} --out DIR";
    ask_sign(people, programs) =
        "Assinar a revisão destes acessos (pessoas: {people}; programas: {programs})? [s/N]",
        "Sign the review of this access (people: {people}; programs: {programs})? [y/N]";

    ask_own_country() = "País onde fica este servidor (duas letras)", "Country in which this server is (two letters)";
    ask_country(place) = "País onde fica {place} (duas letras)", "Country in which {place} is (two letters)";
    ask_basis(country) =
        "Base legal para guardar dados em {country} (LGPD, art. 33)", "Legal basis for keeping data in {country} (LGPD art. 33)";
    record_basis(country) =
        "combine a base legal com o encarregado e registre-a: plantao privacy residency basis {country} 'TEXTO'",
        "agree on the legal basis with the data protection officer, and record it: plantao privacy residency basis \
         {country} 'TEXT'";
    country_not_recorded(command) =
        "O cluster não registrou o país. Faça isso depois: {command}",
        "The cluster has not recorded the country. Do that later: {command}";
    confirm_place(name, command) = "Confirme o país de {name}: {command}", "Confirm the country of {name}: {command}";
    place_lacks_basis(name, country) =
        "{name} fica em {country} sem base legal: plantao privacy residency basis {country} 'TEXTO'",
        "{name} is in {country} without a legal basis: plantao privacy residency basis {country} 'TEXT'";
    basis_of(country, basis) = "Base legal para {country}: {basis}", "Legal basis for {country}: {basis}";
    ask_remove_basis(country) =
        "Remover a base legal de {country}? O cluster passa a recusar novos nós e cópias nesse país. [s/N]",
        "Remove the legal basis of {country}? The cluster then refuses new nodes and copies there. [y/N]";
}
