//! Keeps a person who both manages and treats from opening a chart by a merge.
//!
//! Merged registrations are one chart, which opens whole to a professional who treats any of them. The rules cannot check
//! this, because how long a booking opens a chart is a setting of the node.

use crate::requests::{Error, Requests};
use plantao_domain::audit::Object;
use plantao_domain::patients::Merge;
use plantao_domain::view::Order;
use plantao_domain::{Actor, PatientId, Role, rows};

impl Requests {
    /// Refuses, and notes the refusal, unless each of the two charts is open to this person or still empty.
    pub(in crate::requests) async fn check_opens_no_chart(&self, actor: &Actor, merge: &Merge) -> Result<(), Error> {
        // A person's calls begin in the role of a professional if they have it.
        if merge.undo || actor.through.is_none() || actor.role != Role::Clinician {
            return Ok(());
        }
        self.catch_up().await?;
        // Two closed charts count too: a person can close their own patient's chart for a moment, by cancelling the booking.
        for patient in [merge.main, merge.duplicate] {
            if !self.treats(actor, patient)? && !self.is_chart_empty(patient)? {
                self.note(actor, Object::Patient(patient), Some(patient), None).await?;
                return Err(Error::Denied);
            }
        }
        Ok(())
    }

    fn is_chart_empty(&self, patient: PatientId) -> Result<bool, Error> {
        let view = &**self.state();
        for id in rows::same_person(view, patient)? {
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
