import APIClient
import Access
import Compose
import ControlAPI
import DataPlanning
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store
import Synchronization

/// `/cluster/stacks`: the releases of stacks.
struct ReleaseRoutes: Sendable {
    /// The longest wait for the proxies after a release has failed.
    private static let proxyWait: Duration = .seconds(10)

    private let writer: ReleaseWriter
    private var api: ClusterAPI { writer.api }
    private var request: HTTPRequest { writer.request }
    private var stack: String { writer.stack }

    static func register(in leader: inout LeaderRoutes) {
        let read = RouteRights.read(.service, .byLabels)
        let write = RouteRights.write(.service, .byLabels, reach: .possible)
        leader.get("/cluster/stacks", read) { api, request in
            let view = try api.view(for: request)
            let newest = Dictionary(view.snapshot.all(StackRelease.self).map { ($0.stack, $0) }) {
                $0.number > $1.number ? $0 : $1
            }
            let services = Dictionary(grouping: view.isWhole ? [] : view.snapshot.all(Service.self)) { $0.spec.stack }
            return try .json(
                newest.values.filter { view.showsReleases(of: $0.stack, services: services[$0.stack] ?? []) }.sorted {
                    $0.stack < $1.stack
                })
        }
        leader.get("/cluster/stacks/{name}/releases", read) { try .json(Self($0, $1).releases()) }
        leader.post("/cluster/stacks/{name}/releases", write) { try await Self($0, $1).create() }
        leader.get("/cluster/stacks/{name}/releases/{number}", read) { api, request in
            let routes = try Self(api, request)
            let release = try routes.find(request.capture("number"))
            await routes.awaitProxies(after: release)
            return try .json(
                api.feature(ReleaseFeature.self).rolloutLogs?.progress(of: release, after: request.query["after"])
                    ?? ReleaseProgress(release))
        }
        leader.get("/cluster/stacks/{name}/releases/{number}/spec", read) { api, request in
            let spec = try api.snapshot.spec(of: try Self(api, request).find(request.capture("number")))
            return try .json(spec.shown)
        }
        // For writers only, because the text may hold the content of configs.
        leader.get("/cluster/stacks/{name}/releases/{number}/compose", .write(.service, .byLabels, reach: .never)) {
            try Self($0, $1).composeFile()
        }
        leader.get("/cluster/stacks/{name}/releases/{number}/source", .write(.service, .byLabels, reach: .never)) {
            try .json(await Self($0, $1).source())
        }
        leader.get("/cluster/stacks/{name}/rollback", read) { api, request in
            let routes = try Self(api, request)
            let spec = try routes.rollback(to: try routes.rollbackTarget())
            try await routes.writer.checkImages(ofRollback: spec)
            return try .json(spec.shown)
        }
        leader.post("/cluster/stacks/{name}/rollback", write) { try await Self($0, $1).rollBack() }
        leader.post("/cluster/stacks/{name}/rollback/data", write) { try await Self($0, $1).rollBackWithData() }
        leader.post("/cluster/stacks/{name}/rollback/data/plan", write.unaudited) {
            try .json(await Self($0, $1).planDataRollback())
        }
        // Plans change nothing, and the editor asks for one at each pause in typing.
        leader.post("/cluster/stacks/{name}/plan", write.unaudited) { try .json(await Self($0, $1).planText()) }
        leader.post("/cluster/stacks/{name}/rollback/plan", write.unaudited) {
            try .json(await Self($0, $1).planRollback())
        }
        leader.delete("/cluster/stacks/{name}", .write(.service, .byLabels, reach: .never)) { api, request in
            let routes = try Self(api, request)
            if !request.query.flag("keepPreview") {
                try await StackKeyRoutes.removeKeys(ofPreview: routes.stack, api, request)
            }
            try await api.update { transaction in
                try AccessView(transaction.snapshot, for: request).checkOwner(of: routes.stack)
                guard
                    try transaction.forget(stack: routes.stack, keepsPreview: request.query.flag("keepPreview"))
                else { throw Refusal(.notFound, "the stack has no releases and no settings") }
            }
            return HTTPResponse(.noContent)
        }
    }

    private init(_ api: ClusterAPI, _ request: HTTPRequest) throws {
        writer = try ReleaseWriter(api, request)
    }

    private func releases() throws -> [StackRelease] {
        let view = try api.view(for: request)
        return view.showsReleases(of: stack) ? view.snapshot.releases(of: stack) : []
    }

    private func find(_ number: String) throws -> StackRelease {
        guard let release = try releases().first(where: { "\($0.number)" == number }) else {
            throw Refusal(
                .notFound,
                "the stack \(stack) has no release \(number.prefix(20)). Run 'clusterctl stack releases \(stack)' to list them"
            )
        }
        return release
    }

    /// A failure may say that routes are protected again. That must be true when its user reads it.
    private func awaitProxies(after release: StackRelease) async {
        guard release.state == .failed, let end = release.endedAt, api.now() - end < Self.proxyWait else { return }
        try? await withTimeLimit(Self.proxyWait, on: api.clock) { [api] in
            try await api.operations.awaitProxies(asOf: api.snapshot.revision)
        }
    }

    private func rollbackTarget(_ usual: KeyPath<[StackRelease], StackRelease?> = \.rollbackTarget) throws
        -> StackRelease
    {
        if let number = request.query["to"] { return try find(number) }
        let releases = try releases()
        // A script that rolls back after a failed deployment must not undo the working release too.
        if usual == \.rollbackTarget, let newest = releases.last, newest.state == .done,
            let failed = releases.first(where: { $0.state == .failed && $0.successor == newest.number })
        {
            throw Refusal(
                .invalid,
                "\(stack) has already returned to release \(newest.origin), because release \(failed.number) failed. "
                    + "Use --to to choose another release")
        }
        guard let target = releases[keyPath: usual] else {
            throw Refusal(.notFound, "the stack \(stack) has no earlier release that worked")
        }
        return target
    }

    private func create() async throws -> HTTPResponse {
        var spec = try await request.decode(ReleaseSpec.self, upTo: ReleaseSpec.Limits.requestBytes)
        spec.automatic = nil
        spec.keptSource = nil
        spec.restored = nil
        // A release from a plan has no logins.
        if spec.compose != nil || spec.reason == "edit",
            let logins = try? await writer.engine.settings(of: stack).stack.logins
        {
            spec.use(logins: logins)
        }
        return try await writer.add(spec, origin: nil)
    }

    private func rollback(to target: StackRelease) throws -> ReleaseSpec {
        var spec = try api.snapshot.rollback(to: target)
        spec.timeoutNanoseconds = request.query["timeout"].flatMap { Int64($0) } ?? spec.timeoutNanoseconds
        return spec
    }

    private func rollBack() async throws -> HTTPResponse {
        let target = try rollbackTarget()
        return try await writer.add(try rollback(to: target), origin: target.number)
    }

    private func rollBackWithData() async throws -> HTTPResponse {
        let target = try rollbackTarget(\.dataRollbackTarget)
        return try await writer.add(
            try rollback(to: target).withData, origin: target.number, try await dataPlanner(for: target))
    }

    private func planDataRollback() async throws -> DataRollbackSummary {
        let target = try rollbackTarget(\.dataRollbackTarget)
        let spec = try rollback(to: target).withData
        try writer.checkRights(to: spec)
        return try await dataPlanner(for: target)(api.snapshot).summary(with: spec.shown)
    }

    /// Asks the nodes for their snapshots, and returns the function that plans the rollback of the data for a state.
    private func dataPlanner(for target: StackRelease) async throws -> (Snapshot) throws -> DataRollbackPlan {
        var lost: Set<String> = []
        for place in try DataRollbackPlan.release(after: target, in: api.snapshot).data?.places ?? [] {
            guard case .snapshot(let id, let lineage) = place.source,
                let record = api.snapshot.volume(withLineage: lineage)
            else { continue }
            let path = "/volumes/\(PercentCoding.encode(record.volume.name))/snapshots"
            if try await !api.ask(nodeOf: record, .get, path).contains(where: { $0.id == id }) { lost.insert(id) }
        }
        return { snapshot in
            let rules = OperationRules(view: try AccessView(snapshot, for: request), now: api.now())
            return try DataRollbackPlan(
                to: target, isPartial: request.query.flag("partial"), lostSnapshots: lost, rules)
        }
    }

    private func composeFile() throws -> HTTPResponse {
        let release = try find(request.capture("number"))
        try api.view(for: request).checkOwner(of: stack)
        guard let text = try api.snapshot.spec(of: release).compose else {
            throw Refusal(.notFound, "this release was deployed from files, whose text the cluster does not keep")
        }
        return .text(text)
    }

    private func source() async throws -> StackSource {
        let release = try find(request.capture("number"))
        try api.view(for: request).checkOwner(of: stack)
        return try await SourceRelay(api: api).source(of: try api.snapshot.spec(of: release))
    }

    private func planText() async throws -> ReleasePlan {
        let text = try await request.decode(ComposeText.self, upTo: ComposeText.Limits.requestBytes)
        return try await ReleasePlan(of: text, as: stack, writer.engine, checkRights: writer.checkRights)
    }

    private func planRollback() async throws -> ReleasePlan {
        let spec = try rollback(to: try rollbackTarget())
        try writer.checkRights(to: spec)
        try await writer.checkImages(ofRollback: spec)
        return try await ReleasePlan(ofRollback: spec, writer.engine)
    }
}

extension AccessView {
    /// Whether the caller may read the releases of a stack. They all belong to whoever has the stack now.
    fileprivate func showsReleases(of stack: String, services: [Service]? = nil) -> Bool {
        allows(.read, stack: stack, services: services, withRecord: false)
    }
}
