// Holds a photograph for its tab and its person until the server has it.
//
// sessionStorage is too small for one. So the bytes go into IndexedDB, sealed with a random key, and only the item in tab.js has
// that key. When the tab ends, nothing can open them.

import { OWN, forget, keep, listed, load, seal, toHex, unseal } from "./tab.js";

/** @typedef {{name: string, file: File, values: [string, string][]}} Photo */

/** Sealing needs the whole file in memory, three times over. No phone's photograph is larger. */
const BYTES_MAX = 64 * 2 ** 20;
/** No tab learns that another has closed, so what that one left goes by its age. */
const LEFT_MS_MAX = 7 * 86_400_000;
const STORE = "photos";

/** @template T @param {(store: IDBObjectStore) => IDBRequest<T>} work @returns {Promise<T>} */
async function transact(work) {
  const opening = indexedDB.open("held");
  opening.addEventListener("upgradeneeded", () => opening.result.createObjectStore(STORE));
  await new Promise((onsuccess, onerror) => Object.assign(opening, { onsuccess, onerror }));
  const transaction = opening.result.transaction(STORE, "readwrite");
  const request = work(transaction.objectStore(STORE));
  opening.result.close();
  await new Promise((oncomplete, onabort) => Object.assign(transaction, { oncomplete, onabort }));
  return request.result;
}

/** Its time and a random id, so the disk learns of no person or patient. @param {string} name @returns {string} */
const rowOf = (name) => name.slice(name.lastIndexOf(":") + 1);

/** @param {string} patient @returns {string} */
export const newName = (patient) => `${OWN}foto-${patient}:${Date.now()}_${crypto.randomUUID()}`;

/** Says whether it will outlive this page. @param {Photo} photo @param {import("./tab.js").Item["notice"]} notice @returns {Promise<boolean>} */
export async function hold({ name, file, values }, notice) {
  if (file.size > BYTES_MAX) return false;
  const key = toHex(crypto.getRandomValues(new Uint8Array(32)));
  return keep(name, { address: location.href, values, notice, file: { name: file.name, key } }, async () => {
    const sealed = await seal(key, await file.arrayBuffer());
    await transact((store) => store.put(sealed, rowOf(name)));
  });
}

/** @param {string} name @returns {Promise<void>} */
export async function release(name) {
  await forget(name);
  await transact((store) => store.delete(rowOf(name))).catch(() => {});
}

/** This person's photographs of the patient. One that does not open comes back empty. @param {string} patient @returns {Promise<Photo[]>} */
export async function held(patient) {
  const photos = [];
  for (const name of listed().filter((one) => one.startsWith(`${OWN}foto-${patient}:`))) {
    const { file, values = [] } = (await load(name)) ?? {};
    if (!file) continue;
    const bytes = await transact((store) => store.get(rowOf(name))).then((sealed) => unseal(file.key, sealed)).catch(() => "");
    photos.push({ name, values, file: new File([bytes], file.name) });
  }
  return photos;
}

if (listed().length === 0) transact((store) => store.delete(IDBKeyRange.upperBound(String(Date.now() - LEFT_MS_MAX)))).catch(() => {});
