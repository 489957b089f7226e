import Balancing
public import Model
import Planning
import Platform
import Synchronization

/// Usage of nodes and tasks, as last reported by their agents.
public struct UsageFigures: Sendable {
    fileprivate struct Entry: Sendable {
        var node: NodeUsage?
        var tasks: [String: TaskUsage] = [:]
    }

    fileprivate var nodes: [String: Entry] = [:]
    /// Why each service that is scaled automatically has the number of replicas that it has, by its ID.
    public fileprivate(set) var notes: [String: String] = [:]
    /// What tasks have reported about themselves.
    package fileprivate(set) var reports = TaskReports()

    public init() {}

    /// Nil if its node has said nothing of it.
    public func of(_ task: ClusterTask) -> TaskUsage? { task.nodeID.flatMap { nodes[$0]?.tasks[task.id] } }

    /// The whole node's.
    public func of(node nodeID: String) -> NodeUsage? { nodes[nodeID]?.node }
}

extension UsageFigures: UsageSource {}

/// The leader's memory of what is used. It is in no replicated state: a new leader hears it anew from the agents.
package final class UsageBoard: Sendable {
    enum Limits {
        /// Tasks of one node.
        static let tasks = 20_000
    }

    private let state = Mutex(UsageFigures())

    package var figures: UsageFigures { state.withLock { $0 } }

    func apply(_ report: UsageReport, from nodeID: String) {
        state.withLock { state in
            var entry = report.isWhole ? UsageFigures.Entry() : state.nodes[nodeID] ?? .init()
            // The dictionary is changed in place where nobody reads it.
            state.nodes[nodeID] = nil
            entry.node = report.node ?? entry.node
            for id in report.removed ?? [] { entry.tasks[id] = nil }
            for (id, usage) in report.figures where entry.tasks.count < Limits.tasks || entry.tasks[id] != nil {
                entry.tasks[id] = usage
            }
            state.nodes[nodeID] = entry
        }
    }

    func note(_ run: ReportRun?, of taskID: String, from nodeID: String, at now: Timestamp) {
        state.withLock { $0.reports.note(run, of: taskID, from: nodeID, at: now) }
    }

    /// Of a node that is not connected any more nothing is known.
    func forget(_ nodeID: String) {
        state.withLock { state in
            state.nodes[nodeID] = nil
            state.reports.forget(nodeID)
        }
    }

    func set(notes: [String: String]) { state.withLock { $0.notes = notes } }
}
