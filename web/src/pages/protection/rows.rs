//! One row for each server of the cluster: its claims, last 30 days, copies, lock and browsers. This module does no I/O.

use super::{availability, copies, gateway, locks};
use crate::common::time::Zone;
use crate::pages::shared::claims::ClaimView;
use plantao_messages::claims::Claim;
use plantao_proto::public::v1;

pub(super) struct ServerRow<'a> {
    pub(super) place: &'a v1::ProtectionPlace,
    /// The row's cells. The cells that the off-site node also has come first.
    pub(super) cells: Vec<ClaimView>,
    pub(super) days: availability::AvailabilityBar,
    /// Details that do not fit into the cells.
    pub(super) remarks: Vec<String>,
}

impl<'a> ServerRow<'a> {
    pub(super) fn all(
        report: &'a v1::GetProtectionResponse,
        zone: &Zone,
        locks: &locks::LocksSection,
        gateway: Option<&gateway::GatewaySection<'_>>,
    ) -> Vec<Self> {
        let row = |place: &'a v1::ProtectionPlace| {
            // The lock's own cell also says whether its automatic unlocking is blocked.
            let is_shown = |claim: &&v1::Claim| claim.node_id == place.node_id && claim.kind != Claim::Locked.name();
            let mut cells = Vec::from_iter(report.claims.iter().filter(is_shown).filter_map(ClaimView::from_claim));
            let failing = cells.iter().filter(|cell| cell.tone == "warn");
            let mut remarks = Vec::from_iter(failing.map(|cell| format!("{}? {}.", cell.title, cell.answer)));
            let needed =
                Vec::from_iter(gateway.into_iter().flat_map(|gateway| gateway.required_devices_at(&place.name)));
            let unready = needed.iter().filter(|device| !device.ready);
            remarks.extend(unready.clone().map(|device| format!("Falta o de {} ({}).", device.last_user, device.kind)));
            let ready = needed.len() - unready.count();
            let browsers = (!needed.is_empty())
                .then(|| (if ready == needed.len() { "good" } else { "warn" }, format!("{ready} de {}", needed.len())));
            let [records, images] = copies::node_copy_cells(zone, place);
            let others = [
                ("Dados", Some(records)),
                ("Imagens", Some(images)),
                ("Tranca", locks.node_lock_label(place.node_id)),
                ("Navegadores", browsers),
            ];
            cells.extend(others.into_iter().filter_map(|(label, cell)| {
                cell.map(|(tone, brief)| ClaimView { tone, label, title: label, answer: brief.clone(), brief })
            }));
            cells.sort_by_key(|cell| {
                ![Claim::Saves.label(), Claim::Mail.label(), "Dados", "Imagens"].contains(&cell.label)
            });
            Self { place, cells, days: availability::AvailabilityBar::new(place, zone, report.now_ms), remarks }
        };
        report.places.iter().map(row).collect()
    }
}
