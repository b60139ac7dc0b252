change-closed = { $name } has confirmed that it has stopped, and, if it has a lock, that it has dropped its keys from memory. The data stays on its disk: store that disk safely, or else treat it as stolen.
change-may-be-open = { $name } has not confirmed that it has locked itself, and may still be unlocked. Switch it off, and store its disk safely, or else treat it as stolen.
change-open-while-powered = If { $name } has had power since its last contact, it may still be unlocked, with its keys in memory.
change-holds-work = ▲ { $name } holds provisional work or pending files, which the cluster will not accept after the removal → see plantao outbox and wait for the delivery, or keep its disk for plantao outbox import
change-suspends-browsers = ▲ This suspends the browsers of { $name } ({ $count }). Staff who work through the gateway stop until a manager confirms the browsers on the page Proteção → tell a manager first
change-portable-router = { $name } is a virtual machine, or uses a USB network adapter. If its router is its own host or a modem, a thief takes that along, so the move is not detected. Only blocking automatic unlocking then protects the data.
change-moved = The node and its web app have moved from { $old } to { $new }. See what remains: plantao todo
change-not-moved = This server uses { $new } already. Nothing has changed.
change-other-peer-address = The other nodes call this server at { $peer }. Unless that is its public address, correct peer_address in { $file } and restart the node.
change-restart-by-hand = Restart the node and the web app, which do not run under systemd here.
change-moved-browsers =
    the web app of { $name } has moved from { $old } to { $new }
    in each browser of that unit, install the new root (raiz.crt), change the bookmark to https://{ $new }, and sign in once; correct the address in the clinic's programs
change-moved-computer =
    the backup script of { $name } has the web app's former address
    plantao computer renew { $name }, and install and run the new script
change-what-remains = The retired unit has no future bookings. What remains stays in plantao todo:
change-retired-people =
    people who work only in the retired unit { $unit }, and can still sign in: { $count }
    find them with plantao person list; end each access with plantao person end, or change their unit on the page Pessoas
change-retired-computer =
    the server of the retired unit { $unit } still gets all data
    while it runs: plantao member remove { $name } --reason 'unit closed'
change-retired-things =
    the retired unit { $unit } may have left unlock codes, browsers and programs behind
    collect every copy of its unlock code, if its server has a lock; a manager revokes its browsers on the page Proteção; remove the programs and backups that only that unit used
change-even-voters =
    the cluster has { $count } voters, and would tolerate one more failure if { $name } voted
    plantao member promote { $name } --reason 'odd number'
change-reprint =
    the cluster has changed since the runbooks and the handover sheet for the next operator were printed
    plantao runbook --out roteiros --force, and replace the printed ones
change-left-by-operator = This operator has made the following:
change-legacy-stays = All of that stays valid. To revoke it, repeat the command with --cascade.
change-misses-new-hub = { $name } does not answer, and will not learn the new address. Switch it on first; or later point the old DNS name, or its node.search_addresses, there. If it has the lock, it will need its unlock code.
change-its-key = the key { $name }
change-its-invitation = the invitation of { $login }
change-its-rotation = the key rotation that is under way
change-unknown-makers = The cluster does not know who made these keys. Revoke those that were on that computer: { $names }
change-end-them = Revoke these too? Programs with these keys will stop. [y/N]
change-steps-ended = From format level 8 on, this also ends what the operator left open: invitations, tokens, a key rotation, a pause, a maintenance, a scheduled switchover and permissions to prune.
change-legacy-unknown = The keys and invitations that this operator made may still be valid. To see them, repeat the command on another computer.
change-all-ended = All of that was revoked.
change-type-paper-back = Type the recovery key back, as you wrote it down:{" "}
change-other-paper = That differs. Compare what you wrote down with the recovery key above.
