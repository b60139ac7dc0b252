//! Sentences with values, both languages side by side. A missing language or an unknown value does not compile.

/// `name(values) = "Portuguese", "English";` becomes `fn name(lang, values) -> String`.
macro_rules! sentences {
    ($($name:ident($($value:ident),*) = $portuguese:literal, $english:literal;)*) => {$(
        #[doc = concat!("```text\n", $english, "\n```")]
        #[must_use]
        pub fn $name(lang: $crate::Lang $(, $value: impl std::fmt::Display)*) -> String {
            match lang {
                $crate::Lang::PtBr => format!($portuguese),
                $crate::Lang::En => format!($english),
            }
        }
    )*};
}

pub(crate) use sentences;
