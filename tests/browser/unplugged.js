// Centro's computer is unplugged again and again, and its workstations go on through the gateway. Both units are behind NAT.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { LAUNCH, audit, browser, click, fill, find, require, sees, submit } from "./chromium.js";
import { Client, DAY, PASSWORD, managersLink, origin, run, seats, succeeds, until, within, world } from "./clinic.js";
import { AT_THE_GATEWAY, drop, lead, mend, on, powerOn, pullCable, pullPlug, ready, returned } from "./computer.js";
import { quickVisit } from "./quick_visit.js";

const [HOME, GATEWAY, NAME] = [origin("centro"), "acesso.clinica.example", "Zuleica Brandão"];
const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("julia", "Júlia Prado", "reception", "centro");
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const [seat] = seats("centro", []);
const patient = await renata.register(NAME);
const bookings = [await renata.book(patient, seat, "08:00"), await renata.book(patient, seat, "09:00")];
const [chart, agenda] = [`/prontuario?paciente=${patient}`, `/agenda?dia=${DAY}`];

const step = (name) => console.log(`-- ${name}`);
const mails = () => (existsSync("../acme/mails") ? readFileSync("../acme/mails", "utf8") : "").split("pelo acesso de contingência").length - 1;
/** Faster than a pointer, so that all clicks come before the pages notice any silence. */
const press = (page, name) => page.getByRole("button", { name, exact: true }).first().dispatchEvent("click");
/** The confirmation shows while the chart below it still waits for its style sheet. */
const notes = (page, text) => page.waitForLoadState().then(() => page.locator("article", { hasText: text }).count());
/** As a click would, with this site as the referrer. */
const go = (page, path) => Promise.all([page.waitForEvent("load"), page.evaluate((to) => location.assign(to), path)]);
async function tab(page, path) {
  const next = await page.context().newPage();
  await next.goto(HOME + path);
  return next;
}
/** A profile that outlives its browser. */
const launch = (profile) => require("playwright-core").chromium.launchPersistentContext(profile, { ...LAUNCH, locale: "pt-BR" });
async function enter(context, usuario, codigo = "") {
  const page = await context.newPage();
  await page.goto(`${HOME}/entrar`);
  await submit(page, "Entrar", { usuario, senha: PASSWORD, codigo });
  return page;
}
const secretOf = (page) => page.evaluate(async () => (await (await caches.match("/state")).json()).secret);
const LATE = { "plantao-desk": "late" };
/** What the gateway says to a request with this secret. */
const knock = (secret, request = "GET /entrar", more = {}) =>
  new Promise((done, fail) => {
    const options = { method: "POST", ca: readFileSync("../acme/root.crt"), headers: { "plantao-browser": secret, "plantao-request": request, ...more } };
    https.request(`https://${GATEWAY}`, options, (answer) => done(answer.resume().headers["plantao-door"])).on("error", fail).end();
  });

const room = await enter(await browser.newContext(), "eduardo");
const manager = await enter(await browser.newContext(), "renata", renata.recovery[1]);
let profile = await launch("recepcao");
let workstation = await enter(profile, "julia");
const codes = [await ready(room), await ready(workstation), await ready(manager)];
assert.equal(await knock(await secretOf(room)), "not-needed");
assert.equal(await knock("0".repeat(64)), "unknown");
assert.match(run("plantao status"), /\(centro\), a equipe continua/);

step("a browser that does not reach the gateway does not call itself ready");
const filtered = await require("playwright-core").chromium.launch({ ...LAUNCH, args: LAUNCH.args.map((flag) => flag.replace(`, EXCLUDE ${GATEWAY}`, "")) });
const behindFilter = await (await enter(await filtered.newContext(), "julia")).context().newPage();
await until(async () => (await behindFilter.goto(HOME), await sleep(5_000), find(behindFilter, "não alcança o acesso de contingência").isVisible()));
assert.equal(JSON.parse(run("plantao gateway show -o json")).door.units.find(({ node }) => node === "centro").browsers, 3);
await filtered.close();

step("a rehearsal stops nothing");
await go(manager, "/protecao");
await audit(manager, "protecao-porta");
await submit(manager, "Ensaiar a troca");
await sees(room, "Ensaio: você está trabalhando");
await until(() => mails() === 1);
assert(succeeds("plantao status --check") && (await renata.get(agenda)).status === 200);

step("the old bookmark learns its way, and a restart of the page ends the rehearsal");
await workstation.goto(`http://${world.hosts.centro}:7480/`);
assert.equal(workstation.url(), `${HOME}/`);
await profile.close();
pullPlug();
powerOn();
await sleep(5_000);
await returned(room, "por meio de outra unidade");
await returned(room);
await returned(manager);

step("a late answer moves no browser while the other nodes hear its computer, not even just after an outage");
assert.equal(await knock(await secretOf(room)), "served");
await until(async () => (await knock(await secretOf(room), "GET /entrar", LATE)) === "not-needed");

step("a note and a photograph survive the leader's plug, with 1,000 idle visitors");
await go(room, chart);
await fill(room, { texto: "Preenchimento labial, lote H77" });
const photos = await tab(room, `/fotos?paciente=${patient}`);
await photos.setInputFiles("[data-kind=before]", { name: "face.jpg", mimeType: "image/jpeg", buffer: await room.screenshot({ type: "jpeg" }) });
await photos.check("[name=assinado]");
const idle = `const all = Array.from({ length: 1000 }, (_, n) => require(n % 2 ? "tls" : "net").connect({ host: "203.0.113.3", port: 443, rejectUnauthorized: false }).on("error", () => {})); setTimeout(() => all, 60_000)`;
const flood = spawn("ip", ["netns", "exec", world.namespaces.acme, "node", "-e", idle], { stdio: "ignore" });
await lead("centro");
await sleep(2_000);
const began = Date.now();
pullPlug();
await Promise.all([press(room, "Salvar"), press(photos, "Salvar fotos")]);
await Promise.all([sees(room, "Dados salvos"), sees(photos, "Foto guardada em dois locais")]);
within("both saved", Date.now() - began, 15_000);
flood.kill();
await sees(room, AT_THE_GATEWAY);
assert.equal(await notes(room, "lote H77"), 1);
assert.equal(await room.inputValue("[name=texto]"), "");
await audit(room, "pela-porta");
await photos.close();

step("only a browser at the unit's own address is admitted before its probe has ended");
assert.equal(await knock(await secretOf(room), "GET /entrar", LATE), "served");
const fromAway = `curl --silent --noproxy '*' --cacert ../acme/root.crt -X POST -o /dev/null -w '%header{plantao-door}' https://${GATEWAY}`;
const asRoom = `-H 'plantao-browser: ${await secretOf(room)}' -H 'plantao-request: GET /icon.svg'`;
assert.deepEqual([on("acme", `${fromAway} ${asRoom} -H 'plantao-desk: late'`), on("acme", `${fromAway} ${asRoom}`)], ["not-needed", "served"]);

step("both bookmarks open the next morning, at reception's own unit");
profile = await launch("recepcao");
workstation = await profile.newPage();
await workstation.goto(`http://${world.hosts.centro}:7480/`);
await sees(workstation, "Posso atender? · centro");
await workstation.goto(HOME + agenda);
await submit(workstation, "Entrar", { usuario: "julia", senha: PASSWORD });
await sees(workstation, NAME);
assert.equal(await workstation.getAttribute("body", "data-unit"), "centro");

step("a whole visit takes no more clicks than at home");
await quickVisit(workstation, room, "Helena Dias");
await go(room, chart);

step("a bookmark shows no lock over an open desk, and no link or root is the stand-in's");
await workstation.goto(HOME + agenda);
await sees(workstation, "Júlia Prado · ");
assert.equal(await workstation.evaluate(async () => (await fetch("/raiz.crt")).status), 404);
await go(manager, "/pessoas");
const unidades = await manager.locator("[name=unidades]").first().getAttribute("value");
const invitation = { acao: "convidar", usuario: "nina", nome: "Nina Reis", perfil: "reception", unidades };
const invited = await manager.evaluate(async (form) => (await fetch("/pessoas", { method: "POST", body: new URLSearchParams(form) })).text(), invitation);
assert(invited.includes(`${HOME}/convite/`), invited);

step("the gateway is not disabled unasked, and a note that met a stopped worker is not called saved");
assert.match(run("plantao gateway close 2>&1 || true"), /trabalhando pelo acesso de contingência agora \(centro\)[^]*--yes/);
await fill(room, { texto: "Ainda não salva" });
const tools = await room.context().newCDPSession(room);
await tools.send("ServiceWorker.enable");
await tools.send("ServiceWorker.stopAllWorkers");
await room.waitForURL(/\/entrar/);
await submit(room, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await sees(room, "Você digitou isto e ainda não salvou");
assert(!(await find(room, "Dados salvos").isVisible()));
await click(room, "Descartar…");
await submit(room, "Descartar");

step("a steady flood from many addresses leaves room");
const sources = Array.from({ length: 16 }, (_, n) => `203.0.113.${100 + n}`);
const cable = on("acme", "ip -o route get 203.0.113.3").match(/dev (\S+)/)[1];
for (const source of sources) on("acme", `ip address add ${source}/32 dev ${cable}`);
const steady = `let n = 0; setInterval(() => require("net").connect({ host: "203.0.113.3", port: 443, localAddress: ${JSON.stringify(sources)}[n++ % 16] }).on("error", () => {}).resume().write("\\x16"), 10)`;
const stream = spawn("ip", ["netns", "exec", world.namespaces.acme, "timeout", "90", "node", "-e", steady], { stdio: "ignore" });
await sleep(6_000);
await until(() => succeeds(`timeout 5 curl --silent --noproxy '*' --cacert ../acme/root.crt https://${GATEWAY}`));
assert.equal(stream.exitCode, null);
stream.kill();

step("another site's form and an ended browser change nothing");
const foreign = await profile.newPage();
await foreign.setContent(`<form method="post" action="${HOME}/paciente"><input name="novo" value="${crypto.randomUUID()}"><input name="nome" value="Intrusa Silva"><input name="outra" value="1"></form>`);
await foreign.evaluate(() => document.forms[0].submit());
await sleep(2_000);
await foreign.close();
await go(workstation, "/pacientes");
await submit(workstation, "Buscar", { busca: "Intrusa" });
assert(!(await workstation.innerText("main")).includes("Intrusa Silva"));
const secret = await secretOf(workstation);
await go(manager, "/protecao");
await manager.locator("summary", { hasText: "Navegadores conhecidos" }).click();
await manager.getByLabel(codes[1]).check();
await submit(manager, "Encerrar os marcados");
assert.equal(await knock(secret), "unknown");
await workstation.getByRole("link", { name: "Agenda" }).click({ noWaitAfter: true });
await sees(workstation, "Este navegador não está liberado");
await workstation.close();
workstation = await profile.newPage();
await workstation.goto(HOME);
await sees(workstation, "5555-0100");
await profile.close();

step("nothing of it is at the off-site node or in the worker's storage");
const memory = `python3 -c '
import sys
maps = [line.split() for line in open("/proc/${world.nodes.cofre}/maps")]
with open("/proc/${world.nodes.cofre}/mem", "rb", 0) as memory:
    for first, end in ([int(at, 16) for at in one[0].split("-")] for one in maps if one[1].startswith("rw")):
        for at in range(first, end, 1 << 24):
            memory.seek(at)
            sys.stdout.buffer.write(memory.read(min(end - at, 1 << 24)))
'`;
const marks = `-e Zuleica -e 'lote H77' -e '${PASSWORD}' -e '${PASSWORD.replaceAll(" ", "+")}' -e ${secret}`;
assert.equal(run(`${memory} | grep -acF ${marks}; true`).trim(), "0");
assert(succeeds(`${memory} | grep -aqF ${GATEWAY}`), "the search reads the node's memory");
assert(!succeeds(`grep -raqF ${marks} ../cofre`) && !succeeds("grep -raqF -e Zuleica -e 'Júlia' 'recepcao/Default/Service Worker'"));

step("the person who came through the gateway is the one who returns");
const switchTo = async (usuario) => {
  await room.locator(".menu summary").click();
  await submit(room, "Trocar de pessoa");
  await click(room, "Outra pessoa");
  const form = room.locator("form:has([name=codigo])");
  await form.locator("[name=usuario]").fill(usuario);
  await form.locator("[name=senha]").fill(PASSWORD);
  await submit(room, "Entrar");
};
await switchTo("julia");
powerOn();
within("the return after a restart", await returned(room), 60_000);
await go(room, agenda);
await sees(room, "Júlia Prado · ");
await sleep(2_500);
pullCable();
await sees(room, AT_THE_GATEWAY);
await switchTo("eduardo");
mend("centro");
within("the return without a restart", await returned(room), 60_000);
await go(room, chart);
await sees(room, "Eduardo Rocha · ");
assert(!(await find(room, AT_THE_GATEWAY).isVisible()));

step("answers are lost after their commit");
const forms = {
  note: await tab(room, chart),
  correction: await tab(room, chart),
  registration: await tab(room, "/paciente"),
  booking: await tab(room, `/agendamento?${new URLSearchParams({ paciente: patient, dia: DAY, hora: "11:00", ...seat })}`),
  arrival: await tab(room, `/agendamento?id=${bookings[0]}`),
  move: await tab(room, `/agendamento?id=${bookings[1]}`),
  block: await tab(room, `/bloqueio?${new URLSearchParams({ dia: DAY, hora: "15:00", ...seat })}`),
};
await fill(forms.note, { texto: "Segunda evolução" });
await Promise.all([forms.correction.waitForEvent("load"), click(forms.correction, "Corrigir")]);
await fill(forms.correction, { texto: "Preenchimento labial, lote H78", motivo: "lote errado" });
await fill(forms.registration, { nome: "Olívia Porto" });
for (const page of [forms.arrival, forms.move]) await page.evaluate(() => document.querySelectorAll("main details").forEach((part) => part.setAttribute("open", "")));
await fill(forms.move, { hora: "10:00" });
await forms.block.selectOption("[name=de]", { label: "Sala 1" });
await fill(forms.block, { hora: "15:00", fim: "16:00", motivo: "Reunião" });
await lead("jardins");
drop("centro", "output", "tcp sport 7443");
// It must leave before the worker turns to the gateway, where it would be sent for the first time.
await press(forms.block, "Bloquear");
await Promise.all([
  press(forms.note, "Salvar"), press(forms.correction, "Salvar a correção"), press(forms.registration, "Salvar"), press(forms.booking, "Agendar"),
  press(forms.arrival, "Chegou"), press(forms.move, "Remarcar"),
]);
await sleep(1_500);
pullPlug();
await Promise.all([
  sees(forms.note, "Dados salvos"), sees(forms.correction, "Dados salvos"), sees(forms.registration, "Dados salvos"), sees(forms.booking, `Agendado: ${NAME}`),
  sees(forms.arrival, new RegExp(`(Já estava assim|Chegou): ${NAME}`)), sees(forms.move, new RegExp(`(Já estava assim|Remarcado): ${NAME}`)),
  sees(forms.block, "A confirmação não chegou"),
]);
assert.equal(await forms.block.inputValue("[name=motivo]"), "Reunião");
await Promise.all(Object.values(forms).map((page) => page.close()));
// The next tab would take over their unconfirmed texts.
await room.evaluate(`import("/disk.js").then((disk) => disk.transact(["drafts", "items"], (store) => store.clear()))`);
await go(room, chart);
assert.deepEqual([await notes(room, "Segunda evolução"), await notes(room, "lote H78")], [1, 1]);
await go(room, agenda);
await sees(room, "3 agendamentos");
powerOn();
await returned(room);

step("work that waits in the dead computer is named, and enters once");
await go(room, chart);
drop("centro-router", "forward", "oifname wan");
await find(room, "Pode trabalhar, provisório").waitFor({ timeout: 90_000 });
await room.getByLabel("Alergia", { exact: true }).check();
await submit(room, "Salvar", { texto: "Dipirona" });
await sees(room, "Dados salvos só nesta unidade");
await fill(room, { texto: "Terceira evolução" });
drop("centro", "output", "tcp sport 7443");
await press(room, "Salvar");
await sleep(1_000);
pullPlug();
mend("centro-router");
await sees(room, "Dados salvos.");
await sees(room, /Podem? faltar \d alteraç.*Confirme horários e alergias/);
powerOn();
await returned(room);
await until(async () => (await go(room, chart), find(room, "Alergia: Dipirona").isVisible()));
await until(async () => (await go(room, chart), !(await find(room, "a confirmar").isVisible())));
assert.equal(await notes(room, "Terceira evolução"), 1);
assert(!(await find(room, "Pendências ·").isVisible()));

step("a person who is dismissed during the outage is out");
const dismissed = await enter(await browser.newContext(), "julia");
await ready(dismissed);
await go(dismissed, agenda);
await sleep(2_500);
pullPlug();
await sees(dismissed, AT_THE_GATEWAY);
run("plantao person end julia --yes");
await dismissed.waitForURL(/\/entrar/);
await submit(dismissed, "Entrar", { usuario: "julia", senha: PASSWORD });
assert.equal(await dismissed.getAttribute("body", "data-person") ?? "", "");
await dismissed.close();
powerOn();
await returned(room);

step("after a key rotation, the gateway gets a new key, and the former certificate is revoked");
const serial = () => run(`openssl s_client -connect ${GATEWAY}:443 </dev/null 2>/dev/null | openssl x509 -noout -serial`).trim().split("=")[1];
const former = serial();
run("plantao keys rotate --recovery-file ../papel.txt --new-recovery-file novo.txt --no-wait --yes || true");
await returned(manager);
await go(manager, "/privacidade/chaves");
// Her page has restarted, and a gateway token carries her session for only two minutes. A slow machine can outlast that.
if (await manager.getByText("Quem está usando?").isVisible()) {
  await submit(manager, "Continuar", { senha: PASSWORD });
  await go(manager, "/privacidade/chaves");
}
await sees(manager, "Confirmar a troca de chaves");
await manager.check("[name=ciente]");
await submit(manager, "Confirmar a troca de chaves");
await until(() => run("plantao status").includes("PLT-2375"));
assert.match(run(`${world.open} 2>&1 || true`), /PLT-2684/);
assert.equal(serial(), former);
run(`${world.open} --without-caa`);
assert.notEqual(serial(), former);
assert.match(run(`curl --silent --noproxy '*' --cacert ../acme/server-root.crt https://203.0.113.5:15000/cert-status-by-serial/${former}`), /Revoked/);
assert(!run("plantao status").includes("PLT-2375"));
await room.waitForURL(/\/entrar/);
await submit(room, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await go(room, chart);

step("after a theft, the unit's browsers wait for a manager");
await sleep(2_500);
pullPlug();
await sees(room, AT_THE_GATEWAY);
run("plantao member remove centro --now --reason furto --confirm centro --allow-fewer-voters");
await sees(room, "O gestor precisa confirmar este navegador");
assert.match(run("plantao status"), /PLT-2376/);
await browser.close();
