//! How a call says that it belongs to an import; `imports.proto` explains what follows from it.

/// The metadata key. Its value is the import's id, as a UUID.
pub const KEY: &str = "plantao-import";

/// The most items that one `CompareItems` takes.
pub const COMPARED_MAX: usize = 500;

/// The reason of an encaixe that an import makes. The agenda shows it as *encaixe (importado)*.
pub const ENCAIXE_REASON: &str = "importado";
