// Draws what board.rs reports, and sends the buttons' orders.

import { WORDS } from "./room_words.js";

/** @typedef {{fault: string, at: number, mends: boolean}} Order */
/** @typedef {{former_leader: number | null, leader: number | null, pause_ms: number, confirmed: number, readers: number[]}} Proof */
/** @typedef {{order: Order, outcome: {Ok?: Proof, Err?: string}}} Step */
/** @typedef {{reaches: (boolean[] | null)[], leader: number | null, confirmed: number, order: Order | null, fault: Order | null, events: Step[]}} State */
/** @typedef {{name: string, is_unit: boolean, address: string}} Member */
/** @typedef {{tool: string, fhir: string, page: string | null, has_manager: boolean, printed: string}} Guide */
/** @typedef {{lang: string, nodes: Member[], guide: Guide, password: string, code: string, has_browser: boolean}} Introduction */

const LOOK_MS = 200;
/** A shorter gap is the usual one between two writes. */
const PAUSE_MS_MIN = 500;

const root = document.documentElement;
/** @type {string[]} */
let names = [];
let shown = "";

/** @param {string} id @returns {HTMLElement} */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} key @param {(string | number)[]} values @returns {string} */
const say = (key, ...values) => WORDS[key][root.lang === "en" ? 0 : 1].replace(/\{(\d)\}/g, (_, at) => values[at].toLocaleString(root.lang));
/** @param {string} path @returns {Promise<boolean>} */
const press = (path) => fetch(path, { method: "POST" }).then(({ ok }) => ok, () => false);

/** @param {string} tag @param {object} properties @param {(Node | string)[]} children @returns {HTMLElement} */
function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** @param {Member} node @param {number} at @returns {HTMLElement} */
function card({ name, is_unit }, at) {
  const buttons = (is_unit ? ["plug", "cut"] : ["plug"]).map((fault) =>
    element("button", { ariaLabel: `${say(fault)}: ${names[at]}`, onclick: () => press(`/${fault}/${at}`) }, say(fault)));
  const title = element("h2", {}, names[at], element("small", {}, ` · ${say(is_unit ? "unit" : "off_site")}`));
  return element("div", { id: name, className: "card" }, title, element("p", { className: "pill" }), element("p", { className: "bar" }, ...buttons));
}

/** @param {Introduction} introduction @returns {void} */
function introduce({ lang, nodes, guide, password, code, has_browser }) {
  root.lang = ["en", "pt-BR"].find((asked) => location.search === `?lang=${asked}`) ?? lang;
  names = nodes.map(({ name }) => name[0].toUpperCase() + name.slice(1));
  for (const one of document.querySelectorAll("[data-say]")) one.textContent = say(one.getAttribute("data-say") ?? "");
  part("language").setAttribute("href", `?lang=${root.lang === "en" ? "pt-BR" : "en"}${location.hash}`);
  // The link changes the language of this page, but not of the text that the demo has sent.
  part("printed").lang = lang;
  part("network").append(...nodes.map(card));
  const tool = ["status -W", "agenda list --unit centro", "digest"].map((line) => `${guide.tool} --lang ${root.lang.toLowerCase()} ${line}`);
  const grpc = nodes.filter(({ is_unit }) => is_unit).map(({ name, address }) => `${name}: ${address}`);
  const texts = { password, code: say("code", code), tool: tool.join("\n\n"), grpc: grpc.join("\n"), fhir: guide.fhir, printed: guide.printed };
  for (const [id, text] of Object.entries(texts)) part(id).textContent = text;
  for (const link of part("staff").querySelectorAll("a")) link.href = `${guide.page}/entrar?usuario=${link.dataset.login}`;
  for (const one of document.querySelectorAll("#code, [data-say=manager]")) one.toggleAttribute("hidden", !guide.has_manager);
  part("warning").hidden = location.hash === "#trusted";
  part("start").hidden = !has_browser || part("warning").hidden;
  part("browser").onclick = async () => (await press("/browser")) || part("start").replaceChildren(say("no_browser"));
  part("rot").onclick = () => press("/rot/0");
  part("mend").onclick = () => press("/mend");
  if (!guide.page) part("staff").replaceChildren(say("no_pages"));
}

/** @param {Step} step @returns {HTMLElement} */
function report({ order: { fault, at, mends }, outcome: { Ok: proof, Err: error = "" } }) {
  if (!proof) return element("li", { className: "note bad" }, element("strong", {}, say("failed")), element("p", { lang: part("printed").lang }, error));
  const { leader, former_leader, pause_ms, confirmed, readers } = proof;
  const lines = [
    ...(leader === null || leader === former_leader ? [] : [say("took_over", names[leader])]),
    say(pause_ms < PAUSE_MS_MIN ? "flowed" : "paused", Math.ceil(pause_ms / 100) / 10),
    say("read_back", confirmed, new Intl.ListFormat(root.lang).format(readers.map((reader) => names[reader]))),
  ];
  const what = element("strong", {}, say(`${fault}_${mends ? "mended" : "done"}`, names[at]));
  return element("li", { className: "note good" }, what, ...lines.map((line) => element("p", {}, line)));
}

/** @param {State} state @returns {void} */
function drawCluster({ reaches, leader, order, fault }) {
  /** @param {number} one @param {number} other @returns {boolean} */
  const areLinked = (one, other) => Boolean(reaches[one]?.[other] && reaches[other]?.[one]);
  document.querySelectorAll("line").forEach((line, at) => line.classList.toggle("broken", !areLinked(at, (at + 1) % names.length)));
  document.querySelectorAll("#network .card").forEach((node, at) => {
    const role = at === leader ? ["good", "leader"] : ["booked", "follower"];
    const answering = names.some((_, other) => areLinked(at, other)) ? role : ["warn", "alone"];
    const [tone, word] = reaches[at] ? answering : ["bad", "silent"];
    node.className = `card ${tone}`;
    node.children[1].textContent = say(word);
    node.querySelector("button")?.classList.toggle("primary", at === leader);
  });
  for (const button of document.querySelectorAll("#network button, #hang, #rot")) button.toggleAttribute("disabled", Boolean(order || fault) || leader === null);
  part("hang").onclick = () => press(`/hang/${leader}`);
}

/** @param {State} state @returns {void} */
function drawSteps({ order, fault, events }) {
  const steps = JSON.stringify([order, events]);
  if (steps === shown) return;
  shown = steps;
  part("doing").textContent = order || events.length === 0 ? say(order ? "doing" : "first") : "";
  part("events").replaceChildren(...events.map(report));
  part("mend").hidden = !fault || order !== null;
  part("mend").textContent = fault && say(`${fault.fault}_mend`, names[fault.at]);
  if (fault) part("mend").focus();
}

/** @returns {Promise<void>} */
async function look() {
  /** @type {State | null} */
  const state = await fetch("/state").then((answer) => answer.json()).catch(() => null);
  part("ended").hidden = state !== null;
  setTimeout(look, LOOK_MS);
  if (!state) return;
  part("counter").textContent = state.confirmed.toLocaleString(root.lang);
  drawCluster(state);
  drawSteps(state);
}

fetch("/introduction").then((answer) => answer.json()).then(introduce).then(look);
