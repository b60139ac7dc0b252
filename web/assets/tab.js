// What a tab keeps for a person until the server has confirmed it.
//
// An item lives in sessionStorage, encrypted with a key that only that person's pages carry. So it outlives the lock and a
// restart of the server, and the next person at the computer cannot read it. Each change fires the event `kept`.
//
// An item with a notice also has a copy on the disk. After a power cut, or when its tab was closed, the person's next tab takes it over.

import { LEFT_MS_MAX, transact } from "./disk.js";

/** The copy of an item. Its name holds ids, so it is encrypted too. @typedef {{key: string, tab: string, at: number, name: Uint8Array, item: string}} Copy */

/**
 * @typedef {object} Item
 * @property {string} address The page that can save it.
 * @property {[string, string][]} values
 * @property {{kind: string, about: string, patient: string}} [notice] With it, every page lists the item.
 * @property {{name: string, key: string}} [file] See held.js.
 */

const NONCE_BYTES = 12;
/** A slow disk must not hold up the lock for longer. */
const WRITING_MS = 5_000;
/** From a click to the browser's `beforeunload`. */
const MOVING_MS = 3_000;
/** Marks an item with a notice, so that a page without its key knows that the tab must stay open. */
const LISTED = "listed:";
/** Holds the time at which this tab last wrote or forgot such an item. */
const CHANGED = "changed:";
/** @type {[string, string]} */
const DRAFTS = ["drafts", "items"];
/** A page waits this long for the copies on the disk. */
const READING_MS = 2_000;
/** Names this tab's copies, and the lock that it holds while it is open. */
const TAB = (sessionStorage.tab ??= crypto.randomUUID?.());

export const { person = "" } = document.body.dataset;
export const { draftKey = "" } = document.querySelector("main")?.dataset ?? {};
/** Begins the name of each item of this person. */
export const OWN = `draft:${person}:`;
/** Names the item that this person last worked on, until they move on by themselves. */
export const LAST = `last:${person}`;
/** @type {Promise<unknown>} */
let writing = Promise.resolve();
/** @type {Promise<unknown>} */
let copying = Promise.resolve();
/** The items whose copy waits for its turn. One write serves all keystrokes meanwhile. @type {Set<string>} */
const outdated = new Set();
let movedAt = 0;
/** A worker that has removed itself stays the controller of the pages that are open. */
let isWorkerRetired = false;

/** @param {Uint8Array} bytes @returns {string} */
export const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
/** @param {string} hex */
const fromHex = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));
/** @param {string} hex @returns {Promise<CryptoKey>} */
const keyOf = (hex) => crypto.subtle.importKey("raw", fromHex(hex), "AES-GCM", false, ["encrypt", "decrypt"]);

/** @param {string} key @param {BufferSource} plain @returns {Promise<Uint8Array>} */
export async function seal(key, plain) {
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const body = new Uint8Array(await crypto.subtle.encrypt({ name: "AES-GCM", iv }, await keyOf(key), plain));
  const sealed = new Uint8Array(NONCE_BYTES + body.length);
  sealed.set(iv);
  sealed.set(body, NONCE_BYTES);
  return sealed;
}

/** @param {string} key @param {Uint8Array} sealed @returns {Promise<ArrayBuffer>} */
export async function unseal(key, sealed) {
  return crypto.subtle.decrypt({ name: "AES-GCM", iv: sealed.slice(0, NONCE_BYTES) }, await keyOf(key), sealed.slice(NONCE_BYTES));
}

/** Runs writes in order, and says whether this one worked. @param {() => unknown} work @returns {Promise<boolean>} */
function write(work) {
  const done = writing.then(work).then(() => dispatchEvent(new Event("kept")), () => false);
  writing = done;
  return done;
}

/** @param {string} name @param {Item} item @param {() => Promise<unknown>} [first] @returns {Promise<boolean>} */
export const keep = (name, item, first) =>
  write(async () => {
    await first?.();
    sessionStorage.setItem(name, toHex(await seal(draftKey, new TextEncoder().encode(JSON.stringify(item)))));
    if (!item.notice) return;
    sessionStorage.setItem(LISTED + name, "");
    await copy(name);
  });

/** @param {string} name @returns {Promise<boolean>} */
export const forget = (name) =>
  write(async () => {
    const wasListed = sessionStorage.getItem(LISTED + name) !== null;
    for (const key of [name, LISTED + name]) sessionStorage.removeItem(key);
    if (wasListed) await copy(name);
  });

/** The key of this tab's copy of an item. @param {string} name @returns {Promise<string>} */
const copyKeyOf = async (name) => toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(draftKey + TAB + name))));

/** Has the disk follow this tab's item, without waiting for the disk. @param {string} name @returns {Promise<void>} */
async function copy(name) {
  const key = await copyKeyOf(name);
  sessionStorage.setItem(CHANGED + key, String(Date.now()));
  if (outdated.has(name)) return;
  outdated.add(name);
  copying = copying.then(async () => {
    outdated.delete(name);
    const [item, at] = [sessionStorage.getItem(name), Number(sessionStorage.getItem(CHANGED + key))];
    const row = item && { key, tab: TAB, at, name: await seal(draftKey, new TextEncoder().encode(name)), item };
    await (row ? transact(DRAFTS, (store) => store.put(row, key)) : transact(DRAFTS, (store) => store.delete(key)));
  }).catch(() => {});
}

/** Takes over this person's copies from tabs that have ended, and finishes the writes that the last page left. @returns {Promise<void>} */
async function recover() {
  navigator.locks.request(TAB, { mode: "shared" }, () => new Promise(() => {}));
  const open = ((await navigator.locks.query()).held ?? []).map(({ name }) => name);
  for (const row of /** @type {Copy[]} */ (await transact(DRAFTS, (store) => store.getAll()))) {
    const drop = () => transact(DRAFTS, (store) => store.delete(row.key));
    if (Date.now() - row.at > LEFT_MS_MAX) await drop();
    const name = await unseal(draftKey, row.name).then((plain) => new TextDecoder().decode(plain), () => "");
    // A browser that restores its tabs after a power cut gives them an older sessionStorage. A second note waits for the first.
    const isNewer = row.tab === TAB ? row.at > Number(sessionStorage.getItem(CHANGED + row.key)) : !open.includes(row.tab) && !sessionStorage.getItem(name);
    if (!name || Date.now() - row.at > LEFT_MS_MAX) continue;
    if (isNewer) Object.assign(sessionStorage, { [name]: row.item, [LISTED + name]: "" });
    if (isNewer || row.tab === TAB) await copy(name);
    if (isNewer && row.tab !== TAB) copying = copying.then(drop).catch(() => {});
  }
  await Promise.all(listed().filter((name) => name.startsWith(OWN)).map(copy));
}

/** @param {string} name @returns {Promise<Item | null>} */
export async function load(name) {
  await writing;
  return unseal(draftKey, fromHex(sessionStorage.getItem(name) ?? "")).then((plain) => JSON.parse(new TextDecoder().decode(plain)), () => null);
}

/** The names of everybody's items that have a notice. @returns {string[]} */
export const listed = () => Object.keys(sessionStorage).filter((key) => key.startsWith(LISTED)).map((key) => key.slice(LISTED.length)).sort();

/** @param {number} ms @returns {Promise<void>} */
export const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** Whether door.js looks after this tab's requests. @returns {boolean} */
export const hasWorker = () => Boolean(navigator.serviceWorker?.controller) && !isWorkerRetired && !document.documentElement.dataset.lacks;
navigator.serviceWorker?.addEventListener("message", ({ data }) => {
  if (data.retired) isWorkerRetired = true;
  if (data.retired === "unfit") document.documentElement.dataset.lacks ??= "worker";
});

/** What the browser would send. An older `FormData` silently ignores the button.
 * @param {HTMLFormElement} form @param {HTMLElement | null} button @returns {URLSearchParams} */
export function formFields(form, button) {
  const fields = new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
  if (button instanceof HTMLButtonElement && button.name) fields.append(button.name, button.value);
  return fields;
}

/** Opens another page once all is kept. @param {string} address @param {"assign" | "replace" | "reload"} how @returns {Promise<void>} */
export async function go(address, how = "assign") {
  await Promise.race([writing.then(() => copying), pause(WRITING_MS)]);
  movedAt = Date.now();
  if (how === "reload") location.reload();
  else location[how](address);
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Partial<HTMLElementTagNameMap[Tag]>} properties @param {(Node | string)[]} children
 */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

// Unsaved work is easily forgotten, so closing the tab asks first. A link or a form of the page loses nothing.
for (const type of ["click", "submit"]) {
  addEventListener(type, ({ target, defaultPrevented }) => {
    if (!defaultPrevented && (type === "submit" || /** @type {Element} */ (target).closest("a[href]:not([target])"))) movedAt = Date.now();
  });
}
addEventListener("beforeunload", (event) => {
  if (listed().length > 0 && Date.now() - movedAt > MOVING_MS) event.preventDefault();
});

const { main = "", duplicates = "" } = /** @type {HTMLElement | null} */ (document.querySelector("[data-duplicates]"))?.dataset ?? {};
/** The registrations that this page shows as one patient, the main one first. A merge can be undone, so it never moves an item. */
export const registrations = [main, ...duplicates.split(" ")].filter(Boolean);

/** Replaces the id of each merged registration with that of the main one. @param {string} text @returns {string} */
export const asMain = (text) => registrations.reduce((result, id) => result.replaceAll(id, main), text);

/**
 * The field `juntos` of a restored item names each registration that the item may be about. The server asks which patient is
 * meant if two of them have been separated.
 * @param {[string, string][]} values @returns {string}
 */
export function involvedIds(values) {
  const earlier = values.filter(([name]) => name === "paciente" || name === "juntos").flatMap(([, ids]) => ids.split(" "));
  return [...new Set([...registrations, ...earlier])].filter(Boolean).join(" ");
}

export const recovered = write(() => draftKey && Promise.race([recover(), pause(READING_MS)]));
