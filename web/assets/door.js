// The service worker of a known browser (docs/decisions/replication.md). The tab never leaves its unit's address. While that computer is out of
// service, this script sends the tab's requests through the gateway to another unit.
//
//   "local" ── the web app is silent or down, and the gateway admits this browser ─► "door"
//   "door"  ── the web app has worked for 30 s, or only the web app is of use ─────► "local", after /porta/volta
//
// A locked computer counts as down. The form for its unlock code, /cartao, is always the computer's own.
// The help, /ajuda, needs no node, so it also comes from a computer that is down or locked.
// Only UNANSWERED says anything about a computer. After any other error, the request goes to the unit as if no worker ran.
// The worker stores no page, no form and no gateway token.
// Open tabs and stored state of earlier releases use the keys `door`, `doorAt` and `desk`, and the names of the headers.

/** @typedef {"local" | "door"} Route */
/** The state that the unit's own web app reports. @typedef {"works" | "usable" | "rehearsal" | "down" | "silent"} ServerState */
/**
 * @typedef {object} Stored
 * @property {string} secret
 * @property {Route} route
 * @property {ServerState | "locked" | "missed by others"} [cause] What made the worker choose that route.
 * @property {string} waiting How many changes the unit's computer held alone when it last said so.
 * @property {number} [heardAt] When that was, by this browser's clock.
 * @property {boolean} [sawStop] It had contact with the cluster then, and this browser found it out of service right afterwards.
 * @property {number} [doorAt] When the gateway last saved a form, by the serving unit's clock. 0 once the unit's computer has caught up.
 */
/** `sendings` counts the tries that may have been served.
 * @typedef {{method: string, path: string, headers: Headers, body?: Blob, isOurs: boolean, isEarly?: boolean, sendings: number}} Ask */

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));
/** The web app fills these in. `door` is the gateway's origin, and stays empty while the gateway is disabled. */
const SETTINGS = { door: "", contact: "" };

/** A heartbeat comes back within two seconds. A request that takes longer makes the worker look, and a slow one switches nothing. */
const SUSPECT_MS = 2_500;
const PROBE_MS = 1_500;
/** When a person's request takes this long, the worker begins to ask, at this interval, whether the other nodes miss the computer. */
const [LATE_MS, EARLY_KNOCK_MS] = [500, 150];
/** For a computer whose last answer to a probe was late. */
const SLOW_PROBE_MS = 7_000;
const KNOCK_MS = 6_000;
const RETRY_MS = 300;
/** For how long a person's click waits for either route. */
const PATIENCE_MS = 20_000;
const LOOK_EVERY_MS = 2_000;
const STEADY_MS = 30_000;
/** From the last answer to a failed probe. A browser that took longer was asleep, and saw nothing. */
const WITNESS_MS = 15_000;
const REACH_MS = 3_000;
/** The result of an attempt to reach the gateway is trusted for this long. */
const [REACHED_FOR_MS, UNREACHED_FOR_MS] = [3_600_000, 30_000];
/** Their ids and versions make a second sending harmless. */
const REPEATABLE = ["/pacientes", "/paciente", "/agendamento", "/prontuario", "/registro", "/termos", "/fotos", "/documentos"];
/** These paths change whose session is unlocked. A second sending is harmless too. */
const SESSION_PATHS = ["/entrar", "/trocar", "/sair"];
const FORWARDED_HEADERS = ["content-type", "range", "plantao-background", "plantao-upload"];
/** @type {Record<string, string>} */
const REASONS = {
  unknown: "Este navegador não está liberado para continuar por outra unidade. Ligue para a TI.",
  suspended: "O computador desta unidade saiu da rede, ou o desbloqueio automático dele foi suspenso. O gestor precisa confirmar este navegador na página Proteção.",
  "not-needed": "O computador da unidade parece funcionar, mas este aparelho não o alcança. Confira o Wi-Fi ou o cabo.",
};

const UNANSWERED = new Error("no answer");

/** @param {number} ms @returns {Promise<undefined>} */
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** @type {Stored | undefined} */
let stored;
/** A browser's storage can fail or hang. */
const loaded = Promise.race([load().catch(() => {}), pause(KNOCK_MS)]);
/** The gateway token of the unlocked session, and the sessions that a password unlocks. Only in memory, which the heartbeats of an open page keep alive. */
let [gatewayToken, people] = ["", ""];
/** Counts the changes of person, so that a late answer cannot bring the last person's token back. */
let personChanges = 0;
/** Aborted at each switch, which frees the requests that hang on the old route. */
let leg = new AbortController();
/** @type {ServerState} */
let serverState = "works";
let refusal = "";
let [worksSince, lookedAt, saves, reachAgainAt, slowUntil] = [0, 0, 0, 0, 0];
/** The computer has worked ever since a rehearsal began. */
let isRehearsal = false;
/** @type {Promise<void> | undefined} */
let retiring;
let wasInContact = false;
let isReached = false;
/** The gateway's configuration as the web app reports it now, and as it was when this worker reached the gateway. */
let [mark, reachedMark] = ["", ""];
let isLocked = false;
/** The last look found the computer locked and the gateway of no use, so only the unlock code helps. */
let needsUnlockCode = false;
/** @type {Promise<void> | undefined} */
let looking;
/** @type {Promise<void> | undefined} */
let leaving;
/** Counts the answers of the unit's computer. */
let answers = 0;

/** @returns {Promise<void>} */
async function load() {
  const found = await (await caches.open("door")).match("/state");
  const random = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => byte.toString(16).padStart(2, "0"));
  /** @type {Stored} */
  const state = found ? await found.json() : { secret: random.join(""), route: "local", waiting: "0" };
  if (!found) await save(state);
  stored = state;
}

/** @param {Stored} state @returns {Promise<void>} */
async function save(state) {
  await (await caches.open("door")).put("/state", Response.json(state));
}

/** No request waits for the disk, or fails with it. @param {Stored} state @param {Partial<Stored>} news @returns {void} */
function note(state, news) {
  const before = JSON.stringify(state);
  if (JSON.stringify(Object.assign(state, news)) !== before) save(state).catch(() => {});
}

/** @param {RequestInfo} request @param {RequestInit} [options] @returns {Promise<Response>} */
const send = (request, options) => fetch(request, options).catch(() => Promise.reject(UNANSWERED));

/** @param {unknown} error @returns {undefined} */
function expectUnanswered(error) {
  if (error !== UNANSWERED) throw error;
}

/** @param {object} message @returns {Promise<void>} */
async function tell(message) {
  for (const client of await worker.clients.matchAll({ includeUncontrolled: true })) client.postMessage(message);
}

/** Runs a request that a timeout or a switch may end, but only until its answer has begun.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} request @param {AbortSignal} signal @returns {Promise<T>} */
async function untilAnswered(request, signal) {
  const own = new AbortController();
  const abort = () => own.abort();
  if (signal.aborted) throw UNANSWERED;
  signal.addEventListener("abort", abort);
  try {
    return await request(own.signal);
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

/** @param {Response} answer @param {Stored} state @returns {void} */
function learn({ headers }, state) {
  answers++;
  serverState = /** @type {ServerState | null} */ (headers.get("plantao-desk")) ?? serverState;
  isLocked = headers.has("plantao-locked");
  if (headers.has("plantao-mark")) followMark(headers.get("plantao-mark") ?? "");
  const waiting = headers.get("plantao-waiting");
  if (waiting === null) return;
  // The time alone is not worth a write. An older one only makes the serving unit more careful.
  [state.heardAt, wasInContact] = [Date.now(), serverState !== "usable"];
  note(state, { waiting, sawStop: false, doorAt: serverState === "works" && state.route === "local" ? 0 : state.doorAt });
}

/** After the gateway gets a new name or a new server, the worker must reach it again. @param {string} next @returns {void} */
function followMark(next) {
  if (next === mark) return;
  mark = next;
  // Only a new script has the new name.
  if (mark.startsWith(`${SETTINGS.door} `)) reach();
  else worker.registration.update().catch(() => {});
}

/** @param {Response} answer @returns {void} */
function takeTokens({ headers }) {
  [gatewayToken, people] = [headers.get("plantao-pass") ?? "", headers.get("plantao-people") ?? ""];
}

/** Returns the headers that describe this browser to the unit's own web app. @param {Stored} state @returns {Record<string, string>} */
const introduce = ({ secret, doorAt = 0 }) => ({
  "plantao-browser": secret,
  "plantao-reached": isReached ? "1" : "0",
  "plantao-reached-mark": reachedMark,
  "plantao-door-at": String(doorAt),
});

/** Only this browser can tell whether it trusts the gateway's certificate, and whether its own filters let it through.
 * @returns {Promise<void>} */
async function reach() {
  reachAgainAt = Date.now() + UNREACHED_FOR_MS;
  const asking = fetch(SETTINGS.door, { method: "POST", credentials: "omit", referrerPolicy: "no-referrer", signal: AbortSignal.timeout(REACH_MS) });
  const tried = mark;
  const { headers } = await asking.catch(() => new Response());
  if (tried !== mark) return;
  isReached = headers.has("plantao-door");
  reachedMark = mark.startsWith(`${SETTINGS.door} `) ? mark : "";
  if (isReached) reachAgainAt = Date.now() + REACHED_FOR_MS;
}

/** Nothing comes back from a locked computer.
 * @param {Request} request @param {Ask} ask @param {Stored} state @param {AbortSignal} signal @returns {Promise<Response | undefined>} */
async function askLocal(request, ask, state, signal) {
  const [isHeartbeat, changesBefore] = [request.headers.has("plantao-background"), personChanges];
  // *Posso atender?* says what holds now.
  if (isHeartbeat && serverState === "works" && new URL(request.url).pathname === "/") await reach();
  else if (isHeartbeat && Date.now() > reachAgainAt) reach();
  if (signal.aborted) throw UNANSWERED;
  const aborted = new Promise((_, fail) => signal.addEventListener("abort", () => fail(UNANSWERED)));
  // Only a navigation that is passed on untouched keeps the rules for cookies and origins that another site's request must meet.
  const sending = isHeartbeat
    ? send(request.url, { headers: { ...Object.fromEntries(request.headers), ...introduce(state) }, redirect: request.redirect, signal })
    : send(request.clone());
  ask.sendings++;
  const answer = /** @type {Response} */ (await Promise.race([sending, aborted]));
  // That is the error page of a proxy.
  if (serverState === "silent" && answer.status >= 500 && !answer.headers.has("plantao-desk")) throw UNANSWERED;
  const isRefused = answer.headers.has("plantao-locked");
  if (isHeartbeat && !isRefused && changesBefore === personChanges && answer.type !== "opaqueredirect") takeTokens(answer);
  learn(answer, state);
  return isRefused ? undefined : answer;
}

/** Fails unless the gateway has answered. The header `plantao-door` says whether the request was served.
 * @param {Ask} ask @param {Stored} state @param {AbortSignal} signal @returns {Promise<Response>} */
async function askGateway(ask, state, signal) {
  const headers = new Headers([...ask.headers].filter(([name]) => FORWARDED_HEADERS.includes(name)));
  const fields = {
    request: `${ask.method} ${ask.path}`,
    browser: state.secret,
    ...(ask.isOurs && { pass: gatewayToken, people }),
    desk: ask.isEarly ? "late" : isRehearsal ? "rehearsal" : serverState,
    locked: Number(isLocked),
    waiting: state.waiting,
    "heard-ago": Date.now() - (state.heardAt ?? 0),
    "saw-stop": Number(state.sawStop ?? false),
  };
  for (const [name, value] of Object.entries(fields)) headers.set(`plantao-${name}`, String(value));
  const sending = send(SETTINGS.door, { method: "POST", headers, body: ask.body, credentials: "omit", referrerPolicy: "no-referrer", redirect: "error", signal });
  ask.sendings++;
  if (!ask.isEarly) refusal = await sending.then((answer) => REASONS[answer.headers.get("plantao-door") ?? ""] ?? "", () => "");
  const answer = await sending;
  // Over another line this browser saw nothing, also when it returns to the clinic's.
  if (answer.headers.has("plantao-away")) {
    wasInContact = false;
    note(state, { sawStop: false });
  }
  return answer;
}

/** @param {Response} answer @returns {boolean} */
const isServed = (answer) => answer.headers.get("plantao-door") === "served";

/** The gateway's answer as one of this origin, with the page's security headers. @param {Response} answer @param {Ask} ask @returns {Response} */
function unwrap(answer, ask) {
  const next = answer.headers.get("plantao-location");
  // WebKit would not tell a script that it has followed a redirect.
  if (next && ask.headers.has("plantao-redirect")) return new Response(null, { status: 204, headers: { "plantao-location": next } });
  if (next) return Response.redirect(new URL(next, location.origin), 303);
  const headers = [...answer.headers].filter(([name]) => !name.startsWith("plantao-") && !name.startsWith("access-control-"));
  return new Response(answer.status === 204 ? null : answer.body, { status: answer.status, headers: [...headers, ["plantao-route", "door"]] });
}

/** @param {Stored} state @param {{isEarly?: boolean}} [how] @returns {Promise<boolean>} */
async function gatewayServes(state, how) {
  // Without the gateway token, the officer would see this probe as a stranger's request.
  const ask = { method: "GET", path: "/icon.svg", headers: new Headers(), isOurs: true, sendings: 0, ...how };
  return (await askGateway(ask, state, AbortSignal.timeout(KNOCK_MS)).then(isServed, expectUnanswered)) ?? false;
}

/** Takes the unlocked session back to the unit's own web app, or locks the session there. @param {Stored} state @returns {Promise<boolean>} */
async function comeBack(state) {
  const [headers, changesBefore] = [{ ...introduce(state), "plantao-pass": gatewayToken, "plantao-people": people }, personChanges];
  const isBack = await fetch("/porta/volta", { method: "POST", headers, signal: AbortSignal.timeout?.(KNOCK_MS) }).then(({ ok }) => ok, () => false);
  // If the person has changed meanwhile, the next look carries the right one.
  return isBack && changesBefore === personChanges;
}

/** A late answer shows that the computer is slow and not silent, so the next probes wait for it. @returns {Promise<Response | undefined>} */
function probe() {
  const askedAt = Date.now();
  const asking = send("/pulso", { signal: AbortSignal.timeout(SLOW_PROBE_MS) }).then((answer) => {
    slowUntil = answer.ok && Date.now() - askedAt > PROBE_MS ? Date.now() + STEADY_MS : 0;
    return answer;
  }, expectUnanswered);
  return askedAt < slowUntil ? asking : Promise.race([asking, pause(PROBE_MS)]);
}

/** Takes in what the computer has answered, or that it is silent. @param {Response | undefined} answer @param {Stored} state @returns {void} */
function judge(answer, state) {
  // A proxy in front of a dead page answers too.
  if (answer?.ok || answer?.headers.has("plantao-locked")) learn(answer, state);
  else [serverState, isLocked] = ["silent", false];
  // To a browser outside the clinic, the page says nothing of itself.
  if (answer?.ok && !answer.headers.has("plantao-desk")) serverState = "works";
  worksSince = serverState === "works" ? worksSince || Date.now() : 0;
  if (["silent", "down"].includes(serverState) && wasInContact && Date.now() - (state.heardAt ?? 0) < WITNESS_MS) note(state, { sawStop: true });
  isRehearsal = serverState === "rehearsal" || (isRehearsal && serverState === "works");
}

/** @param {Stored} state @param {Route} route @param {Stored["cause"]} cause @returns {Promise<void>} */
async function move(state, route, cause) {
  if (state.route === route) return;
  note(state, { route, cause });
  leg.abort();
  leg = new AbortController();
  await tell({ route, desk: serverState });
}

/** Moves sooner than a look would, but only if the other nodes miss the computer too. Any answer of the computer ends this wait,
 * and so does its time, without a verdict. @param {Stored} state @returns {Promise<void>} */
async function leaveEarly(state) {
  const [before, askedAt] = [answers, Date.now()];
  const isSilent = () => answers === before && serverState === "works" && state.route === "local" && Date.now() - askedAt < SUSPECT_MS;
  if (askedAt < slowUntil || !isSilent()) return;
  send("/pulso", { signal: AbortSignal.timeout(SLOW_PROBE_MS) }).then(() => answers++, expectUnanswered);
  do await pause(EARLY_KNOCK_MS);
  while (isSilent() && !(await gatewayServes(state, { isEarly: true })));
  if (!isSilent()) return;
  judge(undefined, state);
  await move(state, "door", "missed by others");
}

/** Chooses the route. @param {Stored} state @returns {Promise<void>} */
async function choose(state) {
  judge(await probe(), state);
  const isWanted = serverState === "works" || serverState === "usable";
  const [wasLocked, next] = [isLocked, /** @type {Route} */ (state.route === "local" ? "door" : "local")];
  needsUnlockCode = wasLocked && !(await gatewayServes(state));
  let switches;
  if (wasLocked) switches = state.route === "local" && !needsUnlockCode;
  else if (state.route === "local") switches = !isWanted && (await gatewayServes(state)) && (serverState !== "rehearsal" || saves === 0);
  else {
    const isSteady = worksSince > 0 && Date.now() - worksSince > STEADY_MS && saves === 0;
    switches = (isWanted || serverState === "rehearsal") && (isSteady || !(await gatewayServes(state))) && (await comeBack(state));
  }
  if (switches) await move(state, next, wasLocked ? "locked" : serverState);
}

/** One look at a time. @param {Stored} state @returns {Promise<void>} */
function look(state) {
  looking ??= choose(state).finally(() => ([looking, lookedAt] = [undefined, Date.now()]));
  return looking;
}

/** A bookmark or a typed address has no page to keep. @param {Request} request @param {Ask} ask @returns {boolean} */
const goesToUnlockForm = (request, { isOurs }) => needsUnlockCode && request.mode === "navigate" && !isOurs;

/** One try on the current route. Nothing comes back if the request was certainly not served, and an error if it may have been.
 * @param {Request} request @param {Ask} ask @param {Stored} state @param {number} deadline @returns {Promise<Response | undefined>} */
async function attempt(request, ask, state, deadline) {
  const ending = new AbortController();
  const signal = AbortSignal.any([ending.signal, leg.signal]);
  const watching = setInterval(async () => {
    await look(state);
    if (goesToUnlockForm(request, ask) || (needsUnlockCode && Date.now() > deadline)) ending.abort();
    // A save or a download may take long while its route answers.
    if (serverState === "silent" && Date.now() > deadline && (state.route === "local" || !(await gatewayServes(state)))) ending.abort();
  }, SUSPECT_MS);
  const onLate = () => (leaving ??= leaveEarly(state).finally(() => (leaving = undefined)));
  const late = request.headers.has("plantao-background") ? undefined : setTimeout(onLate, LATE_MS);
  try {
    if (state.route === "local") return await untilAnswered((own) => askLocal(request, ask, state, own), signal);
    const changesBefore = personChanges;
    if (ask.method !== "GET") ask.body ??= await request.clone().blob();
    const answer = await untilAnswered((own) => askGateway(ask, state, own), signal);
    if (!isServed(answer)) return undefined;
    if (ask.isOurs && changesBefore === personChanges) takeTokens(answer);
    const isSaved = answer.ok && (answer.headers.has("plantao-location") || ask.headers.has("plantao-upload"));
    if (ask.method !== "GET" && isSaved && !SESSION_PATHS.includes(ask.path.split("?")[0])) note(state, { doorAt: Date.parse(answer.headers.get("date") ?? "") || Date.now() });
    return unwrap(answer, ask);
  } finally {
    clearInterval(watching);
    clearTimeout(late);
  }
}

/** @param {Request} request @param {Ask} ask @returns {Promise<boolean>} */
async function maySend(request, { method, sendings }) {
  const path = new URL(request.url).pathname;
  if (method === "GET" || sendings === 0) return true;
  if (path !== "/prontuario" && path !== "/entrar") return [...REPEATABLE, ...SESSION_PATHS].includes(path);
  // A code counts once, and the declaration of an emergency has no id.
  const fields = new URLSearchParams(await request.clone().text());
  return path === "/entrar" ? !fields.get("codigo") : fields.has("texto") || fields.has("nega");
}

/** @param {FetchEvent} event @param {Ask} ask @param {Stored} state @returns {Promise<Response>} */
async function deliver(event, ask, state) {
  const [{ request }, path] = [event, ask.path.split("?")[0]];
  const isPerson = !request.headers.has("plantao-background");
  const deadline = Date.now() + (isPerson ? PATIENCE_MS : 0);
  for (let tries = 0; tries < 2 || Date.now() < deadline; tries++) {
    // A page that is down would answer a click by leaving the form, and a silent one would leave the outcome unknown.
    const isDoubtful = state.route === "local" && (serverState === "down" || serverState === "silent");
    if (isDoubtful) await look(state);
    else if ((state.route === "door" || serverState === "rehearsal") && Date.now() - lookedAt > LOOK_EVERY_MS) event.waitUntil(look(state));
    const isUseless = serverState === "silent" ? ask.method !== "GET" || !isPerson : serverState === "down" && request.mode === "navigate" && ask.isOurs && path !== "/";
    const [route, isHeld] = [state.route, state.route === "local" && (isLocked || isUseless)];
    try {
      const answer = isHeld ? undefined : await attempt(request, ask, state, deadline);
      if (answer) return answer;
      if (!isHeld) ask.sendings--;
    } catch (error) {
      expectUnanswered(error);
      if (!(await maySend(request, ask))) break;
    }
    // A move or a look may have ended this try a moment ago, and another look would wait seconds for the silent computer.
    if (!isHeld && state.route === route && !(needsUnlockCode && Date.now() - lookedAt < RETRY_MS)) await look(state);
    if (goesToUnlockForm(request, ask) || (refusal === REASONS.suspended && request.destination === "image")) break;
    if (tries > 0) await pause(RETRY_MS);
  }
  return giveUp(request, ask);
}

/** After an error of this worker. @param {Request} request @param {Ask} ask @returns {Promise<Response>} */
async function sendDirectly(request, ask) {
  // Until the browser is back, its cookie may name the unlocked session of another person.
  const maySendAgain = (await maySend(request, ask)) && (stored?.route !== "door" || (await comeBack(stored)));
  if (!maySendAgain) return giveUp(request, ask);
  if (stored) note(stored, { route: "local" });
  ask.sendings++;
  return fetch(request).catch(() => giveUp(request, ask));
}

/** @param {Request} request @param {Ask} ask @returns {Promise<Response>} */
async function giveUp(request, { method, isOurs, sendings }) {
  // If the page is waiting for a save, a GET follows that form's redirect, so the form has been served.
  const [isNavigation, mayBeDone] = [request.mode === "navigate", method === "GET" || sendings > 0];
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
  const ask = { method, path: pathname + search, headers, isOurs, sendings: 0 };
  const fallBack = () => sendDirectly(event.request, ask);
  const answer = () => loaded.then(() => (stored ? deliver(event, ask, stored).catch(fallBack) : fallBack()));
  if (method === "GET") return answer();
  const changesSession = SESSION_PATHS.includes(pathname);
  saves++;
  if (changesSession) personChanges++;
  try {
    return await answer();
  } finally {
    saves--;
    // Only a sign-in through the gateway has brought the next person's token. A lock drops the token even if nobody has answered.
    if (changesSession && (pathname !== "/entrar" || stored?.route === "local")) gatewayToken = "";
    if (changesSession) personChanges++;
  }
}

/** @param {FetchEvent} event @param {URL} url @param {boolean} isOurs @returns {Promise<Response>} */
async function serveHelp(event, url, isOurs) {
  await loaded;
  if (serverState === "silent" || (stored?.route === "door" && !isLocked)) return serve(event, url, isOurs);
  const own = await Promise.race([fetch(event.request.clone()).catch(() => undefined), pause(PATIENCE_MS)]);
  return own ?? serve(event, url, isOurs);
}

/** @returns {boolean} */
const isOfUse = () => !retiring && SETTINGS.door !== "" && NEEDS.areMet(NEEDS.worker);

/** @returns {Promise<void>} */
async function removeSelf() {
  await loaded;
  if (stored?.route === "door") await comeBack(stored);
  await Promise.all([worker.registration.unregister(), tell({ retired: SETTINGS.door ? "unfit" : "closed" })]);
}

/** @returns {Promise<void>} */
const retire = () => (retiring ??= removeSelf());

// A worker that is of no use installs too, because only that replaces an earlier one which blocks every page.
worker.addEventListener("install", (event) => event.waitUntil(loaded.then(() => worker.skipWaiting())));
worker.addEventListener("activate", (event) => event.waitUntil(loaded.then(() => (isOfUse() && stored ? worker.clients.claim() : retire()))));
worker.addEventListener("message", (event) => event.data === "retire" && event.waitUntil(retire()));
worker.addEventListener("fetch", (event) => {
  if (!isOfUse()) return event.waitUntil(retire());
  const [{ request }, url] = [event, new URL(event.request.url)];
  // This worker also sees the forms and links of other sites that lead here, and would send them on under our name.
  const isOurs = request.referrer.startsWith(`${location.origin}/`);
  const mayForward = isOurs || (request.method === "GET" && request.mode === "navigate");
  // Through a worker, an upload reports no progress, and Safari may drop its body. If it fails, upload.js sends it again.
  const named = request.headers.get("plantao-upload");
  const isLocalUpload = named !== null && (stored?.route ?? named) === "local";
  const isUnlockForm = url.pathname.split("/")[1] === "cartao";
  const answer = request.method === "GET" && url.pathname.split("/")[1] === "ajuda" ? serveHelp : serve;
  if (url.origin === location.origin && mayForward && !isLocalUpload && !isUnlockForm) event.respondWith(answer(event, url, isOurs));
});
