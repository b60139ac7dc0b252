//! Batches, whose entries succeed or fail one by one, and transactions, which are one write.

use super::issue::Issue;
use super::program::Program;
use super::reply::{Reply, bundle};
use super::route::Interaction;
use super::write;
use plantao_fhir::served::Members;
use plantao_fhir::validation::ValidResource;
use serde_json::json;
use serde_json::value::RawValue;

/// The most entries that a node accepts in one call.
const ENTRIES_MAX: usize = 256;
/// Once the response to a batch exceeds this size, it includes no further resources.
const ANSWER_BYTES_MAX: usize = 1 << 20;

pub(super) async fn answer(program: &Program, sent: ValidResource) -> Result<Reply, Issue> {
    let (kind, entries) = tokio::task::block_in_place(|| parse_bundle(sent))?;
    let answers = if kind == "batch" { batch(program, entries).await } else { transaction(program, entries).await? };
    Ok(bundle(json!({ "type": format!("{kind}-response") }), &answers))
}

fn parse_bundle(sent: ValidResource) -> Result<(&'static str, Vec<Members>), Issue> {
    let members = Members::parse(sent.json.as_bytes());
    drop(sent.json);
    let kind = ["batch", "transaction"].into_iter().find(|kind| members.get("type") == *kind);
    let kind = kind.ok_or_else(|| {
        Issue::new(400, "this is no Bundle of type batch or transaction", "post a resource to its type")
    })?;
    let entries: Vec<&RawValue> = serde_json::from_str(members.raw("entry").unwrap_or("[]")).unwrap_or_default();
    if entries.len() > ENTRIES_MAX {
        return Err(Issue::new(413, format!("the Bundle has more than {ENTRIES_MAX} entries"), "split it"));
    }
    Ok((kind, entries.into_iter().map(|entry| Members::parse(entry.get().as_bytes())).collect()))
}

fn interaction(program: &Program, entry: Members) -> Result<Interaction, Issue> {
    let request = entry.get("request");
    if request.is_null() {
        return Err(Issue::new(400, "this entry has no request", "give it request.method and request.url"));
    }
    let text = |name: &str| request[name].as_str().unwrap_or_default();
    let address = text("url").trim_start_matches(&program.base);
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let mut interaction = Interaction::new(text("method"), path.trim_matches('/'), query)?;
    (interaction.if_match, interaction.if_none_exist) = (text("ifMatch").to_owned(), text("ifNoneExist").to_owned());
    interaction.resource = entry.raw("resource").map(|json| ValidResource::new(json.as_bytes())).transpose()?;
    Ok(interaction)
}

async fn batch(program: &Program, entries: Vec<Members>) -> Vec<String> {
    let mut answers = Vec::new();
    let mut bytes = 0;
    let mut is_cluster_lost = false;
    for entry in entries {
        let is_full = bytes > ANSWER_BYTES_MAX;
        let answer = match interaction(program, entry) {
            // Once the cluster is unavailable, the remaining entries fail at once. Each would otherwise wait for its own timeout.
            _ if is_cluster_lost => Err(Issue::unavailable()),
            Ok(asked) if is_full && !asked.is_write() => {
                Err(Issue::new(413, "the answer is full", "ask for this in another batch"))
            }
            Ok(asked) => asked.answer(program).await,
            Err(issue) => Err(issue),
        };
        answers.push(match answer {
            Ok(mut reply) => {
                bytes += reply.resource.len();
                if is_full {
                    reply.resource.clear();
                }
                reply.entry()
            }
            Err(issue) => {
                is_cluster_lost = issue.status >= 503;
                json!({ "response": { "status": issue.status.to_string(), "outcome": issue.outcome() } }).to_string()
            }
        });
    }
    answers
}

async fn transaction(program: &Program, entries: Vec<Members>) -> Result<Vec<String>, Issue> {
    let sent = entries.into_iter().enumerate().map(|(index, entry)| {
        let full_url = entry.get("fullUrl").as_str().map(str::to_owned);
        let sent = interaction(program, entry).and_then(Interaction::into_write);
        sent.map(|sent| (full_url, sent)).map_err(|issue| issue.in_entry(index))
    });
    let sent = sent.collect::<Result<Vec<_>, _>>()?;
    Ok(write::transaction(program, &sent).await?.iter().map(Reply::entry).collect())
}
