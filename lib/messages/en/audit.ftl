audit-key = { $key }
audit-backup-action =
    { $key ->
        [read] opened the backups
        [create] added
        [amend] changed quota or period
        [withdraw] removed
        [reset] renewed the account
        [review] asked for the passwords
        [confirm] confirmed the handover
        [discard] declined the handover
        [hand_key] got the passwords
        [change_state] allowed or ended pruning
        [restore] undid deletions
        [hold] reported a failure
        [commit] stored a snapshot or key
        [revoke] deleted a snapshot or key
        [expire] dropped expired or lost files
       *[unlisted] { audit-key }
    }
audit-action =
    { $module ->
        [backups] { audit-backup-action }
       *[other] { audit-key }
    }
