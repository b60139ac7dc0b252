// Books the next free half hour of a professional: node book.ts CERTIFICATE HOST:PORT...
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { checkServerIdentity } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import type { ProtoGrpcType as AgendaTypes } from "./types/agenda";
import type { ProtoGrpcType as DirectoryTypes } from "./types/directory";
import type { ProtoGrpcType as PatientTypes } from "./types/patients";
import type { BookResponse__Output as Booked } from "./types/plantao/public/v1/BookResponse";
import type { ListPatientsResponse__Output as Patients } from "./types/plantao/public/v1/ListPatientsResponse";
import type { ListPractitionersResponse__Output as Staff } from "./types/plantao/public/v1/ListPractitionersResponse";
import type { ListRoomsResponse__Output as Rooms } from "./types/plantao/public/v1/ListRoomsResponse";

const PATIENCE_MS = 60_000;
const HALF_HOUR_MS = 1_800_000;
const SLOT_TAKEN = 1204;
// Errors that every node would give.
const FINAL = [
  grpc.status.INVALID_ARGUMENT,
  grpc.status.NOT_FOUND,
  grpc.status.OUT_OF_RANGE,
  grpc.status.PERMISSION_DENIED,
  grpc.status.UNAUTHENTICATED,
  grpc.status.UNIMPLEMENTED,
];

const [certificate, ...addresses] = process.argv.slice(2);
const files = ["agenda", "directory", "patients"].map((name) => `plantao/public/v1/${name}.proto`);
const options = { includeDirs: ["proto"], keepCase: true, longs: Number, enums: String, defaults: true, oneofs: true };
const definitions = grpc.loadPackageDefinition(loadSync(files, options)) as unknown;
const api = (definitions as AgendaTypes & DirectoryTypes & PatientTypes).plantao.public.v1;
const nodes = addresses.map((address) => {
  const host = address.replace(/^\[?(.*?)\]?:\d+$/, "$1");
  const credentials = grpc.credentials.createSsl(
    readFileSync(`${dirname(certificate)}/ca.crt`),
    readFileSync(certificate.replace(/\.crt$/, ".key")),
    readFileSync(certificate),
    { checkServerIdentity: (_, presented) => checkServerIdentity(host, presented) },
  );
  // Node.js refuses an IP address as the server name of TLS. The certificate is still checked against the address.
  const channel = isIP(host) ? { "grpc.ssl_target_name_override": "plantao" } : {};
  return {
    agenda: new api.AgendaService(address, credentials, channel),
    directory: new api.DirectoryService(address, credentials, channel),
    patients: new api.PatientService(address, credentials, channel),
  };
});

type Send<Answer> = (
  node: (typeof nodes)[0],
  options: grpc.CallOptions,
  done: grpc.requestCallback<Answer>,
) => unknown;

/** Sends the same request to one node after another until one answers. */
async function call<Answer>(send: Send<Answer>): Promise<Answer> {
  const giveUpMs = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await new Promise((resolve, reject) =>
        send(nodes[0], { deadline: Date.now() + 20_000 }, (error, answer) => (error ? reject(error) : resolve(answer!))),
      );
    } catch (error) {
      // After that time a write may still have been done: read the object.
      if (FINAL.includes((error as grpc.ServiceError).code) || Date.now() > giveUpMs) throw error;
    }
    nodes.push(nodes.shift()!);
    await pause(100);
  }
}

const newId = () => Buffer.from(randomUUID().replaceAll("-", ""), "hex");

const [doctor] = (await call<Staff>((node, options, done) => node.directory.ListPractitioners({}, options, done))).practitioners;
const { unit_id } = doctor;
const [room] = (await call<Rooms>((node, options, done) => node.directory.ListRooms({ unit_id }, options, done))).rooms;
const [patient] = (await call<Patients>((node, options, done) => node.patients.ListPatients({}, options, done))).patients;

for (let start_ms = Math.ceil(Date.now() / HALF_HOUR_MS) * HALF_HOUR_MS; ; start_ms += HALF_HOUR_MS) {
  const request = {
    // Made before the first attempt; every attempt sends the same.
    header: { request_id: newId(), not_after_ms: Date.now() + PATIENCE_MS },
    appointment_id: newId(),
    patient_id: patient.id,
    slot: { unit_id, practitioner_id: doctor.id, room_id: room.id, start_ms, end_ms: start_ms + HALF_HOUR_MS },
  };
  const { outcome } = await call<Booked>((node, options, done) => node.agenda.Book(request, options, done));
  const no = outcome?.rejection;
  if (no?.code === SLOT_TAKEN) continue;
  console.log(no ? `${no.message} (PLT-${no.code}); ${no.help}` : `booked ${request.appointment_id.toString("hex")}`);
  break;
}
process.exit();
