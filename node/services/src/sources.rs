//! What status, metrics, e-mail and the page *Proteção* say about the sources of regular imports. No personal data.

use plantao_domain::{ViewFault, rows};
use plantao_node_data::requests::Requests;
use plantao_text::protection::Source;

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
