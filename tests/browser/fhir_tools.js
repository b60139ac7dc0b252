// Stock FHIR packages, which are installed beside the manual's examples, and resources to try them with.

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

const modules = resolve(execSync("command -v proto-loader-gen-types", { encoding: "utf8" }), "../..");
export const load = createRequire(modules);
export const loadModule = (file) => import(pathToFileURL(resolve(modules, file)).href);

const medplum = load("@medplum/core");
const second = new (load("fhir").Fhir)();
for (const file of ["types", "resources"]) medplum.indexStructureDefinitionBundle(load("@medplum/definitions").readJson(`fhir/r4/profiles-${file}.json`));

/** Each validator misses errors that the other finds. */
export function valid(resource) {
  const shown = JSON.stringify(resource).slice(0, 900);
  assert.doesNotThrow(() => medplum.validateResource(resource), shown);
  const errors = second.validate(resource, { errorOnUnexpected: true }).messages.filter(({ severity }) => ["error", "fatal"].includes(severity));
  assert.deepEqual(errors, [], `${JSON.stringify(errors)} ${shown}`);
  return resource;
}

export const path = ({ resourceType, id }) => `${resourceType}/${id}`;
export const to = (target) => ({ reference: typeof target === "string" ? target : path(target) });
const concept = (system, code) => ({ coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}`, code }] });

export const patient = (given, family, more = {}) => ({ resourceType: "Patient", name: [{ given: [given], family }], birthDate: "1980-02-29", ...more });
export const note = (whose, summary) => ({ resourceType: "ClinicalImpression", status: "completed", subject: to(whose), summary });
export const allergy = (whose, text) =>
  ({ resourceType: "AllergyIntolerance", clinicalStatus: concept("allergyintolerance-clinical", "active"), patient: to(whose), code: { text } });
export const file = (whose, title, contentType, bytes) => ({
  resourceType: "DocumentReference", status: "current", subject: to(whose),
  content: [{ attachment: { title, contentType, data: Buffer.from(bytes).toString("base64") } }],
});
export const consent = (whose) => ({
  resourceType: "Consent", status: "active", patient: to(whose), dateTime: "2026-01-05", scope: concept("consentscope", "patient-privacy"),
  category: [{ text: "Termo" }], provision: { purpose: [{ system: "urn:plantao:consent-purpose", code: "clinical-images" }] },
});

/** The `nth` half hour from a morning in 2040 on. */
export const slot = (nth) => Object.fromEntries(["start", "end"].map((name, at) => [name, new Date(Date.UTC(2040, 0, 2, 12, 30 * (nth + at))).toISOString()]));
export const booking = (whose, seat, nth) => ({
  resourceType: "Appointment", status: "booked", ...slot(nth),
  participant: [whose, `Practitioner/${seat.profissional}`, `Location/${seat.sala}`].map((actor) => ({ actor: to(actor), status: "accepted" })),
});

export const entry = (resource, more = {}) =>
  ({ resource, request: resource.id ? { method: "PUT", url: path(resource) } : { method: "POST", url: resource.resourceType }, ...more });
export const bundle = (type, entries) => ({ resourceType: "Bundle", type, entry: entries });
