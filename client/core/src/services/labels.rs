//! Patients by the labels of a source. Nodes derive their ids with a secret key; the public hash of a label is for networks
//! that know nothing else.

use crate::connect::Cluster;
use crate::error::Error;
use crate::id::{Id, LabelKind, id_of};
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

/// The number of "this node has no keys".
const SEALED: u32 = 2001;
/// As many as a node takes at once.
const LABELS_MAX: usize = 500;

impl Cluster {
    /// The id of each patient whom a source knows by a label, registered or not; a UUID is its own id. While a network is
    /// upgraded, any node that knows the way will do. Where none does, an id is the public hash of its label.
    ///
    /// # Errors
    /// As every read.
    pub fn patient_ids<'a>(
        &'a self,
        labels: &'a [String],
        read: v1::ReadOptions,
    ) -> BoxFuture<'a, Result<Vec<Id>, Error>> {
        Box::pin(async move {
            let mut ids = Vec::with_capacity(labels.len());
            for labels in labels.chunks(LABELS_MAX) {
                let request = v1::ResolvePatientLabelsRequest { read: Some(read), labels: labels.to_vec() };
                match self.resolve(&request).await? {
                    Some(found) if found.len() == labels.len() => ids.extend(found),
                    Some(_) => return Err(Error::Protocol("the number of ids differs from the number of labels")),
                    None => ids.extend(labels.iter().map(|label| id_of(LabelKind::Patient, label))),
                }
            }
            Ok(ids)
        })
    }

    /// `None`: no node knows the question.
    async fn resolve(&self, request: &v1::ResolvePatientLabelsRequest) -> Result<Option<Vec<Id>>, Error> {
        let mut answer = self.resolve_patient_labels(request.clone()).await;
        let mut silent = None;
        for address in self.addresses() {
            if !is_unknown(&answer) {
                break;
            }
            let Some(one) = self.only(address) else { continue };
            match one.resolve_patient_labels(request.clone()).await {
                Ok(found) => answer = Ok(found),
                // A sealed node never gave out an id.
                Err(error) if error.code() == Some(SEALED) => {}
                found if is_unknown(&found) => {}
                Err(error) => silent = Some(error),
            }
        }
        if is_unknown(&answer) {
            // A node that does not answer may have given out other ids than the public ones: a guess would make second patients.
            return silent.map_or(Ok(None), Err);
        }
        let ids = answer?.patient_ids;
        let ids = ids.iter().map(|id| Id::from_wire(id).map_err(|_| Error::Protocol("an id has the wrong length")));
        ids.collect::<Result<_, _>>().map(Some)
    }
}

fn is_unknown<T>(answer: &Result<T, Error>) -> bool {
    answer.as_ref().is_err_and(Error::is_unknown_method)
}
