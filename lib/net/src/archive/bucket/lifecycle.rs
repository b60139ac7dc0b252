//! Finds lifecycle rules that would make the provider delete files that a restore needs. A stolen access key cannot delete a
//! version, but it can make the version noncurrent, and such a rule then deletes it.

use super::versions::mentions_cold_storage_class;
use super::{Bucket, xml};
use crate::archive::{BucketWarning, KEPT_DAYS_MIN};

impl Bucket {
    pub(super) async fn check_lifecycle(&self) -> Vec<BucketWarning> {
        match self.api.get("", &[("lifecycle", "")]).await {
            Ok(rules) => lifecycle_warnings(&rules, &self.prefix),
            Err(error) if error.code_contains("NoSuchLifecycle") => Vec::new(),
            Err(error) => vec![BucketWarning::RulesUnread { why: error.to_string() }],
        }
    }
}

/// `prefix` is the backup copy's key prefix in the bucket.
fn lifecycle_warnings(rules: &str, prefix: &str) -> Vec<BucketWarning> {
    let (archive, images) = (format!("{prefix}archive/"), format!("{prefix}chunks/"));
    let mut warnings = Vec::new();
    for (nth, body) in xml::elements(rules, "Rule").enumerate() {
        let field = |name| xml::element_text(&body, name);
        // A rule with a tag filter is harmless, because no backup file has a tag. A size filter may match any file.
        if field("Status").as_deref() != Some("Enabled") || field("Key").is_some() {
            continue;
        }
        let rule = || xml::display_text(&body, "ID").map_or_else(|| format!("#{}", nth + 1), |id| format!("\"{id}\""));
        let filter = field("Prefix").unwrap_or_default();
        let covers = |folder: &str| folder.starts_with(&filter) || filter.starts_with(folder);
        let expires = xml::elements(&body, "Expiration").any(|when| {
            xml::element_number(&when, "Days").is_some_and(|days| days > 0)
                || xml::element_text(&when, "Date").is_some()
        });
        if expires && (covers(&archive) || covers(&images)) {
            warnings.push(BucketWarning::RuleExpiresFiles { rule: rule() });
        }
        let mut moves = xml::elements(&body, "Transition").chain(xml::elements(&body, "NoncurrentVersionTransition"));
        if moves.any(|to| mentions_cold_storage_class(&to)) && (covers(&archive) || covers(&images)) {
            warnings.push(BucketWarning::RuleFreezesFiles { rule: rule() });
        }
        let Some(noncurrent) = xml::elements(&body, "NoncurrentVersionExpiration").next() else { continue };
        if covers(&images) {
            warnings.push(BucketWarning::RuleExpiresImages { rule: rule(), prefix: archive.clone() });
        }
        if covers(&archive) && xml::element_number(&noncurrent, "NoncurrentDays").unwrap_or(0) < KEPT_DAYS_MIN {
            warnings.push(BucketWarning::RuleExpiresEarly { rule: rule() });
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule_warnings(filter: &str, action: &str) -> Vec<BucketWarning> {
        lifecycle_warnings(&format!("<Rule><Status>Enabled</Status><Filter>{filter}</Filter>{action}</Rule>"), "rede/")
    }

    fn noncurrent_expiration(days: u32) -> String {
        format!("<NoncurrentVersionExpiration><NoncurrentDays>{days}</NoncurrentDays></NoncurrentVersionExpiration>")
    }

    #[test]
    fn warns_of_rule_that_can_delete_files_needed_for_restore() {
        let rule = || "#1".to_owned();
        let images = || BucketWarning::RuleExpiresImages { rule: rule(), prefix: "rede/archive/".to_owned() };
        for filter in ["", "<Prefix/>", "<Prefix>re</Prefix>", "<And><Prefix>rede/chunks/3f</Prefix></And>"] {
            assert_eq!(rule_warnings(filter, &noncurrent_expiration(365)), [images()], "{filter}");
        }
        assert_eq!(
            rule_warnings("", &noncurrent_expiration(29)),
            [images(), BucketWarning::RuleExpiresEarly { rule: rule() }]
        );
        for when in ["<Days>400</Days>", "<Date>2030-01-01T00:00:00Z</Date>"] {
            let found = rule_warnings("<Prefix>rede/archive/</Prefix>", &format!("<Expiration>{when}</Expiration>"));
            assert_eq!(found, [BucketWarning::RuleExpiresFiles { rule: rule() }]);
        }
    }

    #[test]
    fn warns_of_rule_that_moves_files_to_cold_storage() {
        let moves = |action: &str, class: &str| {
            rule_warnings(
                "<Prefix>rede/chunks/</Prefix>",
                &format!("<{action}><StorageClass>{class}</StorageClass></{action}>"),
            )
        };
        let named = [BucketWarning::RuleFreezesFiles { rule: "#1".to_owned() }];
        assert_eq!(moves("Transition", "DEEP_ARCHIVE"), named);
        assert_eq!(moves("NoncurrentVersionTransition", "GLACIER"), named);
        assert_eq!(moves("Transition", "GLACIER_IR"), []);
    }

    #[test]
    fn recommended_rule_and_rules_for_other_files_cause_no_warning() {
        let markers = "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";
        assert_eq!(
            rule_warnings("<Prefix>rede/archive/</Prefix>", &format!("{markers}{}", noncurrent_expiration(30))),
            []
        );
        assert_eq!(rule_warnings("<Prefix>rede-2/</Prefix>", &noncurrent_expiration(1)), []);
        assert_eq!(rule_warnings("<Tag><Key>a</Key><Value>b</Value></Tag>", &noncurrent_expiration(1)), []);
        assert_eq!(
            lifecycle_warnings(&format!("<Rule><Status>Disabled</Status>{}</Rule>", noncurrent_expiration(1)), ""),
            []
        );
    }
}
