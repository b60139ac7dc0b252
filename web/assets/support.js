// Runs before the page's other scripts, and keeps them from a browser that lacks what they need (needs.js).
// `data-lacks` of the root element says what this browser goes without: "scripts" or "worker".

/** Without scripts, the page would lock even while somebody types, and no draft keeps that text. @returns {void} */
function lockWhenIdle() {
  const { idleSeconds, person, unit } = document.body.dataset;
  const idleMs = Number(idleSeconds) * 1000;
  let reportedAt = Date.now();
  addEventListener("input", () => {
    if (Date.now() - reportedAt < idleMs / 30) return;
    reportedAt = Date.now();
    new Image().src = `/presenca?pessoa=${person}&unidade=${unit}&versao=${reportedAt}`;
  });
  setInterval(() => {
    if (Date.now() - reportedAt < idleMs) return;
    reportedAt = Date.now();
    location.replace("/entrar");
  }, 1000);
}

/** Shows the page that a browser without scripts gets, and says why unless the banner has more important news. @returns {void} */
function showPlainPage() {
  for (const part of document.querySelectorAll("noscript")) {
    if (part.id === "idle") lockWhenIdle();
    else part.outerHTML = part.textContent;
  }
  const [banner, notice] = ["#banner:empty", "[data-when=plain]"].map((selector) => document.querySelector(selector));
  if (banner && notice) banner.append(notice);
}

if (!NEEDS.areMet(NEEDS.page.concat(isSecureContext ? NEEDS.secure : []))) {
  document.documentElement.dataset.lacks = "scripts";
  // A script that stopped halfway would be worse than none: it might hold a form back and never send it.
  document.head.append(Object.assign(document.createElement("meta"), { httpEquiv: "content-security-policy", content: "script-src 'none'" }));
  addEventListener("DOMContentLoaded", showPlainPage);
} else if (isSecureContext && !NEEDS.areMet(NEEDS.worker.concat("navigator.serviceWorker.register"))) {
  document.documentElement.dataset.lacks = "worker";
}

if (document.documentElement.dataset.lacks && navigator.serviceWorker) {
  // The worker removes itself, because only it can hand the unlocked session back to the unit's own web app first.
  navigator.serviceWorker.ready.then(({ active }) => active && active.postMessage("retire"));
}
