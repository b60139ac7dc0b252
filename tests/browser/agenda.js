// The agenda's changes and the way back from each: first by plain requests, then in Chromium.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { audit, browser, click, fill, find, open, sees, submit } from "./chromium.js";
import { Client, DAY, HOSTILE, PASSWORD, managersLink, origin, run, seats, software, until, world } from "./clinic.js";

/** @typedef {import("./clinic.js").Form} Form */

/** @param {string} day @param {number} days @returns {string} */
const later = (day, days) => new Date(Date.parse(day) + days * 86_400_000).toISOString().slice(0, 10);
/** @param {string} day @returns {string} */
const written = (day) => day.split("-").reverse().join("/");
/** @param {string} html @returns {string} */
const words = (html) => html.replace(/<\/?(bdi|strong|b)\b[^>]*>/g, "").replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
/** @param {string} html @param {string} name @returns {string} */
const field = (html, name) => html.match(new RegExp(`name="${name}" value="([^"]*)"`))[1];
const today = new Date().toLocaleDateString("sv", { timeZone: "America/Sao_Paulo" });

/** On a phone, then on a laptop. @param {import("./chromium.js").Page} page @param {string} name */
async function inspect(page, name) {
  for (const [width, height] of [[390, 844], [1366, 768]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`);
  }
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [first, second, third] = seats("centro", ["Camila Duarte", "Rafael Teixeira"]);
const [guest] = seats("jardins", ["Paula Nunes"]);
const names = ["Ana Lúcia Prado", "João Pedro Ramos", "Beatriz Sato", "Carlos Menezes", "Helena Dias"];
const patients = [];
for (const [n, name] of names.entries()) patients.push(await julia.register(name, `1198888770${n}`));
const [ana, joao, beatriz, carlos, helena] = patients;

/** @param {string} path @returns {Promise<string>} */
const read = async (path, client = julia) => words((await client.get(path)).text);
/** @param {string} id */
const stored = (id) => JSON.parse(run(`${world.software} agenda get ${id} --content -o json`)).appointment;
/** @param {string} paciente @param {Form} more @returns {Form} */
const booking = (paciente, more) => ({ novo: randomUUID(), paciente, dia: DAY, hora: "09:00", minutos: 30, ...first, ...more });

/** Sends a form, and returns the receipt that the agenda shows for it. @param {string} path @param {Form} form */
async function change(path, form, client = julia) {
  const { location } = await client.post(path, form);
  const line = words((await client.get(location)).text.match(/<form class="receipt.*?<\/form>/s)[0]);
  const button = Object.fromEntries(new URL(location, client.base).searchParams);
  return { line, location, button, undo: () => change("/agenda", button, client) };
}

// Each change has its line, and Desfazer takes it back. So does Desfazer itself.
const anas = booking(ana, { servico: "Clareamento" });
const [id, page] = [String(anas.novo), `/agendamento?id=${anas.novo}`];
const booked = await change("/agendamento", anas);
assert.match(booked.line, /Agendado: Ana Lúcia Prado, .* 09:00–09:30/);
assert.doesNotMatch((await eduardo.get(booked.location)).text, /Agendado:/, "a receipt is for its person");
const unbooked = await booked.undo();
assert.match(unbooked.line, /Desfeito: Ana Lúcia Prado.*Cancelado/);
assert.match((await booked.undo()).line, /Desfeito/, "a second click is no error");
await unbooked.undo();
const state = () => ({ ...stored(id), version: 0 });
const before = state();
assert.deepEqual([before.state, before.service], ["booked", "Clareamento"]);
/** @type {[string, Form][]} */
const steps = [
  ["Chegou", { passo: 2 }],
  ["Faltou", { passo: 5 }],
  ["Cancelado", { passo: 4, motivo: "Pediu para desmarcar" }],
  ["Remarcado", { ...second, dia: later(DAY, 1), hora: "10:00", minutos: 45 }],
  ["Serviço corrigido", { corrigir: "servico", servico: "Limpeza" }],
  ["Presença confirmada", { corrigir: "confirmou" }],
];
for (const [deed, form] of steps) {
  const done = await change(page, { versao: stored(id).version, ...form });
  assert(done.line.includes(`${deed}: Ana Lúcia Prado`), done.line);
  assert.notDeepEqual(state(), before, deed);
  await done.undo();
  assert.deepEqual(state(), before, deed);
}
assert.match(await read(page), /Serviço: Clareamento.*Júlia Prado corrigiu o serviço.*Limpeza.*Motivo: Pediu para desmarcar/);
software(`agenda amend ${id} --seen-version ${stored(id).version} --service Laser`);
assert.match(await read(`/agenda?dia=${DAY}`), /Ana Lúcia Prado Laser \(11\) 98888-7700/);
await change(page, { versao: stored(id).version, voltar: 1 });
assert.deepEqual(state(), before);

// Neither Desfazer nor an old form overwrites what a colleague did.
const mine = await change(page, { versao: stored(id).version, ...first, dia: DAY, hora: "10:00", minutos: 30 });
const seen = stored(id).version;
await change(page, { versao: seen, ...first, dia: DAY, hora: "11:00", minutos: 30 }, eduardo);
assert.match((await julia.post("/agenda", mine.button, 409)).text, /Eduardo Rocha mudou este agendamento/);
const stale = await julia.post(page, { versao: seen, ...first, dia: DAY, hora: "10:00", minutos: 30 }, 422);
assert.equal(field(stale.text, "hora"), "11:00");
const cancelled = await change(page, { versao: seen + 1, passo: 4 });
const joaos = await julia.book(joao, first, "11:00");
assert.match((await julia.post("/agenda", cancelled.button, 409)).text, /ocupado por João Pedro Ramos/);

// A slip in the year asks first.
for (const dia of [later(today, -300), "2072-01-05"]) {
  const form = booking(beatriz, { dia });
  assert.equal(field((await julia.post("/agendamento", form, 409)).text, "confirmado"), dia);
  await julia.post("/agendamento", { ...form, confirmado: dia });
}
assert.match((await julia.post("/agendamento", booking(beatriz, { dia: "0027-01-05" }), 422)).text, /O ano 27/);

// Repeated sessions name the date that was taken, are booked once, and go together.
await julia.book(carlos, first, "14:00", { dia: later(DAY, 14) });
/** @param {Form} form */
const previewed = async (form, client = julia) => ({ ...form, datas: field((await client.post("/agendamento", form, 200)).text, "datas") });
const weekly = await previewed(booking(beatriz, { hora: "14:00", vezes: 4, cada: 2, sala: "" }));
await julia.post("/agendamento", { ...weekly, vezes: 5 }, 200);
await change("/agendamento", weekly);
const series = await change("/agendamento", weekly);
assert(series.line.includes("3 de 4 sessões") && series.line.includes(`${written(later(DAY, 14))} (o profissional está ocupado)`), series.line);
const sessions = () => JSON.parse(run(`${world.software} agenda list --patient ${beatriz} --from ${DAY} --to ${later(DAY, 60)} -o json`));
assert.deepEqual(sessions().appointments.map((one) => one.state), ["booked", "booked", "booked"]);
await series.undo();
assert.deepEqual(sessions().appointments.map((one) => one.state), ["cancelled", "cancelled", "cancelled"]);

// The reason of an encaixe holds for the first session, whose conflict the person has seen.
await julia.book(carlos, first, "14:00", { dia: later(DAY, 7) });
const squeezed = await change("/agendamento", await previewed(booking(helena, { dia: later(DAY, 7), hora: "14:00", vezes: 2, cada: 1, encaixe: "Dor" }), eduardo), eduardo);
assert(squeezed.line.includes(`${written(later(DAY, 14))} (o profissional está ocupado)`), squeezed.line);
await squeezed.undo();

// Lunch blocks one hour of each chosen day, and a holiday the whole unit.
const monday = later(DAY, 28 - ((new Date(DAY).getUTCDay() + 6) % 7));
/** @param {string} dia @param {string} hora */
async function isFree(dia, hora, seat = second) {
  const form = booking(helena, { dia, hora, ...seat });
  const { status } = await julia.send("POST", "/agendamento", form);
  if (status === 303) await julia.post(`/agendamento?id=${form.novo}`, { versao: 1, passo: 4 });
  return status === 303;
}
const lunch = { novo: randomUUID(), de: second.profissional, dia: monday, ultimo: later(monday, 7), modo: "horas", semana: 0 };
assert.match((await change("/bloqueio", { ...lunch, hora: "12:00", fim: "13:00", motivo: "Almoço" })).line, /12:00–13:00 em 2 dias/);
const lunchTimes = async () => [await isFree(monday, "15:00"), await isFree(later(monday, 1), "12:00"), await isFree(later(monday, 7), "12:00")];
assert.deepEqual(await lunchTimes(), [true, true, false]);
const released = await change(`/bloqueio?id=${lunch.novo}`, { dia: monday, todos: 1 });
assert.deepEqual(await lunchTimes(), [true, true, true]);
await released.undo();
assert.deepEqual(await lunchTimes(), [true, true, false]);
const visiting = { profissional: guest.profissional, sala: third.sala };
const holiday = await change("/bloqueio", { novo: randomUUID(), de: "unidade", dia: later(monday, 2), modo: "inteiro", motivo: "Feriado" });
assert.match(holiday.line, /Toda a unidade, .* o dia inteiro/);
assert(!(await isFree(later(monday, 2), "08:00", visiting)));
await holiday.undo();
assert(await isFree(later(monday, 2), "08:00", visiting));
await julia.post("/bloqueio", { novo: randomUUID(), de: "unidade", dia: later(monday, 3), modo: "inteiro", motivo: "Feriado" });
const laser = { ...first, sala: randomUUID() };
await renata.post("/unidade", { acao: "adicionar", tipo: "sala", novo: laser.sala, nome: "Sala de laser" });
assert.deepEqual([await isFree(later(monday, 2), "08:00", laser), await isFree(later(monday, 3), "08:00", laser)], [true, false]);

// A professional falls ill: the page lists all her patients, and blocks her all the same.
await julia.book(carlos, first, "15:00");
const ill = { novo: randomUUID(), de: first.profissional, dia: DAY, modo: "inteiro", motivo: "Atestado" };
assert.match(words((await julia.post("/bloqueio", ill, 409)).text), /Há 2 agendamentos.*João Pedro Ramos \(11\) 98888-7701.*Carlos Menezes/);
const blocked = await change("/bloqueio", { ...ill, manter: 1 });
assert(blocked.line.includes("Falta remarcar") && stored(joaos).state === "booked" && !(await isFree(DAY, "17:00", first)));
await blocked.undo();

// A day goes back to the plan that the person has read, and only to that.
await julia.post(`/agendamento?id=${joaos}`, { versao: 1, passo: 4 });
const latest = (await julia.get(`/desfazer?dia=${DAY}`)).text;
const [, instante] = latest.match(/instante=(\d+)[^>]*>[^<]*João Pedro Ramos · Cancelado · Júlia Prado/);
async function readPlan() {
  const { text } = await julia.get(`/desfazer?dia=${DAY}&instante=${instante}&novos=1`);
  assert.match(words(text), /João Pedro Ramos Agora: .*Cancelado Volta a ser: .*Agendado/);
  return { dia: DAY, instante, novos: 1, plano: field(text, "plano"), novo: field(text, "novo"), motivo: "Engano" };
}
const outdated = await readPlan();
const since = await julia.book(helena, second, "16:00");
await julia.post("/desfazer", outdated, 409);
assert.match((await change("/desfazer", await readPlan())).line, /2 agendamentos voltaram/);
assert.deepEqual([stored(joaos).state, stored(since).state], ["booked", "cancelled"]);

const moved = await julia.book(helena, second, "07:00", { dia: later(DAY, 2) });
await julia.post(`/agendamento?id=${moved}`, { versao: 1, ...second, dia: later(DAY, 3), hora: "07:00", minutos: 30 });
assert.match(await read(`/desfazer?dia=${later(DAY, 2)}`), /Helena Dias · Foi para outro dia/);
await julia.post(`/agendamento?id=${moved}`, { versao: 2, ...second, dia: later(DAY, 3), hora: "07:30", minutos: 30 });
assert.match(await read(`/desfazer?dia=${later(DAY, 2)}`), /Foi para outro dia.*Helena Dias · remarcou/, "the first of two wrong changes is listed too");

// The professional's own encaixe opens the chart once reception checks the patient in.
const walkIn = await julia.register("Otávio Brandão");
const encaixe = await eduardo.book(walkIn, first, "11:15", { encaixe: "Dor forte" });
const opens = async () => (await eduardo.get(`/prontuario?paciente=${walkIn}`)).status === 200;
assert(!(await opens()));
const arrived = await change(`/agendamento?id=${encaixe}`, { versao: 1, passo: 2 });
assert(await opens());
await arrived.undo();
assert(!(await opens()));

// The list to copy back has what people did, and not what the clinic's software did itself.
software("patient register --unit centro --name 'Veio do Sistema'");
await renata.post("/juntar", { acao: "juntar", id: walkIn, outro: await julia.register("Otavio Brandao Neto") });
const done = await read(`/mudancas?dia=${later(today, -1)}`);
assert.equal(done.match(/Cadastros unidos/g).length, 1);
assert.match(done, /Cadastros.*Otávio Brandão · Novo cadastro.*Agenda.*João Pedro Ramos · Novo agendamento .* 11:00–11:30.*Júlia Prado/);
assert.doesNotMatch(done, /Veio do Sistema/);

// A form keeps its unit, whatever another tab chose, and a booking opens in its own.
const elsewhere = await renata.register("Rita Moraes");
const inJardins = await renata.book(elsewhere, guest, "08:00", { unidade: "jardins" });
assert.match((await renata.get(`/agendamento?id=${inJardins}&unidade=centro`)).location, /unidade=jardins$/);
await julia.post("/agendamento", booking(elsewhere, { hora: "18:00", unidade: "jardins" }), 403);

// In Chromium: today's agenda on a wide screen and on a phone.
const day = [
  [ana, first, "08:00", 60, "Avaliação"], [joao, first, "09:00", 30, "Retorno"], [beatriz, first, "10:00", 90, "Preenchimento"],
  [carlos, second, "08:30", 20, "Toxina"], [helena, second, "09:00", 15, "Peeling"], [walkIn, third, "08:15", 45, HOSTILE.slice(0, 80)],
  [elsewhere, visiting, "11:00", 60, "Laser"],
];
const ids = [];
for (const [patient, seat, hora, minutos, servico] of day) ids.push(await julia.book(patient, seat, hora, { dia: today, minutos, servico }));
for (const [nth, form] of [[0, { passo: 2 }], [4, { passo: 2 }], [3, { passo: 5 }], [2, { corrigir: "confirmou" }]])
  await julia.post(`/agendamento?id=${ids[Number(nth)]}`, { versao: 1, ...Object(form) });
await julia.post(`/agendamento?id=${ids[0]}`, { versao: 2, passo: 3 });
await julia.post("/bloqueio", { novo: randomUUID(), de: second.profissional, dia: today, hora: "12:00", fim: "13:00", motivo: "Almoço" });

const workstation = await open(`${origin("centro")}/agenda?dia=${today}`);
await submit(workstation, "Entrar", { usuario: "julia", senha: PASSWORD });
await click(workstation, "João Pedro Ramos");
await submit(workstation, "Chegou");
await sees(workstation, "Chegou: João Pedro Ramos");
await inspect(workstation, "agenda-hoje");
await click(workstation, "João Pedro Ramos");
await inspect(workstation, "agendamento");
await workstation.goBack();
await submit(workstation, "Desfazer");
await sees(workstation, "Desfeito: João Pedro Ramos");
await workstation.emulateMedia({ media: "print" });
assert.match(await workstation.innerText("main"), /Preenchimento\s+\(11\) 98888-7702/);
if (process.env.PLANTAO_SCREENSHOTS) await workstation.pdf({ format: "A4", path: `${process.env.PLANTAO_SCREENSHOTS}/agenda.pdf` });
await workstation.emulateMedia({ media: "screen" });

// A visiting professional's column books her. A new patient is not called booked too early, and the week comes back.
await workstation.locator("section", { hasText: "Paula Nunes" }).locator("[value='14:00']").click();
await click(workstation, "Novo paciente");
await fill(workstation, { nome: "Sofia Teles" });
await click(workstation, "Salvar");
await sees(workstation, "Falta agendar");
assert(!(await find(workstation, "Dados salvos").isVisible()));
assert.equal(await workstation.inputValue("#panel [name=profissional]"), guest.profissional);
await workstation.goto(`${origin("centro")}/agenda?dia=${DAY}&ver=semana&de=${second.profissional}`);
await inspect(workstation, "agenda-semana");
await workstation.locator(`form:has([name=dia][value='${DAY}']) [value='08:00']`).click();
await fill(workstation, { busca: "Sofia" });
await click(workstation, "Sofia Teles");
await workstation.getByRole("button", { name: "13:30" }).click();
await workstation.locator("#panel [name=hora][value='13:30']").waitFor();
await inspect(workstation, "novo-agendamento");
await submit(workstation, "Agendar");
await sees(workstation, /Agendado:\s+Sofia Teles.*13:30–14:00/);
await sees(workstation, "Semana de");

const tour = { bloqueio: "/bloqueio", desfazer: `/desfazer?dia=${DAY}&instante=${instante}`, mudancas: "/mudancas" };
for (const [name, path] of Object.entries({ ...tour, "agenda-de-um": `/agenda?dia=${DAY}&de=${first.profissional}` })) {
  await workstation.goto(origin("centro") + path);
  await inspect(workstation, name);
}
await workstation.setViewportSize({ width: 390, height: 844 });
await click(workstation, "Camila Duarte");
await click(workstation, "livre até 13:30");
await sees(workstation, "Agendar para quem?");
await click(workstation, "Fechar");
await click(workstation, "Mais");
await inspect(workstation, "agenda-mais");

// This cluster has provisional work turned off. A form that is sent without a majority comes back with what was typed.
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGSTOP");
await until(async () => (await read("/agenda")).includes("Só consulta"));
const unsent = await julia.post("/agendamento", booking(helena, { hora: "18:15", servico: "Drenagem" }), 503);
assert.deepEqual([field(unsent.text, "hora"), field(unsent.text, "servico")], ["18:15", "Drenagem"]);
assert.match(await read(`/mudancas?dia=${later(today, -1)}`), /Sofia Teles/);
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGCONT");
await browser.close();
