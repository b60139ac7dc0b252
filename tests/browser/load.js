// The figures of docs/performance.md: a day of 300 bookings, and 50 clients that follow it as live.js does.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Client, DAY, clock, managersLink, seats, within, world } from "./clinic.js";

const renata = await new Client("centro").accept(managersLink, "renata", true);
const all = seats("centro", [..."ABCDEFGHI"].map((letter) => `Profissional ${letter}`));
await Promise.all(all.map(async (seat, column) => {
  for (let n = 0; n < 30; n++)
    await renata.book(await renata.register(`Paciente ${column} da Silva ${n}`, "11988887777"), seat, clock(480 + 20 * n), { minutos: 20 });
}));

async function median(work) {
  const times = [];
  for (let n = 0; n < 21; n++) {
    const began = performance.now();
    await work();
    times.push(performance.now() - began);
  }
  return times.sort((a, b) => a - b)[10];
}

const files = new Set((await renata.get("/")).text.match(/(?<=")\/\w+\.(css|js|svg)(?=")/g));
const first = (client) => Promise.all(["/", ...files].map((path) => client.get(path)));
const [bytes, agenda] = [Buffer.concat((await first(renata)).map((answer) => answer.bytes)).length, `/agenda?dia=${DAY}`];
assert(files.has("/live.js") && bytes < 100_000);
within(`first page with new connections, ${bytes} bytes`, await median(() => first(new Client("centro"))), 50);
within("a day of 300 bookings", await median(async () => assert.match((await renata.get(agenda)).text, /300 agendamentos/)), 150);

const followers = Array.from({ length: 50 }, async () => {
  const client = Object.assign(new Client("centro"), { cookies: renata.cookies });
  for (let page = await client.get(agenda); !page.text.includes("305 agendamentos"); page = await client.get(agenda)) {
    const [, version, person] = page.text.match(/data-version="(.*?)" data-person="(.*?)"/);
    while (JSON.parse((await client.get(`/presenca?versao=${version}&pessoa=${person}`)).text).version === version);
  }
});
for (const seat of all.slice(5)) {
  await renata.book(await renata.register("Mais Alguém"), seat, "18:00");
  await renata.get(agenda);
}
await Promise.all(followers);
const mebibytes = Number(readFileSync(`/proc/${world.pages.centro}/status`, "utf8").match(/VmHWM:\s*(\d+)/)[1]) / 1024;
console.log(`most memory with 50 followers: ${Math.round(mebibytes)} MiB (goal 60)`);
assert(mebibytes <= 60);
