// Keeps a page as it is while its computer does not answer. Left to itself, a browser would replace it with an error, and with it
// the typed text and the last copy of the day.
//
//   the page is known to be stopped    a click or a form is not sent
//   it stops on the way                the browser's wait is ended
//   a form with a draft                goes by `fetch`, so even a broken connection leaves it on the screen
//
// Where door.js runs, that worker holds the requests itself, and reports here.
// A link or a form within `data-scripted` never leaves the page, and its own script reports a failure.

import { go } from "./tab.js";

const KEEP_TAB = "Não feche nem recarregue esta aba.";
/** @type {Record<string, [string, string]>} */
const NOTES = {
  stopped: [KEEP_TAB, "O que está na tela continua aqui. Você pode copiar o que digitou e imprimir a agenda."],
  unsent: ["Isto não foi enviado, porque o computador da unidade não está atendendo.", `Nada foi alterado. ${KEEP_TAB}`],
  again: ["Isto ainda não foi salvo.", "O computador voltou a atender. Envie de novo."],
  unknown: ["A confirmação não chegou.", "Pode ter sido gravado: confira antes de repetir. O que você digitou continua aqui."],
  idle: ["Esta página será bloqueada em menos de um minuto.", "Clique nela para continuar. O que você digitou volta quando o computador voltar."],
  locked: ["Página bloqueada.", `O que você digitou volta quando o computador voltar. ${KEEP_TAB}`],
};
/** A click that is older than this has had its answer, or was a download. */
const LEAVING_MS = 45_000;

const box = /** @type {HTMLElement} */ (document.getElementById("unanswered"));
const hasWorker = () => Boolean(navigator.serviceWorker?.controller);
const typed = () => [...document.querySelectorAll("textarea")].map(({ value }) => value).filter(Boolean).join("\n\n");
const loadedAt = Date.now();
let isStopped = false;
let refusal = "";
let isSaveUnsent = false;
/** The last click or form that left. @type {{at: number, isSave: boolean} | undefined} */
let leaving;
let sending = new AbortController();
/** A form that the browser itself is to send. @type {HTMLFormElement | undefined} */
let released;

/** @param {string} note One of NOTES, or empty. @returns {void} */
export function show(note) {
  const [title, text] = NOTES[note] ?? ["", ""];
  const [strong, paragraph, bar] = /** @type {HTMLElement[]} */ ([...box.children]);
  // Only a change is read aloud.
  if (box.dataset.note !== note + refusal) [strong.textContent, paragraph.textContent] = [title, `${text} ${refusal}`];
  Object.assign(box.dataset, { note: note + refusal, kind: note });
  [box.hidden, bar.hidden] = [!note, note === "locked"];
  /** @type {HTMLElement} */ (bar.firstElementChild).hidden = !typed();
}

/** @returns {string} */
export const shown = () => box.dataset.kind ?? "";

/** @param {string} outcome @returns {void} */
function report(outcome) {
  if (leaving && Date.now() - leaving.at < LEAVING_MS) {
    isSaveUnsent ||= leaving.isSave && outcome === "unsent";
    if (leaving.isSave) document.getElementById("saved")?.remove();
    show(outcome);
  }
  leaving = undefined;
  document.querySelector("[aria-busy]")?.removeAttribute("aria-busy");
}

/**
 * live.js says after each pulse how the computer is.
 * @param {"answers" | "missed" | "stopped"} state `missed`: a pulse has failed, and a worker may still find a way.
 * @returns {void}
 */
export function follow(state) {
  isStopped = state === "stopped" || (state === "missed" && !hasWorker());
  if (state === "answers") refusal = "";
  if (state === "answers" && shown() !== "unknown") show(isSaveUnsent ? "again" : "");
  if (state === "stopped" && ["", "stopped", "again"].includes(shown()) && document.body.dataset.person) show("stopped");
  if (state !== "answers" && leaving && !hasWorker() && !document.querySelector("form:not([data-scripted]) .progress:not([hidden])")) {
    sending.abort();
    stop();
    report(leaving.isSave ? "unknown" : "unsent");
  }
}

/** Whether the click or form may leave. @param {Event} event @param {boolean} isSave @returns {boolean} */
function mayLeave(event, isSave) {
  leaving = { at: Date.now(), isSave };
  if (!isStopped) return true;
  event.preventDefault();
  event.stopImmediatePropagation();
  report("unsent");
  return false;
}

/**
 * A saved form leads on to the next page. Any other answer is a page of its own, which only the browser can show. Nothing was
 * saved then, and these forms may be sent twice.
 * @param {HTMLFormElement} form @param {HTMLElement | null} button @returns {Promise<void>}
 */
async function send(form, button) {
  const body = new URLSearchParams([...new FormData(form, button)].map(([name, value]) => [name, String(value)]));
  const address = button?.getAttribute("formaction") ?? form.getAttribute("action") ?? location.href;
  sending = new AbortController();
  const answer = await fetch(address, { method: "POST", body, headers: { "plantao-redirect": "1" }, signal: sending.signal }).catch(() => undefined);
  const next = answer?.headers.get("plantao-location");
  if (!answer || next === "/" || answer.headers.has("plantao-locked")) return report(answer ? "unsent" : "unknown");
  if (next) {
    form.dispatchEvent(new Event("redirected"));
    return go(next);
  }
  button?.removeAttribute("aria-busy");
  released = form;
  form.requestSubmit(button);
}

addEventListener("click", async (event) => {
  const target = /** @type {Element} */ (event.target);
  const link = target.closest("a[href]:not([data-scripted], [data-scripted] *)");
  if (link instanceof HTMLAnchorElement && link.origin === location.origin && !link.target && !link.getAttribute("href")?.startsWith("#")) {
    mayLeave(event, false);
  }
  if (target.matches("[data-print]")) print();
  if (target.matches("[data-copy]")) {
    const isCopied = await navigator.clipboard.writeText(typed()).then(() => true, () => false);
    if (!isCopied) [...document.querySelectorAll("textarea")].find(({ value }) => value)?.select();
    target.textContent = isCopied ? "Texto copiado" : "Texto selecionado: tecle Ctrl+C";
  }
}, { capture: true });

addEventListener("submit", (event) => {
  const [form, button] = [/** @type {HTMLFormElement} */ (event.target), event.submitter];
  if (form.closest("[data-scripted]")) return;
  // Whoever locks the page walks away, whether or not the server hears of it.
  if (button?.matches("[formaction^='/trocar'], [formaction^='/sair']")) dispatchEvent(new CustomEvent("locking", { detail: button.getAttribute("formaction") }));
  if (button?.ariaBusy) return event.preventDefault();
  if (!mayLeave(event, form.getAttribute("method") === "post")) return;
  const isAgain = shown() === "unknown";
  if (isAgain || isSaveUnsent) show("");
  isSaveUnsent = false;
  button?.setAttribute("aria-busy", "true");
  setTimeout(() => button?.removeAttribute("aria-busy"), 10_000);
  const time = /** @type {HTMLInputElement | null} */ (form.querySelector("input[data-now]"));
  // By the server's clock, which the browser's need not match. A note that may have arrived keeps its time.
  if (time && !(isAgain && time.value)) time.value = String(Number(time.dataset.now) + Date.now() - loadedAt);
  if (form.dataset.draft && form !== released && !hasWorker()) {
    event.preventDefault();
    send(form, button);
  }
  released = undefined;
}, { capture: true });

navigator.serviceWorker?.addEventListener("message", ({ data }) => {
  refusal = data.refusal ?? "";
  // Every tab hears this, and another tab's request may still succeed.
  if (data.outcome && (!data.from || data.from === location.href.split("#")[0])) report(data.outcome);
});
navigator.serviceWorker?.startMessages();
