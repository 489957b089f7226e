import Engine
import Model
import Platform

/// The plugins that run on this node, and the leader's calls to their controllers.
actor CSIPlugins {
    private let loop: EventLoop
    private let log = Logger("csi")
    /// The plugins that have answered, by the ID of the container.
    private var ready: [String: CSIPlugin] = [:]
    private var asked: Set<String> = []
    private var problems: [String: String] = [:]
    /// The specification allows one call at a time for each volume.
    private let turns = NameLocks()

    init(loop: EventLoop) { self.loop = loop }

    var reports: [CSINode.Plugin] {
        ready.values.map(\.report).sorted { ($0.name, $0.instance) < ($1.name, $1.instance) }
    }

    /// Forgets the plugins that have ended.
    ///
    /// - Returns: the containers of those that are to be asked by `greet`.
    func update(from containers: [ContainerRecord]) -> [ContainerRecord] {
        let running = containers.filter { $0.isAlive && CSIContainers.plugin(in: $0.specification) != nil }
        ready = ready.filter { id, _ in running.contains { $0.id == id } }
        problems = problems.filter { id, _ in running.contains { $0.id == id } }
        return running.filter { ready[$0.id] == nil && asked.insert($0.id).inserted }
    }

    func greet(_ container: ContainerRecord) async {
        defer { asked.remove(container.id) }
        guard let name = CSIContainers.plugin(in: container.specification), let pid = container.process?.pid else {
            return
        }
        do {
            ready[container.id] = try await CSIPlugin(
                CSINode.Plugin(name: name, instance: container.id),
                type: container.specification.labels[Label.csiType.name] ?? "",
                client: CSIClient(socket: CSIContainers.socket(of: pid), loop: loop))
            log.info("plugin ready", ["plugin": name])
        } catch {
            guard problems.updateValue("\(error)", forKey: container.id) != "\(error)" else { return }
            log.info("a plugin does not answer yet", ["plugin": name, "error": "\(error)"])
        }
    }

    /// The plugin of this name that mounts volumes.
    func node(_ name: String) throws(EngineError) -> CSIPlugin { try find(name) { $0.nodeID != nil } }

    private func find(_ name: String, where isWanted: (CSINode.Plugin) -> Bool) throws(EngineError) -> CSIPlugin {
        guard let plugin = ready.values.first(where: { $0.report.name == name && isWanted($0.report) }) else {
            throw EngineError(.conflict, "the plugin \(name) does not run on this node")
        }
        return plugin
    }

    func perform(_ call: ControllerCall) async -> ControllerCall.Answer {
        await turns.enter(call.order.volume.id)
        defer { turns.leave(call.order.volume.id) }
        do {
            try Task.checkCancellation()
            return try await find(call.order.volume.plugin, where: \.isController).perform(call)
        } catch {
            return .failed("\(error)", isFinal: (error as? CSIClient.Failure)?.isFinal ?? false)
        }
    }
}
