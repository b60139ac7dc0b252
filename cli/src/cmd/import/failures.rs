//! The numbers of what keeps an import from beginning. In all these cases nothing was written.

use super::args::FileArgs;
use crate::failure::Failure;
use plantao_client::import::ImportError;
use plantao_client::import::intake::{CorrectionsError, CorrectionsFault};
use plantao_text::Lang;
use plantao_text::import::say;
use std::path::Path;

/// What the tool itself finds, and what the importer finds.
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
    /// The failure. `detail` is in the reader's language, and may be empty.
    pub(super) fn about(self, detail: impl ToString) -> Failure {
        let code = match self {
            Self::NothingThere => 9301,
            Self::TooManyFiles => 9302,
            Self::UnknownUnit => 9303,
            Self::NoRightToEncaixe => 9304,
            Self::RefusedInsideInput => 9306,
            Self::UnusedCorrections => 9310,
            Self::Corrections(CorrectionsFault::Syntax) => 9311,
            Self::Corrections(CorrectionsFault::UnknownKind) => 9312,
            Self::Corrections(CorrectionsFault::UnknownMeaning) => 9313,
            Self::Corrections(CorrectionsFault::UnknownKey) => 9314,
            Self::Corrections(CorrectionsFault::UnknownStatus) => 9315,
            Self::Corrections(CorrectionsFault::BadDateOrder) => 9316,
            Self::Corrections(CorrectionsFault::BadDuration) => 9317,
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
        ImportError::TooManyFiles { max } => Obstacle::TooManyFiles.about(say::at_most(lang, max)),
        ImportError::UnknownUnit { known } if known.is_empty() => Obstacle::UnknownUnit.about(""),
        ImportError::UnknownUnit { known } => {
            let unit = args.unit.as_deref().unwrap_or_default();
            Obstacle::UnknownUnit.about(format!("“{unit}” ({})", say::known_units(lang, known.join(", "))))
        }
        ImportError::NoRightToEncaixe => Obstacle::NoRightToEncaixe.about(""),
    }
}

pub(super) fn of_corrections(error: &CorrectionsError, path: &Path) -> Failure {
    Obstacle::Corrections(error.fault).about(format!("{}:{}", path.display(), error.line))
}
