// The functions that our scripts call and that some browsers lack. The server puts this file in front of support.js and door.js.
// Old browsers must be able to read it, so it uses only the syntax of 2019.

// oxlint-disable-next-line no-unused-vars -- The file that follows uses it.
const NEEDS = {
  /** Without one of these, the page works as it does without scripts. */
  page: [
    "AbortController", "AbortSignal.timeout", "Array.prototype.at", "Blob.prototype.arrayBuffer", "CSS.escape", "DataTransfer",
    "Element.prototype.replaceChildren", "Element.prototype.toggleAttribute", "HTMLDialogElement.prototype.showModal",
    "HTMLFormElement.prototype.requestSubmit", "Object.fromEntries", "String.prototype.replaceAll", "SubmitEvent", "createImageBitmap",
    "fetch", "performance.getEntriesByType", "sessionStorage.setItem",
  ],
  /** The same for drafts. Browsers offer these only under HTTPS, and nobody signs in without it. */
  secure: ["crypto.randomUUID", "crypto.subtle.encrypt"],
  /** Without one of these, the browser gets no worker. */
  worker: [
    "AbortController", "AbortSignal.any", "AbortSignal.timeout", "Object.fromEntries", "Response.error",
    "Response.json", "Response.redirect", "String.prototype.replaceAll", "caches.open",
  ],
  /** @param {string[]} paths @returns {boolean} */
  areMet(paths) {
    try {
      return paths.every((path) => typeof path.split(".").reduce((owner, name) => owner[name], Object(self)) === "function");
    } catch {
      return false;
    }
  },
};
