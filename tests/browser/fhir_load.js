// The rates of /fhir and of gRPC, both from this program, and the memory of the page while a program copies a clinic.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import https from "node:https";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { origin, run, world } from "./clinic.js";
import { Program, times, units } from "./fhir_program.js";
import { bundle, entry, load, note, path, patient } from "./fhir_tools.js";

const [CALLS, PATIENTS] = process.env.PLANTAO_FULL_SIZE ? [3000, 2500] : [200, 20];
const CLINIC = fileURLToPath(new URL("../../../shared/data/clinic", import.meta.url));
const app = await new Program("Carga").admit();

const grpc = load("@grpc/grpc-js");
const definition = load("@grpc/proto-loader").loadSync("plantao/public/v1/records.proto", { includeDirs: [fileURLToPath(new URL("../../proto", import.meta.url))] });
const credentials = grpc.credentials.createSsl(...["ca.crt", "software.key", "software.crt"].map((name) => readFileSync(name)), { checkServerIdentity() {} });
const records = new (grpc.loadPackageDefinition(definition).plantao.public.v1.RecordService)(`${world.hosts.centro}:7400`, credentials, { "grpc.enable_http_proxy": 0, "grpc.ssl_target_name_override": "plantao" });
const [add, get] = [records.addRecord, records.getRecord].map((call) => promisify(call.bind(records)));
const bytes = (id) => Buffer.from(id.replaceAll("-", ""), "hex");

const agent = new https.Agent({ keepAlive: true, ca: app.client.ca });
const headers = { authorization: `Bearer ${app.token}`, "content-type": "application/fhir+json" };
const rest = (method, address, body) => new Promise((done) => https.request(`${origin("centro")}/fhir/${address}`, { method, agent, headers }, done).end(body)).then(text).then(JSON.parse);

const ana = await app.create(patient("Ana", "Prado"));
const [document, ids, resources] = [JSON.stringify(note(ana, "Sem queixas. ".repeat(30))), [], []];
const calls = {
  async "gRPC create"(n) {
    ids[n] = randomBytes(16);
    const header = { requestId: randomBytes(16), notAfterMs: Date.now() + 30_000 };
    const record = { recordId: ids[n], patientId: bytes(ana.id), unitId: bytes(units.centro), kind: "ClinicalImpression", authoredMs: Date.now() };
    assert((await add({ header, ...record, document: Buffer.from(document) })).outcome.confirmed);
  },
  "FHIR create": async (n) => assert((resources[n] = await rest("POST", "ClinicalImpression", document)).id),
  "gRPC read": async (n) => assert(JSON.parse((await get({ recordId: ids[n] })).document).summary),
  "FHIR read": async (n) => assert((await rest("GET", path(resources[n]))).summary),
};
// The first round warms both clients up.
const rates = {};
for (const [name, call] of [calls, calls].flatMap(Object.entries)) {
  const began = performance.now();
  await times(CALLS, call);
  rates[name] = Math.round((1000 * CALLS) / (performance.now() - began));
}
records.close();
console.log("calls a second:", rates);
if (process.env.PLANTAO_FULL_SIZE) for (const kind of ["create", "read"]) assert(2 * rates[`FHIR ${kind}`] >= rates[`gRPC ${kind}`], kind);

const chart = [entry(patient("Bia", "Reis"), { fullUrl: "urn:oid:1" }), ...Array(39).fill(entry(note("urn:oid:1", "Sem queixas. ".repeat(30))))];
await times(PATIENTS, async () => assert.equal((await rest("POST", "", JSON.stringify(bundle("transaction", chart)))).type, "transaction-response"));
const copied = Object.keys((await app.copy((page) => page)).resources).length;
const peak = Number(readFileSync(`/proc/${world.pages.centro}/status`, "utf8").match(/VmHWM:\s*(\d+)/)[1]) / 1024;
console.log(`copied ${copied} resources; the page took at most ${Math.round(peak)} MiB`);
assert(copied === 1 + 4 * CALLS + 40 * PATIENTS && peak < 100);

if (existsSync(CLINIC)) {
  run(`mkdir clinic && cp '${CLINIC}'/*s.ndjson clinic && ${world.software} import clinic`);
  const whole = await new Program("Rede").admit({ alcance: "rede" });
  const conflicting = readFileSync(`${CLINIC}/appointments-conflicting.ndjson`, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  for (const one of conflicting) await whole.put(one, 409);
  for (const one of conflicting.slice(0, 10)) await whole.all(`${one.participant[0].actor.reference}/$everything`);
  console.log(`${conflicting.length} conflicting appointments got 409`);
} else console.log("left out: the conflicting appointments, because the realistic clinic is not there");
