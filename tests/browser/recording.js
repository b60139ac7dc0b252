// Records the README's picture from a real demo, in real time: `.ci/run recording`.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, statSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { page, press, stop } from "./demo.js";

const [OUT, FRAMES] = ["docs/demo.gif", "target/recording"];
const FRAME_MS = 200;
const BYTES_MAX = 1_000_000;

/** ImageMagick's arguments for the frames. @type {string[]} */
const frames = [];

/** @param {Promise<unknown>} scenario @returns {Promise<void>} */
async function film(scenario) {
  for (let isOver = false; !isOver; ) {
    const [began, path] = [Date.now(), `${FRAMES}/${frames.length}.png`];
    await page.screenshot({ path });
    isOver = await Promise.race([scenario.then(() => true), pause(FRAME_MS, false)]);
    frames.push("-delay", String(Math.round((Date.now() - began) / 10)), path);
  }
}

mkdirSync(FRAMES, { recursive: true });
await page.setViewportSize({ width: 1200, height: 630 });
await page.locator("#counter", { hasText: /\d\d/ }).waitFor();
await film(pause(2_500));
for (const button of ["#network .primary", "#mend"]) {
  await film(press(button).then((said) => assert.match(said, /None was lost/)));
  await film(pause(4_500));
}
await stop();
execFileSync("convert", [...frames, "+dither", "+remap", "-layers", "Optimize", OUT]);
assert(statSync(OUT).size < BYTES_MAX);
