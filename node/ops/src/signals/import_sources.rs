//! What status, metrics, e-mail and the page *Proteção* say about the sources of regular imports. No personal data.

use crate::signals::finding::{Finding, kinds};
use plantao_messages::protection::{ImportSourceFacts, IncompleteImport};
use plantao_node_clinic::pipeline::Requests;
use plantao_node_rules::rows::ImportOmissionCounts;
use plantao_node_rules::{ViewFault, rows};

kinds! {
    IMPORT_LATE(name): Fault(Soon) => {
        code: code::IMPORT_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "theregularimportfrom{name}islate,andthestoreddataisnotaffected", mail: Sent,
        topic: "network-source-#", notice: Some(|it| ProblemNotice::late_import_source(&it.subject)), task: tasks::IMPORT_LATE,
    };
    IMPORT_INCOMPLETE(name, problems, tables): Fault(Soon) => {
        code: code::IMPORT_INCOMPLETE, claim: Some(Restorable), scope: Leader,
        checksum_of: "thelastimportfrom{name}isincomplete(rowsorfilesleftout:{problems};tablesthatstopped:{tables})",
        mail: Sent, topic: "network-left-out-#", notice: Some(incomplete_import_notice), task: tasks::IMPORT_LATE,
    };
}

/// Returns the late imports, and then those that left something out.
pub(crate) fn import_faults(requests: &Requests) -> Result<Vec<Finding>, ViewFault> {
    let late = late_sources(requests)?.into_iter().map(|name| IMPORT_LATE.with([&name]).about(0, &name));
    let incomplete = incomplete_sources(requests)?.into_iter().map(|left| {
        IMPORT_INCOMPLETE.with([&left.source, &left.problems, &left.stopped_tables]).about(0, &left.source)
    });
    Ok(late.chain(incomplete).collect())
}

fn incomplete_import_notice(finding: &Finding) -> plantao_messages::notices::ProblemNotice {
    let problems = finding.named_value("problems").parse().unwrap_or_default();
    let stopped_tables = finding.named_value("tables").parse().unwrap_or_default();
    let import = IncompleteImport { source: finding.subject.clone(), problems, stopped_tables };
    plantao_messages::notices::ProblemNotice::incomplete_import(&import)
}

/// The sources that are expected again, by name.
pub(crate) fn regular_sources(requests: &Requests) -> Result<Vec<ImportSourceFacts>, ViewFault> {
    let now = requests.consensus().cluster_time();
    let sources = rows::regular_sources(&**requests.state())?.into_iter().map(|(name, row)| {
        let ms_ago = now.millis() - row.last_export_at.millis();
        ImportSourceFacts { name, ms_ago, is_late: row.is_late(now) }
    });
    Ok(sources.collect())
}

/// Returns the names of the sources whose next export is overdue.
pub(crate) fn late_sources(requests: &Requests) -> Result<Vec<String>, ViewFault> {
    Ok(regular_sources(requests)?.into_iter().filter(|source| source.is_late).map(|source| source.name).collect())
}

/// The sources whose newest unattended import left something out.
pub(crate) fn incomplete_sources(requests: &Requests) -> Result<Vec<IncompleteImport>, ViewFault> {
    let all = rows::source_states(&**requests.state())?.into_iter().map(|(source, memory)| (source, memory.shortfall));
    let short = all.filter(|(_, shortfall)| *shortfall != ImportOmissionCounts::default());
    let mut incomplete = Vec::new();
    for (source, ImportOmissionCounts { problems, stopped_tables }) in short {
        incomplete.push(IncompleteImport { source, problems, stopped_tables });
    }
    Ok(incomplete)
}
