//! The public service for bookings.

use super::{Agenda, convert};
use crate::grpc::{PublicServices, convert as common};
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::AgendaService for PublicServices {
    writes! {
        book: BookRequest => convert::book_draft;
        move_appointment: MoveAppointmentRequest => convert::move_draft;
        change_appointment_state: ChangeAppointmentStateRequest => convert::state_change_draft;
        amend_appointment: AmendAppointmentRequest => convert::amendment_draft;
        block_time: BlockTimeRequest => convert::block_draft;
    }

    async fn get_appointment(&self, request: call::GetAppointment) -> Reply<v1::GetAppointmentResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let id = common::appointment_id("appointment_id", &request.get_ref().appointment_id)?;
        let (row, document, texts) =
            Agenda::new(&requests).read_appointment(&actor, id, request.get_ref().content).await?;
        let appointment = Some(convert::appointment_with_content(&requests, id, &row, document, texts));
        Ok(v1::GetAppointmentResponse { as_of, appointment })
    }

    async fn list_appointments(&self, request: call::ListAppointments) -> Reply<v1::ListAppointmentsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let after = convert::parse_agenda_cursor(&token)?;
        let of = convert::parse_agenda_owner(message.of.as_ref())?;
        let interval = common::parse_interval(message.from_ms, message.to_ms)?;
        let (found, last) = Agenda::new(&requests).list_agenda(&actor, of, interval, after, size).await?;
        let next_page_token = last.as_ref().map(convert::agenda_page_token).unwrap_or_default();
        let appointments = found.iter().map(|(id, row)| convert::appointment_to_wire(&requests, *id, row)).collect();
        Ok(v1::ListAppointmentsResponse { as_of, appointments, next_page_token })
    }

    async fn list_blocks(&self, request: call::ListBlocks) -> Reply<v1::ListBlocksResponse> {
        let (actor, as_of) = self.begin_read(&request).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id)?;
        let days = common::parse_interval(message.from_ms, message.to_ms)?;
        let blocks = convert::blocks_to_wire(Agenda::new(&self.requests).list_blocks(&actor, unit, days).await?);
        Ok(v1::ListBlocksResponse { as_of, blocks })
    }

    async fn find_free_times(&self, request: call::FindFreeTimes) -> Reply<v1::FindFreeTimesResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let wish = convert::parse_vacancy_query(request.get_ref())?;
        let (rooms, own) = Agenda::new(&requests).find_free_times(&actor, wish).await?;
        Ok(v1::FindFreeTimesResponse { as_of, ..convert::free_times_to_wire(rooms, own) })
    }

    async fn list_blocked_bookings(
        &self,
        request: call::ListBlockedBookings,
    ) -> Reply<v1::ListBlockedBookingsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id)?;
        let blocks =
            message.blocks.iter().map(|block| convert::parse_block(Some(block)).map(|(of, during, _)| (of, during)));
        let blocks = blocks.collect::<Result<Vec<_>, _>>()?;
        let (found, elsewhere) = Agenda::new(&requests).list_blocked_bookings(&actor, unit, &blocks).await?;
        Ok(v1::ListBlockedBookingsResponse {
            as_of,
            appointments: found.iter().map(|(id, row)| convert::appointment_to_wire(&requests, *id, row)).collect(),
            elsewhere: u32::try_from(elsewhere).unwrap_or(u32::MAX),
        })
    }

    async fn open_agenda(&self, request: call::OpenAgenda) -> Reply<v1::OpenAgendaResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id)?;
        let days = common::parse_interval(message.from_ms, message.to_ms)?;
        let open = Agenda::new(&requests).open_agenda(&actor, unit, days).await?;
        Ok(convert::days_to_wire(&requests, open, as_of))
    }
}
