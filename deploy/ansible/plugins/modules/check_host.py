#!/usr/bin/python
# The syntax must suit Python 3.6, which RHEL 8 has.

DOCUMENTATION = """
module: check_host
short_description: Lists the problems that would keep MPP from working on a host
description: Changes nothing. An empty option skips its check.
author: The MPP authors
options:
  package_format: {description: The format of the package to install., type: str, default: ""}
  unit: {description: The database server's systemd unit., type: str, default: ""}
  option_dir: {description: The directory for the server's option files., type: str, default: ""}
  address: {description: The address on which a new node will listen., type: str, default: ""}
  ports: {description: The node's TCP ports; the first two connect the nodes., type: list, elements: int, default: []}
  dns_port: {description: The node's DNS port., type: int, default: 0}
  ping: {description: Whether the node needs permission to ping., type: bool, default: false}
  checkpoints: {description: The node's external checkpoints., type: list, elements: str, default: []}
  peers: {description: The addresses of the other nodes., type: list, elements: str, default: []}
  servers: {description: The HOST:PORT of the servers that the host must reach., type: list, elements: str, default: []}
"""

import errno
import glob
import grp
import os
import platform
import re
import shutil
import socket

from ansible.module_utils.basic import AnsibleModule

TIMEOUT_SECONDS = 4
# The installation needs room for the package, its files and the Java startup caches.
REQUIRED_MEGABYTES = 500
# A recursive query for the SOA record of the root zone (RFC 1035 section 4.1), as a dns checkpoint sends it.
DNS_QUERY = bytes.fromhex("4d5001000001000000000000" "0000060001")


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def open_socket(address, kind):
    result = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
    result.settimeout(TIMEOUT_SECONDS)
    return result


def try_connect(address, port):
    """Returns the error of a TCP connection attempt, or None."""
    try:
        socket.create_connection((address, port), TIMEOUT_SECONDS).close()
    except OSError as error:
        return error
    return None


def check_platform(package_format):
    if platform.machine() != "x86_64":
        yield f"mpp_package: The packages need x86-64, but the host is {platform.machine()}."
    tool = {"deb": "apt-get", "rpm": "dnf"}[package_format]
    if not shutil.which(tool):
        yield f"mpp_package: The host has no {tool} to install this {package_format} file. Use the other package format."
    if not os.path.exists("/usr/lib/mpp/current"):
        for path in ("/usr/lib", "/var/cache"):
            if shutil.disk_usage(path).free < REQUIRED_MEGABYTES << 20:
                yield f"The installation needs {REQUIRED_MEGABYTES} MB of free space in {path}."


def find_server_units():
    units = set()
    for process in glob.glob("/proc/[0-9]*"):
        if read(process + "/comm").strip() in ("mysqld", "mariadbd"):
            units.update(re.findall(r"/([^/\n]+)\.service$", read(process + "/cgroup"), re.MULTILINE))
    return sorted(units)


def check_server(module, unit, option_dir):
    pid = "0"
    if unit:
        output = module.run_command(["systemctl", "show", "--property=LoadState,MainPID", "--", unit])[1]
        properties = dict(line.split("=", 1) for line in output.splitlines())
        pid = properties.get("MainPID", "0")
        running = find_server_units()
        hint = f"The database server runs in the unit {' or '.join(running)}." if running else "Start the server."
        if properties.get("LoadState") != "loaded":
            yield f"mpp_server_unit: The host has no systemd unit '{unit}'. {hint}"
        elif read(f"/proc/{pid}/comm").strip() not in ("mysqld", "mariadbd"):
            yield f"mpp_server_unit: The unit '{unit}' is not running a database server. {hint}"
        elif not has_client(read(f"/proc/{pid}/comm").strip()):
            yield "The host has no mysql or mariadb client, which MPP's stop hook needs. Install the client's package."
    if option_dir:
        yield from check_option_dir(option_dir, read(f"/proc/{pid}/cmdline"))


def has_client(server_program):
    path = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin:/usr/local/mysql/bin"
    names = ("mariadb", "mysql") if server_program == "mariadbd" else ("mysql",)
    return any(shutil.which(name, path=path) for name in names)


def check_option_dir(option_dir, command_line):
    files = (re.findall("--defaults-file=([^\0]+)", command_line)
             or ["/etc/my.cnf", "/etc/mysql/my.cnf"] + re.findall("--defaults-extra-file=([^\0]+)", command_line))
    included = [(path, directory) for path in files
                for directory in re.findall(r"^\s*!includedir\s+(\S+)", read(path), re.MULTILINE)]
    if included and os.path.realpath(included[-1][1]) != os.path.realpath(option_dir):
        yield (f"mpp_server_option_dir: The last !includedir line of {included[-1][0]} names "
               f"{included[-1][1].rstrip('/')}, not {option_dir}.")
    elif not os.path.isdir(option_dir):
        yield f"mpp_server_option_dir: The host has no directory {option_dir}."
    elif not included and any(read(path) for path in files):
        yield (f"mpp_server_option_dir: The server does not read {option_dir}. Add the line '!includedir {option_dir}' "
               f"to the end of {[path for path in files if read(path)][-1]}.")


def check_ports(address, ports, dns_port):
    listeners = [("TCP", port) for port in ports] + ([("TCP", dns_port), ("UDP", dns_port)] if dns_port else [])
    for protocol, port in listeners:
        try:
            with open_socket(address, socket.SOCK_STREAM if protocol == "TCP" else socket.SOCK_DGRAM) as listener:
                listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, protocol == "TCP")
                listener.bind((address, port))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                yield f"mpp_address: The node cannot listen on {address}: {error.strerror}. Use an address of this host."
                return
            remedy = ", or add --dns-port=PORT or --no-dns to mpp_init_options" if port == dns_port else ""
            yield (f"Another program uses {protocol} port {port} of {address}, which the node needs. "
                   f"Find it with 'ss -lntup' and stop it{remedy}.")


def check_ping_permission():
    allowed = read("/proc/sys/net/ipv4/ping_group_range").split()
    try:
        lowest = highest = grp.getgrnam("mpp").gr_gid
    except KeyError:
        lowest, highest = 100, 999  # The package will create a system group.
    drop_ins = "".join(read(path) for path in glob.glob("/etc/systemd/system/mpp.service.d/*.conf"))
    has_capability = re.search("^AmbientCapabilities=.*CAP_NET_RAW", drop_ins, re.MULTILINE)
    if allowed and not (int(allowed[0]) <= lowest and highest <= int(allowed[1])) and not has_capability:
        yield ("The user mpp would have no permission to ping, which it needs for ICMP checkpoints such as the "
               "default ones, the site's router and the host itself. "
               f"net.ipv4.ping_group_range is '{' '.join(allowed)}'. Run these commands on the host:\n"
               "echo 'net.ipv4.ping_group_range = 0 2147483647' > /etc/sysctl.d/60-mpp.conf\n"
               "sysctl -p /etc/sysctl.d/60-mpp.conf")


def is_checkpoint_unreachable(checkpoint):
    """Tests the checkpoints that use DNS or TCP. Others are assumed to work."""
    parts = re.fullmatch(r"external:(dns|simple|http|https):\[?(.+?)]?:(default|\d{1,4})", checkpoint)
    if not parts:
        return False
    method, target, profile = parts.groups()
    port = int(profile) if profile.isdigit() else {"dns": 53, "https": 443}.get(method, 80)
    if method != "dns":
        return try_connect(target, port) is not None
    for _ in range(2):
        try:
            with open_socket(target, socket.SOCK_DGRAM) as client:
                client.connect((target, port))
                client.send(DNS_QUERY)
                client.recv(512)
                return False
        except OSError:
            pass
    return True


def check_network(params):
    if params["checkpoints"] and all(map(is_checkpoint_unreachable, params["checkpoints"])):
        yield (f"mpp_init_options: No external checkpoint answers ({', '.join(params['checkpoints'])}), so MPP would "
               "consider the site isolated. Choose targets that the host can reach.")
    for peer in params["peers"]:
        for port in params["ports"][:2]:
            error = try_connect(peer, port)
            # The peer refuses connections because its node does not run yet.
            if error and error.errno != errno.ECONNREFUSED:
                yield (f"Cannot reach TCP port {port} of the node at {peer}: {error.strerror or error}. "
                       "Check the firewalls and that node's mpp_address.")
                break
    for server in params["servers"]:
        address, _, port = server.rpartition(":")
        error = try_connect(address.strip("[]"), int(port))
        if error:
            yield (f"Cannot connect to the database server {server}: {error.strerror or error}. Check its "
                   "mpp_address, mpp_server_port and bind-address, and the firewalls.")


def find_problems(module):
    params = module.params
    if not os.path.isdir("/run/systemd/system"):
        yield "The host does not run systemd, which the playbooks need."
        return
    if params["package_format"]:
        yield from check_platform(params["package_format"])
    yield from check_server(module, params["unit"], params["option_dir"])
    if params["address"]:
        yield from check_ports(params["address"], params["ports"], params["dns_port"])
    if params["ping"]:
        yield from check_ping_permission()
    yield from check_network(params)


def main():
    text = {"type": "str", "default": ""}
    texts = {"type": "list", "elements": "str", "default": []}
    module = AnsibleModule(
        argument_spec={
            "package_format": text, "unit": text, "option_dir": text, "address": text,
            "ports": {"type": "list", "elements": "int", "default": []},
            "dns_port": {"type": "int", "default": 0},
            "ping": {"type": "bool", "default": False},
            "checkpoints": texts, "peers": texts, "servers": texts,
        },
        supports_check_mode=True)
    module.exit_json(changed=False, problems=list(find_problems(module)))


if __name__ == "__main__":
    main()
