import APIClient
import Backups
import Compose
import ControlAPI
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store
import Synchronization

/// Makes the releases that callers ask for: it checks one as a whole, creates its secrets and configs, and stores it with its source.
/// `ReleaseLoop` does the rest.
struct ReleaseWriter: Sendable {
    let api: ClusterAPI
    let request: HTTPRequest
    let stack: String

    /// - Parameter request: with the name of the stack.
    init(_ api: ClusterAPI, _ request: HTTPRequest) throws {
        self.api = api
        self.request = request
        stack = try request.capture("name")
    }

    /// A client with the caller's rights.
    var engine: EngineClient { EngineClient(api, as: author) }

    private var author: ReleaseAuthor {
        ReleaseAuthor(name: request.headers[CallerName.field], tokenID: request.headers[AccessToken.callerField])
    }

    /// - Parameters:
    ///   - origin: for a rollback, the release that it returns to.
    ///   - record: for a stack that comes back from a backup.
    ///   - planData: for a rollback with data.
    /// - Returns: 201 with the new release, or 200 with the newest one if that runs and nothing differs from it.
    func add(
        _ given: ReleaseSpec, origin: Int?, record: StackSettings? = nil,
        _ planData: ((Snapshot) throws -> DataRollbackPlan)? = nil
    ) async throws -> HTTPResponse {
        var spec = given
        var lines: [ReleaseProgress.Line] = []
        try await Self.answering {
            try given.validate(as: stack)
            try checkRights(to: given)
            if origin == nil { try continueBasis(in: &spec) } else { try await checkImages(ofRollback: spec) }
            try checkBasis(of: spec, isRollback: origin != nil, in: api.snapshot)
        }
        let check = try await check(spec, returnsData: planData != nil)
        let changes = check.changes
        spec.changed = changes.services.map(\.service.name)
        if spec.keepsChanges == true, let basis = try api.snapshot.basis(of: stack) {
            spec.noteReplacedSpecs(in: check.state, after: basis.spec)
            spec.incomplete = basis.incompleteRelease(after: spec)
        }
        lines += try await SourceRelay(api: api).keepSource(of: &spec).map {
            .init($0, isWarning: true)
        }
        _ = try Transaction.stored(spec)
        if planData == nil, let newest = api.snapshot.releases(of: stack).last, try isSame(newest, as: spec, changes) {
            try await api.update { transaction in
                try checkBasis(of: spec, isRollback: origin != nil, in: transaction.snapshot)
                try transaction.renewDefinition(of: newest, by: spec)
            }
            return try .json(ReleaseProgress(newest, lines: lines))
        }
        lines += try await create(changes.files, of: spec)
        let images = await ImageClaims(api: api, view: try api.view(for: request)).ofRelease(spec)
        let (release, grants) = try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            try view.checkOwner(of: stack)
            try checkBasis(of: spec, isRollback: origin != nil, in: transaction.snapshot)
            if var record {
                record.version = transaction.get(StackSettings.self, stack)?.version ?? ObjectVersion()
                record.grantedNetworks = transaction.get(StackSettings.self, stack)?.grantedNetworks
                // Its volumes may have got production's data since the backup.
                record.staging = transaction.get(StackSettings.self, stack)?.staging ?? record.staging
                try transaction.put(record)
            }
            if record?.owner == nil {
                try transaction.found(stack: stack, for: view.owner(ofStackWith: spec.stack.services[0].spec.labels))
            }
            for image in images where transaction.get(ImageOwner.self, image.id) == nil { try transaction.put(image) }
            let data =
                try planData.map { .restore(try $0(transaction.snapshot)) }
                ?? dataStep(of: spec, isRollback: origin != nil, in: transaction.snapshot)
            let grants = view.notesOnGrants(of: spec)
            return (try transaction.add(spec, by: author, origin: origin, data: data), grants)
        }
        lines += grants.map { .init($0) }
        let warnings = (release.hazards ?? []) + warnings(about: release, spec)
        return try .json(
            ReleaseProgress(release, lines: warnings.map { .init($0, isWarning: true) } + lines), status: .created)
    }

    /// Has the changes of a release tried on a copy of the state.
    func check(_ spec: ReleaseSpec, returnsData: Bool = false) async throws -> StackCheck {
        try await Self.answering {
            try await StackCheck.passed(by: spec, engine, returnsData: returnsData) { try spec.changes(from: $0) }
        }
    }

    /// Turns the errors of the code that clients share into answers of the API.
    static func answering<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch let failure as Failure {
            throw HTTPError(.badRequest, failure.description.split(byte: "\n").joined(separator: ". "))
        } catch let error as EngineError {
            throw HTTPError(HTTPStatus(error.status), error.message, reason: error.reason)
        }
    }

    private func create(_ files: [StackFile], of spec: ReleaseSpec) async throws -> [ReleaseProgress.Line] {
        let lines = Mutex<[ReleaseProgress.Line]>([])
        let rollout = StackRollout(spec, engine, clock: api.clock) { line in lines.withLock { $0.append(line) } }
        try await Self.answering {
            for file in files {
                // Another deployment has just created the same content.
                do { try await rollout.create(file) } catch let error as EngineError where error.status == 409 {}
            }
        }
        return lines.withLock { $0 }
    }

    /// Adds what the release in force has and clients cannot send. It also enforces the protections of routes.
    private func continueBasis(in spec: inout ReleaseSpec) throws {
        let snapshot = api.snapshot
        spec.restored = spec.restored ?? []
        spec.replacedSpecs = nil
        spec.incomplete = nil
        spec.renewal = spec.newRenewal(among: snapshot.services(of: stack))
        if let undo = spec.variableUndo, !mayApply(undo) { spec.variableUndo = nil }
        spec.knowsBasis = nil
        guard let basis = try snapshot.basis(of: stack) else { return }
        let former = basis.spec
        spec.avoidWithdrawnImages(since: basis, present: snapshot.services(of: stack))
        spec.enforceProtections(of: snapshot.services(of: stack), since: former)
        spec.restartDependents(ofNewImagesAmong: snapshot.services(of: stack))
        guard spec.keepsChanges == true else { return }
        spec.logins.merge(former.logins) { own, _ in own }
        spec.compose = former.compose
        guard spec.sourceContent == nil else { return }
        spec.keptSource = former.keptSource
        spec.override = former.override
        spec.variableUse = former.variableUse
    }

    /// Whether the caller could store the restored variables now. The leader checks no rights when the release fails.
    private func mayApply(_ undo: VariableUndo) -> Bool {
        var trial = Transaction(api.snapshot, at: api.now())
        guard let restored = trial.snapshot.settings(of: stack, after: undo) else { return false }
        return (try? StackSettingsRoutes.store(restored, request, api, in: &trial)) != nil
    }

    private func warnings(about release: StackRelease, _ spec: ReleaseSpec) -> [String] {
        var warnings: [String] = []
        let snapshot = api.snapshot
        if spec.stack.savesData == true, release.origin == release.number, release.data == nil,
            snapshot.backupConfiguration?.settings.isEnabled != true
        {
            warnings.append(
                "x-martlet.save_data needs backups, which are off. Run 'clusterctl backup configure' before an image changes or a migration runs"
            )
        }
        if let team = snapshot.get(StackSettings.self, stack)?.owner?.team, team.labels[StackLabel.name] == nil,
            !spec.stack.services.contains(where: { team.owns($0.spec.labels) })
        {
            warnings.append(
                "\(stack) belongs to \(team), but no service has that label. 'clusterctl stack configure \(stack) --owner' changes the owner"
            )
        }
        return warnings
    }

    /// A first release has nothing to return to, and a rollback must not wait for a backup.
    private func dataStep(of spec: ReleaseSpec, isRollback: Bool, in snapshot: Snapshot) throws -> ReleaseDataStep {
        guard !isRollback, let previous = snapshot.releases(of: stack).last else { return .none }
        let oneTime = snapshot.oneTimeServices(of: stack)
        return spec.changesImage || oneTime.runsAny(in: spec, after: previous) ? .save : .none
    }

    private func checkBasis(of spec: ReleaseSpec, isRollback: Bool, in snapshot: Snapshot) throws {
        let present = ReleaseSpec.Basis(
            snapshot.get(StackSettings.self, stack), newest: snapshot.releases(of: stack).last)
        let override = isRollback ? nil : try snapshot.override(of: stack)
        if let override, !override.isEmpty, spec.override == nil {
            throw Refusal(.invalid, "the stack \(stack) has an override, which this release would drop")
        }
        if !isRollback, try snapshot.isEditingOverride(of: stack) {
            throw HTTPError(
                HTTPStatus(412), "an edit of the stack \(stack) is being rolled out. Try again when it has finished")
        }
        // The variables of a removed stack go with its volumes, which may happen while its files are read again.
        let variables = snapshot.get(StackSettings.self, stack)?.variables ?? [:]
        let lacksVariables =
            spec.sourceContent != nil && variables.isEmpty && snapshot.releases(of: stack).isEmpty
            && spec.variableUse?.pending(among: variables).isEmpty == false
        guard
            lacksVariables || spec.basis ?? present != present
                || spec.override?.revision ?? .max < override?.revision ?? 0
        else {
            return
        }
        throw HTTPError(HTTPStatus(412), "the stack \(stack) was changed during this deployment. Try again")
    }

    private func isSame(_ release: StackRelease, as spec: ReleaseSpec, _ changes: StackChanges) throws -> Bool {
        let former = try api.snapshot.spec(of: release)
        return try release.state == .done && changes.isEmpty && changes.unfinished.isEmpty
            && (!spec.prunes || changes.leftOver.isEmpty)
            && former.template?.summary == spec.template?.summary && release.source == spec.source
            && release.digest == spec.digest && former.unresolved == spec.unresolved
            && release.incomplete == spec.incomplete && (spec.checkout == nil || release.checkout == spec.checkout)
            // An edit without effect is a release too. Otherwise a concurrent edit would not notice it.
            && former.override?.revision ?? 0 >= spec.override?.revision ?? 0
            && api.snapshot.lastingAuthor(of: release) != nil
    }

    /// Refuses a rollback to images that are neither on a node nor in their registry.
    func checkImages(ofRollback spec: ReleaseSpec) async throws {
        guard let registries = api.feature(ReleaseFeature.self).registries else { return }
        let running = Set(api.snapshot.services(of: stack).compactMap(\.spec.pinnedImage.digest))
        let services = spec.stack.services.filter { !spec.spared.contains($0.name) }
        let images = Set(services.compactMap { spec.images[$0.name]?.name }).sorted().map { PinnedImage($0) }
        let held = await api.operations.lookUpImages(named: "", digests: Set(images.compactMap(\.digest))).byDigest
        for image in images {
            guard let digest = image.digest, !running.contains(digest),
                !held.contains(where: { $0.has(digest: digest) })
            else { continue }
            let login = spec.logins[image.familiarName].flatMap { RegistryCredentials(headerValue: $0) }
            do {
                _ = try await withTimeLimit(.seconds(20), on: api.clock) {
                    try await registries.digest(image.description, login)
                }
            } catch {
                throw Refusal(
                    .invalid,
                    "the rollback needs the \(image.name) of that release, which no node that is up has, and its registry does not provide. "
                        + "Nothing was changed. Start the node that has it, or choose another release")
            }
        }
    }

    /// Checks the rights that the trial of the changes does not: those to unchanged services, and to watch the tasks.
    func checkRights(to spec: ReleaseSpec) throws {
        let view = try api.view(for: request)
        try view.checkOwner(of: stack)
        if let parent = view.snapshot.dataSource(of: stack) { try view.checkRight(toDataOf: parent) }
        if view.snapshot.releases(of: stack).isEmpty {
            try view.checkClaim(of: view.snapshot.get(StackSettings.self, stack))
            try view.checkClaim(ofServicesIn: spec.stack)
            try StackKeyRules.checkExistingKeys(of: .stack(stack), in: view)
        }
        for service in spec.stack.services { try view.check(.write, .service, with: service.spec.labels) }
        guard view.policy?.mayAllow(.read, .task) ?? true else {
            throw Refusal(
                .forbidden,
                "Permission denied: \(view.caller) lacks read permission on task, which is needed to deploy a stack")
        }
    }
}

extension Transaction {
    /// Gives the release that runs another source or override that has the same result.
    fileprivate mutating func renewDefinition(of release: StackRelease, by spec: ReleaseSpec) throws {
        guard snapshot.releases(of: release.stack).last == release, var content = get(ReleaseContent.self, release.id)
        else { return }
        var renewed = try snapshot.spec(of: release)
        renewed.takeDefinition(of: spec)
        renewed.stack.files = spec.stack.files
        guard case let bytes = try Self.stored(renewed), bytes != content.spec.bytes else { return }
        content.spec = Base64Bytes(bytes)
        try put(content)
        var changed = release
        changed.sourceID = spec.keptSource?.id
        if changed != release { try put(changed) }
    }
}
