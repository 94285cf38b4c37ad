"""The rows of concerns.py that are about declarations and imports."""

from concerns_host import OK, TYPE, Host, Table, expect, since, upstream_defaults
from single_node import Node

LOCKED = 405
REFUSED = 406
DENIED = 541
RELAXED = "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true\n"
PRIORITY = {"x-max-priority": 5}
LAZY = {"x-queue-mode": "lazy"}


def queue(name: str, arguments: Table | None = None, *, durable: bool = True) -> Table:
    return {"name": name, "durable": durable, "auto_delete": False, "arguments": arguments or {}}


def policy(definition: Table) -> Table:
    return {"pattern": ".*", "definition": definition, "priority": 0, "apply-to": "queues"}


def expect_classic_only(host: Host, name: str, **flags: bool) -> str:
    expect("classic", host.declare(name and f"classic-{name}", {TYPE: "classic"}, **flags), OK)
    expect("quorum", host.declare(name, {TYPE: "quorum"}, **flags), REFUSED)
    return "a quorum queue refuses it"


def non_durable(host: Host) -> str:
    if host.since("4.3"):
        # The refusal by the queue type is behind this one: see transient_denied.
        expect("quorum", host.declare("q", {TYPE: "quorum"}, durable=False), DENIED)
    else:
        expect_classic_only(host, "q", durable=False)
    expect("import", host.imports(queues=[queue("q", {TYPE: "quorum"}, durable=False)]), True)
    expect("imported queue", host.type_of("q"), None)
    return "a quorum queue refuses it, and an import skips it"


def auto_delete(host: Host) -> str:
    return expect_classic_only(host, "q", auto_delete=True)


def exclusive(host: Host) -> str:
    return expect_classic_only(host, "q", exclusive=True)


def server_named(host: Host) -> str:
    return expect_classic_only(host, "")


def classic_arguments(host: Host) -> str:
    locator = {"x-queue-master-locator": "min-masters"}
    late = host.since("4.3")
    cases = [
        (LAZY, OK),
        (PRIORITY, OK),
        ({"x-queue-version": 2}, OK),
        ({"x-queue-version": 1}, REFUSED if late else OK),
        (locator, DENIED if late else OK),
    ]
    for number, (arguments, classic) in enumerate(cases):
        expect(f"quorum {arguments}", host.declare("q", {TYPE: "quorum"} | arguments), REFUSED)
        expect(f"classic {arguments}", host.declare(f"c{number}", arguments), classic)
    expect("import", host.imports(queues=[queue("located", locator)]), True)
    expect("imported queue with a locator", host.type_of("located"), None if late else "classic")
    return "a quorum queue refuses all four"


def unreplicated(host: Host) -> str:
    removed = host.since("4.0")
    mirrored = {"ha-mode": "exactly", "ha-params": 2}
    cases = [
        (mirrored, not removed),
        (mirrored | {"max-length": 5}, not removed),
        ({"queue-master-locator": "min-masters"}, not host.since("4.3")),
        ({"queue-mode": "lazy"}, True),
    ]
    for number, (definition, accepted) in enumerate(cases):
        name = f"case{number}"
        imported = host.imports(policies=[policy(definition) | {"name": name}], queues=[queue(name)])
        stored = {row["name"]: row["definition"] for row in host.node.api(f"policies/{host.name}")}
        expect(
            f"import, policy and queue with {definition}",
            (imported, stored.get(name), host.type_of(name)),
            (True, definition, "classic") if accepted else (False, None, None),
        )
    operator = {"component": "operator_policy", "name": "mirrored", "value": policy(mirrored)}
    accepted = host.since("3.11.10") and not removed
    expect("operator policy", host.imports(parameters=[operator]), accepted)
    return "an import fails at the first ha-* key" if removed else "ha-* keys are accepted"


def transient_denied(version: str) -> str:
    denied = since(version, "4.3")
    with Node(version, upstream_defaults(version)) as node, Host(node) as host:
        expect("non-durable", host.declare("a", durable=False), DENIED if denied else OK)
        expect("non-durable, exclusive", host.declare("b", durable=False, exclusive=True), OK)
        expect("durable, auto-delete", host.declare("c", auto_delete=True), OK)
        queues = [queue("transient", durable=False), queue("durable")]
        expect("import", host.imports(queues=queues), True)
        expect("imported transient queue", host.type_of("transient"), None if denied else "classic")
        expect("imported durable queue", host.type_of("durable"), "classic")
        binding = {
            "source": "amq.direct",
            "destination": "transient",
            "destination_type": "queue",
            "routing_key": "key",
            "arguments": {},
        }
        expect("import with a binding", host.imports(queues=queues, bindings=[binding]), not denied)
    if not denied:
        return "permitted"
    permit = "deprecated_features.permit.transient_nonexcl_queues = true"
    with Node(version, permit) as node, Host(node) as host:
        expect("when permitted", host.declare("a", durable=False), OK)
        expect("quorum when permitted", host.declare("q", {TYPE: "quorum"}, durable=False), REFUSED)
    return "denied unless permitted, and an import skips the queue"


def redeclaration(version: str) -> str:
    if not since(version, "3.11.16"):
        with Node(version) as node:
            expect_default_only_at_creation(node)
        return "no setting serves both moved and classic queues"
    for relaxed in (False, True):
        with Node(version, upstream_defaults(version) + (RELAXED if relaxed else "")) as node:
            for default in (None, "classic", "quorum"):
                with Host(node) as host:
                    expect_redeclarations(host, default, relaxed=relaxed)
            if not relaxed:
                expect_imported_defaults(node)
    return "only relaxed checks with the default type classic serve both moved and classic queues"


def expect_redeclarations(host: Host, default: str | None, *, relaxed: bool) -> None:
    host.create("moved", "quorum")
    host.create("rejecting", "quorum", {"x-overflow": "reject-publish"})
    host.create("typed", "classic")
    expect("setup", (host.declare("typeless"), host.declare("priority", PRIORITY)), (OK, OK))
    if default:
        host.node.api(f"vhosts/{host.name}", "PUT", {"default_queue_type": default})

    # The broker adds the default type to a declaration without one; before 4.0, only if it is set.
    quorum = default == "quorum"
    lenient = relaxed and (default == "classic" or (default is None and host.since("4.0")))
    cases: list[tuple[str, Table, dict[str, bool], bool]] = [
        ("moved", {}, {}, lenient or quorum),
        ("moved", LAZY, {}, lenient or quorum),
        ("moved", PRIORITY, {}, lenient or quorum),
        ("moved", {TYPE: "classic"}, {}, relaxed),
        ("moved", {"x-message-ttl": 1000}, {}, False),
        ("moved", {}, {"durable": False}, lenient or (relaxed and quorum)),
        ("moved", {}, {"auto_delete": True}, lenient or (relaxed and quorum)),
        ("rejecting", {}, {}, lenient),
        ("rejecting", {"x-overflow": "reject-publish-dlx"}, {}, lenient),
        ("typed", {}, {}, not quorum),
        ("typeless", {}, {}, not quorum),
        ("typeless", {TYPE: "classic"}, {}, True),
        ("priority", PRIORITY, {}, not quorum),
        ("new-lazy", LAZY, {}, not quorum),
        ("new-priority", PRIORITY, {}, not quorum),
        ("", {}, {}, not quorum),
        ("", {}, {"exclusive": True}, True),
    ]
    setting = f"default {default}, relaxed {relaxed}"
    for name, arguments, flags, accepted in cases:
        expect(
            f"{setting}: {name!r} with {arguments | flags}",
            host.declare(name, arguments, **flags),
            OK if accepted else REFUSED,
        )
    expect(
        f"{setting}: 'moved' as exclusive",
        host.declare("moved", exclusive=True),
        OK if lenient or (relaxed and quorum) else LOCKED,
    )
    host.declare("new")
    host.declare("new-auto-delete", auto_delete=True)
    expect(f"{setting}: a new queue", host.type_of("new"), default or "classic")
    expect(f"{setting}: a new auto-delete queue", host.type_of("new-auto-delete"), "classic")


def import_host(host: Host, fields: Table, *, new: bool) -> tuple[str | None, str | None]:
    """Imports the virtual host. Returns the types of an imported queue and of a client's queue."""
    if new:
        host.node.api(f"vhosts/{host.name}", "DELETE")
    imported = host.imports(
        vhosts=[{"name": host.name} | fields],
        permissions=[{"user": "guest", "configure": ".*", "write": ".*", "read": ".*"}],
        queues=[queue("imported")],
    )
    expect("import", imported, True)
    host.declare("declared")
    return host.type_of("imported"), host.type_of("declared")


def expect_imported_defaults(node: Node) -> None:
    default = {"default_queue_type": "quorum"}
    for fields, kind in (({"metadata": default}, "quorum"), (default, "classic")):
        for new in (True, False):
            with Host(node) as host:
                expect(f"{fields}, new {new}", import_host(host, fields, new=new), (kind, kind))
    with Host(node, **default) as host:
        expect("a typeless priority queue", host.imports(queues=[queue("p", PRIORITY)]), False)
        host.create("old", "classic")
        expect("import over a queue", host.imports(queues=[queue("old", {TYPE: "quorum"})]), True)
        expect("the queue after that import", host.type_of("old"), "classic")


def expect_default_only_at_creation(node: Node) -> None:
    fields = {"metadata": {"default_queue_type": "quorum"}}
    with Host(node) as host:
        expect("an existing host", import_host(host, fields, new=False), ("classic", "classic"))
        host.create("moved", "quorum")
        expect("a moved queue without a default", host.declare("moved"), REFUSED)
    with Host(node) as host:
        expect("a new host", import_host(host, fields, new=True), ("classic", "quorum"))
        host.create("moved", "quorum")
        expect("a moved queue", host.declare("moved"), OK)
        expect("a moved queue as classic", host.declare("moved", {TYPE: "classic"}), REFUSED)
        expect("a classic queue", host.declare("imported"), REFUSED)
