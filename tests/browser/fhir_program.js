// A program at /fhir, and the two people who let it in. Both validators see its answers.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Client, managersLink, run, software, until } from "./clinic.js";
import { path, valid } from "./fhir_tools.js";

export const renata = await new Client("centro").accept(managersLink, "renata", true);
const invited = await renata.post("/pessoas", { acao: "convidar", usuario: "denise", nome: "Denise Alves", perfil: "dpo" }, 200);
run("plantao person confirm denise");
export const denise = await new Client("centro").accept(invited.text.match(/<code>(.*?)</)[1], "denise", true);
export const units = Object.fromEntries(software("unit list").units.map(({ slug, id }) => [slug, id]));

/** Calls `work` with each number below `count`, 16 at a time. */
export async function times(count, work) {
  let next = 0;
  await Promise.all(Array.from({ length: 16 }, async () => { while (next < count) await work(next++); }));
}

export async function erase(patient) {
  const { location } = await denise.post("/privacidade/pedido", { acao: "pedir", motivo: "pedido", escolhido: patient.id, novo: randomUUID() });
  await renata.post(location, { acao: "confirmar", ciente: 1 });
}

export class Program {
  token = "";

  constructor(name, client = new Client("centro")) {
    this.name = name;
    this.client = client;
  }

  async propose(form) {
    const { text } = await renata.post("/programas", { nome: this.name, programa: this.name, pais: "BR", perfil: "integration", alcance: units.centro, ...form }, 200);
    this.id = text.match(/client-id">(.*?)</)[1];
    this.secret = text.match(/client-secret">(.*?)</)[1];
  }

  async confirm(person = denise, status = 303) {
    const [, versao] = (await person.get("/programas")).text.match(/name="versao" value="(\d+)"/);
    await person.post("/programas", { acao: "confirmar", programa: this.name, versao }, status);
  }

  async signIn() {
    const answer = await this.client.send("POST", "/fhir/token", { grant_type: "client_credentials", client_id: this.id, client_secret: this.secret });
    this.token = JSON.parse(answer.text).access_token ?? this.token;
    return answer.status;
  }

  async admit(form = {}) {
    await this.propose({ acao: "cadastrar", ...form });
    await this.confirm();
    await until(async () => (await this.signIn().catch(String)) === 200);
    return this;
  }

  send(method, address, body = undefined, headers = {}) {
    const bytes = Buffer.from(typeof body === "object" ? JSON.stringify(body) : (body ?? ""));
    const all = { authorization: `Bearer ${this.token}`, "content-type": "application/fhir+json", origin: "https://vendor.example", ...headers };
    return this.client.send(method, address.startsWith("https:") ? address : `/fhir/${address}`, bytes, all);
  }

  async expect(status, method, address, body = undefined, headers = {}) {
    const answer = await this.send(method, address, body, headers);
    assert.equal(answer.status, status, `${method} ${address}: ${answer.text.slice(0, 600)}`);
    return valid(JSON.parse(answer.text));
  }

  get = (address, status = 200) => this.expect(status, "GET", address);
  create = (resource, status = 201) => this.expect(status, "POST", resource.resourceType, resource);
  put = (resource, status = 200) => this.expect(status, "PUT", path(resource), resource);

  async *pages(address, check = valid) {
    while (address) {
      const answer = await this.send("GET", address);
      assert.equal(answer.status, 200, `${address}: ${answer.text}`);
      const page = check(JSON.parse(answer.text));
      yield page;
      address = page.link.find(({ relation }) => relation === "next")?.url;
    }
  }

  async all(address, check = valid) {
    const found = [];
    for await (const { entry = [] } of this.pages(address, check)) found.push(...entry.filter(({ search }) => search.mode === "match").map(({ resource }) => resource));
    return found;
  }

  ids = async (address) => (await this.all(address)).map(({ id }) => id);

  /** Everything that it may read, by type and id, and the time from which to follow. */
  async copy(check = valid) {
    const [since, resources] = [(await this.get("Patient?_count=1")).meta.lastUpdated, {}];
    const patients = await this.all("Patient", check);
    await times(patients.length, async (n) => {
      for (const one of await this.all(`${path(patients[n])}/$everything?_count=500`, check)) resources[path(one)] = one;
    });
    return { since, resources };
  }

  async follow(copy) {
    for await (const { entry = [], meta } of this.pages(`_history?_count=3&_since=${copy.since}`)) {
      for (const { request, resource } of entry) {
        if (resource) copy.resources[request.url] = resource;
        else for (const [key, one] of Object.entries(copy.resources)) if (key === request.url || JSON.stringify(one).includes(request.url)) delete copy.resources[key];
      }
      copy.since = meta.lastUpdated;
    }
  }
}
