// Proteção says nothing false through a drill, a failover and a lost majority, and never speaks the operator's language.
// PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { audit, browser, inspectAll, open, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, origin, run, succeeds, until, world } from "./clinic.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
const page = await open(`${origin("jardins")}/entrar`);
await submit(page, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: renata.recovery[1] });
const box = (name) => page.locator(".map g", { hasText: name }).textContent();
const days = (name) => page.locator("#month .place", { hasText: name }).locator("i").evaluateAll((all) => all.map((day) => day.className));

/** Loads the page until it says this. */
async function says(words) {
  const load = async () => (await page.goto(`${origin("jardins")}/protecao`), words.test(await page.textContent("main")));
  await until(load).catch(async () => assert.match(await page.innerText("main"), words));
  assert.doesNotMatch(await page.textContent("main"), /RPO|RTO|bucket|plantaod? |systemctl|quórum|líder|Os dados estão protegidos/);
}

// A new cluster knows nothing of the days before it, and each button and the help lead somewhere.
await until(() => succeeds("plantao switchover --to centro --reason teste --yes") || /centro.*líder/.test(run("plantao member list")));
await says(/Se o computador centro parar, outro assume em segundos: (jardins ou cofre|cofre ou jardins)/);
assert.match(await page.innerText("#todo"), /Falta um simulado/);
assert.deepEqual((await days("cofre")).slice(0, 28), Array(28).fill("mute"));
const links = await page.locator("#todo a, a[href^='/ajuda']").evaluateAll((all) => all.map((link) => link.getAttribute("href")));
assert(links.some((link) => link.includes("protecao")), String(links));
for (const link of links) assert.equal((await renata.get(link)).status, 200, link);

// An item ticks itself off.
run("plantao drill run deletion && plantao backup attach gaveta");
await says(/Os dados voltaram/);
assert.doesNotMatch(await page.innerText("#todo"), /Falta um simulado/);
assert.match(await page.innerText("#places"), /gaveta\s+pasta/);
await inspectAll(page, "protecao");
await submit(page, "Ver o que voltaria");
assert.equal(new URL(page.url()).pathname, "/desfazer");

// The leader stops.
process.kill(world.nodes.centro, "SIGSTOP");
await says(/A clínica continua trabalhando, sem centro[^]*jardins unidade(?:(?!Dados)[^])*Dados agora/);
assert.match(await box("centro"), /Não responde/);
assert.match(await page.textContent("#network"), /coordena[^]*parar agora, o trabalho deixa de ser confirmado/);
assert.doesNotMatch(await page.textContent("#network"), /pode assumir/);
assert.doesNotMatch(await page.innerText("#month .place:has-text('centro')"), /agora|Grava\s+há/);
assert.equal((await days("centro")).at(-1), "warn");
await inspectAll(page, "protecao-falha");
await audit(page, "protecao-falha-inteira");

// Alone, a unit cannot tell whether the others work.
process.kill(world.nodes.cofre, "SIGSTOP");
await says(/O trabalho não está sendo confirmado/);
assert.match(await box("jardins"), /Sem a rede/);
assert.match(await box("cofre"), /Sem informação/);
assert.doesNotMatch(await page.innerText("#checks"), /Minutos sem gravar/);
await page.setViewportSize({ width: 390, height: 760 });
await audit(page, "protecao-sem-maioria");

// The outage stays in the bar.
for (const node of ["centro", "cofre"]) process.kill(world.nodes[node], "SIGCONT");
await says(/assume em segundos[^]*últimos 30 dias\s+centro unidade\s+[^;\n]+ fora; última vez/);
await says(/pedem? atenção/);
await browser.close();
