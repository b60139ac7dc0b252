// A day at reception, in Chromium, which trusts only the units' own roots. PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { bookAnyway, browser, click, fill, find, open, require, sees, submit } from "./chromium.js";
import { Client, DAY, HOSTILE, PASSWORD, chart, clock, code, managersLink, origin, run, seats, succeeds, until, within, world } from "./clinic.js";

const pictures = process.env.PLANTAO_SCREENSHOTS;

/** On a phone in the dark and on a wide screen: axe-core finds nothing, and nothing sticks out. */
async function inspect(page, name) {
  await page.waitForLoadState();
  await page.evaluate(require("axe-core").source);
  for (const [width, height, colorScheme] of [[360, 780, "dark"], [1920, 1080, "light"]]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    if (pictures) await page.screenshot({ path: `${pictures}/${name}-${width}.png` });
    const { violations } = await page.evaluate("axe.run()");
    assert.deepEqual(violations.map((one) => `${name} ${width} ${one.id} ${one.nodes[0].html}`), []);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, name);
  }
}

run("plantao notice set --contact 'TI: Marcos, (11) 5555-0100'");
const agenda = (unit) => `${origin(unit)}/agenda?dia=${DAY}&unidade=centro`;
const wall = await open(`http://${world.hosts.jardins}:7480`);
await sees(wall, "PODE TRABALHAR");
await inspect(wall, "pode-trabalhar");

const manager = await open(managersLink);
await inspect(manager, "convite");
const key = await manager.textContent("code");
await submit(manager, "Criar meu acesso", { senha: PASSWORD, repetida: PASSWORD, codigo: code(key) });
const renata = new Client("centro");
await renata.post("/entrar", { usuario: "renata", senha: PASSWORD, codigo: await manager.textContent("code") });
await renata.invite("julia", "Júlia Prado", "reception", "centro");
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const officer = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const all = seats("centro", ["Camila Duarte", "Paula Nunes", "Rafael Teixeira"]);
const names = ["Ana Lúcia Prado", "João Pedro Ramos", "Beatriz Sato", "Carlos Menezes", "Helena Dias", "Otávio Brandão", `\u202e${HOSTILE}`];
const patients = [];
for (const [n, name] of names.entries()) {
  patients.push(await renata.register(name, `1198888770${n}`));
  await renata.book(patients[n], all[n % 4], clock(480 + 30 * n), { minutos: 30 + 15 * (n % 3), servico: n % 2 ? "Retorno" : "Avaliação" });
}
chart(patients[0]);
await manager.goto(agenda("centro"));
await inspect(manager, "entrar");
await submit(manager, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: code(key, 1) });
const workstation = await open(agenda("jardins"));
await submit(workstation, "Entrar", { usuario: "julia", senha: PASSWORD });

// From a free slot to a new patient, a conflict, and an encaixe.
await manager.locator("section", { hasText: "Eduardo Rocha" }).locator("[value='09:00']").click();
await click(manager, "Novo paciente");
await fill(manager, { nome: "Maria Aparecida da Silva", telefones: "\u202a(11) 97777-1234\u202c" });
await click(manager, "Salvar");
await sees(manager, "Novo agendamento");
await manager.fill("#panel [name=hora]", "08:15");
await click(manager, "Agendar");
await sees(manager, /neste horário: Ana Lúcia Prado.*08:00–08:30/);
await inspect(manager, "conflito");
await manager.fill("[name=encaixe]", "dor forte");
within("a booking appears in another unit", (await Promise.all([sees(workstation, "Maria Aparecida"), submit(manager, "Agendar")]))[0], 1_000);

// Reception's work needs no JavaScript.
const bare = await open(agenda("centro"), { javaScriptEnabled: false });
await submit(bare, "Entrar", { usuario: "julia", senha: PASSWORD });
/** @type {[string, string, Record<string, string>, RegExp][]} */
const steps = [
  [names[0], "Chegou", {}, /Ana Lúcia Prado\s+Chegou/],
  [names[1], "Faltou", {}, /João Pedro Ramos\s+Faltou/],
  [names[2], "Remarcar", { hora: "13:00" }, /13:00–14:00/],
];
for (const [name, button, fields, result] of steps) {
  await bare.locator(".slot", { hasText: name }).click();
  if (button !== "Remarcar") await click(bare, "Registrar chegada ou falta…");
  await submit(bare, button, fields);
  await sees(workstation, result);
}
await click(bare, "Mais");
await click(bare, "Bloquear");
await bare.selectOption("[name=de]", all[0].profissional);
await submit(bare, "Bloquear", { hora: "12:00", fim: "13:00", motivo: "Almoço" });
await sees(workstation, "Almoço");
await inspect(workstation, "agenda");
assert.deepEqual(await workstation.locator("header [aria-current]").allInnerTexts(), ["Agenda"]);
await click(bare, "Almoço");
await submit(bare, "Liberar o horário");
await click(bare, names[3]);
await click(bare, "Cancelar…");
await submit(bare, "Cancelar o agendamento");
await until(async () => !(await find(workstation, /Almoço|Carlos/).isVisible()));
await bare.goto(`${origin("centro")}/paciente`);
await submit(bare, "Salvar", { nome: "helena dias" });
await click(bare, names[4]);
await submit(bare, "Salvar", { telefones: "11 95555-4444" });
await bare.close();

// Several people share one browser.
async function change(page, usuario, codigo = "") {
  await page.click("header summary");
  await submit(page, "Trocar de pessoa");
  await click(page, "Outra pessoa");
  await submit(page, "Entrar", { usuario, senha: PASSWORD, codigo });
}
async function tour(pages) {
  for (const [name, path] of Object.entries(pages)) {
    assert((await manager.goto(origin("centro") + path)).ok(), name);
    await inspect(manager, name);
  }
}
await change(manager, "denise", officer.recovery[1]);
await tour({ acessos: `/acessos?paciente=${patients[0]}` });
await change(manager, "eduardo");
await tour({ prontuario: `/prontuario?paciente=${patients[0]}`, imagens: `/prontuario?paciente=${patients[0]}&ver=imagens` });
await manager.goto(`${origin("centro")}/prontuario?paciente=${patients[3]}`);
await inspect(manager, "emergencia");
await submit(manager, "Abrir em emergência", { motivo: "Chegou inconsciente" });

// An idle chart clears itself even if its server is silent.
await manager.evaluate("document.body.dataset.idleSeconds = 1");
await manager.route("**/presenca*", (route) => route.abort());
await until(async () => (await manager.innerText("#content")) === "");
await manager.unrouteAll();
await manager.waitForURL(/entrar$/);
await click(manager, "Outra pessoa");
await submit(manager, "Entrar", { usuario: "eduardo", senha: PASSWORD });
await manager.goto(`${origin("centro")}/pacientes`);
await submit(manager, "Buscar", { busca: "7706" });
assert(manager.url().endsWith("/pacientes?unidade=centro") && (await manager.innerText("main")).includes("7706"), manager.url());
await change(manager, "renata");
await tour({
  semana: `/agenda?dia=${DAY}&ver=semana&por=sala`, busca: "/pacientes?busca=7706", paciente: `/paciente?id=${patients[6]}`,
  bloqueio: "/bloqueio", protecao: "/protecao", pessoas: "/pessoas",
});
await submit(manager, "Marcar como revisado");
assert(!(await find(manager, "inconsciente").isVisible()));

// Only today has a line at the present time.
await tour({ hoje: "/agenda?ver=semana" });
assert.deepEqual([await manager.locator(".now").count(), await workstation.locator(".now").count()], [1, 0]);
await manager.goto(agenda("centro"));
await manager.evaluate("document.querySelector('.grid').scrollTop = 100");
for (const [address, expected] of Object.entries({ [agenda("centro")]: 100, [`${origin("centro")}/agenda?dia=2020-01-06`]: 0 })) {
  await manager.goto(address);
  assert.equal(await manager.evaluate("document.querySelector('.grid').scrollTop"), expected, "only the same day keeps its position");
}

// The leader dies: both workstations go on, the leader's own through the other unit.
await until(() => succeeds("plantao switchover --to centro --reason teste --yes"));
await manager.goto(`${origin("centro")}/agendamento?paciente=${patients[3]}&dia=${DAY}&profissional=${all[0].profissional}`);
process.kill(world.nodes.centro, "SIGKILL");
await bookAnyway(manager, { hora: "15:00" });
await sees(workstation, "15:00–15:30");

// The last other node falls silent. Jardins soon works provisionally, and a workstation of Centro still only reads there.
process.kill(world.nodes.cofre, "SIGSTOP");
within("SÓ CONSULTA", await sees(wall, "SÓ CONSULTA"), 5_000);
await sees(workstation, /Só consulta. Dados de \d\d:\d\d/);
await sees(wall, "PODE TRABALHAR, PROVISÓRIO");
await sees(workstation, "só salva o trabalho da unidade em que ele fica");
await workstation.click("header summary");
await submit(workstation, "Trocar de pessoa");
await submit(workstation, "Continuar", { senha: PASSWORD });
await workstation.goto(agenda("jardins"));
assert(!(await find(workstation, /^Agendar$/).isVisible()));
await inspect(workstation, "agenda-so-consulta");
await inspect(wall, "provisorio");
await workstation.emulateMedia({ media: "print" });
const printout = await workstation.innerText("body");
assert(["(11) 97777-1234", "(11) 95555-4444", HOSTILE].every((text) => printout.includes(text)) && !printout.includes("\u202e"), printout);
await workstation.pdf({ format: "A4", path: pictures && `${pictures}/dia.pdf` });

process.kill(world.nodes.cofre, "SIGCONT");
within("PODE TRABALHAR", await sees(wall, /^PODE TRABALHAR$/), 5_000);
run("plantao person end julia --yes");
await workstation.waitForURL(/entrar/);
process.kill(world.nodes.jardins, "SIGKILL");
within("LIGUE PARA", await sees(wall, "LIGUE PARA"), 5_000);
await sees(wall, "5555-0100");
await inspect(wall, "ligue");

// The help needs neither a node nor a session, and takes a question as text.
const help = await open(new URL(await wall.getByRole("link", { name: "Ajuda" }).getAttribute("href"), wall.url()).href);
await sees(help, "Vermelho: LIGUE PARA A TI");
assert(await help.evaluate("document.images.length > 1 && [...document.images].every((image) => image.naturalWidth > 0)"));
await inspect(help, "ajuda");
const question = `PLT-2001 "><script>alert(1)</script>`;
await submit(help, "Buscar", { busca: question });
assert.deepEqual([await help.inputValue("[name=busca]"), await help.locator("script").count()], [question, 0]);
await inspect(help, "ajuda-busca");
await help.locator("main li a").first().click();
assert.equal(await help.innerText(":target"), "PLT-2001");
await help.close();

process.kill(world.pages.jardins, "SIGSTOP");
within("grey", await sees(wall, "Sem informação"), 10_200);
await sees(wall, `http://${world.hosts.centro}:7480`);
await inspect(wall, "sem-informacao");
await browser.close();
