//! Renders the pages that the patient reads: the subjects of the copy, and each item in Portuguese. The functions are pure.

use super::CopySummary;
use super::html::{CopyTopic, Html, Section};
use super::zip_writer::CHECKSUMS;
use crate::readable::{self, access, author_label, booking_state_label, format_time, local_time};
use jiff::civil::Time;
use jiff::tz::TimeZone;
use plantao_messages::{Lang, format_size, say};
use plantao_net::time::TIME_MS_MIN;
use plantao_proto::public::v1::{self, MediaType};

/// The size limit of a page, enough for about 25,000 accesses.
const PAGE_BYTES_MAX: usize = 4 << 20;
/// Enough for 5,000 records of two printed pages each. With the other subjects, an export stays below 100 MiB.
const CHART_BYTES_MAX: usize = 32 << 20;

pub(super) const REGISTRATIONS: CopyTopic = CopyTopic {
    name: "cadastro",
    title: "Cadastro",
    explanation: "Seus dados pessoais. Se a clínica cadastrou você mais de uma vez, todos os cadastros aparecem, \
        cada um com até 100 versões anteriores.",
    columns: &[],
    bytes_max: PAGE_BYTES_MAX,
};
pub(super) const BOOKINGS: CopyTopic = CopyTopic {
    name: "agendamentos",
    title: "Agendamentos",
    explanation: "Seus horários em todas as unidades, inclusive os cancelados, cada um com até 100 versões anteriores.",
    columns: &["Quando", "Unidade", "Profissional", "Sala", "Serviço", "Situação"],
    bytes_max: PAGE_BYTES_MAX,
};
pub(super) const CHART: CopyTopic = CopyTopic {
    name: "prontuario",
    title: "Prontuário",
    explanation: "O que os profissionais registraram, do mais antigo ao mais recente. \
        Um registro corrigido mostra também as versões anteriores e o motivo de cada correção.",
    columns: &[],
    bytes_max: CHART_BYTES_MAX,
};
pub(super) const CONSENTS: CopyTopic = CopyTopic {
    name: "consentimentos",
    title: "Consentimentos",
    explanation: "O que você autorizou, inclusive as autorizações que revogou.",
    columns: &[],
    bytes_max: PAGE_BYTES_MAX,
};
pub(super) const FILES: CopyTopic = CopyTopic {
    name: "arquivos",
    title: "Fotos e documentos",
    explanation: "Os arquivos originais, como a clínica os recebeu. \
        Exames no formato DICOM (.dcm) só abrem em um programa próprio para eles.",
    columns: &[],
    bytes_max: PAGE_BYTES_MAX,
};
pub(super) const ACCESSES: CopyTopic = CopyTopic {
    name: "acessos",
    title: "Quem acessou seus dados",
    explanation: "Cada vez que uma pessoa ou um programa consultou ou alterou seus dados, no horário da unidade do seu cadastro.",
    columns: &access::COLUMNS,
    bytes_max: PAGE_BYTES_MAX,
};

/// The unit of an item.
pub(super) struct Unit<'a> {
    pub(super) name: &'a str,
    pub(super) zone: &'a TimeZone,
}

impl Unit<'_> {
    fn item_title(&self, ms: i64, subject: &str) -> String {
        format!("{} · {subject} · {}", self.format_item_time(ms), self.name)
    }

    /// Formats an item's time. An import gives undated items the earliest possible time, and items with only a day midnight.
    fn format_item_time(&self, ms: i64) -> String {
        match local_time(ms, self.zone) {
            _ if ms == TIME_MS_MIN => "sem data".to_owned(),
            at if at.time() == Time::MIN => readable::format_date(&at.date().to_string()),
            _ => format_time(ms, self.zone),
        }
    }
}

/// `sections` are in the order of the counts below.
pub(super) fn render_index(
    subtitle: &str,
    summary: &CopySummary,
    gaps: &[String],
    allergies_and_medicines: &[String],
    may_be_mixed: bool,
    sections: [&Section; 6],
) -> Html {
    let CopySummary { registrations, bookings, records, consents, images, documents, accesses, .. } = *summary;
    let counts = [registrations, bookings, records, consents, images + documents, accesses];
    let mut html = Html::begin_page("Cópia dos seus dados", subtitle);
    html.markup("<main>");
    if may_be_mixed {
        html.markup(
            "<p><b>Atenção: esta cópia pode ter dados de outra pessoa, inclusive alergias. Antes da entrega, um profissional \
             deve conferir o prontuário, e a clínica deve fazer uma nova cópia.</b></p>\n",
        );
    }
    for line in allergies_and_medicines {
        html.element("p", line);
    }
    if summary.gaps > 0 {
        html.markup(
            "<p><b>Esta cópia pode estar incompleta. Veja “O que não está aqui”, no fim desta página.</b></p>\n",
        );
    }
    html.markup("<p>Esta é a cópia dos dados que a clínica guarda sobre você");
    html.text(if gaps.is_empty() { " em todas as unidades" } else { "" }).markup(
        ", como prevê a Lei Geral de \
         Proteção de Dados (Lei 13.709/2018, artigos 18 e 19). As páginas abrem sem internet e podem ser impressas. \
         Se os links não funcionarem, extraia primeiro todo o arquivo ZIP para uma pasta.</p>\n\
         <p><b>Esta cópia não tem senha e contém dados de saúde. Guarde-a em lugar seguro.</b></p>\n<h2>O que há aqui</h2><ul>",
    );
    for (section, count) in sections.into_iter().zip(counts) {
        let Section { topic, paths, .. } = section;
        let Some((first, others)) = paths.split_first() else { continue };
        html.markup("<li>").link(first, topic.title).text(&format!(" ({count}). {}", topic.explanation));
        if !others.is_empty() {
            html.markup(
                " Por ser longo, este assunto foi dividido em partes, e a ordem das datas vale dentro de cada uma.",
            );
        }
        for (path, part) in others.iter().zip(2..) {
            html.markup(" ").link(path, &format!("Parte {part}"));
        }
        html.markup("</li>\n");
    }
    html.markup(
        "</ul><h2>Para outra clínica ou outro programa</h2>\n<p>A pasta <code>fhir</code> traz o cadastro, os agendamentos, \
         os consentimentos, a versão atual de cada registro e a lista dos arquivos no padrão HL7 FHIR R4, um recurso por linha. \
         As pastas <code>imagens</code>, <code>documentos</code> e <code>anexos</code> existem quando há arquivos desses tipos.</p>\n<p>",
    );
    html.link(CHECKSUMS, CHECKSUMS).markup(
        " tem o SHA-256 de cada arquivo, para conferir se algum foi danificado.</p>\n<h2>O que não está aqui</h2>\n\
         <p>Ficam de fora os registros e arquivos que foram retirados do prontuário, porque podem ser de outra pessoa, \
         e o que a clínica guarda em papel ou em outros sistemas. \
         Para corrigir um dado ou tirar dúvidas, procure o encarregado de dados da clínica.</p>",
    );
    for gap in gaps {
        html.element("p", gap);
    }
    if !gaps.is_empty() {
        html.markup("<p>Peça uma nova cópia depois que isso for resolvido.</p>");
    }
    for omission in sections.iter().flat_map(|section| &section.omissions) {
        html.element("p", omission);
    }
    html.markup("</main>\n");
    html
}

pub(super) fn render_registration(patient: &v1::Patient, earlier: &[v1::EarlierVersion], unit: &Unit<'_>) -> Html {
    let who = patient.demographics.clone().unwrap_or_default();
    let title =
        if patient.merged_into_id.is_empty() { "Cadastro principal" } else { "Cadastro unificado ao principal" };
    let mut html = Html::article(title);
    add_person(&mut html, &who).fact("Unidade: ", unit.name);
    for fact in readable::extra_facts(&who.document) {
        html.fact(&fact.label_prefix(), &fact.value);
    }
    for version in earlier {
        let title = format!("Versão de {}, que foi substituída", format_time(version.written_ms, unit.zone));
        let then = version.demographics.clone().unwrap_or_default();
        add_person(html.markup("<section>").element("h3", &title), &then).markup("</section>");
    }
    html.markup("</article>\n");
    html
}

fn add_person<'a>(html: &'a mut Html, who: &v1::Demographics) -> &'a mut Html {
    let phones = who.phones.iter().map(|digits| readable::format_phone(digits)).collect::<Vec<_>>().join(", ");
    html.fact("Nome: ", &who.name).fact("Nome social: ", who.social_name());
    html.fact("CPF: ", &readable::format_cpf(&who.cpf)).fact("Nascimento: ", &readable::format_date(&who.birth_date));
    html.fact("Telefones: ", &phones).fact("E-mail: ", &who.email);
    html.fact("", &readable::describe_death(who).unwrap_or_default())
}

/// The names of a booking's unit, professional and room.
pub(super) struct SlotNames<'a> {
    pub(super) unit: Unit<'a>,
    pub(super) practitioner: &'a str,
    pub(super) room: &'a str,
}

pub(super) fn render_earlier_booking(version: &v1::EarlierVersion, names: &SlotNames<'_>) -> Html {
    let SlotNames { unit, practitioner, room } = names;
    let start_ms = version.slot.as_ref().map_or(0, |slot| slot.start_ms);
    let when = format!("↳ versão anterior: {}", format_time(start_ms, unit.zone));
    let state = format!("{}, em {}", booking_state_label(version.state()), format_time(version.written_ms, unit.zone));
    Html::table_row(&[when.as_str(), unit.name, practitioner, room, &version.service, &state])
}

pub(super) fn render_booking(booking: &v1::Appointment, names: &SlotNames<'_>) -> Html {
    let SlotNames { unit, practitioner, room } = names;
    let slot = booking.slot.clone().unwrap_or_default();
    let end = local_time(slot.end_ms, unit.zone).strftime("%H:%M");
    let when = format!("{} às {end}", format_time(slot.start_ms, unit.zone));
    let state = booking_state_label(booking.state()).to_owned() + if booking.encaixe { " (encaixe)" } else { "" };
    Html::table_row(&[when.as_str(), unit.name, practitioner, room, &booking.service, &state])
}

/// `paths` are the ZIP paths of the summary's files.
pub(super) fn render_document(summary: &readable::RecordSummary, paths: &[String]) -> Html {
    let mut html = Html::default();
    if !summary.title.is_empty() {
        html.markup("<p>").element("b", &summary.title).markup("</p>");
    }
    html.fact("Situação: ", &summary.states.join(", ")).fact("Profissional: ", &summary.author);
    for fact in &summary.facts {
        html.fact(&fact.label_prefix(), &fact.value);
    }
    for (file, path) in summary.files.iter().zip(paths) {
        html.markup("<p>").link(path, &file.title).text(&format!(" · {}", file.describe())).markup("</p>");
    }
    html
}

/// One version of a record, ready to be shown.
pub(super) struct RecordVersion {
    pub(super) head: v1::RecordHead,
    pub(super) kind: String,
    pub(super) author_name: String,
    pub(super) reason: String,
    pub(super) body: Html,
}

impl RecordVersion {
    fn render_into(&self, html: &mut Html, zone: &TimeZone) {
        let v1::RecordHead { version, made_ms, written_ms, withdrawn, .. } = self.head;
        // A version from a cut-off unit reached the cluster later than it was written.
        let at = format_time(if made_ms == 0 { written_ms } else { made_ms }, zone);
        let by = author_label(&self.author_name);
        let note = match (withdrawn, version) {
            (true, _) => format!("Retirado do prontuário em {at} por {by}"),
            (_, 1) => format!("Registrado em {at} por {by}"),
            _ => format!("Versão {version}, de {at}, por {by}"),
        };
        let reason = if self.reason.is_empty() { String::new() } else { format!(". Motivo: {}", self.reason) };
        html.append(&self.body).note(&(note + &reason));
    }
}

/// `earlier` begins with the oldest version.
pub(super) fn render_record(current: &RecordVersion, earlier: &[RecordVersion], unit: &Unit<'_>) -> Html {
    let mut html = Html::article(&unit.item_title(current.head.authored_ms, &current.kind));
    current.render_into(&mut html, unit.zone);
    for version in earlier.iter().rev() {
        let title = format!("Versão {}, que foi substituída", version.head.version);
        version.render_into(html.markup("<section>").element("h3", &title), unit.zone);
        html.markup("</section>");
    }
    html.markup("</article>\n");
    html
}

pub(super) fn render_consent(consent: &v1::Consent, unit: &Unit<'_>, body: &Html) -> Html {
    let purposes = consent.purposes().map(readable::purpose_label).collect::<Vec<_>>();
    let mut html = Html::article(&unit.item_title(consent.valid_from_ms, &purposes.join(", ")));
    let until = match consent.valid_until_ms {
        0 => "sem prazo".to_owned(),
        ms => format!("até {}", unit.format_item_time(ms)),
    };
    html.fact("Validade: ", if consent.revoked { "revogado" } else { &until });
    if consent.revoked_ms != 0 {
        html.fact("Revogado em: ", &format_time(consent.revoked_ms, unit.zone));
    }
    html.append(body).markup("</article>\n");
    html
}

pub(super) fn render_file(file: &v1::Image, path: &str, unit: &Unit<'_>) -> Html {
    let kind = say!(Lang::PtBr, "audit-key", key = file.kind);
    let class = if file.media_type() == MediaType::Document { "Documento" } else { "Imagem" };
    let title = unit.item_title(file.taken_ms, &format!("{class}: {kind}"));
    let mut html = Html::article(&title);
    html.fact("Nome original: ", &file.name).fact("Observações: ", &file.remarks);
    html.markup("<p>").link(path, path).text(&format!(" · {}", format_size(Lang::PtBr, file.bytes))).markup("</p>");
    // Every browser can display these formats.
    if matches!(file.media_type(), MediaType::Jpeg | MediaType::Png | MediaType::Webp | MediaType::Bmp) {
        html.markup("<img loading=\"lazy\" src=\"").text(path).markup("\" alt=\"").text(&title).markup("\">");
    }
    html.markup("</article>\n");
    html
}
