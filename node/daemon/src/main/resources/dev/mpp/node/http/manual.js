// Shows pages of the manual, which the node serves as Markdown, in a dialog. Supports the Markdown that the manual uses.
import {h} from "./dom.js";

const INLINE_MARKUP = /(`[^`]+`|\*\*.+?\*\*|\*[^*\s][^*]*\*|!?\[[^\]]+\]\([^)]+\))/;
const LIST_MARKER = /^(-|\d+\.) /;

const urlOf = path => `dashboard/manual?page=${path.split("#")[0]}`;
const anchorOf = heading => heading.toLowerCase().replace(/[^\w\- ]/g, "").replaceAll(" ", "-");

/** Creates a link to a path such as docs/runbooks/servers.md#server-down. In a new tab, the link shows the plain Markdown. */
export function manualLink(path, content = path) {
  const click = event => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    openPage(path);
  };
  return h("a", {href: urlOf(path), "data-key": path, click}, content);
}

function renderInline(text, page) {
  // Splitting at a capturing group puts the markup at the odd indexes.
  return text.split(INLINE_MARKUP).map((part, i) => {
    if (i % 2 === 0) return part;
    if (part.startsWith("`")) return h("code", {}, part.slice(1, -1));
    if (part.startsWith("**")) return h("strong", {}, renderInline(part.slice(2, -2), page));
    if (part.startsWith("*")) return h("em", {}, renderInline(part.slice(1, -1), page));
    const [, label, target] = part.match(/\[([^\]]+)\]\(([^)]+)\)/);
    if (part.startsWith("!") || target.includes(":")) return renderInline(label, page);
    const {pathname, hash} = new URL(target, `file:///${page}`);
    return manualLink(pathname.slice(1) + hash, renderInline(label, page));
  });
}

function renderTable([headings, , ...rows], page) {
  const renderRow = (line, tag) => h("tr", {}, line.split(/(?<!\\)\|/).slice(1, -1)
    .map(cell => h(tag, {}, renderInline(cell.trim().replaceAll("\\|", "|").replaceAll("<br>", " "), page))));
  return h("table", {}, h("thead", {}, renderRow(headings, "th")), h("tbody", {}, rows.map(row => renderRow(row, "td"))));
}

/** Renders one list. An item's nested content is indented by four spaces. */
function renderList(lines, page) {
  const items = [];
  for (const line of lines) {
    if (LIST_MARKER.test(line)) items.push([line.replace(LIST_MARKER, "")]);
    else items.at(-1).push(line.slice(4));
  }
  return h(lines[0].startsWith("-") ? "ul" : "ol", {}, items.map(item => h("li", {}, renderBlocks(item, page))));
}

function renderBlocks(lines, page) {
  const blocks = [];
  let next = 0;
  const takeWhile = predicate => {
    const start = next++;
    while (next < lines.length && predicate(lines[next])) next++;
    return lines.slice(start, next);
  };
  while (next < lines.length) {
    const line = lines[next];
    const [, hashes, heading] = line.match(/^(#+) (.*)/) || [];
    if (!line.trim() || line.startsWith("<!--")) {
      next++;
    } else if (heading) {
      blocks.push(h(`h${hashes.length + 1}`, {"data-anchor": anchorOf(heading)}, renderInline(heading, page)));
      next++;
    } else if (line.startsWith("```")) {
      blocks.push(h("pre", {}, takeWhile(code => !code.startsWith("```")).slice(1).join("\n")));
      next++;
    } else if (line.startsWith("|")) {
      blocks.push(renderTable(takeWhile(row => row.startsWith("|")), page));
    } else if (LIST_MARKER.test(line)) {
      blocks.push(renderList(takeWhile(item => !item || item.startsWith("    ") || LIST_MARKER.test(item)), page));
    } else {
      blocks.push(h("p", {}, renderInline(takeWhile(text => text && !LIST_MARKER.test(text)).join(" "), page)));
    }
  }
  return blocks;
}

// Each open page has an entry in the browser's history, so that the Back button closes the page.
const openPages = () => [...document.querySelectorAll("dialog.manual[open]")];
const depthInHistory = () => history.state?.manualDepth ?? 0;

addEventListener("popstate", () => {
  openPages().slice(depthInHistory()).forEach(dialog => dialog.close());
  // The Forward button leads to the entry of a page that has been closed.
  if (depthInHistory() > openPages().length) history.replaceState({manualDepth: openPages().length}, "");
});

// A reload keeps the entry, but not the page.
if (depthInHistory()) history.replaceState(null, "");

function onPageClosed({target}) {
  target.remove();
  if (depthInHistory() > openPages().length) history.back();
}

/** Opens a page above any page that is already open, so that closing it returns to the previous page. */
async function openPage(path) {
  const [page, anchor] = path.split("#");
  const content = h("div", {class: "manual-text", tabindex: 0, role: "document", autofocus: true}, "…");
  const dialog = h("dialog", {class: "manual", "aria-label": page, close: onPageClosed},
    h("div", {class: "manual-bar"}, h("span", {class: "muted"}, page), h("button", {type: "button", click: () => dialog.close()}, "Close")), content);
  document.body.append(dialog);
  dialog.showModal();
  history.pushState({manualDepth: openPages().length}, "");
  try {
    const response = await fetch(urlOf(page));
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    content.replaceChildren(...renderBlocks((await response.text()).split("\n"), page));
    if (anchor) content.querySelector(`[data-anchor="${CSS.escape(anchor)}"]`)?.scrollIntoView();
  } catch (error) {
    content.replaceChildren(`Cannot load ${page} from this node: ${error.message}`);
  }
}
