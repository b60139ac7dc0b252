quorum-plan = Plan: the cluster goes on with { $keep } alone, as incarnation { $incarnation }; every other node is refused for good and joins as a new one
quorum-silent = ■ These nodes do not answer: { $names } → switch off their servers before you go on
quorum-loss = Nothing up to entry { $index } is lost. You lose later entries that only the other nodes had. Nothing that was acknowledged before { $at } is lost
quorum-would-do = the recovery would be accepted now; nothing was done
quorum-accepted = Accepted. The node stops, rewrites its directory and comes back by itself.
quorum-done = recovered, incarnation { $incarnation }
quorum-next = Only one copy of the data exists now → plantao member add NAME for each new server
