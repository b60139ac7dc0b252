// Each resource is refused with a cause, or comes back with every member: from both units, and from a backup disk.
// The members are drawn from R4's own definitions. PLANTAO_FHIR_SEED chooses others.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { Client, run, seats, world } from "./clinic.js";
import { Program, units } from "./fhir_program.js";
import { booking, consent, file, load, path, patient, to } from "./fhir_tools.js";

const DRAWS = 25;
let seed = Number(process.env.PLANTAO_FHIR_SEED ?? 100);
console.log(`seed ${seed}`);
const below = (count) => (seed = (seed * 48_271) % 2_147_483_647) % count;
const definitions = ["types", "resources"].flatMap((name) => load("@medplum/definitions").readJson(`fhir/r4/profiles-${name}.json`).entry);
const elements = definitions.flatMap(({ resource }) => (resource.derivation === "constraint" ? [] : (resource.snapshot?.element ?? [])));
const children = {};
for (const one of elements) if (one.type && one.path.includes(".")) (children[one.path.replace(/\.[^.]*$/, "")] ??= []).push(one);
const time = () => `202${below(6)}-03-1${below(9)}T09:00:00-03:00`;
const PRIMITIVES = {
  boolean: () => below(2) === 0, decimal: () => below(900) / 8, integer: () => below(90), positiveInt: () => 1 + below(90), unsignedInt: () => below(90),
  date: () => time().slice(0, 10), dateTime: time, instant: time, time: () => "09:30:00", base64Binary: () => "JVBERi0x",
  xhtml: () => '<div xmlns="http://www.w3.org/1999/xhtml">ç</div>', Resource: () => ({ resourceType: "Device", id: "a" }),
  Extension: () => ({ url: "urn:vendor", valueString: `"é\\${below(99)}` }), Meta: () => ({ tag: [{ code: "t" }] }),
};

/** The required members of a type, and one in `odds` of the others. */
function draw(type, odds) {
  if (PRIMITIVES[type] || !/^[A-Z]/.test(type)) return PRIMITIVES[type]?.() ?? `v${below(99)}`;
  const members = (children[type] ?? []).filter((one) => !/\.(id|modifierExtension|implicitRules)$/.test(one.path) && (one.min > 0 || below(odds) === 0)).map((one) => {
    const { code } = one.type[below(one.type.length)];
    // A definition's summary begins with some of its codes.
    const codes = code === "code" && one.short.match(/\S+(?= \|)/g)?.filter((it) => it !== "entered-in-error");
    const value = codes ? codes[below(codes.length)] : draw(code.endsWith("Element") ? one.path : code, odds + 1);
    return [one.path.split(".").pop().replace("[x]", code[0].toUpperCase() + code.slice(1)), one.max === "1" ? value : [value]];
  });
  return members.length > 0 ? Object.fromEntries(members) : { extension: [PRIMITIVES.Extension()] };
}

/** The paths of what `got` lacks. */
function lost(sent, got, at = "") {
  if (typeof sent === "object") return Object.keys(sent).flatMap((name) => lost(sent[name], got?.[name], `${at}.${name}`));
  // A booking's times come back in UTC, and the server owns the version and a file's address.
  const isSame = /^\.(start|end)$/.test(at) ? Date.parse(sent) === Date.parse(got) : sent === got;
  return isSame || /^\.(meta\.(versionId|lastUpdated)|content\.0\.attachment\.(data|url))$/.test(at) ? [] : [at];
}

const app = await new Program("Laboratório").admit();
const elsewhere = Object.assign(new Program("", new Client("jardins")), { token: app.token });
const [[seat], ana] = [seats("centro", []), await app.create(patient("Ana", "Prado"))];
let slots = 0;

/** With this clinic's ids in its references. */
function ours(theirs) {
  const resource = { ...theirs, id: undefined };
  const field = ["subject", "patient"].find((name) => elements.some((one) => one.path === `${resource.resourceType}.${name}`));
  if (field) resource[field] = { ...resource[field], ...to(ana), type: undefined };
  if (resource.managingOrganization) Object.assign(resource.managingOrganization, { reference: `Organization/${units.centro}`, type: undefined });
  const ids = { Patient: ana.id, Practitioner: seat.profissional, Location: seat.sala };
  if (resource.resourceType === "Appointment")
    for (const { actor = {} } of resource.participant) actor.reference &&= actor.reference.replace(/^(\w+)\/.*/, (_, type) => `${type}/${ids[type]}`);
  return JSON.parse(JSON.stringify(resource));
}

function drawn(resourceType) {
  const resource = { ...draw(resourceType, 4), resourceType };
  const visit = booking(ana, seat, slots++);
  const participant = visit.participant.reverse().map((one) => ({ ...draw("Appointment.participant", 3), ...one }));
  const { attachment } = file(ana, "laudo", "application/pdf", `%PDF-${slots}`).content[0];
  const content = [{ ...draw("DocumentReference.content", 2), attachment: { ...draw("Attachment", 3), size: undefined, hash: undefined, ...attachment } }];
  const needed = {
    Patient: { name: [{ ...draw("HumanName", 3), family: `Luz${slots}` }] }, Consent: consent(ana), DocumentReference: { status: "current", content },
    Appointment: { ...visit, participant, status: resource.cancelationReason ? "cancelled" : "booked" },
  };
  return { ...resource, ...needed[resourceType] };
}

const [kept, faults] = [[], []];
const compare = (where, sent, got) => faults.push(...lost(sent, got).map((member) => `${where}: ${sent.resourceType}${member}`));

/** Gives how many were accepted. */
async function send(resources) {
  const before = kept.length;
  for (const sent of resources.map(ours)) {
    const { status, text } = await app.send("POST", sent.resourceType, sent);
    const answer = JSON.parse(text);
    assert(status === 201 || ([400, 409, 413, 422].includes(status) && answer.issue[0].details.text), text);
    if (status !== 201) continue;
    kept.push([path(answer), sent]);
    compare("answer", sent, answer);
    compare("read", sent, JSON.parse((await elsewhere.send("GET", path(answer))).text));
  }
  return kept.length - before;
}

for (const { type } of (await app.get("metadata")).rest[0].resource.filter(({ updateCreate }) => updateCreate)) {
  if ((await send(Array.from({ length: DRAWS }, () => drawn(type)))) < DRAWS / 5) faults.push(`too few of ${type} were accepted`);
}
console.log(`drawn: ${kept.length} accepted`);
const lines = (name) => readFileSync(name, "utf8").trim().split("\n").map((line) => JSON.parse(line));
if (existsSync(world.examples)) console.log(`HL7's examples: ${await send(lines(world.examples))} of ${lines(world.examples).length} accepted`);
else console.log("HL7's examples are not there");

run(`mkdir disco && plantao backup attach disco && plantaod extract --from disco --recovery-file ${world.paper} --out tudo`);
const files = lines("tudo/index.ndjson").filter(({ kind }) => ["DocumentReference", "Patient"].includes(kind)).map((one) => one.path);
const written = ["appointments.ndjson", "records.ndjson", ...files].flatMap((name) => lines(`tudo/${name}`));
for (const [address, sent] of kept) compare("extract", sent, written.find((one) => path(one) === address));
// An extract names professionals and rooms by their labels.
assert.deepEqual([...new Set(faults)].filter((one) => !/^extract.*actor\.reference$/.test(one)), []);
