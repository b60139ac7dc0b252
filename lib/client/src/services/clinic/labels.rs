//! Resolves an import source's patient labels to ids. Nodes derive the ids with a secret key.

use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_text::Phrase;

/// The maximum number of labels that a node accepts in one request.
const LABELS_MAX: usize = 500;

impl Cluster {
    /// Returns the patient id for each label, whether or not the patient is registered. A label that is a UUID is its own id.
    ///
    /// # Errors
    /// As every read.
    pub fn patient_ids_for_labels<'a>(
        &'a self,
        labels: &'a [String],
        read: v1::ReadOptions,
    ) -> BoxFuture<'a, Result<Vec<Id>, Error>> {
        Box::pin(async move {
            let mut ids = Vec::with_capacity(labels.len());
            for labels in labels.chunks(LABELS_MAX) {
                let request = v1::ResolvePatientLabelsRequest { read: Some(read), labels: labels.to_vec() };
                let found = self.resolve_patient_labels(request).await?.patient_ids;
                if found.len() != labels.len() {
                    return Err(Error::Protocol(Phrase("client-ids-differ-from-labels").local()));
                }
                for id in found {
                    ids.push(Id::from_wire(&id).map_err(|_| Error::Protocol(Phrase("cli-id-wrong-length").local()))?);
                }
            }
            Ok(ids)
        })
    }
}
