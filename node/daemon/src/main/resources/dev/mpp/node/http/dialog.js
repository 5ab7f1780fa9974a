// Modal forms for the login and for operator commands.
import {withCommands} from "./copy.js";
import {h, levelText} from "./dom.js";

export function renderError(error) {
  const message = h("p", {}, levelText("DOWN", error.message));
  return error.remedy ? [message, h("p", {}, withCommands(error.remedy))] : [message];
}

/**
 * Opens a modal form. Submitting it calls onSubmit(form, dialog) and displays the returned elements. If onSubmit
 * throws, the dialog displays the error and allows another attempt.
 */
export function openDialog(title, content, submitLabel, onSubmit) {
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
