import PromptDeliveryKit
import StoatKit

await Stoat.run(workloads: [BurstWorkload.self], checkers: [PromptDelivery.self])
