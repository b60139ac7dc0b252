//! What status, metrics, e-mail and the page *Proteção* say about the sources of regular imports. No personal data.

use crate::monitoring::finding::{Finding, kinds};
use plantao_domain::ViewFault;
use plantao_domain::rows::{self, Shortfall};
use plantao_node_data::requests::Requests;
use plantao_text::protection::{LeftOut, Source};

kinds! {
    IMPORT_LATE(name): Fault(Soon) => {
        code: code::IMPORT_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "theregularimportfrom{name}islate,andthestoreddataisnotaffected", mail: Sent,
        topic: "network-source-#", letter: Some(|it| Trouble::late_source(&it.subject)), task: tasks::IMPORT,
    };
    IMPORT_INCOMPLETE(name, problems, tables): Fault(Soon) => {
        code: code::IMPORT_INCOMPLETE, claim: Some(Restorable), scope: Leader,
        checksum_of: "thelastimportfrom{name}isincomplete(rowsorfilesleftout:{problems};tablesthatstopped:{tables})",
        mail: Sent, topic: "network-left-out-#", letter: Some(incomplete_letter), task: tasks::IMPORT,
    };
}

/// Returns the late imports, and then those that left something out.
pub(crate) fn faults(requests: &Requests) -> Result<Vec<Finding>, ViewFault> {
    let late = late(requests)?.into_iter().map(|name| IMPORT_LATE.with([&name]).about(0, &name));
    let incomplete = left_out(requests)?.into_iter().map(|left| {
        IMPORT_INCOMPLETE.with([&left.source, &left.problems, &left.stopped_tables]).about(0, &left.source)
    });
    Ok(late.chain(incomplete).collect())
}

fn incomplete_letter(finding: &Finding) -> plantao_text::notices::Trouble {
    let (problems, stopped_tables) = (finding.value("problems").parse(), finding.value("tables").parse());
    plantao_text::notices::Trouble::incomplete_import(&LeftOut {
        source: finding.subject.clone(),
        problems: problems.unwrap_or_default(),
        stopped_tables: stopped_tables.unwrap_or_default(),
    })
}

/// The sources that are expected again, by name.
pub(crate) fn regular(requests: &Requests) -> Result<Vec<Source>, ViewFault> {
    let now = requests.consensus().time();
    let sources = rows::regular_sources(&**requests.state())?.into_iter();
    Ok(sources
        .map(|(name, row)| Source { name, ms_ago: now.millis() - row.last.millis(), is_late: row.is_late(now) })
        .collect())
}

/// Returns the names of the sources whose next export is overdue.
pub(crate) fn late(requests: &Requests) -> Result<Vec<String>, ViewFault> {
    Ok(regular(requests)?.into_iter().filter(|source| source.is_late).map(|source| source.name).collect())
}

/// The sources whose newest unattended import left something out.
pub(crate) fn left_out(requests: &Requests) -> Result<Vec<LeftOut>, ViewFault> {
    let all =
        rows::source_memories(&**requests.state())?.into_iter().map(|(source, memory)| (source, memory.shortfall));
    let short = all.filter(|(_, shortfall)| *shortfall != Shortfall::default());
    Ok(short
        .map(|(source, Shortfall { problems, stopped_tables })| LeftOut { source, problems, stopped_tables })
        .collect())
}
