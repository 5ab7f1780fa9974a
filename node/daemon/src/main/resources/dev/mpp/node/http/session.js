// The user's session: login, logout, and changes made by other tabs or by the node.
// If reading needs a login, the page reloads at each login and when the session ends, so that no data outlives its session.
import {fetchJson} from "./api.js";
import {withCommands} from "./copy.js";
import {openDialog} from "./dialog.js";
import {byId, h} from "./dom.js";

const SESSION_POLL_MILLIS = 2000;
const REQUEST_TIMEOUT_MILLIS = 5000;
const SESSION_ENDED = "Your session has ended.";

// Tabs of the same node share a cookie. A message tells them to check their session.
const otherTabs = new BroadcastChannel("session");

// {name, role, csrf}, or null if the user is not logged in.
let session = null;
let loginRequired = false;
let loginNotice = takeStored("loginNotice");

// Checks are numbered, so that a reply is ignored if a later check, a login or a logout has overtaken it.
let checks = 0;
let overtakenChecks = 0;

/** Returns {name, role}, or null if the user is not logged in. The document receives "userchange" when this changes. */
export const currentUser = () => session && {name: session.name, role: session.role};

/** Whether the user must log in to see any data. Over HTTPS, even read requests need a session. */
export const isLoginRequired = () => loginRequired;

/** Keeps a value for the next page load in this tab. */
function store(key, value) {
  try {
    sessionStorage.setItem(key, value);
  } catch { /* The browser's settings forbid storage. */ }
}

function takeStored(key) {
  try {
    const value = sessionStorage.getItem(key);
    sessionStorage.removeItem(key);
    return value;
  } catch {
    return null;
  }
}

const send = (path, method, body, options) => fetchJson(path, {
  method,
  headers: {"Content-Type": "application/json", ...(session ? {"X-CSRF-Token": session.csrf} : {})},
  body: body && JSON.stringify(body),
  ...options,
});

const withTimeout = () => ({signal: AbortSignal.timeout(REQUEST_TIMEOUT_MILLIS)});

/**
 * Sends a request as the logged-in user. If the session has ended, opens the login dialog above the caller's dialog and
 * throws. The request is never repeated, because the user must confirm it again.
 */
export async function sendJson(path, method, body, options = {}) {
  try {
    return await send(path, method, body, options);
  } catch (error) {
    if (error.status !== 401 && error.status !== 403) throw error;
    await checkSession();
    if (error.status === 403) throw error;
    if (!session) openLoginDialog();
    throw Object.assign(new Error("The command was not run, because your session had ended. Log in and try again."), {status: 401});
  }
}

/** Discards all data, including the scripts' state. The reload also yields the content security policy for the new user. */
function clearPage(notice) {
  if (notice) store("loginNotice", notice);
  document.body.hidden = true;
  location.reload();
}

function setSession(next) {
  if (next) loginNotice = null;
  session = next;
  byId("user").replaceChildren(...session
    ? [`${session.name}, ${session.role} `, h("button", {type: "button", click: logOut}, "Log out")]
    : [loginNotice && !loginRequired ? `${loginNotice} ` : "", h("button", {type: "button", click: () => openLoginDialog()}, "Log in")]);
  document.dispatchEvent(new Event("userchange"));
}

/** Returns the session of the browser's cookie, and whether the node refuses to be read. Throws if the node cannot tell. */
async function fetchAccess() {
  const fetchOrNull = path => fetchJson(path, withTimeout()).catch(error => error.status === 401 ? null : Promise.reject(error));
  const found = await fetchOrNull("session");
  // Local plain HTTP and an operator certificate allow reading without a session.
  return {found, isLockedOut: !found && !await fetchOrNull("dashboards")};
}

/** Adopts the session of the browser's cookie. Opens the login dialog if a session is required and missing. */
export async function checkSession() {
  const check = ++checks;
  const access = await fetchAccess().catch(() => null);
  if (!access || check <= overtakenChecks) return;
  const isFirst = !byId("user").hasChildNodes();
  overtakenChecks = check;
  const {found, isLockedOut} = access;
  if (isFirst) {
    loginRequired = isLockedOut;
    setSession(found);
    if (loginRequired) openLoginDialog();
    // The user may be returning from the OpenID provider.
    if (found) otherTabs.postMessage("changed");
  } else if (isLockedOut !== loginRequired) {
    clearPage(isLockedOut && SESSION_ENDED);
  } else if (found?.csrf !== session?.csrf) {
    // A command that one user has prepared must not run in the name of another.
    if (found) document.querySelectorAll("dialog:not(.manual)").forEach(dialog => dialog.close());
    loginNotice = SESSION_ENDED;
    setSession(found);
  }
}

/** Applies a login or logout made in this tab. */
function changeSession(next) {
  overtakenChecks = checks;
  loginNotice = null;
  otherTabs.postMessage("changed");
  if (location.protocol === "https:") clearPage(!next && "You have logged out.");
  else setSession(next);
}

async function endSession() {
  try {
    await send("session", "DELETE", undefined, withTimeout());
  } catch (error) {
    if (error.status !== 401) throw error;
  }
  changeSession(null);
}

function logOut() {
  endSession().catch(error => openDialog("Logout failed", h("p", {},
    `${error.status ? `The node refused: ${error.message}` : "The node does not respond"}. Your session may still be valid. `,
    "Try again, or close this tab and delete the browser's cookies for this address."), "Log out", async (form, dialog) => {
    await checkSession();
    await endSession();
    dialog.close();
  }));
}

/** The link stays hidden unless the node redirects, which means that an OpenID provider is configured and reachable. */
function renderOpenIdLink() {
  const click = () => store("addressBeforeLogin", location.search + location.hash);
  const link = h("p", {hidden: true}, h("a", {href: "api/v1/session/openid", click}, "Log in with your organisation's account"));
  // Without credentials, the reply cannot replace the cookie of a login that another tab has begun.
  fetch("api/v1/session/openid", {redirect: "manual", credentials: "omit"})
    .then(response => { link.hidden = response.type !== "opaqueredirect"; }, () => {});
  return link;
}

export function openLoginDialog(onLoggedIn = () => {}) {
  if (document.querySelector("dialog input[name=token]")) return;
  openDialog("Log in", [
    loginNotice && h("p", {}, loginNotice),
    renderOpenIdLink(),
    h("p", {class: "muted"}, "Enter an access token created with ", withCommands("mpp token add"), "."),
    h("label", {}, "Token",
      h("input", {name: "token", type: "password", required: true, autocomplete: "current-password", autofocus: true})),
  ], "Log in", async (form, dialog) => {
    changeSession(await send("session", "POST", {token: form.elements.token.value.trim()}));
    dialog.close();
    if (session) onLoggedIn();
  });
}

// The OpenID provider returns the browser to the dashboard's address without the service.
const addressBeforeLogin = takeStored("addressBeforeLogin");
if (addressBeforeLogin && !location.hash) history.replaceState(null, "", addressBeforeLogin);

setInterval(() => session && checkSession(), SESSION_POLL_MILLIS);
otherTabs.addEventListener("message", checkSession);
document.addEventListener("visibilitychange", () => document.hidden || checkSession());
// The Back button can restore a page from memory, with the data of a session that has ended since.
addEventListener("pageshow", event => event.persisted && clearPage());
