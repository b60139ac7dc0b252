// Answers a search for a patient while it is typed. Each answer is an audited read, so the question waits for a pause.

const LETTERS_MIN = 3;
const PAUSE_MS = 250;
const ANSWER_MS = 25_000;

let pause = 0;
let asking = new AbortController();

/** `data-answers` names the element for a form's answers. @param {Element | null} form @returns {HTMLElement | null} */
const answersOf = (form) => document.getElementById(form?.getAttribute("data-answers") ?? "");

/** @returns {void} */
function cancel() {
  clearTimeout(pause);
  asking.abort();
  asking = new AbortController();
}

/** It is posted, which keeps names out of addresses. @param {HTMLFormElement} form @param {HTMLElement} answers @returns {Promise<void>} */
async function suggest(form, answers) {
  const body = new URLSearchParams([...new FormData(form), ["digitando", "1"]].map(([name, value]) => [name, String(value)]));
  const own = asking;
  setTimeout(() => own.abort(), ANSWER_MS);
  const answer = fetch("/pacientes", { method: "POST", body, redirect: "manual", signal: own.signal });
  const html = await answer.then((found) => (found.ok ? found.text() : "")).catch(() => "");
  if (own !== asking) return;
  answers.replaceChildren(...new DOMParser().parseFromString(html || "<p>A busca não respondeu. Tente de novo.</p>", "text/html").body.children);
}

addEventListener("input", ({ target }) => {
  const { form, value } = /** @type {HTMLInputElement} */ (target);
  const answers = answersOf(form);
  if (!form || !answers) return;
  cancel();
  if (value.trim().length < LETTERS_MIN) answers.replaceChildren();
  else pause = window.setTimeout(() => suggest(form, answers), PAUSE_MS);
});
addEventListener("submit", cancel);

/** The list below the header's field covers the page. @returns {void} */
const closeSuggestions = () => document.getElementById("suggestions")?.replaceChildren();
for (const type of ["pointerdown", "focusin"]) {
  document.addEventListener(type, ({ target }) => /** @type {Element} */ (target).closest(".find") || closeSuggestions());
}

addEventListener("keydown", (event) => {
  if (event.key === "Escape") closeSuggestions();
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step) return;
  for (const form of document.querySelectorAll("[data-answers]")) {
    const stops = /** @type {HTMLElement[]} */ ([form.querySelector("[name=busca]"), ...(answersOf(form)?.querySelectorAll("a") ?? [])]);
    const at = stops.findIndex((stop) => stop === event.target);
    if (at < 0) continue;
    event.preventDefault();
    stops[at + step]?.focus();
  }
});

export {};
