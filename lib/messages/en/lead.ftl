lead-cause = cause
lead-detection = detection
lead-loss = loss
lead-path = from → to
lead-write-gap = write gap
lead-automatic = automatic
lead-drill = drill
lead-forced = forced
lead-planned = planned
lead-majority-lost = majority lost
lead-drained = node drained
lead-failback = failback
lead-failover = failover
lead-handed-over = leader handed over
lead-preferred = preferred node
lead-scheduled = scheduled
lead-silence = no heartbeat
lead-started = nodes started
lead-switchover = switchover
lead-lost-after =
    { HAS($at) ->
        [yes] after { $at }, index { $index }
       *[no] after index { $index }
    }
lead-expected = Expected interruption of writes: { $median_ms } ms (median of the last switchovers: { $count })
lead-nothing-measured = Expected interruption of writes: not measured in this cluster yet
lead-gap = { $from } → { $to } (term { $term }) · { $gap_ms } ms without writes
lead-leads-already = { $node } leads already; nothing changed
lead-undo = Undo: plantao failback, or another plantao switchover
lead-failover-plan =
    { HAS($from) ->
        [yes] Plan: { $from } → { $to }; if { $from } does not hand over, { $to } stands for election
       *[no] Plan: no leader now; { $to } stands for election
    }
lead-leads =
    { $elected ->
        [true] { $node } was elected leader (term { $term })
       *[false] { $node } was handed the leadership (term { $term })
    }
lead-drained-line = { $node }: drained, does not lead and sends programs elsewhere; its data stays
lead-undrained = { $node }: may lead and serve again
lead-preferred-line =
    { HAS($node) ->
        [yes] { $node } is the preferred leader; it takes over once it has been up to date for 10 s
       *[no] There is no preferred leader: any node with the root key may lead
    }
lead-paused = PAUSED until { $until }: no node replaces a dead leader by itself → plantao resume
lead-no-leader-in-pause = ■ no node leads, and during the pause none stands for election by itself → plantao failover --to { $to } --reason TEXT
lead-resumed = Automatic failover is on again
lead-maintained = MAINTENANCE until { $until }: automatic tasks that can wait are suspended → plantao maintenance stop
lead-maintenance-over = The maintenance is over
lead-node-maintained = MAINTENANCE of { $node } until { $until }: it does not lead, and its absence causes no e-mail → plantao maintenance stop { $node }
lead-may-switch-off = You can switch { $node } off now.
lead-would-not-start = { $node } works now, but would not start again
lead-see-why-it-would-not-start = see why: plantao logs { $node }; to switch it off anyway, add --force
lead-not-moved = { $node } is under maintenance, but no other node has taken the leadership yet
lead-node-returns = Wait until { $node } has caught up, and end its maintenance
lead-web-app-not-back = the web app of { $node } did not answer within { $seconds } s
lead-not-back = { $node } was not back after { $seconds } s
lead-scheduled-line = Switchover scheduled: { $to }, { $at }
lead-schedule-missed = ▲ The scheduled switchover did not happen: { $to }, { $at } → plantao switchover cancel
lead-schedule-cancelled = No switchover is scheduled
