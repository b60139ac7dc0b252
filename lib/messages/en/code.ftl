code = code

code-DENIED = the caller's role does not allow this
    .fix = use an identity whose role has this right, or ask a manager
    .why = the role in the certificate has no such right, or has it in another unit only. The attempt is audited.
    .more = `node/rules/tests/access.golden` lists the rights of each role.

code-UNKNOWN_UNIT = the certificate's unit is not registered in this cluster
    .fix = register the unit first, or use a certificate of a registered unit
    .why = the certificate names a unit that this cluster does not know.

code-NOT_ADMITTED = this certificate was never admitted, or its lease has expired
    .fix = ask an operator: plantao pki list, then plantao pki admit NAME
    .why = the cluster accepts this kind of certificate only while it has a lease, which each use extends. This one was never admitted, or was unused for too long.

code-REQUEST_EXPIRED = the request arrived after its deadline
    .fix = check whether it was done, then send it again as a new request
    .why = its deadline (`not_after`) had passed when the cluster processed it, because of a long outage or a wrong clock. If the sender's clock is the cause, the message shows both times.
    .more = If the message names the clock, set the clock first.

code-REQUEST_ID_REUSED = the request id was already used for a different request
    .fix = make a new request id for each new request
    .why = two different requests have the same id. The cluster did not apply the second one.
    .more = Reuse an id only to retry exactly the same request.

code-LIFETIME_TOO_LONG = the request's deadline is more than ten minutes away
    .fix = set the time limit to at most ten minutes from now, and check the clock
    .why = `not_after` lies more than ten minutes ahead, often because of a wrong clock.

code-BATCH_BROKEN = this write depends on another write of its batch, which failed
    .fix = correct the other write, and send this one again
    .why = the batch was all or nothing, or this write names a patient, booking or record that the other write was to create or change. If somebody else created that object at the same moment, just send this write again.

code-UNKNOWN_OBJECT = the object is not known
    .fix = check the id, or register it first
    .why = the cluster has no unit, professional, room, patient, appointment, record, consent or node with this id.
    .unknown = { $what } is not known

code-ALREADY_EXISTS = the object already exists, with different content
    .fix = use a new id, or amend the existing one
    .why = the id is already in use. Registering the *same* content again is not an error and changes nothing.
    .detail = { $what } already exists, with different content

code-STALE_VERSION = the object changed meanwhile
    .fix = read it again and repeat the change on the new version
    .why = the change was made on a version that is not the current one; the answer says which one is.
    .detail = the object changed meanwhile: it is at version { $current }

code-SLOT_TAKEN = the slot is taken
    .fix = choose another time, or overbook (an encaixe) with a reason: --encaixe REASON
    .why = the professional, the room or the patient has another booking that overlaps this one. The answer names that booking. A booking may begin at the moment when another ends.
    .more = A patient can never be overbooked.
    .import-fix = correct the time, or book it by hand as an encaixe (overbooking)
    .advice = choose another time, or overbook (an encaixe) with a reason

code-EMPTY_INTERVAL = the appointment ends before it begins
    .fix = give an end later than the start
    .why = start and end are probably swapped or equal, or the end has the wrong date.

code-INTERVAL_TOO_LONG = the appointment is longer than 24 hours
    .fix = book it in parts of at most 24 hours
    .why = the start or the end nearly always has a wrong date.

code-TIME_OUT_OF_RANGE = the time lies outside the years 1900 to 9999
    .fix = check the year
    .why = the year is mistyped, or a program sent the time in another unit than milliseconds.

code-REASON_MISSING = a reason is needed
    .fix = say why
    .why = an overbooking (*encaixe*), an amendment and a revocation must each state a reason.

code-WRONG_BOOKING_STATE = the appointment cannot change to this status
    .fix = check the appointment as it is now: plantao agenda get
    .why = an appointment goes from booked to arrived to closed, or from booked to cancelled or no-show.
    .detail = an appointment that is { $from } cannot become { $to }

code-WRONG_UNIT = the room belongs to another unit
    .fix = choose a room of the same unit: plantao room list
    .why = a booking can use only a room of the unit where it takes place.

code-DUPLICATE_PATIENT = a patient with this CPF or telephone exists
    .fix = use the registered patient
    .why = the person is probably registered already, and a second registration would split their chart. The answer names the existing patient.
    .import-fix = correct the CPF; if it is the same person, use the registered patient

code-CONTENT_ERASED = this patient was erased or is hidden, so the content cannot be opened
    .fix = ask the data protection officer; if the web app's Privacidade page shows no such erasure, read another copy: plantaod extract --from DIR
    .why = an erasure has destroyed the patient's encryption key, or an erasure list names the patient. If the cluster cannot verify that list, or the patient may have new data, it hides the patient until two people decide.
    .detail = this patient was erased or is hidden, or their key is gone, so the content cannot be opened

code-NOT_ONE_PERSON = cannot merge: the CPFs differ, the registrations exceed eight, or the duplicate is already merged
    .fix = check who they are, and first correct a wrong CPF or undo the other merge
    .why = a merge joins the charts of one person, and different CPFs suggest two people. A patient can have at most eight registrations, and each can be merged only once.

code-RETIRED = the unit, the professional or the room is retired
    .fix = choose another one, or ask a manager to put it back into use
    .why = somebody took it out of use. Its past bookings remain, but it accepts no booking that ends after its retirement.
    .detail = { $what } is retired

code-STILL_BOOKED = there are still future bookings
    .fix = move or cancel those bookings first
    .why = a unit, professional or room with future bookings cannot be retired, because those patients would arrive and find nobody to see them.

code-PATIENT_WITHDRAWN = the patient was withdrawn when their import was undone
    .fix = search for the patient again, or register them again
    .why = an import registered the patient, and its undo withdrew the registration. Nothing is deleted, and the CPF is free.

code-PATIENT_ERASED = the patient was erased or is hidden
    .fix = if the data protection officer confirms the erasure, register the person again
    .why = only the id of the registration is left, and it takes no more writes. A hidden patient (PLT-1212) takes them again if two people decide to keep them.

code-STILL_KEPT = the retention period of this patient's data has not ended
    .fix = wait for the end of the retention period; a patient's request shortens it only if there is no chart
    .why = a chart is kept for at least twenty years from its last entry. A person without a chart is kept for five years.

code-LEGAL_HOLD = this patient is under a legal hold
    .fix = leave the patient out, or have two people lift the hold
    .why = a legal hold prevents the erasure of data that must be preserved, for example for a lawsuit.

code-ALREADY_REQUESTED = this patient is already part of another erasure
    .fix = leave the patient out, or cancel the other erasure
    .why = a patient can be part of only one open erasure request at a time.

code-HAS_PENDING_ITEM = a pending item concerns this patient
    .fix = resolve it first: plantao pending
    .why = work from a cut-off unit is waiting for a decision. It may hold a chart entry, which would extend the retention period, so the patient cannot be erased yet.

code-TOO_MANY_ERASURES = 50 erasures are open already
    .fix = wait until one of them has ended, or cancel one
    .why = the cluster limits the number of erasure requests that are neither carried out nor cancelled.

code-CONSENT_REVOKED = the consent was revoked
    .fix = ask for a new consent
    .why = a revocation is final, so this consent can never be used again.

code-NO_IMAGE_CONSENT = the consent does not cover clinical images of this patient now
    .fix = register the patient's consent to clinical images, and name that one
    .why = the consent is another patient's, does not name clinical images, or is not valid now.

code-FILE_WITHDRAWN = this file was withdrawn or removed
    .fix = if that was a mistake, bring it back with plantao file restore
    .why = a withdrawn image or document is kept, but nobody reads it or stores it again under the same id.

code-PART_OF_CHART = a patient's file is part of the chart and cannot be removed
    .fix = withdraw it with a reason: plantao file withdraw
    .why = a chart must be kept for its whole retention period. Only a unit's own documents can be removed.

code-REMOVED_FOR_GOOD = the document was removed more than 30 days ago
    .fix = store the file again
    .why = a unit's document can be restored for 30 days after its removal.

code-FILE_IS_PICTURE = this file is a picture, and photographs of patients are stored as images, with their consent
    .fix = use plantao image put; for a photographed document, give --kind term, report or contract
    .why = a document needs no consent, so a photograph of a patient must not be stored as one.

code-INVALID_VALUE = a value is invalid or out of range
    .fix = see the allowed values in the command's --help
    .why = the value is empty or too long, has control characters, or is an invalid CPF or date. The message names the field and the problem, but never repeats the value.
    .more = The files in `proto/` document the limits of each field.
    .advice = correct the field and send a new request
    .invalid = { $field } is out of range
    .field = { $field }: { $why }

code-UNKNOWN_FIELD = the request has a field or a value that this node does not know
    .fix = use a program of the node's version, or upgrade the node first
    .why = the client is newer than the node, or has a bug. The node did nothing, because ignoring the field could change the meaning of the request. The error names the protobuf message and the field number, never the content.
    .unknown-value = field { $number } of { $message } has a value that is not known to this node
    .unknown-field = field { $number } of { $message } is not known to this node, which refuses to ignore it

code-MALFORMED_REQUEST = the request cannot be read
    .fix = use a program of the node's version; see: plantao version
    .why = the request is truncated, is not protobuf, or contains text that is not UTF-8. Nothing was done.
    .more = Send protobuf as the `.proto` files of the node's version say; the node's reflection service shows them.
    .advice = send protobuf that follows the .proto files of the node's version; gRPC reflection lists them
    .malformed = { $message } cannot be read: { $why }

code-WRONG_CLUSTER_STATE = the cluster's current state does not allow this
    .fix = check the state of the cluster: plantao status
    .why = the request would create a cluster that already exists, or needs a cluster that has not been created yet.

code-TOKEN_REFUSED = the join token is unknown, already used or expired
    .fix = make a new one: plantao token create
    .why = a token admits one node, once, and only until it expires.

code-UPLOAD_CLOSED = the upload is not open any more
    .fix = check whether the image is there; if not, begin a new upload
    .why = it was committed, given up, or expired because nothing renewed it.
    .more = Bytes that nodes already have are not sent again.

code-LEASE_OVER = the upload has expired
    .fix = renew the upload and commit again, or begin a new one
    .why = no progress was reported for as long as the lease lasts, or the upload is older than seven days.

code-MANIFEST_INCOMPLETE = a part of the manifest is missing
    .fix = send the missing part, then commit again
    .why = the client committed the upload before it had sent all parts of the manifest, which lists the image's chunks.
    .detail = part { $part } of the manifest is missing

code-TOO_FEW_SITES = a part of the image is durable on fewer than two sites
    .fix = wait for a node on another site, then commit again
    .why = the cluster acknowledges an image only when two sites have stored it. A copy in a chunk directory that was lost meanwhile does not count.
    .more = The off-site copy may also arrive by itself.
    .detail = part { $part } is stored at { $sites } sites: two are needed

code-NO_SECOND_SITE = the nodes chosen for the image are at fewer than two sites
    .fix = start a node on another site, or add one with plantao member add, then try again
    .why = an image needs copies at two sites, so that it survives the loss of one building.
    .more = Sites are declared as `node.site`.

code-STORE_REFUSED = this chunk directory is not the one registered for its node
    .fix = create a new chunk directory on that node; an old one cannot be registered again
    .why = the directory was replaced, given up, or copied from another node.
    .more = The new directory fills itself from the other nodes. Chunks that lie there already are verified and kept.

code-RECEIPT_REFUSED = the node's storage receipt is for other chunks, or is outdated
    .fix = let that node verify its chunks again, and send the new receipt
    .why = a receipt is a node's confirmation that it stores certain chunks. This one covers other chunks, or the chunks were deleted after the node issued it.
    .more = Nodes do this by themselves.

code-TOO_MANY_UPLOADS = too many uploads are open in the cluster
    .fix = send it again when other uploads have ended
    .why = 1,024 uploads are open at the same time.
    .more = Abandoned uploads expire automatically.
    .detail = { code-TOO_MANY_UPLOADS }

code-STILL_IN_USE = this is still in use
    .fix = send it again when the patient's open uploads have ended
    .why = image data cannot be deleted while an open upload of the same patient may need it. Likewise, undoing an import cannot withdraw a patient who has other data or was merged.
    .more = Nodes retry the deletion of image data automatically.

code-CHUNK_OUT_OF_ORDER = chunks are missing before this one
    .fix = ask for the status of the upload, and resume from there
    .why = a chunk was lost on the way, or two programs send the same upload.
    .more = `UploadStatus` names the chunk that is next, as `next_sequence`.
    .detail = chunk { $sequence } arrived, but chunk { $next } was expected

code-CHUNK_LENGTH = the uploaded chunk has the wrong size
    .fix = send chunks of exactly 1 MiB; only the last may be smaller
    .why = each message of an upload carries exactly 1 MiB, except the last one. The total must not exceed the declared size.
    .detail = chunk { $sequence } has { $bytes } bytes instead of { $expected }

code-OTHER_BYTES = the chunk was sent before with other bytes
    .fix = abandon the upload and begin a new one: the file changed
    .why = the file changed between two tries, or an earlier chunk was refused.
    .detail = chunk { $sequence } was sent before with other bytes

code-OTHER_TYPE = the content is not what it was declared to be
    .fix = begin a new upload with the type that the file has
    .why = the file's first bytes show another type, or an unsupported one. Nodes accept JPEG, PNG, WebP, HEIC, TIFF, BMP and DICOM. Nothing was stored.
    .detail = the content was declared as { $declared }, but looks like { $found }

code-OTHER_DIGEST = the content does not match its SHA-256
    .fix = abandon the upload and begin a new one with the file as it is now
    .why = the file changed while it was sent, or the digest is of another file. Nothing is visible.

code-OTHER_SIZE = the upload's final size differs from its declared size
    .fix = abandon the upload and begin a new one with the right size
    .why = the size was declared at the beginning and cannot change.
    .detail = the upload ended with { $said } bytes, but { $declared } were declared

code-UPLOAD_INCOMPLETE = some chunks of the upload have not arrived
    .fix = ask for the status of the upload, and resume from there
    .why = the client finished the upload before sending the last chunk, or finished it on a node that lacks some chunks.
    .detail = only { $next } of { $chunks } chunks arrived

code-UPLOAD_TAKEN_OVER = a newer request has taken over this upload
    .fix = nothing, if you sent both; else ask for the status of the upload
    .why = only one request at a time may send the chunks of an upload, so the node ends the older one.

code-NO_THUMBNAIL = the image has no thumbnail
    .fix = read the image itself
    .why = nodes make none for DICOM, WebP, TIFF or BMP, for files above 32 MiB, or for pictures that they cannot decode. HEIC needs the package heif-thumbnailer, from Debian 13 or bookworm-backports.

code-NODE_DRAINED = the node is drained
    .fix = choose another node, or let it lead again: plantao node undrain
    .why = an operator ran `plantao node drain` or `plantao maintenance start` for it, which keeps the node from becoming leader.
    .detail = node { $node } is drained

code-TOO_FAR_AHEAD = the time is in the past, or too far ahead
    .fix = choose a future time: a pause lasts at most 24 hours, and a switchover can be scheduled up to 30 days ahead
    .why = a pause or a maintenance lasts 24 hours at most, a switchover is scheduled 30 days ahead at most.
    .more = To pause for longer, repeat the command later.

code-ALREADY_SCHEDULED = a switchover is scheduled already
    .fix = cancel the other one first: plantao switchover cancel
    .why = only one switchover can be scheduled at a time, and another operator may rely on the existing one. `plantao status` shows it.

code-NODE_WITHOUT_ROOT_KEY = the node holds no root key
    .fix = choose a unit's node; the off-site node leads when no other can
    .why = the off-site node leads only when no other node can, so it cannot be the preferred leader.
    .detail = node { $node } holds no root key

code-OTHER_MAINTENANCE = another node is under maintenance
    .fix = end that maintenance first, with the command that this prints: plantao status
    .why = the cluster allows the maintenance of one node at a time, because it counts on all the others meanwhile.
    .detail = node { $node } is under maintenance

code-TOO_FEW_VOTERS = too few voters would be left
    .fix = promote another node first, or give --allow-fewer-voters to be left with fewer than three
    .why = with fewer than three voters, the loss of a single one stops all writes.
    .more = The last voter can never be removed.
    .detail = { $voters } voters would be left

code-NODE_REMOVED = the node was removed from the cluster for good
    .fix = let the server join again as a new node: plantao member add
    .why = the cluster never reuses the number of a removed node, and no longer counts its copies of the data.
    .more = Its data directory must be empty.
    .detail = the node was removed from the cluster

code-NOTHING_STAGED = no membership change is staged
    .fix = name the change: plantao member promote, demote or remove
    .why = only versions up to 0.4.0 stage changes.

code-REPLACEMENT_UNDER_WAY = another node is taking the place of this one already
    .fix = wait until it has caught up, or find its id with plantao member list, and run plantao member remove ID --reason TEXT
    .why = a node has joined as the replacement of this one and is still copying the data.

code-LEVEL_TOO_LOW = this feature needs a newer data format than the cluster uses
    .fix = once every node runs the new version, end the upgrade: plantao upgrade status
    .why = until an upgrade is finalized, the cluster writes only data that the older version can read.
    .detail = this needs format level { $needs }, and the cluster is at level { $level }

code-MEMBER_TOO_OLD = a node has not confirmed that it can read the new data format
    .fix = upgrade and start that node, or remove it if it is gone for good: plantao upgrade status
    .why = a node joined, or its program was replaced, just after the cluster had checked the version of every node.
    .detail = node { $node } has not confirmed that it can read that format level

code-PROGRAM_TOO_OLD = the joining node runs a version that is too old for the cluster's data format
    .fix = install the version that the other nodes run, then join again: plantao upgrade status
    .why = the cluster's upgrade was finalized, and the new server has an older `plantaod`. The join token is still valid.
    .detail = the cluster is at format level { $needs }, and the node's program does not read it

code-DRILL_UNDER_WAY = another drill is running
    .fix = wait for its end: plantao drill list
    .why = the cluster runs one restore drill at a time. An operator or the monthly schedule has started one.

code-TOO_MANY_COPIES = the cluster already tracks the maximum of 100 backup copies
    .fix = remove those that are out of use from the list: plantao backup forget
    .why = every disk or bucket that has received a backup stays on the list until an operator removes it.

code-CERTIFICATE_ENDED = this certificate is permanently invalid
    .fix = issue a new certificate; for a node, use plantao member replace
    .why = the certificate was revoked, or it belongs to a node whose lease expired. Neither can be admitted again.

code-TOO_MANY_CERTIFICATES = the cluster already tracks the maximum of 10,000 certificates
    .fix = issue a certificate with --days, which needs no lease
    .why = the cluster keeps a list of the certificates that it has admitted, and that list is full.

code-ROTATION_UNDER_WAY = another key rotation is under way
    .fix = continue it with plantao keys rotate, or stop it with plantao keys cancel
    .why = only one rotation can run at a time, and an earlier one was neither finished nor cancelled.

code-OTHER_UNITS = the units of the cluster are not those that were approved
    .fix = remove lost nodes with plantao member remove, and start again
    .why = every member unit gets the new root key, so the operator must approve exactly the members.

code-STILL_A_MEMBER = this node or copy is still in use
    .fix = first run plantao member remove or plantao backup forget
    .why = an operator can declare a node or a copy destroyed only when the cluster no longer uses it.

code-WRONG_RECOVERY_KEY = the recovery key is wrong
    .fix = check the recovery key and type it again; plantao keys status shows whether the keys were rotated
    .why = the key is mistyped, belongs to another cluster, or was replaced by a key rotation.
    .detail = this is not the recovery key that was asked for

code-SIGN_IN_REFUSED = the sign-in was refused
    .fix = check what you typed and, with a code, the phone's clock; after ten failures, wait 15 minutes or ask a manager
    .why = the login, password or code is wrong, or the account is locked out or closed. The answer does not say which, so that it does not help somebody who is guessing.

code-NEEDS_SECOND_PERSON = a second person must confirm this
    .fix = ask another manager, the data protection officer or an operator
    .why = nobody may confirm their own sensitive request, so that one stolen account is not enough.

code-NO_SESSION = the session or invitation is not valid
    .fix = sign in again, or ask a manager for a new invitation
    .why = the session has expired or was ended, or the invitation has expired, was used or is not confirmed yet.

code-EMERGENCY_ACCESS = an emergency access waits for its review
    .fix = a manager or the data protection officer reads its reason on the web app's Pessoas page
    .why = a clinician declared an emergency to open a chart that they could not otherwise open. Another person must review each such access.

code-OTHER_PROPOSAL = this change of roles or units is no longer awaiting confirmation
    .fix = open the person again, and answer the current proposal
    .why = somebody has answered the proposal already, or has replaced it.

code-NEEDS_OWN_SESSION = this needs a signed-in person, not a certificate
    .fix = sign in to the web app with your own login, and do it there
    .why = one human can hold several certificates, so certificates do not prove that two people agree.

code-FIRST_PERSON_LEFT = the person who asked for this has left, or has lost the role
    .fix = reset the invited person to get a new link, or cancel the rotation and ask again
    .why = that person still holds the invitation's link or knows the new recovery key, so a confirmation would let them in.

code-NEEDS_MANAGER = only a manager or the recovery key can confirm this
    .fix = ask a manager, or run plantao person confirm LOGIN --ask-paper
    .why = a manager can give access to charts, and a restored backup does not know who has left the clinic since.

code-NEEDS_APPROVAL = the author of this provisional request lost their access before it was delivered
    .fix = a manager or a clinician applies or discards it: plantao pending
    .why = while the unit was cut off, the author was dismissed or lost that role or unit, or the certificate was revoked. The request waits as a pending item.

code-ALREADY_DELIVERED = this provisional request was already delivered
    .fix = check its result: plantao outbox result
    .why = the cluster decides each provisional request once, also if its outbox is imported again.

code-PENDING_CHANGED = the pending item is closed, or has changed
    .fix = check the list again: plantao pending
    .why = somebody else resolved the item, or the unit delivered further requests that belong to it.

code-IMPORT_CLOSED = the import was not announced, or is being undone
    .fix = start the import again; plantao import list shows those that were undone
    .why = an import takes writes from its announcement (NoteImport) until somebody begins its undo.

code-ID_RETRACTED = this id was retracted, or its import was undone
    .fix = run the import again: it then writes under a new id
    .why = a withdrawn item keeps its id, so the same item needs a new id to be imported again. CompareItems returns that id.

code-NOT_THIS_STEP = this is not the next step, or it has been taken already
    .fix = check the current state again
    .why = somebody has confirmed, cancelled or changed the erasure, the legal hold, the key rotation, the alert or the incident meanwhile. The delivery of a patient's copy is recorded only after its export.

code-STILL_WAITING = the waiting period is not over
    .fix = wait: the cluster takes this step by itself
    .why = erasures and key rotations have a waiting period, in which they can be cancelled. That period is not over, or a unit may still hold undelivered provisional work.

code-INCIDENT_INCOMPLETE = the record of this incident is incomplete, or closed
    .fix = record who was affected, and either both notifications or the decision not to notify
    .why = an incident record can be closed only when it is complete, including the follow-up to a preliminary notification. Once closed, it accepts only notes and the declaration to the ANPD.

code-NO_LEGAL_BASIS = no legal basis is recorded for data in this country
    .fix = record one first: plantao privacy residency basis --help
    .why = every node and every copy holds the data of all patients, and LGPD art. 33 lets it go abroad only on a legal basis.

code-NO_CLINICIAN = this person or certificate is not an active clinician
    .fix = name somebody who has the role of a clinician
    .why = the data protection officer may not read charts, so a clinician must export the copy of a patient's data.

code-WRONG_PASSWORD = the computer is not known, or the password of its account is wrong
    .fix = make a new script with plantao computer renew NAME, and install it
    .why = after `plantao computer renew`, the former password of the account stops working.

code-OTHER_REPOSITORY = this account belongs to another computer than this repository
    .fix = use the address that plantao computer add printed for this computer
    .why = each backup client has its own restic repository, and its account can access only that one.

code-FILE_NAME_MISMATCH = the bytes of the file do not match its name
    .fix = run the backup again; if this repeats, test the computer's memory
    .why = restic names each file by its SHA-256, and the node compares the two.

code-APPEND_ONLY = this account can only add files
    .fix = an operator allows deleting for an hour with plantao computer prune
    .why = this keeps ransomware on the computer from deleting its backups.

code-QUOTA_FULL = the quota of this computer is full
    .fix = raise it with plantao computer set --quota
    .why = each computer has a limit on the space for its backups. Deleted files still count for 30 days.

code-TOO_MANY_KEYS_OR_LOCKS = the repository has too many keys or locks
    .fix = run restic unlock, or remove keys with restic key remove
    .why = a repository has at most 16 keys and 256 locks.

code-ACCOUNT_EXPIRED = a key rotation has invalidated this computer's backup account
    .fix = run plantao computer renew, and install the new script on the computer
    .why = a key rotation invalidates the password of every backup account, because the old passwords may have leaked with the old keys.

code-COMPUTER_REMOVED = this computer was removed
    .fix = bring it back with plantao computer undelete, or choose another name
    .why = its name stays taken for 30 days, until the cluster deletes its backups.

code-TOO_MANY_COMPUTERS = the cluster already backs up the maximum of 500 computers
    .fix = remove computers that are out of use; their names are free after 30 days
    .why = a cluster backs up at most 500 computers, and a removed computer still counts for 30 days.

code-HANDOVER_UNCONFIRMED = no manager has approved the release of these backup passwords
    .fix = ask again, and have a manager confirm it on the web app's Proteção page
    .why = a computer's backup passwords open all its files, so a manager must approve their release. An approval is valid once, for one day, and only for the operator who asked.

code-NO_SUCH_FILE = the repository has no such file
    .fix = if restic deleted it, bring it back with plantao computer undelete
    .why = restic asked for a file that was never uploaded, or that was deleted.

code-ONLY_READS = this address is a read-only view of the repository at an earlier time
    .fix = run restic with --no-lock
    .why = the address of plantao computer restore --at is only for reading, and restic tried to write a lock or another file.

code-SECOND_WRITER = another computer has installed the backup script under this name, so the backups of this one do not count
    .fix = turn this backup off, add this computer under a name of its own, or install the script here again
    .why = only the last installation of each name counts, so that a restore does not give the files of an old computer.

code-NO_ROOT_KEY = this node has no root key, so it cannot decrypt patient data
    .fix = ask a unit's node, or restart this node with its key file (slots.root)
    .why = an off-site node never has the root key. A unit's node lacks it if the key file in `slots.root` was missing at startup. The node still votes and replicates.
    .more = Restart the node once its key file is back. If the key is lost, stop the node and run `plantaod unseal` with the recovery key.

code-MISSED_ROTATION = this unit missed a key rotation, and cannot decrypt patient data
    .fix = another unit gives it the new key by itself; if none that has it runs, type the new recovery key on this server: systemctl stop plantaod && plantaod unseal && systemctl start plantaod
    .why = the keys were changed while it was away. A restart does not help. It still votes and replicates.

code-UNAVAILABLE = no leader answers, or this node lags too far
    .fix = send it again in a moment, to this or another node; look: plantao status
    .why = an election is under way, or no majority of the voters reach each other.
    .more = Reads of the agenda with `local` consistency go on.

code-TOO_STALE = this node's data is staler than the read allows
    .fix = allow staler data, ask another node, or read without --stale
    .why = the `local` read set a maximum staleness, and this node has been without a leader for longer than that.
    .advice = allow staler data, ask another node, or use a linearizable read
    .detail = this node heard from a leader { $age_ms } ms ago, more than the { $bound_ms } ms that are allowed

code-BUSY = too many requests are under way
    .fix = send it again after a short pause
    .why = the node has reached its limit of concurrent requests, `limits.requests`. It did not process this one.

code-WRITE_UNKNOWN = it is not known whether the request takes effect
    .fix = send it again with the same request id: it is done at most once
    .why = the leader's answer was lost. The request may have been applied, or may still be.
    .more = Never treat it as "did not happen".

code-DISKS_FULL = the disks of a majority of the nodes are nearly full: nothing is written until there is room
    .fix = free space on these nodes, or give them larger disks; writes resume automatically
    .why = a write needs a majority of the voters, and too many of them have less free space than `storage.reserve`. This write was not applied. Reads continue.
    .more = `plantao status` and `plantao doctor` name these nodes.
    .detail = the disks of { $low } of { $voters } nodes are nearly full: nothing is written until there is room

code-MEMBER_VERIFIES = the node is still verifying its data after a start
    .fix = wait; meanwhile it votes and passes requests on to another node
    .why = a node checks its whole database after each start, which can take some seconds. Meanwhile it votes, stores log entries and forwards client requests, but no other node could take this one, so it was not applied. The node refuses operators' commands until the check ends. `plantao status` on another node shows the progress.

code-INDEXING = this node is still building its patient search index after its start
    .fix = search again in a minute, or ask another node
    .why = the index of names and telephones lives in memory only, so a node builds it after each start. That takes about 5 s for 100,000 patients. Everything else works meanwhile.

code-LEVEL_NOT_SERVED = the data is at an old format level, which this node does not serve yet
    .fix = upgrade and start every node, or go back to the former version, upgrade to 0.4.0 and finalize there: plantao upgrade status
    .why = the cluster never finalized version 0.4.0. While a node runs another version or does not answer, the level stays, and you can go back. Once all answer with this version, the leader raises the level to 7.

code-NEEDS_MAJORITY = this node is cut off from the cluster, and cannot accept this request provisionally
    .fix = use the node of another unit, or wait; plantao status names the cause
    .why = a node without a majority takes only the daily work of its own unit. A link may be down, or disks may be full or hang. Nothing was done.
    .detail = this needs the other units, and this unit is cut off from them

code-OUTBOX_FULL = the outbox of this node is full, or its disk fails
    .fix = write on paper; restore the link, and check the disk: plantao outbox
    .why = an outbox holds at most 20,000 requests, 64 MiB of requests and 2 GiB of files. Nothing was done, and the requests that wait are kept.
    .detail = the outbox of this node { $why }

code-CUT_OFF_TOO_LONG = this node has been cut off for too long to take provisional work
    .fix = have a manager extend the time limit on the web app's “Posso atender?” page, or write on paper; restore the node's link
    .why = the limit is `outbox.accept_for`, 72 hours by default. Up to 30 days with the server off do not count. Nothing was done, and the requests that wait are kept.
    .detail = this unit has been cut off for too long to take provisional work

code-PROVISIONAL_WORK_EXTENDED = a manager extended a unit's provisional work
    .fix = check the web app's Pendências page
    .why = a cut-off unit may work provisionally only for a limited time, and a manager extended it. People whose access was ended elsewhere could sign in at that unit for longer.

code-VOTE_MOVED = the leader moved a vote to another node
    .fix = see who votes with plantao member list
    .why = a voter stopped answering, or one site had a majority of the votes. The cluster promoted a learner in order to tolerate another failure. The former voter still receives all data.

code-UNDELIVERED_WORK = provisional work exists only on this node
    .fix = restore its link if that is down, and keep its disk: plantao outbox
    .why = the node took work while it was cut off, or an operator imported an outbox. The node delivers that work by itself while it has a majority.

code-PENDING_ITEMS = pending items are waiting for a decision by staff
    .fix = ask the unit to open the web app's Pendências page; the list is in: plantao pending
    .why = the cluster could not apply some provisional work, or a unit's node was removed while it was silent.

code-MIRROR_FAILS = the mirror of the outbox cannot be written
    .fix = check the disk and the permissions of outbox.mirror
    .why = the mirror's disk is missing, full or failing. The node still takes provisional work, on one disk only.

code-OUTBOX_CLOSED = this node no longer accepts provisional work
    .fix = plantao outbox shows the reason: restore its link, or repair its disk
    .why = its outbox is full or its disk fails (PLT-2111), or it has been cut off for too long (PLT-2112).

code-OUTBOX_UNREAD = the outbox of this node is still loading, or cannot be read
    .fix = if this lasts, check the disk and the owner of the folder outbox in the data directory; do not delete it
    .why = a node reads its outbox after each start. Until it has, it takes no provisional work and delivers none, and its counts are zero although work may wait there. The node's log has the reason.

code-JOURNAL_FULL = the read audit journal is full
    .fix = restore the connection to the other nodes; the agenda is still readable
    .why = the node logs each read of a record locally before it answers, and later sends these entries to the audit trail. It has been cut off for so long that they have reached `limits.journal`.

code-JOURNAL_BROKEN = the read audit journal cannot be written
    .fix = check this node's log and disk; ask another node meanwhile
    .why = the node's disk is full or failing. The node shows no record unless it can first log the read for the audit trail.

code-CERTIFICATE_ENDS = this node's certificate is in the last third of its lifetime, or has expired
    .fix = renew it: plantao pki renew --nodes
    .why = nobody has renewed it. The other nodes refuse this node once the certificate has expired.
    .more = The node takes the new certificate without a restart.

code-CERTIFICATE_UNUSED = the node rejected its new certificate files
    .fix = correct the files; the node keeps using the old ones
    .why = the files are damaged, expired, do not belong together, or are readable by other users.

code-MEMBER_SILENT = a node does not answer
    .fix = check that node and the link to it
    .why = its server is off, the service has stopped, or the link to it is down.

code-MEMBER_BEHIND = a node is behind
    .fix = it catches up by itself; check its link if it does not
    .why = it was away, or its link or disk is slower than the writes.

code-LINK_CUT = a link between two nodes is cut
    .fix = check the internet links, the VPN and the firewall between the two
    .why = both nodes are running, but one has not reached the other for five seconds. Work continues through a third node, which relays the traffic or becomes leader.
    .more = Try it from the node that does not reach the other: `nc -vz HOST PORT` with the other's peer address, which `plantao status -o wide` shows.

code-DISK_LOW = a node's disk is nearly full
    .fix = free space there, or give it a larger disk; its node resumes automatically
    .why = its data disk has less free space than `storage.reserve`. The node hands leadership to another node and makes no snapshots. Below a quarter of the reserve, it stops storing new writes but still answers reads.

code-TASK_FAILED = a background task of a node failed
    .fix = find the error line with the task's name in that node's log and report it; restart the node if it fails again and again
    .why = this is a bug in Plantão. The node restarts the task after a delay of up to a minute. `plantao status` warns for a day after the last failure.

code-DISK_HANGS = a node's disk hangs or refuses writes
    .fix = look for disk errors on that server: journalctl -k; its node resumes automatically when the disk works again
    .why = a disk write has failed, or has hung for five seconds. The node gives up leadership, no longer counts towards fault tolerance, and forwards requests to another unit's node. If none can take a request, the node refuses it with this code and does not apply it.

code-WRITES_STALL = writes are not confirmed, although a node leads
    .fix = repair the disks and start the nodes that the other warnings name; units with a sound disk work provisionally
    .why = too few voters answer and have a sound disk, or entries have waited for five seconds without progress.

code-NAME_FAILS = a node cannot look up the name of another
    .fix = check that server's name servers (resolvectl status), and the DNS record of the name
    .why = DNS returns no address for the name, and the last known address does not answer.

code-TIME_AHEAD = the cluster's time is ahead of the clocks
    .fix = writes continue; look for what set the clocks wrong: timedatectl timesync-status
    .why = all nodes were started while their clocks were ahead. Cluster time never goes back, so it stands still until the clocks catch up, and the audit trail shows that future time. From format level 6, consents, sessions, lockouts, join tokens and access to charts still expire by the real clocks. At lower levels, consents may expire early and join tokens late.
    .more = Look at the hardware clock and its battery too.

code-CLOCK_BEHIND = a server's clock is far behind
    .fix = set it (timedatectl), and replace its battery if that happens after each power cut
    .why = the clock is at least an hour behind the last time that the cluster confirmed. The node and the web app count from that confirmed time instead.

code-LEASE_LAPSED = a node was offline for so long that the lease of its certificate has expired
    .fix = bring it back as a new member: plantao member replace NAME --invite --reason lease
    .why = the other nodes refuse a server that has had no contact for months. Repairing its link does not help.

code-RELAY_LOST = the relay through which the units reach each other is down
    .fix = check this unit's internet link, then restart the relay's server; if that is lost, replace it with plantaod relay and plantao member replace; do not use quorum recover
    .why = units behind NAT connect through a server with a public address. That server does not answer, or a temporary relay is running in its place.

code-OLD_COPY_STARTED = a node's data directory was rolled back, so the node is excluded from the cluster
    .fix = add it again as a new member: plantao member replace NODE --invite --reason TEXT
    .why = somebody restored the directory from a backup or a disk snapshot, so it lacks log entries, a vote or a restart that the other nodes have seen. The node keeps running, but neither votes nor leads.
    .more = The warning has the whole command.

code-TWIN_RUNS = two servers run as one node
    .fix = switch off the server that should not run
    .why = a server was cloned after its node joined. The cluster keeps the one that connected first and refuses the other. The warning names both addresses.

code-OUTVOTED = this disk holds acknowledged writes that the other nodes have lost: keep it
    .fix = stop this node and copy its data directory to another disk; then rescue its data with plantaod extract
    .why = most nodes were rolled back to an older state while this node was offline. Those writes may exist nowhere else. The node keeps running, but neither votes nor leads.

code-DATA_DIFFER = two nodes hold different data, and no majority decides between them
    .fix = start the nodes that are off; if this lasts, keep both disks and choose the node whose data stay
    .why = somebody has rolled back the disks of some nodes. Both nodes go on serving, so units may show different agendas.
    .more = Stop the other node, rescue its data with `plantaod extract`, and replace it with `plantao member replace`. If no majority is left without it, run `plantao quorum recover` first.

code-ARCHIVE_LOST = files of a node's archive were deleted, and it has begun a new archive
    .fix = find out who deleted the folder archive; plantao backup status shows the periods that can still be restored
    .why = only other nodes and backup copies can restore the earlier periods. The warning ends after a day.

code-ARCHIVE_PAUSED = the archive of a node is paused for lack of space
    .fix = free space on that node; its archive continues by itself, perhaps with a gap
    .why = the disk is nearly full, so the node stops writing its backup archive and leaves the remaining space to the clinic's work.

code-ARCHIVE_FAILS = the archive of a node cannot be written
    .fix = look for "the archive stands still" in that node's log, and check its disk
    .why = a write to the backup archive failed, usually because of a disk error or wrong permissions. The newest changes are missing from this node's archive.

code-ARCHIVE_TOO_LARGE = the archive of a node is larger than its limit
    .fix = check the free space of that node, then raise archive.size_max
    .why = the node always keeps the last 30 days, even if they need more space than `archive.size_max`.

code-COPY_LATE = a backup disk or bucket has not been updated for 31 days
    .fix = plug it in and run plantao backup attach DIR; if it is out of use, plantao backup forget ID
    .why = no backup to it has finished in that time. A restore from it would lack everything since its last backup.

code-DRILL_FAILED = a restore drill failed
    .fix = plantao drill list shows why; remove the cause and run the drill again
    .why = the test restore did not finish, or its result differed from the live data. A real restore could fail in the same way.

code-COPY_FAILED = the last backup or check of a disk or bucket failed
    .fix = run plantao backup attach for that copy to see why, and remove the cause
    .why = the backup command reported an error, such as a full or unplugged disk or an unreachable bucket, or a check found damaged or lost files. That copy may not restore the newest data.

code-BUCKET_LATE = a bucket was not updated for almost two days
    .fix = check the timer that runs plantao backup attach each day; if the bucket is out of use, plantao backup forget ID
    .why = a bucket should receive a backup every day. Its timer has not run, or the backup keeps failing.

code-DISK_STAYS_PLUGGED = a backup disk stays plugged in
    .fix = unplug it after each backup, because ransomware reaches a disk that is plugged in
    .why = nobody unplugged the disk after its backup, so it is not an offline copy.

code-IMAGES_AWAITED = the images and the computers' backups have not been restored yet
    .fix = keep the backup disk or bucket, and run plantao backup restore-images with it
    .why = the cluster was restored with `--images-later`. Until the command has ended, the missing images do not open.

code-MONITOR_UNREACHED = the leader cannot send its heartbeat to the external monitor
    .fix = check its URL and the leader's firewall, then repeat: plantao notice set --monitor URL
    .why = the leader requests the monitor's URL regularly, so that the monitor notices when the whole cluster is down. The last request failed.

code-NOTICES_WAIT = the mail server has not accepted some notices
    .fix = see why: plantao notice test
    .why = the mail server is unreachable, or rejects the login, the sender or the recipients. Those alerts have not been delivered.

code-PAGE_SILENT = a web app has stopped, or cannot use its node
    .fix = on its server, see why: journalctl -u plantao-web; if it is gone on purpose: plantao notice retire-page --help
    .why = `plantao-web` has stopped contacting its node. It is not running, or one of the two rejects the other's certificate.

code-MANAGER_ENDED = the access of a manager was ended
    .fix = make sure that this was agreed; the audit trail shows who did it
    .why = managers approve sensitive actions, so the cluster reports every removal of a manager.

code-MANAGER_RESET = a manager's password and authenticator were reset
    .fix = make sure that this manager asked for it; the audit trail shows who did it
    .why = the cluster reports every such reset, because somebody could use one to take over a manager's account.

code-MAIL_CHANGED = the mail settings were changed, or e-mail was turned off
    .fix = make sure that this was agreed; see the settings: plantao notice show
    .why = the cluster reports every such change, because an intruder could use one to silence the alerts.

code-NO_STOPPED_WEB_APP = this node has no stopped web app
    .fix = stop the web app first: systemctl disable --now plantao-web
    .why = `plantao notice retire-page` only removes a web app that the node reports as down.

code-IMPORT_LATE = a regular import is late, and the stored data is not affected
    .fix = check the other software's export and the timer of the import: plantao import list
    .why = the newest imported export is older than one and a half times the expected interval. Plantão lacks the other software's latest changes.

code-IMPORT_INCOMPLETE = the last unattended import of a source left rows or files out, or one of its tables has stopped arriving
    .fix = repeat that import with --dry-run to see what stays out and why; if you have retired the source, end the warning with: plantao import --source NAME --every 0
    .why = the export has invalid or ambiguous rows, or lacks a table that it used to have. Nobody reads the report of a scheduled import, so the cluster warns.

code-MANAGER_DUTIES_CHANGED = a manager's roles or units were changed, or a person changed their own
    .fix = make sure that this was agreed: plantao person list; the audit trail shows who asked and who confirmed
    .why = the cluster reports these changes, because they can give somebody more access or remove a person who approves sensitive actions.

code-ROTATION_RUNS = a key rotation is under way
    .fix = see what it waits for: plantao keys status; if it was not agreed: plantao keys cancel
    .why = an operator ran `plantao keys rotate`, and the rotation has not finished. It may be waiting for a confirmation, for its waiting period to end, or for a node.

code-RECOVERY_KEY_UNCHECKED = nobody has typed the recovery key for more than a year
    .fix = fetch the recovery key and type it: plantao keys check-paper
    .why = no backup can be restored without the recovery key, and you can replace a lost key only while the cluster works.

code-ERASURES_UNCHECKED = the cluster was restored or recovered, and nobody has checked the erasure list
    .fix = on the web app's Privacidade page, the data protection officer loads the newest list, or confirms that none is newer
    .why = a backup does not contain the erasures made after it, so erased patients may be back.

code-OLD_AUTHENTICATORS = some authenticators are older than the last key rotation
    .fix = a manager resets these people on the web app's Pessoas page; see who they are: plantao keys status
    .why = the holder of the former keys can compute their codes, so they let nobody in from outside the clinic. Resetting somebody who approved a waiting erasure cancels it; request it again.

code-PURGE_OVERDUE = the files of this node may still hold keys that were destroyed
    .fix = check its free space and its archive, and look for "the purge is repeated" in its log: journalctl -u plantaod
    .why = after an erasure or a key rotation, each node rewrites its files, which needs space for a second copy of its database. This node has not finished within six hours, and keeps trying.

code-ROTATION_EVENT = a key rotation was proposed, is waiting, was cancelled or has taken effect
    .fix = make sure that this was agreed: plantao keys status; before the switch, plantao keys cancel stops it
    .why = a rotation replaces the recovery key. The cluster reports each step, so that the clinic can stop a rotation that it did not agree to.

code-ERASURE_EVENT = an erasure of patients was requested, is waiting, was cancelled or was carried out
    .fix = make sure that this was agreed: plantao erasure list; keep the erasure list if the e-mail has one attached
    .why = an erasure cannot be undone. The cluster reports each step, so that the clinic can cancel a wrong one in time.

code-COMPUTER_LATE = the protected backup of a computer is late
    .fix = plantao computer list shows whether the backup is missing or waits for a link
    .why = a backup counts as protected once two sites store it. The newest such backup is older than one and a half times the computer's backup interval.

code-COMPUTER_DAMAGED = files of a computer's backups were lost, so none of them is protected
    .fix = run plantao computer repair with the computer's name, and follow its steps
    .why = while restic's index names the lost files, new backups rely on them too.

code-COMPUTER_EXPIRED = a computer cannot make backups since the key rotation
    .fix = run plantao computer renew with the computer's name, and install the new script on it
    .why = a key rotation invalidates the password of every backup account.

code-COMPUTER_FAILED = the last backup of a computer failed
    .fix = read the log of the script on that computer
    .why = the script reported a failure, such as a failed or empty dump, a missing folder or an unreadable file.

code-QUOTA_NEARLY_USED = the backups of a computer have used 90 % of their quota
    .fix = raise it with plantao computer set --quota, or prune; deleted files still use quota for 30 days
    .why = backups accumulate until somebody prunes them. Once the quota is full, this computer's backups fail.

code-COMPUTER_EVENT = the passwords of a computer were asked for or handed over, a computer was removed, or pruning was allowed
    .fix = make sure that this was agreed: plantao audit list --module backups
    .why = the cluster reports these actions, because they let somebody read or delete a computer's backups.

code-COMPUTER_TWICE = two computers back up under one name
    .fix = turn off the backup of the old computer, or add it under another name: plantao computer add
    .why = only the backups of the computer on which the script was installed last count. The warning ends two days after the other's last backup, or two periods if that is longer.

code-GATEWAY_UNREACHED = a unit cannot reach the failover gateway
    .fix = check the DNS record of that name, and the firewalls of this unit and of the off-site node
    .why = the unit's test connection to the gateway's DNS name failed. If this unit's server fails, its staff may be unable to continue through another unit.

code-GATEWAY_FOREIGN = a server with an unknown certificate answers at the gateway's DNS name
    .fix = somebody may be able to read passwords: run plantao gateway close, then check the DNS record and the off-site node
    .why = the name points to another server, or somebody is intercepting the connection.

code-GATEWAY_LACKS_CAA = the gateway's CAA records let others get a certificate
    .fix = put back the record that plantao gateway show prints
    .why = the DNS record that restricts certificates for this name to the cluster's own account was changed or removed. Somebody else with a certificate could impersonate the gateway.

code-GATEWAY_CERTIFICATE_ENDS = the gateway's certificate expires soon
    .fix = repeat plantao gateway open to renew it or to see why the renewal fails
    .why = automatic renewal has failed, or you supplied the certificate yourself and must replace it. Browsers refuse the gateway once it has expired.

code-GATEWAY_KEY_EXPOSED = the gateway's private key has not been replaced since the key rotation
    .fix = repeat plantao gateway open, which replaces the key and the account
    .why = a key rotation does not replace the gateway's TLS key, so a stolen or removed server may still hold it.

code-BROWSERS_SUSPENDED = browsers of a removed or blocked node cannot use the gateway
    .fix = a manager confirms or ends each of them on the web app's Proteção page
    .why = those browsers were enrolled by a node that may have been stolen, so the gateway suspends them until a manager recognises them.

code-GATEWAY_PORT_TAKEN = the off-site node cannot open one of the gateway's ports
    .fix = stop the program that uses the port; a port below 1024 needs CAP_NET_BIND_SERVICE
    .why = another program is listening on that port, or the node lacks the permission to bind it.

code-GATEWAY_EVENT = the failover gateway was turned on, turned off or used
    .fix = make sure that this was agreed: plantao gateway show; the web app's Proteção page lists the browsers
    .why = the gateway makes the web app reachable from the internet, so the cluster reports changes to it. Its use usually means that a unit's server was unavailable.

code-PROGRAM_EVENT = the access of a program was asked for, confirmed or ended
    .fix = make sure that this was agreed: the web app's Pessoas page lists the programs
    .why = an integrated program can access patient data without a person signing in, so the cluster reports every change to its access.

code-NO_UNLOCK_SERVER = no other node can unlock this server automatically
    .fix = add or restart a node at another site that this one can connect to; until then, somebody must type the unlock code after each power cut
    .why = after a restart, a locked server needs an unlock server at another site to decrypt its keys. This server has none.

code-OPENING_REFUSED = the cluster refuses to unlock a server automatically
    .fix = if it is in its unit: plantao lock allow NAME; if it was stolen: plantao member remove NAME --now --reason theft
    .why = the server may have been stolen: it is behind another router, was offline for longer than `lock.open_within`, or somebody blocked its automatic unlocking.

code-OPERATORS_LOCKED_IN = all operators' credentials are stored on locked servers
    .fix = get access on another computer: plantao context setup --help
    .why = if such a server is stolen or stays locked, its credentials are unavailable just when an operator needs them.

code-UNLOCK_CODE_UNCHECKED = this server's unlock code has not been checked for six months
    .fix = type it in the unit's web app, at /cartao; if it is lost: plantaod lock --new-card
    .why = the unit needs the code when automatic unlocking fails, for example after a power cut without internet. The check proves that the unit still has it.

code-LOCK_FAULT = this server's lock has a fault
    .fix = run plantaod lock on that server: it repairs the fault, or says how to
    .why = the locking was not finished, the unlock service is not running, or a key is unprotected on the disk. The warning says what is wrong.

code-CANNOT_STORE_IMAGES = this node cannot store images at the moment
    .fix = ask another node; this one's log says what is wrong with its chunk directory
    .why = the directory is lost and not registered again yet, a sync of its disk failed, or it could not be opened.
    .more = Look for disk errors in the system's journal, then restart that node.

code-CHUNK_DISK_FULL = the disk of this node's chunk directory is full
    .fix = free space on the disk of chunks.directory, or ask another node meanwhile
    .why = storing the image would leave less free space than `chunks.reserve`. The node keeps no partial file, and still serves other requests.
    .more = Or move `chunks.directory` to a larger disk.

code-TOO_MANY_TRANSFERS = this node is transferring too many images
    .fix = send it again after a short pause, or ask another node
    .why = a node limits concurrent image uploads and downloads, so that it does not run out of memory.

code-NO_GOOD_COPY = no good copy of a part of the image can be reached
    .fix = send it again in a moment; `plantao copies` shows where the copies are
    .why = every node that has a good copy is down or cut off.
    .more = `plantao image verify` says which node has what.

code-NOT_RESTORED = the file has not been restored from the backup yet
    .fix = ask an operator to run plantao backup restore-images DIR
    .why = the cluster was restored with `--images-later` (PLT-2339).

code-NO_ROOM_FOR_BACKUPS = the disk of this node has no more room for backups
    .fix = give the node a larger disk, or back up less; chunks.backup_reserve stays free for the clinic's own data
    .why = the node refuses computers' backups before its disk is full, so that the agenda, the charts and images keep working.

code-NOT_LEADER = this node does not lead
    .fix = check who leads, and ask that one: plantao status
    .why = only the leader can hand over leadership. Another node is the leader, or there is none.

code-NOT_VOTER = the node is not a voter
    .fix = choose a voter: plantao status
    .why = the node is a learner or is not a member, so it cannot be elected leader.

code-NODE_SILENT = the node does not answer
    .fix = check that node and the link to it, or choose another
    .why = it has not answered the leader's last heartbeats. A transfer to it would stop writes for a whole election.

code-NODE_BEHIND = the node is behind
    .fix = wait until it has caught up, or choose another
    .why = the node lacks too many log entries to become leader without delaying writes.

code-NO_CANDIDATE = no other voter is reachable and caught up
    .fix = bring another voter back: plantao status
    .why = leadership can move only to a voter that answers and has the latest writes.

code-TIMED_OUT = the node did not take over in time
    .fix = check who leads, then try again: plantao status
    .why = the leader asked the node to take over, but it did not become leader before the timeout. An election may be under way.

code-REPLICATION_STOPPED = replication has stopped on this node
    .fix = check this node's log; ask another node
    .why = the node's Raft log or database has failed, and the process is about to exit.

code-OTHER_LEADER = another node leads
    .fix = look again, the plan was for another leader: plantao status
    .why = the leader changed after the command was planned: through an election, another operator, or a handover that another voter won.
    .detail = node { $expected } does not lead, node { $actual } does

code-LAST_VOTER = it is the last voter that is not drained
    .fix = undrain another one first: plantao node undrain
    .why = a drained node does not lead, so draining this one would leave no node to be the leader.
    .detail = node { $node } is the last voter that is not drained

code-LEADER_HEARD = the cluster still has a working leader
    .fix = use plantao switchover; if that node is degraded, stop it first, then repeat
    .why = a failover is for a cluster without a leader. Voters that still receive the leader's heartbeats would not elect another node.
    .detail = node { $leader } is the leader and still answers

code-NO_MAJORITY = the node reaches too few voters
    .fix = bring voters back or repair the links to them: plantao status
    .why = a node needs the votes of a majority to become leader.
    .more = If a majority is gone for good: `plantao quorum recover`.
    .detail = only { $reached } of { $voters } voters are reachable: a majority is needed

code-NOT_ELECTED = the node was not elected
    .fix = choose the voter with the highest index: plantao status -o wide
    .why = another voter has more of the log, or a majority did not answer within five elections.
    .detail = node { $node } was not elected: another voter has more of the log, or the votes came too late

code-OTHER_NODE = the address is another node's
    .fix = correct the admin addresses of the context
    .why = the context's admin addresses are mixed up, or an address was given to another node.
    .detail = this is node { $node }, not node { $wanted }

code-CLOCK_OFF = the node's clock is wrong
    .fix = set that computer's clock (plantao doctor), or choose another node
    .why = its clock differs from the majority's by more than `raft.clock_skew_max`; it would have to hand over again at once.

code-NODE_NEEDED = the others cannot carry on without this node, or it would not start again
    .fix = repair what plantao status reports; or choose an hour without patients, and add --force
    .why = while its server is off, no majority would confirm writes, a node would lose its relay, or no unit could open patient data. Or the node has found that it would not start again.
    .majority = without { $node }, no majority of the voters would work and reach each other
    .relay = without { $node }, these would lose contact with the cluster: { $others }
    .unit = without { $node }, no unit could open patient data
    .removal = the units reach each other only through { $name }
    .removal-fix = first add another server with a public address: plantao member add NAME --off-site; or give member replace that address with --call

code-NO_QUORUM = too few of the remaining voters answer
    .fix = restart the voters that do not answer, or demote them first; if a voter is under maintenance, end that maintenance
    .why = after this membership change the cluster would have no majority, and all writes would stop.
    .detail = of the { $voters } remaining voters, only { $answering } answer
    .maintenance = after this change the cluster would depend on { $name }, which is under maintenance and may be switched off; keep it running, and first run plantao maintenance stop { $name }

code-MEMBER_CHANGE_UNDER_WAY = another membership change is still under way
    .fix = wait until it is done: plantao member diff shows its steps
    .why = the cluster makes one membership change at a time. Another operator has started one, or a node has just joined.
    .more = Look again before you repeat your own change.

code-NEW_VOTER_SILENT = the node does not answer, so it cannot become a voter
    .fix = start that node, or check the link to it, and try again
    .why = an unreachable voter cannot confirm writes, but counts when the size of the majority is calculated.
    .detail = node { $node } does not answer, so it cannot become a voter

code-NO_SUCCESSOR = the change would remove the leader, and no other voter can take over now
    .fix = wait until another voter has caught up, and try again
    .why = the leader must hand over first, and every remaining voter is unreachable or behind.
    .detail = node { $node } is the leader, and no remaining voter can take over now

code-NAME_IN_USE = another node already has this name
    .fix = give the new node another node.name, or replace the old one: plantao member replace
    .why = commands such as `switchover --to` identify nodes by name, so names must be unique. The join token is still valid.
    .more = Issue the certificate for the new name too. To take the old node's place, join with a token of `plantao member replace`.

code-LOSES_FILES = the removal would leave files without a copy
    .fix = start the nodes that are off and remove it without --now, or add --accept-loss
    .why = no other node that answers has these images, documents or backups of computers.
    .more = If you accept the loss, keep the node's disk and the backups. `plantao backup restore-images` brings the files back from them.
    .detail = the removal would leave { $files } files without a copy

code-VERSION_UNKNOWN = a node does not answer, so its version is unknown
    .fix = start that node; if it is gone for good, remove it: plantao member remove
    .why = the format level is raised only when every node of the cluster, learners too, says that it reads the new one.
    .detail = { $name } (node { $node }) does not answer, so its version is unknown

code-NODE_TOO_OLD = a node runs a program that does not read this format level
    .fix = install the new version there and restart it, and see that upgrade.level_max is not set: plantao upgrade status
    .why = it was not upgraded or not restarted yet, or `upgrade.level_max` holds it back.
    .detail = { $name } (node { $node }) runs plantaod { $version }, which reads up to format level { $newest }, not { $to }

code-MAJORITY_MAY_LIVE = a majority of the voters may still answer
    .fix = wait for a leader; why there is none: plantao status --stale, plantao doctor
    .why = `quorum recover` can lose data, so the node refuses it while a leader exists or enough voters answer to elect one.
    .detail = { $answering } of { $voters } voters answer: a majority may elect a leader by itself

code-NEWER_SURVIVOR = another surviving node has newer data than this node
    .fix = recover from that node instead: plantao quorum recover --keep
    .why = a voter that answers has applied entries that this node's log does not have. They would be lost without need.
    .detail = { $name } (node { $node }) answers and has applied up to entry { $applied }, and this node's log ends at { $last }

code-OTHER_CLUSTER_CONFIRMED = the name that you confirmed belongs to another cluster or node
    .fix = check which cluster and node they are: plantao status --stale
    .why = the request names another cluster or node than the one that was asked. Nothing was changed.
    .detail = this is node { $node } of the cluster { $cluster }, but you confirmed another name

code-ALREADY_RECOVERING = the node is already restarting for a quorum recovery
    .fix = follow it: plantao status --stale
    .why = a second `quorum recover` came while the first is carried out.
    .detail = this node is already restarting for a quorum recovery

code-STILL_TO_COME = this time is in the future
    .fix = give a time in the past
    .why = the command needs the data as it was at a past time. The date, the time zone or this computer's clock is probably wrong.
    .detail = this time is in the future: the cluster's clocks say { $now }

code-OTHER_PLAN = the plan is not the one that was shown: something changed meanwhile
    .fix = check the new plan, then apply that one: plantao undo plan
    .why = an undo applies only the plan that you reviewed, and somebody has changed the affected data since then.

code-NO_COPY = this node finds no copy of the archive to restore from
    .fix = plug the disk into this node's server and name it with --from; the node's user must be able to read it
    .why = the ransomware drill restores from the copy in `--from` or `drills.copy`, or else from the one used last. That disk or bucket is unplugged, unreadable or empty.

code-CERTIFICATE_REVOKED = this node's certificate is revoked
    .fix = issue another where the CA is kept: plantao pki issue
    .why = the revocation list in force names it. The other nodes refuse this one.

code-REVOCATIONS_FAIL = the revocation list needs attention
    .fix = sign and send another: plantao pki crl --push
    .why = its file is damaged, missing, expired, signed by another CA, or older than the list in use. The node keeps enforcing the last valid list.

code-NOT_REQUESTED = the node is not waiting for a new certificate
    .fix = repeat: plantao pki renew --nodes
    .why = the request was answered already, or the node started again since and forgot the key. Nothing changed.
    .detail = this node has no open certificate signing request

code-CERTIFICATE_REFUSED = the certificate is refused
    .fix = have the node's own request signed by the CA of this cluster
    .why = the certificate is for another key or node, is from an untrusted CA, is revoked, or expires no later than the current one. Nothing changed.
    .revoked = the certificate is revoked
    .not-longer = the certificate expires no later than the one in use
    .certificate = { code-CERTIFICATE_REFUSED }

code-ROOTS_REFUSED = the root certificates are refused
    .fix = send the root of the certificates in use as well: plantao pki rotate-ca start
    .why = none of the new root certificates has signed this node's own certificate. Nothing changed.
    .detail = the root certificates are refused: none of them has signed this node's certificate

code-ROOTS_WOULD_CUT_OFF = the root certificates would cut off a connected node
    .fix = give it a new certificate: plantao pki rotate-ca switch
    .why = a node is connected with a certificate under a root that the bundle lacks. Nothing changed.
    .detail = the root certificates are refused: node { $node } is connected with a certificate under a root that they lack

code-REVOCATION_LIST_REFUSED = the revocation list is refused
    .fix = sign another: plantao pki crl --push
    .why = the list is damaged, expired, signed by an untrusted CA, or not newer than the list in use. Nothing changed.
    .detail = { code-REVOCATION_LIST_REFUSED }

code-CERTIFICATE_NOT_SAVED = the node cannot save the certificate, the root certificates or the revocation list
    .fix = the daemon's user must be able to write the directory of the tls files; check the node's log
    .why = the directory of the node's `tls` files cannot be written by its user, or its disk is full or read-only.
    .more = The node keeps using its current files.
    .reload = the files were written, but the node has not loaded them
    .key = cannot generate a key

code-MAIL_NOT_SENT = the e-mail was not sent
    .fix = check the settings: plantao notice show
    .why = no mail server is set, or it is unreachable or rejected the message. The error includes the reason.

code-GATEWAY_NEEDS_OFF_SITE = the gateway needs an off-site node that answers
    .fix = start the off-site node, or add one: plantao member add NAME --off-site
    .why = the gateway listens on the off-site node, which forwards connections to a working unit.

code-GATEWAY_NAME_WRONG = the gateway's DNS name does not resolve
    .fix = point the name at the off-site node in the DNS, wait for the change to propagate, and repeat the command
    .why = the name has no A or AAAA record, or a new record has not propagated yet.

code-GATEWAY_CAA_MISSING = the gateway's CAA record is missing
    .fix = add the record, wait until the DNS gives it, and repeat the command
    .why = this DNS record lets only the cluster's own account get certificates for the name. Without it, somebody who controls the off-site node could get one and read the traffic.

code-GATEWAY_SILENT = the gateway does not answer
    .fix = check that the name leads to the off-site node, and that the port is free there and open in its firewall; a port below 1024 needs CAP_NET_BIND_SERVICE
    .why = the test connection to the gateway failed. Its name points elsewhere, a firewall blocks the port, or another program uses it.

code-PUBLIC_CA_REFUSED = the public certificate authority did not issue the gateway's certificate
    .fix = fix what the CA reports, and repeat the command
    .why = the ACME request failed, for example because the CA could not reach the name on port 80 or applied a rate limit.

code-GATEWAY_CERTIFICATE_UNFIT = the supplied certificate cannot serve the gateway
    .fix = give a valid chain for that name with --certificate, and its key with --certificate-key
    .why = the certificate is not PEM, is for another name, is not valid today or does not match the key, or its key was in use before the last key rotation.

code-STATE_UNREADABLE = the state of this node cannot be read
    .fix = ask another node; stop this one and run plantaod verify
    .why = a row of the node's database is missing or corrupt.
    .more = At its next start, the node moves a damaged database aside and rebuilds it.

code-CONTENT_DAMAGED = encrypted content cannot be decrypted
    .fix = read it from another node, and run plantaod verify on this one
    .why = the node has the right key, so the encrypted data is damaged or stored in the wrong place.
    .detail = { code-CONTENT_DAMAGED }

code-BAD_CHUNKS = bad copies of images were found on this node; it fetches them again
    .fix = look for disk errors in the system's journal; replace the disk if this keeps happening
    .why = a scrub or a read found chunk files that are corrupt, truncated or unreadable. The node moved them to `quarantine` in the chunk directory and fetches good copies from other nodes. `plantao status` warns for a day.
    .more = One damaged chunk in years is normal. Several a day mean that the disk is failing.

code-CHUNKS_WITHOUT_SOURCE = this node lacks parts of images, and no reachable node has them
    .fix = bring back the nodes that are away, with their disks: plantao status
    .why = the copies on all reachable nodes are missing or damaged. A node that is offline may have a good one.
    .more = Repair resumes automatically.

code-NO_CHUNK_DIRECTORY = the chunk directory of this node cannot be used: it keeps no images
    .fix = check the node's log for the reason, and repair it
    .why = the configured directory is missing, or the node cannot create, read or lock it. The node still serves everything except images, and takes the directory as soon as it can.
    .more = If the disk of `chunks.directory` is lost for good, create that directory with an empty file named `start-empty`.

code-SNAPSHOT_DAMAGED = this node cannot read its snapshot, and makes a new one from its rows
    .fix = look for disk errors on that server: journalctl -k; if this lasts, check its free space
    .why = the file has changed on the disk. No data is lost, but a node that is far behind waits for the new file.

code-LEFT_OUT_OF_RECOVERY = the cluster was recovered without this node, so its data directory is obsolete
    .fix = set the directory aside, keep it, and join as a new node: plantao member add NAME, plantaod join
    .why = the cluster lost its majority, and an operator ran `plantaod quorum recover` on another node. This directory is from before that recovery and may lack later writes, so the other nodes refuse it and the node does not start.
    .detail = the cluster was recovered without this node: it is at incarnation { $incarnation }, and this directory is older

code-RECOVERY_UNFINISHED = a quorum recovery was begun here and is not finished
    .fix = repeat the same plantaod quorum recover: it resumes where it stopped
    .why = `plantaod quorum recover` was interrupted. The node does not start on a partly recovered directory.
    .detail = a quorum recovery was begun in this directory and is not finished

code-OTHER_CLUSTER = the name that you confirmed is not this cluster's
    .fix = check which server and which configuration this is; nothing was changed
    .why = the name after `--confirm` is not the one of this directory's cluster.
    .detail = this directory belongs to the cluster { $cluster }, but you confirmed { $given }

code-KEPT_NODES_ARE_MAJORITY = the kept nodes are a majority: nothing was lost
    .fix = start these nodes: they elect a leader by themselves
    .why = `quorum recover` was asked to keep nodes that can elect a leader by themselves: nothing was lost.
    .detail = the kept nodes are a majority of the voters ({ $voters }): nothing was lost

code-KEPT_NODE_IS_ANOTHER = the node to keep is not the one of this directory
    .fix = choose the survivor with plantaod quorum show --against, and run the command there
    .why = the cluster is recovered from one surviving node, and the command must run on that node's directory. If two members share a name, give the node's number.
    .detail = --keep names { $kept }, but must name only the node of this directory, { $node }

code-DIRECTORY_UNRECOVERABLE = the cluster cannot be recovered from this directory
    .fix = check with plantaod verify; take another survivor, or read what is left with plantaod extract
    .why = its Raft log is damaged, its database is lost and cannot be rebuilt from the log, or the log shows that the node is not a member.
    .detail = the cluster cannot be recovered from this directory: { $why }

code-MARKER_DAMAGED = a marker file in the data directory is damaged
    .fix = set the directory aside and join as a new node
    .why = the file `recovery` or `superseded` is corrupt, or another version of `plantaod` wrote it.
    .more = If a newer version wrote the file, run that version.
    .detail = the marker file { $file } is damaged, or from another version

code-MARKER_UNUSABLE = a marker file in the data directory cannot be read or written
    .fix = check owner, permissions and disk, and repeat
    .why = the disk is full, read-only or failing, or the permissions are wrong.
    .note = the format level cannot be noted in the node's identity
    .file = { code-MARKER_UNUSABLE }

code-LEVEL_TOO_NEW = the cluster is at a format level that this program does not read
    .fix = install the version that the message names, or a newer one, on that server; take upgrade.level_max away if set
    .why = the upgrade was ended with `plantao upgrade finalize`, and an older program was started, or `upgrade.level_max` is below the level.
    .more = The data directory was not changed.
    .detail = the cluster is at format level { $level }{ $program }, and this program ({ $program2 }) reads up to { $newest }

code-NO_CONTEXT = no cluster chosen
    .fix = this computer has no access: with the CA drive and the recovery key, run plantao context setup HOST; if you have a certificate, use plantao context add
    .why = the CLI needs the cluster's addresses and a certificate, and found them in no flag, environment variable or saved context.

code-UNKNOWN_CONTEXT = no such context
    .fix = see which there are: plantao context list
    .why = a context is a saved set of addresses and credentials. This user's contexts file has none with that name.

code-CONTEXT_FILE = the contexts file cannot be used
    .fix = correct the file; it is where --config says
    .why = the file is unreadable, is not valid TOML, or has an unknown key or an invalid value.

code-BAD_CREDENTIALS = the certificate, its key or the root certificates cannot be used
    .fix = check the three files; if the certificate has expired, renew it: plantao pki renew
    .why = a file is missing or damaged, the files do not belong together, or other users can read the key.

code-NEEDS_CONFIRMATION = this needs a confirmation, and there is no terminal to ask on
    .fix = add --yes
    .why = the command asks before it acts, but it is running in a script or with redirected input.

code-DECLINED = not confirmed, nothing was done
    .fix = repeat it and answer y, or add --yes
    .why = the command continues only if you answer yes to its question.

code-BAD_ID = this is not an id
    .fix = give a UUID, a label such as centro-prof-1, or the beginning of an id
    .why = the value has none of the forms that the CLI accepts as an id. It may be mistyped or too short.

code-AMBIGUOUS_ID = more than one id begins like this
    .fix = give more digits of the id
    .why = you may shorten an id only as long as it matches a single object.

code-NOT_FOUND = not found
    .fix = check the id; the list commands show the existing ones
    .why = the id or name is mistyped, or belongs to another kind of object or to another cluster.

code-BAD_TIME = the time is invalid or ambiguous
    .fix = give a year of four digits: 2026-11-24 14:45 in the unit's zone, or RFC 3339 with an offset
    .why = the text is in no known format, or could mean several moments, as with a two-digit year.

code-BAD_ZONE = unknown time zone
    .fix = give a name such as America/Sao_Paulo
    .why = the name is not in the IANA time zone database.

code-BAD_VALUE = a value cannot be used
    .fix = see the help of the command: --help
    .why = the CLI checks values before it sends them. The message names the option and what is wrong with it.

code-REQUEST_OVER = the deadline of this request has passed
    .fix = read the object to see whether it was done; if not, make a new request
    .why = after the deadline, the cluster can no longer tell a retry from a new request, so a retry could apply it twice.

code-READ_FILE = cannot read the file
    .fix = check path, size and permissions
    .why = the file does not exist, is too large for this command, or your user may not read it.

code-NO_CONNECTION = no node can be reached
    .fix = check the addresses and your connection: plantao context show
    .why = the nodes are down, the context has wrong addresses, or a firewall or a broken link is in the way.

code-CALL_DENIED = the cluster does not allow this identity to do this
    .fix = use another identity: --cert and --key, or a context: plantao context list; an operator opens no patients' data, and plantao pki issue --help shows the roles that do
    .why = each certificate has one role, and the role of yours does not include this action or this unit.

code-CALL_UNAVAILABLE = the cluster cannot do this now; nothing was done
    .fix = look at it: plantao status; reads continue with --stale
    .why = the node is temporarily unable to serve, usually because there is no leader or it is starting or overloaded.

code-CALL_INVALID = the cluster rejected the request as invalid
    .fix = correct the value that the message names
    .why = the node found a missing or invalid value, so repeating the same request will not help.

code-BAD_ANSWER = the answer cannot be understood
    .fix = use the same version of the CLI and of the nodes: plantao version
    .why = the node's answer lacks a field or has an unknown value, usually because the versions differ.

code-OUTCOME_UNKNOWN = outcome unknown: it may have been done
    .fix = repeat with the same --request-id and --not-after; when that time is over, read the object
    .why = the CLI sent the request, but no answer came before the timeout. The connection or the leader may have failed after the write.

code-SLOT_CONFLICT = the booking was saved, but another booking holds the slot
    .fix = solve the conflict: move or cancel one of the two
    .why = two bookings overlap, and the cluster recorded this one as a conflict for a person to resolve.

code-UNEXPECTED_LEADER = another node leads; nothing was done
    .fix = see which one leads: plantao status
    .why = the current leader is not the node that `--expect-leader` names.

code-NO_LEADER = no node leads
    .fix = to read, add --stale; start stopped nodes and watch: plantao status -W
    .why = an election is under way, or a majority of the voters is down or disconnected.

code-DIGESTS_DIFFER = the nodes' data differs at the same log index
    .fix = switch nothing off; keep the output of -o json and tell who maintains the cluster
    .why = nodes that have applied the same log must hold identical data. A difference means corruption or a bug.

code-TRAIL_BROKEN = the audit trail is broken at entry
    .fix = compare with the other nodes: --endpoint ADDRESS
    .why = each audit entry is chained to the previous one by a hash. An entry is missing, damaged or was altered.

code-READ_BACK_DIFFERS = documents read back differ from the files
    .fix = see the report: -o json
    .why = the check read the imported documents from the cluster and found some missing or different. A file or a record may have changed since the import.

code-CHANGES_COMPACTED = these changes are not kept any more
    .fix = list the data again, then watch from there
    .why = nodes keep only recent changes for `watch`, and the requested starting point is older.

code-CA_REFUSES = the certificate authority (CA) cannot do this
    .fix = check the directory and the values: plantao pki list
    .why = the CA's files are missing or damaged, the recovery key does not decrypt them, or a requested value is not allowed. The message says which.

code-UNKNOWN_CODE = no such code, and no such alert
    .fix = give a code such as PLT-1204, or an alert such as PlantaoNoLeader
    .why = the code or name is mistyped, or comes from a newer version than this CLI.

code-OUTPUT_CLOSED = cannot write the output
    .fix = check the disk and the destination
    .why = standard output goes to a full disk, or to a program that has exited.

code-COMMAND_FAILED = the command failed
    .fix = fix the cause that the message names, and repeat the command
    .why = a step failed with an error that has no code of its own. The message includes that error.

code-INTERRUPTED = interrupted
    .fix = confirmed changes remain; check the current state before you repeat the command
    .why = Ctrl-C or a signal stopped the command before it finished.

code-USAGE = the command line was not understood
    .fix = see the help of the command: --help
    .why = a command or option is unknown, a required argument is missing, or a value has the wrong form.

code-WRITE_FILE = cannot write
    .fix = check the destination and the disk; --force replaces a file that is there
    .why = the file already exists, its directory is missing or not writable, or the disk is full.

code-NOT_SAFE_YET = the image was uploaded, but is not stored at two sites yet
    .fix = repeat the command: it resumes where it stopped; plantao status shows which site is missing
    .why = the cluster acknowledges an image only when two sites have it. The second site is offline, or its link is slow.

code-IMAGE_DAMAGED = an image, or a copy of it, is damaged
    .fix = read it from another node, with --endpoint; repair fetches a good copy by itself: plantao image verify
    .why = the bytes do not match the checksum from the upload, or a node could not prove that it has a good copy.

code-BENCHMARK_REFUSED = this writes fake patients that nobody can delete, so it runs only on a trial cluster
    .fix = use the demonstration cluster: plantaod demo; on another cluster that holds only fake data, set chunks.simulated_media = true on every node and restart it
    .why = the benchmark would mix fake patients with real ones. It runs only if every node answers and has `chunks.simulated_media` set.

code-NEEDS_REASON = a reason is needed
    .fix = say why, without the name of a person: --reason TEXT
    .why = the cluster records this action with its reason, so that other operators can understand it later.

code-OWN_CERTIFICATE_EXPIRED = your certificate has expired
    .fix = if this computer's clock is right, ask for a new one; an operator sees the expired ones with: plantao pki list --due
    .why = nobody renewed the certificate before its end date, or this computer's clock is ahead.

code-OWN_CERTIFICATE_REVOKED = your certificate was revoked
    .fix = ask an operator for a new one, or choose another context: plantao context list
    .why = an operator revoked it, for example because it was replaced or its key was exposed. A revocation is final.

code-NODE_EXPIRED = the nodes' certificates have expired
    .fix = if this computer's clock is right, issue a new one for each node, on the computer that has the CA: plantao pki issue --help
    .why = the nodes' certificates were not renewed in time, or this computer's clock is ahead.

code-CLOCKS_DISAGREE = the clock of this computer or of the nodes is wrong
    .fix = compare the date here and on a node: timedatectl
    .why = one side sees a certificate as outside its validity period, which happens when the two clocks disagree.

code-CERTIFICATE_OF_OTHER_CLUSTER = the certificate and the nodes belong to different clusters
    .fix = check the addresses and the certificate: plantao context show; after a change of the root, copy the new ca.crt; after a restore, issue a new certificate: plantao pki issue
    .why = the CLI and the nodes trust different CAs. The addresses lead to another cluster, or the CA was replaced.

code-OTHER_HISTORY = this disk or bucket holds another timeline of this cluster
    .fix = use an empty disk; or, if the clinic works in this cluster and not in the other, repeat with --take-over, which removes nothing; to fetch the work that only this copy has, run plantaod extract --from DIR --out FOLDER, then plantao import FOLDER
    .why = each restore starts a new timeline. This backup was written on another one, so it may hold work that the running cluster lacks.

code-COPY_NEWER_THAN_NODE = the backup copy is newer than the node: the node or its archive was rolled back
    .fix = keep this copy as it is, because it may hold data that the cluster lost, and use an empty disk
    .why = the copy has later files than the node's own archive, as happens when a server is restored from a disk snapshot.

code-NO_REPLAY = plantaod, which replays the copy, cannot be run
    .fix = install the package plantaod on this computer, or check the copy on a unit's server
    .why = the CLI runs `plantaod` to test a restore from the backup. That program is not installed here, or gave no answer.

code-NOT_BACK = the maintenance has ended, but the node is not back in service
    .fix = see what it lacks: plantao status; or repeat the command, which only waits again
    .why = within the time of `--wait`, the node did not answer, catch up and count as a spare, or its web app did not start. The cluster reports its absence again.

code-MEMBERS_UNDER_WAY = the membership change is accepted and still under way
    .fix = follow its steps: plantao member diff; or repeat the command, which only waits again
    .why = the command stopped waiting, but the cluster continues the change. A new node may need a long time to copy the data.

code-OTHER_NAME = this is not the node's name
    .fix = check which node it is and give its name to --confirm: plantao member list
    .why = the command asks for the node's name, so that you do not remove or replace the wrong node.

code-OTHER_CLUSTER_NAME = this is not the cluster's name
    .fix = check which cluster it is and give its name to --confirm: plantao status
    .why = the command asks for the cluster's name, so that you do not run it on the wrong cluster.

code-RECOVERY_UNDER_WAY = the recovery is accepted, and the node is not back yet
    .fix = follow it with plantao status --stale; if the node does not return, its log says why
    .why = the node restarts to carry out a quorum recovery, and did not answer again before the timeout.

code-INVITATION_OVER = the invitation has expired
    .fix = repeat the command for a new one
    .why = no new server ran `plantaod join` and had its code confirmed in time.

code-NEEDS_TERMINAL = this needs a terminal
    .fix = without one, or for a program: plantao status -W, or plantao status -o json
    .why = the command draws an interactive screen, but its output goes to a file or a pipe.

code-PATIENT_HELD = the patient and all their data were held back: an existing patient has this id or CPF, but may be another person
    .fix = decide with --same-person or --other-person; if the ids are another program's, name it with --source
    .why = two programs may both have a patient 1042, and a child may be registered with the mother's CPF. The import joins two registrations only if their data show that they are one person.

code-OF_HELD_PATIENT = held back: its patient was not imported, or may not be the person registered in the cluster
    .fix = resolve the problem in the patient's row first, then import again
    .why = an item is imported only when its patient is certain, so that it cannot end up in the wrong chart.

code-PATIENT_NOT_LISTED = held back: the files have no valid row for the patient, and the id alone does not identify them
    .fix = export the patient too, or correct their line, then import again
    .why = different programs can use the same number for different people, so the import also needs the patient's registration.

code-CONTENT_DIFFERS = the cluster has other content under this id; nothing was replaced
    .fix = if the file is right, import with --update
    .why = the item has changed since an earlier import, and an import replaces existing data only when you ask for it.

code-CONSENT_REFUSED = this is a refusal, a directive or a consent with exceptions, not a plain consent: nothing was granted
    .fix = enter by hand what it allows; if the cluster has a consent that it takes back: plantao consent revoke
    .why = importing it as a plain consent could allow something that the patient refused.
    .detail = { code-CONSENT_REFUSED }

code-ENTERED_IN_ERROR = the source marks it as entered in error: it was not imported
    .fix = if an earlier import brought it, import with --update, which withdraws it
    .why = somebody invalidated the item in the other software, so it does not belong in the chart.

code-COPY_UNUSABLE = the disk or bucket cannot be used
    .fix = remove the cause and repeat the command; it keeps what was copied
    .why = the disk is full, unplugged or unsuitable, or the bucket is unreachable, rejects the credentials or lacks object lock. The message gives the reason.

code-COPY_DAMAGED = a file of the archive is missing or damaged
    .fix = copy it again from another node: plantao backup attach DIR --verify --node NAME
    .why = a file that the backup lists is absent or fails its checksum. The disk may be failing, or somebody changed the file.

code-COPY_OF_OTHER_CLUSTER = this disk or bucket holds the backup of another cluster
    .fix = use one directory for each cluster
    .why = a backup directory belongs to one cluster, and the CLI never overwrites the backup of another.

code-COPY_EMPTY = this disk or bucket holds no complete backup
    .fix = check the path, and that the disk is mounted; to make a new copy there: plantao backup attach DIR
    .why = the path is wrong, the disk is not mounted, or the first backup to it never finished.

code-COPY_IN_USE = the copy is still being written
    .fix = leave the disk plugged in until plantao backup attach has ended
    .why = another backup command is using this copy, perhaps one that started automatically.

code-NO_ARCHIVE = no node has an archive that is up to date
    .fix = see why: plantao backup status
    .why = a backup copies a node's archive. On every node that answers, the archive is turned off, paused or behind.

code-COPY_NOT_KEPT = the disk has not kept what the backup wrote
    .fix = make the backup on another disk, and keep this one as it is
    .why = a backup reads everything that it wrote back from the disk, and one file came back changed. The disk is failing, or is a counterfeit that is smaller than it claims.

code-TRIAL_FAILED = the trial restore did not bring the data back from this copy
    .fix = repeat with plantao backup attach DIR --verify; if that fails too, use a new disk and another node (--node NAME)
    .why = every four weeks, a backup restores from the disk on trial and compares the result with the cluster. Nothing was deleted from the disk.

code-CLUSTER_UNHEALTHY = certificates cannot be changed while the cluster is unhealthy
    .fix = wait until every node answers and one leads: plantao status; there is time left
    .why = a node does not answer or has no leader. A failed certificate change could then cost the cluster its majority.

code-NOT_ALL_NODES = some nodes did not accept the certificate change
    .fix = fix what the node reports and repeat the command; completed steps are kept
    .why = a node was unreachable or rejected the new files. The message names the first such node and its reason.

code-CA_ROTATION_NOT_READY = the CA rotation is not ready for this step
    .fix = run the steps in the order start, switch, finish; each may be repeated
    .why = an earlier step is incomplete. Skipping it would make nodes or clients reject each other's certificates.

code-BACKUP_DISK_NOT_MOUNTED = the backup disk is not mounted, and nothing was written
    .fix = plug in and mount the disk, check the path, and repeat; to write to a plain folder of this computer, add --folder
    .why = the path is a mount point without a disk, so the backup would end up on this computer's own disk.

code-IMAGE_CUT_SHORT = the image is incomplete: its end is missing
    .fix = copy or export the file again, and wait until the copy is finished
    .why = the copy or export that wrote the file was interrupted, or is still running.

code-SEVERAL_PATIENTS = the DICOM files of the folder name several patients; nothing was stored
    .fix = name only this patient's subfolder, or let an import sort the exams: plantao import DIR
    .why = the command stores the whole folder in one chart, so another person's exam would end up there.

code-OTHER_PATIENT = the DICOM header names another person; nothing was stored
    .fix = check the patient; if the exam is theirs after all, store it with plantao image put --ignore-dicom-patient
    .why = Plantão compares the patient in the DICOM file with the chosen patient, so that no exam goes into the wrong chart.
    .advice = check the patient, or correct the header

code-NOT_AN_IMAGE = the file is not a JPEG, PNG, WebP, HEIC, TIFF, BMP or DICOM
    .fix = convert the image to JPEG or PNG; to store a document: plantao file put
    .why = the CLI detects the format from the file's first bytes, not from its extension.

code-UNKNOWN_AUTHOR = the cluster knows nobody of this name
    .fix = give a login or UNIT/ROLE/NAME, as in the column AUTHOR of plantao agenda history; see also plantao person list
    .why = the name matches no person's login and no certificate.

code-MERGED_INTO_MISSING = the line says that this registration was merged into another one, which was not imported with it
    .fix = export the other patient too, and merge the two: plantao patient merge
    .why = the import can merge two registrations only if it has both.

code-KEPT_APART = the line says that two registrations are one person, but both already existed in the cluster and were not merged
    .fix = if they are one person, merge them: plantao patient merge
    .why = staff may have kept them apart on purpose, so the import leaves the decision to a person.

code-NO_OUTBOX = this directory contains no outbox requests
    .fix = if this is the node's data directory, its folder outbox or the mirror, and the disk is mounted, there is nothing to rescue
    .why = neither the directory nor its folder `outbox` has a file `*.request`. If the path is right, the node had nothing to deliver.

code-UNIT_ABSENT = a unit that would get the new root key does not answer; nothing changed
    .fix = if it was stolen or lost: plantao member remove NAME --now --reason theft; if you know that it is safe, repeat with --absent NAME
    .why = every member unit receives the new root key. If the unreachable server was stolen, the thief could receive it too.

code-ROTATION_CANCELLED = the key rotation was cancelled; the former recovery key stays valid
    .fix = see who cancelled it: plantao audit list --module keys; destroy the new recovery key and begin again: plantao keys rotate
    .why = somebody cancelled the rotation while this command was waiting for it.

code-NO_ROTATION = there is no key rotation to cancel
    .fix = see plantao keys status; a rotation that has switched cannot be undone
    .why = no rotation was started, or the last one was already cancelled or has taken effect.

code-OTHER_ROTATION = a key rotation is under way, and its new recovery key is not in this file
    .fix = name the file of the first run; if nobody has that key, cancel at once: plantao keys cancel
    .why = the new recovery key is created once, when the rotation starts. Without it, nobody could restore the backups made after the rotation.

code-HANDOVER_WAITS = no manager has approved the release of the backup passwords yet
    .fix = have a manager confirm it on the web app's Proteção page, and repeat the command; the request lasts a day
    .why = a computer's backup passwords open all its files, so a manager must approve their release. The command stopped waiting for that.

code-HANDOVER_ENDED = the request for the backup passwords was declined or has ended
    .fix = talk to the manager before you ask again; see who ended it: plantao audit list --module backups
    .why = a manager declined it, another operator asked for the same passwords, or a day has passed.

code-NO_WEB_APP = no web app in this unit or on this node can receive backups
    .fix = start plantao-web on that node, or use --via to choose a node that runs it
    .why = restic sends its backups to the web app, which registers its address a few seconds after it starts.

code-NO_REPAIR_NEEDED = the backups of this computer need no repair
    .fix = see its state: plantao computer list
    .why = the cluster knows of no lost file in this repository. A repair lets restic delete files, so the CLI does not start one without need.

code-NOTHING_DELETED = no deleted file matched, so nothing came back
    .fix = check the computer and --since; plantao computer list -o wide shows how much was deleted in the last 30 days
    .why = nothing was deleted in the chosen period, or the deletion was more than 30 days ago.

code-NO_BACKUP = this computer has no backup to restore
    .fix = check the name with plantao computer list; if its snapshots were deleted, use plantao computer undelete
    .why = its repository has no snapshot: no backup has finished, or the snapshots were deleted.

code-LINE_TOO_LONG = the line is too long
    .fix = save any embedded picture or file as a file of its own; in FHIR, write one resource per line
    .why = a line may have at most 1 MiB. A longer one usually has an embedded file, or lacks line breaks.
    .detail = the line is longer than { $line_bytes_max } bytes

code-NOT_UTF8 = the line is not UTF-8
    .fix = export the file as UTF-8
    .why = the file was saved in another encoding, or is damaged at this point.
    .detail = the line is not UTF-8 from byte { $at } on

code-FILE_TRUNCATED = the file ends in the middle of this line
    .fix = copy or export the file again: its end is missing
    .why = the export or the copy was interrupted, or was still running.

code-NOT_JSON = the line is not JSON
    .fix = export the file again, or correct it at this place
    .why = the line has a syntax error, such as a missing quote or bracket.
    .detail = the line is not JSON: it goes wrong at column { $column }

code-NOT_FHIR = the line is not a FHIR resource: it has no resourceType
    .fix = export FHIR R4 resources
    .why = the import needs `resourceType` to tell whether the line is a patient, a booking or a record.

code-NOT_A_RECORD = a resource of this kind is not a patient record
    .fix = leave it out, or enter it by hand
    .why = Plantão imports only the FHIR resource types that it can store in the agenda, the directory or a chart.

code-BAD_SHAPE = the resource does not have the shape of FHIR R4
    .fix = compare the resource with FHIR R4 at this place
    .why = a field has the wrong type or structure. The export may use another FHIR version.
    .detail = the resource does not follow FHIR R4 at column { $column }

code-REQUIRED_VALUE_MISSING = a required value is missing
    .fix = fill it in, and import again
    .why = the field is empty, or the import did not recognise its column. The report names the field.
    .detail = { $field } is missing

code-BAD_RESOURCE_ID = the id is not 1 to 64 letters, digits, hyphens and dots
    .fix = correct the id
    .why = the import uses the id to recognise the item next time, and accepts only ids that are valid in FHIR.
    .detail = { code-BAD_RESOURCE_ID }

code-ID_SEEN_BEFORE = the id was seen before
    .fix = keep one of the two; the first was taken
    .why = two rows of the export have the same id, and each id must identify one item.
    .detail = the id was seen before, on line { $first }

code-CONTROL_CHARACTER = a value has a control character, or one that reverses the direction of text
    .fix = remove the character at the source
    .why = such characters can make a text look different from what is stored. They often come from copying and pasting.
    .detail = { $field } has a control character or one that reverses the direction of text

code-BAD_DATE_TIME = a value is not a date and time of the years 1900 to 9999
    .fix = write it as 24/11/2026 14:45, or as 2026-11-24T14:45:00-03:00
    .why = the value is in an unknown format, or names a day or time that does not exist.
    .detail = { $field } is not a date and time of the years 1900 to 9999

code-UNKNOWN_REFERENCE = the line refers to something that is neither in these files nor in the cluster
    .fix = import the file that it is in too, or correct the reference
    .why = the export is incomplete, or the id of the patient, professional, room or other item is wrong.
    .detail = { $field } refers to something that is neither in these files nor in the cluster

code-UNKNOWN_STATUS = the import does not recognise this status
    .fix = map it under statuses in the --columns file, or write booked, confirmed, arrived, fulfilled, cancelled or noshow
    .why = each program has its own words for statuses. The import does not guess, because it could book a cancelled appointment.
    .detail = { code-UNKNOWN_STATUS }

code-DOCUMENT_TOO_LARGE = the document is too large
    .fix = split the document, or keep its attachment apart
    .why = a record may have 48 KiB, and a booking 16 KiB. Larger content must be stored as a file.
    .detail = the document has { $bytes } bytes, { $max } are allowed

code-CONSENT_UNCLEAR = the purpose of this consent is not understood: nothing was granted
    .fix = read it, and enter by hand what it allows: plantao consent grant
    .why = the import does not guess a purpose, because it could grant more than the patient allowed.

code-BAD_CPF = this is not a valid CPF, so the import left this value out
    .fix = correct it in the source and import with --update, or correct it in the web app
    .why = the number does not have 11 digits, or its check digits are wrong.

code-BAD_PHONE = this is not a valid telephone number, so the import left this value out
    .fix = write the area code and the number, and import with --update
    .why = the value has too few or too many digits, or is not a number.

code-BAD_BIRTH_DATE = this is not a complete birth date, so the import left this value out
    .fix = write it as 25/01/1981, and import with --update
    .why = the day, month or year is missing, or the date is impossible.

code-BAD_EMAIL = this is not a valid e-mail address, so the import left this value out
    .fix = correct it, and import with --update
    .why = the value does not have the form name@domain.

code-SHARED_CPF = several patients have this CPF, so it identifies nobody and was set aside
    .fix = leave the CPF only with its owner, and import with --update
    .why = clinics often register a child with a parent's CPF. Matching by that CPF would mix their charts.

code-BAD_DATE = this is not a date, so the item was imported without one
    .fix = write it as 24/11/2026, and import with --update
    .why = the value is in an unknown format, or names a day that does not exist. This kind of item does not require a date.

code-NO_CAMERA_DATE = the image has no capture date, so the import used the date of the file
    .fix = to give it another date, list it in a table of files
    .why = messaging apps and editors often remove the capture date. The file's date may be later than the photograph.

code-MIXED_DATES = the column has dates with the day first and dates with the month first
    .fix = write all of them with the day first, as in 24/11/2026
    .why = with both orders in one column, 03/04 could mean 3 April or 4 March.

code-OPEN_QUOTE = a double quote opens here and never closes
    .fix = close or remove the quote, or save the table again from the spreadsheet
    .why = in CSV, a quote starts a value that lasts until the next quote, so the import cannot tell where the row ends.

code-EXTRA_VALUES = the row has more values than the table has columns
    .fix = put a value that contains the separator into double quotes, and delete all columns after the first 1,024
    .why = usually a value contains an unquoted comma or semicolon, which shifts the later values into the wrong columns. A note that seems to go on in the next column counts as such a value.

code-UNKNOWN_TABLE = the columns do not show whether this is a table of patients, bookings, records or files
    .fix = give the columns titles such as Nome, Data and Hora, or match them with --columns
    .why = the import recognises a table by its column titles, and these are missing or unknown.

code-CELL_ERROR = the cell has an error, or a formula without a stored result
    .fix = open the workbook, correct the cell, and save it again
    .why = the import reads the values saved in the workbook, and does not calculate formulas.

code-MONTH_FIRST = the column has dates with the month first
    .fix = write them with the day first, or put dates = "month" into the --columns file
    .why = the import expects the day first, and the file seems to use the US order.

code-HIDDEN_SHEET = the sheet is hidden
    .fix = unhide it to import it, or delete it
    .why = a hidden sheet may hold drafts or outdated data, so the import skips it.

code-SECOND_HEADER = a second table with other columns begins here
    .fix = put each table into a file or a sheet of its own
    .why = the import uses one row of titles per sheet, so it would read the second table under the wrong titles.

code-FILE_UNREADABLE = the file cannot be read
    .fix = check that it exists, and its permissions
    .why = the file was moved, your user may not read it, or its disk failed.

code-FILE_EMPTY = the file is empty; the export may have failed
    .fix = export it again, or remove it
    .why = the other software created the file but wrote nothing, or has not finished yet.

code-UNKNOWN_FORMAT = the format of the file is not known
    .fix = export the data as CSV, XLSX or FHIR, or remove the file
    .why = its content matches none of the table, calendar, FHIR, image or document formats that the import reads.
    .detail = { code-UNKNOWN_FORMAT }

code-DATABASE_DUMP = the file is a database or its dump
    .fix = export its tables as CSV
    .why = the import reads exported tables, and cannot open another program's database.

code-IMAGE_FORMAT = images of this format are not supported
    .fix = convert it to JPEG or PNG
    .why = Plantão stores images only as JPEG, PNG, WebP, HEIC, TIFF, BMP or DICOM.

code-FILE_DAMAGED = the file is damaged or incomplete
    .fix = copy or export it again
    .why = the import recognised the format but could not read the content, often because a copy or download was interrupted.

code-FILE_HAS_PASSWORD = the file is protected by a password
    .fix = save it without the password
    .why = the import cannot decrypt workbooks or ZIP files.

code-TOO_LARGE = the file has too many entries, or expands to more bytes than an import takes
    .fix = split it: an image may have 2 GiB, an archive 65,535 entries, an XLS file 64 MiB, and a path 32 folders
    .why = these limits keep a single file from exhausting the memory or the disk.

code-PATH_LEAVES_FOLDER = the path leads out of the folder or the archive
    .fix = put the file into the folder, and use a path relative to it
    .why = the import reads only inside the folder or ZIP file that you chose, so that an export cannot pull in other files of the computer.

code-NOT_A_PLAIN_FILE = the file is not there, is not a plain file, or cannot be read
    .fix = copy the file to where the row says, and import again
    .why = a row names an attachment that was not exported with the table, or that was moved or renamed.
    .detail = { code-NOT_A_PLAIN_FILE }

code-OTHER_FILE = the file does not have the size or the SHA-256 of the row
    .fix = copy the file again: it is not the one that the row describes
    .why = the file was changed, replaced or copied only in part after the table was made.

code-FILE_CHANGED_WHILE_READ = the file changed while it was read
    .fix = wait until the export has finished, and import again
    .why = another program was still writing the file, so the import could have read incomplete data.

code-NO_CLINICAL_DATA = the file holds no data of patients
    .fix = nothing
    .why = exports often include other files, such as a README, a DICOM viewer or system files. The import skips them.

code-SECOND_VIEW = the file repeats data of other files, or lists data that must stay out
    .fix = nothing
    .why = some exports contain the same data in two forms, or a list of withdrawn items. Importing this file would duplicate them or bring them back.

code-FILE_WITHOUT_PATIENT = no folder, file name or table says whose file this is
    .fix = put it into a folder with the patient's number, CPF or name, or list it in a table of files
    .why = each imported file goes into one patient's chart, and the import does not guess the patient.

code-SPREADSHEET_FORMAT = the spreadsheet is an XLSB or XML file, an HTML file without a table, or a damaged XLS or ODS file
    .fix = open it in Excel or LibreOffice, and save it as XLSX or CSV
    .why = the import cannot read this kind of spreadsheet. Some programs export such files with the extension .xls.

code-ARCHIVE_FORMAT = archives of this format are not unpacked
    .fix = unpack it, and import the folder
    .why = the import unpacks ZIP files, but not formats such as RAR or 7z.

code-AMBIGUOUS_PATIENT = held back: several patients match, or only a name identifies the patient
    .fix = add the patient's number, CPF or birth date, or import it together with the table of patients
    .why = different people can have the same name, so the item could end up in the wrong chart.

code-HELD_BACK = held back: the name, birth date, CPF or telephone differs from that of the patient identified by the number, name or folder
    .fix = correct the number, move the file to the right patient, or decide with --same-person or --other-person
    .why = the item's details contradict the registration, so it may belong to another person.

code-UNIT_NOT_NAMED = nothing says which unit this belongs to
    .fix = name the unit with --unit
    .why = the item must belong to a unit, and neither the file nor the import's options name one.

code-BOOKING_OVERLAP = the booking overlaps another booking of this source
    .fix = correct the time, or import it as an overbooking with --encaixe
    .why = the other software allowed two bookings at once. Plantão accepts that only as an explicit overbooking (encaixe).

code-CHANGED_BY_STAFF = this was changed in Plantão, and the source has another version; the one in Plantão stays
    .fix = compare the two, and correct by hand what is wrong
    .why = an import does not overwrite what staff have changed in Plantão.

code-CONSENT_STAYS_VALID = the source has withdrawn or limited this consent, but in the cluster it is still valid
    .fix = use plantao consent revoke; --update revokes it too, unless the refusal has no date
    .why = the patient's choice changed in the other software, and an import revokes a consent only when you ask it to apply updates.

code-IMAGES_REFUSED = the patient has a consent that is refused, withdrawn, limited or not understood, and none that covers this image
    .fix = leave the image out, or grant a new consent for clinical images and import again
    .why = the patient may have objected to clinical images, so the import stores none without a valid consent.

code-MAY_NOT_WRITE = this identity may not write that in this unit
    .fix = let somebody import it who has the right; charts need a clinician or the role integration: plantao pki issue --name importacao --role integration --out . && plantao --cert importacao.crt --key importacao.key import …
    .why = an import has only the permissions of the person or certificate that runs it.

code-UNKNOWN_UNIT_NAME = the cluster has no unit of this name
    .fix = correct the name, register the unit, or name the right one with --unit
    .why = the file spells the unit's name differently, or the unit is not registered yet.

code-OTHER_UNIT = the cluster has no unit of this name, so the row went to the chosen unit
    .fix = if it belongs to another unit, undo the import, correct the name and import again
    .why = the name in the row matches no registered unit, so the import used the unit chosen in its options.

code-MAY_NOT_REGISTER_PLACES = the cluster lacks this professional or room, and this identity may not register one
    .fix = let a manager register it or import the agenda
    .why = an import registers missing professionals and rooms only if your role may do so.

code-ID_OF_OTHER_PATIENT = the cluster has this id for another patient, so the item was imported under an id of its own
    .fix = give each program a name with --source; if the earlier item is in the wrong chart, withdraw it
    .why = two programs use the same ids, or the other software moved the item to another patient.

code-CONSENT_WITHDRAWN = the source has withdrawn this consent: nothing was granted
    .fix = nothing; if the patient agrees again, grant a new consent
    .why = the consent was already revoked when it was exported, so it allows nothing.

code-CONSENT_STAYS_REVOKED = the source has this consent as valid, but the cluster has revoked it, and no import takes a revocation back
    .fix = ask the patient, and grant a new consent if they agree
    .why = the other software probably never learned of the revocation. Only the patient can consent again.

code-BAD_LENGTH = the booking does not end after its start, or lasts more than 24 hours
    .fix = correct its start or its end
    .why = the start and the end are probably swapped, or a date or the duration is wrong.

code-PATIENT_OVERLAP = the patient has another booking at this time
    .fix = correct the time, or join the two bookings into one
    .why = a patient can never have two bookings at once. Some programs export one row for each procedure of a visit.

code-RESOURCE_TAKEN = the professional or the room is taken by a booking or blocked time that did not come from this source
    .fix = move one of the two, or overbook (an encaixe) in the web app
    .why = staff or another import took the slot in Plantão, and the other software does not know that.

code-BLOCK_LEFT_OUT = the row has no patient, so it counts as blocked time; it was skipped because it is past, or beyond the professional's next 300 blocks
    .fix = nothing; a later import brings the blocks that are near then
    .why = a row without a patient, such as a lunch break, blocks time in the agenda. The import takes only each professional's next 300.

code-FILE_DIFFERS = the cluster has another file under this id; a file is never replaced
    .fix = give the new file another id or date, and withdraw the old one if it is wrong
    .why = the file's content has changed since an earlier import, and the stored file is part of the chart.

code-NOBODY_TO_DECIDE = a decision names this patient, but the files have none with this id or on this line
    .fix = copy the key from the report, and import the same paths as then
    .why = the value of `--same-person` or `--other-person` is mistyped, or the files have changed since the report.

code-CONSENT_UNDATED = the patient's authorization has no date, so no consent was granted
    .fix = write its date into a column Data da autorização and import again, or use plantao consent grant
    .why = without a date, the import cannot tell whether the consent came before or after a refusal.

code-BAD_DURATION = the duration is neither a whole number of minutes, at least 5, nor a time such as 1h30
    .fix = write it as 90, or as 1h30
    .why = a value such as 1 or 1.5 could mean hours or minutes, and the import does not guess.

code-OTHER_RECORD = the chart has a record with this number, and with another date and another text; that record stays
    .fix = if this is another record, import both tables together; if it is a correction, make it by hand
    .why = two tables may number their records independently, so replacing the record could hide an unrelated note.

code-BOOKING_OF_SEVERAL = the booking has several patients, and only the first one was booked
    .fix = book the others by hand, as overbookings (encaixes)
    .why = a booking in Plantão has one patient, and the other software exported a group appointment.

code-TEXT_REPLACED = this row replaced the whole text of the record with its number; the old text is an earlier version
    .fix = if these are two records, undo the import, and import both tables together
    .why = the import treats a row with a known number as a correction. A wholly different text may mean that two tables use the same numbers.

code-SHARED_NUMBER = held back: this patient number has belonged to several people, and the files do not say which one it means
    .fix = import it together with the table of patients
    .why = earlier imports used this patient number for different people, so the item could end up in the wrong chart.

code-NOTHING_TO_IMPORT = there is no file to import
    .fix = check the path, and that the export has written its files there
    .why = the folder is empty. The export may have failed or written elsewhere, or its disk is not mounted.

code-TOO_MANY_FILES = there are too many files for one import
    .fix = import one subfolder at a time, each together with the table of patients
    .why = the import lists all files before it starts, and limits that list to bound its memory use.

code-NO_SUCH_UNIT = the cluster has no such unit
    .fix = give --unit one that exists, or register it with plantao unit add
    .why = the value of `--unit` is mistyped, or the unit is not registered yet.

code-MAY_NOT_OVERBOOK = your role may not overbook (encaixe)
    .fix = import without --encaixe, or ask somebody who has that right
    .why = `--encaixe` imports overlapping bookings as overbookings, which needs the same permission as making one by hand.

code-REFUSED_ROWS_INSIDE = the folder for refused rows is inside the input
    .fix = give --refused a folder outside it, so that the next import does not read those rows twice
    .why = the import writes refused rows as new tables, and the next import would take them for part of the export.

code-COLUMNS_UNKNOWN_TABLE = the --columns file names a table or a column that is not there
    .fix = correct or remove that entry; --print-columns shows the right names
    .why = the name is mistyped, or the export has renamed or dropped that table or column.

code-COLUMNS_NOT_TOML = the --columns file is not TOML
    .fix = put names of files, titles and values into double quotes, and name each once; --print-columns prints a file to start from
    .why = the file has a syntax error, usually a missing quote or a repeated key.

code-COLUMNS_UNKNOWN_MEANING = the --columns file names an unknown kind of table
    .fix = use patients, practitioners, agenda, records, files or ignore
    .why = `kind` says what a table's rows are, and accepts only a fixed set of words.

code-COLUMNS_TWICE = the --columns file gives a column an unknown meaning
    .fix = use one of the meanings that --print-columns lists, or keep
    .why = a meaning maps a column to a field of Plantão, and no field has this name.

code-COLUMNS_UNKNOWN_KEY = the --columns file has an unknown key
    .fix = use kind, dates, duration, columns, statuses, notes or struck as keys; the last two take "import" or "ignore"
    .why = the key or its value is probably mistyped. The import stops, so that it does not silently ignore your correction.

code-COLUMNS_UNKNOWN_STATUS = the --columns file names an unknown status
    .fix = use booked, confirmed, arrived, fulfilled, cancelled or noshow
    .why = each status of the other software must map to one of Plantão's booking statuses.

code-COLUMNS_UNKNOWN_ORDER = the --columns file has an unknown order of dates
    .fix = write dates = "day" or dates = "month", whichever comes first
    .why = `dates` decides whether 03/04 is 3 April or 4 March, so it has only two values.

code-COLUMNS_BAD_DURATION = the --columns file has a duration that cannot be used
    .fix = give the minutes, from 1 to 1440, without quotes
    .why = `duration` is the length of bookings that have no end, and a booking lasts at most 24 hours.

code-POSSIBLE_ALLERGY = this may be an allergy; the chart shows it as a question until somebody decides
    .fix = in the --columns file, set the column to allergies or keep; or let a clinician decide in the chart
    .why = the column's title or text suggests an allergy, but not clearly. Ignoring it could hide a real allergy.

code-CELL_NOTE = a cell of this row has a note; the chart shows it as a question until somebody decides
    .fix = put notes = "import" or notes = "ignore" into the --columns file
    .why = a spreadsheet comment may hold clinical information, such as an allergy, so the import does not drop it silently.

code-STRUCK_THROUGH = the row has text that is struck through, so the import holds the row back
    .fix = put struck = "import" or struck = "ignore" into the --columns file
    .why = people often strike text through to mark it as cancelled or wrong, and the import cannot tell whether it still applies.

code-RIVAL_COLUMNS = two columns seem to hold the same field but differ in this row, so the import holds the row back
    .fix = in the --columns file, set one of the two to keep; if a cell names another patient than the number does, set its column to name
    .why = two column titles fit the same field, and the import cannot tell which value is right.

code-MAY_BE_CANCELLED = the booking may be cancelled, so the import holds the row back
    .fix = in the --columns file, set the column to cancellation or keep; in a calendar, end the title with its status
    .why = a column or the title hints at a cancellation. A wrong guess would block a free slot or drop a real booking.

code-FUTURE_STATUS = the status says that the patient came or missed the booking, but its date is in the future
    .fix = correct the date or the status, or say what the status means with --columns
    .why = the date is wrong, perhaps with day and month swapped, or the status means something else in the other software.

code-MARKED_PATIENT = the source marks the patient as deleted or dead, so the import holds the row back
    .fix = in the --columns file, set the column to death, keep or administrative; each of them imports these patients
    .why = without your decision, the import would register this person as an active patient.

code-MARKS_UNREAD = the workbook has notes or struck-through text that cannot be read in this format
    .fix = save it as XLSX, or put notes = "ignore" and struck = "import" into the --columns file
    .why = comments and struck-through text can mark an allergy or a cancellation, which the import would miss in this format.

code-OLDER_EXPORT = the file is older than one already imported from this source, so nothing was imported
    .fix = export again; if the older state is the right one, repeat with --trust-export
    .why = importing an older export could undo newer changes.

code-BOOKING_LEFT_SOURCE = this future booking was imported from the source before, but is missing from this export
    .fix = cancel all such bookings with --missing cancel, or leave them with --missing keep
    .why = the booking was deleted in the other software, or the export covers a shorter period. The import cannot tell which.

code-TABLE_STOPPED = this table is no longer being exported, although other files of the source are new
    .fix = repair the export; if the table has ended for good, repeat once with --trust-export
    .why = part of the other software's export has probably failed, so this table's data in Plantão is becoming outdated.

code-SECOND_NOTE = the chart has another note of this source at the same time, so this one may correct it
    .fix = let a clinician decide in the chart, and export the number of each note
    .why = the notes have no ids, so the import cannot tell an edited note from a second one.

code-SERIES_IN_PART = the recurring event has a second rule, changes partway, or is too long, so some of its bookings may be missing or wrong
    .fix = compare the series with the agenda, and correct it by hand
    .why = the import expands a recurring calendar event into single bookings, and cannot follow this event's recurrence completely.

code-OPEN_LINE = the last row lacks the line break that earlier exports had, so the file may be truncated
    .fix = export again; if the row is whole, repeat with --trust-export
    .why = earlier exports of this table ended with a line break. A truncated row can look valid and still lack part of its text.

code-WITHDRAWN_ELSEWHERE = the other timeline has withdrawn this record or file, but this cluster still shows it
    .fix = look up its id in index.ndjson or withdrawn.csv, which give the patient and the reason, and withdraw it here too
    .why = the files come from a backup whose data diverged from this cluster at a restore. The import does not repeat the withdrawals made there.

code-ERASED_ELSEWHERE = the other timeline has erased this patient, but this cluster still shows them
    .fix = let the data protection officer load the newest erasure list, or request the erasure again
    .why = the cluster was restored from a backup made before the erasure, and an import never erases a patient.

code-UNDONE_ELSEWHERE = the other timeline has undone this import, but this cluster still shows what it brought
    .fix = undo it here too with plantao import undo ID, before you withdraw anything by hand
    .why = the cluster was restored from a backup made before that import was undone.

code-WITHDRAWN_HERE = this cluster has withdrawn this record or file, but the other timeline shows it; it stays withdrawn
    .fix = nothing, unless staff brought it back there on purpose; then undo the withdrawal here too
    .why = the files come from a backup whose data diverged from this cluster at a restore. The import does not bring back what staff withdrew here.

code-DOUBTFUL_COLUMN = this column has marks, statuses, times or occasional dates, and may mean an allergy, a cancellation or a death
    .fix = in the --columns file, set the column to its meaning or to keep; add --update if its rows are already imported
    .why = the import does not recognise the column's title, and its values look like flags that could matter for care.

code-DOUBTFUL_KIND = the name or the values of this table do not fit the kind of table that its column titles suggest
    .fix = set kind for this table in the --columns file
    .why = tables of suppliers, staff or payments can have the same column titles as tables of patients or bookings.

code-MOSTLY_ENDED = with this meaning, the column would make most rows dead or cancelled
    .fix = if yes means alive or active, choose keep or status; otherwise put the rows with yes into a file of their own
    .why = so many deaths or cancellations are unlikely. The column probably means the opposite, such as "active".

code-FORMER_MEANING = an earlier import read a column of this table as allergies or deaths, and those are still in the charts
    .fix = run plantao import undo for each import from the newest back to that one, and import again; if staff have corrected the charts, add --trust-export
    .why = changing a column's meaning does not remove what an earlier import wrote into the charts.

code-LOST_COLUMN = the table lacks a column whose stored value an update would remove, so the row was not applied
    .fix = export with the former columns, or repeat once with --trust-export, which removes those values; without a status, every visit becomes booked again
    .why = an update replaces the status, the service and all further columns, such as the insurer.

code-IN_OTHER_UNIT = another unit has a booking with this id and patient, which stays, so this row counts as a second booking
    .fix = nothing, if each unit numbers its own bookings; if the booking was transferred, cancel the one in the other unit
    .why = both units use the same numbers, or the booking has moved to this unit. The export does not show which.

code-UNKNOWN_ZONE = the event's time zone is not known, and the calendar does not define it
    .fix = export the calendar with a usual time zone, such as America/Sao_Paulo, or in UTC
    .why = with a guessed zone, the patient would come at the wrong hour.

code-GARBLED = the accents would be garbled, as "João" becomes "JoÆo", so nothing of this file is imported
    .fix = open the original spreadsheet and save it as CSV UTF-8, or export the file again as UTF-8; if the file's own name is garbled, unpack the ZIP archive, correct the names and import the folder
    .why = the file was saved as CSV (MS-DOS) or CSV (Macintosh), or mixes encodings. Saving a copy whose accents already look wrong does not repair them.

code-UNQUOTED_BREAK = a text goes on in the next line without quotes
    .fix = put the whole text in double quotes, or export the table again with quotes around texts
    .why = in CSV, a line end outside quotes ends the row, so the note would enter the chart without its end.

code-FORMATTED_TEXT = this text would say something else without its formatting
    .fix = replace that cell of the original file with the text that a person reads, and import the file again
    .why = a chart stores plain text. This RTF or HTML has struck-out or hidden words, a footnote, an exponent, a formula or a font of symbols, is cut off, or encodes its characters in a way that the import does not read.
