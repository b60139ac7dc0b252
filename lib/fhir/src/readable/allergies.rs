//! The text that a chart, its printout and the patient's copy show when they list no allergy.

use super::{author_label, local_time};
use jiff::tz::TimeZone;
use plantao_proto::public::v1::AllergyDenial;

/// Either the patient's denial of allergies, or an open question.
pub struct AllergyAnswer {
    /// The patient has denied allergies. Only a denial is reassuring.
    pub is_denial: bool,
    /// The headline, such as "Nega alergias".
    pub title: &'static str,
    /// Who recorded the denial and when, or why the question is open.
    pub detail: String,
}

impl AllergyAnswer {
    /// Returns the answer for a chart that has a possible allergy.
    pub fn in_doubt() -> Self {
        Self::open_question("uma importação ou um cadastro parecido pode ter uma alergia")
    }

    /// Returns the answer for a chart without a possible allergy.
    pub fn from_denial(denial: Option<&AllergyDenial>, zone: &TimeZone) -> Self {
        let Some(denial) = denial else {
            let open = Self::open_question("falta registrar a resposta do paciente");
            return Self { title: "Alergias: não perguntado", ..open };
        };
        let day = local_time(denial.authored_ms, zone).strftime("%d/%m/%Y");
        if denial.doubted {
            Self::in_doubt()
        } else if denial.imported {
            Self::open_question("a última resposta veio de outro programa, e é preciso perguntar de novo")
        } else if denial.over_a_year_old {
            Self::open_question(&format!("a última resposta é de {day}, e é preciso perguntar de novo"))
        } else {
            let detail = format!("{} · {day}", author_label(&denial.author_name));
            Self { is_denial: true, title: "Nega alergias", detail }
        }
    }

    fn open_question(why: &str) -> Self {
        Self { is_denial: false, title: "Alergias: falta confirmar", detail: why.to_owned() }
    }
}
