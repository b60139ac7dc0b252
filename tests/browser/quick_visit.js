// The shortest way through a visit, with its clicks counted. Scenarios play it on a healthy cluster, cut off, and through the gateway.

import assert from "node:assert/strict";
import { choosePhotos, fill, sees } from "./chromium.js";
import { until } from "./clinic.js";

/** @typedef {import("./chromium.js").Page} Page */

/** As a click would, with this site as the referrer. @param {Page} page @param {string} path */
const go = (page, path) => Promise.all([page.waitForEvent("load"), page.evaluate((to) => location.assign(to), path)]);
/** @param {Page} page @param {string | RegExp} name */
export const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
/** @param {Page} page @param {string} name */
export const openCard = (page, name) => Promise.all([page.waitForEvent("load"), page.locator("#content").getByRole("link", { name }).first().click()]);

/** Starts at today's agenda, and returns how often the page saw the mouse's button. @param {Page} page @param {() => Promise<unknown>} task */
export async function clicks(page, task) {
  await page.addInitScript("onpointerdown = () => { sessionStorage.clicks++ }");
  // The last task ends when its text shows. That page's late `load` must not pass for the next one's.
  await page.waitForLoadState();
  await go(page, "/agenda");
  await page.evaluate("sessionStorage.clicks = 0");
  await task();
  return Number(await page.evaluate("sessionStorage.clicks"));
}

/** @param {Page} workstation @param {string} time @param {string} typed */
export async function searchAt(workstation, time, typed) {
  await workstation.locator(`.column [value='${time}']`).first().click();
  await sees(workstation, `às ${time}`);
  await workstation.keyboard.type(typed);
}

/** Reception books a new patient at 16:00 and 17:00, and the professional attends the first. @param {Page} workstation @param {Page} room @param {string} name */
export async function quickVisit(workstation, room, name) {
  const note = `Toxina 50 U em ${name}, lote C1234`;
  async function book() {
    await sees(workstation, "Novo agendamento");
    assert.equal(new URL(workstation.url()).pathname, "/agenda");
    await press(workstation, /^Agendar/);
    await sees(workstation, `Agendado: ${name}`);
  }
  const counted = {
    register: await clicks(workstation, async () => {
      await searchAt(workstation, "16:00", name);
      await press(workstation, "Novo paciente");
      await press(workstation, "Salvar");
      await book();
    }),
    book: await clicks(workstation, async () => {
      await searchAt(workstation, "17:00", name.slice(0, 3));
      await workstation.locator("#matches").getByText(name).click();
      await book();
    }),
    checkIn: await clicks(workstation, async () => {
      await workstation.getByRole("button", { name: `Chegou? ${name}` }).first().click();
      await sees(workstation, `Chegou: ${name}`);
    }),
    move: await clicks(workstation, async () => {
      await openCard(workstation, "17:00–17:30");
      await fill(workstation, { hora: "17:30" });
      await press(workstation, /^Remarcar/);
      await sees(workstation, `Remarcado: ${name}`);
    }),
    photograph: await clicks(room, async () => {
      await openCard(room, name);
      await choosePhotos(room, "Antes", { "face.jpg": await room.screenshot({ type: "jpeg" }) });
      await room.check("[name=assinado]");
      await press(room, "Salvar fotos");
      await sees(room, /Foto (guardada em dois locais|salva só nesta unidade)/);
    }),
    finish: await clicks(room, async () => {
      await openCard(room, name);
      await fill(room, { texto: note });
      await press(room, "Salvar e concluir");
      await sees(room, new RegExp(`Atendido: ${name}.*16:00–16:30. Evolução salva`));
    }),
  };
  assert.deepEqual(counted, { register: 4, book: 3, checkIn: 1, move: 2, photograph: 4, finish: 2 });
  await room.waitForLoadState();
  await openCard(room, name);
  await until(() => room.evaluate("document.querySelector('.thumbnails img').naturalWidth > 0"));
  assert.deepEqual([await room.locator("article", { hasText: note }).count(), await room.inputValue("[name=texto]")], [1, ""]);
}
