deadline-own-work =
    the provisional work of { $name }
    After that, { $name } reads only the day's agenda and those patients' allergies. What it has saved stays saved.
    Restore the link. { $remedy }
deadline-may-extend = A manager can extend the time limit of provisional work on the unit's page “Posso atender?”, also after the deadline.
deadline-silent-work =
    the provisional work of { $name }
    This deadline applies if the unit's server stayed on and no manager has extended it. After that, { $name } reads only the day's agenda and those patients' allergies.
    Phone { $name }: its page “Posso atender?” shows the exact deadline, and whether a manager can extend it.
deadline-room =
    the storage space for the provisional work of { $name }
    This is an estimate by the pace so far. Without space, { $name } refuses new photographs or changes.
    Restore the link before that.
deadline-no-room =
    the storage space for the provisional work of { $name }
    The space is used up, and { $name } refuses new photographs or changes. What it has saved stays saved.
    Work on paper, and restore the link now.
deadline-opening =
    the period of automatic unlocking for { $name }
    After that, this server asks for the unit's unlock code when it starts.
    Keep the unlock code at hand, or allow automatic unlocking when the server starts: plantao lock allow { $name }
deadline-certificate =
    the certificate of { $name }
    After that, the cluster refuses it.
    If it is still needed, see how to renew it: plantao pki list --due
deadline-lease =
    the time for which the certificate of { $name } may stay unused
    After that, the cluster refuses it.
    If it is still needed, start that computer or program, and check: plantao pki list --due
deadline-program =
    the time for which a program's secret may stay unused
    After that, this program cannot sign in.
    A manager sees which it is under Pessoas, Programas. If it is still needed, use it or make a new secret.
deadline-door =
    the gateway's certificate
    After that, browsers and programs cannot use the gateway.
    Renew it: plantao gateway open
deadline-ends = { $what } ends on { $at }
