// Pure functions that convert a StatusReply into the models that the page renders.

const LEVELS_WORST_FIRST = ["DOWN", "UNKNOWN", "DEGRADED", "OBSERVING", "OK"];
const DISPLAY_LEVELS = {OK: "OK", OK_INFO: "OK", OK_WARN: "DEGRADED", OK_CRITICAL: "DOWN", FAIL: "DOWN"};
const CHECKPOINT_CLASSES = {EXTERNAL: "External", EDGE: "Edge", INTERNAL: "Internal"};

// With these faults the queried node sees no writable server, but cannot rule one out.
const UNCERTAIN_FAULTS = ["node-stalled", "quorum-lost", "peer-not-proven-down", "fence-failed"];

// Every site that is not next in line has these blockers, even in a healthy deployment.
const ROUTINE_BLOCKERS = ["LEASE_HELD", "OUTRANKED", "NOT_SEMI_SYNC_REPLICA"];

/** Maps a health level to OK, DEGRADED, DOWN or UNKNOWN, which are also CSS classes. */
export const displayLevel = (health, stale) => stale ? "UNKNOWN" : DISPLAY_LEVELS[health] || "UNKNOWN";

export const compareWorstFirst = (a, b) => LEVELS_WORST_FIRST.indexOf(a.level) - LEVELS_WORST_FIRST.indexOf(b.level);

const isInHoldDown = server => server.cause === "HEALTH_CAUSE_HOLD_DOWN";
const capitalize = text => text.replace(/^./, letter => letter.toUpperCase());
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

// ---- Servers ----------------------------------------------------------------------------------

/** `observedWriter` is the primary of a service in observe mode, in which no server is ACTIVE. */
function describeServer(site, pool, view, failsafeWriter, observedWriter) {
  // After a failed poll, the facts are left over from an earlier poll.
  const {replication, vitals, galera, semiSync, readOnly, writableByAdministrators} = view.pollFailure || site.stale ? {} : view.facts || {};
  const address = formatAddress(view);
  const isReplica = !!replication?.source && view.state !== "ACTIVE" && address !== observedWriter;
  const isWritable = readOnly === false && !writableByAdministrators;
  const isReplicating = isReplica && replication.ioThreadRunning && replication.sqlThreadRunning;
  const promotable = view.type !== "READ_ONLY";
  const state = view.override?.seeding ? "SEEDING" : isInHoldDown(view) ? "RECOVERING" : view.state;
  const stateName = !promotable && state === "STANDBY" ? "READ_ONLY" : state;
  const inFailsafeMode = address === failsafeWriter;
  const level = state.startsWith("FAILED") && !site.stale ? "DOWN" : displayLevel(view.status, site.stale);
  return {
    site: site.site,
    service: pool.service,
    address,
    cluster: !!pool.cluster,
    name: pool.servers.some(other => other !== view && other.host === view.host) ? address : view.host,
    state,
    stateLabel: inFailsafeMode ? "ACTIVE" : site.stale ? `was ${stateName}` : stateName,
    level: inFailsafeMode ? "OK" : isReplica && !isReplicating && level === "OK" ? "DEGRADED" : level,
    note: inFailsafeMode ? "Writable in failsafe mode" : view.pollFailure && !site.stale ? `Poll failed (${view.pollFailure})` : galera?.description,
    message: site.stale ? "" : isInHoldDown(view) ? view.causeDetail : view.message || (isReplica ? replication.error : ""),
    isWriter: inFailsafeMode || (pool.cluster ? state === "ACTIVE" && !site.stale : isWritable && !isReplica && level !== "DOWN"),
    source: isReplica ? replication.source : null,
    isReplicating,
    isApplying: isReplica && replication.sqlThreadRunning,
    lagSeconds: isReplicating ? replication.lagSeconds : null,
    sendsAcks: !!semiSync?.acknowledging,
    waitsForAcks: semiSync && semiSync.sourceEnabled && semiSync.operational,
    isLocal: site.isLocal,
    promotable,
    pollFailure: view.pollFailure,
    connections: vitals?.connections,
    connectionLimit: vitals?.connectionLimit,
  };
}

/** Describes the arrow that leads to a server, or returns null. A server that should replicate but does not has one too. */
function describeReplication(server, servers) {
  const source = server.source ? servers.find(other => other.address === server.source) : servers.find(other => other.isWriter);
  if (server.isWriter || (!server.source && (!source || server.cluster))) return null;
  const link = {source: server.source ?? source.address, sourceSite: source?.site, isLocal: source?.site === server.site};
  if (!server.source) return server.level === "UNKNOWN" ? {...link, level: "UNKNOWN", text: "unknown"} : {...link, level: "DOWN", text: "not replicating"};
  if (!server.isReplicating) return {...link, level: "DOWN", text: server.isApplying ? "disconnected" : "replication stopped"};
  const mode = server.sendsAcks && source?.waitsForAcks !== false ? "semi-sync" : "async";
  return {...link, level: "OK", text: `${mode} · lag ${server.lagSeconds == null ? "unknown" : `${server.lagSeconds} s`}`};
}

// ---- Services ---------------------------------------------------------------------------------

/** Answers where writes go. */
function describeWrites({verdict, activeSite, failsafeWriter}, servers, localSite) {
  const writers = servers.filter(server => server.isWriter);
  const locations = writers.map(({site, name}) => `${site} · ${name}`);
  if (writers.length > 1 && !writers[0].cluster) return {level: "DOWN", text: `${writers.length} writable servers`, note: locations.join(", ")};
  if (verdict.level === "DOWN") {
    return UNCERTAIN_FAULTS.includes(verdict.faultCode)
      ? {level: "UNKNOWN", text: "Unknown", note: `${localSite} cannot confirm a writable server`}
      : {level: "DOWN", text: "Nowhere", note: "Clients cannot write"};
  }
  if (!writers.length) return {level: "UNKNOWN", text: "Unknown", note: activeSite ? `${activeSite} holds the lease, but reports no writable server` : ""};
  const note = failsafeWriter ? "Failsafe mode: writes continue, but need the replica's ACK" : writers.length > 1 ? `Also ${locations.slice(1).join(", ")}` : "";
  const move = verdict.recentEvents.findLast(({kind}) => kind === "failover" || kind === "switchover");
  return {level: "OK", text: locations[0], site: writers[0].site, note, lastMove: move && `${capitalize(move.kind)} ${move.facts[0]}`};
}

/** Explains how a site can be both unreachable and writable. Returns "" unless that is the case. */
function explainUnreachableWriter(writes, sites) {
  const isUnreachable = sites.some(({site, stale, isLocal}) => site === writes.site && stale && !isLocal);
  return isUnreachable ? `The MPP node at ${writes.site} is unreachable, but the database there is running.` : "";
}

/** Answers whether the service would survive the loss of its ACTIVE site, by the forecast of `mpp ready`. */
function describeResilience({verdict, observed, paused, failsafeWriter, noFailoverTargetReason}, readiness) {
  const no = note => ({level: "DOWN", text: "No", note});
  if (verdict.level === "DOWN") {
    return UNCERTAIN_FAULTS.includes(verdict.faultCode) ? {level: "UNKNOWN", text: "Unknown", note: ""} : no("The service is already down");
  }
  if (observed) return no("MPP only observes the service");
  if (paused) return no("Automatic failover is paused");
  if (failsafeWriter) return no("Writes stop if the replica or its link fails");
  if (noFailoverTargetReason) return no(noFailoverTargetReason);
  if (!readiness) return {level: "UNKNOWN", text: "Checking…", note: ""};
  if (!readiness.failoverPossible) return no(readiness.summary);
  const next = readiness.sites.find(site => site.role === "FAILOVER_ROLE_NEXT")?.site ?? "Another server";
  return {level: "OK", text: "Yes", note: `${next} is ready to take over`};
}

function listBlockers(readiness, addresses) {
  const isCandidate = ({site, role}) => role !== "FAILOVER_ROLE_ACTIVE" && addresses.some(entry => entry.site === site);
  return (readiness?.sites ?? []).filter(isCandidate).flatMap(({site, blockers}) =>
    blockers.filter(({kind}) => !ROUTINE_BLOCKERS.includes(kind)).map(({description, remedy}) => ({site, description, remedy})));
}

/** Returns the services, worst first. `readiness` lists the available ServiceReadiness messages. */
export function listServices(status, sites, readiness) {
  const readinessByService = new Map(readiness.map(entry => [entry.service, entry]));
  const pools = Map.groupBy(sites.flatMap(site => site.pools.map(pool => ({site, pool}))), ({pool}) => pool.service);
  return status.services.map(entry => {
    const {service, verdict, activeSite, observed, paused, switchover, addresses, failoverPrediction, failsafeWriter} = entry;
    const ownPools = pools.get(service) ?? [];
    const forecast = readinessByService.get(service);
    const servers = ownPools.flatMap(({site, pool}) =>
      pool.servers.map(view => describeServer(site, pool, view, failsafeWriter, observed && forecast?.activeServer)));
    const lags = servers.map(server => server.lagSeconds).filter(lag => lag != null);
    const writes = describeWrites(entry, servers, status.local.site);
    return {
      service,
      level: verdict.level,
      verdict,
      explanation: explainUnreachableWriter(writes, sites),
      details: [...verdict.details, failoverPrediction, switchover?.reason && `reason: ${switchover.reason}`].filter(Boolean),
      writes,
      resilience: describeResilience(entry, forecast),
      readiness: forecast,
      blockers: listBlockers(forecast, addresses),
      servers: servers.map(server => ({...server, link: describeReplication(server, servers)})),
      lagSeconds: lags.length ? Math.max(...lags) : null,
      addresses,
      activeSite,
      observed,
      paused: !!paused,
      pauseReason: paused?.reason,
      switchingOver: !!switchover,
      cluster: ownPools.some(({pool}) => pool.cluster),
      targetSites: sites.filter(site => site.site !== activeSite && isSwitchoverTarget(site, service)).map(site => site.site),
    };
  }).sort(compareWorstFirst);
}

const compareText = (a, b) => a.localeCompare(b, "en", {numeric: true});

// The order of each sortable column when it is first selected. Columns with a level start with the worst.
const SERVICE_ORDERS = {
  status: compareWorstFirst,
  service: (a, b) => compareText(a.service, b.service),
  writes: (a, b) => compareWorstFirst(a.writes, b.writes) || compareText(a.writes.text, b.writes.text),
  resilience: (a, b) => compareWorstFirst(a.resilience, b.resilience),
  lag: (a, b) => (b.lagSeconds ?? -1) - (a.lagSeconds ?? -1),
};

export function sortServices(services, {column, reversed}) {
  return services.toSorted((a, b) => (reversed ? -1 : 1) * SERVICE_ORDERS[column](a, b) || SERVICE_ORDERS.service(a, b));
}

// ---- Sites and topology -----------------------------------------------------------------------

function siteNote(site, hasWriter) {
  if (site.stale) return {level: "DOWN", text: hasWriter ? "MPP node unreachable" : "unreachable"};
  if (isIsolated(site)) return {level: "DOWN", text: "isolated"};
  return site.maintenanceMode ? {level: "DEGRADED", text: site.maintenanceMode} : null;
}

const isPassing = checkpoint => displayLevel(checkpoint.status) === "OK";

function countPassing(checkpoints) {
  const passing = checkpoints.filter(isPassing).length;
  return {level: passing === checkpoints.length ? "OK" : passing ? "DEGRADED" : "DOWN", text: `${passing}/${checkpoints.length} up`};
}

/** Counts a site's passing checkpoints, in total and in each class. Returns null if there are no current results. */
function summarizeCheckpoints({stale, checkpoints}) {
  if (stale || !checkpoints.length) return null;
  const classes = Object.entries(CHECKPOINT_CLASSES)
    .map(([kind, label]) => ({label, members: checkpoints.filter(checkpoint => checkpoint.kind === kind)}))
    .filter(({members}) => members.length)
    .map(({label, members}) => ({
      label,
      ...countPassing(members),
      failures: members.filter(member => !isPassing(member)).map(({spec, message}) => `${spec.replace(/^\w+:/, "")} ${message}`),
    }));
  return {...countPassing(checkpoints), classes};
}

export function describeSite(site, sites, hasWriter = false) {
  return {
    site: site.site,
    note: siteNote(site, hasWriter),
    checkpoints: summarizeCheckpoints(site),
    brokenLinks: sites.filter(other => other !== site && !other.witness && arePartitioned(site, other)).map(other => other.site),
  };
}

/** Arranges a site's servers so that each local replica is below its source. The writable server comes first. */
function nestReplicas(servers) {
  const remaining = new Set(servers);
  const take = ({link, ...server}) => {
    const replicas = [...remaining].filter(other => other.link?.isLocal && other.link.source === server.address);
    replicas.forEach(replica => remaining.delete(replica));
    return {server, link, replicas: replicas.map(take)};
  };
  // Only a replication cycle leaves a local replica to become a root.
  const rootsFirst = servers.toSorted((a, b) => b.isWriter - a.isWriter || !!a.link?.isLocal - !!b.link?.isLocal);
  return rootsFirst.flatMap(server => remaining.delete(server) ? [take({...server, link: server.link && {...server.link, isLocal: false}})] : []);
}

/** Says why some name servers gave no address. A lookup has a latency only if the name server responded. */
function describeMissingAnswers(answers) {
  const missing = answers.filter(answer => !answer.addresses.length);
  if (!missing.length) return "";
  const problem = missing.every(answer => answer.latencyMillis == null) ? "unreachable" : "gave no address";
  return `${missing.length} of ${answers.length} name servers ${problem}`;
}

/** Describes what the service name resolves to. Without name servers, uses the addresses of the site that has the writer. */
function describeRoute({service, addresses, servers, level, writes, observed}, nameServers) {
  const writerSites = new Set(level === "DOWN" ? [] : servers.filter(server => server.isWriter).map(server => server.site));
  const answers = nameServers.flatMap(({name, answers: all}) => all.filter(answer => answer.service === service).map(answer => ({name, ...answer})));
  const resolved = [...new Set(answers.length
    ? answers.flatMap(answer => answer.addresses)
    : addresses.filter(entry => writerSites.has(entry.site)).flatMap(entry => entry.addresses))];
  const leadsTo = entry => resolved.some(address => entry.addresses.includes(address));
  const isExplained = address => addresses.some(entry => writerSites.has(entry.site) && entry.addresses.includes(address));
  const hasStrayAnswer = !resolved.every(isExplained);
  const strayLevel = writes.level === "UNKNOWN" ? "UNKNOWN" : "DOWN";
  const targets = addresses.filter(entry => leadsTo(entry) && (writerSites.has(entry.site) || hasStrayAnswer))
    .map(({site}) => ({site, level: writerSites.has(site) ? "OK" : strayLevel}));
  const route = {title: answers.length ? "DNS answer" : "Address", answer: resolved.join(", ") || "none", targets};
  if (!resolved.length) return {...route, level: answers.length && !observed ? "DOWN" : "UNKNOWN", note: ""};
  if (hasStrayAnswer) return {...route, level: strayLevel, note: strayLevel === "DOWN" ? "not writable" : ""};
  const note = describeMissingAnswers(answers);
  return {...route, level: note ? "DEGRADED" : "OK", note};
}

function witnessLinkLevel(witness, site) {
  if (witness.stale && site.stale) return "UNKNOWN";
  const reports = [[witness, site], [site, witness]].filter(([from]) => !from.stale);
  return reports.some(([from, to]) => reportsLinkDown(from, to)) ? "DOWN" : "OK";
}

/**
 * Builds the model of a service's diagram. Two sites side by side keep their places during a failover. In any other
 * layout the site with the writer comes first, next to the DNS answer.
 */
export function buildTopology(service, sites, nameServers, narrow) {
  const dataSites = sites.filter(site => service.addresses.some(entry => entry.site === site.site));
  const route = describeRoute(service, nameServers);
  const isTarget = ({site}) => route.targets.some(target => target.site === site);
  if (narrow || dataSites.length > 2) dataSites.sort((a, b) => isTarget(b) - isTarget(a));
  return {
    service: service.service,
    route: {...route, targets: route.targets.filter(target => dataSites.some(({site}) => site === target.site))},
    sites: dataSites.map(site => {
      const servers = service.servers.filter(server => server.site === site.site);
      return {...describeSite(site, dataSites, servers.some(server => server.isWriter)), servers: nestReplicas(servers)};
    }),
    witnesses: sites.filter(site => site.witness).map(witness => ({
      site: witness.site,
      note: siteNote(witness),
      links: dataSites.map(site => ({site: site.site, level: witnessLinkLevel(witness, site)})),
    })),
  };
}

/** Returns the node's warnings, plus any site maintenance that no service description mentions. */
export function listWarnings(status, services) {
  const maintenance = status.siteMaintenance
    .filter(({reason}) => !services.some(service => service.verdict.description.includes(reason)))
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

/** Lists the links that each reachable site reports, without the fields that change with every message. */
export function listLinks(sites) {
  return sites.filter(site => !site.stale && site.links.length).map(({site, links}) =>
    ({site, links: links.map(({peer, up, rttMicros}) => ({peer, up, rttMillis: Math.ceil(rttMicros / 1000)}))}));
}

// ---- Events -----------------------------------------------------------------------------------

const ROLE_CHANGE_KINDS = ["failover", "switchover-completed"];
const OUTAGE_KINDS = [...ROLE_CHANGE_KINDS, "write-outage"];

// Titles by journal kind. Other kinds are capitalized.
const EVENT_TITLES = {
  "switchover-completed": "Switchover",
  "data-loss": "Possible data loss",
  "drill": "Failover drill",
  "operator": "Operator command",
};

function eventTitle({kind, sinceWallMillis}) {
  if (kind === "fault" && sinceWallMillis) return "Fault cleared";
  return EVENT_TITLES[kind] || capitalize(kind.replaceAll("-", " "));
}

/** Adds a title and a subject to a timeline event. Command output appears only in the event's journal entries. */
export function describeEvent(event, includeService) {
  const entry = event.entries.at(-1);
  const subjects = new Set([includeService && entry.service, event.writeOutage ? "" : entry.subject].filter(Boolean));
  return {
    ...event,
    title: eventTitle(entry),
    subject: [...subjects].join(" · "),
    text: entry.summary ?? entry.text,
    user: entry.user,
  };
}

/** Returns the markers and the periods without writes for a service's time axis. */
export function buildAnnotations({service, verdict, writes}, events, nowMillis) {
  const entries = events.filter(event => event.service === service).map(event => event.entries.at(-1));
  const markers = entries.filter(({kind}) => kind === "fault" || ROLE_CHANGE_KINDS.includes(kind)).map(entry => ({
    wallMillis: entry.wallMillis,
    kind: ROLE_CHANGE_KINDS.includes(entry.kind) ? "role" : entry.sinceWallMillis ? "cleared" : "fault",
    label: eventTitle(entry),
    text: entry.summary ?? entry.text,
  }));
  const outages = entries.filter(entry => OUTAGE_KINDS.includes(entry.kind) && entry.sinceWallMillis)
    .map(entry => ({startMillis: entry.sinceWallMillis, endMillis: entry.wallMillis}));
  if (writes.level === "DOWN" && verdict.level === "DOWN" && verdict.sinceWallMillis) outages.push({startMillis: verdict.sinceWallMillis, endMillis: nowMillis});
  return {markers, outages};
}
