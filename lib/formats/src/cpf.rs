//! The CPF, which is the number that identifies a person in Brazil.

/// Returns the 11 digits of a valid CPF, which may be written with punctuation.
pub fn parse(text: &str) -> Option<String> {
    let cpf: String = text.chars().filter(|c| c.is_alphanumeric()).collect();
    let has_eleven_digits = cpf.len() == 11 && cpf.bytes().all(|byte| byte.is_ascii_digit());
    (has_eleven_digits && has_valid_check_digits(cpf.as_bytes())).then_some(cpf)
}

/// Applies the Receita Federal's rule, but rejects eleven equal digits, which people type to get past a form.
fn has_valid_check_digits(cpf: &[u8]) -> bool {
    let digit = |at: usize| usize::from(cpf[at] - b'0');
    let fits = |count: usize| {
        let sum: usize = (0..count).map(|at| digit(at) * (count + 1 - at)).sum();
        sum * 10 % 11 % 10 == digit(count)
    };
    fits(9) && fits(10) && cpf.iter().any(|byte| *byte != cpf[0])
}
