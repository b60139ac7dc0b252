// A clinic moves in on the page: a manager and a clinician import the same file, each within their own rights, and undo it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { audit, browser, click, find, open, sees, signIn, submit } from "./chromium.js";
import { Client, DAY, PASSWORD, managersLink, origin, run, software, until, world } from "./clinic.js";

/** @typedef {import("playwright-core").Page} Page */

const day = DAY.split("-").reverse().join("/");
const MARKUP = "<img src=x onerror=alert(1)>";
const PATIENTS = `Código;Nome;Nascimento;Campo 7;Convênio;Endereço;Observações;Alergias;${MARKUP}
1;Ana Lúcia Prado;04/03/1980;(11) 98888-7701;Unimed;Rua das Flores, 12;Prefere a manhã;Dipirona;ouro
2;João Pedro Ramos;25/01/1975;não tem;;;;;
3;;01/01/1990;(11) 98888-7703;;;;;
`;
const AGENDA = `Data;Hora;Duração;Código do paciente;Paciente;Profissional;Procedimento;CID
${day};09:00;60;1;Ana Lúcia Prado;Camila Duarte;Avaliação;L70.0
${day};09:30;60;2;João Pedro Ramos;Camila Duarte;Retorno;
`;
const NOTES = `Código do paciente;Data;Profissional;Evolução
1;15/03/2024;Dra. Marta Luz;Pele íntegra, sem queixas.
1;;Dra. Marta Luz;Ficha antiga de papel.
`;

/** The checksum that ends a gzip file. @param {Buffer} content */
const crc32 = (content) => new DataView(Uint8Array.from(gzipSync(content).subarray(-8)).buffer).getUint32(0, true);

/** An archive whose members are not compressed. @param {Record<string, string>} members @returns {Buffer} */
function zip(members) {
  /** @type {(bytes: number, ...values: number[]) => Buffer[]} */
  const numbers = (bytes, ...values) => values.map((value) => Buffer.from(Uint32Array.of(value).buffer, 0, bytes));
  let [files, directory] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const [name, content] of Object.entries(members).map((pair) => pair.map((text) => Buffer.from(text)))) {
    const sizes = numbers(4, crc32(content), content.length, content.length);
    const head = [...numbers(2, 20, 0x800, 0, 0, 0x21), ...sizes, ...numbers(2, name.length, 0)];
    const place = [...numbers(2, 0, 0, 0), ...numbers(4, 0, files.length)];
    directory = Buffer.concat([directory, ...numbers(4, 0x02014b50), ...numbers(2, 20), ...head, ...place, name]);
    files = Buffer.concat([files, ...numbers(4, 0x04034b50), ...head, name, content]);
  }
  const count = Object.keys(members).length;
  const end = [...numbers(4, 0x06054b50, 0), ...numbers(2, count, count), ...numbers(4, directory.length, files.length)];
  return Buffer.concat([files, directory, ...end, ...numbers(2, 0)]);
}

/** @param {Page} page @param {string} name */
async function inspect(page, name) {
  for (const [width, height] of [[390, 844], [1366, 768]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`);
  }
}

/** @param {Page} page @param {string} name @param {string | Buffer} content */
async function upload(page, name, content) {
  await page.goto(`${origin("centro")}/importar`);
  await page.setInputFiles("[name=arquivo]", { name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
  await submit(page, "Ver a prévia");
  await sees(page, /^Prévia: /);
}

/** @param {Page} page */
async function refresh(page) {
  await submit(page, "Atualizar a prévia");
  await sees(page, /^Prévia: /);
}

/** @param {Page} page @param {string | RegExp} outcome */
async function confirm(page, outcome) {
  await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: /^Importar \d/ }).click()]);
  await sees(page, outcome);
}

/** New, updated, unchanged and left out. @param {Page} page @param {string} label */
const counts = async (page, label) => (await page.locator(".counts tr", { hasText: label }).locator("td").allInnerTexts()).join(" ");
/** @param {string} name */
const patientsNamed = (name) => software(`patient find --name '${name}'`).patients;
/** @param {Client} client @param {string} name @param {string | Buffer} content @param {number} status */
function send(client, name, content, status = 303) {
  const head = `--b\r\nContent-Disposition: form-data; name="arquivo"; filename="${name}"\r\n\r\n`;
  const body = Buffer.concat([head, content, "\r\n--b--\r\n"].map((part) => Buffer.from(part)));
  return client.post("/importar", body, status, { "content-type": "multipart/form-data; boundary=b" });
}
/** @param {Client} client @param {string} address @param {RegExp} text */
async function shows(client, address, text) {
  let page = "";
  const isThere = async () => text.test((page = (await client.get(address)).text));
  await until(isThere).catch(() => assert.fail(`no ${text} in: ${page.replace(/<.*?>|\s\s+/g, " ")}`));
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const manager = await open(`${origin("centro")}/entrar`);
await submit(manager, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: renata.recovery[1] });
const clinic = zip({ "pacientes.csv": PATIENTS, "agenda.csv": AGENDA, "evolucoes.csv": NOTES });

// The preview writes nothing, and tells the manager beforehand that the chart stays out.
await click(manager, "Importar");
await inspect(manager, "importar");
await upload(manager, `${MARKUP}.zip`, clinic);
await sees(manager, `${MARKUP}.zip`);
await sees(manager, "Seu perfil não permite importar 3 itens");
await sees(manager, /pacientes.csv, linha 4, coluna “Nome”/);
assert.deepEqual([await counts(manager, "Pacientes"), await counts(manager, "Agendamentos")], ["2 0 0 1", "1 0 0 1"]);
assert.deepEqual(patientsNamed("Ana Lúcia"), []);

// A choice that was not previewed is not imported.
await manager.getByLabel("Campo 7").selectOption("phone");
await manager.getByLabel("Aceitar horários sobrepostos").check();
await confirm(manager, "por isso a prévia foi refeita");
await sees(manager, /linha 3, coluna “Campo 7”/);
assert.equal(await counts(manager, "Agendamentos"), "2 0 0 0");
assert.deepEqual(patientsNamed("Ana Lúcia"), []);
await inspect(manager, "previa");

// Nobody else reaches the file, not even the same person in another session, and reception has no such page.
const id = await manager.inputValue("[name=id]");
for (const other of [eduardo, renata]) {
  for (const path of [`/importacao?id=${id}`, `/importacao.csv?id=${id}&parte=0`]) assert.equal((await other.get(path)).status, 404);
  await other.post("/importacao", { id, previa: 2, acao: "importar", destino: "centro" }, 404);
}
assert.equal((await julia.get("/importar")).status, 403);
assert.doesNotMatch((await julia.get("/agenda")).text, /\/importar/);
await send(julia, "pacientes.csv", PATIENTS, 403);

await confirm(manager, "Importação concluída em parte");
await inspect(manager, "resultado");
const [download] = await Promise.all([manager.waitForEvent("download"), find(manager, /^Baixar .*pacientes.csv/).click()]);
assert.match(readFileSync(await download.path(), "utf8"), /01\/01\/1990.*falta um dado obrigatório/);
await manager.goto(`${origin("centro")}/agenda?dia=${DAY}`);
await sees(manager, /João Pedro Ramos\s+Encaixe \(importado\)/);
await inspect(manager, "agenda-importada");

// The clinician, without JavaScript, adds what the manager could not.
const doctor = await signIn("centro", "eduardo", { javaScriptEnabled: false });
const [{ id: ana }] = patientsNamed("Ana Lúcia");
await doctor.goto(`${origin("centro")}/prontuario?paciente=${ana}`);
for (const text of ["Este prontuário pode estar incompleto", /Possível alergia: Dipirona/]) await sees(doctor, text);
assert.doesNotMatch(await doctor.innerText("main"), /nega alergias/i);
await Promise.all([doctor.waitForEvent("load"), doctor.getByRole("button", { name: "Incluir no prontuário" }).first().click()]);
await upload(doctor, `${MARKUP}.zip`, clinic);
await doctor.getByLabel("Campo 7").selectOption("phone");
await refresh(doctor);
assert.deepEqual([await counts(doctor, "Pacientes"), await counts(doctor, "Registros")], ["0 0 2 1", "2 0 1 0"]);
// Unlocking usually gives a clinician a new session, which must not take the file away.
await doctor.click("header summary");
await submit(doctor, "Trocar de pessoa");
await submit(doctor, "Continuar", { senha: PASSWORD });
await click(doctor, "Importar · 2");
await click(doctor, "Continuar");
await confirm(doctor, "Importação concluída em parte");
await doctor.goto(`${origin("centro")}/prontuario?paciente=${ana}`);
assert.doesNotMatch(await doctor.innerText("main"), /pode estar incompleto/);
for (const text of [/Alergia: Dipirona/, "Pele íntegra, sem queixas.", /sem data · Dra. Marta Luz/, /15\/03\/2024 · Dra. Marta Luz/]) await sees(doctor, text);
if (process.env.PLANTAO_SCREENSHOTS) await doctor.screenshot({ path: `${process.env.PLANTAO_SCREENSHOTS}/prontuario-importado.png` });

// The columns that have no field of their own outlast a correction. An unknown one shows only in the chart, until a clinician opens it.
for (const text of ["Prefere a manhã", MARKUP, "L70.0"]) await sees(doctor, text);
await doctor.click("#outros-dados summary");
await Promise.all([doctor.waitForEvent("load"), doctor.locator("#outros-dados form", { hasText: MARKUP }).getByRole("button").click()]);
await manager.goto(`${origin("centro")}/paciente?id=${ana}`);
await submit(manager, "Salvar", { email: "ana@exemplo.com.br" });
for (const text of ["Dados salvos", "Unimed", "Rua das Flores, 12", MARKUP]) await sees(manager, text);
assert.doesNotMatch(await manager.innerText("main"), /Prefere a manhã|L70/);
assert.equal(await manager.inputValue("[name=telefones]"), "(11) 98888-7701");
await inspect(manager, "cadastro-importado");

// Another program has a patient 2 as well. She waits for a decision.
await upload(manager, "outros.csv", "Código;Nome;Nascimento\n2;Beatriz Sato;09/09/1999\n");
assert.match(await manager.innerText(".pair"), /Nome\s+Beatriz Sato\s+João Pedro Ramos/);
await inspect(manager, "mesma-pessoa");
await manager.getByLabel("É outra pessoa").check();
await refresh(manager);
await confirm(manager, /^Importação concluída$/);
assert.deepEqual([patientsNamed("Beatriz").length, patientsNamed("João Pedro").length], [1, 1]);

// The undo of the first import leaves the patient on whom staff have worked since.
await click(manager, "Importar");
await inspect(manager, "importacoes");
await click(manager, "Desfazer…");
await sees(manager, /agendamentos: 2 · saem/i);
await sees(manager, /pacientes: 1 · ficam/i);
await manager.getByRole("link", { name: "Ana Lúcia" }).waitFor();
await inspect(manager, "desfazer-importacao");
await submit(manager, "Desfazer a importação");
await sees(manager, "Importação desfeita");
assert.deepEqual([patientsNamed("Ana Lúcia").length, patientsNamed("João Pedro").length], [1, 0]);

// What a manager may not write is a task for the clinicians, who take it with one click.
await upload(manager, "novas.csv", "Nome;Nascimento;Alergias\nSelma Tavares;07/07/1977;Látex\n");
await confirm(manager, "Importação concluída em parte");
await doctor.goto(`${origin("centro")}/importar`);
await submit(doctor, "Incluir nos prontuários");
const { records } = software(`record list --patient ${patientsNamed("Selma")[0].id}`);
assert.deepEqual(records.map((record) => record.record_kind), ["AllergyIntolerance"]);
await browser.close();

// One person with both roles imports everything at once, and a double click makes one import.
run("plantao person change renata --role manager,clinician");
const { id: own } = JSON.parse(run("plantao person list -o json")).people.find((one) => one.login === "renata");
await renata.post("/pessoas", [["id", own], ["acao", "aceitar"], ["perfil", "manager"], ["perfil", "clinician"]]);
await shows(renata, "/importar", /prontuários, fotos, profissionais e salas/);
const importCount = () => software("import list").imports.length;
const before = importCount();
const second = zip({
  "pacientes.csv": PATIENTS.replace("Ana Lúcia", "Vera"),
  "agenda.csv": AGENDA.replace("Ana Lúcia", "Vera").replaceAll("Camila Duarte", "Paula Nunes"),
  "evolucoes.csv": NOTES,
});
const { location: address } = await send(renata, "segunda.zip", second);
await shows(renata, address, /Prévia: /);
const choices = { origem: "segunda", destino: "centro" };
await renata.post(address, { ...choices, previa: 1, acao: "conferir" });
await shows(renata, address, /Prévia: /);
assert.doesNotMatch((await renata.get(address)).text, /Seu perfil não permite/);

// A preview that the cluster has outdated is shown again instead of being imported.
software("patient register --unit centro --name 'Vera Prado' --birth-date 1980-03-04");
await renata.post(address, { ...choices, previa: 2, acao: "importar" });
await shows(renata, address, /mudaram depois da prévia/);
assert.equal(importCount(), before);
await Promise.all([1, 2].map(() => renata.post(address, { ...choices, previa: 3, acao: "importar" })));
await shows(renata, address, /Importação concluída/);
assert.equal(importCount(), before + 1);

// A file that is too large or no table is refused with its cause.
const announced = { "content-type": "multipart/form-data; boundary=b", "content-length": 20 << 20, connection: "close" };
assert.match((await renata.post("/importar", Buffer.from("--b"), 413, announced)).text, /mais de 16 MiB/);
const dump = await send(renata, "banco.sql", "CREATE TABLE pacientes (nome text);\nINSERT INTO pacientes VALUES ('Ana');\n");
await shows(renata, dump.location, /exporte as tabelas em CSV/i);

// An import is never provisional.
const { location: waiting } = await send(renata, "novos.csv", "Nome;Nascimento\nOtávio Brandão;02/02/1962\n");
await shows(renata, waiting, /Prévia: 1 item/);
await shows(renata, waiting, /Nomes já usados: [^.]*segunda/);
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGKILL");
await shows(renata, "/importar", /Não é possível importar agora/);
await renata.post(waiting, { destino: "centro", previa: 1, acao: "importar" }, 503);
await send(renata, "pacientes.csv", PATIENTS, 503);
