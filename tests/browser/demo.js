// `plantaod demo` on a terminal, as the README starts it, and Chromium in its control room. Both end with this process.

import assert from "node:assert/strict";
import { execSync, spawn } from "node:child_process";
import { once } from "node:events";
import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as pause } from "node:timers/promises";

/** @param {string} line @returns {string} */
export const run = (line) => execSync(line, { encoding: "utf8", stdio: "pipe" }).trim();
export const require = createRequire(realpathSync(run("command -v playwright-core")));

/** @type {NodeJS.ProcessEnv} */
const env = { ...process.env, PLANTAO_LANG: undefined, LC_ALL: "C" };
const terminal = spawn("script", ["--quiet", "--return", "--command", "exec plantaod demo", "/dev/null"], { env });
process.on("exit", () => terminal.kill());
export let printed = "";
terminal.stdout.on("data", (text) => (printed += text));
for (const began = Date.now(); !printed.includes("Ctrl-C"); await pause(100)) assert(terminal.exitCode === null && Date.now() - began < 300_000, printed);

export const [address] = printed.match(/http:\S+/);
const args = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"];
/** @type {import("playwright-core").Browser} */
const browser = await require("playwright-core").chromium.launch({ executablePath: run("command -v chromium"), args });
export const page = await (await browser.newContext({ viewport: { width: 1366, height: 700 }, ignoreHTTPSErrors: true })).newPage();
page.setDefaultTimeout(180_000);
page.on("pageerror", assert.ifError);
await page.goto(address);

/** Presses a button, and returns what the room says afterwards. @param {string} selector @returns {Promise<string>} */
export async function press(selector) {
  const reports = page.locator("#events li");
  const before = await reports.count();
  await page.click(selector);
  await reports.nth(before).waitFor();
  return reports.first().innerText();
}

/** Presses Ctrl-C. @returns {Promise<void>} */
export async function stop() {
  await browser.close();
  terminal.stdin.write("\x03");
  assert.deepEqual(await once(terminal, "exit"), [0, null], printed);
}
