// Adds photographs without leaving the page. Each is held at once (held.js). With a consent it goes to the server by itself, and
// otherwise it waits in the form until the person records one.

import { held, hold, newName, patientOf, release } from "./held.js";
import { LAST, element, recovered, registrations } from "./tab.js";
import { ask } from "./unsaved.js";
import { sendFile, showProblem, whileSending } from "./upload.js";

/** @typedef {import("./held.js").Photo & {tile: HTMLElement, isHeld: boolean, wasQuestioned?: boolean}} Waiting */

const WAITING_MAX = 60;
const PREVIEW_PIXELS = 240;
const REFRESH_MS = 30_000;

const form = /** @type {HTMLFormElement} */ (document.getElementById("camera"));
const { patient = "", page = "" } = form.dataset;
const notice = { kind: "photo", patient, about: document.querySelector("#content h1")?.textContent ?? "" };
const loadedAt = Date.now();
/** @type {Set<Waiting>} */
const waiting = new Set();
/** When each file was first chosen. With the same time, choosing it again stores nothing twice. @type {Map<string, number>} */
const chosenAt = new Map();
let isSending = false;
/** The signed term is held as one more photograph, under its own name. */
let termName = newName(`${patient}-termo`);
/** It waits until a photograph has taken it to the server, also when its field has gone. @type {File | undefined} */
let term;

/** @param {string} selector @returns {HTMLInputElement} */
const field = (selector) => /** @type {HTMLInputElement} */ (form.querySelector(selector));
const hasConsent = () => !field("[name=assinado]");

/** @returns {void} */
function showCount() {
  field(".count").textContent = waiting.size === 1 ? "1 foto não salva" : `${waiting.size} fotos não salvas`;
  form.classList.toggle("has-photos", waiting.size > 0);
  // After the lock, drafts.js returns to this page.
  const [first] = waiting;
  if (first && !sessionStorage.getItem(sessionStorage.getItem(LAST) ?? "")) sessionStorage.setItem(LAST, first.name);
}

/** @param {Waiting} photo @returns {Promise<void>} */
async function remove(photo) {
  waiting.delete(photo);
  photo.tile.remove();
  showCount();
  await Promise.all([release(photo.name), waiting.size === 0 && dropTerm()]);
}

/** @returns {Promise<void>} */
function dropTerm() {
  term = undefined;
  showTerm();
  return release(termName);
}

/** Once there is a consent, the form has no field for the term. @returns {void} */
function showTerm() {
  form.querySelector(".tray .term")?.remove();
  if (!term || !hasConsent()) return;
  const tile = element("li", { className: "term" }, element("span", { className: "blank" }, term.name), "Termo assinado");
  tile.append(discardButton(term.name, "Descartar este termo?", dropTerm));
  field(".tray").append(tile);
}

/** @param {string} name @param {string} question @param {() => void} discard @returns {HTMLElement} */
const discardButton = (name, question, discard) =>
  element("button", { type: "button", ariaLabel: `Descartar ${name}`, onclick: () => ask(question, [], "Descartar", discard) }, "✕");

/** @returns {Promise<unknown>} */
function holdTerm() {
  [term] = field("[name=termo]").files ?? [];
  const ticked = ["assinado", "finalidade"].filter((name) => field(`[name=${name}]`).checked);
  return term ? hold({ name: termName, file: term, values: ticked.map((name) => [name, "1"]) }, notice) : release(termName);
}

/** @param {import("./held.js").Photo} signed @returns {void} */
function restoreTerm({ name, file, values }) {
  [termName, term] = [name, file.size > 0 ? file : undefined];
  if (hasConsent()) return showTerm();
  const chosen = new DataTransfer();
  if (term) chosen.items.add(term);
  field("[name=termo]").files = chosen.files;
  for (const [box] of values) field(`[name=${box}]`).checked = true;
}

/** A canvas needs no exception from the content security policy. @param {Waiting} photo @returns {Promise<void>} */
async function preview({ file, tile }) {
  const picture = await createImageBitmap(file, { resizeWidth: PREVIEW_PIXELS }).catch(() => undefined);
  if (!picture) return;
  const canvas = element("canvas", { width: picture.width, height: picture.height });
  canvas.getContext("2d")?.drawImage(picture, 0, 0);
  tile.firstElementChild?.replaceWith(canvas);
}

/** @param {import("./held.js").Photo} taken @param {boolean} isHeld @returns {Waiting} */
function add(taken, isHeld) {
  const photo = { ...taken, isHeld, tile: element("li", {}) };
  const caption = field(`[data-kind=${new Map(taken.values).get("tipo")}]`).parentElement?.textContent?.trim() ?? "";
  const discard = discardButton(taken.file.name, "Descartar esta foto?", () => remove(photo));
  photo.tile.append(element("span", { className: "blank" }, taken.file.size ? taken.file.name : "Foto ilegível"), caption, discard);
  field(".tray").append(photo.tile);
  waiting.add(photo);
  showCount();
  return photo;
}

/** @param {HTMLInputElement} input @returns {Promise<void>} */
async function take(input) {
  const files = [...(input.files ?? [])];
  input.value = "";
  if (waiting.size + files.length > WAITING_MAX) {
    return showProblem(form, { what: `Só ${WAITING_MAX} fotos podem esperar de cada vez.`, fix: "Estas não entraram. Escolha menos fotos." });
  }
  // They speak of an earlier save.
  field("#photos-saved").replaceChildren();
  document.getElementById("saved")?.remove();
  const photos = files.map((file) => {
    const same = `${file.size} ${file.name}`;
    // By the server's clock, which the browser's need not match.
    chosenAt.set(same, chosenAt.get(same) ?? Number(field("[name=agora]").value) + Date.now() - loadedAt);
    const typed = Object.fromEntries(["novo", "juntos", "data", "observacao"].map((name) => [name, field(`[name=${name}]`).value]));
    const values = Object.entries({ ...typed, tipo: input.dataset.kind ?? "", agora: String(chosenAt.get(same)) });
    return add({ name: newName(patient), file, values }, false);
  });
  // A date or a remark is about the photographs that were chosen with it, and never about the next ones.
  for (const name of ["data", "observacao"]) field(`[name=${name}]`).value = "";
  if (!hasConsent()) field(".waiting").scrollIntoView({ block: "nearest" });
  await Promise.all(photos.map(async (photo) => (photo.isHeld = await hold(photo, notice))));
  if (!hasConsent() && photos.some(({ isHeld }) => !isHeld)) {
    showProblem(form, { what: "O navegador não conseguiu guardar todas as fotos.", fix: "Salve-as antes de sair desta página, e não as apague do aparelho." });
  }
  await proceed(photos);
}

/** @param {Waiting[]} photos @returns {Promise<void>} */
async function proceed(photos) {
  if (hasConsent()) send();
  for (const photo of photos) await preview(photo);
}

/** Takes over the parts with `data-photos` from the server, and leaves the note alone. @param {string} query @returns {Promise<boolean>} */
async function refresh(query) {
  const html = await fetch(page + query, { signal: AbortSignal.timeout(REFRESH_MS) }).then((answer) => answer.text()).catch(() => "");
  const parts = new DOMParser().parseFromString(html, "text/html").querySelectorAll("[data-photos]");
  for (const fresh of parts) {
    // The `id` of a form is its field of that name.
    const old = document.getElementById(fresh.getAttribute("id") ?? "");
    if (!old?.isEqualNode(fresh)) old?.replaceChildren(...fresh.childNodes);
  }
  return parts.length > 0;
}

/** A photograph that the server refuses stays, and does not hold up the others. @returns {Promise<void>} */
async function send() {
  if (isSending || waiting.size === 0) return;
  isSending = true;
  const [tried, body] = [new Set(), new FormData(form)];
  if (term) body.set("termo", term);
  let [next, saved] = ["", 0];
  /** @type {import("./upload.js").Answer | undefined} */
  let problem;
  await whileSending(form, async () => {
    for (const photo of waiting) {
      tried.add(photo);
      for (const [name, value] of photo.values) body.set(name, value);
      body.set("paciente", patientOf(photo.name));
      const answer = await sendFile(form, body, photo.file, saved + waiting.size > 1 ? ` ${tried.size} de ${saved + waiting.size}` : "");
      if (!answer.next) {
        photo.wasQuestioned ||= answer.separated;
        problem ??= { ...answer, what: `${photo.file.name}: ${answer.what}` };
        continue;
      }
      // If one only waits in this unit, the confirmation must not call them all safe.
      if (!next.includes("provisorio=")) next = answer.next;
      saved++;
      // The consent and its signed term have gone with the first photograph.
      for (const name of ["assinado", "termo"]) body.delete(name);
      await Promise.all([dropTerm(), remove(photo)]);
    }
    const confirmation = new URL(next.replace("quantos=1", `quantos=${saved}`) || form.action, location.href);
    // The answer names the photograph's registration, which may have been separated from this page's.
    confirmation.searchParams.set("paciente", patient);
    // After a refusal too, because the consent may have been revoked.
    const isFresh = await refresh(confirmation.search);
    if (!isFresh) problem ??= { what: "O envio terminou, mas a página não se atualizou.", fix: "Confira em Fotos antes de apagar algo do aparelho." };
  });
  isSending = false;
  showTerm();
  if (problem) showProblem(form, problem);
  if (hasConsent() && [...waiting].some((photo) => !tried.has(photo))) send();
}

form.addEventListener("change", ({ target }) => {
  const input = /** @type {HTMLInputElement} */ (target);
  if (input.dataset.kind) take(input);
  else if (input.closest("#photos-consent")) holdTerm();
  else if (["data", "observacao"].includes(input.name) && !isSending) {
    for (const photo of waiting) {
      photo.values = [...new Map(photo.values).set(input.name, input.value)];
      hold(photo, notice);
    }
  }
});
form.addEventListener("click", ({ target }) => {
  if (!(target instanceof HTMLInputElement) || !target.dataset.kind) return;
  // Some phones offer only the gallery for several files.
  const usesCamera = matchMedia("(pointer: coarse)").matches && field("[value=camera]").checked;
  Object.assign(target, { multiple: !usesCamera, accept: usesCamera ? "image/*" : "image/*,.dcm" });
  if (usesCamera) target.setAttribute("capture", "environment");
  else target.removeAttribute("capture");
  // This counts as use, so the page does not lock behind the open camera.
  form.dispatchEvent(new Event("input", { bubbles: true }));
});
form.addEventListener("submit", (event) => {
  event.preventDefault();
  // Only this button saves a photograph that was taken before a separation, and only after the server has asked whose it is.
  const questioned = [...waiting].filter(({ wasQuestioned }) => wasQuestioned && !isSending);
  for (const photo of questioned) photo.values = [...new Map(photo.values).set("juntos", field("[name=juntos]").value)];
  send();
});
addEventListener("beforeunload", (event) => {
  if (form.isConnected && [...waiting].some(({ isHeld }) => !isHeld)) event.preventDefault();
});
recovered.then(async () => {
  const photos = [];
  for (const id of registrations) {
    const terms = await held(`${id}-termo`);
    terms.forEach(restoreTerm);
    // The signed term goes with the first photograph, so that one must be of the same registration.
    if (terms.length > 0) photos.unshift(...(await held(id)));
    else photos.push(...(await held(id)));
  }
  await proceed(photos.map((photo) => add(photo, true)));
});
