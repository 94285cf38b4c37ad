// These hold the loops of Judging, which are optimised, and their types are part of its results.
@_exported public import Record
@_exported public import Scans
@_exported public import Statistics
