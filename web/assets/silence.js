// Keeps a page as it is while its computer does not answer. Left to itself, a browser would replace it with an error, and with it
// the typed text and the last copy of the day.
//
//   the computer is in doubt    a click or a form leaves only after the computer has answered a new question
//   it stops on the way         the browser's wait ends when a question has had no answer for QUESTION_MS
//   a form with a draft         goes by `fetch`, so even a broken connection leaves it on the screen
//
// A question that fails during a navigation proves nothing, because browsers end and refuse requests then.
// Where door.js runs, that worker holds the requests itself, and reports here.
// A link or a form within `data-scripted` never leaves the page, and its own script reports a failure.

import { raise, showRefusal } from "./banner.js";
import { formFields, go, hasWorker, pause } from "./tab.js";

/** @typedef {{at: number, isSave: boolean, hasLeft: boolean}} Click */

/** A click that is older than this has had its answer, or was a download. */
const LEAVING_MS = 45_000;
/** Together they stay below the ten seconds after which a browser gives up on a dead connection. */
const [WATCH_EVERY_MS, QUESTION_MS] = [1_000, 7_000];
const LOCKS = "[formaction^='/trocar'], [formaction^='/sair']";

const loadedAt = Date.now();
let isInDoubt = false;
/** A save of this page has gone unanswered, so no later failure may invite the person to send it again unchecked. */
let mayBeSaved = false;
let refusal = "";
/** What became of the last click, as banner.rs names it. @type {"" | "unsent" | "unsaved" | "again" | "unknown"} */
let outcome = "";
/** The last click or form that left, or waits to. @type {Click | undefined} */
let leaving;
/** Ends the form that `send` has under way. @type {AbortController | undefined} */
let sending;
/** A form that the browser itself is to send. @type {HTMLFormElement | undefined} */
let released;

/** @returns {boolean} */
export const isLeaving = () => leaving !== undefined && Date.now() - leaving.at < LEAVING_MS;

/** During a navigation, WebKit sends only requests with `keepalive`. @returns {Promise<"serves" | "fails" | "silent">} */
export function question() {
  const signal = AbortSignal.timeout(QUESTION_MS);
  return fetch("/pulso", { headers: { "plantao-background": "1" }, keepalive: true, signal })
    .then((answer) => answer.json())
    .then(({ tone }) => (tone === "bad" && document.body.dataset.person ? "fails" : "serves"), () => (signal.aborted ? "silent" : "fails"));
}

/** @param {typeof outcome} next @returns {void} */
function show(next) {
  outcome = next;
  mayBeSaved ||= next === "unknown";
  raise({ click: next });
}

/** What became of a save matters more than a later click on a link. @param {"unsent" | "unknown"} failure @returns {void} */
function report(failure) {
  if (isLeaving() && leaving?.isSave) {
    document.getElementById("saved")?.remove();
    show(failure === "unknown" ? failure : "unsaved");
  } else if (isLeaving() && !outcome) show(mayBeSaved ? "unknown" : "unsent");
  leaving = undefined;
  document.querySelector("[aria-busy]")?.removeAttribute("aria-busy");
}

/**
 * live.js says after each heartbeat how the computer is.
 * @param {"answers" | "missed" | "stopped"} state `missed`: a heartbeat has failed, and a worker may still find a way.
 * @returns {void}
 */
export function follow(state) {
  isInDoubt = state === "stopped" || (state === "missed" && !hasWorker());
  if (state === "answers") refusal = "";
  if (state !== "missed") showRefusal(refusal);
  if (state === "answers" && outcome === "unsent") show("");
  if (state === "answers" && outcome === "unsaved") show(mayBeSaved ? "unknown" : "again");
  if (state === "stopped" && outcome === "again") show("unsaved");
}

/** Ends the wait for a click whose computer has fallen silent. @param {Event} event @param {Click} click @returns {Promise<void>} */
async function watch(event, click) {
  // Another script may have taken the event, as upload.js does.
  const isUnderWay = () => leaving === click && isLeaving() && (sending || !event.defaultPrevented);
  for (await pause(WATCH_EVERY_MS); isUnderWay(); await pause(WATCH_EVERY_MS)) {
    if ((await question()) !== "silent" || !isUnderWay()) continue;
    if (sending) sending.abort();
    else stop();
    report("unknown");
  }
}

/** Whether the click or form may leave now. @param {Event} event @param {boolean} isSave @param {() => void} repeat @returns {boolean} */
function mayLeave(event, isSave, repeat) {
  if (isLeaving() && leaving?.isSave && leaving.hasLeft) mayBeSaved = true;
  const click = (leaving = { at: Date.now(), isSave, hasLeft: !isInDoubt });
  if (!isInDoubt) {
    if (!hasWorker()) watch(event, click);
    return true;
  }
  event.preventDefault();
  event.stopImmediatePropagation();
  const control = event instanceof SubmitEvent ? event.submitter : /** @type {Element} */ (event.target);
  control?.setAttribute("aria-busy", "true");
  question().then((found) => {
    control?.removeAttribute("aria-busy");
    if (leaving !== click) return void (isSave && show("unsaved"));
    // The server has not heard of the lock yet, and would show the next person the last one's session.
    const evadesLock = document.body.classList.contains("emptied") && !control?.matches(LOCKS);
    if (found !== "serves" || evadesLock) return report("unsent");
    isInDoubt = false;
    repeat();
  });
  return false;
}

/**
 * A saved form leads on to the next page. Any other answer is a page of its own, which only the browser can show. Nothing was
 * saved then, and these forms may be sent twice.
 * @param {HTMLFormElement} form @param {HTMLElement | null} button @returns {Promise<void>}
 */
async function send(form, button) {
  const address = button?.getAttribute("formaction") ?? form.getAttribute("action") ?? location.href;
  const { signal } = (sending = new AbortController());
  const answer = await fetch(address, { method: "POST", body: formFields(form, button), headers: { "plantao-redirect": "1" }, signal }).catch(() => undefined);
  sending = undefined;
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

addEventListener("click", (event) => {
  const link = /** @type {Element} */ (event.target).closest("a[href]:not([href^='#'], [target], [data-scripted], [data-scripted] *)");
  const opensTab = event.ctrlKey || event.metaKey || event.shiftKey;
  if (link instanceof HTMLAnchorElement && link.origin === location.origin && !opensTab) mayLeave(event, false, () => link.click());
}, { capture: true });

addEventListener("submit", (event) => {
  const [form, button] = [/** @type {HTMLFormElement} */ (event.target), event.submitter];
  if (form.closest("[data-scripted]")) return;
  // A person who locks the page walks away, whether or not the server hears of it.
  if (button?.matches(LOCKS)) dispatchEvent(new CustomEvent("locking", { detail: button.getAttribute("formaction") }));
  if (button?.hasAttribute("aria-busy")) return event.preventDefault();
  const repeat = () => (form.isConnected && button?.isConnected !== false ? form.requestSubmit(button) : report("unsent"));
  if (!mayLeave(event, form.getAttribute("method") === "post", repeat)) return;
  show("");
  button?.setAttribute("aria-busy", "true");
  setTimeout(() => button?.removeAttribute("aria-busy"), 10_000);
  const time = /** @type {HTMLInputElement | null} */ (form.querySelector("input[data-now]"));
  // By the server's clock, which the browser's need not match. A note that may have arrived keeps its time.
  if (time && !(mayBeSaved && time.value)) time.value = String(Number(time.dataset.now) + Date.now() - loadedAt);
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
navigator.serviceWorker?.startMessages?.();
