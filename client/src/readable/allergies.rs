//! What a chart, its printout and the patient's copy say where they list no allergy.

use super::{author, civil};
use jiff::tz::TimeZone;
use plantao_proto::public::v1::AllergyDenial;

/// A denial, or else a question.
pub struct AllergyAnswer {
    /// Only then does it reassure.
    pub is_denial: bool,
    /// "Nega alergias"
    pub title: &'static str,
    /// Who recorded that and when, or why it is a question.
    pub detail: String,
}

impl AllergyAnswer {
    /// For a chart in which something may be an allergy.
    pub fn in_doubt() -> Self {
        Self::question("uma importação ou um cadastro parecido pode ter uma alergia")
    }

    /// For any other chart.
    pub fn of(denial: Option<&AllergyDenial>, zone: &TimeZone) -> Self {
        let Some(denial) = denial else {
            return Self {
                title: "Alergias: não perguntado",
                ..Self::question("falta registrar a resposta do paciente")
            };
        };
        let day = civil(denial.authored_ms, zone).strftime("%d/%m/%Y");
        match denial {
            AllergyDenial { doubted: true, .. } => Self::in_doubt(),
            AllergyDenial { imported: true, .. } => {
                Self::question("a última resposta veio de outro programa, e é preciso perguntar de novo")
            }
            AllergyDenial { over_a_year_old: true, .. } => {
                Self::question(&format!("a última resposta é de {day}, e é preciso perguntar de novo"))
            }
            _ => Self {
                is_denial: true,
                title: "Nega alergias",
                detail: format!("{} · {day}", author(&denial.author_name)),
            },
        }
    }

    fn question(why: &str) -> Self {
        Self { is_denial: false, title: "Alergias: falta confirmar", detail: why.to_owned() }
    }
}
