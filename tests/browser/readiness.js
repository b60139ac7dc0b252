// "The staff would go on" needs evidence from each browser in use, and the gateway knows from where a browser comes.
// PLANTAO_SCREENSHOTS names a directory for the pictures.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { audit, browser, find, sees, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, run, seats, succeeds, until, world } from "./clinic.js";
import { crash, drop, lead, mend, on, ready } from "./computer.js";
import { enter, go, look, step } from "./locked.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("julia", "Júlia Prado", "reception", "centro");
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await renata.register("Ana Prado");
await renata.book(patient, seats("centro", [])[0], "08:00");
const chart = `/prontuario?paciente=${patient}`;
const claim = (name) => JSON.parse(run("plantao status -o json")).claims.find((one) => one.claim === name && one.subject === "centro");
const becomes = (name, state) => until(() => claim(name).state === state).catch(() => assert.fail(run("plantao status")));
const mails = () => readFileSync("../acme/mails", "utf8");

/** The browsers get another public address than their unit, as over mobile data. */
function leaveTheClinic() {
  on("centro-router", "ip address replace 203.0.113.77/24 dev wan");
  on("centro-router", "nft 'table ip mobile { chain out { type nat hook postrouting priority 50; oifname wan ip saddr 192.168.0.20 tcp dport 443 snat to 203.0.113.77; }; }'");
  hangUp();
}
function returnToTheClinic() {
  on("centro-router", "nft delete table ip mobile");
  hangUp();
}
/** Resets the browsers' open connections to the gateway. */
function hangUp() {
  const ports = Array.from(run("ss -Htn dport = :443").matchAll(/192\.168\.0\.20:(\d+)/g), ([, port]) => port);
  for (const port of ports) run(`nft 'table ip old { chain out { type filter hook output priority 0; tcp sport ${port} reject with tcp reset; }; }'`);
}

// An installed node listens on every address, and its page calls it on the loopback one.
run(`sed -i -E '/^(public|admin|peer) =/s/${world.hosts.centro}/0.0.0.0/' ../centro/plantaod.toml`);
run(`sed -i -E '/_NODE=/s/${world.hosts.centro}/127.0.0.1/' ../centro/web.env`);
crash();
await becomes("reached", "holds");
// The leader makes the list of `todo`, and the off-site node cannot read names.
await lead("jardins");
await until(() => succeeds("plantao status --check"));

step("one ready browser does not speak for reception's");
const manager = await enter("renata", renata.recovery[1]);
await becomes("goes_on", "holds");
const reception = await enter("julia", "", { serviceWorkers: "block" });
await becomes("goes_on", "fails");
await sees(reception, "Este navegador não continua");
assert.match(run("plantao todo"), /o navegador de Júlia Prado/);
await until(() => succeeds("plantao status --check"));
await go(manager, "/protecao");
assert.match(await manager.innerText("#month .place:has-text('centro')"), /1 de 2[^]*Falta o de Júlia Prado/);
await look(manager, "protecao-navegadores");
await audit(manager, "protecao-primeira-tela", { fullPage: false });
for (const part of ["h1", ".map", "#month .place >> nth=2"]) {
  const { y, height } = await manager.locator(part).first().boundingBox();
  assert(y + height <= 700, `${part} ends at ${y + height}`);
}
await submit(manager, "Não faz falta");
await becomes("goes_on", "holds");
await find(reception, "Este navegador não continua").waitFor({ state: "hidden" });
await reception.context().close();

step("a phone whose VPN hides its move to mobile data does not vouch for its computer");
leaveTheClinic();
const phone = await enter("eduardo");
await ready(phone);
await go(phone, chart);
drop("centro", "input", "iifname != lo");
await sees(phone, "Se alguém trabalhou sem internet nesta unidade");
await sees(phone, "caiu da rede ou parou");
await until(async () => (await go(phone, chart), /Se alguém trabalhou sem internet/.test(await phone.innerText(".alerts"))));
await phone.context().close();
returnToTheClinic();
mend("centro");
await becomes("reached", "holds");
await until(() => succeeds("plantao status --check"));

step("the computer gets another address");
const workstation = await enter("eduardo");
await ready(workstation);
const renumber = (address) => on("centro", `sh -c 'ip address flush dev eth0 && ip address add ${address}/24 dev eth0 && ip route add default via 192.168.0.1'`);
renumber("192.168.0.99");
await until(() => mails().includes(`${world.hosts.centro}:7443, deixou de levar a ela; o computador agora tem o endereço 192.168.0.99`));
const before = mails().length;
await becomes("reached", "fails");
assert(!succeeds("plantao status --check"));
await sees(workstation, "não atende no endereço de sempre. Pode continuar");
await go(workstation, chart);
await sees(workstation, "Ana Prado");

step("from another public address, only a session with a code goes on");
leaveTheClinic();
await workstation.waitForURL(/entrar/);
await workstation.locator("[name=codigo]:required").evaluate((field) => field.removeAttribute("required"));
await submit(workstation, "Entrar", { usuario: "eduardo", senha: PASSWORD });
assert.match(workstation.url(), /entrar/);
await go(manager, "/agenda");
await sees(manager, "Renata Lima · ");
assert.doesNotMatch(mails().slice(before), /Resolvido/);
await browser.close();
returnToTheClinic();
renumber(world.hosts.centro);
await becomes("reached", "holds");
await until(() => mails().includes("Resolvido: centro: o endereço"));

step("a new root makes all evidence void");
await becomes("goes_on", "holds");
run("rm ../centro/web/browser.json");
crash();
await until(() => /0 of 3/.test(claim("goes_on").why)).catch(() => assert.fail(run("plantao status")));
