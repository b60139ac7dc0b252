// The figure of docs/performance.md: from a pulled plug to the next confirmed booking in the same tab. Every other plug is the
// leader's. A note and a photograph then make the same switch in Firefox.

import assert from "node:assert/strict";
import { browser, click, fill, require, sees, signIn, trust } from "./chromium.js";
import { Client, DAY, PASSWORD, clock, managersLink, origin, run, seats, within } from "./clinic.js";
import { AT_THE_DOOR, lead, powerOn, pullPlug, ready, returned } from "./computer.js";

const PLUGS = process.env.PLANTAO_FULL_SIZE ? 20 : 2;
const renata = await new Client("centro").accept(managersLink, "renata", true);
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
await renata.invite("julia", "Júlia Prado", "reception", "centro");
const [seat] = seats("centro", []);
const patient = await renata.register("Ana Prado");
await renata.book(patient, seat, "06:00");
const photograph = { name: "face.jpg", mimeType: "image/jpeg", buffer: await (await browser.newPage()).screenshot({ type: "jpeg" }) };
assert.equal((await eduardo.get(`/prontuario?paciente=${patient}`)).status, 200);

const desk = await signIn("centro", "julia");
const times = [];
for (let n = 0; n < PLUGS; n++) {
  await ready(desk);
  await lead(n % 2 ? "jardins" : "centro");
  const hora = clock(420 + 30 * n);
  await desk.goto(`${origin("centro")}/agendamento?${new URLSearchParams({ paciente: patient, dia: DAY, hora, ...seat })}`);
  await desk.waitForTimeout(1_000 + Math.random() * 2_000);
  const began = Date.now();
  pullPlug();
  await desk.getByRole("button", { name: "Agendar", exact: true }).click({ noWaitAfter: true });
  await sees(desk, "Agendado: Ana Prado");
  times.push(Date.now() - began);
  assert(!(await desk.innerText("body")).includes("a confirmar"));
  await sees(desk, AT_THE_DOOR);
  powerOn();
  await returned(desk);
}
await desk.goto(`${origin("centro")}/agenda?dia=${DAY}`);
await sees(desk, `${PLUGS + 1} agendamentos`);
console.log(`plugs, the leader's first: ${times.join(" ")} ms`);
times.sort((a, b) => a - b);
within("the median", times[PLUGS / 2], 8_000);
within("the worst", times[PLUGS - 1], 15_000);
await browser.close();

trust("firefox");
const firefox = await require("playwright-core").firefox.launchPersistentContext("firefox", {
  channel: "moz-firefox",
  executablePath: run("command -v firefox-esr").trim(),
  env: { ...process.env, HOME: process.cwd() },
  firefoxUserPrefs: { "network.proxy.type": 0, "network.trr.mode": 5 },
});
const [room, photos] = [await firefox.newPage(), await firefox.newPage()];
await room.goto(`${origin("centro")}/entrar`);
await fill(room, { usuario: "eduardo", senha: PASSWORD });
await room.getByRole("button", { name: "Entrar", exact: true }).click();
await sees(room, "Eduardo Rocha · ");
await ready(room);
await room.goto(`${origin("centro")}/prontuario?paciente=${patient}`);
await fill(room, { texto: "Escrita no Firefox" });
await photos.goto(`${origin("centro")}/fotos?paciente=${patient}&adicionar=1`);
await photos.setInputFiles("[name=arquivo]", photograph);
await photos.check("[name=assinado]");
await photos.getByLabel("Antes").check();
await lead("centro");
const began = Date.now();
pullPlug();
await click(photos, "Salvar fotos");
await room.getByRole("button", { name: "Salvar", exact: true }).click({ noWaitAfter: true });
await Promise.all([sees(room, "Dados salvos"), sees(photos, "Foto guardada em dois locais")]);
within("both saved in Firefox", Date.now() - began, 15_000);
assert.equal(await room.locator("article", { hasText: "Escrita no Firefox" }).count(), 1);
await firefox.close();
