//! Error codes for the problems that keep an import from starting. In all these cases nothing was written.

use super::args::FileArgs;
use crate::failure::Failure;
use plantao_import::ImportError;
use plantao_import_read::{CorrectionsError, CorrectionsFault};
use plantao_messages::{Lang, say};
use plantao_text::code;
use std::path::Path;

/// A reason why an import cannot start, found by the CLI or by the importer.
pub(super) enum ImportObstacle {
    NoInput,
    TooManyFiles,
    UnknownUnit,
    NoRightToEncaixe,
    RefusedInsideInput,
    UnusedCorrections,
    Corrections(CorrectionsFault),
}

impl ImportObstacle {
    /// Converts the obstacle into a failure. `detail` is in the user's language, and may be empty.
    pub(super) fn into_failure(self, detail: impl ToString) -> Failure {
        let code = match self {
            Self::NoInput => code::NOTHING_TO_IMPORT,
            Self::TooManyFiles => code::TOO_MANY_FILES,
            Self::UnknownUnit => code::NO_SUCH_UNIT,
            Self::NoRightToEncaixe => code::MAY_NOT_OVERBOOK,
            Self::RefusedInsideInput => code::REFUSED_ROWS_INSIDE,
            Self::UnusedCorrections => code::COLUMNS_UNKNOWN_TABLE,
            Self::Corrections(CorrectionsFault::Syntax) => code::COLUMNS_NOT_TOML,
            Self::Corrections(CorrectionsFault::UnknownKind) => code::COLUMNS_UNKNOWN_MEANING,
            Self::Corrections(CorrectionsFault::UnknownMeaning) => code::COLUMNS_TWICE,
            Self::Corrections(CorrectionsFault::UnknownKey) => code::COLUMNS_UNKNOWN_KEY,
            Self::Corrections(CorrectionsFault::UnknownStatus) => code::COLUMNS_UNKNOWN_STATUS,
            Self::Corrections(CorrectionsFault::BadDateOrder) => code::COLUMNS_UNKNOWN_ORDER,
            Self::Corrections(CorrectionsFault::BadDuration) => code::COLUMNS_BAD_DURATION,
        };
        Failure::ImportNotStarted { code, detail: detail.to_string() }
    }
}

pub(super) fn import_failure(error: ImportError, args: &FileArgs, lang: Lang) -> Failure {
    match error {
        ImportError::Directory { path, source } => Failure::ReadFile { path, source },
        ImportError::NothingThere { .. } => {
            let paths: Vec<String> = args.paths.iter().map(|path| path.display().to_string()).collect();
            ImportObstacle::NoInput.into_failure(paths.join(", "))
        }
        ImportError::TooManyFiles { max } => {
            ImportObstacle::TooManyFiles.into_failure(say!(lang, "import-at-most", max))
        }
        ImportError::UnknownUnit { known } if known.is_empty() => ImportObstacle::UnknownUnit.into_failure(""),
        ImportError::UnknownUnit { known } => {
            let unit = args.unit.as_deref().unwrap_or_default();
            ImportObstacle::UnknownUnit
                .into_failure(format!("“{unit}” ({})", say!(lang, "import-known-units", names = known.join(", "))))
        }
        ImportError::NoRightToEncaixe => ImportObstacle::NoRightToEncaixe.into_failure(""),
    }
}

pub(super) fn corrections_failure(error: &CorrectionsError, path: &Path) -> Failure {
    ImportObstacle::Corrections(error.fault).into_failure(format!("{}:{}", path.display(), error.line))
}
