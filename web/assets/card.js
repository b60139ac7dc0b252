// Refreshes *Computador trancado*, and leaves that page when the server is unlocked. A half-typed unlock code is never touched.

const ASK_EVERY_MS = 1_000;
const ANSWER_MS = 6_000;

/** @param {Document} page @returns {Element | null} */
const reasonIn = (page) => page.querySelector("#reason > div");

/** Whether the computer has opened. @returns {Promise<boolean>} */
async function look() {
  const answer = await fetch("/cartao", { signal: AbortSignal.timeout?.(ANSWER_MS) });
  if (answer.ok) return true;
  const fresh = reasonIn(new DOMParser().parseFromString(await answer.text(), "text/html"));
  if (fresh && !fresh.isEqualNode(reasonIn(document))) reasonIn(document)?.replaceWith(fresh);
  return false;
}

document.getElementById("elsewhere")?.toggleAttribute("hidden", !navigator.serviceWorker?.controller);
// The browser's history must keep neither a typed unlock code nor a posted one.
addEventListener("pagehide", () => document.forms[0]?.reset());
history.replaceState(null, "", location.href);

/** @returns {Promise<void>} */
async function leaveOnceOpen() {
  while (!(await look().catch(() => false))) await new Promise((done) => setTimeout(done, ASK_EVERY_MS));
  location.replace("/");
}

if ("waits" in document.body.dataset) leaveOnceOpen();

export {};
