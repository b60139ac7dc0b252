// Sends the files of a form one by one, with progress. After a failure the form stays as it is, and sending it again
// stores nothing twice. Without this script the browser sends the form whole.

import { go, hasWorker } from "./tab.js";

const BYTES_MAX = 2 ** 31;
/** No phone's photograph is larger. */
const IN_MEMORY_BYTES_MAX = 64 * 2 ** 20;
const MEGABYTE = 1_000_000;
const CUT_OFF = { what: "A conexão caiu durante o envio.", fix: "Não apague o arquivo. Confira o Wi-Fi e salve de novo." };
const LOCKED = { what: "A página foi bloqueada ou não permite este envio.", fix: "Entre de novo e repita." };

/** The page's answer: where to go next, or a problem. @typedef {{next?: string, what?: string, fix?: string, code?: number, help?: string, separated?: boolean}} Answer */

let isSending = false;
/** @type {XMLHttpRequest | undefined} */
let current;

/** @param {ParentNode} parent @param {string} selector @returns {HTMLElement} */
const find = (parent, selector) => /** @type {HTMLElement} */ (parent.querySelector(selector));

/**
 * `fetch` tells nothing about the progress of an upload.
 * @param {string} address @param {FormData} body @param {(sent: number, total: number) => void} onProgress
 * @param {string} route door.js leaves a "local" upload alone, even if it has only just woken.
 * @returns {Promise<Answer>}
 */
function post(address, body, onProgress, route) {
  return new Promise((done) => {
    const request = new XMLHttpRequest();
    request.open("POST", address);
    request.responseType = "json";
    request.setRequestHeader("plantao-upload", route);
    request.upload.addEventListener("progress", ({ loaded, total }) => onProgress(loaded, total));
    request.addEventListener("load", () => done(request.getResponseHeader("plantao-locked") ? CUT_OFF : (request.response ?? LOCKED)));
    for (const type of ["error", "abort"]) request.addEventListener(type, () => done(CUT_OFF));
    current = request;
    request.send(body);
  });
}

/**
 * With the gateway's worker, a file whose computer has stopped goes to another unit. The question for the route waits for that switch.
 * @param {string} address @param {FormData} body @param {(sent: number, total: number) => void} onProgress
 * @returns {Promise<Answer>}
 */
async function postAnywhere(address, body, onProgress) {
  if (!hasWorker()) return post(address, body, onProgress, "local");
  /** @type {Answer} */
  let answer = CUT_OFF;
  for (let tries = 0; tries < 3 && (answer === CUT_OFF || answer === LOCKED); tries++) {
    const asked = await fetch("/icon.svg").catch(() => undefined);
    if (!asked?.ok) break;
    answer = await post(address, body, onProgress, asked.headers.get("plantao-route") ?? "local");
  }
  return answer;
}

/** Safari can send an empty body for a file that lies on the disk. @param {FormData} body @returns {Promise<FormData>} */
async function inMemory(body) {
  const copy = new FormData();
  for (const [name, value] of body) {
    const isSmallFile = value instanceof File && value.size > 0 && value.size <= IN_MEMORY_BYTES_MAX;
    copy.append(name, isSmallFile ? await value.arrayBuffer().then((bytes) => new File([bytes], value.name, value), () => value) : value);
  }
  return copy;
}

/** @param {HTMLFormElement} form @param {string} which @param {number} sent @param {number} total @returns {void} */
function showProgress(form, which, sent, total) {
  const megabytes = (/** @type {number} */ bytes) => (bytes / MEGABYTE).toLocaleString("pt-BR", { maximumFractionDigits: 1 });
  Object.assign(find(form, "progress"), { max: total, value: sent });
  find(form, ".progress p").textContent =
    sent < total ? `Enviando${which}: ${megabytes(sent)} de ${megabytes(total)} MB` : `Guardando${which}…`;
}

/** @param {HTMLFormElement} form @param {FormData} body @param {File} file @param {string} which @returns {Promise<Answer>} */
export async function sendFile(form, body, file, which) {
  if (file.size > BYTES_MAX) return { what: "O arquivo tem mais de 2 GiB.", fix: "Divida-o em partes." };
  body.set("arquivo", file);
  showProgress(form, which, 0, file.size || 1);
  return postAnywhere(form.action, await inMemory(body), (sent, total) => showProgress(form, which, sent, total));
}

/** @param {HTMLFormElement} form @returns {Promise<Answer>} */
async function send(form) {
  const body = new FormData(form);
  const files = /** @type {File[]} */ (body.getAll("arquivo"));
  // The files go one by one, and the first may save a consent.
  const empty = files.find((file) => file.name && file.size === 0);
  if (empty) return { what: `${empty.name}: O arquivo está vazio.`, fix: "Nada foi guardado. Escolha outro." };
  let next = "";
  for (const [at, file] of files.entries()) {
    const answer = await sendFile(form, body, file, files.length > 1 ? ` ${at + 1} de ${files.length}` : "");
    if (!answer.next) {
      const saved = at > 0 ? ` Já guardados: ${at} de ${files.length}.` : "";
      return { ...answer, what: files.length > 1 ? `${file.name}: ${answer.what}` : answer.what, fix: answer.fix + saved };
    }
    // If one file only waits in this unit, the confirmation must not call them all safe.
    if (!next.includes("provisorio=")) next = answer.next.replace("quantos=1", `quantos=${files.length}`);
  }
  return { next };
}

/** @template T @param {HTMLFormElement} form @param {() => Promise<T>} work @returns {Promise<T>} */
export function whileSending(form, work) {
  const progress = find(form, ".progress");
  // live.js takes input for use. Without it, the page would lock in the middle of a long upload.
  const staying = setInterval(() => form.dispatchEvent(new Event("input", { bubbles: true })), 1_000);
  [progress.hidden, find(form, "[role=alert]").hidden] = [false, true];
  return work().finally(() => {
    clearInterval(staying);
    progress.hidden = true;
  });
}

/** @param {HTMLFormElement} form @param {Answer} answer @returns {void} */
export function showProblem(form, { what = "", fix = "", code, help, separated }) {
  // The person now knows whose chart this is, so the next attempt saves.
  if (separated) find(form, "[name=juntos]").setAttribute("value", "");
  const problem = find(form, "[role=alert]");
  find(problem, "strong").textContent = what;
  find(problem, "p").textContent = fix;
  if (code) {
    const link = help ? { href: help, target: "_blank", rel: "noreferrer" } : {};
    find(problem, "p").append(" ", Object.assign(document.createElement("a"), { textContent: `PLT-${code}` }, link));
  }
  problem.hidden = false;
  problem.scrollIntoView({ block: "nearest" });
}

addEventListener("submit", async (event) => {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.enctype !== "multipart/form-data" || event.defaultPrevented) return;
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  const answer = await whileSending(form, () => send(form));
  isSending = false;
  if (answer.next) return go(answer.next);
  showProblem(form, answer);
  event.submitter?.removeAttribute("aria-busy");
});
navigator.serviceWorker?.addEventListener("message", ({ data }) => data.route === "door" && data.desk !== "rehearsal" && current?.abort());
