// The officer and a manager keep the patients of one unverified list, and erase those of another. Seven days last ten seconds.
// tests/it/privacy/doubted.rs registers the patients and writes the lists.

import assert from "node:assert/strict";
import { browser, click, find, inspect, open, sees, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, origin, run, seats, software, until, world } from "./clinic.js";

const [ana, bruno, caio, carlos, dora, dalva] = world.patients;
const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const [seat] = seats("centro", []);
const officer = await open(`${origin("centro")}/entrar`, { viewport: { width: 1366, height: 768 } });
await submit(officer, "Entrar", { usuario: "denise", senha: PASSWORD, codigo: denise.recovery[1] });

const erasure = (number) => `/privacidade/eliminacao?id=${number}`;
const go = (path) => officer.goto(origin("centro") + path);
const tick = () => officer.locator("[name=ciente]").last().check();
const chart = (patient) => eduardo.get(`/prontuario?paciente=${patient}`);
const isFound = async (word, patient) => (await eduardo.get(`/pacientes?busca=${word}`)).text.includes(patient);
const isInTodo = (number) => JSON.parse(run("plantao todo -o json")).items.some((item) => item.id === `hidden-${number}`);

function addNote(patient, authored) {
  run(`echo 'Nota de ${patient}' >nota.txt`);
  software(`record add --patient ${patient} --unit centro --kind nota --authored ${authored} --document nota.txt`);
}

async function load(file, number) {
  await go("/privacidade/lista");
  await officer.setInputFiles("[name=arquivo]", file);
  await tick();
  await submit(officer, "Enviar a lista");
  await sees(officer, "A rede ocultou 2 cadastros");
  await click(officer, `Eliminação nº ${number}`);
  await sees(officer, "Por que há dúvida");
}

// The page warns of a chart whose term is not over, and offers no erasure under a hold.
addNote(ana, "2020-03-04");
await load("manter.txt", 1);
assert(isInTodo(1) && !(await isFound("prado", ana)));
await sees(officer, "Este prontuário deve ser guardado até 04/03/2040");
assert(await find(officer, "Pedir a eliminação").isVisible());
await go(`/privacidade/paciente?id=${bruno}`);
await submit(officer, "Pôr sob bloqueio legal", { razao: "Processo 1002345" });
await go(erasure(1));
await sees(officer, "Um bloqueio legal impede a eliminação");
assert(!(await find(officer, "Pedir a eliminação").isVisible()));
await inspect(officer, "privacidade-duvida", [390, 1366]);

// Only the second person brings them back.
await submit(officer, "Manter os pacientes");
await sees(officer, "Falta uma segunda pessoa");
assert.equal((await chart(ana)).status, 410);
await renata.post(erasure(1), { acao: "cancelar" });
await julia.book(ana, seat, "09:00");
assert.match((await chart(ana)).text, new RegExp(`Nota de ${ana}`));
assert(!isInTodo(1) && (await isFound("prado", ana)));

// The list names the main registration of one person, and the duplicate of another. Their partners are not erased.
run("plantao pki issue --name gerencia --out . --role manager");
for (const [duplicate, main] of [[carlos, caio], [dalva, dora]]) {
  for (const patient of [duplicate, main]) addNote(patient, "2001-03-04");
  run(`plantao --cert gerencia.crt --key gerencia.key patient merge ${duplicate} --into ${main} --yes`);
}
await load("eliminar.txt", 2);
await tick();
await submit(officer, "Pedir a eliminação");
await renata.post(erasure(2), { acao: "confirmar", ciente: 1 });
await until(async () => (await denise.get("/privacidade/relatorio?id=2")).text.includes("Limpo"));
for (const [erased, partner, word, hour] of [[caio, carlos, "melo", "10:00"], [dalva, dora, "cunha", "11:00"]]) {
  assert.equal((await chart(erased)).status, 410);
  await julia.book(partner, seat, hour);
  const { text } = await chart(partner);
  assert(text.includes(`Nota de ${partner}`) && !text.includes(`Nota de ${erased}`), text);
  assert(await isFound(word, partner), word);
  addNote(partner, "2026-03-04");
}
await browser.close();
