pki-page-of = web app of { $node }
pki-pages-behind = Warning: the web app of these nodes has not confirmed the new root: { $nodes }. It is stopped or of an earlier version, and loses its access at the step “switch”. Start it first, or copy the CA's ca.crt to /var/lib/plantao-web, restart it and repeat switch.
pki-own-roots = This computer's context has the new ca.crt already.
pki-own-renewed = This computer's certificate is renewed.
pki-key-exists = { $path } already exists, and pki issue replaces no key. For a new certificate, name another folder with --out. To renew one that is not revoked: plantao pki renew --now --out { $out } { $name }
pki-left = Still under the old root: { $names }.
pki-operators-left =
    Each operator/NAME is the access of another computer. To renew it, run this there, with the CA drive and the recovery key: plantao context setup ADDRESS_OF_A_NODE
    If nobody uses the plantao command there any more: plantao pki revoke operator/NAME
pki-root-unchanged = The root did NOT change now: the last change had already finished. To change it again: plantao pki rotate-ca start
pki-copy-stick = Copy the CA drive to your spare drive again: the cluster refuses the earlier copy.
pki-revokes =
    Revokes: { $identity } · serial { $serial } · valid until { $until }{ $node ->
        [true] {" "}· a node: it stays out of the cluster until it has another certificate
       *[false] {""}
    }
pki-not-pushed = The nodes do not know of the revocation yet → send them the new revocation list: plantao pki crl --push
pki-roots-without-key = No revocation list can be signed for { $count } root certificate(s): their keys are not here any more.
pki-renews = Renews the certificates of these nodes, one at a time: { $nodes }
pki-none-due = No node needs a new certificate before { $next }.
pki-outside-window = Outside the allowed hours { $window }: nothing was done.
pki-root-added = All nodes trust the new root as well. The web apps fetch it automatically. Give { $bundle } to programs and other operators in place of their ca.crt, and only then → plantao pki rotate-ca switch
pki-switches = The new root signs from now on, and these nodes get a certificate signed by it, one after the other: { $nodes }. { $others } other certificates remain signed by the old root until they are renewed.
pki-switched = { $others } certificate(s) of people and programs are still to be renewed (plantao pki renew --now --out DIR NAME, with the file's name without .crt); then → plantao pki rotate-ca finish
pki-finishes = The old root will no longer be trusted; { $others } certificate(s) of people and programs will stop working.
pki-finished = Only the new root certificate is trusted now. Give { $bundle } to every client in place of its ca.crt.
