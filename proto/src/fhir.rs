//! The FHIR resource types by which `programs.proto` names objects.

/// A record whose document is a resource of one of these types has that type. Every other record is a `DocumentReference`.
/// Each type comes with the JSON members that the searches by `code` and by `category` compare, empty if there is no such search.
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

/// A search finds a patient, a booking or a file by at most this many identifiers. Nodes keep patients' identifiers in memory.
pub const IDENTIFIERS_MAX: usize = 16;
/// The maximum length of a searchable identifier's value.
pub const IDENTIFIER_BYTES_MAX: usize = 128;

/// The kind of the records that name an allergy, or deny any.
pub const ALLERGY: &str = "AllergyIntolerance";
