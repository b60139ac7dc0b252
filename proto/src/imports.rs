//! How a call declares that it belongs to an import. `imports.proto` explains the consequences.

/// A marker in a source's list of open titles, present while questions about its tables wait in `todo`. No column has this key,
/// and every format level that knows sources can store it.
pub const OPEN_QUESTIONS: &str = "?";
/// The metadata key that marks a call as part of an import. Its value is the import's id, as a UUID.
pub const KEY: &str = "plantao-import";

/// The most items that one `CompareItems` takes.
pub const COMPARED_MAX: usize = 500;

/// The reason that an import gives for an overbooking (encaixe). The agenda shows it as *encaixe (importado)*.
pub const ENCAIXE_REASON: &str = "importado";
