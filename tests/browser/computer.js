// Centro's computer in the scenarios of tests/it/first_day/gateway.rs: its cable, its power, and the browsers that depend on it.

import { spawn } from "node:child_process";
import { readlinkSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { find } from "./chromium.js";
import { origin, run, succeeds, until, world } from "./clinic.js";

export const AT_THE_GATEWAY = "O computador desta unidade parou";
const hasLock = "centro" in world.unlockers;
let processes = [world.nodes.centro, world.pages.centro, ...(hasLock ? [world.unlockers.centro] : [])];
process.on("exit", kill).on("SIGTERM", () => process.exit(1));

export const on = (machine, line) => run(`ip netns exec ${world.namespaces[machine]} ${line}`);

/** Drops the packets of a machine that match, until `mend`. */
export const drop = (machine, hook, match) => on(machine, `nft 'table inet cut { chain ${hook} { type filter hook ${hook} priority 0; ${match} drop; }; }'`);
export const mend = (machine) => on(machine, "sh -c 'sysctl -q net.ipv4.conf.all.arp_ignore=0 && nft delete table inet cut'");

export function pullCable() {
  // A computer without a cable does not answer who has its address either.
  on("centro", "sysctl -q net.ipv4.conf.all.arp_ignore=8");
  drop("centro", "output", "oifname != lo");
  drop("centro", "input", "iifname != lo");
}

function kill() {
  for (const pid of processes.splice(0)) succeeds(`kill -9 ${pid}`);
}

/** No connection is closed, as after a real loss of power. */
export function pullPlug() {
  pullCable();
  kill();
  if (hasLock) rmSync(readlinkSync("../centro/lock/memory"), { recursive: true, force: true });
}

/** All programs die, and the keys stay in memory. */
export function crash() {
  pullCable();
  kill();
  powerOn();
}

/** All its programs get these variables. */
export function powerOn(variables = {}) {
  const env = { ...process.env, ...variables };
  const start = (line) => spawn("ip", ["netns", "exec", world.namespaces.centro, "bash", "-c", line], { cwd: "../centro", stdio: "ignore", env });
  const page = `set -a; . ./web.env; exec ${world.page} >>web.log 2>&1`;
  const children = [start(`exec plantaod run --config ${resolve("../centro/plantaod.toml")} >>plantaod.log 2>&1`), start(page)];
  if (hasLock) children.push(start(`exec plantaod unlock --config ${resolve("../centro/plantaod.toml")} >>unlock.log 2>&1`));
  children.forEach((child) => child.unref());
  processes = children.map(({ pid }) => pid);
  mend("centro");
}

export const lead = (node) => until(() => succeeds(`plantao switchover --to ${node} --reason teste --yes`));

/** Waits until *Posso atender?* says that this page's browser is ready, and returns its code. */
export async function ready(page) {
  const wall = await page.context().newPage();
  await until(async () => {
    await wall.goto(origin("centro"));
    await sleep(500);
    return find(wall, "continua por meio de outra unidade").isVisible();
  });
  const [, code] = (await wall.innerText("#readiness")).match(/\((\w+)\)/);
  await wall.close();
  return code;
}

/** Returns the milliseconds until the banner of the gateway has gone. */
export async function returned(page, banner = AT_THE_GATEWAY) {
  const began = Date.now();
  await find(page, banner).waitFor({ state: "hidden", timeout: 180_000 });
  return Date.now() - began;
}
