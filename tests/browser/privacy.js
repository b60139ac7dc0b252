// The officer and a manager hold and erase patients, read the report, and confirm a key rotation. Seven days last ten seconds.
// PLANTAO_SCREENSHOTS names a directory for pictures.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { browser, click, download, find, inspect as inspectAs, open, sees, submit } from "./chromium.js";
import { Client, HOSTILE, PASSWORD, managersLink, origin, run, software, until } from "./clinic.js";

const inspect = (page, name, widths = [1366]) => inspectAs(page, `privacidade-${name}`, widths);

async function enter(usuario, codigo) {
  const page = await open(`${origin("centro")}/entrar`, { viewport: { width: 1366, height: 768 } });
  await submit(page, "Entrar", { usuario, senha: PASSWORD, codigo });
  return page;
}

const BOTH = [390, 1366];
const go = (page, path) => page.goto(`${origin("centro")}/privacidade${path}`);
const tick = (page) => page.locator("[name=ciente]").last().check();
const text = async (client, path) => (await client.get(path)).text;

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
// An officer of one unit would not see the name of the cluster's manager.
const invited = await renata.post("/pessoas", { acao: "convidar", usuario: "denise", nome: "Denise Alves", perfil: "dpo" }, 200);
run("plantao person confirm denise");
const denise = await new Client("centro").accept(invited.text.match(/<code>(.*?)</)[1], "denise", true);
const [manager, officer] = [await enter("renata", renata.recovery[1]), await enter("denise", denise.recovery[1])];
run("echo 'Alergia a dipirona' >nota.txt");
async function withChart(name, authored) {
  const id = await julia.register(name);
  software(`record add --patient ${id} --unit centro --kind nota --authored ${authored} --document nota.txt`);
  return id;
}
const ana = await withChart("Ana Prado", "2001-03-04");
const [hostile, vera] = [await withChart(HOSTILE, "2002-03-04"), await withChart("Vera Cunha", "2003-03-04")];
const [caio, davi] = [await withChart("Caio Reis", "2020-03-04"), await julia.register("Davi Lins")];

// Reception and clinicians reach nothing, and a manager asks for nothing.
const paths = ["", "/vencidos", `/paciente?id=${ana}`, "/bloqueios", "/eliminacoes", "/eliminacao?id=1", "/relatorio?id=1", "/lista", "/lista/arquivo", "/chaves"];
for (const client of [julia, eduardo]) {
  assert.doesNotMatch(await text(client, "/agenda"), /Privacidade/);
  for (const path of paths) assert.equal((await client.get(`/privacidade${path}`)).status, 403, path);
  await client.post(`/privacidade/paciente?id=${ana}`, { acao: "reter", razao: "curiosidade" }, 403);
}
for (const client of [julia, renata]) await client.post("/privacidade/pedido", { acao: "pedir", escolhido: ana }, 403);

// The manager's count is to show only the decisions of this scenario, at any hour.
await denise.post("/privacidade/ajustes", { prontuarios: 50, tentativas: 30, recusas: 100, noite: 0, manha: 0 });
await renata.post("/privacidade/revisao", { novo: crypto.randomUUID(), ciente: 1 });
assert.match(await text(renata, "/privacidade"), /Nada espera por você/);
await officer.click("#privacy");
await denise.post("/privacidade", { anos: 19 }, 422);
await click(officer, "Mudar o prazo dos prontuários");
await submit(officer, "Salvar o prazo", { anos: "21" });
await sees(officer, "Com prontuário: 21 anos");

// A recent chart stays, whatever its patient asks.
await submit(officer, "Buscar", { busca: "caio" });
await click(officer, "Caio Reis");
await sees(officer, "Guardar até 04/03/2041");
assert(!(await find(officer, "Eliminar a pedido").isVisible()));
const early = await denise.post("/privacidade/pedido", { acao: "pedir", motivo: "pedido", escolhido: caio }, 422);
assert.match(early.text, /ainda não terminou para Caio Reis/);

// A hold cancels a request. A form that is sent twice opens one erasure.
const asked = { acao: "pedir", motivo: "prazo", escolhido: vera };
for (let n = 0; n < 2; n++) assert.match((await denise.post("/privacidade/pedido", asked)).location, /eliminacao\?id=1&/);
await go(officer, `/paciente?id=${vera}`);
await submit(officer, "Pôr sob bloqueio legal", { razao: "Processo <b>1002345</b>" });
await sees(officer, "Processo <b>1002345</b>");
assert.match(await text(renata, "/privacidade/eliminacao?id=1"), /Cancelada.*posto sob bloqueio legal/s);
assert.match((await denise.post("/privacidade/pedido", asked, 422)).text, /bloqueio legal para Vera Cunha/);

// A person without a chart may ask early, and a manager may say no.
await go(officer, `/paciente?id=${davi}`);
await inspect(officer, "paciente");
await submit(officer, "Eliminar a pedido do paciente…");
await submit(officer, "Pedir a eliminação");
await sees(officer, "Pedido do paciente");
for (let n = 0; n < 2; n++) await renata.post("/privacidade/eliminacao?id=2", { acao: "cancelar" });
assert.match(await text(denise, "/privacidade/eliminacao?id=2"), /Quem cancelou foi Renata Lima/);

// The officer asks for those whose term is over, and the manager's open agenda tells her.
await click(officer, "Guarda e eliminação");
await sees(officer, "3 pessoas com o prazo vencido");
await inspect(officer, "vencidos", BOTH);
await submit(officer, "Revisar todos desta página");
await sees(officer, "Pedir a eliminação de 2 pessoas?");
await inspect(officer, "pedido");
await submit(officer, "Pedir a eliminação");
await sees(officer, "Eliminação nº 3 · Aguarda um gestor");
await denise.post("/privacidade/eliminacao?id=3", { acao: "confirmar", ciente: 1 }, 422);
await renata.post("/privacidade/eliminacao?id=3", { acao: "confirmar" }, 422);
await sees(manager, "Privacidade · 1");
await click(manager, "Privacidade · 1");
await sees(manager, "1 tarefa espera por você");
await inspect(manager, "decisao", [1280]);
await click(manager, "Ver e decidir");
for (const word of ["Ana Prado", "último registro em 04/03/2001", "Fim do prazo de guarda", "irreversível"]) await sees(manager, word);
await inspect(manager, "confirmar");
await tick(manager);
await submit(manager, "Confirmar a eliminação");
await sees(manager, "Confirmada, falta");

// Meanwhile, two people lift the hold.
await go(officer, "/bloqueios");
await click(officer, "Vera Cunha");
await submit(officer, "Concordar em retirar");
await denise.post(`/privacidade/paciente?id=${vera}`, { acao: "retirar", cadastro: vera });
await go(manager, "");
await click(manager, "Retirar o bloqueio legal de Vera Cunha");
await submit(manager, "Retirar o bloqueio");
await sees(manager, "Sem bloqueio legal");

// The report names both people, and openssl verifies its files.
await until(async () => (await text(denise, "/privacidade/eliminacao?id=3")).includes("Dados eliminados"));
await until(async () => (await text(denise, "/privacidade/relatorio?id=3")).includes("concluída em todas as cópias"));
await click(officer, "Guarda e eliminação");
await click(officer, "Eliminações");
await inspect(officer, "eliminacoes");
await click(officer, "Relatório");
for (const word of ["Denise Alves", "Renata Lima", "cofre", "Limpo", ana, hostile]) await sees(officer, word);
await inspect(officer, "relatorio", BOTH);
for (const caption of ["Baixar o relatório", "Baixar a assinatura", "Baixar a chave pública"]) await download(officer, caption);
assert.match(run(await officer.textContent("details code")), /Verified Successfully/);
assert.doesNotMatch(readFileSync("eliminacao-3.json", "utf8") + (await officer.content()), /Ana Prado/);

// Old links answer calmly, and the trail stays.
for (const path of [`/paciente?id=${ana}`, `/prontuario?paciente=${ana}`, `/fotos?paciente=${ana}`, `/documentos?paciente=${ana}`, `/agendamento?paciente=${ana}`]) {
  const answer = await eduardo.get(path);
  assert(answer.status === 410 && answer.text.includes("foram eliminados"), `${path}: ${answer.status} ${answer.text}`);
}
assert.doesNotMatch(await text(julia, "/pacientes?busca=prado"), /Ana Prado/);
const trail = await text(denise, `/acessos?paciente=${ana}`);
for (const deed of ["um paciente eliminado", "pediu a eliminação", "aprovou a eliminação", "eliminou os dados"]) assert(trail.includes(deed), deed);
await click(officer, "Pedidos de pacientes");
await click(officer, "Um paciente eliminado voltou, e a importação o ignora");
await submit(officer, "Liberar o número", { numero: "71" });
await sees(officer, "Nenhum paciente eliminado tinha este número");
await inspect(officer, "busca");
await submit(officer, "Liberar o número", { numero: hostile });
await sees(officer, "Dados salvos");
await submit(officer, "Buscar", { busca: ana });
await submit(officer, "Liberar para importação");
await sees(officer, "A próxima importação pode trazer esta pessoa");

// The cluster knows its own list, and no other file.
await click(officer, "Guarda e eliminação");
await click(officer, "Lista de eliminações");
const list = await download(officer, "Baixar a lista");
for (const [file, answer] of [["nota.txt", "não é uma lista de eliminações"], [list, "A assinatura confere"]]) {
  await officer.setInputFiles("[name=arquivo]", file);
  await tick(officer);
  await submit(officer, "Enviar a lista");
  await sees(officer, answer);
}
await inspect(officer, "lista");

// The officer cancels one rotation, and the manager confirms the next.
const rotate = (file) => run(`plantao keys rotate --recovery-file ../papel.txt --new-recovery-file ${file} --no-wait --yes 2>&1 || true`);
rotate("engano.txt");
await until(async () => (await text(denise, "/privacidade/chaves")).includes("Aguarda um gestor"));
await click(officer, "Segurança");
await click(officer, "Chaves");
assert(!(await find(officer, "Confirmar a troca").isVisible()));
await submit(officer, "Cancelar a troca");
await sees(officer, "Troca de chaves · Cancelada");
const said = rotate("novo.txt");
await sees(manager, "Privacidade · 1");
await go(manager, "");
await click(manager, "Ver e decidir");
await inspect(manager, "chaves");
const digits = await manager.textContent(".digits");
assert(/^[0-9a-f]{8}$/.test(digits) && said.includes(digits), `${digits} in ${said}`);
await tick(manager);
await submit(manager, "Confirmar a troca de chaves");
await until(async () => (await julia.get("/agenda")).status === 303);
const again = await enter("renata", renata.recovery[2]);
await click(again, "Pessoas");
await sees(again, "Precisa de novo convite");
assert.deepEqual(await again.locator("li:has-text('Precisa de novo convite') b").allTextContents().then((names) => names.sort()), ["Denise Alves", "Renata Lima"]);
await inspect(again, "pessoas");
await until(async () => (await go(again, "/chaves")) && find(again, "Troca de chaves · Concluída").isVisible());
await browser.close();
