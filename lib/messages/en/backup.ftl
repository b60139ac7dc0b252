backup-plain-folder = { $place } is a plain folder on this computer's own disk, or in its memory. It is not an offline copy: ransomware can reach it.
backup-shared-folder = { $place } is a folder on a file server. It is not an offline copy: ransomware can reach it.
backup-write-on-disk = Write this name on the disk, because messages refer to the disk by it: { $name }
backup-authenticators-of-then = passwords and authenticators are also those of the restored point in time: a person who changed them later needs a new invitation (plantao person reset)
backup-await-readmission = the backup does not know who has left the clinic since, so these people ({ $count }) can sign in only once confirmed:
backup-manager-readmits = ask { $login } to sign in to the web app, and to confirm on the page Pessoas who still works at the clinic
backup-no-manager-named = confirm a manager who still works at the clinic, who then confirms the others on the page Pessoas: plantao person confirm LOGIN --ask-paper
backup-outbox-left = This copy's outbox has { $count } requests of provisional work. After a restore, deliver them: plantao outbox import { $place }
backup-all-written = Nothing is being written.
backup-clone-found = This copy is not the one that the cluster has recorded under its id, so it now has an id of its own.
backup-backup-lost = This copy lacks the last backup that was recorded for { $name }, which now counts as failed. Unless it is a clone, it has lost data: replace it, and retire the former id with plantao backup forget
backup-starts-by-itself = For the next backup, just plug this disk into a unit's server.
backup-not-noted-in-outage = The copy can be restored, but the cluster has not confirmed recording it. Repeat the backup when the cluster accepts writes again.
backup-failure-not-noted = The cluster did not record this failure, and will warn only when the copy is overdue.
backup-report-the-departure = Once it is unplugged, run plantao backup status on this computer. Only then does it count as an offline copy.
backup-clocks-differ = No expired history was deleted, because the clocks of this computer and of the cluster differ by more than a day.
backup-rereading = rereading
backup-copying-files = copying
backup-reading-back = reading back
backup-restoring-on-trial = restoring on trial
backup-trial-passed = A trial has restored the data from this copy. It does not use the recovery key, and does not prove it.
backup-trial-postponed =
    The trial restore waits for the next backup, and no expired history was deleted:
    { $why }
backup-trial-needs-images = the copy lacks images
backup-trial-needs-a-unit = no unit's node reaches a majority
backup-trial-not-noted = The cluster did not record this trial restore. Repeat it when the cluster accepts writes, with an operator's certificate.
backup-never = never
backup-evidence = { $name }: trial restore: { $tried }; with the recovery key: { $with_key }; oldest read: { $read }.
backup-own-archive = This drill read a node's own archive, and proves no backup.
backup-total-loss = Losing every node today would cost { $age } of work: the offline backup ends at { $until }.
backup-total-loss-of-all = Losing every node today could cost all data: no backup is both offline and restored on trial.
backup-chunks-in-use = Chunks in use: { $chunks } ({ $size }).
backup-chunks-waiting = Unused chunks that stay for now: { $chunks } ({ $size }). They stay for { $days } days, and while a restore from this disk may need them.
backup-chunks-dead = Chunks that can be removed: { $chunks } ({ $size }).
backup-most-chunks-dead = More chunks would be removed than stay in use. If you have not pruned so much, stop: the node that feeds this disk may be under attack.
backup-remove-chunks = Remove these chunks for good?
backup-chunks-removed = Chunks removed: { $chunks } ({ $size }).
backup-no-chunk-removed = Nothing was removed.
backup-waiting = Waiting for a backup disk.
backup-copying = { $device }: copying. Do not unplug the disk.
backup-done = { $device }: the backup is done. You can unplug the disk.
backup-failed = { $device }: the backup failed.
backup-mounted-already = { $device }: the disk is mounted already, so the automatic backup leaves it alone.
backup-unconfirmed = { $device }: nothing was written, because the cluster was restored. To confirm this disk, mount it and run: plantao backup attach DIR
backup-place = place
backup-age = age
backup-starting = starting
backup-paused = paused: disk nearly full
backup-disabled = disabled
backup-stored = external copy
backup-overdue = no backup for 31 days
backup-incomplete = images are missing
backup-folder = plain folder, on the computer itself
backup-share = folder on a file server
backup-plugged-in = disk still plugged in
backup-not-seen-leaving = not seen unplugged
backup-backup-failed = backup or check failed
backup-bucket-overdue = overdue: the daily backup stopped
backup-scenario = scenario
backup-restored = restored
backup-compared = compared
backup-rpo = loss (RPO)
backup-rto = time (RTO)
backup-last-restore = last restore
backup-never-word = never
backup-running = running
backup-passed = passed
backup-goal-missed = goal missed
backup-failed-word = failed
backup-stopped = stopped
backup-gap = The archive of { $node } has a gap from { $from } to { $to }. Only another node or a disk that has that time can restore it.
backup-gap-held-by = The archive of { $node } has a gap from { $from } to { $to }. You need do nothing: the archive of { $other } covers that period.
backup-image-backlog =
    { $node } has yet to receive { SIZE($bytes) } of images{ HAS($ms) ->
        [yes] , in about { SPAN($ms) }
       *[no] {""}
    }.
backup-no-copies = No copy outside the cluster. Plug in a disk and run: plantao backup attach DIR
backup-preparing = { $node } is still preparing its archive…
backup-attached = The copy is up to date. Files written: { $files } ({ SIZE($bytes) }).
backup-missing-chunks =
    Chunks of images that no node could supply: { $count }. Start the nodes that are down, and repeat.
    If all are running, the cluster has lost these chunks. Bring them from another copy: plantao backup restore-images DIR
    Everything else is in this copy.
backup-images-awaited =
    Chunks of images that the restore has not brought yet: { $count }.
    Run plantao backup restore-images with the backup that you restored from, and repeat this command.
backup-not-noted =
    The copy can be restored, but the cluster did not record it:
    { $why }
backup-detach-next = Before you unplug the disk: plantao backup detach { $place }
backup-safe-to-unplug = Nothing is being written to the disk. You can eject it. Keep it apart from the recovery key.
backup-intact = All { $files } files are intact.
backup-damaged = Files that are missing or damaged: { $files }. To repair them: plantao backup attach --verify { $place }
backup-forgotten = The cluster has stopped tracking this copy. No file was removed.
backup-booked-images-here = The images of today's and tomorrow's patients have arrived. The others follow.
backup-images-returned = Chunks brought from the copy: { $chunks } ({ SIZE($bytes) }).
backup-all-images-here = { $node } has all images that it should hold. Follow the other copies with: plantao status
backup-images-not-on-copy =
    Chunks that are missing or damaged in this copy: { $chunks }. Repeat the command with another disk or bucket, preferably a newer one.
    If there is no other copy, give them up: plantao backup restore-images { $place } --accept-loss
backup-images-given-up =
    Chunks that were given up: { $chunks }. To see the affected images: plantao copies --module images
    If another copy turns up, this command still brings them back.
backup-drill-begun = Drill { $number } has begun on { $node }. It changes none of the clinic's data. Waiting for its result…
backup-drill-title = Drill { $number } ({ $scenario }) on { $node }: { $verdict }
backup-goals = Goals: lose at most { SPAN($rpo_ms) } of work, and be back within { SPAN($rto_ms) }.
backup-estimated = ≈ The time to copy all images is extrapolated from a sample.
backup-report-next = Signed report: plantao drill report { $number } --out drill-{ $number }.json
backup-run-next = Next: plantao drill run { $scenario }
backup-none-overdue = No drill is overdue.
backup-verify-with = To verify the signature: { $command }
backup-several = The archive holds these timelines. Every restore, also a rehearsal, begins a new one:
backup-which = In which timeline did the clinic work? Type its id
backup-others = The archive also holds these timelines. To restore one, you need --history ID and the recovery key that was valid at its end:
backup-not-ours = These timelines on the copy hold changes that this cluster does not have:
backup-restored-line =
    { HAS($before) ->
        [yes] This copy comes from a cluster that was restored at { $began }. If that was only a rehearsal, the clinic's work on this copy ends at { $before }.
       *[no] This copy comes from a cluster that was restored at { $began }. If that was only a rehearsal, use another copy.
    }
backup-choose-with-flag = A restore will ask which timeline to use. To choose that of the running cluster: plantao backup attach --take-over { $place }
backup-gives = A restore from this copy gives the data of { $time }.
backup-continuous = The timeline is continuous.
backup-gap-line = The timeline has a gap from { $from } to { $to }: this copy cannot restore those times.
backup-filled = The archive of { $node } supplied a period that was missing.
backup-repaired = Damaged files that were replaced: { $files }. If this happens again, replace the disk.
backup-damage-remains = The backup has left damaged files that no node has any more: { $files }. Start a new disk, and keep this one. To list them: plantao backup verify { $place }
backup-lacks-images = Chunks of images that this copy lacks: { $chunks }. Start all nodes, and run: plantao backup attach { $place }
backup-without-paper = Without the recovery key, this checked only the files, the signatures and the continuity of the timeline.
backup-replay-next = To replay it as a restore would: plantao backup verify { $place } --recovery-file papel.txt
backup-replayed = The recovery key opens the copy, and the replay rebuilt { $counts }.
backup-not-replayed = The replay did NOT rebuild the data. The reason is above.
backup-timeline =
    {"  "}{ $id }  { HAS($began) ->
        [yes] restored at { $began }
       *[no] the original cluster
    }; last change at { $last_change }

