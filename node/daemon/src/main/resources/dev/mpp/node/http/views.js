// Builds the DOM for each section of the page. These functions make no network requests.
import {withCommands} from "./copy.js";
import {collapsible, formatDuration, formatTime, formatTimeWithoutSeconds, h, levelText} from "./dom.js";
import {manualLink} from "./manual.js";
import {compareWorstFirst, groupByRegion} from "./model.js";
import {renderCheckpoints, renderSiteTitle} from "./topology.js";

const muted = (...content) => h("div", {class: "muted"}, ...content);
const renderFacts = facts => h("ul", {class: "facts"}, facts.map(fact => h("li", {}, withCommands(fact))));
const countOf = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;
const serviceUrl = service => `#${encodeURIComponent(service)}`;

/** Moves the elements beyond `limit` into a collapsible section, if there are at least two of them. */
function collapseOverflow(key, limit, elements) {
  if (elements.length <= limit + 1) return elements;
  const [itemTag, listTag] = elements[0].localName === "li" ? ["li", "ul"] : ["div", "div"];
  const overflow = collapsible(key, `${elements.length - limit} more`, h(listTag, {}, elements.slice(limit)));
  return [...elements.slice(0, limit), h(itemTag, {}, overflow)];
}

// ---- Verdict ----------------------------------------------------------------------------------

function renderAnswer(id, label, {level, text, note, age, lastMove}) {
  return h("div", {id, class: "answer"}, h("dt", {}, label),
    h("dd", {}, levelText(level, text), [note, age, lastMove].filter(Boolean).map(line => h("p", {title: line}, line))));
}

function renderBand(level, subtitle, headline, answers, explanation) {
  return h("article", {class: level},
    h("div", {class: "summary"}, h("p", {}, levelText(level), subtitle), h("h2", {}, headline), explanation && h("p", {}, explanation)),
    h("dl", {}, answers));
}

/** Renders the band that says what is broken, where writes go, and whether another failure would be survived. */
export function renderVerdict({level, verdict, explanation, writes, resilience}) {
  const since = verdict.sinceWallMillis ? h("span", {}, `since ${formatTimeWithoutSeconds(verdict.sinceWallMillis)}`) : null;
  return renderBand(level, since, verdict.headline,
    [renderAnswer("writes", "Writes go to", writes), renderAnswer("resilience", "Survives another failure", resilience)], explanation);
}

/** Counts the services that give each answer. The worst answer is the text, so that the icon applies to its count. */
function summarizeAnswers(answers) {
  const sorted = answers.toSorted(compareWorstFirst);
  const [text, ...others] = [...Map.groupBy(sorted, answer => answer.site ?? answer.text)]
    .map(([answer, {length}]) => `${answer} for ${countOf(length, "service")}`);
  return {level: sorted[0].level, text, note: others.join(", ")};
}

const PROBLEMS = {DOWN: "down", UNKNOWN: "in an unknown state", DEGRADED: "degraded"};

/** Renders the same band for several services, which must be sorted with the worst first. */
export function renderOverallVerdict(services) {
  if (!services.length) return h("p", {class: "muted"}, "This deployment has no services.");
  const share = count => `${count} of ${services.length} services`;
  const problems = [...Map.groupBy(services, service => service.level)].filter(([level]) => level in PROBLEMS)
    .map(([level, {length}], i) => `${i ? length : share(length)} ${length === 1 ? "is" : "are"} ${PROBLEMS[level]}`);
  return renderBand(services[0].level, null,
    problems.join(", and ") || `None of the ${services.length} services has a problem`, [
      renderAnswer("writes", "Writes go to", summarizeAnswers(services.map(({writes}) => writes))),
      renderAnswer("resilience", "Survives another failure", summarizeAnswers(services.map(({resilience}) => resilience))),
    ]);
}

// ---- Action and details -----------------------------------------------------------------------

const isUnchecked = ({result}) => result === "CHECK_RESULT_NOT_CHECKED";

function renderFinding(prefix, finding) {
  const {description, remedy} = finding;
  return h("li", {}, withCommands(`${prefix}: ${isUnchecked(finding) ? "not checked: " : ""}${description}`),
    remedy ? muted(withCommands(remedy)) : null);
}

function renderReadiness({service, summary, activeServer, activeFindings, sites}) {
  const findings = [
    ...activeFindings.filter(({result}) => result !== "CHECK_RESULT_PASSED").map(finding => ({...finding, server: activeServer})),
    ...sites.flatMap(site => site.servers).flatMap(({server, findings: own}) => own.map(finding => ({...finding, server}))),
  ];
  const unchecked = findings.filter(isUnchecked).length;
  const problems = findings.length - unchecked;
  const counts = [problems && countOf(problems, "problem"), unchecked && `${countOf(unchecked, "check")} not run`].filter(Boolean).join(", ");
  return collapsible(`readiness ${service}`, `Failover readiness${counts && `: ${counts}`}`,
    h("p", {}, withCommands(summary)), h("ul", {class: "facts"}, findings.map(finding => renderFinding(finding.server, finding))));
}

const renderGroup = (title, content, className) => h("div", {class: `group ${className}`}, h("h3", {}, title), content);

/** Renders what to do, followed by the evidence. Groups without content are omitted. */
export function renderAction({level, verdict, details, blockers, readiness}, buttons) {
  const {remedySteps, dataRisks, recentEvents, runbook, faultCode} = verdict;
  const isHealthy = level === "OK" || level === "OBSERVING";
  return [
    h("div", {class: "section-head"}, h("h2", {}, "Action"), runbook && manualLink(runbook, `Runbook: ${faultCode}`)),
    remedySteps.length
      ? h("ul", {class: "steps"}, remedySteps.map(step => h("li", {}, withCommands(step))))
      : h("p", {class: "steps"}, isHealthy ? "No action is needed." : "MPP recommends no action at the moment."),
    dataRisks.length ? renderGroup("Data", renderFacts(dataRisks), "data") : null,
    details.length ? renderGroup("Details", renderFacts(details), "details") : null,
    recentEvents.map(({kind, facts}) => renderGroup(`Last ${kind}`, renderFacts(facts), "recent-event")),
    blockers.length ? h("div", {class: "blockers"}, collapsible("blockers", `Promotion blockers (${blockers.length})`,
      h("ul", {class: "facts"}, blockers.map(blocker => renderFinding(blocker.site, blocker))))) : null,
    readiness && renderReadiness(readiness),
    h("div", {class: "actions"}, buttons),
  ];
}

export const renderWarnings = warnings => warnings.map(({message, code, runbook}) =>
  h("li", {}, levelText("DEGRADED", [withCommands(message), runbook ? [" ", manualLink(runbook, code)] : null])));

// ---- Overview of several services -------------------------------------------------------------

const SERVICE_COLUMNS = {status: "Status", service: "Service", problem: "Problem and action", writes: "Writes go to", resilience: "Survives another failure", lag: "Lag"};

function renderServiceRow({service, level, verdict, pauseReason, writes, resilience, lagSeconds, isReplicationStopped}) {
  const pause = pauseReason && ` (${verdict.faultCode === "service-paused" ? "reason" : "paused"}: ${pauseReason})`;
  const problem = level === "OK" ? null : [h("p", {}, verdict.headline, pause), verdict.remedySteps.length ? muted(withCommands(verdict.remedySteps[0])) : null];
  return h("tr", {class: level},
    h("td", {class: "status"}, levelText(level)),
    h("th", {class: "service", scope: "row"}, h("a", {href: serviceUrl(service), "data-key": service}, service)),
    h("td", {class: "problem"}, problem),
    h("td", {class: "writes"}, writes.level === "OK" ? writes.text : levelText(writes.level, writes.text)),
    h("td", {class: "resilience"}, levelText(resilience.level, resilience.text)),
    h("td", {class: "lag"}, isReplicationStopped ? levelText("DOWN", "stopped") : lagSeconds == null ? "–" : `${lagSeconds} s`));
}

/** Renders the services in the given order. A click on a column's heading calls onSort(column). */
export function renderServiceTable(services, {column, reversed}, onSort) {
  const headings = Object.entries(SERVICE_COLUMNS).map(([name, title]) =>
    h("th", {class: name, scope: "col", "aria-sort": name === column && (reversed ? "descending" : "ascending")},
      name === "problem" ? title : h("button", {type: "button", "data-key": `sort ${name}`, click: () => onSort(name)}, title)));
  return h("table", {}, h("thead", {}, h("tr", {}, headings)), h("tbody", {}, services.map(renderServiceRow)));
}

function renderSiteSummary(site) {
  return h("div", {class: `site ${site.note?.level ?? "OK"}`},
    renderSiteTitle(site), renderCheckpoints(site) ?? (site.note ? null : muted(levelText("OK", "Connected"))),
    site.brokenLinks.map(peer => h("p", {class: "site-problem"}, levelText("DOWN", `No link to ${peer}`))));
}

export function renderSites(sites, regions, buttons) {
  return [
    h("div", {class: "site-list"}, groupByRegion(sites, regions).map(({region, sites: members}) => region
      ? h("div", {class: "region"}, h("p", {class: "region-name"}, `Region ${region.name}`), members.map(renderSiteSummary))
      : members.map(renderSiteSummary))),
    h("div", {class: "actions"}, buttons),
  ];
}

// ---- Timeline ---------------------------------------------------------------------------------

function renderJournalEntry({wallMillis, kind, subject, text, user}) {
  return h("li", {}, `${formatTime(wallMillis)} ${kind} `, [subject, text].filter(Boolean).join(": "), user ? ` (by ${user})` : "");
}

function renderEvent({title, subject, text, user, writeOutage, wallMillis, sequence, entries}) {
  return h("li", {class: writeOutage ? "event outage" : "event"},
    h("time", {datetime: new Date(wallMillis).toISOString()}, formatTime(wallMillis)),
    h("div", {},
      h("h3", {}, title, " ", h("span", {}, [subject, user && `by ${user}`].filter(Boolean).join(" · "))),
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
    h("h3", {}, `Phases of the ${kind} at ${formatTime(wallMillis)}`),
    muted(`${service}: ${from} → ${to}`),
    h("ol", {class: "phases"}, phases.map(({phase, durationMillis}, i) => h("li", {},
      h("span", {}, phase),
      h("svg", {"aria-hidden": "true"},
        h("rect", {x: percent(totalMillis(phases.slice(0, i))), width: percent(durationMillis), height: "100%"})),
      h("span", {}, formatMillis(durationMillis))))));
}

export const renderRoleChanges = changes => collapseOverflow("role changes", 1, changes.map(renderRoleChange));

// ---- Servers and network ----------------------------------------------------------------------

export function renderServers(servers, renderControls) {
  if (!servers.length) return h("li", {class: "muted"}, "No site has reported any servers.");
  return collapseOverflow("servers", 8, servers.toSorted(compareWorstFirst).map(server => {
    const source = server.source && `replica of ${server.source}`;
    const usage = server.connectionLimit > 0 ? `${server.connections} of ${server.connectionLimit} connections` : null;
    return h("li", {class: "server-row"},
      h("b", {}, server.address), levelText(server.level, server.stateLabel),
      h("div", {}, muted([server.site, source, usage].filter(Boolean).join(" · ")), muted(withCommands(server.message))),
      renderControls(server));
  }));
}

function renderTable(headings, rows) {
  const headerCells = headings.map(heading => h("th", {scope: "col"}, heading));
  return h("table", {}, h("thead", {}, h("tr", {}, headerCells)), h("tbody", {}, rows));
}

/** Renders the links between the sites and, for one service, each name server's answer. */
export function renderNetwork({links, nameServers, service}) {
  const answers = nameServers.flatMap(({name, address, answers: all}) => all.filter(answer => answer.service === service)
    .map(({problem, addresses, ttlSeconds}) => h("tr", {},
      h("th", {scope: "row"}, name, muted(address)),
      h("td", {}, addresses.length ? addresses.join(", ") : levelText("DOWN", problem || "no address"),
        ttlSeconds == null ? null : muted(`TTL ${ttlSeconds} s`)))));
  return [
    links.length ? renderTable(["Site", "Round-trip time"], links.map(({site, links: own}) => h("tr", {},
      h("th", {scope: "row"}, site),
      h("td", {}, own.map(({peer, up, rttMillis}) =>
        h("span", {class: "peer"}, up ? `${peer} ${rttMillis} ms` : levelText("DOWN", `${peer} unreachable`))))))) : null,
    answers.length ? renderTable(["Name server", "Answer"], answers) : null,
  ];
}
