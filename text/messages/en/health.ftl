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
health-exposed = ▲ { $node }: if it alone were left, { $seconds } s of entries would be lost → plantao status -W
health-clock-off = ▲ { $node }: clock { $offset_ms } ms → check the time synchronisation of the servers: plantao doctor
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
