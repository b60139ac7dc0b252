// Keeps an open page true: it follows changes, locks with its person, and admits silence. Pages work without it.

import { followContent, followHeartbeat, raise } from "./banner.js";
import { follow, isLeaving, question } from "./silence.js";
import { go, hasWorker, pause } from "./tab.js";

/** @typedef {{version: string, tone: string, word: string, door: boolean | null, unlocked: boolean, banner?: string, chart?: {digest?: string, version?: string}, pending?: number, privacy?: number, protection?: number, copies?: number | null}} Beat */

const SILENCE_MS = 10_000;
const ANSWER_MS = 6_000;
const LOCK_PROBE_MS = 1_500;
const IDLE_WARNING_MS = 60_000;
const PAUSE_MS = 100;
const RETRY_MS = 1_000;
const REPORT_MS = 30_000;
const CHART_MS = 3_000;
/** About an hour of the grid. */
const PAST_PIXELS = 100;

const { person = "", unit = "" } = document.body.dataset;
const isAgenda = location.pathname === "/agenda";
let { version = "" } = document.body.dataset;
let silence = 0;
let isStopped = false;
/** The heartbeats that have failed in a row. A tab that wakes has one, however well its computer is. */
let misses = 0;
let [changedAt, gapLookedAt] = [Date.now(), Date.now()];
/** The address that locks this session, once the page has been emptied without the server. */
let lock = "";
/** The same while the server may still answer that form. */
let locking = "";
let hasAskedForWorker = false;
const loadedAt = Date.now();
let usedAt = loadedAt;
let reportedAt = usedAt;
let chartAskedAt = 0;

/** @param {string} id @param {Document} page @returns {HTMLElement} */
const part = (id, page = document) => /** @type {HTMLElement} */ (page.getElementById(id));

/** @param {string} address @returns {Promise<Response>} */
const ask = (address, ms = ANSWER_MS) =>
  fetch(address, { headers: { "plantao-background": "1" }, redirect: "manual", signal: AbortSignal.timeout(ms) });

/** @param {string} tone @param {string} word @returns {void} */
function showServiceState(tone, word) {
  Object.assign(part("standing"), { className: `pill ${tone}`, textContent: word });
  part("silence")?.toggleAttribute("hidden", tone !== "mute");
  document.body.classList.toggle("silent", tone === "mute");
  isStopped = tone === "mute" || (tone === "bad" && person !== "");
  raise({ computer: isStopped ? (tone === "mute" ? "silent" : "down") : "" });
  follow(isStopped ? "stopped" : "answers");
}

/** Every page follows the banner and the counts in the menu, also one with a form. @param {Beat} beat @returns {void} */
function showFrame({ banner, door: hasGateway, pending, privacy, protection, copies }) {
  const isUnfit = Boolean(hasGateway && document.documentElement.dataset.lacks);
  raise({ browser: isUnfit && person ? "unfit" : "" });
  if (banner !== undefined) followHeartbeat(banner);
  if (pending === undefined) return;
  const link = part("pending");
  link.dataset.count = String(pending);
  link.textContent = pending > 0 ? `Pendências · ${pending}` : "Pendências";
  link.hidden = pending === 0 && !link.hasAttribute("aria-current");
  showTasks("privacy", "Privacidade", privacy);
  showTasks("protection", "Proteção", protection);
  showTasks("copies", "Cópias", copies ?? 0);
  const requests = document.getElementById("copies");
  if (requests) requests.hidden = copies === null && !requests.hasAttribute("aria-current");
}

/** @param {string} id @param {string} title @returns {void} */
function showTasks(id, title, count = 0) {
  const tab = document.getElementById(id);
  if (!tab) return;
  tab.dataset.count = String(count);
  tab.textContent = count ? `${title} · ${count}` : title;
}

/** @returns {HTMLElement | null} */
const chartTop = () => document.querySelector("[data-digest]:not([data-digest=''])");

/** Makes a heartbeat check the open chart. After a change that is an audited read, so a hidden tab waits. @returns {string} */
function chartField() {
  const top = chartTop();
  if (!top || document.hidden || performance.now() - chartAskedAt < CHART_MS) return "";
  chartAskedAt = performance.now();
  return `&prontuario=${top.dataset.chart}&visto=${top.dataset.seen}`;
}

/** An outdated chart keeps its warnings and denies nothing. A reload is an audited read, so the person decides. @param {Beat} beat @returns {void} */
function followChart({ chart }) {
  const top = chartTop();
  if (!top || !chart) return;
  top.dataset.seen = chart.version;
  if (chart.digest === top.dataset.digest) return;
  top.dataset.digest = "";
  for (const line of top.querySelectorAll(":scope > :is(.mute, .question)")) line.remove();
  top.prepend(/** @type {HTMLTemplateElement} */ (part("outdated")).content);
}

/** A gap can end without a new version. The waits double, because each look is an audited read. @returns {boolean} */
function isGapDue() {
  if (!document.querySelector("[data-gap]")) return false;
  const now = Date.now();
  if (now - gapLookedAt < Math.max(RETRY_MS, gapLookedAt - changedAt)) return false;
  gapLookedAt = now;
  return true;
}

/** The value of `data-live` says what a page's content follows. @param {Beat} beat @returns {boolean} */
function isOutdatedBy(beat) {
  const hasNewServiceState = part("standing").textContent !== beat.word;
  switch (document.querySelector("[data-live]")?.getAttribute("data-live")) {
    case "":
      if (beat.version === version) return isGapDue();
      changedAt = gapLookedAt = Date.now();
      return true;
    case "standing":
      return hasNewServiceState;
    case "pending":
      return hasNewServiceState || part("pending").dataset.count !== String(beat.pending);
    case "work":
      return true;
    default:
      return false;
  }
}

/** @returns {void} */
function expectAnswer() {
  clearTimeout(silence);
  silence = window.setTimeout(() => showServiceState("mute", "Sem informação"), SILENCE_MS);
}

/** Replaces only the parts that differ, so a date that somebody is typing stays. @returns {Promise<void>} */
async function refresh() {
  const answer = await ask(location.href);
  // The person is locked, no node is left, or this address cannot be loaded again. Only a heartbeat tells whether the server is down.
  if (answer.status >= 500) throw new Error(answer.statusText);
  if (!answer.ok) return;
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  const [old, fresh] = [part("content"), part("content", page)];
  followContent(page);
  const known = new Set([...old.querySelectorAll("a")].map((card) => card.dataset.id));
  for (const card of fresh.querySelectorAll("a")) if (!known.has(card.dataset.id)) card.classList.add("new");
  if (old.children.length !== fresh.children.length) return old.replaceWith(fresh);
  const focused = document.activeElement?.getAttribute("data-id");
  [...fresh.children].forEach((child, at) => {
    const former = old.children[at];
    if (former.isEqualNode(child) || former.querySelector(".more[open]")) return;
    const { scrollLeft, scrollTop } = former;
    former.replaceWith(child);
    child.scrollTo(scrollLeft, scrollTop);
  });
  if (focused) /** @type {HTMLElement | null} */ (old.querySelector(`[data-id="${focused}"]`))?.focus({ preventScroll: true });
}

/** A browser that does not trust the certificate refuses the worker, and *Posso atender?* says so.
 * @param {boolean | null} isGatewayEnabled @returns {Promise<void>} */
async function keepWorker(isGatewayEnabled) {
  const workers = navigator.serviceWorker;
  if (document.documentElement.dataset.lacks) return;
  if (isGatewayEnabled === false && workers?.controller) {
    await (await workers.getRegistration())?.unregister();
    await caches.delete("door");
  } else if (isGatewayEnabled && person && !hasAskedForWorker) {
    hasAskedForWorker = true;
    await workers?.register("/door.js").catch(() => {});
  }
}

/** Browsers end a heartbeat when a click leaves the page, so its failure proves nothing. @returns {Promise<number>} */
async function confirmSilence() {
  misses++;
  follow(isStopped ? "stopped" : "missed");
  if ((await question()) !== "serves") {
    lock ||= locking;
    offerUnlockCode();
  } else if (isLeaving()) expectAnswer();
  return RETRY_MS;
}

/** A locked computer serves as little as a silent one, but staff can open it. @returns {Promise<void>} */
async function offerUnlockCode() {
  const isLocked = await ask("/cartao/icon.svg", LOCK_PROBE_MS).then(({ headers }) => headers.has("plantao-locked"), () => false);
  // Until the page admits silence, a worker may still find the gateway.
  const needsUnlockCode = isLocked && (!hasWorker() || document.body.classList.contains("silent"));
  raise({ lock: needsUnlockCode ? "card" : "" });
  if (needsUnlockCode && ["/", "/entrar"].includes(location.pathname)) go("/cartao?aberto", "replace");
}

/** @returns {Promise<void>} */
async function heartbeat() {
  const answer = await ask(`${person ? "/presenca" : "/pulso"}?versao=${version}&pessoa=${person}&unidade=${unit}${chartField()}`);
  if (answer.status === 401) {
    document.body.replaceChildren();
    go(isAgenda ? `/entrar?volta=${encodeURIComponent(location.pathname + location.search)}` : "/entrar", "replace");
    return new Promise(() => {});
  }
  /** @type {Beat} */
  const beat = await answer.json();
  misses = 0;
  raise({ lock: "" });
  if (lock) {
    await fetch(lock, { method: "POST", redirect: "manual" });
    go("/entrar", "replace");
    return new Promise(() => {});
  }
  // A bookmark reaches the gateway without the gateway token, and its sign-in form must not count as a lock.
  if (beat.unlocked && location.pathname === "/entrar" && !document.referrer.startsWith(location.origin)) {
    const wanted = new URLSearchParams(location.search).get("volta");
    go(wanted?.startsWith("/agenda?") ? wanted : "/inicio", "replace");
  }
  keepWorker(beat.door);
  followChart(beat);
  const isOutdated = isOutdatedBy(beat);
  // Each refresh of an agenda is an audited read, so a hidden tab waits until somebody looks.
  if (isOutdated && document.hidden) await pause(RETRY_MS);
  else {
    if (isOutdated) await refresh();
    version = beat.version;
    showServiceState(beat.tone, beat.word);
    showFrame(beat);
  }
  expectAnswer();
}

/** @returns {Promise<never>} */
async function keepPulsing() {
  for (;;) await pause(await heartbeat().then(() => PAUSE_MS, confirmSilence));
}

/** @returns {number} */
const idleMs = () => Number(document.body.dataset.idleSeconds) * 1_000;

/** Typing counts as use. A request without the background header tells the server. @returns {void} */
function reportUse() {
  usedAt = Date.now();
  if (!person || usedAt - reportedAt < Math.min(idleMs() / 5, REPORT_MS)) return;
  reportedAt = usedAt;
  fetch(`/presenca?pessoa=${person}&unidade=${unit}`).catch(() => {});
}

/** @returns {void} */
function hidePatients() {
  document.body.classList.add("emptied");
  part("content").replaceChildren();
  for (const other of document.querySelectorAll("#unsaved, .find, dialog")) other.remove();
}

/** A printout gets the time of printing, by the unit's clock, and each sheet names the clinic and its subject. @returns {void} */
function signPrintout() {
  const time = /** @type {HTMLTimeElement | null} */ (document.querySelector(".letterhead time"));
  if (!time) return;
  const printedAt = new Date(Date.parse(`${time.dateTime}Z`) + Date.now() - loadedAt);
  time.textContent = printedAt.toLocaleString("pt-BR", { timeZone: "UTC", dateStyle: "short", timeStyle: "short" }).replace(",", "");
  const names = [".letterhead b", "#content h1"].map((selector) => document.querySelector(selector)?.textContent?.trim().slice(0, 80));
  document.documentElement.style.setProperty("--footer", `"${CSS.escape([...names, time.textContent].filter(Boolean).join(" · "))}"`);
}

/** A silent server cannot lock an idle page. The agenda stays: the clinic works from it meanwhile. @returns {void} */
function clearIfIdle() {
  const leftMs = !isAgenda && misses > 1 && document.body.classList.contains("silent") ? idleMs() - (Date.now() - usedAt) : Infinity;
  if (leftMs < 0) lock ||= "/trocar";
  if (lock) hidePatients();
  raise({ session: lock ? "locked" : leftMs < Math.min(IDLE_WARNING_MS, idleMs() / 2) ? "idle" : "" });
}

addEventListener("click", ({ target }) => target === part("print") && print());
addEventListener("beforeprint", signPrintout);
addEventListener("input", reportUse);
addEventListener("pointerdown", () => isStopped && reportUse());
addEventListener("locking", (event) => {
  locking = /** @type {CustomEvent<string>} */ (event).detail;
  hidePatients();
  // A page that is down still answers, and nothing else would lock its session.
  if (isStopped || misses > 0) lock = locking;
});
// Today opens at the professional's next patient, or else at the present hour. After a check-in, a day returns to where it was.
const now = /** @type {HTMLElement | null} */ (document.querySelector(".slot.next") ?? document.querySelector(".now"));
const day = part("content").querySelector("h1")?.textContent;
const scrolled = sessionStorage.day === day ? Number(sessionStorage.scroll) : (now?.offsetTop ?? 0) - PAST_PIXELS;
document.querySelector(".grid")?.scrollTo(sessionStorage.day === day ? Number(sessionStorage.across) : 0, scrolled);
for (const chosen of document.querySelectorAll(".slot.changed, .slot.next, main nav:is(.chips, .tabs) [aria-current]")) {
  chosen.scrollIntoView({ block: "nearest", inline: "nearest" });
}
(document.querySelector(".day .next") ?? document.querySelector(".day .changed"))?.scrollIntoView({ block: "center" });
addEventListener("pagehide", ({ persisted }) => {
  const grid = document.querySelector(".grid");
  if (grid) Object.assign(sessionStorage, { day, scroll: grid.scrollTop, across: grid.scrollLeft });
  if (persisted) hidePatients();
});
// A bookmark may name no unit. From now on this tab keeps its own, whatever other tabs choose.
const address = new URL(location.href);
if (unit && address.searchParams.get("unidade") !== unit) {
  address.searchParams.set("unidade", unit);
  history.replaceState(null, "", address);
}
// A search is posted to keep names out of the history. Going back to it shows the empty form.
if (["/pacientes", "/paciente", "/juntar", "/privacidade/paciente"].includes(location.pathname)) history.replaceState(null, "", location.href);
// A reload must not allow a computer again that somebody has blocked since.
if (location.pathname === "/protecao") history.replaceState(null, "", location.href);
// The back button must not bring the last person's page out of the browser's memory.
addEventListener("pageshow", ({ persisted }) => persisted && go("", "reload"));

// Only a request that a script makes can tell the page which browser this is.
if (location.pathname === "/" && hasWorker()) refresh().catch(() => {});

expectAnswer();
setInterval(clearIfIdle, RETRY_MS);
keepPulsing();
