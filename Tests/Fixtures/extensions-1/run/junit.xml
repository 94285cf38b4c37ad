<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="stoat" tests="7" failures="0" errors="0" skipped="0" time="7.742">
  <testsuite name="stoat.none" tests="6" failures="0" errors="0" skipped="0" time="7.742" timestamp="1970-01-01T00:00:00">
    <properties><property name="seed" value="1"></property><property name="system" value="simulated 1"></property><property name="schedule" value="none"></property><property name="verdict" value="valid"></property><property name="directory" value="/tmp/stoat/extended/runs/2026-12-26-185920-none-1"></property><property name="reproduce" value="prompt-stoat compare --system simulated --scenario none --kinds quorum --no-control --load 5s --seed 1 --workload burst --set burst-messages=10 --set burst-interval-ns=1000000000 --set hold-ns=0 --require prompt-delivery"></property><property name="plan digest" value="9fb950d45c74bf19"></property><property name="history sha256" value="a478aeb58a6263ab63e6f0dab657a2fd65dfbfa2f603a45ba6f6c95b0fe6938b"></property></properties>
    <testcase classname="stoat.none.quorum" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.none.quorum" name="integrity" time="0"></testcase>
    <testcase classname="stoat.none.quorum" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.none.quorum" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.none.quorum" name="prompt-delivery" time="0"></testcase>
    <testcase classname="stoat.none" name="run" time="0"></testcase>
    <system-out>Quorum lost none of 150 confirmed messages. Longest cluster-wide outage (no confirm on any node): quorum 6.56 ms. No faults were injected. Verdict: valid; everything that was required held.
Reproduce: prompt-stoat compare --system simulated --scenario none --kinds quorum --no-control --load 5s --seed 1 --workload burst --set burst-messages=10 --set burst-interval-ns=1000000000 --set hold-ns=0 --require prompt-delivery</system-out>
  </testsuite>
  <testsuite name="stoat.none.expected" tests="1" failures="0" errors="0" skipped="0" time="0.000" timestamp="1970-01-01T00:00:00">
    <properties><property name="seed" value="1"></property><property name="system" value="simulated 1"></property><property name="schedule" value="none"></property><property name="verdict" value="valid"></property><property name="directory" value="/tmp/stoat/extended/runs/2026-12-26-185920-none-1"></property><property name="reproduce" value="prompt-stoat compare --system simulated --scenario none --kinds quorum --no-control --load 5s --seed 1 --workload burst --set burst-messages=10 --set burst-interval-ns=1000000000 --set hold-ns=0 --require prompt-delivery"></property><property name="plan digest" value="9fb950d45c74bf19"></property><property name="history sha256" value="a478aeb58a6263ab63e6f0dab657a2fd65dfbfa2f603a45ba6f6c95b0fe6938b"></property></properties>
    <testcase classname="stoat.none.expected" name="quorum:prompt-delivery=held" time="0"></testcase>
    <system-out>Quorum lost none of 150 confirmed messages. Longest cluster-wide outage (no confirm on any node): quorum 6.56 ms. No faults were injected. Verdict: valid; everything that was required held.
Reproduce: prompt-stoat compare --system simulated --scenario none --kinds quorum --no-control --load 5s --seed 1 --workload burst --set burst-messages=10 --set burst-interval-ns=1000000000 --set hold-ns=0 --require prompt-delivery</system-out>
  </testsuite>
</testsuites>
