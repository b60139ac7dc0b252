//! `plantao consent list|get|grant|revoke`.

use super::file::{self, DocumentFile};
use super::image::outbox_request_id;
use crate::exit::Exit;
use crate::failure::Result;
use crate::input::{self, DOCUMENT_BYTES_MAX};
use crate::output::{Cell, Report, Table, Tone};
use crate::session::names::Names;
use crate::session::options::{WriteOptions, choice_parser};
use crate::session::{Session, WriteTarget, ids};
use crate::time::{self, Zone};
use clap::{Args, Subcommand};
use plantao_client::images::{KIND_CONSENT_FORM, PutOptions};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1::{AsOf, Consent, GrantConsentRequest, Purpose, RevokeConsentRequest};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

/// Consents.
#[derive(Debug, Subcommand)]
pub(crate) enum ConsentCommand {
    #[command(about = "help-consent-list")]
    List {
        #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
        patient: String,
    },
    #[command(about = "help-consent-get")]
    Get {
        #[arg(help = "help-consent-revoke-consent")]
        consent: String,
        #[arg(long, help = "help-consent-get-raw")]
        raw: bool,
    },
    #[command(about = "help-consent-grant")]
    Grant(GrantArgs),
    #[command(about = "help-consent-revoke")]
    Revoke(RevokeArgs),
}

const PURPOSES: &[(&str, Purpose)] = &[
    ("treatment", Purpose::Treatment),
    ("clinical-images", Purpose::ClinicalImages),
    ("sharing", Purpose::Sharing),
    ("research", Purpose::Research),
    ("marketing", Purpose::Marketing),
    ("publication", Purpose::Publication),
    ("privacy", Purpose::Privacy),
];

#[derive(Debug, Args)]
pub(crate) struct GrantArgs {
    #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
    patient: String,
    #[arg(long, value_name = "UNIT", help = "help-agenda-slot-unit")]
    unit: String,
    #[arg(long, required = true, value_delimiter = ',', help = "help-consent-grant-purpose")]
    #[arg(value_parser = choice_parser(PURPOSES))]
    purpose: Vec<Purpose>,
    #[arg(long, value_name = "TIME", help = "help-consent-grant-from")]
    from: String,
    #[arg(long, value_name = "TIME", help = "help-consent-grant-until")]
    until: Option<String>,
    #[arg(long, value_name = "FILE", required_unless_present = "term", help = "help-consent-grant-document")]
    document: Option<PathBuf>,
    #[arg(long, value_name = "FILE", help = "help-consent-grant-term")]
    term: Option<PathBuf>,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeArgs {
    #[arg(help = "help-consent-revoke-consent")]
    consent: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[arg(long, help = "help-agenda-step-reason")]
    reason: String,
    #[command(flatten)]
    write: WriteOptions,
}

pub(crate) async fn run(command: ConsentCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    match command {
        ConsentCommand::List { patient } => {
            let patient = ids::resolve_patient(&cluster, &patient).await?;
            let (as_of, consents) = cluster.consents(patient).await?;
            session.print_list(&list_view(session.out.lang, &session.zone, as_of.as_ref(), &consents))
        }
        ConsentCommand::Get { consent, raw } => {
            let (as_of, stored_consent) = cluster.consent(parse_consent_id(&consent)?).await?;
            if raw {
                return session.print_document(as_of.as_ref(), &stored_consent.document);
            }
            let names = Names::load(session, &cluster, [&*stored_consent.patient_id]).await;
            session.print_list(&consent_view(session.out.lang, &session.zone, as_of.as_ref(), &stored_consent, &names))
        }
        ConsentCommand::Grant(args) => {
            let valid_from_ms = session.zone.parse(&args.from)?;
            let valid_until_ms = args.until.as_deref().map_or(Ok(0), |until| session.zone.parse(until))?;
            let (scan, small) = match args.document.as_deref() {
                Some(path) if exceeds_document_limit(path) => (Some(path), None),
                small => (None, small),
            };
            let document = small.map(|path| input::read_file(path, DOCUMENT_BYTES_MAX)).transpose()?;
            let terms = scan.into_iter().chain(args.term.as_deref()).map(|path| Ok((path, DocumentFile::open(path)?)));
            let terms = terms.collect::<Result<Vec<_>>>()?;
            let unit = ids::resolve_unit(&cluster, &args.unit).await?;
            let patient = ids::resolve_patient(&cluster, &args.patient).await?;
            let client = cluster.client().for_related_files();
            let inline =
                small.zip(document.as_deref()).map(|(path, content)| DocumentFile::embedded_in(path, content, &[]));
            for image in inline.unwrap_or_default() {
                image.check(session, &client, Some(patient)).await?;
            }
            for (_, form_file) in &terms {
                form_file.check(session, &client, Some(patient)).await?;
            }
            let header = session.write_header(&args.write)?;
            let object = header.new_object_id(Phrase("consent"), LabelKind::Consent, args.id.as_deref())?;
            let request = GrantConsentRequest {
                header: None,
                consent_id: object.to_wire(),
                patient_id: patient.to_wire(),
                unit_id: unit.to_wire(),
                purposes: args.purpose.into_iter().map(Into::into).collect(),
                valid_from_ms,
                valid_until_ms,
                document: document.unwrap_or_default().into(),
            };
            let written = cluster.grant_consent(&header, request).await;
            let target = WriteTarget { action: "consent.grant", object };
            let mut exit = session.print_write_outcome(target, &header, written)?;
            // The consent is printed first: if the upload fails, `file put --consent` needs its id.
            for (path, form_file) in terms {
                let mut form = form_file.to_new_document(Some(patient), unit, KIND_CONSENT_FORM);
                form.consent_id = Some(object);
                let timeout = PutOptions::default().stall_timeout;
                let stored = Box::pin(file::store_document(session, &client, &form_file, form, None, timeout)).await?;
                if let Some(request_id) = outbox_request_id(&stored) {
                    exit = session.print_provisional_notice(request_id);
                } else if let Some(file) = stored.image.filter(|_| scan == Some(path)) {
                    let document = ids::format_id(&file.id);
                    session.hint(text!("image-scan-kept-as-term", path = path.display(), document));
                }
            }
            Ok(exit)
        }
        ConsentCommand::Revoke(args) => {
            let object = parse_consent_id(&args.consent)?;
            let header = session.write_header(&args.write)?;
            let request = RevokeConsentRequest {
                header: None,
                consent_id: object.to_wire(),
                seen_version: args.seen_version,
                reason: args.reason,
            };
            let written = cluster.revoke_consent(&header, request).await;
            session.print_write_outcome(WriteTarget { action: "consent.revoke", object }, &header, written)
        }
    }
}

/// Whether a file is too large to be the consent's own document. The standard input has no size.
fn exceeds_document_limit(path: &Path) -> bool {
    path != Path::new("-") && path.metadata().is_ok_and(|file| file.len() > DOCUMENT_BYTES_MAX)
}

fn parse_consent_id(text: &str) -> Result<Id> {
    ids::parse_id(Phrase("consent"), LabelKind::Consent, text)
}

fn purpose_names(consent: &Consent) -> impl Iterator<Item = (&'static str, Option<Phrase>)> {
    consent.purposes().map(|purpose| match purpose {
        Purpose::Unspecified => ("unknown", None),
        Purpose::Treatment => ("treatment", Some(Phrase("treatment"))),
        Purpose::ClinicalImages => ("clinical_images", Some(Phrase("clinical-images"))),
        Purpose::Sharing => ("sharing", Some(Phrase("sharing"))),
        Purpose::Research => ("research", Some(Phrase("research"))),
        Purpose::Marketing => ("marketing", Some(Phrase("marketing"))),
        Purpose::Publication => ("publication", Some(Phrase("publication"))),
        Purpose::Privacy => ("privacy", Some(Phrase("personal-data"))),
    })
}

fn purposes_text(lang: Lang, consent: &Consent) -> String {
    purpose_names(consent).map(|(_, word)| word.map_or("?", |word| lang.localize(word))).collect::<Vec<_>>().join(", ")
}

fn to_json(consent: &Consent) -> Object {
    object! {
        id: String = ids::format_id(&consent.id),
        patient_id: String = ids::format_id(&consent.patient_id),
        unit_id: String = ids::format_id(&consent.unit_id),
        purposes: Vec<&str> = purpose_names(consent).map(|(name, _)| name).collect(),
        valid_from: Option<String> = time::rfc3339(consent.valid_from_ms),
        valid_until: Option<String> = time::rfc3339_if_set(consent.valid_until_ms),
        revoked: bool = consent.revoked,
        version: u32 = consent.version,
    }
}

fn format_expiry(lang: Lang, zone: &Zone, consent: &Consent) -> String {
    if consent.valid_until_ms == 0 { "–".to_owned() } else { zone.format_minute(consent.valid_until_ms, lang) }
}

fn revoked_cell(lang: Lang, consent: &Consent) -> Cell {
    let (word, tone) = if consent.revoked { (Phrase("yes"), Tone::Warn) } else { (Phrase("no"), Tone::Plain) };
    Cell::phrase(lang, word, tone)
}

fn list_view(lang: Lang, zone: &Zone, as_of: Option<&AsOf>, consents: &[Consent]) -> Report {
    let table = Table::of(consents)
        .left(Phrase("purposes"), |consent| purposes_text(lang, consent))
        .left(Phrase("valid-from"), |consent| zone.format_minute(consent.valid_from_ms, lang))
        .left(Phrase("until"), |consent| format_expiry(lang, zone, consent))
        .left(Phrase("revoked"), |consent| revoked_cell(lang, consent))
        .number(Phrase("version"), |consent| Cell::version(consent.version))
        .left(Phrase("id"), |consent| ids::format_id(&consent.id));
    Report::many("consent_list", "consents", consents.iter().map(to_json), table).read_at(as_of)
}

fn consent_view(lang: Lang, zone: &Zone, as_of: Option<&AsOf>, consent: &Consent, names: &Names) -> Report {
    let document = String::from_utf8_lossy(&consent.document);
    let item = object! {
        document_bytes: usize = consent.document.len(),
        document: &str = document.as_ref(),
        ..to_json(consent),
    };
    let fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::format_id(&consent.id).into()),
        (Phrase("patient"), names.name_or_id(&consent.patient_id).into()),
        (Phrase("unit"), names.name_or_id(&consent.unit_id).into()),
        (Phrase("purposes"), purposes_text(lang, consent).into()),
        (Phrase("valid-from"), zone.format_minute(consent.valid_from_ms, lang).into()),
        (Phrase("until"), format_expiry(lang, zone, consent).into()),
        (Phrase("revoked"), revoked_cell(lang, consent)),
        (Phrase("version"), Cell::version(consent.version)),
        (Phrase("document"), document.as_ref().into()),
    ];
    Report::one("consent", "consent", item, Table::from_fields(lang, fields)).read_at(as_of)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};

    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let consent = |byte, revoked| Consent {
            id: id(byte),
            patient_id: id(9),
            unit_id: id(1),
            purposes: vec![Purpose::Treatment.into(), Purpose::ClinicalImages.into(), 99],
            valid_from_ms: SAMPLE_TIME_MS,
            valid_until_ms: if revoked { SAMPLE_TIME_MS + 86_400_000 } else { 0 },
            revoked,
            version: 1 + u32::from(revoked),
            ..Consent::default()
        };
        list_view(lang, &zone(), Some(&sample_as_of()), &[consent(7, false), consent(8, true)])
    }
}
