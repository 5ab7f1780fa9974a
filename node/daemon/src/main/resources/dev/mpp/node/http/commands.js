// Login and operator commands. Each command opens a dialog that shows a dry run and asks for a reason.
import {fetchJson} from "./api.js";
import {withCommands} from "./copy.js";
import {byId, h, levelText} from "./dom.js";

const switchoverHint = cluster => cluster
  ? "New connections go to the new writer. Existing sessions continue."
  : "Writes pause for about a second. Client sessions on the old ACTIVE server are killed.";

// {name, role, csrf}, or null if the user is not logged in.
let session = null;
let loginRequired = false;

/** Whether the user must log in to see any data. Over HTTPS, even read requests need a session. */
export const isLoginRequired = () => loginRequired;

const sendJson = (path, method, body) => fetchJson(path, {
  method,
  headers: {"Content-Type": "application/json", ...(session ? {"X-CSRF-Token": session.csrf} : {})},
  body: body && JSON.stringify(body),
});

function renderError(error) {
  const message = h("p", {}, levelText("DOWN", error.message));
  return error.remedy ? [message, h("p", {}, withCommands(error.remedy))] : [message];
}

/**
 * Opens a modal form. Submitting it calls onSubmit(form, dialog) and displays the returned elements. If onSubmit
 * throws, the dialog displays the error and allows another attempt.
 */
function openDialog(title, content, submitLabel, onSubmit) {
  const output = h("div", {"aria-live": "polite"});
  const submitButton = h("button", {class: "primary"}, submitLabel);
  const closeButton = h("button", {type: "button", click: () => dialog.close()}, "Cancel");
  const submit = async event => {
    event.preventDefault();
    submitButton.disabled = true;
    output.replaceChildren("…");
    try {
      output.replaceChildren(...await onSubmit(form, dialog) || []);
    } catch (error) {
      output.replaceChildren(...renderError(error));
      submitButton.disabled = false;
    }
  };
  const form = h("form", {submit},
    h("h2", {id: "dialog-title"}, title), content, output, h("div", {class: "actions"}, closeButton, submitButton));
  const dialog = h("dialog", {"aria-labelledby": "dialog-title", close: () => dialog.remove()}, form);
  document.body.append(dialog);
  dialog.showModal();
  return {submitButton, closeButton};
}

// ---- Login ------------------------------------------------------------------------------------

const logOut = () => sendJson("session", "DELETE").then(() => setSession(null), restoreSession);

function setSession(next) {
  session = next;
  byId("user").replaceChildren(...session
    ? [`${session.name}, ${session.role} `, h("button", {type: "button", click: logOut}, "Log out")]
    : [h("button", {type: "button", click: () => openLoginDialog()}, "Log in")]);
}

/** Loads the session of the browser's cookie. Opens the login dialog if a session is required and missing. */
export async function restoreSession() {
  try {
    setSession(await fetchJson("session"));
    loginRequired = false;
  } catch (error) {
    if (error.status !== 401) return;
    setSession(null);
    loginRequired = location.protocol === "https:";
    if (loginRequired && !document.querySelector("dialog")) openLoginDialog();
  }
}

/** The link stays hidden unless the node redirects, which means that an OpenID provider is configured and reachable. */
function renderOpenIdLink() {
  const link = h("p", {hidden: true}, h("a", {href: "api/v1/session/openid"}, "Log in with your organisation's account"));
  fetch("api/v1/session/openid", {redirect: "manual"})
    .then(response => { link.hidden = response.type !== "opaqueredirect"; }, () => {});
  return link;
}

function openLoginDialog(onLoggedIn = () => {}) {
  openDialog("Log in", [
    renderOpenIdLink(),
    h("p", {class: "muted"}, "Enter an access token created with ", withCommands("mpp token add"), "."),
    h("label", {}, "Token",
      h("input", {name: "token", type: "password", required: true, autocomplete: "current-password", autofocus: true})),
  ], "Log in", async (form, dialog) => {
    setSession(await sendJson("session", "POST", {token: form.elements.token.value.trim()}));
    dialog.close();
    // Reload to get a content security policy that allows probing the other sites.
    if (loginRequired) location.reload();
    else onLoggedIn();
  });
}

// ---- Commands ---------------------------------------------------------------------------------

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
  if (!session) return openLoginDialog(() => openCommandDialog(command));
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
  }, error => {
    if (error.status === 401) setSession(null);
    preview.replaceChildren(...renderError(error));
  });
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
