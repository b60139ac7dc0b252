todo-no-majority =
    { $node } reaches no majority: nothing is confirmed through it, and a unit that is cut off can only work provisionally
    start the servers that do not answer; if no other answers, check the internet link of { $node }; if they are lost for good: plantao quorum show
todo-paused =
    automatic changes of leader are paused: if the leader stops, nothing is confirmed
    when your maintenance is over: plantao resume; if no node leads, plantao status says which one to elect
todo-no-unit =
    no unit that answers can decrypt patients' data
    begin with the items about units that lack the root key or do not answer
todo-silent =
    { $name } does not answer
    check its power and its internet link; if the server is lost: plantao member replace { $name } --invite --reason lost; if it was stolen, first follow the page exposed-secrets of the manual
todo-silent-without-majority =
    { $name } does not answer this node
    phone that unit, and ask about power, internet and what the web app says; do not replace or wipe anything yet
todo-unheard =
    the list may be incomplete: { $name } did not report everything
    repeat in a minute; if it lasts: plantao doctor
todo-awaited =
    the list may be incomplete: a node has just started, and there is no news of { $name } yet
    repeat in half a minute
todo-outdated =
    a new program is installed, and does not run yet
    plantao restart --outdated
todo-unfinished-upgrade =
    all nodes run the new version, and the upgrade is not finished
    after some days of use, update the backup disk and finalize the upgrade, which cannot be undone: plantao upgrade finalize --reason 'new version'
todo-few-voters =
    the cluster has fewer than three voters: if one server stops, nothing is confirmed
    add another server: plantao member add --help
todo-copies =
    it is not proved that everything has three copies on two media, one of them off-site
    after a backup or a new node, wait a few minutes; if it lasts, see what is missing: plantao compliance 321
todo-no-directory =
    the cluster has no units yet, so it takes neither patients nor imports
    register each under the name of its server, as in: plantao unit add centro --name 'Unidade Centro'; then: plantao room add, plantao practitioner add and plantao person invite
todo-unlocked =
    the server of { $name } has no lock: a thief of it reads the data of all patients
    run plantaod lock on it; mark this item as done only if its disks are encrypted (LUKS)
todo-orphaned-key =
    the key { $key } was made by { $maker }, who has lost access and may have a copy
    issue another one for the program with plantao pki issue, and then revoke this one: plantao pki revoke { $serial }
todo-program-secrets =
    programs whose secret a former manager may know: { $count }
    ask a manager to make a new secret for each one, under Pessoas, Programas
todo-manager-waits =
    a manager's new link will work after three days, without the confirmation of a manager
    see whose it is in plantao person list; if nobody asked for it: plantao person end LOGIN
todo-real-cluster =
    the cluster was restored, and sends no e-mail and calls no external monitor
    if this is the real cluster and no rehearsal, mark this item as done
todo-readmission =
    people who cannot sign in since the restore: { $count }
    a manager confirms them on the page Pessoas; if none can sign in: plantao person confirm LOGIN --ask-paper
todo-router-user =
    { $name } signs in without a code from { $address }, which counts as outside after plantao upgrade finalize
    give that person the server's address in the local network, or an authenticator app; if nobody from the internet arrives from that address, put PLANTAO_WEB_INSIDE=local,router into /etc/plantao/web.env
todo-no-mail =
    nobody gets an e-mail when something fails
    plantao notice set --help
todo-no-backup =
    no backup is out of the reach of ransomware; a folder or a disk that stays plugged in does not count
    mount an external disk, run plantao backup attach /media/backup, unplug it, and run plantao backup status on that computer
todo-no-backup-since-restore =
    the restored cluster has no backup out of the reach of ransomware yet
    keep the disk that you restored from as it is; mount an empty disk, run plantao backup attach /media/backup, and unplug it
todo-never-protected =
    the computer { $name } has no protected backup yet
    plantao computer list says what is missing: a manager releases the passwords, and you install and run the script
todo-no-drill =
    no recent drill has restored from the nodes' own archive
    plantao drill run network-loss
todo-untried-disk =
    no recent trial has restored the backup { $name }
    plug the disk into a unit's server, or mount it and run: plantao backup attach { $place }
todo-worn-disk =
    { $count } backups had to replace damaged files on { $name }
    make the backup on a new disk, and retire this one: plantao backup forget { $id }
todo-untried-bucket =
    no recent trial has restored the backup { $name }
    plantao backup verify { $place } --ask-paper
todo-slow-drill =
    the last drill brought the data back, but took longer than its goal
    see the figures in plantao drill list; use a faster disk or server, and repeat the drill
todo-certificates =
    certificates that are about to expire: { $count }
    see which they are and how to renew them: plantao pki list --due
todo-reviews =
    people whose access is due for review: { $count }
    a manager keeps or ends each access on the page Pessoas
todo-program-allergies =
    programs that do not get the allergies of other units: { $count }
    a manager grants or declines that right under Pessoas, Programas, and a second person confirms
todo-import-questions =
    the import from { $source } has open questions about columns that may mean an allergy, a death or a cancellation
    repeat that import with --dry-run to see the questions, and answer them with --columns or on the page Importar
todo-emergencies =
    emergency accesses that wait for a review: { $count }
    a manager reads the reasons on the page Pessoas
todo-staff-would-stop = if a unit's server stops, its staff cannot go on: { $lack }
todo-new-certificates =
    after plantaod setup --restore, no earlier certificate is valid: the clinic's programs and browsers need new ones
    see the earlier ones in plantao pki list, and issue a new one for each program: plantao pki issue --name NAME --role integration --out NEW_DIR; install the new root of the unit's web app in each browser
todo-former-keys =
    if the clinic changed its keys after the restored backup, the cluster has the former keys and recovery key again
    in that case: plantao keys rotate; tick the step off only if the recovery key that you used is the newest
todo-by-restore = the restore
todo-by-changed-access = a change in an approver's access
todo-cancelled-erasure =
    { $cause } has cancelled erasure { $number }, and its patients are still in the cluster
    tell the data protection officer, who requests it again on the page Privacidade; tick the step off only if they no longer want the erasure
todo-hidden-patients =
    erasure { $number } hides patients: reception does not find them, and nobody can open their charts
    the data protection officer and a manager decide on the page Privacidade, and plantao erasure list shows how far they are; tell reception not to register again somebody who has vanished from the search
todo-stick =
    the CA drive may still need the former recovery key
    plug it in, run plantao keys rotate, and answer no when it offers another rotation
todo-removed-unit =
    the former server of { $name } (node { $node }) has left the cluster, and had the root key that is still in use
    if it was stolen or is missing: plantao keys rotate, without --not-exposed; if its disk is wiped or destroyed: plantao erasure destroyed --node { $node }
todo-computer-before-restore =
    the server that { $name } had before the restore may have the root key that is still in use
    if it was stolen or is missing: plantao keys rotate; if its disk is wiped or destroyed: plantao erasure destroyed --copy { $copy }
todo-stolen-unit =
    the stolen server of { $name } (node { $node }) had the root key that is still in use
    plantao keys rotate, without --not-exposed
todo-unless-unopened = ; the server had a lock, so you may skip the key rotation if its unlock code is safe, it has locked itself or lost its power, and plantao lock status shows that nobody unlocked it
todo-may-be-open = ; it has not confirmed that it has locked itself, and may still be unlocked
todo-two-roots =
    the change of the root certificate is not finished, and the old root is still trusted
    plantao pki rotate-ca finish completes the change, or says what is missing
todo-old-script =
    the computer { $name } has made no backup since its script stopped being valid
    install its new script there, and run it; if you have made none yet: plantao computer renew { $name }
todo-other-secrets =
    a key rotation does not change the root of the certificates, the mail password or the keys of buckets
    plantao pki rotate-ca start, then switch and finish, and renew the certificates of programs and operators on the way; change the password and the keys at their providers, and enter the password with plantao notice set
todo-former-paper =
    the copy { $copy } still needs a former recovery key
    keep that recovery key until you have updated the copy: plantao backup attach { $place }
todo-unknown-paper =
    the restored cluster does not know which recovery key the copy { $copy } needs
    keep all recovery keys; see which it is with plantao backup verify { $place }, and update the copy: plantao backup attach { $place }
todo-drill-after-rotation =
    no drill has proved that the backup opens with the new keys
    plantao drill run network-loss
todo-erased-on-copy =
    the copy { $copy } still has the keys of erased patients
    run plantao backup attach { $place } now, and again 31 days later; plugging the disk in is not enough
todo-erased-on-untracked =
    the cluster does not track { $name }, which may have the keys of erased patients
    if it is a backup that you still need, such as that of the last restore: plantao backup attach DIR; once it is wiped or destroyed: plantao erasure destroyed --copy { $id }; if it was stolen or lost: plantao erasure stolen --copy { $id }
todo-erased-on-removed =
    { $name } is out of use, and may have the keys of erased patients
    wipe or destroy it, and declare that: plantao erasure destroyed --node { $node }; if it was stolen or lost: plantao erasure stolen --node { $node }
todo-stopped = WORK HAS STOPPED
todo-unconfirmed = NOTHING IS CONFIRMED
todo-today = Today
todo-soon = In the next days
todo-risk = Known risk
todo-accepted = Accepted risk
todo-nothing = Nothing is left to do.
todo-or-accept = or accept the risk: plantao todo accept { $id } --reason 'WHY'
todo-then-tick = then: plantao todo done { $id }
todo-accepted-until = accepted until { $until }: { $reason }
todo-accepted-count = Accepted risks that are not shown here: { $count }. See: plantao todo --all
todo-pointer = All that is left to do, with the reminders: plantao todo
todo-summary = Items left to do: { $count }; for today: { $urgent }. See: plantao todo
todo-placeholder = write the reason in your own words
todo-only-a-folder = { $place } is a folder on this computer's own disk; if that is meant, add --folder
todo-not-listed = the list has no item { $id }; see plantao todo --all
todo-not-acceptable = { $id } is not a risk that can be accepted; plantao todo gives its remedy
todo-ticks-itself = { $id } leaves the list by itself when its cause ends; plantao todo gives its remedy
todo-not-decided = { $id } is neither an accepted risk nor a ticked step; plantao todo --all shows the accepted risks
todo-ticked = Done. To undo this: plantao todo reopen { $id }
todo-step-passed = in order
todo-step-failed = FAILED
todo-month-done = The monthly routine is done. Unmount the disk, unplug it, and keep it away from the recovery key.
todo-month-failed = The monthly routine is NOT done. Repair what failed, as the messages above say, and repeat the command.
