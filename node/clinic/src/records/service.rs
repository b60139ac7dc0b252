//! The public service for patient records.

use super::{Records, convert};
use crate::grpc::{PublicServices, caller_of, convert as common, to_status};
use crate::pipeline::Error;
use crate::pipeline::profiles::Profiles;
use crate::writes;
use futures_util::{Stream, StreamExt, stream};
use plantao_node_base::work;
use plantao_node_rules::base::view::Order;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use std::pin::Pin;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

/// `ReadRecords` lists a patient's records in pages of this size.
const STREAM_PAGE: usize = 100;
/// `ReadRecords` opens this number of records at once. Each read waits for its audit entry to be synced, and concurrent reads
/// share a sync.
const STREAM_AHEAD: usize = 16;

impl rpc::public::RecordService for PublicServices {
    writes! {
        add_record: AddRecordRequest => convert::record_draft;
        amend_record: AmendRecordRequest => convert::amend_record_draft;
        withdraw_record: WithdrawRecordRequest => convert::withdraw_record_draft;
    }

    async fn get_record(&self, request: call::GetRecord) -> Reply<v1::GetRecordResponse> {
        let who = &caller_of(&request)?;
        let message = request.get_ref();
        let consistency = common::parse_consistency(message.read.as_ref())?;
        let id = common::record_id("record_id", &message.record_id)?;
        let requests = self.request_layer_for(who, message.read.as_ref());
        let records = Records::new(&requests);
        let position = records.read_record_pipelined(who, consistency, id, message.version);
        let (open, position) = position.await?;
        // Only a person gets the author's name. Programs read at a high rate, and finding a certificate's name costs a scan.
        let authors = who.person.iter().map(|_| open.author);
        let author_name = Profiles::new(&requests).author_names(authors)?.into_values().next().unwrap_or_default();
        Ok(v1::GetRecordResponse {
            author_name,
            as_of: common::position_to_wire(&position, self.requests.node()),
            head: Some(convert::decrypted_head_to_wire(&requests, &open)),
            document: open.document.into(),
            reason: open.reason,
        })
    }

    async fn list_records(&self, request: call::ListRecords) -> Reply<v1::ListRecordsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let after = convert::parse_record_cursor(&token)?;
        let patient = common::patient_id("patient_id", &message.patient_id)?;
        let order = common::list_order(message.newest_first);
        let found = Records::new(&requests).list_records(&actor, patient, order, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, convert::record_page_token);
        let listed = found.iter().filter(|(_, row)| message.with_withdrawn || row.withdrawn_in.is_none());
        let records = listed.map(|(id, row)| convert::current_head_to_wire(&requests, *id, row));
        let records = records.collect::<Result<_, Error>>()?;
        let gaps = if after.is_none() { Records::new(&requests).gaps_of_chart(patient).await? } else { Vec::new() };
        Ok(v1::ListRecordsResponse { as_of, records, next_page_token, gaps: common::gaps_to_wire(gaps) })
    }

    async fn open_chart(&self, request: call::OpenChart) -> Reply<v1::OpenChartResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let patient = common::patient_id("patient_id", &message.patient_id)?;
        let after = convert::parse_record_cursor(&message.page_token)?;
        let kinds = convert::check_pinned_kinds(&message.pinned_kinds)?;
        let chart = Records::new(&requests).open_chart(&actor, patient, after, kinds).await?;
        Ok(convert::chart_to_wire(&requests, chart, as_of))
    }

    type ReadRecordsStream = Pin<Box<dyn Stream<Item = Result<v1::ReadRecordsResponse, Status>> + Send>>;

    async fn read_records(&self, request: call::ReadRecords) -> Reply<Self::ReadRecordsStream> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let patient = common::patient_id("patient_id", &request.get_ref().patient_id)?;
        // Read the first page before streaming, so that a denied permission fails the call itself and not the stream.
        let order = Order::Ascending;
        let mut page = Records::new(&requests).list_records(&actor, patient, order, None, STREAM_PAGE).await?;
        let (sender, answers) = tokio::sync::mpsc::channel(1);
        work::spawn(async move {
            let records = Records::new(&requests);
            loop {
                let ids: Vec<_> =
                    page.iter().filter(|(_, row)| row.withdrawn_in.is_none()).map(|(id, _)| *id).collect();
                let mut opened = stream::iter(ids).map(|id| records.read_record(&actor, id, 0)).buffered(STREAM_AHEAD);
                while let Some(open) = opened.next().await {
                    let answer = open.map_err(to_status).map(|open| v1::ReadRecordsResponse {
                        as_of,
                        head: Some(convert::decrypted_head_to_wire(&requests, &open)),
                        document: open.document.into(),
                    });
                    let failed = answer.is_err();
                    if sender.send(answer).await.is_err() || failed {
                        return;
                    }
                }
                let token = common::next_page_token_of(&page, STREAM_PAGE, convert::record_page_token);
                if token.is_empty() {
                    return;
                }
                let next = match convert::parse_record_cursor(&token) {
                    Ok(after) => Records::new(&requests).list_records(&actor, patient, order, after, STREAM_PAGE).await,
                    Err(error) => Err(error),
                };
                match next {
                    Ok(next) => page = next,
                    Err(error) => {
                        drop(sender.send(Err(to_status(error))).await);
                        return;
                    }
                }
            }
        });
        Ok(Box::pin(ReceiverStream::new(answers)))
    }
}
