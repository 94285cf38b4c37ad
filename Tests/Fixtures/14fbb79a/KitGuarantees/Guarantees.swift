import StoatKit

// The declarations that release 14fbb79a added. Do not edit.

private func useGuarantees() {
  let _: [Guarantee] = [.stateMachineSafety, .diskReclaimed]
}
