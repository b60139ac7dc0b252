// The pictures of docs/equipe, in the order of a day at an invented clinic. docs/equipe/screenshots.sh starts the demo for it.
// Each picture names the words that its guide relies on, so a page that changes fails here.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { browser, choosePhotos, click, fill, find, open, portrait, sees, submit } from "./chromium.js";
import { Client, PASSWORD, code, managersLink, origin, run, seats, software, succeeds, until, world } from "./clinic.js";

/** @typedef {import("./chromium.js").Page} Page */
/** @typedef {{width: number, height: number}} Size */

const DAY_MS = 86_400_000;
const DEMO_PASSWORD = "sexta de plantao";
const CONTACT = "TI: Marcos, (11) 5555-0100";
/** @type {Record<string, Size>} */
const SIZES = {
  agenda: { width: 1280, height: 849 },
  agendaTop: { width: 1280, height: 504 },
  table: { width: 1440, height: 497 },
  printout: { width: 800, height: 405 },
  form: { width: 800, height: 900 },
  list: { width: 1280, height: 900 },
  laptop: { width: 1280, height: 720 },
  phone: { width: 390, height: 760 },
  wall: { width: 720, height: 540 },
};
const PROFESSIONALS = ["Camila Duarte", "Eduardo Rocha", "Paula Nunes", "Rafael Teixeira"];
/** For each professional: time, minutes, patient, service. @type {[string, number, string, string][][]} */
const BOOKINGS = [
  [
    ["08:00", 45, "Helena Dias", "Peeling"],
    ["08:45", 60, "Otávio Brandão", "Laser"],
    ["10:00", 45, "Marina Albuquerque", "Peeling"],
    ["10:45", 30, "Tiago Fontes", "Retorno"],
    ["11:15", 45, "Lívia Campos", "Avaliação"],
    ["13:00", 60, "Sônia Barreto", "Laser"],
  ],
  [
    ["08:00", 30, "João Pedro Ramos", "Retorno"],
    ["08:30", 45, "Beatriz Sato", "Avaliação"],
    ["09:15", 45, "Ana Lúcia Moreira", "Biópsia"],
    ["10:00", 60, "Caio Reis", "Avaliação"],
    ["11:30", 60, "Isabel Figueiredo", "Cauterização"],
    ["14:00", 30, "Davi Nogueira", "Retorno"],
  ],
  [
    ["08:15", 60, "Fernanda Queiroz", "Peeling"],
    ["09:30", 60, "Gustavo Pires", "Laser"],
    ["10:30", 45, "Yasmin Carvalho", "Limpeza de pele"],
    ["11:30", 30, "Roberto Assis", "Retorno"],
    ["12:15", 45, "Clara Monteiro", "Avaliação"],
  ],
  [
    ["08:00", 60, "Vera Antunes", "Laser"],
    ["09:00", 30, "Lucas Tavares", "Retorno"],
    ["09:45", 45, "Patrícia Leme", "Avaliação"],
    ["11:00", 60, "André Siqueira", "Drenagem"],
    ["13:00", 45, "Ana Beatriz Costa", "Avaliação"],
  ],
];

/** @param {number} days @returns {Date} */
const inDays = (days) => new Date(Date.now() + days * DAY_MS);
/** @param {Date} date @returns {string} */
const dayOf = (date) => date.toISOString().slice(0, 10);
/** Only today's cards check in and open charts, so the units get the zone in which it is past nine in the morning. */
const hoursBehind = ((new Date().getUTCHours() + 3) % 24) - 12;
const timeZone = `Etc/GMT${hoursBehind < 0 ? "" : "+"}${hoursBehind}`;
for (const unit of ["centro", "jardins"]) run(`plantao unit zone ${unit} ${timeZone}`);
const dia = new Date().toLocaleDateString("sv", { timeZone });
const centro = origin("centro");
const agenda = `${centro}/agenda?dia=${dia}`;

/**
 * Saves the page once it shows all the texts. The picture ends below the content, or at the size's height.
 * @param {Page} page @param {string} name @param {Size} size @param {(string | RegExp)[]} texts @returns {Promise<void>}
 */
async function picture(page, name, size, texts) {
  await page.setViewportSize(size);
  for (const text of texts) await sees(page, text).catch(async () => assert.fail(`${name} lacks ${text}:\n${await page.innerText("body")}`));
  await page.waitForLoadState();
  await page.mouse.move(0, 0);
  await page.evaluate("document.activeElement.blur(); scrollTo(0, 0); document.querySelector('.lightbox')?.scrollIntoView()");
  await until(() => page.evaluate("[...document.images].every((image) => image.complete)"));
  const main = await page.locator("main").boundingBox();
  const clip = { x: 0, y: 0, width: size.width, height: Math.min(size.height, Math.ceil(main.y + main.height)) };
  await page.screenshot({ path: `${world.pictures}/${name}.png`, clip });
  console.log(`${name}.png`);
}

/** @param {Page} page @param {string} item @returns {Promise<void>} */
async function chooseInMenu(page, item) {
  await page.click("header summary");
  await submit(page, item);
}

/** @param {Client} client @param {string} nome @param {number} nth @returns {Promise<string>} */
async function register(client, nome, nth) {
  const [novo, nascimento] = [randomUUID(), dayOf(new Date(Date.UTC(1958 + ((nth * 17) % 45), nth * 5, 1 + nth)))];
  await client.post("/paciente", { novo, nome, nascimento, telefones: `1195555${String(101 + nth).padStart(4, "0")}`, outra: 1 });
  return novo;
}

/** Stores a record as the clinic's software would. @param {string} patient @param {number} daysAgo @param {Record<string, unknown>} fhir */
function addRecord(patient, daysAgo, fhir) {
  writeFileSync("record.json", JSON.stringify(fhir));
  const authored = `${dayOf(inDays(-daysAgo))} 10:20`;
  software(`record add --patient ${patient} --unit centro --kind ${fhir.resourceType} --authored '${authored}' --document record.json`);
}

// This browser cannot reach the gateway of the demo, and each picture would say so.
run("plantao gateway close --yes");

// The manager accepts her invitation.
run(`plantao notice set --contact '${CONTACT}'`);
const manager = await open(centro + new URL(managersLink).pathname);
await picture(manager, "convite", SIZES.form, ["Escolha uma senha", "Código que o aplicativo mostra", "Criar meu acesso"]);
await submit(manager, "Criar meu acesso", { senha: PASSWORD, repetida: PASSWORD, codigo: code(await manager.textContent("code")) });
await sees(manager, "Seu acesso está pronto");
const recoveryCodes = await manager.locator("code").allTextContents();
assert.equal(recoveryCodes.length, 8);
await manager.goto(agenda);
await submit(manager, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: recoveryCodes[0] });
const renata = new Client("centro");
await renata.post("/entrar", { usuario: "renata", senha: PASSWORD, codigo: recoveryCodes[1] });

// Reception fills the day. `seats` finds no professional from before, so its pairs follow the order of the names.
const julia = new Client("centro");
await julia.post("/entrar", { usuario: "julia", senha: DEMO_PASSWORD });
const columns = seats("centro", PROFESSIONALS);
/** @type {Record<string, string>} */
const patients = {};
for (const [column, bookings] of BOOKINGS.entries()) {
  for (const [hora, minutos, name, servico] of bookings) {
    patients[name] = await register(julia, name, Object.keys(patients).length);
    await julia.book(patients[name], columns[column], hora, { dia, minutos, servico });
  }
}
for (const name of ["Maria Silva", "Mariana Lopes", "Sérgio Valente"]) {
  patients[name] = await register(julia, name, Object.keys(patients).length);
}
await julia.post("/bloqueio", { novo: randomUUID(), de: columns[0].profissional, dia, hora: "12:00", fim: "13:00", motivo: "Almoço" });
const ana = patients["Ana Lúcia Moreira"];
addRecord(ana, 190, {
  resourceType: "AllergyIntolerance", code: { text: "Dipirona" }, clinicalStatus: { coding: [{ code: "active" }] },
});
addRecord(ana, 63, { resourceType: "Procedure", code: { text: "Peeling" }, note: [{ text: "Sem intercorrências. Retorno em 15 dias." }] });
addRecord(ana, 49, { resourceType: "Observation", code: { text: "Avaliação da pele" }, valueString: "Boa evolução, sem eritema." });

const wall = await open(world.wall);
await picture(wall, "pode-trabalhar", SIZES.wall, ["PODE TRABALHAR", CONTACT, "Abrir a agenda"]);
const workstation = await open(agenda);
await picture(workstation, "entrar", SIZES.form, ["Usuário", "Senha", "Código do aplicativo ou de recuperação"]);
await submit(workstation, "Entrar", { usuario: "julia", senha: DEMO_PASSWORD });

// The morning's patients arrive.
await click(workstation, "Ana Lúcia Moreira");
await picture(workstation, "agendamento", SIZES.list, ["Confirmou presença", "Corrigir o serviço…", "Cancelar…", "Outro horário", "Histórico"]);
for (const [button, names] of Object.entries({
  Chegou: ["Helena Dias", "João Pedro Ramos", "Vera Antunes", "Beatriz Sato", "Otávio Brandão", "Ana Lúcia Moreira", "Fernanda Queiroz", "Gustavo Pires"],
  Atendido: ["Beatriz Sato", "Helena Dias", "João Pedro Ramos", "Vera Antunes"],
  Faltou: ["Lucas Tavares"],
})) {
  for (const name of names) {
    await workstation.goto(agenda);
    await click(workstation, name);
    await submit(workstation, button);
  }
}

// From a free time to a booking form. The time is then taken, and reception may not overlap it.
await workstation.locator("section", { hasText: "Eduardo Rocha" }).locator("[value='11:00']").click();
await sees(workstation, "Agendar para quem?");
await fill(workstation, { busca: "maria" });
await click(workstation, "Mariana Lopes");
await fill(workstation, { servico: "Retorno" });
await picture(workstation, "novo-agendamento", SIZES.laptop, ["Novo agendamento · Unidade Centro", "Minutos", "Serviço (opcional)"]);
assert(!(await find(workstation, "Motivo do encaixe").isVisible()), "reception makes no encaixe");
await submit(workstation, "Agendar");
await picture(workstation, "agendado", SIZES.agendaTop, ["Agendado: Mariana Lopes", "Desfazer"]);
await click(workstation, "Pacientes");
await submit(workstation, "Buscar", { busca: "maria" });
await picture(workstation, "busca", SIZES.form, ["Novo paciente", "Maria Silva", "Mariana Lopes"]);
await click(workstation, "Novo paciente");
await submit(workstation, "Salvar", { nome: "Helena Dias" });
await picture(workstation, "cadastro-repetido", SIZES.form, ["Talvez esta pessoa já tenha cadastro", "É outra pessoa: cadastrar"]);
await workstation.goto(agenda);
await click(workstation, "Mais");
await click(workstation, "Bloquear");
await workstation.selectOption("[name=de]", { label: "Rafael Teixeira" });
await fill(workstation, { hora: "12:00", fim: "13:00", motivo: "Almoço" });
await picture(workstation, "bloqueio", SIZES.form, ["O que bloquear", "Último dia (se for outro)", "O dia inteiro", "Término"]);
await submit(workstation, "Bloquear");

// A cancellation by mistake is undone with the day's plan.
await click(workstation, "Davi Nogueira");
await click(workstation, "Cancelar…");
await submit(workstation, "Cancelar o agendamento");
await click(workstation, "Mais");
await click(workstation, "Desfazer mudanças deste dia");
await click(workstation, "Não sei a hora…");
await find(workstation, "Davi Nogueira · Cancelado").click();
await sees(workstation, "Volta a ser");
await fill(workstation, { motivo: "Cancelado por engano" });
await picture(workstation, "desfazer-dia", SIZES.form, ["Desfazer mudanças deste dia", "Ver o que muda", "Davi Nogueira", "Volta a ser"]);
await submit(workstation, "Desfazer em 1 agendamento");
await click(workstation, "Mais");
await click(workstation, "O que foi feito aqui");
await picture(workstation, "o-que-foi-feito", SIZES.agendaTop, ["para copiar no sistema da clínica", "Cadastros", "Novo cadastro"]);

// The manager makes an encaixe.
const slot = new URLSearchParams({ paciente: patients["Maria Silva"], dia, hora: "10:15", ...columns[1] });
await manager.goto(`${centro}/agendamento?${slot}`);
await submit(manager, "Agendar");
await fill(manager, { encaixe: "Dor forte depois do procedimento" });
await picture(manager, "encaixe", SIZES.form, [/neste horário: Caio Reis/, "Motivo do encaixe (só para horário ocupado)"]);
await submit(manager, "Agendar");
await workstation.goto(agenda);
await workstation.evaluate("document.querySelector('.grid').scrollTop = 0");
await picture(workstation, "agenda", SIZES.agenda, [...PROFESSIONALS, "24 agendamentos", "Chegou", "Atendido", "Faltou", "Encaixe", "Bloqueado"]);

// A professional takes over the same browser.
const eduardo = JSON.parse(run("plantao person list -o json")).people.find((/** @type {{login: string}} */ { login }) => login === "eduardo");
await renata.post("/pessoa", { acao: "nome", id: eduardo.id, nome: "Eduardo Rocha", coluna: columns[1].profissional });
await chooseInMenu(workstation, "Trocar de pessoa");
await click(workstation, "Outra pessoa");
await submit(workstation, "Entrar", { usuario: "eduardo", senha: DEMO_PASSWORD });
await picture(workstation, "celular", SIZES.phone, ["Meus pacientes", "Próximo paciente", "Menu"]);
await click(workstation, "Ana Lúcia Moreira");
await fill(workstation, { texto: "Biópsia de 3 mm na região malar direita. Sem intercorrências." });
await choosePhotos(workstation, "Antes", { "antes.jpg": await portrait(workstation, 70) });
await choosePhotos(workstation, "Depois", { "depois.jpg": await portrait(workstation, 8) });
await workstation.check("[name=assinado]");
await click(workstation, "Salvar fotos");
await picture(workstation, "prontuario", SIZES.list, ["2 fotos guardadas", "Comparar", "Nova evolução", "Alergia: Dipirona", "Salvar e concluir", "Corrigir"]);
await workstation.goto(agenda);
await picture(workstation, "nao-salvo", SIZES.agendaTop, ["1 evolução não salva", "Descartar…"]);
await find(workstation, "1 evolução não salva").click();
await sees(workstation, "Você digitou isto");
await submit(workstation, "Salvar");
await click(workstation, "Ver todas");
await picture(workstation, "fotos", SIZES.list, ["Adicionar fotos", "Antes e depois", "Comparar"]);
await Promise.all([workstation.waitForEvent("load"), click(workstation, "Antes e depois")]);
await click(workstation, "Deslizar");
await picture(workstation, "comparar", SIZES.laptop, ["Lado a lado", "Tela cheia", "Detalhes"]);
await workstation.goto(`${centro}/prontuario?paciente=${patients["Sérgio Valente"]}`);
await fill(workstation, { motivo: "Reação alérgica, paciente chegou sem agendamento" });
await picture(workstation, "prontuario-fechado", SIZES.form, ["Prontuário fechado", "Motivo da emergência"]);
await submit(workstation, "Abrir em emergência");
await sees(workstation, "Cada leitura fica registrada");
await chooseInMenu(workstation, "Trocar de pessoa");
await picture(workstation, "quem-esta-usando", SIZES.form, ["Quem está usando?", "Eduardo Rocha", "Júlia Prado", "Continuar", "Outra pessoa"]);
await click(workstation, "Júlia Prado");
await submit(workstation, "Continuar", { senha: DEMO_PASSWORD });

// The officer and the manager.
const denise = await renata.invite("denise", "Denise Alves", "dpo", "centro");
const officer = await open(`${centro}/entrar`);
await submit(officer, "Entrar", { usuario: "denise", senha: PASSWORD, codigo: denise.recovery[1] });
await officer.goto(`${centro}/pacientes`);
await submit(officer, "Buscar", { busca: "moreira" });
await click(officer, "Ana Lúcia Moreira");
await workstation.goto(`${centro}/paciente?id=${ana}`);
await click(officer, "Quem acessou");
await picture(officer, "quem-acessou", SIZES.table, ["Baixar planilha", "Por pessoa e dia", "Eduardo Rocha", "consultou: registro"]);
await denise.post("/privacidade/declaracao", { controlador: "Clínica Exemplo Ltda." });
await renata.post("/pessoas", { acao: "convidar", usuario: "marcos", nome: "Marcos Vieira", perfil: "operator" }, 200);
await click(manager, "Pessoas");
await picture(manager, "pessoas", SIZES.list, ["Reação alérgica", "Marcar como revisado", "Convidar alguém", "Aguarda confirmação", "Alterar"]);
await submit(manager, "Marcar como revisado");
run("plantao drill run deletion");
await click(manager, "Proteção");
await picture(manager, "protecao", { ...SIZES.list, height: 1500 }, [/pedem? atenção/, "A rede agora", "Cada computador", "Os dados voltaram"]);

// A preview, which writes nothing.
const rows = ["Código;Nome;Nascimento;Celular;Convênio", "71;Vera Cunha;04/03/1980;(11) 95555-0171;Particular", "72;Davi Lins;25/01/1975;5555;", "73;;01/01/1990;;"];
await click(manager, "Importar");
await manager.setInputFiles("[name=arquivo]", { name: "pacientes.csv", mimeType: "text/csv", buffer: Buffer.from(rows.join("\n")) });
await submit(manager, "Ver a prévia");
await picture(manager, "importar-previa", { ...SIZES.list, height: 1100 }, ["Prévia: 2 itens", "O que fica de fora", "Valores postos de lado"]);

// The unit loses its internet, and reception books all the same.
const [{ sala }] = seats("jardins", ["Helena Almeida"]);
const afar = await open(`${origin("jardins")}/entrar`);
await submit(afar, "Entrar", { usuario: "renata", senha: PASSWORD, codigo: recoveryCodes[2] });
await workstation.goto(agenda);
run(world.cut);
await picture(wall, "so-consulta", SIZES.wall, ["SÓ CONSULTA", "Sem contato com as outras unidades"]);
await sees(wall, "PODE TRABALHAR, PROVISÓRIO");
await julia.book(await register(julia, "Caio Almeida", 40), columns[3], "10:30", { dia, servico: "Limpeza de pele" });
await julia.book(patients["Sérgio Valente"], columns[2], "13:00", { dia, servico: "Retorno" });
await picture(wall, "provisorio", { ...SIZES.wall, height: 600 }, ["PODE TRABALHAR, PROVISÓRIO", "Alterações salvas só nesta unidade: 3"]);
await sees(workstation, "Caio Almeida");
await workstation.setViewportSize(SIZES.agenda);
await workstation.evaluate("document.querySelector('.grid').scrollTop = 0");
await picture(workstation, "agenda-provisoria", SIZES.agenda, ["Sem contato com", "3 alterações estão salvas só nesta unidade", "a confirmar"]);
await workstation.emulateMedia({ media: "print" });
await workstation.evaluate("document.body.style.padding = '1cm'");
await picture(workstation, "agenda-impressa", SIZES.printout, ["destrua após o uso", "(11) 95555-0101"]);
await workstation.emulateMedia({ media: "screen" });

// The other unit is warned, and takes the same professional and time. The internet returns.
const same = new URLSearchParams({ paciente: patients["Helena Dias"], dia, hora: "10:30", ...columns[3], sala, unidade: "jardins" });
await until(async () => (await afar.goto(`${origin("jardins")}/agendamento?${same}`)) && find(afar, "está sem contato").isVisible());
await picture(afar, "unidade-sem-contato", SIZES.form, ["Unidade Centro está sem contato", "Agendar mesmo assim"]);
await submit(afar, "Agendar mesmo assim");
run(world.mend);
await sees(workstation, "Pendências · 1");
await workstation.goto(`${centro}/pendencias`);
await picture(workstation, "pendencias", SIZES.list, ["2 de 3 alterações foram confirmadas", "Dois pacientes no mesmo horário", "Outro horário…", "Descartar…"]);
await workstation.getByRole("button", { name: /\d\d:\d\d/ }).first().click();
await sees(workstation, "Pendência resolvida");

// The leader stops, and another node takes over.
await until(() => succeeds("plantao switchover --to centro --reason manual --yes"));
process.kill(world.nodes.centro, "SIGSTOP");
await until(async () => (await afar.goto(`${origin("jardins")}/protecao?unidade=jardins`)) && find(afar, "A clínica continua trabalhando").isVisible());
await picture(afar, "protecao-falha", { ...SIZES.list, height: 840 }, ["Não responde", "coordena"]);

// All nodes stop, and then the page. The demo would restart a node that is killed, but not one that is frozen.
for (const node of ["jardins", "cofre"]) process.kill(world.nodes[node], "SIGSTOP");
await picture(wall, "ligue-para-a-ti", SIZES.wall, ["LIGUE PARA A TI", CONTACT, "Outra unidade"]);
process.kill(world.pages.centro, "SIGSTOP");
await picture(wall, "sem-informacao", SIZES.wall, ["Este endereço parou de responder", "Tente outra unidade"]);
await browser.close();
