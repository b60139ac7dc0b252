//! Guesses the patient of an event from the free text that people type into a calendar.
//!
//! An event that names no patient is a block: the professional is busy, and nobody is registered by mistake.

use super::events::{Event, Property};
use crate::document::{ExtraColumns, allergy_document};
use crate::fault::SourceProblem;
use crate::folders::is_common_name;
use crate::item::{BookingStatus, EventTitle, PatientRef};
use crate::values::{self, DateOrder, NAME_CHARS_MAX, SERVICE_CHARS_MAX, comparison_key};

/// Only this much of a description is searched.
const DESCRIPTION_LINES_MAX: usize = 200;
const NAME_WORDS_MAX: usize = 10;

// These lists hold whole words, normalised by `values::comparison_key`.
#[rustfmt::skip]
pub(super) const BLOCK_WORDS: &[&str] = &[
    "almoco", "jantar", "cafe", "lanche", "intervalo", "pausa", "reuniao", "reunioes", "ferias", "feriado", "folga", "recesso",
    "licenca", "bloqueio", "bloqueado", "bloqueada", "indisponivel", "fechado", "fechada", "ocupado", "compromisso", "congresso",
    "curso", "aula", "palestra", "treinamento", "viagem", "plantao", "academia", "representante", "lunch", "break", "meeting",
    "vacation", "holiday", "busy", "blocked", "unavailable", "training", "conference", "office",
];
/// Beside a name, these words are a remark about the patient. On their own, they make the event a block.
#[rustfmt::skip]
const REMARK_WORDS: &[&str] = &[
    "particular", "convenio", "plano", "unimed", "amil", "bradesco", "sulamerica", "hapvida", "sus", "cortesia", "pago", "online",
    "presencial", "urgente", "novo", "nova", "vez", "tel", "telefone", "cel", "celular", "whatsapp", "cpf", "sala", "consultorio",
    "paciente", "pac", "cliente", "patient", "sr", "sra",
];
/// An event that begins with one of these is an errand, even if a name follows.
#[rustfmt::skip]
pub(super) const ERRAND_WORDS: &[&str] = &[
    "aniversario", "niver", "birthday", "comprar", "pagar", "ligar", "buscar", "levar", "pegar", "enviar", "fazer", "ir", "ver",
    "lembrete", "lembrar", "entrega", "visita", "evento", "festa", "banco", "horario", "agenda", "nao", "sem", "fora", "dia", "call",
];
#[rustfmt::skip]
const SERVICE_WORDS: &[&str] = &[
    "consulta", "teleconsulta", "retorno", "avaliacao", "reavaliacao", "revisao", "sessao", "exame", "exames", "procedimento",
    "cirurgia", "atendimento", "encaixe", "primeira", "1a", "inicial", "rotina", "urgencia", "emergencia", "orcamento", "tratamento",
    "manutencao", "aplicacao", "retoque", "limpeza", "pele", "botox", "toxina", "botulinica", "preenchimento", "labial", "facial",
    "corporal", "harmonizacao", "peeling", "quimico", "laser", "depilacao", "drenagem", "linfatica", "massagem", "microagulhamento",
    "bioestimulador", "clareamento", "dental", "canal", "extracao", "restauracao", "implante", "aparelho", "ortodontia", "protese",
    "profilaxia", "raspagem", "moldagem", "terapia", "psicoterapia", "fisioterapia", "pilates", "acupuntura", "nutricao", "vacina",
    "curativo", "biopsia", "ultrassom", "coleta", "retirada", "pontos", "pos", "pre", "operatorio", "appointment", "consultation",
    "follow", "up", "checkup", "visit", "session", "exam",
];
/// Words that cancel a booking. They match only as whole words, because "Cancela" and "Faltin" are family names.
#[rustfmt::skip]
pub(crate) const CANCELLING_WORDS: &[&str] = &[
    "cancelado", "cancelada", "cancelou", "desmarcado", "desmarcada", "desmarcou", "desistiu", "faltou", "cancelled", "canceled",
];
/// Other words about a booking's status. Like `CANCELLING_WORDS`, they end a name.
#[rustfmt::skip]
const OTHER_STATUS_WORDS: &[&str] = &[
    "nao", "quase", "remarcou", "remarcado", "remarcada", "reagendou", "reagendado", "reagendada", "confirmou", "confirmado",
    "confirmada",
];
pub(super) const LINKING_WORDS: &[&str] =
    &["de", "da", "do", "das", "dos", "e", "com", "para", "c", "p", "with", "for", "and"];

/// The patient and the service of an event.
pub(crate) struct EventSubject {
    /// `None` for a block.
    pub(crate) patient: Option<PatientRef>,
    /// The service, or the reason of a block.
    pub(crate) service: String,
    /// The status that a word of the summary states, as in "Maria Silva - faltou".
    pub(crate) status: Option<BookingStatus>,
    pub(crate) title: EventTitle,
    /// The summary states explicitly that the professional is away.
    pub(super) is_absence: bool,
    pub(super) set_aside: Vec<SourceProblem>,
}

impl EventSubject {
    pub(super) fn from_event(event: &Event, practitioner: &str) -> Self {
        let attendee = only_attendee(event, practitioner);
        Self::from_texts(event.property_text("SUMMARY"), event.property_text("DESCRIPTION"), practitioner, attendee)
    }

    pub(crate) fn from_texts(summary: &str, description: &str, practitioner: &str, attendee: Option<String>) -> Self {
        let summary = values::single_line(summary, NAME_CHARS_MAX);
        let description = plain_text(description);
        let mut parts = split_summary(&summary);
        let status = parts.iter().enumerate().find_map(|(at, part)| Some((at, find_status(part)?)));
        if let Some((at, _)) = status.filter(|(_, status)| *status != BookingStatus::Booked) {
            parts.remove(at);
        }
        let is_absence = parts.iter().enumerate().any(|(at, part)| {
            let searched = if at == 0 { usize::MAX } else { 1 };
            comparison_key(part).split(' ').take(searched).any(|word| BLOCK_WORDS.contains(&word))
        });
        let is_errand =
            parts.first().is_some_and(|part| list_contains(ERRAND_WORDS, part.split(' ').next().unwrap_or_default()));
        let mut contact = PatientDetails::parse(&summary, &description);
        let is_identified = !contact.who.cpf.is_empty() || !contact.who.phone.is_empty();
        let is_for_patient = is_identified || has_service(&summary);
        let in_summary = || {
            let found = best_name(&parts, practitioner);
            let full = found.clone().filter(|it| it.contains(' '));
            let single = found.filter(|_| is_for_patient);
            full.or_else(|| attendee.clone()).or(single)
        };
        let in_description = labelled_value(&description, &["paciente", "nome do paciente", "cliente", "patient"])
            .and_then(|text| best_name(&split_summary(text), ""));
        let allergy = std::iter::once(&summary).chain(&description).find(|line| values::mentions_allergy(line));
        let nobody = PatientRef::default();
        let mut title = EventTitle {
            text: if in_description.is_some() { String::new() } else { summary.clone() },
            names_a_person: in_description.is_some() || is_identified,
            possible_allergy: allergy.map(|line| allergy_document(&nobody, line, None, None, &ExtraColumns::default())),
        };
        let Some(name) = in_description.or_else(|| if is_absence || is_errand { None } else { in_summary() }) else {
            return Self { is_absence, title, ..Self::for_block(&summary) };
        };
        title.names_a_person |= attendee.as_ref() == Some(&name) || looks_like_a_name(&name);
        let status =
            status.map(|(_, status)| status).or_else(|| parts.iter_mut().find_map(|it| take_status(it, &name)));
        let service = service_without_name(&name, &parts);
        contact.who.name = name;
        Self { patient: Some(contact.who), service, status, title, is_absence: false, set_aside: contact.set_aside }
    }

    pub(super) fn for_block(summary: &str) -> Self {
        let title = EventTitle { text: String::new(), names_a_person: false, possible_allergy: None };
        let service = values::single_line(summary, SERVICE_CHARS_MAX);
        Self { patient: None, service, status: None, title, is_absence: false, set_aside: Vec::new() }
    }
}

/// Whether `name` contains a common name, or each of its words is capitalised.
fn looks_like_a_name(name: &str) -> bool {
    name.split(' ').any(|word| !list_contains(LINKING_WORDS, word) && is_common_name(word)) || is_capitalised(name)
}

fn is_capitalised(name: &str) -> bool {
    name.split(' ').all(|word| list_contains(LINKING_WORDS, word) || word.starts_with(char::is_uppercase))
}

pub(super) fn list_contains(list: &[&str], word: &str) -> bool {
    comparison_key(word).split(' ').all(|word| list.contains(&word))
}

fn has_service(text: &str) -> bool {
    let is_service = |word: &str| SERVICE_WORDS.contains(&word) || matches!(word, "paciente" | "cliente" | "patient");
    comparison_key(text).split(' ').any(is_service)
}

/// Splits a summary at dashes, colons and brackets. A hyphen inside a word splits it only if one half is a service.
pub(super) fn split_summary(summary: &str) -> Vec<String> {
    let is_hyphenated_service =
        |word: &str| word.split('-').filter(|half| list_contains(SERVICE_WORDS, half)).count() == 1;
    let words =
        summary.split(' ').map(|word| if is_hyphenated_service(word) { word.replace('-', "|") } else { word.into() });
    let text = words.collect::<Vec<String>>().join(" ").replace("- ", "|").replace(" -", "|");
    let parts = text.split(['|', ':', ';', ',', '/', '(', ')', '[', ']', '–', '—', '•']).map(str::trim);
    parts.filter(|part| part.contains(char::is_alphabetic)).map(str::to_owned).collect()
}

fn find_status(part: &str) -> Option<BookingStatus> {
    let key = comparison_key(part);
    let is_one_word = !key.strip_prefix("nao ").unwrap_or(&key).contains(' ');
    values::parse_status(&key).filter(|status| is_one_word || *status == BookingStatus::Cancelled)
}

/// Removes a cancelling word from a part that otherwise has only the name and services, as in "Retorno cancelado". Among other
/// words, it may refer to another booking, as in "vaga de quem cancelou".
pub(super) fn take_status(part: &mut String, name: &str) -> Option<BookingStatus> {
    let (called_off, rest): (Vec<&str>, Vec<&str>) =
        part.split_whitespace().partition(|word| CANCELLING_WORDS.contains(&comparison_key(word).as_str()));
    let is_filler = |word: &str| list_contains(SERVICE_WORDS, word) || list_contains(LINKING_WORDS, word);
    let is_known = |word: &&str| name.split(' ').any(|of_name| of_name == *word) || is_filler(word);
    let status = values::parse_status(called_off.first()?).filter(|_| rest.iter().all(is_known))?;
    *part = rest.join(" ");
    Some(status)
}

/// Returns the part that looks most like a person's name. The first part wins a tie.
fn best_name(parts: &[String], practitioner: &str) -> Option<String> {
    let untitled =
        |name: &str| comparison_key(name).split(' ').filter(|it| !values::has_doctor_title(it)).collect::<String>();
    let named =
        parts.iter().filter(|part| find_status(part).is_none()).filter_map(|part| Some((part, find_name(part)?)));
    let others = named.filter(|(_, name)| !values::has_doctor_title(name) && untitled(name) != untitled(practitioner));
    let best = others.min_by_key(|(part, name)| (!name.contains(' '), !is_capitalised(name), has_service(part)));
    best.map(|(_, name)| name)
}

pub(super) fn is_name_word(word: &str) -> bool {
    let is_word =
        word.chars().all(|c| c.is_alphabetic() || matches!(c, '\'' | '’' | '.' | '-' | '\u{300}'..='\u{36f}'));
    let lists = [SERVICE_WORDS, REMARK_WORDS, CANCELLING_WORDS, OTHER_STATUS_WORDS, &["com", "para", "with", "for"]];
    is_word && word.starts_with(char::is_alphabetic) && !lists.iter().any(|list| list_contains(list, word))
}

/// The first run of words that are neither services nor numbers.
fn find_name(part: &str) -> Option<String> {
    let from_name =
        part.split_whitespace().skip_while(|word| !is_name_word(word) || list_contains(LINKING_WORDS, word));
    let mut words: Vec<&str> = from_name.take_while(|word| is_name_word(word)).collect();
    // In "Maria Silva Dra. Ana" the title begins another name.
    words.truncate(1 + words.iter().skip(1).take_while(|word| !values::has_doctor_title(word)).count());
    while words.pop_if(|word| word.len() > 1 && list_contains(LINKING_WORDS, word)).is_some() {}
    (1..=NAME_WORDS_MAX).contains(&words.len()).then(|| words.join(" "))
}

/// Returns the summary's text without the name and the numbers.
pub(super) fn service_without_name(name: &str, parts: &[String]) -> String {
    let name = comparison_key(name);
    let labels = ["paciente", "cliente", "patient", "sr", "sra", "tel", "cel", "cpf"];
    let rest = parts.iter().map(|part| {
        let is_name_word = |word: &&str| {
            !list_contains(LINKING_WORDS, word)
                && comparison_key(word).split(' ').all(|it| name.split(' ').any(|from_event| from_event == it))
        };
        let is_number = |word: &&str| word.bytes().filter(u8::is_ascii_digit).count() >= 4;
        let is_kept = |word: &&str| !is_name_word(word) && !is_number(word) && !list_contains(&labels, word);
        let words: Vec<&str> = part.split_whitespace().filter(is_kept).collect();
        let says_something = |word: &&str| word.contains(char::is_alphabetic) && !list_contains(LINKING_WORDS, word);
        let range = words.iter().position(says_something).zip(words.iter().rposition(says_something));
        range.map(|(first, last)| words[first..=last].join(" "))
    });
    values::single_line(&rest.flatten().collect::<Vec<_>>().join(" - "), SERVICE_CHARS_MAX)
}

/// Returns the attendee's name, if exactly one person besides the professional and the organiser is invited.
fn only_attendee(event: &Event, practitioner: &str) -> Option<String> {
    let is_guest = |attendee: &&Property| {
        let is_person = matches!(attendee.parameter("CUTYPE").to_ascii_uppercase().as_str(), "" | "INDIVIDUAL");
        let is_staff = event.has_value("ORGANIZER", &attendee.value)
            || comparison_key(attendee.parameter("CN")) == comparison_key(practitioner);
        is_person && !is_staff
    };
    let [guest] = event.properties_named("ATTENDEE").filter(is_guest).collect::<Vec<_>>()[..] else { return None };
    let name = values::single_line(guest.parameter("CN"), NAME_CHARS_MAX);
    (name.contains(' ') && !name.contains('@') && !values::has_doctor_title(&name)).then_some(name)
}

/// Returns the lines of a description as plain text. Google Calendar writes some descriptions in HTML.
fn plain_text(description: &str) -> Vec<String> {
    let breaks = ["<br>", "<br/>", "<br />", "</p>", "</li>"];
    let broken = breaks.iter().fold(description.to_owned(), |it, tag| it.replace(tag, "\n"));
    let text: String = broken.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text)).collect();
    let text = text.replace("&nbsp;", " ");
    text.lines().take(DESCRIPTION_LINES_MAX).map(|line| values::single_line(line, NAME_CHARS_MAX)).collect()
}

/// Returns the text after the colon of a line that begins with one of `labels`.
fn labelled_value<'a>(lines: &'a [String], labels: &[&str]) -> Option<&'a str> {
    let mut pairs = lines.iter().filter_map(|line| line.split_once(':'));
    pairs.find(|(label, _)| labels.contains(&comparison_key(label).as_str())).map(|(_, value)| value.trim())
}

/// Details that distinguish patients of the same name.
#[derive(Default)]
struct PatientDetails {
    who: PatientRef,
    set_aside: Vec<SourceProblem>,
}

impl PatientDetails {
    fn parse(summary: &str, description: &[String]) -> Self {
        let mut contact = Self::default();
        contact.read_line(summary);
        description.iter().for_each(|line| contact.read_line(line));
        let born =
            labelled_value(description, &["nascimento", "data de nascimento", "data nasc", "nasc", "dn", "birth date"]);
        match values::parse_birth_date(born.unwrap_or_default(), DateOrder::DayFirst) {
            Ok(day) => contact.who.birth_date = day,
            Err(fault) => contact.set_aside.push(fault.into()),
        }
        contact
    }

    /// Takes a number only if its label or format identifies it. The mother's CPF or the code of a video call must not be taken.
    fn read_line(&mut self, line: &str) {
        const PHONE_LABELS: [&str; 8] = ["tel", "telefone", "fone", "cel", "celular", "whatsapp", "contato", "phone"];
        let is_of_number = |c: char| c.is_ascii_digit() || "+-(). ".contains(c);
        let mut rest = line;
        while let Some(start) = rest.find(|c: char| c.is_ascii_digit() || "+(".contains(c)) {
            let (words, from_number) = rest.split_at(start);
            let (number, after) =
                from_number.split_at(from_number.find(|c| !is_of_number(c)).unwrap_or(from_number.len()));
            let words = comparison_key(words);
            let number = number.trim_end_matches(|c: char| !c.is_ascii_digit());
            let label = words.trim_end_matches(" do paciente").trim_end_matches(" da paciente");
            let label = label.rsplit(' ').next().unwrap_or_default();
            let has_cpf_form = number.len() == 14 && number.matches('.').count() == 2;
            if label == "cpf" || (has_cpf_form && label.is_empty()) {
                match values::parse_cpf(number.split(' ').next().filter(|first| first.len() >= 9).unwrap_or(number)) {
                    Ok(cpf) if self.who.cpf.is_empty() => self.who.cpf = cpf,
                    Ok(_) => {}
                    Err(fault) => self.set_aside.push(fault.into()),
                }
            } else if self.who.phone.is_empty() && (PHONE_LABELS.contains(&label) || has_phone_form(number)) {
                let (phones, _) = values::parse_phones(number);
                self.who.phone = phones.into_iter().next().unwrap_or_default();
            }
            rest = after;
        }
    }
}

/// Whether `number` ends like `3333-4444`, or is a mobile number with its area code.
fn has_phone_form(number: &str) -> bool {
    let digits: Vec<u8> = number.bytes().filter(u8::is_ascii_digit).collect();
    let is_hyphenated = number.rsplit_once('-').is_some_and(|(before, last)| {
        last.len() == 4 && before.bytes().rev().take_while(u8::is_ascii_digit).count() >= 4
    });
    is_hyphenated || (digits.len() == 11 && digits[2] == b'9' && !number.contains('.'))
}
