//! The e-mails of an unlock server, as subject and body.

use super::LockReason;
use crate::Lang;

/// A server asked to be unlocked, and the unlock server refused.
#[must_use]
pub fn unlock_refused_mail(unit: &str, at: &str, address: &str, reason: LockReason) -> (String, String) {
    let why = reason.explanation(Lang::PtBr);
    let remedy = reason.remedy(Lang::PtBr);
    let advice = match reason {
        LockReason::Removed => {
            "Se ele foi furtado, guarde esta mensagem para o encarregado de dados e para a polícia.".to_owned()
        }
        _ => format!(
            "Se o computador está na unidade: {remedy}\n\
             Se o código se perdeu, há uma cópia junto da chave de recuperação, e a TI faz outro com plantaod lock \
             --new-card.\n\n\
             {}",
            theft_advice(unit)
        ),
    };
    let body = format!(
        "Em {at}, o computador de {unit} pediu para ser desbloqueado, do endereço {address}. A rede recusou. \
         {why}\n\n{advice}"
    );
    (format!("O computador de {unit} continua trancado"), body)
}

/// The unlock server unlocked a server that had been silent since `since`.
#[must_use]
pub fn unlocked_mail(unit: &str, at: &str, address: &str, since: &str) -> (String, String) {
    let body = format!(
        "Em {at}, a rede desbloqueou o computador de {unit}, que se conectou do endereço {address}. Ele estava \
         parado desde {since}.\n\nDepois de uma falta de energia, isso é normal.\n\n"
    );
    (format!("O computador de {unit} foi desbloqueado"), body + &theft_advice(unit))
}

/// A unit reports that staff have unlocked it with the unlock code.
#[must_use]
pub fn unlocked_by_code_mail(unit: &str, at: &str, address: &str) -> (String, String) {
    let body = format!(
        "Em {at}, o computador de {unit} avisou, do endereço {address}, que alguém digitou o código de \
         desbloqueio dele.\n\n"
    );
    (format!("O computador de {unit} foi desbloqueado com o código"), body + &theft_advice(unit))
}

fn theft_advice(unit: &str) -> String {
    format!(
        "Se ele não está na unidade, suspenda agora o desbloqueio automático dele na página Proteção, ou com plantao \
         lock block {unit}. Depois, a TI o retira da rede, como diz a página \"Furto ou perda de segredos\" do manual."
    )
}
