drill-sandbox-killed = the sandbox was killed
drill-no-other-archive = no other node offers an archive
drill-files-stopped = the files of the backup stopped arriving
drill-node-stopped = the node stopped during the drill
drill-no-leader = no leader answered for the comparison
drill-needs-disk-space = the clinic needs the disk space
drill-needs-memory = the clinic needs the memory
drill-trail-differs = the restored audit trail differs from that of the cluster
drill-images-not-restored = the images of the last restore are still on the backup
drill-timed-out = the restore did not end within three hours
drill-damage-unnoticed = the restore did not notice the damaged file
drill-counts-differ = { $restored } items came back where the cluster has { $live }
drill-sample-differs = a restored document or image differs from that of the cluster
drill-foreign-or-rotated = this copy belongs to another cluster, or has had no backup since the key rotation and needs the former recovery key
drill-missing-or-damaged =
    { $more ->
        [0] missing or damaged: { $named }
       *[other] missing or damaged: { $named }, and { $more } more
    }
