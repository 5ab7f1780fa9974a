"""Checks that the hosts form a deployment. It runs on the control host.

The arguments "nodes" and "servers" are lists of the host descriptions that check_variables returns.
"""

from ansible.plugins.action import ActionBase


def group_names_by(key, hosts):
    names = {}
    for host in hosts:
        if host[key]:
            names.setdefault(host[key], []).append(host["name"])
    return names


def find_problems(nodes, servers):
    if not nodes:
        yield "mpp_nodes: This group is missing or empty. List one host of each site in it, including the witness."
        return
    nodes_by_site = group_names_by("site", nodes)
    for site, names in nodes_by_site.items():
        if len(names) > 1:
            yield (f"mpp_site: The hosts {' and '.join(names)} of the group mpp_nodes are both at '{site}', but a site "
                   "has one node. Give each node, including the witness, a site of its own.")
    if all(node["site"] for node in nodes):
        for site, names in group_names_by("site", servers).items():
            if site not in nodes_by_site:
                yield (f"mpp_site: The site '{site}' of {', '.join(names)} has no host in the group mpp_nodes. "
                       f"The nodes are at {', '.join(nodes_by_site)}.")
    hosts = {host["name"]: host for host in nodes + servers}.values()
    for site, names in group_names_by("site", hosts).items():
        if len({host["region"] for host in hosts if host["site"] == site} - {""}) > 1:
            yield f"mpp_region: {' and '.join(names)} are at the site '{site}', but in different regions."
    for address, names in group_names_by("address", hosts).items():
        if len(names) > 1:
            yield f"mpp_address: {' and '.join(names)} have the same address, {address}. List each host only once."


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        return dict(result, problems=list(find_problems(self._task.args["nodes"], self._task.args["servers"])))
