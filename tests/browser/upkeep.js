// A manager keeps the clinic up to date on the page: rooms, professionals, units and people. The tool does the same.
// PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { audit, browser, click, fill, open, sees, submit } from "./chromium.js";
import { Client, DAY, HOSTILE, PASSWORD, chart, code, managersLink, origin, run, seats, software, until, world } from "./clinic.js";

/** Audits the page on a phone and on a laptop. */
async function inspect(page, name) {
  for (const [width, height] of [[390, 844], [1366, 768]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`);
  }
}

const tool = (line) => JSON.parse(run(`plantao ${line} -o json`));
const person = (login) => tool("person list").people.find((one) => one.login === login);
const listed = (kind, id) => tool(`${kind} list`)[`${kind}s`].find((one) => one.id === id);
const linkIn = (text) => text.match(/<code>(.*?)</)[1];
const text = async (client, path) => (await client.get(path)).text;

const renata = await new Client("centro").accept(managersLink, "renata", true);
const page = await open(`${origin("centro")}/entrar`);
await submit(page, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: renata.recovery[1] });
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const [seat] = seats("centro", ["Camila Duarte"]);
const patient = await julia.register("Ana Prado");
const past = new Date(Date.now() - 2 * 86_400_000).toISOString().slice(0, 10);
const book = (day) =>
  run(`${world.software} agenda book --patient ${patient} --unit centro --practitioner ${seat.profissional} --room ${seat.sala} --start '${day} 09:00' --end '${day} 09:30' -o json`);
book(past);
const coming = JSON.parse(book(DAY)).write.object_id;

// A room is added, renamed and retired. Its past keeps its place in the agenda.
await click(page, "Unidade");
await page.getByLabel("Nome da nova sala").fill("sala 2");
await submit(page, "Adicionar sala");
await sees(page, "Este nome já está em uso");
await page.getByLabel("Nome da nova sala").fill("Sala de laser");
await submit(page, "Adicionar sala");
await click(page, "Sala 1");
await page.locator("details[open] [name=nome]").fill("Sala Azul");
await submit(page, "Salvar o nome");
await click(page, "Sala Azul");
await submit(page, "Desativar");
await sees(page, `Ainda há agendamentos por vir: ${DAY.split("-").reverse().join("/")} 09:00`);
await inspect(page, "unidade");
software(`agenda cancel ${coming} --seen-version 1`);
await submit(page, "Desativar");
await sees(page, "Fora de uso");
assert.deepEqual(listed("room", seat.sala).former_names, ["Sala 1"]);
assert.throws(() => book(DAY), /PLT-1230/);
assert.doesNotMatch(await text(julia, `/agendamento?paciente=${patient}`), /Sala Azul/);
assert.match(await text(julia, `/agenda?dia=${past}&por=sala`), /Sala Azul/);
await julia.post("/unidade", { acao: "reativar", tipo: "sala", id: seat.sala }, 403);

// An undo leaves a booking whose room is retired, and brings it back once the room is in use again.
const cancelledAt = software(`agenda history ${coming}`).versions.map((version) => Date.parse(version.at)).sort().at(-1);
const undo = `--appointment ${coming} --at ${new Date(cancelledAt - 1).toISOString()}`;
assert.match(run(`${world.software} undo plan ${undo} -o json || true`), /"obstacle": "retired"/);
run("plantao room retire centro-sala-1 --undo");
software(`undo apply ${undo} --reason engano --yes`);

// An import still knows an entry under its former name, and retires what its source calls inactive.
const room = (id, name, status) =>
  JSON.stringify({ resourceType: "Location", id, name, status, managingOrganization: { reference: "Organization/centro" } });
mkdirSync("fonte");
writeFileSync("fonte/locations.ndjson", `${room("centro-sala-1", "Sala 1", "active")}\n${room("centro-antiga", "Antiga", "inactive")}\n`);
run(`${world.software} import fonte`);
assert.equal(listed("room", seat.sala).name, "Sala Azul");
assert.match(run("plantao room list --lang en"), /Antiga \(retired\)/);

// A unit opens and closes.
await click(page, "Abrir uma nova unidade");
await page.locator("details[open] [name=fuso]").selectOption("America/Manaus");
await page.locator("details[open] [name=nome]").fill(HOSTILE);
await submit(page, "Criar a unidade", { sigla: "manaus" });
run("plantao unit rename manaus --name 'Unidade Manaus'");
await until(async () => (await text(renata, "/pessoas")).includes("Unidade Manaus"));
await page.reload();
await click(page, "Fechar esta unidade…");
await submit(page, "Fechar Unidade Manaus");
await sees(page, "fora de uso desde");
await inspect(page, "unidade-fechada");
assert.equal(tool("unit list").units.find((unit) => unit.slug === "manaus").time_zone, "America/Manaus");
assert.doesNotMatch(await text(renata, "/pessoas"), /Unidade Manaus/);
assert.match(await text(renata, "/unidade"), /<h1 [^>]*>Unidade Centro/);

// An invited professional gets the column of the same name, or a new one.
await page.goto(`${origin("centro")}/pessoas?unidade=centro`);
for (const [usuario, nome] of [["camila", "Camila Duarte"], ["paula", "Paula Nunes"]]) {
  await click(page, "Convidar alguém");
  await fill(page, { usuario, nome });
  await page.getByLabel("profissional de saúde").check();
  if (usuario === "paula") await inspect(page, "convidar");
  await submit(page, "Criar convite");
  assert.equal(listed("practitioner", person(usuario).practitioner_id).name, nome);
  await click(page, "Voltar");
}
assert.equal(tool("practitioner list").practitioners.length, 3);

// The owner also treats. Her own request waits for a second person, and is announced.
chart(patient);
const prontuario = `/prontuario?paciente=${patient}&unidade=centro`;
await page.getByLabel("Alterar Renata Lima").click();
await page.getByLabel("profissional de saúde").check();
await submit(page, "Salvar perfis e unidades");
await sees(page, "aguarda uma segunda pessoa");
await inspect(page, "pessoa");
const own = { id: person("renata").id, acao: "aceitar" };
await renata.post("/pessoas", [...Object.entries(own), ["perfil", "manager"], ["perfil", "clinician"]], 422);
assert.doesNotMatch(await text(renata, prontuario), /dipirona/);
await click(page, "Voltar a Pessoas");
await inspect(page, "pessoas");
run("plantao person confirm renata");
assert.deepEqual([person("renata").role, person("renata").roles], ["manager", ["manager", "clinician"]]);
await until(() => /PLT-2349/.test(run("plantao events")));
await until(async () => (await text(renata, prontuario)).includes("dipirona"));
assert.match(await text(renata, "/protecao"), /3-2-1/);

// She cannot open a stranger's chart by merging it with that of her patient. An empty duplicate hides nothing.
const [stranger, duplicate] = [await julia.register("Vera Cunha"), await julia.register("Ana Prato")];
software(`record add --patient ${stranger} --unit centro --kind nota --authored 2020-01-01 --document nota.txt`);
for (const [id, outro] of [[patient, stranger], [stranger, patient]])
  assert.match((await renata.post("/juntar", { acao: "juntar", id, outro }, 403)).text, /Quem também atende/);
await renata.post("/juntar", { acao: "juntar", id: patient, outro: duplicate });
assert.match(await text(renata, "/documentos"), /Anexar documento/);
await renata.post("/unidade", { acao: "salvar", tipo: "profissional", id: seat.profissional, nome: "Eduardo Rocha Neto" });
await new Client("centro").post("/entrar", { usuario: "renata", senha: PASSWORD }, 422);
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");

// Reception changes her password, her name and her units. Her other browser is signed out.
const [phone, senha] = [new Client("jardins"), "chuva fina no telhado"];
await phone.post("/entrar", { usuario: "julia", senha: PASSWORD });
assert.match((await julia.post("/senha", { atual: senha, senha, repetida: senha }, 422)).text, /senha atual não confere/);
assert.match((await julia.post("/senha", { atual: PASSWORD, senha: "Senha@2026", repetida: "Senha@2026" }, 422)).text, /fácil/);
await julia.post("/senha", { atual: PASSWORD, senha, repetida: senha });
await until(async () => (await phone.get("/agenda")).status === 303);
await phone.post("/entrar", { usuario: "julia", senha: PASSWORD }, 422);
await phone.post("/entrar", { usuario: "julia", senha });
await page.goto(`${origin("centro")}/senha`);
await page.click("header summary");
await inspect(page, "senha");
run("plantao person change julia --name 'Júlia Lima' --unit centro,jardins");
const proposed = tool("unit list").units.filter((unit) => person("julia").proposed.units.includes(unit.slug));
assert.deepEqual([person("julia").name, person("julia").units, proposed.length], ["Júlia Lima", ["centro"], 2]);
await page.goto(`${origin("centro")}/pessoas`);
await submit(page, "Confirmar a mudança");
assert.deepEqual(person("julia").units, ["centro", "jardins"]);

// The trail has one line for each person and day, and knows under which name and in which role they acted.
for (let n = 0; n < 3; n++) await julia.get(`/agenda?dia=${DAY}&unidade=centro`);
const trail = `/acessos?paciente=${patient}`;
await until(async () => /consultou: agenda \(\d+×\)/.test(await text(denise, trail)));
const lines = (await text(denise, trail)).split("<li>").slice(1);
const lineOf = (name) => lines.findIndex((line) => line.includes(name));
assert.match(lines[lineOf("Renata Lima")], /profissional de saúde.*consultou: registro.*Prontuário/s);
assert(lineOf("Renata Lima") < lineOf("Júlia Lima (na época, Júlia Prado)"));
assert.match(await text(denise, `${trail}&ate=${past}`), /Nenhum acesso/);
const officer = await open(`${origin("centro")}/entrar`);
await submit(officer, "Entrar", { usuario: "denise", senha: PASSWORD, codigo: code(denise.key, 1) });
await officer.goto(origin("centro") + trail);
await inspect(officer, "acessos");
await click(officer, "Renata Lima");
await sees(officer, "O que fez");
assert.doesNotMatch(await officer.textContent("tbody"), /Júlia/);

// Ending asks first. The login then belongs to nobody else, and its person can come back.
await page.getByLabel("Alterar Júlia Lima").click();
await click(page, "Encerrar o acesso…");
await inspect(page, "encerrar");
assert.equal(person("julia").state, "active");
await submit(page, "Sim, encerrar");
assert.equal((await julia.get("/agenda")).status, 303);
const namesake = { acao: "convidar", usuario: "julia", nome: "Júlia Reis", perfil: "manager" };
assert.match((await renata.post("/pessoas", namesake, 422)).text, /já foi de Júlia Lima/);
assert.throws(() => run("plantao person invite julia --name 'Júlia Reis' --role reception --unit centro"), /PLT-1202/);
const back = await renata.post("/pessoas", { acao: "redefinir", id: person("julia").id }, 200);
await julia.accept(linkIn(back.text), "julia", false);

// A promotion needs an authenticator, so it brings a new link, which works once the second person has agreed.
const promotion = await renata.post("/pessoa", { acao: "perfis", id: person("julia").id, perfil: "manager" }, 200);
assert.equal((await julia.get("/agenda")).status, 200);
run("plantao person confirm julia");
await until(async () => (await julia.get("/agenda")).status === 303);
await julia.accept(linkIn(promotion.text), "julia", true);
assert.match(await text(julia, "/unidade"), /Sala Azul/);
await browser.close();

// An extract has the present names, and says what is retired.
run("plantao digest");
process.kill(world.nodes.jardins, "SIGTERM");
const extract = "plantaod extract --config ../jardins/plantaod.toml --recovery-file ../papel.txt --out saida";
// The directory is locked until the node has stopped.
await until(() => run(`${extract} && echo done || true`).includes("done"));
const extracted = (file) => readFileSync(`saida/${file}.ndjson`, "utf8").trim().split("\n").map((line) => JSON.parse(line));
assert.equal(extracted("organizations").find((unit) => unit.id === "manaus").active, false);
const rooms = Object.fromEntries(extracted("locations").map((one) => [one.name, one.status]));
assert.deepEqual(rooms, { "Sala Azul": undefined, "Sala 2": undefined, "Sala de laser": undefined, Antiga: "inactive" });
