// Chromium, which trusts only the units' own roots and reaches only this computer or its namespaces, and what a person does in it.

import assert from "node:assert/strict";
import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { PASSWORD, origin, run, until, world } from "./clinic.js";

/** @typedef {import("playwright-core").Page} Page */

/** Loads the packages that `.ci/browser` installed outside the tree. */
export const require = createRequire(realpathSync(run("command -v playwright-core").trim()));
/** Makes the certificates of the clinic trusted in this database of NSS. @param {string} folder */
export function trust(folder) {
  run(`mkdir -p ${folder} && certutil -d sql:${folder} -N --empty-password`);
  /** @type {string[]} */
  const roots = ["../centro/web/raiz.crt", "../jardins/web/raiz.crt", ...(world.roots ?? [])];
  roots.forEach((root, at) => run(`certutil -d sql:${folder} -A -t C,, -n root-${at} -i ${root}`));
}

trust(".pki/nssdb");
/** @type {string[]} */
const reachable = world.reachable ?? [world.namespace ? "10.0.0.*" : "127.*"];
export const LAUNCH = {
  executablePath: run("command -v chromium").trim(),
  env: { ...process.env, HOME: process.cwd(), LANGUAGE: "pt_BR" },
  args: ["--no-proxy-server", `--host-resolver-rules=MAP * ~NOTFOUND, ${reachable.map((host) => `EXCLUDE ${host}`).join(", ")}`],
};
/** @type {import("playwright-core").Browser} */
export const browser = await require("playwright-core").chromium.launch(LAUNCH);

/** Each page has cookies of its own. @param {string} address @param {import("playwright-core").BrowserContextOptions} options */
export async function open(address, options = {}) {
  const page = await browser.newPage({ locale: "pt-BR", viewport: { width: 1920, height: 1080 }, ...options });
  page.on("pageerror", assert.ifError).on("dialog", () => assert.fail("a name ran as a script"));
  await page.goto(address);
  return page;
}

/** @param {Page} page @param {string | RegExp} text */
export const find = (page, text) => page.getByText(text).filter({ visible: true }).first();
/** @param {Page} page @param {string | RegExp} text */
export const sees = (page, text) =>
  until(() => find(page, text).isVisible()).catch(async () => assert.fail(`no "${text}" in: ${await page.innerText("body")}`));
/** @param {Page} page @param {string} text */
export const click = (page, text) => page.getByText(text, { exact: true }).filter({ visible: true }).last().click();

/** @param {Page} page @param {Record<string, string>} fields */
export async function fill(page, fields) {
  for (const [name, value] of Object.entries(fields)) await page.locator(`main [name=${name}]:visible`).fill(value);
}

/** @param {Page} page @param {string} button @param {Record<string, string>} fields */
export async function submit(page, button, fields = {}) {
  await fill(page, fields);
  const target = page.getByRole("button", { name: button, exact: true });
  // The load of the page with the button is not the answer.
  await target.waitFor();
  await page.waitForLoadState();
  await Promise.all([page.waitForEvent("load"), target.click()]);
}

/** Books while a node is dead, so that the form may warn at any moment. @param {Page} page @param {Record<string, string>} fields */
export async function bookAnyway(page, fields) {
  await fill(page, fields);
  const button = page.getByRole("button", { name: /^Agendar/ });
  await Promise.all([page.waitForEvent("load"), button.click()]);
  if (await find(page, "Agendar mesmo assim").isVisible()) await submit(page, "Agendar mesmo assim");
}

/** @param {string} unit @param {string} usuario @param {import("playwright-core").BrowserContextOptions} [options] */
export async function signIn(unit, usuario, options) {
  const page = await open(`${origin(unit)}/entrar`, options);
  await submit(page, "Entrar", { usuario, senha: PASSWORD });
  return page;
}

/**
 * At the page's own size, axe-core finds nothing and nothing sticks out. PLANTAO_SCREENSHOTS names a directory for pictures.
 * @param {Page} page @param {string} name
 */
export async function audit(page, name) {
  const pictures = process.env.PLANTAO_SCREENSHOTS;
  await page.waitForLoadState();
  if (pictures) await page.screenshot({ path: `${pictures}/${name}.png`, fullPage: true });
  await page.evaluate(require("axe-core").source);
  /** @type {import("axe-core").AxeResults} */
  const { violations } = await page.evaluate("axe.run()");
  assert.deepEqual(violations.map((one) => `${name} ${one.id} ${one.nodes[0].html}`), []);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), page.viewportSize().width, name);
}

/** Audits the page in windows of these widths. @param {Page} page @param {string} name @param {number[]} widths */
export async function inspect(page, name, widths) {
  for (const width of widths) {
    await page.setViewportSize({ width, height: 768 });
    await audit(page, `${name}-${width}`);
  }
}

/** Saves the file in the current directory, and returns its name. @param {Page} page @param {string} caption */
export async function download(page, caption) {
  const [file] = await Promise.all([page.waitForEvent("download"), click(page, caption)]);
  await file.saveAs(file.suggestedFilename());
  return file.suggestedFilename();
}
