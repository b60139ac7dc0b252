upgrade-ready = ready
upgrade-silent = does not answer
upgrade-reads-up-to = reads up to level { $level } only
upgrade-level =
    { HAS($common) ->
        [yes] Format level: { $level } · the newest that every node reads: { $common }
       *[no] Format level: { $level } · not every node answers
    }
upgrade-goes-on = ▲ Not upgraded yet: { $waiting } → install the new version there and restart, one node at a time
upgrade-can-end = Every node reads level { $to }. Until you finalize the upgrade, you can go back to the old version → plantao upgrade finalize --reason TEXT
upgrade-nothing = No upgrade is under way
upgrade-plan = Plan: format level { $from } → { $to }, on every node
upgrade-no-way-back = This cannot be undone: versions that cannot read format level { $to } will not work in this cluster or on its data directories
upgrade-would-do = The command would be accepted now. Nothing was done.
upgrade-done = finalized, level { $level }
upgrade-already-so = it was at level { $level } already
