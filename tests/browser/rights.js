// Page × role × unit, and what sign-in refuses.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, readlinkSync } from "node:fs";
import { connect } from "node:net";
import tls from "node:tls";
import { Client, DAY, HOSTILE, PASSWORD, chart, code, managersLink, origin, run, seats, software, until, within, world } from "./clinic.js";

// One computer takes more connections than there are, and says nothing. All that follows works meanwhile.
const silent = [];
for (const port of [7480, 7443])
  for (let n = 0; n < 420; n++) {
    const options = { host: world.hosts.centro, port, localAddress: "127.0.2.1", ca: readFileSync("../centro/web/raiz.crt") };
    const shakesHands = port === 7443 && n >= 400;
    const socket = shakesHands ? tls.connect({ ...options, ALPNProtocols: ["h2"] }) : connect(options);
    await once(socket, shakesHands ? "secureConnect" : "connect");
    silent.push(socket.on("error", () => {}).resume());
  }
assert.equal((await new Client("centro").get(`http://${world.hosts.centro}:7480`)).status, 200);

const renata = new Client("centro");
const shownKey = async (client) => (await client.get(new URL(managersLink).pathname)).text.match(/<code>(\w+)/)[1];
const firstKey = await shownKey(renata);
assert.equal(await shownKey(renata), firstKey, "a reload keeps the key");
assert.notEqual(await shownKey(new Client("centro")), firstKey);
const late = { senha: PASSWORD, repetida: PASSWORD, chave: firstKey, codigo: code(firstKey, 4) };
assert.match((await renata.post(new URL(managersLink).pathname, late, 422)).text, /relógio do celular/);
const weak = await renata.post(new URL(managersLink).pathname, { senha: "Senha@2026", repetida: "Senha@2026" }, 422);
assert.match(weak.text, /fácil demais/);
await renata.accept(managersLink, "renata", true);
assert(renata.key === firstKey && !JSON.stringify(renata.cookies).includes(firstKey), "the browser forgets the key");
assert.equal((await renata.get(new URL(managersLink).pathname)).status, 422, "an invitation works once");

const people = {};
for (const unit of ["centro", "jardins"])
  for (const role of ["reception", "clinician", "finance", "manager", "dpo", "auditor", "operator"])
    people[`${role}.${unit}`] = await renata.invite(`${role}.${unit}`, role === "reception" ? HOSTILE : `Pessoa ${role}`, role, unit);
const [workstation, stranger, officer] = [people["reception.centro"], people["clinician.jardins"], people["dpo.centro"]];
const [[here], [there]] = [seats("centro", []), seats("jardins", ["Paula Nunes"])];
const patient = await workstation.register("Ana Prado");
const [image, booking, prontuario] = [chart(patient), await workstation.book(patient, here, "09:00"), `/prontuario?paciente=${patient}`];
await stranger.book(patient, there, "11:00");
run("echo '%PDF-1.4 laudo' >laudo.pdf");
software(`record add --patient ${patient} --unit centro --kind laudo --authored 2020-01-02 --document laudo.pdf`);
const [note, scan] = software(`record list --patient ${patient}`).records.map((record) => record.id);
const block = randomUUID();
await workstation.post("/bloqueio", { novo: block, de: here.profissional, dia: DAY, hora: "17:00", fim: "18:00", motivo: "Reunião" });

run("echo 'laudo sigiloso' >laudo.txt; echo 'termo firmado' >termo.txt; echo 'aluguel da sala' >aluguel.txt");
const [report, term, contract] = [`laudo.txt --patient ${patient}`, `termo.txt --patient ${patient} --consent c`, "aluguel.txt --unit centro"]
  .map((words) => JSON.parse(run(`${world.software} file put ${words} -o json`)).file.id);
const finance = JSON.parse(run("plantao person list -o json")).people.find((one) => one.login === "finance.centro").id;

// Each page with a word of its content, and who sees that word.
const table = [
  [`/agenda?dia=${DAY}&unidade=centro`, "09:00–09:30", "(reception|clinician|manager|finance).centro"],
  [`/agenda?dia=${DAY}`, "Ana Prado", "reception|clinician|manager"],
  [`/agendamento?id=${booking}&unidade=centro`, "09:00", "(reception|clinician|manager).centro"],
  [`/desfazer?dia=${DAY}&unidade=centro`, "09:00–09:30", "(reception|clinician|manager).centro"],
  ["/mudancas?dia=2020-01-01&unidade=centro", "09:00–09:30", "(reception|clinician|manager).centro"],
  [`/bloqueio?id=${block}&dia=${DAY}&unidade=centro`, "Reunião", "(reception|clinician|manager).centro"],
  ["/pendencias", "Nada espera por você", "reception|clinician|manager|dpo|operator"],
  [`/pendencia?id=${booking}`, "já foi resolvida", "reception|clinician|manager|dpo|operator"],
  ["/pending.css", ".sides", "."],
  ["/pacientes?busca=prado", "Ana Prado", "reception|clinician|manager|dpo"],
  [`/paciente?id=${patient}`, "Ana Prado", "reception|clinician|manager|dpo"],
  [`${prontuario}&unidade=centro`, "dipirona", "clinician.centro"],
  [`/fotos?paciente=${patient}`, image, "clinician.centro"],
  [`/foto?id=${image}`, "Ana Prado", "clinician.centro"],
  [`/arquivo?id=${image}`, "DICM", "clinician.centro"],
  [`/documentos?paciente=${patient}`, "laudo.txt", "clinician.centro"],
  [`/documentos?paciente=${patient}`, "termo.txt", "(clinician|reception|dpo).centro"],
  [`/documento?id=${report}`, "laudo.txt", "clinician.centro"],
  [`/arquivo?id=${report}`, "laudo sigiloso", "clinician.centro"],
  [`/arquivo?id=${term}`, "termo firmado", "(clinician|reception|dpo).centro"],
  ["/documentos?unidade=centro", "aluguel.txt", "manager.centro"],
  [`/arquivo?id=${contract}`, "aluguel da sala", "manager.centro"],
  [`/termos?paciente=${patient}`, "Fotos para o tratamento", "clinician|dpo|reception|manager"],
  [`/revogar?paciente=${patient}`, "Termo revogado", "^$"],
  ["/certificado", "Impressão digital", "."],
  ["/ajuda", "Manual do Plantão", "."],
  ["/raiz.cer", "BEGIN CERTIFICATE", "."],
  [`/registro?id=${note}&unidade=centro`, "dipirona", "clinician.centro"],
  [`/registro/arquivo?id=${scan}&versao=1&n=0&unidade=centro`, "%PDF", "clinician.centro"],
  [`/juntar?id=${patient}`, "Ana Prado", "manager"],
  [`${prontuario}&ver=imagens`, image, "clinician.centro"],
  [`/imagem?id=${image}&unidade=centro`, "DICM", "clinician.centro"],
  [`/imagem?id=${patient}`, "DICM", "^$"],
  [`/prontuario?paciente=${booking}`, "dipirona", "^$"],
  [`/agenda/%2e%2e%2f${prontuario.slice(1)}`, "dipirona", "^$"],
  ["/importar", "Ver a prévia", "clinician|manager"],
  ["/import.css", ".counts", "."],
  ["/protecao", "3-2-1", "manager|dpo|auditor|operator"],
  ["/privacidade", "Prazos de guarda", "manager|dpo"],
  [`/privacidade/paciente?id=${patient}`, "Guardar até", "manager|dpo"],
  ["/pessoas", "finance.centro", "(manager|dpo|operator).centro"],
  [`/pessoa?id=${finance}`, "finance.centro", "(manager|dpo|operator).centro"],
  [`/pessoa?id=${finance}&ver=encerrar`, "Sim, encerrar", "(manager|operator).centro"],
  ["/unidade?unidade=centro", "Sala 1", "(manager|operator).centro"],
  ["/senha", "Senha atual", "centro|jardins"],
  [`/acessos?paciente=${patient}&ver=tudo`, "O que fez", "dpo|auditor"],
  [`/acessos?paciente=${patient}`, "criou: registro", "(dpo|auditor).centro"],
  [`/acessos.csv?paciente=${patient}`, "criou: registro", "(dpo|auditor).centro"],
];
for (const [who, client] of Object.entries({ ...people, nobody: new Client("centro") }))
  for (const [path, word, allowed] of table) {
    const may = new RegExp(allowed).test(who);
    for (const method of may ? ["GET"] : ["GET", "POST", "PUT", "DELETE"]) {
      const { status, text } = await client.send(method, path);
      assert(status < 500 && text.includes(word) === may, `${who} ${method} ${path}: ${status} ${text.slice(-600)}`);
    }
  }
assert((await people["clinician.centro"].get(`/imagem?id=${image}`)).bytes.equals(readFileSync("exame.dcm")));

// A screen and its error code link to the help, which keeps the policy of all pages.
const reader = new Client("centro");
const refusedEntry = await reader.send("POST", "/entrar", { usuario: "leitor", senha: "senha que ninguem tem" });
for (const link of ["equipe/entrar.html#entrar", "codigos.html#plt-1801"]) {
  const { text, headers } = await reader.get(`/ajuda/${link}`);
  assert(refusedEntry.text.includes(`href="/ajuda/${link}"`) && text.includes(`id="${link.split("#")[1]}"`), link);
  assert.equal(headers["content-security-policy"], refusedEntry.headers["content-security-policy"]);
}
assert.equal((await reader.get("/ajuda/nada.html")).status, 404);

// A colleague's booking opens the chart of another unit; so does an emergency, for a clinician.
const opens = async (client) => (await client.get(prontuario)).text.includes("dipirona");
assert(await opens(await renata.invite("colega", "Colega", "clinician", "jardins")));
await workstation.post(prontuario, { motivo: "curiosidade" }, 403);
await stranger.post(prontuario, { motivo: "chegou inconsciente" });
assert((await opens(stranger)) && !(await opens(workstation)));
await until(async () => (await renata.get("/pessoas")).text.includes("chegou inconsciente"));
await until(() => /emergência/.test(run("plantao events")));

const sheet = async () => (await officer.get(`/acessos.csv?paciente=${patient}`)).text;
await until(async () => (await sheet()).includes(`;"'${HOSTILE.replace('"', '""')}";"recepção";"centro";"consultou: agenda"`));
assert.doesNotMatch(await sheet(), /finance.*consultou: agenda"/, "finance saw no name");

for (const other of ["https://outro.example", "null", "", origin("jardins")]) await workstation.post("/sair", {}, 403, { origin: other });
const [plain, outside] = [`http://${world.hosts.centro}:7480`, { forwarded: "for=203.0.113.7" }];
const staff = { usuario: "finance.centro", senha: PASSWORD };
await new Client("centro", plain).post("/entrar", staff, 403);
await new Client("centro").post("/entrar", staff, 422, outside);
const statuses = [workstation.get(`${plain}/agenda`), workstation.get(plain, outside), workstation.get("/agenda", outside), renata.get("/agenda", outside)];
assert.deepEqual((await Promise.all(statuses)).map((answer) => answer.status), [303, 403, 303, 200]);

// One answer for every cause, after the same time.
const withCode = { usuario: "renata", senha: PASSWORD, codigo: code(renata.key, 1) };
await new Client("jardins").post("/entrar", withCode);
const refuse = async (client, form) => {
  const began = performance.now();
  const { text } = await client.post("/entrar", form, 422);
  return { ms: performance.now() - began, text: text.replace(form.usuario, "").replace(/data-version=".*"/, "") };
};
const refusals = [];
for (const codigo of [withCode.codigo, renata.recovery[0], ""]) refusals.push(await refuse(new Client("centro"), { ...withCode, codigo }));
for (const [cause, form] of Object.entries({ unknown: { ...staff, usuario: "ninguem" }, wrong: { ...staff, senha: "x" }, locked: staff })) {
  const client = new Client("centro");
  for (let n = 0; n < 10; n++) refusals.push(await refuse(client, form));
  console.log(`refusal, ${cause}: ${Math.round(refusals.slice(-10).sort((a, b) => a.ms - b.ms)[5].ms)} ms`);
}
assert.equal(new Set(refusals.map((refusal) => refusal.text)).size, 1);
assert.match((await renata.get("/protecao")).text, /bloqueadas agora: 1/);

// Copied cookies end with the session, and a session with its person.
const copied = { ...officer.cookies };
await officer.post("/sair", {});
officer.cookies = copied;
assert.equal((await officer.get("/pessoas")).status, 303);
await officer.post("/entrar", { usuario: "dpo.centro", senha: PASSWORD }, 422);
run("plantao person end clinician.jardins --yes");
within("locked out in another unit", await until(async () => (await stranger.get("/agenda")).status === 303), 1_000);

// A reset ends both factors and the lockout; the new link sets them again.
const { id } = JSON.parse(run("plantao person list -o json")).people.find((one) => one.login === staff.usuario);
const reset = await renata.post("/pessoas", { acao: "redefinir", id }, 200);
assert.equal((await people[staff.usuario].get("/agenda")).status, 303);
await new Client("jardins").accept(reset.text.match(/<code>(.*?)</)[1], staff.usuario, true);

// A page that only refreshes itself locks. This one has a certificate of the clinic's own.
const flags = ["--dir=../centro/web", "--idle-seconds=3", "--certificate=../centro/tls/node.crt", "--key=../centro/tls/node.key"];
const ports = Object.entries({ node: 7400, http: 7481, https: 7444 }).map(([flag, port]) => `--${flag}=${world.hosts.centro}:${port}`);
const networks = ["--inside=127.0.1.0/24", "--proxy=127.0.1.250"];
const hasty = spawn(readlinkSync(`/proc/${world.pages.centro}/exe`), [...flags, ...ports, ...networks]);
try {
  await once(hasty.stderr, "data");
  const idle = new Client("centro", `https://${world.hosts.centro}:7444`, "tls/ca.crt");
  await idle.post("/entrar", { usuario: "reception.centro", senha: PASSWORD });
  assert((await until(async () => (await idle.get("/agenda", { "plantao-background": "1" })).status === 303)) > 1_000);

  // A named proxy is outside without any header, and so is a private address that is not the clinic's.
  const reasons = { "127.0.1.250": /proxy/, "127.0.2.2": /127.0.2.2.*PLANTAO_WEB_INSIDE/ };
  for (const [localAddress, why] of Object.entries(reasons)) {
    const visitor = Object.assign(new Client("centro", idle.base, "tls/ca.crt"), { localAddress });
    await visitor.post("/entrar", { usuario: "reception.centro", senha: PASSWORD }, 422);
    const { status, text } = await visitor.get(`http://${world.hosts.centro}:7481`);
    assert(status === 403 && why.test(text), text);
  }
} finally {
  hasty.kill();
}
await until(() => silent.every((socket) => socket.closed));
