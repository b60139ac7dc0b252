//! What status, metrics, e-mail and the page *Proteção* say about the sources of regular imports. No personal data.

use plantao_domain::ViewFault;
use plantao_domain::rows::{self, Shortfall};
use plantao_node_data::requests::Requests;
use plantao_text::protection::{LeftOut, Source};

/// The sources that are expected again, by name.
pub(crate) fn regular(requests: &Requests) -> Result<Vec<Source>, ViewFault> {
    let now = requests.consensus().time();
    let sources = rows::regular_sources(&**requests.state())?.into_iter();
    Ok(sources
        .map(|(name, row)| Source { name, ms_ago: now.millis() - row.last.millis(), is_late: row.is_late(now) })
        .collect())
}

/// The names of those whose next export is overdue.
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
