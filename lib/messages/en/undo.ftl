undo-stays-unknown = stays as it is
undo-stays-changed-later = stays: somebody else changed it later
undo-stays-made-since = stays: it was made since
undo-stays-slot-taken = stays: its old slot is taken
undo-stays-waits-for-another = stays: a booking that stays holds its old slot
undo-stays-circle-too-large = stays: too many bookings would swap slots at once
undo-stays-duplicate-patient = stays: another patient has the CPF now
undo-stays-retired = stays: its unit, room or professional is retired
undo-stays-not-kept = stays: the old version was not kept
undo-title = As it was on { $at }
undo-as-in-version = as in version { $version }
undo-version = version { $version }
undo-will-be-cancelled = cancelled
undo-would-return = Goes back: { $what }
undo-would-cancel =
    { $count ->
        [1] Will be cancelled: 1 appointment that was made since
       *[other] Will be cancelled: { $count } appointments that were made since
    }
undo-stays =
    { $count ->
        [1] Stays as it is: 1 item, for the reason in the table
       *[other] Stay as they are: { $count } items, for the reason in the table
    }
undo-nothing-to-do = Nothing to undo.
undo-denied = ▲ Your role may not change: { $what }. Ask somebody who has access to that unit and the role { $roles }
undo-next = Nothing was changed. To undo → { $command } --reason TEXT
undo-returned = Restored: { $what }
undo-nothing-left = Nothing was left behind.
undo-try-again = ▲ Items not restored yet, because somebody changed them at the same time: { $count }. Repeat the command; nothing is done twice
undo-older-missing = Earlier versions were not kept: the cluster was not at format level 3 yet
undo-restored = restored from version { $version }
undo-appointments =
    { $count } { $count ->
        [1] appointment
       *[other] appointments
    }
undo-patients =
    { $count } { $count ->
        [1] patient
       *[other] patients
    }
undo-records =
    { $count } { $count ->
        [1] record
       *[other] records
    }
undo-nothing = nothing
