//! The data protection officer's work that the web app and the CLI share: the patients that an incident affects, the findings about
//! a stolen server, and tables for spreadsheets. The node decides who may read the data.

pub mod spreadsheets;
pub mod theft;

use bytes::Bytes;
use plantao_client::services::{LINEARIZABLE, PAGES_MAX};
use plantao_client::{Cluster, Error};
use plantao_proto::public::v1;
use plantao_text::Phrase;

/// Returns all patients that an incident affects, sorted by name, and the gaps of that list. Each patient counts as an audited read.
///
/// # Errors
/// The errors of any read.
pub async fn list_affected_patients(
    cluster: &Cluster,
    number: u32,
) -> Result<(Vec<v1::AffectedPatient>, Vec<v1::Gap>), Error> {
    let cluster = cluster.with_scan_timeouts();
    let mut patients = Vec::new();
    let mut page_token = Bytes::new();
    for _ in 0..PAGES_MAX {
        let page =
            cluster.list_affected(v1::ListAffectedRequest { read: Some(LINEARIZABLE), number, page_token }).await?;
        patients.extend(page.patients);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            spreadsheets::sort_by_name(&mut patients);
            return Ok((patients, page.gaps));
        }
    }
    Err(Error::Protocol(Phrase("client-list-no-end").local()))
}
