// Centro is locked. It loses its internet and then its power, with work in its outbox, and starts with a reset clock.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { browser, fill, find, open, sees, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, run, seats, succeeds, until, within, world } from "./clinic.js";
import { crash, drop, mend, powerOn, pullPlug, ready } from "./computer.js";
import { HOME, unlockCodeOf, enter, go, look, step } from "./locked.js";

const [cartao, PLAIN] = [unlockCodeOf("centro"), `http://${world.hosts.centro}:7480`];
const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await renata.register("Ana Prado");
await renata.book(patient, seats("centro", [])[0], "08:00");
const chart = `/prontuario?paciente=${patient}`;
const [known, plain] = [await enter("eduardo"), await enter("eduardo", "", { serviceWorkers: "block" })];
await ready(known);
const wall = await open(PLAIN);
const stranger = new Client("centro");
const says = (text) => until(() => stranger.get("/").then((answer) => answer.text.includes(text), () => false));

step("an unlocked server checks its unlock code");
assert.match((await stranger.post("/cartao", { cartao }, 200)).text, /O código de desbloqueio está certo/);
await stranger.post("/cartao", { cartao: unlockCodeOf("jardins") }, 422);

step("the power fails while a note waits");
for (const page of [known, plain]) await go(page, chart);
drop("centro-router", "forward", "oifname wan");
await find(known, "Pode trabalhar, provisório").waitFor({ timeout: 90_000 });
await submit(known, "Salvar", { texto: "Escrita sem internet" });
await sees(known, "Dados salvos só nesta unidade");
for (const page of [known, plain]) await fill(page, { texto: "Ainda não salva" });
pullPlug();
// The program `faketime` fails if a killed process with the same pid has left its semaphore behind.
powerOn({ LD_PRELOAD: run("ls /usr/lib/*/faketime/libfaketimeMT.so.1").trim(), FAKETIME: "-15y", DONT_FAKE_MONOTONIC: "1" });
await says("a internet caiu");

step("nothing passes for saved, and open tabs keep their text");
assert.match((await renata.post("/paciente", { nome: "Bia Lins" }, 503)).text, /Isto não foi salvo/);
await stranger.post("/restic/servidor/config", {}, 503, { origin: "" });
for (const page of [known, plain]) {
  await sees(page, "Desbloquear com o código");
  await page.getByRole("button", { name: "Salvar", exact: true }).dispatchEvent("click");
  await sees(page, "Isto não foi enviado");
  assert.equal(await page.inputValue("[name=texto]"), "Ainda não salva");
}
await look(plain, "aba-trancada");
await sees(wall, "Digitar o código de desbloqueio");
assert.equal(await wall.locator("form").count(), 0);

step("the right unlock code counts only from this site, by HTTPS and inside the clinic");
await stranger.post("/cartao", { cartao }, 403, { origin: "https://outro.example" });
assert.doesNotMatch((await stranger.post("/cartao", { cartao }, 403, { via: "proxy" })).text, /<form|internet caiu/);
await stranger.post(`${PLAIN}/cartao`, { cartao }, 403, { origin: PLAIN.replace("http", "https") });
await stranger.post(`/cartao?${new URLSearchParams({ cartao })}`, {}, 422);

step("a bookmark leads to the form, and the worker outlives a check for updates");
await known.evaluate(async () => (await navigator.serviceWorker.ready).update().catch(() => {}));
const [form, began] = [await known.context().newPage(), Date.now()];
await form.goto(`${HOME}/agenda`);
await sees(form, "Computador trancado");
within("the form without internet", Date.now() - began, 8_000);
await sees(form, "tente trabalhar por outra unidade");
await sees(form, "5555-0100");
await look(form, "trancado");
await fill(form, { cartao: cartao.slice(0, 7) });
await sleep(1_500);
assert.equal(await form.inputValue("[name=cartao]"), cartao.slice(0, 7));

step("the help of a locked computer opens, also through the worker");
const [help] = await Promise.all([form.context().waitForEvent("page"), form.click("#help")]);
await sees(help, "Nunca deixe o código perto do computador");
await help.close();

step("only its own unlock code unlocks it");
await submit(form, "Desbloquear o computador", { cartao: (cartao[0] === "7" ? "3" : "7") + cartao.slice(1) });
await sees(form, "Há um erro de digitação");
assert(!(await form.content()).includes(cartao.slice(1)));
await submit(form, "Desbloquear o computador", { cartao: unlockCodeOf("jardins") });
await sees(form, "Este não é o código de desbloqueio deste computador");
await look(form, "outro-cartao");
await submit(form, "Desbloquear o computador", { cartao });
for (const page of [form, wall]) await sees(page, "PODE TRABALHAR, PROVISÓRIO");
await plain.waitForURL(/\/entrar/);
await plain.locator("[name=senha]:visible").fill(PASSWORD);
await submit(plain, "Continuar");
await sees(plain, "Você digitou isto e ainda não salvou");
await sees(plain, "Escrita sem internet");
assert(!succeeds("grep -raqFf ../cartao-centro.txt ../centro"));
await browser.close();

step("kill -9 needs no unlock code, and the note enters once");
crash();
await says("PODE TRABALHAR, PROVISÓRIO");
mend("centro-router");
await says("PODE TRABALHAR<");
await stranger.post("/entrar", { usuario: "eduardo", senha: PASSWORD });
await until(async () => !(await stranger.get(chart)).text.includes("a confirmar"));
const { text } = await stranger.get(chart);
assert.equal(text.split("Escrita sem internet").length, 2);
assert.doesNotMatch(text, /Ainda não salva|Pendências ·/);

step("attempts are limited");
for (let n = 0; n < 30; n++) await stranger.post("/cartao", { cartao: "x" }, 422);
await stranger.post("/cartao", { cartao }, 429);
