store-too-many-chunks = a challenge names { $chunks } chunks; at most { $challenge_chunks_max } are taken
store-remove-remove = cannot remove chunk { $id }
store-get-read = cannot read chunk { $id }
store-try-again = try again
store-ingest-other-digest = the content does not match its SHA-256
store-key-sealed = this node lacks the root key
store-phrase-check = the recovery key has a typing error: its checksum does not match
store-phrase-symbol = group { $group } of the recovery key has a character that recovery keys never contain
store-phrase-length = a recovery key has 32 letters and digits, this one has { $found }
store-slot-file-write = cannot write the slot at { $path }
store-slot-file-read = cannot read the slot at { $path }
store-run-chmod-600-on-file = run `chmod 600` on the file and make the daemon's user its owner
store-check-medium-mounted-and-daemon = check that the medium is mounted and that the daemon's user owns the file
store-source-too-large = { $path } is larger than 1024 bytes
store-source-exposed = { $path } is accessible to other users (mode { $mode })
store-source-not-afile = { $path } is not a regular file
store-check-passphrase = check the passphrase, key file or credential; wrong attempts lock nothing
store-restore-slot-file-from-second = restore the slot's file from its second copy, or make a new slot with the recovery key
store-slot-wrong-secret = the passphrase or key file does not open the key slot
store-note-full = the read audit journal is full
store-fs-too-large = { $path } is larger than { $bytes_max } bytes
store-identity-format = the node's identity has format { $found }, and this version reads { $format }
store-identity-damaged = the node's identity is damaged
store-identity-absent = this directory belongs to no node yet
store-identity-write = cannot write the node's identity
store-identity-read = cannot read the node's identity
store-lock-io = cannot lock { $path }
store-lock-held = the data directory is in use by another process, which holds { $path }
store-patients-bookings-records-consents-images =
    { $patients ->
        [1] 1 patient
       *[other] { $patients } patients
    }, { $bookings ->
        [1] 1 booking
       *[other] { $bookings } bookings
    }, { $records ->
        [1] 1 record
       *[other] { $records } records
    }, { $consents ->
        [1] 1 consent
       *[other] { $consents } consents
    }, { $images ->
        [1] 1 image or document
       *[other] { $images } images and documents
    }
store-open-wal-io = cannot open the raft log in { $directory }
store-open-wal-no-watermark = the raft log in { $directory } has no valid watermark, so nobody can tell whether its end is missing: the node must not vote with it; join with an empty data directory under a fresh id
store-watermark-write = cannot write the watermark { $path }
store-calendar-entry = "{ $entry }" is not an entry: write it as "07:00-20:00 1 Mbit/s" or "else unlimited"
store-calendar-time = "{ $time }" is not a time of the day, 00:00 to 24:00
store-calendar-empty = the window "{ $entry }" is empty; a whole day is 00:00-24:00
store-calendar-rate = "{ $rate }" is not a rate: write "1 Mbit/s", "500 kbit/s", "none" or "unlimited"
store-calendar-overlap = the window "{ $entry }" overlaps an earlier one
store-calendar-two-else = "else" may appear only once
store-calendar-link = "{ $link }" is not a node name: lowercase letters, digits and hyphens, 1 to 32, or *
store-calendar-same-link = the link { $link } already has a schedule
store-calendar-too-many = there are more than { $most } { $what }
store-wal-failed = a write or sync of the raft log failed, so the log has stopped
store-wal-watermark = the watermark of the raft log could not be written, so the log has stopped
store-wal-closed = the raft log is closed
store-wal-decrypt = entry { $index } of the raft log does not open
store-wal-unreadable = entry { $index } of the raft log cannot be read
store-open-wal-exists = the raft log in { $directory } already exists and has been used
store-open-wal-missing = the raft log in { $directory } is gone, while the watermark says that node { $node } had one: it may have promised entries and votes that it no longer knows, so it must never vote again under this id; remove node { $node } from the cluster and join with an empty data directory under a fresh id
store-open-wal-never-created = there is neither a raft log in { $directory } nor a watermark: if this node was ever part of a cluster, its disk was wiped, and it must join with an empty data directory under a fresh id
store-open-wal-wrong-identity = the raft log in { $directory } belongs to node { $node } of cluster { $cluster }, not to node { $own_node } of cluster { $own_cluster }: the data directory is another node's
store-open-wal-behind = the raft log in { $directory } is behind its watermark: { $what } was { $mark }, and is { $log }; what node { $node } had promised to the cluster is lost, so it must never vote again under this id; remove node { $node } from the cluster and join with an empty data directory under a fresh id
store-open-wal-damaged = the raft log in { $directory } is damaged, and not only at its end as by a crash{ $survey }: the node must not vote with it; remove it from the cluster and join with an empty data directory under a fresh id
store-open-wal-missing-entries = the raft log in { $directory } lacks entries before its last one: a file of it is gone; the node must not vote with it; remove it from the cluster and join with an empty data directory under a fresh id
store-open-wal-decrypt = entry { $index } of the raft log in { $directory } does not open: is this the storage key of this node?
store-open-wal-in-use = the raft log in { $directory } is in use by another process
store-open-wal-file = cannot use the files of the raft log
store-open-wal-watermark = cannot use the watermark of the raft log
store-watermark-last-entry = the last entry
store-watermark-purged-entry = the last purged entry
store-watermark-vote = the vote
store-watermark-none = none
store-entry-id = { $index } (term { $term }, leader { $node })
store-watermark-missing = there is no watermark at { $path }
store-watermark-damaged = both slots of the watermark { $path } are damaged
store-watermark-exists = there is a watermark already at { $path }
store-watermark-file = cannot use the watermark
store-range = { $first } to { $last }
store-more-ranges = and { $more } ranges more
store-lost-entries = entries { $lost_entries } of { $first } to { $last } are unreadable
store-unread-bytes = { $bytes } bytes of it are no record
store-payload-rejected = the encrypted bytes are damaged, misplaced, or belong to another key
store-identity-exists = this directory belongs to node { $node } ({ $name }) already
store-identity-fix-access = check the directory's owner and permissions, and the disk
store-identity-fix-absent = run `plantaod init` for the first node of a cluster, or `plantaod join` for another one
store-identity-fix-damaged = do not repair it by hand: set the directory aside and let the node join afresh under a new number
store-identity-fix-format = start the version of plantaod that wrote it, or a newer one
store-identity-fix-exists = run it with `plantaod run`, or choose another directory
store-source-inside-data = { $path } lies inside the data directory { $data_dir }
store-source-not-a-key = { $path } does not hold a key of 32 bytes, plain, in hexadecimal or in base64
store-source-not-random = { $path } holds the same byte 32 times, which is not a random key
store-source-not-a-passphrase = { $path } does not hold one line of at least 12 characters
store-source-no-credentials = credential { $name } is configured, but systemd gave this process no credentials directory
store-source-credential-name = a credential's name has letters, digits, dots, hyphens and underscores, and does not begin with a dot
store-source-fix-inside-data = move the file to another medium and change the path in the configuration
store-source-fix-not-a-file = give the path of the file itself
store-source-fix-key = make a new key: `openssl rand -hex 32 > FILE`; the slot must then be made again
store-source-fix-passphrase = write the passphrase, of 12 characters or more, as the file's only line
store-source-fix-no-credentials = add `LoadCredential=` to the unit file and start the daemon by systemd
store-source-fix-credential-name = use the name given in the unit file's `LoadCredential=`
store-slot-file-missing = there is no key slot at { $path }
store-slot-file-damaged = every copy of the key slot at { $path } is damaged
store-slot-file-fix-missing = a unit gets its slots from `plantaod init` or `join`; restore the slots directory
store-slot-file-fix-damaged = restore the slots directory, or join the node again under a fresh id
store-slot-file-fix-read = check the disk and the directory's owner and mode (700)
store-slot-file-fix-write = check the disk's free space and the directory's owner and mode (700)
store-slot-damaged = the slot is damaged: { $damage }
store-slot-version = the slot has format version { $version }, which this version does not know
store-slot-other-secret = the slot opens with a { $expected }, a { $given } was given
store-slot-other-cluster = the slot belongs to cluster { $found }, not { $expected }
store-slot-other-node = the slot belongs to node { $found }, not { $expected }
store-slot-other-purpose = the slot holds a { $found } key, not a { $expected } key
store-slot-derivation = cannot derive a key from the passphrase: { $error }
store-slot-length = it has { $bytes } bytes, a slot has 246
store-slot-magic = it does not begin like a slot
store-slot-digest = its digest does not match
store-slot-head = its header is invalid
store-slot-key = the key inside does not open
store-slot-fix-version = run the version of plantaod that made the slot, or a later one
store-slot-fix-other-secret = name the source the slot was made with in the configuration
store-slot-fix-copied = do not copy slots between directories: join the node again and it makes its own
store-slot-fix-other-purpose = check whether the slot files were renamed or swapped
store-slot-fix-derivation = free memory: opening the slot takes as much as its parameters say, 64 MiB by default
store-process-core-limit = cannot set the size of core dumps to zero
store-process-dumpable = cannot mark the process as not dumpable
store-key-wrong-root = the root key does not open the key of epoch { $epoch }
store-key-unknown-epoch = the key of epoch { $epoch } is not known here
store-key-no-cluster-keys = the cluster's search and tag keys are not known here
store-key-unwrap = data key { $key } does not open
store-unwrap-decrypt = a wrapped key does not open
store-unwrap-length = a wrapped key holds { $bytes } bytes instead of 36
store-unwrap-other-key = key { $announced } was announced, key { $found } is inside
store-unwrap-other-epoch = the key is wrapped under epoch { $found }, not { $epoch }
store-frame-truncated = the frame has { $bytes } bytes, fewer than any frame
store-frame-magic = these bytes are not an encrypted frame
store-frame-algorithm = the frame uses algorithm { $algorithm }, which this version does not know
store-frame-unknown-kind = the frame is of kind { $kind }, which this version does not know
store-frame-other-kind = the frame is of kind { $found }, not { $expected }
store-frame-other-key = the frame was encrypted under key { $found } version { $version }
store-frame-misplaced = the frame does not belong in this place, or its head is damaged
store-frame-damaged = the frame's content is damaged
store-frame-padding = the frame's padding is malformed
store-rebuild-no-checkpoint = the checkpoint file is missing
store-rebuild-damaged-checkpoint = the checkpoint file is damaged
store-rebuild-no-directory = the engine directory is missing
store-rebuild-distrusted = an engine fault was noted while the node ran
store-rebuild-never-opened = { $attempts } starts ended while the engine was opened
store-rebuild-earlier-layout = it has the layout of an earlier version
store-rebuild-engine = the engine does not open or read
store-rebuild-panicked = the engine panicked
store-rebuild-damaged-row = a row of kind { $prefix } is damaged or missing
store-rebuild-count = there are { $found } rows where { $expected } were written
store-rebuild-content = the rows do not have the digest that was written with them
store-rebuild-behind = the state is at { $found }, behind the checkpoint at { $checkpoint }
store-rebuild-mismatch = the state differs from the checkpoint at the same index
store-state-foreign = the state directory belongs to node { $node } of cluster { $cluster }
store-state-newer-incarnation = the state is of incarnation { $found }, the identity of incarnation { $ours }
store-state-busy = the state directory is in use by another process
store-state-rebuild = the state cannot be rebuilt
store-state-engine = the state engine cannot { $operation }
store-state-earlier-layout = the state directory has the layout of an earlier version
store-state-panicked = the state engine panicked during { $operation }
store-state-damaged = a state row of kind { $prefix } is damaged
store-state-poisoned = the state store stopped after an earlier fault
store-state-snapshot-mismatch = the snapshot's rows do not match its count and digest
store-state-unverified = the rows of the state were not verified
store-snapshot-damaged = part { $part } of the snapshot is damaged
store-snapshot-incomplete = the snapshot is not complete: part { $expected } is next
store-row-undecodable = a row of kind { $prefix } does not decode
store-chunks-directory = cannot use the chunk directory
store-chunks-lock = the chunk directory cannot be locked
store-put-size = a chunk has 1 to { $bytes_max } bytes, not { $bytes }
store-put-other-digest = the bytes are not chunk { $id }
store-put-full = the disk of the chunk directory is full: { $free_bytes } bytes are free and { $reserve_bytes } are reserved
store-put-write = cannot { $operation } a chunk file
store-chunks-sync = a sync of the chunk directory failed
store-put-poisoned = the node accepts no chunks since a disk sync failed; restart it
store-put-directory-lost = the chunk directory is gone
store-unsupported-format = an unsupported format
store-vote = term { $term }, node { $node }
store-vote-granted = { $vote }, granted
store-file-operation-failed = cannot { $operation } { $path }
