// Lists a person's unsaved work above every page, and asks before they sign out or finish a visit without it.

import { OWN, asMain, draftKey, element, forget, listed, load } from "./tab.js";

/** The items of one kind about one subject. @typedef {{kind: string, about: string, patient: string, address: string, names: string[]}} Group */

/** @type {Record<string, [string, string]>} */
const KINDS = {
  note: ["evolução não salva", "evoluções não salvas"],
  correction: ["correção não salva", "correções não salvas"],
  photo: ["foto não salva", "fotos não salvas"],
  text: ["texto não salvo", "textos não salvos"],
};

/** @type {Group[]} */
let groups = [];
/** The button that the open question is about. @type {HTMLElement | undefined} */
let waiting;
let isAnswered = false;

/** @param {Group} group @returns {HTMLElement} */
function linkTo({ kind, about, address, names }) {
  // camera.js holds a signed term beside its photographs.
  const count = names.filter((name) => !name.includes("-termo:")).length || 1;
  return element("a", { href: address }, `${count} ${KINDS[kind][count > 1 ? 1 : 0]}: `, element("bdi", {}, about));
}

/** @returns {Promise<Group[]>} */
async function read() {
  /** @type {Map<string, Group>} */
  const found = new Map();
  for (const name of listed().filter((one) => one.startsWith(OWN))) {
    const item = await load(name);
    if (!item?.notice) continue;
    const key = item.file ? item.notice.patient : name;
    found.set(key, { ...item.notice, address: item.address, names: [...(found.get(key)?.names ?? []), name] });
  }
  return [...found.values()];
}

/** @param {string} title @param {Node[]} lines @param {string} caption @param {() => void} proceed @returns {void} */
export function ask(title, lines, caption, proceed) {
  const dialog = element("dialog", { id: "question", className: "card", ariaLabel: title, onclose: () => dialog.remove() });
  const back = element("button", { className: "primary", autofocus: true, onclick: () => dialog.close() }, "Voltar");
  const on = element("button", { className: "danger" }, caption);
  on.addEventListener("click", () => {
    dialog.close();
    proceed();
  });
  dialog.append(element("h2", {}, title), ...lines, element("p", { className: "bar" }, back, on));
  document.querySelector("main")?.append(dialog);
  dialog.showModal();
  waiting = undefined;
}

/** @param {Group} group @returns {HTMLElement} */
function row(group) {
  const onclick = () => ask("Descartar sem salvar?", [linkTo(group)], "Descartar", async () => {
    const drop = group.kind === "photo" ? (await import("./held.js")).release : forget;
    for (const name of group.names) drop(name);
  });
  const hint = group.kind === "photo" ? [element("span", {}, "O envio só continua na página do paciente.")] : [];
  return element("p", { className: "note warn recovered" }, linkTo(group), ...hint, element("button", { type: "button", onclick }, "Descartar…"));
}

/** What this button would leave unsaved. `data-finishes` names the patient of a visit. @param {HTMLElement} button @returns {Group[]} */
function leftBy(button) {
  const [{ finishes }, own] = [button.dataset, OWN + button.closest("form")?.dataset.draft];
  return groups.filter(({ patient, names }) => (!finishes || asMain(patient) === asMain(finishes)) && names[0] !== own);
}

/** @param {() => string[]} here The drafts that this page's own forms show. @returns {void} */
export function showUnsaved(here) {
  const photographed = document.getElementById("camera")?.dataset.patient;
  const isElsewhere = (/** @type {Group} */ { kind, patient, names }) => (kind === "photo" ? asMain(patient) !== photographed : !here().includes(names[0]));
  let shown = "";
  async function show() {
    groups = await read();
    // The last photograph has arrived while the question was open.
    if (waiting && leftBy(waiting).length === 0) /** @type {HTMLElement | null} */ (document.querySelector("#question .danger"))?.click();
    const rows = groups.filter(isElsewhere).map(row);
    if (listed().some((name) => !name.startsWith(OWN))) {
      const text = `${draftKey ? "Um colega tem" : "Há"} trabalho não salvo nesta aba. Não a feche: ele volta para quem o fez.`;
      rows.push(element("p", { className: "note mute recovered" }, element("span", {}, text)));
    }
    // Only a change is read aloud.
    const fresh = rows.map(({ textContent }) => textContent).join();
    if (fresh !== shown) document.getElementById("unsaved")?.replaceChildren(...rows);
    shown = fresh;
  }
  addEventListener("kept", show);
  show();
}

addEventListener("click", (event) => {
  const button = /** @type {HTMLElement | null} */ (/** @type {Element} */ (event.target).closest("[data-finishes], [formaction^='/sair']"));
  if (!button || isAnswered || leftBy(button).length === 0) return;
  event.preventDefault();
  const lines = [...leftBy(button).map(linkTo), element("p", {}, "Isto só existe neste navegador, que o guarda por sete dias.")];
  ask("Falta salvar", lines, `${button.dataset.finishes ? "Concluir" : "Sair"} mesmo assim`, () => {
    isAnswered = true;
    button.click();
    isAnswered = false;
  });
  waiting = button;
});
