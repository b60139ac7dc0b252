//! Error codes for the problems that keep an import from starting. In all these cases nothing was written.

use super::args::FileArgs;
use crate::failure::Failure;
use plantao_client::import::ImportError;
use plantao_client::import::intake::{CorrectionsError, CorrectionsFault};
use plantao_message::code;
use plantao_text::{Lang, say};
use std::path::Path;

/// A reason why an import cannot start, found by the CLI or by the importer.
pub(super) enum Obstacle {
    NothingThere,
    TooManyFiles,
    UnknownUnit,
    NoRightToEncaixe,
    RefusedInsideInput,
    UnusedCorrections,
    Corrections(CorrectionsFault),
}

impl Obstacle {
    /// Converts the obstacle into a failure. `detail` is in the user's language, and may be empty.
    pub(super) fn about(self, detail: impl ToString) -> Failure {
        let code = match self {
            Self::NothingThere => code::NOTHING_TO_IMPORT,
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
        Failure::ImportNotBegun { code, detail: detail.to_string() }
    }
}

pub(super) fn of_import(error: ImportError, args: &FileArgs, lang: Lang) -> Failure {
    match error {
        ImportError::Directory { path, source } => Failure::ReadFile { path, source },
        ImportError::NothingThere { .. } => {
            let paths: Vec<String> = args.paths.iter().map(|path| path.display().to_string()).collect();
            Obstacle::NothingThere.about(paths.join(", "))
        }
        ImportError::TooManyFiles { max } => Obstacle::TooManyFiles.about(say!(lang, "import-at-most", max)),
        ImportError::UnknownUnit { known } if known.is_empty() => Obstacle::UnknownUnit.about(""),
        ImportError::UnknownUnit { known } => {
            let unit = args.unit.as_deref().unwrap_or_default();
            Obstacle::UnknownUnit
                .about(format!("“{unit}” ({})", say!(lang, "import-known-units", names = known.join(", "))))
        }
        ImportError::NoRightToEncaixe => Obstacle::NoRightToEncaixe.about(""),
    }
}

pub(super) fn of_corrections(error: &CorrectionsError, path: &Path) -> Failure {
    Obstacle::Corrections(error.fault).about(format!("{}:{}", path.display(), error.line))
}
