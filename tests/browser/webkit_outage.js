// Safari's engine loses Centro's computer, first with the gateway and then without it.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { browser } from "./chromium.js";
import { Client, DAY, PASSWORD, managersLink, run, seats, until, within } from "./clinic.js";
import { AT_THE_GATEWAY, mend, powerOn, pullCable, pullPlug } from "./computer.js";
import { HOME, step } from "./locked.js";
import { WebKit, photographs } from "./webkit.js";

await browser.close();
const renata = await new Client("centro").accept(managersLink, "renata", true);
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [patient, [seat]] = [await renata.register("Ana Prado"), seats("centro", [])];
await renata.book(patient, seat, "08:00");
const chart = `/prontuario?paciente=${patient}`;
const tab = await WebKit.signIn("eduardo");
await until(() => /\(centro\), a equipe continua/.test(run("plantao gateway show")));

step("the worker passes a note and a photograph on");
await tab.go(chart);
await tab.type("[name=texto]", "Primeira nota");
await tab.loads(() => tab.click("Salvar"));
await tab.hasSaved("Primeira nota");
const chosen = [await tab.choosePhoto("antes.png")];
await tab.click("O paciente assinou hoje");
await tab.click("Salvar fotos");
await tab.sees("Foto guardada em dois locais");

step("a tab that has left for a blank page opens its bookmark");
for (const url of ["about:blank", HOME + chart]) {
  await tab.loads(() => tab.call("/url", { url }));
  await sleep(3_000);
}

step("a note, a photograph and a booking go through the gateway");
await tab.type("[name=texto]", "Segunda nota");
const began = Date.now();
pullPlug();
await tab.loads(() => tab.click("Salvar"));
within("saved in WebKit", Date.now() - began, 15_000);
await tab.hasSaved("Segunda nota");
await tab.sees(AT_THE_GATEWAY);
chosen.push(await tab.choosePhoto("depois.png"));
await tab.sees("Foto guardada em dois locais");
await tab.go(`/agenda?dia=${DAY}`);
await tab.evaluate(`document.querySelector(".column [value='10:00']").click()`);
await tab.type("#panel [name=busca]", "Ana");
await tab.until("document.querySelector('#matches a')");
await tab.click("Ana Prado");
await tab.sees("Novo agendamento");
await tab.loads(() => tab.click("Agendar"));
await tab.sees("Agendado: Ana Prado");
await tab.sees("2 agendamentos");

step("the tab returns, and a disabled gateway takes the worker away");
powerOn();
await sleep(25_000);
await tab.until("document.body.dataset.person && !document.getElementById('banner').innerText");
await eduardo.post("/entrar", { usuario: "eduardo", senha: PASSWORD });
assert.deepEqual(new Set(await photographs(eduardo, patient)), new Set(chosen));
run("plantao gateway close --yes");
await tab.until("navigator.serviceWorker.getRegistration().then((found) => !found)");

step("without a gateway, a link and a save leave the page as it is");
await tab.go(chart);
assert(await tab.evaluate("!navigator.serviceWorker.controller"));
await tab.type("[name=texto]", "Terceira nota");
pullCable();
await tab.click("Agenda");
await tab.sees("Isto não foi enviado");
await tab.click("Salvar");
await tab.until("document.querySelector('#banner > [data-when=unsaved]')");
mend("centro");
await tab.sees("Isto ainda não foi salvo");
await tab.until("document.getElementById('standing').innerText === 'Pode trabalhar'");
await tab.loads(() => tab.click("Salvar"));
await tab.hasSaved("Terceira nota");
await tab.type("[name=texto]", "Quarta nota");
pullPlug();
await tab.click("Salvar");
await tab.sees("A confirmação não chegou");
assert.equal(await tab.evaluate("document.querySelector('[name=texto]').value"), "Quarta nota");
