// Pure functions that determine the outcome of a command from the node's status before it and now.
// A reply cannot do that alone: it can be lost, and a drain or a failback continues after it.
//
// An outcome is {level, title, lines, isFinal}. The dialog keeps asking until the outcome is final.
import {compareWorstFirst, formatAddress} from "./model.js";

export const done = (...lines) => ({level: "OK", title: "Done", lines, isFinal: true});
export const inProgress = (...lines) => ({level: "UNKNOWN", title: "In progress", lines});
export const unknown = (...lines) => ({level: "DEGRADED", title: "Outcome unknown", lines});
const notSeen = status => ({
  level: "DEGRADED", title: "No effect so far",
  lines: [`The node at ${status.local.site} has not seen the command take effect. It may still do so.`],
});

const findService = (status, name) => status.services.find(({service}) => service === name);
const findMode = (status, name) => status.siteMaintenance.find(({site}) => site === name)?.mode;
const describeWrites = ({service, verdict}) => `${service}: writes go to ${verdict.writes.description}`;
const isWritable = ({verdict}) => verdict.writes.state === "WRITABLE";
const writesTo = ({verdict: {writes}}, siteOrServer) => writes.site === siteOrServer || writes.servers.includes(siteOrServer);

/** Returns the switchover between sites that has ended since `before`, if any. */
const findEnded = (before, now) => now.lastSwitchover?.id === before?.lastSwitchover?.id ? undefined : now.lastSwitchover;

/** Describes a switchover that is running, or a service that has no known writer. Otherwise returns null. */
function describeUnsettled(now) {
  if (now.verdict.writes.state === "UNKNOWN" && !now.switchover) return unknown(describeWrites(now));
  if (now.switchover) return inProgress(`${now.service} is switching over to ${now.switchover.target}`);
  if (!isWritable(now)) return {level: "DOWN", title: "Writes have not resumed", lines: [`${now.service}: ${now.verdict.description}`]};
  // The lease store and the sites' views do not change at the same moment.
  return now.activeSite && !writesTo(now, now.activeSite) ? inProgress(describeWrites(now)) : null;
}

const describeRollback = (now, {target, reason}) =>
  ({level: "DEGRADED", title: "Rolled back", lines: [`The switchover to ${target} was rolled back: ${reason}`, describeWrites(now)]});

/** Follows a switchover that MPP starts, and retries, by itself. */
function followAutomaticSwitchover(before, now, hasMoved) {
  const unsettled = describeUnsettled(now);
  const {pendingSwitchover: pending} = now;
  if (unsettled || hasMoved) return unsettled ?? done(describeWrites(now));
  if (!pending) return {level: "DEGRADED", title: "Not moved", lines: [describeWrites(now)]};
  if (pending.blocked) return {level: "DEGRADED", title: "Blocked", lines: [pending.description]};
  const ended = findEnded(before, now);
  if (!ended || ended.succeeded) return inProgress(pending.description);
  const rollback = describeRollback(now, ended);
  return {...rollback, lines: [...rollback.lines, "MPP retries every minute"]};
}

/** Combines the outcomes of several services. A problem determines the title, and its lines come first. */
function combine(firstLine, outcomes) {
  const isProblem = ({level}) => level === "DOWN" || level === "DEGRADED";
  const sorted = outcomes.toSorted((a, b) => isProblem(b) - isProblem(a) || compareWorstFirst(a, b));
  return {...sorted[0] ?? done(), lines: [firstLine, ...sorted.flatMap(({lines}) => lines)]};
}

function followSwitchover({service, site: target}, before, status) {
  const [old, now] = [findService(before, service), findService(status, service)];
  const unsettled = describeUnsettled(now);
  if (unsettled) return unsettled;
  if (writesTo(now, target)) return done(describeWrites(now));
  const ended = findEnded(old, now);
  if (now.verdict.writes.site !== old.activeSite) {
    return {level: "DEGRADED", title: "Another site took over", lines: [describeWrites(now), ended?.reason].filter(Boolean), isFinal: true};
  }
  if (!ended) return notSeen(status);
  return ended.succeeded
    ? {level: "DEGRADED", title: "Moved back since", lines: [describeWrites(now)], isFinal: true}
    : {...describeRollback(now, ended), isFinal: true};
}

function followCancellation({service}, before, status) {
  const now = findService(status, service);
  const ended = findEnded(findService(before, service), now);
  if (ended?.succeeded) return {level: "DEGRADED", title: "Too late to cancel", lines: [describeWrites(now)], isFinal: true};
  return describeUnsettled(now) ?? done("The switchover was cancelled", describeWrites(now));
}

function followDrain({site}, before, status, isConfirmed) {
  if (findMode(status, site) !== "drain") {
    return isConfirmed ? {level: "DEGRADED", title: "Ended by another command", lines: [`${site} is no longer drained`], isFinal: true} : notSeen(status);
  }
  const affected = status.services.filter(now => !now.observed && (writesTo(now, site) || now.activeSite === site
    || findService(before, now.service)?.activeSite === site));
  const outcome = combine(`${site} is drained and will not be promoted`,
    affected.map(now => followAutomaticSwitchover(findService(before, now.service), now, !writesTo(now, site))));
  return outcome.isFinal ? outcome : {...outcome, lines: [...outcome.lines, `Do not stop ${site} yet`]};
}

function followReturn({site}, before, status, isConfirmed) {
  const mode = findMode(status, site);
  if (mode) return isConfirmed ? {level: "DEGRADED", title: "Ended by another command", lines: [`${site}: ${mode}`], isFinal: true} : notSeen(status);
  const affected = status.services.filter(now => now.pendingSwitchover?.targets.includes(site) || now.switchover?.target === site
    || findEnded(findService(before, now.service), now)?.target === site);
  return combine(`${site} is back in service`,
    affected.map(now => followAutomaticSwitchover(findService(before, now.service), now, writesTo(now, site))));
}

const followPause = (paused, text) => ({service}, before, status, isConfirmed) =>
  isConfirmed || !!findService(status, service).paused === paused ? done(`Automatic failover of ${service} ${text}`) : notSeen(status);

function followRecovery({server: address}, before, status) {
  const views = status.local.pools.flatMap(pool => pool.servers).filter(view => formatAddress(view) === address);
  const failed = views.find(({state}) => state.startsWith("FAILED"));
  if (failed) return {level: "DEGRADED", title: "Not recovered so far", lines: [`${address} is ${failed.state}`, failed.message].filter(Boolean)};
  return views.length && views.every(({state}) => state === "ACTIVE" || state === "STANDBY")
    ? done(`${address} is ${views[0].state}`)
    : inProgress(`MPP is checking ${address}`);
}

const FOLLOWERS = {
  "switchover": followSwitchover,
  "cancel-switchover": followCancellation,
  "drain": followDrain,
  "return": followReturn,
  "pause": followPause(true, "is paused"),
  "resume": followPause(false, "has resumed"),
  "recover": followRecovery,
};

/**
 * Returns the outcome of a command so far.
 *
 * @param before the status just before the command was sent
 * @param status a status requested after the reply arrived or was lost
 * @param isConfirmed whether the node has replied that it accepted the command
 */
export function findOutcome({name, args}, before, status, isConfirmed) {
  if (status.stale) return unknown(`The node at ${status.local.site} is not updating its status. Open another site's dashboard.`);
  if (args.service && !findService(status, args.service)) return unknown(`${args.service} is no longer configured`);
  return FOLLOWERS[name](args, before, status, isConfirmed);
}

/** Whether a switchover that the node reports as not done had begun, so that it did change something. */
export const hadBegun = ({name, args}, before, status) =>
  name === "switchover" && findEnded(findService(before, args.service), findService(status, args.service) ?? {})?.target === args.site;
