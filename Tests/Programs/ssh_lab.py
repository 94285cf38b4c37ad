"""Three SSH hosts and a jump host, in namespaces that end with this process. It needs root.

The calling program is the controller. Stoat runs as a user without root, in cron's environment, and
reaches mq3 through the jump host. The network has no route to the outside.
"""

import os
import shutil
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path("/run/lab")
HOME = ROOT / "user"
USER_ID = 4242
HOSTS = ["mq1", "mq2", "mq3"]
ADDRESSES = {name: f"192.0.2.{n}" for n, name in enumerate(["controller", "jump", *HOSTS], 1)}


def sh(command):
    return subprocess.run(["sh", "-ec", command], check=True, text=True, stdout=subprocess.PIPE).stdout


def wait_for(condition, what, seconds=300):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)


def enter_namespaces():
    """Starts the program again below the init process of new namespaces."""
    if "STOAT_IN_LAB" in os.environ:
        return
    os.environ |= {"STOAT_IN_LAB": "1", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
    options = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    init = ["bash", "-c", '"$@"; exit', "init"]
    os.execvp("unshare", ["unshare", *options, *init, sys.executable, "-B", *sys.argv])


class Lab:
    def __init__(self, stoat):
        self.machines = {}
        checkout = Path(__file__).resolve().parents[2]
        sh(f"mount -t tmpfs -o mode=755 lab /run; mkdir -p /run/sshd {HOME}/.ssh")
        for source, name in [(Path(stoat).resolve().parent, "bin"), (checkout, "checkout")]:
            (ROOT / name).mkdir()
            subprocess.run(["mount", "--bind", "-r", source, ROOT / name], check=True)
        for name, line in [
            ("passwd", f"tester:*:{USER_ID}:{USER_ID}::{HOME}:/bin/bash"),
            ("hosts", "\n".join(f"{address} {name}" for name, address in ADDRESSES.items())),
        ]:
            (ROOT / name).write_text(f"{line}\n" + Path("/etc", name).read_text())
            sh(f"mount --bind {ROOT}/{name} /etc/{name}")
        sh(f"""ip link set lo up; ip link add switch up type bridge
            ip address add {ADDRESSES["controller"]}/24 dev switch
            cd {HOME}/.ssh; ssh-keygen -q -t ed25519 -N '' -f id_ed25519
            cp id_ed25519.pub authorized_keys; printf 'Host mq3\\n  ProxyJump jump\\n' >config""")
        # Many shells set the terminal's title, even without a terminal.
        (HOME / ".bashrc").write_text("printf '\\033]0;lab\\007'\n")
        entries = "".join(f"  - {{name: {host}, ssh: {host}}}\n" for host in HOSTS)
        (HOME / "hosts.yaml").write_text("hosts:\n" + entries)
        for host in ["jump", *HOSTS]:
            self._create(host)
        sh(f"chown -R {USER_ID} {HOME}")

    def _create(self, host):
        sh(f"""mkdir -p {ROOT}/{host}/disk; cd {ROOT}/{host}; mount -t tmpfs -o size=2g disk disk
            ssh-keygen -q -t ed25519 -N '' -f key; echo {host} $(cat key.pub) >>{HOME}/.ssh/known_hosts
            ip netns add {host}; ip link add {host} up master switch type veth peer eth0 netns {host}
            ip -n {host} address add {ADDRESSES[host]}/24 dev eth0; ip -n {host} link set lo up
            ip -n {host} link set eth0 up""")
        self.boot(host)

    def boot(self, host):
        init = f"mount --bind {ROOT}/{host}/disk /var/tmp; echo; while :; do sleep 1d; done"
        options = ["--pid", "--mount-proc", "--kill-child", "bash", "-c", init]
        self.machines[host] = subprocess.Popen(
            ["ip", "netns", "exec", host, "unshare", *options], stdout=subprocess.PIPE
        )
        self.machines[host].stdout.readline()
        self.plug(host, True)
        self.start_sshd(host)

    def power_off(self, host):
        """Its peers see no connection close."""
        self.plug(host, False)
        self.machines[host].kill()
        self.machines[host].wait()

    def plug(self, host, connected):
        sh(f"ip link set {host} {'master switch' if connected else 'nomaster'}")

    def route_to_controller(self, host, works):
        sh(f"ip -n {host} route {'del' if works else 'add'} blackhole {ADDRESSES['controller']}")

    def fill_disk(self, host, full):
        disk = ROOT / host / "disk"
        if not full:
            sh(f"rm {disk}/ballast; mount -o remount,size=2g {disk}")
            return
        size = shutil.disk_usage(disk).used + (32 << 20)
        sh(f"mount -o remount,size={size} {disk}; cat /dev/zero >{disk}/ballast 2>&1 || true")

    def on(self, host, command):
        init = sh(f"pgrep -P {self.machines[host].pid}").strip()
        enter = ["nsenter", "--target", init, "--mount", "--net", "--pid", "sh", "-c", command]
        return subprocess.run(enter, check=True, text=True, stdout=subprocess.PIPE).stdout

    def start_sshd(self, host, launcher=""):
        files = f"-f /dev/null -h {ROOT}/{host}/key -E {ROOT}/{host}/sshd.log -o PidFile=none"
        self.on(host, f"env -i {launcher} /usr/sbin/sshd {files}")
        wait_for(lambda: self.on(host, "ss -Hltn sport 22"), "sshd")

    def kill_sshd(self, host):
        """Also its sessions. The host's PID namespace holds only what the lab started."""
        rows = [line.split() for line in self.on(host, "ps -e -o pid= -o comm=").splitlines()]
        ids = " ".join(row[0] for row in rows if row[1].startswith("sshd"))
        self.on(host, f"kill -KILL {ids} || true")

    def start(self, command):
        """Starts a command of the user on the controller."""
        environment = {"HOME": str(HOME), "LOGNAME": "tester", "PATH": f"{ROOT}/bin:/usr/bin:/bin"}
        return subprocess.Popen(
            ["sh", "-c", f"exec {command}"],
            cwd=HOME,
            env=environment,
            user=USER_ID,
            group=USER_ID,
            extra_groups=[],
            text=True,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    def run(self, command, code=0):
        return finish(self.start(command), code)

    def user_id(self, _host: str) -> int:
        return USER_ID

    def run_directories(self, host):
        return [path.name for path in (ROOT / host / "disk").glob("stoat-*/stoat-*")]

    def leftovers(self, host):
        """The run directories and the user's processes, apart from SSH sessions that are closing."""
        processes = self.on(host, f"ps -u {self.user_id(host)} -o args= || true").splitlines()
        passing = ["sshd", " agent ", "[stoat-node"]
        return self.run_directories(host) + [p for p in processes if not any(w in p for w in passing)]

    def assert_clean(self):
        left = {host: self.leftovers(host) for host in HOSTS}
        assert not any(left.values()), left


def finish(process, code=0):
    """Returns the output of a command, which must exit with this code."""
    output = process.communicate(timeout=1200)[0]
    print(f"$ {process.args[-1]}\n{output}", flush=True)
    assert process.returncode == code, f"exit code {process.returncode}, not {code}"
    return output
