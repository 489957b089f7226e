import APIClient
import Access
import Backups
import Compose
import ControlAPI
import Discovery
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Brings a removed stack back from the state in a backup: its record with the variables, its secrets, its source and its services.
///
/// That state is in the repository `cluster`, for which workers have no key. Its data is restored before, as for any other stack.
struct StackRestoreRoutes {
    /// The backups whose state is read for one request. Those of earlier versions do not say which stacks they have.
    private static let attempts = 5

    private let writer: ReleaseWriter
    private let archive: BackupArchive
    private let backup: ClusterBackup
    /// The state in the backup.
    private let saved: Snapshot
    private var stack: String { writer.stack }

    static func register(in leader: inout LeaderRoutes) {
        let write = RouteRights.write(.service, .byLabels, reach: .possible)
        leader.post("/cluster/stacks/{name}/restore/plan", write.unaudited) { api, request in
            let routes = try await Self(ReleaseWriter(api, request))
            let spec = try routes.release()
            let changes = try await routes.writer.check(spec).changes
            var plan = StackRestore(backupID: routes.backup.id, services: changes.services.map(\.service.name))
            plan.failedRelease = routes.saved.releases(of: routes.stack).unfinished.first?.number
            let saved = routes.saved.services(of: routes.stack).filter { !$0.spec.isOneTimeCommand }.compactMap(\.name)
            let omitted = Set(saved).subtracting(spec.stack.services.map(\.name))
            plan.omitted = omitted.isEmpty ? nil : omitted.sorted()
            if [routes.saved, api.snapshot].contains(where: { $0.keyCount(of: .stack(routes.stack)) > 0 }) {
                plan.hasKeys = true
            }
            return try .json(plan)
        }
        leader.post("/cluster/stacks/{name}/restore", write) { try await Self(ReleaseWriter($0, $1)).restore() }
    }

    /// Finds the newest backup that has the stack, up to the query's `backup`.
    private init(_ writer: ReleaseWriter) async throws {
        let (api, stack) = (writer.api, writer.stack)
        let view = try api.view(for: writer.request)
        try view.checkOwner(of: stack)
        guard view.snapshot.services(of: stack).isEmpty else { throw Refusal(.invalid, "the stack \(stack) exists") }
        let archive = try api.feature(BackupFeature.self).archive(in: view.snapshot)
        let last = try writer.request.query["backup"].map { try view.snapshot.completeBackup($0) }
        let candidates = view.snapshot.backups.filter {
            $0.phase == .done && $0.stacks?.contains(stack) != false && $0.createdAt <= last?.createdAt ?? $0.createdAt
        }
        for backup in candidates.reversed().prefix(Self.attempts) {
            let saved = try await archive.state(of: backup)
            // The stack of another owner is as if it were not there.
            guard view.mayRestore(stack, from: saved) else { continue }
            (self.writer, self.archive, self.backup, self.saved) = (writer, archive, backup, saved)
            return
        }
        throw Refusal(.notFound, "no backup has a stack \(stack.prefix(80))")
    }

    /// The stack as it ran, with the content of its secrets and configs.
    private func release() throws -> ReleaseSpec {
        let (secrets, configs, networks) = (saved.all(Secret.self), saved.all(Config.self), saved.all(Network.self))
        let services = saved.services(of: stack)
        var state = StackState(services: services, networks: networks)
        state.tasks = services.flatMap { saved.tasks(ofService: $0.id) }
        let basis = try saved.basis(of: stack)
        var spec = try ReleaseSpec(asRunning: stack, after: basis, takesAll: true, in: state)
        // The saved data may have been migrated by a later definition, so the one in force must not run on it.
        let held = (basis.map(OneTimeServices(among: services, tasks: state.tasks).withheld) ?? [])
            .union(services.filter { $0.isRestored == true }.compactMap(\.name))
        spec.restored = held.filter { spec.images[$0] != nil }.sorted()
        spec.stack.define(networks: networks, files: [.secret: secrets.map(\.spec), .config: configs.map(\.spec)])
        // Services without an image did not exist, or are one-time services of which no definition has worked.
        let images = spec.images
        spec.stack.services.removeAll { images[$0.name] == nil }
        spec.spared = []
        let keys = Set(spec.stack.services.map(\.key))
        for (index, service) in spec.stack.services.enumerated() {
            spec.stack.services[index].dependencies = service.dependencies.filter { keys.contains($0.key) }
            guard let former = services.first(where: { $0.name == service.name }) else { continue }
            if former.spec.group == nil { spec.stack.services[index].spec.mode = former.spec.mode }
            if let login = saved.registryLogin(of: former.id) {
                spec.logins[former.spec.pinnedImage.familiarName] = login.headerValue
            }
        }
        spec.reason = "restore from backup \(backup.id)"
        spec.stack.rollsBack = false
        spec.sharesRoutes = true
        try writer.checkRights(to: spec)
        try checkVariables()
        return spec
    }

    /// Somebody may have stored variables under the name since.
    private func checkVariables() throws(Refusal) {
        guard let present = writer.api.snapshot.get(StackSettings.self, stack), !present.variables.isEmpty,
            present.variables != saved.get(StackSettings.self, stack)?.variables
        else { return }
        throw Refusal(
            .invalid,
            "\(stack) has other variables than in the backup. Remove them with 'clusterctl stack rm --variables \(stack)'"
        )
    }

    private func restore() async throws -> HTTPResponse {
        let spec = try release()
        try await archive.fetch(
            sources: [spec.keptSource?.id, spec.source?.commit].compactMap(\.self),
            images: await missingImages(of: spec), of: backup)
        return try await writer.add(spec, origin: nil, record: saved.get(StackSettings.self, stack))
    }

    /// The digests of the images that no node has, and of builds whose name no node has. Without the name, the next deployment would
    /// take the image from a registry.
    private func missingImages(of spec: ReleaseSpec) async -> Set<String> {
        let names = spec.images.values.map(\.name) + spec.stack.services.flatMap(\.spec.taskTemplate.mountedImages)
        var missing = Set<String>()
        for image in Set(names).map({ PinnedImage($0) }) {
            guard let digest = image.digest else { continue }
            let found = await writer.api.operations.lookUpImages(named: image.familiarName, digests: [digest])
            let held = found.byDigest.filter { $0.has(digest: digest) }
            let isPulled = held.contains { $0.isPulled(as: image.familiarName) }
            if held.isEmpty || !isPulled && found.named.isEmpty { missing.insert(digest) }
        }
        return missing
    }
}
