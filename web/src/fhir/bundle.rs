//! Batches, whose entries succeed or fail one by one, and transactions, which are one write.

use super::issue::FhirError;
use super::program::CallingProgram;
use super::reply::{FhirReply, bundle};
use super::route::Interaction;
use super::write;
use plantao_fhir::served::ResourceMembers;
use plantao_fhir::validation::ValidResource;
use serde_json::json;
use serde_json::value::RawValue;

/// The most entries that a node accepts in one call.
const ENTRIES_MAX: usize = 256;
/// Once the response to a batch exceeds this size, it includes no further resources.
const ANSWER_BYTES_MAX: usize = 1 << 20;

pub(super) async fn process_bundle(program: &CallingProgram, sent: ValidResource) -> Result<FhirReply, FhirError> {
    let (kind, entries) = tokio::task::block_in_place(|| parse_bundle(sent))?;
    let answers =
        if kind == "batch" { run_batch(program, entries).await } else { run_transaction(program, entries).await? };
    Ok(bundle(json!({ "type": format!("{kind}-response") }), &answers))
}

fn parse_bundle(sent: ValidResource) -> Result<(&'static str, Vec<ResourceMembers>), FhirError> {
    let members = ResourceMembers::parse(sent.json.as_bytes());
    drop(sent.json);
    let kind = ["batch", "transaction"].into_iter().find(|kind| members.get("type") == *kind);
    let kind = kind.ok_or_else(|| {
        FhirError::new(400, "this is no Bundle of type batch or transaction", "post a resource to its type")
    })?;
    let entries: Vec<&RawValue> = serde_json::from_str(members.raw_json("entry").unwrap_or("[]")).unwrap_or_default();
    if entries.len() > ENTRIES_MAX {
        return Err(FhirError::new(413, format!("the Bundle has more than {ENTRIES_MAX} entries"), "split it"));
    }
    Ok((kind, entries.into_iter().map(|entry| ResourceMembers::parse(entry.get().as_bytes())).collect()))
}

fn parse_entry(program: &CallingProgram, entry: ResourceMembers) -> Result<Interaction, FhirError> {
    let request = entry.get("request");
    if request.is_null() {
        return Err(FhirError::new(400, "this entry has no request", "give it request.method and request.url"));
    }
    let text = |name: &str| request[name].as_str().unwrap_or_default();
    let address = text("url").trim_start_matches(&program.base);
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let mut interaction = Interaction::new(text("method"), path.trim_matches('/'), query)?;
    (interaction.if_match, interaction.if_none_exist) = (text("ifMatch").to_owned(), text("ifNoneExist").to_owned());
    interaction.resource = entry.raw_json("resource").map(|json| ValidResource::new(json.as_bytes())).transpose()?;
    Ok(interaction)
}

async fn run_batch(program: &CallingProgram, entries: Vec<ResourceMembers>) -> Vec<String> {
    let mut answers = Vec::new();
    let mut bytes = 0;
    let mut is_cluster_lost = false;
    for entry in entries {
        let is_full = bytes > ANSWER_BYTES_MAX;
        let answer = match parse_entry(program, entry) {
            // Once the cluster is unavailable, the remaining entries fail at once. Each would otherwise wait for its own timeout.
            _ if is_cluster_lost => Err(FhirError::unavailable()),
            Ok(asked) if is_full && !asked.is_write() => {
                Err(FhirError::new(413, "the answer is full", "ask for this in another batch"))
            }
            Ok(asked) => asked.execute(program).await,
            Err(issue) => Err(issue),
        };
        answers.push(match answer {
            Ok(mut reply) => {
                bytes += reply.resource.len();
                if is_full {
                    reply.resource.clear();
                }
                reply.to_bundle_entry()
            }
            Err(issue) => {
                is_cluster_lost = issue.status >= 503;
                json!({ "response": { "status": issue.status.to_string(), "outcome": issue.operation_outcome() } })
                    .to_string()
            }
        });
    }
    answers
}

async fn run_transaction(program: &CallingProgram, entries: Vec<ResourceMembers>) -> Result<Vec<String>, FhirError> {
    let sent = entries.into_iter().enumerate().map(|(index, entry)| {
        let full_url = entry.get("fullUrl").as_str().map(str::to_owned);
        let sent = parse_entry(program, entry).and_then(Interaction::into_write);
        sent.map(|sent| (full_url, sent)).map_err(|issue| issue.in_bundle_entry(index))
    });
    let sent = sent.collect::<Result<Vec<_>, _>>()?;
    Ok(write::write_transaction(program, &sent).await?.iter().map(FhirReply::to_bundle_entry).collect())
}
