#!/usr/bin/python
# The syntax must suit Python 3.6, which RHEL 8 has.

DOCUMENTATION = """
module: check_servers
short_description: Rehearses mpp init and mpp mysql prepare
description:
  - Returns the problems, in terms of inventory variables, and the planned changes to the database servers.
  - Works in a temporary directory in memory, and changes nothing else. The task needs no_log.
author: The MPP authors
options:
  program: {description: The mpp command., type: str, required: true}
  init_arguments: {description: The arguments for a new deployment. Empty for the one in /etc/mpp., type: list, elements: str}
  prepare_arguments: {description: Further arguments of mpp mysql prepare., type: list, elements: str}
  servers: {description: The HOST:PORT of the inventory's servers., type: list, elements: str}
  admin_user: {description: The database administrator., type: str, required: true}
  admin_password: {description: The administrator's password., type: str, required: true}
  replication_password: {description: The inventory's replication password., type: str}
  replication_file: {description: That password's path within /etc/mpp., type: str}
  site: {description: This node's site., type: str, required: true}
  allow_unprepared: {description: Whether a server may still need manual changes., type: bool}
"""

import glob
import json
import os
import re
import shutil
import tempfile

from ansible.module_utils.basic import AnsibleModule

VARIABLES_BY_OPTION = {
    "--replication-password-file": "mpp_replication_password",
    "--admin-password-file": "mpp_admin_password",
    "--admin": "mpp_admin_user",
    "--from": "mpp_address",
    "--node-address": "mpp_address",
    "--witness": "mpp_address",
    "--site": "mpp_site",
    "--region": "mpp_region",
    "--service": "mpp_service",
    "--deployment": "mpp_deployment",
}
ADMIN_VARIABLES = "mpp_admin_user, mpp_admin_password"
# For the errors that name no option.
VARIABLES_BY_ERROR = (
    ("secrets/replication|mpp_replication_password|replication-account|replication account", "mpp_replication_password"),
    ("Access denied|is not allowed to connect", ADMIN_VARIABLES),
    ("(?i)certificate|TLS", "mpp_init_options"),
    ("cannot inspect", "mpp_address, mpp_server_port"),
)
IRRELEVANT_LINE = "Nothing was written|no server was changed|Allow this account to connect"


class Rehearsal:
    def __init__(self, module, directory):
        self.module = module
        self.params = module.params
        self.directory = directory
        self.problems = []
        self.plan = []

    def run_mpp(self, *arguments):
        return self.module.run_command(
            [self.params["program"], *arguments, "--admin", self.params["admin_user"]],
            data=self.params["admin_password"], environ_update={"MPP_CACHE": ""}, expand_user_and_vars=False)

    def write_replication_password(self, path):
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.params["replication_password"] + "\n")

    def report_failure(self, output, default_variable):
        """Records an error of MPP's commands, with variables in place of the options that the playbook passes."""
        # Progress messages precede the error.
        text = re.split("(?m)^mpp[a-z ]*: ", output, maxsplit=1)[-1]
        text = re.sub("(?m)^mpp[a-z ]*: | of --from with --admin and --admin-password-file", "", text)
        text = re.sub(re.escape(self.directory) + r"(/hosts/[^/]+|/config)?", "/etc/mpp", text)
        text = re.sub("(--[a-z-]+)( FILE| NAME)?", lambda m: VARIABLES_BY_OPTION.get(m.group(1), m.group(0)), text)
        if self.params["replication_password"]:
            text = re.sub(r"into file \S*secrets/replication\b", "into mpp_replication_password", text)
        lines = [line for line in text.splitlines() if line.strip() and not re.match(IRRELEVANT_LINE, line)]
        text = "\n".join(lines)
        variable = next((name for pattern, name in VARIABLES_BY_ERROR if re.search(pattern, text)), default_variable)
        self.problems.append(text if text.startswith("mpp_") else f"{variable}: {text}")

    def rehearse_init(self):
        """Returns the directory of this node's bundle, or None."""
        arguments = list(self.params["init_arguments"])
        # An interrupted installation may have created the accounts already.
        if os.path.isdir("/etc/mpp/secrets"):
            shutil.copytree("/etc/mpp/secrets", f"{self.directory}/hosts/{self.params['site']}/secrets")
        if self.params["replication_password"]:
            self.write_replication_password(self.directory + "/replication")
            arguments.append(f"--replication-password-file={self.directory}/replication")
        status, output, errors = self.run_mpp("init", "--json", "--force", "--out", self.directory, *arguments)
        if status not in (0, 1) or not output:
            self.report_failure(errors, "mpp_init_options")
            return None
        report = json.loads(output)
        self.compare_servers(report["found"])
        resolved = self.list_resolved_checks()
        for finding in report["found"]["changes"]:
            if finding["check"] not in resolved:
                self.classify(finding)
        self.plan += ["Warning: " + warning for warning in report["warnings"]]
        return f"{self.directory}/hosts/{self.params['site']}"

    def list_resolved_checks(self):
        """Returns the checks of the settings in the fragments. mpp mysql prepare applies them, or asks for a restart."""
        checks = {"READ_ONLY_AT_BOOT", "SKIP_SLAVE_START"}
        for path in glob.glob(self.directory + "/hosts/*/mysql/*/*.cnf"):
            with open(path, encoding="utf-8") as file:
                names = re.findall(r"^(?:loose-)?([a-z][\w-]*)", file.read(), re.MULTILINE)
            checks.update(name.upper().replace("-", "_") for name in names)
        return checks

    def compare_servers(self, found):
        external = [server for finding in found["changes"] for server in finding["servers"]
                    if finding["check"] == "NEVER_ACTIVE" and "external-replicas" in finding["description"]]
        for server in found["servers"]:
            name = server["node"] if re.search(r":\d+$", server["node"]) else server["node"] + ":3306"
            if server["node"] in external and name in self.params["servers"]:
                self.problems.append(f"mpp_servers: {name} is writable, filtered or delayed, so MPP would treat it as "
                                     "an external replica. Change that, or remove its host from this group.")
            elif server["node"] not in external and name not in self.params["servers"]:
                self.problems.append(f"mpp_servers: {name} is part of the replication topology. Add its host to this "
                                     "group, or correct that host's mpp_address.")

    def classify(self, finding):
        lines = [f"{', '.join(finding['servers'])}: {finding['description']}".lstrip(": "), finding["remedy"]]
        text = "\n".join(filter(None, lines + finding["steps"]))
        if finding["check"] == "UNREACHABLE":
            self.problems.append(f"{ADMIN_VARIABLES}: {lines[0]}")
        elif finding["severity"] == "SEVERITY_ERROR" and not self.params["allow_unprepared"]:
            self.problems.append(text)
        elif finding["severity"] == "SEVERITY_ERROR":
            self.plan += ("Required before MPP can manage the service: " + text).splitlines()

    def copy_configuration(self):
        copy = self.directory + "/config"
        shutil.copytree("/etc/mpp", copy, ignore=lambda parent, _: ["data"] if parent == "/etc/mpp" else [])
        if self.params["replication_password"] and self.params["replication_file"]:
            self.write_replication_password(os.path.join(copy, self.params["replication_file"]))
        return copy

    def rehearse_prepare(self, bundle):
        status, output, errors = self.run_mpp(
            "mysql", "prepare", "--all", "--dry-run", "--no-next-steps", "--config", bundle + "/mpp.yml",
            *self.params["prepare_arguments"])
        # The playbook stops before it would install the fragment.
        output = output.replace(", which mpp config install adds to my.cnf", " in my.cnf")
        self.plan += output.splitlines()
        if status not in (0, 1):
            self.report_failure(errors or output, ADMIN_VARIABLES if status == 3 else "mpp_prepare_options")
        elif status == 1 and not self.params["allow_unprepared"]:
            self.problems.append(
                "A server needs a restart or a decision. Restart only the replicas. If only the primary still needs "
                "a restart, set mpp_allow_unprepared=true.\n" + output + errors)

    def run(self):
        bundle = self.rehearse_init() if self.params["init_arguments"] else self.copy_configuration()
        if bundle and not any(problem.startswith("mpp_") for problem in self.problems):
            self.rehearse_prepare(bundle)


def main():
    text = {"type": "str", "required": True}
    texts = {"type": "list", "elements": "str", "default": []}
    # With no_log here, Ansible would mask every word of the messages that equals a password.
    password = {"type": "str", "default": "", "no_log": False}
    module = AnsibleModule(
        argument_spec={
            "program": text, "site": text, "admin_user": text,
            "admin_password": password, "replication_password": password,
            "replication_file": {"type": "str", "default": ""},
            "init_arguments": texts, "prepare_arguments": texts, "servers": texts,
            "allow_unprepared": {"type": "bool", "default": False},
        },
        supports_check_mode=True)
    with tempfile.TemporaryDirectory(prefix="mpp-check-", dir="/run") as directory:
        rehearsal = Rehearsal(module, directory)
        rehearsal.run()
    module.exit_json(changed=False, problems=rehearsal.problems, plan=rehearsal.plan)


if __name__ == "__main__":
    main()
