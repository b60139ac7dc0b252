// Keeps what a person typed into a form with `data-draft` until the server has confirmed it.
//
// A draft lives in this tab's sessionStorage, encrypted with a key that only that person's pages carry. So it outlives the
// lock and a restart of the server, and the next person at the computer cannot read it.
// A form with `data-draft-stays` gets its draft back whenever it opens. Any other form gets it back only after an
// interruption, because a half-typed registration must not turn up in the next patient's form.

/** @typedef {{address: string, values: [string, string][]}} Draft */

/** A navigation that begins this soon after a form was sent is the answer to that form. */
const ANSWER_MS = 1_000;
const NONCE_BYTES = 12;

const { person = "" } = document.body.dataset;
const { draftKey = "", posted } = document.querySelector("main")?.dataset ?? {};
/** Names the draft that this person last typed into, until they move on by themselves. */
const LAST = `last:${person}`;
/** The form that the page before this one sent, if any. @type {{name: string, at: number, isRedirected?: boolean}} */
const sent = JSON.parse(take("sent") ?? "{}");

/** @param {HTMLFormElement} form @returns {string} */
const nameOf = (form) => `draft:${person}:${form.dataset.draft}`;
/** @param {Uint8Array} bytes @returns {string} */
const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
/** @param {string} hex */
const fromHex = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** @param {string} name @returns {string | null} */
function take(name) {
  const value = sessionStorage.getItem(name);
  sessionStorage.removeItem(name);
  return value;
}

/** @param {CryptoKey} key @param {HTMLFormElement} form @returns {Promise<void>} */
async function store(key, form) {
  /** @type {Draft} */
  const draft = { address: location.href, values: [...new FormData(form)].map(([name, value]) => [name, String(value)]) };
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
  const sealed = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, new TextEncoder().encode(JSON.stringify(draft)));
  sessionStorage.setItem(nameOf(form), toHex(iv) + toHex(new Uint8Array(sealed)));
  sessionStorage.setItem(LAST, nameOf(form));
}

/** @param {CryptoKey} key @param {string} name @returns {Promise<Draft | null>} */
async function load(key, name) {
  const bytes = fromHex(sessionStorage.getItem(name) ?? "");
  try {
    const plain = await crypto.subtle.decrypt({ name: "AES-GCM", iv: bytes.slice(0, NONCE_BYTES) }, key, bytes.slice(NONCE_BYTES));
    return JSON.parse(new TextDecoder().decode(plain));
  } catch {
    return null;
  }
}

/**
 * Hidden fields come back too: with its old id a form creates nothing twice, and with its old version it overwrites nobody.
 * @param {HTMLFormElement} form @param {Draft} draft @returns {void}
 */
function restore(form, { values }) {
  for (const field of /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll("input:not([name=unidade]), textarea, select"))) {
    const typed = values.filter(([name]) => name === field.name).map(([, value]) => value);
    if (field.type === "radio" || field.type === "checkbox") field.checked = typed.includes(field.value);
    else if (typed.length > 0 && field.value !== typed[0]) {
      field.value = typed[0];
      field.closest("details")?.setAttribute("open", "");
    }
  }
  const discard = Object.assign(document.createElement("button"), { type: "button", textContent: "Descartar" });
  discard.addEventListener("click", () => {
    sessionStorage.removeItem(nameOf(form));
    location.reload();
  });
  const notice = Object.assign(document.createElement("p"), { className: "note warn recovered", role: "status" });
  notice.append(Object.assign(document.createElement("strong"), { textContent: "Você digitou isto e ainda não salvou." }), discard);
  form.prepend(notice);
  // It speaks of an earlier save.
  document.getElementById("saved")?.remove();
}

/** The server confirms a form by redirecting to a page of the person. Any other answer keeps the draft. @returns {void} */
function forgetIfSaved() {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  const isAnswer = Math.abs(Date.now() - performance.now() - sent.at) < ANSWER_MS;
  if (person && isAnswer && (navigation.redirectCount > 0 || sent.isRedirected)) sessionStorage.removeItem(sent.name);
}

/** @returns {Promise<void>} */
async function start() {
  const key = await crypto.subtle.importKey("raw", fromHex(draftKey), "AES-GCM", false, ["encrypt", "decrypt"]);
  const forms = [.../** @type {NodeListOf<HTMLFormElement>} */ (document.querySelectorAll("form[data-draft]"))];
  for (const form of forms) {
    form.addEventListener("input", () => store(key, form));
    // silence.js sends the form by itself, and follows the redirect afterwards.
    for (const type of ["submit", "redirected"]) {
      const note = () => JSON.stringify({ name: nameOf(form), at: Date.now(), isRedirected: type === "redirected" });
      form.addEventListener(type, () => sessionStorage.setItem("sent", note()));
    }
  }

  const [wasInterrupted, last] = [take(`interrupted:${person}`), take(LAST) ?? ""];
  const interrupted = wasInterrupted ? await load(key, last) : null;
  if (interrupted && !forms.some((form) => nameOf(form) === last) && wasInterrupted !== "returning") {
    sessionStorage.setItem(`interrupted:${person}`, "returning");
    sessionStorage.setItem(LAST, last);
    return location.replace(interrupted.address);
  }
  for (const form of forms) {
    const draft = await load(key, nameOf(form));
    if (!draft) continue;
    // The answer to a form has the typed text already, and perhaps a newer id or version.
    if (posted !== undefined && nameOf(form) === sent.name) await store(key, form);
    else if ("draftStays" in form.dataset || (interrupted && nameOf(form) === last)) {
      restore(form, draft);
      sessionStorage.setItem(LAST, nameOf(form));
    } else sessionStorage.removeItem(nameOf(form));
  }
}

forgetIfSaved();
if (draftKey) await start();
else {
  // A page without a person is the lock or an error. Whoever was typing returns to their form afterwards.
  const typists = Object.keys(sessionStorage).filter((name) => name.startsWith("last:"));
  for (const name of typists) sessionStorage.setItem(name.replace("last:", "interrupted:"), "locked");
}
