<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="stoat" tests="19" failures="0" errors="0" skipped="0" time="48.304">
  <testsuite name="stoat.control" tests="9" failures="0" errors="0" skipped="0" time="10.590" timestamp="2026-12-25T20:29:23">
    <properties><property name="seed" value="1"></property><property name="system" value="stoat-node 0.1.0"></property><property name="schedule" value="none"></property><property name="verdict" value="valid"></property><property name="directory" value="/tmp/stoat/embedded/2026-12-25-202922-kill-leader-1/control"></property><property name="reproduce" value="stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000"></property><property name="plan digest" value="ad33d4f359c56c98"></property><property name="history sha256" value="c1fcac25cab34b32f732cc8efdeb21d804cc381e3023cf4018d4ceb162ffbaf9"></property></properties>
    <testcase classname="stoat.control.plain" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.control.plain" name="integrity" time="0"></testcase>
    <testcase classname="stoat.control.plain" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.control.plain" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.control.quorum" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.control.quorum" name="integrity" time="0"></testcase>
    <testcase classname="stoat.control.quorum" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.control.quorum" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.control" name="run" time="0"></testcase>
    <system-out>Plain lost none of 150 confirmed messages; quorum lost none of 150. The longest time without a confirm, for the publishers that waited longest: plain 87.8 ms and quorum 66.9 ms. No faults were made. Verdict: valid; everything that was required held.
Reproduce: stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000</system-out>
  </testsuite>
  <testsuite name="stoat.kill-leader" tests="9" failures="0" errors="0" skipped="0" time="37.714" timestamp="2026-12-25T20:29:33">
    <properties><property name="seed" value="1"></property><property name="system" value="stoat-node 0.1.0"></property><property name="schedule" value="kill-leader"></property><property name="verdict" value="valid"></property><property name="directory" value="/tmp/stoat/embedded/2026-12-25-202922-kill-leader-1"></property><property name="reproduce" value="stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000"></property><property name="plan digest" value="e98b03059ed72e61"></property><property name="history sha256" value="d1581e70fd1e5d128ac74566beaf14bbaa82510e3b562942349555fd460c4e71"></property></properties>
    <testcase classname="stoat.kill-leader.plain" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.kill-leader.plain" name="integrity" time="0"></testcase>
    <testcase classname="stoat.kill-leader.plain" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.kill-leader.plain" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.kill-leader.quorum" name="at-least-once" time="0"></testcase>
    <testcase classname="stoat.kill-leader.quorum" name="integrity" time="0"></testcase>
    <testcase classname="stoat.kill-leader.quorum" name="confirm-protocol" time="0"></testcase>
    <testcase classname="stoat.kill-leader.quorum" name="eventual-drain" time="0"></testcase>
    <testcase classname="stoat.kill-leader" name="run" time="0"></testcase>
    <system-out>Plain lost none of 323 confirmed messages; quorum lost none of 365. The longest time without a confirm, for the publishers that waited longest: plain 5.23 s on n1 and quorum 4.95 s on n1. Faults, by time of the run: n1 killed at 9.9 s, n1 started at 13.9 s. Each was proved to have worked. Verdict: valid; everything that was required held.
Reproduce: stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000</system-out>
  </testsuite>
  <testsuite name="stoat.kill-leader.expected" tests="1" failures="0" errors="0" skipped="0" time="0.000" timestamp="2026-12-25T20:29:33">
    <properties><property name="seed" value="1"></property><property name="system" value="stoat-node 0.1.0"></property><property name="schedule" value="kill-leader"></property><property name="verdict" value="valid"></property><property name="directory" value="/tmp/stoat/embedded/2026-12-25-202922-kill-leader-1"></property><property name="reproduce" value="stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000"></property><property name="plan digest" value="e98b03059ed72e61"></property><property name="history sha256" value="d1581e70fd1e5d128ac74566beaf14bbaa82510e3b562942349555fd460c4e71"></property></properties>
    <testcase classname="stoat.kill-leader.expected" name="quorum:valid" time="0"></testcase>
    <system-out>Plain lost none of 323 confirmed messages; quorum lost none of 365. The longest time without a confirm, for the publishers that waited longest: plain 5.23 s on n1 and quorum 4.95 s on n1. Faults, by time of the run: n1 killed at 9.9 s, n1 started at 13.9 s. Each was proved to have worked. Verdict: valid; everything that was required held.
Reproduce: stoat compare --system embedded --schedule kill-leader --seed 1 --set publish-interval-ns=200000000</system-out>
  </testsuite>
</testsuites>
