// Follows every link and sends every form that staff are shown: while their unit's server is dead, and just after its return.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { browser, choosePhotos, portrait, sees, submit } from "./chromium.js";
import { Client, TODAY, managersLink, run, seats, software, world } from "./clinic.js";
import { AT_THE_GATEWAY, lead, powerOn, pullPlug, ready } from "./computer.js";
import { enter, go, step } from "./locked.js";

/** @typedef {import("playwright-core").Page} Page */

/** They end the session, or the situation that this scenario is about. The help is static, and has a test of its own. */
const LEFT_ALONE = /^\/(sair|trocar|entrar|ajuda|cartao)|acao=(encerrar|redefinir|bloquear|ensaiar|navegadores)|obito=/;
const SILENCE = /Sem informação|computador desta unidade não responde|A confirmação não chegou|Isto não foi enviado|Quem está usando/;

const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("julia", "Júlia Prado", "reception", "centro");
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const patient = await renata.register("Ana Prado");
for (const more of [{ dia: TODAY }, {}]) await renata.book(patient, seats("centro", [])[0], "23:00", more);
run("printf '%%PDF-1.4 laudo' >laudo.pdf");
software(`consent grant --patient ${patient} --unit centro --purpose clinical-images --from 2020-01-01 --document laudo.pdf`);
run(`${world.software} file put laudo.pdf --patient ${patient}`);
await denise.post("/privacidade/incidentes/novo", { novo: randomUUID(), titulo: "Senha exposta", quando: `${TODAY}T00:00` });
const people = {
  eduardo: await enter("eduardo"),
  julia: await enter("julia"),
  renata: await enter("renata", renata.recovery[1]),
  denise: await enter("denise", denise.recovery[1]),
};
await go(people.eduardo, `/prontuario?paciente=${patient}`);
await choosePhotos(people.eduardo, "Antes", { "antes.jpg": await portrait(people.eduardo, 60) });
await sees(people.eduardo, "Foto guardada");
await submit(people.eduardo, "Salvar", { texto: "Primeira evolução" });
for (const page of Object.values(people)) {
  page.on("dialog", (dialog) => dialog.accept());
  await ready(page);
}

/** Addresses that differ only in their values lead to the same page. @param {string} address */
const kindOf = (address) => address.replaceAll(/=[^&]*/g, "");

/** @typedef {{to: string, link?: string, button?: number}} Control A link is kept as its HTML, a button as its place on the page. */

/** @param {Page} page @returns {Promise<Control[]>} */
const controls = (page) => page.evaluate(() => {
  const local = (/** @type {string} */ address) => (address.startsWith(location.origin) ? address.slice(location.origin.length).split("#")[0] : "");
  const links = [...document.links].map((link) => {
    link.setAttribute("href", link.href);
    return { link: link.outerHTML, to: link.target ? "" : local(link.href) };
  });
  const buttons = [...document.querySelectorAll("button")].map((button, at) => {
    const to = button.type === "submit" && button.form && !button.disabled ? local(button.formAction) : "";
    return { button: at, to: to && `${to.split("?")[0]} ${button.name}=${button.name === "acao" ? button.value : ""}` };
  });
  return [...links, ...buttons].filter(({ to }) => to);
});

/** Uses one control, and returns once a page or a file has come. @param {Page} page @param {Control} control */
async function use(page, control) {
  const byStaff = (/** @type {import("playwright-core").Request} */ request) =>
    !request.headers()["plantao-background"] && (request.isNavigationRequest() || request.method() === "POST");
  const asked = page.waitForRequest(byStaff, { timeout: 2_000 }).catch(() => undefined);
  const answered = page.waitForResponse((answer) => (answer.status() < 300 || answer.status() >= 400) && byStaff(answer.request()));
  const loaded = page.waitForEvent("load").catch(() => undefined);
  const downloaded = page.waitForEvent("download").catch(() => undefined);
  answered.catch(() => undefined);
  const asksForAFile = await page.evaluate(({ link, button }) => {
    if (link) document.body.insertAdjacentHTML("beforeend", link);
    const element = /** @type {HTMLButtonElement} */ (button === undefined ? document.body.lastElementChild : document.querySelectorAll("button")[button]);
    if (element.form) element.form.noValidate = true;
    setTimeout(() => element.click());
    return element.hasAttribute("download");
  }, control);
  const answer = (await asked) && (await answered);
  if ((answer?.status() ?? 0) >= 500) return "fault";
  if (asksForAFile || answer?.headers()["content-disposition"]?.startsWith("attachment")) {
    const file = await downloaded;
    return file && !(await file.failure()) && !file.suggestedFilename().endsWith(".html") ? "download" : "fault";
  }
  // A form that a script sends may change the page in place, or load another.
  if (answer) await (answer.request().isNavigationRequest() ? loaded : Promise.race([loaded, sleep(1_500)]));
  if (SILENCE.test(await page.innerText("body"))) return "fault";
  return answer ? "page" : "nothing";
}

/** Uses each kind of link and each form once. @param {Page} page @param {Record<string, string[]>} outcomes */
async function crawl(page, outcomes) {
  /** @type {Control[]} */
  const links = ["/inicio", `/paciente?id=${patient}`].map((to) => ({ to, link: `<a href="${to}"></a>` }));
  const seen = new Set();
  const nameOf = (/** @type {Control} */ { to, link }) => (link ? kindOf(to) : to);
  const record = async (/** @type {Control} */ control) => {
    const came = await use(page, control);
    (outcomes[came === "page" && !control.link ? "form" : came] ??= []).push(control.to);
    return came;
  };
  for (const link of links) {
    if ((await record(link)) !== "page") continue;
    for (;;) {
      const unseen = (await controls(page)).filter((control) => !LEFT_ALONE.test(control.to) && !seen.has(nameOf(control)));
      for (const control of unseen.filter(({ link }) => link)) {
        if (!seen.has(nameOf(control))) links.push(control);
        seen.add(nameOf(control));
      }
      const button = unseen.find((control) => !control.link);
      if (!button) break;
      seen.add(nameOf(button));
      await record(button);
      await go(page, link.to);
    }
  }
}

/** @param {string} when */
async function crawlAll(when) {
  step(when);
  /** @type {Record<string, string[]>} */
  const outcomes = { page: [], form: [], download: [], fault: [] };
  await Promise.all(Object.values(people).map((page) => crawl(page, outcomes)));
  const { page, form, download, fault, nothing } = outcomes;
  console.log(`${page.length} pages, ${form.length} forms, ${download.length} downloads; no request from: ${nothing}`);
  assert.deepEqual(fault, []);
  assert(page.length > 80 && form.length > 20 && download.length > 1);
}

await lead("jardins");
pullPlug();
for (const page of Object.values(people)) await sees(page, AT_THE_GATEWAY);
await crawlAll("the server is dead");
powerOn();
await crawlAll("the server has just returned");
await browser.close();
