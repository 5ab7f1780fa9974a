"""Validates one host's inventory variables. It runs on the control host and does not contact the host.

The argument "required" lists the variables that the playbook needs. The result has these keys:

- problems: messages that start with the name of a variable
- invalid: the names of the variables that later checks cannot use
- host: a description of the host, in which a value that cannot be used is empty
"""

import difflib
import ipaddress
import os
import re
import socket
from pathlib import Path

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase

COLLECTION = Path(__file__).parents[2]
LABEL = "[a-z]([a-z0-9-]{0,61}[a-z0-9])?"
HOST_NAME = r"[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)+"
PACKAGE_SIGNATURES = {b"!<ar": "deb", b"\xed\xab\xee\xdb": "rpm"}
SERVER_VARIABLES = ("mpp_server_unit", "mpp_server_option_dir")

# The options that the playbooks pass themselves, and the variables that determine them.
RESERVED_OPTIONS = {
    "--from": "the group mpp_servers", "--site": "mpp_site", "--witness": "the group mpp_nodes",
    "--region": "mpp_region",
    "--node-address": "mpp_address", "--service": "mpp_service", "--deployment": "mpp_deployment",
    "--admin": "mpp_admin_user", "--admin-password-file": "mpp_admin_password",
    "--admin-password-env": "mpp_admin_password", "--replication-password-file": "mpp_replication_password",
    "--out": "mpp_config_dir", "--config": "mpp_config_dir", "--ca-dir": "mpp_ca_dir", "--dry-run": "--check",
    "--monitoring-only": "mpp_observe_only",
}


# Each rule returns what is wrong with a value, or None.

def matching(pattern, expectation):
    return lambda value: None if re.fullmatch(pattern, str(value)) else f"'{value}' is not {expectation}."


def find_password_problem(value):
    if value is None or isinstance(value, (int, float, list, dict)) or not re.fullmatch("[^\r\n]+", str(value)):
        return "The value must be one line of text. Put it in quotes."
    return None


def find_port_problem(value):
    return None if str(value).isdigit() and 0 < int(value) < 65536 else f"'{value}' is not a TCP port."


def find_options_problem(value):
    if not isinstance(value, list) or not all(isinstance(option, str) for option in value):
        return "The value must be a list of options, such as [--name=VALUE, --other]."
    for option in value:
        name = re.split("[= ]", option)[0]
        if name in RESERVED_OPTIONS:
            return f"Remove {name}, and use {RESERVED_OPTIONS[name]} instead."
        if option.startswith(name + " ") and name.startswith("--"):
            return f"Write {name}=VALUE, without a space."
    return None


def read_package_format(path):
    with open(os.path.expanduser(path), "rb") as package:
        return PACKAGE_SIGNATURES.get(package.read(4))


def find_package_problem(value):
    if not str(value).startswith(("/", "~")):
        return f"'{value}' is not an absolute path."
    try:
        return None if read_package_format(str(value)) else f"{value} is neither a deb nor an rpm package."
    except OSError as error:
        return f"Cannot read {value} on the control host: {error.strerror}."


def parse_address(value):
    try:
        return ipaddress.ip_address(str(value))
    except ValueError:
        return None


def resolve(name):
    """Returns the address that a host name probably stands for, or an empty string."""
    try:
        found = [parse_address(entry[4][0]) for entry in socket.getaddrinfo(str(name), None)]
    except (OSError, UnicodeError):
        return ""
    return next((str(address) for address in found if address and not address.is_loopback), "")


def find_address_problem(value):
    address = parse_address(value)
    if address is None:
        guess = resolve(value)
        return (f"'{value}' is not an IP address. MPP identifies hosts by address, so that a failover does not depend "
                f"on DNS. Set mpp_address for this host{', probably to ' + guess if guess else ''}. Its default is "
                "ansible_host, which can remain a name.")
    if address.is_loopback or address.is_unspecified:
        return f"Other hosts cannot reach {value}. Set mpp_address to this host's address in the network."
    return None


BOOLEAN = matching("(?i)true|false|yes|no", "true or false")
NUMBER = matching("[1-9][0-9]*", "a positive number")
PATH = matching("/.*", "an absolute path")
TEXT = matching(".+", "one line of text")
RULES = {
    "mpp_site": matching(LABEL, "a site name. Use lowercase letters, digits and hyphens, and start with a letter"),
    "mpp_region": matching(LABEL, "a region name. Use lowercase letters, digits and hyphens, and start with a letter"),
    "mpp_address": find_address_problem,
    "mpp_package": find_package_problem,
    "mpp_service": matching(HOST_NAME, "a lowercase DNS name without a final dot, such as db.example.com"),
    "mpp_server_unit": matching(r"\w[\w.@:-]*", "the name of a systemd unit, such as mysql or mariadb"),
    "mpp_server_option_dir": PATH,
    "mpp_server_port": find_port_problem,
    "mpp_admin_user": TEXT,
    "mpp_admin_password": find_password_problem,
    "mpp_replication_password": find_password_problem,
    "mpp_config_dir": PATH,
    "mpp_ca_dir": PATH,
    "mpp_deployment": matching(LABEL, "a deployment name. Use lowercase letters, digits and hyphens"),
    "mpp_certificate_days": NUMBER,
    "mpp_init_options": find_options_problem,
    "mpp_prepare_options": find_options_problem,
    "mpp_add_options": find_options_problem,
    "mpp_new_server": TEXT,
    "mpp_allow_unprepared": BOOLEAN,
    "mpp_observe_only": BOOLEAN,
    "mpp_reload": BOOLEAN,
    "mpp_rotate_replication": BOOLEAN,
    "mpp_reboot": BOOLEAN,
    "mpp_confirm_uninstall": BOOLEAN,
    "mpp_switchover_to": matching(r"[\w.:\[\]-]*", "a site or HOST:PORT"),
    "mpp_reason": TEXT,
    "mpp_wait_seconds": NUMBER,
    "mpp_reboot_seconds": NUMBER,
}


def find_unknown_variables(names):
    """A misspelled variable would otherwise leave its default in effect."""
    known = {name for path in COLLECTION.glob("roles/mpp/*/*.yml") for name in re.findall(r"mpp_\w+", path.read_text())}
    for name in sorted(set(names) - known - set(RULES)):
        if not re.match("(?i)m+pp+[_-]|mmp_", name):
            continue
        similar = difflib.get_close_matches(name.lower(), RULES, n=1)
        if similar:
            yield f"{name}: There is no such variable. Did you mean {similar[0]}?"
        else:
            yield f"{name}: There is no such variable. The prefix mpp_ is reserved for MPP's variables."


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        is_server = "mpp_servers" in task_vars["group_names"]
        required = ["mpp_site", "mpp_service"] + self._task.args["required"]
        problems, values, rejected = {}, {}, {}
        for name, find_problem in RULES.items():
            if name in SERVER_VARIABLES and not is_server:
                continue
            if name not in task_vars:
                if name in required:
                    problems[name] = "This variable is required. See docs/how-to/ansible.md."
                continue
            try:
                value = self._templar.template(task_vars[name])
                problem = find_problem(value)
            except AnsibleError:
                # The error's text could contain a password.
                problems[name] = "Ansible cannot evaluate or decrypt the value. Check the variables that it refers to."
                continue
            if problem:
                problems[name], rejected[name] = problem, value
            else:
                values[name] = value

        if "mpp_new_server" in values and values["mpp_new_server"] not in task_vars["groups"]["mpp_servers"]:
            problems["mpp_new_server"] = f"The group mpp_servers has no host named '{values.pop('mpp_new_server')}'."
        # With the probable address, the same run can report the remaining problems too.
        if "mpp_address" in rejected and (guess := resolve(rejected["mpp_address"])):
            values["mpp_address"] = guess
        return dict(
            result,
            problems=[f"{name}: {text}" for name, text in problems.items()] + list(find_unknown_variables(task_vars)),
            invalid=[name for name in problems if name not in values],
            host=describe_host(task_vars["inventory_hostname"], values))


def describe_host(name, values):
    address = str(parse_address(values.get("mpp_address")) or "")
    port = int(values.get("mpp_server_port", 0))
    package = values.get("mpp_package")
    return {
        "name": name,
        "site": values.get("mpp_site", ""),
        "region": values.get("mpp_region", ""),
        "address": address,
        "port": port,
        "server": f"[{address}]:{port}" if ":" in address else f"{address}:{port}",
        "fragment_dir": f"mysql/{address.replace(':', '_')}_{port}",
        "unit": values.get("mpp_server_unit", ""),
        "option_dir": values.get("mpp_server_option_dir", ""),
        "package_format": read_package_format(package) if package else "",
    }
