// Pure functions that convert a StatusReply into the models that views.js renders.

const LEVELS_WORST_FIRST = ["UNKNOWN", "DOWN", "DEGRADED", "OBSERVING", "OK"];
const DISPLAY_LEVELS = {OK: "OK", OK_INFO: "OK", OK_WARN: "DEGRADED", OK_CRITICAL: "DOWN", FAIL: "DOWN"};
const MAX_SERVER_BOXES = 4;
const MIN_CHART_STEPS = 4;
const CHECKPOINT_CLASSES = {EXTERNAL: "External", EDGE: "Edge", INTERNAL: "Internal"};

/** Maps a health level to OK, DEGRADED, DOWN or UNKNOWN, which are also CSS classes. */
export const displayLevel = (health, stale) => stale ? "UNKNOWN" : DISPLAY_LEVELS[health] || "UNKNOWN";

export const compareWorstFirst = (a, b) => LEVELS_WORST_FIRST.indexOf(a.level) - LEVELS_WORST_FIRST.indexOf(b.level);

const isInHoldDown = server => server.cause === "HEALTH_CAUSE_HOLD_DOWN";
const formatAddress = ({host, port}) => `${host.includes(":") ? `[${host}]` : host}:${port}`;
const hasAlert = (pool, ...kinds) => pool.alerts.some(alert => kinds.includes(alert.kind));
const isIsolated = site => site.pools.some(pool => hasAlert(pool, "ISOLATED"));
const reportsLinkDown = (from, to) => from.links.some(link => link.peer === to.site && !link.up);
const arePartitioned = (a, b) => !a.stale && !b.stale && (reportsLinkDown(a, b) || reportsLinkDown(b, a));

/** Returns the latest view of every site, sorted by name with witnesses last. */
export function listSites(status) {
  const local = {...status.local, isLocal: true, stale: status.stale};
  const peers = status.peers.map(({view, ...peer}) => ({pools: [], links: [], checkpoints: [], ...view, ...peer}));
  return [local, ...peers]
    .map(site => ({...site, maintenanceMode: status.siteMaintenance.find(entry => entry.site === site.site)?.mode}))
    .sort((a, b) => a.witness - b.witness || (a.site < b.site ? -1 : 1));
}

/** A third site is a valid switchover target if it only has to become the semi-sync replica first. */
function lacksOnlySemiSync({blockers}) {
  const remaining = blockers.filter(blocker => blocker.kind !== "LEASE_HELD");
  return remaining.length > 0 && remaining.every(blocker => blocker.kind === "NOT_SEMI_SYNC_REPLICA");
}

function isSwitchoverTarget(site, serviceName) {
  return !site.stale && !site.maintenanceMode && site.pools.some(pool => pool.service === serviceName
    && !hasAlert(pool, "ISOLATED", "ISOLATION_HOLD_DOWN", "CHECKPOINTS_FAILING", "ADDRESS_FAILING", "ADDRESS_HOLD_DOWN")
    && (pool.eligible || lacksOnlySemiSync(pool)));
}

/** Returns the services, worst first. `texts` holds the parts that may change every second. */
export function listServices(status, sites) {
  return status.services.map(({service, verdict, activeSite, observed, paused, switchover, addresses, failoverPrediction}) => ({
    service,
    level: verdict.level,
    sinceWallMillis: verdict.sinceWallMillis,
    runbook: verdict.runbook,
    recentEventKinds: verdict.recentEvents.map(event => event.kind),
    activeSite,
    observed,
    paused: !!paused,
    switchingOver: !!switchover,
    cluster: sites.some(site => site.pools.some(pool => pool.service === service && pool.cluster)),
    otherSites: addresses.map(entry => entry.site).filter(site => site !== activeSite),
    targetSites: sites.filter(site => site.site !== activeSite && isSwitchoverTarget(site, service)).map(site => site.site),
    texts: {
      description: verdict.description || verdict.summary,
      headline: verdict.headline,
      detail: [...verdict.details, failoverPrediction].filter(Boolean).join("\n"),
      faultCode: verdict.faultCode,
      dataRisks: verdict.dataRisks.join("\n"),
      remedy: verdict.remedySteps.join("\n"),
      ...Object.fromEntries(verdict.recentEvents.map(({kind, facts}) => [`last-${kind}`, facts.join("\n")])),
      reason: switchover?.reason,
    },
  })).sort(compareWorstFirst);
}

function describeServer(site, pool, view, includeServiceInName) {
  // After a failed poll, the facts are left over from an earlier poll.
  const {replication, vitals, galera} = view.pollFailure ? {} : view.facts || {};
  const isReplica = !!replication?.source && view.state !== "ACTIVE" && !site.stale;
  const isReplicating = isReplica && replication.ioThreadRunning && replication.sqlThreadRunning;
  const replicationStopped = isReplica && !isReplicating;
  const promotable = view.type !== "READ_ONLY";
  const state = view.override?.seeding ? "SEEDING" : isInHoldDown(view) ? "RECOVERING" : view.state;
  const stateName = !promotable && state === "STANDBY" ? "READ_ONLY" : state;
  const galeraLabel = galera && !site.stale ? galera.description : "";
  const lagLabel = isReplicating && replication.lagSeconds != null ? `lag ${replication.lagSeconds} s` : "";
  return {
    site: site.site,
    service: pool.service,
    address: formatAddress(view),
    cluster: !!pool.cluster,
    name: includeServiceInName ? `${pool.service.split(".")[0]} ${view.host}` : view.host,
    state,
    stateLabel: site.stale ? `was ${stateName}` : stateName,
    level: replicationStopped && view.status === "OK" ? "DEGRADED" : displayLevel(view.status, site.stale),
    message: isInHoldDown(view) ? view.causeDetail : view.message || (isReplica ? replication.error : ""),
    source: isReplica ? replication.source : null,
    isReplicating,
    replicationLabel: replicationStopped ? "replication stopped" : galeraLabel || lagLabel,
    isLocal: site.isLocal,
    promotable,
    pollFailure: view.pollFailure,
    connections: vitals?.connections,
    connectionLimit: vitals?.connectionLimit,
  };
}

export function listServers(status, sites) {
  return sites.flatMap(site => site.pools.flatMap(pool =>
    pool.servers.map(view => describeServer(site, pool, view, status.services.length > 1))));
}

/** If a site has too many servers to draw, keeps the first unhealthy servers and summarizes the rest in one box. */
function limitServerBoxes(servers) {
  if (servers.length <= MAX_SERVER_BOXES) return servers;
  const unhealthy = servers.filter(server => server.level !== "OK").slice(0, MAX_SERVER_BOXES - 1);
  const rest = servers.filter(server => !unhealthy.includes(server));
  const counts = Object.entries(Object.groupBy(rest, server => server.stateLabel))
    .map(([label, group]) => `${group.length} ${label}`);
  return [...unhealthy, {name: `${rest.length} servers`, stateLabel: counts.join(", ")}];
}

function siteNote(site) {
  if (site.stale) return "unreachable";
  if (isIsolated(site)) return "isolated";
  return site.maintenanceMode || (site.witness ? "votes" : "");
}

const isInService = server => server.state === "ACTIVE" || server.state === "STANDBY";

const POOL_LEVELS_WORST_FIRST = {FAIL: "DOWN", down: "DOWN", recovering: "DEGRADED", degraded: "DEGRADED", OK: "OK"};

/** A pool's own status stays OK when its servers fail, so the condition also considers the servers. */
function poolCondition({status, servers}) {
  if (status === "FAIL") return "FAIL";
  if (servers.every(isInService)) return "OK";
  if (servers.some(isInService)) return "degraded";
  return servers.some(isInHoldDown) ? "recovering" : "down";
}

function summarizePools({stale, pools}) {
  if (stale) return {level: "UNKNOWN", text: "Pool unknown"};
  if (!pools.length) return {level: "UNKNOWN", text: "No pools"};
  const conditions = pools.map(poolCondition);
  const worst = Object.keys(POOL_LEVELS_WORST_FIRST).find(condition => conditions.includes(condition));
  const affected = conditions.filter(condition => condition === worst).length;
  const servers = pools.flatMap(pool => pool.servers);
  return {
    level: POOL_LEVELS_WORST_FIRST[worst],
    text: `${pools.length === 1 ? "Pool" : `${affected}/${pools.length} pools`} ${worst}`,
    serverCount: `${servers.filter(isInService).length}/${servers.length} in service`,
  };
}

export const isPassing = checkpoint => displayLevel(checkpoint.status) === "OK";

/** Counts a site's passing checkpoints in each class. */
export function summarizeCheckpoints({stale, checkpoints}) {
  return Object.entries(CHECKPOINT_CLASSES).map(([kind, label]) => {
    const all = checkpoints.filter(checkpoint => checkpoint.kind === kind);
    if (stale || !all.length) return {label, level: "UNKNOWN", text: stale ? "unknown" : "none"};
    const passing = all.filter(isPassing).length;
    return {label, level: passing === all.length ? "OK" : passing ? "DEGRADED" : "DOWN", text: `${passing}/${all.length} up`};
  });
}

export function buildTopology(sites, servers) {
  return {
    partitions: sites.flatMap((a, i) => sites.slice(i + 1).filter(b => arePartitioned(a, b)).map(b => [a.site, b.site])),
    sites: sites.map(site => ({
      site: site.site,
      note: siteNote(site),
      pool: site.witness ? null : summarizePools(site),
      checkpoints: site.checkpoints.length ? summarizeCheckpoints(site) : [],
      level: site.stale || isIsolated(site) ? "DOWN" : "",
      servers: limitServerBoxes(servers.filter(server => server.site === site.site)),
    })),
  };
}

/** Returns the node's warnings, plus any site maintenance that no service description mentions. */
export function listWarnings(status, services) {
  const maintenance = status.siteMaintenance
    .filter(({reason}) => !services.some(service => service.texts.description.includes(reason)))
    .map(({site, mode, requestedBy, reason}) => ({message: `${site}: ${mode}, requested by ${requestedBy}: ${reason}`}));
  const warnings = status.warnings.map(({message, code, runbook}) => ({message, code, runbook}));
  return [...warnings, ...maintenance];
}

/** Determines for each reachable database site whether the dashboard offers to drain it. */
export function listSiteActions(sites, services) {
  return sites.filter(site => !site.witness && !site.stale).map(({site, maintenanceMode}) => {
    const active = services.filter(service => service.activeSite === site);
    const canDrain = active.length
      ? active.every(service => service.targetSites.length)
      : services.some(service => service.targetSites.includes(site));
    return {site, maintenanceMode, activeServices: active.map(service => service.service), canDrain};
  });
}

/** Adds each server's time series. All charts start at `firstStep`, which skips the initial steps without data. */
export function attachHistory(servers, history) {
  return {
    stepMillis: history.stepMillis,
    endWallMillis: history.endWallMillis,
    firstStep: Math.min(...history.servers
      .flatMap(({states}) => [states.search(/[^-]/), Math.max(0, states.length - MIN_CHART_STEPS)]).filter(step => step >= 0)),
    servers: servers.map(server => ({
      ...server,
      series: history.servers.find(series =>
        series.site === server.site && series.service === server.service && series.server === server.address),
    })),
  };
}

/** Omits the fields that change with every probe, which would cause needless rendering. */
export function buildConnectivity(sites) {
  return sites.filter(site => !site.witness).map(({site, stale, checkpoints, links}) => ({
    site,
    stale,
    checkpoints: checkpoints.map(({spec, kind, status, message}) => ({spec, kind, status, message})),
    links: links.map(({peer, up, rttMicros}) => ({peer, up, rttMillis: Math.ceil(rttMicros / 1000)})),
  }));
}

// Titles by journal kind. Other kinds are capitalized.
const EVENT_TITLES = {
  "switchover-completed": "Switchover",
  "data-loss": "Possible data loss",
  "drill": "Failover drill",
  "operator": "Operator command",
};

function eventTitle({kind, sinceWallMillis}) {
  if (kind === "fault" && sinceWallMillis) return "Fault cleared";
  return EVENT_TITLES[kind] || kind.replaceAll("-", " ").replace(/^./, letter => letter.toUpperCase());
}

/** Adds a title and a subject to a timeline event. Command output appears only in the event's journal entries. */
export function describeEvent(event, localSite) {
  const entry = event.entries.at(-1);
  const subjects = new Set([entry.service, event.writeOutage ? "" : entry.subject].filter(Boolean));
  return {
    ...event,
    title: eventTitle(entry),
    subject: [...subjects].join(" · ") || localSite,
    text: entry.summary ?? entry.text,
    user: entry.user,
  };
}
