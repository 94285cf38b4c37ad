extension NightRunner {
  /// What a night reports while it runs, from any thread.
  package enum Event: Sendable {
    /// An attempt at a run starts.
    case started(PlannedRun, Cell)
    /// An attempt ended in an infrastructure error, and the run will be tried again.
    case retrying(PlannedRun, Cell, error: String)
    /// A run is over. Its record is stored, and is `finished` or `failed`.
    case ended(RunRecord, Cell)
    /// Sent before the first run, after each run, and every few seconds.
    case progress(Progress)
    /// Something that does not stop the night, such as a process that could not be stopped. Each
    /// text is sent once.
    case warning(String)
  }

  /// The runs of this process: of a shard, only its own. They include the canary.
  package struct Progress: Hashable, Sendable {
    /// The runs that are finished or have failed, also before the night was resumed.
    package var done: Int
    /// It grows while an open-ended night adds rounds.
    package var planned: Int
    /// The labels of the cells that are running.
    package var active: [String]
    /// Summed over resumptions.
    package var elapsed: Duration
    /// An estimate.
    package var remaining: Duration
  }
}
