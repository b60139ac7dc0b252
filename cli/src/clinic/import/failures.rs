//! Error codes for the problems that keep an import from starting. In all these cases nothing was written.

use super::args::FileArgs;
use crate::failure::Failure;
use itertools::Itertools;
use plantao_import::ImportError;
use plantao_import_read::{CorrectionsError, CorrectionsFault};
use plantao_messages::{Lang, say};
use plantao_text::code;
use std::path::Path;

/// Returns the failure of an import that cannot start. `detail` is in the user's language, and may be empty.
pub(super) fn not_started(code: u32, detail: impl ToString) -> Failure {
    Failure::ImportNotStarted { code, detail: detail.to_string() }
}

pub(super) fn import_failure(error: ImportError, args: &FileArgs, lang: Lang) -> Failure {
    match error {
        ImportError::Directory { path, source } => Failure::ReadFile { path, source },
        ImportError::NothingThere { .. } => {
            not_started(code::NOTHING_TO_IMPORT, args.paths.iter().map(|path| path.display()).join(", "))
        }
        ImportError::TooManyFiles { max } => not_started(code::TOO_MANY_FILES, say!(lang, "import-at-most", max)),
        ImportError::UnknownUnit { known } if known.is_empty() => not_started(code::NO_SUCH_UNIT, ""),
        ImportError::UnknownUnit { known } => {
            let known = say!(lang, "import-known-units", names = known.join(", "));
            not_started(code::NO_SUCH_UNIT, format!("“{}” ({known})", args.unit.as_deref().unwrap_or_default()))
        }
        ImportError::NoRightToEncaixe => not_started(code::MAY_NOT_OVERBOOK, ""),
    }
}

pub(super) fn corrections_failure(error: &CorrectionsError, path: &Path) -> Failure {
    let code = match error.fault {
        CorrectionsFault::Syntax => code::COLUMNS_NOT_TOML,
        CorrectionsFault::UnknownKind => code::COLUMNS_UNKNOWN_MEANING,
        CorrectionsFault::UnknownMeaning => code::COLUMNS_TWICE,
        CorrectionsFault::UnknownKey => code::COLUMNS_UNKNOWN_KEY,
        CorrectionsFault::UnknownStatus => code::COLUMNS_UNKNOWN_STATUS,
        CorrectionsFault::BadDateOrder => code::COLUMNS_UNKNOWN_ORDER,
        CorrectionsFault::BadDuration => code::COLUMNS_BAD_DURATION,
    };
    not_started(code, format!("{}:{}", path.display(), error.line))
}
