gateway-ready = If a server stops ({ $units }), its staff go on through another unit.
gateway-not-ready = If a server stops ({ $units }), its staff cannot go on: { $what } → { $fix }
gateway-open = The gateway is open at { $address }. Its certificate is valid until { $until }.
gateway-closed = The gateway is closed.
gateway-in-use = Staff may be working through the gateway now ({ $units }), and stop if it closes.
gateway-close-anyway = Close it anyway? [y/N]
gateway-programs = The address for programs: { $address }
gateway-caa-record = CAA record: { $record }
gateway-opening = { $node } checks the name, the ports and the certificate. That may take a minute…
gateway-opened = Each browser becomes ready when somebody next uses it inside the clinic. A manager rehearses the switch on the page Proteção.
gateway-not-revoked = The certificate from before the key rotation was NOT revoked: { $why }. Ask the certificate authority to revoke it.
gateway-suggestion = To let staff go on when a unit's server stops, point a DNS name at the off-site node and run: plantao gateway open NAME
gateway-lack =
    { $key ->
        [one-unit] there is no other unit
        [closed] the failover gateway is closed
        [no-off-site] there is no contact with the off-site node, which serves the gateway
        [no-majority] no majority would be left without that server
        [no-stand-in] no other unit has a web app that can save
        [expired] the gateway has no valid certificate
        [no-page] that unit's web app has stopped or has no contact with the cluster
        [unreached] that unit has not reached the gateway yet
        [no-browser] no browser of that unit is known
        [unready-browser] a browser in use is not ready
        [unproved] no browser in use has shown that it reaches the gateway
       *[unlisted] { $key }
    }
gateway-lack-fix =
    { $key ->
        [one-unit] add the server of another unit: plantao member add NAME
        [closed] open it: plantao gateway open NAME
        [no-off-site] check that node and the internet link: plantao status
        [no-majority] bring back the nodes that are down: plantao status
        [no-stand-in] start plantao-web on the server of another unit
        [expired] repeat plantao gateway open
        [no-page] unless this is a rehearsal, see why on its server: journalctl -u plantao-web
        [unreached] if this lasts, check the DNS and the firewall of that unit
        [no-browser] on each computer, install the unit's certificate and sign in once at the HTTPS address; Posso atender? says what is missing
        [unready-browser] see whose it is: plantao todo
        [unproved] each browser tests the gateway automatically when it is next used
       *[unlisted] {""}
    }
