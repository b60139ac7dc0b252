// Zoom, full screen and the slider of the photographs' page. Two photographs move together, so both show the same spot.

const ZOOM_MAX = 12;
const ZOOM_STEP = 1.5;
/** Of the wheel, for twice the size. */
const WHEEL_PIXELS = 300;
const KEY_PIXELS = 60;
/** @type {Record<string, [number, number]>} */
const ARROWS = { ArrowLeft: [1, 0], ArrowRight: [-1, 0], ArrowUp: [0, 1], ArrowDown: [0, -1] };

const box = /** @type {HTMLElement} */ (document.querySelector(".lightbox"));
const stage = /** @type {HTMLElement} */ (box.querySelector(".stage"));
const panes = [...stage.querySelectorAll("figure")];
const slider = box.querySelector("input");
/** @type {Map<number, PointerEvent>} */
const pointers = new Map();
/** The shift is in pixels, from the middle of a pane. */
let [zoom, x, y] = [1, 0, 0];
let isSliding = false;

/** @param {number} value @param {number} least @param {number} most @returns {number} */
const clamp = (value, least, most) => Math.min(Math.max(value, least), most);
/** @param {string} name @returns {HTMLElement} */
const button = (name) => /** @type {HTMLElement} */ (box.querySelector(`[data-do=${name}]`));

/** No photograph leaves its pane. @param {number} right @param {number} down @returns {void} */
function move(right, down) {
  const { width, height } = panes[0].getBoundingClientRect();
  const ratios = [...stage.querySelectorAll("img")].map((image) => image.naturalWidth / image.naturalHeight || 1);
  const spareX = Math.max(0, Math.min(width, height * Math.max(...ratios)) * zoom - width) / 2;
  const spareY = Math.max(0, Math.min(height, width / Math.min(...ratios)) * zoom - height) / 2;
  [x, y] = [clamp(x + right, -spareX, spareX), clamp(y + down, -spareY, spareY)];
  stage.style.setProperty("--view", `translate(${x}px, ${y}px) scale(${zoom})`);
  stage.classList.toggle("zoomed", zoom > 1);
  button("fit").textContent = `${Math.round(zoom * 100)}%`;
  // live.js takes input for use.
  stage.dispatchEvent(new Event("input", { bubbles: true }));
}

/** The spot under the pointer stays where it is. @param {number} factor @param {{clientX: number, clientY: number}} [at] @returns {void} */
function magnify(factor, at) {
  const frames = panes.map((pane) => pane.getBoundingClientRect());
  const { left, top, width, height } = frames.find(({ right }) => at && at.clientX <= right) ?? frames[0];
  const [spotX, spotY] = at ? [at.clientX - left - width / 2, at.clientY - top - height / 2] : [0, 0];
  const before = zoom;
  zoom = clamp(zoom * factor, 1, ZOOM_MAX);
  move((x - spotX) * (zoom / before - 1), (y - spotY) * (zoom / before - 1));
}

/** @param {string} mode @returns {void} */
function compare(mode) {
  box.classList.toggle("sliding", mode === "slide");
  for (const name of ["side", "slide"]) button(name).ariaPressed = String(name === mode);
  move(0, 0);
}

const showCut = () => stage.style.setProperty("--cut", `${slider?.value}%`);

/** @type {Record<string, () => unknown>} */
const ACTIONS = {
  in: () => magnify(ZOOM_STEP),
  out: () => magnify(1 / ZOOM_STEP),
  fit: () => magnify(0),
  side: () => compare("side"),
  slide: () => compare("slide"),
  full: () => (document.fullscreenElement ? document.exitFullscreen() : box.requestFullscreen().catch(() => {})),
};
for (const [name, action] of Object.entries(ACTIONS)) button(name)?.addEventListener("click", action);
slider?.addEventListener("input", showCut);
box.addEventListener("fullscreenchange", () => (button("full").ariaPressed = String(Boolean(document.fullscreenElement))));

stage.addEventListener("dblclick", (event) => magnify(zoom > 1 ? 0 : 3, event));
stage.addEventListener("wheel", (event) => {
  // With the whole photograph in view, the wheel leads on to the details below.
  if (zoom === 1 && event.deltaY > 0 && !event.ctrlKey) return;
  event.preventDefault();
  magnify(2 ** (-event.deltaY / WHEEL_PIXELS), event);
}, { passive: false });
stage.addEventListener("pointerdown", (event) => {
  if (event.button !== 0) return;
  isSliding = box.matches(".sliding") && (zoom === 1 || /** @type {Element} */ (event.target).matches(".divider"));
  pointers.set(event.pointerId, event);
  stage.setPointerCapture(event.pointerId);
});
stage.addEventListener("lostpointercapture", ({ pointerId }) => pointers.delete(pointerId));
stage.addEventListener("pointermove", (event) => {
  const [last, other] = [pointers.get(event.pointerId), [...pointers.values()].find(({ pointerId }) => pointerId !== event.pointerId)];
  if (!last) return;
  pointers.set(event.pointerId, event);
  if (other) {
    const [now, before] = [event, last].map(({ clientX, clientY }) => Math.hypot(clientX - other.clientX, clientY - other.clientY) || 1);
    isSliding = false;
    magnify(now / before, other);
  } else if (isSliding && slider) {
    slider.valueAsNumber = (100 * (event.clientX - stage.getBoundingClientRect().left)) / stage.clientWidth;
    slider.dispatchEvent(new Event("input", { bubbles: true }));
  } else move(event.clientX - last.clientX, event.clientY - last.clientY);
});
box.addEventListener("keydown", (event) => {
  const [action, arrow] = [{ "+": "in", "=": "in", "-": "out", 0: "fit" }[event.key], ARROWS[event.key]];
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (action) ACTIONS[action]();
  if (!arrow || event.target === slider) return;
  if (zoom > 1) {
    event.preventDefault();
    move(arrow[0] * KEY_PIXELS, arrow[1] * KEY_PIXELS);
  } else if (arrow[0]) /** @type {HTMLElement | null} */ (box.querySelector(arrow[0] > 0 ? "[rel=prev]" : "[rel=next]"))?.click();
});

// An iPhone gives the full screen only to videos. The box fills the window all the same.
button("full").hidden = !document.fullscreenEnabled;
if (slider) compare(innerWidth < innerHeight ? "slide" : "side");
box.scrollIntoView();
box.focus({ preventScroll: true });

export {};
