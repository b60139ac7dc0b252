//! How a call says that it belongs to an import; `imports.proto` explains what follows from it.

/// Stands among the open titles of a source while questions about its tables wait in `todo`. No column has this key, and every
/// format level that knows sources can store it.
pub const OPEN_QUESTIONS: &str = "?";
/// The metadata key. Its value is the import's id, as a UUID.
pub const KEY: &str = "plantao-import";

/// The most items that one `CompareItems` takes.
pub const COMPARED_MAX: usize = 500;

/// The reason of an encaixe that an import makes. The agenda shows it as *encaixe (importado)*.
pub const ENCAIXE_REASON: &str = "importado";
