// Holds a photograph for its tab and its person until the server has it.
//
// sessionStorage is too small for one. So the bytes go into IndexedDB, sealed with a random key, and only the item in tab.js has
// that key.

import { LEFT_MS_MAX, transact } from "./disk.js";
import { OWN, asMain, forget, keep, listed, load, seal, toHex, unseal } from "./tab.js";

/** @typedef {{name: string, file: File, values: [string, string][]}} Photo */

/** Sealing needs the whole file in memory, three times over. No phone's photograph is larger. */
const BYTES_MAX = 64 * 2 ** 20;
/** @type {[string, string]} */
const PHOTOS = ["held", "photos"];
/** A photograph keeps the page and the patient that it was taken for, also in a merged chart. @type {Map<string, import("./tab.js").Item>} */
const restored = new Map();

/** Its time and a random id, so the disk learns of no person or patient. @param {string} name @returns {string} */
const rowOf = (name) => name.slice(name.lastIndexOf(":") + 1);

/** @param {string} patient @returns {string} */
export const newName = (patient) => `${OWN}foto-${patient}:${Date.now()}_${crypto.randomUUID()}`;

/** The registration that a photograph was taken for. A merge never changes it. @param {string} name @returns {string} */
export const patientOf = (name) => name.slice(`${OWN}foto-`.length, name.lastIndexOf(":"));

/** Says whether it will outlive this page. @param {Photo} photo @param {import("./tab.js").Item["notice"]} notice @returns {Promise<boolean>} */
export async function hold({ name, file, values }, notice) {
  if (file.size > BYTES_MAX) return false;
  const key = toHex(crypto.getRandomValues(new Uint8Array(32)));
  return keep(name, { address: asMain(location.href), notice, ...restored.get(name), values, file: { name: file.name, key } }, async () => {
    const sealed = await seal(key, await file.arrayBuffer());
    await transact(PHOTOS, (store) => store.put(sealed, rowOf(name)));
  });
}

/** @param {string} name @returns {Promise<void>} */
export async function release(name) {
  await forget(name);
  await transact(PHOTOS, (store) => store.delete(rowOf(name))).catch(() => {});
}

/** This person's photographs of the patient. One that does not open comes back empty. @param {string} patient @returns {Promise<Photo[]>} */
export async function held(patient) {
  const photos = [];
  for (const name of listed().filter((one) => one.startsWith(`${OWN}foto-${patient}:`))) {
    const item = await load(name);
    if (!item?.file) continue;
    const { file, values } = item;
    restored.set(name, item);
    const bytes = await transact(PHOTOS, (store) => store.get(rowOf(name))).then((sealed) => unseal(file.key, sealed)).catch(() => "");
    photos.push({ name, values, file: new File([bytes], file.name) });
  }
  return photos;
}

if (listed().length === 0) transact(PHOTOS, (store) => store.delete(IDBKeyRange.upperBound(String(Date.now() - LEFT_MS_MAX)))).catch(() => {});
