"""The SSH lab with hosts that can see no RabbitMQ and no Erlang, each with another user and home."""

import os
from pathlib import Path

from ssh_lab import HOME, HOSTS, ROOT, USER_ID, Lab, sh

# By host: the login name, the user ID and the home.
USERS = {
    "mq1": ("anna", 4301, "/srv/anna"),
    "mq2": ("ben", 4302, "/srv/lab users/ben"),
    "mq3": ("cleo", 4303, "/mnt/cleo"),
}
# The installed versions of whoever runs the tests, and of the lab's controller.
OUTER_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "stoat")
CACHE = HOME / ".cache/stoat"
HIDDEN = ["/usr/lib/rabbitmq", "/usr/lib/erlang", OUTER_CACHE, HOME, ROOT / "bin", "/srv", "/mnt"]


class BareLab(Lab):
    def __init__(self, stoat: str) -> None:
        super().__init__(stoat)
        with (ROOT / "passwd").open("a") as passwd, (HOME / ".ssh/config").open("a") as config:
            for host, (name, number, home) in USERS.items():
                passwd.write(f"{name}:*:{number}:{number}::{home}:/bin/bash\n")
                config.write(f"Host {host}\n  User {name}\n")
        for host in HOSTS:
            assert not self.on(host, "command -v erl; find /usr/lib /srv /mnt /var/tmp -name beam.smp")

    def boot(self, host: str) -> None:
        super().boot(host)
        if host not in USERS:
            return
        _, number, home = USERS[host]
        key = (HOME / ".ssh/id_ed25519.pub").read_text().strip()
        hide = [f"[ ! -d '{path}' ] || mount -t tmpfs -o mode=755 none '{path}'" for path in HIDDEN]
        login = [f"mkdir -p '{home}/.ssh'", f"echo '{key}' >'{home}/.ssh/authorized_keys'"]
        self.on(host, "\n".join(["set -e", *hide, *login, f"chown -R {number} '{home}'"]))

    def user_id(self, host: str) -> int:
        return USERS[host][1]

    def install(self, version: str) -> None:
        """Gives the controller a version from the outer cache, because the lab cannot download."""
        target = CACHE / f"rabbitmq-{version}"
        CACHE.mkdir(parents=True, exist_ok=True)
        sh(f"""cp -a '{OUTER_CACHE}/rabbitmq-{version}' {target}
            [ -e {target}/source ] || {ROOT}/checkout/scripts/rabbitmq {version} {target}
            chown -R {USER_ID} {HOME}/.cache""")

    def store(self, host: str) -> Path:
        """The directory of a host's copies, as the controller's root sees it."""
        return ROOT / host / f"disk/stoat-{self.user_id(host)}/rabbitmq-copies"

    def stored(self, host: str) -> list[str]:
        """The versions of the complete copies, and `.partial` for an incomplete one."""
        names = [path.name for path in self.store(host).glob("*") if path.name != ".lock"]
        return sorted(name.rsplit("-", 1)[0] for name in names)

    def stamps(self, host: str) -> dict[Path, tuple[int, int]]:
        """Changes if any file of a copy is written."""
        files = self.store(host).glob("*/**/*")
        return {path: (path.stat().st_ino, path.stat().st_ctime_ns) for path in files}
