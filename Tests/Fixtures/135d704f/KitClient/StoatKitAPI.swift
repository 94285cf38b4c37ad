import StoatKit

// Generated from the symbol graph of StoatKit in release 135d704f. Do not edit.

private func useTypes() {
  let _: [Any.Type] = [Stoat.self]
}

private func useStoat() async {
  await Stoat.run(
    workloads: some([any Workload.Type].self), checkers: some([any Checker.Type].self))
  await Stoat.run()
}
