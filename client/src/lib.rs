//! The library for programs that talk to the cluster. It re-exports `plantao-client-core` (connections, retries, typed calls),
//! and adds tools on top of it: FHIR import and export, the patient's copy, read-back, load generation, and synthetic clinics.
//!
//! Nothing here decides a rule of the clinic, opens a data directory, or prints: callers get values and errors.
#![warn(missing_docs)]

pub mod bench;
pub mod desk;
pub mod exams;
pub mod fhir;
pub mod import;
pub mod patients;
pub mod readable;
pub mod synthetic;

pub use plantao_client_core::{AdminNode, Cluster, ConnectOptions, Error, Id, Written, id_for_label};
pub use plantao_client_core::{
    archive, clinical, config, connect, country, error, id, identity, images, lock, pki, process, retry, routes,
    services, shell, text_file, time, topology, transport, volume, words, work,
};
