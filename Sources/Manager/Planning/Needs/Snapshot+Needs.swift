package import Model
package import Scheduler
package import Store

extension Snapshot {
    /// The need of one task of a service, or what other programs use of a node; nil if nothing has been learned.
    package func learnedUsage(of id: String) -> ComputeSize? { read(LearnedUsage.self, id, \.size) }

    /// The node with the tasks that were assigned to it, and with all that the rankings read.
    package func load(of node: Node, where isCounted: (ClusterTask) -> Bool = { _ in true }) -> NodeLoad {
        load(of: node, with: taskSet(onNode: node.id).filter { $0.status.state >= .assigned && isCounted($0) })
    }

    /// The node with these tasks.
    package func load(of node: Node, with tasks: [ClusterTask]) -> NodeLoad {
        var load = NodeLoad(node)
        load.others = learnedUsage(of: node.id) ?? .zero
        for task in tasks { load.add(task, peak: learnedUsage(of: task.serviceID)) }
        return load
    }
}
