// /fhir in a healthy cluster: who gets in, stock clients, races, rights and bad input.

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import { Client, origin, seats, until } from "./clinic.js";
import { Program, denise, erase, renata, times, units } from "./fhir_program.js";
import { allergy, booking, bundle, consent, entry, file, note, path, patient, slot, to, valid } from "./fhir_tools.js";

const statuses = async (count, send) => (await Promise.all(Array.from({ length: count }, (_, n) => send(n)))).map(({ status }) => status).sort();
const [[here], [there]] = [seats("centro", []), seats("jardins", ["Paula Nunes"])];
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const hour = Number(new Date().toLocaleTimeString("sv", { timeZone: "America/Sao_Paulo" }).slice(0, 2));

// Two people let a program in.
const app = new Program("Agenda <b>Nuvem");
assert.match((await renata.post("/programas", { acao: "cadastrar", nome: "Longe", pais: "us", perfil: "reception", alcance: "rede" }, 422)).text, /base legal/);
await app.propose({ acao: "cadastrar" });
await app.confirm(renata, 422);
assert.equal(await app.signIn(), 401);
await app.confirm();
assert.equal(await app.signIn(), 200);
assert.equal((await eduardo.get("/programas")).status, 403);
assert.equal((await eduardo.get("/fhir/Patient")).status, 401, "a session is no token");

// The stock clients and the page read each other's work.
const ana = await app.create(patient("Ana", "Prado", { identifier: [{ system: "http://rnds.saude.gov.br/fhir/r4/NamingSystem/cpf", value: "529.982.247-25" }] }));
assert.deepEqual(ana.identifier, [{ system: "https://saude.gov.br/fhir/sid/cpf", value: "52998224725" }]);
await eduardo.post("/prontuario", { paciente: ana.id, novo: randomUUID(), texto: "Escrita na página" });
const root = "../centro/web/raiz.crt";
const env = {
  ...process.env, NODE_EXTRA_CA_CERTS: root, REQUESTS_CA_BUNDLE: root, no_proxy: "*", FHIR: `${origin("centro")}/fhir`, CLIENT_ID: app.id, CLIENT_SECRET: app.secret,
  TOKEN: app.token, PATIENT: ana.id, SAMPLES: JSON.stringify([allergy(ana, "Alergia CLIENT"), file(ana, "CLIENT.pdf", "application/pdf", "%PDF-1.4")]),
};
const play = (runner, name) => execSync(`${runner} '${fileURLToPath(new URL(name, import.meta.url))}'`, { env, encoding: "utf8" });
play("node", "fhir_clients.js");
JSON.parse(play("python3", "fhir_clients.py")).forEach(valid);
const script = "<script>alert(1)</script>";
const hostile = JSON.parse((await app.send("POST", "ClinicalImpression", { ...note(ana, script), text: { status: "generated", div: `<div xmlns="http://www.w3.org/1999/xhtml">${script}</div>` } })).text);
const pages = (await Promise.all([`/prontuario?paciente=${ana.id}`, `/documentos?paciente=${ana.id}`, `/registro?id=${hostile.id}`].map((one) => eduardo.get(one)))).map(({ text }) => text).join();
for (const name of ["medplum", "kit", "fhirpy", "fhirclient"]) assert(pages.includes(`Alergia ${name}`) && pages.includes(`${name}.pdf`), name);
assert(pages.includes("alert(1)") && !pages.includes("<script>alert") && !pages.includes("<b>Nuvem"));
await app.put({ ...hostile, text: undefined, status: "entered-in-error" });
await app.get(path(hostile), 410);

// Each parameter in /metadata works.
const values = { _id: ana.id, patient: ana.id, subject: ana.id, "location.organization": units.centro, practitioner: here.profissional, location: here.sala, date: "ge2020", birthdate: "1980-02", status: "booked", phone: "11912345678" };
for (const { type, searchParam = [] } of (await app.get("metadata")).rest[0].resource)
  for (const { name } of searchParam) {
    const chart = name !== "_id" && searchParam.some((one) => one.name === "patient") ? { patient: ana.id } : {};
    await app.get(`${type}?${new URLSearchParams({ ...chart, [name]: values[name] ?? "s" })}`);
  }
const weight = `{"resourceType":"Observation","status":"final","code":{"coding":[{"system":"http://loinc.org","code":"29463-7"}]},
  "subject":{"reference":"${path(ana)}"},"effectiveDateTime":"2026-03-01T23:30:00-03:00","valueQuantity":{"value":61.50}}`;
const weighed = await app.expect(201, "POST", "Observation", weight);
assert.match((await app.send("GET", path(weighed))).text, /61\.50/);
for (const [filter, count] of Object.entries({ "code=http://loinc.org|29463-7": 1, "code=urn:x|29463-7": 0, "date=2026-03-01": 1, "date=gt2026-03-01": 0 }))
  assert.equal((await app.ids(`Observation?patient=${ana.id}&${filter}`)).length, count, filter);
assert.equal((await app.get(`AllergyIntolerance?patient=${ana.id}&category=medication`)).entry[0].search.mode, "outcome", "words may hide one");
for (const time of [{ effectivePeriod: { start: "2018-01-01", end: "2019-06-01" } }, { effectivePeriod: { start: "2017" } }, { effectiveDateTime: "2019" }])
  await app.create({ resourceType: "MedicationStatement", status: "active", subject: to(ana), medicationCodeableConcept: { text: "Ácido" }, ...time });
for (const [filter, count] of Object.entries({ "date=2019-06-01": 3, "date=ge2019-06-02": 2, "date=2020": 1, "date=lt2017": 0 }))
  assert.equal((await app.ids(`MedicationStatement?patient=${ana.id}&${filter}`)).length, count, filter);
const accented = await app.get(path(await app.create(note(ana, "Evolução"))));
const escaped = JSON.stringify(accented).replace("ç", "\\u00e7");
assert.equal((await app.expect(200, "PUT", path(accented), escaped)).meta.versionId, "1", "another spelling of the JSON is no correction");

// Races have one winner.
const [numbered, condition] = [{ identifier: [{ system: "urn:vendor", value: "7" }] }, { "if-none-exist": "identifier=urn:vendor|7" }];
assert.deepEqual(await statuses(20, () => app.send("POST", "Patient", patient("Bruno", "Reis", numbered), condition)), [...Array(19).fill(200), 201]);
await app.expect(409, "POST", "Patient", patient("Carla", "Reis", numbered), condition);
const [bruno, ...doubles] = await app.all("Patient?identifier=7");
assert.deepEqual(doubles, []);
assert.deepEqual(await statuses(20, (n) => app.send("PUT", path(bruno), { ...bruno, address: [{ text: `Rua ${n}` }] })), [200, ...Array(19).fill(412)]);
await app.put({ ...bruno, meta: undefined }, 428);
await app.put({ ...ana, ...patient("Bruno", "Reis", { birthDate: "1950-01-01" }), identifier: undefined }, 409);
await app.put({ ...weighed, subject: to(bruno) }, 422);

// The agenda holds, also in a transaction.
const visit = await app.create(booking(ana, here, 0));
await app.create(booking(bruno, here, 0), 409);
const fullUrl = `urn:uuid:${randomUUID()}`;
const firstVisit = (nth) => bundle("transaction", [entry(note(fullUrl, "Primeira")), entry(booking(fullUrl, here, nth)), entry(patient("Dora", "Luz"), { fullUrl })]);
assert.deepEqual((await app.expect(409, "POST", "", firstVisit(0))).issue[0].expression, ["Bundle.entry[1]"]);
assert.deepEqual(await app.ids("Patient?name=dora"), []);
const dora = (await app.expect(200, "POST", "", firstVisit(1))).entry[2].resource;
assert.equal((await app.ids(`${path(dora)}/$everything?_count=1`)).length, 3);
await app.put({ ...visit, minutesDuration: 60 }, 422);
await app.put({ ...visit, ...slot(1), status: "arrived" }, 409);
const moved = await app.put({ ...visit, ...slot(2), serviceType: [{ text: "Laser" }], status: "cancelled" });
assert.deepEqual({ ...(await app.get(path(visit))), meta: { versionId: "5" } }, moved);
const mixed = await app.expect(200, "POST", "", bundle("batch", [entry(booking(bruno, here, 1)), entry(booking(bruno, here, 2)), { request: { method: "GET", url: path(ana) } }]));
assert.deepEqual(mixed.entry.map(({ response }) => parseInt(response.status)), [409, 201, 200]);

// A photograph needs a consent, for as long as it is read.
const bytes = Buffer.concat([Buffer.alloc(128), Buffer.from("DICM"), randomBytes(7_000_000)]);
const picture = { ...file(ana, "exame.dcm", "application/dicom", bytes), id: randomUUID() };
await app.put(picture, 422);
const permission = await app.create(consent(ana));
await app.put(picture, 201);
await app.put(picture, 200);
assert(bytes.equals((await app.send("GET", `Binary/${picture.id}`)).bytes));
assert(JSON.parse((await app.send("GET", `Binary/${picture.id}?_format=json`)).text).data === bytes.toString("base64"));

// An exam goes only into the chart of the person in its header.
/** @param {string} name of ten characters */
const exam = (name) => file(ana, "exame.dcm", "application/dicom", Buffer.concat([Buffer.alloc(128), Buffer.from(`DICM\x10\0\x10\0PN\x0a\0${name}`)]));
assert.equal((await app.create(exam("DIAS^RUI  "), 422)).issue[0].details.coding[0].code, "PLT-9122");
await app.create(exam("PRADO^ANA "));
const attached = (name) => exam(name).content[0].attachment;
const examReport = (whose, name) => ({ resourceType: "DiagnosticReport", status: "final", code: { text: "Raio X" }, subject: to(whose), presentedForm: [attached(name)] });
const ownReport = await app.create(examReport(ana, "PRADO^ANA "));
await app.put({ ...ownReport, presentedForm: [attached("DIAS^RUI  ")] }, 422);
for (const resource of [
  examReport(ana, "DIAS^RUI  "),
  { ...consent(ana), sourceAttachment: attached("DIAS^RUI  ") },
  patient("Eva", "Luz", { photo: [attached("DIAS^RUI  ")] }),
  bundle("transaction", [entry(examReport(fullUrl, "DIAS^RUI  ")), entry(patient("Eva", "Luz"), { fullUrl })]),
]) {
  const refusal = await app.expect(422, "POST", "entry" in resource ? "" : resource.resourceType, resource);
  assert.equal(refusal.issue[0].details.coding[0].code, "PLT-9122", resource.resourceType);
}
await app.put({ ...ownReport, status: "entered-in-error", presentedForm: [attached("DIAS^RUI  ")] });

// No route exceeds a role or a unit.
const workstation = await new Program("Recepção").admit({ perfil: "reception" });
const reader = await new Program("Leitor").admit({ alcance: "rede", leitura: 1 });
const other = await new Program("Vizinho", new Client("jardins")).admit({ alcance: units.jardins });
const clinical = [path(weighed), path(picture), `Binary/${picture.id}`, `Observation?patient=${ana.id}`, `Observation?_id=${weighed.id}`, `${path(ana)}/$everything`];
for (const address of clinical) await workstation.get(address, 403);
assert.doesNotMatch((await workstation.send("GET", "_history?_count=500")).text, /Alergia|Observation|\.pdf|\.dcm/);
for (const address of [...clinical, path(ana), path(visit), path(permission), `Appointment?patient=${ana.id}`, `Appointment?location=${here.sala}`]) await other.get(address, 403);
for (const address of ["Patient", "Patient?name=ana", "Patient?identifier=52998224725", "_history"]) assert.equal((await other.get(address)).entry, undefined, address);
assert(!JSON.stringify(await other.create(patient("Ana", "Prado", { identifier: ana.identifier }), 409)).includes(ana.id));
for (const program of [other, reader]) {
  for (const resource of [note(ana, "x"), booking(ana, there, 9), consent(ana), file(ana, "a.pdf", "application/pdf", "%PDF-")]) await program.create(resource, 403);
  await program.put({ ...ana, gender: "male" }, 403);
}
await (await renata.invite("julia", "Júlia Prado", "reception", "jardins")).book(ana.id, there, "11:00");
assert.deepEqual(await other.ids("Patient"), [ana.id]);
assert.deepEqual((await other.get(`Observation?patient=${ana.id}`)).entry.map(({ resource }) => resource.issue[0].code), ["incomplete"]);
await app.put({ ...permission, status: "inactive" });
await reader.get(`Binary/${picture.id}`, 403);
await app.put({ ...(await app.get(path(picture))), status: "entered-in-error" });
await app.get(`Binary/${picture.id}`, 410);

// An imported column may be clinical, so reception neither reads nor deletes it. A count of one patient is a read.
const column = (title, value) => ({ url: "urn:plantao:column", extension: [{ url: "title", valueString: title }, { url: "value", valueString: value }] });
const [hidden, shown] = [column("Obs", "usa isotretinoína"), column("Convênio", "Particular")];
const ivo = await app.create(patient("Ivo", "Leme", { extension: [hidden, shown] }));
const ivosVisit = await app.create({ ...booking(ivo, here, 30), extension: [hidden] });
const readsByReception = async () => (await denise.get(`/acessos?paciente=${ivo.id}&ver=tudo`)).text.split("Recepção (programa)").length - 1;
assert.equal(await readsByReception(), 0);
const counted = await workstation.get("Patient?name=leme&_count=0");
assert.deepEqual([counted.total, counted.entry], [1, undefined]);
await until(readsByReception);
assert.deepEqual((await workstation.put({ ...(await workstation.get(path(ivo))), gender: "male" })).extension, [shown]);
assert.equal((await workstation.put({ ...(await workstation.get(path(ivosVisit))), ...slot(31) })).extension, undefined);
for (const one of [ivo, ivosVisit]) assert.deepEqual((await app.get(path(one))).extension, one.extension);
assert.doesNotMatch((await workstation.send("GET", "_history?_count=500")).text, /isotretino/);

// A copy that follows the history loses an erased patient.
const vera = await app.create(patient("Vera", "Cunha"));
const cancelled = await app.create({ ...booking(vera, here, 20), status: "cancelled" });
const copy = await app.copy();
await erase(vera);
await until(async () => (await app.send("GET", path(vera))).status === 410);
await app.put(vera, 410);
await app.get(path(cancelled), 404);
await app.follow(copy);
assert.deepEqual(copy.resources, (await app.copy()).resources);

// Bad input.
for (const query of ["nome=ana", "name:contains=a", "name=", "_include=Patient:link", "birthdate=ontem", "_page=00"]) await app.get(`Patient?${query}`, 400);
for (const body of ["", "{", "[".repeat(1e5), { ...ana, name: "Ana" }, { ...ana, birthDate: "1980" }, note(ana, "x")]) await app.expect(400, "POST", "Patient", body);
await app.expect(413, "POST", "Patient", " ".repeat(24 << 20));
await app.create(note(ana, "x".repeat(50_000)), 413);
await app.expect(413, "POST", "", bundle("transaction", Array(80).fill(entry(note(ana, "x".repeat(1000))))));
await app.expect(405, "DELETE", path(ana));

// A flood slows down only its sender.
const flood = statuses(80, () => app.send("POST", "", bundle("batch", Array(20).fill({ request: { method: "GET", url: path(ana) } }))));
await eduardo.register("Durante a Enchente");
await workstation.get(path(ana));
assert.deepEqual([...new Set(await flood)], [200, 429]);

// Reading 200 charts at night raises one alert.
await denise.post("/privacidade/ajustes", { prontuarios: 50, tentativas: 30, recusas: 100, noite: hour, manha: (hour + 2) % 24 });
await reader.get(path(dora));
await times(200, async (n) => reader.send("GET", `${path(JSON.parse((await app.send("POST", "Patient", patient("Paciente", `N${n}`))).text))}/$everything`));
const alerts = async () => (await denise.get("/privacidade/alertas")).text.split("<article").filter((one) => one.includes("Leitor")).length;
await until(alerts);
assert.equal(await alerts(), 1);
for (const page of ["/privacidade/revisao", "/privacidade/inventario", `/acessos?paciente=${dora.id}&ver=tudo`]) assert.match((await denise.get(page)).text, /Leitor/, page);

// Wider rights and new secrets wait for a second person. The end holds at once.
await renata.post("/programas", { acao: "alterar", programa: workstation.name, perfil: "integration", alcance: units.centro });
await workstation.get(path(weighed), 403);
await workstation.confirm();
await workstation.propose({ acao: "segredo" });
await workstation.get(path(weighed));
await workstation.confirm();
await workstation.get(path(weighed), 401);
assert.equal(await workstation.signIn(), 200);
await renata.post("/programas", { acao: "encerrar", programa: other.name });
await other.get(path(ana), 401);
assert.equal(await other.signIn(), 401);
