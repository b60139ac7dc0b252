// Without a door and without a worker, a page whose computer dies loses nothing, however it dies.

import assert from "node:assert/strict";
import { audit, browser, click, fill, find, sees, signIn } from "./chromium.js";
import { Client, DAY, managersLink, origin, seats, until, world } from "./clinic.js";

const NOTE = "Preenchimento labial, 1 mL, lote H77";
const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await renata.register("Zuleica Brandão");
await renata.book(patient, seats("centro", [])[0], "08:00");

/** A chart with the note typed, and the agenda, each in a browser of its own. */
async function desks(unit) {
  const [room, desk] = [await signIn(unit, "eduardo", { permissions: ["clipboard-read", "clipboard-write"] }), await signIn(unit, "eduardo")];
  await room.goto(`${origin(unit)}/prontuario?paciente=${patient}`);
  await fill(room, { texto: NOTE });
  await until(async () => (await desk.goto(`${origin(unit)}/agenda?dia=${DAY}`), (await desk.content()).includes("Tente outra unidade")));
  return [room, desk];
}
const save = (room) => room.getByRole("button", { name: "Salvar", exact: true }).click({ noWaitAfter: true });
const openCard = (desk) => desk.getByRole("link", { name: "Zuleica Brandão" }).first().click({ noWaitAfter: true });

// The process dies while it holds the save.
const [[room, desk], [otherRoom, otherDesk]] = [await desks("centro"), await desks("jardins")];
process.kill(world.pages.centro, "SIGSTOP");
await save(room);
await room.waitForTimeout(500);
process.kill(world.pages.centro, "SIGKILL");
await sees(room, "A confirmação não chegou");
await save(room);
await sees(room, "Isto não foi enviado");
await click(room, "Copiar o texto");
await sees(room, "Texto copiado");
assert.deepEqual([await room.inputValue("[name=texto]"), await room.evaluate(() => navigator.clipboard.readText())], [NOTE, NOTE]);
await openCard(desk);
await sees(desk, "Sem informação");
await sees(desk, "Zuleica Brandão");
await sees(desk, "Imprimir esta página");
await audit(desk, "pagina-parada");

// The link opens in another tab, at this person's own unit.
const [other] = await Promise.all([desk.context().waitForEvent("page"), click(desk, "Tente outra unidade")]);
await until(() => other.url().startsWith(`${origin("jardins")}/entrar`));
assert.equal(new URL(other.url()).searchParams.get("volta"), "/agenda?unidade=centro");

// The computer hangs, and only the wait for a click can be ended.
process.kill(world.pages.jardins, "SIGSTOP");
await Promise.all([save(otherRoom), openCard(otherDesk)]);
await sees(otherRoom, "A confirmação não chegou");
await sees(otherDesk, "Isto não foi enviado");
process.kill(world.pages.jardins, "SIGKILL");
await otherDesk.waitForTimeout(1_000);
await sees(otherDesk, "Zuleica Brandão");
assert.equal(await otherRoom.inputValue("[name=texto]"), NOTE);

// Whoever locks a dead page leaves no chart on the screen.
await otherRoom.locator(".menu summary").click();
await click(otherRoom, "Trocar de pessoa");
await sees(otherRoom, "Página bloqueada");
assert(!(await find(otherRoom, "Zuleica").isVisible()));
await browser.close();
