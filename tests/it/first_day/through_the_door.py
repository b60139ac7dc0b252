"""Registers 1,000 patients with a stock gRPC client that knows one address. Usage: ADDRESS ROOTS"""

import sys
import time
from pathlib import Path
from uuid import uuid4

import grpc
from plantao.public.v1 import common_pb2 as common
from plantao.public.v1 import condition_pb2 as condition
from plantao.public.v1 import directory_pb2 as directory
from plantao.public.v1 import patients_pb2 as patients
from plantao.public.v1.condition_pb2_grpc import ConditionServiceStub
from plantao.public.v1.directory_pb2_grpc import DirectoryServiceStub
from plantao.public.v1.patients_pb2_grpc import PatientServiceStub

files = [Path(name).read_bytes() for name in (sys.argv[2], "software.key", "software.crt")]
options = [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 1_000)]
channel = grpc.secure_channel(sys.argv[1], grpc.ssl_channel_credentials(*files), options)
unit = DirectoryServiceStub(channel).ListUnits(directory.ListUnitsRequest(), timeout=10).units[0]
longest = 0.0
for number in range(1_000):
    if number == 100:
        print("served by", ConditionServiceStub(channel).GetCondition(condition.GetConditionRequest()).node_name)
    began = time.time()
    request = patients.RegisterPatientRequest(
        header=common.RequestHeader(request_id=uuid4().bytes, not_after_ms=int(began * 1_000) + 60_000),
        patient_id=uuid4().bytes,
        unit_id=unit.id,
        demographics=patients.Demographics(name=f"Paciente {number}"),
    )
    while True:
        try:
            answer = PatientServiceStub(channel).RegisterPatient(request, timeout=5, wait_for_ready=True)
            break
        except grpc.RpcError:
            if time.time() - began > 50:
                raise
            time.sleep(0.1)
    assert answer.outcome.HasField("confirmed"), answer
    longest = max(longest, time.time() - began)
print("longest pause", round(longest * 1_000))
