//! Turns paginated lists into streams that fetch each page on demand.

use crate::connect::Cluster;
use crate::error::Error;
use bytes::Bytes;
use futures_util::stream::{self, Stream, TryStreamExt};
use plantao_proto::public::v1;
use plantao_text::Phrase;
use std::future::Future;

/// The largest page size that a node allows.
const PAGE_SIZE: u32 = 500;

/// Fetches pages until one comes without a token for the next.
fn stream_pages<T, F, Fut>(fetch: F) -> impl Stream<Item = Result<T, Error>>
where
    F: Fn(v1::Page) -> Fut,
    Fut: Future<Output = Result<(Vec<T>, Bytes), Error>>,
{
    stream::try_unfold((fetch, Some(Bytes::new())), |(fetch, token)| async move {
        let Some(token) = token else { return Ok(None) };
        let (items, next) = fetch(v1::Page { size: PAGE_SIZE, token: token.clone() }).await?;
        if !next.is_empty() && next == token {
            return Err(Error::Protocol(Phrase("client-page-token-repeats").local()));
        }
        let next = if next.is_empty() { None } else { Some(next) };
        Ok(Some((stream::iter(items.into_iter().map(Ok)), (fetch, next))))
    })
    .try_flatten()
}

macro_rules! pages {
    ($($(#[$doc:meta])* $name:ident: $list:ident($request:ident) -> $item:ident in $field:ident;)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, request: v1::$request) -> impl Stream<Item = Result<v1::$item, Error>> + use<> {
                let cluster = self.clone();
                stream_pages(move |page| {
                    let (cluster, mut request) = (cluster.clone(), request.clone());
                    request.page = Some(page);
                    async move {
                        let response = cluster.$list(request).await?;
                        Ok((response.$field, response.next_page_token))
                    }
                })
            }
        )*}
    };
}

pages! {
    /// Streams all units. Like the other list streams, this ignores the request's `page`.
    units: list_units(ListUnitsRequest) -> Unit in units;
    /// Streams the professionals of one unit, or of all units.
    practitioners: list_practitioners(ListPractitionersRequest) -> Practitioner in practitioners;
    /// Streams the rooms of one unit, or of all units.
    rooms: list_rooms(ListRoomsRequest) -> Room in rooms;
    /// All patients, ids only.
    patients: list_patients(ListPatientsRequest) -> PatientSummary in patients;
    /// All bookings within the bounds of the request.
    appointments: list_appointments(ListAppointmentsRequest) -> Appointment in appointments;
    /// All record heads of a patient.
    records: list_records(ListRecordsRequest) -> RecordHead in records;
    /// All consents of a patient, without documents.
    consents: list_consents(ListConsentsRequest) -> Consent in consents;
    /// Streams a patient's images, without their encrypted fields.
    images: list_images(ListImagesRequest) -> Image in images;
    /// Streams the pending items, which wait for a person's decision.
    pending: list_pending(ListPendingRequest) -> Pending in items;
    /// All images or documents of a patient, or all documents of a unit.
    files: list_files(ListFilesRequest) -> File in files;
    /// All erasures, the newest first.
    erasures: list_erasures(ListErasuresRequest) -> Erasure in erasures;
    /// Streams the patients whose retention period has ended.
    expired: list_expired(ListExpiredRequest) -> Retention in expired;
    /// All legal holds; audited.
    holds: list_holds(ListHoldsRequest) -> Hold in holds;
}

impl Cluster {
    /// Streams the matching entries of the audit trail, from `from_sequence` until the stream catches up with the trail's end.
    pub fn audit_entries(
        &self,
        request: v1::ListEntriesRequest,
    ) -> impl Stream<Item = Result<v1::AuditEntry, Error>> + use<> {
        let cluster = self.clone();
        stream::try_unfold(Some(request), move |request| {
            let cluster = cluster.clone();
            async move {
                let Some(request) = request else { return Ok(None) };
                let response =
                    cluster.list_entries(v1::ListEntriesRequest { page_size: PAGE_SIZE, ..request.clone() }).await?;
                let next = response.next_sequence;
                // The stream ends when a page is empty, or when the sequence number does not advance.
                let more = next > request.from_sequence && !(next == 0 || response.entries.is_empty());
                let following = more.then_some(v1::ListEntriesRequest { from_sequence: next, ..request });
                Ok::<_, Error>(Some((stream::iter(response.entries.into_iter().map(Ok)), following)))
            }
        })
        .try_flatten()
    }
}

/// Far more pages than any cluster fills. The limit stops the loop if a node's page tokens never end.
pub const PAGES_MAX: usize = 1_000_000;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    async fn collect_pages(pages: &[(&[u32], &'static [u8])]) -> Result<Vec<u32>, Error> {
        stream_pages(|page| {
            let at = if page.token.is_empty() { 0 } else { usize::from(page.token[0]) };
            let (items, next) = pages[at];
            async move { Ok((items.to_vec(), Bytes::from_static(next))) }
        })
        .try_collect()
        .await
    }

    #[tokio::test]
    async fn pages_are_joined_and_an_empty_one_does_not_end_the_list() {
        assert_eq!(collect_pages(&[(&[], b"")]).await.unwrap(), Vec::<u32>::new());
        assert_eq!(collect_pages(&[(&[1, 2], b"\x01"), (&[], b"\x02"), (&[3], b"")]).await.unwrap(), [1, 2, 3]);
    }

    #[tokio::test]
    async fn repeated_page_token_is_an_error_instead_of_an_endless_loop() {
        assert!(matches!(collect_pages(&[(&[1], b"\x01"), (&[2], b"\x01")]).await, Err(Error::Protocol(_))));
    }
}
