//! Many writes in one call.

use crate::connect::Cluster;
use crate::error::Error;
use crate::retry::{CallKind, RetriedResponse};
use crate::services::{WriteConfirmation, into_write_result};
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::rpc::{Call, Decoded};
use plantao_text::Phrase;

impl Cluster {
    /// Sends several writes in one call, and returns one result for each, in order. An outer error applies to all writes.
    pub fn write_batch(
        &self,
        mut request: v1::WriteBatchRequest,
    ) -> BoxFuture<'_, Result<Vec<Result<WriteConfirmation, Error>>, Error>> {
        Box::pin(async move {
            let is_new = request.header.is_none();
            let header = self.header_or_new(request.header.take())?;
            request.header = Some(header.clone());
            let (request_id, until) = self.id_and_deadline(&header);
            let response =
                self.send_with_retries(CallKind::Write { request_id }, until, Call::new(request.clone())).await?;
            let RetriedResponse { message, attempts, may_be_applied, may_be_in_outbox, endpoint } =
                response.map(Decoded::response_to::<v1::WriteBatchRequest>);
            if message.outcomes.len() != request.writes.len() {
                return Err(Error::Protocol(Phrase("client-outcomes-differ-from-writes").local()));
            }
            let answer = |outcome| {
                self.record_written_index(Some(&outcome));
                let response = RetriedResponse {
                    message: (Some(outcome), ()),
                    attempts,
                    may_be_applied,
                    may_be_in_outbox,
                    endpoint: endpoint.clone(),
                };
                into_write_result(request_id, response).map(|(written, ())| written)
            };
            let answers = Vec::from_iter(message.outcomes.into_iter().map(answer));
            let next =
                answers.first().filter(|_| is_new).and_then(|first| self.header_with_corrected_clock(&header, first));
            let Some(next) = next else { return Ok(answers) };
            // The retry carries its own header, so it is not redated and sent a third time.
            request.header = Some(next);
            self.write_batch(request).await
        })
    }

    /// Makes one write of a batch as a call of its own.
    pub fn write_unbatched(&self, write: Write) -> BoxFuture<'_, Result<WriteConfirmation, Error>> {
        match write {
            Write::RegisterPatient(request) => self.register_patient(request),
            Write::AmendPatient(request) => self.amend_patient(request),
            Write::Book(request) => self.book(request),
            Write::MoveAppointment(request) => self.move_appointment(request),
            Write::ChangeAppointmentState(request) => self.change_appointment_state(request),
            Write::AmendAppointment(request) => self.amend_appointment(request),
            Write::AddRecord(request) => self.add_record(request),
            Write::AmendRecord(request) => self.amend_record(request),
            Write::WithdrawRecord(request) => self.withdraw_record(request),
            Write::GrantConsent(request) => self.grant_consent(request),
            Write::RevokeConsent(request) => self.revoke_consent(request),
            Write::PutAppointment(request) => self.put_appointment(request),
        }
    }
}
