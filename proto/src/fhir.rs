//! The types of FHIR by which `programs.proto` names objects.

/// A record whose document is a resource of one of these types has that type. Every other record is a `DocumentReference`.
/// With each type come the members that the searches by `code` and by `category` compare; empty where there is no such search.
pub const RECORD_TYPES: [(&str, &str, &str); 15] = [
    ("AllergyIntolerance", "code", "category"),
    ("CarePlan", "", "category"),
    ("ClinicalImpression", "code", ""),
    ("Composition", "", "category"),
    ("Condition", "code", "category"),
    ("DiagnosticReport", "code", "category"),
    ("Encounter", "", ""),
    ("FamilyMemberHistory", "", ""),
    ("Immunization", "vaccineCode", ""),
    ("MedicationRequest", "medicationCodeableConcept", "category"),
    ("MedicationStatement", "medicationCodeableConcept", "category"),
    ("Observation", "code", "category"),
    ("Procedure", "code", "category"),
    ("QuestionnaireResponse", "", ""),
    ("ServiceRequest", "code", "category"),
];

/// The members of a booking that hold or name parts of a chart.
pub const BOOKING_CHART_MEMBERS: [&str; 5] =
    ["basedOn", "contained", "reasonCode", "reasonReference", "supportingInformation"];

/// The identifiers by which a search finds a patient, a booking or a file. Nodes keep those of patients in memory.
pub const IDENTIFIERS_MAX: usize = 16;
/// The longest value among them.
pub const IDENTIFIER_BYTES_MAX: usize = 128;

/// The kind of the records that name an allergy, or deny any.
pub const ALLERGY: &str = "AllergyIntolerance";
