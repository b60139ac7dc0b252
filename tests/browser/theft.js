// Centro is locked and Jardins is not. Centro's staff use the gateway and the unlock code, and then its computer is stolen.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { browser, click, download, sees, submit } from "./chromium.js";
import { Client, managersLink, run, succeeds, until, world } from "./clinic.js";
import { AT_THE_GATEWAY, drop, mend, powerOn, pullPlug, ready } from "./computer.js";
import { HOME, unlockCodeOf, enter, go, look, step } from "./locked.js";

// This computer is inside Centro. Two relays give it a workstation inside Jardins too.
const JARDINS = "https://127.0.0.1:7443";
const relay = (from, to) => ["node", "-e", `net.createServer((one) => stream.pipeline(one, net.connect(${to}), one, () => {})).listen(${from})`];
const [port, socket] = ['7443, "127.0.0.1"', '"jardins.socket"'];
for (const [program, ...words] of [relay(port, socket), ["ip", "netns", "exec", world.namespaces.jardins, ...relay(socket, `7443, "${world.hosts.jardins}"`)]]) {
  const child = spawn(program, words, { stdio: "ignore" });
  child.unref();
  process.on("exit", () => child.kill());
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const invited = await renata.post("/pessoas", { acao: "convidar", usuario: "denise", nome: "Denise Alves", perfil: "dpo" }, 200);
run("plantao person confirm denise");
const denise = await new Client("centro").accept(invited.text.match(/<code>(.*?)</)[1], "denise", true);
await julia.post("/protecao", { acao: "bloquear", no: 1 }, 403);
const [workstation, manager] = [await enter("julia"), await enter("renata", renata.recovery[1])];
const code = await ready(workstation);
await ready(manager);
const afar = await enter("renata", renata.recovery[2], { serviceWorkers: "block" }, JARDINS);
const officer = await enter("denise", denise.recovery[1], { serviceWorkers: "block" }, JARDINS);

step("the inventory names both states");
await go(officer, "/cartao");
await sees(officer, "Este computador não tem tranca");
await go(officer, "/privacidade/inventario");
assert.match(await officer.innerText("#locks"), /centro.*Trancado.*jardins.*Sem tranca/s);
await look(officer, "inventario");
const signed = async () => JSON.parse(readFileSync(await download(officer, "Baixar o relatório"), "utf8"));
assert.deepEqual((await signed()).computers, [{ name: "centro", lock: "locked" }, { name: "jardins", lock: "not_locked" }]);

step("staff of a computer that reaches no unlock server work through the gateway, and type its unlock code");
pullPlug();
drop("centro-router", "forward", `oifname wan ip saddr ${world.hosts.centro}`);
powerOn();
await sees(workstation, "está trancado. Pode continuar trabalhando");
await go(workstation, "/paciente");
await submit(workstation, "Salvar", { nome: "Olívia Porto" });
await sees(workstation, "Dados salvos.");
await look(workstation, "trancado-pela-porta");
const secret = await workstation.evaluate(async () => (await (await caches.match("/state")).json()).secret);
const knock = `curl --silent --noproxy '*' --cacert ../acme/root.crt -H 'plantao-browser: ${secret}' -H 'plantao-request: POST /cartao'`;
assert.match(run(`${knock} -d cartao=x https://acesso.clinica.example`), /só vale no computador da própria unidade/);
const [form] = await Promise.all([workstation.context().waitForEvent("page"), click(workstation, "Desbloquear com o código")]);
await submit(form, "Desbloquear o computador", { cartao: unlockCodeOf("centro") });
await sees(form, "Posso atender?");
mend("centro-router");
await until(() => succeeds("plantao digest"));
await until(() => run("plantao lock status -o json").includes("card"));

step("after the theft, one button blocks it and suspends its browsers, the manager's own too");
pullPlug();
await sees(manager, AT_THE_GATEWAY);
await go(manager, "/protecao");
await look(manager, "protecao-trancas");
await submit(manager, "Suspender o desbloqueio de centro");
await sees(manager, "O desbloqueio automático de centro foi suspenso");
await look(manager, "bloqueado");
await sees(workstation, "O gestor precisa confirmar este navegador");
await Promise.all([workstation.context().close(), manager.context().close()]);
await go(afar, "/protecao");
await sees(afar, "suspensos: 2");
await afar.getByLabel(code).check();
await submit(afar, "Encerrar os marcados");
powerOn();
await until(() => julia.get("/").then(({ text }) => text.includes("suspendeu o desbloqueio automático"), () => false));

step("the incident says that it stayed closed, and who came with the ended browser");
run("plantao pki issue --name encarregada --role dpo --out .");
const incident = (line) => run(`plantao --cert encarregada.crt --key encarregada.key --endpoint acesso.clinica.example:7404 privacy incident ${line}`);
incident("open Furto");
incident("scope 1 --lost 'Computador do Centro' --keys-safe");
await go(officer, "/privacidade/incidente?id=1");
for (const text of [await officer.innerText("#theft"), incident("show 1")]) {
  assert.match(text, /A rede não desbloqueou o computador centro.*a rede recusou.*visto desbloqueado pela última vez/s);
  assert.match(text, new RegExp(`Júlia Prado, de .* no navegador ${code}`));
  assert.equal(text.match(/Alguém na tela de entrada/g).length, 1, "only curl came without a session");
}
await look(officer, "incidente-furto");
assert((await signed()).door.visits.some((visit) => visit.person === "Júlia Prado" && visit.browser === code));

step("the other button lets it open, and the incident says so");
const locked = await browser.newPage();
await locked.goto(HOME);
await afar.check("[name=ciente]");
await submit(afar, "Liberar o desbloqueio de centro");
await sees(afar, "O desbloqueio automático de centro foi liberado");
await locked.getByText("Posso atender?").waitFor({ timeout: 90_000 });
assert.equal(JSON.parse(incident("show 1 -o json")).file.theft.computers[0].verdict, "opened");
await officer.reload();
await sees(officer, "O computador centro foi desbloqueado de novo");

step("a block that reaches neither the unlock server nor the log is no success");
drop("cofre", "input", "iifname != lo");
await afar.locator("#standing:not(.good)").waitFor();
await go(afar, "/protecao");
await submit(afar, "Suspender o desbloqueio de centro");
assert.match(await afar.innerText("#reason"), /está incompleta.*não chegou a: .*cofre.*ainda não gravou/s);
await look(afar, "bloqueio-incompleto");
await browser.close();
