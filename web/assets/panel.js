// Books in a panel over the agenda. The panel shows the pages that a browser without scripts opens one after the other: the
// search, perhaps a registration, and the booking. A link or a form with `data-scripted` opens it.

import { question } from "./silence.js";
import { element, formFields, go } from "./tab.js";
import { ask } from "./unsaved.js";

const PAGES = ["/pacientes", "/paciente", "/agendamento"];
/** Longer than a failover, and than the worker's search for another unit. */
const ANSWER_MS = 45_000;
const UNSENT = ["O computador da unidade não está atendendo.", "Nada foi agendado. O que você digitou continua aqui."];
const UNKNOWN = ["A confirmação não chegou.", "Pode ter sido gravado. Envie de novo, sem mudar nada: isso não grava duas vezes."];

const panel = /** @type {HTMLDialogElement} */ (document.getElementById("panel"));
const [bar, problem, content] = panel.children;
/** @type {AbortController | undefined} */
let asking;

/** Tells drafts.js that the forms were saved or given up. @returns {void} */
const endDrafts = () => content.querySelectorAll("form").forEach((form) => form.dispatchEvent(new Event("done")));

/** @param {string[]} sentences @returns {void} */
function showProblem([what, fix]) {
  problem.replaceChildren(element("div", { className: "note warn", role: "alert" }, element("strong", {}, what), element("p", {}, fix)));
  panel.scrollTo(0, 0);
}

/** @param {Document} page @param {string} address @returns {void} */
function show(page, address) {
  const fresh = page.getElementById("content");
  // An error that has a page of its own must not cost the form.
  if (!fresh) return showProblem(["h1", "p"].map((tag, at) => page.querySelector(tag)?.textContent ?? UNKNOWN[at]));
  // After the lock, a draft returns on the form's own page.
  for (const form of fresh.querySelectorAll("form")) form.dataset.page = address;
  bar.querySelector("a")?.setAttribute("href", page.getElementById("help")?.getAttribute("href") ?? "");
  problem.replaceChildren(...page.querySelectorAll("main > .note.bad:not([hidden])"));
  content.replaceChildren(...fresh.children);
  // In the booking's first field, a stray key would change the day.
  content.querySelector("h1")?.setAttribute("tabindex", "-1");
  /** @type {HTMLElement | null} */ (content.querySelector("[autofocus], [name=nome]") ?? content.querySelector("h1"))?.focus();
  panel.scrollTo(0, 0);
  content.querySelector("#series")?.scrollIntoView();
}

/** @param {string} address @param {URLSearchParams | undefined} body @param {AbortSignal} signal @returns {Promise<void>} */
async function load(address, body, signal) {
  const answer = await fetch(address, { method: body ? "POST" : "GET", body, headers: { "plantao-redirect": "1" }, signal });
  const named = answer.headers.get("plantao-location");
  const { pathname, href } = new URL(named ?? address, location.href);
  if (pathname === "/" || answer.headers.has("plantao-locked")) return showProblem(UNSENT);
  if (pathname !== "/entrar" && (named || !body)) endDrafts();
  if (!PAGES.includes(pathname)) return go(href);
  if (named) return load(href, undefined, signal);
  show(new DOMParser().parseFromString(await answer.text(), "text/html"), href);
}

/** @param {Event} event @param {string} address @param {URLSearchParams} [body] @returns {Promise<void>} */
async function open(event, address, body) {
  event.preventDefault();
  if (asking) return;
  if (!panel.open) panel.showModal();
  const own = (asking = new AbortController());
  const limit = setTimeout(() => own.abort(), ANSWER_MS);
  panel.classList.add("busy");
  if (document.body.classList.contains("silent") && (await question()) !== "serves") showProblem(UNSENT);
  else await load(address, body, own.signal).catch(() => panel.open && showProblem(body?.has("novo") ? UNKNOWN : UNSENT));
  clearTimeout(limit);
  panel.classList.remove("busy");
  asking = undefined;
}

document.addEventListener("click", (event) => {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (link?.closest("[data-scripted]") && PAGES.includes(link.pathname) && !event.ctrlKey && !event.metaKey) open(event, link.href);
});
document.addEventListener("submit", (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (!form.closest("[data-scripted]")) return;
  const fields = formFields(form, event.submitter);
  if (form.method === "get") open(event, `${new URL(form.action).pathname}?${fields}`);
  else open(event, event.submitter?.getAttribute("formaction") ?? form.dataset.page ?? "", fields);
});
/** A half-typed registration is not given up by one key. @param {Event} event @returns {void} */
function close(event) {
  event.preventDefault();
  if (content.querySelector("[data-draft=paciente][data-typed]")) ask("Fechar sem cadastrar?", [], "Fechar", () => panel.close());
  else panel.close();
}

content.addEventListener("input", ({ target }) => /** @type {Element} */ (target).closest("form")?.toggleAttribute("data-typed", true));
bar.querySelector("button")?.addEventListener("click", close);
panel.addEventListener("cancel", close);
panel.addEventListener("close", () => {
  asking?.abort();
  endDrafts();
  for (const part of [problem, content]) part.replaceChildren();
});
