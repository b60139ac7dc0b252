// Keeps the banner current. banner.rs words and ranks every notice; this script only knows which of them hold now.
//
//   data-when="answer"   from the last heartbeat, and true only while the computer answers
//   data-when="always"   from the last heartbeat, and still true afterwards
//   data-when="content"  from the last time that the page's content was loaded
//   any other value      waits in #dormant until `raise` names it

import { element } from "./tab.js";

const banner = /** @type {HTMLElement} */ (document.getElementById("banner"));
/** @param {ParentNode} parent @param {string} selector @returns {HTMLElement[]} */
const all = (parent, selector) => [.../** @type {NodeListOf<HTMLElement>} */ (parent.querySelectorAll(selector))];
/** @param {HTMLElement} node @returns {HTMLElement} */
const copy = (node) => /** @type {HTMLElement} */ (node.cloneNode(true));

let ofHeartbeat = all(banner, ".note:not([data-when=content])");
let ofContent = all(banner, "[data-when=content]");
/** One state for each subject, such as the computer or the last click. @type {Record<string, string>} */
const raised = {};
let drawn = all(banner, ".note").map(({ outerHTML }) => outerHTML).join();

/** @returns {string} */
const typed = () => [...document.querySelectorAll("textarea")].map(({ value }) => value).filter(Boolean).join("\n\n");

/** @returns {void} */
function draw() {
  const states = Object.values(raised);
  const holds = (/** @type {HTMLElement} */ { dataset }) => (dataset.when ?? "").split(" ").some((state) => states.includes(state));
  const fresh = ofHeartbeat.filter(({ dataset }) => !(raised.computer || raised.lock) || dataset.when === "always");
  const rank = (/** @type {HTMLElement} */ { dataset }) => Number(dataset.rank);
  const notices = [...all(document, "#dormant .note").filter(holds), ...fresh, ...ofContent].sort((a, b) => rank(a) - rank(b)).map(copy);
  const [first, ...rest] = notices;
  const actions = all(document, "#dormant > :is(a, button)").filter((action) => holds(action) && (typed() || !action.matches("[data-copy]")));
  first?.querySelector("p")?.append(...actions.flatMap((action) => [" ", copy(action)]));
  // Only a change is read aloud.
  const wanted = notices.map(({ outerHTML }) => outerHTML).join();
  if (wanted === drawn) return;
  drawn = wanted;
  const fold = element("details", { open: Boolean(banner.querySelector("[open]")) }, element("summary", {}, `Mais ${rest.length}`), ...rest);
  banner.replaceChildren(...[first, fold].slice(0, notices.length));
  banner.classList.toggle("pinned", Boolean(raised.computer || raised.click));
}

/** @param {Record<string, string>} states By subject. An empty one ends that subject's notice. @returns {void} */
export function raise(states) {
  Object.assign(raised, states);
  draw();
}

/** @param {string} sentences Why the gateway refuses this browser, and what to do. @returns {void} */
export function showRefusal(sentences) {
  const [what, ...next] = sentences.split(". ");
  all(document, "#dormant [data-when=refused] > *").forEach((part, at) => (part.textContent = at === 0 ? `${what}.` : next.join(". ")));
  raise({ gateway: sentences && "refused" });
}

/** @param {string} html @returns {void} */
export function followHeartbeat(html) {
  ofHeartbeat = all(new DOMParser().parseFromString(html, "text/html"), ".note");
  draw();
}

/** @param {Document} page @returns {void} */
export function followContent(page) {
  ofContent = all(page, "#banner [data-when=content]");
  draw();
}

document.addEventListener("click", async (event) => {
  const button = /** @type {Element} */ (event.target);
  if (button.matches("[data-print]")) print();
  if (!button.matches("#banner [data-copy]")) return;
  const isCopied = await navigator.clipboard?.writeText(typed()).then(() => true, () => false);
  if (!isCopied) [...document.querySelectorAll("textarea")].find(({ value }) => value)?.select();
  button.textContent = isCopied ? "Texto copiado" : "Texto selecionado: tecle Ctrl+C";
});
// A printout cannot be unfolded.
for (const type of ["beforeprint", "afterprint"]) addEventListener(type, () => banner.querySelector("details")?.toggleAttribute("open", type === "beforeprint"));
