"""proto.py OLD NEW: what the public and admin interfaces in the directory OLD offer and those in
NEW do not, a line each; exit code 1 then.

Methods, fields and enum values must keep their names, numbers and types. More may be there. Needs
grpcio-tools.
"""

import pathlib
import sys
import tempfile

import broken
import grpc_tools
from google.protobuf import descriptor_pb2
from grpc_tools import protoc

Field = descriptor_pb2.FieldDescriptorProto


def compiled(directory):
    files = [
        str(path)
        for part in ("public", "admin")
        for path in pathlib.Path(directory, "plantao", part).rglob("*.proto")
    ]
    include = pathlib.Path(grpc_tools.__file__).with_name("_proto")
    with tempfile.NamedTemporaryFile() as out:
        if not files or protoc.main(
            [
                "protoc",
                f"-I{directory}",
                f"-I{include}",
                "--include_imports",
                f"--descriptor_set_out={out.name}",
                *files,
            ]
        ):
            sys.exit(f"no interfaces can be read in {directory}")
        return descriptor_pb2.FileDescriptorSet.FromString(out.read()).file


def types(scope, messages, enums):
    for enum in enums:
        yield from (f"{scope}.{enum.name}: {value.name} = {value.number}" for value in enum.value)
    for message in messages:
        for field in message.field:
            repeated = "repeated " * (field.label == Field.LABEL_REPEATED)
            kind = field.type_name or Field.Type.Name(field.type)
            yield f"{scope}.{message.name}: {repeated}{kind} {field.name} = {field.number}"
        yield from types(f"{scope}.{message.name}", message.nested_type, message.enum_type)


def offers(directory):
    for file in compiled(directory):
        yield from types(file.package, file.message_type, file.enum_type)
        for service in file.service:
            for rpc in service.method:
                asked, answered = (
                    "stream " * rpc.client_streaming + rpc.input_type,
                    "stream " * rpc.server_streaming + rpc.output_type,
                )
                yield f"{file.package}.{service.name}: rpc {rpc.name}({asked}) returns ({answered})"


old, new = set(offers(sys.argv[1])), set(offers(sys.argv[2]))
broken.report(sorted(old - new), f"{len(old)} methods, fields and values")
