// Charts and registrations: what must never be hidden or lost.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readlinkSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { audit, browser, click, fill, find, open, sees, signIn, submit } from "./chromium.js";
import { Client, HOSTILE, PASSWORD, managersLink, origin, run, seats, software, until, within, world } from "./clinic.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
await renata.invite("camila", "Camila Duarte", "clinician", "centro");
const [[here], [there]] = [seats("centro", []), seats("jardins", ["Paula Nunes"])];
/** @type {(client: Client, path: string) => Promise<string>} */
const read = async (client, path) => (await client.get(path)).text.replace(/<.*?>/g, "").replace(/\s+/g, " ");
/** @type {(text: string) => Promise<string>} */
const search = (text) => read(julia, `/pacientes?busca=${encodeURIComponent(text)}`);

// An imported chart of 5,000 records, whose oldest is an allergy.
const bianca = randomUUID();
const subject = { reference: `Patient/${bianca}` };
const files = {
  patients: [{
    resourceType: "Patient", id: bianca, birthDate: "1990-04-12", managingOrganization: { reference: "Organization/centro" },
    name: [{ use: "official", text: "Rogério D'Ávila" }, { use: "usual", text: "Bianca D'Ávila" }],
  }],
  records: [
    {
      resourceType: "AllergyIntolerance", id: "a", patient: subject, recordedDate: "2001-01-01",
      code: { text: "Lidocaína" }, reaction: [{ manifestation: [{ text: "Anafilaxia" }] }],
    },
    ...Array.from({ length: 4_999 }, (_, n) => ({
      resourceType: "Procedure", id: `p${n}`, subject, status: "completed", code: { text: "Sessão de laser" },
      performedDateTime: new Date(Date.now() - (n + 1) * 3_600_000).toISOString(),
    })),
  ],
};
mkdirSync("antigo");
for (const [name, all] of Object.entries(files)) writeFileSync(`antigo/${name}.ndjson`, all.map((one) => `${JSON.stringify(one)}\n`).join(""));
run(`${world.software} import antigo`);
await julia.book(bianca, here, "09:00", { servico: "Laser" });
const chart = `/prontuario?paciente=${bianca}`;
const times = [];
for (let n = 0; n < 11; n++) {
  const began = performance.now();
  assert.match(await read(eduardo, chart), /Bianca D.*Alergia: Lidocaína · Reação: Anafilaxia.*Sessão de laser/);
  times.push(performance.now() - began);
}
within("a chart of 5,000 records", times.sort((a, b) => a - b)[5], 150);

// Every way of asking finds her, under her social name. A program that does not know that name keeps it.
software(`patient amend ${bianca} --seen-version 1 --email bianca@exemplo.com.br`);
await until(async () => (await search("BIANCA@exemplo.com.br")).includes("Bianca D"));
for (const text of ["bianca", "rogerio", "davila", "d’avila", "12/04/1990", "12041990", "bianca 12/4/1990"])
  assert.match(await search(text), /Bianca D/, text);
assert.match(await search("binca"), /parecidos.*Bianca D/);
assert.match(await search("bianca 13/04/1990"), /Ninguém encontrado/);
for (const wrong of [{ nascimento: "2085-01-01" }, { email: "maria@" }]) await julia.post("/paciente", { novo: randomUUID(), nome: "Zoé", ...wrong }, 422);

// A note that is sent twice exists once. With another text it is refused, and comes back.
const note = { paciente: bianca, novo: randomUUID(), texto: `Látex\n${HOSTILE}`, tipo: "alergia" };
for (let n = 0; n < 2; n++) await eduardo.post(chart, note);
assert.equal((await read(eduardo, chart)).match(/Alergia: Látex/g).length, 1);
for (const refused of [{ texto: "outro texto" }, { novo: randomUUID(), texto: "longo ".repeat(9_000) }, { novo: randomUUID(), data: "2999-01-01", horario: "10:00" }, { novo: randomUUID(), data: "1926-01-01", horario: "10:00" }]) {
  const { text } = await eduardo.post(chart, { ...note, texto: "do futuro", ...refused }, 422);
  assert(text.includes(`>${(refused.texto ?? "do futuro").trim()}</textarea>`));
}
await julia.post(chart, { ...note, novo: randomUUID() }, 403);

// A withdrawn allergy leaves the top and the lists of programs. An undo brings it back, and a correction ends it.
const hasLatex = async () => (await read(eduardo, chart)).includes("Látex");
await sleep(1_100);
const before = new Date().toISOString().replace(/\.\d+/, "");
await sleep(50);
await eduardo.post("/registro", { id: note.novo, versao: 1, acao: "retirar" }, 422);
await eduardo.post("/registro", { id: note.novo, versao: 1, acao: "retirar", porque: "paciente errado" });
assert(!(await hasLatex()) && /Retirado .* por Eduardo Rocha: paciente errado/.test(await read(eduardo, chart)));
assert.deepEqual(software(`record list --patient ${bianca} --withdrawn`).records.map((one) => one.id), [note.novo]);
assert(!run(`${world.software} record list --patient ${bianca} -o jsonl | cut -c1-120`).includes(note.novo));
run(`${world.software} undo apply --record ${note.novo} --at ${before} --reason engano --yes`);
await until(hasLatex);
await eduardo.post("/registro", { id: note.novo, versao: 3, texto: note.texto, situacao: "encerrado", motivo: "teste negativo" });
assert.doesNotMatch(await read(eduardo, chart), /Alergia: Látex/);

// A PDF inside a record is a download.
writeFileSync("laudo.pdf", "%PDF-1.4 <script>alert(1)</script>");
software(`record add --patient ${bianca} --unit centro --kind DiagnosticReport --document laudo.pdf`);
const file = /href="(\/registro\/arquivo.*?)"/;
await until(async () => file.test((await eduardo.get(chart)).text));
const withFile = (await eduardo.get(chart)).text;
assert(!withFile.includes("%PDF"));
assert.match((await eduardo.get(withFile.match(file)[1].replace(/&(amp|#38);/g, "&"))).text, /^%PDF/);

// A second registration, booked in the other unit at the same time, is merged and separated.
const twin = randomUUID();
const again = { novo: twin, nome: "Bianca Davila", nascimento: "1990-04-12", cpf: "111.444.777-35", telefones: "11 97777-0001", unidade: "jardins" };
assert.match((await renata.post("/paciente", again, 200)).text, /já tenha cadastro/);
await renata.post("/paciente", { ...again, outra: 1 });
await renata.book(twin, there, "09:00", { unidade: "jardins" });
const manager = await open(`${origin("centro")}/entrar`, { viewport: { width: 390, height: 844 } });
await submit(manager, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: renata.recovery[1] });
await manager.goto(`${origin("centro")}/paciente?id=${bianca}`);
await click(manager, "Juntar cadastros");
await sees(manager, "Cadastros parecidos");
await audit(manager, "juntar-busca");
await click(manager, "Bianca Davila");
await sees(manager, "É a mesma pessoa?");
await audit(manager, "juntar");
await submit(manager, "Juntar os cadastros");
for (const text of ["dois agendamentos no mesmo horário", "CPF 111.444.777-35", "(11) 97777-0001", "Paula Nunes · Unidade Jardins"]) await sees(manager, text);
await manager.setViewportSize({ width: 1366, height: 768 });
await audit(manager, "juntados");
assert.match(await read(julia, `/paciente?id=${bianca}`), /Pode haver horários em outras unidades/);
await submit(manager, "Salvar", { cpf: "111.444.777-35" });
await sees(manager, "Dados salvos");

// Two people correct one registration. The second keeps both changes.
await fill(manager, { cpf: "" });
software(`patient amend ${bianca} --seen-version 3 --phone 1130004000`);
await submit(manager, "Salvar");
await sees(manager, "Telefones para “(11) 3000-4000”");
await submit(manager, "Salvar");
assert.deepEqual([await manager.inputValue("[name=cpf]"), await manager.inputValue("[name=telefones]")], ["", "(11) 3000-4000"]);
await eduardo.post(`/prontuario?paciente=${twin}`, { novo: randomUUID(), texto: "Escrito para a outra Bianca" });
const [stale, staleFile] = [await open(`${origin("centro")}/entrar`), await open(`${origin("centro")}/entrar`)];
for (const tab of [stale, staleFile]) await submit(tab, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await stale.goto(`${origin("centro")}/agendamento?paciente=${twin}`);
assert.equal(await stale.inputValue(".booking-slot [name=paciente]"), bianca);
await stale.goto(`${origin("centro")}/prontuario?paciente=${twin}`);
await staleFile.goto(`${origin("centro")}/documentos?paciente=${twin}&adicionar=1`);
await click(manager, "Separar…");
await sees(manager, "São duas pessoas?");
await submit(manager, "Separar os cadastros");
assert(!(await find(manager, "97777-0001").isVisible()));

// What was written meanwhile may be in the wrong chart. Each chart says so until a professional has checked it and writes in it.
const MIXED = /juntado por engano ao de outra pessoa/;
await julia.book(twin, here, "10:30");
// A form from before the separation asks first.
await eduardo.post(chart, { novo: randomUUID(), juntos: "", texto: "Sem ver o aviso" }, 412);
await submit(stale, "Salvar", { texto: "Prontuário conferido" });
await staleFile.setInputFiles("[name=arquivo]", { name: "laudo.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF-1.4\n%%EOF") });
await staleFile.click(".sheet button.primary");
for (const tab of [stale, staleFile]) await sees(tab, "foi separado do de Bianca Davila");
await sees(stale, "3000-4000] foi separado");
await staleFile.click(".sheet button.primary");
await staleFile.waitForURL(/feito=documento/);
assert.equal(await stale.inputValue("[name=texto]"), "Prontuário conferido");
for (const id of [bianca, twin]) assert.match(await read(eduardo, `/prontuario?paciente=${id}`), MIXED);
await stale.check("[name=avisado]");
await submit(stale, "Salvar");
for (const tab of [stale, staleFile]) await tab.close();
assert.doesNotMatch(await read(eduardo, chart), MIXED);
assert.match(await read(eduardo, `/prontuario?paciente=${twin}`), MIXED);

// Typing keeps a page unlocked. After the lock and a restart of the server, the text returns to its author alone.
const IDLE_SECONDS = 5;
const hasty = `https://${world.hosts.centro}:7444`;
async function serve() {
  const ports = Object.entries({ node: 7400, http: 7481, https: 7444 }).map(([flag, port]) => `--${flag}=${world.hosts.centro}:${port}`);
  const child = spawn(readlinkSync(`/proc/${world.pages.centro}/exe`), ["--dir=../centro/web", `--idle-seconds=${IDLE_SECONDS}`, ...ports]);
  process.on("exit", () => child.kill("SIGKILL"));
  await once(child.stderr, "data");
  return child;
}
let server = await serve();
const shared = await open(`${hasty}/entrar`, { viewport: { width: 1366, height: 768 } });
/** @param {string} usuario */
async function unlock(usuario) {
  await shared.waitForURL(/entrar/);
  await click(shared, "Outra pessoa");
  await submit(shared, "Entrar", { usuario, senha: PASSWORD });
}
await submit(shared, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await shared.goto(hasty + chart);
const typed = "Queixa de ardência há dois dias.";
await shared.locator("[name=texto]").pressSequentially(typed, { delay: (1_600 * IDLE_SECONDS) / typed.length });
assert.equal(await shared.inputValue("[name=texto]"), typed);
await shared.waitForURL(/entrar/);
assert.doesNotMatch(await shared.evaluate("JSON.stringify(sessionStorage)"), /Queixa/);
server.kill("SIGKILL");
await once(server, "exit");
server = await serve();
await shared.reload();
await unlock("camila");
await shared.goto(hasty + chart);
await shared.waitForLoadState("networkidle", { timeout: 1_000 }).catch(() => {});
assert.equal(await shared.inputValue("[name=texto]"), "");
await unlock("eduardo");
await sees(shared, "Você digitou isto e ainda não salvou");
await submit(shared, "Salvar");
await until(() => shared.locator("article", { hasText: typed }).isVisible());
await shared.goto(`${hasty}/paciente`);
await fill(shared, { nome: "Otávio Pela Metade" });
await unlock("eduardo");
await until(async () => (await shared.locator("[name=nome]").count()) === 1 && (await shared.inputValue("[name=nome]")) === "Otávio Pela Metade");
assert.equal((await shared.evaluate("Object.keys(sessionStorage).join()")).includes("evolucao"), false, "a saved note leaves no draft");
server.kill("SIGKILL");

// With provisional work turned off and no majority, a note is refused and stays. It is saved when the majority is back.
const room = await signIn("centro", "eduardo", { viewport: { width: 1366, height: 768 } });
await room.goto(origin("centro") + chart);
await fill(room, { texto: "Escrita sem conexão." });
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGSTOP");
await sees(room, "Só consulta");
await submit(room, "Salvar");
await sees(room, "Nada foi alterado");
await audit(room, "prontuario-so-consulta");
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGCONT");
await sees(room, "Pode trabalhar");
await submit(room, "Salvar");
assert.equal(await room.locator("article", { hasText: "Escrita sem conexão." }).count(), 1);
await browser.close();
