// Each combination of route, internet and lock has one small banner, and agenda and chart say where the unit's work is.
// PLANTAO_SCREENSHOTS names a directory for the pictures.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { audit, browser, click, fill, find, sees, submit } from "./chromium.js";
import { Client, DAY, PASSWORD, managersLink, seats, until, world } from "./clinic.js";
import { drop, mend, powerOn, pullPlug, ready } from "./computer.js";
import { HOME, unlockCodeOf, enter, go, step } from "./locked.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [patient, [seat]] = [await renata.register("Ana Prado"), seats("centro", [])];
await renata.book(patient, seat, "08:00");
const [chart, agenda] = [`/prontuario?paciente=${patient}`, `/agenda?dia=${DAY}`];
const [workstation, manager] = [await enter("eduardo"), await enter("renata", renata.recovery[1])];
for (const page of [workstation, manager]) await ready(page);
const room = await workstation.context().newPage();
await Promise.all([go(workstation, agenda), room.goto(HOME + chart)]);

/** One notice of this tone shows, in two lines on a laptop, and in a fifth of either screen. */
async function shows(page, name, tone, text) {
  step(name);
  await page.locator(`#banner > .${tone}`, { hasText: text }).waitFor({ timeout: 90_000 }).catch(async () => assert.fail(await page.innerText("body")));
  for (const [width, height, most] of [[390, 760, 760 / 5], [1366, 700, 70]]) {
    await page.setViewportSize({ width, height });
    assert.equal(await page.locator("#banner .note:visible, main > .note:not(#saved):visible, #content > .note:visible").count(), 1);
    if (width === 390 || process.env.PLANTAO_SCREENSHOTS) await audit(page, `faixa-${name}-${width}`, { fullPage: false });
    assert((await page.locator("#banner").boundingBox()).height <= most, `${name} at ${width}`);
  }
}
const alerts = async (page) => (await go(page, chart), page.innerText(".alerts"));
const cutLine = () => drop("centro-router", "forward", "oifname wan");
const cutComputersLine = () => drop("centro-router", "forward", `oifname wan ip saddr ${world.hosts.centro}`);
async function lock(page) {
  await page.locator(".menu summary").click();
  await submit(page, "Trocar de pessoa");
  await sees(page, "Quem está usando?");
  await sleep(2_500);
}

step("a manager unlocks her page during the switch");
await lock(manager);
pullPlug();
await submit(manager, "Continuar", { senha: PASSWORD });
await sees(manager, "Renata Lima · ");

step("if her browser has forgotten the session, it asks for the code");
await lock(manager);
const tools = await manager.context().newCDPSession(manager);
await tools.send("ServiceWorker.enable");
await tools.send("ServiceWorker.stopAllWorkers");
await submit(manager, "Continuar", { senha: PASSWORD });
await sees(manager, "é preciso também o código");
await submit(manager, "Entrar", { senha: PASSWORD, codigo: renata.recovery[2] });
await sees(manager, "Renata Lima · ");
await manager.context().close();

await shows(workstation, "porta", "booked", "parou. Pode continuar trabalhando");
await go(workstation, agenda);
assert.doesNotMatch(await workstation.textContent("#banner"), /sem contato|incompleta/);
assert.doesNotMatch(await alerts(room), /sem contato|incompleto/);
await room.getByLabel("Alergia", { exact: true }).check();
await submit(room, "Salvar", { texto: "Lidocaína" });

cutComputersLine();
powerOn();
await shows(workstation, "porta-trancado", "booked", /está trancado. Pode continuar.*Desbloquear com o código/);
await fill(room, { texto: "Ainda não salva" });
cutLine();
await shows(workstation, "trancado-sem-internet", "bad", /está trancado\. Não feche.*Desbloquear com o código/);
await room.getByRole("button", { name: "Salvar", exact: true }).dispatchEvent("click");
await shows(room, "nao-enviado", "bad", /Isto não foi enviado.*Desbloquear com o código.*Copiar o texto/);
await click(room, "Mais 2");
await sees(room, "Sem informação: o computador");
assert.doesNotMatch(await room.textContent("#banner"), /Pode continuar/);
await room.close();

await new Client("centro").send("POST", "/cartao", { cartao: unlockCodeOf("centro") });
await find(workstation, "Pode trabalhar, provisório").waitFor({ timeout: 90_000 });
const MISSING = "Falta aqui o que esta unidade salvou por meio de outra desde";
await shows(workstation, "voltou-sem-internet", "bad", MISSING);

step("a browser that was never at the gateway hears of that work too");
const other = await enter("eduardo", "", { serviceWorkers: "block" });
assert((await alerts(other)).includes(MISSING));
await shows(other, "prontuario-incompleto", "bad", MISSING);
await submit(other, "Salvar", { texto: "Escrita sem internet" });
mend("centro-router");
await shows(workstation, "voltou", "good", "A conexão voltou");
await until(async () => !(await alerts(other)).includes("incompleto"));
await sees(other, "Alergia: Lidocaína");

cutLine();
await shows(workstation, "provisorio", "warn", "em modo provisório. Sem contato com");
await submit(other, "Salvar", { texto: "Presa no computador" });
await sees(workstation, "1 alteração está salva só nesta unidade");
await other.context().close();
pullPlug();
await shows(workstation, "parado-sem-internet", "bad", "Sem informação");
await workstation.setViewportSize({ width: 390, height: 760 });
await find(workstation, "Ana Prado").click({ trial: true });
mend("centro-router");
await shows(workstation, "porta-com-trabalho-preso", "bad", "Pode faltar 1 alteração");
assert.match(await alerts(workstation), /incompleto.*Pode faltar 1 alteração/);
await go(workstation, agenda);
cutComputersLine();
powerOn();
await shows(workstation, "porta-trancado-com-trabalho-preso", "bad", /está trancado.*Pode faltar 1 alteração.*Desbloquear com o código/);
await browser.close();
