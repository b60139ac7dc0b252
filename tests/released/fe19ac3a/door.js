// The worker of a known browser (docs/decisions/door.md). The tab never leaves its unit's address. While that computer is out of
// service, this script sends the tab's requests through the door to another unit.
//
//   local ── the page is silent or down, and the door admits this browser ─────► door
//   door  ── the page has worked for 30 s, or only the page is of use ─────────► local, after /porta/volta
//
// A locked computer counts as down. The form for its card, /cartao, is always the computer's own.
// The help, /ajuda, needs no node, so it also comes from a computer that is down or locked.
// It stores its secret, its route and one count. It stores no page, no form and no pass.

/** @typedef {"local" | "door"} Route */
/** What the unit's own page says of itself. @typedef {"works" | "usable" | "rehearsal" | "down" | "silent"} Desk */
/** @typedef {{secret: string, route: Route, waiting: string}} Stored */
/** @typedef {{method: string, path: string, headers: Headers, body?: Blob, isOurs: boolean}} Ask */

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));
/** The page fills these in. */
const SETTINGS = { door: "", contact: "" };

/** A pulse comes back within two seconds. A request that takes longer makes the worker look, and a slow one switches nothing. */
const SUSPECT_MS = 2_500;
const PROBE_MS = 1_500;
const KNOCK_MS = 6_000;
const RETRY_MS = 300;
/** For how long a person's click waits for either route. */
const PATIENCE_MS = 20_000;
const LOOK_EVERY_MS = 2_000;
const STEADY_MS = 30_000;
const REACH_MS = 3_000;
/** How long it counts that the door was reached, or was not. */
const [REACHED_FOR_MS, UNREACHED_FOR_MS] = [3_600_000, 30_000];
/** Their ids and versions make a second sending harmless. */
const REPEATABLE = ["/pacientes", "/paciente", "/agendamento", "/prontuario", "/registro", "/termos", "/fotos", "/documentos"];
/** These change who is at the desk. A second sending is harmless too. */
const OF_DESK = ["/entrar", "/trocar", "/sair"];
const PASSED_ON = ["content-type", "range", "plantao-background", "plantao-upload"];
/** @type {Record<string, string>} */
const REASONS = {
  unknown: "Este navegador não está liberado para continuar por outra unidade.",
  suspended: "O computador desta unidade foi bloqueado ou retirado da rede. A gerência precisa confirmar este navegador na página Proteção.",
  "not-needed": "O computador da unidade parece funcionar, mas este aparelho não o alcança. Confira o Wi-Fi ou o cabo.",
};

/** @type {Stored | undefined} */
let stored;
const loaded = load();
/** Only in memory, which the pulses of an open page keep alive. */
let pass = "";
/** Counts the changes of person, so that a late answer cannot bring the last person's pass back. */
let seating = 0;
/** Aborted at each switch, which frees the requests that hang on the old route. */
let leg = new AbortController();
/** @type {Desk} */
let desk = "works";
let refusal = "";
let [worksSince, lookedAt, saves, reachAgainAt] = [0, 0, 0, 0];
let isReached = false;
let isLocked = false;
/** The last look found the computer locked and the door of no use, so only the card helps. */
let needsCard = false;
/** @type {Promise<void> | undefined} */
let looking;

/** @param {number} ms @returns {Promise<void>} */
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** @returns {Promise<Stored>} */
async function load() {
  const found = await (await caches.open("door")).match("/state");
  const random = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, "0"));
  /** @type {Stored} */
  const state = found ? await found.json() : { secret: random.join(""), route: "local", waiting: "0" };
  if (!found) await save(state);
  stored = state;
  return state;
}

/** @param {Stored} state @returns {Promise<void>} */
async function save(state) {
  await (await caches.open("door")).put("/state", Response.json(state));
}

/** @param {object} message @returns {Promise<void>} */
async function tell(message) {
  for (const client of await worker.clients.matchAll()) client.postMessage(message);
}

/** Runs a request that a timeout or a switch may end, but only until its answer has begun.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} request @param {AbortSignal} signal @returns {Promise<T>} */
async function untilAnswered(request, signal) {
  const own = new AbortController();
  const abort = () => own.abort();
  signal.addEventListener("abort", abort);
  try {
    return await request(own.signal);
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

/** @param {Response} answer @param {Stored} state @returns {Promise<void>} */
async function learn({ headers }, state) {
  desk = /** @type {Desk | null} */ (headers.get("plantao-desk")) ?? desk;
  isLocked = headers.has("plantao-locked");
  const waiting = headers.get("plantao-waiting") ?? state.waiting;
  if (waiting !== state.waiting) await save(Object.assign(state, { waiting }));
}

/** Only this browser can tell whether it trusts the door's certificate, and whether its own filters let it through.
 * @returns {Promise<void>} */
async function reach() {
  reachAgainAt = Date.now() + UNREACHED_FOR_MS;
  const asking = fetch(SETTINGS.door, { method: "POST", credentials: "omit", referrerPolicy: "no-referrer", signal: AbortSignal.timeout(REACH_MS) });
  isReached = await asking.then(({ headers }) => headers.has("plantao-door"), () => false);
  if (isReached) reachAgainAt = Date.now() + REACHED_FOR_MS;
}

/** Nothing comes back from a locked computer.
 * @param {Request} request @param {Stored} state @param {AbortSignal} signal @returns {Promise<Response | undefined>} */
async function askLocal(request, state, signal) {
  const [isPulse, seat] = [request.headers.has("plantao-background"), seating];
  // *Posso atender?* says what holds now.
  if (isPulse && desk === "works" && new URL(request.url).pathname === "/") await reach();
  else if (isPulse && Date.now() > reachAgainAt) reach();
  const headers = [...request.headers, ["plantao-browser", state.secret], ["plantao-reached", isReached ? "1" : "0"]];
  signal.throwIfAborted();
  const aborted = new Promise((_, fail) => signal.addEventListener("abort", fail));
  // Only a navigation that is passed on untouched keeps the rules for cookies and origins that another site's request must meet.
  const sending = isPulse ? fetch(request.url, { headers: Object.fromEntries(headers), redirect: request.redirect, signal }) : fetch(request.clone());
  const answer = /** @type {Response} */ (await Promise.race([sending, aborted]));
  const isRefused = answer.headers.has("plantao-locked");
  if (isPulse && !isRefused && seat === seating && answer.type !== "opaqueredirect") pass = answer.headers.get("plantao-pass") ?? "";
  await learn(answer, state);
  return isRefused ? undefined : answer;
}

/** Fails unless the door has answered. The header `plantao-door` says whether the request was served.
 * @param {Ask} ask @param {Stored} state @param {AbortSignal} signal @returns {Promise<Response>} */
async function askDoor({ method, path, headers, body, isOurs }, state, signal) {
  const own = new Headers([...headers].filter(([name]) => PASSED_ON.includes(name)));
  const fields = { request: `${method} ${path}`, browser: state.secret, pass: isOurs ? pass : "", waiting: state.waiting, desk, locked: isLocked ? "1" : "0" };
  for (const [name, value] of Object.entries(fields)) own.set(`plantao-${name}`, value);
  const answer = await fetch(SETTINGS.door, { method: "POST", headers: own, body, credentials: "omit", referrerPolicy: "no-referrer", redirect: "error", signal });
  refusal = REASONS[answer.headers.get("plantao-door") ?? ""] ?? "";
  return answer;
}

/** @param {Response} answer @returns {boolean} */
const isServed = (answer) => answer.headers.get("plantao-door") === "served";

/** The door's answer as one of this origin, with the page's security headers. @param {Response} answer @returns {Response} */
function unwrap(answer) {
  const next = answer.headers.get("plantao-location");
  if (next) return Response.redirect(new URL(next, location.origin), 303);
  const headers = [...answer.headers].filter(([name]) => !name.startsWith("plantao-") && !name.startsWith("access-control-"));
  return new Response(answer.status === 204 ? null : answer.body, { status: answer.status, headers });
}

/** @param {Stored} state @returns {Promise<boolean>} */
async function doorServes(state) {
  // Without the pass, the officer would see this question as the visit of a stranger.
  const ask = { method: "GET", path: "/icon.svg", headers: new Headers(), isOurs: true };
  return askDoor(ask, state, AbortSignal.timeout(KNOCK_MS)).then(isServed, () => false);
}

/** Takes the desk back to the unit's own page, or locks it there. @param {Stored} state @returns {Promise<boolean>} */
async function comeBack(state) {
  const [headers, seat] = [{ "plantao-browser": state.secret, "plantao-pass": pass }, seating];
  const isBack = await fetch("/porta/volta", { method: "POST", headers, signal: AbortSignal.timeout(KNOCK_MS) }).then(({ ok }) => ok, () => false);
  // If the person has changed meanwhile, the next look carries the right one.
  return isBack && seat === seating;
}

/** Chooses the route. @param {Stored} state @returns {Promise<void>} */
async function choose(state) {
  const answer = await fetch("/pulso", { signal: AbortSignal.timeout(PROBE_MS) }).catch(() => undefined);
  // A proxy in front of a dead page answers too.
  if (answer?.ok || answer?.headers.has("plantao-locked")) await learn(answer, state);
  else [desk, isLocked] = ["silent", false];
  // To a browser outside the clinic, the page says nothing of itself.
  if (answer?.ok && !answer.headers.has("plantao-desk")) desk = "works";
  worksSince = desk === "works" ? worksSince || Date.now() : 0;
  const isWanted = desk === "works" || desk === "usable";
  const wasLocked = isLocked;
  needsCard = wasLocked && !(await doorServes(state));
  let switches;
  if (wasLocked) switches = state.route === "local" && !needsCard;
  else if (state.route === "local") switches = !isWanted && (await doorServes(state)) && (desk !== "rehearsal" || saves === 0);
  else {
    const isSteady = worksSince > 0 && Date.now() - worksSince > STEADY_MS && saves === 0;
    switches = (isWanted || desk === "rehearsal") && (isSteady || !(await doorServes(state))) && (await comeBack(state));
  }
  if (!switches) return;
  state.route = state.route === "local" ? "door" : "local";
  leg.abort();
  leg = new AbortController();
  await Promise.all([save(state), tell({ route: state.route, desk })]);
}

/** One look at a time. @param {Stored} state @returns {Promise<void>} */
function look(state) {
  looking ??= choose(state).finally(() => ([looking, lookedAt] = [undefined, Date.now()]));
  return looking;
}

/** A bookmark or a typed address has no page to keep. @param {Request} request @param {Ask} ask @returns {boolean} */
const goesToCard = (request, { isOurs }) => needsCard && request.mode === "navigate" && !isOurs;

/** One try on the current route. Nothing comes back if the request was certainly not served, and an error if it may have been.
 * @param {Request} request @param {Ask} ask @param {Stored} state @param {number} deadline @returns {Promise<Response | undefined>} */
async function attempt(request, ask, state, deadline) {
  const [ending, isSwitched] = [new AbortController(), leg.signal];
  const watching = setInterval(async () => {
    await look(state);
    if (goesToCard(request, ask) || (needsCard && Date.now() > deadline)) ending.abort();
    // A save or a download may take long while its route answers.
    if (desk === "silent" && Date.now() > deadline && (state.route === "local" || !(await doorServes(state)))) ending.abort();
  }, SUSPECT_MS);
  const signal = AbortSignal.any([ending.signal, isSwitched]);
  try {
    if (state.route === "local") return await untilAnswered((own) => askLocal(request, state, own), signal);
    const seat = seating;
    const answer = await untilAnswered((own) => askDoor(ask, state, own), signal);
    if (!isServed(answer)) return undefined;
    if (ask.isOurs && seat === seating) pass = answer.headers.get("plantao-pass") ?? "";
    return unwrap(answer);
  } finally {
    clearInterval(watching);
  }
}

/** @param {string} path @param {Blob | undefined} body @returns {Promise<boolean>} */
async function isRepeatable(path, body) {
  if (path !== "/prontuario" && path !== "/entrar") return [...REPEATABLE, ...OF_DESK].includes(path);
  // A code counts once, and the declaration of an emergency has no id.
  const fields = new URLSearchParams(await body?.text());
  return path === "/entrar" ? !fields.get("codigo") : fields.has("texto");
}

/** @param {FetchEvent} event @param {Ask} ask @returns {Promise<Response>} */
async function deliver(event, ask) {
  const [{ request }, state, path] = [event, await loaded, ask.path.split("?")[0]];
  const [isSave, isPerson] = [ask.method !== "GET", !request.headers.has("plantao-background")];
  const deadline = Date.now() + (isPerson ? PATIENCE_MS : 0);
  let mayBeDone = false;
  for (let tries = 0; tries < 2 || Date.now() < deadline; tries++) {
    // A page that is down would answer a click by leaving the form, and a silent one would leave the outcome unknown.
    const isDoubtful = state.route === "local" && (desk === "down" || desk === "silent");
    if (isDoubtful) await look(state);
    else if ((state.route === "door" || desk === "rehearsal") && Date.now() - lookedAt > LOOK_EVERY_MS) event.waitUntil(look(state));
    const isHeld = state.route === "local" && (desk === "silent" || isLocked || (desk === "down" && request.mode === "navigate" && ask.isOurs && path !== "/"));
    try {
      const answer = isHeld ? undefined : await attempt(request, ask, state, deadline);
      if (answer) return answer;
    } catch {
      mayBeDone = isSave;
      if (isSave && !(await isRepeatable(path, ask.body))) break;
    }
    // A look may have ended this try a moment ago, and without internet the next one takes seconds.
    if (!isHeld && !(needsCard && Date.now() - lookedAt < RETRY_MS)) await look(state);
    if (goesToCard(request, ask) || (refusal === REASONS.suspended && request.destination === "image")) break;
    if (tries > 0) await pause(RETRY_MS);
  }
  return giveUp(request, ask, mayBeDone);
}

/** @param {Request} request @param {Ask} ask @param {boolean} mayBeDone @returns {Promise<Response>} */
async function giveUp(request, { isOurs }, mayBeDone) {
  const isNavigation = request.mode === "navigate";
  await tell(isNavigation ? { refusal, outcome: mayBeDone ? "unknown" : "unsent", from: request.referrer } : { refusal });
  if (!isNavigation) return Response.error();
  // After 204, a tab keeps the page that it has.
  if (isOurs && (await worker.clients.matchAll()).length > 0) return new Response(null, { status: 204 });
  if (isLocked && request.method === "GET") return Response.redirect(new URL("/cartao", location.origin), 303);
  const lines = ["O computador desta unidade não responde. Anote os atendimentos em papel.", refusal, SETTINGS.contact];
  const text = lines.map((line) => `<p>${line.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</p>`).join("");
  const page = `<!doctype html><html lang="pt-BR"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
    <meta http-equiv="refresh" content="10"><title>Ligue para a TI · Plantão</title>
    <body style="font: 1.3rem system-ui; text-align: center; padding: 15vh 1rem"><main><h1>LIGUE PARA A TI</h1>${text}</main>`;
  const policy = "default-src 'none'; style-src-attr 'unsafe-inline'; frame-ancestors 'none'";
  // With a referrer, its own refresh would count as a click, get 204, and never come again.
  return new Response(page, { status: 503, headers: { "content-type": "text/html", "content-security-policy": policy, "referrer-policy": "no-referrer" } });
}

/** @param {FetchEvent} event @param {URL} url @param {boolean} isOurs @returns {Promise<Response>} */
async function serve(event, { pathname, search }, isOurs) {
  const { method, headers } = event.request;
  /** @type {Ask} */
  const ask = { method, path: pathname + search, headers, isOurs };
  if (method === "GET") return deliver(event, ask);
  const isOfDesk = OF_DESK.includes(pathname);
  saves++;
  if (isOfDesk) seating++;
  try {
    return await deliver(event, { ...ask, body: await event.request.clone().blob() });
  } finally {
    saves--;
    // Only a sign-in through the door has brought the next person's pass. A lock drops the pass even if nobody has answered.
    if (isOfDesk && (pathname !== "/entrar" || stored?.route === "local")) pass = "";
    if (isOfDesk) seating++;
  }
}

/** @param {FetchEvent} event @param {URL} url @param {boolean} isOurs @returns {Promise<Response>} */
async function serveHelp(event, url, isOurs) {
  const { route } = await loaded;
  if (desk === "silent" || (route === "door" && !isLocked)) return serve(event, url, isOurs);
  const own = await Promise.race([fetch(event.request.clone()).catch(() => undefined), pause(PATIENCE_MS).then(() => undefined)]);
  return own ?? serve(event, url, isOurs);
}

worker.addEventListener("install", (event) => event.waitUntil(loaded.then(() => worker.skipWaiting())));
worker.addEventListener("activate", (event) => event.waitUntil(worker.clients.claim()));
worker.addEventListener("fetch", (event) => {
  const [{ request }, url] = [event, new URL(event.request.url)];
  // This worker also sees the forms and links of other sites that lead here, and would send them on under our name.
  const isOurs = request.referrer.startsWith(`${location.origin}/`);
  const mayPass = isOurs || (request.method === "GET" && request.mode === "navigate");
  // An upload that passes through a worker reports no progress. If it fails, upload.js sends it again.
  const isLocalUpload = request.headers.has("plantao-upload") && stored?.route === "local";
  const isOfCard = url.pathname.split("/")[1] === "cartao";
  const answer = request.method === "GET" && url.pathname.split("/")[1] === "ajuda" ? serveHelp : serve;
  if (url.origin === location.origin && mayPass && !isLocalUpload && !isOfCard) event.respondWith(answer(event, url, isOurs));
});
