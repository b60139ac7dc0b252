// What the scenarios about a locked computer share.

import { readFileSync } from "node:fs";
import { audit, browser, submit } from "./chromium.js";
import { PASSWORD, origin } from "./clinic.js";

export const HOME = origin("centro");
export const unlockCodeOf = (unit) => readFileSync(`../cartao-${unit}.txt`, "utf8").trim();
export const step = (name) => console.log(`-- ${Math.round(process.uptime())} s: ${name}`);
/** As a click would, with this site as the referrer. */
export const go = (page, path) => Promise.all([page.waitForEvent("load"), page.evaluate((to) => location.assign(to), path)]);

/** Signs in with a browser of its own. */
export async function enter(usuario, codigo = "", options = {}, base = HOME) {
  const page = await (await browser.newContext({ locale: "pt-BR", ...options })).newPage();
  await page.goto(`${base}/entrar`);
  await submit(page, "Entrar", { usuario, senha: PASSWORD, codigo });
  return page;
}

/** Audits the page on a phone. Only the pictures need a wide screen too. */
export async function look(page, name) {
  for (const size of [{ width: 390, height: 760 }, { width: 1366, height: 700 }]) {
    await page.setViewportSize(size);
    if (size.width === 390 || process.env.PLANTAO_SCREENSHOTS) await audit(page, `${name}-${size.width}`);
  }
}
