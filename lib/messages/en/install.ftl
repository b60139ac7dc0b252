install-ask-network = Name of the cluster
install-ask-former-network = Name that the cluster had (plantao backup verify shows it)
install-ask-name = Name of this server (its unit's short name)
install-ask-address = Address at which other units reach it
install-ask-medium = USB drive for the certificate authority
install-ask-paper = Recovery key:{" "}
install-paper =
    Write down the recovery key and keep it away from the servers. It is not shown again:
    {"    "}{ $phrase }
install-keys-beside-data = Warning: the keys are in { $directory }, on the same disk as the data. A thief of that disk can read all that the keys open. Encrypt that disk.
install-keys-on-system-disk = Warning: the keys are in { $directory }, on the system disk. A thief of this server gets the keys and the data. Encrypt its disks.
install-resuming = The installation of { $name } is unfinished. Continuing where it stopped…
install-finished = The installation of { $name } is finished → plantao status
install-unchanged = Everything is already as asked. Nothing has changed.
install-already = This server already runs { $name }, node { $node } of the cluster { $cluster }. Nothing has changed.
install-is-member = { $name } is a member, as node { $node }, and has caught up.
install-member-is-silent = { $name } is node { $node } of the cluster, and does not answer
install-difference = { $flag } is “{ $found }”, but the command asks for “{ $asked }”
install-certificate-lacks = the node's certificate lacks --host { $host }
install-restore-difference = the restore ran with { $flag } “{ TIME($found) }”, but the command asks for “{ TIME($asked) }”
install-restore-input-differs = { $path } has changed since the restore, so this is another backup disk or erasure list
install-restore-needs-ca = --authority must name the CA drive that the restore made, and that drive must be mounted
install-not-restored = the node does not come from a restore
install-other-invitation = the node did not join with this invitation
install-other-purpose =
    { $is ->
        [unit] the node is a unit, but the command asks for an off-site node
       *[other] the node is an off-site node, but the command asks for a unit
    }
install-other-lock =
    { $is ->
        [locked] the server has the lock, but the command asks for none
       *[other] the server is not locked, but the command asks for the lock
    }
install-other-ca = { $file } is the CA of another cluster, or a copy from before a change of the root certificate
install-ca-differs = { $file } has another root certificate than the one that this server was given
install-is-retired = { $label } is retired
install-is-leaving = { $name } is leaving the cluster
install-change-entry = correct the command, or see how to change the existing entry: plantao { $noun } --help
install-change-person = correct the command, or change the person: plantao person change { $login } --help
install-change-certificate = correct the command, or give the other certificate a folder of its own with --out
install-link-was-shown = The sign-up link is shown only once. For a new one: plantao person reset { $login }
install-service-enabled = Service plantaod enabled.
install-runs-without-systemd = The node runs as process { $process }, without systemd, and will not return after a reboot. Log: { $log }
install-network-ready =
    Cluster { $cluster } is ready. For each further server: plantao member add NAME
    When you are done, remove { $medium } and keep it apart from the recovery key.
install-invite = On the server { $name }, run this as root by { $until }, and keep this command running:
install-waiting-for-call =
    Waiting for the cluster to connect to { $address }…
    If this takes more than a few seconds, check that address and this server's firewall.
install-calls-out-only =
    The cluster cannot connect to this server at { $address }, as is usual behind CGNAT. It works all the same, with outgoing connections only.
    If it should accept connections, press Ctrl+C and correct the address or the firewall.
install-maybe-behind-nat = { $name } will connect to { $address }, which is an address of a local network. If { $name } is in another network, without a VPN, press Ctrl+C and repeat with the public address of { $name }: --call ADDRESS
install-show-code = Code { $code }. Waiting for the operator to confirm…
install-applicant = { $name } answered from { $address } with the code { $code }.
install-ask-code = Does the new server show the same code? [y/N]
install-script-sends-code = Without a terminal, neither “y” nor --yes confirms: write the code that the new server shows to standard input, or join with --request.
install-requested =
    The request of { $name } is in { $file }, with the code { $code }. Do not restart this server until it has joined.
    Where the CA drive is, run: plantao member add { $name }{ $flags } --request FILE --answer FILE
install-request-is-from = The request is from { $name } at { $address }, with the code { $code }.
install-answered =
    { $name } is node { $node }. Take { $file } to that server, and run this there by { $until }: plantaod join --answer FILE
    Then wait for the node, and let the cluster choose its voters: plantao member add { $name }{ $flags }
install-name-is-taken = another server, or this one before it was wiped, has joined as { $name } (node { $node })
install-request-is-used = { $name } has joined with this request, and does not answer now: if its server is lost, make a new request on the new one
install-request-is-spent = this request was for node { $node }, which has left the cluster or was revoked: make a new one. If its server still waits for an answer, delete /etc/plantao/plantaod.request there first
install-needs-no-answer = { $name } has joined with this request, and needs no further answer: leave out --request and --answer
install-request-is-for-another = { $name } works, and the request comes from the address of { $silent }, which does not answer: make the request again with --name { $silent }, and replace that node
install-site-is-inherited = { $name } is at the site “{ $site }”, but the request names none: make it again with --site
install-needs-newer-node = { $name } runs plantaod { $version }, which admits a server only with a new invitation, and not with a request file
install-not-a-join-file = { $file } has no whole block “{ $label }”: check that it is the right file, and copy it again
install-not-overwritten = { $file } exists and holds something else: name a new file
install-joined = { $name } has joined the cluster { $cluster }.
install-waiting-for-start = Waiting for { $name } to start…
install-catching-up = { $name } is copying data: { $entries } entries left.
install-caught-up = { $name } has caught up. Servers: { $machines }; voters: { $voters }.
install-none-may-fail = With fewer than three voters, no server may fail → plantao member add NAME
install-port-silent = Nobody answers at { $address }: check the address, and open the ports 7400 to 7402 in that server's firewall. Still trying…
install-only-relay = Only the port for nodes answers at { $host }, and no unit has answered through it. If plantaod relay runs there, check each unit's search_addresses; a computer that never used context setup does not know the units, so do the replacement on a unit's server. If a node runs there, open the ports 7400 and 7401. Still trying…
install-access-ready = Access to { $cluster } is ready → plantao status
install-access-named = This computer's certificate is named operator/{ $name }. If the computer is lost: plantao pki revoke operator/{ $name }
install-wrong-paper = type it again and compare each group with what you wrote down; also check that the recovery key and the CA drive belong to the same cluster. After an interrupted key rotation the CA drive still opens with the former recovery key: repeat plantao keys rotate
install-access-for-a-month = The cluster did not confirm, so this access lasts 30 days. Repeat the command when the cluster accepts writes again.
install-leased = It needs no renewal: it works as long as it is used at least every 90 days.
install-how-to-use = To use it with plantao, add to a command: --cert { $files }.crt --key { $files }.key
install-not-recorded = Warning: the cluster has not recorded this certificate. It works, but to revoke it, add --dir and --push to plantao pki revoke.
install-without-host = Warning: without --host, Python and Node.js programs refuse this node. That does not matter for plantaod relay.
install-lease-valid = valid
install-lease-left = valid; lapses if unused for { $days } more days
install-lease-lapsed = lapsed for lack of use
install-lease-expired = expired
install-lease-provisional = { $state } (temporary; a lasting one exists)
install-lease-revoked = revoked
install-page-at = The unit's web app, to bookmark: https://{ $secure } · status page: http://{ $plain }
install-page-inside-ipv6 = Browsers in this server's IPv6 network (/64) count as inside the clinic. To change that: PLANTAO_WEB_INSIDE, in { $file }.
install-page-not-local = That address is not in a local network. The web app opens only for the networks that you name in PLANTAO_WEB_INSIDE, in { $file }.
install-page-process = The web app runs with PID { $process } and logs to { $log }.
install-page-missing = No web app: plantao-web is missing beside this program.
