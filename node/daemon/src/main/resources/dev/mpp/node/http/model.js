// Pure functions that convert a StatusReply into the models that the page renders.
// Where writes go and whether a failover would work are fields of the node's verdict. Do not derive either here.
import {formatDuration} from "./dom.js";

const LEVELS_WORST_FIRST = ["DOWN", "UNKNOWN", "DEGRADED", "OBSERVING", "OK"];
const DISPLAY_LEVELS = {OK: "OK", OK_INFO: "OK", OK_WARN: "DEGRADED", OK_CRITICAL: "DOWN", FAIL: "DOWN"};
const CHECKPOINT_CLASSES = {EXTERNAL: "External", EDGE: "Edge", INTERNAL: "Internal"};

// Evidence is normally a poll or two old. The page mentions only an age above this.
const NOTABLE_EVIDENCE_AGE_MILLIS = 5000;

const REACHABILITY_ALERTS = ["ISOLATED", "ISOLATION_HOLD_DOWN", "CHECKPOINTS_FAILING", "ADDRESS_FAILING", "ADDRESS_HOLD_DOWN"];

// Every site that is not next in line has these blockers, even in a healthy deployment.
const ROUTINE_BLOCKERS = ["LEASE_HELD", "OUTRANKED", "NOT_SEMI_SYNC_REPLICA"];

/** Maps a health level to OK, DEGRADED, DOWN or UNKNOWN, which are also CSS classes. */
export const displayLevel = (health, stale) => stale ? "UNKNOWN" : DISPLAY_LEVELS[health] || "UNKNOWN";

export const compareWorstFirst = (a, b) => LEVELS_WORST_FIRST.indexOf(a.level) - LEVELS_WORST_FIRST.indexOf(b.level);

const isInHoldDown = server => server.cause === "HEALTH_CAUSE_HOLD_DOWN";
const capitalize = text => text.replace(/^./, letter => letter.toUpperCase());
export const formatAddress = ({host, port}) => `${host.includes(":") ? `[${host}]` : host}:${port}`;
const isIsolated = site => site.pools.some(pool => pool.alerts.some(alert => alert.kind === "ISOLATED"));
const reportsLinkDown = (from, to) => from.links.some(link => link.peer === to.site && !link.up);
const arePartitioned = (a, b) => !a.stale && !b.stale && (reportsLinkDown(a, b) || reportsLinkDown(b, a));

/** Returns the latest view of every site, sorted by name with witnesses last. */
export function listSites(status) {
  const local = {...status.local, isLocal: true, stale: status.stale};
  const peers = status.peers.map(({view, ...peer}) => ({pools: [], links: [], checkpoints: [], ...view, ...peer}));
  return [local, ...peers]
    .map(site => ({...site, seenFrom: local.site, maintenanceMode: status.siteMaintenance.find(entry => entry.site === site.site)?.mode}))
    .sort((a, b) => a.witness - b.witness || (a.site < b.site ? -1 : 1));
}

/** A third site is a valid switchover target if it only has to become the semi-sync replica first. */
function lacksOnlySemiSync({blockers}) {
  const remaining = blockers.filter(blocker => blocker.kind !== "LEASE_HELD");
  return remaining.length > 0 && remaining.every(blocker => blocker.kind === "NOT_SEMI_SYNC_REPLICA");
}

/** Returns what the site itself reports against a switchover to it, or "". The dry run has the last word. */
function findSwitchoverObstacle(site, serviceName) {
  const pool = site.pools.find(({service}) => service === serviceName);
  if (site.connecting) return `${site.seenFrom} is still connecting to ${site.site}`;
  if (site.stale || !pool) return `${site.site} is unreachable from ${site.seenFrom}`;
  if (site.maintenanceMode) return `${site.site} is ${site.maintenanceMode === "drain" ? "drained" : "in maintenance"}`;
  const alert = pool.alerts.find(({kind}) => REACHABILITY_ALERTS.includes(kind));
  if (alert) return alert.detail || `clients may not reach ${site.site}`;
  if (pool.eligible || lacksOnlySemiSync(pool)) return "";
  return pool.blockers.find(({kind}) => !ROUTINE_BLOCKERS.includes(kind))?.description ?? `${site.site} is not eligible`;
}

// ---- Servers ----------------------------------------------------------------------------------

function describeServer(site, pool, view, {verdict, failsafeWriter}) {
  // After a failed poll, the facts are left over from an earlier poll.
  const {replication, vitals, galera, semiSync} = view.pollFailure || site.stale ? {} : view.facts || {};
  const address = formatAddress(view);
  const isWriter = verdict.writes.servers.includes(address);
  const isReplica = !!replication?.source && view.state !== "ACTIVE" && !isWriter;
  const isReplicating = isReplica && replication.ioThreadRunning && replication.sqlThreadRunning;
  const promotable = view.type !== "READ_ONLY";
  const state = view.override?.seeding ? "SEEDING" : isInHoldDown(view) ? "RECOVERING" : view.state;
  const stateName = !promotable && state === "STANDBY" ? "READ_ONLY" : state;
  const inFailsafeMode = isWriter && address === failsafeWriter;
  const isWriterWithoutView = inFailsafeMode || (isWriter && site.stale);
  const level = state.startsWith("FAILED") && !site.stale ? "DOWN" : displayLevel(view.status, site.stale);
  return {
    site: site.site,
    service: pool.service,
    address,
    cluster: !!pool.cluster,
    name: pool.servers.some(other => other !== view && other.host === view.host) ? address : view.host,
    state,
    stateLabel: isWriterWithoutView ? "ACTIVE" : site.stale ? `was ${stateName}` : stateName,
    level: isWriterWithoutView ? "OK" : isReplica && !isReplicating && level === "OK" ? "DEGRADED" : level,
    note: inFailsafeMode ? "Writable in failsafe mode" : view.pollFailure && !site.stale ? `Poll failed (${view.pollFailure})` : galera?.description,
    message: site.stale ? "" : isInHoldDown(view) ? view.causeDetail : view.message || (isReplica ? replication.error : ""),
    isWriter,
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

function describeEvidenceAge({state, evidenceAgeMillis}) {
  const isNotable = state === "UNKNOWN" ? evidenceAgeMillis != null : evidenceAgeMillis > NOTABLE_EVIDENCE_AGE_MILLIS;
  return isNotable ? `Last evidence ${formatDuration(evidenceAgeMillis)} ago` : "";
}

/** Omits the start of a description that repeats the answer, as in "unknown: west has no quorum". */
const withoutAnswer = description => description.replace(/^(unknown|nowhere): /, "");

/** Displays the verdict on where writes go. */
function describeWrites({verdict, failsafeWriter}, servers) {
  const {state, site, description, servers: addresses} = verdict.writes;
  const age = describeEvidenceAge(verdict.writes);
  if (state === "NOT_WRITABLE") return {level: "DOWN", text: "Nowhere", note: capitalize(withoutAnswer(description)), age};
  if (state !== "WRITABLE") return {level: "UNKNOWN", text: "Unknown", note: withoutAnswer(description), age};
  const level = verdict.level === "DOWN" ? "DOWN" : "OK";
  if (addresses.length > 1) return {level, text: `${addresses.length} writable servers`, note: description, age};
  const name = servers.find(server => server.isWriter)?.name ?? addresses[0];
  const note = failsafeWriter ? "Failsafe mode: writes continue, but need the replica's ACK" : "";
  const move = verdict.recentEvents.findLast(({kind}) => kind === "failover" || kind === "switchover");
  return {level, text: [site, name].filter(Boolean).join(" · "), site, note, age, lastMove: move && `${capitalize(move.kind)} ${move.facts[0]}`};
}

/** Explains how a site can be both unreachable and writable. Returns "" unless that is the case. */
function explainUnreachableWriter(writes, sites) {
  const isUnreachable = sites.some(({site, stale, connecting, isLocal}) => site === writes.site && stale && !connecting && !isLocal);
  return isUnreachable ? `The MPP node at ${writes.site} is unreachable, but the database there is running.` : "";
}

const FAILOVER_ANSWERS = {
  READY: {level: "OK", text: "Yes"},
  DOUBTFUL: {level: "DEGRADED", text: "Not certain"},
  NOT_READY: {level: "DOWN", text: "No"},
};

/** Displays the verdict on whether the service would survive the loss of its writer. */
const describeResilience = ({failover}) => ({
  ...FAILOVER_ANSWERS[failover.state] ?? {level: "UNKNOWN", text: "Unknown"},
  note: withoutAnswer(failover.description),
  age: describeEvidenceAge(failover),
});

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
    const {service, verdict, activeSite, observed, paused, switchover, addresses, failoverPrediction, pendingSwitchover} = entry;
    const ownPools = pools.get(service) ?? [];
    const forecast = readinessByService.get(service);
    const servers = ownPools.flatMap(({site, pool}) => pool.servers.map(view => describeServer(site, pool, view, entry)));
    const linkedServers = servers.map(server => ({...server, link: describeReplication(server, servers)}));
    const lags = servers.map(server => server.lagSeconds).filter(lag => lag != null);
    const writes = describeWrites(entry, servers);
    return {
      service,
      // The level DOWN also covers a node that cannot see the writer, which may be accepting writes.
      level: verdict.level === "DOWN" && writes.level === "UNKNOWN" ? "UNKNOWN" : verdict.level,
      verdict,
      explanation: explainUnreachableWriter(writes, sites),
      details: [...verdict.details, failoverPrediction, switchover ? switchover.reason && `reason: ${switchover.reason}` : pendingSwitchover?.description].filter(Boolean),
      writes,
      resilience: describeResilience(verdict),
      readiness: forecast,
      blockers: listBlockers(forecast, addresses),
      servers: linkedServers,
      lagSeconds: lags.length ? Math.max(...lags) : null,
      isReplicationStopped: linkedServers.some(({link}) => link?.level === "DOWN"),
      addresses,
      regions: verdict.regions ?? [],
      activeSite,
      observed,
      obstacle: observed ? "MPP only observes the service" : activeSite ? "" : `no site is ACTIVE as far as ${status.local.site} knows`,
      paused: !!paused,
      pauseReason: paused?.reason,
      switchover,
      cluster: ownPools.some(({pool}) => pool.cluster),
      switchoverTargets: sites.filter(({site}) => site !== (activeSite || writes.site) && addresses.length > 1 && addresses.some(own => own.site === site))
        .map(site => ({site: site.site, obstacle: findSwitchoverObstacle(site, service)})),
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
  lag: (a, b) => b.isReplicationStopped - a.isReplicationStopped || (b.lagSeconds ?? -1) - (a.lagSeconds ?? -1),
};

export const isSortableColumn = column => Object.hasOwn(SERVICE_ORDERS, column);

export function sortServices(services, {column, reversed}) {
  return services.toSorted((a, b) => (reversed ? -1 : 1) * SERVICE_ORDERS[column](a, b) || SERVICE_ORDERS.service(a, b));
}

// ---- Sites and topology -----------------------------------------------------------------------

function siteNote(site, hasWriter) {
  if (site.connecting) return {level: "UNKNOWN", text: `${site.seenFrom} is connecting`};
  if (site.stale) return {level: "DOWN", text: `${hasWriter ? "MPP node " : ""}unreachable from ${site.seenFrom}`};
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
function describeRoute({service, addresses, servers, verdict, observed}, nameServers) {
  const writerSites = new Set(servers.filter(server => server.isWriter).map(server => server.site));
  const answers = nameServers.flatMap(({name, answers: all}) => all.filter(answer => answer.service === service).map(answer => ({name, ...answer})));
  const resolved = [...new Set(answers.length
    ? answers.flatMap(answer => answer.addresses)
    : addresses.filter(entry => writerSites.has(entry.site)).flatMap(entry => entry.addresses))];
  const leadsTo = entry => resolved.some(address => entry.addresses.includes(address));
  const isExplained = address => addresses.some(entry => writerSites.has(entry.site) && entry.addresses.includes(address));
  const hasStrayAnswer = !resolved.every(isExplained);
  const strayLevel = verdict.writes.state === "UNKNOWN" ? "UNKNOWN" : "DOWN";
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

/** Returns groups of the form {region, sites}, in the order of their first sites. A site without a region is a group of its own. */
export function groupByRegion(sites, regions) {
  const regionOf = ({site}) => regions.find(region => region.sites.includes(site));
  return [...Map.groupBy(sites, site => regionOf(site)?.name ?? site).values()].map(members => ({region: regionOf(members[0]), sites: members}));
}

const describeRegion = ({name, role, text, beyondLagLimit}) =>
  ({name, text: role === "ACTIVE" ? "" : capitalize(text), level: beyondLagLimit ? "DEGRADED" : role === "UNKNOWN" ? "UNKNOWN" : "OK"});

/**
 * Builds the model of a service's diagram. Two sites side by side keep their places during a failover. In any other
 * layout the site with the writer comes first, next to the DNS answer.
 */
export function buildTopology(service, sites, nameServers, narrow) {
  const dataSites = sites.filter(site => service.addresses.some(entry => entry.site === site.site));
  const route = describeRoute(service, nameServers);
  const isTarget = ({site}) => route.targets.some(target => target.site === site);
  if (narrow || dataSites.length > 2) dataSites.sort((a, b) => isTarget(b) - isTarget(a));
  const groups = groupByRegion(dataSites, service.regions);
  return {
    service: service.service,
    route: {...route, targets: route.targets.filter(target => dataSites.some(({site}) => site === target.site))},
    groups: groups.map(({region, sites: members}) => ({region: region && describeRegion(region), sites: members.map(({site}) => site)})),
    sites: groups.flatMap(group => group.sites).map(site => {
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

/** Lists the sites that can be drained or returned in principle, with any obstacle to a drain now. */
export function listSiteActions(sites, services) {
  const movable = services.filter(service => !service.observed && service.addresses.length > 1);
  // A node that does not know where writes go cannot preview which services a drain would move.
  const blind = movable.every(service => service.obstacle && service.writes.level === "UNKNOWN") ? movable[0] : undefined;
  const hasServers = site => movable.some(service => service.addresses.some(entry => entry.site === site));
  return sites.filter(({site, maintenanceMode}) => maintenanceMode || hasServers(site)).map(({site, maintenanceMode}) => {
    const active = movable.filter(service => service.activeSite === site);
    const isStuck = active.length && active.every(service => !service.paused && service.switchoverTargets.every(target => target.obstacle));
    const obstacle = blind?.obstacle ?? (isStuck ? "no other site can take over" : "");
    return {site, maintenanceMode, activeServices: active.map(service => service.service), obstacle};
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
export function buildAnnotations({service, verdict}, events, nowMillis) {
  const entries = events.filter(event => event.service === service).map(event => event.entries.at(-1));
  const markers = entries.filter(({kind}) => kind === "fault" || ROLE_CHANGE_KINDS.includes(kind)).map(entry => ({
    wallMillis: entry.wallMillis,
    kind: ROLE_CHANGE_KINDS.includes(entry.kind) ? "role" : entry.sinceWallMillis ? "cleared" : "fault",
    label: eventTitle(entry),
    text: entry.summary ?? entry.text,
  }));
  const outages = entries.filter(entry => OUTAGE_KINDS.includes(entry.kind) && entry.sinceWallMillis)
    .map(entry => ({startMillis: entry.sinceWallMillis, endMillis: entry.wallMillis}));
  if (verdict.writes.state === "NOT_WRITABLE" && verdict.sinceWallMillis) outages.push({startMillis: verdict.sinceWallMillis, endMillis: nowMillis});
  return {markers, outages};
}
