## door/readiness.rs

finding-door-unreached = this unit does not reach the gateway at { $address }
    .fix = check the DNS record of that name, and the firewalls of this unit and of the off-site node
finding-door-foreign = a server with a certificate that is not the gateway's answers at { $name }
    .fix = somebody may be able to read passwords: run plantao gateway close, then check the DNS record and the off-site node
finding-door-lacks-caa = the CAA records of { $name } let others get a certificate
    .fix = put back the record that plantao gateway show prints
finding-door-port-taken = this node cannot listen on the gateway's port { $port }: { $why }
    .fix = stop the program that uses the port; a port below 1024 needs CAP_NET_BIND_SERVICE
finding-door-certificate-ends = the gateway's certificate has { $days } days left
    .fix = repeat plantao gateway open to renew it or to see why the renewal fails
finding-door-certificate-expired = the gateway's certificate has expired, and browsers refuse it
    .fix = repeat plantao gateway open to renew it or to see why the renewal fails
finding-door-key-exposed = a server from before the key rotation has the gateway's key
    .fix = repeat plantao gateway open, which replaces the key and the ACME account
finding-browsers-suspended = browsers of a removed or blocked node that cannot use the gateway: { $count }
    .fix = a manager confirms or ends each of them on the page Proteção
finding-staff-go-on = its staff would go on through another unit
finding-staff-lack =
    { $key ->
        [one-unit] there is no other unit
        [closed] the failover gateway is closed
        [no-off-site] there is no contact with the off-site node, which serves the gateway
        [no-majority] no majority would be left without that server
        [no-stand-in] no other unit has a web app that can save
        [expired] the gateway has no valid certificate
        [no-page] that unit's web app has stopped or has no contact with the cluster
        [unreached] that unit has not reached the gateway yet
        [no-browser] no browser of that unit is prepared
        [unready-browser] a browser in use is not ready
        [unproved] no browser in use has shown that it reaches the gateway
       *[unlisted] { $key }
    }
    .fix =
        { $key ->
            [one-unit] add the server of another unit: plantao member add NAME
            [closed] open it: plantao gateway open NAME
            [no-off-site] check that node and the internet link: plantao status
            [no-majority] bring back the nodes that are down: plantao status
            [no-stand-in] start plantao-web on the server of another unit
            [expired] repeat plantao gateway open
            [no-page] unless this is a rehearsal, see why on its server: journalctl -u plantao-web
            [unreached] if this lasts, check the DNS and the firewall of that unit
            [no-browser] on each computer, install the unit's certificate and sign in once at the HTTPS address; Posso atender? says what is missing
            [unready-browser] see whose it is: plantao todo
            [unproved] each browser tests the gateway automatically when it is next used
           *[unlisted] {""}
        }
finding-staff-unproved = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }

## lock/checks.rs

finding-no-keeper = no other node can unlock this locked server
    .fix = add or bring back a node at another site that this one can connect to; until then a power cut needs the unlock code
finding-card-unchecked = this server's unlock code has not been checked for six months
    .fix = type it in the unit's web app, at /cartao; if it is lost: plantaod lock --new-card
finding-lock-fault = { $fault }
    .fix = run plantaod lock on that server: it repairs the fault, or says how to
finding-opening-refused = the cluster refuses to unlock the locked server of { $name }
    .fix = if it is in its unit: plantao lock allow { $name }; if it was stolen: plantao member remove { $name } --now --reason theft
finding-operators-locked-in = every operator's access is on a server with a lock, and is unusable while that server is locked
    .fix = get access on another computer: plantao context setup --help

## monitoring/backups.rs

finding-no-copy = no backup was made
finding-copy-failed = the last backup or check of { $place } failed with PLT-{ $code }
    .fix = run plantao backup attach for this copy to see why, and remove the cause
finding-copy-late = the copy { $place } was last updated { $days } days ago
    .fix = plug it in and run plantao backup attach DIR; plantao backup status lists all copies
finding-copy-late-since-restore = the restored cluster knows of no update of the copy { $place } in { $days } days
    .fix = it may hold newer data: check it with plantao backup verify DIR, then run plantao backup attach DIR
finding-bucket-late = the bucket { $place } was last updated { $hours } hours ago
    .fix = check the timer that runs plantao backup attach for it each day
finding-copy-lacks = parts that the copy { $name } lacks: { $count }
    .fix = when all nodes answer, update it: plantao backup attach { $place }
finding-copy-untried = no recent trial has restored this copy
finding-disk-untried = no recent trial has restored the backup { $name }
    .fix = plug the disk into a unit's server, or mount it and run: plantao backup attach { $place }
finding-bucket-untried = no recent trial has restored the backup { $name }
    .fix = plantao backup verify { $place } --ask-paper

## monitoring/claims/causes.rs

finding-no-news = no recent news
finding-member-silent = { $name } does not answer
    .fix = check its power and its internet link; if the server is lost: plantao member replace { $name } --invite --reason lost; if it was stolen, first follow the page exposed-secrets of the manual
finding-member-in-maintenance = { $name } does not answer, and is under maintenance
    .fix = when the work is done, switch its server on, and run: plantao maintenance stop { $name }
finding-member-unheard = { $name } does not answer this node
    .fix = phone that unit, and ask about power, internet and what the web app says; do not replace or wipe anything yet
finding-cannot-run = { $name } cannot run: { $why }
    .fix = its power and its link work; remove that cause on its server, where journalctl -u plantaod has the details; if its disk is lost: plantao member replace { $name } --invite --reason disk
finding-hub-stood-in = a temporary relay runs in place of { $name }
    .fix = finish its replacement: plantao member replace { $name } --invite --reason lost
finding-member-verifies = { $name } still verifies its data after a start: { $percent } % done
    .fix = wait; meanwhile it votes and passes requests on to another node
finding-disk-low = the disk of { $name } is nearly full
    .fix = free space there (df -h, df -i), or give it a larger disk; its node goes on by itself
finding-disk-hangs = the disk of { $name } hangs: that node stores nothing, and cannot cover for another that fails
    .fix = look for disk errors on that server: journalctl -k; its node goes on by itself when the disk works again
finding-disk-refuses = the disk of { $name } refuses writes: that node stores nothing, and cannot cover for another that fails
    .fix = look for disk errors on that server: journalctl -k; its node goes on by itself when the disk works again
finding-disks-stop-writes = the disks of { $full } of { $voters } voters are nearly full: nothing is written until there is room
    .fix = free space on these nodes, or give them larger disks; writes go on by themselves
finding-sealed = this node lacks the root key: it serves no patient data
    .fix = connect its key drive or restore its key file, and restart it; if it has no stored root key, stop it and run plantaod unseal
finding-log-deleted = the files of its folder log were deleted, so the node will not start again
    .fix = find out what deleted them, and replace the node while the others work: plantao member replace --help
finding-slow-disk = its disk saves too slowly for the election of a new leader
    .fix = find out what keeps the disk busy, or replace it; its speed is in: plantao doctor
finding-refuses-images = cannot store images
    .fix = check the space, the disk and the permissions of its folder chunks; the cause is in: plantao logs
finding-would-not-start = works now, but would not start again, because of its settings, keys, certificates or service
    .fix = do not switch it off; see why in plantao logs of that node
finding-not-current = answers, but is not storing current changes
    .fix = see why: plantao doctor, and plantao logs of that node and of the leader
finding-restarts = has restarted { $count } times in ten minutes
    .fix = on that server, check power, memory and: journalctl -u plantaod
finding-flaps = was unreachable { $count } times in ten minutes
    .fix = check its cable and router, and whether another device uses its address; the times are in: plantao history
finding-network-flaps = the cluster stopped { $count } times in ten minutes
    .fix = check the off-site node and the internet links; the times are in: plantao history
finding-no-majority = the cluster does not confirm its writes
    .fix = check its internet link, and the other servers
finding-provisional = saves only provisionally
    .fix = check its internet link, and the other servers
finding-no-page = no web app uses this node
finding-page-unchecked = the web app cannot check its own address
finding-page-fault = its web app does not answer at its address
    .fix = on that server, see: journalctl -u plantao-web
finding-no-spare = if one more server stops, no write is confirmed
finding-paused = automatic changes of leader are paused: if the leader stops, nothing is confirmed
    .fix = when your maintenance is over: plantao resume; if no node leads, plantao status says which one to elect
finding-few-voters = the cluster has fewer than three voters: if one server stops, nothing is confirmed
    .fix = add another server: plantao member add --help
finding-crowded-site = a majority of the voters is at the site { $site }: if it loses its power, nothing is confirmed
    .fix = add a server at another site: plantao member add --help
finding-one-hub = units reach each other only through { $name }: if it stops, they cannot write
    .fix = give the units a second route: forward port 7402 to one unit, use IPv6, or add a second public server
finding-no-door = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-door-lacks = { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-browsers-unready = browsers that are ready: { $ready } of { $all }
finding-no-mail = not set up, or held since a restore
finding-mail-retried = its last contact with the mail server failed
    .fix = see why: plantao notice test
finding-mail-fails = cannot send e-mail
    .fix = see why: plantao notice test
finding-data-differ = { $one } and { $other } hold different data, and no majority decides between them
    .fix = start the nodes that are off; if this lasts, keep both disks and choose a side: plantao explain 2324
finding-uncompared = the data was not compared with { $names } in the last minute
finding-one-site = all servers are at one site
finding-files-at-risk = images and documents that are at fewer than two sites: { $count }
    .fix = the nodes copy them by themselves; if this lasts, see which node lacks them: plantao compliance 321
finding-unlocked = the server of { $name } has no lock: a thief of it reads the data of all patients
    .fix = run plantaod lock on it; mark this item as done only if its disks are encrypted (LUKS)
finding-disk-encrypted = it has no lock, and an operator has declared that its disks are encrypted
finding-keys-on-disk = this server has a lock, but its node reads a key from outside the locked memory
    .fix = run plantaod lock on that server: it repairs the fault, or says how to

## monitoring/computers.rs

finding-computer-damaged = files of the backups of { $name } were lost, so none of them is protected
    .fix = run plantao computer repair with the computer's name, and follow its steps
finding-computer-expired = { $name } cannot make backups since the key rotation
    .fix = run plantao computer renew with the computer's name, and install the new script on it
finding-computer-failed = the last backup of { $name } failed
    .fix = read the log of the script on that computer
finding-computer-late = the protected backup of { $name } is late
    .fix = plantao computer list shows whether the backup is missing or waits for a link
finding-computer-twice = two computers back up as { $name }, and only the one on which the script was installed last counts
    .fix = turn off the backup of the other, or add it under another name: plantao computer add
finding-quota-nearly-used = the backups of { $name } have used nine tenths of their quota
    .fix = raise it with plantao computer set --quota, or prune; deleted files still use quota for 30 days
finding-old-script = the computer { $name } has made no backup since its script stopped being valid
    .fix = install its new script there, and run it; if you have made none yet: plantao computer renew { $name }
finding-never-protected = the computer { $name } has no protected backup yet
    .fix = plantao computer list says what is missing: a manager releases the passwords, and you install and run the script

## monitoring/findings/cluster.rs

finding-no-leader = no leader is known: writes and linearizable reads wait
    .fix = check that a majority of the voters are running and reach each other
finding-majority-lost = { $name } reaches no majority: nothing is confirmed through it, and a unit that is cut off can only work provisionally
    .fix = start the servers that do not answer; if no other answers, check the internet link of { $name }; if they are lost for good: plantao quorum show
finding-leaderless-in-pause = no node leads, and automatic changes of leader are paused: nothing is confirmed
    .fix = plantao status says which node to elect
finding-hub-lost = { $name } does not answer, and this node reached others only through it
    .fix = check this unit's internet, then restart the relay; if the relay is lost, plantaod relay on a new public server replaces node { $number }; do not use quorum recover
finding-writes-stall = writes are not confirmed; { $storing } of { $voters } voters answer and have a sound disk
    .fix = repair the disks and start the nodes that the other warnings name; units with a sound disk work provisionally
finding-no-unit = no unit that answers can decrypt patients' data
    .fix = begin with the items about units that lack the root key or do not answer
finding-quorum-ok = leader { $leader }; { $sound } of { $voters } voters reachable
finding-quorum-edge = { $sound } of { $voters } voters reachable: if one more fails, writes stop
    .fix = bring the missing voters back: plantao status names them
finding-hub-of-some = if { $name } stops, these cannot write: { $others }
    .fix = give them a second route: forward port 7402 to a voting unit, use IPv6 in all units, or add a second public server
finding-voters-ok = { $count } voters: { $spare } may be lost
finding-voters-unwell = not all { $count } voters are healthy: { $spare } more may be lost
    .fix = see which: plantao status
finding-even-voters = { $count } voters tolerate no more failures than { $fewer }
    .fix =
        { HAS($name) ->
            [yes] plantao member promote { $name } --reason 'odd number'
           *[no] add another server: plantao member add --help
        }
finding-places-ok = voters at { $sites } sites, on { $media } media
finding-one-medium = all nodes write to { $medium }, and the 3-2-1 rule asks for two kinds of disk
    .fix = give one server another kind; if one has it already, name it as node.medium in that server's plantaod.toml, and restart its node
finding-member-behind = { $name } is { $count } entries behind
    .fix = it catches up by itself; look at its link if it does not
finding-name-fails = this node cannot look up { $address }, the name of { $name }
    .fix = check this server's DNS resolvers (resolvectl status), and the DNS record of that name
finding-lease-lapsed = { $name } was away for so long that its certificate has lapsed for lack of use, and the cluster rejects it
    .fix = bring it back as a new member: plantao member replace { $name } --invite --reason lease
finding-reached-ok = { $count } nodes reach this one
finding-reached-not = { $name } cannot connect to this node, although this node can connect to it
    .fix = check node.peer_address here and the firewall in front of this node
finding-reached-unknown = no other node has reported which nodes it reaches
    .fix = check the links: plantao status
finding-links-ok = no link between nodes is cut
finding-link-cut =
    { $from } and { $to } have not reached each other for { $seconds } s, though both are up{ HAS($hubs) ->
        [yes] ; meanwhile the traffic goes through { $hubs }
       *[no] {""}
    }
    .fix = look at the internet links, the VPN and the firewall between the two; on { $caller }: { $command }
finding-link-half-cut =
    { $from } has not reached { $to } for { $seconds } s, though both are up{ HAS($hubs) ->
        [yes] ; meanwhile the traffic goes through { $hubs }
       *[no] {""}
    }
    .fix = { finding-link-cut.fix }
finding-clock-ok = clocks of { $count } nodes agree within { $ms } ms
finding-clock-off = the clock of { $name } differs by { $ms } ms; the limit is { $limit } ms
    .fix = check the time service of both: timedatectl timesync-status
finding-clock-drifts = the clock of { $name } differs by { $ms } ms
    .fix = check the time service of both: timedatectl timesync-status
finding-clock-unknown = no other node has reported its time in the last minute
    .fix = check the links: plantao status
finding-time-ahead = the cluster's time is { $by } ahead of the clocks, until { TIME($until) }; writes go on
    .fix = look for what set the clocks wrong: timedatectl timesync-status
finding-identity-ok = the other nodes recognise this data directory as current
finding-old-copy-started = this node was rolled back: it has already run with a newer data directory than this one
    .fix = { $remedy }
finding-old-copy-ends-early = this node was rolled back: its data directory ends at entry { $has }, and the node had entry { $had }
    .fix = { $remedy }
finding-old-copy-lacks-vote = this node was rolled back: its data directory lacks a vote that the node gave
    .fix = { $remedy }
finding-twin-runs = another server runs as this node, at { $address }: this one takes no part
    .fix = switch off the server that should not run
finding-outvoted = the others went on without acknowledged entries that are on this disk: keep it
    .fix = stop this node and copy its data directory to another disk; then rescue its data with plantaod extract
finding-old-copy-refused = { $old } was rolled back to an earlier state of its data directory, at { $address }: its votes do not count
    .fix = { $remedy }
finding-twin-refused = two servers run as { $name }: the one at { $first } stays, the one at { $second } is refused
    .fix = switch off the server that should not run

## monitoring/findings/node.rs

finding-clock-behind = the clock of this server is behind by at least { $minutes } min
    .fix = set it (timedatectl), and replace its battery if that happens after each power cut
finding-certificate-ok = the certificate is valid for { $days } more days
finding-certificate-ends = this node's certificate expires in { $days } days, and a third of its life or less is left
    .fix = renew it on the computer that has the CA: plantao pki renew --nodes
finding-certificate-ends-soon = this node's certificate expires in { $days } days
    .fix = renew it today, on the computer that has the CA: plantao pki renew --nodes
finding-certificate-expired = this node's certificate has expired: the others refuse it
    .fix = renew it on the computer that has the CA: plantao pki renew --nodes
finding-certificate-revoked = this node's certificate is revoked: the others refuse it
    .fix = issue a new one on the computer that has the CA and put it in place: plantao pki issue
finding-revocations-fail = the revocation list needs attention: { $why }
    .fix = sign and send a new one on the computer that has the CA: plantao pki crl --push
finding-reload-ok = the node uses the certificate files that are on disk
finding-certificate-unused = the new certificate files are not used: { $why }
    .fix = correct the files; the old ones stay in use
finding-listen-ok = listens on { $listened } for nodes, and advertises { $advertised }
finding-listen-loopback = listens for nodes on { $listened } only, but advertises { $advertised }
    .fix = set listen.peer to an address that others reach
finding-listen-port = listens for nodes on port { $listened }, but advertises port { $advertised }
    .fix = this is correct only with port forwarding; otherwise set node.peer_address
finding-seal-ok = the root key is loaded
finding-seal-keyless = this node has no root key, as intended
finding-missed-rotation = this unit missed a key rotation, and serves no patient data until it has the new key
    .fix = another unit sends the key automatically; if none that has it runs, type the new recovery key on this server: systemctl stop plantaod && plantaod unseal && systemctl start plantaod
finding-media-ok = no other node keeps its images on this disk
finding-media-shared = { $name } keeps its images on the same disk: one disk failure would destroy both copies
    .fix = move one of the two to another disk: plantao compliance 321
finding-media-simulated = separate disks are only simulated: use this for trials only
    .fix = take chunks.simulated_media out of the configuration
finding-media-other = the configuration says { $configured }, but the cluster has registered { $registered }
    .fix = restart the node, so that it registers its current configuration
finding-media-unknown = the cluster does not know this node's image directory yet
    .fix = wait a moment; else check its log
finding-chunks-ok = the image directory is in use, with { $count } chunks
finding-no-chunk-directory = the chunk directory of this node cannot be used: it keeps no images
    .fix = look at this node's log for the reason, and repair it
finding-chunk-directory-missing = the image directory of this node, { $path }, is missing or empty: the node keeps no images
    .fix = mount its disk; if that is lost for good, create the directory with an empty file named start-empty in it
finding-scrub-ok = every image copy was verified within the last { $days } days
finding-scrub-late = an image copy has not been verified for { $days } days; the limit is { $limit }
    .fix = raise chunks.scrub_rate
finding-bad-chunks = this node found bad copies of images within a day ({ $count } since it started); they are fetched again
    .fix = look for disk errors in the system's journal; replace a disk that goes on like this
finding-chunks-without-source = no node could give { $count } chunks of images that should be here
    .fix = bring back the nodes that are away, with their disks: `plantao status` shows which
finding-journal-ok = { $count } read audit entries are waiting to be sent to the audit trail
finding-journal-waits = { $count } read audit entries are waiting to be sent to the audit trail
    .fix = the node can send them only when there is a leader: plantao status
finding-journal-broken = the read audit journal cannot be written
    .fix = look for disk errors: journalctl -k
finding-snapshot-ok = { $since } entries since the last snapshot, { $kept } kept in the log
finding-snapshot-late = { $since } log entries since the last snapshot, although one is due every { $distance }
    .fix = check this node's log for why it makes no snapshot
finding-snapshot-damaged = this node cannot read its snapshot, and makes a new one from its rows
    .fix = look for disk errors on that server: journalctl -k; if this lasts, check its free space
finding-outbox-ok = if it is cut off, this node accepts provisional work for { $unit }
finding-outbox-none = this node takes no provisional work; plantao outbox shows the reason
finding-outbox-no-unit = this node belongs to no unit, and would be read-only if it were cut off; units without a node: { $units }
    .fix = set outbox.unit to the unit's short name and restart the node; if it belongs to no unit, set outbox.accept_for to 0s
finding-outbox-unread = the outbox of this node is still loading, or cannot be read
    .fix = if this lasts, check the disk and the owner of the folder outbox in the data directory; do not delete it
finding-outbox-closed = this node takes no more provisional work
    .fix = plantao outbox shows the reason: restore its link, or repair its disk
finding-mirror-fails = the mirror of the outbox cannot be written
    .fix = check the disk and the permissions of outbox.mirror
finding-undelivered-work = provisional work exists only on this node (changes: { $changes }, files: { $files })
    .fix = restore its link if that is down, and keep its disk: plantao outbox
finding-archive-paused = the archive of this node is paused: its disk is nearly full
    .fix = free space on this node; its archive continues by itself, perhaps with a gap
finding-archive-fails = the archive of this node cannot be written
    .fix = look for "the archive stands still" in this node's log, and check its disk
finding-archive-lost = files of this node's archive were deleted, and it has begun a new archive
    .fix = find out who deleted the folder archive; plantao backup status shows the periods that can still be restored
finding-archive-too-large = 30 days of this node's archive need more than archive.size_max
    .fix = check the free space of this node, then raise archive.size_max
finding-task-failed = the background task { $task } of this node failed; failures since its start: { $count }
    .fix = look at the error line in this node's log and report it; restart the node if it fails again and again
finding-monitor-unreached = the outside monitor at { $address } does not accept the leader's heartbeat
    .fix = check its URL and the leader's firewall, then repeat: plantao notice set --monitor URL

## monitoring/findings/records.rs

finding-purge-overdue = the files of this node may still hold keys that were destroyed
    .fix = look for "the purge is repeated" in this node's log, and check its free space and its archive
finding-rotation-runs = a key rotation is under way
    .fix = plantao keys status shows its next step
finding-paper-unchecked = nobody has typed the recovery key for a year
    .fix = fetch the recovery key and run plantao keys check-paper
finding-erasures-unchecked = the cluster was restored, and may have patients again who were erased
    .fix = the data protection officer loads the newest erasure list on the page Privacidade, or confirms that none is newer
finding-old-authenticators = some people have an authenticator from before the key rotation
    .fix = a manager sends them new invitations on the page Pessoas
finding-images-awaited = the restore has left the images and the computers' backups on the backup copy
    .fix = keep that copy, and run plantao backup restore-images with it
finding-disk-stays-plugged = the backup disk { $place } has stayed plugged in for { $hours } hours
    .fix = unplug it after each backup, because ransomware reaches a disk that is plugged in
finding-drill-failed = drill { $number } ({ $scenario }) did not bring the data back
    .fix = plantao drill list shows why; remove the cause and run the drill again
finding-notices-wait = the mail server has not accepted { $count } notices
    .fix = see why: plantao notice test
finding-pending-items = pending items of { $unit } wait for a person: { $count }
    .fix = ask the unit to open the page Pendências; the list is in: plantao pending
finding-emergencies = emergency accesses that wait for a review: { $count }
    .fix = a manager reads the reasons on the page Pessoas

## monitoring/findings/server.rs

finding-space-ok = { $percent } % of the data disk is free ({ $free })
finding-space-low = only { $percent } % of the data disk is free ({ $free })
    .fix = free space, or move the data directory to a larger disk
finding-space-out = only { $percent } % of the data disk is free ({ $free }): a full disk stops writes
    .fix = free space now (df -h; and df -i, because a disk can also run out of files), or move the data directory to a larger disk
finding-space-unknown = the data disk cannot be examined: { $why }
    .fix = check the mount and its permissions
finding-image-space-ok = { $free } of the image disk are free, { $reserve } are kept in reserve
finding-image-space-low = { $free } of the image disk are free, near the reserve of { $reserve }
    .fix = free space, or move chunks.directory to a larger disk
finding-image-space-out = { $free } of the image disk are free, less than the reserve of { $reserve }: the node refuses new images
    .fix = free space, or move chunks.directory to a larger disk
finding-image-space-unknown = the image disk cannot be examined: { $why }
    .fix = look at chunks.directory, its mount and its permissions
finding-mount-ok = the data directory can be written
finding-mount-read-only = the { $directory } directory is mounted read-only
    .fix = look for disk errors: journalctl -k; repair the disk, then mount it for writing
finding-disk-ok = the data directory is on a local disk
finding-disk-memory = the data directory is on { $system }: everything is gone when the server stops
    .fix = move node.data_dir to a disk; a node that loses its directory must join again as a new node
finding-disk-network = the data directory is on a network file system ({ $system }): a synced write may not be durable
    .fix = move node.data_dir to a disk of this server
finding-disk-unknown = the data disk cannot be examined: { $why }
    .fix = check the mount and its permissions
finding-sync-ok = a synced write takes { $ms } ms
finding-sync-slow = a synced write takes { $ms } ms: bookings may have to wait for it
    .fix = check the disk's load and health; the Raft log needs an SSD with power-loss protection
finding-sync-failed = a synced write fails: { $why }
    .fix = look for disk errors: journalctl -k
finding-roots-ok = { $count } root certificates; the last to expire is valid for { $days } more days
finding-roots-end = the last root certificate expires in { $days } days
    .fix = make a new CA beside the old one, and roll it out
finding-roots-over = every root certificate has expired
    .fix = make a new CA, and give every node its root
finding-roots-unknown = the root certificates cannot be read: { $why }
    .fix = look at tls.roots
finding-several-roots = the change of the root certificate is not finished, and the old root is still trusted
    .fix = plantao pki rotate-ca finish completes the change, or says what is missing
finding-keys-ok = { $count } key sources are where they should be
finding-keys-locked = the server is locked: its keys are in memory only
finding-keys-closed = the key of slots.{ $slot } is gone from memory: the node restarts only once the server is unlocked again
    .fix = on that server: systemctl restart plantao-unlock && plantaod lock card
finding-keys-missing = the key source of slots.{ $slot } is not there: the next start fails
    .fix = mount the key drive, and leave it plugged in
finding-keys-exposed = the key source of slots.{ $slot } can be read by others (mode { $mode })
    .fix = chmod 600, owned by the daemon's user
finding-keys-with-data = the key source of slots.{ $slot } is on the data disk: a thief of that disk gets both the data and its key
    .fix = on a unit, lock the server: plantaod lock; or put the key on another medium, or use a systemd credential
finding-off-site-key-with-data = the key of slots.{ $slot } is on the data disk: a thief of that disk reads ids and times, but no names or charts
finding-memory-ok = { $percent } % of the memory is available
finding-memory-low = only { $percent } % of the memory is available
    .fix = check what else runs on this server
finding-memory-small = the node may use only { $mebibytes } MiB of memory, so Linux may kill it
    .fix = give the server, its container or its service at least 512 MiB
finding-memory-unknown = the system does not report its available memory
finding-files-ok = up to { $count } open files
finding-files-few = only { $count } open files are allowed
    .fix = set LimitNOFILE=65536 in the unit file
finding-secrets-ok = core dumps are off, and there is no unencrypted swap
finding-secrets-swap = swap is on ({ $devices }): keys may be written there
    .fix = turn swap off with swapoff, or encrypt it
finding-secrets-dumps = core dumps of this process are possible
    .fix = start plantaod through its systemd unit
finding-secrets-unknown = the system does not tell whether swap is on
    .fix = look on that server: swapon --show
finding-volume-ok = the data lies on an encrypted volume ({ $by })
finding-volume-plain = { $directory } lies on { $device }, which is not encrypted: a thief of the disk reads which patient id met whom and when
    .fix = move it to an encrypted volume (LUKS); ignore this if the disk encrypts by itself
finding-volume-locked = { $directory } lies on { $device }, which is not encrypted: the lock hides names and charts, but not ids and times
    .fix = only LUKS hides those too, and it needs a passphrase after each power cut
finding-off-site-volume-plain = { $directory } lies on { $device }, which is not encrypted; the off-site node cannot decrypt names or charts
finding-volume-unknown = the node cannot detect whether { $directory } is on an encrypted volume ({ $why })
finding-names-ok = names of other nodes that DNS resolves quickly: { $count }
finding-names-slow = the name server needs more than a second for { $name }
    .fix = one of this server's name servers is probably dead: resolvectl status, or /etc/resolv.conf
finding-names-fail = DNS cannot resolve { $name }; the node uses the last address that worked
    .fix = check this server's name servers (resolvectl status), and the DNS record of that name

## monitoring/pages.rs

finding-pages-ok = web apps that use this node: { $count }
finding-page-silent = the web app at { $address } has stopped, or cannot use its node
    .fix = on its server, see why: journalctl -u plantao-web; if it is gone on purpose: plantao notice retire-page --help
finding-page-would-not-start = the web app at { $address } works now, but would not start again, because of its files, certificates or service
    .fix = do not switch its server off; see why in plantao logs --page of that node
finding-page-moved = the web app's address { $old } no longer reaches it; its server now has the address { $new }
    .fix = give the server its former address again, with a reservation in the router, or correct the DNS; to keep the new one, run there: plantaod move { $new }
finding-page-blocked = the web app does not answer at its address { $address }
    .fix = check that server's firewall, and PLANTAO_WEB_HTTPS in /etc/plantao/web.env
finding-page-name-fails = the web app's name { $address } does not resolve
    .fix = check its DNS record, and the unit's name server
finding-page-certificate = the certificate of the web app { $address } has expired, or is for another name
    .fix = replace the file that PLANTAO_WEB_CERTIFICATE names

## monitoring/sources.rs

finding-import-late = the regular import from { $name } is late, and the stored data is not affected
    .fix = check the other software's export and the timer of the import: plantao import list
finding-import-incomplete = the last import from { $name } is incomplete (rows or files left out: { $problems }; tables that stopped: { $tables })
    .fix = repeat that import with --dry-run to see what stays out and why

## monitoring/todo/access.rs

finding-orphaned-key = the key { $key } was made by { $maker }, who has lost access and may have a copy
    .fix = issue another one for the program with plantao pki issue, and then revoke this one: plantao pki revoke { $serial }
finding-unrevoked-server = the former server of { $name } (node { $number }) has left the cluster, and still has a valid certificate
    .fix = plantao pki revoke { $target }
finding-program-secrets = programs whose secret a former manager may know: { $count }
    .fix = ask a manager to make a new secret for each one, under Pessoas, Programas
finding-manager-waits = a manager's new link will work after three days, without the confirmation of a manager
    .fix = see whose it is in plantao person list; if nobody asked for it: plantao person end LOGIN; to make it work now, with the recovery key: plantao person confirm LOGIN --ask-paper
finding-real-cluster = the cluster was restored, and sends no e-mail and calls no external monitor
    .fix = if this is the real cluster and no rehearsal, mark this item as done
finding-readmission = people who cannot sign in since the restore: { $count }
    .fix = a manager confirms them on the page Pessoas; if none can sign in: plantao person confirm LOGIN --ask-paper
finding-router-user = { $name } signs in without a code from { $address }, which counts as outside after plantao upgrade finalize
    .fix = give that person the server's address in the local network, or an authenticator app; if nobody from the internet arrives from that address, put PLANTAO_WEB_INSIDE=local,router into /etc/plantao/web.env

## monitoring/todo/changes.rs

finding-retired-people = people who work only in the retired unit { $unit }, and can still sign in: { $count }
    .fix = find them with plantao person list; end each access with plantao person end, or change their unit on the page Pessoas
finding-retired-things = the retired unit { $unit } may have left unlock codes, browsers and programs behind
    .fix = collect every copy of its unlock code, if its server has a lock; a manager revokes its browsers on the page Proteção; remove the programs and backups that only that unit used
finding-retired-server = the server of the retired unit { $unit } still gets all data
    .fix = while it runs: plantao member remove { $name } --reason 'unit closed'
finding-moved-browsers = the web app of { $name } has moved from { $old } to { $new }
    .fix = in each browser of that unit, install the new root (raiz.crt), change the bookmark to https://{ $new }, and sign in once; correct the address in the clinic's programs
finding-moved-script = the backup script of { $name } has the web app's former address
    .fix = plantao computer renew { $name }, and install and run the new script
finding-reprint = the cluster has changed since the runbooks and the handover sheet for the next operator were printed
    .fix = plantao runbook --out roteiros --force, and replace the printed ones

## monitoring/todo/collect.rs

finding-unanswered = the list may be incomplete: { $name } did not report everything
    .fix = repeat in a minute; if it lasts: plantao doctor
finding-awaited = the list may be incomplete: a node has just started, and there is no news of { $name } yet
    .fix = repeat in half a minute
finding-outdated = a new program is installed, and does not run yet
    .fix = plantao restart --outdated
finding-unfinished-upgrade = all nodes run the new version, and the upgrade is not finished
    .fix = after some days of use, update the backup disk and finalize the upgrade, which cannot be undone: plantao upgrade finalize --reason 'new version'

## monitoring/todo/duties.rs

finding-unproved-copies = it is not proved that everything has three copies on two media, one of them off-site
    .fix = after a backup or a new node, wait a few minutes; if it lasts, see what is missing: plantao compliance 321
finding-no-backup = no backup is out of the reach of ransomware; a folder or a disk that stays plugged in does not count
    .fix = mount an external disk, run plantao backup attach /media/backup, unplug it, and run plantao backup status on that computer
finding-no-backup-since-restore = the restored cluster has no backup out of the reach of ransomware yet
    .fix = keep the disk that you restored from as it is; mount an empty disk, run plantao backup attach /media/backup, and unplug it
finding-worn-disk = { $count } backups had to replace damaged files on { $name }
    .fix = make the backup on a new disk, and retire this one: plantao backup forget { $id }
finding-no-drill = no recent drill has restored from the nodes' own archive
    .fix = plantao drill run network-loss
finding-slow-drill = the last drill brought the data back, but took longer than its goal
    .fix = see the figures in plantao drill list; use a faster disk or server, and repeat the drill
finding-no-drill-since-rotation = no drill has proved that the backup opens with the new keys
    .fix = plantao drill run network-loss
finding-certificates-expired = certificates that have expired within the last month: { $count }
    .fix = see which they are and how to renew them: plantao pki list --due
finding-deadline = { $what }
    .fix = { $remedy }
finding-reviews = people whose access is due for review: { $count }
    .fix = a manager keeps or ends each access on the page Pessoas
finding-no-directory = the cluster has no units yet, so it takes neither patients nor imports
    .fix = register each under the name of its server, as in: plantao unit add centro --name 'Unidade Centro'; then: plantao room add, plantao practitioner add and plantao person invite
finding-no-recipient = nobody gets an e-mail when something fails
    .fix = plantao notice set --help
finding-door-closed = if a unit's server stops, its staff cannot go on: { finding-staff-lack }
    .fix = { finding-staff-lack.fix }
finding-no-browser = { finding-door-closed }
    .fix = { finding-door-closed.fix }
finding-unready-browser = the browser of { $person } ({ $kind }) could not keep working if the unit's server stopped
    .fix = in it, install the unit's certificate and open Posso atender?, which says what is missing; a manager can mark it as not needed on the page Proteção
finding-program-allergies = programs that do not get the allergies of other units: { $count }
    .fix = a manager grants or declines that right under Pessoas, Programas, and a second person confirms
finding-import-questions = the import from { $source } has open questions about columns that may mean an allergy, a death or a cancellation
    .fix = repeat that import with --dry-run to see the questions, and answer them with --columns or on the page Importar
finding-removed-unit =
    { $is_stolen ->
        [true] the stolen server of { $name } (node { $number }) had the root key that is still in use
       *[false] the former server of { $name } (node { $number }) has left the cluster, and had the root key that is still in use
    }
    .fix =
        { $is_stolen ->
            [true] plantao keys rotate, without --not-exposed
           *[false] if it was stolen or is missing: plantao keys rotate, without --not-exposed; if its disk is wiped or destroyed: plantao erasure destroyed --node { $number }
        }{ $may_be_open ->
            [true] ; it has not confirmed that it has locked itself, and may still be unlocked
           *[false] {""}
        }
finding-removed-locked-unit = { finding-removed-unit }
    .fix =
        { $is_stolen ->
            [true] plantao keys rotate, without --not-exposed
           *[false] if it was stolen or is missing: plantao keys rotate, without --not-exposed; if its disk is wiped or destroyed: plantao erasure destroyed --node { $number }
        }; the server had a lock, so you may skip the key rotation if its unlock code is safe, it has locked itself or lost its power, and plantao lock status shows that nobody unlocked it{ $may_be_open ->
            [true] ; it has not confirmed that it has locked itself, and may still be unlocked
           *[false] {""}
        }
finding-server-before-restore = the server that { $name } had before the restore may have the root key that is still in use
    .fix = if it was stolen or is missing: plantao keys rotate; if its disk is wiped or destroyed: plantao erasure destroyed --copy { $copy }
finding-ca-drive = the CA drive may still need the former recovery key
    .fix = plug it in, run plantao keys rotate, and answer no when it offers another rotation
finding-other-secrets = a key rotation does not change the root of the certificates, the mail password or the keys of buckets
    .fix = plantao pki rotate-ca start, then switch and finish, and renew the certificates of programs and operators on the way; change the password and the keys at their providers, and enter the password with plantao notice set
finding-former-recovery-key = the copy { $copy } still needs a former recovery key
    .fix = keep that recovery key until you have updated the copy: plantao backup attach { $place }
finding-unknown-recovery-key = the copy { $copy } is from before the restore, and may need a former recovery key
    .fix = keep all recovery keys until you have updated the copy: plantao backup attach { $place }; only the copy itself shows which key it needs: plantao backup verify { $place }
finding-new-certificates = after plantaod setup --restore, no earlier certificate is valid: the clinic's programs and browsers need new ones
    .fix = see the earlier ones in plantao pki list, and issue a new one for each program: plantao pki issue --name NAME --role integration --out NEW_DIR; install the new root of the unit's web app in each browser
finding-former-keys = if the clinic changed its keys after the restored backup, the cluster has the former keys and recovery key again
    .fix = in that case: plantao keys rotate; tick the step off only if the recovery key that you used is the newest
finding-cancelled-erasure = { $cause } has cancelled erasure { $number }, and its patients are still in the cluster
    .fix = tell the data protection officer, who requests it again on the page Privacidade; tick the step off only if they no longer want the erasure
finding-hidden-patients = erasure { $number } hides patients: reception does not find them, and nobody can open their charts
    .fix = the data protection officer and a manager decide on the page Privacidade, and plantao erasure list shows how far they are; tell reception not to register again somebody who has vanished from the search
finding-erased-on-removed = { $name } is out of use, and may have the keys of erased patients
    .fix = wipe or destroy it, and declare that: plantao erasure destroyed --node { $node }; if it was stolen or lost: plantao erasure stolen --node { $node }
finding-erased-on-copy = the copy { $copy } still has the keys of erased patients
    .fix = run plantao backup attach { $place } now, and again 31 days later
finding-erased-on-untracked = the cluster does not track { $name }, which may have the keys of erased patients
    .fix = if it is a backup that you still need, such as that of the last restore: plantao backup attach DIR; once it is wiped or destroyed: plantao erasure destroyed --copy { $id }; if it was stolen or lost: plantao erasure stolen --copy { $id }

## upgrade.rs

finding-level-not-served = the data is at format level { $level }, which this version serves only after every node runs it and answers
    .fix = upgrade and start the nodes that plantao upgrade status names, which raises the level to 7 for good; or go back to the former version, upgrade to 0.4.0, and run plantao upgrade finalize there
