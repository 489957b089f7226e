import Model
import Planning
import Store

/// What one reader of the stream of changes has been sent. It turns changed objects into the lines that bring the reader up to date.
///
/// Objects are read from the present state, which may be ahead of the changes that named them. Comparing with what was sent, and not
/// with an earlier state, keeps that correct.
struct ReaderState: Sendable {
    /// Objects in one line, so that neither side handles a large cluster in one piece.
    static let objectsInLine = 500

    private let tokenID: String?
    private var managers: [String: ManagerStatus] = [:]
    private var nodes: Set<String> = []
    private var services: Set<String> = []
    private var counts: [String: ServiceStatus] = [:]
    private var releases: Set<String> = []
    private var tasks: Set<String> = []

    init(tokenID: String?) { self.tokenID = tokenID }

    /// The node ID of the leader in the last lines; empty if there is none.
    var leader: String { managers.first { $0.value.leader == true }?.key ?? "" }

    /// - Parameter managers: their present parts in the Raft group, by node ID.
    mutating func lines(for changed: ChangedObjects, managers: [String: ManagerStatus], in view: AccessView)
        -> [ChangeLine]
    {
        let known = self.managers
        self.managers = managers
        let regrouped = Set(known.keys).union(managers.keys).filter { known[$0] != managers[$0] }
        var lines = nodeLines(changed.nodes.union(regrouped), view)
        lines += serviceLines(changed, view)
        lines += releaseLines(changed.releases, view)
        lines += taskLines(changed.tasks, view)
        if !changed.stale.isEmpty { lines.append(.stale(changed.stale.sorted { $0.rawValue < $1.rawValue })) }
        return lines
    }

    private mutating func nodeLines(_ ids: Set<String>, _ view: AccessView) -> [ChangeLine] {
        Self.update(&nodes, ids) { [managers] id -> Node? in
            guard var node = view.snapshot.get(Node.self, id), view.shows(node) else { return nil }
            node.managerStatus = managers[id]
            node.description.tlsInfo = nil
            return node
        }.map(ChangeLine.nodes)
    }

    private mutating func serviceLines(_ changed: ChangedObjects, _ view: AccessView) -> [ChangeLine] {
        let candidates = changed.services.union(changed.recounted.intersection(services))
        guard !candidates.isEmpty else { return [] }
        let takenPorts = view.snapshot.nodesWithTakenPorts
        var (ids, visible) = (changed.services, [String: Service]())
        for id in candidates {
            guard var service = view.snapshot.get(Service.self, id), view.shows(service) else {
                counts[id] = nil
                continue
            }
            let status = ServiceRoutes.status(of: service, view.snapshot, nodesWithTakenPorts: takenPorts)
            if counts.updateValue(status, forKey: id) != status { ids.insert(id) }
            (service.previousSpec, service.serviceStatus) = (nil, status)
            visible[id] = service
        }
        return Self.update(&services, ids) { visible[$0]?.shown() }.map(ChangeLine.services)
    }

    private mutating func releaseLines(_ ids: Set<String>, _ view: AccessView) -> [ChangeLine] {
        Self.update(&releases, ids) { [tokenID] id in
            view.snapshot.get(StackRelease.self, id).flatMap { view.shows($0) || $0.tokenID == tokenID ? $0 : nil }
        }.map(ChangeLine.releases)
    }

    private mutating func taskLines(_ ids: Set<String>, _ view: AccessView) -> [ChangeLine] {
        Self.update(&tasks, ids) { id -> TaskSummary? in
            guard let task = view.snapshot.get(ClusterTask.self, id), task.spec.attachment == nil, view.shows(task)
            else { return nil }
            return TaskSummary(view.redacting(task))
        }.map(ChangeLine.tasks)
    }

    /// Sets the objects that `visible` returns, and removes the others if the reader has them.
    private static func update<Object>(_ sent: inout Set<String>, _ ids: Set<String>, _ visible: (String) -> Object?)
        -> [ChangeLine.Objects<Object>]
    {
        var (lines, line) = ([ChangeLine.Objects<Object>](), ChangeLine.Objects<Object>())
        for id in ids.sorted() {
            if let object = visible(id) {
                sent.insert(id)
                line.set.append(object)
            } else if sent.remove(id) != nil {
                line.removed.append(id)
            }
            if line.set.count + line.removed.count == objectsInLine {
                lines.append(line)
                line = ChangeLine.Objects()
            }
        }
        return line.set.isEmpty && line.removed.isEmpty ? lines : lines + [line]
    }
}
