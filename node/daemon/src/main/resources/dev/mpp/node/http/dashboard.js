// Entry point. Subscribes to the node's status events and renders the latest status.
// Outdated data must never look current, so the age of a status includes its delay in transit. A stale page shows a
// warning and, if the node has stopped responding, redirects to the dashboard of another site.
import {fetchJson, parseMessage} from "./api.js";
import {drawHistory} from "./charts.js";
import * as commands from "./commands.js";
import {setKnownNames} from "./copy.js";
import {byId, formatTime, h, renderIfChanged} from "./dom.js";
import {addressAt, moveToOtherSite} from "./fallback.js";
import * as model from "./model.js";
import {checkSession, currentUser, isLoginRequired} from "./session.js";
import {drawConnectors, renderTopology} from "./topology.js";
import * as views from "./views.js";

const STALE_AFTER_MILLIS = 5000;
const RECONNECT_AFTER_MILLIS = 10000;
const NAME_SERVER_POLL_MILLIS = 2000;
const READINESS_POLL_MILLIS = 3000;
const HISTORY_POLL_MILLIS = 2000;
const JOURNAL_POLL_MILLIS = 60000;
const MAX_ROLE_CHANGES = 20;
const HISTORY_RANGES = {"5 min": 300, "15 min": 900, "1 h": 3600};

// The width below which dashboard.css stacks the sites of the topology.
const narrowScreen = matchMedia("(max-width: 44rem)");

let otherDashboards = [];
let status = null;
let timelineEvents = [];
let roleChanges = [];
let readiness = [];
let history = null;
let nameServers = [];
let topology = null;
let historySeconds = 900;
let titleParts = {level: "", subject: ""};
let eventSource = null;

// The browser's clock minus the node's clock, estimated from the status event with the smallest delay.
let clockOffsetMillis = Infinity;

// Unix milliseconds by the browser's clock. The first two hold the page load time until a status arrives.
let statusSentAt = Date.now();
let snapshotTakenAt = statusSentAt;
let connectedAt = 0;

// ---- Queries ----------------------------------------------------------------------------------

/** Returns the only service or the one that the URL's fragment names, or undefined for the overview. */
function selectedServiceName() {
  const names = status.services.map(({service}) => service);
  return names.length === 1 ? names[0] : names.find(name => `#${encodeURIComponent(name)}` === location.hash);
}

const serviceQuery = () => `service=${encodeURIComponent(selectedServiceName() ?? "")}`;

/**
 * Returns a function that fetches currentPath() immediately and then periodically, except while the tab is hidden or
 * the path is null. A reply is discarded if a later request has already been answered or the path has changed.
 */
function createPoller(currentPath, intervalMillis, onReply, onFailure = () => {}) {
  let timer = 0;
  let requests = 0;
  let latestAnswered = 0;
  return async function poll() {
    clearTimeout(timer);
    timer = setTimeout(poll, intervalMillis);
    const path = currentPath();
    if (document.hidden || !path) return;
    const request = ++requests;
    // After a failure the previous data remains. checkFreshness() reports an unreachable node.
    const reply = await fetchJson(path).catch(() => null);
    if (request < latestAnswered || path !== currentPath()) return;
    latestAnswered = request;
    if (reply) onReply(reply);
    else onFailure();
    renderPage();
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

/** A background tab shows only its title, so the title of a stale page must not keep the last level. */
function renderTitle() {
  const level = document.body.classList.contains("stale") ? "STALE" : titleParts.level;
  document.title = [level, titleParts.subject, "MPP"].filter(Boolean).join(" · ");
}

function renderHeader(services, selected) {
  const fromSite = new URLSearchParams(location.search).get("from");
  const redirectedFrom = status.peers.find(({site, stale}) => site === fromSite && stale)?.site;
  byId("queried-site").textContent = `Connected to ${status.local.site}${redirectedFrom ? ` (${redirectedFrom}'s node is unreachable)` : ""}`;
  byId("clock").textContent = formatTime(status.wallMillis - status.ageMillis, "short");
  renderIfChanged("breadcrumb", {name: selected?.service, hasOverview: services.length > 1}, ({name, hasOverview}) =>
    name ? [hasOverview ? [h("a", {href: "#"}, "All services"), " / "] : null, h("b", {}, name)] : h("b", {}, "All services"));
  announceToScreenReader(services.map(({service, level, verdict}) => `${service}: ${level}, ${verdict.description}`).join(". "));
  titleParts = {level: (selected ?? services[0])?.level, subject: selected?.service ?? "All services"};
  renderTitle();
}

/** Says so if the address names a service that this deployment does not have. */
function renderUnknownService(services) {
  const isUnknown = location.hash.length > 1 && !services.some(({service}) => `#${encodeURIComponent(service)}` === location.hash);
  byId("notice").hidden = !isUnknown;
  renderIfChanged("notice", isUnknown ? location.hash.slice(1) : "", name => name && [
    `This deployment has no service named ${name}. `,
    h("a", {href: "#"}, services.length === 1 ? `Show ${services[0].service}` : "Show all services"),
  ]);
}

/** The order is kept in the address, so that it survives a reload. A leading hyphen reverses it. */
function readServiceOrder() {
  const [, hyphen, column] = (new URLSearchParams(location.search).get("sort") ?? "").match(/^(-?)(.*)/);
  return model.isSortableColumn(column) ? {column, reversed: !!hyphen} : {column: "status", reversed: false};
}

function sortBy(column) {
  const current = readServiceOrder();
  const url = new URL(location.href);
  url.searchParams.set("sort", column === current.column && !current.reversed ? `-${column}` : column);
  window.history.replaceState(null, "", url);
  renderPage();
}

function renderOverview(sites, services, siteActions) {
  const serviceOrder = readServiceOrder();
  const regions = services.flatMap(service => service.regions).map(({name, sites: members}) => ({name, sites: members}));
  renderIfChanged("verdict", services, views.renderOverallVerdict);
  renderIfChanged("services", {services, serviceOrder},
    () => views.renderServiceTable(model.sortServices(services, serviceOrder), serviceOrder, sortBy));
  renderIfChanged("sites", {sites: sites.map(site => model.describeSite(site, sites)), regions, siteActions, user: currentUser()},
    ({sites: described}) => views.renderSites(described, regions, commands.renderCommands(null, siteActions)));
}

function selectRange(seconds) {
  historySeconds = seconds;
  renderPage();
  pollHistory();
}

function renderHistory(service) {
  renderIfChanged("ranges", historySeconds, () => Object.entries(HISTORY_RANGES).map(([label, seconds]) =>
    h("button", {type: "button", "data-key": label, "aria-pressed": `${seconds === historySeconds}`, click: () => selectRange(seconds)}, label)));
  byId("history").hidden = history?.service !== service.service;
  if (byId("history").hidden) return;
  const {markers, outages} = model.buildAnnotations(service, timelineEvents, status.wallMillis);
  drawHistory(history, markers, outages, status.wallMillis);
}

function renderService(service, sites, siteActions) {
  renderIfChanged("verdict", service, views.renderVerdict);
  renderIfChanged("action", {service, siteActions, user: currentUser()},
    () => views.renderAction(service, commands.renderCommands(service, siteActions)));
  topology = model.buildTopology(service, sites, nameServers, narrowScreen.matches);
  renderIfChanged("topology", topology, renderTopology);
  drawConnectors(topology);
  renderIfChanged("servers", {service, user: currentUser()},
    () => views.renderServers(service.servers, server => commands.renderServerCommand(server, service)));
  renderHistory(service);
}

function renderPage() {
  if (!status) return;
  const sites = model.listSites(status);
  const services = model.listServices(status, sites, readiness);
  const name = selectedServiceName();
  const selected = services.find(({service}) => service === name);
  const siteActions = model.listSiteActions(sites, services);
  setKnownNames([...sites.map(({site}) => site), ...services.map(({service}) => service)]);
  byId("main").hidden = false;
  byId("main").className = selected ? "service-page" : "overview-page";
  renderHeader(services, selected);
  renderUnknownService(services);
  // Draining a site moves all services, so the button belongs to the page that shows them all.
  if (selected) renderService(selected, sites, services.length === 1 ? siteActions : []);
  else renderOverview(sites, services, siteActions);

  const isShown = ({service}) => !selected || !service || service === name;
  const warnings = model.listWarnings(status, services);
  const timings = roleChanges.filter(isShown).slice(0, MAX_ROLE_CHANGES);
  byId("warnings-section").hidden = !warnings.length;
  renderIfChanged("warnings", warnings, views.renderWarnings);
  renderIfChanged("timeline", timelineEvents.filter(isShown).map(event => model.describeEvent(event, !selected)), views.renderTimeline);
  byId("role-changes-section").hidden = !timings.length;
  renderIfChanged("role-changes", timings, views.renderRoleChanges);
  renderIfChanged("network", {links: model.listLinks(sites), nameServers, service: name}, views.renderNetwork);
  byId("network-section").hidden = !byId("network").childElementCount;
}

// ---- Live updates -----------------------------------------------------------------------------

const isNodeUnresponsive = () => Date.now() - statusSentAt > STALE_AFTER_MILLIS;

function staleWarning() {
  if (isLoginRequired()) return "Log in to view the dashboard.";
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
  renderTitle();
  byId("alert").hidden = !stale;
  if (stale) {
    const links = otherDashboards.map(dashboard => ({site: dashboard.site, href: addressAt(dashboard)}));
    renderIfChanged("alert", {text: staleWarning(), links},
      ({text}) => [h("span", {}, text), links.map(({site, href}) => h("a", {href}, `Open ${site}`))]);
    if (isNodeUnresponsive() && !isLoginRequired()) moveToOtherSite(otherDashboards, status?.local.site, isNodeUnresponsive);
  }
  // The browser does not detect a half-open connection, so apply a timeout.
  const timedOut = now - Math.max(statusSentAt, connectedAt) > RECONNECT_AFTER_MILLIS;
  const clockSteppedBack = now < connectedAt;
  if (eventSource.readyState === EventSource.CLOSED || timedOut || clockSteppedBack) connect();
}

function onStatus(next) {
  const isFirst = !status;
  const journalChanged = isFirst || next.lastEventSequence !== status.lastEventSequence || next.local.site !== status.local.site;
  const rolesChanged = isFirst || next.services.some((service, i) =>
    service.activeSite !== status.services[i]?.activeSite || service.activeConfirmed !== status.services[i]?.activeConfirmed);
  const verdictsChanged = rolesChanged || next.services.some((service, i) => service.verdict.faultCode !== status.services[i].verdict.faultCode);
  status = next;
  clockOffsetMillis = Math.min(clockOffsetMillis, Date.now() - next.wallMillis);
  statusSentAt = next.wallMillis + clockOffsetMillis;
  snapshotTakenAt = statusSentAt - next.ageMillis;
  renderPage();
  checkFreshness();
  if (journalChanged) pollTimeline();
  if (journalChanged) pollTimings();
  if (rolesChanged) pollNameServers();
  if (verdictsChanged) pollReadiness();
  if (isFirst) pollHistory();
}

function connect() {
  eventSource?.close();
  eventSource = new EventSource("api/v1/events");
  connectedAt = Date.now();
  clockOffsetMillis = Infinity;
  checkSession();
  eventSource.addEventListener("status", event => onStatus(parseMessage(event.data)));
  if (otherDashboards.length) return;
  fetchJson("dashboards").then(reply => {
    otherDashboards = reply.dashboards;
    renderPage();
  }, () => { /* Retried at the next reconnect. */ });
}

const pollTimeline = createPoller(() => status.services.length > 1 ? `timeline?${serviceQuery()}` : "timeline", JOURNAL_POLL_MILLIS,
  reply => { timelineEvents = reply.events; });
const pollTimings = createPoller(() => "timings", JOURNAL_POLL_MILLIS, reply => { roleChanges = reply.roleChanges; });
const pollNameServers = createPoller(() => selectedServiceName() && "name-servers", NAME_SERVER_POLL_MILLIS,
  reply => { nameServers = reply.nameServers; });
// An outdated forecast could promise a failover that is no longer possible.
const pollReadiness = createPoller(() => `ready?${serviceQuery()}`, READINESS_POLL_MILLIS,
  reply => { readiness = reply.services; }, () => { readiness = []; });
const pollHistory = createPoller(() => selectedServiceName() && `history?${serviceQuery()}&seconds=${historySeconds}`, HISTORY_POLL_MILLIS,
  reply => { history = reply; });

function pollAll() {
  if (status) [pollTimeline, pollTimings, pollNameServers, pollReadiness, pollHistory].forEach(poll => poll());
}

connect();
setInterval(checkFreshness, 1000);
narrowScreen.addEventListener("change", renderPage);
new ResizeObserver(() => topology && byId("topology").clientWidth && drawConnectors(topology)).observe(byId("topology"));
document.addEventListener("visibilitychange", pollAll);
document.addEventListener("userchange", renderPage);
addEventListener("hashchange", () => {
  renderPage();
  pollAll();
  byId("main").focus({preventScroll: true});
  scrollTo(0, 0);
});
