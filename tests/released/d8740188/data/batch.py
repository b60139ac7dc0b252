"""batch.py PATIENT UNIT: prints a gRPC message for WriteBatch that adds two records, all or
nothing. No command of the tool sends one.
"""

import sys
import time
import uuid


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, value):
    return (
        varint(number << 3) + varint(value)
        if isinstance(value, int)
        else varint(number << 3 | 2) + varint(len(value)) + value
    )


patient, unit = (uuid.UUID(word).bytes for word in sys.argv[1:])
message = field(1, field(1, uuid.uuid4().bytes) + field(2, int(time.time() + 60) * 1000)) + field(
    2, 2
)
for part in (1, 2):
    record = (
        field(2, uuid.UUID(f"ba7c0000-0000-4000-8000-00000000000{part}").bytes)
        + field(3, patient)
        + field(4, unit)
        + field(5, b"Observation")
    )
    message += field(
        3,
        field(
            7,
            record
            + field(6, 1_780_000_000_000 + part)
            + field(7, b'{"valueString":"parte %d do lote"}' % part),
        ),
    )
sys.stdout.buffer.write(b"\0" + len(message).to_bytes(4, "big") + message)
