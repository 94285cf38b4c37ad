extension ScenarioLibrary {
  /// What happens to the processes of nodes.
  static let processFaults = [
    """
    name: pause-leader
    summary: Pause the leader's process for 15 s, resume, kill and restart it.
    # It resumes as a second master beside the promoted mirror. Under ignore, only a restart ends
    # that split brain.
    partition-handling: ignore
    tail: 12s
    steps:
      - at: 8s..10s
        fault: pause
        target: leader
      - after: 15s
        fault: resume
        target: step 0
      - after: 5s
        fault: kill
        target: step 0
      - after: 4s
        fault: start
        target: step 0
    expect: "mirrored:lost>0 quorum:valid"
    """,
    """
    name: kill-leader
    summary: Kill the leader's process and restart it.
    tail: 12s
    steps:
      - at: 8s..10s
        fault: kill
        target: leader
      - after: 4s
        fault: start
        target: step 0
    expect: "mirrored:lost=0 quorum:valid"
    """,
    """
    name: kill-all
    summary: Kill all nodes at once and start them together.
    tail: 30s
    steps:
      - at: 8s..10s
        fault: kill
        target: all
      - after: 4s
        fault: start
        target: all
    expect: "mirrored:lost=0 quorum:valid"
    """,
    """
    name: restart-leader
    summary: Shut down the leader's node gracefully and restart it.
    tail: 30s
    steps:
      - at: 8s..10s
        fault: restart
        target: leader
    expect: "quorum:valid"
    """,
    """
    name: rolling-upgrade
    summary: Restart the nodes one at a time with the next version, keeping their data.
    # Choose the version with --upgrade-to.
    tail: 90s
    steps:
      - at: 8s..10s
        fault: upgrade
        target: all
    expect: "quorum:valid"
    """,
    """
    name: cold-upgrade
    summary: Shut down all nodes gracefully and start them together with the next version.
    # Choose the version with --upgrade-to.
    tail: 60s
    steps:
      - at: 8s..10s
        fault: stop
        target: all
      - when: step 0 proved
        delay: 2s
        within: 60s
        fault: upgrade
        target: all
    expect: "quorum:valid"
    """,
    """
    name: kill-host
    summary: Crash the leader's host without closing its connections, then restart it.
    # Peers get no TCP reset, so they detect the failure only after the net tick.
    tail: 12s
    steps:
      - at: 8s..10s
        fault: kill-host
        target: leader
      - after: 12s
        fault: start
        target: step 0
    expect: "quorum:valid"
    """,
  ]
}
