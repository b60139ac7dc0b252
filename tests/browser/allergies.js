// Allergies come by every way, before or after a denial. Chart and copy deny one only if somebody has said so and none is known.
// PLANTAO_SEED draws the titles of the imported columns and the order of events.

import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { browser, fill, inspectAll, sees, signIn, submit } from "./chromium.js";
import { DAY, TODAY, clock, origin, run, seats, software, succeeds, until, world } from "./clinic.js";
import { drop, lead, mend } from "./computer.js";
import { Program, denise, renata, units } from "./fhir_program.js";
import { allergy, path, patient, to } from "./fhir_tools.js";

const SEED = process.env.PLANTAO_SEED ?? "97";
console.log(`PLANTAO_SEED=${SEED}`);
let draws = 0;
const draw = (below) => createHash("sha256").update(`${SEED} ${draws++}`).digest().readUInt32BE() % below;
const nonsense = () => `Z${Array.from({ length: 7 }, () => "bdjmptvx"[draw(8)]).join("")}`;

const [cloud, local] = [await new Program("Nuvem").admit({ alcance: "rede" }), await new Program("Balcão").admit()];
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [seat] = seats("centro", []);
let bookings = 0;
const book = (id, more) => renata.book(id, seat, clock(10 * bookings++), { minutos: 10, ...more });
const register = (name, unit, more) => cloud.create(patient(name, "Prado", { managingOrganization: to(`Organization/${units[unit]}`), ...more }));
async function arrive(name = nonsense(), unit = "centro", more = {}) {
  const who = await register(name, unit, more);
  await book(who.id);
  return who;
}
const words = (html) => html.replace(/<.*?>/gs, "").replace(/\s+/g, " ");
const chart = async (who) => (await eduardo.get(`/prontuario?paciente=${who.id}`)).text;
const top = async (who) => words((await chart(who)).match(/<ul class="alerts".*?<\/ul>/s)[0]);
const deny = (who) => eduardo.post("/prontuario", { paciente: who.id, nega: randomUUID() });
const write = (who) => eduardo.post("/prontuario", { paciente: who.id, novo: randomUUID(), tipo: "alergia", texto: "Dipirona" });
const coded = (who, code, display, more) => ({ ...allergy(who, ""), code: { coding: [{ system: "http://snomed.info/sct", code, display }] }, ...more });
const denial = (who, more) => coded(who, "716186003", "No known allergy", more);

function bring(files) {
  const source = nonsense().toLowerCase();
  mkdirSync(source);
  for (const [name, text] of Object.entries(files)) writeFileSync(`${source}/${name}`, text);
  return succeeds(`${world.software} import ${source} --unit centro --source ${source}`);
}

let copies = 0;
async function copy(who) {
  const [, exporta] = (await denise.get(`/privacidade/paciente?id=${who.id}`)).text.match(/value="([^"]+)"[^>]*>Eduardo/);
  await denise.post("/privacidade/paciente", { acao: "copia", id: who.id, novo: randomUUID(), recebido: TODAY, exporta });
  writeFileSync("copia.zip", (await eduardo.post("/copias", { pedido: ++copies }, 200)).bytes);
  return words(run(`python3 -c 'import zipfile; print(zipfile.ZipFile("copia.zip").read("index.html").decode())'`));
}

// One click answers the question, and costs no typed text.
const ana = await arrive("Ana", "centro", { contact: [{ name: { text: "Rute Prado" }, relationship: [{ text: "mãe" }] }] });
for (const text of ["Losartana", "Varfarina", "losartana"]) await cloud.create({ resourceType: "MedicationStatement", status: "active", subject: to(ana), medicationCodeableConcept: { text } });
const room = await signIn("centro", "eduardo");
await room.goto(`${origin("centro")}/prontuario?paciente=${ana.id}`);
for (const text of ["Alergias: não perguntado", "2 medicamentos", "Rute Prado · mãe"]) await sees(room, text);
await inspectAll(room, "alergias-pergunta");
assert.match(await copy(ana), /não perguntado/);
await fill(room, { texto: "Queixa de dor" });
await submit(room, "Registrar que nega alergias");
await sees(room, /Nega alergias · Eduardo Rocha · \d\d/);
await until(async () => (await room.inputValue("#texto")) === "Queixa de dor");
assert.match(await copy(ana), /Nega alergias · Eduardo Rocha/);

// An open chart stops denying once somebody else records an allergy, and not before.
const bia = await arrive();
await deny(bia);
await room.goto(`${origin("centro")}/prontuario?paciente=${bia.id}`);
await fill(room, { texto: "Pela metade" });
const checked = async () => (await (await room.waitForResponse(/presenca.*prontuario=/)).json()).chart;
await eduardo.post("/prontuario", { paciente: bia.id, novo: randomUUID(), texto: "Sem queixas" });
await until(checked);
assert.equal(await checked(), undefined, "an unchanged chart is not read again");
await sees(room, "Nega alergias");
await cloud.create(allergy(bia, "Dipirona"));
await sees(room, "podem ter mudado");
assert.doesNotMatch(await room.innerText(".alerts"), /Nega alergias|Nenhum medicamento/);
assert.equal(await room.inputValue("#texto"), "Pela metade");
await room.click("text=Ver o prontuário atual");
await sees(room, "Alergia: Dipirona");
await until(async () => (await room.inputValue("#texto")) === "Pela metade");

const WAYS = {
  page: write,
  fhir: (who) => cloud.create(allergy(who, "Dipirona")),
  grpc: (who) => (run("echo Dipirona >nota.txt"), software(`record add --patient ${who.id} --unit jardins --kind AllergyIntolerance --authored 2001-01-01 --document nota.txt`)),
  table: (who) => assert(!bring({ "alergias.csv": `Código do paciente;Data;Descrição;${nonsense()}\n${who.id};01/02/2020;Dipirona;Urticária\n` })),
  duplicate: async (who) => write(await arrive(who.name[0].given[0])),
  closed: async (who) => cloud.create(allergy(await register(who.name[0].given[0], "jardins"), "Dipirona")),
};
const had = {};
for (const [way, give] of Object.entries(WAYS)) {
  const who = (had[way] = await arrive());
  for (const step of draw(2) ? [deny, give] : [give, deny]) await step(who);
  assert.doesNotMatch((await copy(who)) + (await chart(who)), /nega alergias/i, way);
  assert.equal(/Dipirona/.test(await top(who)), !["duplicate", "closed"].includes(way), way);
}
assert.equal((await top(had.table)).match(/Possível alergia/g).length, 1);
assert(!bring({ "pacientes.csv": `Nome;Nascimento;${nonsense()}\nHilda Bessa;01/02/1960;✓\nIgor Pontes;01/02/1961;\n` }));
for (const cell of ["Cancelado", "✓", "01/03/2031"]) {
  assert(!bring({ "agenda.csv": `Data;Paciente;Profissional;${nonsense()}\n12/03/2031 10:30;Cira Sales;Saulo Galvão;${cell}\n12/03/2031 11:30;Davi Reis;Saulo Galvão;\n` }), cell);
}

// A denial that is old, imported, narrow or overtaken is no answer, and a new one is.
/** @type {[(who: {id: string}) => unknown, RegExp][]} */
const SPOILS = [
  [(who) => cloud.create(denial(who, { recordedDate: "2020-01-05" })), /é de 05\/01\/2020/],
  [(who) => assert(bring({ "records.ndjson": JSON.stringify(denial(who, { id: "a", recordedDate: TODAY })) })), /veio de outro programa/],
  [(who) => cloud.create(coded(who, "409137002", "No known drug allergy")), /não perguntado.*parcial: No known drug/],
  [async (who) => cloud.put({ ...(await cloud.create(allergy(who, "Iodo"))), ...denial(who) }), /não perguntado/],
  [async (who) => {
    const outro = (await arrive()).id;
    await deny(who);
    for (const acao of ["juntar", "separar"]) await renata.post("/juntar", { acao, id: who.id, outro });
  }, /não perguntado/],
  [async (who) => {
    await deny(who);
    const verificationStatus = { coding: [{ system: "http://terminology.hl7.org/CodeSystem/allergyintolerance-verification", code: "entered-in-error" }] };
    await cloud.put({ ...(await cloud.create(allergy(who, "Iodo"))), clinicalStatus: undefined, verificationStatus });
  }, /não perguntado/],
];
for (const [spoil, shown] of SPOILS) {
  const who = await arrive();
  await spoil(who);
  await until(async () => shown.test(await top(who)));
  await deny(who);
  assert.match(await top(who), /Nega alergias/, String(shown));
}

// A duplicate shows within the reader's rights, until somebody calls it another person.
assert.match(await top(had.duplicate), /O outro cadastro tem registro de alergia/);
assert.match(await top(had.closed), /está fechado para você/);
const total = async (program, who) => (await program.get(`AllergyIntolerance?patient=${who.id}`)).total;
assert.deepEqual([await total(local, had.closed), await total(cloud, had.closed), await total(local, had.duplicate)], [1, undefined, undefined]);
assert.equal((await renata.get("/parecidos")).text.match(/ Prado<\/td><\/tr>/g).length, 2);
await room.goto(`${origin("centro")}/prontuario?paciente=${had.duplicate.id}`);
await inspectAll(room, "alergias-cadastro-parecido");
await room.goto(`${origin("centro")}/parecidos?paciente=${had.duplicate.id}`);
await inspectAll(room, "parecidos");
await submit(room, "São duas pessoas");
assert.match(await top(had.duplicate), /^ Nega alergias(?!.*parecido)/);
await submit(room, "Voltar a avisar");
assert.doesNotMatch(await top(had.duplicate), /Nega alergias/);

// A unit's program gets the other units' allergies, and hears of what it does not get.
const visitor = await arrive("Zuleica", "jardins");
const since = (await local.get("Patient?_count=1")).meta.lastUpdated;
const penicillin = await cloud.create(allergy(visitor, "Penicilina"));
await local.get(path(await cloud.create({ resourceType: "MedicationStatement", status: "active", subject: to(visitor), medicationCodeableConcept: { text: "Lítio" } })), 403);
await local.put({ ...penicillin, code: { text: "Nada" } }, 403);
assert.equal(await total(local, visitor), 1);
assert.match(JSON.stringify(await local.get(`_history?_since=${since}`)), new RegExp(`^(?!.*(Lítio|OperationOutcome))(?=.*Penicilina).*${path(visitor)} may be incomplete`));
for (const alergias of ["unidade", "todas"]) {
  await renata.post("/programas", { acao: "alterar", programa: local.name, perfil: "integration", alcance: units.centro, alergias });
  assert.equal(await total(local, visitor), undefined);
}
await local.confirm();
assert.equal(await total(local, visitor), 1);

// A death outlasts a program that knows nothing of it, and cancels nothing.
await renata.post("/paciente", { id: ana.id, obito: "registrar", dia_do_obito: TODAY });
await cloud.put({ ...ana, meta: (await cloud.get(path(ana))).meta, gender: "female" });
assert.equal((await cloud.get(path(ana))).deceasedDateTime, TODAY);
assert.match((await eduardo.get(`/agenda?dia=${DAY}`)).text, /\(Óbito\) Ana Prado/);
await assert.rejects(book(ana.id), /faleceu/);
await book(ana.id, { apesar_do_obito: 1 });
await room.goto(`${origin("centro")}/paciente?id=${ana.id}`);
await inspectAll(room, "obito");
for (const who of [ana, await register("Nei", "centro", { deceasedBoolean: true })]) {
  await renata.post("/paciente", { id: who.id, obito: "retirar" });
  assert.doesNotMatch(JSON.stringify(await cloud.get(path(who))), /deceased/);
}
await browser.close();

// A cut-off unit takes the answer beside its gap.
const [here, there] = [await arrive(), await arrive()];
await lead("jardins");
await deny(there);
drop("centro", "output", "ip daddr 203.0.113.0/24");
drop("centro", "input", "ip saddr 203.0.113.0/24");
await until(async () => (await eduardo.get("/")).text.includes("Pode trabalhar, provisório"));
await deny(here);
assert.match(await top(here), /Nega alergias.*pode estar incompleto/);
await write(there);
assert.doesNotMatch(await chart(there), /nega alergias/i);
mend("centro");
await until(async () => !/incompleto|a confirmar/.test(await top(there)));
assert.match(await copy(there), /Alergias: Dipirona/);
assert.match(await copy(here), /Nega alergias/);
