// The dialog of an operator command. It shows a dry run, asks for a reason, and follows the command to its outcome.
import {fetchJson} from "./api.js";
import {withCommands} from "./copy.js";
import {openDialog, renderError} from "./dialog.js";
import {h, levelText} from "./dom.js";
import {done, findOutcome, hadBegun, inProgress, unknown} from "./outcomes.js";
import {currentUser, openLoginDialog, sendJson} from "./session.js";

const STATUS_POLL_MILLIS = 500;
const CANCEL_POLL_MILLIS = 100;
const QUERY_TIMEOUT_MILLIS = 5000;

// The node replies to a switchover after 25 s at the latest.
const REPLY_TIMEOUT_MILLIS = 40000;

export const VIEWER_NOTE = "Your role, viewer, cannot run commands.";
export const isViewer = () => currentUser()?.role === "viewer";

const formatSeconds = millis => `${(millis / 1000).toFixed(1)} s`;
const sleep = millis => new Promise(resolve => setTimeout(resolve, millis));
const post = (name, args) => sendJson(`commands/${name}`, "POST", args, {signal: AbortSignal.timeout(REPLY_TIMEOUT_MILLIS)});
const fetchStatus = () => fetchJson("status", {signal: AbortSignal.timeout(QUERY_TIMEOUT_MILLIS)}).catch(() => null);
const explain = error => error.status ? error : new Error("The node did not respond. Nothing was changed.");

/** Whether the node has answered that it did not carry out the command. After any other error, the command may have run. */
const isRejection = ({status}) => status < 500 || status === 503;

function distinctMessages({results, warnings}) {
  return [...new Set([...results.map(({text, remedy}) => remedy ? `${text}; ${remedy}` : text), ...warnings])];
}

function renderPreview(reply, isPossible, pauseHint) {
  const pause = reply.writePauseMillis != null ? `Writes will pause for about ${formatSeconds(reply.writePauseMillis)}.` : pauseHint;
  return [
    h("p", {}, h("b", {}, isPossible ? "Dry run" : "Command refused")),
    h("ul", {}, distinctMessages(reply).map(message => h("li", {}, withCommands(message))), isPossible && pause ? h("li", {}, pause) : null),
  ];
}

const renderOutcome = ({level, title, lines}, notes) => [
  h("p", {class: "outcome-title"}, levelText(level, title)),
  h("ul", {}, lines.map(line => h("li", {}, withCommands(line)))),
  ...notes.filter(Boolean).map(note => h("p", {class: "muted"}, withCommands(note))),
];

/** One confirmed attempt to run a command. It reports to `show(outcome, notes)` for as long as `isWatched()`. */
class Attempt {
  #hasEnded = false;
  #cancelNote = "";
  #isCancelled = false;

  constructor(command, reason, show, isWatched) {
    Object.assign(this, {command, reason, show, isWatched});
  }

  /** Resolves when the outcome is final or no longer watched. Throws if the command has changed nothing. */
  async run() {
    try {
      const before = await fetchStatus();
      if (!before) throw new Error("The node did not respond. The command was not sent.");
      const {reply, error} = await post(this.command.name, {...this.command.args, reason: this.reason}).then(value => ({reply: value}), cause => ({error: cause}));
      if (error && isRejection(error)) {
        const status = await fetchStatus();
        if (!status || !hadBegun(this.command, before, status)) throw error;
      }
      if (this.command.name === "switchover" && reply?.results.every(({outcome}) => outcome === "DONE")) {
        const pause = reply.writePauseMillis ? [`Writes were paused for ${formatSeconds(reply.writePauseMillis)}.`] : [];
        this.#report(done(...distinctMessages(reply), ...pause));
      } else {
        await this.#follow(before, reply, error);
      }
    } finally {
      this.#hasEnded = true;
    }
  }

  async #follow(before, reply, error) {
    const note = reply ? this.command.name === "switchover" && `The node had replied: ${distinctMessages(reply).join("; ")}`
      : !error.status ? "The reply was lost. This outcome comes from the node's status."
      : !isRejection(error) && `The node had replied: ${error.message}`;
    while (this.isWatched()) {
      const status = await fetchStatus();
      const outcome = status ? findOutcome(this.command, before, status, !!reply)
        : unknown("The node does not respond. The command may have taken effect: check another site's dashboard or mpp status before you repeat it.");
      this.#report(outcome, status && note);
      if (outcome.isFinal) return;
      await sleep(STATUS_POLL_MILLIS);
    }
  }

  #report(outcome, note) {
    const isTooLate = this.#cancelNote && outcome.level === "OK";
    const title = this.#isCancelled && outcome.title === "Rolled back" ? "Cancelled" : outcome.title;
    this.show({...outcome, title}, [note, isTooLate ? "It was too late to cancel the switchover." : !outcome.isFinal && this.#cancelNote]);
  }

  /** Cancels the switchover as soon as it has begun. Until then and after the handover, the node refuses the dry run. */
  async cancelSwitchover() {
    const args = {service: this.command.args.service, reason: "cancelled in the dashboard"};
    this.#cancelNote = "Trying to cancel the switchover…";
    this.#report(inProgress());
    while (!this.#hasEnded) {
      const preview = await post("cancel-switchover", {...args, dryRun: true}).catch(error => ({error}));
      if (preview.error?.status === 401) {
        this.#cancelNote = "The switchover was not cancelled, because your session had ended.";
        return;
      }
      if (!this.#hasEnded && preview.results?.every(({outcome}) => outcome !== "REFUSED")) {
        this.#isCancelled = true;
        if (await post("cancel-switchover", args).catch(() => null)) return;
        this.#isCancelled = false;
      }
      await sleep(CANCEL_POLL_MILLIS);
    }
  }
}

/**
 * Asks the user to confirm a command, after logging in if necessary. Confirmation is disabled until a dry run succeeds.
 *
 * @param command {name, args, title, submitLabel, pauseHint}; pauseHint is shown if the node has no measured write pause
 */
export function openCommandDialog(command) {
  if (!currentUser()) return openLoginDialog(() => openCommandDialog(command));
  const preview = h("div", {class: "preview", "aria-live": "polite"}, isViewer() ? VIEWER_NOTE : "Checking preconditions…");
  const reasonInput = h("input", {name: "reason", required: true, maxlength: 300, autocomplete: "off"});
  const question = h("div", {}, preview, h("label", {hidden: isViewer()}, "Reason (recorded in the journal)", reasonInput));
  const progress = h("div", {class: "outcome", "aria-live": "polite"});

  // Replacing identical content would make a screen reader repeat it.
  const show = (outcome, notes = []) => {
    const closeNote = !outcome.isFinal && "Closing this dialog does not stop the command.";
    const next = h("div", {}, renderOutcome(outcome, [...notes, closeNote]));
    if (!progress.firstChild?.isEqualNode(next)) progress.replaceChildren(next);
  };
  const setRunning = isRunning => {
    question.hidden = submitButton.hidden = isRunning;
    submitButton.disabled = isRunning;
    closeButton.textContent = isRunning ? "Close" : "Cancel";
    closeButton.focus();
  };
  const run = async () => {
    const attempt = new Attempt(command, reasonInput.value.trim(), show, () => progress.isConnected);
    const cancelButton = h("button", {type: "button", click: () => {
      cancelButton.disabled = true;
      closeButton.focus();
      attempt.cancelSwitchover();
    }}, "Cancel the switchover");
    if (command.name === "switchover") closeButton.before(cancelButton);
    setRunning(true);
    show(inProgress());
    try {
      await attempt.run();
    } catch (error) {
      setRunning(false);
      progress.replaceChildren(...renderError(error));
    }
    cancelButton.remove();
  };

  const {submitButton, closeButton} = openDialog(command.title, [question, progress], command.submitLabel, () => void run());
  submitButton.disabled = true;
  if (isViewer()) return;
  post(command.name, {...command.args, dryRun: true}).then(reply => {
    const isPossible = reply.results.every(result => result.outcome !== "REFUSED");
    submitButton.disabled = !isPossible;
    preview.replaceChildren(...renderPreview(reply, isPossible, command.pauseHint));
  }, error => preview.replaceChildren(...renderError(explain(error))));
}
