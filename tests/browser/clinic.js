// What the scenarios share: the cluster that world.json describes, and a client without JavaScript.
// tests/it/clinic/web_app.rs and docs/equipe/screenshots.sh write that file.

import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { createHmac, randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {Record<string, string | number>} Form */
/** @typedef {{status: number, bytes: Buffer, text: string, location?: string, headers: http.IncomingHttpHeaders}} Answer */
/** @typedef {{profissional: string, sala: string}} Seat */
/** @typedef {{id: string, slug: string, label: string} & Record<string, string>} Listed */

export const world = JSON.parse(readFileSync("world.json", "utf8"));
export const PASSWORD = "cavalo azul na ponte";
export const DAY = new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10);
export const TODAY = new Date().toLocaleDateString("sv", { timeZone: "America/Sao_Paulo" });
export const HOSTILE = `=1+1;"<script>alert('x')</script> `.padEnd(300, "w");

/** @type {(line: string) => string} */
export const run = (line) => execSync(line, { encoding: "utf8", stdio: "pipe" });
/** @type {(line: string) => Record<string, Listed[]>} */
export const software = (line) => JSON.parse(run(`${world.software} ${line} -o json`));
/** The demo chooses its own ports. @type {(unit: string) => string} */
export const origin = (unit) => world.origins?.[unit] ?? `https://${world.hosts[unit]}:7443`;
/** @type {(minutes: number) => string} */
export const clock = (minutes) => new Date(minutes * 60_000).toISOString().slice(11, 16);

/** @param {string} line */
export function succeeds(line) {
  try {
    run(line);
    return true;
  } catch {
    return false;
  }
}

/** Returns the milliseconds until the condition held. @param {() => unknown} condition */
export async function until(condition) {
  const began = Date.now();
  while (!(await condition())) {
    assert(Date.now() - began < 30_000, `never: ${condition}`);
    await sleep(20);
  }
  return Date.now() - began;
}

/**
 * Only a benchmark holds a time limit, because it has the machine to itself. PLANTAO_STRICT takes its slack away.
 * @param {string} what @param {number} ms @param {number} goal
 */
export function within(what, ms, goal) {
  console.log(`${what}: ${Math.round(ms)} ms (goal ${goal})`);
  if (process.env.PLANTAO_STRICT) assert(ms <= goal, what);
  else if (process.env.PLANTAO_FULL_SIZE) assert(ms <= goal + Math.min(4 * goal, 3_000), what);
}

/** What an authenticator shows now, or some steps later. @param {string} key */
export function code(key, steps = 0) {
  const bits = [...key].map((letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0"));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000) + steps, 4);
  const mac = createHmac("sha1", Buffer.from(bits.join("").match(/.{8}/g).map((byte) => parseInt(byte, 2)))).update(step).digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

let computers = 0;

export class Client {
  /** @type {Record<string, string>} */
  cookies = {};
  key = "";
  /** @type {string[]} */
  recovery = [];
  /** In a network namespace, this computer has one address. */
  localAddress = world.namespace ? undefined : `127.0.1.${++computers}`;

  /** @param {string} unit */
  constructor(unit, base = origin(unit), root = "web/raiz.crt") {
    this.ca = readFileSync(`../${unit}/${root}`);
    this.base = base;
  }

  /** @param {string} method @param {string} path @returns {Promise<Answer>} */
  async send(method, path, form = {}, extra = {}) {
    const [url, body] = [new URL(path, this.base), Buffer.isBuffer(form) ? form : String(new URLSearchParams(form))];
    const cookie = Object.values(this.cookies).join("; ");
    const headers = { cookie, origin: this.base, "content-length": body.length, ...extra };
    const options = { method, headers, localAddress: this.localAddress, ca: this.ca };
    const answer = await new Promise(function ask(done, fail) {
      const request = (url.protocol === "https:" ? https : http).request(url, options, done);
      // While `run` blocks, the server may close an idle connection unnoticed. A browser then asks again, too.
      request.on("error", (error) => (request.reusedSocket ? ask(done, fail) : fail(error))).end(body);
    });
    for (const line of answer.headers["set-cookie"] ?? []) this.cookies[line.split("=")[0]] = line.split(";")[0];
    const bytes = await buffer(answer);
    return { status: answer.statusCode, bytes, text: String(bytes), location: answer.headers.location, headers: answer.headers };
  }

  /** @param {string} path */
  get = (path, headers = {}) => this.send("GET", path, {}, headers);

  /** @param {string} path @param {Form | string[][] | Buffer} form */
  async post(path, form, status = 303, headers = {}) {
    const answer = await this.send("POST", path, form, headers);
    assert.equal(answer.status, status, `${path} ${Buffer.isBuffer(form) ? "" : JSON.stringify(form)}: ${answer.text.replace(/<.*?>|\s\s+/g, " ")}`);
    return answer;
  }

  /** @param {string} link @param {string} usuario @param {boolean} hasApp */
  async accept(link, usuario, hasApp) {
    const path = new URL(link).pathname;
    this.key = (await this.get(path)).text.match(/<code>(\w+)/)[1];
    const done = await this.post(path, { senha: PASSWORD, repetida: PASSWORD, chave: this.key, codigo: hasApp ? code(this.key) : "" }, 200);
    this.recovery = done.text.match(/(?<=<code>)[\w-]+/g) ?? [];
    await this.post("/entrar", { usuario, senha: PASSWORD, codigo: this.recovery[0] ?? "" });
    return this;
  }

  /**
   * As a manager; returns the new person's client, signed in.
   * @param {string} usuario @param {string} nome @param {string} perfil @param {string} unit
   */
  async invite(usuario, nome, perfil, unit) {
    const unidades = software("unit list").units.find((one) => one.slug === unit).id;
    const { text } = await this.post("/pessoas", { acao: "convidar", usuario, nome, perfil, unidades }, 200);
    const isStaff = ["reception", "clinician", "finance"].includes(perfil);
    if (!isStaff) run(`plantao person confirm ${usuario}`);
    return new Client(unit).accept(text.match(/<code>(.*?)</)[1], usuario, !isStaff);
  }

  /** @param {string} nome */
  async register(nome, telefones = "") {
    const novo = randomUUID();
    await this.post("/paciente", { novo, nome, telefones, outra: 1 });
    return novo;
  }

  /** @param {string} paciente @param {Seat} seat @param {string} hora @param {Form} more */
  async book(paciente, seat, hora, more = {}) {
    const novo = randomUUID();
    await this.post("/agendamento", { novo, paciente, dia: DAY, hora, minutos: 30, ...seat, ...more });
    return novo;
  }
}

/** Adds professionals with a room each; returns all pairs of the unit. @param {string} unit @param {string[]} names */
export function seats(unit, names) {
  names.forEach((name, at) => {
    run(`plantao practitioner add ${unit}-prof-${at + 2} --unit ${unit} --name '${name}'`);
    run(`plantao room add ${unit}-sala-${at + 2} --unit ${unit} --name 'Sala ${at + 2}'`);
  });
  const [people, rooms] = ["practitioner", "room"].map((kind) =>
    software(`${kind} list --unit ${unit}`)[`${kind}s`].sort((a, b) => a.label.localeCompare(b.label)));
  return people.map((one, at) => ({ profissional: one.id, sala: rooms[at].id }));
}

/** A record and an image of several ranges, both from long ago; returns the image's id. @param {string} patient */
export function chart(patient) {
  run("echo 'Alergia a dipirona' >nota.txt; (head -c 128 /dev/zero; echo DICM; head -c 5000000 /dev/urandom) >exame.dcm");
  software(`record add --patient ${patient} --unit centro --kind nota --authored 2020-01-01 --document nota.txt`);
  software(`consent grant --id c --patient ${patient} --unit centro --purpose clinical-images --from 2020-01-01 --document nota.txt`);
  run(`${world.software} image put --patient ${patient} --consent c --kind exam exame.dcm`);
  return software(`image list --patient ${patient}`).images[0].id;
}

run("plantao unit add jardins --name 'Unidade Jardins'");
/** The manual has invited the first manager. */
export const managersLink = JSON.parse(run("plantao person reset renata -o json")).link;
