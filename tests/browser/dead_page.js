// Without a gateway and without a worker, a page whose computer dies loses nothing, however it dies.

import assert from "node:assert/strict";
import { audit, browser, click, fill, find, sees, signIn } from "./chromium.js";
import { Client, DAY, managersLink, origin, seats, until, world } from "./clinic.js";

const NOTE = "Preenchimento labial, 1 mL, lote H77";
const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await renata.register("Zuleica Brandão");
await renata.book(patient, seats("centro", [])[0], "08:00");

/** A chart with the note typed, and the agenda, each in a browser of its own. */
async function workstations(unit) {
  const [room, workstation] = [await signIn(unit, "eduardo", { permissions: ["clipboard-read", "clipboard-write"] }), await signIn(unit, "eduardo")];
  await room.goto(`${origin(unit)}/prontuario?paciente=${patient}`);
  await fill(room, { texto: NOTE });
  await until(async () => (await workstation.goto(`${origin(unit)}/agenda?dia=${DAY}`), (await workstation.content()).includes("Tente outra unidade")));
  return [room, workstation];
}
const save = (room) => room.getByRole("button", { name: "Salvar", exact: true }).click({ noWaitAfter: true });
const openCard = (workstation) => workstation.getByRole("link", { name: "Zuleica Brandão" }).first().click({ noWaitAfter: true });

// The process dies while it holds the save.
const [[room, workstation], [otherRoom, otherWorkstation]] = [await workstations("centro"), await workstations("jardins")];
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
await openCard(workstation);
await sees(workstation, "Sem informação");
await sees(workstation, "Zuleica Brandão");
await sees(workstation, "Imprimir esta página");
await audit(workstation, "pagina-parada");

// The link opens in another tab, at this person's own unit.
const [other] = await Promise.all([workstation.context().waitForEvent("page"), click(workstation, "Tente outra unidade")]);
await until(() => other.url().startsWith(`${origin("jardins")}/entrar`));
assert.equal(new URL(other.url()).searchParams.get("volta"), "/agenda?unidade=centro");

// The computer hangs, and only the wait for a click can be ended.
process.kill(world.pages.jardins, "SIGSTOP");
await Promise.all([save(otherRoom), openCard(otherWorkstation)]);
await sees(otherRoom, "A confirmação não chegou");
await sees(otherWorkstation, "Isto não foi enviado");
process.kill(world.pages.jardins, "SIGKILL");
await otherWorkstation.waitForTimeout(1_000);
await sees(otherWorkstation, "Zuleica Brandão");
assert.equal(await otherRoom.inputValue("[name=texto]"), NOTE);

// Whoever locks a dead page leaves no chart on the screen.
await otherRoom.locator(".menu summary").click();
await click(otherRoom, "Trocar de pessoa");
await sees(otherRoom, "Página bloqueada");
assert(!(await find(otherRoom, "Zuleica").isVisible()));
await browser.close();
