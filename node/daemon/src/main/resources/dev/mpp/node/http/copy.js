// Finds the commands in the node's messages, and renders each as a button that copies the command.
import {byId, h, icon} from "./dom.js";

const COMMANDS = "status|watch|ready|journal|recover|rejoin|failover|takeover|switchover|pause|resume|reload|drill|init"
  + "|list(?: (?:site|pool|checkpoint)s?)?|(?:service|site|server|node|mysql|config|certs|token|dns) [a-z][a-z-]*";
const OTHER_COMMANDS = "systemctl (?:start|stop|restart) [\\w@-]+|SET GLOBAL \\w+ ?= ?\\w+";
const COMMAND_START = new RegExp(`(?<![\\w./-])(?:mpp (?:${COMMANDS})|${OTHER_COMMANDS})(?![\\w-])`, "g");

// A word ends before the punctuation of the surrounding sentence.
const NEXT_WORD = /^ ("[^"]*"|'[^']*'|[^\s,;()]*[^\s,;().:])/;
const OPTIONS_WITH_VALUE = /^--(admin|at|config|donor|for|from|kind|out|pool|reason|service|since|site|site-lost|state|status|to|type|user)$/;
const ADDRESS_OR_PLACEHOLDER = /[.:/]|^[A-Z][A-Z-]+$/;

const COPIED_MILLIS = 1500;

let knownNames = new Set();
let copiedCommand = null;

/** Sets the site and service names, which cannot otherwise be told from the words that follow a command. */
export const setKnownNames = names => { knownNames = new Set(names); };

/** Returns the arguments at the start of `text`. An option and its value are one element. */
function readArguments(text) {
  const parts = [];
  for (let rest = text, match; (match = rest.match(NEXT_WORD)); rest = rest.slice(match[0].length)) {
    const word = match[1];
    if (OPTIONS_WITH_VALUE.test(parts.at(-1))) parts.push(`${parts.pop()} ${word}`);
    else if (word.startsWith("--") || knownNames.has(word) || (ADDRESS_OR_PLACEHOLDER.test(word) && word !== "MPP")) parts.push(word);
    else break;
  }
  return parts;
}

/** Splits a message into strings and commands. A command is an array of parts between which a line may break. */
export function splitCommands(text) {
  const pieces = [];
  let end = 0;
  for (const match of text.matchAll(COMMAND_START)) {
    if (match.index < end) continue;
    const parts = [match[0], ...readArguments(text.slice(match.index + match[0].length))];
    const commandEnd = match.index + parts.join(" ").length;
    // The button's border replaces parentheses that contain only the command.
    const parentheses = text[match.index - 1] === "(" && text[commandEnd] === ")" ? 1 : 0;
    pieces.push(text.slice(end, match.index - parentheses), parts);
    end = commandEnd + parentheses;
  }
  return [...pieces, text.slice(end)].filter(piece => piece.length);
}

async function copyToClipboard(button, command) {
  try {
    await navigator.clipboard.writeText(command);
  } catch {
    // The clipboard API needs HTTPS or a loopback address. If this fails too, the command stays selected.
    getSelection().selectAllChildren(button.querySelector("code"));
    if (!document.execCommand("copy")) return;
    getSelection().removeAllRanges();
  }
  copiedCommand = command;
  button.classList.add("copied");
  byId("announcement").textContent = "Copied";
  setTimeout(() => {
    copiedCommand = null;
    document.querySelectorAll(".copied").forEach(element => element.classList.remove("copied"));
  }, COPIED_MILLIS);
}

function renderCommand(parts) {
  const command = parts.join(" ");
  return h("button", {
    type: "button", class: command === copiedCommand ? "command copied" : "command", "data-key": command,
    title: "Copy", "aria-label": `Copy ${command}`, click: event => copyToClipboard(event.currentTarget, command),
  }, h("code", {}, parts.map((part, i) => [i ? " " : "", h("span", {}, part)])), icon("copy"), icon("check"));
}

/** Renders a message of the node with copyable commands. */
export const withCommands = text => splitCommands(text).map(piece => Array.isArray(piece) ? renderCommand(piece) : piece);
