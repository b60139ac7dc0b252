// A whole day on the page, once on a wide screen and once on a phone. Each time the leader is killed while a note is being typed.
// The terminal only kills and starts nodes.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { audit, bookAnyway, browser, choosePhotos, click, fill, find, sees, signIn, submit } from "./chromium.js";
import { Client, managersLink, origin, succeeds, until, world } from "./clinic.js";

const PDF = Buffer.from("%PDF-1.4\n1 0 obj <<>> endobj\ntrailer <<>>\n%%EOF\n");
const NOTE = "Primeira sessão de laser na face direita.\nLeve eritema, sem bolhas.";
const SIZES = {
  mesa: { viewport: { width: 1366, height: 768 } },
  celular: { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true },
};
/** @type {(days: number) => string} */
const day = (days) => new Date(Date.now() + days * 86_400_000).toLocaleDateString("sv", { timeZone: "America/Sao_Paulo" });

const renata = await new Client("centro").accept(managersLink, "renata", true);
await renata.invite("julia", "Júlia Prado", "reception", "centro");
await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
await renata.invite("helena", "Helena Almeida", "clinician", "jardins");

/** Kills the leader, and returns the function that starts it again. @param {string} node */
async function killLeader(node) {
  await until(() => succeeds(`plantao switchover --to ${node} --reason teste --yes`));
  process.kill(world.nodes[node], "SIGKILL");
  return async () => {
    const child = spawn("plantaod", ["run", "--config", resolve(`../${node}/plantaod.toml`)], { stdio: "ignore" });
    child.unref();
    process.on("exit", () => child.kill("SIGKILL"));
    await until(() => succeeds("plantao digest"));
  };
}

/** @param {import("./chromium.js").Page} page @param {string} name */
const link = (page, name) => Promise.all([page.waitForEvent("load"), page.getByRole("link", { name }).first().click()]);
/** @param {import("./chromium.js").Page} page @param {string} name */
const tab = (page, name) =>
  Promise.all([page.waitForEvent("load"), page.getByRole("navigation", { name: "Paciente" }).getByRole("link", { name }).click()]);

/** @param {keyof typeof SIZES} size @param {string} name @param {string} hora @param {string} leader */
async function play(size, name, hora, leader) {
  /** @param {import("./chromium.js").Page} page @param {string} step */
  const look = (page, step) => audit(page, `${size}-${step}`);

  // Reception registers, books and checks in.
  const workstation = await signIn("centro", "julia", SIZES[size]);
  await link(workstation, "Pacientes");
  await submit(workstation, "Buscar", { busca: name });
  await submit(workstation, "Novo paciente");
  assert.equal(await workstation.inputValue("[name=nome]"), name);
  await submit(workstation, "Salvar", { nascimento: "1985-03-14", telefones: `11 95000-${hora.replace(":", "")}` });
  await look(workstation, "cadastro");
  const patient = new URL(workstation.url()).searchParams.get("id");
  await link(workstation, "Agendar");
  await submit(workstation, "Agendar", { dia: day(0), hora, servico: "Laser" });
  await sees(workstation, `Agendado: ${name}`);
  await submit(workstation, `Chegou? ${name}`);
  await sees(workstation, `Chegou: ${name}`);
  await look(workstation, "agenda");

  // The professional takes the consent with the first photograph.
  const room = await signIn("centro", "eduardo", SIZES[size]);
  await link(room, name);
  await sees(room, "Alergias: não perguntado");
  await sees(room, `hoje às ${hora}, Laser, chegou há`);
  await room.getByLabel("Alergia", { exact: true }).check();
  await submit(room, "Salvar", { texto: "Lidocaína\nanafilaxia" });
  await choosePhotos(room, "Antes", { "face.jpg": await room.screenshot({ type: "jpeg" }) });
  await room.check("[name=assinado]");
  await look(room, "foto");
  await click(room, "Salvar fotos");
  await sees(room, "Foto guardada em dois locais");

  // The note, its correction and the PDF are written while the leader is dead.
  await fill(room, { texto: NOTE });
  const restart = await killLeader(leader);
  await until(async () => {
    await submit(room, "Salvar");
    // A refusal during the election is allowed. Losing the text is not.
    if (await find(room, "Dados salvos").isVisible()) return true;
    assert.equal(await room.inputValue("[name=texto]"), NOTE);
    return false;
  });
  assert.equal(await room.locator("article", { hasText: "Leve eritema" }).count(), 1);
  assert.equal(await room.inputValue("[name=texto]"), "");
  await link(room, "Corrigir");
  await look(room, "correcao");
  await submit(room, "Salvar a correção", { texto: NOTE.replace("direita", "esquerda"), motivo: "lado trocado" });
  await link(room, "Anexar documento");
  await room.setInputFiles("[name=arquivo]", { name: "Exames de sangue.pdf", mimeType: "application/pdf", buffer: PDF });
  await look(room, "documento");
  await click(room, "Salvar documento");
  await sees(room, "Documento guardado em dois locais");
  await tab(room, "Prontuário");
  await link(room, "Agendar retorno");
  await bookAnyway(room, { dia: day(21), hora, servico: "Retorno" });
  await sees(room, `Agendado: ${name}`);

  // Reception cancels the return visit by mistake.
  await workstation.goto(`${origin("centro")}/agenda?dia=${day(21)}`);
  await link(workstation, name);
  await click(workstation, "Cancelar…");
  await submit(workstation, "Cancelar o agendamento");
  await sees(workstation, `Cancelado: ${name}`);
  await look(workstation, "engano");
  await submit(workstation, "Desfazer");
  await sees(workstation, `Desfeito: ${name}`);
  await restart();

  // The other unit's page sees everything.
  const afar = await signIn("jardins", "eduardo", SIZES[size]);
  await afar.goto(`${origin("jardins")}/prontuario?paciente=${patient}`);
  const expected = ["Alergia: Lidocaína", "face esquerda", /Eduardo Rocha · \S/, "lado trocado", "Exames de sangue", "Assinado", /· Retorno/];
  for (const text of expected) await sees(afar, text);
  await until(() => afar.locator(".thumbnails img").evaluate((image) => /** @type {HTMLImageElement} */ (image).naturalWidth > 0));
  await look(afar, "prontuario");
  await link(afar, "Exames de sangue");
  const [download] = await Promise.all([afar.waitForEvent("download"), click(afar, "Baixar")]);
  assert(readFileSync(await download.path()).equals(PDF));

  // So does a colleague who works there, in an emergency. Only the unit that wrote a note corrects it.
  const colleague = await signIn("jardins", "helena", SIZES[size]);
  await colleague.goto(`${origin("jardins")}/prontuario?paciente=${patient}`);
  await submit(colleague, "Abrir em emergência", { motivo: "reação tardia" });
  for (const text of expected.slice(0, -1)) await sees(colleague, text);
  assert(!(await find(colleague, /^Corrigir$/).isVisible()));
  await Promise.all([workstation, room, afar, colleague].map((page) => page.close()));
}

await play("mesa", "Débora Sant'Anna", "09:00", "centro");
await play("celular", "Marina Villas-Boas", "10:00", "jardins");
await browser.close();
