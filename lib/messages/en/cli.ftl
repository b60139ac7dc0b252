cli-too-few-nodes = The 3-2-1 rule needs three nodes, one of them off-site → plantao member add --help
cli-too-few-copies = New copies take some time → repeat in a few minutes; if it lasts, see plantao todo
cli-still-trying = Still trying (PLT-{ $code }): { $what } → { $advice }
cli-probable-duplicate = Warning: probably a duplicate of { $name }. If so: plantao patient merge { $new } --into { $known }
cli-zone-of-new-unit = The unit uses the time of São Paulo. If it has another, run this before you book or import: plantao unit zone { $unit } ZONE
cli-zone-assumed = Warning: times were read as those of São Paulo, because these units have no time zone: { $units }. Set it with plantao unit zone. If it is another, first take back what is already imported, with plantao import undo.
cli-zone-changed = If the unit already has bookings from the zone { $former }, they now show at another hour: move them. Take imported ones back with plantao import undo before you import again, or they may go in twice.
cli-merged-into = This registration was merged into { $main }.
cli-merge = Are { $duplicate } and { $main } the same person? [y/N]
cli-booked-twice = Warning: the booking at { $start } overlaps another of this patient. To cancel it: plantao agenda cancel { $id } --seen-version { $version }
cli-bookings-unchecked = Warning: the bookings could not be read. Check whether two overlap: plantao agenda list --patient { $patient }
cli-record-withdrawn = This record was withdrawn from the chart.
cli-undo-keeps-merge = This patient has merged registrations, which restore does not separate. To separate them: plantao patient merge { $duplicate } --into { $main } --undo
cli-undo-needs-certificate = To undo, use a short-lived manager's certificate (see undo.md): plantao pki issue --name desfazer --role manager --days 1 --out .
cli-time-zones = Times are in { $zones }
cli-days =
    { $days ->
        [1] 1 day
       *[other] { $days } days
    }
cli-years = { $years } years
cli-outage = outage
cli-whole-network = whole cluster
cli-only-node = only { $node }
cli-no-majority = no contact with a majority
cli-ask-smtp-password = Password of the mail server:{" "}
cli-mail-set = The mail configuration applies to all nodes → plantao notice test
cli-mail-off = No notice is sent by e-mail → plantao notice set --help
cli-mail-accepted = The mail server accepted the message from { $node }.
cli-mail-waiting = Waiting to be sent: { $subject }
cli-page-retired = { $node } has stopped expecting the web app at { $address }. If it comes back, it is watched again.
cli-asserted = { $name } (according to the program)
cli-invitation =
    Give this link to that person alone; it lasts three days:
    { $link }
cli-other-address = If the unit opens its web app at another address, change only the start of the link, up to the port.
cli-needs-second = First a second person must confirm, on the page Pessoas.
cli-needs-manager = First another manager must confirm, on the page Pessoas. If none can sign in, use the recovery key: plantao person confirm { $login } --ask-paper
cli-link-has-ended = The invitation of { $login } no longer works. For a new link: plantao person reset { $login }
cli-link-waits = No manager can confirm { $login }, so the link begins to work in { $hours } h. With the recovery key it works at once: plantao person confirm { $login } --ask-paper
cli-needs-new-secret = A former manager may know the secret of the program { $program }. Ask a manager for a new one, under Pessoas, Programas.
cli-router-becomes-outside = From then on, staff who reach the web app with the address of the router or of the server itself need a code.
cli-end-person = End the access of { $name }? [y/N]
cli-may-be-incomplete = This answer may be incomplete.
cli-access-goes-on = In a unit without contact, the person can sign in until its link returns, unless a manager ends the access there.
cli-repeated = { $what } ({ $count }× since { $since })
cli-named-then = { $name } (then { $then })
cli-former-names = The login { $login } has had these names: { $names }. Actions under any of these names belong to this same login.
cli-proposed = Waits for a second person: { $login } as { $roles }, in { $units } → plantao person confirm { $login }
cli-needs-authenticator = The new role needs an authenticator app. When the change takes effect, the old password stops working and the invitation link becomes valid.
cli-retired = { $name } (retired)
cli-lacking =
    { $entries ->
        [0] none
        [1] 1 entry
       *[other] { $entries } entries
    }
cli-nothing-found = Nothing found.
cli-situation =
    Situation: { $word } · quorum { $alive }/{ $voters }, { $spare ->
        [none] no majority
        [few] no server may fail
       *[other] can lose { $spare } more
    }
cli-node-silent =
    { HAS($why) ->
        [no] ■ { $node } does not answer → check that server and its internet link: systemctl status plantaod
       *[yes] ■ { $node } does not answer ({ $why }) → check that server and its internet link: systemctl status plantaod
    }
cli-node-unreached = ▲ { $node }: does not answer this computer ({ $why }), but answers the other nodes → plantao context show; plantao doctor
cli-no-leader = ■ no node leads: nothing can be written → bring a stopped node back; reads go on with --stale
cli-plan =
    { HAS($behind) ->
        [yes] Plan: { $from } → { $to }   entries to catch up: { $behind }
       *[no] Plan: { $from } → { $to }
    }
cli-planned = Plan: { $say }
cli-any-voter = any voter that is caught up
cli-ask = Confirm on { $label }? [y/N]
cli-type-name =
    This cannot be undone on { $label }. Type the { $of ->
        [node] node
       *[cluster] cluster
    }'s name ({ $name }):
cli-before = Before:
cli-after = After:
cli-digests-equal = { $nodes } nodes have identical data at index { $index }.
cli-digests-not-compared = The nodes' data could not be compared at a common log index ({ $nodes } answered) → plantao digest --wait 60
cli-digest-missing = ■ { $node } does not answer ({ $why })
cli-quorum-there = There is a quorum: { $answering } of { $voters } voters answer.
cli-quorum-lost = No quorum: { $answering } of { $voters } voters answer; { $latest } has the latest entry → try to start another voter; if they never come back: plantao quorum recover or, with the node stopped, plantaod quorum show
cli-trail-incomplete = The remaining entries are intact, but the audit trail may be incomplete.
cli-trail-whole = The audit trail is intact: { $entries } entries.
cli-token-once = The token is shown only once. Take it to the new node over a secure channel, and run: plantaod join
cli-token-learner = The cluster has enough voters, so the new node joins as a learner. To give it a vote later: plantao member promote NODE --reason TEXT
cli-context-added = Context { $name } is saved → plantao status -c { $name }
cli-context-used = Context { $name } is the current one.
cli-context-removed = Context { $name } is removed; its certificates and keys stay.
cli-not-due = Renewal is not due before { $due } → add --now to renew all the same
cli-root-made = The certificate authority (CA) is in { $directory }. Its key signs every certificate: keep it off the nodes, and make a copy.
cli-nothing-changed = Nothing changed: everything was there already.
cli-import-done = Import done.
cli-import-stopped = Import stopped: { $why } → plantao status, then repeat it: what is there already stays as it is
cli-conflicts = ■ Conflicting bookings: all { $submitted } must be refused. Refused: { $refused }; accepted: { $accepted }; without a certain answer: { $otherwise } → -o json lists them
cli-read-back = { $endpoint }: { $records } documents read back byte by byte, all equal.
cli-watching = Watching from index { $from }; Ctrl-C ends.
cli-more-patients = There are more: narrow the search.
cli-report-written =
    { $signed ->
        [true] Report: { $file }, signature: { $file }.sig → openssl pkeyutl -verify -pubin -rawin -inkey KEY.pub -in { $file } -sigfile { $file }.sig
       *[false] Report: { $file }
    }
cli-proof-objects =
    { $kind ->
        [images] Images
        [backups] Backups of computers (files)
       *[state] Agenda, records, audit (rows)
    }: { $objects }; each at least { $copies } copies, { $media } media, { $off_site } off-site{ $short ->
        [0] {""}
       *[other] ; { $short } without enough copies
    }.
cli-more-findings = … and { $count } more → -o json
cli-see-status = look at the cluster: plantao status
cli-not-set = { $setting } is not set
cli-add-flag = add { $flag }
cli-how-to-check =
    { $over ->
        [true] the request has expired and cannot be applied any more: read the object to see whether it was applied earlier (request { $request_id })
       *[false] repeat it with --request-id { $request_id } --not-after { $not_after }: it is done at most once
    }
cli-held-by = held by appointment { $holder }
cli-images-put = { $images } stored, { $unchanged } were there already; { $rate } MB/s
cli-images-read-back =
    { $endpoint }: { $images ->
        [1] 1 file read back, with the SHA-256 of its original.
       *[other] { $images } files read back, all with the SHA-256 of their originals.
    }
cli-no-image = ▲ { $path }: not an image, left out → pass this file by name to see why
cli-off-site-awaited =
    { $late ->
        [true] off-site copy LATE: missing for { SPAN($waited_ms) }
       *[false] awaits the off-site copy for { SPAN($waited_ms) }
    }
cli-image-whole = The image is intact: its SHA-256 matches that of the uploaded file.
cli-image-not-whole = ■ The image is NOT intact on this node → plantao image verify on another: --endpoint
cli-electing = ▲ electing a leader: writes continue in a few seconds, and nothing is lost
cli-look-at-node = check that server and its internet link: systemctl status plantaod
cli-proof-finding =
    { $kind ->
        [lost] ■ { $node }: a copy is gone{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(image { $image })
               *[no] {""}
            } → it is repaired by itself; look again in a minute
        [awaited] ▲ { $node }: a copy is on its way{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(image { $image })
               *[no] {""}
            } → plantao status shows the backlog
        [refuted] ■ { $node }: could not prove that it holds a chunk{ $count ->
                [0] {""}
                [1] {""}
               *[other] {" "}×{ $count }
            }{ HAS($image) ->
                [yes] {" "}(image { $image })
               *[no] {""}
            } → check that node's disk; its copies do not count towards the 3-2-1 rule
        [overdue] ▲ { $node }: the integrity check of its copies is overdue → raise chunks.scrub_rate there
        [silent] ■ { $node } does not answer → check that server and its internet link
        [no_store] ■ { $node }: has no usable chunk directory → look at its log and its disk
       *[state] ■ { $node }: its records could not be compared, or differ → plantao digest
    }
cli-proof-without-images = Images: none.
cli-conflicts-refused = Conflicting bookings: { $refused } of { $submitted } refused, as they must be.
cli-held-on = taken on { $day } from { $from } to { $to } (appointment { $holder })
cli-copies =
    images on { $node } ({ $medium }): { $received } of { $expected } chunks · { HAS($missing) ->
        [no] complete
       *[yes] lacks { SIZE($missing) }, { HAS($missing_ms) ->
                [yes] about { SPAN($missing_ms) }
               *[no] time left unknown
            }
    }{ HAS($checked_ms) ->
        [yes] {" "}· oldest check { SPAN($checked_ms) } ago
       *[no] {""}
    }{ $bad ->
        [0] {""}
       *[other] {" "}· { $bad } bad copies since its start
    }
cli-warning = warning: { $warning }
cli-either = { $one } or { $other }
cli-both = { $one } and { $other }
cli-new-key-would-unprotected = the new key would be unprotected on the disk of this locked server, so first run { $command }
cli-no-ca = no CA is at { $directory }: mount the CA drive, or give its path with --dir
cli-name-directory-of-ca = name the directory of the CA
cli-no-answer-in-time = { $address }: no answer in time
cli-object-missing-in-answer = the object is missing in the answer
cli-number-of-results = the number of results is not that of the requests
cli-id-missing-in-answer = the id is missing in the answer
cli-list-of-more-than-pages = a list of more than { $pages_max } pages
cli-not-after = it is not after --from
cli-another-copy-name = another copy has this name; plantao backup status lists them
cli-name-1-to-64-bytes = a name has 1 to 64 bytes, on one line
cli-id-wrong-length = an id has the wrong length
cli-held-backup-disk = { $place } held a backup disk, and no disk is mounted there
cli-place-for-backup-disk = { $place } is a place for a backup disk, and no disk is mounted there
cli-context-of-name-exists = a context of this name exists; add --replace
cli-in-certificates-name-means-all = in certificates this name means all units
cli-file-holds-no-certificate = the file holds no certificate in PEM
cli-only-scenario-ransomware-reads-copy = only the scenario ransomware reads a copy
cli-no-public-address-of-context = no public address of the context leads to that node
cli-no-node-answers-healthy = no node that answers is healthy
cli-erasure-list-empty = the erasure list is empty
cli-no-answer = { $name }: no answer
cli-must-name-file = it must name a file
cli-1-to-64-letters = it has 1 to 64 letters and digits
cli-document-from-1-byte = a document has from 1 byte to 2 GiB
cli-not-plain-file = not a plain file
cli-standard-output-works-with-single = - (standard output) works with a single image only
cli-works-with-single-file = it works with a single file only
cli-first-and-last-byte = first and last byte, such as 0-1023 or 1024-
cli-more-than-files = more than { $files_max } files
cli-directories-nested-more-than-deep = directories are nested more than { $depth_max } deep
cli-dicomdir-only-index-of-cd = DICOMDIR is only the index of a CD, so name its folder
cli-chunks = { $bad } chunks
cli-time-such-as-24h = a time such as 24h or 7d, or 0
cli-1-to-32-letters = 1 to 32 letters, digits, hyphens and dots
cli-8-to-64-digits = 8 to 64 hexadecimal digits
cli-one-patient-cannot-both-same = one patient cannot be both the same person and another
cli-no-such-source-expected = no such source is expected; see plantao import list
cli-name-files-to-import = name the files to import; only --every 0 needs none
cli-list-and-undo-take-their = list and undo take their options after their name
cli-no-import-changed-anything = no import has changed anything yet
cli-file-in-use = this file is in use, and a recovery key is never overwritten: name another file
cli-recovery-key-empty = the recovery key is empty
cli-without-terminal = without a terminal, name the file with the recovery key
cli-no-unit-root-key-answers = no unit that has the root key answers
cli-without-terminal-name-file-for-new = without a terminal, name the file for the new recovery key
cli-server-removed = this server was removed, and the cluster will never unlock it again
cli-server-not-locked = this server is not locked; if it was stolen: plantao member remove { $text } --now --reason furto
cli-new-server-not-answer = the new server does not answer: read its log, or run plantao member remove { $node } --reason falhou
cli-ca-belongs-to-another-cluster = this CA belongs to another cluster, or is from before a restore or a change of the root certificate
cli-ca-lacks-pending-root = a change of the root certificate has begun with another copy of the CA drive; use that copy, or if it is lost, run plantao pki rotate-ca start --stick-lost with this one
cli-ca-lacks-root-of-context = no node answers, and { $file } has a root that this CA lacks, so the CA seems to be from before a restore or a change of the root certificate; use the current CA drive, or if this is it, add --ca { $own_roots }
cli-needs-invite = it needs --invite or --with; after a token or a request file, run plantao member remove once the new node has joined
cli-id-has-other-data = nothing was stored, because the id { $id } has other data, which stay as they are
cli-node-name = to give this node another server, or if its disk was wiped: plantao member replace { $name } --invite --reason troca (in a script, --request and --answer take the place of --invite)
cli-node-works = this node works; to take it out of the cluster: plantao member remove { $text } --reason TEXT
cli-longer-than-bytes = longer than { $bytes_max } bytes
cli-damaged-or-belongs-to-another = it is damaged, or belongs to another cluster, or to a key rotation after the restored backup
cli-node-asks-for-more-parts = the node asks for more parts than a file has
cli-node-gave-result-version = the node gave a result that this version does not know
cli-node-asks-for-part-outbox = the node asks for a part that an outbox cannot have
cli-not-json-object-of-name = not a JSON object of name, cpf, phones, email, birth_date (line { $line })
cli-no-pending-item-with-id = no pending item with this id is open
cli-item-no-booking-to-move = this item has no booking to move
cli-no-change-of-roles = no change of roles or units waits for this person
cli-person-not-known = the person is not known
cli-knows-no-leader = { $node_name } knows no leader
cli-none-of-admin-endpoints-belongs = none of the admin endpoints belongs to it
cli-web-app-did-not-load = the web app did not load a new certificate: read its log, and repeat this step
cli-node-shows-certificate = the node shows certificate { $serial }
cli-hours-such-as-02-00 = hours such as 02:00-05:00 are needed
cli-lacks-new-root = { $ca } lacks the new root: put the CA's ca.crt in its place
cli-certificates-of-people-and-programs = { $others } certificates of people and programs are under an old root ({ $names }): renew or revoke them, or add --leave-behind
cli-shows-certificate-under-old-root = { $name } shows a certificate under an old root: plantao pki rotate-ca switch
cli-new-root-not-sign = the new root does not sign yet: plantao pki rotate-ca switch
cli-not-trust-new-root = { $node_name } does not trust the new root yet: plantao pki rotate-ca start
cli-every-node-certificate-from-current = every node has a certificate from the current root: begin with plantao pki rotate-ca start
cli-holiday-mm-dd = a holiday is MM-DD, DD/MM or a date
cli-cluster-no-such-holiday = the cluster has no such holiday
cli-time-from-1s-to-1h = a time from 1s to 1h, such as 30min
cli-seconds-within = a duration of { $min } to { $max } seconds, such as 20, 20s or 5min
cli-time-of-at-most-366d = a time of at most 366d, such as 6h or 7d, or 0
cli-size-of-at-least-1mib = a size of at least 1MiB, such as 500MiB, 100GiB or 2TiB
cli-name-1-to-32-lowercase = a name has 1 to 32 lowercase letters, digits and hyphens, and no hyphen first
cli-name-only-database = name only the database; its server and password go into the settings on the computer
cli-folder-on-windows-needs-whole = a folder on Windows needs its whole path, with its drive or its server
cli-sqlite-file-needs-whole-path = a SQLite file needs its whole path
cli-on-windows = on Windows, name its folder instead, because the shadow copy covers it
cli-folder-on-linux-needs-whole = a folder on Linux needs its whole path, such as /srv/exames; for Windows, add --os windows
cli-on-windows-cannot-double-quote = on Windows it cannot have a double quote
cli-empty-or-line-break = it is empty, or has a line break or another control character
cli-script-replaces-computer-whole-list = the script replaces the computer's whole list, so name its folders and databases too
cli-passwords-not-letters-and-digits = the passwords are not letters and digits
cli-address-or-certificate-of-web = the address or the certificate of the web app cannot be written into a script
cli-other-units-may-still-running = the other units may still be running, and unreachable only because the relay is down; add --units-lost only if they are lost too
cli-needed-with-request-id = it is needed with --request-id, so that a retry sends the same request
cli-line-break-or-control-character = it has a line break or a control character
cli-longer-than-120-bytes = it is longer than 120 bytes
cli-empty = it is empty
cli-at-most-contacts-fit = at most { $contacts_max } contacts fit on a page
cli-not-utf-8 = it is not UTF-8
cli-file-already-exists = the file already exists, so choose another name
cli-data-in-brazil-needs = data in Brazil needs no legal basis for a transfer
cli-these-nodes-run-web-app = these nodes run a web app: { $nodes }
cli-no-node-runs-web-app = no node runs a web app
cli-recovery-key-does-not-open-ca = this recovery key does not open the CA
cli-error = error
cli-why = why
cli-what-now = what now
cli-nodes-not-for-benchmarks = nodes without chunks.simulated_media, or that did not answer
