// Two stock clients, unpatched. It is a program of its own because Node reads NODE_EXTRA_CA_CERTS only when it starts.

import assert from "node:assert/strict";
import { allergy, bundle, entry, file, load, loadModule, patient, valid } from "./fhir_tools.js";

const { FHIR, CLIENT_ID, CLIENT_SECRET, TOKEN, PATIENT } = process.env;
const whose = `Patient/${PATIENT}`;

const medplum = new (load("@medplum/core").MedplumClient)({ baseUrl: new URL(FHIR).origin, fhirUrlPath: "fhir", tokenUrl: `${FHIR}/token` });
await medplum.startClientLogin(CLIENT_ID, CLIENT_SECRET);
for (const n of [1, 2, 3, 3]) await medplum.createResourceIfNoneExist(patient("Ana", "Medplum", { identifier: [{ system: "urn:m", value: `${n}` }] }), `identifier=urn:m|${n}`);
const found = [];
for await (const page of medplum.searchResourcePages("Patient", { name: "medplum", _count: 2 })) found.push(...page.map(valid));
assert.equal(found.length, 3);
assert.equal(valid(await medplum.updateResource({ ...found[0], gender: "female" })).meta.versionId, "2");
await assert.rejects(medplum.updateResource({ ...found[0], gender: "male" }), /version/);
await medplum.createResource(allergy(whose, "Alergia medplum"));
const stored = await medplum.createResource(file(whose, "medplum.pdf", "application/pdf", "%PDF-1.4 laudo"));
assert.equal(await (await medplum.download(stored.content[0].attachment.url)).text(), "%PDF-1.4 laudo");
assert.equal(valid(await medplum.searchOne("ClinicalImpression", { patient: whose })).summary, "Escrita na página");

const kit = new (await loadModule("fhir-kit-client/dist/index.js")).Client({ baseUrl: FHIR, bearerToken: TOKEN });
valid(await kit.transaction({ body: bundle("transaction", ["Ana", "Bia", "Cris"].map((name) => entry(patient(name, "Kit")))) }));
const first = valid(await kit.search({ resourceType: "Patient", searchParams: { name: "kit", _count: 2 } }));
const [{ resource: last }] = valid(await kit.nextPage({ bundle: first })).entry;
assert.equal(valid(await kit.update({ resourceType: "Patient", id: last.id, body: { ...last, gender: "female" } })).meta.versionId, "2");
for (const body of [allergy(whose, "Alergia kit"), file(whose, "kit.pdf", "application/pdf", "%PDF-1.4")]) await kit.create({ resourceType: body.resourceType, body });
assert.equal((await kit.search({ resourceType: "ClinicalImpression", searchParams: { patient: PATIENT } })).entry[0].resource.summary, "Escrita na página");
