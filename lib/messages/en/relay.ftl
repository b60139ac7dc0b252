relay-replace =
    {"  "}If the relay is lost for good: point its DNS name at a new public server, run plantao pki issue --node { $number } --days 3 --out relay, copy that folder there, and run there plantaod relay relay/node-{ $number }.crt --host NAME
    {"  "}If the units know it by its IP address and the new server has another, put search_addresses = "NEW_IP:7402" into the section [node] of each unit's plantaod.toml, restart its node, and run here: plantao context setup NEW_IP
relay-all-lost = {"  "}If every server is lost, restore from a backup disk: plantaod setup --restore, as on the page everything-lost of the manual
relay-relaying = This server relays in place of node { $number }, at { $address }. It has no vote and stores nothing. Leave it running.
relay-nobody-calls = No unit has connected. Check that the lost server's name (or each unit's search_addresses) points at this one, that the firewall lets the port through, and that { $number } is the lost server's node number.
relay-relayed =
    Nodes that are connected here: { $nodes }. When plantao status shows a leader, run on your own computer, with the name of the lost server:
    {"    "}plantao member replace NAME --invite --reason lost
    Then paste here the line that it prints. If this server has another address than the lost one, first run there: plantao context setup ADDRESS. If there is no leader within a minute, check that all units are listed here and that { $number } is the lost server's number.
relay-no-invitation = That is not an invitation. Paste the whole line that plantao member replace printed.
relay-not-joined =
    This server has not joined: { $why }
    It goes on relaying. Repeat plantao member replace, and paste the new invitation.
