"""Prints every change, also after a restart: watch.py CERTIFICATE POSITION_FILE HOST:PORT..."""

import sys
from pathlib import Path

import grpc

from network import Network
from plantao.public.v1.audit_pb2 import WatchRequest
from plantao.public.v1.audit_pb2_grpc import ChangeServiceStub

network = Network(sys.argv[1], sys.argv[3:])
# Better kept in your database, in the transaction that handles the change.
position = Path(sys.argv[2])
history, saved_index = position.read_text().split() if position.exists() else ("0", "0")
index = int(saved_index)

while True:
    try:
        for event in network.call(ChangeServiceStub, "Watch", WatchRequest(from_index=index)):
            kind, started = event.WhichOneof("event"), event.started
            its_history = f"{started.incarnation}-{started.recovered_ms}"
            if kind == "change":
                change = event.change
                print(change.object_kind, change.object_id.hex(), change.action, flush=True)
                index = change.index  # Not the next one: an index can have several changes.
            elif kind == "progress":
                index = event.progress.index + 1
            elif kind == "started" and history in ("0", its_history):
                history, index = its_history, started.from_index
            else:
                sys.exit("Changes are missing: read all lists again and delete the position file.")
            # Renamed into place: a program that is killed here must not leave an empty file.
            draft = position.with_suffix(".new")
            draft.write_text(f"{history} {index}")
            draft.replace(position)
    except grpc.RpcError:
        pass  # The node stopped, or the call's 20 seconds are over. Continue from `index`.
