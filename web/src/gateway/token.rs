//! A *gateway token* carries an unlocked session from one unit's web app to another. The service worker holds it and cannot read
//! it.
//!
//! ```text
//! base64url(nonce[12] | AES-256-GCM([issued_ms, idle_ms, ticket, token, unit] as JSON))     bound to the browser's digest
//! ```
//! A gateway token grants nothing by itself: the node still checks the session in it on every request.
//! The sessions of the people who share a browser travel in the same way, as `[issued_ms, cookie]`. Each still needs its password.
//!
//! If the worker has lost those sessions, the web app asks a manager for an authenticator code, and counts no failed attempt.

use super::BrowserId;
use crate::server::unlocked::{TOKEN_LIFETIME, UnlockedSession};
use data_encoding::BASE64URL_NOPAD;
use plantao_client::images::sha256_of;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SystemRandom, generate};
use std::time::{Duration, Instant};

type TokenContent = (i64, u64, String, String, String);

pub(crate) struct GatewayTokenKey {
    key: LessSafeKey,
    digest: [u8; 32],
}

impl GatewayTokenKey {
    pub(super) fn new(bytes: &[u8]) -> Option<Self> {
        Some(Self { key: LessSafeKey::new(UnboundKey::new(&AES_256_GCM, bytes).ok()?), digest: sha256_of(bytes) })
    }

    /// Returns the value of [`UnlockedSession::noted`]. A gateway that is enabled again has a new key, and has forgotten all browsers.
    pub(crate) fn report_id(&self, browser: BrowserId) -> [u8; 32] {
        sha256_of(&[self.digest, browser.to_bytes()].concat())
    }

    pub(crate) fn encrypt_token(
        &self,
        browser: BrowserId,
        ticket: &str,
        unlocked: &UnlockedSession,
        now_ms: i64,
    ) -> Option<String> {
        let idle_ms = u64::try_from(unlocked.last_used.elapsed().as_millis()).ok()?;
        self.encrypt(browser, serde_json::to_vec(&(now_ms, idle_ms, ticket, &unlocked.token, &unlocked.unit)).ok()?)
    }

    /// Decrypts a gateway token into its ticket and session. A gateway token is no sign-in inside the clinic, so it counts as
    /// already reported.
    pub(crate) fn decrypt_token(
        &self,
        browser: BrowserId,
        gateway_token: &[u8],
        now_ms: i64,
    ) -> Option<(String, UnlockedSession)> {
        let (issued_ms, idle_ms, ticket, token, unit): TokenContent =
            serde_json::from_slice(&self.decrypt(browser, gateway_token)?).ok()?;
        let used = Instant::now()
            .checked_sub(age_if_unexpired(issued_ms, now_ms)?.checked_add(Duration::from_millis(idle_ms))?)?;
        Some((ticket, UnlockedSession { token, unit, last_used: used, reported_for: Some(self.report_id(browser)) }))
    }

    pub(crate) fn encrypt_sessions(&self, browser: BrowserId, cookie: &str, now_ms: i64) -> Option<String> {
        self.encrypt(browser, serde_json::to_vec(&(now_ms, cookie)).ok()?)
    }

    pub(crate) fn decrypt_sessions(&self, browser: BrowserId, sealed: &[u8], now_ms: i64) -> Option<String> {
        let (issued_ms, cookie) = serde_json::from_slice(&self.decrypt(browser, sealed)?).ok()?;
        age_if_unexpired(issued_ms, now_ms).map(|_| cookie)
    }

    fn encrypt(&self, browser: BrowserId, mut bytes: Vec<u8>) -> Option<String> {
        let nonce: [u8; NONCE_LEN] = generate(&SystemRandom::new()).ok()?.expose();
        self.key
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(browser.to_bytes()), &mut bytes)
            .ok()?;
        Some(BASE64URL_NOPAD.encode(&[&nonce, bytes.as_slice()].concat()))
    }

    fn decrypt(&self, browser: BrowserId, text: &[u8]) -> Option<Vec<u8>> {
        let mut bytes = BASE64URL_NOPAD.decode(text).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let plain =
            self.key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(browser.to_bytes()), sealed).ok()?;
        Some(plain.to_vec())
    }
}

fn age_if_unexpired(issued_ms: i64, now_ms: i64) -> Option<Duration> {
    Some(Duration::from_millis(now_ms.abs_diff(issued_ms))).filter(|age| *age <= TOKEN_LIFETIME)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const OWN: BrowserId = BrowserId([1; 32]);

    fn gateway_token(key: &GatewayTokenKey) -> String {
        let used = Instant::now().checked_sub(Duration::from_secs(3)).unwrap();
        key.encrypt_token(
            OWN,
            "ticket",
            &UnlockedSession { token: "token".into(), unit: "centro".into(), last_used: used, reported_for: None },
            0,
        )
        .unwrap()
    }

    #[test]
    fn gateway_token_decrypts_only_for_its_browser_and_key_until_expiry() {
        let [key, rotated] = [7, 8].map(|byte| GatewayTokenKey::new(&[byte; 32]).unwrap());
        let gateway_token = gateway_token(&key);
        let (ticket, unlocked) = key.decrypt_token(OWN, gateway_token.as_bytes(), 2_000).unwrap();
        assert_eq!([ticket, unlocked.token, unlocked.unit], ["ticket", "token", "centro"]);
        assert!(unlocked.last_used.elapsed() >= Duration::from_secs(5));
        assert!(
            key.decrypt_token(OWN, gateway_token.as_bytes(), 120_001).is_none()
                && key.decrypt_token(OWN, gateway_token.as_bytes(), -120_001).is_none()
        );
        assert!(
            key.decrypt_token(BrowserId([2; 32]), gateway_token.as_bytes(), 0).is_none()
                && rotated.decrypt_token(OWN, gateway_token.as_bytes(), 0).is_none()
        );
    }

    #[test]
    fn locked_sessions_are_encrypted_like_a_token_but_unlock_nothing() {
        let key = GatewayTokenKey::new(&[7; 32]).unwrap();
        let people = key.encrypt_sessions(OWN, "a.1|b.2", 0).unwrap().into_bytes();
        assert_eq!(key.decrypt_sessions(OWN, &people, 2_000).unwrap(), "a.1|b.2");
        assert!(
            key.decrypt_sessions(OWN, &people, 120_001).is_none()
                && key.decrypt_sessions(BrowserId([2; 32]), &people, 0).is_none()
        );
        assert!(
            key.decrypt_token(OWN, &people, 0).is_none()
                && key.decrypt_sessions(OWN, gateway_token(&key).as_bytes(), 0).is_none()
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(68), ..ProptestConfig::default() })]

        #[test]
        fn modified_or_truncated_token_is_rejected(at: prop::sample::Index, byte: u8, cuts: bool) {
            let key = GatewayTokenKey::new(&[7; 32]).unwrap();
            let (good, mut bad) = (gateway_token(&key).into_bytes(), Vec::new());
            bad.clone_from(&good);
            if cuts { bad.truncate(at.index(good.len())) } else { bad[at.index(good.len())] = byte }
            prop_assert!(bad == good || key.decrypt_token(OWN, &bad, 0).is_none());
        }
    }
}
