"""ansible.builtin.copy for an untrusted host."""

from ansible.plugins.action.copy import ActionModule as CopyAction

from ..plugin_utils.untrusted_host import UntrustedHostMixin


class ActionModule(UntrustedHostMixin, CopyAction):
    pass
