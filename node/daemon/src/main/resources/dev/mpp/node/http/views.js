// Builds the DOM for each section of the page. These functions make no network requests.
import {collapsible, formatDuration, formatTime, formatTimeWithoutSeconds, h} from "./dom.js";
import {manualLink} from "./manual.js";
import {compareWorstFirst, displayLevel, isPassing, summarizeCheckpoints} from "./model.js";

const muted = (...content) => h("div", {class: "muted"}, ...content);
const levelText = text => h("span", {class: "level"}, text);

/** Moves the elements beyond `limit` into a collapsible section, if there are at least two of them. */
function collapseOverflow(key, limit, elements) {
  if (elements.length <= limit + 1) return elements;
  const [itemTag, listTag] = elements[0].localName === "li" ? ["li", "ul"] : ["div", "div"];
  const overflow = collapsible(key, `${elements.length - limit} more`, h(listTag, {}, elements.slice(limit)));
  return [...elements.slice(0, limit), h(itemTag, {}, overflow)];
}

// ---- Services ---------------------------------------------------------------------------------

const SERVICE_DETAILS = [["Data", "dataRisks"], ["Action", "remedy"], ["Reason", "reason"]];

function renderFindings(findings, prefix = "") {
  return findings.map(({result, description, remedy}) => h("li", {},
    prefix + (result === "CHECK_RESULT_NOT_CHECKED" ? "not checked: " : "") + description, remedy ? muted(remedy) : null));
}

export function renderReadiness(reply) {
  return reply.services.flatMap(service => [
    h("p", {}, service.summary),
    h("ul", {}, renderFindings(service.activeFindings, `${service.activeServer}: `)),
    h("ul", {}, service.sites.map(site => [
      renderFindings(site.blockers, `${site.site} is not eligible for failover: `),
      site.servers.map(({server, findings}) => renderFindings(findings, `${server}: `)),
    ])),
  ]);
}

export function renderBlockers({site, active, stale, blockers}) {
  if (active) return [h("p", {}, `${site} is ACTIVE.`)];
  const staleNote = stale ? [muted(`${site} is unreachable, so this information may be outdated.`)] : [];
  return [...staleNote, blockers.length ? h("ul", {}, renderFindings(blockers)) : h("p", {}, "No promotion blockers.")];
}

/** Creates one card per service, with empty text fields that updateServiceTexts() fills. */
export function renderServices(services, renderControls) {
  if (!services.length) return h("p", {class: "muted"}, "This deployment has no services.");
  return collapseOverflow("services", 12, services.map(service =>
    h("article", {class: service.level, "aria-label": service.service},
      h("h2", {}, service.service),
      h("p", {class: "level"}, service.level,
        service.sinceWallMillis ? h("span", {}, ` since ${formatTimeWithoutSeconds(service.sinceWallMillis)}`) : null),
      h("code", {class: "fault-code", title: "Fault code", "data-field": "faultCode"}),
      h("p", {class: "headline", "data-field": "headline"}),
      h("p", {class: "detail", "data-field": "detail"}),
      h("dl", {}, SERVICE_DETAILS.filter(([, field]) => service.textFields.includes(field))
        .map(([label, field]) => h("div", {}, h("dt", {}, label), h("dd", {"data-field": field}))),
        service.runbook ? h("div", {}, h("dt", {}, "Runbook"), h("dd", {}, manualLink(service.runbook))) : null),
      service.recentEventKinds.map(kind => h("div", {class: "recent-event"},
        h("h3", {}, `Last ${kind}`), h("p", {"data-field": `last-${kind}`}))),
      renderControls(service))));
}

export const renderWarnings = warnings => warnings.map(({message, code, runbook}) =>
  h("li", {}, message, runbook ? [" [", manualLink(runbook, code), "]"] : null));

/** Updates only the changed fields, so that a ticking duration does not clear a text selection in another field. */
export function updateServiceTexts(card, texts) {
  for (const element of card.querySelectorAll("[data-field]")) {
    const text = texts[element.dataset.field];
    if (element.textContent !== text) element.textContent = text;
  }
}

// ---- Replication topology ---------------------------------------------------------------------

const SITE_HEADER_HEIGHT = 34;
const SERVER_ROW_HEIGHT = 56;
const SITE_GAP = 26;
const STATUS_ROW_HEIGHT = 20;

const serversBottom = site => SITE_HEADER_HEIGHT + site.servers.length * SERVER_ROW_HEIGHT;
const siteHeight = site => serversBottom(site) + (site.pool ? (1 + site.checkpoints.length) * STATUS_ROW_HEIGHT + 8 : 0);
const centerOf = box => `${box.x + box.width / 2} ${box.y + box.height / 2}`;

/** Connects the facing sides of two boxes, or their right sides if the boxes are in the same column. */
function drawArrow(from, to, className) {
  const sameColumn = Math.abs(from.x - to.x) < 9;
  // 1 points right, and -1 points left.
  const startDirection = sameColumn || from.x < to.x ? 1 : -1;
  const endDirection = sameColumn ? -1 : startDirection;
  const x1 = startDirection > 0 ? from.x + from.width : from.x;
  const y1 = from.y + from.height / 2;
  const x2 = endDirection > 0 ? to.x : to.x + to.width;
  const y2 = to.y + to.height / 2;
  const bend = sameColumn ? 14 : Math.max(24, Math.abs(x2 - x1) / 2);
  return h("g", {class: className},
    h("path", {d: `M${x1} ${y1}C${x1 + startDirection * bend} ${y1} ${x2 - endDirection * bend} ${y2} ${x2} ${y2}`}),
    h("path", {class: "arrowhead", d: `M${x2} ${y2}l${-9 * endDirection} -5v10z`}));
}

function drawServer(server, box, maxNameLength) {
  const name = server.name.length > maxNameLength ? `${server.name.slice(0, maxNameLength - 1)}…` : server.name;
  return h("g", {class: `server ${server.level} ${server.state}`},
    h("rect", {...box, rx: 5}),
    h("text", {x: box.x + 10, y: box.y + 19}, h("tspan", {}, name)),
    h("text", {x: box.x + 10, y: box.y + 36}, server.stateLabel));
}

/** Draws the pool status, followed by one row per checkpoint class. */
function drawSiteStatus({pool, checkpoints}, {x, y, width}, narrow) {
  const drawRow = (row, className, label, value) =>
    h("g", {class: className, transform: `translate(${x} ${y + row * STATUS_ROW_HEIGHT})`},
      h("rect", {class: "indicator", y: 5, width: 8, height: 8, rx: 4}),
      h("text", {x: 14, y: 14}, label),
      h("text", {x: width, y: 14, "text-anchor": "end"}, value));
  return [
    drawRow(0, `pool ${pool.level}`, pool.text, narrow ? "" : pool.serverCount),
    checkpoints.map(({label, level, text}, i) => drawRow(i + 1, `checkpoints ${level}`, narrow ? label : `${label} checkpoints`, text)),
  ];
}

/** Returns the diagram's text alternative for screen readers. */
function describeTopology(sites, partitions) {
  return [
    ...sites.flatMap(site => [
      `${site.site} ${site.note} ${site.pool?.text || ""}`,
      ...site.checkpoints.map(({label, text}) => `${label} checkpoints ${text}`),
      ...site.servers.map(server => `${server.name} ${server.stateLabel} ${server.replicationLabel || ""}`),
    ]),
    ...partitions.map(pair => `${pair.join(" and ")} cannot reach each other`),
  ].join("; ");
}

/** Draws two sites per row, with arrows from sources to replicas and dashed lines between partitioned sites. */
export function renderTopology({sites, partitions, narrow}) {
  const width = narrow ? 350 : 600;
  const siteWidth = narrow ? 160 : 250;
  const boxes = new Map(); // Keyed by site name or server address.
  const shapes = [];
  let top = 1;
  sites.forEach((site, index) => {
    const isRight = index % 2 === 1;
    const isLast = index === sites.length - 1;
    const x = isRight ? width - siteWidth - 1 : isLast ? (width - siteWidth) / 2 : 1;
    boxes.set(site.site, {x, y: top, width: siteWidth, height: siteHeight(site)});
    shapes.push(
      h("rect", {class: `site ${site.level}`, x, y: top, width: siteWidth, height: siteHeight(site), rx: 8}),
      h("text", {x: x + 12, y: top + 22, class: site.level}, h("tspan", {}, site.site), ` ${site.note}`));
    site.servers.forEach((server, row) => {
      const box = {x: x + 12, y: top + SITE_HEADER_HEIGHT + row * SERVER_ROW_HEIGHT, width: siteWidth - 24, height: 46};
      boxes.set(server.address, box);
      shapes.push(drawServer(server, box, narrow ? 13 : 20));
    });
    if (site.pool) shapes.push(drawSiteStatus(site, {x: x + 12, y: top + serversBottom(site), width: siteWidth - 24}, narrow));
    if (isRight || isLast) top += Math.max(siteHeight(site), isRight ? siteHeight(sites[index - 1]) : 0) + SITE_GAP;
  });
  const arrows = sites.flatMap(site => site.servers)
    .filter(server => server.source && boxes.has(server.source))
    .map(server => drawArrow(boxes.get(server.source), boxes.get(server.address), server.isReplicating ? "replicating" : "broken"));
  const partitionLines = partitions.map(([a, b]) =>
    h("path", {class: "partition", d: `M${centerOf(boxes.get(a))}L${centerOf(boxes.get(b))}`}));
  return h("svg", {viewBox: `0 0 ${width} ${top - SITE_GAP + 1}`, role: "img", "aria-label": describeTopology(sites, partitions)},
    partitionLines, shapes, arrows);
}

// ---- Timeline ---------------------------------------------------------------------------------

function renderJournalEntry({wallMillis, kind, subject, text, user}) {
  return h("li", {}, `${formatTime(wallMillis)} ${kind} `, [subject, text].filter(Boolean).join(": "), user ? ` (by ${user})` : "");
}

function renderEvent({title, subject, text, user, writeOutage, wallMillis, sequence, entries}) {
  return h("li", {class: writeOutage ? "event outage" : "event"},
    h("time", {datetime: new Date(wallMillis).toISOString()}, formatTime(wallMillis)),
    h("div", {},
      h("h3", {}, title, " ", h("span", {}, subject, user ? ` · by ${user}` : "")),
      h("p", {}, text),
      collapsible(`event ${sequence}`, `Journal entries (${entries.length})`, h("ol", {}, entries.map(renderJournalEntry)))));
}

/** Lists the events, newest first. */
export function renderTimeline(events) {
  if (!events.length) return h("li", {class: "muted"}, "No events recorded.");
  return collapseOverflow("events", 4, events.toReversed().map(renderEvent));
}

// ---- Failover and switchover timing -----------------------------------------------------------

const formatMillis = millis => millis < 10000 ? `${millis} ms` : formatDuration(millis);
const totalMillis = phases => phases.reduce((sum, {durationMillis}) => sum + durationMillis, 0);

/** Draws one row per phase. Each bar starts where the previous bar ends. */
function renderRoleChange({service, kind, from, to, wallMillis, phases}) {
  const percent = millis => `${100 * millis / Math.max(1, totalMillis(phases))}%`;
  return h("li", {},
    h("p", {}, h("strong", {}, `${service}: ${kind} in ${formatMillis(totalMillis(phases))}`)),
    muted(`${formatTime(wallMillis)} · ${from} → ${to}`),
    h("ol", {class: "phases"}, phases.map(({phase, durationMillis}, i) => h("li", {},
      h("span", {}, phase),
      h("svg", {"aria-hidden": "true"},
        h("rect", {x: percent(totalMillis(phases.slice(0, i))), width: percent(durationMillis), height: "100%"})),
      h("span", {}, formatMillis(durationMillis))))));
}

export const renderRoleChanges = changes => collapseOverflow("role changes", 1, changes.map(renderRoleChange));

// ---- Servers ----------------------------------------------------------------------------------

const STATES_BY_LETTER = {A: "ACTIVE", S: "STANDBY", U: "UNKNOWN", F: "FAILED"};

const PLOT = {left: 36, top: 8, width: 236, height: 52};

/** Rounds up to 2, 4 or 10 times a power of ten, so that the middle tick is a whole number. */
function axisMaximum(values) {
  const max = Math.max(2, ...values);
  const magnitude = 10 ** Math.floor(Math.log10(max));
  return [1, 2, 4, 10].map(factor => factor * magnitude).find(limit => limit >= max);
}

/** Draws a step chart with the server's states along the time axis. Negative (unknown) values leave a gap. */
function renderChart(title, values, states, {stepMillis, endWallMillis}) {
  const max = axisMaximum(values);
  const x = step => PLOT.left + PLOT.width * step / values.length;
  const y = value => PLOT.top + PLOT.height * (1 - value / max);
  const valueAxis = [0, max / 2, max].map(value => [
    h("path", {class: "grid", d: `M${PLOT.left} ${y(value)}h${PLOT.width}`}),
    h("text", {x: PLOT.left - 6, y: y(value) + 4, "text-anchor": "end"}, value.toLocaleString("en", {notation: "compact"})),
  ]);
  const timeAxis = ["start", "middle", "end"].map((anchor, i) => {
    const step = values.length * i / 2;
    return h("text", {x: x(step), y: y(0) + 22, "text-anchor": anchor},
      formatTimeWithoutSeconds(endWallMillis - (values.length - step) * stepMillis));
  });
  const line = values.map((value, step) => value < 0 ? "" : `${values[step - 1] >= 0 ? "L" : "M"}${x(step)} ${y(value)}H${x(step + 1)}`);
  const stateRuns = [...states.matchAll(/([^-])\1*/g)].map(run => ({state: STATES_BY_LETTER[run[1]], start: run.index, steps: run[0].length}));
  const stateBands = stateRuns.map(({state, start, steps}) =>
    h("rect", {class: `state-band ${state}`, x: x(start), y: y(0) + 4, width: x(steps) - x(0), height: 4}));
  const peak = Math.max(...values);
  const description = [
    `${title}: ${peak < 0 ? "no data" : `peak ${peak}`}`,
    ...stateRuns.map(({state, steps}) => `${state} for ${formatDuration(steps * stepMillis)}`),
  ].join(", ");
  return h("figure", {},
    h("figcaption", {class: "muted"}, title),
    h("svg", {viewBox: `0 0 ${PLOT.left + PLOT.width} ${y(0) + 26}`, role: "img", "aria-label": description},
      valueAxis, timeAxis, stateBands, h("path", {class: "series", d: line.join("")}),
      peak < 0 ? h("text", {x: x(values.length / 2), y: y(max / 2) - 8, "text-anchor": "middle"}, "No data") : null));
}

function renderCharts({states, lagSeconds, connections}, {firstStep, ...timeAxis}) {
  return h("div", {class: "charts"}, [["Replication lag (s)", lagSeconds], ["Client connections", connections]]
    .map(([title, values]) => renderChart(title, values.slice(firstStep), states.slice(firstStep), timeAxis)));
}

export function renderServers({servers, ...timeAxis}, renderControls) {
  if (!servers.length) return h("li", {class: "muted"}, "No site has reported any servers.");
  const rows = servers.toSorted(compareWorstFirst).map(server => {
    const source = server.source && `replica of ${server.source}`;
    const usage = server.connectionLimit > 0 ? `${server.connections} of ${server.connectionLimit} connections` : null;
    return h("li", {class: `server-row ${server.level}`},
      h("b", {}, server.address), " ", levelText(server.stateLabel),
      muted([server.site, server.service, source, server.replicationLabel, usage].filter(Boolean).join(" · ")),
      muted(server.message), renderControls(server),
      server.series ? renderCharts(server.series, timeAxis) : null);
  });
  const legend = h("li", {class: "legend muted"}, "Peak value and worst state per minute:",
    Object.values(STATES_BY_LETTER).map(state => [" ", h("span", {class: `state-band ${state}`}, state)]));
  return [collapseOverflow("servers", 8, rows), legend];
}

// ---- Checkpoints and name servers -------------------------------------------------------------

function renderTable(headings, rows) {
  const headerCells = headings.map(heading => h("th", {scope: "col"}, heading));
  return h("table", {}, h("thead", {}, h("tr", {}, headerCells)), h("tbody", {}, rows));
}

function renderCheckpoints(site, checkpoints) {
  return checkpoints.map(({status, spec, message}) => h("li", {class: displayLevel(status, site.stale)},
    levelText(status), ` ${site.site}: ${spec} `, h("span", {class: "muted"}, message)));
}

function renderLinkCell(site) {
  return h("td", {}, site.stale ? "–" : site.links.map(({peer, up, rttMillis}) =>
    h("div", {class: up ? "OK" : "DOWN"}, `${peer} `, levelText(up ? `${rttMillis}\u00a0ms` : "unreachable"))));
}

/** Renders a table with one row per site, followed by the failing checkpoints. */
export function renderConnectivity(sites) {
  const failing = sites.filter(site => !site.stale)
    .flatMap(site => renderCheckpoints(site, site.checkpoints.filter(checkpoint => !isPassing(checkpoint))));
  return [
    renderTable(["Site", "External", "Edge", "Internal", "Round-trip time"], sites.map(site =>
      h("tr", {},
        h("th", {scope: "row"}, site.site),
        summarizeCheckpoints(site).map(({level, text}) => h("td", {class: level}, levelText(text))),
        renderLinkCell(site)))),
    failing.length ? h("ul", {}, failing) : null,
    collapsible("checkpoints", "All checkpoints", h("ul", {}, sites.map(site => renderCheckpoints(site, site.checkpoints)))),
  ];
}

/** Lists each name server's answers, and highlights those that do not point to the ACTIVE site. */
export function renderNameServers({nameServers, routes}) {
  if (!nameServers.length) return h("p", {class: "muted"}, "No name servers are configured.");
  return renderTable(["Name server", "Answer"], nameServers.flatMap(nameServer => nameServer.answers.map(answer => {
    const route = routes.find(({service}) => service === answer.service);
    const site = route?.addresses.find(entry => answer.addresses.some(address => entry.addresses.includes(address)))?.site;
    const pointsToActive = site != null && site === route.activeSite;
    return h("tr", {class: answer.problem || !answer.addresses.length ? "DOWN" : pointsToActive ? "OK" : "DEGRADED"},
      h("td", {}, nameServer.name, muted(nameServer.address)),
      h("td", {}, levelText(answer.problem || answer.addresses.join(", ") || "no address"),
        muted(answer.service,
          site ? `: ${site}${pointsToActive ? "" : ", which is not ACTIVE"}` : "",
          answer.ttlSeconds == null ? "" : `, TTL ${answer.ttlSeconds}\u00a0s`)));
  })));
}
