"""ansible.builtin.apt for an untrusted host."""

from ..plugin_utils.untrusted_host import BuiltinModuleAction


class ActionModule(BuiltinModuleAction):
    MODULE = "apt"
