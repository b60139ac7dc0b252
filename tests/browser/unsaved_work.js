// Unsaved notes, photographs and the officer's texts are neither lost nor shown to the next person.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { browser, choosePhotos, click, fill, find, inspectAll, portrait, sees, signIn, submit } from "./chromium.js";
import { Client, PASSWORD, TODAY, managersLink, origin, run, seats, software, until } from "./clinic.js";
import { openCard, press, searchAt } from "./quick_visit.js";

const [NAME, NOTE] = ["Zuleica Brandão", "Toxina 50 U, lote C1234"];
const renata = await new Client("centro").accept(managersLink, "renata", true);
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
await renata.invite("camila", "Camila Duarte", "clinician", "centro");
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const patient = await renata.register(NAME);
const booking = await renata.book(patient, seats("centro", [])[0], "09:00", { dia: TODAY });
await renata.post(`/agendamento?id=${booking}`, { versao: 1, passo: 2 });
const page = await signIn("centro", "eduardo", { viewport: { width: 1366, height: 700 } });
const [before, after] = [await portrait(page, 60), await portrait(page, 10)];
const images = () => software(`image list --patient ${patient}`).images;
const notes = async () => (await eduardo.get(`/prontuario?paciente=${patient}`)).text.split(NOTE).length - 1;
const visit = (path) => page.goto(origin("centro") + path);
let questions = 0;
page.on("dialog", () => questions++);

/** The session locks behind the page's back, as after an idle time. */
async function lock() {
  await page.evaluate("void fetch('/trocar', { method: 'POST' })");
  await page.waitForURL(/entrar/);
}
async function enter(usuario, codigo = "") {
  await click(page, "Outra pessoa");
  await submit(page, "Entrar", { usuario, senha: PASSWORD, codigo });
}
/** The beginning of each row that the browser holds for photographs. @returns {Promise<string[]>} */
const heldRows = () => page.evaluate(() => new Promise((done) => {
  const opening = indexedDB.open("held");
  opening.addEventListener("success", () => {
    const all = opening.result.transaction("photos").objectStore("photos").getAll();
    all.addEventListener("success", () => done(all.result.map((row) => new TextDecoder().decode(row.slice(0, 99)))));
  });
}));

// The note comes first, and then a photograph that has no consent yet.
await openCard(page, NAME);
await fill(page, { texto: NOTE });
await choosePhotos(page, "Antes", { "antes.jpg": before });
await page.locator(".tray canvas").waitFor();
await inspectAll(page, "nao-salvo");
await press(page, "Salvar e concluir");
await sees(page, `1 foto não salva: ${NAME}`);
await press(page, "Voltar");

// Every page lists both. Atendido and Sair ask first, and a link or the lock does not.
await openCard(page, "hoje às 09:00");
for (const text of ["evolução", "foto"]) await sees(page, `1 ${text} não salva: ${NAME}`);
await press(page, "Atendido");
await sees(page, "Concluir mesmo assim");
await inspectAll(page, "falta-salvar");
await press(page, "Voltar");
await page.click("header summary");
await press(page, "Sair");
await sees(page, "Sair mesmo assim");
await submit(page, "Sair mesmo assim");
assert.deepEqual([questions, images().length, await notes()], [0, 0, 0]);
assert.deepEqual((await heldRows()).map((row) => row.includes("JFIF")), [false]);
assert.doesNotMatch(await page.evaluate("JSON.stringify(sessionStorage) + document.body.textContent"), /Toxina|Zuleica/);

// A colleague who goes back to the chart finds nothing of it.
await submit(page, "Entrar", { usuario: "camila", senha: PASSWORD });
while (!page.url().includes("/prontuario")) await page.goBack();
await sees(page, "Um colega tem trabalho não salvo");
assert.deepEqual([await page.inputValue("[name=texto]"), await page.locator(".tray li").count()], ["", 0]);
await lock();
await enter("eduardo");
await find(page, "1 evolução não salva").click();
await page.locator(".tray canvas").waitFor();

// Closing the tab asks. The lock does not, and leads back to the chart.
await page.click("[name=texto]");
page.removeAllListeners("dialog");
const tab = await page.context().newCDPSession(page);
await Promise.all([page.waitForEvent("dialog").then((dialog) => dialog.dismiss()), tab.send("Page.close")]);
page.on("dialog", () => assert.fail("the lock waited for an answer"));
await lock();
page.removeAllListeners("dialog");
await enter("eduardo");
await page.check("[name=assinado]");
await page.setInputFiles("[name=termo]", { name: "termo.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF-1.4 assinado") });
await lock();
await enter("eduardo");
await page.locator(".tray canvas").waitFor();
assert.match(await page.inputValue("[name=termo]"), /termo\.pdf$/, "the signed term survives the lock too");
await press(page, "Salvar fotos");
await sees(page, "Foto guardada em dois locais");
assert.equal(await page.inputValue("[name=texto]"), NOTE);

// With the consent, a photograph goes at once. One whose connection broke goes when the page opens again.
await page.route("**/fotos?*", (route) => route.abort(), { times: 1 });
await choosePhotos(page, "Depois", { "depois.jpg": after });
await sees(page, "A conexão caiu");
await page.reload();
await sees(page, "Foto guardada em dois locais");
await submit(page, "Salvar e concluir");
await sees(page, `Atendido: ${NAME}`);
const stored = await Promise.all(images().map(async ({ id, image_kind }) => [image_kind, (await eduardo.get(`/arquivo?id=${id}`)).bytes]));
assert.deepEqual(Object.fromEntries(stored), { before, after });
assert.deepEqual([stored.length, await notes(), await heldRows(), await page.innerText("#unsaved")], [2, 1, [], ""]);

// Back offers no saved note again, and no confirmation stands above unsaved text.
await page.goBack();
await sees(page, "Nova evolução");
assert.equal(await page.inputValue("[name=texto]"), "");
await submit(page, "Salvar", { texto: "Retorno em 15 dias." });
await sees(page, "Dados salvos");
await fill(page, { texto: "Engano" });
await sees(page, "Não salvo");
assert(!(await find(page, "Dados salvos").isVisible()));

// What is typed during a slow save is not taken for saved.
await page.route("**/prontuario?*", (route) => fill(page, { texto: "Engano de lote" }).then(() => route.continue()), { times: 1 });
await submit(page, "Salvar");
await sees(page, "Você digitou isto e ainda não salvou");
assert.equal(await page.inputValue("[name=texto]"), "Engano de lote");
await visit("/agenda");
await press(page, "Descartar…");
await press(page, "Descartar");
await until(async () => (await page.innerText("#unsaved")) === "");

// A tab that dies takes its sessionStorage along, as a power cut does. The next one finds the note, until that is saved.
/** @type {(at: import("playwright-core").Page) => Promise<number>} */
const copies = (at) => at.evaluate(`import("/disk.js").then((disk) => disk.transact(["drafts", "items"], (store) => store.count()))`);
const workstation = await browser.newContext({ locale: "pt-BR" });
const [dying, next] = [await workstation.newPage(), await workstation.newPage()];
await dying.goto(`${origin("centro")}/entrar`);
await submit(dying, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await dying.goto(`${origin("centro")}/prontuario?paciente=${patient}`);
await fill(dying, { texto: "Antes da queda de energia" });
await until(async () => (await copies(dying)) === 1);
await dying.close();
await next.goto(`${origin("centro")}/prontuario?paciente=${patient}`);
await until(async () => (await next.inputValue("[name=texto]")) === "Antes da queda de energia");
await submit(next, "Salvar");
await until(async () => (await copies(next)) === 0);

// A note, a photograph and its term follow a merge. The term arrives although a colleague has recorded the consent meanwhile.
const [main, duplicate] = [await renata.register("Teresa Viana"), await renata.register("Tereza Viana")];
await renata.book(duplicate, seats("centro", [])[0], "14:00", { dia: TODAY });
await visit(`/prontuario?paciente=${duplicate}`);
await fill(page, { texto: "Antes da fusão" });
await choosePhotos(page, "Antes", { "fusao.jpg": before });
await page.locator(".tray canvas").waitFor();
await page.setInputFiles("[name=termo]", { name: "fusao.pdf", mimeType: "application/pdf", buffer: Buffer.from("%PDF-1.4 fusão") });
await lock();
await renata.post("/juntar", { acao: "juntar", id: main, outro: duplicate });
run("echo termo >termo.txt");
software(`consent grant --patient ${main} --unit centro --purpose clinical-images --from 2020-01-01 --document termo.txt`);
await until(async () => (await eduardo.get(`/termos?paciente=${main}`)).text.includes("01/01/2020"));
await enter("eduardo");
await sees(page, "Foto guardada em dois locais");
await submit(page, "Salvar");
assert.match((await eduardo.get(`/prontuario?paciente=${main}`)).text, /Antes da fusão/);
assert.match((await eduardo.get(`/termos?paciente=${main}`)).text, /fusao\.pdf/);
assert.equal(software(`image list --patient ${main}`).images.length, 1);

// A merge that is undone leaves a note and a photograph with their own patient. An edit in the merged chart makes the page ask.
const [wrong, right] = [await renata.register("Bartolomeu Pimenta"), await renata.register("Cleonice Brum")];
for (const [id, time] of [[wrong, "15:00"], [right, "16:00"]]) await renata.book(id, seats("centro", [])[0], time, { dia: TODAY });
const waitingWork = async () => [await page.inputValue("[name=texto]"), await page.locator(".tray li").count()];
async function merge(acao) {
  await renata.post("/juntar", { acao, id: wrong, outro: right });
  await until(async () => (await eduardo.get(`/prontuario?paciente=${wrong}`)).text.includes(`data-duplicates="${right}"`) === (acao === "juntar"));
}
await visit(`/prontuario?paciente=${right}`);
await fill(page, { texto: "Metotrexato" });
await choosePhotos(page, "Antes", { "cleonice.jpg": before });
await page.locator(".tray canvas").waitFor();
for (const texto of ["", "Metotrexato 15 mg"]) {
  await merge("juntar");
  await visit(`/prontuario?paciente=${wrong}`);
  await sees(page, "Você digitou isto e ainda não salvou");
  await page.locator(".tray canvas").waitFor();
  if (texto) await fill(page, { texto });
  await merge("separar");
  await visit(`/prontuario?paciente=${wrong}`);
  for (const text of ["evolução", "foto"]) await sees(page, `1 ${text} não salva: Cleonice Brum`);
  assert.deepEqual(await waitingWork(), ["", 0]);
  await find(page, "1 evolução não salva").click();
  await sees(page, "Você digitou isto e ainda não salvou");
  await page.locator(".tray canvas").waitFor();
  assert.deepEqual(await waitingWork(), [texto || "Metotrexato", 1]);
}
await submit(page, "Salvar");
await sees(page, "o cadastro de Cleonice Brum");
await submit(page, "Salvar");
await sees(page, "Dados salvos");
for (const id of [wrong, right]) assert.equal((await eduardo.get(`/prontuario?paciente=${id}`)).text.includes("Metotrexato"), id === right);
await page.click(".tray button");
await press(page, "Descartar");

// An allergy whose confirmation was lost is in the chart, so it is no draft.
await page.check("[name=tipo][value=alergia]", { force: true });
await fill(page, { texto: "Iodo\nprurido" });
await eduardo.post(`/prontuario?paciente=${right}`, { novo: await page.inputValue(".writing [name=novo]"), tipo: "alergia", texto: "Iodo\nprurido" });
await visit(`/prontuario?paciente=${right}`);
await until(async () => !(await page.evaluate("Object.keys(sessionStorage).join()")).includes("draft:"));
assert.deepEqual(await waitingWork(), ["", 0]);

// A photograph that goes by itself from the merged chart is stored for the patient that it was taken for.
await choosePhotos(page, "Depois", { "cleonice-depois.jpg": after });
await page.locator(".tray canvas").waitFor();
await visit("/agenda");
await sees(page, "1 foto não salva: Cleonice Brum");
software(`consent grant --patient ${right} --unit centro --purpose clinical-images --from 2020-01-01 --document termo.txt`);
await merge("juntar");
await visit(`/prontuario?paciente=${wrong}`);
await sees(page, "Foto guardada em dois locais");
await merge("separar");
assert.deepEqual([wrong, right].map((id) => software(`image list --patient ${id}`).images.length), [0, 1]);

// A registration in the agenda's panel returns after the lock, and still leads to its time.
await visit("/agenda");
await searchAt(page, "11:00", "Otávio");
await press(page, "Novo paciente");
await fill(page, { nome: "Otávio Pela Metade" });
await page.keyboard.press("Escape");
await sees(page, "Fechar sem cadastrar?");
await page.click("#question .primary");
await lock();
await enter("eduardo");
await sees(page, "Você digitou isto e ainda não salvou");
await submit(page, "Salvar");
assert.deepEqual([await page.innerText("#content h1"), await page.inputValue("[name=hora]")], ["Otávio Pela Metade", "11:00"]);

// The officer's forms ask for no draft, and have one.
await lock();
await enter("denise", denise.recovery[1]);
const incident = await denise.post("/privacidade/incidentes/novo", { novo: randomUUID(), titulo: "Senha exposta", quando: `${TODAY}T00:00` });
for (const [path, label, button] of [[incident.location, "Anotação", "Anotar"], ["/privacidade/declaracao", "Controlador", "Salvar"]]) {
  await visit(path);
  await page.getByLabel(label).fill(`Texto de ${label}`);
  await lock();
  await submit(page, "Continuar", { senha: PASSWORD });
  await sees(page, "Você digitou isto e ainda não salvou");
  await inspectAll(page, `rascunho-${button}`);
  await submit(page, button);
  await sees(page, `Texto de ${label}`);
  await until(async () => !(await page.evaluate("Object.keys(sessionStorage).join()")).includes("draft:"));
}
await browser.close();
