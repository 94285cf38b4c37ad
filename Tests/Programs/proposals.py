"""Gets the proposed definitions for an export from `stoat assess`."""

import json
import subprocess
import tempfile
from pathlib import Path


def propose(stoat, export, source, target):
    """Returns the definitions, and the record of Stoat's own trial import."""
    with tempfile.TemporaryDirectory(prefix="proposal-") as directory:
        Path(directory, "export.json").write_text(json.dumps(export))
        # No run fits the budget, so the assessment ends after the trial import.
        words = ["assess", "--definitions", "export.json", "--scenario", "none", "--load", "1h"]
        words += ["--rabbitmq", source, "--target-version", target]
        result = subprocess.run(
            [Path(stoat).resolve(), *words],
            cwd=directory,
            capture_output=True,
            text=True,
            timeout=900,
            check=False,
        )
        assert result.returncode == 2, result
        (folder,) = Path(directory, "runs").glob("*-assessment-*")
        record = json.loads((folder / "assessment.json").read_text())
        definitions = json.loads((folder / "quorum-definitions.json").read_text())
    return definitions, record["migration"]["proposal"]
