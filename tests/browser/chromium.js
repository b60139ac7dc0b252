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
  page.on("pageerror", assert.ifError);
  page.on("dialog", (dialog) => (dialog.type() === "beforeunload" ? dialog.accept() : assert.fail("a name ran as a script")));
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
export async function audit(page, name, { fullPage } = { fullPage: true }) {
  const pictures = process.env.PLANTAO_SCREENSHOTS;
  await page.waitForLoadState();
  if (pictures) await page.screenshot({ path: `${pictures}/${name}.png`, fullPage });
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

/** Audits the page on a phone and on a laptop. With PLANTAO_SCREENSHOTS, it also prints it. @param {Page} page @param {string} name */
export async function inspectAll(page, name) {
  for (const [width, height] of [[390, 760], [1366, 700]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`, { fullPage: false });
  }
  if (process.env.PLANTAO_SCREENSHOTS) await page.pdf({ format: "A4", path: `${process.env.PLANTAO_SCREENSHOTS}/${name}.pdf` });
}

/** One click, and the device's picker. @param {Page} page @param {string} kind @param {Record<string, Buffer>} files */
export async function choosePhotos(page, kind, files) {
  await page.waitForLoadState();
  const [picker] = await Promise.all([page.waitForEvent("filechooser"), page.locator("#camera").getByLabel(kind).click()]);
  await picker.setFiles(Object.entries(files).map(([name, buffer]) => ({ name, mimeType: "image/jpeg", buffer })));
}

/** A drawn face with this many spots, as an upright JPEG. @param {Page} page @param {number} spots @returns {Promise<Buffer>} */
export async function portrait(page, spots) {
  const address = await page.evaluate((count) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 1200, height: 1600 });
    const pen = canvas.getContext("2d");
    /** @type {(fillStyle: string, x: number, y: number, wide: number, high: number, turn?: number) => void} */
    const oval = (fillStyle, x, y, wide, high, turn = 2) => {
      Object.assign(pen, { fillStyle }).beginPath();
      pen.ellipse(x, y, wide, high, 0, 0, turn * Math.PI);
      pen.fill();
    };
    oval("#d5dfe3", 600, 800, 1200, 1600);
    oval("#46332b", 600, 700, 450, 600);
    oval("#7fa39a", 600, 1680, 620, 340);
    oval("#cf9f80", 600, 1260, 170, 230);
    oval("#e0b496", 600, 760, 360, 490);
    for (const x of [455, 745]) oval("#46332b", x, 680, 62, 16, 1);
    oval("#cf9f80", 600, 880, 52, 26, 1);
    oval("#b5706a", 600, 1020, 105, 42, 1);
    for (let n = 0; n < count; n++) {
      const reach = 105 * Math.sqrt(n / count);
      oval("#96604455", (n % 2 ? 410 : 790) + reach * Math.cos(n * 2.4), 850 + reach * Math.sin(n * 2.4), 6 + (n % 9), 6 + (n % 7));
    }
    return canvas.toDataURL("image/jpeg");
  }, spots);
  return Buffer.from(address.split(",")[1], "base64");
}

/** Saves the file in the current directory, and returns its name. @param {Page} page @param {string} caption */
export async function download(page, caption) {
  const [file] = await Promise.all([page.waitForEvent("download"), click(page, caption)]);
  await file.saveAs(file.suggestedFilename());
  return file.suggestedFilename();
}
