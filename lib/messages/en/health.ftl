health-bad = BAD
health-check = check
health-healthy = healthy
health-links = links
health-look = attention
health-result = result
health-rpo = rpo seen
health-seen = seen
health-situation = situation
health-subject = subject
health-took = took
health-works = fine
health-asking = Looking at { $nodes } nodes…
health-looked = { $fine } fine · { $attention } attention · { $bad } bad · { $unknown } unknown
health-now =
    { $id }{ HAS($node) ->
        [yes] {" "}{ $node }
       *[no] {""}
    } → { $help }
health-view-of =
    { HAS($heard_ms) ->
        [yes] As { $node } sees it, which last heard from a leader { SPAN($heard_ms) } ago
       *[no] As { $node } sees it, which has not heard from a leader since its start
    }
health-following = Following { $nodes } nodes; Ctrl-C ends.
health-lost = ■ { $address }: does not answer ({ $why }); trying again
health-keys = q ends · / filters by name · ? help
health-top-help =
    The cluster, refreshed every 2 seconds. Nothing here changes it.

    nodes        as in plantao status
    lag          entries that the node lacks, over the last 2 minutes
    operations/s requests of programs that the node answered
    links        ■ one end does not reach the other
    situation    what is wrong first, each with the next command

    / filters by name · Enter ends · Esc clears the filter
    q, Esc or Ctrl-C ends
health-subject-of =
    { $id ->
        [D01] clocks
        [D02] disk space
        [D03] space for images
        [D04] writable disk
        [D05] kind of disk
        [D06] speed of the disk
        [D07] certificate
        [D08] roots of trust
        [D09] reload of certificates
        [D10] advertised address
        [D11] reached by others
        [D12] quorum
        [D13] links
        [D14] root key
        [D15] sources of keys
        [D16] medium
        [D17] directory of images
        [D18] copies of images
        [D19] journal of reads
        [D20] snapshots
        [D21] memory
        [D22] open files
        [D23] secrets in memory
        [D24] identity of the node
        [D25] disk encryption
        [D26] web app
        [D27] work without internet
        [D28] name server
        [D31] own credentials
        [D32] own clock
        [D33] endpoints
        [D34] one cluster
        [D35] versions
        [D36] number of voters
        [D37] places and media
        [D38] staff without their server
        [D39] keys outside the lock
        [D40] other faults
       *[unlisted] {""}
    }
health-d31-ok = { $file }: valid for { $days } more days
health-d31-ends = { $file }: expires in { $days } days
    .fix = plantao pki renew on the computer that has the CA
health-d31-exposed = { $file }: the key can be read by others (mode { $mode })
    .fix = chmod 600 on the file
health-d32-ok = the node's clock differs from this computer by { $ms } ms
health-d32-off = the node's clock differs from this computer by { $ms } ms
    .fix = check the time on both computers: timedatectl
health-d33-ok = { $count } of { $all } endpoints answer
health-d33-admin-silent = the admin port does not answer: { $why }
    .fix = check that server and its internet link: systemctl status plantaod
health-d33-public-silent = the port for programs does not answer: { $why }
    .fix = look at listen.public and the firewall of that node
health-d34-ok = all endpoints belong to cluster { $name }
health-d34-other = a node of cluster { $other } answers among those of cluster { $name }
    .fix = correct the endpoints of the context
health-d34-twice = two endpoints lead to the same node
    .fix = correct the endpoints of the context
health-d35-ok = all at version { $versions }
health-d35-open = all at version { $versions }; the upgrade is not finalized, so you can still go back to the previous version
    .fix = after some days of use: plantao upgrade finalize --help
health-d35-skew = different versions: { $versions }
    .fix = finish the upgrade, one node at a time: plantao upgrade status
health-d39-ok = the keys of your contexts are in memory only
health-d39-readable = despite the lock, a thief of this server can use { $file }
    .fix = run plantaod lock add FILE, and then replace the key: plantao pki renew --help
health-limit = limit
