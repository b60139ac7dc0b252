// The browser's own database, which outlasts a power cut. Only encrypted bytes go there.

/** Rows that nobody has come back for are deleted at this age. */
export const LEFT_MS_MAX = 7 * 86_400_000;

/**
 * Runs one request, and returns its result once the change is on the disk.
 * @template T @param {[string, string]} names The database, and its one store.
 * @param {(store: IDBObjectStore) => IDBRequest<T>} work @returns {Promise<T>}
 */
export async function transact([database, store], work) {
  const opening = indexedDB.open(database);
  opening.addEventListener("upgradeneeded", () => opening.result.createObjectStore(store));
  await new Promise((onsuccess, onerror) => Object.assign(opening, { onsuccess, onerror }));
  const transaction = opening.result.transaction(store, "readwrite", { durability: "strict" });
  const request = work(transaction.objectStore(store));
  opening.result.close();
  await new Promise((oncomplete, onabort) => Object.assign(transaction, { oncomplete, onabort }));
  return request.result;
}
