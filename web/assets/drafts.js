// Keeps what a person typed into a form until the server has confirmed it. tab.js stores it.
//
// Each form with `data-draft`, a text box or a field for a sentence has a draft. A long text gets its draft back whenever its
// form opens. Any other form gets it back only after an interruption, because a half-typed registration must not turn up in the
// next patient's form.

import { LAST, OWN, asMain, draftKey, element, forget, go, hasWorker, involvedIds, keep, listed, load, person, recovered } from "./tab.js";
import { ask, showUnsaved } from "./unsaved.js";

/** A navigation that begins this soon after a form was sent is the answer to that form. */
const ANSWER_MS = 1_000;
/** Of the `maxlength` of one field, and of all fields of a form together. */
const [SENTENCE_CHARS, LONG_CHARS] = [200, 1_500];
/** Hidden fields that differ each time a form is shown. */
const PASSING = ["novo", "versao", "agora", "unidade"];

const isPosted = document.querySelector("main[data-posted]") !== null;
/** The form that the page before this one sent, if any. @type {{name: string, at: number, isRedirected?: boolean}} */
const sent = JSON.parse(take("sent") ?? "{}");
/** The forms that show the draft of a merged registration. @type {Map<HTMLFormElement, import("./tab.js").Item>} */
const borrowed = new Map();

/** @param {HTMLFormElement} form @param {string} selector */
const fieldsOf = (form, selector) => [.../** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll(selector))];
/** @param {HTMLFormElement} form */
const textsOf = (form) => fieldsOf(form, "textarea, input").filter(({ type, maxLength }) => type === "textarea" || maxLength >= SENTENCE_CHARS);
/** @param {HTMLFormElement} form @returns {boolean} */
const isLong = (form) => textsOf(form).reduce((sum, { type, maxLength }) => sum + (type === "textarea" ? LONG_CHARS : maxLength), 0) >= LONG_CHARS;
/** @param {HTMLFormElement} form @returns {boolean} */
const hasDraft = (form) =>
  form.matches("[data-draft]") || (form.matches("[method=post]:not([enctype])") && !form.querySelector("[type=password]") && textsOf(form).length > 0);

/** Without `data-draft`, a form is known by its page, its subject and its button. @param {HTMLFormElement} form @returns {string} */
function nameOf(form) {
  if (form.dataset.draft) return OWN + form.dataset.draft;
  const marks = fieldsOf(form, "[type=hidden], button[name=acao]").filter(({ name, value }) => !PASSING.includes(name) && /^[\w-]+$/.test(value));
  return OWN + [location.pathname, new URLSearchParams(location.search).get("id"), textsOf(form)[0].name, ...marks.map(({ value }) => value)].join();
}

/** @param {string} name @returns {string | null} */
function take(name) {
  const value = sessionStorage.getItem(name);
  sessionStorage.removeItem(name);
  return value;
}

/** Forgets the draft. The form's next text is for the page's own patient. @param {HTMLFormElement} form @returns {void} */
function drop(form) {
  forget(nameOf(form));
  if (borrowed.delete(form)) form.dataset.draft = asMain(form.dataset.draft ?? "");
}

/** @param {HTMLFormElement} form @param {import("./tab.js").Item} [untouched] A draft that was only restored. @returns {Promise<void>} */
async function store(form, untouched) {
  const name = nameOf(form);
  // A refused form comes back with the typed text as its default.
  const isRefused = isPosted && name === sent.name;
  const hasText = textsOf(form).some(({ value, defaultValue }) => value.trim() !== (isRefused ? "" : defaultValue.trim()));
  if (!hasText && (isLong(form) || !form.dataset.draft)) {
    form.querySelectorAll(".not-saved, .recovered").forEach((mark) => mark.remove());
    return drop(form);
  }
  const { kind = "text", patient = "", page = patient ? asMain(location.href) : location.href } = form.dataset;
  const notice = isLong(form) ? { kind, patient, about: document.querySelector("#content h1")?.textContent?.trim() ?? "" } : undefined;
  sessionStorage.setItem(LAST, name);
  /** @type {[string, string][]} */
  const values = [...new FormData(form)].map(([key, value]) => [key, String(value)]);
  const isKept = await keep(name, untouched ?? { address: page, notice, ...borrowed.get(form), values });
  // It speaks of an earlier save.
  document.getElementById("saved")?.remove();
  if (!notice || (isKept && form.querySelector(".recovered"))) return;
  const mark = form.querySelector(".not-saved") ?? element("span", { className: "pill warn not-saved" });
  mark.textContent = isKept ? "Não salvo" : "Sem rascunho: salve antes de sair";
  fieldsOf(form, "button, .button").at(-1)?.after(mark);
}

/**
 * With `data-draft`, hidden fields come back too: with its old id a form creates nothing twice, and with its old version it
 * overwrites nobody. Other forms may share their id with a neighbour that was sent meanwhile. The patient is always the page's.
 * @param {HTMLFormElement} form @param {import("./tab.js").Item} draft @returns {void}
 */
function restore(form, { values }) {
  for (const field of fieldsOf(form, `input:not(${form.dataset.draft ? "[name=unidade], [name=paciente]" : "[type=hidden]"}), textarea, select`)) {
    const typed = values.filter(([name]) => name === field.name).map(([, value]) => value);
    if (field.type === "radio" || field.type === "checkbox") field.checked = typed.includes(field.value);
    else if (field.name === "juntos") field.value = involvedIds(values);
    else if (typed.length > 0 && field.value !== typed[0]) {
      field.value = typed[0];
      field.closest("details")?.setAttribute("open", "");
    }
  }
  const onclick = () => ask("Descartar sem salvar?", [], "Descartar", () => forget(nameOf(form)).then(() => go("", "reload")));
  const discard = element("button", { type: "button", onclick }, "Descartar…");
  form.prepend(element("p", { className: "note warn recovered", role: "status" }, element("strong", {}, "Você digitou isto e ainda não salvou."), discard));
  form.firstElementChild?.scrollIntoView({ block: "nearest" });
}

/**
 * A merged chart shows a duplicate's draft under the name that it has, so the draft is still the duplicate's after a separation.
 * A second note waits until the first is saved.
 * @param {HTMLFormElement} form @returns {Promise<void>}
 */
async function borrow(form) {
  const own = nameOf(form);
  if (!form.dataset.draft || (await load(own))) return;
  for (const name of listed().filter((one) => asMain(one) === own)) {
    const draft = await load(name);
    // The person may have begun to type already.
    if (!draft || sessionStorage.getItem(LAST) === own) continue;
    borrowed.set(form, draft);
    form.dataset.draft = name.slice(OWN.length);
    return;
  }
}

/**
 * Whether the chart shows this very note, whose confirmation was lost.
 * @param {HTMLFormElement} form @param {import("./tab.js").Item} draft @returns {boolean}
 */
function isInChart(form, { values }) {
  const typed = new Map(values);
  const record = document.querySelector(`.timeline a[href^="/registro?id=${CSS.escape(typed.get("novo") ?? "none")}"]`)?.closest("article");
  const choice = fieldsOf(form, "[name=tipo]").find(({ value }) => value === typed.get("tipo"))?.closest("label");
  if (!record || !choice) return false;
  const wordsOf = (/** @type {string | null | undefined} */ text) => (text ?? "").trim().split(/\s+/).join(" ");
  const [chosenKind, storedKind] = [choice, record.querySelector("h2")].map((part) => wordsOf(part?.textContent).toLowerCase());
  const stored = [...record.querySelectorAll(":scope > :not(.heading, .aside)")].map((part) => /** @type {HTMLElement} */ (part).innerText);
  return chosenKind.startsWith(storedKind) && wordsOf(stored.join(" ")) === wordsOf(typed.get("texto"));
}

/** The server confirms a form by redirecting to a page of the person. Any other answer keeps the draft. @returns {void} */
function forgetIfSaved() {
  const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  const isAnswer = Math.abs(Date.now() - performance.now() - sent.at) < ANSWER_MS;
  // WebKit counts no redirect that has passed a worker. But only a redirect leads from a posted form to a page that was not posted.
  const isUncounted = hasWorker() && !isPosted && navigation?.type === "navigate" && document.referrer !== "";
  if (person && isAnswer && (navigation?.redirectCount > 0 || sent.isRedirected || isUncounted)) forget(sent.name);
}

/** Also for a form that a script adds later. @param {string} type @param {(form: HTMLFormElement) => unknown} react @returns {void} */
function listen(type, react) {
  document.addEventListener(type, ({ target }) => {
    const form = /** @type {Element} */ (target).closest("form");
    if (form && hasDraft(form)) react(form);
  }, { capture: true });
}

/** @param {HTMLFormElement[]} forms @returns {Promise<void>} */
async function start(forms) {
  /** @type {HTMLFormElement | undefined} */
  let sending;
  /** @param {HTMLFormElement} form @param {boolean} isRedirected */
  const markSent = (form, isRedirected) => sessionStorage.setItem("sent", JSON.stringify({ name: nameOf(form), at: Date.now(), isRedirected }));
  // The page that another click leads to confirms nothing.
  for (const [type, selector] of [["click", "a[href]:not([target])"], ["submit", "form"]]) {
    addEventListener(type, ({ target }) => /** @type {Element} */ (target).closest(selector) && sessionStorage.removeItem("sent"), { capture: true });
  }
  listen("submit", (form) => markSent((sending = form), false));
  listen("input", (form) => {
    // The answer to a slow save does not confirm what was typed meanwhile.
    if (form === sending) {
      sending = undefined;
      sessionStorage.removeItem("sent");
    }
    store(form);
  });
  // silence.js sends a form by itself, and follows the redirect afterwards. panel.js is done with a form without leaving the page.
  listen("redirected", (form) => form === sending && markSent(form, true));
  listen("done", (form) => forget(nameOf(form)));
  // The browser's own memory would give a form, or a refused one to send again, to whoever presses Back.
  for (const form of forms) form.autocomplete = "off";
  if (isPosted && forms.some((form) => !form.hasAttribute("action"))) history.replaceState(null, "", location.href);

  await recovered;
  const [wasInterrupted, last] = [take(`interrupted:${person}`), take(LAST) ?? ""];
  for (const form of forms) await borrow(form);
  const interrupted = wasInterrupted ? await load(last) : null;
  if (interrupted && !forms.some((form) => nameOf(form) === last) && wasInterrupted !== "returning") {
    sessionStorage.setItem(`interrupted:${person}`, "returning");
    sessionStorage.setItem(LAST, last);
    return go(interrupted.address, "replace");
  }
  for (const form of forms) {
    const name = nameOf(form);
    const draft = sessionStorage.getItem(name) && (await load(name));
    // The person may have begun to type already.
    if (!draft || sessionStorage.getItem(LAST) === name) continue;
    // The answer to a form has the typed text already, and perhaps a newer id or version.
    if (isPosted && name === sent.name) await store(form);
    else if (isInChart(form, draft)) drop(form);
    else if (isLong(form) || (interrupted && name === last)) {
      restore(form, draft);
      await store(form, draft);
    } else forget(name);
  }
}

const forms = [...document.forms].filter(hasDraft);
forgetIfSaved();
showUnsaved(() => forms.map(nameOf));
if (draftKey) start(forms);
else {
  // A page without a person is the lock or an error. Whoever was typing returns to their form afterwards.
  const typists = Object.keys(sessionStorage).filter((name) => name.startsWith("last:"));
  for (const name of typists) sessionStorage.setItem(name.replace("last:", "interrupted:"), "locked");
}
