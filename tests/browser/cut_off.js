// Jardins loses its internet twice, in network namespaces. This computer stands for the workstations of both units.
// The first time, one booking collides. The second time, everything else does.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { audit, browser, choosePhotos, click, find, open, sees, signIn, submit } from "./chromium.js";
import { Client, DAY, PASSWORD, managersLink, origin, run, seats, software, until, within, world } from "./clinic.js";
import { quickVisit } from "./quick_visit.js";

/** @typedef {import("./chromium.js").Page} Page */

const DESKTOP = { viewport: { width: 1366, height: 768 } };
const PHONE = { width: 390, height: 844 };
const NOTE = "Pele oleosa, sem lesões.\nRetorno em 30 dias.";
const CPF = "529.982.247-25";
const [here, there] = [origin("jardins"), origin("centro")];
const agenda = `${here}/agenda?dia=${DAY}`;

/** @param {Page} page @param {string | RegExp} name @returns {Promise<unknown>} */
const link = (page, name) => Promise.all([page.waitForEvent("load"), page.getByRole("link", { name }).first().click()]);
/** @param {Page} page @param {string} title */
const card = (page, title) => page.locator("article", { hasText: title });
/** @param {Client} client @param {string} path @returns {Promise<string>} */
const version = async (client, path) => (await client.get(path)).text.match(/name="versao" value="(\d+)"/)[1];
/** @param {Page} page @returns {Promise<boolean>} */
const hasPicture = (page) => page.locator("main img").first().evaluate((image) => /** @type {HTMLImageElement} */ (image).naturalWidth > 0);

/** Audits the page on a phone and on a wide screen. @param {Page} page @param {string} name @returns {Promise<void>} */
async function look(page, name) {
  for (const size of [PHONE, DESKTOP.viewport]) {
    await page.setViewportSize(size);
    await audit(page, `${name}-${size.width}`);
  }
}

/** @param {Page} page @param {string} patient @returns {Promise<void>} */
async function addPhotograph(page, patient) {
  await page.goto(`${here}/fotos?paciente=${patient}`);
  await choosePhotos(page, "Antes", { "face.jpg": await page.screenshot({ type: "jpeg" }) });
  if (await page.locator("[name=assinado]").count()) {
    await page.check("[name=assinado]");
    await click(page, "Salvar fotos");
  }
  await sees(page, "Foto salva só nesta unidade, a confirmar");
  assert(!(await page.innerText("body")).includes("dois locais"));
}

/** Opens a link of a card, and confirms on the page that follows. @param {Page} page @param {string} title @param {string} way @param {string} button */
async function decide(page, title, way, button, fields = {}) {
  await Promise.all([page.waitForEvent("load"), card(page, title).getByText(way, { exact: true }).click()]);
  if (button) {
    await look(page, `pendencia-${new URL(page.url()).searchParams.get("ver")}`);
    await submit(page, button, fields);
  }
  await sees(page, "Pendência resolvida");
  assert.equal(await card(page, title).count(), 0, title);
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "jardins");
const helena = await renata.invite("helena", "Helena Almeida", "clinician", "jardins");
await renata.invite("marta", "Marta Leal", "reception", "centro");
const [seat] = seats("jardins", ["Helena Almeida"]);
const ana = await renata.register("Ana Prado");
const wall = await open(`http://${world.hosts.jardins}:7480`, DESKTOP);
const second = await signIn("jardins", "julia", DESKTOP);
await second.goto(agenda);
const afar = await signIn("centro", "marta", DESKTOP);

run(world.cut);
within("the page is provisional", await sees(wall, "PODE TRABALHAR, PROVISÓRIO"), 15_000);
await sees(second, /Pode trabalhar, em modo provisório. Sem contato com .* desde/);

// A browser that the page has never seen signs in, registers, books and checks in.
const workstation = await signIn("jardins", "julia", DESKTOP);
await workstation.goto(`${here}/paciente`);
await submit(workstation, "Salvar", { nome: "Caio Almeida", telefones: "11 95000-0000" });
await sees(workstation, "Dados salvos só nesta unidade, a confirmar");
const caio = new URL(workstation.url()).searchParams.get("id");
await link(workstation, "Agendar");
await submit(workstation, "Agendar", { dia: DAY, hora: "15:00", minutos: "60", servico: "Limpeza de pele" });
within("a second workstation sees the booking after the first", await sees(second, "Caio Almeida"), 1_000);
await sees(workstation, /Agendado: Caio Almeida.*Salvo só nesta unidade/s);
assert.match(await second.innerText(".slot"), /a confirmar/);

// A new booking can be taken back. What needs the cluster is not offered, and says why if it is sent all the same.
await workstation.goto(`${here}/agendamento?paciente=${ana}&dia=${DAY}&hora=09:00`);
await submit(workstation, "Agendar");
await submit(workstation, "Desfazer");
await sees(workstation, "Desfeito: Ana Prado");
await workstation.goto(`${here}/agendamento?paciente=${caio}&dia=${DAY}&hora=10:00`);
await submit(workstation, "Agendar", { servico: "Avaliação" });
await link(workstation, /Caio Almeida.*Avaliação/s);
await click(workstation, "Registrar chegada ou falta…");
await submit(workstation, "Chegou");
await sees(workstation, "Chegou: Caio Almeida");
assert.doesNotMatch(await workstation.content(), /Desfazer|Bloquear|Trocar minha senha/);
await look(workstation, "agenda-provisoria");
const block = { novo: randomUUID(), de: seat.profissional, dia: DAY, hora: "17:00", fim: "18:00", motivo: "Reunião" };
assert.match((await julia.post("/bloqueio", block, 503)).text, /precisa de conexão/);
const taken = { novo: randomUUID(), paciente: ana, dia: DAY, hora: "15:30", minutos: 30, ...seat };
assert.match((await julia.post("/agendamento", taken, 409)).text, /neste horário: Caio Almeida/);
const repeated = { novo: caio, nome: "Caio Almeida", telefones: "11 95000-0000" };
await julia.post("/paciente", repeated);
assert.match((await julia.post("/paciente", { ...repeated, nome: "Inês Ramos" }, 422)).text, /Este cadastro já tinha sido salvo/);
assert.match((await julia.get("/mudancas?dia=2020-01-01")).text, /Esta lista está incompleta/);
await second.emulateMedia({ media: "print" });
assert.equal((await second.innerText(".day")).match(/a confirmar/g).length, 3, "the printout marks each booking");
await second.emulateMedia({ media: "screen" });

// The professional writes a note, corrects it, and adds a photograph.
const room = await signIn("jardins", "helena", DESKTOP);
await room.goto(`${here}/prontuario?paciente=${caio}`);
await submit(room, "Salvar", { texto: NOTE.replace("30", "3") });
await link(room, "Corrigir");
await submit(room, "Salvar a correção", { texto: NOTE, motivo: "prazo errado" });
await link(room, "Corrigir");
for (const text of ["Versão 2, de", "Versão 1", "Retorno em 3 dias"]) await sees(room, text);
await addPhotograph(room, caio);
await until(() => hasPicture(room));
await look(room, "fotos-provisorias");
await room.goto(`${here}/prontuario?paciente=${caio}`);
assert.match(await card(room, "Pele oleosa").innerText(), /a confirmar/);
await look(room, "prontuario-provisorio");
await quickVisit(workstation, room, "Zuleica Brandão");
await look(wall, "provisorio");

// Centro is warned, and gives the same professional and time to another patient.
await afar.goto(`${there}/agendamento?paciente=${ana}&dia=${DAY}&hora=15:00`);
await afar.selectOption("[name=profissional]", seat.profissional);
await submit(afar, "Agendar", { minutos: "60" });
await sees(afar, "Unidade Jardins está sem contato");
await look(afar, "aviso-de-unidade-sem-contato");
await submit(afar, "Agendar mesmo assim");
await sees(afar, "Agendado: Ana Prado");

// The node is killed and starts again. Nothing is lost, and nobody has to sign in again.
const waiting = (await second.innerText("#banner")).match(/\d+ alterações/)[0];
process.kill(world.nodes.jardins, "SIGKILL");
await sees(wall, "LIGUE PARA A TI");
// The page that would have confirmed a save cannot open, so the status page tells the person to check.
assert.match((await julia.get((await julia.get(`/prontuario?paciente=${caio}&salvo=1`)).location)).text, /Pode ter sido gravado/);
assert.equal((await julia.get("/agenda")).location, "/");
const command = ["netns", "exec", world.namespace, "plantaod", "run", "--config", resolve("../jardins/plantaod.toml")];
const node = spawn("ip", command, { stdio: "ignore" });
node.unref();
process.on("exit", () => node.kill("SIGKILL"));
await sees(wall, "PODE TRABALHAR, PROVISÓRIO");
await workstation.goto(agenda);
for (const text of [waiting, "Limpeza de pele"]) await sees(workstation, text);

// The link returns.
const colleague = new Client("centro");
await colleague.post("/entrar", { usuario: "helena", senha: PASSWORD });
run(world.mend);
const arrives = async () => {
  const { text } = await colleague.get(`/prontuario?paciente=${caio}`);
  return ["Caio Almeida", "Retorno em 30 dias", "miniatura=1"].every((part) => text.includes(part)) && !text.includes("a confirmar");
};
within("Centro has the patient, the note and the photograph", await until(arrives), 30_000);
const photograph = (await colleague.get(`/fotos?paciente=${caio}`)).text.match(/foto\?id=([\w-]+)/)[1];
const [sent, received] = await Promise.all([helena, colleague].map((client) => client.get(`/arquivo?id=${photograph}`)));
assert(received.status === 200 && received.bytes.equals(sent.bytes));
await sees(workstation, /A conexão voltou às \d\d:\d\d/);
await sees(workstation, "Pendências · 1");
await sees(workstation, "Uma pendência precisa de você");
await until(async () => !(await workstation.innerText("#content")).includes("a confirmar"));
assert(!(await afar.isVisible("#pending")));

// Reception calls the patient and takes a suggested time, with the keyboard.
await link(workstation, "Pendências");
assert.equal(await workstation.locator("article").count(), 1);
const story = ["Dois pacientes no mesmo horário de Helena Almeida", "(11) 95000-0000", "por Júlia Prado", "Unidade Centro", "peça a um profissional"];
for (const text of story) await sees(workstation, text);
assert.doesNotMatch(await workstation.innerText("article"), /Ana Prado|Fazer encaixe/);
await look(workstation, "pendencias");
await second.goto(`${here}/pendencias`);
await workstation.getByRole("button", { name: "16:00" }).focus();
await Promise.all([workstation.waitForEvent("load"), workstation.keyboard.press("Enter")]);
await sees(workstation, /Pendência resolvida: o novo horário é .*16:00–17:00/);
await sees(second, "Nada espera por você");
await workstation.goto(agenda);
assert.match(await workstation.innerText(".grid"), /Limpeza de pele\s+16:00–17:00/);
assert(!(await workstation.isVisible("#pending")));

// The second time, both sides change the same things.
const moved = await julia.book(ana, seat, "08:00");
const note = (await helena.get(`/prontuario?paciente=${caio}`)).text.match(/registro\?id=([\w-]+)/)[1];
const consent = (await helena.get(`/termos?paciente=${caio}`)).text.match(/name="id" value="([\w-]+)"/)[1];
const owningUnit = (await helena.get(`/termos?paciente=${caio}`)).text.match(/name="dona" value="([\w-]+)"/)[1];
run("plantao room add jardins-laser --unit jardins --name 'Sala Laser'");
const laser = software("room list --unit jardins").rooms.find(({ label }) => label === "jardins-laser").id;
const leaving = await renata.invite("bruno", "Bruno Saraiva", "reception", "jardins");
const manager = await open(`${here}/entrar`, DESKTOP);
run(world.cut);
await sees(wall, "PODE TRABALHAR, PROVISÓRIO");
for (const [client, word, hora] of /** @type {[Client, string, string][]} */ ([[helena, "Aqui", "11:00"], [colleague, "Longe", "11:30"]])) {
  const change = async (/** @type {string} */ path, /** @type {import("./clinic.js").Form} */ form) =>
    client.post(path, { versao: await version(client, path), ...form });
  await change(`/agendamento?id=${moved}`, { dia: DAY, hora, minutos: 30, ...seat });
  await change(`/paciente?id=${caio}`, { nome: `Caio Almeida ${word}`, telefones: "11 95000-0000" });
  await change(`/registro?id=${note}`, { texto: `${word}: pele seca.`, motivo: "revisão" });
  await client.post("/paciente", { novo: randomUUID(), nome: `Rita ${word}`, cpf: CPF, outra: 1 });
  const patient = await client.register(`Paciente ${word}`);
  for (const time of ["13:00", "14:00"]) await client.book(patient, seat, time);
}
await addPhotograph(room, caio);
await colleague.post(`/revogar?paciente=${caio}`, { id: consent, versao: 1, dona: owningUnit });
await leaving.register("Otávio Brandão");
run("plantao person end bruno --yes");
await julia.book(ana, { ...seat, sala: laser }, "12:00");
run("plantao room retire jardins-laser");

// A manager signs in, ends an access here at once, and only reads the other unit.
await submit(manager, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: renata.recovery[1] });
await manager.goto(`${here}/agenda?unidade=centro`);
await sees(manager, "só salva o trabalho da unidade em que ele fica");
assert(!(await find(manager, /^Agendar$/).isVisible()));
await manager.goto(`${here}/pessoas?unidade=jardins`);
assert.doesNotMatch(await manager.innerText("main"), /Convidar|Alterar/);
await link(manager, "Encerrar o acesso de Marta Leal");
await submit(manager, "Sim, encerrar");
await sees(manager, "Dados salvos só nesta unidade");
await new Client("jardins").post("/entrar", { usuario: "marta", senha: PASSWORD }, 422);

// Locking, unlocking and leaving work too.
await second.click("header summary");
await submit(second, "Trocar de pessoa");
await submit(second, "Continuar", { senha: PASSWORD });
await second.click("header summary");
await submit(second, "Sair");
await sees(second, "Seu acesso");

run(world.mend);
await sees(room, /A conexão voltou às.*alterações foram confirmadas/s);
await afar.waitForURL(/entrar/);
await room.goto(`${here}/pendencias`);
await look(room, "pendencias-de-todo-tipo");
assert.doesNotMatch((await julia.get("/pendencias")).text, /pele seca|Uma foto/, "reception reads no chart");
assert.match(await card(room, "Um registro de").innerText(), /Aqui: pele seca.*Longe: pele seca/s);
await sees(room, /Uma foto de Caio Almeida.* ainda está em um só computador/);
assert.match((await colleague.get(`/prontuario?paciente=${caio}`)).text, /ainda não entrou neste prontuário/);
await decide(room, "Um registro de", "Vale o que foi feito aqui", "");
await decide(room, "O cadastro de", "Manter o cadastro como está…", "Sim, manter o cadastro como está");
await decide(room, "O agendamento de Ana Prado mudou", "Vale o que foi feito aqui", "");
assert.doesNotMatch(await card(room, "saiu de uso").innerText(), /Registrar como foi feito aqui/);
await decide(room, "saiu de uso", "Descartar…", "Sim, descartar");
await decide(room, "13:00–13:30", "Fazer encaixe…", "Fazer encaixe", { encaixe: "já estava combinado" });
await decide(room, "14:00–14:30", "Outro horário…", "Agendar", { hora: "18:00" });
await helena.post(`/termos?paciente=${caio}`, Buffer.from(newConsent()), 303, { "content-type": "multipart/form-data; boundary=x" });
await room.reload();
await until(() => hasPicture(room));
await decide(room, "Uma foto de", "Guardar o arquivo", "");
await manager.goto(`${here}/pendencias?unidade=jardins`);
await look(manager, "pendencias-da-gerencia");
await decide(manager, "mesmo CPF", "Juntar os cadastros", "");
await decide(manager, "Bruno Saraiva trabalhou sem internet", "Marcar como revisado", "");
await sees(manager, "Nada espera por você");

const day = (await colleague.get(`/agenda?dia=${DAY}`)).text;
assert(["11:00–11:30", "Encaixe", "18:00–18:30"].every((part) => day.includes(part)) && !day.includes("11:30–12:00"));
assert.match((await colleague.get(`/prontuario?paciente=${caio}`)).text, /Caio Almeida Longe.*Aqui: pele seca/s);
await until(async () => (await colleague.get(`/fotos?paciente=${caio}`)).text.match(/miniatura=1/g).length === 2);
const officer = await renata.invite("denise", "Denise Alves", "dpo", "jardins");
assert.match((await officer.get(`/acessos.csv?paciente=${caio}`)).text, /Helena Almeida.*criou: registro.*sem internet, enviado em/);
await browser.close();

/** The form of a consent for photographs, as a browser sends it. @returns {string} */
function newConsent() {
  const today = new Date().toLocaleDateString("sv", { timeZone: "America/Sao_Paulo" });
  const fields = { novo: randomUUID(), agora: Date.now(), data: today, finalidade: "fotos" };
  const parts = Object.entries(fields).map(([name, value]) => `--x\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`);
  return `${parts.join("")}--x--\r\n`;
}
