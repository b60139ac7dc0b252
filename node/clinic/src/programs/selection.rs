//! The queries that a program can send, and their results. `programs.proto` explains the fields.

use crate::outbox::gaps::ResponseGap;
use crate::pipeline::{DecryptedPatient, DecryptedRecord, ImageContent};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::agenda::{Block, BookingTexts};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::model::outcome::{ObjectKind, Resource};
use plantao_node_rules::rows::{AppointmentRow, ConsentRow, ImageRow};
use plantao_node_rules::{ClusterTime, Interval, PatientId, PractitionerId, RoomId, UnitId};
use std::collections::BTreeMap;

#[derive(Clone)]
pub enum Selection {
    One(ResourceType, [u8; 16]),
    PatientQuery(PatientQuery),
    BookingQuery(BookingQuery),
    ChartQuery(ChartQuery),
    Changes { since: Option<ClusterTime> },
}

#[derive(Clone, Default, PartialEq, Eq)]
pub struct PatientQuery {
    pub cpf: String,
    pub identifier: Option<SearchToken>,
    pub name: String,
    pub given: String,
    pub family: String,
    pub phone: String,
    pub born: Option<(String, String)>,
}

#[derive(Clone)]
pub struct BookingQuery {
    pub patient: Option<PatientId>,
    pub practitioner: Option<PractitionerId>,
    pub room: Option<RoomId>,
    pub start: Interval,
    pub start_by_unit: BTreeMap<UnitId, Interval>,
    pub unit: Option<UnitId>,
    pub identifiers: Vec<SearchToken>,
    pub order: Order,
    pub states: Vec<AppointmentState>,
}

#[derive(Clone)]
pub struct ChartQuery {
    pub patient: Option<PatientId>,
    pub only: Option<ResourceType>,
    pub date: Option<Interval>,
    pub codes: Vec<SearchToken>,
    pub categories: Vec<SearchToken>,
    pub identifiers: Vec<SearchToken>,
    pub statuses: Vec<SearchToken>,
    pub clinical_statuses: Vec<SearchToken>,
    pub order: Order,
}

/// A code or an identifier that a search asks for.
#[derive(Clone, PartialEq, Eq)]
pub struct SearchToken {
    /// `None` matches any system.
    pub system: Option<String>,
    pub value: String,
}

/// A FHIR resource type.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ResourceType {
    Patient,
    Appointment,
    Consent,
    /// A file, or a record of no other type.
    Document,
    Record(&'static str),
}

impl ResourceType {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Patient => "Patient",
            Self::Appointment => "Appointment",
            Self::Consent => "Consent",
            Self::Document => "DocumentReference",
            Self::Record(name) => name,
        }
    }

    pub(super) const fn module_and_kind(self) -> (Module, ObjectKind) {
        match self {
            Self::Patient => (Module::Patients, ObjectKind::Patient),
            Self::Appointment => (Module::Agenda, ObjectKind::Appointment),
            Self::Consent => (Module::Consents, ObjectKind::Consent),
            Self::Document => (Module::Documents, ObjectKind::Image),
            Self::Record(_) => (Module::Records, ObjectKind::Record),
        }
    }
}

/// A position in the order of a selection. The rank is a time, a sequence number of the audit trail, or 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SelectionCursor {
    pub rank: i64,
    pub id: [u8; 16],
}

impl SelectionCursor {
    pub(super) fn new(rank: i64, object: Object) -> Self {
        Self { rank, id: id_of(object) }
    }
}

pub(super) fn id_of(object: Object) -> [u8; 16] {
    match object {
        Object::Patient(id) => *id.as_bytes(),
        Object::Appointment(id) => *id.as_bytes(),
        Object::Record(id) => *id.as_bytes(),
        Object::Consent(id) => *id.as_bytes(),
        Object::Image(id) | Object::Document(id) => *id.as_bytes(),
        _ => [0; 16],
    }
}

#[derive(Clone, Copy)]
pub enum PageOrCount {
    Page { after: Option<SelectionCursor>, size: usize },
    Count,
}

#[derive(Default)]
pub struct SelectionPage {
    pub time: ClusterTime,
    pub objects: Vec<SelectedObject>,
    pub next: Option<SelectionCursor>,
    pub total: Option<u32>,
    pub gaps: Vec<ResponseGap>,
    pub is_recovered_since: bool,
    pub has_other_forms: bool,
    /// For a page of changes, the patients whose charts they touch. The flag says whether the program lacks a part of the chart.
    pub charts: BTreeMap<PatientId, bool>,
}

pub struct SelectedObject {
    pub kind: ResourceType,
    pub id: [u8; 16],
    pub changed_at: Option<ClusterTime>,
    pub content: SelectedContent,
    /// The object, patient and version to record in the audit trail for this read.
    pub(super) read: Option<(Object, PatientId, u32)>,
}

pub enum SelectedContent {
    Gone,
    Patient(DecryptedPatient),
    Booking { row: AppointmentRow, document: Vec<u8>, texts: BookingTexts },
    Block(Resource, Block),
    Record(DecryptedRecord),
    Consent(ConsentRow, Vec<u8>),
    File(ImageRow, Option<ImageContent>),
}

impl SelectedContent {
    /// Returns the document as the client sent it.
    pub(super) fn document(&self) -> &[u8] {
        match self {
            Self::Patient(open) => &open.content.document,
            Self::Booking { document, .. }
            | Self::Record(DecryptedRecord { document, .. })
            | Self::Consent(_, document) => document,
            Self::File(_, content) => content.as_ref().map_or(&[], ImageContent::document),
            Self::Gone | Self::Block(..) => &[],
        }
    }

    /// Estimates the content's size in a response.
    pub(super) fn estimated_bytes(&self) -> usize {
        if let Self::File(row, _) = self { row.content.as_bytes().len() } else { self.document().len() }
    }
}
