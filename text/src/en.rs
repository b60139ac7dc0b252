//! English.

use super::{Finding, Lang, Named, ProvedKind, Say, Word};

/// Titles and states.
pub(crate) const fn word(word: Word) -> &'static str {
    match word {
        Word::Archive(word) => word.say(super::Lang::En),
        Word::Import(word) => word.say(super::Lang::En),
        Word::Desk(word) => word.say(super::Lang::En),
        Word::Erasure(word) => word.say(super::Lang::En),
        Word::Protect(word) => word.say(super::Lang::En),
        Word::Lock(word) => word.say(Lang::En),
        Word::Outbox(word) => word.say(super::Lang::En),
        Word::See(word) => super::see::word(super::Lang::En, word),
        Word::Lead(word) => word.text(Lang::En),
        Word::AccessRole => "role",
        Word::Action => "action",
        Word::Actor => "actor",
        Word::Address => "address",
        Word::AdminCertificate => "admin certificate",
        Word::AdminEndpoints => "admin endpoints",
        Word::AdminKey => "admin key",
        Word::AlreadySo => "already so, nothing changed",
        Word::KeptOther => "NOT stored: this id exists with other data, which was kept",
        Word::Applied => "applied",
        Word::Appointment => "appointment",
        Word::Arrived => "arrived",
        Word::At => "at",
        Word::Attention => "ATTENTION",
        Word::Author => "author",
        Word::Authored => "authored",
        Word::AwaitsSite => "awaits 2nd site",
        Word::BirthDate => "born",
        Word::Death => "died",
        Word::Booked => "booked",
        Word::Cancelled => "cancelled",
        Word::Certificate => "cert",
        Word::CertificateLeft => "certificate",
        Word::Chain => "chain",
        Word::Chunks => "chunks",
        Word::ClinicalImages => "clinical images",
        Word::Closed => "closed",
        Word::Cluster => "cluster",
        Word::Code => "code",
        Word::Committed => "committed",
        Word::Confirmed => "confirmed",
        Word::Consent => "consent",
        Word::Call | Word::Contact => "contact",
        Word::Content => "content",
        Word::Context => "context",
        Word::Copies => "copies",
        Word::Count => "count",
        Word::Country => "country",
        Word::Cpf => "CPF",
        Word::SocialName => "social name",
        Word::Damaged => "damaged",
        Word::Different => "different",
        Word::Document => "document",
        Word::Email => "e-mail",
        Word::Encaixe => "encaixe",
        Word::Service => "service",
        Word::End => "end",
        Word::Endpoints => "endpoints",
        Word::Engine => "engine",
        Word::Errors => "errors",
        Word::Exit => "exit code",
        Word::Failed => "failed",
        Word::File => "file",
        Word::Fingerprint => "fingerprint",
        Word::Fix => "what to do",
        Word::Head => "head",
        Word::Id => "id",
        Word::Identity => "identity",
        Word::Image => "image",
        Word::ImageAtRisk => "AT RISK",
        Word::ImageCommitted => "on two sites",
        Word::ImageProtected => "protected",
        Word::ImageReplicated => "replicated",
        Word::Index => "index",
        Word::Key => "key",
        Word::Kind => "kind",
        Word::Label => "label",
        Word::Levels => "levels",
        Word::Lag => "lag",
        Word::Marketing => "marketing",
        Word::Publication => "publication of photographs",
        Word::PersonalData => "handling of personal data",
        Word::Max => "max",
        Word::MediaType => "type",
        Word::Medium => "medium",
        Word::MegabytesPerSecond => "MB/s",
        Word::Module => "module",
        Word::Name => "name",
        Word::NewOnes => "new",
        Word::Answers => "answers",
        Word::WouldLose => "would lose ≥",
        Word::No => "no",
        Word::NoDate => "no date",
        Word::NoLeader => "NO LEADER",
        Word::NoQuorum => "NO QUORUM",
        Word::Electing => "ELECTING A LEADER",
        Word::Fragile => "NO SPARE",
        Word::WorkStopped => "WORK HAS STOPPED",
        Word::Remedy => "what to do",
        Word::NoShow => "no-show",
        Word::Node => "unit/node",
        Word::NotAfter => "valid until",
        Word::Now => "now",
        Word::NotAsked => "not asked",
        Word::NotDone => "failed",
        Word::NotStored => "NOT STORED",
        Word::Object => "object",
        Word::OffSite => "off-site",
        Word::Ok => "GOOD",
        Word::Operations => "operations",
        Word::OpsPerSecond => "operations/s",
        Word::Outcome => "outcome",
        Word::P50 => "p50",
        Word::P99 => "p99",
        Word::P999 => "p99.9",
        Word::Patient => "patient",
        Word::Phones => "telephones",
        Word::Placed => "placed",
        Word::Practitioner => "professional",
        Word::Proven => "proven",
        Word::Purposes => "purposes",
        Word::Read => "read",
        Word::Reason => "reason",
        Word::Receipt => "receipt",
        Word::Record => "record",
        Word::Refusal => "refusal",
        Word::Refused => "refused",
        Word::Remarks => "remarks",
        Word::Request => "request",
        Word::Research => "research",
        Word::Revoked => "revoked",
        Word::Role => "role",
        Word::RoleCandidate => "Candidate",
        Word::RoleLeader => "Leader",
        Word::RoleLearner => "Learner",
        Word::RoleUnknown => "?",
        Word::RoleVoter => "Voter",
        Word::Room => "room",
        Word::Roots => "roots",
        Word::Rows => "rows",
        Word::Seconds => "seconds",
        Word::Sequence => "sequence",
        Word::Serial => "serial",
        Word::Sha256 => "SHA-256",
        Word::Sharing => "sharing",
        Word::Site => "site",
        Word::Sites => "sites",
        Word::Size => "size",
        Word::Slug => "short name",
        Word::Start => "start",
        Word::State => "state",
        Word::StateActive => "active",
        Word::StateUnproved => "not counted",
        Word::StateBehind => "behind",
        Word::StateNoLeader => "no leader",
        Word::StateSealed => "no root key",
        Word::StateDiskFails => "disk fails",
        Word::StateSilent => "silent",
        Word::StateUpToDate => "up to date",
        Word::Stored => "stored",
        Word::Taken => "taken",
        Word::Term => "term",
        Word::Then => "goes back to",
        Word::Token => "token",
        Word::Treatment => "treatment",
        Word::Unchanged => "unchanged",
        Word::Unit => "unit",
        Word::UnknownOutcomes => "unknown outcomes",
        Word::Until => "until",
        Word::ValidFrom => "from",
        Word::Value => "value",
        Word::Version => "version",
        Word::Visit => "visit",
        Word::Withdrawn => "withdrawn",
        Word::RestorableUntil => "restorable until",
        Word::What => "what",
        Word::Whole => "intact",
        Word::Written => "written",
        Word::Yes => "yes",
        Word::Checked => "checked",
        Word::Disk => "disk",
        Word::DoesNotHold => "does not hold",
        Word::Holds => "holds",
        Word::HoldsSimulated => "holds (simulated media)",
        Word::Missing => "missing",
        Word::NoStore => "no directory",
        Word::Nodes => "nodes",
        Word::Proved => "proved",
        Word::PublicKey => "public key",
        Word::Refuted => "refuted",
        Word::SameState => "same state",
        Word::ThreeTwoOne => "3-2-1",
    }
}

/// Sentences.
pub(crate) fn say(say: &Say) -> String {
    match say {
        Say::See(see) => super::see::say(super::Lang::En, see),
        Say::Lead(say) => say.text(Lang::En),
        Say::NothingFound => "Nothing found.".to_owned(),
        Say::Situation { word: state, voters, alive, spare } => {
            let spare = match spare {
                Some(0) if *voters < 3 => "no server may fail".to_owned(),
                Some(spare) => format!("can lose {spare} more"),
                None => "no majority".to_owned(),
            };
            format!("Situation: {} · quorum {alive}/{voters}, {spare}", word(*state))
        }
        Say::Copies(copies) => {
            let mut text = format!(
                "images on {} ({}): {} of {} chunks",
                copies.node, copies.medium, copies.received, copies.expected
            );
            text += " · ";
            text += &match copies.missing() {
                _ if copies.received >= copies.expected => "complete".to_owned(),
                (amount, Some(time)) => format!("lacks {amount}, about {time}"),
                (amount, None) => format!("lacks {amount}, time left unknown"),
            };
            if let Some(age) = copies.checked_ms {
                text += &format!(" · oldest check {} ago", super::span(age));
            }
            if let Some(bad) = copies.bad.filter(|bad| *bad > 0) {
                text += &format!(" · {} bad copies since its start", bad);
            }
            text
        }
        Say::NodeSilent { node, why } if why.is_empty() => {
            format!("■ {node}: does not answer → check that server and its internet link: systemctl status plantaod")
        }
        Say::NodeSilent { node, why } => {
            format!(
                "■ {node}: does not answer ({why}) → check that server and its internet link: systemctl status plantaod"
            )
        }
        Say::NodeUnreached { node, why } => format!(
            "▲ {node}: does not answer this computer ({why}), but answers the other nodes → plantao context show; plantao doctor"
        ),
        Say::NodeBehind { node, entries } => format!("▲ {node}: {entries} entries behind → plantao status -W"),
        Say::LinkCut(link) => {
            let (pair, test) = link.told("leader");
            format!(
                "■ link {pair} cut since {}, and both nodes are up → look at the internet links, the VPN and the \
                 firewall between them; on {test}",
                link.since
            )
        }
        Say::NodeSealed { node } => {
            format!(
                "▲ {node}: lacks the root key, and serves no patient data → plantao doctor says how to restore the key"
            )
        }
        Say::Electing => "▲ electing a leader: writes continue in a few seconds, and nothing is lost".to_owned(),
        Say::NoLeader => {
            "■ no node leads: nothing can be written → bring a stopped node back; reads go on with --stale".to_owned()
        }
        Say::Worded { node, code, english, .. } => crate::say::worded(node, *code, english),
        Say::ServerWarning { node, code, message, help } => format!("▲ {node}: {message} (PLT-{code:04}) → {help}"),
        Say::Plan { from, to, behind: Some(entries) } => {
            format!("Plan: {from} → {to}   entries to catch up: {entries}")
        }
        Say::Plan { from, to, behind: None } => format!("Plan: {from} → {to}"),
        Say::Planned(say) => format!("Plan: {}", say.text(Lang::En)),
        Say::AnyVoter => "any voter that is caught up".to_owned(),
        Say::Ask { label } => format!("Confirm on {label}? [y/N]"),
        Say::TypeName { of, name, label } => {
            let of = match of {
                Named::Node => "node",
                Named::Network => "cluster",
            };
            format!("This cannot be undone on {label}. Type the {of}'s name ({name}):")
        }
        Say::Before => "Before:".to_owned(),
        Say::After => "After:".to_owned(),
        Say::DigestsEqual { nodes, index } => format!("{nodes} nodes have identical data at index {index}."),
        Say::DigestsNotCompared { nodes } => {
            format!(
                "The nodes' data could not be compared at a common log index ({nodes} answered) → plantao digest --wait 60"
            )
        }
        Say::QuorumThere { answering, voters } => format!("There is a quorum: {answering} of {voters} voters answer."),
        Say::QuorumLost { answering, voters, latest } => format!(
            "No quorum: {answering} of {voters} voters answer; {latest} has the latest entry → try to start another voter; if \
             they never come back: plantao quorum recover or, with the node stopped, plantaod quorum show"
        ),
        Say::DigestMissing { node, why } => format!("■ {node}: does not answer ({why})"),
        Say::TrailWhole { entries } => format!("The audit trail is intact: {entries} entries."),
        Say::TokenOnce => {
            "The token is shown only once. Take it to the new node over a secure channel, and run: plantaod join"
                .to_owned()
        }
        Say::ContextAdded { name } => format!("Context {name} is saved → plantao status -c {name}"),
        Say::ContextUsed { name } => format!("Context {name} is the current one."),
        Say::ContextRemoved { name } => format!("Context {name} is removed; its certificates and keys stay."),
        Say::NotDue { due } => format!("Renewal is not due before {due} → add --now to renew all the same"),
        Say::Certificates(said) => said.told(super::Lang::En),
        Say::RootMade { directory } => {
            format!(
                "The certificate authority (CA) is in {directory}. Its key signs every certificate: keep it off the nodes, and make a copy."
            )
        }
        Say::NothingChanged => "Nothing changed: everything was there already.".to_owned(),
        Say::ImportDone => "Import done.".to_owned(),
        Say::ImportStopped { why } => {
            format!("Import stopped: {why} → plantao status, then repeat it: what is there already stays as it is")
        }
        Say::Issue { place, code: Some(code), why, help } => format!("▲ {place}: {why} (PLT-{code:04}) → {help}"),
        Say::Issue { place, code: None, why, help } => format!("▲ {place}: {why} → {help}"),
        Say::Conflicts { submitted, refused, accepted: 0, otherwise: 0 } => {
            format!("Conflicting bookings: {refused} of {submitted} refused, as they must be.")
        }
        Say::Conflicts { submitted, refused, accepted, otherwise } => format!(
            "■ Conflicting bookings: all {submitted} must be refused. Refused: {refused}; accepted: {accepted}; without a \
             certain answer: {otherwise} → -o json lists them"
        ),
        Say::ReadBack { endpoint, records } => {
            format!("{endpoint}: {records} documents read back byte by byte, all equal.")
        }
        Say::Watching { from } => format!("Watching from index {from}; Ctrl-C ends."),
        Say::MorePatients => "There are more: narrow the search.".to_owned(),
        Say::ReportWritten { file, signed: true } => {
            format!(
                "Report: {file}, signature: {file}.sig → openssl pkeyutl -verify -pubin -rawin -inkey KEY.pub -in {file} -sigfile {file}.sig"
            )
        }
        Say::ReportWritten { file, signed: false } => format!("Report: {file}"),
        Say::ProofObjects { kind: ProvedKind::Images, objects: 0, .. } => "Images: none.".to_owned(),
        Say::ProofObjects { kind, objects, copies, media, off_site, short } => {
            let kind = match kind {
                ProvedKind::Images => "Images",
                ProvedKind::State => "Agenda, records, audit (rows)",
                ProvedKind::Backups => "Backups of computers (files)",
            };
            let short = if *short == 0 { String::new() } else { format!("; {short} without enough copies") };
            format!("{kind}: {objects}; each at least {copies} copies, {media} media, {off_site} off-site{short}.")
        }
        Say::ProofFinding { kind, node, image, count } => {
            let times = if *count > 1 { format!(" ×{count}") } else { String::new() };
            let image = image.as_ref().map(|image| format!(" (image {image})")).unwrap_or_default();
            match kind {
                Finding::Lost => {
                    format!("■ {node}: a copy is gone{times}{image} → it is repaired by itself; look again in a minute")
                }
                Finding::Awaited => {
                    format!("▲ {node}: a copy is on its way{times}{image} → plantao status shows the backlog")
                }
                Finding::Refuted => {
                    format!(
                        "■ {node}: could not prove that it holds a chunk{times}{image} → check that node's \
                         disk; its copies do not count towards the 3-2-1 rule"
                    )
                }
                Finding::Overdue => {
                    format!("▲ {node}: the integrity check of its copies is overdue → raise chunks.scrub_rate there")
                }
                Finding::Silent => format!("■ {node}: does not answer → check that server and its internet link"),
                Finding::NoStore => {
                    format!("■ {node}: has no usable chunk directory → look at its log and its disk")
                }
                Finding::State => {
                    format!("■ {node}: its records could not be compared, or differ → plantao digest")
                }
            }
        }
        Say::MoreFindings { count } => format!("… and {count} more → -o json"),
        Say::SeeStatus => "look at the cluster: plantao status".to_owned(),
        Say::NotSet { setting } => format!("{setting} is not set"),
        Say::AddFlag { flag } => format!("add {flag}"),
        Say::HowToCheck { request_id, over: true, .. } => {
            format!(
                "the request has expired and cannot be applied any more: read the object to see whether it was applied earlier (request {request_id})"
            )
        }
        Say::HowToCheck { request_id, not_after, over: false } => {
            format!("repeat it with --request-id {request_id} --not-after {not_after}: it is done at most once")
        }
        Say::ImagesPut { images, unchanged, rate } => {
            let rate = *rate as f64 / 1e6;
            format!("{images} stored, {unchanged} were there already; {rate:.1} MB/s")
        }
        Say::ImagesReadBack { endpoint, images } => {
            format!("{endpoint}: {images} images read back, all with the SHA-256 of the file.")
        }
        Say::NoImage { path } => format!("▲ {path}: not an image, left out → pass this file by name to see why"),
        Say::OffSiteAwaited { waited_ms, late: true } => {
            format!("off-site copy LATE: missing for {}", super::span(*waited_ms))
        }
        Say::OffSiteAwaited { waited_ms, late: false } => {
            format!("awaits the off-site copy for {}", super::span(*waited_ms))
        }
        Say::ImageWhole => "The image is intact: its SHA-256 matches that of the uploaded file.".to_owned(),
        Say::ImageNotWhole => {
            "■ The image is NOT intact on this node → plantao image verify on another: --endpoint".to_owned()
        }
        Say::HeldBy { holder, slot: None } => format!("held by appointment {holder}"),
        Say::HeldBy { holder, slot: Some(slot) } => {
            format!("taken on {} from {} to {} (appointment {holder})", slot.day, slot.from, slot.to)
        }
        Say::Members(say) => say.say(super::Lang::En),
        Say::Upgrade(say) => say.say(super::Lang::En),
        Say::Restore(say) => say.say(super::Lang::En),
        Say::Quorum(say) => say.say(super::Lang::En),
    }
}
