// Each button of the demo's control room, checked against the nodes' processes, files and own answers.

import assert from "node:assert/strict";
import { address, page, press, printed, require, run, stop } from "./demo.js";

assert(printed.trim().split("\n").length <= 12 && printed.match(/:\/\//g).length === 1 && printed.includes("control room"), printed);
const asked = (flags, path) => run(`curl -s --noproxy '*' -o /dev/null -w '%{http_code}' ${flags} ${address}${path}`);
const foreign = ["", "-H 'Origin: https://other.example'", "-H 'Origin: http://other.example' -H 'Host: other.example'"];
for (const flags of foreign) assert.equal(asked(`-X POST ${flags}`, "/plug/0"), "403");
assert.equal(asked(foreign[2], "/introduction"), "403");

const leader = () => page.locator("#network .good").getAttribute("id");
await leader();
const { guide } = await page.evaluate("fetch('/introduction').then((answer) => answer.json())");
const [, folder] = guide.printed.match(/The files are in (.*)\. Press Ctrl-C/);
/** Of the node's process, by `ps`; empty if there is none. */
const state = (name) => run("ps -ww -eo stat,args").split("\n").find((line) => line.includes(" run ") && line.includes(`${folder}/nodes/${name}/`))?.[0] ?? "";
const leads = (name) => /^plantao_raft_leader\b\S* 1/m.test(run(`curl -s --noproxy '*' ${guide.printed.match(`# ${name} .*(http\\S+)`)[1]}`));
let confirmed = 0;

async function proves(selector, sentence) {
  const said = await press(selector);
  const count = Number(said.match(/All ([\d,]+) confirmed writes were read back/)?.[1].replace(",", ""));
  assert(count > confirmed && sentence.test(said), said);
  assert(leads(await leader()), said);
  confirmed = count;
  console.log(`${Math.round(performance.now() / 1000)} s: ${said.replace(/\n+/g, " ")}`);
}

for (const [selector, expected] of [["#network .primary", ""], ["#hang", "T"]]) {
  const former = await leader();
  await proves(selector, /took over.*Writes paused/s);
  await page.waitForSelector(`#${former}.bad`);
  assert.deepEqual([state(former), await page.innerText(`#${former} .pill`), await page.locator("line.broken").count()], [expected, "No answer", 2]);
  assert.equal(asked(`-X POST -H 'Origin: ${address}'`, "/plug/2"), "409", "one fault at a time");
  await proves("#mend", /caught up/);
  assert.match(state(former), /[RSD]/);
}

const [workstation] = await Promise.all([page.context().waitForEvent("page"), page.click("text=Reception")]);
await workstation.fill("[name=senha]", await page.innerText("#password"));
await workstation.keyboard.press("Enter");
await workstation.waitForSelector(".grid");
await proves("#centro button:has-text('Cut')", /no internet.*from Jardins\./s);
await page.waitForSelector("#centro.warn");
await workstation.waitForSelector("#standing.warn", { timeout: 180_000 });
await proves("#mend", /from Centro and Jardins/);

await proves("#rot", /Jardins.*found it/);
await proves("#mend", /intact/);
assert.equal(run(`ls '${folder}'/nodes/jardins/*/chunks/quarantine | wc -l`), "1");
assert.match(run(`export no_proxy='*'\n${guide.fhir}`), /"resourceType":"Patient"/);

await proves("#hang", /took over/);
for (const [lang, width, height] of /** @type {const} */ ([["en", 1366, 700], ["pt-BR", 390, 760]])) {
  await page.setViewportSize({ width, height });
  await page.goto(`${address}/?lang=${lang}`);
  await leader();
  if (process.env.PLANTAO_SCREENSHOTS) await page.screenshot({ path: `${process.env.PLANTAO_SCREENSHOTS}/room-${width}.png`, fullPage: true });
  await page.evaluate(require("axe-core").source);
  assert.deepEqual(await page.evaluate("axe.run().then(({ violations }) => violations.map(({ id, nodes }) => id + nodes[0].html))"), []);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width);
}
await stop();
assert.deepEqual(["centro", "jardins", "cofre"].map(state), ["", "", ""], "a node that hangs ends too");
