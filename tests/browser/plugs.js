// The figure of docs/performance.md: from a pulled plug to the next confirmed booking in the same tab. Every other plug is the
// leader's, and half of them are those of the gateway's serving unit. A note and a photograph then make the same switch in Firefox.

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { browser, require, sees, submit, trust } from "./chromium.js";
import { Client, DAY, PASSWORD, clock, managersLink, origin, run, seats, until, within, world } from "./clinic.js";
import { AT_THE_GATEWAY, lead, powerOn, pullPlug, ready, returned } from "./computer.js";

const PLUGS = process.env.PLANTAO_FULL_SIZE ? 20 : 2;
const renata = await new Client("centro").accept(managersLink, "renata", true);
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
await renata.invite("julia", "Júlia Prado", "reception", "centro");
const [seat] = seats("centro", []);
const patient = await renata.register("Ana Prado");
await renata.book(patient, seat, "06:00");
await (await browser.newPage()).screenshot({ path: "face.jpg" });
assert.equal((await eduardo.get(`/prontuario?paciente=${patient}`)).status, 200);

const workstation = await (await browser.newContext()).newPage();
await workstation.goto(`${origin("centro")}/entrar`);
await submit(workstation, "Entrar", { usuario: "julia", senha: PASSWORD });
/** The gateway leaves a serving unit whose web app has not reported for some seconds. */
async function makeCentroServe() {
  process.kill(world.pages.jardins, "SIGSTOP");
  await workstation.waitForTimeout(6_000);
  process.kill(world.pages.jardins, "SIGCONT");
}
/** The worker's route, and what made it choose that route. */
const routeOf = (page) =>
  page.evaluate(async () => {
    const { route, cause = "never moved" } = await (await caches.match("/state")).json();
    return `${route} (${cause})`;
  });
const [times, routes] = [[], []];
for (let n = 0; n < PLUGS; n++) {
  if ([0, 3].includes(n % 4)) await makeCentroServe();
  await ready(workstation);
  await lead(n % 2 ? "jardins" : "centro");
  const hora = clock(420 + 30 * n);
  await workstation.goto(`${origin("centro")}/agendamento?${new URLSearchParams({ paciente: patient, dia: DAY, hora, ...seat })}`);
  await workstation.waitForTimeout(1_000 + Math.random() * 2_000);
  assert.match(await routeOf(workstation), /^local/);
  const began = Date.now();
  pullPlug();
  await workstation.getByRole("button", { name: "Agendar", exact: true }).click({ noWaitAfter: true });
  await sees(workstation, "Agendado: Ana Prado");
  times.push(Date.now() - began);
  assert(!(await workstation.innerText("body")).includes("a confirmar"));
  await sees(workstation, AT_THE_GATEWAY);
  routes.push(await routeOf(workstation));
  powerOn();
  await returned(workstation);
}
await workstation.goto(`${origin("centro")}/agenda?dia=${DAY}`);
await sees(workstation, `${PLUGS + 1} agendamentos`);
console.log(`plugs, the leader's first: ${times.join(" ")} ms, through ${routes.join(", ")}`);
times.sort((a, b) => a - b);
within("the median", times[PLUGS / 2], 8_000);
within("the worst", times[PLUGS - 1], 15_000);

// So soon after an outage, the gateway still admits every browser that gives its server up. The worker's regular looks are
// switched off, so only the early way could move this tab, whose click takes a second and whose probes take two.
await ready(workstation);
const [worker] = workstation.context().serviceWorkers();
await worker.evaluate("void (self.setInterval = () => 0)");
// The heartbeat that is under way still has its timer.
await workstation.waitForTimeout(3_000);
await worker.evaluate(`{
  const real = fetch;
  let isHeld = false;
  self.lateProbes = 0;
  self.fetch = async (request, options) => {
    if (request.mode === "navigate") {
      isHeld = true;
      await pause(1_000);
      isHeld = false;
    } else if (request === "/pulso" && isHeld) {
      lateProbes++;
      await pause(2_000);
    }
    return real(request, options);
  };
}`);
await workstation.goto(`${origin("centro")}/pacientes`);
await workstation.waitForTimeout(3_000);
assert.equal(await worker.evaluate("lateProbes"), 1);
assert.match(await routeOf(workstation), /^local/);
await browser.close();

// Playwright cannot drive the Firefox that people use.
trust("firefox");
const firefox = await require("puppeteer-core").launch({
  browser: "firefox",
  executablePath: run("command -v firefox-esr").trim(),
  userDataDir: resolve("firefox"),
  env: { ...process.env, HOME: process.cwd() },
  extraPrefsFirefox: { "network.proxy.type": 0, "network.trr.mode": 5 },
});
const says = (page, text) => page.evaluate((part) => document.body.innerText.includes(part), text).catch(() => false);
const shows = (page, text) => until(() => says(page, text)).catch(async () => assert.fail(`no "${text}" by the route ${await routeOf(page).catch(String)} in: ${await page.content()}`));
const press = (page, name) => page.$$eval("main button", (all, text) => all.find(({ innerText }) => innerText === text).click(), name);
const room = await firefox.newPage();
await room.goto(`${origin("centro")}/entrar`);
await room.type("[name=usuario]", "eduardo");
await room.type("[name=senha]", PASSWORD);
await press(room, "Entrar");
await shows(room, "Eduardo Rocha · ");
await until(() => JSON.parse(run("plantao gateway show -o json")).door.units.find(({ node }) => node === "centro").browsers === 2);
const photos = await firefox.newPage();
await photos.goto(origin("centro"));
await shows(photos, "continua por meio de outra unidade");
await photos.goto(`${origin("centro")}/fotos?paciente=${patient}`);
await (await photos.$("[data-kind=before]")).uploadFile(resolve("face.jpg"));
await photos.waitForSelector(".tray canvas");
await photos.click("[name=assinado]");
await room.bringToFront();
await room.goto(`${origin("centro")}/prontuario?paciente=${patient}`);
await room.type("[name=texto]", "Escrita no Firefox");
await lead("centro");
assert.match(await routeOf(room), /^local/);
const began = Date.now();
pullPlug();
await Promise.all([press(photos, "Salvar fotos"), press(room, "Salvar")]);
await Promise.all([shows(room, "Dados salvos"), shows(photos, "Foto guardada em dois locais")]);
const took = Date.now() - began;
console.log(`a note and a photograph in Firefox: ${took} ms, through ${await routeOf(room)}`);
within("both saved in Firefox", took, 8_000);
assert.equal((await room.$$("article ::-p-text(Escrita no Firefox)")).length, 1);
// A bookmark carries no gateway token, and still finds the unlocked session.
await room.goto(`${origin("centro")}/agenda?dia=${DAY}`).catch(() => {});
await shows(room, `${PLUGS + 1} agendamentos`);
await firefox.close();
