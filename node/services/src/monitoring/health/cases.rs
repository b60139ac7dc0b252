//! The possible outcomes of each `Diagnose` check, each with its verdict, message and remedy. `checks` decides which
//! one applies. The command-line tool has the same list in Portuguese, and `docs/reference/checks.md` explains each
//! check.

/// The severity of an outcome.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Verdict {
    /// As it should be.
    Ok,
    /// It could not be looked at.
    Unknown,
    /// Works, and somebody should look at it.
    Attention,
    /// Does not work, or loses what is promised.
    Bad,
}

/// One outcome of one check.
#[derive(Debug)]
pub struct Case {
    /// The check, as `D01`. It never changes meaning.
    pub id: &'static str,
    /// The outcome, as `space-low`. It never changes meaning.
    pub name: &'static str,
    /// How it is meant.
    pub verdict: Verdict,
    /// What was seen; `{0}`, `{1}` are values.
    pub seen: &'static str,
    /// What to do; empty where nothing is to be done.
    pub help: &'static str,
}

impl Case {
    /// What was seen, with its values.
    pub fn told(&self, values: &[String]) -> String {
        let mut text = self.seen.to_owned();
        for (at, value) in values.iter().enumerate() {
            text = text.replace(&format!("{{{at}}}"), value);
        }
        text
    }
}

macro_rules! cases {
    ($($constant:ident = $id:literal, $name:literal, $verdict:ident, $seen:literal, $help:literal;)*) => {
        $(
            #[doc = $seen]
            pub static $constant: Case =
                Case { id: $id, name: $name, verdict: Verdict::$verdict, seen: $seen, help: $help };
        )*

        /// All of them, in the order of the checks.
        pub static CASES: &[&Case] = &[$(&$constant,)*];
    };
}

cases! {
    CLOCK_OK = "D01", "ok", Ok, "clocks of {0} nodes agree within {1} ms", "";
    CLOCK_OFF = "D01", "off", Bad, "the clock of {0} differs by {1} ms; the limit is {2} ms",
        "check the time service of both: timedatectl timesync-status";
    CLOCK_RESET = "D01", "reset", Bad, "this server's clock is behind by at least {0} min",
        "set it (timedatectl), and replace its battery if that happens after each power cut";
    CLOCK_AHEAD = "D01", "ahead", Attention, "the cluster's time is {0} ahead of the clocks, until {1}; writes continue",
        "find out why the clocks were wrong: timedatectl timesync-status";
    CLOCK_DRIFTS = "D01", "drifts", Attention, "the clock of {0} differs by {1} ms",
        "check the time service of both: timedatectl timesync-status";
    CLOCK_UNKNOWN = "D01", "unknown", Unknown, "no other node has reported its time in the last minute", "check the links: plantao status";
    SPACE_OK = "D02", "ok", Ok, "{0} % of the data disk is free ({1})", "";
    SPACE_LOW = "D02", "low", Attention, "only {0} % of the data disk is free ({1})",
        "free space, or move the data directory to a larger disk";
    SPACE_OUT = "D02", "out", Bad, "only {0} % of the data disk is free ({1}): a full disk stops writes",
        "free space now, or move the data directory to a larger disk";
    SPACE_UNKNOWN = "D02", "unknown", Unknown, "the data disk cannot be examined: {0}", "check the mount and its permissions";
    IMAGE_SPACE_OK = "D03", "ok", Ok, "{0} of the image disk are free, {1} are kept in reserve", "";
    IMAGE_SPACE_OUT = "D03", "out", Bad, "{0} of the image disk are free, less than the reserve of {1}: the node refuses new images",
        "free space, or move chunks.directory to a larger disk";
    IMAGE_SPACE_LOW = "D03", "low", Attention, "{0} of the image disk are free, near the reserve of {1}",
        "free space, or move chunks.directory to a larger disk";
    IMAGE_SPACE_UNKNOWN = "D03", "unknown", Unknown, "the image disk cannot be examined: {0}",
        "look at chunks.directory, its mount and its permissions";
    MOUNT_OK = "D04", "ok", Ok, "the data directory can be written", "";
    MOUNT_READ_ONLY = "D04", "read-only", Bad, "the {0} directory is mounted read-only",
        "look for disk errors: journalctl -k; repair the disk, then mount it for writing";
    DISK_OK = "D05", "ok", Ok, "the data directory is on a local disk", "";
    DISK_MEMORY = "D05", "memory", Bad, "the data directory is on {0}: everything is gone when the server stops",
        "move node.data_dir to a disk; a node that loses its directory must join again as a new node";
    DISK_NETWORK = "D05", "network", Attention, "the data directory is on a network file system ({0}): a synced write may not be durable",
        "move node.data_dir to a disk of this server";
    DISK_UNKNOWN = "D05", "unknown", Unknown, "the data disk cannot be examined: {0}", "check the mount and its permissions";
    SYNC_OK = "D06", "ok", Ok, "a synced write takes {0} ms", "";
    SYNC_SLOW = "D06", "slow", Attention, "a synced write takes {0} ms: bookings may have to wait for it",
        "check the disk's load and health; the Raft log needs an SSD with power-loss protection";
    SYNC_FAILED = "D06", "failed", Bad, "a synced write fails: {0}", "look for disk errors: journalctl -k";
    CERTIFICATE_OK = "D07", "ok", Ok, "the certificate is valid for {0} more days", "";
    CERTIFICATE_DUE = "D07", "due", Attention, "the certificate expires in {0} days, and less than a third of its lifetime is left",
        "run plantao pki renew on the computer that has the CA";
    CERTIFICATE_ENDS = "D07", "ends", Bad, "the certificate expires in {0} days", "run plantao pki renew today, on the computer that has the CA";
    CERTIFICATE_OVER = "D07", "over", Bad, "the certificate has expired: every other node refuses this one",
        "run plantao pki renew now, on the computer that has the CA";
    ROOTS_OK = "D08", "ok", Ok, "{0} root certificates; the last to expire is valid for {1} more days", "";
    ROOTS_END = "D08", "end", Attention, "the last root certificate expires in {0} days", "make a new CA beside the old one, and roll it out";
    ROOTS_OVER = "D08", "over", Bad, "every root certificate has expired", "make a new CA, and give every node its root";
    ROOTS_UNKNOWN = "D08", "unknown", Unknown, "the root certificates cannot be read: {0}", "look at tls.roots";
    RELOAD_OK = "D09", "ok", Ok, "the node uses the certificate files that are on disk", "";
    RELOAD_FAILED = "D09", "failed", Bad, "the certificate files cannot be used: {0}",
        "correct the files; the node reloads them automatically, and uses the old ones until then";
    LISTEN_OK = "D10", "ok", Ok, "listens on {0} for nodes, and advertises {1}", "";
    LISTEN_LOOPBACK = "D10", "loopback", Bad, "listens for nodes on {0} only, but advertises {1}",
        "set listen.peer to an address that others reach";
    LISTEN_PORT = "D10", "port", Attention, "listens for nodes on port {0}, but advertises port {1}",
        "this is correct only with port forwarding; otherwise set node.peer_address";
    REACHED_OK = "D11", "ok", Ok, "{0} nodes reach this one", "";
    REACHED_NOT = "D11", "not", Bad, "{0} cannot connect to this node, although this node can connect to it",
        "check node.peer_address here and the firewall in front of this node";
    REACHED_UNKNOWN = "D11", "unknown", Unknown, "no other node has reported which nodes it reaches", "check the links: plantao status";
    QUORUM_OK = "D12", "ok", Ok, "leader {0}; {1} of {2} voters reachable", "";
    QUORUM_EDGE = "D12", "edge", Attention, "{1} of {2} voters reachable: if one more fails, writes stop",
        "bring the missing voters back: plantao status names them";
    QUORUM_HUB = "D12", "hub", Attention, "units reach each other only through {0}: if it stops, they cannot write",
        "give the units a second route: forward port 7402 to one unit, use IPv6, or add a second public server";
    QUORUM_HUB_OF_SOME = "D12", "hub-of-some", Attention, "if {0} stops, these cannot write: {1}",
        "give them a second route: forward port 7402 to a voting unit, use IPv6 in all units, or add a second public server";
    QUORUM_LOST = "D12", "lost", Bad, "no leader is known; {1} of {2} voters reachable",
        "start the stopped voters and repair their links; never wipe a voter's disk";
    LINKS_OK = "D13", "ok", Ok, "no link between nodes is cut", "";
    LINKS_CUT = "D13", "cut", Bad, "the link {0} → {1} has been down for {2} s",
        "check the internet links, the VPN and the firewall between the two";
    SEAL_OK = "D14", "ok", Ok, "the root key is loaded", "";
    SEAL_KEYLESS = "D14", "keyless", Ok, "this node has no root key, as intended", "";
    SEAL_CLOSED = "D14", "closed", Bad, "the node lacks its root key: it votes, but serves no patient data",
        "restore the key file of slots.root and restart the node; if that key is lost, stop the node and run plantaod unseal";
    SEAL_MISSED = "D14", "missed-rotation", Bad, "the node missed a key rotation, and serves no patient data",
        "if no other unit has the new key, type the new recovery key: systemctl stop plantaod && plantaod unseal && \
         systemctl start plantaod";
    KEYS_OK = "D15", "ok", Ok, "{0} key sources are where they should be", "";
    KEYS_LOCKED = "D15", "locked", Ok, "the server is locked: its keys are in memory only", "";
    KEYS_CLOSED = "D15", "closed", Attention, "the key of slots.{0} is gone from memory: the node restarts only once the server is unlocked again",
        "on that server: systemctl restart plantao-unlock && plantaod lock card";
    KEYS_MISSING = "D15", "missing", Attention, "the key source of slots.{0} is not there: the next start fails",
        "mount the key drive, and leave it plugged in";
    KEYS_EXPOSED = "D15", "exposed", Bad, "the key source of slots.{0} can be read by others (mode {1})",
        "chmod 600, owned by the daemon's user";
    KEYS_WITH_DATA = "D15", "with-data", Attention, "the key source of slots.{0} is on the data disk: a thief of that disk gets both the data and its key",
        "on a unit, lock the server: plantaod lock; or put the key on another medium, or use a systemd credential";
    MEDIA_OK = "D16", "ok", Ok, "no other node keeps its images on this disk", "";
    MEDIA_SHARED = "D16", "shared", Attention, "{0} keeps its images on the same disk: one disk failure would destroy both copies",
        "move one of the two to another disk: plantao compliance 321";
    MEDIA_SIMULATED = "D16", "simulated", Attention, "separate disks are only simulated: use this for trials only", "take chunks.simulated_media out of the configuration";
    MEDIA_OTHER = "D16", "other", Attention, "the configuration says {0}, but the cluster has registered {1}", "restart the node, so that it registers its current configuration";
    MEDIA_UNKNOWN = "D16", "unknown", Unknown, "the cluster does not know this node's image directory yet", "wait a moment; else check its log";
    CHUNKS_OK = "D17", "ok", Ok, "the image directory is in use, with {0} chunks", "";
    CHUNKS_NONE = "D17", "none", Bad, "the image directory cannot be used: this node keeps no copies",
        "check this node's log for the reason, repair it, start the node again";
    SCRUB_OK = "D18", "ok", Ok, "every image copy was verified within the last {0} days", "";
    SCRUB_LATE = "D18", "late", Attention, "an image copy has not been verified for {0} days; the limit is {1}", "raise chunks.scrub_rate";
    SCRUB_BAD = "D18", "bad", Bad, "{0} damaged image copies were found since the node started, some in the last day",
        "look for disk errors: journalctl -k; replace the disk if this keeps happening";
    SCRUB_NO_SOURCE = "D18", "no-source", Bad, "this node lacks {0} image chunks, and no reachable node has them", "bring back the nodes that are away, with their disks";
    JOURNAL_OK = "D19", "ok", Ok, "{0} read audit entries are waiting to be sent to the audit trail", "";
    JOURNAL_WAITS = "D19", "waits", Attention, "{0} read audit entries are waiting to be sent to the audit trail", "the node can send them only when there is a leader: plantao status";
    JOURNAL_BROKEN = "D19", "broken", Bad, "the read audit journal cannot be written", "look for disk errors: journalctl -k";
    SNAPSHOT_OK = "D20", "ok", Ok, "{0} entries since the last snapshot, {1} kept in the log", "";
    SNAPSHOT_LATE = "D20", "late", Attention, "{0} log entries since the last snapshot, although one is due every {1}", "check this node's log for why it makes no snapshot";
    MEMORY_OK = "D21", "ok", Ok, "{0} % of the memory is available", "";
    MEMORY_LOW = "D21", "low", Attention, "only {0} % of the memory is available", "check what else runs on this server";
    MEMORY_SMALL = "D21", "small", Attention, "the node may use only {0} MiB of memory, so Linux may kill it",
        "give the server, its container or its service at least 512 MiB";
    MEMORY_UNKNOWN = "D21", "unknown", Unknown, "the system does not report its available memory", "";
    FILES_OK = "D22", "ok", Ok, "up to {0} open files", "";
    FILES_FEW = "D22", "few", Attention, "only {0} open files are allowed", "set LimitNOFILE=65536 in the unit file";
    SECRETS_OK = "D23", "ok", Ok, "core dumps are off, and there is no unencrypted swap", "";
    SECRETS_SWAP = "D23", "swap", Attention, "swap is on ({0}): keys may be written there", "turn swap off with swapoff, or encrypt it";
    SECRETS_UNKNOWN = "D23", "unknown", Unknown, "the system does not tell whether swap is on",
        "look on that server: swapon --show";
    SECRETS_DUMPS = "D23", "dumps", Bad, "core dumps of this process are possible", "start plantaod through its systemd unit";
    IDENTITY_OK = "D24", "ok", Ok, "the other nodes recognise this data directory as current", "";
    IDENTITY_OLD = "D24", "old-copy", Bad, "this data directory was rolled back: the node is excluded from the cluster",
        "bring the node back as a new member: plantao status has the command";
    IDENTITY_TWICE = "D24", "twice", Bad, "another server runs as this node, at {0}", "switch off the server that should not run";
    IDENTITY_KEEP = "D24", "keep", Bad, "this disk holds acknowledged writes that the other nodes have lost",
        "stop this node and copy its data directory to another disk before anything else";
    VOLUME_OK = "D25", "ok", Ok, "the data lies on an encrypted volume ({0})", "";
    VOLUME_PLAIN = "D25", "plain", Attention, "{0} lies on {1}, which is not encrypted: a thief of the disk reads which patient id met whom and when",
        "move it to an encrypted volume (LUKS); ignore this if the disk encrypts by itself";
    VOLUME_LOCKED = "D25", "locked", Attention, "{0} lies on {1}, which is not encrypted: the lock hides names and charts, but not ids and times",
        "only LUKS hides those too, and it needs a passphrase after each power cut; ignore this if the lock is enough";
    VOLUME_UNKNOWN = "D25", "unknown", Unknown, "the node cannot detect whether {0} is on an encrypted volume ({1})", "";
    PAGES_OK = "D26", "ok", Ok, "web apps that use this node: {0}", "";
    PAGES_SILENT = "D26", "silent", Bad, "the web app at {0} has stopped, or cannot use its node",
        "on its server, see why: journalctl -u plantao-web; if it is gone on purpose: plantao notice retire-page --help";
    OUTBOX_OK = "D27", "ok", Ok, "if it is cut off, this node accepts provisional work for {0}", "";
    OUTBOX_NONE = "D27", "none", Ok, "this node takes no provisional work; plantao outbox shows the reason", "";
    OUTBOX_NO_UNIT = "D27", "no-unit", Attention,
        "this node belongs to no unit, and would be read-only if it were cut off; units without a node: {0}",
        "set outbox.unit to the unit's short name and restart the node; if it belongs to no unit, set outbox.accept_for to 0s";
    OUTBOX_UNREADABLE = "D27", "unreadable", Bad, "the outbox of this node is still loading, or cannot be read",
        "if this lasts, check the disk and the owner of the folder outbox in the data directory; do not delete it";
    OUTBOX_STOPPED = "D27", "stopped", Bad, "this node no longer accepts provisional work",
        "plantao outbox shows the reason: restore its link, or repair its disk";
    OUTBOX_MIRROR = "D27", "mirror", Attention, "the mirror of the outbox cannot be written",
        "check the disk and the permissions of outbox.mirror";
    NAMES_OK = "D28", "ok", Ok, "names of other nodes that DNS resolves quickly: {0}", "";
    NAMES_SLOW = "D28", "slow", Attention, "the name server needs more than a second for {0}",
        "one of this server's name servers is probably dead: resolvectl status, or /etc/resolv.conf";
    NAMES_FAIL = "D28", "fail", Bad, "DNS cannot resolve {0}; the node uses the last address that worked",
        "check this server's name servers (resolvectl status), and the DNS record of that name";
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn cases_are_in_order_have_one_name_each_and_say_what_to_do() {
        assert!(CASES.is_sorted_by_key(|case| case.id));
        let names: BTreeSet<_> = CASES.iter().map(|case| (case.id, case.name)).collect();
        assert_eq!(names.len(), CASES.len());
        for case in CASES {
            assert!(case.help.is_empty() == (case.verdict == Verdict::Ok) || case.verdict == Verdict::Unknown);
            assert!(!case.seen.ends_with('.') && !case.help.ends_with('.'), "{} {}", case.id, case.name);
        }
        let ids: BTreeSet<_> = CASES.iter().map(|case| case.id).collect();
        assert_eq!(ids.len(), 28);
    }

    #[test]
    fn values_stand_where_they_belong() {
        let told = CLOCK_OFF.told(&["jardins".to_owned(), "61000".to_owned(), "5000".to_owned()]);
        assert_eq!(told, "the clock of jardins differs by 61000 ms; the limit is 5000 ms");
    }
}
