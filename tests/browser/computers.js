// A manager of two units decides the handovers of computers' passwords on Proteção, and follows their backups there.
// PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { audit, browser, click, open, sees, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, origin, run, software, until } from "./clinic.js";

const add = (name, unit) => run(`plantao computer add ${name} --unit ${unit} --folder /srv --wait 0s -o json`);
/** Exit code 10 says that the handover waits for a manager. */
const ask = (name, unit) => assert.throws(() => add(name, unit), { status: 10 });
const text = async (client) => (await client.get("/protecao")).text;
const decision = (acao, computador, pedido) => ({ acao, computador, pedido, ciente: 1 });

const renata = await new Client("centro").accept(managersLink, "renata", true);
assert.doesNotMatch(await text(renata), /Computadores da clínica|Backup dos computadores/);
run("plantao unit add norte --name 'Unidade Norte'");
const units = software("unit list").units.filter((unit) => unit.slug !== "norte").map((unit) => ["unidades", unit.id]);
const invited = await renata.post("/pessoas", [...Object.entries({ acao: "convidar", usuario: "marcos", nome: "Marcos Lima", perfil: "manager" }), ...units], 200);
run("plantao person confirm marcos");
const marcos = await new Client("centro").accept(invited.text.match(/<code>(.*?)</)[1], "marcos", true);
const denise = await renata.invite("denise", "Denise Alves", "dpo", "jardins");
const page = await open(`${origin("centro")}/entrar`, { viewport: { width: 1366, height: 768 } });
await submit(page, "Entrar", { usuario: "marcos", senha: PASSWORD, codigo: marcos.recovery[1] });

async function inspect(name) {
  for (const width of [390, 1366]) {
    await page.setViewportSize({ width, height: 768 });
    await audit(page, `computadores-${name}-${width}`);
  }
}

// The open page counts the request of the manager's other unit, and not that of a third one.
assert.throws(() => run("plantao computer add recepcao --unit norte --via centro --wait 0s"), { status: 10 });
ask("servidor", "jardins");
await sees(page, "Proteção · 1");
await click(page, "Proteção · 1");
await sees(page, "A TI pediu a senha dos backups do computador servidor");
await sees(page, "Ainda sem backup");
await inspect("pedido");
assert.doesNotMatch(await text(marcos), /backups do computador recepcao/);
await marcos.post("/protecao", decision("confirmar", "recepcao", 1), 404);
assert.match(await text(renata), /Proteção · 2/);
assert.match(await text(denise), /Aguarda um gestor/);
assert.doesNotMatch(await text(denise), /Confirmar a entrega/);
await denise.post("/protecao", decision("confirmar", "servidor", 1), 403);
await marcos.post("/protecao", { acao: "confirmar", computador: "servidor", pedido: 1 }, 422);

// The form of a declined request does not confirm the next one.
await submit(page, "Recusar");
ask("servidor", "jardins");
assert.match((await marcos.post("/protecao", decision("confirmar", "servidor", 1), 422)).text, /a situação mudou/);
await page.reload();
await sees(page, "Entrega nº 2");
await page.locator("[name=ciente]").check();
await submit(page, "Confirmar a entrega");
await sees(page, "Confirmado, aguarda a TI");
assert.equal(await page.innerText("#protection"), "Proteção");
const secrets = JSON.parse(add("servidor", "jardins"));
assert.doesNotMatch(await text(marcos), /A TI pediu a senha/);
run("plantao pki issue --name auditoria --role auditor --out .");
const trail = run("plantao --cert auditoria.crt --key auditoria.key audit list --module backups");
assert.match(trail, /pediu as senhas[^]*recusou a entrega[^]*confirmou a entrega[^]*recebeu as senhas/);

await renata.post("/protecao", decision("recusar", "recepcao", 1));
run("plantao computer remove recepcao --yes");
assert.match(await text(renata), /Retirado/);
writeFileSync("pagina.crt", secrets.ca_pem);
const restic = `RESTIC_PASSWORD=${secrets.password} restic --no-cache --cacert pagina.crt --repo ${secrets.repository}`;
run(`${restic} init && ${restic} backup world.json`);
await until(async () => /answer good">Protegido/.test(await text(marcos)));
assert.match(await text(marcos), /class="good">\s*<div>Backup dos computadores/);
assert.doesNotMatch(await text(marcos), /está sem fazer backup/);

// A failure is not hidden by the protected backup before it. It spoils the snapshot of its own run.
run(`${restic} backup world.json`);
const { username, password } = new URL(secrets.repository.replace("rest:", ""));
await new Client("jardins").post("/restic/servidor/failed", {}, 200, { authorization: `Basic ${btoa(`${username}:${password}`)}` });
await until(async () => /O último backup falhou/.test(await text(marcos)));
await page.goto(`${origin("centro")}/protecao`);
await sees(page, "De 1 computador: servidor.");
await sees(page, "Último backup protegido:");
await inspect("falha");

// A renewal ends the script of a computer that is in order, so the list asks for the new one.
run(`${restic} backup world.json`);
await until(async () => /answer good">Protegido/.test(await text(marcos)));
assert.throws(() => run("plantao computer renew servidor --folder /srv --wait 0s"), { status: 10 });
await until(async () => /está sem fazer backup/.test(await text(marcos)));
assert.match(await text(marcos), /answer bad">Falta reconfigurar/);
assert.match(run("plantao computer list || true"), /falta o script novo/);
await browser.close();
