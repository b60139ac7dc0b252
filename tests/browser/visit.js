// A visit on one screen: its clicks, the search, the photographs, the phone and the printout.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { browser, choosePhotos, click, fill, find, inspectAll, portrait, sees, signIn, submit } from "./chromium.js";
import { Client, TODAY, clock, managersLink, origin, run, seats, until } from "./clinic.js";
import { openCard, press, quickVisit, searchAt } from "./quick_visit.js";

const [LAPTOP, PHONE] = [{ viewport: { width: 1366, height: 700 } }, { viewport: { width: 390, height: 760 }, isMobile: true, hasTouch: true }];
const WRITTEN = TODAY.split("-").reverse().join("/");
const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const [own, other] = seats("centro", ["Paula Nunes", "Rafael Teixeira"]);
const { id } = JSON.parse(run("plantao person list -o json")).people.find(({ login }) => login === "eduardo");
await renata.post("/pessoa", { acao: "nome", nome: "Eduardo Rocha", id, coluna: own.profissional });
const [workstation, room] = [await signIn("centro", "julia", LAPTOP), await signIn("centro", "eduardo", LAPTOP)];
await quickVisit(workstation, room, "Zuleica Brandão");

// Twelve patients share three letters. The search shows ten, and the trail has those ten.
const patients = [];
for (const surname of "Alves Braga Costa Dias Esteves Faria Gomes Horta Leme Melo Neves <b>Paz".split(" ")) patients.push(await julia.register(`Marta ${surname}`));
await workstation.getByLabel("Buscar paciente").fill("mar");
await sees(workstation, "Há mais pacientes");
const shown = await workstation.locator("#suggestions a").evaluateAll((links) => links.map((link) => link.getAttribute("href")).join());
assert.equal(patients.filter((one) => shown.includes(one)).length, 10);
const wasRead = async (patient) => /Júlia Prado.*consultou/.test((await denise.get(`/acessos.csv?paciente=${patient}`)).text);
for (const one of patients.filter((patient) => shown.includes(patient))) await until(() => wasRead(one));
for (const one of patients.filter((patient) => !shown.includes(patient))) assert(!(await wasRead(one)));
await inspectAll(workstation, "sugestoes");
await workstation.getByLabel("Buscar paciente").fill("ma");
assert.equal(await workstation.locator("#suggestions a").count(), 0);
await workstation.getByLabel("Buscar paciente").fill("paz");
await sees(workstation, "Marta <b>Paz");
for (const key of ["ArrowDown", "Enter"]) await workstation.keyboard.press(key);
await workstation.waitForURL(new RegExp(patients[11]));

// The morning is over, except for one patient who waits.
const bookings = [];
for (const [n, patient] of patients.entries()) {
  bookings.push(await julia.book(patient, n < 9 ? own : other, clock(480 + 45 * (n % 9)), { dia: TODAY, minutos: 15 * (1 + (n % 3)), servico: "Laser" }));
  if (n < 7) await eduardo.post("/prontuario", { paciente: patient, texto: "", concluir: bookings[n] });
}
await julia.post(`/agendamento?id=${bookings[7]}`, { versao: 1, passo: 2 });
await julia.post(`/paciente?id=${patients[7]}`, { versao: 1, nome: "Marta Horta", nascimento: "1985-03-14", telefones: "11950000003" });
await eduardo.post("/prontuario", { paciente: patients[7], novo: randomUUID(), tipo: "alergia", texto: "Lidocaína\nanafilaxia" });

// A refused booking stays in the panel with what was typed, and so does one without an answer.
await workstation.goto(`${origin("centro")}/agenda`);
await inspectAll(workstation, "agenda-chegada");
await searchAt(workstation, "15:00", "mar");
await sees(workstation, "Há mais pacientes");
await inspectAll(workstation, "painel-busca");
await workstation.locator("#matches a").first().click();
await fill(workstation, { servico: "Peeling" });
await workstation.fill("#panel [name=hora]", "16:00");
await press(workstation, "Agendar");
await sees(workstation, "neste horário: Zuleica Brandão");
await inspectAll(workstation, "painel-conflito");
await workstation.route("**/agendamento*", (route) => route.abort(), { times: 1 });
await press(workstation, "Agendar");
await sees(workstation, "A confirmação não chegou");
assert.equal(await workstation.inputValue("[name=servico]"), "Peeling");
await workstation.close();

// A visit that cannot end keeps its note, and a form that is sent twice does its work once.
await eduardo.post("/prontuario", { paciente: patients[9], texto: "", concluir: bookings[10] }, 422);
await julia.post(`/agendamento?id=${bookings[9]}`, { versao: 1, passo: 5 });
for (const [n, outcome] of Object.entries({ 9: /falta concluir o atendimento.*como “Faltou”/s, 10: /Atendido:/ })) {
  const form = { paciente: patients[n], novo: randomUUID(), texto: "Sem queixas.", concluir: bookings[n] };
  for (let times = 0; times < 2; times++) assert.match((await eduardo.get((await eduardo.post("/prontuario", form)).location)).text, outcome);
  assert.equal((await eduardo.get(`/prontuario?paciente=${patients[n]}`)).text.match(/Sem queixas/g).length, 1);
}

// On a phone, the professional's day opens at that patient, above one row of pages.
const phone = await signIn("centro", "eduardo", PHONE);
const [next, bar] = await Promise.all([".day .next", ".pages"].map((selector) => phone.locator(selector).boundingBox()));
assert(next.y > 0 && next.y + next.height < bar.y && bar.y > 690, JSON.stringify([next, bar]));
assert.match(await phone.innerText(".day .next"), /Marta Horta/);
assert(!(await find(phone, "Marta Melo").isVisible()), "a colleague's patient");
assert.deepEqual(await phone.locator(".pages a:visible").allInnerTexts(), ["Agenda", "Pacientes"]);
await click(phone, "Menu");
await sees(phone, "Importar");
await inspectAll(phone, "menu");
await phone.close();

// Photographs of two visits, whole, and compared.
await room.goto(`${origin("centro")}/agenda`);
await inspectAll(room, "meus-pacientes");
await openCard(room, "Marta Horta");
await click(room, "Data e observação…");
await fill(room, { data: "2024-03-05" });
await choosePhotos(room, "Exame", { "0.jpg": await portrait(room, 90) });
await room.check("[name=assinado]");
await press(room, "Salvar fotos");
await sees(room, "Foto guardada em dois locais");
await fill(room, { data: "" });
await submit(room, "Salvar", { texto: "Primeira sessão, bem tolerada." });
await choosePhotos(room, "Antes", { "1.jpg": await portrait(room, 60) });
await choosePhotos(room, "Depois", { "2.jpg": await portrait(room, 10) });
await until(async () => (await room.locator(".thumbnails img").count()) === 3);
await inspectAll(room, "atendimento");

await denise.post("/privacidade/declaracao", { controlador: "Estética Sul Ltda." });
await room.reload();
await room.emulateMedia({ media: "print" });
const printout = await room.innerText("body");
for (const text of ["Estética Sul Ltda.", "Marta Horta", "nascimento 14/03/1985", `Impresso em ${WRITTEN}`, `horário em ${WRITTEN} 13:15`]) assert(printout.includes(text), `${text}: ${printout}`);
assert(!printout.includes("hoje") && (await room.locator("input:visible").count()) === 0, printout);
await room.emulateMedia({ media: null });

await openCard(room, "Ver todas");
assert.match((await room.locator(".visits h2").allTextContents()).join("|"), /^[^|]* · Laser\|terça, 5 de março de 2024$/);
await inspectAll(room, "fotos-por-dia");
await openCard(room, "Antes e depois");
const frames = () => Promise.all([0, 1].map((nth) => room.locator(".stage img").nth(nth).boundingBox()));
const [left, right] = await frames();
assert(left.height > 600 && left.x + left.width <= right.x);
await inspectAll(room, "lado-a-lado");
await press(room, "Deslizar");
await room.locator(".divider").dragTo(room.locator(".stage"), { targetPosition: { x: 615, y: 300 } });
assert.equal(Math.round(Number(await room.getByRole("slider").inputValue())), 45);
await inspectAll(room, "deslizar");
await room.locator(".stage").dblclick({ position: { x: 800, y: 400 } });
const [under, over] = await frames();
assert.deepEqual([under, Math.round(under.height / left.height)], [over, 3]);

// The lock ends the full screen.
await press(room, "Tela cheia");
await until(() => room.evaluate("Boolean(document.fullscreenElement)"));
await room.evaluate("void fetch('/trocar', { method: 'POST' })");
await room.waitForURL(/entrar/);
assert.equal(await room.locator("main img").count(), 0);
await browser.close();

// Forms that come back through the browser's history say what has happened. Only an equal one counts as saved.
const olga = { novo: randomUUID(), nome: "Olga  Reis", telefones: "+55 (11) 95000-0009", email: "Olga@Exemplo.com", dia: TODAY };
const booking = { novo: randomUUID(), dia: TODAY, hora: "18:00", minutos: 30, servico: "Laser", ...other };
const { location } = await julia.post("/paciente", olga);
await julia.post("/paciente", olga);
assert.match((await julia.get(location)).text, /Falta agendar/);
for (let times = 0; times < 2; times++) await julia.post(location, booking);
assert.doesNotMatch((await julia.get(location)).text, /Falta agendar/);
for (const change of [{ hora: "18:30" }, { servico: "Peeling" }]) {
  assert.match((await julia.post(location, { ...booking, ...change }, 422)).text, /Este agendamento já tinha sido salvo/);
}
assert.match((await julia.post("/paciente", { ...olga, nome: "Inês Ramos" }, 422)).text, /Este cadastro já tinha sido salvo.*Olga +Reis/s);
