import Operations

extension TestPlan {
  /// The clients of all groups, with ids dense from zero; nil if `find` lacks a workload.
  ///
  /// Each group's clients are made as if it were alone and then renumbered, so what they do does
  /// not depend on the other groups.
  package func clients(findingWorkload find: (String) -> (any Workload.Type)?) -> [ClientPlan]? {
    var all: [ClientPlan] = []
    for group in allGroups {
      guard let type = find(group.workload.name) else { return nil }
      if groups.isEmpty { return ClientLayout(of: self, workload: type).clients }
      let first = UInt32(all.count)
      all += ClientLayout(of: narrowed(to: group), workload: type).clients.map {
        $0.shifted(clients: first, queues: group.queues.lowerBound)
      }
    }
    return all
  }
}

extension ClientPlan {
  fileprivate func shifted(clients: UInt32, queues: Int) -> ClientPlan {
    var client = self
    client.description.id = ClientID(description.id.rawValue + clients)
    client.description.queue = description.queue.shifted(by: queues)
    client.connectionOwner = connectionOwner.map { ClientID($0.rawValue + clients) }
    client.original = original.map { ClientID($0.rawValue + clients) }
    client.lifecycle?.churn?.firstClient = clients
    for index in churners.indices {
      client.churners[index].template = churners[index].template.shifted(by: queues)
    }
    for index in routers.indices {
      client.routers[index].template = routers[index].template.shifted(by: queues)
    }
    if case .consume(var consumption) = behaviour {
      consumption.answers.firstClient = clients
      client.behaviour = .consume(consumption)
    }
    return client
  }
}
