"""Compares the inventory with the deployment that it describes. It runs on the control host.

Arguments:

- host, nodes, servers: host descriptions from check_variables
- service, deployment, options, config_dir, ca_dir: the values of the variables
- is_new: whether no node has ever started
- new_server: the name of the host that is being added, or an empty string

The result has the key "problems". For a new deployment, it also has these keys:

- init_arguments: the arguments of mpp init. Those that are invalid are replaced, so that a trial run can proceed.
- can_run_init: whether there are such arguments
- needs: the arguments of check_host for this host's node
"""

import os
import re
import shutil
import ssl
from pathlib import Path

import yaml
from ansible.plugins.action import ActionBase

NODE_PORTS = [7400, 7401, 7402, 7480]


def list_values(options, name):
    """Returns the values of an option that is written as --name=VALUE or as two list elements."""
    words = [word for option in options for word in (option.split("=", 1) if option.startswith("--") else [option])]
    return [value for key, value in zip(words, words[1:]) if key == name]


def list_checkpoints(options, site):
    entries = (value.rpartition("=") for value in list_values(options, "--checkpoint"))
    return [probe for scope, _, probe in entries if scope in ("", site)]


def has_class(checkpoints, name):
    return any(probe.startswith(name + ":") for probe in checkpoints)


def find_directory_problems(variable, path):
    existing = next(parent for parent in (Path(path), *Path(path).parents) if os.path.exists(parent))
    if not existing.is_dir() or not os.access(existing, os.W_OK | os.X_OK):
        yield f"{variable}: Cannot write to the directory {existing} on the control host."


def find_control_host_problems(args):
    if not shutil.which("mpp"):
        yield "The control host has no mpp command on its PATH, which issues the certificates. Install the package there."
    yield from find_directory_problems("mpp_config_dir", args["config_dir"])
    yield from find_directory_problems("mpp_ca_dir", args["ca_dir"])
    certificate = Path(args["ca_dir"], "ca.crt")
    if os.access(certificate, os.R_OK):
        try:
            encoded = ssl.PEM_cert_to_DER_cert(certificate.read_text())
        except ValueError:
            encoded = b""
        if f"mpp://{args['deployment']}/authority".encode() not in encoded:
            yield f"mpp_ca_dir: {certificate} is not the CA of the deployment '{args['deployment']}' (mpp_deployment)."
        elif not os.access(certificate.with_name("ca.key"), os.R_OK):
            yield f"mpp_ca_dir: Cannot read the CA's key, {certificate.with_name('ca.key')}."


def map_sites_to_regions(hosts: list[dict[str, str]]) -> dict[str, str]:
    return {host["site"]: host["region"] for host in hosts if host["site"] and host["region"]}


def plan_new_deployment(args):
    nodes, servers, options = args["nodes"], args["servers"], list(args["options"])
    data_sites = list(dict.fromkeys(server["site"] for server in servers))
    witnesses = [node for node in nodes if node["site"] not in data_sites]
    problems = list(find_control_host_problems(args))
    # check_sites reports a site with several nodes. One without a server is probably meant to be the witness.
    sites = [node["site"] for node in nodes]
    misplaced = {node["name"] for node in nodes if node["site"] and sites.count(node["site"]) > 1}
    misplaced -= {server["name"] for server in servers}
    needs = describe_needs(args, args["host"]["site"] in data_sites and args["host"]["name"] not in misplaced)
    if not all(server["site"] for server in servers):
        return {"problems": problems, "needs": needs, "can_run_init": False, "init_arguments": []}

    if len(data_sites) == 2 and not witnesses and "--pair" not in options:
        if not misplaced:
            problems.append("mpp_nodes: Two sites need a witness. Add a host without a database server to this group, "
                            "with an mpp_site of its own.")
        options.append("--pair")
    if len(witnesses) > (1 if len(data_sites) > 1 else 0):
        problems.append(
            f"mpp_site: No host of the group mpp_servers is at the site of {', '.join(w['name'] for w in witnesses)}. "
            f"A deployment has at most one witness, and only with servers at several sites. The servers are at: "
            f"{', '.join(data_sites)}.")
    lacking = [site for site in data_sites if not has_class(list_checkpoints(options, site), "external")]
    if lacking and "--no-checkpoints" not in options:
        problems.append(f"mpp_init_options: There is no external checkpoint for {', '.join(lacking)}. Add "
                        "--checkpoint=external:dns:IP:default for two public DNS resolvers, or --no-checkpoints.")
        options.append("--checkpoint=external:dns:192.0.2.1:default")

    arguments = [f"--deployment={args['deployment']}", f"--service={args['service']}"]
    arguments += [f"--from={server['server']}" for server in servers]
    for site in data_sites:
        addresses = [server["address"] for server in servers if server["site"] == site]
        arguments.append(f"--site={site}={','.join(addresses)}")
        node = next((node for node in nodes if node["site"] == site and node["address"]), None)
        arguments.append(f"--node-address={site}={node['address'] if node else addresses[0]}")
    regions = map_sites_to_regions(nodes + servers)
    arguments += [f"--region={regions[site]}={site}" for site in data_sites if site in regions]
    if witnesses and len(data_sites) > 1:
        if witnesses[0]["site"] in regions:
            arguments.append(f"--region={regions[witnesses[0]['site']]}={witnesses[0]['site']}")
        name = witnesses[0]["site"] + "=" if witnesses[0]["site"] else ""
        arguments.append(f"--witness={name}{witnesses[0]['address'] or '192.0.2.1'}")
    return {
        "problems": problems,
        "needs": needs,
        "can_run_init": all(server["address"] and server["port"] for server in servers),
        "init_arguments": arguments + options,
    }


def describe_needs(args, has_servers):
    options = args["options"]
    checkpoints = list_checkpoints(options, args["host"]["site"]) if has_servers else []
    # Unless they are given, mpp init adds an internal and an edge checkpoint, which both use ICMP.
    has_defaults = not has_class(checkpoints, "internal") or not has_class(checkpoints, "edge")
    dns_port = (list_values(options, "--dns-port") or ["53"])[-1]
    return {
        "ports": NODE_PORTS,
        "dns_port": int(dns_port) if has_servers and "--no-dns" not in options and dns_port.isdigit() else 0,
        "ping": has_servers and "--no-checkpoints" not in options
        and (has_defaults or any(":icmp:" in probe for probe in checkpoints)),
        "checkpoints": [probe for probe in checkpoints if probe.startswith("external:")],
        "peers": [node["address"] for node in args["nodes"] if node["address"] not in ("", args["host"]["address"])],
    }


def list_pool_servers(pool):
    if isinstance(pool, str):
        entries = re.findall("(?:primary|secondary|read-only):([^;]+)", pool)
    else:
        entries = [pool["primary"], *pool.get("secondary", []), *pool.get("read-only", [])]
    return [entry if re.fullmatch(r"(\[.*]|[^:]+):\d+", entry) else entry + ":3306" for entry in entries]


def find_differences(args, path):
    """Lists what the inventory says differently from the mpp.yml of a running deployment."""
    config = yaml.safe_load(path.read_text())
    if config["deployment"] != args["deployment"]:
        yield f"mpp_deployment: The deployment is named '{config['deployment']}', which cannot be changed."
    sites = {site["name"]: site.get("address") for site in config["sites"]}
    for node in args["nodes"]:
        if node["site"] and node["site"] not in sites:
            yield f"mpp_site: {path} has no site '{node['site']}' for {node['name']}. Its sites are {', '.join(sites)}."
        elif node["site"] and node["address"] and sites[node["site"]] != node["address"]:
            yield f"mpp_address: According to {path}, {node['name']} has the address {sites[node['site']]}."
    regions = map_sites_to_regions(args["nodes"] + args["servers"])
    for site in config["sites"]:
        if site["name"] in regions and regions[site["name"]] != site.get("region"):
            yield f"mpp_region: In {path}, the site '{site['name']}' is not in the region '{regions[site['name']]}'."
    if all(node["site"] in sites for node in args["nodes"]):
        for site in sites.keys() - {node["site"] for node in args["nodes"]}:
            yield f"mpp_nodes: This group lacks the node of the site '{site}', which is in {path}."

    services = {service["name"]: service for service in config["services"]}
    if args["service"] not in services:
        yield f"mpp_service: {path} has no service '{args['service']}'. Its services are {', '.join(services)}."
        return
    pooled = {(entry["site"], server) for entry in services[args["service"]]["sites"]
              for server in list_pool_servers(entry["pool"])}
    if not all(server["site"] and server["address"] for server in args["servers"]):
        return
    for server in args["servers"]:
        if (server["site"], server["server"]) in pooled:
            continue
        if server["name"] == args["new_server"]:
            yield (f"mpp_new_server: In {path}, add {server['server']} to the list 'secondary' or 'read-only' in the "
                   f"pool of {server['site']}.")
        else:
            yield (f"mpp_servers: {server['name']} ({server['server']}) is not in the pool of {server['site']} in "
                   f"{path}. Correct its variables, or add it with the playbook add_server.")
    for site, server in sorted(pooled - {(server["site"], server["server"]) for server in args["servers"]}):
        yield f"mpp_servers: This group lacks the server {server}, which is in the pool of {site} in {path}."


def find_running_deployment_problems(args):
    path = Path(args["config_dir"], "mpp.yml")
    if not path.exists():
        return [f"mpp_config_dir: The nodes already have a configuration, but {path} does not exist. See "
                "\"Files on the control host\" in docs/how-to/ansible.md."]
    if Path(args["config_dir"], "released").exists():
        return ["An uninstallation was interrupted. Run the playbook uninstall again."]
    try:
        problems = list(find_differences(args, path))
    except (OSError, yaml.YAMLError, KeyError, TypeError, AttributeError):
        # The error's text could contain a token from the file.
        return [f"mpp_config_dir: {path} is unreadable or invalid. Check it with: mpp config check --config {path}"]
    record = Path(args["config_dir"], "init.json")
    if record.exists() and yaml.safe_load(record.read_text())["options"] != args["options"]:
        problems.append(f"mpp_init_options: The value has changed, but it applies only until the nodes first start. "
                        f"Make the change in {path}, run the playbook configure, and delete {record}.")
    return problems


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        args = self._task.args
        if args["is_new"]:
            return dict(result, **plan_new_deployment(args))
        return dict(result, problems=find_running_deployment_problems(args))
