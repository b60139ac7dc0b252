//! Reads the metadata of a clinical resource: its patient, its date, and whether it was entered in error.

use super::Conversion;
use super::index::ReferenceIndex;
use super::json::{Object, write_object, write_string};
use super::reference::{Reference, scan_patient_references};
use super::resource::{Resource, concept_codes, period_start};
use super::split::compact_json;
use bytes::Bytes;
use plantao_import_items::DOCUMENT_BYTES_MAX;
use plantao_import_items::fault::Fault;
use plantao_import_items::item::{DirectoryRef, PatientRef, Record};
use std::borrow::Cow;

/// The extension in which `plantaod extract` says when, in which unit and by whom a record was written: `at`, `unit` and `by`.
pub const AUTHORSHIP_URL: &str = "urn:plantao:written";

/// The members that name a resource's patient. The first one present wins.
const PATIENT_MEMBERS: [&str; 5] = ["subject", "patient", "beneficiary", "for", "individual"];

/// The members that date a resource. The first one present wins. Keep the order: imported records' dates depend on it.
#[rustfmt::skip]
const DATES: [(&str, Option<&str>); 35] = [
    ("period", START), ("effectiveDateTime", None), ("effectivePeriod", START), ("effectiveInstant", None), ("issued", None),
    ("recordedDate", None), ("authoredOn", None), ("authored", None), ("date", None), ("dateTime", None), ("dateWritten", None),
    ("dateAsserted", None), ("assertedDate", None), ("occurrenceDateTime", None), ("occurrencePeriod", START),
    ("performedDateTime", None), ("performedPeriod", START), ("started", None), ("createdDateTime", None),
    ("createdPeriod", START), ("sent", None), ("received", None), ("receivedTime", None), ("whenHandedOver", None),
    ("whenPrepared", None), ("identifiedDateTime", None), ("identifiedPeriod", START), ("recordedOn", None), ("recorded", None),
    ("startDate", None), ("statusDate", None), ("onsetDateTime", None), ("onsetPeriod", START), ("created", None),
    ("meta", Some("lastUpdated")),
];
const START: Option<&str> = Some("start");

/// The R4 resource types that concern no patient unless they name one: definitions, catalogues, and the exporter's bookkeeping.
#[rustfmt::skip]
const IMPERSONAL_KINDS: &[&str] = &[
    "ActivityDefinition", "AppointmentResponse", "AuditEvent", "BiologicallyDerivedProduct", "CapabilityStatement", "CatalogEntry",
    "ChargeItemDefinition", "CodeSystem", "CompartmentDefinition", "ConceptMap", "Device", "DeviceDefinition", "DeviceMetric",
    "EffectEvidenceSynthesis", "Endpoint", "EnrollmentResponse", "EventDefinition", "Evidence", "EvidenceVariable",
    "ExampleScenario", "GraphDefinition", "Group", "HealthcareService", "ImplementationGuide", "InsurancePlan", "Library",
    "Linkage", "Measure", "MeasureReport", "Medication", "MedicationKnowledge", "MessageDefinition", "MessageHeader",
    "NamingSystem", "ObservationDefinition", "OperationDefinition", "OperationOutcome", "OrganizationAffiliation", "PaymentNotice",
    "PaymentReconciliation", "Person", "PlanDefinition", "PractitionerRole", "Provenance", "Questionnaire", "ResearchDefinition",
    "ResearchElementDefinition", "ResearchStudy", "RiskEvidenceSynthesis", "Schedule", "SearchParameter", "Slot",
    "SpecimenDefinition", "StructureDefinition", "StructureMap", "Subscription", "SupplyDelivery", "SupplyRequest",
    "TerminologyCapabilities", "TestReport", "TestScript", "ValueSet", "VerificationResult",
];

pub(super) fn is_impersonal(resource: &Resource<'_>) -> bool {
    let kind = resource.kind.as_ref();
    let is_listed =
        IMPERSONAL_KINDS.contains(&kind) || kind.starts_with("MedicinalProduct") || kind.starts_with("Substance");
    is_listed && patient_reference(resource).is_err()
}

fn patient_reference(resource: &Resource<'_>) -> Result<Reference, Fault> {
    let missing = Fault::Missing { field: "subject" };
    let member = PATIENT_MEMBERS.iter().map(|name| resource.fields.get(name)).find(|member| member.is_present());
    let mut references: Vec<_> = member.ok_or(missing)?.array_items().into_iter().filter_map(Reference::read).collect();
    if references.is_empty() {
        return Err(missing);
    }
    references.retain(|reference| reference.may_have_type("Patient"));
    // A resource about a group, a device or several patients belongs in no single chart.
    references.pop().filter(|_| references.is_empty()).ok_or(Fault::NotARecord)
}

pub(super) fn patient_of(resource: &Resource<'_>, index: &ReferenceIndex) -> Result<PatientRef, Fault> {
    index.resolve_patient(&patient_reference(resource)?, resource)
}

/// Returns the patients that a resource may concern, for a resource that cannot be imported.
pub(super) fn candidate_patients(resource: &Resource<'_>, index: &ReferenceIndex) -> Vec<PatientRef> {
    match patient_of(resource, index) {
        Ok(who) => vec![who],
        // The reference is readable, and matches no patient here.
        Err(Fault::UnknownReference { .. }) => Vec::new(),
        Err(_) => scan_patient_references(&resource.document()),
    }
}

pub(super) fn read_record(conversion: Conversion<'_>) -> Result<Record, Fault> {
    let Conversion { resource, index, document, set_aside } = conversion;
    let id = resource.id()?;
    let patient = patient_of(resource, index)?;
    let date = authorship_extension_part(resource, "at", "valueInstant").or_else(|| first_date(&resource.fields));
    let authored = date.as_deref().and_then(period_start);
    if date.is_some() && authored.is_none() {
        set_aside.push(Fault::BadDate.into());
    }
    let kind = resource.kind.to_string();
    let document = with_drug_name(resource, index, &document).unwrap_or(document);
    let unit = authorship_extension_part(resource, "unit", "valueString").map(|unit| DirectoryRef::Id(unit.into()));
    let is_entered_in_error = is_entered_in_error(&resource.fields);
    Ok(Record { id, patient, kind, authored, is_entered_in_error, document, legacy_document: None, unit, visit: None })
}

fn authorship_extension_part<'a>(resource: &Resource<'a>, part: &str, member: &str) -> Option<Cow<'a, str>> {
    resource.standard?;
    let parts = resource.extension(AUTHORSHIP_URL)?.get("extension").array_items();
    parts.into_iter().find(|one| one.get("url").text() == part).map(|one| one.get(member).text())
}

fn first_date<'a>(fields: &Object<'a>) -> Option<Cow<'a, str>> {
    let mut dates = DATES.iter().map(|(member, inner)| match inner {
        Some(inner) => fields.get(member).get(inner).text(),
        None => fields.text(member),
    });
    dates.find(|date| !date.is_empty())
}

/// FHIR says that a resource entered in error must not be treated as valid.
fn is_entered_in_error(fields: &Object<'_>) -> bool {
    let mut codes = ["status", "verificationStatus"].into_iter().flat_map(|member| concept_codes(fields.get(member)));
    codes.any(|code| code == "entered-in-error")
}

/// Adds the drug's name to a prescription that only refers to a `Medication`, because `Medication` resources are not imported.
fn with_drug_name(resource: &Resource<'_>, index: &ReferenceIndex, document: &[u8]) -> Option<Bytes> {
    const MEMBER: &str = "medicationReference";
    let drug = resource.fields.get(MEMBER);
    let reference = Reference::read(drug).filter(|it| it.display.is_empty() && resource.standard.is_none())?;
    let name = write_string(&index.drug_name(&reference, resource)?);
    let drug = drug.object();
    let kept =
        drug.members().filter(|(member, _)| *member != "display").map(|(member, value)| (member, value.raw().into()));
    let drug = write_object(kept.chain([("display", name.into())]));
    let fields = Object::parse(std::str::from_utf8(document).ok()?).ok()?;
    let members =
        fields.members().map(|(member, value)| (member, if member == MEMBER { &drug } else { value.raw() }.into()));
    let named = compact_json(write_object(members).as_bytes());
    (named.len() <= DOCUMENT_BYTES_MAX).then(|| named.into())
}
