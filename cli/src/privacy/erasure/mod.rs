//! `plantao erasure`: the state and the proof of erasures, and the erasure list (docs/decisions/security.md). Requesting and
//! confirming an erasure need a person's session, so only the web app does that.

pub(crate) mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input;
use crate::output::files;
use crate::output::pages::{self, RunbookPage};
use crate::session::calls::ClusterCalls;
use crate::session::{Session, ids};
use clap::{Args, Subcommand};
use itertools::Itertools;
use plantao_messages::say;
use plantao_net::id::Id;
use plantao_proto::public::v1::declare_destroyed_request::Place;
use plantao_proto::public::v1::{self, ErasurePlace, ErasureStage, PlaceKind, PlaceState};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

/// The largest erasure list that a node accepts.
const LIST_BYTES_MAX: u64 = 1 << 20;
/// How many reports are searched for the name of a node or a copy. A number or an id needs no search.
const REPORTS_MAX: usize = 50;

/// The commands about erasures.
#[derive(Debug, Subcommand)]
pub(crate) enum ErasureCommand {
    #[command(about = "help-erasure-list")]
    List,
    #[command(about = "help-erasure-report")]
    Report {
        #[arg(help = "help-erasure-report-number")]
        number: u32,
        #[arg(long, value_name = "DIR", help = "help-erasure-report-out")]
        out: Option<PathBuf>,
    },
    #[command(about = "help-erasure-cancel")]
    Cancel {
        #[arg(help = "help-erasure-report-number")]
        number: u32,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
    #[command(about = "help-erasure-save-list")]
    SaveList {
        #[arg(long, value_name = "FILE", help = "help-erasure-save-list-out")]
        out: PathBuf,
    },
    #[command(about = "help-erasure-load-list")]
    LoadList {
        #[arg(required_unless_present = "none", help = "help-erasure-load-list-file")]
        file: Option<PathBuf>,
        #[arg(long, conflicts_with = "file", help = "help-erasure-load-list-none")]
        none: bool,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
    #[command(about = "help-erasure-destroyed")]
    Destroyed(DisposalArgs),
    #[command(about = "help-erasure-stolen")]
    Stolen(DisposalArgs),
    #[command(about = "help-erasure-release")]
    Release {
        #[arg(help = "help-of-patient")]
        patient: String,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct DisposalArgs {
    #[arg(
        long,
        value_name = "NODE",
        required_unless_present = "copy",
        conflicts_with = "copy",
        help = "help-erasure-destroyed-node"
    )]
    node: Option<String>,
    #[arg(long, value_name = "NAME", help = "help-erasure-destroyed-copy")]
    copy: Option<String>,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Disposal {
    Destroyed,
    Stolen,
}

pub(crate) async fn run(command: ErasureCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    let lang = session.out.lang;
    match command {
        ErasureCommand::List => {
            let privacy = cluster.privacy_state().await?;
            let (at, erasures) = cluster.erasures().await?;
            session.print_list(&view::list_report(&session.formatter(), at.as_ref(), &privacy, &erasures))
        }
        ErasureCommand::Report { number, out } => show_erasure_report(number, out.as_deref(), &cluster, session).await,
        ErasureCommand::Cancel { number, yes } => {
            session.confirm(yes, &text!("erasure-ask-cancel", number))?;
            let request = v1::CancelErasureRequest { header: None, number };
            let written = cluster.cancel_erasure(&session.new_write_header()?, request).await?;
            session.print_list(&view::change_report(lang, "erasure.cancel", written.changed))
        }
        ErasureCommand::SaveList { out } => {
            save_atomically(&out, cluster.erasure_list().await?)?;
            session.print_list(&view::erasure_list_saved_report(lang, &out.display().to_string()))
        }
        ErasureCommand::LoadList { file, yes, .. } => load_erasure_list(file.as_deref(), yes, &cluster, session).await,
        ErasureCommand::Destroyed(args) => declare_disposal(args, Disposal::Destroyed, session).await,
        ErasureCommand::Stolen(args) => declare_disposal(args, Disposal::Stolen, session).await,
        ErasureCommand::Release { patient, yes } => {
            let patient_id = ids::resolve_patient_label(&cluster, &patient).await?.to_wire();
            session.confirm(yes, &text!("erasure-ask-release", patient))?;
            let request = v1::ReleasePatientRequest { header: None, patient_id };
            let written = cluster.release_patient(&session.new_write_header()?, request).await?;
            session.print_list(&view::change_report(lang, "erasure.release", written.changed))
        }
    }
}

async fn show_erasure_report(
    number: u32,
    out: Option<&Path>,
    cluster: &ClusterCalls,
    session: &Session,
) -> Result<Exit> {
    let signed = match cluster.erasure_report(number).await {
        // The number is the request's only field, so it must be the invalid value.
        Err(Failure::Invalid { .. }) => {
            return Err(Failure::bad_value("NUMBER", say!(session.out.lang, "erasure-no-report-yet")));
        }
        signed => signed?,
    };
    let contents = [signed.report.as_bytes(), &signed.signature, signed.public_key_pem.as_bytes()];
    let files = out.map(|out| files::write_signed_report(out, &format!("erasure-{number}"), contents)).transpose()?;
    session.out.print_report(&view::erasure_report(&session.formatter(), &signed, files.as_ref()))?;
    Ok(if signed.complete { Exit::Done } else { Exit::GoalNotMet })
}

/// Replaces the file atomically, so that a crash leaves the older list.
fn save_atomically(path: &Path, text: String) -> Result<()> {
    let named = path.file_name().and_then(|name| name.to_str()).zip(path.parent());
    let (file, directory) = named
        .ok_or_else(|| Failure::WriteFile { path: path.into(), source: std::io::ErrorKind::InvalidInput.into() })?;
    let page = RunbookPage { file: file.into(), title: String::new(), text };
    let force = true;
    pages::write_pages("erasure_list", directory, &[page], force).map(drop)
}

async fn load_erasure_list(file: Option<&Path>, yes: bool, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let list = file.map(|file| input::read_file(file, LIST_BYTES_MAX)).transpose()?;
    // A node would take an empty file as the declaration that no list exists.
    if list.as_ref().is_some_and(Vec::is_empty) {
        return Err(Failure::bad_value("FILE", Phrase("cli-erasure-list-empty")));
    }
    let question = file.map(|file| text!("erasure-ask-load", file = file.display()));
    session.confirm(yes, &question.unwrap_or(text!("erasure-ask-no-list")))?;
    let loaded = cluster.load_erasure_list(list.unwrap_or_default()).await?;
    session.print_list(&view::erasure_list_loaded_report(&session.formatter(), &loaded))
}

async fn declare_disposal(args: DisposalArgs, disposal: Disposal, session: &Session) -> Result<Exit> {
    let cluster = session.operator_cluster()?;
    let lang = session.out.lang;
    let (what, text) = match args.node {
        Some(node) => (Phrase("node"), node),
        None => (Phrase("disk"), args.copy.unwrap_or_default()),
    };
    let place = match (what, text.parse::<u64>(), text.parse::<Id>()) {
        (Phrase("node"), Ok(number), _) => Place::NodeId(number),
        (Phrase("disk"), _, Ok(id)) => Place::CopyId(id.to_wire()),
        _ => match resolve_node_or_copy(what, &text, &fetch_erasure_places(&cluster).await?) {
            // Until a patient is erased, no report names the copy, so the node resolves the id.
            Err(failure @ Failure::NotFound { what: Phrase("disk"), .. }) => {
                parse_short_copy_id(&text).ok_or(failure)?
            }
            resolved => resolved?,
        },
    };
    let (action, question) = match disposal {
        Disposal::Destroyed => ("erasure.destroyed", say!(lang, "erasure-ask-destroyed", name = text)),
        Disposal::Stolen => ("erasure.stolen", say!(lang, "erasure-ask-stolen", name = text)),
    };
    session.confirm_yes_or_no(args.yes, &question)?;
    let request =
        v1::DeclareDestroyedRequest { header: None, place: Some(place), stolen: disposal == Disposal::Stolen };
    let written = cluster.declare_destroyed(&session.new_write_header()?, request).await?;
    session.print_list(&view::change_report(lang, action, written.changed))
}

/// Parses the first eight or more digits of a copy's id.
fn parse_short_copy_id(text: &str) -> Option<Place> {
    let start = data_encoding::HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?;
    (4..16).contains(&start.len()).then(|| Place::CopyId(start.into()))
}

/// Collects nodes and copies from the erasure reports, because only the reports name those that are out of use.
async fn fetch_erasure_places(cluster: &ClusterCalls) -> Result<Vec<ErasurePlace>> {
    let (_, erasures) = cluster.erasures().await?;
    let mut places = Vec::new();
    for erasure in erasures.iter().filter(|one| one.stage() == ErasureStage::Erased).take(REPORTS_MAX) {
        places.extend(cluster.erasure_report(erasure.number).await?.places);
    }
    Ok(places.into_iter().unique_by(view::place_id).collect())
}

/// Resolves a name. A replacement often has its predecessor's name, so the retired node or copy that awaits erasure wins.
fn resolve_node_or_copy(what: Phrase, text: &str, places: &[ErasurePlace]) -> Result<Place> {
    let is_node = |place: &ErasurePlace| place.kind() == PlaceKind::Node;
    let rank = |place: &ErasurePlace| (!place.in_use, place.state() == PlaceState::Waiting);
    // `backup status` shows the first eight digits of a copy's id.
    let is_named = |place: &ErasurePlace| {
        let on_disk = place.label.rsplit_once(" (").map_or("", |(name, _)| name);
        [&*place.name, &place.label, on_disk].contains(&text)
            || text.len() >= 8 && view::place_id(place).starts_with(text)
    };
    let named = places.iter().filter(|place| is_node(place) == (what == Phrase("node")) && is_named(place));
    let place = ids::only_match(what, text, &named.max_set_by_key(|place| rank(place)), view::place_id)?;
    Ok(if is_node(place) { Place::NodeId(place.node_id) } else { Place::CopyId(place.copy_id.clone()) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_resolves_to_the_removed_node_and_ambiguity_is_refused() {
        let removed = |node_id| ErasurePlace {
            kind: PlaceKind::Node.into(),
            state: PlaceState::Waiting.into(),
            name: "centro".into(),
            node_id,
            ..ErasurePlace::default()
        };
        let places = [removed(1), ErasurePlace { in_use: true, ..removed(4) }, removed(2)];
        assert!(matches!(resolve_node_or_copy(Phrase("node"), "centro", &places[..2]), Ok(Place::NodeId(1))));
        assert!(matches!(resolve_node_or_copy(Phrase("node"), "centro", &places), Err(Failure::AmbiguousId { .. })));
        assert!(matches!(resolve_node_or_copy(Phrase("disk"), "centro", &places), Err(Failure::NotFound { .. })));
    }
}
