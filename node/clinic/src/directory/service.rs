//! The public service for units, professionals and rooms.

use super::{Directory, convert};
use crate::grpc::{PublicServices, convert as common, to_status};
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    DirectoryService for PublicServices;
    register_unit: RegisterUnitRequest -> RegisterUnitResponse, "RegisterUnit",
        convert::unit_draft;
    register_practitioner: RegisterPractitionerRequest -> RegisterPractitionerResponse, "RegisterPractitioner",
        convert::practitioner_draft;
    register_room: RegisterRoomRequest -> RegisterRoomResponse, "RegisterRoom",
        convert::room_draft;
    set_unit_zone: SetUnitZoneRequest -> SetUnitZoneResponse, "SetUnitZone", convert::zone_draft;
    rename_entry: RenameEntryRequest -> RenameEntryResponse, "RenameEntry", convert::rename_draft;
    retire_entry: RetireEntryRequest -> RetireEntryResponse, "RetireEntry", convert::retire_draft;
    ;
    async fn list_units(
        &self,
        request: Request<v1::ListUnitsRequest>,
    ) -> Result<Response<v1::ListUnitsResponse>, Status> {
        let (actor, position) = self.begin_read_allowing_token(&request, request.get_ref().read.as_ref()).await?;
        let (size, token) = common::parse_page(request.get_ref().page.as_ref()).map_err(to_status)?;
        let after = common::parse_optional(&token, |t| common::unit_id("page.token", t)).map_err(to_status)?;
        let found = Directory::new(&self.requests).list_units(&actor, after, size).await.map_err(to_status)?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, ..)| id.as_bytes().to_vec().into());
        let zones = convert::unit_zones_to_wire(&**self.requests.state(), found.iter().map(|(id, ..)| *id)).map_err(to_status)?;
        let as_of = common::position_to_wire(&position, self.requests.node());
        let units = found.into_iter().map(|(id, row, content)| convert::unit_to_wire(id, &row, content)).collect();
        Ok(Response::new(v1::ListUnitsResponse { as_of, units, next_page_token, zones }))
    }

    async fn list_practitioners(
        &self,
        request: Request<v1::ListPractitionersRequest>,
    ) -> Result<Response<v1::ListPractitionersResponse>, Status> {
        let (actor, position) = self.begin_read_allowing_token(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref()).map_err(to_status)?;
        let unit = common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t)).map_err(to_status)?;
        let after = common::parse_optional(&token, |t| common::practitioner_id("page.token", t)).map_err(to_status)?;
        let found = Directory::new(&self.requests).list_practitioners(&actor, unit, after, size).await.map_err(to_status)?;
        let next_page_token = common::next_page_token_of(&found, size, |entry| entry.id.as_bytes().to_vec().into());
        let practitioners = found.into_iter().map(convert::practitioner_to_wire).collect();
        let as_of = common::position_to_wire(&position, self.requests.node());
        Ok(Response::new(v1::ListPractitionersResponse { as_of, practitioners, next_page_token }))
    }

    async fn list_rooms(
        &self,
        request: Request<v1::ListRoomsRequest>,
    ) -> Result<Response<v1::ListRoomsResponse>, Status> {
        let (actor, position) = self.begin_read_allowing_token(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref()).map_err(to_status)?;
        let unit = common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t)).map_err(to_status)?;
        let after = common::parse_optional(&token, |t| common::room_id("page.token", t)).map_err(to_status)?;
        let found = Directory::new(&self.requests).list_rooms(&actor, unit, after, size).await.map_err(to_status)?;
        let next_page_token = common::next_page_token_of(&found, size, |entry| entry.id.as_bytes().to_vec().into());
        let rooms = found.into_iter().map(convert::room_to_wire).collect();
        let as_of = common::position_to_wire(&position, self.requests.node());
        Ok(Response::new(v1::ListRoomsResponse { as_of, rooms, next_page_token }))
    }
}
