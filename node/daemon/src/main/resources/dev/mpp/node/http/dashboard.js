// Entry point. Subscribes to the node's status events and renders the latest status.
// Outdated data must never look current, so the age of a status includes its delay in transit. A stale page shows a
// warning and, if the node has stopped responding, redirects to the dashboard of another site.
import {fetchJson, parseMessage} from "./api.js";
import * as commands from "./commands.js";
import {byId, collapsible, formatTime, h, renderIfChanged} from "./dom.js";
import * as model from "./model.js";
import * as views from "./views.js";

const STALE_AFTER_MILLIS = 5000;
const RECONNECT_AFTER_MILLIS = 10000;
const NAME_SERVER_POLL_MILLIS = 5000;
const HISTORY_POLL_MILLIS = 60000;
const MAX_ROLE_CHANGES = 20;

const queryPanels = new Map();
let otherDashboards = [];
let status = null;
let timelineEvents = [];
let roleChanges = [];
let history = {servers: []};
let nameServers = [];
let eventSource = null;

// The browser's clock minus the node's clock, estimated from the status event with the smallest delay.
let clockOffsetMillis = Infinity;

// Unix milliseconds by the browser's clock. The first two hold the page load time until a status arrives.
let statusSentAt = Date.now();
let snapshotTakenAt = statusSentAt;
let connectedAt = 0;

// ---- Queries ----------------------------------------------------------------------------------

/** Returns a panel that fetches `path` whenever it is expanded. Panels are cached so that results survive rendering. */
function queryPanel(title, path, renderReply) {
  if (!queryPanels.has(path)) queryPanels.set(path, createQueryPanel(title, path, renderReply));
  return queryPanels.get(path);
}

function createQueryPanel(title, path, renderReply) {
  const output = h("div", {"aria-live": "polite"});
  const load = async () => {
    output.replaceChildren("…");
    try {
      const reply = await fetchJson(path);
      output.replaceChildren(...renderReply(reply), h("p", {class: "muted"}, `Checked at ${formatTime(Date.now())}`));
    } catch (error) {
      output.replaceChildren(h("p", {}, `Request failed: ${error.message}`));
    }
  };
  return h("details", {toggle: event => event.target.open && load()}, h("summary", {"data-key": path}, title), output);
}

function serviceQueryPanels({service, activeSite, otherSites}) {
  const query = `service=${encodeURIComponent(service)}`;
  return [
    activeSite ? queryPanel("Failover readiness", `ready?${query}`, views.renderReadiness) : null,
    otherSites.map(site => queryPanel(`Promotion blockers at ${site}`, `why-not?${query}&site=${site}`, views.renderBlockers)),
  ];
}

/** Returns a function that fetches `path` immediately and then periodically, except while the tab is hidden. */
function createPoller(path, intervalMillis, onReply) {
  let timer = 0;
  return async function poll() {
    clearTimeout(timer);
    timer = setTimeout(poll, intervalMillis);
    if (document.hidden) return;
    try {
      onReply(await fetchJson(path));
      renderPage();
    } catch {
      // Keep the previous data. checkFreshness() reports an unreachable node.
    }
  };
}

// ---- Rendering --------------------------------------------------------------------------------

/** Updates the live region, unless only a duration in the text has changed. */
function announceToScreenReader(text) {
  const region = byId("announcement");
  const withoutDurations = text.replace(/\d[\d.]* (ms|s|min|h|days?)\b/g, "");
  if (region.dataset.announced === withoutDurations) return;
  region.dataset.announced = withoutDurations;
  region.textContent = text;
}

function renderHeader(services) {
  const redirectedFrom = otherDashboards.find(({site}) => location.search === `?from=${site}`)?.site;
  byId("queried-site").textContent = `Connected to ${status.local.site}${redirectedFrom ? ` (${redirectedFrom} is unreachable)` : ""}`;
  byId("clock").textContent = formatTime(status.wallMillis - status.ageMillis, "short");
  announceToScreenReader(services.map(({service, level, texts}) => `${service}: ${level}, ${texts.description}`).join(". "));
  document.title = services.length ? `${services[0].level} · MPP` : "MPP";
}

/** With one service, its controls appear below the topology. With several, each card contains its own. */
function renderServicesAndControls(sites, services) {
  const singleService = services.length === 1;
  const cards = services.map(({texts, ...service}) => ({...service, textFields: Object.keys(texts).filter(field => texts[field])}));
  const renderCardControls = service => singleService ? null : collapsible(`service ${service.service}`, "Actions and diagnostics",
    h("div", {class: "actions"}, commands.serviceButtons(service)), serviceQueryPanels(service));
  document.body.classList.toggle("multi-service", !singleService);
  renderIfChanged("services", cards, () => views.renderServices(cards, renderCardControls));
  document.querySelectorAll("article").forEach((card, i) => views.updateServiceTexts(card, services[i].texts));

  const controls = {service: singleService ? cards[0] : null, siteActions: model.listSiteActions(sites, services)};
  renderIfChanged("controls", controls, ({service, siteActions}) => [
    h("div", {class: "actions"}, service && commands.serviceButtons(service), commands.siteButtons(siteActions)),
    service && serviceQueryPanels(service),
  ]);
}

/** Returns the button for the command that applies to a server now, or null. A node controls only its own servers. */
function serverButton(server, services) {
  if (!server.isLocal || server.pollFailure) return null;
  if (server.state.startsWith("FAILED") || server.state === "RECOVERING") return commands.recoverButton(server.address);
  const service = services.find(candidate => candidate.service === server.service);
  const canSwitchOver = service?.activeSite === server.site && !service.paused && !service.switchingOver && !service.observed;
  const isCandidate = server.state === "STANDBY" && server.promotable && server.level === "OK";
  return canSwitchOver && isCandidate ? commands.localSwitchoverButton(server) : null;
}

function renderPage() {
  if (!status) return;
  const sites = model.listSites(status);
  const servers = model.listServers(status, sites);
  const services = model.listServices(status, sites);
  renderHeader(services);
  renderServicesAndControls(sites, services);
  renderIfChanged("warnings", model.listWarnings(status, services), views.renderWarnings);
  const narrow = byId("topology").clientWidth < 480;
  renderIfChanged("topology", {...model.buildTopology(sites, servers), narrow}, views.renderTopology);
  renderIfChanged("timeline", timelineEvents.map(event => model.describeEvent(event, status.local.site)), views.renderTimeline);
  byId("role-changes-section").hidden = !roleChanges.length;
  renderIfChanged("role-changes", roleChanges, views.renderRoleChanges);
  renderIfChanged("servers", model.attachHistory(servers, history),
    serverList => views.renderServers(serverList, server => serverButton(server, services)));
  renderIfChanged("connectivity", model.buildConnectivity(sites), views.renderConnectivity);
  const routes = status.services.map(({service, activeSite, addresses}) => ({service, activeSite, addresses}));
  renderIfChanged("name-servers", {nameServers, routes}, views.renderNameServers);
}

// ---- Live updates -----------------------------------------------------------------------------

const isNodeUnresponsive = () => Date.now() - statusSentAt > STALE_AFTER_MILLIS;

function staleWarning() {
  if (commands.isLoginRequired()) return "Log in to view the dashboard.";
  if (!status) return "Waiting for the MPP node to respond.";
  const cause = isNodeUnresponsive()
    ? `The node at ${status.local.site} is unreachable. Reconnecting and trying the other sites.`
    : `The node at ${status.local.site} responds, but is not updating its status.`;
  return `Stale data: last updated at ${formatTime(snapshotTakenAt)}. ${cause}`;
}

/** Marks the page as live or stale, and reconnects if needed. Uses the wall clock, which also advances during sleep. */
function checkFreshness() {
  const now = Date.now();
  const ageMillis = now - snapshotTakenAt;
  const stale = ageMillis > STALE_AFTER_MILLIS || ageMillis < -1000;
  document.body.classList.toggle("stale", stale && status != null);
  byId("clock").classList.toggle("live", !stale && status != null);
  byId("alert").hidden = !stale;
  if (stale) {
    renderIfChanged("alert", staleWarning(),
      text => [h("span", {}, text), otherDashboards.map(({site, url}) => h("a", {href: url}, `Open ${site}`))]);
    if (isNodeUnresponsive() && !commands.isLoginRequired()) otherDashboards.forEach(redirectIfReachable);
  }
  // The browser does not detect a half-open connection, so apply a timeout.
  const timedOut = now - Math.max(statusSentAt, connectedAt) > RECONNECT_AFTER_MILLIS;
  const clockSteppedBack = now < connectedAt;
  if (eventSource.readyState === EventSource.CLOSED || timedOut || clockSteppedBack) connect();
}

/** Probes another site by loading its icon, because cross-origin API requests are forbidden. */
function redirectIfReachable({url}) {
  const icon = new Image();
  icon.addEventListener("load", () => {
    if (isNodeUnresponsive()) location.replace(`${url}?from=${status?.local.site || ""}`);
  });
  icon.src = `${url}dashboard/icon.svg?${Date.now()}`;
}

function onStatus(next) {
  const isFirst = !status;
  const journalChanged = isFirst || next.lastEventSequence !== status.lastEventSequence || next.local.site !== status.local.site;
  const rolesChanged = isFirst || next.services.some((service, i) =>
    service.activeSite !== status.services[i]?.activeSite || service.activeConfirmed !== status.services[i]?.activeConfirmed);
  status = next;
  clockOffsetMillis = Math.min(clockOffsetMillis, Date.now() - next.wallMillis);
  statusSentAt = next.wallMillis + clockOffsetMillis;
  snapshotTakenAt = statusSentAt - next.ageMillis;
  renderPage();
  checkFreshness();
  if (journalChanged) pollTimeline();
  if (journalChanged) pollTimings();
  if (rolesChanged) pollNameServers();
  if (rolesChanged) pollHistory();
}

function connect() {
  eventSource?.close();
  eventSource = new EventSource("api/v1/events");
  connectedAt = Date.now();
  clockOffsetMillis = Infinity;
  commands.restoreSession();
  eventSource.addEventListener("status", event => onStatus(parseMessage(event.data)));
  if (otherDashboards.length) return;
  fetchJson("dashboards").then(reply => {
    otherDashboards = reply.dashboards;
    renderPage();
  }, () => { /* Retried at the next reconnect. */ });
}

const pollTimeline = createPoller("timeline", HISTORY_POLL_MILLIS, reply => { timelineEvents = reply.events; });
const pollTimings = createPoller("timings", HISTORY_POLL_MILLIS, reply => { roleChanges = reply.roleChanges.slice(0, MAX_ROLE_CHANGES); });
const pollNameServers = createPoller("name-servers", NAME_SERVER_POLL_MILLIS, reply => { nameServers = reply.nameServers; });
const pollHistory = createPoller("history", HISTORY_POLL_MILLIS, reply => { history = reply; });
connect();
setInterval(checkFreshness, 1000);
addEventListener("resize", renderPage);
