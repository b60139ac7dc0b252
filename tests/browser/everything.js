// Follows every link and sends every form that staff are shown: while their unit's server is dead, and just after its return.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { browser, choosePhotos, portrait, sees, submit } from "./chromium.js";
import { Client, TODAY, managersLink, run, seats, software, world } from "./clinic.js";
import { AT_THE_DOOR, lead, powerOn, pullPlug, ready } from "./computer.js";
import { HOME, enter, go, step } from "./locked.js";

/** @typedef {import("playwright-core").Page} Page */

/** They end the session, or the situation that this scene is about. The help is static, and has a test of its own. */
const LEFT_ALONE = /^\/(sair|trocar|entrar|ajuda|cartao)|acao=(encerrar|redefinir|bloquear|ensaiar|navegadores)|obito=/;
const SILENCE = /Sem informação|não responde|A confirmação não chegou|Isto não foi enviado|Quem está usando/;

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

/** The page's links and buttons, each with its place among all of its sort. @param {Page} page */
const controls = (page) => page.evaluate(() => {
  const local = (/** @type {string} */ address) => (address.startsWith(location.origin) ? address.slice(location.origin.length).split("#")[0] : "");
  const links = [...document.links].map((link, at) => ({ sort: "a[href]", at, to: link.target ? "" : local(link.href) }));
  const buttons = [...document.querySelectorAll("button")].map((button, at) => {
    const to = button.type === "submit" && button.form && !button.disabled ? local(button.formAction) : "";
    return { sort: "button", at, to: to && `${to.split("?")[0]} ${button.name}=${button.name === "acao" ? button.value : ""}` };
  });
  return [...links, ...buttons].filter(({ to }) => to);
});

/** Uses one control as it stands, and returns once a page or a file has come. @param {Page} page @param {{sort: string, at: number, to: string}} control */
async function use(page, { sort, at, to }) {
  const answered = page.waitForResponse((answer) => {
    const request = answer.request();
    return (answer.status() < 300 || answer.status() >= 400) && !request.headers()["plantao-background"] && (request.isNavigationRequest() || request.method() === "POST");
  }, { timeout: 3_000 }).catch(() => undefined);
  const downloaded = page.waitForEvent("download", { timeout: 20_000 }).catch(() => undefined);
  await page.locator(sort).nth(at).evaluate((/** @type {HTMLButtonElement} */ control) => {
    if (control.form) control.form.noValidate = true;
    control.click();
  });
  const answer = await answered;
  assert((answer?.status() ?? 0) < 500, `${to}: status ${answer?.status()}`);
  if (answer?.headers()["content-disposition"]?.startsWith("attachment") || (await page.locator(sort).nth(at).getAttribute("download", { timeout: 50 }).catch(() => null)) !== null) {
    const file = await downloaded;
    assert(file && !(await file.failure()) && !file.suggestedFilename().endsWith(".html"), `${to}: no download`);
    return "download";
  }
  await page.waitForLoadState();
  assert.doesNotMatch(await page.innerText("body"), SILENCE, to);
  return answer ? "page" : "nothing";
}

/** @param {Page} page @param {Record<string, number>} counts */
async function crawl(page, counts) {
  const [pages, seen] = [["/inicio", `/paciente?id=${patient}`], new Set()];
  for (const address of pages) {
    await go(page, address);
    for (;;) {
      const control = (await controls(page)).find(({ sort, to }) => !LEFT_ALONE.test(to) && !seen.has(sort + (sort === "button" ? to : kindOf(to))));
      if (!control) break;
      seen.add(control.sort + (control.sort === "button" ? control.to : kindOf(control.to)));
      const came = await use(page, control);
      counts[`${control.sort} ${came}`] = (counts[`${control.sort} ${came}`] ?? 0) + 1;
      if (came === "page" && control.sort !== "button") pages.push(control.to);
      await page.goto(HOME + address);
    }
  }
}

/** @param {string} when */
async function crawlAll(when) {
  step(when);
  /** @type {Record<string, number>} */
  const counts = {};
  for (const page of Object.values(people)) await crawl(page, counts);
  console.log(counts);
  assert(counts["a[href] page"] > 80 && counts["button page"] > 20 && counts["a[href] download"] > 1);
}

await lead("jardins");
pullPlug();
for (const page of Object.values(people)) await sees(page, AT_THE_DOOR);
await crawlAll("the server is dead");
powerOn();
await crawlAll("the server has just returned");
await browser.close();
