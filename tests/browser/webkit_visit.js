// A visit in Safari's engine, which refuses a page's requests as soon as a click leaves it.

import assert from "node:assert/strict";
import { Client, DAY, managersLink, seats } from "./clinic.js";
import { WebKit, photographs } from "./webkit.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await renata.register("Ana Prado");
// A professional's own booking opens no chart.
await renata.book(patient, seats("centro", [])[0], "08:00");
const tab = await WebKit.signIn("eduardo");

await tab.loads(() => tab.click("Pacientes"));
assert.equal(await tab.evaluate("location.pathname"), "/pacientes");

await tab.go(`/agenda?dia=${DAY}`);
await tab.evaluate(`document.querySelector(".column [value='09:00']").click()`);
await tab.type("#panel [name=busca]", "Ana");
await tab.until("document.querySelector('#matches a')");
await tab.click("Ana Prado");
await tab.sees("Novo agendamento");
await tab.loads(() => tab.click("Agendar"));
await tab.sees("Agendado: Ana Prado");

await tab.go(`/prontuario?paciente=${patient}`);
await tab.type("[name=texto]", "Toxina 50 U");
await tab.loads(() => tab.click("Salvar"));
await tab.hasSaved("Toxina 50 U");

const face = await tab.choosePhoto("face.png");
await tab.click("O paciente assinou hoje");
await tab.click("Salvar fotos");
await tab.sees("Foto guardada em dois locais");
assert.deepEqual(await photographs(eduardo, patient), [face]);
assert.equal(await tab.evaluate("document.getElementById('banner').innerText"), "");
