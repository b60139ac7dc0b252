// The officer's pages, without JavaScript: an incident from its alert to the closed file, a patient's copy, and each report.
// PLANTAO_SCREENSHOTS names a directory for pictures and printed reports.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { browser, click, download, fill, find, inspect, open, sees, signIn, submit } from "./chromium.js";
import { Client, DAY, HOSTILE, PASSWORD, chart, clock, managersLink, origin, run, seats, until } from "./clinic.js";

const pictures = process.env.PLANTAO_SCREENSHOTS;
const text = async (client, path) => (await client.get(`/privacidade${path}`)).text;
const follow = (page, link) => Promise.all([page.waitForEvent("load"), click(page, link)]);
const words = (page) => page.innerText("main");

/** Only the pictures need each screen at both widths, and axe-core takes most of this scenario's time. */
const look = (page, name) => inspect(page, `mesa-${name}`, pictures ? [390, 1366] : [390]);

/** A printout has no form and no menu, and openssl verifies the files. */
async function keep(page, name) {
  await page.emulateMedia({ media: "print" });
  assert.equal(await page.locator("form:visible, nav:visible, details:visible").count(), 0, name);
  if (pictures) await page.pdf({ path: `${pictures}/${name}.pdf`, format: "A4" });
  await page.emulateMedia({ media: "screen" });
  const report = await download(page, "Baixar o relatório");
  for (const caption of ["Baixar a assinatura", "Baixar a chave pública"]) await download(page, caption);
  assert.match(run(await page.textContent("details code")), /Verified Successfully/);
  return readFileSync(report, "utf8");
}

const renata = await new Client("centro").accept(managersLink, "renata", true);
const julia = await renata.invite("julia", "Júlia Prado", "reception", "centro");
const eduardo = await renata.invite("eduardo", "Eduardo Rocha", "clinician", "centro");
const paula = await renata.invite("paula", "Paula Nunes", "clinician", "jardins");
const invited = await renata.post("/pessoas", { acao: "convidar", usuario: "denise", nome: "Denise Alves", perfil: "dpo" }, 200);
run("plantao person confirm denise");
const denise = await new Client("centro").accept(invited.text.match(/<code>(.*?)</)[1], "denise", true);
const officer = await open(`${origin("centro")}/entrar`, { viewport: { width: 1366, height: 768 } });
// The pages must work without their scripts. Only axe-core runs.
await officer.route("**/*.js", (route) => route.abort());
await submit(officer, "Entrar", { usuario: "denise", senha: PASSWORD, codigo: denise.recovery[1] });
assert.equal(new URL(officer.url()).pathname, "/privacidade");
const go = (path) => officer.goto(`${origin("centro")}/privacidade${path}`);

const [seat] = seats("centro", []);
const names = ["Ana Prado", HOSTILE, "Bia Lins", "Caio Reis", "Davi Melo", "Eva Dias", "Fábio Luz", "Gil Sá", "Iara Paz", "Léo Vaz"];
const patients = [];
for (const [n, name] of names.entries()) {
  patients.push(await julia.register(name, "11988887777"));
  await julia.book(patients[n], seat, clock(480 + 30 * n));
}
const [ana] = patients;
chart(ana);

// Reception and clinicians reach nothing, a manager only reads, and the officer reaches no chart.
const FORMS = ["/copias", "/ajustes", "/incidentes/novo", "/incidente?id=1", "/declaracao", "/paises"];
const PAGES = ["/alertas", "/alertas/todos", "/incidentes", "/afetados.csv?id=1", "/inventario", "/revisao", "/estatisticas?ano=2026"];
for (const client of [julia, eduardo]) {
  for (const path of [...FORMS, ...PAGES]) assert.equal((await client.get(`/privacidade${path}`)).status, 403, path);
  for (const path of [...FORMS, "/alertas", "/revisao"]) await client.post(`/privacidade${path}`, { acao: "anotar" }, 403);
}
for (const path of FORMS.filter((path) => !path.includes("id="))) {
  assert.equal((await renata.get(`/privacidade${path}`)).status, 200, path);
  await renata.post(`/privacidade${path}`, { acao: "confirmar" }, 403);
}
for (const client of [julia, renata, denise]) assert.equal((await client.get("/copias")).status, 403);
assert.doesNotMatch((await denise.get(`/prontuario?paciente=${ana}`)).text, /dipirona/);

// A refused form keeps what was typed. Equal hours turn the night's alert off, so this scenario plays at any hour.
await go("/ajustes");
await submit(officer, "Salvar os ajustes", { prontuarios: "5", noite: "0", manha: "0", texto: "25/01\n31/02" });
await sees(officer, "O feriado “31/02” não é uma data");
await submit(officer, "Salvar os ajustes", { texto: "25/1" });
assert.deepEqual([await officer.inputValue("[name=prontuarios]"), await officer.inputValue("[name=texto]")], ["5", "25/01"]);
await look(officer, "ajustes");

// Somebody reads six charts with Eduardo's password, and somebody else locks Marcos's login.
for (const id of patients.slice(0, 6)) assert.equal((await eduardo.get(`/prontuario?paciente=${id}`)).status, 200);
await renata.invite("marcos", "Marcos Teles", "finance", "centro");
const guesser = new Client("centro");
for (let n = 0; n < 10; n++) await guesser.post("/entrar", { usuario: "marcos", senha: "não é esta" }, 422);
await until(async () => (await text(denise, "")).includes("Revisar 2 alertas"));
await go("");
await sees(officer, "O Plantão não está enviando e-mails");
const tasks = await officer.locator(".list a.primary").count();
await sees(officer, `${tasks} tarefas esperam por você`);
await sees(officer, `Privacidade · ${tasks}`);
await look(officer, "resumo");
await follow(officer, "Revisar 2 alertas");
await look(officer, "alertas");

// A manager explains the lockout, once.
const lockout = await officer.locator("article:has-text('Marcos Teles') [name=alerta]").inputValue();
assert.match((await renata.post("/privacidade/alertas", { alerta: lockout, explicacao: "x".repeat(501) }, 422)).text, /value="x{501}"/);
await renata.post("/privacidade/alertas", { alerta: lockout, explicacao: "Ele mesmo errou a <b>senha</b>" });
await officer.reload();
await follow(officer, "Abrir um incidente…");
assert.match(await officer.inputValue("[name=titulo]"), /^Muitos prontuários abertos por Eduardo Rocha/);
await look(officer, "abrir");
const opening = { novo: await officer.inputValue("[name=novo]"), titulo: "Senha de um profissional usada por outra pessoa", quando: await officer.inputValue("[name=quando]") };
const opensAt = officer.url();
await submit(officer, "Abrir o incidente", { titulo: opening.titulo });
await sees(officer, "Incidente nº 1 · Comunicar até");
assert.match((await denise.post(opensAt, opening)).location, /incidente\?id=1&/);
await look(officer, "incidente-novo");

// The scope comes from the alert, and yields exactly the six.
assert(await officer.getByLabel("Eduardo Rocha").isChecked());
await submit(officer, "Contar os pacientes do período");
assert.equal(await officer.locator(".figures dd").first().innerText(), "6");
const sheet = readFileSync(await download(officer, "Baixar a lista com os contatos"), "utf8");
assert(sheet.includes("Ana Prado") && sheet.includes("Eva Dias") && !sheet.includes("Fábio") && sheet.includes("'=1+1"), sheet);
assert.equal((await renata.get("/privacidade/afetados.csv?id=1")).status, 403);

const FILE = "/privacidade/incidente?id=1";
await submit(officer, "Anotar", { texto: "A senha estava em um papel <b>sob o teclado</b>.\nEduardo estava de férias." });
const note = { novo: randomUUID(), acao: "anotar", fase: 2, texto: "A gestora redefiniu a senha." };
for (let n = 0; n < 2; n++) await denise.post(FILE, note);
await renata.post(FILE, note, 403);
const long = await denise.post(FILE, { ...note, novo: randomUUID(), texto: "ã".repeat(9_000) }, 422);
assert(long.text.includes("ã".repeat(9_000)) && long.text.includes("aceita até 4000"));
assert.match((await denise.post(FILE, { novo: randomUUID(), acao: "encerrar", ciente: 1 }, 422)).text, /ainda está incompleto/);
await officer.reload();
assert.equal(await officer.locator("ol li:has-text('redefiniu a senha')").count(), 1);
await click(officer, "Rascunho para a ANPD");
assert.match(readFileSync(await download(officer, "Baixar o rascunho para a ANPD"), "utf8"), /sob o teclado.*PREENCHER/s);
await click(officer, "Rascunho para os pacientes");
await click(officer, "Registrar uma comunicação, ou a decisão de não comunicar");
await look(officer, "incidente-rascunhos");

async function decide(what, texto) {
  if (!(await find(officer, what).isVisible())) await click(officer, "Registrar uma comunicação, ou a decisão de não comunicar");
  await officer.getByLabel(what).check();
  await officer.getByLabel("Detalhes").fill(texto);
  await submit(officer, "Registrar");
}
await decide("A ANPD recebeu uma comunicação preliminar", "Protocolo 00261.000123");
await sees(officer, "Falta avisar os pacientes");
await decide("Os pacientes foram avisados", "Por telefone");
await sees(officer, "Declarar até");
assert.match(await text(denise, ""), /Enviar a declaração do incidente nº 1/);
await click(officer, "Rascunho para a declaração");
await sees(officer, /Meios de comunicação[^]*Por telefone/);
await decide("A ANPD recebeu a declaração", "");
await sees(officer, "Complementar até");
await decide("A ANPD recebeu o complemento", "");
assert.match(await text(denise, ""), /Encerrar o incidente nº 1/);
await officer.check("[name=ciente]");
await submit(officer, "Encerrar o incidente");
await sees(officer, "Incidente nº 1 · Encerrado");
await look(officer, "incidente-encerrado");
await sees(officer, "A avaliação do risco e dos possíveis danos");
const signed = await keep(officer, "incidente");
assert.match(signed, /sob o teclado/);
assert.match(signed, /"missing": ?\[\s*"assessment",\s*"communication"\s*]/);
assert.doesNotMatch(await text(renata, "/incidente?id=1"), /<textarea|afetados\.csv/);

// A practice with a stolen computer concerns all patients.
await follow(officer, "Incidentes");
await follow(officer, "Fazer um simulado…");
await submit(officer, "Começar o simulado", { titulo: "Furto do computador do Centro" });
await click(officer, "Um computador ou backup foi perdido, roubado ou invadido");
await officer.getByLabel("Sim, ou não dá para ter certeza").check();
await look(officer, "simulado");
await submit(officer, "Contar os pacientes dessa cópia", { lugar: "centro" });
assert.equal(await officer.locator(".figures dd").first().innerText(), "10");
await decide("Não há risco relevante", "");
await sees(officer, "por que não há risco relevante");
await decide("Não há risco relevante", "É só um treino");
await click(officer, "Corrigir a data em que a clínica soube");
await officer.getByLabel("Motivo da correção").fill("O vigia avisou antes");
await submit(officer, "Corrigir a data", { quando: "2026-01-05T09:00" });
await sees(officer, "A clínica soube em 05/01/2026 09:00");
await follow(officer, "Incidentes");
await look(officer, "incidentes");
await follow(officer, "Alertas");
await sees(officer, "Nenhum alerta espera revisão");
await follow(officer, "Ver também os já revisados");
await sees(officer, "Ele mesmo errou a <b>senha</b>");
await look(officer, "alertas-revisados");

// A clinician of another unit exports Ana's copy. Her open page shows the request, and nobody else can use it.
const clinician = await signIn("centro", "paula", { viewport: { width: 1366, height: 768 } });
assert(!(await clinician.isVisible("#copies")));
await go(`/paciente?id=${ana}`);
await click(officer, "O paciente pediu uma cópia dos dados");
await officer.selectOption("[name=exporta]", { label: "Paula Nunes (paula)" });
await look(officer, "pedir-copia");
await submit(officer, "Registrar o pedido de cópia");
await sees(officer, "Faltam 15 dias");
await denise.post("/privacidade/copias", { acao: "entregar", pedido: 1 }, 422);
for (const client of [eduardo, denise, julia]) await client.post("/copias", { pedido: 1 }, 403);
await sees(clinician, "Cópias · 1");
await follow(clinician, "Cópias · 1");
await sees(clinician, "Ana Prado");
await look(clinician, "baixar-copia");
run(`python3 -m zipfile -e ${await download(clinician, "Baixar a cópia")} copia`);
assert(run("grep -rl dipirona copia") && run("find copia -type f -exec cmp -s exame.dcm {} \\; -print"));
assert.throws(() => run("grep -r 'Bia Lins' copia"));
await until(async () => (await text(denise, "/copias")).includes("Falta entregá-la"));
await officer.reload();
await look(officer, "copias");
await submit(officer, "Registrar a entrega");
await sees(officer, "Entregue");
await paula.post("/copias", { pedido: 1 }, 403);
const second = { acao: "copia", novo: randomUUID(), exporta: await clinician.getAttribute("body", "data-person"), recebido: "2026-01-05" };
for (let n = 0; n < 2; n++) await denise.post(`/privacidade/paciente?id=${patients[1]}`, second);
assert.match(await text(renata, ""), /tem 1 tarefa atrasada.*Venceu há \d+ dias/s);
await officer.reload();
await click(officer, "Cancelar…");
await submit(officer, "Cancelar o pedido nº 2");
assert.equal(await officer.locator(".list li").count(), 2);

// A place abroad needs a basis.
await go("/paises");
await officer.getByLabel("País de cofre").fill("us");
await officer.getByLabel(/^(Confirmar|Corrigir) cofre/).click();
await sees(officer, "Falta a base legal");
await submit(officer, "Registrar a base legal", { destino: "us", base: "Cláusulas-padrão da ANPD" });
await look(officer, "paises");
for (const form of await officer.locator("form:has([name=lugar])").all()) {
  const pais = (await form.innerHTML()).includes("País de cofre") ? "us" : "BR";
  await denise.post("/privacidade/paises", { acao: "confirmar", lugar: await form.locator("[name=lugar]").inputValue(), pais });
}
await officer.reload();
await sees(officer, "O país de cada cópia dos dados está confirmado");

// The inventory shows what is missing, and the longest statement fits its form.
await follow(officer, "Inventário");
await sees(officer, "27 campos ainda não foram preenchidos");
await follow(officer, "Preencher o que falta");
const all = await officer.locator("main form input:not([type=hidden])").evaluateAll((inputs) => inputs.map((one) => one.getAttribute("name")));
await denise.post("/privacidade/declaracao", all.map((name) => [name, "ã".repeat(500)]));
assert.doesNotMatch(await text(denise, "/inventario"), /Não informado/);
await fill(officer, { controlador: "Clínica Exemplo Ltda., 00.000.000/0001-00", encarregado: "Denise Alves, denise@clinica.example" });
await fill(officer, { finalidade1: "Identificar e contatar quem é atendido", base1: "Tutela da saúde (LGPD, art. 11, II, f)", responsavel1: "Renata Lima" });
await look(officer, "declaracao");
await submit(officer, "Salvar");
for (const word of ["22 campos", "10 cadastros", "Cláusulas-padrão da ANPD", "jardins", "Paula Nunes"]) assert((await words(officer)).includes(word), word);
await look(officer, "inventario");
assert.match(await keep(officer, "inventario"), /Clínica Exemplo/);

await follow(officer, "Estatísticas");
await submit(officer, "Baixar a planilha", { ano: "2019" });
await sees(officer, "Não há o que baixar para 2019");
await look(officer, "estatisticas");
const counts = await denise.get(`/privacidade/estatisticas?ano=${DAY.slice(0, 4)}`);
assert(counts.headers["content-type"].startsWith("text/csv") && /centro.*10/.test(counts.text) && !counts.text.includes("Ana"), counts.text);

// The review covers programs. A form that is sent twice signs once.
await follow(officer, "Revisão de acessos");
await sees(officer, "software");
await sees(officer, "Última entrada há menos de 1 dia");
await look(officer, "revisao");
const novo = await officer.inputValue("[name=novo]");
await officer.check("[name=ciente]");
await submit(officer, "Assinar a revisão", { observacoes: "Marcos sai no fim do mês" });
assert.match((await denise.post("/privacidade/revisao", { novo, ciente: 1, observacoes: "Marcos sai no fim do mês" })).location, /id=1&/);
await look(officer, "revisao-assinada");
assert.match(await keep(officer, "revisao"), /Júlia Prado/);
assert.match(await text(renata, ""), /Nada espera por você/);
await go("");
await sees(officer, "Próximas datas");
await look(officer, "resumo-depois");

// An invitation is no access yet. A manager of one unit does not see the other's staff, and so cannot sign for them.
await renata.post("/pessoas", { acao: "convidar", usuario: "artur", nome: "Artur Mendes", perfil: "auditor" }, 200);
assert.match(await text(denise, "/revisao"), /1 pessoa convidada, ainda sem acesso/);
const sonia = await renata.invite("sonia", "Sônia Campos", "manager", "centro");
const partial = await text(sonia, "/revisao");
assert.match(partial, /deixa de fora.*Júlia Prado/s);
assert.doesNotMatch(partial, /Paula Nunes|Assinar a revisão/);
await sonia.post("/privacidade/revisao", { novo: randomUUID(), ciente: 1 }, 403);
assert.match(await text(denise, "/inventario"), /Só os termos assinados: recepção/);
await browser.close();
