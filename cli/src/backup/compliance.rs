//! `plantao compliance 321`: asks a node for a proof of the 3-2-1 rule, adds the state of the backups, then shows, saves and
//! signs it.
//!
//! The signature covers the exact bytes of the JSON file, so that nobody needs our code to verify it.

use super::NodeArchives;
use super::view::copy_json;
use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::files::write_report;
use crate::output::table::TableBuilder;
use crate::output::{Cell, Formatter, Report, Table, Tone, json};
use crate::session::{Session, ids};
use crate::time;
use clap::{Args, Subcommand};
use indicatif::ProgressBar;
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_size, format_span, say};
use plantao_net::pki::ReportKey;
use plantao_proto::admin::v1::{
    ArchiveCopy, FindingKind, HolderAnswer, Proof, ProofFinding, ProofHolder, ProofProgress, ProofStep, ProveRequest,
    Verdict,
};
use plantao_text::{Phrase, text};
use std::path::PathBuf;

const DAY_MS: u64 = 24 * 3_600 * 1_000;

/// The commands that prove that enough copies of the data exist.
#[derive(Debug, Subcommand)]
pub(crate) enum ComplianceCommand {
    #[command(name = "321", about = "help-compliance-three-two-one")]
    ThreeTwoOne(CopyProofArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CopyProofArgs {
    #[arg(long, value_name = "N", default_value_t = 460, value_parser = clap::value_parser!(u32).range(1..=4_096), help = "help-compliance-proof-challenge")]
    challenge: u32,
    #[arg(long, value_name = "DAYS", default_value_t = 45, value_parser = clap::value_parser!(u64).range(1..=3_660), help = "help-compliance-proof-check-age")]
    check_age: u64,
    #[arg(long, value_name = "FILE", help = "help-compliance-proof-report")]
    report: Option<PathBuf>,
    #[arg(long, value_name = "KEY", requires = "report", help = "help-compliance-proof-sign")]
    sign: Option<PathBuf>,
}

pub(crate) async fn run(command: ComplianceCommand, session: &Session) -> Result<Exit> {
    let ComplianceCommand::ThreeTwoOne(args) = command;
    // Loads the key first, so that an unusable key is reported before the work.
    let ca_failure = |error| Failure::CaError { why: error_chain(&error) };
    let key = args.sign.as_deref().map(ReportKey::read).transpose().map_err(ca_failure)?;
    let proof = request_copy_proof(&args, session).await?;
    let report =
        proof_report(&proof, &NodeArchives::fetch(session).await?.newest_response().copies, &session.formatter());
    if let Some(path) = &args.report {
        let document = json::render_document(&report);
        let signature = key.as_ref().map(|key| key.sign(document.as_bytes())).transpose().map_err(ca_failure)?;
        let contents = Vec::from_iter([document.as_bytes()].into_iter().chain(signature.as_deref()));
        write_report("--report", path, &contents)?;
    }
    session.out.print_report(&report)?;
    if let Some(path) = &args.report {
        session.note(text!("cli-report-written", file = path.display().to_string(), signed = key.is_some()));
    }
    Ok(match proof.verdict() {
        Verdict::Holds | Verdict::HoldsSimulated => Exit::Done,
        Verdict::DoesNotHold | Verdict::Unspecified => Exit::GoalNotMet,
    })
}

async fn request_copy_proof(args: &CopyProofArgs, session: &Session) -> Result<Proof> {
    let cluster = session.admin_cluster()?;
    let request =
        ProveRequest { challenge_chunks: args.challenge, check_age_ms_max: args.check_age.saturating_mul(DAY_MS) };
    let bar = session.out.progress_bar(0, "{msg} {bar:30} {pos}/{len}");
    let mut proof = Err(Failure::Connect { why: String::new() });
    for node in cluster.admin_nodes() {
        proof =
            node.prove(request, |progress| show_progress(&bar, &progress, session.out.lang)).await.map_err(Into::into);
        if proof.is_ok() {
            break;
        }
    }
    bar.finish_and_clear();
    proof
}

fn show_progress(bar: &ProgressBar, progress: &ProofProgress, lang: Lang) {
    let word = match progress.step() {
        ProofStep::Held => Phrase("nodes"),
        ProofStep::Challenge => Phrase("proved"),
        ProofStep::Expected | ProofStep::Unspecified => Phrase("chunks"),
    };
    bar.set_message(lang.localize(word));
    bar.set_length(progress.total.max(progress.done));
    bar.set_position(progress.done);
}

/// The name of a verdict in documents.
pub(crate) fn verdict_json_key(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::HoldsSimulated => "holds (simulated media)",
        Verdict::DoesNotHold | Verdict::Unspecified => "does not hold",
    }
}

pub(crate) fn verdict_word(verdict: Verdict) -> (Phrase, Tone) {
    match verdict {
        Verdict::Holds => (Phrase("holds"), Tone::Good),
        Verdict::HoldsSimulated => (Phrase("holds-simulated"), Tone::Good),
        Verdict::DoesNotHold | Verdict::Unspecified => (Phrase("does-not-hold"), Tone::Bad),
    }
}

pub(crate) fn answer_json_key(answer: HolderAnswer) -> &'static str {
    match answer {
        HolderAnswer::Answered => "answered",
        HolderAnswer::Silent | HolderAnswer::Unspecified => "silent",
        HolderAnswer::NoStore => "no_store",
        HolderAnswer::Refuted => "refuted",
    }
}

pub(crate) fn answer_cell(answer: HolderAnswer, lang: Lang) -> Cell {
    let (word, tone) = match answer {
        HolderAnswer::Answered => (Phrase("state-active"), Tone::Plain),
        HolderAnswer::Silent | HolderAnswer::Unspecified => (Phrase("state-silent"), Tone::Bad),
        HolderAnswer::NoStore => (Phrase("no-store"), Tone::Bad),
        HolderAnswer::Refuted => (Phrase("refuted"), Tone::Bad),
    };
    Cell::phrase(lang, word, tone)
}

/// Formats an age in the largest whole unit that fits.
pub(crate) fn format_age(ms: u64) -> String {
    match ms / 1_000 {
        seconds @ 0..=119 => format!("{seconds} s"),
        seconds @ 120..=7_199 => format!("{} min", seconds / 60),
        seconds @ 7_200..=172_799 => format!("{} h", seconds / 3_600),
        seconds => format!("{} d", seconds / 86_400),
    }
}

fn finding_json_key(kind: FindingKind) -> &'static str {
    match kind {
        FindingKind::Lost => "lost",
        FindingKind::Awaited => "awaited",
        FindingKind::Refuted => "refuted",
        FindingKind::Overdue => "check_overdue",
        FindingKind::Silent => "silent",
        FindingKind::NoStore => "no_store",
        FindingKind::State | FindingKind::Unspecified => "state",
    }
}

fn holder_json(holder: &ProofHolder) -> Object {
    object! {
        node_id: u64 = holder.node_id,
        name: &str = &holder.name,
        site: &str = &holder.site,
        country: &str = &holder.country,
        medium: &str = &holder.medium,
        disk: String = ids::hex(&holder.disk_id),
        simulated_media: bool = holder.simulated_media,
        off_site: bool = holder.off_site,
        answer: &str = answer_json_key(holder.answer()),
        expected_chunks: u64 = holder.expected_chunks,
        expected_bytes: u64 = holder.expected_bytes,
        lost_chunks: u64 = holder.lost_chunks,
        awaited_chunks: u64 = holder.awaited_chunks,
        held_chunks: u64 = holder.held_chunks,
        held_bytes: u64 = holder.held_bytes,
        oldest_check_age_ms: u64 = holder.check_age_ms,
        bad_total: u64 = holder.bad_total,
        challenged: u32 = holder.challenged,
        proved: u32 = holder.proved,
        state_applied_index: u64 = holder.applied_index,
        state_check_age_ms: u64 = holder.state_check_age_ms,
        state_agrees: bool = holder.state_agrees,
    }
}

/// The most lines of findings that the table shows. The JSON document has all findings.
const FINDINGS_SHOWN_MAX: usize = 10;

/// Returns the first finding of each kind on each node, with the number of such findings.
fn group_findings(findings: &[ProofFinding]) -> Vec<(&ProofFinding, u64)> {
    let mut alike: Vec<(&ProofFinding, u64)> = Vec::new();
    for finding in findings {
        match alike.iter_mut().find(|(first, _)| (first.kind, first.node_id) == (finding.kind, finding.node_id)) {
            Some((_, count)) => *count += 1,
            None => alike.push((finding, 1)),
        }
    }
    alike
}

fn holder_table(holders: &[ProofHolder], lang: Lang) -> TableBuilder<'_, ProofHolder> {
    Table::of(holders)
        .left(Phrase("node"), |holder| &holder.name)
        .left(Phrase("site"), |holder| &holder.site)
        .left(Phrase("country"), |holder| &holder.country)
        .left(Phrase("medium"), |holder| &holder.medium)
        .left(Phrase("off-site"), |holder| Cell::yes_or_no(lang, holder.off_site))
        .left(Phrase("state"), |holder| answer_cell(holder.answer(), lang))
        .number(Phrase("chunks"), |holder| holder.held_chunks.to_string())
        .number(Phrase("size"), |holder| format_size(lang, holder.held_bytes))
        .number(Phrase("missing"), |holder| Cell::count(holder.lost_chunks + holder.awaited_chunks, Tone::Bad))
        .number(Phrase("proved"), |holder| {
            Cell::new(
                format!("{}/{}", holder.proved, holder.challenged),
                if holder.proved < holder.challenged { Tone::Bad } else { Tone::Plain },
            )
        })
        .number(Phrase("checked"), |holder| format_age(holder.check_age_ms))
        .left(Phrase("same-state"), |holder| Cell::yes_or_no(lang, holder.state_agrees))
        .wide(Phrase("disk"), |holder| format!("{:.12}", ids::hex(&holder.disk_id)))
}

/// Returns the lines that count the copies of each kind of object, and that say why the rule does not hold.
fn describe_objects_and_findings(proof: &Proof, lang: Lang) -> Vec<String> {
    let counts = proof.objects.iter().map(|objects| {
        if objects.kind == "images" && objects.objects == 0 {
            return say!(lang, "cli-proof-without-images");
        }
        say!(
            lang,
            "cli-proof-objects",
            kind = objects.kind,
            objects = objects.objects,
            copies = objects.copies_least,
            media = objects.media_least,
            off_site = objects.off_site_least,
            short = objects.without_three.max(objects.without_two).max(objects.without_one)
        )
    });
    let mut lines = Vec::from_iter(counts);
    let node_name = |id: u64| {
        let holder = proof.holders.iter().find(|holder| holder.node_id == id);
        holder.map_or_else(|| id.to_string(), |holder| holder.name.clone())
    };
    let groups = group_findings(&proof.findings);
    let shown_count: u64 = groups.iter().take(FINDINGS_SHOWN_MAX).map(|(_, count)| count).sum();
    for (finding, count) in groups.into_iter().take(FINDINGS_SHOWN_MAX) {
        let image = Some(ids::format_id(&finding.image_id)).filter(|id| !id.is_empty());
        let kind = finding.kind().as_str_name().trim_start_matches("FINDING_KIND_").to_lowercase();
        lines.push(say!(lang, "cli-proof-finding", kind, node = node_name(finding.node_id), image, count));
    }
    if proof.findings_total > shown_count {
        lines.push(say!(lang, "cli-more-findings", count = proof.findings_total - shown_count));
    }
    if proof.verdict() == Verdict::DoesNotHold && proof.findings.is_empty() {
        let has_nodes = proof.holders.len() >= 3 && proof.holders.iter().any(|holder| holder.off_site);
        let medium = proof.holders.first().map_or("", |holder| &holder.medium);
        lines.push(if !has_nodes {
            say!(lang, "cli-too-few-nodes")
        } else if proof.holders.iter().all(|holder| holder.medium == medium) {
            format!("{} → {}", say!(lang, "finding-one-medium", medium), say!(lang, "finding-one-medium.fix"))
        } else {
            say!(lang, "cli-too-few-copies")
        });
    }
    lines
}

fn proof_report(proof: &Proof, backups: &[ArchiveCopy], reader: &Formatter<'_>) -> Report {
    let lang = reader.lang;
    let objects = proof.objects.iter().map(|of| {
        object! {
            kind: &str = &of.kind,
            objects: u64 = of.objects,
            bytes: u64 = of.bytes,
            fewest_copies: u32 = of.copies_least,
            fewest_media: u32 = of.media_least,
            fewest_off_site: u32 = of.off_site_least,
            without_three_copies: u64 = of.without_three,
            without_two_media: u64 = of.without_two,
            without_off_site_copy: u64 = of.without_one,
        }
    });
    let findings = proof.findings.iter().map(|finding| {
        object! {
            kind: &str = finding_json_key(finding.kind()),
            node_id: u64 = finding.node_id,
            image_id: String = ids::format_id(&finding.image_id),
            chunk_id: String = ids::hex(&finding.chunk_id),
        }
    });
    let (word, _) = verdict_word(proof.verdict());
    let mut footer = describe_objects_and_findings(proof, lang);
    let until_ms = |copy: &ArchiveCopy| copy.period.unwrap_or_default().to_ms;
    let offline = backups.iter().filter(|copy| copy.offline && copy.restorable).max_by_key(|copy| until_ms(copy));
    let loss_ms = |copy| u64::try_from(proof.made_ms - until_ms(copy)).unwrap_or(0);
    footer.extend(backups.iter().map(|copy| reader.describe_last_checks(copy)));
    footer.push(match offline {
        Some(copy) => {
            let until = reader.format_time(until_ms(copy));
            say!(lang, "backup-total-loss", age = format_span(loss_ms(copy)), until)
        }
        None => say!(lang, "backup-total-loss-of-all"),
    });
    footer.push(format!("3-2-1: {}", lang.localize(word)));
    let head = object! {
        verdict: &str = verdict_json_key(proof.verdict()),
        cluster: &str = proof.cluster_name.as_str(),
        cluster_id: String = ids::format_id(&proof.cluster_id),
        made_at: Option<String> = time::rfc3339(proof.made_ms),
        made_by: Object = object! { node_id: u64 = proof.node_id, name: &str = &proof.node_name },
        applied_index: u64 = proof.applied_index,
        linearizable: bool = proof.linearizable,
        challenge_chunks: u32 = proof.challenge_chunks,
        check_age_max_ms: u64 = proof.check_age_ms_max,
        took_ms: u64 = proof.took_ms,
        objects: Vec<Object> = objects.collect(),
        backups: Vec<Object> = backups.iter().map(copy_json).collect(),
        offline_backup_id: Option<String> = offline.map(|copy| ids::hex(&copy.id)),
        total_loss_ms: Option<u64> = offline.map(loss_ms),
        findings_total: u64 = proof.findings_total,
        findings: Vec<Object> = findings.collect(),
    };
    let table = holder_table(&proof.holders, lang).with_footer(footer).with_title(proof.cluster_name.clone());
    Report::many("compliance_321", "holders", proof.holders.iter().map(holder_json), table).with_head(head)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed proofs for golden files.
    use super::*;
    use crate::backup::view::samples::sample_disk;
    use crate::golden::zone;
    use crate::golden::{SAMPLE_TIME_MS, id};
    use plantao_proto::admin::v1::ProofObjects;

    fn holder(node_id: u64, name: &str, medium: &str) -> ProofHolder {
        ProofHolder {
            node_id,
            name: name.into(),
            site: name.into(),
            country: "BR".into(),
            medium: medium.into(),
            off_site: node_id == 3,
            disk_id: vec![u8::try_from(node_id).unwrap_or(0); 32].into(),
            answer: HolderAnswer::Answered.into(),
            expected_chunks: 120,
            expected_bytes: 125_000_000,
            held_chunks: 120,
            held_bytes: 125_000_000,
            check_age_ms: 3 * DAY_MS,
            challenged: 120,
            proved: 120,
            applied_index: 918_204,
            state_check_age_ms: 4_000_000,
            state_agrees: true,
            ..ProofHolder::default()
        }
    }

    fn proof() -> Proof {
        let objects = |kind: &str, objects, bytes| ProofObjects {
            kind: kind.into(),
            objects,
            bytes,
            copies_least: 3,
            media_least: 2,
            off_site_least: 1,
            ..ProofObjects::default()
        };
        Proof {
            cluster_id: id(9),
            cluster_name: "estetica-sul".into(),
            node_id: 1,
            node_name: "centro".into(),
            made_ms: SAMPLE_TIME_MS,
            applied_index: 918_204,
            linearizable: true,
            challenge_chunks: 460,
            check_age_ms_max: 45 * DAY_MS,
            verdict: Verdict::Holds.into(),
            holders: vec![holder(1, "centro", "ssd"), holder(2, "jardins", "ssd"), holder(3, "cofre", "hdd")],
            objects: vec![objects("images", 32, 120_000_000), objects("state", 17_000, 0)],
            took_ms: 431,
            ..Proof::default()
        }
    }

    pub(crate) fn rule_met_report(lang: Lang) -> Report {
        proof_report(&proof(), &[sample_disk(3)], &Formatter { lang, zone: &zone() })
    }

    pub(crate) fn rule_violated_report(lang: Lang) -> Report {
        let mut proof = proof();
        proof.objects.push(ProofObjects { kind: "backups".into(), objects: 740, ..proof.objects[0].clone() });
        proof.verdict = Verdict::DoesNotHold.into();
        proof.objects[0].copies_least = 2;
        proof.objects[0].off_site_least = 0;
        (proof.objects[0].without_three, proof.objects[0].without_one) = (12, 12);
        let cofre = &mut proof.holders[2];
        (cofre.answer, cofre.proved) = (HolderAnswer::Refuted.into(), 108);
        proof.holders[1].lost_chunks = 1;
        let finding = |kind: FindingKind, node_id, image| ProofFinding {
            kind: kind.into(),
            node_id,
            image_id: image,
            chunk_id: vec![7; 32].into(),
        };
        proof.findings = vec![finding(FindingKind::Lost, 2, id(4))];
        proof.findings.extend((0..12).map(|_| finding(FindingKind::Refuted, 3, Default::default())));
        proof.findings_total = 13;
        proof_report(&proof, &[sample_disk(0)], &Formatter { lang, zone: &zone() })
    }
}
