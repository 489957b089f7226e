package import APIClient
package import Compose
import HTTP
package import Model
package import Platform
import RouteLabels

/// Makes the changes of a release through the Engine API. The leader runs it, or the client while a manager is too old for releases.
package struct StackRollout {
    private enum Limits {
        /// How long the managers may take to free a port.
        static let portWait: Duration = .seconds(30)
        static let portPoll: Duration = .milliseconds(50)
    }

    /// Another client came between, so that what was read of the cluster is old.
    private struct Overtaken: Error {
        /// What the user is told if that goes on.
        let cause: any Error
    }

    private let release: ReleaseSpec
    private let engine: EngineClient
    private let clock: any TimeSource
    private let report: @Sendable (ReleaseProgress.Line) -> Void
    private let dependencies: DependencyWait
    private let routes: RouteHandover
    /// The names of the services in the cluster by those in the files.
    private let names: [String: String]
    /// See `ReleaseSpec.awaitedAsCompleted`.
    private let migrations: Set<String>
    /// The names of the services that this rollout has created or updated.
    private var written: Set<String> = []
    /// The names of those that it has updated, or that an earlier leader has written for the release.
    private var updated: Set<String> = []

    /// The services that the release removes. Each stays until another one needs its place, so that a failure costs nothing that ran.
    private var leftOver: [Service] = []

    private var stack: Stack { release.stack }

    package init(
        _ release: ReleaseSpec, _ engine: EngineClient, clock: any TimeSource,
        report: @escaping @Sendable (ReleaseProgress.Line) -> Void
    ) {
        self.release = release
        self.engine = engine
        self.clock = clock
        self.report = report
        dependencies = DependencyWait(
            engine: engine, clock: clock, timeout: release.timeout ?? ConvergenceWatch.defaultTimeout, report: report)
        routes = RouteHandover(in: release.stack)
        migrations = release.awaitedAsCompleted
        names = Dictionary(release.stack.services.map { ($0.key, $0.name) }) { first, _ in first }
    }

    /// Makes the changes, and again those that another client has undone meanwhile.
    ///
    /// - Parameter prunesFirst: whether the services that the stack no longer has go before anything is written.
    /// - Returns: the IDs of the services to wait for. `prune` follows once they run.
    package mutating func run(prunesFirst: Bool = false) async throws -> [String] {
        for note in release.keptProtections { report(.init(note, isWarning: true)) }
        var state = try await StackState.load(engine)
        var changes = try release.changes(from: state)
        let unfinished = changes.unfinished.compactMap(\.name)
        updated = Set(release.changed).subtracting(changes.services.map(\.service.name))
        leftOver = release.prunes ? changes.leftOver : []
        if prunesFirst { try await removeLeftOver { _ in true } }
        for attempt in 1...Retry.attempts {
            if changes.networks.isEmpty, changes.files.isEmpty, changes.services.isEmpty { break }
            let former = changes.services.compactMap(\.existing).byName
            var isOvertaken = false
            do { try await apply(changes, from: state) } catch let error as Overtaken {
                guard attempt < Retry.attempts else { throw error.cause }
                isOvertaken = true
            }
            state = try await StackState.load(engine)
            changes = try release.changes(from: state, written: written)
            let isDone = changes.files.isEmpty && changes.services.allSatisfy { Self.isFutile($0, after: former) }
            if !isOvertaken, isDone { break }
        }
        let present = state.services.byName
        // A migration may still run since an earlier release.
        let running = release.mustComplete.filter { present[$0]?.serviceStatus?.runningTasks ?? 0 > 0 }
        let awaited = written.union(updated).union(unfinished).union(running)
        // What runs before other tasks may have nothing to do now. If it fails, they do not start.
        return stack.services.filter { awaited.contains($0.name) && $0.spec.group?.role != .before }.compactMap {
            present[$0.name]?.id
        }
    }

    /// Removes the services that the stack no longer has, if the release asks for that.
    package mutating func prune() async throws {
        guard release.prunes else { return }
        let kept = Set(stack.services.map(\.name) + release.spared)
        leftOver = try await engine.services(inStack: stack.name).filter {
            !kept.contains($0.name ?? "") && !$0.spec.isOneTimeCommand
        }
        try await removeLeftOver { _ in true }
    }

    private mutating func removeLeftOver(where isRemoved: (Service) -> Bool) async throws {
        for service in leftOver where isRemoved(service) { try await remove(service) }
        leftOver.removeAll(where: isRemoved)
    }

    /// Creates a secret or config.
    package func create(_ file: StackFile) async throws {
        try await engine.call(.post, [FileKind(file.kind).plural, "create"], json: file.spec)
        report(.init("\(file.kind.rawValue) \(file.spec.name) created"))
    }

    /// Removes former versions of secrets and configs. One that is needed until an update is complete goes the next time.
    ///
    /// - Parameter isOld: whether a file existed when the deployment began. Others are for a later one, whose services do not use
    ///   them yet.
    package func removeOutdatedFiles(among isOld: (StoredFile) -> Bool) async throws {
        for (kind, file) in try await StackState.load(engine, of: stack.name).outdatedFiles(of: stack) where isOld(file)
        {
            do {
                try await engine.call(.delete, [kind.plural, file.id])
                report(.init("\(kind.rawValue) \(file.spec.name) removed"))
            } catch is EngineError { continue }
        }
    }

    /// Whether to write a service once more would change nothing: managers have rolled it back, or keep something in another way than it
    /// was sent.
    private static func isFutile(_ change: StackChanges.ServiceChange, after former: [String: Service]) -> Bool {
        guard let present = change.existing else { return false }
        let before = former[change.service.name]
        return present.updateStatus?.state.hasPrefix("rollback") == true
            || (before?.id == present.id && before?.spec == present.spec)
    }

    /// Creates the missing networks, secrets and configs.
    package func createObjects(of changes: StackChanges, in state: StackState) async throws -> ObjectNames {
        for network in changes.networks {
            _ = try await unlessOvertaken {
                try await engine.call(.post, ["networks", "create"], json: NetworkRequest(network))
            }
            report(.init("network \(network.name) created"))
        }
        var state = state
        for file in changes.files { try await unlessOvertaken { try await create(file) } }
        if !changes.files.isEmpty { try await state.loadFiles(engine) }
        return ObjectNames(state)
    }

    /// Creates and updates everything, services in the order in which they need each other.
    private mutating func apply(_ changes: StackChanges, from state: StackState) async throws {
        let objects = try await createObjects(of: changes, in: state)
        // The services that have given up ports or got new mounts before their turn, as the managers show them since.
        var handedOver: [String: Service] = [:]
        // The services that hold ports which they no longer ask for, also after an earlier release.
        var freeing = state.services(of: stack.name).filter(\.holdsFormerPorts)
        // The services that take routes from one that is updated already. Nobody serves these routes now.
        var urgent: Set<String> = []
        for (index, var change) in changes.services.enumerated() {
            try await waitForDependencies(of: change.service)
            if let holder = change.existing, !urgent.contains(change.service.name) {
                try await waitForTakers(from: holder, among: written.contains)
            }
            for handover in change.portHandovers {
                guard let holder = handover.existing else { continue }
                handedOver[holder.id] = try await unlessOvertaken {
                    let current = handedOver[holder.id] ?? holder
                    var spec = handover.spec
                    spec.taskTemplate.containerSpec?.mounts = current.spec.taskTemplate.containerSpec?.mounts
                    spec.isStopped = current.spec.isStopped
                    try await update(current, to: spec)
                    return try await engine.fetch(Service.self, ["services", holder.id])
                }
                freeing += [handedOver[holder.id]].compactMap(\.self)
                report(.init(handover.handoverText))
            }
            try await removeLeftOver(where: change.needsPlace)
            try await waitForPorts(of: change, from: freeing)
            try await changeMounts(of: changes.services[(index + 1)...], before: change, &handedOver)
            change.existing = change.existing.map { handedOver[$0.id] ?? $0 }
            do { try await writeWithFiles(change, objects) } catch let error as EngineError where error.isAboutSettings
            {
                guard leftOver.isEmpty else {
                    // `StackCheck` has accepted the service without these, so one of them is in its way.
                    try await removeLeftOver { _ in true }
                    throw Overtaken(cause: error)
                }
                throw Failure(DeploymentObjection(service: change.spec, error).text(in: stack))
            }
            written.insert(change.service.name)
            guard var former = change.existing else { continue }
            updated.insert(change.service.name)
            urgent.formUnion(routes.takers(from: former).map(\.name))
            // The managers may have given it the ports of its former spec since it was read.
            former.endpoint.ports = (former.endpoint.ports ?? []) + (former.spec.endpointSpec?.ports ?? [])
            former.spec = change.spec
            if former.holdsFormerPorts { freeing.append(former) }
        }
    }

    /// Gives later services their new mounts now if they share the place that `first` changes.
    private func changeMounts(
        of later: ArraySlice<StackChanges.ServiceChange>, before first: StackChanges.ServiceChange,
        _ updated: inout [String: Service]
    ) async throws {
        for change in later {
            guard let service = change.existing.map({ updated[$0.id] ?? $0 }),
                let early = MountChange(
                    of: change, from: service.spec, before: first, isMigration: migrations.contains(change.service.name)
                )
            else { continue }
            do {
                updated[service.id] = try await unlessOvertaken {
                    try await update(service, to: early.spec, keepsImage: true)
                    return try await engine.fetch(Service.self, ["services", service.id])
                }
                report(.init(early.text))
            } catch let error as EngineError where error.isAboutSettings {
                // `StackCheck` has accepted it in its turn, so an earlier service has yet to leave the new place.
                continue
            }
        }
    }

    private func waitForDependencies(of service: StackService) async throws {
        for (key, condition) in service.dependencies.sorted(by: { $0.key < $1.key }) {
            guard let name = names[key] else { continue }
            guard condition != .started else {
                // The managers start the members of a group after their main task.
                if written.contains(name), service.spec.group == nil { try await dependencies.awaitStart(of: name) }
                continue
            }
            do {
                try await dependencies.run(
                    for: name, condition, isUpdated: updated.contains(name), dependent: service.name)
            } catch is Failure where service.optionalDependencies?.contains(key) == true {
                warn(of: ["\(service.name) starts without \(name), which it does not require"])
            }
        }
    }

    /// Waits until the services run that take routes from this one.
    private func waitForTakers(from holder: Service, among isAwaited: (String) -> Bool) async throws {
        for name in routes.takers(from: holder).map(\.name) where isAwaited(name) {
            try await dependencies.run(for: name, .healthy, isUpdated: true, dependent: holder.name ?? "")
        }
    }

    /// Waits for the ports that a service takes from others. The managers free a port a moment after the update.
    private func waitForPorts(of change: StackChanges.ServiceChange, from holders: [Service])
        async throws
    {
        let deadline = clock.monotonic + Limits.portWait
        for port in change.spec.endpointSpec?.ports ?? [] {
            for holder in holders
            where holder.id != change.existing?.id && holder.blocks(port) && !holder.spec.blocks(port) {
                while clock.monotonic < deadline,
                    try await unlessOvertaken({ try await engine.fetch(Service.self, ["services", holder.id]) }).blocks(
                        port)
                {
                    try await clock.pause(for: Limits.portPoll)
                }
            }
        }
    }

    /// Throws `Overtaken` if another client has made what a change makes, or removed what it is about.
    private func unlessOvertaken<T>(_ change: () async throws -> T) async throws -> T {
        do { return try await change() } catch let error as EngineError where error.status == 409 || error.isNotFound {
            throw Overtaken(cause: error)
        }
    }

    /// Creates or updates a service, unless another client has removed its secrets and configs, which no service used yet.
    private func writeWithFiles(_ change: StackChanges.ServiceChange, _ objects: ObjectNames) async throws {
        do { try await unlessOvertaken { try await write(change, objects) } } catch {
            guard !(error is Overtaken), let state = try? await StackState.load(engine), state.lacksFiles(of: stack)
            else { throw error }
            throw Overtaken(cause: error)
        }
    }

    private func write(_ change: StackChanges.ServiceChange, _ objects: ObjectNames) async throws {
        let (spec, name) = (try objects.findingFiles(of: change.spec), change.service.name)
        guard let existing = change.existing else {
            let made = try await engine.fetch(
                Created.self, ["services", "create"], query: query(for: spec), method: .post, json: spec,
                headers: headers(for: spec))
            report(.init("service \(name) created"))
            // What runs before another service is created before it.
            let isEarly = spec.group?.role == .before
            return warn(
                of: (made.warnings ?? []).filter { !isEarly || !$0.hasPrefix(bytes: WarningStart.missingMainService) })
        }
        try await update(existing, to: spec)
        if change.isRestored { return report(.init("service \(name) \(StackChanges.ServiceChange.restoredText)")) }
        let isRerun =
            change.differences.isEmpty && release.images[name]?.isBuilt != true
            && release.images[name]?.gainsDigest != true
        report(.init("service \(name) \(isRerun ? change.rerunText : "updated")"))
    }

    /// - Parameter keepsImage: whether the service stays with its current image, whatever the release has built or looked up.
    private func update(_ existing: Service, to spec: ServiceSpec, keepsImage: Bool = false) async throws {
        try await Retry.outOfSequence {
            // An update that is under way writes its status, and so changes the version.
            let current = try await engine.fetch(Service.self, ["services", existing.id])
            guard current.spec == existing.spec else {
                throw Overtaken(
                    cause: Failure("\(spec.name ?? "") was changed in the meantime", hint: "Run the command again."))
            }
            let query = self.query(for: spec, keepsImage: keepsImage)
            let headers = keepsImage ? release.login(for: spec) : self.headers(for: spec)
            warn(of: try await engine.update(current, to: spec, query: query, headers: headers))
        }
    }

    private func remove(_ service: Service) async throws {
        do { try await engine.call(.delete, ["services", service.id]) } catch let error as EngineError
            where error.isNotFound
        {
            return
        }
        report(.init("service \(service.name ?? service.id) removed"))
    }

    /// Has the manager take its own image, even if another node has one of that name with a later time. `StackCheck` has made
    /// sure that a service which still has one of the routes gives it up.
    private func query(for spec: ServiceSpec, keepsImage: Bool = false) -> [(String, String?)] {
        let restore: [(String, String?)] = release.restored?.contains(spec.name ?? "") == true ? [("restore", "1")] : []
        if keepsImage { return restore }
        return (release.images[spec.name ?? ""]?.isBuilt == true ? [("justBuilt", "1")] : [])
            + (RouteSet.mayBeIn(spec) ? [("takeRoutes", "1")] : []) + restore
    }

    /// The login, and the digest that the release has for the image. Only the leader's own calls can pass a digest in this way.
    private func headers(for spec: ServiceSpec) -> HTTPHeaders {
        var headers = release.login(for: spec)
        if let image = release.images[spec.name ?? ""], image.digest != nil { headers[PinnedImage.field] = image.name }
        return headers
    }

    private func warn(of warnings: [String]) {
        for warning in warnings { report(.init(warning, isWarning: true)) }
    }
}

extension Service {
    fileprivate var holdsFormerPorts: Bool { (endpoint.ports ?? []).contains { blocks($0) && !spec.blocks($0) } }
}

extension NetworkRequest {
    package init(_ network: StackNetwork) {
        self.init(name: network.name)
        isInternal = network.isInternal
        attachable = network.isAttachable
        enableIPv6 = network.hasIPv6
        options = network.options
        labels = network.labels
        ipam = network.ipam ?? IPAMConfiguration()
    }
}
