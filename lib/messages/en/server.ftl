server-because = because { $cause }
server-read-audit-journal-cannot-written = the read audit journal cannot be written
server-storage-key-slot-cannot-decrypted = the storage key slot cannot be decrypted; { $help }
server-storage-key-slot-cannot-read = the storage key slot cannot be read; { $help }
server-certificates-cannot-used = the certificates cannot be used
server-key-cannot-used = a key cannot be used; { $help }
server-server-locked = this server is locked: type its unlock code in its web app, or run plantaod lock card
server-certificate-of-program-missing = the certificate of the program is missing
server-snapshots-cannot-read = the snapshots cannot be read
server-load-faults =
    the configuration has { $count } fault(s):
    {"  "}{ $faults }
server-load-syntax = the configuration { $path } is not TOML: { $message }
server-load-not-text = the configuration { $path } is not UTF-8 text
server-load-read = cannot read the configuration { $path }
server-origin-line = line { $line }
server-origin-environment = environment variable { $name }
server-origin-flag = flag --set
server-origin-absent = not given
server-setting-required = it must be given: { $expected }
server-setting-invalid = not { $expected }
server-setting-unknown-flag = no such key
server-setting-unknown = no such key; `plantaod check-config --reference` lists them
server-setting-outside-section = keys must be inside a section, such as [node]
server-setting-malformed-flag = write it as section.key=value
server-setting-port-twice = port { $port } is used by { $other } too
server-setting-chunks-overlap = it must neither be inside node.data_dir nor contain it; omit it to keep chunks in the data directory
server-setting-secret-inside = it lies inside { $name }: a thief of the disk would get the key too; put it on another drive
server-value-either = { $one } or { $other }
server-value-number = a whole number from { $min } to { $max }
server-value-range = { $kind }, from { $min } to { $max }
server-value-slug = lowercase letters, digits and hyphens, 1 to 32
server-value-path = an absolute path
server-value-listen-address = an address and a port, as "127.0.0.1:7400"
server-value-boolean = true or false
server-value-duration = a time with its unit, as "10s"
server-value-size = a size with its unit, as "64 MiB"
server-value-country = two capital letters, as "BR"
server-value-peer-address = host:port, as "centro.example:7402"
server-value-peer-addresses = host:port, separated by commas, as "centro.example:7402"
server-value-unit = the short name of a unit
server-value-copy = an absolute path or s3://BUCKET/PREFIX
server-value-log-filter = a filter, as "info"
server-value-bandwidth = text, as "cofre = 07:00-20:00 1 Mbit/s, else unlimited"
server-value-zone = the name of a time zone, as "America/Sao_Paulo"
server-value-secret = {"{"} key_file = "/path" {"}"}, {"{"} passphrase_file = "/path" {"}"} or {"{"} credential = "name" {"}"}; a secret itself is never written here
server-value-level = 0, or a whole number from { $min } to { $max }
server-address-unusable = { $given } is not a usable address: { $reason }; write it as { $suggestion }
server-address-space = it contains a space
server-address-url = it is a URL, and not host:port
server-address-needs-brackets = an IPv6 address needs brackets
server-address-no-port = it has no port
server-address-bad-port = its port is not a number from 1 to 65535
server-address-not-ipv6-in-brackets = there is no IPv6 address in the brackets
server-address-not-ipv4 = it is not an IPv4 address
server-address-name-letters = a name has letters, digits, hyphens and dots
server-address-every-interface = it means every interface of this server, which is right for listen.peer alone
server-address-broadcast = it is a multicast or broadcast address
server-address-link-local = it is a link-local address, which a server gets when no router assigns it one
server-config-in-order = { $path }: in order
server-first-node-needs-root-slot = slots.root is not configured: the first node of a cluster holds the root key
server-cluster-created = cluster { $cluster_name } ({ $cluster }) created; this is node 1 ({ $name })
server-owner-root = you are root, and the node in { $directory } belongs to { $owner }, who could not open what root writes; start the service (`systemctl start plantaod`), or run it as its user: `{ $command }`. If root is to run it from now on: `{ $take }`
server-owner-foreign = permission denied: { $first } belongs to { $owner }, and you are { $us } ({ $count } such file(s)); nothing is damaged: `{ $command }`, then start the node again
server-owner-number = user { $id }
server-refusal-starting = this node is starting
server-refusal-no-data = this node has no data yet
server-refusal-cannot-serve = this node cannot serve now
server-refusal-no-other-node = { $why }, and no other node can take the request
server-refusal-verifying =
    this node is still verifying its data after a start: { $percent } % done{ HAS($left) ->
        [yes] , about { $left } s left
       *[no] {""}
    }
server-refusal-disconnected = the node that was handling the request disconnected; send it again with the same request id
server-refusal-bad-disk = the disk of this node { $fault }
server-refusal-too-many-forwarded = too many client requests forwarded by other nodes; try another node
server-refusal-keyless-forwarder = node { $sender } has no root key, so it may not forward client requests; connect to another node
server-log-failed = the log failed: { $error }
server-time-in-future = this time is in the future: check it and this computer's clock, or leave --at out
server-write-as-2026-12-22 = write it as '2026-12-22 17:55' or 2026-12-22T17:55:00-03:00
server-changes-from = the changes from { TIME($from) } to { TIME($until) }, which need the newer recovery key: { $recovery_key }
server-add-recovery-file-file = add --recovery-file FILE
server-listen-peer = listen.peer: port 0 picks a different port at each start, and node.peer_address names { $port }; write "{ $ip }:{ $port }"
server-node-peer-address = node.peer_address: this server finds no address for { TIME($at) }; correct the name or its entry in the DNS, or give a fixed address, as "10.0.0.2:{ $port }"
server-node-peer-address-example-give-node = node.peer_address: { TIME($at) } is an example; give this node's own name or address
server-node-peer-address-loopback-address = node.peer_address: { TIME($at) } is a loopback address, which other servers cannot reach; give the name or the address at which the others find this one. For a cluster on this server alone, set listen.peer = "127.0.0.1:{ $port }" too
server-answer-question = answer the question, or use the option { $flag }
server-nothing-created = nothing was created: set the clock, then run init again
server-date-right-y-n = Is the date right? [y/N]
server-cluster-takes-time-from-clock = The cluster takes its time from this clock, and cluster time never goes back: compare with `timedatectl`.
server-clock-of-server-says = the clock of this server says { TIME($date) }, but { $why }.
server-node-certificate-issued = this node's certificate was issued at { $of }, days before
server-node-certificate-valid = this node's certificate is valid only from { $of } on
server-program-newer = this program is newer than that
server-unit-node-missing = a unit's node is missing
server-cannot-read-quarantine = cannot read the quarantine
server-cannot-remove = cannot remove { $chunks }
server-clinic-no-photograph = this clinic has no photograph
server-clinician-missing = a clinician is missing
server-cannot-make = cannot make { $folder }
server-cannot-write-synthetic-clinic = cannot write the synthetic clinic
server-cannot-make-directory-of-cluster = cannot make the directory of the cluster
server-unit-missing = a unit is missing
server-control-room-no-port = the control room has no port
server-cannot-read-conflicting-bookings = cannot read the conflicting bookings
server-erasures-known-up = erasures are known up to { TIME($until) }; if the clinic erased patients later, add the newest list with --erasures
server-patients-hidden =
    { $hidden ->
        [1] 1 patient is
       *[other] { $hidden } patients are
    } hidden, because they are on an erasure list that this recovery key cannot verify
server-patients-who-erased-later-stay =
    { $erased ->
        [1] 1 patient who was erased later stays erased
       *[other] { $erased } patients who were erased later stay erased
    }
server-version-missing = a version is missing
server-patient-missing = the patient is missing
server-period-in-several-timelines = after a restore or a quorum recovery, this copy holds the period in several timelines, and one alone may lack patients. Repeat the command with each of these flags and a new --out, and join the lists: { $flags }
server-warning-trail-dropped = warning: this timeline lacks the audit trail from { TIME($since) } to { TIME($until) }, so patients may be missing from the list. Add the list of the timeline that has that period, from this copy or from an older one
server-warning-period-ends-after-copy = warning: the period ends after this copy, so patients may be missing from the list
server-copy-holds-what-happened-up = this copy holds what happened up to { TIME($disk_date) }
server-minors-aged-60-or-more = minors: { $minors }, aged 60 or more: { $elderly }, without a date of birth: { $without_age }
server-affected-patients-written = { $count } affected patients written to { $path }
server-file-cannot-written = a file cannot be written: check the free space
server-copy-ends = this copy ends at { TIME($disk_date) }, before the period begins: use a newer copy
server-period-ends-before-begins = the period ends before it begins
server-no-snapshot-complete-next =
    no snapshot is complete
    next: { $restic } snapshots
server-snapshot-of-incomplete = the snapshot { $id }, of { TIME($time) }, is incomplete
server-last-complete-snapshot =
    the last complete snapshot is { $id }, of { TIME($time) }
    next: { $restic } restore { $id } --target FOLDER
server-files-of-written = { $written } files of { $name } written to { $repository }
server-copy-no-backup = this copy has no backup of { $name }: use a newer copy
server-backups-of-computers = backups of computers: { $written } files
server-of-backups = { $file } of the backups of { $name }
server-copy-no-backups-of-computer = this copy has no backups of that computer; it has those of: { $plain }
server-copy-knows-no-login = this copy knows no login, certificate or id { $typed }: check the spelling, or use a newer copy
server-several-identities-called = several identities are called { $typed }; give one or more of these: { $names }
server-lost = lost: { $what }
server-files-missing =
    { $count ->
        [1] 1 file is
       *[other] { $count } files are
    } missing, whose loss was accepted earlier
server-left-out = left out: passwords, keys, settings, legal holds, the data protection officer's files, and what clinicians dismissed
server-earlier-versions-left-out = earlier versions are left out; --versions writes them
server-backups-of-computers-left-out = backups of computers are left out; --computer writes one of: { $computers }
server-items-imports-held-back = { $held_items } items that imports held back are in held.ndjson, and in no chart
server-open-pending-items-in-pending = { $pending_items } open pending items are in pending.ndjson, and in no chart or agenda
server-numbers-of-imported-patients = the numbers of { $without_label } imported patients were not found: check the next import of their source with --dry-run
server-patients-erased-or-no-key =
    { $erased_patients ->
        [1] 1 patient is erased or has no key, and is left out
       *[other] { $erased_patients } patients are erased or have no key, and are left out
    }
server-entries-of-audit-trail = { $trail_entries } entries of the audit trail are in trail.ndjson, and the people in people.ndjson
server-documents-written =
    { $documents } documents written to { $out }
    { $counts }
server-not-empty = { $out } is not empty
server-not-on-node = not on this node: { $image }
server-requests-in-node-outbox-left = { $waiting } requests in this node's outbox are left out: deliver them with plantao outbox import
server-entries-at-end-of-log = { $uncertain } entries at the end of the log are left out: this node does not know whether they were acknowledged. Another copy may have them.
server-recovery-key-not-belong = the recovery key does not belong to this cluster
server-copy-no-database = this copy has no database: use another one, or its archive with --from
server-directory-in-use = the directory is in use: stop the node first, or read its archive with --from
server-rows-files-read = rows: { $files } files read
server-document-missing = its document is missing
server-refers-to-unit = it refers to a unit, room or professional that is not registered
server-cannot-written-out = { $id } cannot be written out
server-audit-trail = audit trail: { $count } entries
server-recovery-key-cannot-synced = the recovery key cannot be synced to disk
server-recovery-key-cannot-written = the recovery key cannot be written to { $path }
server-cluster-not-created = the cluster was not created: { $other }
server-cluster-not-created-2 = the cluster was not created
server-first-node-did-not-become = the first node did not become leader
server-raft-group-cannot-begin = the Raft group cannot begin
server-identity-cannot-written = the identity cannot be written
server-restore-interrupted-here = a restore was interrupted here: repeat `plantaod restore`
server-data-directory-in-use = the data directory is in use
server-data-directory-cannot-made = the data directory cannot be made
server-certificate-says = the certificate says { $other }, and the first node needs spiffe://{ $cluster }/node/1
server-recovery-key-must-not-lie = the recovery key must not lie inside the data directory: write it to another medium, print it, delete it
server-to-find-them-on-other = to find them on other nodes: `plantaod verify -o json` on each stopped node, then `plantaod log-copies`
server-log-entries-unreadable = log entries that are unreadable: { $lost }
server-damaged = DAMAGED
server-keyless = keyless
server-keyed = keyed
server-cluster-incarnation = cluster { $cluster } ({ $cluster_id }), incarnation { $incarnation }
server-bytes-at-end-incomplete-entry = { $notes }; { $bytes } bytes at its end are an incomplete entry, as a crash leaves them
server-bytes-after-entry-unreadable = { $notes }; { $bytes } bytes after entry { TIME($after) } were unreadable, including complete entries, and were removed
server-reads-recorded = { $written } reads recorded
server-read-audit-journal-cannot-trusted = the read audit journal cannot be trusted
server-log-more-entries = ; the log has { $more } more entries, which a start applies
server-rows-at-index = { $rows } rows at index { $index }, { $sequence } audit entries
server-set-aside = { $reason }; it was set aside, and the log rebuilds it at the next start
server-state-cannot-opened = the state cannot be opened
server-newer-ones-damaged-and-moved = { $count } newer ones are damaged and were moved aside; remaining: { $found }
server-none-yet = none yet
server-entries-unreadable = entries { $lost } are unreadable
server-log-cannot-trusted = the log cannot be trusted
server-entries-to = entries { $purged } to { TIME($last) }
server-not-node-directory = this is not a node's directory
server-directory-in-use-stop-node-first = the directory is in use: stop the node first
server-missing-or-damaged = missing or damaged: { $damaged }
server-image = image { $image }
server-intact-files = { $files } intact files
server-cluster-not-recorded-country = the cluster has not recorded the country
server-node-running = the node is running, but your operator access was not set up
server-you-context-of-name-already = you have a context for a cluster { $cluster_slug } already, so nothing was installed. If this server has lost its disk, add it to that cluster: plantao member replace { $name } --invite --reason TEXT. If that cluster is gone: plantao context rm { $cluster_slug }
server-already-holds-ca = { $medium } already holds the CA of a cluster, so nothing was installed. If this server has lost its disk or replaces another, add it to that cluster: plantao member replace { $name } --invite --reason TEXT. For a new cluster or a restore, use an empty drive
server-recovery-file-exists = { $file } exists, and may hold the recovery key of a cluster, so nothing was installed. If this server has lost its disk or replaces another, add it to that cluster: plantao member replace { $name } --invite --reason TEXT. For a new cluster, name a new file
server-on-disk-of-server = { $medium } is on a disk of this server: mount a USB drive for the CA
server-server-unfinished-installation = this server has an unfinished installation: repeat `plantaod join`
server-ca-encrypted-and-needs-recovery = the CA is encrypted and needs the recovery key: add --recovery-file FILE
server-clock-of-server-says-own-seconds = the clock of this server says { TIME($own_seconds) }, and that of the cluster says { TIME($cluster) }: set the wrong one with timedatectl, and repeat this command
server-cluster-did-not-connect = the cluster did not connect to this server at { $address }: keep `plantao member add` running, check that address, and open that port in this server's firewall
server-no-open-invitation = no open invitation at { $address }: keep `plantao member add` running, and open that port in the firewall. If that server is behind CGNAT, begin with a server that has a public address: plantao member add NAME --off-site --call HOST
server-node-made-invitation-not-connected = the node that made the invitation is not connected to this server
server-invitation-no-port = the invitation has no port
server-recovery-key-did-not-open = the recovery key did not open the root key: stop the node and run `plantaod unseal`
server-cluster-cannot-connect-to-server = the cluster cannot connect to this server at { $peer }: correct the address or the firewall, and repeat this command
server-no-unit-left-to-hand = no unit is left to hand over the root key: add --recovery-file FILE
server-server-unfinished-installation-repeat-plantaod-setup = this server has an unfinished installation: repeat `plantaod setup`
server-service-plantao-unlock-not-running = the service plantao-unlock is not running
server-nothing-written = nothing was written, because this unit's keys are on its disk, where a thief finds them: join with an invitation from plantao member add, which locks the server; or add --no-lock, and run plantaod lock once the node has started
server-nothing-installed = nothing was installed, because the lock against theft is not ready
server-off-site-node-never-locked = the off-site node is never locked: it has no root key, and it unlocks the units after a power cut
server-set-takes-key-value = --set takes KEY=VALUE
server-another-setup-or-join-running = another setup or join is running on this server: end it first
server-configuration-node-country = the configuration has node.country = { $configured }: give --country the same value
server-cannot-opened = { $address } cannot be opened: choose another --port
server-locked-server-generates-own-keys = a locked server generates its own keys: remove the slots settings
server-node-data-dir-cannot-set = node.data_dir cannot be set here: mount the disk at { $data_dir }
server-server-node-already = this server has a node already: { $file } exists
server-no-root-certificate = { $file } is not a file of root certificates: give --ca the file ca.crt of the CA drive
server-no-request = this server has made no request, so the answer is not for it: begin with plantaod join --request. If it was a node before its disk was wiped, use plantao member replace
server-request-lost-its-keys = this server has restarted since its request, and has lost the keys in its memory: remove the node that never started with plantao member remove, and begin again with plantaod join --request
server-request-differs = the request was made with other values: { $differences }. Leave these flags out, or delete { $file } to begin again with new keys
server-request-waits = this server waits for the answer to its request, so nothing was changed. Run plantaod join --answer FILE, or delete { $file } to begin again with new keys
server-answer-for-another-server = the answer is for another server, or for an earlier request of this one: use the answer to this server's latest request
server-answer-for-another-node = the answer is for another node, and this server runs { $name } (node { $node }) already: take it to the server that made the request
server-answer-of-another-cluster = the CA that --ca named has not signed this answer: run plantao member add in that cluster
server-cluster-does-not-call = the node runs, but no leader has reached it: if plantao member list has { $name } with the ID { $node }, check the link and the firewall; otherwise that node was removed, so erase this server and make a new request
server-answer-expired = the answer expired at { TIME($until) }, and this server's clock says { TIME($now) }: repeat plantao member add or replace with the same two files, or correct the clock
server-answer-damaged = the answer does not agree with its own certificates: copy it again from where plantao member add wrote it
server-node-lost-its-data = the node { $name } has lost its data in { $data }, and must not start without them. If that disk is only not mounted, mount it. Otherwise replace the node: plantao member replace { $name } --invite --reason TEXT
server-node-is-stopped = this server has the node { $name } already, but the node does not run. Unlock the server if it is locked, or run systemctl start plantaod. If the node was removed, rescue any provisional work from it, check with `plantao compliance 321` that no copy is missing, then erase the disk and install the system again
server-node-differs = this server has a node already, with other values: { $differences }. Nothing has changed: correct the command, or change the node in { $file }
server-token-differs = { $data } has the node { $name } (node { $node }) already, which has joined with another token or name. Nothing has changed: to join as a new node, stop this one and move that directory aside
server-restore-differs = nothing was restored: this server has a node already ({ $file }), with other values: { $differences }. Nothing has changed, and that node may be running. To keep it, repeat the command that installed it. To start afresh, switch this server off, and restore on an empty server with an empty CA drive. Erase this server only if nobody has worked on it
server-unfinished-setup-differs = this server has an unfinished installation, with other values: { $differences }. Nothing has changed, and its node may be running. To finish it, repeat the command that began it. To start afresh, switch this server off, and run setup on an empty server with an empty CA drive. Erase this server only if nobody has worked on it
server-unfinished-join-differs = this server has an unfinished installation, with other values: { $differences }. Nothing has changed, and its node may be running. To finish it, repeat the command that began it. To start afresh, replace the node with an empty server: plantao member replace { $name } --invite --reason TEXT
server-holds-keys-of-earlier-installation = { $keys } holds the keys of an earlier installation, so move it away yourself
server-invitation-for-server-with-port = the invitation is for a server with --port { TIME($first) }: give `plantao member add` and this command the same --port
server-not-empty-may-hold-patients-data = { $data } is not empty: it may hold patients' data, so move it away yourself
server-server-node-already-exists-to-reuse = this server has a node already: { $file } exists. Nothing has changed: check that you are on the right server. Only if its node was removed from the cluster, rescue any provisional work from it, check with `plantao compliance 321` that no copy is missing, then erase its disk and install the system again
server-core-dumps-cannot-turned-off = core dumps cannot be turned off
server-installation-not-finished = the installation is not finished: correct the cause, and repeat this command
server-settings-changed = the settings are changed, but the services do not restart: see journalctl -u plantaod -u plantao-web
server-settings-name-no-ip-address = the settings name no IP address to replace: if this server has a DNS name, correct its record
server-not-address-of-server = { $new } is not an address of this server: see ip address
server-node-running-but-web-app = the node is running, but its web app does not start: see { $log }
server-certificate-no-node-number = the certificate has no node number: issue it with plantao pki issue --node
server-add-host-with-name-units = add --host with the name that the units use to connect to the relay
server-server-outside-brazil-needs-legal = a server outside Brazil needs a legal basis (LGPD art. 33): add --basis TEXT
server-basis-data-in-brazil-needs = --basis: data in Brazil needs no legal basis for a transfer
server-cannot-opened-end-program-uses = { $address } cannot be opened: end the program that uses it
server-log-ends =
    its log ends with:
    { $last_lines }
server-log-empty = its log is empty
server-node-not-stop = the node does not stop: stop it yourself
server-node-installed-but-not-start = the node is installed but does not start: see { $log }
server-cannot-set-owner = cannot set the owner of { $path }: format its drive as ext4
server-user-missing = the user { $name } is missing: install the package plantaod, or try it with --trial DIR
server-installing-needs-root = installing needs root: use sudo, or try it with --trial DIR
server-cluster-answered-without-id = the cluster answered without its id
server-no-answer-from-within = no answer from { $peer } within { $call_time_max }: the token may have been used up; make a new one
server-slots-root-not-configured = slots.root is not configured: only a unit takes the root key
server-certificate-says-and-joining-needs-one = the certificate says { $other }, and joining needs one for node/new/{ $name }
server-certificate-cannot-used = the certificate cannot be used
server-file-no-token = the file has no token: a token begins with plt-
server-member-at-not-reach-node = the member at { $peer } does not reach this node at { TIME($at) }: { $why }. The token is still valid. Correct node.peer_address, or let its port through the firewall and to { $peer2 }; `--call-later` joins all the same, as a server behind CGNAT must
server-warning-member-at-not-reach = warning: the member at { $peer } does not reach this node at { TIME($at) } yet: { $why }
server-warning-member-at-did = warning: the member at { $peer } did not test whether it reaches this node at { TIME($at) }: { $why }
server-joined-but-recovery-key-did = it joined, but the recovery key did not give it the root key: run it, stop it, and repeat with `plantaod unseal`
server-node-of-cluster-issue-spiffe = node { $node } ({ $name }) of cluster { $cluster_name }; issue spiffe://{ $cluster_name }/node/{ $node } and start it with `plantaod run`
server-token-not-text = the token is not text
server-peer-not-address-of-member = --peer is not the address of a member's peer listener
server-unlock-code-file-holds = the unlock code's file holds no text
server-you-did-not-retype-unlock = you did not retype the unlock code, so it is void and nothing has changed
server-already-exists = { $file } already exists, and may be another unlock code: name a new file
server-on-server-disk = { $file } is on a disk that stays with this server, where a thief could use it to unlock the data: use a USB drive that you take away, or /dev/shm
server-without-terminal = without a terminal, add --card-file FILE
server-must-plain-file = it must be a plain file of at most 64 KiB, with no other link
server-cannot-moved-into-memory = { $path } cannot be moved into memory
server-key-store-holds-at-most = the key store holds at most 64 files
server-folder-cannot-made-in-memory = the folder { $folder } cannot be made in memory
server-belongs-to-another-user = it belongs to another user
server-lock-needs-root = the lock needs root: use sudo
server-swap-not-encrypted = the swap { $swap } is not encrypted, so keys could reach the disk: run swapoff -a, remove its line from /etc/fstab, and erase it with wipefs -a, or systemd may turn it on again
server-not-number-of-unlock-server = { $node } is not the number of an unlock server
server-server-key-store-damaged = this server's key store is damaged: replace this node with plantao member replace
server-files-of-computers-backups = { $unfinished } files of computers' backups were not protected yet, and this copy lacks them
server-warning-requests-of-provisional-work =
    warning: { $count } requests of provisional work are only in the outbox of { $place }, and are left out
    keep that directory, and once a unit's node runs, deliver them with plantao outbox import { $place }
server-patients-no-key-and-unreadable =
    { $lost_keys ->
        [1] 1 patient has no key and is unreadable
       *[other] { $lost_keys } patients have no key and are unreadable
    }
server-damaged-path = damaged: { $path }
server-images-of-mib = images: { $bytes } of { $total } MiB
server-of-image = { $chunk } of image { $id }
server-not-there = { $key }: { $path } is not there yet; mount the medium that has it, or correct { $key }
server-server-locked-journalctl-u-plantao-unlock = { $key }: this server is locked; `journalctl -u plantao-unlock` and its web app say how to unlock it
server-no-interface-of-server-address = { $key }: no interface of this server has the address { $ip } yet; if it does not appear once the LAN or the VPN is up, correct { $key } (`ip address` lists them)
server-ca-of-another-cluster = this is the CA of another cluster
server-ca-not-issued = this CA has not issued { $file }: use the cluster's newest CA drive
server-locking-needs-server-node = locking needs this server's node to run, and a majority: see plantao status
server-nothing-changed = nothing has changed, because a locked node runs as the user plantao, and { $data_dir } belongs to another: install the package plantaod, give that user the node's data and key files, and start the node as that user
server-another-plantaod-lock-running = another plantaod lock is running on this server: end it first
server-server-keys-not-kept = this server's keys were not kept only on a key drive, so traces of them may remain until its disk is replaced or securely erased
server-must-stay-on-disk = { $file } must stay on the disk, because this server needs it in order to unlock
server-not-server-unlock-code = this is not this server's unlock code: it may be another unit's, a replaced one, or the recovery key
server-unlock-code-typing-mistake = this unlock code has a typing mistake: check each letter and try again
server-locking-of-server-not-finished = the locking of this server is not finished: repeat plantaod lock
server-in-configuration = in the configuration, replace { $old } with { $new }
server-credential-of-systemd-cannot-locked = a credential of systemd cannot be locked: give slots.storage and slots.root a key_file first
server-entry-lost-on-intact = entry { $index }: lost on { $lost_on }; intact on { $whole_on }
server-no-entry-of-log-lost = no entry of the log is lost on any of { $count } nodes
server-from-same-node-as-another = { $file } is from the same node as another report
server-says-nothing-of-log-entries = { $file } says nothing of the log's entries
server-from-another-cluster-or-incarnation = { $file } is from another cluster or incarnation
server-not-report = { $file } is not a report: make it with `plantaod verify -o json`
server-cannot-write-script = cannot write the script
server-already-exists-nothing-written-force-replaces = { $path } already exists: nothing was written; --force replaces it
server-cannot-generate-man-pages = cannot generate the man pages
server-entries-to-of-log = entries { $next } to { $committed_end } of the log
server-entry-of-log-cannot-applied = an entry of the log cannot be applied
server-entry-of-log-cannot-decoded = an entry of the log cannot be decoded
server-log-cannot-read = the log cannot be read
server-outbox-cannot-read = the outbox cannot be read
server-service-on-not-healthy-node = the service on { $address } is not a healthy node
server-answer-longer-than-of-node = the answer is longer than that of a node
server-answer-cannot-read = the answer cannot be read
server-nothing-answers-on = nothing answers on { $address }
server-node-knows-no-leader = the node knows no leader: nothing can be written through it
server-listen-metrics-not-set = listen.metrics is not set, and it is the only port that answers without a certificate
server-runtime-not-start = the runtime does not start
server-everything-up-to-entry-kept = everything up to entry { TIME($last) } is kept; next: { $next }
server-cluster-goes-on-as-incarnation = cluster { $cluster } goes on as incarnation { $incarnation } with { $name } alone
server-plantao-member-add-name = plantao member add NAME for each new server
server-nothing-done = Nothing was done. This cluster would go on as incarnation { $incarnation } with { $name } as its only voter; every other member is refused from then on, for good. First try to start any other voter, and compare survivors with `plantaod quorum show --against`. If units behind NAT have only lost their relay, replace it with `plantaod relay` instead. To do it, add: --confirm { $cluster } --reason TEXT
server-raft-term-numbers-exhausted = the Raft term numbers are exhausted
server-incarnation-numbers-exhausted = the incarnation numbers are exhausted
server-node-not-member = this node is not a member
server-reason-must-say-why = --reason must say why, in at most { $reason_bytes_max } bytes
server-directory-in-use-2 = the directory is in use
server-recovery-begun-here = a recovery was begun here: repeat it with --confirm { $cluster_name }
server-refused = refused   { $why }
server-begun-recovery-begun-here = begun     a recovery was begun here and is not finished: repeat `plantaod quorum recover`
server-change-change-of-membership-under = change    a change of membership was under way
server-member-at = member    { $id } ({ $name }) at { $peer_address }, { $role }{ $this }
server-node = , this node
server-learner = learner
server-voter = voter
server-log-committed-for-certain-up = log       { TIME($last) }{ TIME($at) }; committed for certain up to { $committed }, applied up to { $applied }
server-last = last is { TIME($last) }
server-no-entry = no entry
server-shown-node = node      { $node } ({ $name }), { $keyed }, { $voter }
server-cluster-cluster-cluster-id-incarnation-incarnation = cluster   { $cluster } ({ $cluster_id }), incarnation { $incarnation }
server-entry-of-term = entry { TIME($index) } of term { TIME($term) }
server-none-of-them-can-trusted = none of them can be trusted
server-keep = keep      { $keep }
server-compared = compared  { $node } ({ $name }): { TIME($last) }
server-not-json-of-plantaod-quorum = { $path } is not the JSON of `plantaod quorum show`
server-log-cannot-closed-cleanly = the log cannot be closed cleanly
server-log-not-hold-what-written = the log does not hold what was written to it
server-log-written-not-open = the log that was written does not open
server-log-grown-since-recovery-began = its log has grown since the recovery began
server-entries-cannot-synced = the entries cannot be synced
server-log-stopped = the log stopped
server-entries-cannot-written = the entries cannot be written
server-log-cannot-aligned-with-snapshot = the log cannot be aligned with its snapshot
server-vote-cannot-written = the vote cannot be written
server-log-cannot-trusted-any-more = the log cannot be trusted any more
server-new-incarnation-cannot-written = the new incarnation cannot be written
server-recovery-begun-here-another-node = the recovery that was begun here is another node's
server-identity-cannot-read = the identity cannot be read
server-nothing-up-to-entry = nothing up to entry { $index }; whatever others acknowledged after it
server-nothing-up-to-entry-only-writes = nothing up to entry { $index }; only writes that other nodes acknowledged after { TIME($at) }
server-entry-of-log-cannot-decoded-2 = an entry of its log cannot be decoded
server-log-cannot-read-2 = its log cannot be read
server-own-log-shows-not-member = its own log shows that it is not a member
server-state-lost = its state was lost{ $start }, and the log does not reach back to its snapshot
server-membership = its membership
server-state-cannot-opened-2 = its state cannot be opened
server-snapshots-cannot-read-2 = its snapshots cannot be read
server-log-cannot-trusted-2 = its log cannot be trusted
server-recovery-key-opens-archive =
    the recovery key opens the archive, and a restore would give
    { $counts }
server-of-restored-with-different-content = { $file } of { $name } was restored with different content
server-manager-names-no-manager = --manager names no manager of this backup, whose managers are: [{ $logins }]
server-left-over-from-another-node = { $found } is left over from another node: move it away, or choose another node.data_dir
server-files-of-interrupted-restore = the files of an interrupted restore cannot be removed
server-node-directory = { $root } is a node's directory: move it away and keep it, or choose another node.data_dir
server-node-or-another-restore-uses = a node or another restore uses { $root }: restore on an empty server
server-image-cannot-stored = an image cannot be stored: check the free space
server-chunk-directory-cannot-made = the chunk directory cannot be made
server-restored-database-rejected-step = the restored database rejected a step: { $outcome }
server-archive-holds-no-cluster = the archive holds no cluster
server-later-revocations = later revocations: { $files } files read
server-snapshot-cannot-written = the snapshot cannot be written
server-node-database-cannot-created = the node's database cannot be created
server-certificate-says-and-node-needs-one = the certificate says { $other }, and this node needs one such as spiffe://{ $cluster }/node/1
server-archive-of-cluster = this archive is of the cluster { $network }, not { $cluster }: run setup with --network { $network }, or use a certificate of { $network }
server-node-only-server-of-restored = this is node { $node } ({ $name }), the only server of the restored cluster until you add the others
server-e-mail-held = e-mail is held; if this is the real cluster and no rehearsal: plantao todo done real-cluster
server-e-mail-off-in-restored = e-mail is off in the restored cluster
server-images-incomplete-on-copy =
    { $absent ->
        [1] 1 file is
       *[other] { $absent } files are
    } incomplete on this copy: look for another disk or bucket
server-images-and-computers-backups-still =
    the images and the computers' backups are still on the copy: once the node runs, bring them with
    plantao backup restore-images { TIME($from) }
server-archived-list-of-revoked-certificates =
    the archived list of revoked certificates was not installed: { $error }
    if you kept the old CA, run `plantao pki crl --push` after the start
server-revoked-certificates-stay-revoked =
    { $count ->
        [1] 1 revoked certificate stays revoked
       *[other] { $count } revoked certificates stay revoked
    }
server-if-clinic-changed-keys-after = if the clinic changed its keys after { $newest }, this cluster has the former keys and recovery key again: run plantao keys rotate
server-consents-revoked-since-then-stay =
    { $consents ->
        [1] 1 consent revoked since then stays revoked
       *[other] { $consents } consents revoked since then stay revoked
    }
server-backups-of-computers-computers = backups of computers: { $computers }
server-cluster-restored-up-to-change = cluster { $cluster_name } is restored up to its change of { TIME($time) } (entry { TIME($index) })
server-next-plantaod-run-then-plantao = next: plantaod run; then plantao member add NAME for each other server
server-directory-recovered = the directory is recovered, but the process could not restart itself: start it
server-recovery-interrupted = the recovery was interrupted; repeat `plantaod quorum recover`
server-process-could-not-restart-itself = the process could not restart itself: start it
server-node-supervisor-task-panicked = the node's supervisor task panicked
server-signals-cannot-awaited = signals cannot be awaited
server-node-removed-from-cluster = this node was removed from its cluster, as { $mark } records: keep its disk until `plantao compliance 321` finds no missing copy
server-demo-relays-cannot-allowed = the demo's relays cannot be allowed to see this node's sockets
server-cancelled-day-did-not-come = the cancelled day did not come back
server-missing-or-damaged-of-backups = missing or damaged: { $file } of the backups of { $name }
server-file-of-backup-no-row = a file of a backup has no row
server-restored-audit-trail-empty = the restored audit trail is empty
server-only-node-runs-command = only a node runs this command: use `plantao drill run`
server-key-store-outdated = the key store on the disk is not the current one, so the unlock code may fail after a power cut: free disk space or make { $folder } writable, then check the code with plantaod lock card
server-key-of-locked-server-lies = a key of this locked server lies on its disk
server-locking-of-server-not-finished-2 = the locking of this server is not finished
server-only-node-may-ask = only the node may ask for the unlock servers' secrets
server-server-not-locked = this server is not locked: see plantaod lock --help
server-folder-in-memory-removed = the folder in memory was removed
server-service-runs-already = this service runs already; to type the unlock code, run plantaod lock card
server-node-root-key-again-start = node { $node } ({ $name }) has its root key again; start it with `plantaod run`
server-recovery-key-not-decrypt-cluster = this recovery key does not decrypt the cluster's data
server-node-no-keys = this node has no keys yet: run it until it has caught up
server-recovery-key-not-belong-to-cluster = the recovery key does not belong to this cluster; use the newest recovery key, and if this is the newest, let this node run until it has caught up
server-node-not-received-encrypted-root = this node has not received the encrypted root key yet: run it until it has caught up, then stop it
server-slots-root-not-configured-names-secret = slots.root is not configured: it names the secret that encrypts the root key
server-node-off-site = node { $node } is off-site: it never holds the root key
server-not-recovery-key = this is not a recovery key
server-recovery-key-not-text = the recovery key is not text
server-part-of-directory = { $part }
server-inspected-node = node { $node } ({ $name }), { $keyed }
server-last-write-at = , last write at { $at }
server-would-be-lost = lost      { $loss }
server-counts-and-more = { $counts }, and { $count } more
server-cluster-refused = the cluster refused: { $why }
server-disk-full = the disk of a directory of this node is full
server-disk-read-only = the disk of a directory of this node is mounted read-only
