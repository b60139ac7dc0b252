//! The records that imports have left for the clinicians of a unit. The menu counts them beside *Importar*.

use crate::session::menu::within_timeout;
use crate::session::staff_request::StaffRequest;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, HeldItem, ListHeldResponse};

const PAGE_ITEMS: u32 = 500;
/// The menu's count reads this many pages of held items, because other units' items may come first.
const COUNTED_PAGES: usize = 4;

/// The two kinds of items that imports hold back.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeldKind {
    WithRecord,
    WithoutRecord,
}

/// Returns one page of the items that imports have held back.
pub(crate) async fn read_page(req: &StaffRequest, kind: HeldKind, token: &[u8]) -> Result<ListHeldResponse, Error> {
    let page = Some(v1::Page { size: PAGE_ITEMS, token: token.to_vec().into() });
    let with_record = kind == HeldKind::WithRecord;
    req.client.list_held(v1::ListHeldRequest { read: Some(LOCAL), source: None, with_record, page }).await
}

/// Returns the held items on the first `pages` pages, and whether there are more.
pub(crate) async fn read_held_items(
    req: &StaffRequest,
    kind: HeldKind,
    pages: usize,
) -> Result<(Vec<HeldItem>, bool), Error> {
    let mut items = Vec::new();
    let mut token = axum::body::Bytes::new();
    for _ in 0..pages {
        let answer = read_page(req, kind, &token).await?;
        items.extend(answer.items);
        token = answer.next_page_token;
        if token.is_empty() {
            return Ok((items, false));
        }
    }
    Ok((items, true))
}

pub(crate) async fn count_held_records(req: &StaffRequest) -> usize {
    if !req.is_clinician() || !req.works_fully() {
        return 0;
    }
    if let Some(count) = req.http.app.held_records.get(req) {
        return count;
    }
    // A timeout is cached as 0, so that a slow node is not asked again for each page.
    let read = within_timeout(Box::pin(read_held_items(req, HeldKind::WithRecord, COUNTED_PAGES))).await;
    req.http.app.held_records.insert(req, read.map_or(0, |(items, _)| items.len()))
}
