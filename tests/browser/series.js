// A booking finds a room, a series is shown first and cancelled at once, and the keyboard keeps its place.

import assert from "node:assert/strict";
import { audit, browser, click, fill, sees, signIn, submit } from "./chromium.js";
import { Client, TODAY, managersLink, origin, seats, software } from "./clinic.js";

const week = (nth) => new Date(Date.parse(TODAY) + nth * 7 * 86_400_000).toISOString().slice(0, 10);
const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const [first, second] = seats("centro", ["Camila Duarte"]);
const [ana, joao] = [await julia.register("Ana Lúcia Prado"), await julia.register("João Pedro Ramos")];
const page = await signIn("centro", "julia");
const live = () => software(`agenda list --patient ${ana} --from ${week(1)} --to ${week(9)}`).appointments.filter(({ state }) => state === "booked");

async function inspect(name) {
  for (const [width, height] of [[390, 760], [1366, 700]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`, { fullPage: false });
  }
}

// The professional's usual room is taken in the second week, and the professional in the third.
await julia.book(joao, first, "09:00", { dia: week(2) });
await julia.book(joao, { ...second, sala: first.sala }, "14:00", { dia: week(2) });
await julia.book(joao, first, "14:00", { dia: week(3) });
await page.goto(`${origin("centro")}/agendamento?paciente=${ana}&dia=${week(2)}&hora=14:00&${new URLSearchParams(first)}`);
await submit(page, "Agendar");
await sees(page, "Sala 2 está livre neste horário");
await inspect("sala-ocupada");
await submit(page, "Usar Sala 2");
assert.equal(live().length, 1);
await submit(page, "Desfazer");

await page.goto(`${origin("centro")}/agenda?dia=${week(2)}`);
assert.equal(await page.locator(`.column form [value="${first.sala}"]`).count(), 0, "a free time names no room");
await page.goto(`${origin("centro")}/agenda?dia=${week(1)}`);
await page.click(`.column form:has([value="${first.profissional}"]) [value="14:00"]`);
await page.locator("#panel input:visible").first().fill("ana");
await click(page, "Ana Lúcia Prado");
await click(page, "Repetir…");
await fill(page, { vezes: "4" });
await page.keyboard.press("Enter");
await sees(page, "O profissional está ocupado neste horário: João Pedro Ramos");
assert.deepEqual(live(), []);
await inspect("serie");
await page.selectOption("#series select", "14:30");
await submit(page, "Agendar estas sessões");
await sees(page, "· 4 sessões");
assert.deepEqual(live().map(({ room_id }) => room_id), [first.sala, second.sala, first.sala, first.sala]);

await page.goto(`${origin("centro")}/agendamento?id=${live()[1].id}`);
await julia.book(ana, first, "09:00", { dia: week(4.5) });
await inspect("acoes");
await click(page, "Cancelar…");
await click(page, "Cancelar este e os seguintes…");
await sees(page, "Cancelar horários");
await inspect("cancelar-varios");
await submit(page, "Cancelar os horários selecionados");
assert.equal(live().length, 2, "the first session stays, and so does a visit outside the series");
await submit(page, "Desfazer");
assert.equal(live().length, 5);

// Camila's column is the first.
await julia.book(ana, second, "09:00", { dia: TODAY });
await julia.book(joao, first, "09:00", { dia: TODAY });
const wanted = await julia.book(ana, first, "10:00", { dia: TODAY });
await page.goto(`${origin("centro")}/agenda`);
for (const key of ["ArrowDown", "ArrowLeft", "ArrowRight", "ArrowDown", "Tab"]) await page.keyboard.press(key);
const place = await page.locator(`[data-id="${wanted}"]`).boundingBox();
await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
await sees(page, "Chegou:");
assert.deepEqual(await page.locator(`[data-id="${wanted}"]:focus`).boundingBox(), place);
await inspect("recibo");

await page.goto(`${origin("centro")}/ajuda?busca=imprimir+a+agenda`);
assert((await page.locator(".list a:visible").evaluateAll((links) => links.map((link) => link.getAttribute("href")))).every((href) => href.includes("/equipe/")));
await sees(page, "Para a TI");
await inspect("ajuda");
await browser.close();
