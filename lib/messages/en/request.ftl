request = request
request-from-to = from { TIME($one) } to { TIME($to_ms) }
request-read-view = the database cannot be read back: check the disk
request-read-state = the database cannot be written: check the disk and its free space
request-read-diverged = replaying entry { $index } gives different data than the cluster had: use the version that wrote the archive, or a newer one
request-read-foreign-erasure-list = this is the erasure list of another cluster
request-read-damaged-erasure-list = this erasure list does not match its own signature, so it was damaged or edited and may lack patients: save the attachment of the last erasure e-mail again
request-read-no-erasure-list = this file is not a complete erasure list: save the attachment of the last erasure e-mail again
request-read-no-keys =
    no copy has a good version of the cluster's keys. Add another copy with --from. Damaged:
    {"  "}{ $value }
request-read-no-snapshot =
    no snapshot is whole, so nothing can be rebuilt. Add another copy with --from. Damaged:
    {"  "}{ $value }
request-read-loss =
    no copy gives these parts:
    {"  "}{ $value }
    If a line names another recovery key, use that one. Otherwise add another copy with --from, or continue without them with --accept-loss
request-read-not-covered = the archive does not hold { TIME($at_ms) }: it holds { $periods }. Choose such a time, or add another copy with --from
request-read-no-such-history = this id does not identify exactly one of the timelines that this recovery key opens: choose one with --history ID, or use that timeline's recovery key
request-read-forked = the archive holds several timelines of this cluster: choose one with --history ID
request-read-foreign = this cluster did not sign { $series }: it is foreign or was replaced. Move it away, or use another copy
request-read-other-secret = the recovery key does not open this archive: the cluster { $cluster } wrote it for { $recovery_key }
request-write-input = the log or the database cannot be read
request-write-rotated = the cluster has rotated its keys, so this series has ended
request-write-no-space = the disk is nearly full
request-keys-of-patients =
    { $lost ->
        [1] the keys of 1 patient
       *[other] the keys of { $lost } patients
    }
request-changes-after = the changes after { TIME($time) } (entry { $index })
request-links-bulk-allows-no-transfer = links.bulk allows no transfer at this hour
request-fetch-state = the state of this node cannot be read
request-peer-unreachable = node { $node } does not answer
request-lies-beyond-end = lies beyond the end
request-node-not-registered = this node is not registered yet
request-ends-before-file = ends before the file does
request-file-1-byte-to-80 = a file has 1 byte to 80 MiB, so --pack-size is at most 64
request-config-key-and-lock-1 = a config, a key and a lock have 1 byte to 4 KiB
request-must-1-mib = must have 1 MiB, or be the rest of the file
request-no-second-site-file = no second site has the file yet
request-node-cut-off-again = this node is cut off again
request-missing = is missing
request-more-than-week-after = is more than a week after from_ms
request-matches-too-many-records = matches too many records: name the patient too
request-too-many-changes-after = has too many changes after it: choose a later time
request-more-than-2-000 = are more than 2,000
request-gives-more-than-two-days = gives more than two days, or the slot is too long or empty
request-missing-only-import-may = is missing: only an import may do this
request-cannot-use-disk = cannot use its disk; the node's log says why
request-holds-too-many-sign-ins = holds too many sign-ins
request-reached-limit = has reached its limit
request-on-disk-full-or-fails = is on a disk that is full or fails
request-node-lags = this node lags
request-no-room-for-file = has no room for this file: its disk is nearly full
request-no-room-for-file-holds = has no room for this file: it holds at most 5,000 files and 2 GiB in all
request-given-and-item-not-booking = is given, and this item is not a booking
request-too-easy-to-guess = is too easy to guess
request-not-one-authenticator-shows-now = is not the one that the authenticator shows now; check the phone's clock, or scan the picture again
request-no-leader-answers = no leader answers, so a linearizable read is not possible
request-node-lags-behind-leader = this node lags behind the leader
request-time-limit-and-clocks = { $rejection }: its time limit is { $limit }, and the clocks of this cluster say { $now }
request-too-many-watches = a node serves { $all } watches, and { $per_caller } of them to one caller
request-close-watches = close the watches that you no longer read, or watch at another node
request-journal-not-kept = the read audit journal cannot be kept
request-journal-not-opened = the read audit journal cannot be opened
request-journal-damaged = the read audit journal is damaged at entry { $sequence }
request-journal-no-thread = the thread that writes the journal does not start
request-too-large-for-one-log = too large for one log entry
request-no-leader-accepts-writes = no leader accepts writes at the moment
request-too-large-for-one-log-entry = are too large for one log entry: send two batches
request-reverses-at-most-10-000 = reverses at most 10,000 bookings: narrow the dates
request-too-many-changes-after-choose-one = has too many changes after it: choose one patient or a later time
request-no-such-drill = no drill with this number has ended
request-waits-for-chunks = waiting for the remaining chunks: send them with Upload
request-waits-for-off-site = waiting for off-site
request-waits-for-second-site = waiting for a second site
request-recovery-key-of-archive =
    recovery key { $number }{ HAS($made) ->
        [yes] , made at { TIME($made) }
       *[no] {""}
    }
