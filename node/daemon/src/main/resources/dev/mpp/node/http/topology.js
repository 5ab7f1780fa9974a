// The topology of one service. CSS lays out the boxes, and drawConnectors() adds the lines between them afterwards.
import {byId, collapsible, h, levelText} from "./dom.js";

// Arrows meet a server's box at the height of its first line.
const ANCHOR_OFFSET = 20;
const LANE_SPACING = 7;
const CORNER_RADIUS = 6;

// ---- Boxes ------------------------------------------------------------------------------------

/** Renders a site's checkpoints as one row. The row is expanded for as long as a checkpoint fails. */
export function renderCheckpoints({site, checkpoints}) {
  if (!checkpoints) return null;
  const {level, text, classes} = checkpoints;
  const rows = h("ul", {}, classes.map(({label, level: classLevel, text: count, failures}) =>
    h("li", {}, levelText(classLevel, `${label} ${count}`), failures.map(failure => h("p", {class: "muted"}, failure)))));
  const summary = levelText(level, `Network checkpoints ${text}`);
  return h("div", {class: "checkpoints"}, level === "OK" ? collapsible(`checkpoints ${site}`, summary, rows) : [summary, rows]);
}

export const renderSiteTitle = ({site, note}) => h("h3", {}, site, note && levelText(note.level, note.text));

/** `column` lists the sites that are stacked with the server's site. Only a link from the other column has room beside the box. */
function renderServer({server, link, replicas}, column) {
  return h("li", {class: link ? `linked ${link.isLocal ? "local" : column.includes(link.sourceSite) ? "stacked" : "remote"}` : null},
    link && h("p", {class: `link-label ${link.level}`}, link.level === "OK" ? link.text : levelText(link.level, link.text),
      h("span", {class: "visually-hidden"}, ` from ${link.source}`)),
    h("div", {class: `server ${server.level}${server.isWriter ? " writer" : ""}`, "data-box": server.address},
      h("b", {}, server.name), levelText(server.level, server.stateLabel), server.note && h("p", {}, server.note)),
    replicas.length ? h("ul", {}, replicas.map(replica => renderServer(replica, column))) : null);
}

function renderSite(site, column) {
  return h("div", {class: `site ${site.note?.level ?? "OK"}`, "data-box": site.site},
    renderSiteTitle(site),
    site.servers.length ? h("ul", {}, site.servers.map(server => renderServer(server, column))) : h("p", {class: "muted"}, "No servers reported"),
    renderCheckpoints(site),
    site.brokenLinks.map(peer => h("p", {class: "site-problem"}, levelText("DOWN", `No link to ${peer}`))));
}

function renderWitness(witness) {
  return h("div", {class: `site witness ${witness.note?.level ?? "OK"}`, "data-box": witness.site},
    renderSiteTitle(witness),
    witness.note ? null : h("p", {class: "muted"}, witness.links.every(link => link.level === "OK") ? "Votes in the quorum"
      : `No link to ${witness.links.filter(link => link.level !== "OK").map(link => link.site).join(", ")}`));
}

function renderColumn(groups, sites) {
  const column = groups.flatMap(group => group.sites);
  return h("div", {}, groups.map(({region, sites: names}) => {
    const boxes = sites.filter(({site}) => names.includes(site)).map(site => renderSite(site, column));
    return !region ? boxes : h("div", {class: "region", "data-box": `#region ${region.name}`},
      h("p", {class: "region-name"}, `Region ${region.name}`), boxes,
      region.text && h("p", {class: "region-state muted"}, region.level === "OK" ? region.text : levelText(region.level, region.text)));
  }));
}

/** Renders the path from the service name through its DNS answer to the servers, and the witnesses below. */
export function renderTopology({service, route, groups, sites, witnesses}) {
  return [
    h("div", {class: "route"},
      h("div", {class: "hop", "data-box": "#name"}, h("span", {}, "Service"), h("b", {}, service)),
      h("div", {class: `hop ${route.level}`, "data-box": "#answer"}, h("span", {}, route.title), h("b", {}, route.answer),
        route.note && h("p", {}, levelText(route.level, route.note)))),
    h("div", {class: "sites"}, [groups.slice(0, 1), groups.slice(1)].filter(column => column.length).map(column => renderColumn(column, sites))),
    witnesses.length ? h("div", {class: "witnesses"}, witnesses.map(renderWitness)) : null,
  ];
}

// ---- Connectors -------------------------------------------------------------------------------

function measureBoxes() {
  const origin = byId("diagram").getBoundingClientRect();
  return new Map([...byId("topology").querySelectorAll("[data-box]")].map(element => {
    const {left, top, width, height} = element.getBoundingClientRect();
    const [x, y] = [left - origin.left, top - origin.top];
    return [element.dataset.box, {left: x, right: x + width, top: y, bottom: y + height, centerX: x + width / 2, centerY: y + height / 2}];
  }));
}

/** Returns the SVG path through points that are joined horizontally or vertically, with rounded corners. */
function roundedPath(points) {
  const towards = ([x, y], [toX, toY]) => {
    const radius = Math.min(CORNER_RADIUS, Math.hypot(toX - x, toY - y) / 2);
    return `${x + Math.sign(toX - x) * radius} ${y + Math.sign(toY - y) * radius}`;
  };
  const corners = points.slice(1, -1).map((point, i) => `L${towards(point, points[i])}Q${point.join(" ")} ${towards(point, points[i + 2])}`);
  return `M${points[0].join(" ")}${corners.join("")}L${points.at(-1).join(" ")}`;
}

function drawArrow(className, points) {
  const [[fromX, fromY], [x, y]] = points.slice(-2);
  const [dx, dy] = [Math.sign(x - fromX), Math.sign(y - fromY)];
  return h("g", {class: className},
    h("path", {d: roundedPath([...points.slice(0, -1), [x - 6 * dx, y - 6 * dy]])}),
    h("path", {class: "head", d: `M${x} ${y}l${-8 * dx - 4.5 * dy} ${-8 * dy - 4.5 * dx}l${9 * dy} ${9 * dx}z`}));
}

function routeReplication(source, replica, isLocal, sourceSite, replicaSite) {
  const [fromY, toY] = [source.top + ANCHOR_OFFSET, replica.top + ANCHOR_OFFSET];
  if (isLocal) return [[source.left + 9, source.bottom], [source.left + 9, toY], [replica.left, toY]];
  const [fromX, laneX, toX] = sourceSite.right < replicaSite.left ? [source.right, sourceSite.right + 10, replica.left]
    : replicaSite.right < sourceSite.left ? [source.left, sourceSite.left - 10, replica.right]
    : [source.left, sourceSite.left - 10, replica.left];
  return [[fromX, fromY], [laneX, fromY], [laneX, toY], [toX, toY]];
}

/** Leads from the DNS answer to a site, and on to the writable server if no other server is in the way. */
function routeWrites(answer, site, server, firstGroup, isBelowOtherSite) {
  const turnY = firstGroup.top - 12;
  if (isBelowOtherSite) {
    const [laneX, y] = [site.right + LANE_SPACING, site.top + ANCHOR_OFFSET];
    return [[answer.centerX, answer.bottom], [answer.centerX, turnY], [laneX, turnY], [laneX, y], [site.right, y]];
  }
  const x = site.right - 36;
  const end = [x, server?.top ?? site.top];
  if (x > answer.left + 12 && x < answer.right - 12) return [[x, answer.bottom], end];
  return [[answer.centerX, answer.bottom], [answer.centerX, turnY], [x, turnY], end];
}

/** Leads straight down from a site that is above the witness's row, or else along the right edge. */
function routeWitnessLink(site, witness, isUnobstructed, lane) {
  if (isUnobstructed && site.centerX > witness.left && site.centerX < witness.right) return [[witness.centerX, site.bottom], [witness.centerX, witness.top]];
  const sideX = isUnobstructed && site.centerX < witness.left ? witness.left : witness.right;
  if (isUnobstructed) return [[site.centerX, site.bottom], [site.centerX, witness.centerY], [sideX, witness.centerY]];
  const [laneX, y] = [site.right + 3 + LANE_SPACING * lane, Math.min(witness.centerY + 4 * lane, witness.bottom - 3)];
  return [[site.right, site.bottom - 16], [laneX, site.bottom - 16], [laneX, y], [sideX, y]];
}

/** Draws a line without a direction. A failed link is dashed and has a cross, so that it does not depend on colour. */
function drawLink(level, points) {
  const [[x1, y1], [x2, y2]] = points.slice(-2);
  return h("g", {class: `vote ${level}`}, h("path", {d: roundedPath(points)}),
    level === "DOWN" ? h("path", {class: "cross", d: `M${(x1 + x2) / 2 - 5} ${(y1 + y2) / 2 - 5}l10 10m0 -10l-10 10`}) : null);
}

/** Draws the lines for the boxes that renderTopology() has created from the same model. */
export function drawConnectors({route, groups, sites, witnesses}) {
  const boxes = measureBoxes();
  const [name, answer] = [boxes.get("#name"), boxes.get("#answer")];
  const flatten = nodes => nodes.flatMap(node => [node, ...flatten(node.replicas)]);
  const nodes = flatten(sites.flatMap(site => site.servers));
  const siteBoxes = sites.map(({site}) => boxes.get(site));
  const areStacked = (upper, lower) => upper.top < lower.top && upper.left < lower.right && lower.left < upper.right;
  const writes = route.targets.map(({site, level}) => {
    const first = sites.find(candidate => candidate.site === site).servers[0];
    const server = first?.server.isWriter && !first.link ? boxes.get(first.server.address) : null;
    const firstGroup = boxes.get(groups[0].region ? `#region ${groups[0].region.name}` : sites[0].site);
    const box = boxes.get(site);
    return drawArrow(`write ${level}`, routeWrites(answer, box, server, firstGroup, siteBoxes.some(other => areStacked(other, box))));
  });
  const replication = nodes.filter(({link}) => link?.sourceSite).map(({server, link}) => drawArrow(`replication ${link.level}`,
    routeReplication(boxes.get(link.source), boxes.get(server.address), link.isLocal, boxes.get(link.sourceSite), boxes.get(server.site))));
  const votes = witnesses.flatMap(witness => witness.links.map(({site, level}, i) => {
    const box = boxes.get(site);
    const isUnobstructed = !siteBoxes.some(other => areStacked(box, other));
    return drawLink(level, routeWitnessLink(box, boxes.get(witness.site), isUnobstructed, witness.links.length - 1 - i));
  }));
  const lookup = drawArrow(`write ${route.targets.length ? "OK" : "UNKNOWN"}`, [[name.right, name.centerY], [answer.left, name.centerY]]);
  byId("connectors").replaceChildren(...votes, ...replication, ...writes, lookup);
}
