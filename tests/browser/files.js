// Photographs, consents and documents: in Chromium, and from twenty phones at once.
// PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { crc32, deflateSync } from "node:zlib";
import { audit, browser, choosePhotos, click, open, sees, submit } from "./chromium.js";
import { Client, PASSWORD, managersLink, origin, run, seats, software, until, world } from "./clinic.js";

const SCRIPT = "<script>alert('x')</script>";
const PDF = Buffer.concat([Buffer.from("%PDF-1.7\n"), randomBytes(100_000)]);

/** On a phone and on a laptop. @param {string} name */
async function inspect(name) {
  for (const [width, height] of [[390, 844], [1366, 768]]) {
    await page.setViewportSize({ width, height });
    await audit(page, `${name}-${width}`);
  }
}

/** A JPEG of 1600 × 1200 whose EXIF says that the phone was held upright. @param {string} colour @returns {Promise<Buffer>} */
async function photograph(colour) {
  const address = await page.evaluate((fill) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 1600, height: 1200 });
    const pen = Object.assign(canvas.getContext("2d"), { fillStyle: fill });
    pen.fillRect(0, 0, 1600, 1200);
    pen.clearRect(200, 500, 200, 200);
    return canvas.toDataURL("image/jpeg");
  }, colour);
  const jpeg = Buffer.from(address.split(",")[1], "base64");
  const exif = Buffer.from("ffe100224578696600004d4d002a00000008000101120003000000010006000000000000", "hex");
  return Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]);
}

/** A whole PNG of 50,000 × 50,000 black pixels. @returns {Buffer} */
function hugePicture() {
  /** @type {(kind: string, body: Buffer) => Buffer} */
  const block = (kind, body) => {
    const whole = Buffer.concat([Buffer.alloc(4), Buffer.from(kind), body, Buffer.alloc(4)]);
    whole.writeUInt32BE(body.length);
    whole.writeUInt32BE(crc32(whole.subarray(4, -4)), whole.length - 4);
    return whole;
  };
  const head = block("IHDR", Buffer.from("0000c3500000c3500100000000", "hex"));
  const rows = block("IDAT", deflateSync(Buffer.alloc(50_000 * 6_251), { level: 1 }));
  return Buffer.concat([Buffer.from("89504e470d0a1a0a", "hex"), head, rows, block("IEND", Buffer.alloc(0))]);
}

/** @param {string} field @param {Record<string, Buffer>} files */
function choose(field, files) {
  const chosen = Object.entries(files).map(([name, buffer]) => ({ name, mimeType: "application/octet-stream", buffer }));
  return page.locator(`input[name=${field}]:visible`).setInputFiles(chosen);
}

/**
 * Sends a form with one file, as a browser without JavaScript does.
 * @param {Client} client @param {string} path @param {Record<string, string>} fields @param {string} name @param {Buffer} content
 */
async function upload(client, path, fields, name, content) {
  const form = new FormData();
  for (const [key, value] of Object.entries({ novo: randomUUID(), agora: "0", data: "2020-02-02", ...fields })) form.set(key, value);
  form.set("arquivo", new Blob([new Uint8Array(content)]), name);
  const encoded = new Response(form);
  const headers = { "content-type": encoded.headers.get("content-type") };
  return client.send("POST", path, Buffer.from(await encoded.arrayBuffer()), headers);
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const workstation = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const patient = await workstation.register("Débora Conceição", "11950000003");
await workstation.book(patient, seats("centro", [])[0], "09:00");
const [fotos, documentos, termos] = ["fotos", "documentos", "termos"].map((name) => `/${name}?paciente=${patient}`);
const images = () => software(`image list --patient ${patient}`).images;

const page = await open(`http://${world.hosts.centro}:7480/certificado`);
await sees(page, "iPhone e iPad");
await inspect("certificado");
const fingerprint = run("openssl x509 -in ../centro/web/raiz.crt -noout -fingerprint -sha256").trim().split("=")[1];
await sees(page, fingerprint.replaceAll(":", " "));
await page.goto(`${origin("centro")}/entrar`);
await submit(page, "Entrar", { usuario: "eduardo", senha: PASSWORD });

// The first photographs take their consent and its signed term on the same screen.
const [before, after] = [await photograph("#d9ab8f"), await photograph("#e8c9b5")];
await page.goto(origin("centro") + fotos);
await choosePhotos(page, "Antes", { "2.jpg": after.subarray(0, 3_000), "1.jpg": before });
await page.check("[name=assinado]");
await choose("termo", { "termo.pdf": PDF });
await click(page, "Salvar fotos");
await sees(page, "2.jpg: A imagem está incompleta.");
await sees(page, "Foto guardada em dois locais.");
await inspect("adicionar-fotos");
await page.getByLabel("Descartar 2.jpg").click();
await click(page, "Descartar");
await choosePhotos(page, "Antes", { "1.jpg": before, "2.jpg": after });
await sees(page, "2 fotos guardadas em dois locais.");
assert.equal(images().length, 2, "the first one was sent twice");
const upright = await page.locator(".photos img").first().evaluate(async (/** @type {HTMLImageElement} */ tile) => {
  await tile.decode();
  return [tile.naturalWidth, tile.naturalHeight];
});
assert.deepEqual(upright, [240, 320]);
for (const box of await page.locator("[name=id][type=checkbox]").all()) await box.check();
await inspect("fotos");
await submit(page, "Comparar");
assert.equal(await page.locator(".stage img").count(), 2);
await inspect("comparar");

// One of them belongs to another patient.
await page.goto(`${origin("centro")}/foto?id=${images()[0].id}`);
await sees(page, "Débora Conceição");
await click(page, "Retirar…");
await inspect("foto");
await submit(page, "Retirar", { motivo: `paciente errado ${SCRIPT}` });
assert.equal(images().length, 1);
await click(page, "Ver as retiradas");
await sees(page, "por Eduardo Rocha: paciente errado <script>");
await submit(page, "Restaurar");

// A revoked consent closes the photographs and says so, and its term stays.
run("echo termo >termo.txt");
software(`consent grant --id antigo --patient ${patient} --unit centro --purpose clinical-images --from 2020-01-01 --document termo.txt`);
await until(async () => (await eduardo.get(termos)).text.includes("01/01/2020"));
await page.goto(origin("centro") + termos);
await click(page, "Revogar…");
await sees(page, "todos os 2 termos para fotos");
await submit(page, "Revogar", { motivo: "a pedido" });
await sees(page, "As fotos continuam abertas");
await click(page, "Revogar…");
await inspect("termos");
await submit(page, "Revogar", { motivo: "a pedido" });
await sees(page, "termo.pdf");
await page.goto(origin("centro") + fotos);
await sees(page, "O termo para fotos foi revogado.");
assert.equal(await page.locator(".photos img").count(), 0);
await inspect("revogado");
await page.goto(`${origin("centro")}${termos}&adicionar=1`);
await page.getByLabel("Fotos para o tratamento").check();
await inspect("registrar-termo");
await submit(page, "Salvar termo");
await sees(page, "Termo registrado.");

// Files with scripts are downloads, whatever they are called.
await page.goto(`${origin("centro")}${documentos}&adicionar=1`);
await inspect("anexar");
const svg = Buffer.from(`<svg xmlns="http://www.w3.org/2000/svg">${SCRIPT}</svg>`);
await choose("arquivo", { "Exames de sangue.pdf": PDF, "a.svg": svg, "a.html": Buffer.from(SCRIPT), "a.png": Buffer.from(`${SCRIPT} `) });
await submit(page, "Salvar documento");
await sees(page, "4 documentos guardados em dois locais.");
await inspect("documentos");
for (const { id } of software(`file list --patient ${patient}`).files) {
  await page.goto(`${origin("centro")}/documento?id=${id}`);
  for (const path of ["arquivo", "imagem"]) {
    const { headers } = await eduardo.get(`/${path}?id=${id}`);
    assert.match(`${headers["content-type"]} ${headers["content-disposition"]}`, /^application\/(pdf|octet-stream) attachment; filename=documento\.(pdf|bin|png)$/);
  }
}

// Reception adds any document, and sees only terms and its own.
assert.match((await upload(workstation, documentos, { tipo: "other" }, "rosto.jpg", before)).text, /Este arquivo é uma foto/);
await upload(workstation, documentos, { tipo: "report" }, "laudo.pdf", PDF);
const seen = (await workstation.get(documentos)).text;
assert(seen.includes("termo.pdf") && seen.includes("laudo.pdf") && !seen.includes("Exames de sangue"));
assert.equal(seen.match(/href="\/arquivo/g).length, 1, "only the term opens");
assert.equal((await upload(workstation, fotos, { tipo: "before" }, "rosto.jpg", Buffer.from("x"))).status, 403);
run(`${world.software} file put termo.txt --patient ${patient} --kind termo`);
await until(async () => (await workstation.get(documentos)).text.includes("termo.txt"));
await upload(renata, "/documentos?unidade=centro", { tipo: "contract" }, "aluguel.pdf", PDF);
assert.match((await renata.get("/documentos?unidade=centro")).text, /aluguel.pdf/);

// A program of another unit learns no name of a document, and a professional nothing of a chart that is closed to them.
run("plantao pki issue --name centro --out . --role clinician --unit centro && echo positivo >biopsia.txt");
run(`${world.software} file put biopsia.txt --patient ${patient} --unit jardins --kind report`);
const listed = run(`plantao --cert centro.crt --key centro.key file list --patient ${patient} -o json`);
assert(listed.includes("Exames de sangue") && !listed.includes("biopsia"), listed);
const stranger = await workstation.register("Vera Cunha");
await upload(workstation, `/documentos?paciente=${stranger}`, { tipo: "report" }, "laudo.pdf", PDF);
const charts = (await eduardo.get("/mudancas?dia=2020-01-01")).text.split("Prontuários").at(-1);
assert(charts.includes("Débora Conceição") && !charts.includes("Vera Cunha"));

const both = await renata.invite("paula", "Paula Nunes", "reception", "centro");
const paula = JSON.parse(run("plantao person list -o json")).people.find((one) => one.login === "paula");
await renata.post("/pessoa", [["acao", "perfis"], ["id", paula.id], ["perfil", "reception"], ["perfil", "clinician"], ["unidades", software("unit list").units.find((one) => one.slug === "centro").id]]);
assert.match((await both.get("/agenda")).text, /profissional de saúde/);
assert.equal((await both.get(`/documentos?paciente=${stranger}`)).status, 200, "a second role takes no right away");

// Neither the node nor the browser decodes a picture of 2,500 megapixels.
await upload(eduardo, fotos, { tipo: "exam" }, "enorme.png", hugePicture());
const huge = images().find((image) => image.image_kind === "exam");
assert(!huge.thumbnail && (await eduardo.get(`/imagem?id=${huge.id}&tela=1`)).text.includes("não pode ser mostrado"));
await browser.close();

// Without a typed date, an exam keeps the date of its device. A bitmap is offered as a download.
const exam = Buffer.from("\x08\0\x05\0CS\0\0\x08\0\x20\0DA\x08\x0020230502\x08\0\x30\0TM\x04\x000815", "latin1");
await upload(eduardo, fotos, { tipo: "exam", data: "" }, "IM1", exam);
assert.equal(images().find((image) => image.media_type === "application/dicom").taken, "2023-05-02T11:15:00.000Z");
const bitmap = Buffer.from("424d3a0000000000000036000000280000000100000001000000010018".padEnd(116, "0"), "hex");
await upload(eduardo, fotos, { tipo: "exam" }, "raio-x.bmp", bitmap);
const scan = images().find((image) => image.media_type === "image/bmp");
assert.match((await eduardo.get(`/foto?id=${scan.id}`)).text, /não mostra imagens neste formato/);

if (existsSync("/usr/bin/heif-thumbnailer") && existsSync("/usr/bin/heif-enc")) {
  run(`${world.software} image get ${images().at(-1).id} --thumbnail && heif-enc *.thumbnail.jpg -o foto.heic`);
  await upload(eduardo, fotos, { tipo: "after" }, "foto.heic", readFileSync("foto.heic"));
  assert(images().find((image) => image.media_type === "image/heic").thumbnail);
}

const stored = images().length;
const phones = Array.from({ length: 20 }, () => Object.assign(new Client("centro"), { cookies: eduardo.cookies }));
await Promise.all(phones.map((phone) => upload(phone, fotos, { tipo: "after" }, "foto.jpg", Buffer.concat([after, randomBytes(10_000_000)]))));
assert.equal(images().length, stored + 20);
const mebibytes = Number(readFileSync(`/proc/${world.pages.centro}/status`, "utf8").match(/VmHWM:\s*(\d+)/)[1]) / 1024;
console.log(`most memory with 20 uploads of 10 MB: ${Math.round(mebibytes)} MiB (goal 100)`);
assert(mebibytes <= 100);

// The page's node is killed while it takes a PDF. Whatever the answer, sending the form again leaves one document.
const [large, form] = [Buffer.concat([PDF, randomBytes(25 * 2 ** 20)]), { tipo: "report", novo: randomUUID() }];
const chunks = () => readdirSync("../centro", { recursive: true }).filter((path) => /[0-9a-f]{60}$/.test(String(path))).length;
const chunksBefore = chunks();
const sending = upload(eduardo, documentos, form, "tomografia.pdf", large);
await until(() => chunks() >= chunksBefore + 3);
process.kill(world.nodes.centro, "SIGKILL");
console.log(`the upload whose node was killed: ${(await sending).status}`);
await until(async () => (await upload(eduardo, documentos, form, "tomografia.pdf", large)).location?.includes("feito=documento"));
const links = [...(await eduardo.get(documentos)).text.matchAll(/id=([\w-]+)[^>]*><bdi>tomografia.pdf/g)];
assert.equal(links.length, 1);
assert((await eduardo.get(`/arquivo?id=${links[0][1]}`)).bytes.equals(large));
