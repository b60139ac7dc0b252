// A vendor's cloud knows only the gateway. It follows the clinic through a cut line, and writes on while the leader loses power.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { browser, inspectAll } from "./chromium.js";
import { Client, origin, succeeds, until, within } from "./clinic.js";
import { drop, lead, mend, pullPlug } from "./computer.js";
import { Program, renata, times, units } from "./fhir_program.js";
import { allergy, note, path, patient, to } from "./fhir_tools.js";

const cloud = await new Program("Nuvem", new Client("acme", "https://acesso.clinica.example", "root.crt")).admit({ alcance: "rede" });
const local = await new Program("Balcão").admit();
await until(() => succeeds("grep -q 'programa foi confirmado' ../acme/mails"));
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const register = (name) => cloud.create(patient(name, "Prado", { managingOrganization: to(`Organization/${units.centro}`) }));
const [ana, double] = [await register("Ana"), await register("Anna")];
const mistake = await cloud.create(note(ana, "No paciente errado"));
await cloud.create(allergy(double, "Látex"));
const copies = [await cloud.copy(), await local.copy()];

await renata.post("/juntar", { acao: "juntar", id: ana.id, outro: double.id });
await cloud.put({ ...mistake, status: "entered-in-error" });

// A unit that is cut off takes its staff's work, and none of a program.
await lead("jardins");
drop("centro", "output", "ip daddr 203.0.113.0/24");
drop("centro", "input", "ip saddr 203.0.113.0/24");
await until(async () => (await eduardo.get("/")).text.includes("Pode trabalhar, provisório"));
await local.create(note(ana, "Nunca gravada"), 503);
await local.get(path(ana), 503);
await eduardo.post("/prontuario", { paciente: ana.id, novo: randomUUID(), texto: "Escrita sem internet" });
const notes = async (program) => (await program.send("GET", `ClinicalImpression?patient=${ana.id}`).catch(() => ({ text: "" }))).text;
await until(async () => (await notes(cloud)).includes('"incomplete"'));
mend("centro");
for (const [at, program] of [cloud, local].entries()) {
  await until(async () => (await notes(program)).includes("Escrita sem internet"));
  await program.follow(copies[at]);
  assert.deepEqual(copies[at].resources, (await program.copy()).resources);
  assert.deepEqual(Object.keys(copies[at].resources).map((key) => key.split("/")[0]).sort(), ["AllergyIntolerance", "ClinicalImpression", "Patient", "Patient"]);
}

await local.propose({ acao: "segredo" });
const page = await (await browser.newContext()).newPage();
await page.context().addCookies(Object.values(renata.cookies).map((line) => ({ name: line.split("=")[0], value: line.split("=")[1], url: origin("centro") })));
await page.goto(`${origin("centro")}/programas`);
await page.getByText("Alterar", { exact: true }).first().click();
await inspectAll(page, "programas");
await browser.close();

// The office shares Centro's router, but not its computer.
await lead("centro");
const ids = Array.from({ length: 1000 }, () => randomUUID());
let longest = 0;
await times(ids.length, async (n) => {
  if (n === 300) pullPlug();
  const took = await until(async () => {
    const { status } = await cloud.send("PUT", `ClinicalImpression/${ids[n]}`, { ...note(ana, `Nota ${n}`), id: ids[n] }).catch(() => ({ status: 504 }));
    assert([200, 201, 503, 504].includes(status), String(status));
    return status < 300;
  });
  longest = Math.max(longest, took);
});
within("the longest PUT", longest, 15_000);
const stored = (await cloud.all(`ClinicalImpression?patient=${ana.id}`)).filter(({ summary }) => summary.startsWith("Nota"));
assert.deepEqual(stored.map(({ id, meta }) => `${id} ${meta.versionId}`).sort(), ids.map((id) => `${id} 1`).sort());
