// Helpers for building DOM elements and formatting times.

const SVG_TAGS = new Set(["svg", "rect", "g", "path"]);
const renderedModels = new Map();
const expandedKeys = new Set();

export const byId = id => document.getElementById(id);

/**
 * Creates an element in hyperscript style: h("p", {class: "muted"}, "text", child).
 * Function attributes become event listeners. Strings become text nodes, so server data cannot inject markup.
 */
export function h(tag, attributes = {}, ...children) {
  const element = SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (value === true) element.setAttribute(name, "");
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter(child => child != null && child !== ""));
  return element;
}

// Each level has its own shape, so that no status depends on colour. The paths are stroked on a 16 × 16 grid.
const CIRCLE = "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13";
const ICONS = {
  OK: `${CIRCLE}M5.2 8.2l2 2l3.6-4`,
  DEGRADED: "M8 1.8l6.8 12H1.2zM8 6.4v3.2M8 11.7v.1",
  DOWN: "M5.3 1.5h5.4l3.8 3.8v5.4l-3.8 3.8H5.3l-3.8-3.8V5.3zM5.7 5.7l4.6 4.6M10.3 5.7l-4.6 4.6",
  UNKNOWN: `${CIRCLE}M6.1 6.4a1.9 1.9 0 1 1 2.9 1.6c-.7.4-1 .7-1 1.3M8 11.6v.1`,
  OBSERVING: "M1 8q7-9 14 0q-7 9-14 0M8 6.3a1.7 1.7 0 1 0 0 3.4a1.7 1.7 0 1 0 0-3.4",
  role: "M2 5.5h11.5l-3-3M14 10.5H2.5l3 3",
  copy: "M6 6h8v8H6zM3.5 10H2V2h8v1.5",
  check: "M2.5 8.5l3.5 3.5l7.5-8",
};

export const icon = name => h("svg", {class: `icon icon-${name}`, viewBox: "0 0 16 16", "aria-hidden": "true"}, h("path", {d: ICONS[name]}));

/** Renders a text with the icon and colour of a level. */
export const levelText = (level, text = level) => h("span", {class: `level ${level}`}, icon(level), h("span", {}, text));

/**
 * Makes `nodes` the children of `parent`. Keeps every existing element that has the same tag and attributes, so that a
 * ticking duration disturbs no text selection, focus or click. An element with a listener therefore needs a data-key
 * that identifies what the listener does.
 */
function patchChildren(parent, nodes) {
  nodes.forEach((node, i) => {
    const existing = parent.childNodes[i];
    if (!existing) parent.append(node);
    else if (existing.cloneNode().isEqualNode(node.cloneNode())) patchChildren(existing, [...node.childNodes]);
    else existing.replaceWith(node);
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
}

/** Updates an element's children to render(model) if the model has changed. Restores the focus by data-key. */
export function renderIfChanged(id, model, render) {
  const serialized = JSON.stringify(model);
  if (renderedModels.get(id) === serialized) return;
  renderedModels.set(id, serialized);
  const container = byId(id);
  const focusedKey = container.contains(document.activeElement) && document.activeElement.dataset.key;
  patchChildren(container, [...h("div", {}, render(model)).childNodes]);
  if (focusedKey && !container.contains(document.activeElement)) container.querySelector(`[data-key="${CSS.escape(focusedKey)}"]`)?.focus();
}

/** Creates a <details> element that stays expanded when it is rendered again with the same key. */
export function collapsible(key, title, ...children) {
  return h("details", {
    open: expandedKeys.has(key),
    "data-key": `${key} section`,
    toggle: event => event.target.open ? expandedKeys.add(key) : expandedKeys.delete(key),
  }, h("summary", {"data-key": key}, title), h("div", {}, ...children));
}

export function formatDuration(millis) {
  const minutes = Math.floor(millis / 60000);
  const hours = Math.floor(minutes / 60);
  if (minutes < 1) return `${Math.max(0, Math.round(millis / 1000))} s`;
  if (hours < 2) return `${minutes} min`;
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** Formats a Unix time in the browser's time zone. Includes the date unless it is today. */
export function formatTime(wallMillis, timeZoneName) {
  const date = new Date(wallMillis);
  const time = date.toLocaleTimeString("en-GB", {hour: "2-digit", minute: "2-digit", second: "2-digit", timeZoneName});
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? time : `${date.toLocaleDateString("en-GB", {day: "numeric", month: "short"})} ${time}`;
}

export const formatTimeWithoutSeconds = wallMillis => formatTime(wallMillis).slice(0, -3);
