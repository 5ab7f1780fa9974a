// Operator commands. Each command opens a dialog that shows a dry run and asks for a reason.
import {withCommands} from "./copy.js";
import {openDialog, renderError} from "./dialog.js";
import {h, levelText} from "./dom.js";
import {currentUser, openLoginDialog, sendJson} from "./session.js";

const switchoverHint = cluster => cluster
  ? "New connections go to the new writer. Existing sessions continue."
  : "Writes pause for about a second. Client sessions on the old ACTIVE server are killed.";

const formatSeconds = millis => `${(millis / 1000).toFixed(1)} s`;

function distinctMessages({results, warnings}) {
  return [...new Set([...results.map(({text, remedy}) => remedy ? `${text}; ${remedy}` : text), ...warnings])];
}

function renderReply(reply) {
  const done = reply.results.every(result => result.outcome === "DONE");
  const messages = distinctMessages(reply);
  if (reply.writePauseMillis) messages.push(`Writes were paused for ${formatSeconds(reply.writePauseMillis)}.`);
  return [
    h("p", {}, levelText("OK", done ? "Done" : "In progress. The dashboard updates automatically.")),
    ...messages.map(message => h("p", {}, withCommands(message))),
  ];
}

/**
 * Asks the user to confirm a command, after logging in if necessary. Confirmation is disabled until a dry run succeeds.
 *
 * @param command {name, args, title, submitLabel, pauseHint}; pauseHint is shown if the node has no measured write pause
 */
function openCommandDialog(command) {
  if (!currentUser()) return openLoginDialog(() => openCommandDialog(command));
  const post = extraArgs => sendJson(`commands/${command.name}`, "POST", {...command.args, ...extraArgs});
  const preview = h("div", {class: "preview", "aria-live": "polite"}, "Checking preconditions…");
  const reasonInput = h("input", {name: "reason", required: true, maxlength: 300, autocomplete: "off"});
  const content = [preview, h("label", {}, "Reason (recorded in the journal)", reasonInput)];
  const {submitButton, closeButton} = openDialog(command.title, content, command.submitLabel, async () => {
    const reply = await post({reason: reasonInput.value.trim()});
    preview.remove();
    reasonInput.disabled = true;
    submitButton.remove();
    closeButton.textContent = "Close";
    closeButton.focus();
    return renderReply(reply);
  });
  submitButton.disabled = true;
  post({dryRun: true}).then(reply => {
    const possible = reply.results.every(result => result.outcome !== "REFUSED");
    submitButton.disabled = !possible;
    const pause = reply.writePauseMillis != null ? `Writes will pause for about ${formatSeconds(reply.writePauseMillis)}.` : command.pauseHint;
    preview.replaceChildren(
      h("p", {}, h("b", {}, possible ? "Dry run" : "Command refused")),
      h("ul", {}, distinctMessages(reply).map(message => h("li", {}, withCommands(message))), possible && pause ? h("li", {}, pause) : null));
  }, error => preview.replaceChildren(...renderError(error)));
}

function commandButton(label, command) {
  const click = () => openCommandDialog({submitLabel: label, ...command});
  return h("button", {type: "button", "data-key": command.title, click}, `${label}…`);
}

/** Returns buttons for the commands that apply to a service in its current state. */
export function serviceButtons({service, activeSite, targetSites, paused, switchingOver, observed, cluster}) {
  if (observed) return [];
  const buttons = [];
  if (switchingOver) {
    buttons.push(commandButton("Cancel the switchover", {
      name: "cancel-switchover", args: {service},
      title: `Cancel the switchover of ${service}`, submitLabel: "Cancel the switchover",
    }));
  } else if (activeSite && !paused) {
    buttons.push(...targetSites.map(site => commandButton(`Switch over to ${site}`, {
      name: "switchover", args: {service, site}, pauseHint: switchoverHint(cluster),
      title: `Switch ${service} over to ${site}`, submitLabel: `Switch ${service} over to ${site}`,
    })));
  }
  if (paused) {
    buttons.push(commandButton("Resume failover", {
      name: "resume", args: {service},
      title: `Resume automatic failover for ${service}`, submitLabel: "Resume failover",
    }));
  } else if (activeSite) {
    buttons.push(commandButton("Pause failover", {
      name: "pause", args: {service},
      title: `Pause automatic failover for ${service}`, submitLabel: "Pause failover",
    }));
  }
  return buttons;
}

function drainButton(site, activeServices) {
  const label = `Drain ${site}`;
  const names = activeServices.join(", ");
  return commandButton(label, {
    name: "drain", args: {site},
    title: names ? `${label}: ${names} ${activeServices.length > 1 ? "move" : "moves"} to another site` : label,
    submitLabel: names ? `${label} and move ${names}` : label,
  });
}

export function siteButtons(siteActions) {
  return siteActions.map(({site, maintenanceMode, activeServices, canDrain}) => {
    if (maintenanceMode) return commandButton(`Return ${site}`, {name: "return", args: {site}, title: `Return ${site} to service`});
    return canDrain ? drainButton(site, activeServices) : null;
  });
}

export function localSwitchoverButton({service, address, cluster}) {
  return commandButton(`Switch over to ${address}`, {
    name: "switchover", args: {service, site: address}, pauseHint: switchoverHint(cluster), title: `Make ${address} ACTIVE`,
  });
}

export function recoverButton(address) {
  return commandButton(`Recover ${address}`, {name: "recover", args: {server: address}, title: `Clear the FAILED state of ${address}`});
}
