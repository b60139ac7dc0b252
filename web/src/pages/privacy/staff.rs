//! The names of the people who asked, confirmed or cancelled.

use crate::common::fields::id_text;
use crate::session::staff_request::StaffRequest;
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

pub(super) struct StaffNames {
    people: Vec<v1::Person>,
}

impl StaffNames {
    pub(super) async fn read(req: &StaffRequest) -> Result<Self, Error> {
        let people = req.client_for_all_units()?.list_people(v1::ListPeopleRequest { read: Some(LOCAL) }).await?.people;
        Ok(Self { people })
    }

    pub(super) fn find(&self, id: &[u8]) -> Option<&str> {
        self.people.iter().find(|one| one.id == id).map(|one| one.name.as_str())
    }

    /// Returns an actor's name, or a fallback. The list lacks operators' certificates and, for a reader limited to one unit, the
    /// people of other units or of the whole cluster.
    pub(super) fn name(&self, id: &[u8]) -> String {
        self.find(id)
            .map_or_else(|| format!("a TI ou alguém de fora da sua unidade (código {})", id_text(id)), str::to_owned)
    }
}
