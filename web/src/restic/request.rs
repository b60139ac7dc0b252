//! Reads the path and the headers of a request.

use axum::http::HeaderMap;
use data_encoding::{BASE64, HEXLOWER};
use plantao_proto::public::v1::{RepositoryFile, RepositoryFileKind as Kind};
use std::borrow::Cow;
use std::ops::Range;

/// The object that a path names within its repository.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum RepositoryTarget {
    Root,
    /// An extension of restic's protocol: the backup script reports a failed backup.
    Failure,
    /// An extension of restic's protocol: the backup script reports its installation.
    Installation,
    /// An extension of restic's protocol: the script reports a complete backup, with a prefix of the snapshot's id.
    Complete(Vec<u8>),
    List(Kind),
    File(RepositoryFile),
}

/// Strips `/at/MILLISECONDS` from a path. Returns the remaining path and that time, or 0.
pub(super) fn strip_as_of_time(path: &str) -> (Cow<'_, str>, i64) {
    let split = || {
        let (repository, rest) = path.strip_prefix("/restic/")?.split_once('/')?;
        let (time, rest) = rest.strip_prefix("at/")?.split_once('/')?;
        Some((format!("/restic/{repository}/{rest}").into(), time.parse().ok().filter(|ms| *ms > 0)?))
    };
    split().unwrap_or((path.into(), 0))
}

/// Strips `/reported` from a path. Returns the remaining path and whether the segment was there.
pub(super) fn strip_reported_segment(path: &str) -> (Cow<'_, str>, bool) {
    let split = || {
        let (repository, rest) = path.strip_prefix("/restic/")?.split_once('/')?;
        Some((format!("/restic/{repository}/{}", rest.strip_prefix("reported/")?).into(), true))
    };
    split().unwrap_or((path.into(), false))
}

/// Splits a path into the repository's name and the target within the repository.
pub(super) fn parse_target(path: &str) -> Option<(&str, RepositoryTarget)> {
    let path = path.strip_prefix("/restic/")?;
    let (repository, rest) = path.split_once('/').unwrap_or((path, ""));
    let (directory, name) = rest.split_once('/').unwrap_or((rest, ""));
    let kind = match directory {
        "" if rest.is_empty() => return Some((repository, RepositoryTarget::Root)),
        "failed" if rest == directory => return Some((repository, RepositoryTarget::Failure)),
        "installed" if rest == directory => return Some((repository, RepositoryTarget::Installation)),
        "complete" => return Some((repository, RepositoryTarget::Complete(HEXLOWER.decode(name.as_bytes()).ok()?))),
        "config" if rest == directory => {
            return Some((
                repository,
                RepositoryTarget::File(RepositoryFile { kind: Kind::Config.into(), name: Default::default() }),
            ));
        }
        "keys" => Kind::Key,
        "locks" => Kind::Lock,
        "snapshots" => Kind::Snapshot,
        "index" => Kind::Index,
        "data" => Kind::Pack,
        _ => return None,
    };
    if name.is_empty() {
        return Some((repository, RepositoryTarget::List(kind)));
    }
    let name = HEXLOWER.decode(name.as_bytes()).ok().filter(|name| name.len() == 32)?;
    Some((repository, RepositoryTarget::File(RepositoryFile { kind: kind.into(), name: name.into() })))
}

/// Returns the user and password of HTTP basic authentication.
pub(super) fn basic_auth_credentials(headers: &HeaderMap) -> Option<(String, String)> {
    let (scheme, encoded) = headers.get("authorization")?.to_str().ok()?.split_once(' ')?;
    let both = String::from_utf8(BASE64.decode(encoded.trim().as_bytes()).ok()?).ok()?;
    let (user, password) = both.split_once(':').filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
    Some((user.to_owned(), password.to_owned()))
}

/// The one range that a request asks for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RequestedRange {
    /// From the first offset up to the second, which may lie past the end.
    Between(u64, u64),
    Last(u64),
}

impl RequestedRange {
    /// `None` stands for the whole file: HTTP lets a server ignore a range that it does not understand.
    pub(super) fn parse(header: &str) -> Option<Self> {
        match header.strip_prefix("bytes=")?.split_once('-')? {
            ("", last) => Some(Self::Last(last.parse().ok()?)),
            (first, "") => Some(Self::Between(first.parse().ok()?, u64::MAX)),
            (first, last) => {
                let first = first.parse().ok()?;
                let last = last.parse::<u64>().ok()?;
                (first <= last).then(|| Self::Between(first, last.saturating_add(1)))
            }
        }
    }

    /// Returns the part of the range that lies within a file of `bytes` bytes, which may be empty.
    pub(super) fn clamp_to_file(self, bytes: u64) -> Range<u64> {
        match self {
            Self::Between(start, end) => start..end.min(bytes),
            Self::Last(length) => bytes.saturating_sub(length)..bytes,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn path_parses_to_one_target_in_one_repository_or_is_rejected() {
        let name = "ab".repeat(32);
        let pack = RepositoryFile { kind: Kind::Pack.into(), name: vec![0xab; 32].into() };
        assert_eq!(parse_target(&format!("/restic/caixa/data/{name}")), Some(("caixa", RepositoryTarget::File(pack))));
        assert_eq!(parse_target("/restic/caixa/"), Some(("caixa", RepositoryTarget::Root)));
        assert_eq!(parse_target("/restic/caixa/keys/"), Some(("caixa", RepositoryTarget::List(Kind::Key))));
        let (upper, nested) = (format!("data/{}", name.to_uppercase()), format!("../outro/data/{name}"));
        for bad in ["config/", "data/ab", "data/../config", "/config", "other/", &upper, &nested] {
            assert_eq!(parse_target(&format!("/restic/caixa/{bad}")), None, "{bad}");
        }
    }

    #[test]
    fn time_in_the_path_must_be_a_number() {
        assert_eq!(strip_as_of_time("/restic/caixa/at/1700/keys/"), ("/restic/caixa/keys/".into(), 1700));
        assert_eq!(strip_as_of_time("/restic/at/keys/"), ("/restic/at/keys/".into(), 0));
        for bad in ["at/0/keys/", "at/-5/keys/", "at/ontem/keys/", "at/1/at/2/keys/"] {
            assert_eq!(parse_target(&strip_as_of_time(&format!("/restic/caixa/{bad}")).0), None, "{bad}");
        }
    }

    #[test]
    fn reported_segment_is_detected_and_stripped_from_the_path() {
        let (path, reports) = strip_reported_segment("/restic/caixa/reported/complete/0a1b2c3d");
        assert_eq!(
            (parse_target(&path), reports),
            (Some(("caixa", RepositoryTarget::Complete(vec![10, 27, 44, 61]))), true)
        );
        assert_eq!(strip_reported_segment("/restic/reported/keys/"), ("/restic/reported/keys/".into(), false));
    }

    #[test]
    fn byte_range_is_inclusive_and_clamped_to_the_file_size() {
        let of_ten = |header| RequestedRange::parse(header).map(|wanted| wanted.clamp_to_file(10));
        assert_eq!([of_ten("bytes=2-4"), of_ten("bytes=2-"), of_ten("bytes=8-99")], [2..5, 2..10, 8..10].map(Some));
        assert_eq!([of_ten("bytes=-3"), of_ten("bytes=-30")], [7..10, 0..10].map(Some));
        assert!(of_ten("bytes=10-").unwrap().is_empty());
        assert_eq!([of_ten("bytes=4-2"), of_ten("bytes=0-1,3-4"), of_ten("lines=1-2")], [None, None, None]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn arbitrary_path_or_range_never_escapes_the_repository_or_file(
            path in "(/|\\.\\.|at/[0-9]{0,20}|reported|complete|data|keys|config|[0-9a-f]{63,65}|\\PC){0,6}",
            range in "(-|,|[0-9]{1,21}|\\PC){0,4}",
            encoded in "[A-Za-z0-9+/= ]{0,12}",
            bytes: u64,
        ) {
            if let Some((repository, target)) = parse_target(&strip_reported_segment(&strip_as_of_time(&format!("/restic/{path}")).0).0) {
                prop_assert!(!repository.contains('/'));
                prop_assert!(!matches!(target, RepositoryTarget::File(file) if ![0, 32].contains(&file.name.len())));
            }
            let wanted = RequestedRange::parse(&format!("bytes={range}"));
            prop_assert!(wanted.is_none_or(|wanted| wanted.clamp_to_file(bytes).end <= bytes));
            let headers = HeaderMap::from_iter([(axum::http::header::AUTHORIZATION, format!("Basic {encoded}").parse().unwrap())]);
            prop_assert!(basic_auth_credentials(&headers).is_none_or(|(user, _)| !user.contains(':')));
        }
    }
}
