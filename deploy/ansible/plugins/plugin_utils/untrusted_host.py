"""Keeps a managed host from setting variables through the results of modules. See docs/concepts/security.md."""

import base64

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

# The keys that the role, Ansible's copy action and Ansible's output need. Ansible acts on some other keys; most
# importantly, it turns ansible_facts into variables that outrank the inventory and the role's defaults.
RESULT_KEYS = frozenset((
    "changed", "failed", "skipped", "msg", "warnings", "module_stdout", "module_stderr",
    "cmd", "rc", "stdout", "stdout_lines", "stderr", "stderr_lines",
    "path", "dest", "checksum", "backup_file", "stat", "files", "content", "encoding",
    "diff", "state", "size", "appears_binary",
    "problems", "plan",
))

# Ansible adds this fact itself, after removing any that the host sent. It applies only to that host.
INTERPRETER_FACT = "discovered_interpreter_python"


class UntrustedHostMixin:
    """Filters the result of every module that an action runs. It must precede the action's base class."""

    def _execute_module(self, *args, task_vars=None, **kwargs):
        if set(task_vars.get("ansible_facts", {})) - {INTERPRETER_FACT}:
            raise AnsibleActionFail(
                "This host has Ansible facts, which could replace MPP's variables. Run the playbook from its first "
                "task, while no other playbook writes to the fact cache.")

        result = super()._execute_module(*args, task_vars=task_vars, **kwargs)

        # Ansible would decrypt such a file when it copies it to a host.
        if base64.b64decode(result.get("content", "")).lstrip().startswith(b"$ANSIBLE_VAULT"):
            raise AnsibleActionFail("The host returned a file that is encrypted with Ansible Vault.")
        filtered = {key: value for key, value in result.items() if key in RESULT_KEYS}
        facts = result.get("ansible_facts") or {}
        if INTERPRETER_FACT in facts:
            filtered["ansible_facts"] = {INTERPRETER_FACT: facts[INTERPRETER_FACT]}
        return filtered


class ModuleAction(UntrustedHostMixin, ActionBase):
    """Runs the module that a subclass names in MODULE, with the task's arguments."""

    MODULE = None

    def get_module_args(self):
        return dict(self._task.args)

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        try:
            result.update(self._execute_module(
                module_name=self.MODULE, module_args=self.get_module_args(), task_vars=task_vars))
        finally:
            self._remove_tmp_path(self._connection._shell.tmpdir)
        return result
