//! A person's two factors: a password (Argon2id) and an authenticator app (RFC 6238).
//!
//! Before it hashes a password, the node joins Latin letters with accents that arrive as separate characters. Full NFC would also
//! change other scripts and reorder accents, so stored hashes would stop matching.

use argon2::{Algorithm, Argon2, Params, Version};
use minicbor::{Decode, Encode};
use plantao_net::normalize::{compose_accents, fold_case_and_accents};
use subtle::ConstantTimeEq as _;
use totp_rs::Totp;
use zeroize::{ZeroizeOnDrop, Zeroizing};

/// OWASP's minimum for Argon2id. Two concurrent checks fit on a small server, and the hashes are also stored encrypted.
const MEMORY_KIB: u32 = 19 << 10;
const ARGON2_PASSES: u32 = 2;
/// Words that Brazilians put before a year or `123` in a password. The library's list covers only English.
const COMMON_WORDS: &str = "senha minhasenha novasenha mudar trocar alterar acesso admin teste brasil clinica recepcao plantao saude \
    medico doutor doutora flamengo corinthians palmeiras saopaulo gremio cruzeiro vasco santos jesus jesuscristo deus deusefiel \
    amor teamo familia felicidade sucesso password qwerty abc abcd";

/// A person's credentials, stored encrypted in their row. The default value matches no password, but takes as long to check.
#[derive(Default, Encode, Decode, ZeroizeOnDrop)]
pub struct LoginSecrets {
    #[cbor(n(0), with = "minicbor::bytes")]
    salt: [u8; 16],
    #[cbor(n(1), with = "minicbor::bytes")]
    hash: [u8; 32],
    /// The authenticator's key. Empty if the person has no second factor.
    #[cbor(n(2), with = "minicbor::bytes")]
    totp_key: Vec<u8>,
}

impl LoginSecrets {
    /// Hashes the password. Blocks for tens of milliseconds, like [`Self::matches_password`].
    pub fn new(password: &str, salt: [u8; 16], totp_key: Vec<u8>) -> Self {
        Self { salt, hash: argon2_hash(&Zeroizing::new(compose_accents(password)), &salt), totp_key }
    }

    /// Replaces the password and keeps the authenticator. Blocks like [`Self::new`].
    #[must_use]
    pub fn with_password(&self, password: &str, salt: [u8; 16]) -> Self {
        Self::new(password, salt, self.totp_key.clone())
    }

    /// Checks a password. Some stored hashes were made without joining accents, so the password is also tried as typed.
    /// The number of hashes depends only on the input, so the timing reveals nothing about the account.
    pub fn matches_password(&self, password: &str) -> bool {
        let matches_hash = |form: &str| bool::from(argon2_hash(form, &self.salt).ct_eq(&self.hash));
        let composed = Zeroizing::new(compose_accents(password));
        matches_hash(&composed) | (*composed != password && matches_hash(password))
    }

    /// Returns the time step for which the typed code is valid, if any. The phone's clock may be one step off.
    pub fn matching_totp_step(&self, typed: &str, now_ms: i64) -> Option<u64> {
        build_totp(&self.totp_key).check(typed, unix_seconds(now_ms)).filter(|_| !self.totp_key.is_empty())
    }
}

fn argon2_hash(password: &str, salt: &[u8; 16]) -> [u8; 32] {
    let parameters = Params::new(MEMORY_KIB, ARGON2_PASSES, 1, None).expect("the constants are valid");
    let mut hash = [0; 32];
    Argon2::new(Algorithm::Argon2id, Version::V0x13, parameters)
        .hash_password_into(password.as_bytes(), salt, &mut hash)
        .expect("a request holds no 4 GiB");
    hash
}

/// The six digits that an authenticator with this key shows.
#[must_use]
pub fn totp_code(key: &[u8], now_ms: i64) -> String {
    build_totp(key).generate(unix_seconds(now_ms)).to_string()
}

/// Uses the defaults of RFC 6238. The key may be empty, so that an account without one takes as long to check.
fn build_totp(key: &[u8]) -> Totp {
    totp_rs::Builder::new().with_secret(key).build_noncompliant()
}

fn unix_seconds(now_ms: i64) -> u64 {
    u64::try_from(now_ms / 1_000).unwrap_or_default()
}

/// Whether a password is among the first that an attacker would try, given the owner's login and name.
pub fn is_password_guessable(password: &str, about_owner: &str) -> bool {
    let (folded, owner) = (fold_case_and_accents(password), fold_case_and_accents(about_owner));
    let letters: String = folded.chars().filter(|c| c.is_alphabetic()).collect();
    let distinct: std::collections::BTreeSet<char> = folded.chars().collect();
    distinct.len() < 5
        || folded.bytes().all(|byte| byte.is_ascii_digit())
        || COMMON_WORDS.split(' ').chain(owner.split(|c: char| !c.is_alphabetic())).any(|word| word == letters)
        || letters.len() > 4 && owner.replace(|c: char| !c.is_alphabetic(), "").contains(&letters)
        || passwords::analyzer::is_common_password(&folded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totp_codes_match_the_rfc_vectors() {
        let at = |seconds: i64| totp_code(b"12345678901234567890", seconds * 1_000);
        assert_eq!([59, 1_111_111_109, 20_000_000_000].map(at), ["287082", "081804", "353130"]);
        assert_eq!(LoginSecrets::default().matching_totp_step(&totp_code(b"", 60_000), 60_000), None);
    }

    #[test]
    fn totp_code_is_valid_in_its_time_step_and_the_two_adjacent_steps() {
        let secrets = LoginSecrets { salt: [0; 16], hash: [0; 32], totp_key: b"12345678901234567890".to_vec() };
        let steps =
            [-31, -30, 0, 59, 60].map(|off: i64| secrets.matching_totp_step("081804", (1_111_111_080 + off) * 1_000));
        assert_eq!(steps, [None, Some(37_037_036), Some(37_037_036), Some(37_037_036), None]);
    }

    #[test]
    fn password_matches_whether_its_accents_are_composed_or_decomposed() {
        let forms = ["maçã verde na janela", "mac\u{327}a\u{303} verde na janela"];
        for chosen in forms {
            let secrets = LoginSecrets::new(chosen, [1; 16], Vec::new());
            assert!(
                forms.iter().all(|typed| secrets.matches_password(typed))
                    && !secrets.matches_password("maca verde na janela")
            );
            let older = LoginSecrets { salt: [1; 16], hash: argon2_hash(chosen, &[1; 16]), totp_key: Vec::new() };
            assert!(older.matches_password(chosen));
        }
    }

    #[test]
    fn common_passwords_and_the_owners_name_count_as_guessable() {
        for password in ["Senha@2026", "iloveyou", "01021985", "aaaabbbb", "Júlia123!", "1q2w3e4r"] {
            assert!(is_password_guessable(password, "julia Júlia Prado"), "{password}");
        }
        assert!(!is_password_guessable("cavalo azul na ponte", "julia Júlia Prado"));
    }
}
