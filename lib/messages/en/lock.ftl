lock-card = Type the unit's unlock code in its web app.
lock-wait = The server unlocks by itself when the connection is back. If it does not, or to unlock it at once, type the unit's unlock code in its web app.
lock-allow = Type the unit's unlock code in its web app. Without the code, a manager allows automatic unlocking on Proteção in another unit's web app, or an operator with plantao lock allow.
lock-unblock = If that was a mistake, a manager allows automatic unlocking on Proteção in another unit's web app, or an operator with plantao lock allow.
lock-call = Tell the operator.
lock-replace = The operator must replace this node, with plantao member replace. The other units have the confirmed data.
lock-machine-card =
    Write down the unlock code of { $name } three times: for two people of the unit, and to keep with the recovery key. Never leave it near the server. It is not shown again:
    {"    "}{ $phrase }
lock-card-in-file = The unlock code is in { $file }. Print it three times, and take the file away from this server.
lock-ask-card = Unlock code:{" "}
lock-other-card = That does not match. Check what you wrote down.
lock-card-opened = The server is unlocked, and its node starts by itself.
lock-card-right = This is the unlock code of this server.
lock-card-replaced = Only the new unlock code works for this server. Destroy the copies of the former one: with an older copy of the key store, such as a backup of /etc/plantao or remnants on the disk, it still reveals this server's keys. If somebody may have both, follow the manual's steps for a stolen server.
lock-service-process = The unlock service runs as process { $process }; its log is { $log }. Without systemd, start it at each boot: plantaod unlock
lock-moving-keys = Replacing the key files. The node restarts…
lock-replacing-certificates = Replacing the certificates. The node restarts…
lock-kept-by = This server has a lock. After a power cut, it is unlocked by: { $unlock_servers }.
lock-no-keeper = This server has a lock. Until it reaches a node at another site, only the unlock code unlocks it after a power cut.
lock-card-only = This server has a lock, and only the unlock code unlocks it.
lock-old-keys = Old keys may remain on this disk. To remove that risk, replace the node on a new or securely erased disk.
lock-destroy-stick = { $file } is not in use any more. Destroy the key drive that held it, and its copies. Then run: plantaod lock --stick-destroyed
lock-stick-forgotten = This server is now recorded as having a lock and no leftover old keys.
lock-operator-revoked = The access of the operator { $name } is being revoked: its key has been on this disk, and is not in this user's contexts. To get another: plantao context setup --help
lock-key-left = A thief can still read { $file }. To keep that key in memory too: plantaod lock add { $file }
lock-added = { $file } is now in memory only, and programs read it as before. A copy may remain on the disk, so replace that key.
lock-turned-off = This server no longer has a lock: its keys are on its disk. The unlock code has no further use.
lock-locked = Locked
lock-locked-means = A thief who takes this server switched off cannot read patients' data, unless the thief has its unlock code or the cluster unlocks it.
lock-theft-old-keys = Locked, old keys may remain
lock-old-keys-means = The lock was added after this server was installed. An expert may recover old keys from its disk, and read the data.
lock-not-locked = Not locked
lock-not-locked-means = A thief reads all patients' data, unless the operator has protected the server's disk or keys in another way.
lock-no-computer = The incident's scope names no unit's server. If one was taken, add its node name to the scope.
lock-unasked = It is unknown whether the server was unlocked: asking the cluster failed. Try again.
lock-had-no-lock = The server { $name } had no lock.
lock-running = The server { $name } is unlocked and connected now.
lock-not-opened = The cluster has not unlocked the server { $name } since { $since }.
lock-opened = The server { $name } was unlocked again.
lock-unknown = It is unknown whether the server { $name } was unlocked.
lock-silent-keepers = No answer from: { $names }.
lock-last-open = It was last seen unlocked at { $at }. If it was taken before then, or while it ran, the lock did not protect it.
lock-never-heard = It is unknown until when it was unlocked. If it was taken while it ran, the lock did not protect it.
lock-by-keeper = { $at }: the cluster unlocked it, for the address { $address }.
lock-by-card = { $at }: it reported from the address { $address } that somebody had typed its unlock code.
lock-refused = { $at }: the cluster refused an unlock request from the address { $address }.
lock-card-unseen = The unlock code unlocks the server without the cluster's knowledge. Check that no copy of the code is missing.
lock-unblocked = Nobody has blocked its automatic unlocking yet. Ask a manager to do so now on the page Proteção, or an operator.
lock-no-visits = Nobody has come through the gateway since { $since }.
lock-visits = Who has come through the gateway since { $since }:
lock-visit = { $person }, from { $first } to { $last }, with the browser { $code } ({ $kind }) of { $node }.
lock-nobody = Somebody who had not signed in
lock-visits-advice = Ask each person whether it was them. Each use may have lasted up to ten minutes longer.
lock-visits-incomplete = This list may be incomplete: it shows up to 200 uses, and the cluster keeps the last 5,000.
lock-only-browsers = This covers browsers only. The audit trail shows what programs have read.
lock-states = Against theft: { $groups }.
lock-how-to-lock = A thief who takes a server that has no lock, together with its keys, reads all patients' data. To lock it, run there: plantaod lock
lock-tool-no-keeper = { $name } has no unlock server: after a power cut, only its unlock code unlocks it.
lock-no-router = The unlock servers do not know the router of { $name }, so they cannot tell if it is taken elsewhere.
lock-tool-not-opened = { $name }: not unlocked by the cluster since { $since }. It was last seen unlocked then.
lock-never-opened = { $name }: not unlocked by the cluster.
lock-last-opening = Last time: { $unlock }.
lock-tool-by-keeper = unlocked at { $at } from { $address }
lock-tool-by-card = unlocked with its code, as it reported at { $at } from { $address }
lock-open-at = it was unlocked at { $at }
lock-tool-opened = { $name }: { $opening }. If it was stolen by then, assume that the thief has read all data.
lock-name-the-time = That unlocking may have followed a power cut before the theft. Give the time at which staff last saw it: plantao lock status --since 'YYYY-MM-DD HH:MM'
lock-tool-unknown = { $name }: unknown whether it was unlocked, because { $unlock_servers } does not answer. Look again later with plantao lock status; if that unlock server is lost, nobody can tell
lock-some-keeper = an unlock server
lock-still-open = { $name } is running, with its keys in memory. A block only prevents its next automatic unlocking; if it was stolen, remove the node now.
lock-tool-old-keys = Old keys may remain on the disk of { $name }. With them, a thief reads the data without asking the cluster.
lock-blocked = Automatic unlocking of { $name } is blocked. Its unlock code still works.
lock-undo-block = To undo this: plantao lock allow { $name }
lock-allowed = Automatic unlocking of { $name } is allowed: within the next hour it may unlock once, behind any router.
lock-block-missed = The block did not reach { $unlock_servers }, which can still unlock { $name }. Repeat: plantao lock block { $name }
lock-allowance-missed = The permission to unlock did not reach { $unlock_servers }. If { $name } stays locked, use its unlock code or repeat: plantao lock allow { $name }
lock-not-logged = For the unit's browsers, this change takes effect only once the cluster has a majority again.
lock-stays-blocked = Automatic unlocking of { $name } stays blocked. If the server is to stay in its unit: plantao lock allow { $name }
lock-why-closed =
    { $key ->
        [no-keeper] No other server of the cluster can unlock it.
        [no-answer] The servers that can unlock it do not answer: the internet is down, or the off-site node has stopped or was replaced.
        [no-router] The unit's router has not answered yet.
        [card-only] The clinic has decided that only the unlock code may unlock this server.
        [silent-too-long] The server was off or without internet for too long.
        [other-router] The server was connected to another router.
        [copy] The unit's server is running, so this is a copy of its disk.
        [blocked] A manager or an operator has blocked automatic unlocking of this server.
        [removed] The server was removed from the cluster.
        [damaged] The server's key store is damaged.
       *[unlisted] {""}
    }
lock-lock = lock
lock-keepers = unlock servers
lock-last-open-word = last active
lock-locked-word = locked
lock-old-keys-may-remain = locked, old keys may remain
lock-not-locked-word = not locked
lock-running-word = running
lock-faulty-word = lock has a fault
lock-blocked-word = blocked
lock-moved = behind another router
