demo-starting = Plantão: starting three nodes and a demo clinic on this computer…
demo-ready =
    {"\u000A"}Open the control room, pull a node's plug, and watch another take over:

    {"    "}{ $address }

    Or operate the cluster from a second terminal:

    { $commands }

    Press Ctrl-C to stop.
demo-stopping = {"\u000A"}Stopping the nodes. A second Ctrl-C ends them at once.
demo-title = Plantão: a demo cluster on this computer (centro, jardins and the off-site node cofre)
demo-created = created in { $took }
demo-restarted = restarted in { $took }
demo-imported-briefly = { $patients } patients, { $records } records, { $bookings } bookings; { $refused } lines refused
demo-build-web-app = {"\u000A"}To see the web app too: { $command }
demo-in-browser = {"\u000A"}In a browser (the staff's pages are in Portuguese):
demo-pages-of-unit = {"  "}{ $node } Status: { $status }   Agenda: { $agenda }
demo-logins =
    {"  "}Sign in as julia (reception), eduardo or helena (charts). The pages are in Portuguese.
    {"  "}Type this password into the field Senha: { $password }
    {"  "}A manager's invitation: { $invitation }
    { $tasks }  The browser warns about the certificate until you install the one that the status page offers.
demo-tasks =
    {"    "}julia    record an arrival and undo it; search for "santanna" or "bianca"
    {"    "}eduardo  { $patient } has arrived: see the allergy, write a note, compare the photographs
    {"    "}helena   works in Jardins, where another patient is waiting
    {"    "}marcos   finance: sees the agenda, but no chart
    {"  "}With the same password and a code from { $code }1 to { $code }7, each of which works once:
    {"    "}sonia    manager: open Proteção; { $patient } is registered twice, so merge the two
    {"    "}denise   data protection officer: an alert, a drill and a request for a copy are waiting
    {"    "}artur    auditor: see who accessed what
    {"    "}tiago    IT: confirm invitations in Pessoas{"\u000A"}
demo-day-incomplete = {"  "}Today's agenda is incomplete: { $why }{"\u000A"}
demo-nobody-invited = {"  "}Nobody was invited: { $why }
demo-try-fhir =
    {"\u000A"}FHIR, as the program "{ $program }" (docs/integrate/fhir.md):
    { $commands }
demo-try-gateway =
    {"\u000A"}Kill the server of { $node }: reception goes on in the same tab, through the gateway.
    {"  "}# sign in as julia in this browser, which trusts the demo's certificates
    {"  "}{ $browser }
    {"  "}# kill the node and its web app, and go on booking
    {"  "}{ $kill }
    {"  "}# the single address for programs is { $address }
demo-drill-not-started = {"\u000A"}The recovery drill did not start: { $why }
demo-try-cli = {"\u000A"}The cluster is up. In a second terminal, try:
demo-try-operator = as the operator: which node leads, and which have caught up
demo-try-agenda = the agenda of one day
demo-try-watch = each change as it happens
demo-try-patients = the patients, by id only; their data stays encrypted
demo-try-bench = bookings per second
demo-try-digest = are the three copies equal?
demo-try-audit = who saw what
demo-try-people = who signs in to the web app; person confirm confirms an invitation
demo-try-kill = {"\u000A"}Kill a node and watch the status: another takes over, and the demo restarts the node.
demo-addresses = public { $public }, admin { $admin }, metrics http://{ $metrics }/metrics
demo-try-cut =
    {"\u000A"}Cut a unit's internet: it keeps working.
    {"  "}# after 10 s, the web app of { $unit } says PODE TRABALHAR, PROVISÓRIO (work on, provisionally)
    {"  "}touch { $file }
    {"  "}# book, write and photograph there; in centro, take the same slot of the same professional
    {"  "}{ $plantao } outbox
    {"  "}# the internet returns: { $unit } delivers everything, and the contested slot becomes a pending item
    {"  "}rm { $file }
demo-files-in = {"\u000A"}The files are in { $directory }. Press Ctrl-C to stop.
demo-link-cut = { $node } has no internet. To reconnect it: rm { $file }
demo-link-back = { $node } has internet again.
demo-node-down = { $node } is down; leader: { $leader }. The node restarts in { $seconds } s.
demo-no-leader = none, for lack of a majority
demo-node-back = { $node } is back: ready in { $took }
demo-ended-by-itself = {"\u000A"}Node { $node } stopped by itself, so the demo ends. With --dir DIR, the demo keeps the whole log.
demo-not-removed = Cannot remove { $directory }; remove it yourself.
demo-units = units
demo-professionals = professionals
demo-rooms = rooms
demo-patients = patients
demo-records = records
demo-bookings = bookings
demo-images = images
demo-import = import
demo-progress = { $what }: { $phase } { $done } of { $total } ({ $rate } per second)
demo-import-step = Import
demo-with-consents = { $records } records ({ $consents } consents)
demo-import-stopped = stopped: { $why }
demo-more-issues = and { $count } more
demo-import-complete = the import is complete: { $counts }
demo-memory-with-records = memory per node, with the records: { $sizes }
demo-memory-with-images = memory per node, after the images: { $sizes }
demo-conflicts-step = Conflicting bookings: the cluster must refuse each one, and name the booking that holds the slot
demo-conflicts-refused = { $refused } of { $submitted } conflicts refused: { $professional } for the professional, { $room } for the room, { $patient } for the patient
demo-second-import-step = Second import: nothing may change
demo-nothing-changed = nothing changed; { $count } were already equal, in { $took }
demo-something-changed = SOMETHING CHANGED; { $count } were already equal, in { $took }
demo-second-import-claim = a second import changes nothing
demo-read-back-step = Reading back: each record, byte for byte, from each unit
demo-records-read-back = { $node }: { $identical } of { $expected } records are identical ({ $size }, { $consents } consents)
demo-once-title = Plantão: every failure scenario, with three real processes on this computer
demo-cluster-step = The cluster: centro and jardins (with keys, fjall), and cofre (off-site, without a key, sled)
demo-cluster-up = up in { $took }: a new CA, three voters, mutual TLS
demo-timed = { $text }, in { $took }
demo-images-step = Images: each one must read back from each unit with the same SHA-256
demo-images-read-back = { $node }: { $identical } of { $expected } images have the same SHA-256 ({ $size })
demo-images-off-site = { $count } of { $all } images have an off-site copy
demo-upload-step = An exam of { $size } is uploaded to { $node }; halfway through, kill -9
demo-upload-resumed = { $node } died during the upload, which resumed at { $size } and was confirmed at { $sites } sites
demo-upload-same = read from each unit: the same SHA-256
demo-upload-differs = read from each unit: OTHER BYTES
demo-directory-step = { $node } loses its whole image directory
demo-directory-healed = { $node } lost { $files } image files: { $good } of { $chunks } chunks proved again
demo-rot-step = One bit flips in each of { $files } image files of { $node }
demo-rot-healed = { $flipped } bits flipped in { $node }: { $found } found by the proof, { $quarantined } quarantined, { $good } of { $chunks } chunks good again
demo-load-step = Steady load: 200 writes per second through both units, half of them contested bookings
demo-kill-step = kill -9 of { $node }
demo-kill-leader-step = kill -9 of { $node }, the leader
demo-took-over = { $killed } died, and { $leader } took over by itself
demo-writes-paused = writes paused for { $took }
demo-caught-up = { $node } is back: ready in { $took }, and has caught up
demo-longest-pause = longest pause between writes: { $took }
demo-node-start = start of a node with all its data
demo-stop-all-step = All three stop in order (SIGTERM), and restart
demo-kill-all-step = Blackout: kill -9 of all three at once, and a restart
demo-all-back = all are ready in { $took }; from the last write before to the first write after: { $pause }
demo-load-end-step = The load ends; each write without an answer is retried with the same request id until it is decided
demo-writes = { $confirmed } confirmed ({ $bookings } bookings, { $records } records; { $retried } only on a retry), { $refused } refused for a taken slot
demo-open-writes = { $undecided } undecided, { $failed } failed
demo-first-failure = first failure: { $why }
demo-all-decided = every write was decided: { $writes }
demo-check-step = Checks
demo-writes-found = { $node }: { $found } of { $confirmed } confirmed writes are there, { $lost } lost, { $different } different, { $unexpected } unexpected
demo-digest = { $node } ({ $engine }): index { $index }, { $rows } rows, content { $content }…, chain { $chain }…
demo-digests-equal = the three copies are equal at index { $index } (fjall and sled)
demo-overlaps = { $bookings } bookings in { $units } units: { $professionals } overlaps of a professional, { $rooms } of a room, { $patients } of a patient
demo-cut-off-step = { $unit } loses its internet and keeps working
demo-provisional-accepted = { $unit }, without internet, provisionally accepted a patient, a booking, a note and a photograph
demo-rival-booking = meanwhile, { $unit } confirmed the same slot of the same professional
demo-delivered = the internet is back: provisional work delivered
demo-provisional-read = { $reader } reads the note and the photograph that { $unit } made without internet, byte for byte
demo-collision = the confirmed booking stays; pending items in { $unit }: { $count }
demo-gateway-step = A program that knows only the gateway keeps writing when a unit dies
demo-gateway-moved = { $lost } died; the gateway wrote through { $next }
demo-proof-step = The 3-2-1 proof: three copies, two media, one off-site, no errors
demo-off-site = off-site
demo-in-unit = unit
demo-holder = { $chunks } chunks, { $proved } of { $challenged } random samples proved, { $missing } missing
demo-holds = 3-2-1 holds
demo-holds-simulated = 3-2-1 holds (simulated media)
demo-does-not-hold = 3-2-1 does NOT hold
demo-with-findings = { $verdict }; { $count } findings
demo-drill-step = Drill: a unit's disk has failed, and everything comes back from another node's backup
demo-restored = { $restored } of { $live } { $what }: RPO { $rpo }, RTO { $rto }
demo-drill-passed = the drill passed
demo-drill-failed = the drill FAILED: { $why }
demo-verdict-step = Verdict
demo-promises = Promises
demo-goals = Goals for time and memory
demo-with-goal = { $text } (goal { $limit })
demo-failed = FAILED
demo-missed = missed
demo-figures-in = The figures are in { $file }
demo-finished = Finished in { $took }.
demo-cannot-use-path = cannot { $what } { $path }
demo-directory-in-use = { $path } is neither empty nor a finished cluster
demo-no-free-ports = no free ports on 127.0.0.1 were found
demo-cannot-start = cannot start a process of { $program }
demo-command-failed =
    `plantaod { $command }` of { $node } ended with { $status }:
    { $tail }
