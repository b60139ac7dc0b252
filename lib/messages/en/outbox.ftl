outbox-saved-provisionally = Provisional: it is saved only on this node, and the cluster has yet to confirm or reject it → plantao outbox result { $request }
outbox-files-saved-provisionally = Files that are only on this node: { $count }. Keep the originals until they are confirmed → plantao outbox result REQUEST
outbox-shows-forecast = This is the view of one node: it includes that node's provisional work, and may lack the work of other units.
outbox-unit-is-silent = Warning: a unit is out of contact and may have given this slot to another patient. This booking stands; tell that unit.
outbox-keep-the-disk = { $node } does not answer, and may have provisional work only on its disk. Keep the disk and import it: plantao outbox import DIR
outbox-accepting = ▲ { $node } has been cut off since { $since }, and takes provisional work until { $until } → restore its link, and keep its disk
outbox-accepting-without-end = ▲ { $node } has been cut off since { $since }, and takes provisional work without a deadline → restore its link, and back up daily
outbox-copied = The copy also has the outbox of { $node }, encrypted. Requests of provisional work: { $count }.
outbox-not-copied = ▲ The copy lacks { $count } provisional changes of { $node } → back up to a disk, in that unit; a backup to a bucket does not include them
outbox-still-on-copy = ▲ The copy holds provisional work that the cluster lacks → if that server is lost: plantao outbox import { $place }
outbox-not-asked = ▲ { $node } may have provisional work that the copy lacks → if the outage lasts, back up to a disk in that unit
outbox-written-without-all = The copy was written, but may lack recent work.
outbox-delivering = { $node } is delivering its provisional work. If the numbers do not fall, keep its disk and see: plantao status
outbox-turned-off = { $node } takes no provisional work, because outbox.accept_for is 0s.
outbox-no-unit = { $node } takes no provisional work, because it belongs to no unit → set outbox.unit to the unit's short name, and restart the node
outbox-sealed = { $node } has no root key, or cannot read its outbox. That is normal for the off-site node; in a unit → plantao status
outbox-old-copy = ▲ { $node } was rolled back to an earlier state of its data, and takes no work → plantao status; import its outbox before you delete the data
outbox-cut-off-too-long = ▲ { $node } has been cut off since { $since }, longer than outbox.accept_for, and takes no more work → restore its link; its web app says whether a manager can extend the time limit
outbox-full = ▲ The outbox of { $node } is full, or its disk fails → restore its link, and check the disk: plantao doctor
outbox-mirror-fails = ▲ { $node } cannot write the mirror of its outbox → check the disk and the permissions of outbox.mirror
outbox-no-answer = ▲ The outbox at { $address } could not be seen: { $why }
outbox-more-entries = Only the first { $shown } requests of { $node } are shown.
outbox-open-items = ▲ Open pending items: { $count } → plantao pending
outbox-unknown-request = An unknown request may wait on a node that does not answer. Requests that were never provisional do not appear here.
outbox-not-imported = ✗ { $file }: { $why }
outbox-see-delivery = { $node } delivers the requests to the cluster. Keep the directory until the outbox is empty: plantao outbox --node { $node }
outbox-import-incomplete = Some requests were left out. If there is another copy of the directory, such as the mirror, import that too.
outbox-without-content = Staff see the details and resolve the items on the page Pendências.
outbox-see-item = To see both sides: plantao pending show ID
outbox-blocked = a block in the agenda
outbox-lost-period = Work from { $from } to { $to } may be lost. If the disk or its mirror exists: plantao outbox import DIR
outbox-how-to-close-loss = Otherwise ask the unit to enter its work of that period again, and close the item: plantao pending discard { $id }
outbox-to-review = These changes were accepted although their author had lost their access, or had a certificate from before a restore. Check them in the audit trail.
outbox-to-merge = The two registrations have the same CPF. Applying merges them, and discarding keeps them apart.
outbox-how-to-apply = To apply it: plantao pending apply { $id }
outbox-how-to-rebook = At another time: plantao pending apply { $id } --start TIME; as an encaixe (overbooking): --encaixe REASON
outbox-how-to-discard = To discard it: plantao pending discard { $id }
outbox-not-yours = Your role cannot resolve this item.
outbox-ask-discard = Discard the item { $id } for good? Requests in it: { $count }. [y/N]
outbox-key =
    { $key ->
        [patient] registration
        [same_cpf] same CPF
        [access] end of access
        [lost] possible loss
        [register_patient] register a patient
        [amend_patient] correct a registration
        [move] move a booking
        [change_state] change a booking's state
        [amend_booking] correct a booking
        [add_record] add a record
        [amend_record] correct a record
        [withdraw_record] withdraw a record
        [grant_consent] grant a consent
        [revoke_consent] revoke a consent
        [add_file] add a file
        [end_access] end an access
        [emergency] emergency access
        [sign_in] sign-in or sign-out
        [note_name] note a user's name
       *[unlisted] { $key }
    }
outbox-provisional = provisional
outbox-only-here = only on this node
outbox-node = node
outbox-changes = changes
outbox-files = files
outbox-sign-ins = sign-ins
outbox-held-files = held files
outbox-mirror = mirror
outbox-made = made
outbox-decided = decided
outbox-opened = opened
outbox-pending = pending item
outbox-topic = topic
outbox-wanted = the unit wanted
outbox-in-network = the cluster has
outbox-held-by = taken by
outbox-other-patient = same CPF
outbox-ready = ready
outbox-delivering-word = delivering
outbox-accepting-word = cut off, working
outbox-turned-off-word = turned off
outbox-no-unit-word = no unit
outbox-sealed-word = takes none
outbox-old-copy-word = rolled back
outbox-cut-off-too-long-word = cut off for too long
outbox-full-word = full
outbox-waiting = waiting
outbox-waits-for-person = pending
outbox-resolved = applied by a person
outbox-discarded = discarded
outbox-refused = refused
outbox-taken = imported
outbox-already-waiting = already waiting
outbox-already-delivered = already delivered
