//! The public service for units, professionals and rooms.

use super::{Directory, convert};
use crate::grpc::{PublicServices, convert as common};
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::DirectoryService for PublicServices {
    writes! {
        register_unit: RegisterUnitRequest => convert::unit_draft;
        register_practitioner: RegisterPractitionerRequest => convert::practitioner_draft;
        register_room: RegisterRoomRequest => convert::room_draft;
        set_unit_zone: SetUnitZoneRequest => convert::zone_draft;
        rename_entry: RenameEntryRequest => convert::rename_draft;
        retire_entry: RetireEntryRequest => convert::retire_draft;
    }

    async fn list_units(&self, request: call::ListUnits) -> Reply<v1::ListUnitsResponse> {
        let (actor, as_of) = self.begin_read_allowing_token(&request).await?;
        let (size, token) = common::parse_page(request.get_ref().page.as_ref())?;
        let after = common::parse_optional(&token, |t| common::unit_id("page.token", t))?;
        let found = Directory::new(&self.requests).list_units(&actor, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, ..)| id.as_bytes().to_vec().into());
        let zones = convert::unit_zones_to_wire(&**self.requests.state(), found.iter().map(|(id, ..)| *id))?;
        let units = found.into_iter().map(|(id, row, content)| convert::unit_to_wire(id, &row, content)).collect();
        Ok(v1::ListUnitsResponse { as_of, units, next_page_token, zones })
    }

    async fn list_practitioners(&self, request: call::ListPractitioners) -> Reply<v1::ListPractitionersResponse> {
        let (actor, as_of) = self.begin_read_allowing_token(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let unit = common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t))?;
        let after = common::parse_optional(&token, |t| common::practitioner_id("page.token", t))?;
        let found = Directory::new(&self.requests).list_practitioners(&actor, unit, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, |entry| entry.id.as_bytes().to_vec().into());
        let practitioners = found.into_iter().map(convert::practitioner_to_wire).collect();
        Ok(v1::ListPractitionersResponse { as_of, practitioners, next_page_token })
    }

    async fn list_rooms(&self, request: call::ListRooms) -> Reply<v1::ListRoomsResponse> {
        let (actor, as_of) = self.begin_read_allowing_token(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let unit = common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t))?;
        let after = common::parse_optional(&token, |t| common::room_id("page.token", t))?;
        let found = Directory::new(&self.requests).list_rooms(&actor, unit, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, |entry| entry.id.as_bytes().to_vec().into());
        let rooms = found.into_iter().map(convert::room_to_wire).collect();
        Ok(v1::ListRoomsResponse { as_of, rooms, next_page_token })
    }
}
