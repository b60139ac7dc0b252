// Centro's computer works throughout. Whatever a browser lacks, and however the worker fails, its staff work on.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { browser, choosePhotos, click, portrait, sees, submit } from "./chromium.js";
import { Client, DAY, managersLink, seats, until } from "./clinic.js";
import { HOME, enter, go, step } from "./locked.js";

const CANNOT_SWITCH = "não continua por outra unidade";
const source = (path) => readFileSync(new URL(path, import.meta.url), "utf8");
const NEEDS = new Function(`${source("../../web/assets/needs.js")}; return NEEDS`)();
/** The scripts use these too, and go on without them. */
const OPTIONAL = ["indexedDB", "navigator.clipboard", "Element.prototype.ariaBusy", "AbortSignal.prototype.throwIfAborted"];
const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [patient, [seat]] = [await renata.register("Ana Prado"), seats("centro", [])];
await renata.book(patient, seat, "08:00");
const chart = `/prontuario?paciente=${patient}`;

/** A script that gives the function another value, wherever its owner inherits it from. */
const replacing = (path, value) => `{
  const names = "${path}".split("."), last = names.pop();
  let owner = names.reduce((found, name) => found?.[name], self);
  while (owner && !Object.hasOwn(owner, last)) owner = Object.getPrototypeOf(owner);
  if (owner) Object.defineProperty(owner, last, { value: ${value}, configurable: true, writable: true });
}`;
const isRegistered = (page) => page.evaluate(async () => Boolean(await navigator.serviceWorker.getRegistration()));
let count = 0;
/** A link and a form work, and the note is stored once. */
async function works(page) {
  const note = `Nota ${++count}.`;
  await Promise.all([page.waitForEvent("load"), click(page, "Pacientes")]);
  await go(page, chart);
  await submit(page, "Salvar", { texto: note });
  await sees(page, "Dados salvos.");
  assert.equal(await page.locator("article", { hasText: note }).count(), 1);
}
/** A browser of the same person that has a worker. */
async function equipped() {
  const context = await browser.newContext({ storageState: { cookies, origins: [] } });
  const page = await context.newPage();
  page.on("pageerror", assert.ifError);
  await page.goto(HOME + chart);
  // The first heartbeat takes two seconds, and would register it then.
  await page.evaluate(async () => void (await navigator.serviceWorker.register("/door.js")));
  await until(() => page.evaluate("Boolean(navigator.serviceWorker.controller)"));
  return page;
}
const first = await enter("eduardo");
const [cookies, face] = [await first.context().cookies(), await portrait(first, 3)];
await first.context().close();

for (const path of new Set([...NEEDS.page, ...NEEDS.secure, ...NEEDS.worker, "navigator.serviceWorker", ...OPTIONAL])) {
  step(`a page without ${path}`);
  const page = await equipped();
  await page.addInitScript(replacing(path, "undefined"));
  await page.reload();
  await works(page);
  if (!OPTIONAL.includes(path)) await sees(page, CANNOT_SWITCH);
  if (path !== "navigator.serviceWorker") await until(async () => (await isRegistered(page)) === OPTIONAL.includes(path));
  if (path === "fetch") {
    await page.setInputFiles("#camera [name=arquivo]", { name: "face.jpg", mimeType: "image/jpeg", buffer: face });
    await page.selectOption("#camera [name=tipo]", "before");
    await page.check("[name=assinado]");
    await submit(page, "Salvar fotos");
  } else if (path === "indexedDB") await choosePhotos(page, "Depois", { "face.jpg": await portrait(page, 9) });
  if (["fetch", "indexedDB"].includes(path)) await sees(page, "Foto guardada em dois locais");
  await page.context().close();
}

for (const path of NEEDS.worker) {
  step(`a worker in which ${path} fails, and then is missing`);
  const page = await equipped();
  const [worker] = page.context().serviceWorkers();
  await worker.evaluate(replacing(path, "function () { throw new TypeError('broken') }"));
  await works(page);
  await worker.evaluate(replacing(path, "undefined"));
  await sees(page, CANNOT_SWITCH);
  await until(async () => !(await isRegistered(page)));
  await works(page);
  await page.context().close();
}

step("after its own error, the worker does not send a block again");
let page = await equipped();
let [worker] = page.context().serviceWorkers();
await go(page, `/bloqueio?${new URLSearchParams({ dia: DAY, hora: "15:00", ...seat })}`);
await worker.evaluate(`{
  const real = fetch;
  self.posts = [];
  self.fetch = (request, options) => (request.method === "POST" && posts.push(new URL(request.url).pathname), real(request, options));
  self.learn = () => { throw new TypeError("broken") };
}`);
await page.selectOption("[name=de]", { label: "Sala 1" });
await page.fill("[name=fim]", "16:00");
await page.fill("[name=motivo]", "Reunião");
await page.getByRole("button", { name: "Bloquear", exact: true }).click({ noWaitAfter: true });
await sees(page, "A confirmação não chegou");
assert.deepEqual(await worker.evaluate("posts.splice(0)"), ["/bloqueio"]);
await works(page);

step("an upload passes a worker by that does not know its route yet");
await worker.evaluate("stored = undefined; posts = []");
await choosePhotos(page, "Depois", { "face.jpg": await portrait(page, 20) });
await sees(page, "Foto guardada em dois locais");
assert.deepEqual(await worker.evaluate("posts"), []);
await page.context().close();

step("a computer whose every answer takes three seconds is not silent");
page = await equipped();
[worker] = page.context().serviceWorkers();
await worker.evaluate("{ const real = fetch; self.fetch = (...all) => pause(3_000).then(() => real(...all)) }");
await sleep(12_000);
await works(page);
await page.context().close();

step("a page whose heartbeat fails still follows its links");
page = await enter("eduardo", "", { serviceWorkers: "block" });
await page.route(/\/presenca/, (route) => route.abort());
await sees(page, "Sem informação");
await works(page);

step("a link does not pass a lock that the server has not heard of");
const shared = await enter("eduardo", "", { serviceWorkers: "block" });
for (const path of ["**/presenca?*", "**/pulso"]) await shared.route(path, (route) => route.abort());
await sees(shared, "Sem informação");
await shared.locator(".menu summary").click();
await click(shared, "Trocar de pessoa");
await sees(shared, "Página bloqueada");
await shared.unroute("**/pulso");
await Promise.all([shared.waitForResponse("**/pulso"), click(shared, "Pacientes")]);
await sleep(2_000);
assert.equal(new URL(shared.url()).pathname, "/agenda");
await shared.unrouteAll();
await sees(shared, "Quem está usando?");
await shared.context().close();

step("a page that takes twelve seconds arrives, although every request fails meanwhile");
await page.route(/\/agenda\?/, async (route) => {
  await page.route(/\/pulso/, (heartbeat) => heartbeat.abort());
  await sleep(12_000);
  await route.continue();
});
await Promise.all([page.waitForURL(/\/agenda/), click(page, "Agenda")]);
await page.context().close();
await browser.close();
