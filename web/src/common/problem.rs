//! Errors as staff see them: the cause and the next step, worded for a receptionist.

use askama::Template;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response};
use plantao_client::Error;
use plantao_messages::{Lang, codes};
use plantao_text::code;

/// The error codes for reading and for writing an erased patient's data.
const ERASED_CODES: [u32; 2] = [code::CONTENT_ERASED, code::PATIENT_ERASED];

#[derive(Template, Clone)]
#[template(path = "problem.html")]
pub(crate) struct Problem {
    pub(crate) status: StatusCode,
    pub(crate) what: String,
    pub(crate) fix: String,
    /// The PLT code that staff quote when they call IT.
    pub(crate) code: Option<u32>,
}

impl Problem {
    pub(crate) fn new(status: StatusCode, what: &str, fix: &str) -> Self {
        Self { status, what: as_sentence(what), fix: as_sentence(fix), code: None }
    }

    /// The input or the rules do not allow the change.
    pub(crate) fn refused(what: &str, fix: &str) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix)
    }

    /// The change collides with the current state, or needs a confirmation.
    pub(crate) fn conflict(what: &str, fix: &str) -> Self {
        Self::new(StatusCode::CONFLICT, what, fix)
    }

    /// The change cannot be made or finished now.
    pub(crate) fn retry_later(what: &str, fix: &str) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, what, fix)
    }

    /// The change may or may not have been made.
    pub(crate) fn unknown_outcome(fix: &str) -> Self {
        Self::new(StatusCode::GATEWAY_TIMEOUT, "A confirmação não chegou.", fix)
    }

    /// An unknown outcome that the person has to look up.
    pub(crate) fn maybe_saved() -> Self {
        Self::unknown_outcome("Pode ter sido gravado: confira antes de repetir.")
    }

    pub(crate) fn is_unknown_outcome(&self) -> bool {
        self.status == StatusCode::GATEWAY_TIMEOUT
    }

    pub(crate) fn invalid(what: &str) -> Self {
        Self::refused(what, "Corrija e tente de novo.")
    }

    pub(crate) fn bad_field(name: &str) -> Self {
        Self::invalid(&format!("O campo “{name}” está vazio ou não foi entendido."))
    }

    pub(crate) fn not_found() -> Self {
        Self::new(StatusCode::NOT_FOUND, "Isto não foi encontrado.", "Confira o endereço.")
    }

    pub(crate) fn id_in_use() -> Self {
        Self { code: Some(code::ALREADY_EXISTS), ..Self::invalid("Este formulário já foi salvo, com outros dados.") }
    }

    /// Whether the error means that the patient is erased, or hidden by a doubted erasure.
    pub(crate) fn is_erased(&self) -> bool {
        self.status == StatusCode::GONE
    }

    pub(crate) fn denied() -> Self {
        let fix = "Se precisar, fale com o gestor.";
        Self::new(StatusCode::FORBIDDEN, "Seu perfil não permite isto nesta unidade.", fix)
    }

    pub(crate) fn needs_majority() -> Self {
        let fix = "Nada foi alterado. Repita quando a conexão voltar.";
        Self::retry_later("Isto precisa de conexão com a rede, e a unidade está sem.", fix)
    }

    pub(crate) fn unavailable() -> Self {
        Self::retry_later("Não é possível fazer isto agora.", "Nada foi alterado. Veja a página “Posso atender?”.")
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let problem = match (&error, error.code().and_then(codes::find_code)) {
            (Error::Unknown { .. }, _) => Self::maybe_saved(),
            _ if error.code().is_some_and(|code| ERASED_CODES.contains(&code)) => Self::new(
                StatusCode::GONE,
                "Os dados deste paciente foram eliminados, ou estão ocultos até uma decisão.",
                "Nada foi alterado. Se a pessoa voltou à clínica, ou se você tem dúvida, fale com o encarregado de dados.",
            ),
            _ if error.code() == Some(code::NEEDS_MAJORITY) => Self::needs_majority(),
            _ if error.code() == Some(code::OUTBOX_FULL) => Self::retry_later(
                "O computador da unidade não conseguiu guardar mais isto.",
                "Nada foi alterado, e o que já estava salvo continua salvo. Anote em papel, não apague fotos do aparelho e avise a TI.",
            ),
            _ if error.code() == Some(code::CUT_OFF_TOO_LONG) => Self::retry_later(
                "A unidade está sem contato há tempo demais para continuar em modo provisório.",
                "Nada foi alterado, e o que já estava salvo continua salvo. Anote em papel e ligue para a TI.",
            ),
            (Error::Invalid(answer), _) => Self::invalid(&Lang::PtBr.say(&answer.text)),
            (Error::NotFound(_), Some(code)) if code.number == code::PATIENT_WITHDRAWN => {
                Self::refused(code.description(Lang::PtBr), code.remedy(Lang::PtBr))
            }
            (Error::NotFound(_), _) => Self::not_found(),
            (Error::Refused(_) | Error::Denied(_), Some(code)) if code.number != code::DENIED => {
                let is_for_operators = ["plantao", "--"].iter().any(|word| code.remedy(Lang::PtBr).contains(word));
                let fix = if is_for_operators {
                    "Confira os dados. Se continuar, informe o código à TI."
                } else {
                    code.remedy(Lang::PtBr)
                };
                Self::refused(code.description(Lang::PtBr), fix)
            }
            (Error::Refused(_) | Error::Denied(_), _) => Self::denied(),
            _ => Self::unavailable(),
        };
        Self { code: error.code(), ..problem }
    }
}

impl From<askama::Error> for Problem {
    fn from(_: askama::Error) -> Self {
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "A página não pôde ser montada.", "Avise a TI.")
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        (self.status, Html(self.render().unwrap_or_default())).into_response()
    }
}

fn as_sentence(text: &str) -> String {
    let mut rest = text.trim_end_matches('.').chars();
    rest.next().into_iter().flat_map(char::to_uppercase).chain(rest).chain(['.']).collect()
}

/// Fails with [`Problem::denied`] unless the person may do this.
pub(crate) fn deny_unless(is_allowed: bool) -> Result<(), Problem> {
    if is_allowed { Ok(()) } else { Err(Problem::denied()) }
}

/// Fails with [`Problem::invalid`] if the form's input is wrong.
pub(crate) fn refuse_if(is_wrong: bool, what: &str) -> Result<(), Problem> {
    if is_wrong { Err(Problem::invalid(what)) } else { Ok(()) }
}

/// The result of a change: the URL of the page that follows it.
pub(crate) type NextUrl = Result<String, Problem>;

pub(crate) type PageResult = Result<Response, Problem>;
