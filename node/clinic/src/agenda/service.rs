//! The public service for bookings.

use super::{Agenda, convert};
use crate::grpc::{PublicServices, convert as common, to_status};
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    AgendaService for PublicServices;
    book: BookRequest -> BookResponse, "Book", convert::book_draft;
    move_appointment: MoveAppointmentRequest -> MoveAppointmentResponse, "MoveAppointment", convert::move_draft;
    change_appointment_state: ChangeAppointmentStateRequest -> ChangeAppointmentStateResponse,
        "ChangeAppointmentState", convert::state_change_draft;
    amend_appointment: AmendAppointmentRequest -> AmendAppointmentResponse, "AmendAppointment", convert::amendment_draft;
    block_time: BlockTimeRequest -> BlockTimeResponse, "BlockTime", convert::block_draft;
    ;
    async fn get_appointment(
        &self,
        request: Request<v1::GetAppointmentRequest>,
    ) -> Result<Response<v1::GetAppointmentResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let id = common::appointment_id("appointment_id", &request.get_ref().appointment_id).map_err(to_status)?;
        let (row, document, texts) = Agenda::new(&requests).read_appointment(&actor, id, request.get_ref().content).await.map_err(to_status)?;
        let appointment = Some(convert::appointment_with_content(&requests, id, &row, document, texts));
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::GetAppointmentResponse { as_of, appointment }))
    }

    async fn list_appointments(
        &self,
        request: Request<v1::ListAppointmentsRequest>,
    ) -> Result<Response<v1::ListAppointmentsResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref()).map_err(to_status)?;
        let after = convert::parse_agenda_cursor(&token).map_err(to_status)?;
        let of = convert::parse_agenda_owner(message.of.as_ref()).map_err(to_status)?;
        let interval = common::parse_interval(message.from_ms, message.to_ms).map_err(to_status)?;
        let (found, last) = Agenda::new(&requests).list_agenda(&actor, of, interval, after, size).await.map_err(to_status)?;
        let next_page_token = last.as_ref().map(convert::agenda_page_token).unwrap_or_default();
        let appointments = found.iter().map(|(id, row)| convert::appointment_to_wire(&requests, *id, row)).collect();
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::ListAppointmentsResponse { as_of, appointments, next_page_token }))
    }

    async fn list_blocks(
        &self,
        request: Request<v1::ListBlocksRequest>,
    ) -> Result<Response<v1::ListBlocksResponse>, Status> {
        let (actor, position) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id).map_err(to_status)?;
        let days = common::parse_interval(message.from_ms, message.to_ms).map_err(to_status)?;
        let blocks = convert::blocks_to_wire(Agenda::new(&self.requests).list_blocks(&actor, unit, days).await.map_err(to_status)?);
        Ok(Response::new(v1::ListBlocksResponse { as_of: common::position_to_wire(&position, self.requests.node()), blocks }))
    }

    async fn find_free_times(
        &self,
        request: Request<v1::FindFreeTimesRequest>,
    ) -> Result<Response<v1::FindFreeTimesResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let wish = convert::parse_vacancy_query(request.get_ref()).map_err(to_status)?;
        let (rooms, own) = Agenda::new(&requests).find_free_times(&actor, wish).await.map_err(to_status)?;
        Ok(Response::new(convert::free_times_to_wire(rooms, own, common::position_to_wire(&position, requests.node()))))
    }

    async fn list_blocked_bookings(
        &self,
        request: Request<v1::ListBlockedBookingsRequest>,
    ) -> Result<Response<v1::ListBlockedBookingsResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id).map_err(to_status)?;
        let blocks = message.blocks.iter().map(|block| convert::parse_block(Some(block)).map(|(of, during, _)| (of, during)));
        let blocks = blocks.collect::<Result<Vec<_>, _>>().map_err(to_status)?;
        let (found, elsewhere) = Agenda::new(&requests).list_blocked_bookings(&actor, unit, &blocks).await.map_err(to_status)?;
        Ok(Response::new(v1::ListBlockedBookingsResponse {
            as_of: common::position_to_wire(&position, requests.node()),
            appointments: found.iter().map(|(id, row)| convert::appointment_to_wire(&requests, *id, row)).collect(),
            elsewhere: u32::try_from(elsewhere).unwrap_or(u32::MAX),
        }))
    }

    async fn open_agenda(
        &self,
        request: Request<v1::OpenAgendaRequest>,
    ) -> Result<Response<v1::OpenAgendaResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let unit = common::unit_id("unit_id", &message.unit_id).map_err(to_status)?;
        let days = common::parse_interval(message.from_ms, message.to_ms).map_err(to_status)?;
        let open = Agenda::new(&requests).open_agenda(&actor, unit, days).await.map_err(to_status)?;
        Ok(Response::new(convert::days_to_wire(&requests, open, common::position_to_wire(&position, requests.node()))))
    }
}
