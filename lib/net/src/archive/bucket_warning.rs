//! Warnings for operators about a working bucket. No warning stops a backup or a restore.

use plantao_text::text;

/// A weakness of a bucket, or a sign of an attack on it. The catalogue has the Portuguese of each sentence.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BucketWarning {
    #[error("{}", text!("client-bucket-warning-weak-lock", mode))]
    WeakLock { mode: String },
    #[error("{}", text!("client-bucket-warning-short-lock", days))]
    ShortLock { days: u32 },
    #[error("{}", text!("client-bucket-warning-weak-image-locks", mode))]
    WeakImageLocks { mode: String },
    #[error("{}", text!("client-bucket-warning-rule-expires-files", rule))]
    RuleExpiresFiles { rule: String },
    #[error("{}", text!("client-bucket-warning-rule-expires-images", rule, prefix))]
    RuleExpiresImages { rule: String, prefix: String },
    #[error("{}", text!("client-bucket-warning-rule-expires-early", rule))]
    RuleExpiresEarly { rule: String },
    #[error("{}", text!("client-bucket-warning-rule-freezes-files", rule))]
    RuleFreezesFiles { rule: String },
    #[error("{}", text!("client-bucket-warning-rules-unread", why))]
    RulesUnread { why: String },
    #[error("{}", text!("client-bucket-warning-locks-not-renewed", why))]
    LocksNotRenewed { why: String },
    #[error("{}", text!("client-bucket-warning-versions-unread", why))]
    VersionsUnread { why: String },
    #[error("{}", text!("client-bucket-warning-earlier-versions-read", files))]
    EarlierVersionsRead { files: usize },
}
