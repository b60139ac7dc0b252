// WebKit, the engine of Safari, through Debian's WebDriver server. Playwright drives only a patched build of its own.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { PASSWORD, origin, run, until } from "./clinic.js";

/** @returns {Promise<number>} */
async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  await once(server.close(), "close");
  return port;
}

/** A browser of its own, with one tab. It ends with this process. */
export class WebKit {
  address = "";

  /** @param {string} usuario */
  static async signIn(usuario) {
    const [tab, port, home] = [new WebKit(), await freePort(), process.cwd()];
    const quiet = { GIO_USE_PROXY_RESOLVER: "dummy", GIO_USE_NETWORK_MONITOR: "base", NO_AT_BRIDGE: "1", WEBKIT_DISABLE_COMPOSITING_MODE: "1" };
    const env = { ...process.env, ...quiet, HOME: home, TMPDIR: home, LC_ALL: "C.UTF-8" };
    const driver = spawn("xvfb-run", ["--auto-servernum", "WebKitWebDriver", `--port=${port}`], { env, stdio: "ignore", detached: true });
    driver.unref();
    process.on("exit", () => process.kill(-driver.pid));
    tab.address = `http://127.0.0.1:${port}`;
    await until(() => tab.call("/status").catch(() => false));
    const binary = run("ls /usr/lib/*/webkit2gtk-4.*/MiniBrowser").split("\n")[0];
    // With any other strategy, the driver would wait for a page that a dead computer never sends.
    const alwaysMatch = { acceptInsecureCerts: true, pageLoadStrategy: "none", "webkitgtk:browserOptions": { binary, args: ["--automation"] } };
    tab.address += `/session/${(await tab.call("/session", { capabilities: { alwaysMatch } })).sessionId}`;
    await tab.loads(() => tab.call("/url", { url: `${origin("centro")}/entrar` }));
    await tab.type("[name=usuario]", usuario);
    await tab.type("[name=senha]", PASSWORD);
    await tab.loads(() => tab.click("Entrar"));
    assert(await tab.evaluate("document.body.dataset.person"), await tab.text());
    return tab;
  }

  /** @param {string} path @param {object} [body] @returns {Promise<any>} */
  async call(path, body) {
    const answer = await fetch(this.address + path, { method: body ? "POST" : "GET", body: JSON.stringify(body), signal: AbortSignal.timeout(90_000) });
    const { value } = await answer.json();
    assert(answer.ok, `${path} ${JSON.stringify(body)}: ${JSON.stringify(value)}`);
    return value;
  }

  /** @param {string} expression */
  evaluate = (expression) => this.call("/execute/sync", { script: `return ${expression}`, args: [] });

  /** Empty between two pages. @returns {Promise<string>} */
  text = () => this.evaluate("document.body.innerText").then((text) => text ?? "", () => "");

  /** Waits until the expression has a value, and returns it. @param {string} expression @returns {Promise<any>} */
  async until(expression) {
    let value;
    await until(async () => (value = await this.evaluate(expression).catch(() => false))).catch(async () => assert.fail(`never ${expression} in: ${await this.text()}`));
    return value;
  }

  /** @param {string} text */
  sees = (text) => this.until(`document.body.innerText.includes(${JSON.stringify(text)})`);

  /** @param {() => Promise<unknown>} action It leads to another page. */
  async loads(action) {
    await this.evaluate("window.isFormer = true");
    await action();
    await this.until("!window.isFormer && document.readyState === 'complete'");
  }

  /** As a click would, with this site as the referrer. @param {string} path */
  go = (path) => this.loads(() => this.evaluate(`setTimeout(() => location.assign(${JSON.stringify(path)}))`));

  /** @param {string} caption How the last such link, button or label begins. */
  async click(caption) {
    const visible = `[...document.querySelectorAll("a, button, label")].filter((one) => one.offsetParent)`;
    const [wanted, words] = [JSON.stringify(caption), "one.innerText.trim()"];
    const found = await this.until(`${visible}.findLast((one) => ${words} === ${wanted}) ?? ${visible}.findLast((one) => ${words}.startsWith(${wanted}))`);
    await this.call("/execute/sync", { script: "arguments[0].scrollIntoView({ block: 'center' })", args: [found] });
    await this.call(`/element/${Object.values(found)[0]}/click`, {});
  }

  /** @param {string} selector @param {string} text */
  async type(selector, text) {
    const found = await this.until(`document.querySelector(${JSON.stringify(selector)})`);
    await this.call(`/element/${Object.values(found)[0]}/value`, { text });
  }

  /** Chooses a new picture from the disk, and returns its bytes. @param {string} name @returns {Promise<Buffer>} */
  async choosePhoto(name) {
    const bytes = Buffer.from(await this.call("/screenshot"), "base64");
    writeFileSync(name, bytes);
    await this.type("[data-kind=before]", resolve(name));
    return bytes;
  }

  /** The note is in the chart once, and no draft of it is left. @param {string} note */
  async hasSaved(note) {
    await this.sees("Dados salvos.");
    await this.until("document.readyState === 'complete' && !Object.keys(sessionStorage).some((name) => name.includes('evolucao'))");
    assert.deepEqual([(await this.text()).split(note).length - 1, await this.evaluate("document.querySelector('[name=texto]').value")], [1, ""]);
  }
}

/** The bytes of all of a patient's photographs. @param {import("./clinic.js").Client} client @param {string} patient */
export async function photographs(client, patient) {
  const ids = new Set((await client.get(`/fotos?paciente=${patient}`)).text.match(/(?<=foto\?id=)[\w-]+/g));
  return Promise.all([...ids].map(async (id) => (await client.get(`/arquivo?id=${id}`)).bytes));
}
