// Books the next free half hour of a professional, with @medplum/core.
import { MedplumClient, OperationOutcomeError, createReference } from "@medplum/core";
import type { Appointment, Patient } from "@medplum/fhirtypes";

const { FHIR = "", CLIENT_ID = "", CLIENT_SECRET = "" } = process.env;
const HALF_HOUR = 1_800_000;

const client = new MedplumClient({ baseUrl: new URL(FHIR).origin, fhirUrlPath: "fhir", tokenUrl: `${FHIR}/token` });
await client.startClientLogin(CLIENT_ID, CLIENT_SECRET);

// Finds or creates the patient whom your program knows as number 4711.
const patient = await client.createResourceIfNoneExist<Patient>(
  {
    resourceType: "Patient",
    identifier: [{ system: "urn:my-product", value: "4711" }],
    name: [{ given: ["Ana"], family: "Exemplo" }],
    birthDate: "1980-02-29",
  },
  "identifier=urn:my-product|4711",
);
const [doctor] = await client.searchResources("Practitioner");
const [room] = await client.searchResources("Location");

for (let start = Math.ceil(Date.now() / HALF_HOUR) * HALF_HOUR; ; start += HALF_HOUR) {
  try {
    const booking = await client.updateResource<Appointment>({
      resourceType: "Appointment",
      id: crypto.randomUUID(),
      status: "booked",
      start: new Date(start).toISOString(),
      end: new Date(start + HALF_HOUR).toISOString(),
      participant: [patient, doctor, room].map((actor) => ({ actor: createReference(actor), status: "accepted" })),
    });
    console.log("booked", booking.id, booking.start);
    break;
  } catch (error) {
    const isTaken = error instanceof OperationOutcomeError && error.outcome.issue[0].details?.coding?.[0].code === "PLT-1204";
    if (!isTaken) throw error;
  }
}
