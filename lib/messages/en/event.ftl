event-started = ● { $node } started
event-leader-changed =
    ● { $node } leads{ HAS($before) ->
        [yes] {" "}(before: { $before })
       *[no] {""}
    }, term { $term }
event-leader-lost =
    ■ no leader{ HAS($before) ->
        [yes] {" "}(before: { $before })
       *[no] {""}
    }
event-member-joined =
    ● { $node } joined the cluster, { $votes ->
        [true] voter
       *[false] learner
    }
event-member-left = ▲ { $node } left the cluster
event-member-role =
    ● { $node } is a { $votes ->
        [true] voter
       *[false] learner
    } now
event-node-silent = ■ { $node } does not answer
event-node-back = ● { $node } answers again
event-link-cut = ■ link { $from } → { $to } is cut
event-link-mended = ● link { $from } → { $to } works again
event-warning-raised = ▲ warning PLT-{ $code }: { $message }
event-warning-cleared = ● warning cleared PLT-{ $code }: { $message }
event-certificate-reloaded = ● { $node } uses its new certificate
event-sealed = ■ { $node } lacks the root key
event-unsealed = ● { $node } has received the root key
event-copies-bad = ▲ { $node } found { $count } bad copies of images
