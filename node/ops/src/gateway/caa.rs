//! The CAA record that lets only the clinic's ACME account get a certificate for the gateway's name (RFC 8659 and RFC 8657).
//!
//! Without it, a person who controls the off-site node could order a certificate, and then read passwords.
//!
//! `hickory-resolver` reads the record, because the system's resolver looks up only addresses.

use hickory_resolver::Resolver;
use hickory_resolver::proto::rr::{RData, RecordType};

/// The tag and the value of one record.
type CaaProperty = (String, String);

/// Returns the CAA record in zone file syntax, without the name.
pub(super) fn caa_record_text(ca: &str, account: &str) -> String {
    format!("0 issue \"{}; accounturi={account}\"", ca.to_ascii_lowercase())
}

/// Whether the records that apply to `name` allow what `record` allows, and nothing else.
pub(super) async fn caa_allows_only(name: &str, record: &str) -> anyhow::Result<bool> {
    // Use a new resolver, which has no cached answer from before the operator added the record.
    let resolver = Resolver::builder_tokio()?.build()?;
    let property = |data: &RData| match data {
        RData::CAA(caa) => Some((caa.tag.clone(), String::from_utf8_lossy(&caa.value).into_owned())),
        _ => None,
    };
    // The nearest domain that has any CAA record decides.
    for domain in std::iter::successors(Some(name), |domain| domain.split_once('.').map(|(_, parent)| parent)) {
        let properties = match resolver.lookup(format!("{domain}."), RecordType::CAA).await {
            Err(error) if error.is_no_records_found() => continue,
            found => Vec::from_iter(found?.answers().iter().filter_map(|record| property(&record.data))),
        };
        if !properties.is_empty() {
            return Ok(allows_only_account(&properties, record));
        }
    }
    Ok(false)
}

fn allows_only_account(properties: &[CaaProperty], ours: &str) -> bool {
    let issuers = properties.iter().filter(|(tag, _)| tag.eq_ignore_ascii_case("issue")).map(|(_, value)| value);
    // A record that names no CA allows nobody.
    let mut allowed =
        issuers.filter(|value| !value.trim_start().starts_with(';') && !value.trim().is_empty()).peekable();
    let is_ours = |value: &String| {
        let mut parameters = value.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
        let ca = value.split(';').next().unwrap_or_default().trim();
        parameters.any(|(key, account)| key.trim() == "accounturi" && caa_record_text(ca, account.trim()) == ours)
    };
    allowed.peek().is_some() && allowed.all(is_ours)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caa_check_fails_if_any_record_allows_another_issuer() {
        let binds = |records: &[(&str, &str)]| {
            let properties =
                Vec::from_iter(records.iter().map(|(tag, value)| ((*tag).to_owned(), (*value).to_owned())));
            allows_only_account(&properties, &caa_record_text("ca.example", "https://ca.example/7"))
        };
        let ours = ("issue", "ca.example; validationmethods=http-01;accounturi=https://ca.example/7");
        assert!(binds(&[ours]) && binds(&[ours, ("iodef", "mailto:ti@clinica.example"), ("issue", ";")]));
        for other in [
            "ca.example",
            "ca.example; accounturi=https://ca.example/77",
            "other.example; accounturi=https://ca.example/7",
        ] {
            assert!(!binds(&[("issue", other)]) && !binds(&[ours, ("ISSUE", other)]), "{other}");
        }
        assert!(!binds(&[("issue", ";")]) && !binds(&[("iodef", "mailto:ti@clinica.example")]));
    }
}
