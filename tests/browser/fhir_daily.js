// A vendor's day at /fhir: routine changes, searches, a replaced report, a signed term, an erased patient and a slow neighbour.

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import https from "node:https";
import { run, seats, software, until, within, world } from "./clinic.js";
import { Program, erase, renata, units } from "./fhir_program.js";
import { allergy, booking, bundle, consent, entry, file, note, path, patient, to } from "./fhir_tools.js";

const [[here], [there]] = [seats("centro", []), seats("jardins", ["Paula Nunes"])];
run("plantao unit zone jardins America/Manaus");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [app, all] = [await new Program("Agenda").admit(), await new Program("Central").admit({ alcance: "rede" })];
const workstation = await new Program("Vizinho").admit({ alcance: units.jardins, perfil: "reception" });
const [ana, bia] = [await app.create(patient("Ana Rosa", "Prado")), await app.create(patient("Bia", "Rosa"))];
const numbered = (value) => ({ identifier: [{ system: "urn:vendor", value }] });
const finds = async (address, resources, program = app) => assert.deepEqual(await program.ids(address), resources.map(({ id }) => id), address);

// A record moves to its new date.
const [early, late] = [await app.create({ ...note(ana, "a"), date: "2025-01-01", ...numbered("n") }), await app.create({ ...note(ana, "b"), date: "2025-02-01" })];
await app.put({ ...early, date: "2025-03-01", status: "in-progress" });
const notes = { "": [late, early], "_sort=-date&_count=1": [early, late], "date=2025-01": [], "status=completed": [late], "identifier=urn:vendor|n": [early] };
for (const [filter, found] of Object.entries(notes)) await finds(`ClinicalImpression?subject=${path(ana)}&${filter}`, found);
const latex = await app.create(allergy(ana, "Látex"));
for (const [status, found] of Object.entries({ active: [latex], resolved: [] })) await finds(`AllergyIntolerance?patient=${ana.id}&clinical-status=${status}`, found);
for (const [filter, found] of Object.entries({ "given=rosa": [ana], "family=rosa": [bia] })) await finds(`Patient?${filter}`, found);
assert.equal((await app.expect(200, "POST", "Patient/_search?given=ana", "family=pra", { "content-type": "application/x-www-form-urlencoded" })).total, 1);
const { headers, text } = await app.send("GET", path(late));
assert.equal(headers["last-modified"], new Date(JSON.parse(text).meta.lastUpdated).toUTCString());

// A booking changes its comment and its number, and returns if its time is free.
let visit = await app.create({ ...booking(ana, here, 0), comment: "um", ...numbered("1") });
visit = await app.put({ ...visit, comment: "dois", ...numbered("2"), status: "cancelled", cancelationReason: { text: "viagem" } });
assert.deepEqual({ ...(await app.get(path(visit))), meta: visit.meta }, { ...visit, comment: "dois", cancelationReason: { text: "viagem" } });
for (const [token, found] of Object.entries({ 1: [], 2: [visit], "urn:other|2": [] })) await finds(`Appointment?identifier=${token}`, found);
await finds("Appointment?identifier=2", [], workstation);
const rival = await app.create(booking(bia, here, 0));
await app.put({ ...visit, status: "booked" }, 409);
await app.put({ ...rival, status: "cancelled" });
assert.equal((await app.put({ ...visit, status: "booked" })).cancelationReason, undefined);

// A day is that of each unit's own clock.
const night = await all.create({ ...booking(ana, there, 0), start: "2040-01-02T23:00:00-04:00", end: "2040-01-02T23:30:00-04:00" });
await finds("Appointment?date=2040-01-02&status=booked&_sort=-date", [night, visit], all);
await finds(`Appointment?date=2040-01-02&location.organization=${units.jardins}`, [night], all);
await finds("Appointment?date=2040-01-03", [], all);
await finds("Appointment?date=2040-01-02", [night], workstation);
await workstation.get(`Appointment?date=2040-01-02&location.organization=${units.centro}`, 403);
const diagnosis = { reasonCode: [{ text: "Sarcoma" }], reasonReference: [{ reference: "#c" }], contained: [{ resourceType: "Condition", id: "c", subject: to(ana), code: { text: "Sarcoma" } }] };
await all.put({ ...night, ...diagnosis });
assert.doesNotMatch(JSON.stringify([await workstation.put({ ...(await workstation.get(path(night))), comment: "cedo" }), await workstation.all("Appointment?date=2040-01-02")]), /Sarcoma/);
await workstation.put({ ...(await workstation.get(path(night))), comment: "tarde", end: "2040-01-02T23:40:00-04:00", minutesDuration: undefined });
await workstation.put({ ...(await workstation.get(path(night))), reasonCode: [{ text: "Rotina" }] }, 403);
assert.deepEqual((await all.get(path(night))).contained, diagnosis.contained);
const { reference } = (await all.get(`Practitioner/${there.profissional}`)).extension[0].valueReference;
assert.equal((await all.get(reference)).extension[0].valueCode, "America/Manaus");

// A drill compares a booking with its current document.
run("mkdir ensaio && plantao backup attach ensaio && plantao drill run ransomware --from ensaio");

// A replaced report says so everywhere, until its replacement is withdrawn.
const report = (more, bytes = "%PDF-1.4") => ({ ...file(ana, "laudo.pdf", "application/pdf", bytes), ...more });
const draft = await app.create(report({ docStatus: "preliminary", ...numbered("L") }));
const [copy, replaces] = [await app.copy(), { relatesTo: [{ code: "replaces", target: to(draft) }] }];
const marks = async () => (await eduardo.get(`/documentos?paciente=${ana.id}`)).text.match(/Substituído|Preliminar/g);
await app.put({ ...draft, docStatus: "final" }, 422);
await app.create(report({ ...replaces, subject: to(bia) }), 422);
await app.create({ ...consent(bia), sourceReference: to(draft) }, 422);
const final = await app.create(report({ ...replaces, ...numbered("L") }));
await finds("DocumentReference?identifier=L&status=current", [final]);
await workstation.get("DocumentReference?identifier=L", 403);
await app.put({ ...draft, status: "superseded" });
await app.follow(copy);
assert.deepEqual([copy.resources[path(draft)].status, await marks()], ["superseded", ["Substituído"]]);
const corrected = await app.create(report({ relatesTo: [{ code: "replaces", target: to(final) }] }));
await app.put({ ...final, status: "entered-in-error" });
await app.follow(copy);
assert.equal(copy.resources[path(draft)].status, "superseded");
await app.put({ ...corrected, status: "entered-in-error" });
await app.follow(copy);
assert.deepEqual([copy.resources[path(draft)].status, await marks()], ["current", ["Preliminar"]]);

// A term for privacy permits no treatment, and staff get its PDF, whether it is small or large.
await app.create(note(bia, "Assinou o termo"));
for (const [whose, size] of [[ana, 900], [bia, 300_000]]) {
  const bytes = Buffer.concat([Buffer.from("%PDF-1.4\n"), randomBytes(size)]);
  const term = { ...consent(whose), id: randomUUID(), provision: undefined, sourceAttachment: file(whose, "lgpd.pdf", "application/pdf", bytes).content[0].attachment };
  await app.put(term, 201);
  assert.deepEqual((await app.put(term)).provision.purpose.map(({ code }) => code), ["privacy"]);
  const shown = await eduardo.get(`/termos?paciente=${whose.id}`);
  const [, address] = shown.text.match(/Termo assinado: <a href="(.*?)"/) ?? assert.fail(`${size}: ${shown.status} ${shown.text}`);
  assert(bytes.equals((await eduardo.get(address.replace("/documento", "/arquivo"))).bytes));
}

// However an erased patient came, no request brings them back.
const condition = (one) => `identifier=urn:vendor|${one.identifier[0].value}`;
const forms = [
  (one) => app.send("POST", "Patient", one),
  (one) => app.send("POST", "Patient", one, { "if-none-exist": condition(one) }),
  (one, more = []) => app.send("POST", "", bundle("transaction", [{ fullUrl: "urn:uuid:1", resource: one, request: { method: "POST", url: "Patient", ifNoneExist: condition(one) } }, ...more])),
  (one, _, id = randomUUID()) => app.send("PUT", `Patient/${id}`, { ...one, id }),
  (one, _, id = randomUUID()) => app.send("POST", "", bundle("transaction", [entry(note("urn:uuid:1", "x")), entry({ ...one, id }, { fullUrl: "urn:uuid:1" })].slice(one.active ? 0 : 1))),
  async (one) => ({ status: parseInt((await app.expect(200, "POST", "", bundle("batch", [entry(one)]))).entry[0].response.status) }),
];
const register = (name, more = "") => software(`patient register --unit centro --name '${name}' --birth-date 1980-02-29 ${more}`);
const byStaff = async (one) => {
  const { name: [{ family }], identifier } = one;
  register(`Vera ${family}`);
  await app.put({ ...(await app.all(`Patient?name=Vera ${family}`))[0], identifier });
};
const byImport = (one) => {
  const { name: [{ family }], identifier: [{ value }] } = one;
  writeFileSync("pacientes.csv", `codigo;nome;nascimento\n${value};Vera ${family};29/02/1980\n`);
  run(`${world.software} import pacientes.csv --unit centro --source antigo`);
};
const erased = async (stored) => {
  await erase(stored);
  await until(async () => (await app.send("GET", path(stored))).status === 410);
};
for (const [nth, first] of [...forms, byStaff, byImport].entries()) {
  const vera = patient("Vera", `Cunha X${"abcdefgh"[nth]}`, numbered(`v${nth}`));
  await first(vera);
  const [stored] = await app.all(`Patient?identifier=v${nth}`);
  await erased(stored);
  for (const again of forms) assert.equal((await again({ ...vera, active: true }, [], stored.id)).status, 410, `${nth} ${again}`);
  assert.equal((await forms[0](patient("VERA", "Casada", numbered(`v${nth}`)))).status, 410);
  // She really returns, and her twin has the same number.
  await (nth % 2 ? byStaff : forms[3])(vera);
  assert.equal((await forms[1](vera)).status, 200);
  assert.equal((await forms[0](patient("Lia", "Cunha", numbered(`v${nth}`)))).status, nth === 1 || nth === 2 ? 410 : 201, "only a condition makes a number personal");
}
// A patient without an identifier is known by the id in the program's copy.
register("Zilda Mota");
const [zilda] = await app.all("Patient?name=Zilda Mota");
await erased(zilda);
for (const again of forms.slice(0, 3)) assert.equal((await again({ ...zilda, ...numbered("later") })).status, 410, `${again}`);
assert.equal((await forms[0](zilda)).status, 410);
// A CPF leaves a token, whether or not a program has had the patient.
for (const [name, value] of [["Olga", "52998224725"], ["Rute", "46258753906"]]) {
  const stored = { resourceType: "Patient", id: randomUUID() };
  register(`${name} Dias`, `--cpf ${value} --id ${stored.id}`);
  if (name === "Olga") await app.get(path(stored));
  await erase(stored);
  await until(async () => (await eduardo.get(`/prontuario?paciente=${stored.id}`)).status === 410);
  await app.expect(410, "POST", "Patient", patient(name, "Dias", { identifier: [{ system: "https://saude.gov.br/fhir/sid/cpf", value }] }));
}
// Of different people who race for one number, only the winner has a note.
await Promise.all(["Caio", "Davi", "Eva", "Flora", "Gil", "Hugo"].map((name) => forms[2](patient(name, name, numbered("race")), [entry(note("urn:uuid:1", name))])));
const [winner, ...losers] = await app.all("Patient?identifier=race");
assert.deepEqual([losers, (await app.all(`ClinicalImpression?patient=${winner.id}`)).map(({ summary }) => summary)], [[], winner.name[0].given]);

// Stalled uploads hold up only their own program.
const stalled = Array.from({ length: 4 }, () => {
  const own = { authorization: `Bearer ${all.token}`, "content-type": "application/fhir+json", "content-length": 9e6 };
  const request = https.request(`${all.client.base}/fhir/DocumentReference`, { method: "POST", ca: all.client.ca, headers: own }).on("error", () => {});
  request.write(" ".repeat(400_000));
  return request.on("response", () => assert.fail("a stalled upload had to end first"));
});
await all.get(path(ana));
assert.equal((await app.send("POST", "DocumentReference", report({}, "%PDF-".padEnd(2e6)))).status, 201);
stalled.forEach((request) => request.destroy());
await app.expect(413, "POST", "", bundle("transaction", Array(250).fill(entry(note(ana, "x".repeat(40_000))))));

// Ten times the bookings cost these searches at most twice the time.
async function fill(from, count) {
  for (let n = 0; n < count; n++) {
    const visits = Array.from({ length: 20 }, (_, at) => 100 + 20 * (from + n) + at).map((nth) => entry({ ...booking(bia, here, nth), ...numbered(`b${nth}`) }));
    assert.equal((await app.send("POST", "", bundle("transaction", visits))).status, 200);
  }
}
async function fastest(address) {
  let least = Infinity;
  for (let round = 0; round < 30; round++) {
    const began = performance.now();
    assert(JSON.parse((await app.send("GET", address)).text).entry.length > 0);
    least = Math.min(least, performance.now() - began);
  }
  return least;
}
const searches = ["Appointment?identifier=b150", "Appointment?date=2040-01-06"];
await fill(0, 25);
const before = [await fastest(searches[0]), await fastest(searches[1])];
await fill(25, 225);
for (const [at, address] of searches.entries()) within(address, await fastest(address), 2 * before[at]);
assert.deepEqual(await app.ids("Appointment?date=2040-02&_sort=-date&_count=500"), (await app.ids("Appointment?date=2040-02&_count=500")).reverse());
