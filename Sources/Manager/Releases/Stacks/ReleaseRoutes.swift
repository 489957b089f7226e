import APIClient
import Access
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store
import Synchronization

/// `/cluster/stacks`: the releases of stacks.
struct ReleaseRoutes: Sendable {
    let api: ClusterAPI
    let request: HTTPRequest
    let stack: String

    static func register(in leader: inout LeaderRoutes) {
        let read = RouteRights.read(.service, .byLabels)
        let write = RouteRights.write(.service, .byLabels, reach: .possible)
        leader.get("/cluster/stacks", read) { api, request in
            let view = try api.view(for: request)
            let newest = Dictionary(view.snapshot.all(StackRelease.self).map { ($0.stack, $0) }) {
                $0.number > $1.number ? $0 : $1
            }
            return try .json(
                newest.values.filter { view.allows(.read, $0, to: request) }.sorted { $0.stack < $1.stack })
        }
        leader.get("/cluster/stacks/{name}/releases", read) { try .json(await Self($0, $1).releases()) }
        leader.post("/cluster/stacks/{name}/releases", write) { try await Self($0, $1).create() }
        leader.get("/cluster/stacks/{name}/releases/{number}", read) { api, request in
            let release = try await Self(api, request).find(request.capture("number"))
            return try .json(
                api.feature(ReleaseFeature.self).rolloutLogs?.progress(of: release, after: request.query["after"])
                    ?? ReleaseProgress(release))
        }
        leader.get("/cluster/stacks/{name}/releases/{number}/spec", read) { api, request in
            return try show(api.snapshot.spec(of: try await Self(api, request).find(request.capture("number"))))
        }
        // For writers only, because the text may hold the content of configs.
        leader.get("/cluster/stacks/{name}/releases/{number}/compose", .write(.service, .byLabels, reach: .never)) {
            try await Self($0, $1).composeFile()
        }
        leader.get("/cluster/stacks/{name}/rollback", read) { api, request in
            return try show(api.snapshot.rollback(to: try await Self(api, request).rollbackTarget()))
        }
        leader.post("/cluster/stacks/{name}/rollback", write) { try await Self($0, $1).rollBack() }
        // A route of its own, because an earlier leader would ignore a parameter and roll back without the data.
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
            let routes = try await Self(api, request)
            try await api.update { transaction in
                try AccessView(transaction.snapshot, for: request).checkOwner(of: routes.stack, request)
                guard try transaction.forget(stack: routes.stack, keepsPreview: request.query.flag("keepPreview"))
                else {
                    throw Refusal(.notFound, "the stack has no releases and no settings")
                }
            }
            return HTTPResponse(.noContent)
        }
    }

    private init(_ api: ClusterAPI, _ request: HTTPRequest) async throws {
        try await api.requireReleases()
        (self.api, self.request, stack) = (api, request, try request.capture("name"))
    }

    private var author: ReleaseAuthor {
        ReleaseAuthor(name: request.headers[CallerName.field], tokenID: request.headers[AccessToken.callerField])
    }

    private static func show(_ spec: ReleaseSpec) throws -> HTTPResponse {
        var spec = spec
        (spec.logins, spec.compose) = ([:], nil)
        return try .json(spec)
    }

    private func releases() throws -> [StackRelease] {
        let view = try api.view(for: request)
        return view.snapshot.releases(of: stack).filter { view.allows(.read, $0, to: request) }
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

    private func rollbackTarget(_ usual: KeyPath<[StackRelease], StackRelease?> = \.rollbackTarget) throws
        -> StackRelease
    {
        if let number = request.query["to"] { return try find(number) }
        guard let target = try releases()[keyPath: usual] else {
            throw Refusal(.notFound, "the stack \(stack) has no earlier release that worked")
        }
        return target
    }

    private func create() async throws -> HTTPResponse {
        var spec = try await request.decode(ReleaseSpec.self, upTo: ReleaseSpec.Limits.requestBytes)
        spec.automatic = nil
        return try await add(spec, origin: nil)
    }

    private func rollback(to target: StackRelease) throws -> ReleaseSpec {
        var spec = try api.snapshot.rollback(to: target)
        spec.timeoutNanoseconds = request.query["timeout"].flatMap { Int64($0) } ?? spec.timeoutNanoseconds
        return spec
    }

    private func rollBack() async throws -> HTTPResponse {
        let target = try rollbackTarget()
        return try await add(try rollback(to: target), origin: target.number)
    }

    private func rollBackWithData() async throws -> HTTPResponse {
        let target = try rollbackTarget(\.dataRollbackTarget)
        return try await add(
            try rollback(to: target).withData, origin: target.number, try await dataPlanner(for: target))
    }

    private func planDataRollback() async throws -> DataRollbackSummary {
        let target = try rollbackTarget(\.dataRollbackTarget)
        var spec = try rollback(to: target).withData
        try checkRights(to: spec)
        spec.logins = [:]
        spec.compose = nil
        return try await dataPlanner(for: target)(api.snapshot).summary(with: spec)
    }

    /// Asks the nodes for their snapshots, and returns the function that plans the rollback of the data for a state.
    private func dataPlanner(for target: StackRelease) async throws -> (Snapshot) throws -> DataRollbackPlan {
        try requireDataLevel()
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

    private func requireDataLevel() throws(Refusal) {
        guard !api.proposer.reaches(level: CommandLevel.folders) else { return }
        throw Refusal(
            .invalid, "not all managers can save and restore the data of releases. Upgrade all managers first")
    }

    /// A first release has nothing to return to, and a rollback must not wait for a backup.
    private func dataStep(of spec: ReleaseSpec, isRollback: Bool, in snapshot: Snapshot) throws -> ReleaseDataStep {
        guard !isRollback, spec.changesImage, !snapshot.releases(of: stack).isEmpty else { return .none }
        if spec.stack.savesData == true { try requireDataLevel() }
        return api.proposer.reaches(level: CommandLevel.folders) ? .save : .none
    }

    private func composeFile() throws -> HTTPResponse {
        let release = try find(request.capture("number"))
        try api.view(for: request).check(.write, release)
        guard let text = try api.snapshot.spec(of: release).compose else {
            throw Refusal(.notFound, "this release was deployed from files, whose text the cluster does not keep")
        }
        return .text(text)
    }

    private func planText() async throws -> ReleasePlan {
        let text = try await request.decode(ComposeText.self, upTo: ComposeText.Limits.requestBytes)
        return try await ReleasePlan(of: text, as: stack, EngineClient(api, as: author), checkRights: checkRights)
    }

    private func planRollback() async throws -> ReleasePlan {
        let spec = try api.snapshot.rollback(to: try rollbackTarget())
        try checkRights(to: spec)
        return try await ReleasePlan(ofRollback: spec, EngineClient(api, as: author))
    }

    /// Checks a release as a whole, creates its secrets and configs, and stores it. `ReleaseLoop` does the rest.
    ///
    /// - Parameter planData: for a rollback with data.
    /// - Returns: 201 with the new release, or 200 with the newest one if that runs and nothing differs from it.
    private func add(_ given: ReleaseSpec, origin: Int?, _ planData: ((Snapshot) throws -> DataRollbackPlan)? = nil)
        async throws -> HTTPResponse
    {
        let engine = EngineClient(api, as: author)
        let lines = Mutex<[ReleaseProgress.Line]>([])
        var spec = given
        do {
            try given.validate(as: stack)
            try checkRights(to: given)
            try checkBasis(of: given, in: api.snapshot)
            _ = try Transaction.stored(given)
            let changes = try await StackCheck.passed(by: given, engine) { try given.changes(from: $0) }.changes
            if planData == nil, let newest = api.snapshot.releases(of: stack).last,
                try isSame(newest, as: given, changes)
            {
                return try .json(ReleaseProgress(newest))
            }
            spec.changed = changes.services.map(\.service.name)
            let rollout = StackRollout(spec, engine, clock: api.clock) { line in lines.withLock { $0.append(line) } }
            for file in changes.files {
                // Another deployment has just created the same content.
                do { try await rollout.create(file) } catch let error as EngineError where error.status == 409 {}
            }
        } catch let failure as Failure {
            throw HTTPError(.badRequest, failure.description.split(byte: "\n").joined(separator: ". "))
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
        let release = try await api.update { transaction in
            try AccessView(transaction.snapshot, for: request).checkOwner(of: stack, request)
            try checkBasis(of: spec, in: transaction.snapshot)
            let data =
                try planData.map { .restore(try $0(transaction.snapshot)) }
                ?? dataStep(of: spec, isRollback: origin != nil, in: transaction.snapshot)
            return try transaction.add(spec, by: author, origin: origin, data: data)
        }
        if spec.stack.savesData == true, origin == nil, release.data == nil,
            api.snapshot.backupConfiguration?.settings.isEnabled != true
        {
            let text =
                "x-martlet.save_data needs backups, which are off. Run 'clusterctl backup configure' before an image changes"
            lines.withLock { $0.append(.init(text, isWarning: true)) }
        }
        return try .json(ReleaseProgress(release, lines: lines.withLock { $0 }), status: .created)
    }

    private func checkBasis(of spec: ReleaseSpec, in snapshot: Snapshot) throws {
        let present = ReleaseSpec.Basis(
            snapshot.get(StackSettings.self, stack), newest: snapshot.releases(of: stack).last)
        guard spec.basis ?? present != present else { return }
        throw HTTPError(HTTPStatus(412), "the stack \(stack) was changed during this deployment. Try again")
    }

    private func isSame(_ release: StackRelease, as spec: ReleaseSpec, _ changes: StackChanges) throws -> Bool {
        try release.state == .done && changes.isEmpty && changes.unfinished.isEmpty
            && (!spec.prunes || changes.leftOver.isEmpty)
            && api.snapshot.spec(of: release).template == spec.template && release.source == spec.source
            && release.digest == spec.digest
    }

    /// Checks the rights that the trial of the changes does not: those to unchanged services, and to watch the tasks.
    private func checkRights(to spec: ReleaseSpec) throws {
        let view = try api.view(for: request)
        try view.checkOwner(of: stack, request)
        if let parent = view.snapshot.dataSource(ofPreview: stack) { try view.checkRight(toDataOf: parent, request) }
        if view.snapshot.releases(of: stack).isEmpty {
            try view.checkClaim(of: view.snapshot.get(StackSettings.self, stack))
        }
        for service in spec.stack.services { try view.check(.write, .service, with: service.spec.labels) }
        guard view.policy?.mayAllow(.read, .task) ?? true else {
            throw Refusal(
                .forbidden, "Permission denied: \(view.caller) lacks read of task, which a release needs")
        }
    }
}
