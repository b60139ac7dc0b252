//! What an operator should know about a bucket that works. None of it stops a copy or a restore.

/// A weakness of a bucket, or a sign of an attack on it. `text` has the Portuguese of each sentence.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages say it")]
pub enum BucketWarning {
    #[error(
        "the lock of the bucket is in {mode} mode, so a key with full rights can destroy the copy; \
         set the default retention to COMPLIANCE mode"
    )]
    WeakLock { mode: String },
    #[error(
        "the bucket locks files for {days} days, but a restore to an earlier day may need files that are 60 days old; \
         raise the default retention to 60 days"
    )]
    ShortLock { days: u32 },
    #[error(
        "the oldest images in the bucket are locked in {mode} mode, so a key with full rights can destroy them; \
         make a new copy in an empty folder of the bucket"
    )]
    WeakImageLocks { mode: String },
    #[error(
        "the lifecycle rule {rule} makes current files of the copy expire, and a restore needs them; \
         remove the expiration from that rule"
    )]
    RuleExpiresFiles { rule: String },
    #[error(
        "the lifecycle rule {rule} makes noncurrent versions of images expire, so a stolen key can destroy images; \
         limit that rule to the prefix {prefix}"
    )]
    RuleExpiresImages { rule: String, prefix: String },
    #[error(
        "the lifecycle rule {rule} keeps noncurrent versions for less than 30 days, so a stolen key can destroy older files; \
         raise it to 30 days or more"
    )]
    RuleExpiresEarly { rule: String },
    #[error(
        "the lifecycle rule {rule} moves files of the copy to cold storage, where a restore cannot read them; \
         remove the transition from that rule"
    )]
    RuleFreezesFiles { rule: String },
    #[error(
        "the lifecycle rules of the bucket were not checked ({why}), and one may make images expire; \
         allow the key s3:GetLifecycleConfiguration"
    )]
    RulesUnread { why: String },
    #[error(
        "the locks of the images were not renewed ({why}), so older images may have none; \
         allow the key s3:ListBucketVersions, s3:GetObjectRetention and s3:PutObjectRetention"
    )]
    LocksNotRenewed { why: String },
    #[error(
        "earlier versions in the bucket cannot be read ({why}), so files that somebody deleted or overwrote stay hidden; \
         allow the key s3:ListBucketVersions and s3:GetObjectVersion"
    )]
    VersionsUnread { why: String },
    #[error(
        "somebody deleted or overwrote files in the bucket, so their earlier versions were read (files: {files}); \
         replace the access key, and restore or run plantao backup attach --verify before those versions expire"
    )]
    EarlierVersionsRead { files: usize },
}
