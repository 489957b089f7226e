import Compose
import HTTP
import Model
import Platform
import Routes

/// Makes the changes of a stack.
struct StackRollout {
    let stack: Stack
    let arguments: Arguments
    let session: Session
    /// The names of the images that this deployment has built.
    let built: Set<String>

    private enum Limits {
        /// How long the managers may take to free a port.
        static let portWait: Duration = .seconds(30)
        static let portPoll: Duration = .milliseconds(50)
    }

    /// Another deployment came between, so that what was read of the cluster is old.
    private struct Overtaken: Error {
        /// What the user is told if that goes on.
        let cause: any Error
    }

    /// Makes the changes, and again those that another deployment of the stack has undone meanwhile. In the end all services are as one of
    /// the two says: the one that ends last.
    ///
    /// - Returns: the IDs of the services to wait for.
    func run(_ changes: StackChanges) async throws -> [String] {
        var changes = changes
        var state = StackState()
        var changed: [String] = []
        for attempt in 1...Retry.attempts {
            if changes.networks.isEmpty, changes.files.isEmpty, changes.services.isEmpty { break }
            // What runs before other tasks may have nothing to do now. If it fails, they do not start.
            let awaited = changes.services.filter { $0.spec.group?.role != .before }.compactMap(\.spec.name)
            for name in awaited where !changed.contains(name) { changed.append(name) }
            let former = changes.services.compactMap(\.existing)
            var isOvertaken = false
            do { try await apply(changes) } catch let error as Overtaken {
                guard attempt < Retry.attempts else { throw error.cause }
                isOvertaken = true
            }
            state = try await StackState.load(session)
            // An image that was to be looked up again still is, as long as its service has the former one.
            let pending = isOvertaken ? changes.services.filter { $0.spec.pinnedImage.digest == nil } : []
            changes = try StackChanges(stack, from: state, built: built) { service in
                let present = state.services.first { $0.name == service.spec.name }?.spec.pinnedImage
                return pending.contains { $0.service.key == service.key && $0.existing?.spec.pinnedImage == present }
            }
            let isDone = changes.files.isEmpty && changes.services.allSatisfy { Self.isFutile($0, after: former) }
            if !isOvertaken, isDone { break }
        }
        return changed.compactMap { name in state.services.first { $0.name == name }?.id }
    }

    /// Whether to write a service once more would change nothing: managers have rolled it back, or keep something in another way than it
    /// was sent.
    private static func isFutile(_ change: StackChanges.ServiceChange, after former: [Service]) -> Bool {
        guard let present = change.existing else { return false }
        return present.updateStatus?.state.hasPrefix("rollback") == true
            || former.contains { $0.id == present.id && $0.spec == present.spec }
    }

    /// Creates and updates everything, services in the order in which they need each other.
    private func apply(_ changes: StackChanges) async throws {
        for network in changes.networks { try await unlessOvertaken { try await create(network) } }
        for file in changes.files {
            _ = try await unlessOvertaken { try await FileCommands.create(FileKind(file.kind), file.spec, session) }
            session.console.line("\(file.kind.rawValue) \(file.spec.name) created")
        }
        var (updated, written) = (Set<String>(), Set<String>())
        // The services that have given up ports, as the managers show them since.
        var released: [String: Service] = [:]
        for var change in changes.services {
            try await DependencyWait.run(for: change.service, in: stack, updated: updated, arguments, session)
            // Where two services swap routes, one of the routes has no service now.
            let isAwaited = changes.services.compactMap(\.existing).contains { other in
                updated.contains(other.name ?? "")
                    && RouteHandover.takers(from: other, in: stack).contains { $0.key == change.service.key }
            }
            if let holder = change.existing, !isAwaited {
                try await RouteHandover.waitForTakers(from: holder, in: stack, written: written, arguments, session)
            }
            for release in change.releases {
                guard let holder = release.existing else { continue }
                released[holder.id] = try await unlessOvertaken {
                    try await update(released[holder.id] ?? holder, to: release.spec)
                    return try await session.engine.fetch(Service.self, ["services", holder.id])
                }
                session.console.line(StackChangesView.text(ofRelease: release))
            }
            let earlier = changes.services.filter { updated.contains($0.spec.name ?? "") }
            try await waitForPorts(of: change, from: earlier + change.releases)
            change.existing = change.existing.map { released[$0.id] ?? $0 }
            do { try await applyWithFiles(change) } catch let error as EngineError where error.isAboutSettings {
                throw Failure(DeploymentObjection(service: change.spec, error).text(in: stack))
            }
            written.insert(change.spec.name ?? "")
            if change.existing != nil, let name = change.spec.name { updated.insert(name) }
        }
    }

    /// Waits for the ports that a service takes from others. The managers free a port a moment after the update.
    private func waitForPorts(of change: StackChanges.ServiceChange, from updated: [StackChanges.ServiceChange])
        async throws
    {
        let deadline = ContinuousClock.now + Limits.portWait
        for port in change.spec.endpointSpec?.ports ?? [] {
            for holder in updated.filter({ $0.frees(port) }).compactMap(\.existing) {
                while ContinuousClock.now < deadline,
                    try await unlessOvertaken({ try await session.engine.fetch(Service.self, ["services", holder.id]) })
                        .blocks(port)
                {
                    try await Task.sleep(for: Limits.portPoll)
                }
            }
        }
    }

    /// Says so where the other deployment has made what a change makes, or removed what it is about.
    private func unlessOvertaken<T>(_ change: () async throws -> T) async throws -> T {
        do { return try await change() } catch let error as EngineError where error.status == 409 || error.isNotFound {
            throw Overtaken(cause: error)
        }
    }

    /// Creates or updates a service, unless the other deployment has removed its secrets and configs, which no service used yet.
    private func applyWithFiles(_ change: StackChanges.ServiceChange) async throws {
        do { try await unlessOvertaken { try await apply(change) } } catch {
            guard !(error is Overtaken), let state = try? await StackState.load(session), state.lacksFiles(of: stack)
            else { throw error }
            throw Overtaken(cause: error)
        }
    }

    private func create(_ network: StackNetwork) async throws {
        let request = NetworkRequest(network)
        _ = try await session.engine.fetch(CreatedNetwork.self, ["networks", "create"], method: .post, json: request)
        session.console.line("network \(network.name) created")
    }

    private func apply(_ change: StackChanges.ServiceChange) async throws {
        var spec = change.spec
        try await spec.findFiles(session)
        let name = spec.name ?? ""
        guard let existing = change.existing else {
            let headers = await spec.imageLogin(session)
            let made = try await session.engine.fetch(
                Created.self, ["services", "create"], query: query(for: spec), method: .post, json: spec,
                headers: headers)
            session.console.line("service \(name) created")
            // What runs before another service is created before it.
            let isEarly = spec.group?.role == .before
            session.console.warn(of: made.warnings?.filter { !isEarly || !$0.hasPrefix(bytes: "there is no service ") })
            return
        }
        try await update(existing, to: spec)
        let isRerun = change.differences.isEmpty && !spec.namesImage(among: built)
        session.console.line("service \(name) \(isRerun ? "has failed and runs again" : "updated")")
    }

    /// Has the manager take its own image, even if another node has one of that name with a later time. `StackCheck` has made
    /// sure that a service which still has one of the routes gives it up.
    private func query(for spec: ServiceSpec) -> [(String, String?)] {
        (spec.namesImage(among: built) ? [("justBuilt", "1")] : [])
            + (RouteSet.mayBeIn(spec) ? [("takeRoutes", "1")] : [])
    }

    private func update(_ existing: Service, to spec: ServiceSpec) async throws {
        let headers = await spec.imageLogin(session)
        try await Retry.outOfSequence {
            // An update that is under way writes its status, and so changes the version.
            let current = try await session.engine.fetch(Service.self, ["services", existing.id])
            guard current.spec == existing.spec else {
                throw Overtaken(
                    cause: Failure("\(spec.name ?? "") was changed in the meantime", hint: "Run the command again."))
            }
            try await current.update(to: spec, session, query: query(for: spec), headers: headers)
        }
    }

    /// Removes former versions of secrets and configs. One that is needed until an update is complete goes the next time.
    ///
    /// - Parameter state: as of the beginning. What was made since is for another deployment, whose services do not use it yet.
    func removeOutdatedFiles(from state: StackState) async throws {
        let known = Set((state.secrets + state.configs).map(\.id))
        for (kind, file) in try await StackState.load(session).outdatedFiles(of: stack) where known.contains(file.id) {
            do {
                try await session.engine.call(.delete, [kind.plural, file.id])
                session.console.line("\(kind.rawValue) \(file.spec.name) removed")
            } catch is EngineError { continue }
        }
    }
}

extension NetworkRequest {
    init(_ network: StackNetwork) {
        self.init(name: network.name)
        isInternal = network.isInternal
        attachable = network.isAttachable
        enableIPv6 = network.hasIPv6
        options = network.options
        labels = network.labels
        ipam = network.ipam ?? IPAMConfiguration()
    }
}
