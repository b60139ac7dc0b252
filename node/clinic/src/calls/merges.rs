//! Prevents a person who is both manager and professional from gaining access to a chart by a merge.
//!
//! Merged registrations are one chart, and a professional who treats any of them sees all of it. The rules cannot check this,
//! because how long a booking grants access to a chart is a setting of the node.

use super::Calls;
use crate::pipeline::Result;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::patients::MergePatients;
use plantao_node_rules::{Actor, PatientId, Role, rows};

impl Calls<'_> {
    /// Refuses the merge, and audits the refusal, unless each of the two charts is accessible to this person or still empty.
    pub(crate) async fn check_merge_grants_no_access(&self, actor: &Actor, merge: &MergePatients) -> Result {
        // A person's calls begin in the role of a professional if they have it.
        if merge.undo || actor.via_program.is_none() || actor.role != Role::Clinician {
            return Ok(());
        }
        self.catch_up().await?;
        // A merge of two inaccessible charts is refused too: a person can briefly lose access to their own patient's chart by
        // cancelling the booking.
        for patient in [merge.main, merge.duplicate] {
            if !self.has_chart_access(actor, patient)? && !self.is_chart_empty(patient)? {
                return self.deny(actor, Object::Patient(patient), Some(patient)).await;
            }
        }
        Ok(())
    }

    fn is_chart_empty(&self, patient: PatientId) -> Result<bool> {
        let view = &**self.state();
        for id in rows::merged_registrations(view, patient)? {
            let is_empty = rows::records_of_patient(view, id, None, Order::Ascending, None, 1)?.is_empty()
                && rows::images_of_patient(view, id, None, Order::Ascending, None, 1)?.is_empty()
                && rows::documents_of_patient(view, id, Order::Ascending, None, 1)?.is_empty()
                && rows::consents_of_patient(view, id, None, 1)?.is_empty();
            if !is_empty {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
