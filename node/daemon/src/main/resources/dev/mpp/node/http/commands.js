// The buttons of the operator commands. A command that is not possible now keeps its button, disabled and with the reason.
import {VIEWER_NOTE, isViewer, openCommandDialog} from "./command-dialog.js";
import {withCommands} from "./copy.js";
import {h} from "./dom.js";

const switchoverHint = cluster => cluster
  ? "New connections go to the new writer. Existing sessions continue."
  : "Writes pause for about a second. Client sessions on the old ACTIVE server are killed.";

/** Returns buttons for commands of the form {label, obstacle, ...the argument of openCommandDialog()}, and the obstacles below. */
function renderButtons(commands) {
  const buttons = commands.map(({label, obstacle, ...command}) => h("button", {
    type: "button", "data-key": command.title, disabled: !!obstacle, click: () => openCommandDialog({submitLabel: label, ...command}),
  }, `${label}…`));
  const obstacles = [...Map.groupBy(commands.filter(({obstacle}) => obstacle), ({obstacle}) => obstacle)].map(([obstacle, blocked]) =>
    h("p", {class: "obstacle muted"}, commands.length > 1 ? `${blocked.map(({label}) => label).join(", ")}: ` : "", withCommands(obstacle)));
  return [buttons, obstacles];
}

function listServiceCommands({service, switchoverTargets, paused, switchover, obstacle, cluster}) {
  const switchovers = switchover ? [{
    label: "Cancel the switchover", name: "cancel-switchover", args: {service}, title: `Cancel the switchover of ${service}`,
    obstacle: switchover.handedOver && `the role has already been handed over to ${switchover.target}`,
  }] : switchoverTargets.map(target => ({
    label: `Switch over to ${target.site}`, name: "switchover", args: {service, site: target.site}, pauseHint: switchoverHint(cluster),
    title: `Switch ${service} over to ${target.site}`, submitLabel: `Switch ${service} over to ${target.site}`,
    obstacle: obstacle || (paused && "automatic failover is paused") || target.obstacle,
  }));
  return [...switchovers, paused
    ? {label: "Resume failover", name: "resume", args: {service}, title: `Resume automatic failover for ${service}`}
    : {label: "Pause failover", name: "pause", args: {service}, title: `Pause automatic failover for ${service}`, obstacle}];
}

function describeSiteCommand({site, maintenanceMode, activeServices, obstacle}) {
  if (maintenanceMode) return {label: `Return ${site}`, name: "return", args: {site}, title: `Return ${site} to service`};
  const label = `Drain ${site}`;
  const drain = {label, name: "drain", args: {site}, title: label, obstacle};
  if (!activeServices.length) return drain;
  const [moved, verb] = activeServices.length > 1 ? [`${activeServices.length} services`, "move"] : [activeServices[0], "moves"];
  return {...drain, title: `${label}: ${moved} ${verb} to another site`, submitLabel: `${label} and move ${moved}`};
}

/** Renders the buttons for a service, which is null on the overview, and for the sites. */
export function renderCommands(service, siteActions) {
  const commands = [...service ? listServiceCommands(service) : [], ...siteActions.map(describeSiteCommand)];
  return isViewer() && commands.length ? h("p", {class: "obstacle muted"}, VIEWER_NOTE) : renderButtons(commands);
}

function findServerCommand(server, service) {
  const {address} = server;
  // A node controls only its own servers.
  const elsewhere = !server.isLocal && `Available on the dashboard of ${server.site}`;
  if (server.state.startsWith("FAILED") || server.state === "RECOVERING") {
    return {
      label: `Recover ${address}`, name: "recover", args: {server: address}, title: `Clear the FAILED state of ${address}`,
      obstacle: elsewhere || (server.pollFailure && "MPP must be able to poll the server first"),
    };
  }
  if (server.state !== "STANDBY" || !server.promotable || service.activeSite !== server.site) return null;
  return {
    label: `Switch over to ${address}`, name: "switchover", args: {service: service.service, site: address},
    pauseHint: switchoverHint(server.cluster), title: `Make ${address} ACTIVE`,
    obstacle: elsewhere || service.obstacle || (service.paused && "Automatic failover is paused")
      || (service.switchover && "A switchover is in progress") || ((server.pollFailure || server.level !== "OK") && "The server is not healthy"),
  };
}

/** Renders the button for the command that concerns a server in its current state, if there is one. */
export function renderServerCommand(server, service) {
  const command = !isViewer() && findServerCommand(server, service);
  return command ? h("div", {class: "server-command"}, renderButtons([command])) : null;
}
