<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="stoat" tests="9" failures="1" errors="0" skipped="0" time="63.408">
  <testsuite name="stoat.short-loss" tests="9" failures="1" errors="0" skipped="0" time="63.408" timestamp="2026-12-25T20:37:58">
    <properties><property name="seed" value="1"></property><property name="system" value="rabbitmq 3.10.8"></property><property name="schedule" value="short-loss"></property><property name="verdict" value="invalid"></property><property name="directory" value="/tmp/stoat/rabbit/2026-12-25-203731-short-loss-1"></property><property name="reproduce" value="stoat compare --schedule short-loss.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000"></property><property name="plan digest" value="d59911978ad114c0"></property><property name="history sha256" value="9be42dc73efdba71a66c8462b983468f91ef52b219dcc5497208264612b676e7"></property></properties>
    <testcase classname="stoat.short-loss.mirrored" name="at-least-once" time="0"><failure type="violated" message="41 confirmed messages were never delivered, or gone before a consumer had acknowledged them, when the queue was proved empty.">message 0.40, published by client 0 on n1 at 10.959489 s, confirmed at 10.962809 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.41, published by client 0 on n1 at 11.065076 s, confirmed at 11.067437 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.42, published by client 0 on n1 at 11.387647 s, confirmed at 11.392659 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.43, published by client 0 on n1 at 11.611631 s, confirmed at 11.617330 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.44, published by client 0 on n1 at 11.720172 s, confirmed at 11.730450 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.45, published by client 0 on n1 at 12.172584 s, confirmed at 12.174941 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.46, published by client 0 on n1 at 12.334292 s, confirmed at 12.337793 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.47, published by client 0 on n1 at 12.599083 s, confirmed at 12.603626 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.48, published by client 0 on n1 at 12.855079 s, confirmed at 12.857645 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.49, published by client 0 on n1 at 13.121272 s, confirmed at 13.127424 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.50, published by client 0 on n1 at 13.251531 s, confirmed at 13.258461 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.51, published by client 0 on n1 at 13.656625 s, confirmed at 13.658725 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.52, published by client 0 on n1 at 13.945108 s, confirmed at 13.954484 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.53, published by client 0 on n1 at 14.068123 s, confirmed at 14.070772 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.54, published by client 0 on n1 at 14.229998 s, confirmed at 14.234816 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.55, published by client 0 on n1 at 14.641849 s, confirmed at 14.646770 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.56, published by client 0 on n1 at 14.879214 s, confirmed at 14.882826 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.57, published by client 0 on n1 at 14.977558 s, confirmed at 14.982629 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.58, published by client 0 on n1 at 15.337077 s, confirmed at 15.339542 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
message 0.59, published by client 0 on n1 at 15.536780 s, confirmed at 15.546113 s, was never delivered; stoat.short-loss.mirrored was proved empty at 34.790209 s
Reproduce: stoat compare --schedule short-loss.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000</failure></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="integrity" time="0"></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.short-loss.mirrored" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="integrity" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.short-loss.quorum" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.short-loss" name="run" time="0"></testcase>
    <system-out>Mirrored lost 41 of 304 confirmed messages (40 never delivered, 1 given back and gone); quorum lost none of 304. The longest time without a confirm, for the publishers that waited longest: mirrored 12.1 s on n1 (7.75 s if confirms of what was lost count) and quorum 14.2 s on n1. Faults, by time of the run: n1 isolated at 3.8 s, links healed at 17.7 s, n1 killed at 20.7 s, n1 started at 22.7 s and up at 33.4 s. Each was proved to have worked. Violated, though nothing requires it: all nodes clean-logs (6 times) and mirrored exactly-once-effect (41 times). Verdict: invalid, because mirrored did not keep “every confirmed message is delivered”.
Reproduce: stoat compare --schedule short-loss.yaml --kinds mirrored,quorum --seed 1 --no-control --set publish-interval-ns=250000000 --set hold-ns=400000000</system-out>
  </testsuite>
</testsuites>
