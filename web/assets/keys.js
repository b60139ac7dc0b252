// The arrow keys move between the cards of the agenda. After a change, the keyboard goes on from the card that changed.

const CARD = ".slot[href]";
/** Columns and rows to go. @type {Record<string, [number, number] | undefined>} */
const STEPS = { ArrowUp: [0, -1], ArrowDown: [0, 1], ArrowLeft: [-1, 0], ArrowRight: [1, 0] };

/** @param {ParentNode} parent @returns {HTMLElement[]} */
const cardsIn = (parent) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(CARD)]);
/** @param {HTMLElement[]} cards @param {number} top @returns {HTMLElement | undefined} */
const nearest = (cards, top) => cards.sort((one, other) => Math.abs(one.offsetTop - top) - Math.abs(other.offsetTop - top))[0];

addEventListener("keydown", (event) => {
  const [step, grid, from] = [STEPS[event.key], document.querySelector(".grid"), /** @type {Element} */ (event.target)];
  if (!step || !grid?.clientHeight || !from.matches("body, .grid, .grid *") || event.altKey || event.ctrlKey || event.metaKey) return;
  const columns = [...grid.querySelectorAll(".column")].map(cardsIn).filter((cards) => cards.length > 0);
  const card = /** @type {HTMLElement} */ (from.closest(".on-slot")?.previousElementSibling ?? from);
  const at = columns.findIndex((cards) => cards.includes(card));
  const [across, down] = step;
  let next;
  if (at < 0) next = nearest(columns.flat(), grid.scrollTop);
  else next = across ? nearest(columns[at + across] ?? [], card.offsetTop) : columns[at][columns[at].indexOf(card) + down];
  if (next) event.preventDefault();
  next?.focus();
});

for (const changed of document.querySelectorAll(`${CARD}.changed, .day .changed a.name`)) /** @type {HTMLElement} */ (changed).focus({ preventScroll: true });
