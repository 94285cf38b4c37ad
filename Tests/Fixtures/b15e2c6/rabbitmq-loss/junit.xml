<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="stoat" tests="9" failures="1" errors="0" skipped="0" time="57.828">
  <testsuite name="stoat.short-loss" tests="9" failures="1" errors="0" skipped="0" time="57.828" timestamp="2026-12-25T20:44:02">
    <properties><property name="seed" value="1"></property><property name="system" value="rabbitmq 3.10.8"></property><property name="schedule" value="short-loss"></property><property name="verdict" value="invalid"></property><property name="plan digest" value="ee3e5e81f71faf1a"></property><property name="directory" value="/tmp/stoat/first/2026-12-25-204335-short-loss-1"></property><property name="reproduce" value="stoat compare --schedule short-loss-1.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000"></property></properties>
    <testcase classname="stoat.short-loss.mirrored" name="at-least-once" time="0"><failure type="violated" message="43 confirmed messages were never delivered, or gone before a consumer had acknowledged them, when the queue was proved empty.">message 0.38, published by client 0 on n1 at 9.910862 s, confirmed at 9.913037 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.39, published by client 0 on n1 at 10.075348 s, confirmed at 10.077467 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.40, published by client 0 on n1 at 10.478035 s, confirmed at 10.480850 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.41, published by client 0 on n1 at 10.583633 s, confirmed at 10.586176 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.42, published by client 0 on n1 at 10.906248 s, confirmed at 10.926037 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.43, published by client 0 on n1 at 11.130174 s, confirmed at 11.132536 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.44, published by client 0 on n1 at 11.238730 s, confirmed at 11.240935 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.45, published by client 0 on n1 at 11.691170 s, confirmed at 11.693614 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.46, published by client 0 on n1 at 11.852894 s, confirmed at 11.855439 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.47, published by client 0 on n1 at 12.117656 s, confirmed at 12.120206 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.48, published by client 0 on n1 at 12.373771 s, confirmed at 12.375831 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.49, published by client 0 on n1 at 12.639838 s, confirmed at 12.641511 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.50, published by client 0 on n1 at 12.770103 s, confirmed at 12.772095 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.51, published by client 0 on n1 at 13.175203 s, confirmed at 13.177566 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.52, published by client 0 on n1 at 13.463800 s, confirmed at 13.465843 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.53, published by client 0 on n1 at 13.586692 s, confirmed at 13.589043 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.54, published by client 0 on n1 at 13.748749 s, confirmed at 13.750667 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.55, published by client 0 on n1 at 14.160369 s, confirmed at 14.162566 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.56, published by client 0 on n1 at 14.397786 s, confirmed at 14.399955 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
message 0.57, published by client 0 on n1 at 14.496124 s, confirmed at 14.498315 s, was never delivered; stoat.short-loss.mirrored was proved empty at 30.101790 s
Reproduce: stoat compare --schedule short-loss-1.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000</failure></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="integrity" time="0"></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="integrity" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.short-loss" name="run" time="0"></testcase>
    <system-out>Mirrored lost 42 of 304 confirmed messages; quorum lost none of 304. The longest time without a confirm: mirrored 6.08 s and quorum 10.1 s. Faults, by time of the run: n1 isolated at 3.3 s, links healed at 17.2 s, n1 killed at 20.2 s, n1 started at 22.2 s. Each was proved to have worked. Verdict: invalid, because mirrored did not keep “every confirmed message is delivered”.
Reproduce: stoat compare --schedule short-loss-1.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000</system-out>
  </testsuite>
</testsuites>
