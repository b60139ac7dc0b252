claim-heads =
    CLAIM
    ABOUT
    EVIDENCE
claim-network = cluster
claim-many = { $count } in all
claim-holds = yes, checked { $age } ago
claim-restored = yes, restored on trial { $age } ago; oldest read { $read } ago
claim-fails = NO, for { $age }: { $why }
claim-unknown = unknown, for { $age }: { $why }
claim-limit = not assured: { $why }
claim-with-deadline = { $text }; ends in { $left }
claim-somebody = a member of staff
claim-monitor = Outside monitor: { $address }
claim-test-failed = { $node } did NOT send the test e-mail.
claim-untested = { $node } does not answer, so its e-mail was not tested → plantao status
