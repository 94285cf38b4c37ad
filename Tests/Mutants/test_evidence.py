#!/usr/bin/python3
"""Checks the rules of a catch on made-up runs of one queue group."""

import sys
import unittest

sys.dont_write_bytecode = True

from evidence import Evidence
from trials import Assignment, Queue, Run

GROUP = "g0.quorum"
QUEUE = f"stoat.generated.{GROUP}"


def run(mutants, violated=None, bug=None, acts=True):
    queue = Queue(QUEUE, "invalid", [violated], bugs=[bug] if bug else []) if violated else Queue(QUEUE, "valid")
    return Run("cell", "", Assignment({GROUP: list(mutants)}), {QUEUE: list(mutants)} if acts else {}, [queue])


def caught(*runs):
    return set(Evidence(list(runs)).caught)


class Catches(unittest.TestCase):
    def test_a_catch_needs_a_repeat_alone_and_a_control(self):
        first, repeat, control = run("ab", "progress"), run("a", "progress"), run("")
        self.assertEqual(caught(first, repeat, control), {"a"})
        self.assertEqual(caught(first, run("a"), repeat, control), {"a"})
        self.assertEqual(caught(first, run("a"), run("a"), repeat, control), set())
        self.assertEqual(caught(first, first, control), set())
        self.assertEqual(caught(first, repeat), set())
        self.assertEqual(caught(first, repeat, run("", "progress")), set())

    def test_a_mutant_must_act(self):
        self.assertEqual(caught(run("a", "progress"), run("a", "progress", acts=False), run("")), set())

    def test_a_violation_that_the_queue_has_without_mutants_is_no_catch(self):
        controls = [run("", "progress", bug="known"), run("")]
        self.assertEqual(caught(run("a", "progress"), run("a", "progress"), *controls), set())
        self.assertEqual(caught(run("a", "at-least-once"), run("a", "at-least-once"), *controls), {"a"})

    def test_a_labelled_failure_needs_two_controls(self):
        failure = run("a", "progress", bug="known")
        self.assertEqual(caught(failure, failure, run("")), set())
        self.assertEqual(caught(failure, failure, run(""), run("")), {"a"})

    def test_a_common_bug_makes_no_suspect(self):
        self.assertEqual(Evidence([run("a", "at-least-once", bug="commit-after-reject")]).cases, [])


if __name__ == "__main__":
    unittest.main()
