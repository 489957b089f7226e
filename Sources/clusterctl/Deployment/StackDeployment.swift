import APIClient
import Compose
import DockerAPI
import HTTP
import Model
import Platform
import Stacks

/// The client's part of a deployment: it checks a stack, builds its images, sends it as a release and shows the progress.
struct StackDeployment {
    var draft: ReleaseSpec
    /// The command's arguments, with `--yes` and the options of `ConvergenceWait`.
    private let arguments: Arguments
    private let files: ProjectFiles.Choice
    /// Whether images are built although they exist.
    var buildsAll = false
    /// Whether images are built if their sources have changed.
    var buildsChanged = false
    /// Whether all images are built, on a worker if there is one.
    var buildsOnWorker = false
    /// Whether the stack is a preview with a copy of data.
    var getsData = false
    /// Whether all tags are looked up again.
    var refreshesImages = false
    /// `X-Registry-Auth` by registry. They take the place of the user's own logins.
    var logins: [String: String] = [:]
    /// Makes the definition again once the ports that its built image exposes are known; nil keeps it.
    var withExposedPorts: (([UInt16]) throws -> StackDefinition)?
    /// The digests of newer builds that services are to get, by the names of the services.
    var newerBuilds: [String: String] = [:]
    /// The digests that new services are to get, by the names of their images.
    var knownDigests: [String: String] = [:]
    /// The running services for which `askingRegistries` got no answer.
    var unanswered: [Service] = []
    /// The request of `--renew-anon-volumes`.
    var renewal: VolumeRenewal?
    /// Whether the user has seen the plan and agreed to it.
    var isAgreed = false

    static let unsupportedOption = Syntax.Option.flag(
        "ignore-unsupported",
        "Accept a new stack without its fixed addresses, macvlan networks and references to other containers")

    private var stack: Stack { draft.stack }

    init(_ draft: ReleaseSpec, files: ProjectFiles.Choice, _ arguments: Arguments) {
        self.files = files
        self.draft = draft
        self.arguments = arguments
    }

    func run(in session: Session) async throws {
        try await MissingImageWarnings.deferring(arguments, session) { session in
            var session = session
            // Managers repeat a warning about an image for each service that uses it.
            session.console = session.console.withoutRepeatedWarnings
            let (release, check) = try await prepare(session)
            if release.source == nil, check.state.releases?.basis?.source != nil {
                session.console.warn(of: [
                    "\(stack.name) was deployed from git. Until its next push, it lacks the route and the labels that a push adds"
                ])
            }
            if release.template == nil, let template = check.state.releases?.basis?.template {
                session.console.warn(of: [
                    "\(stack.name) no longer follows the template \(template), and 'app upgrade' will refuse it"
                ])
            }
            if !buildsOnWorker { await StackFolders.create(for: release.stack, session) }
            for name in check.changes.leftOver.compactMap(\.name) where !release.prunes {
                session.console.warn("\(name) is not in the files any more. Use --prune to remove it")
            }
            let isUpdate = check.changes.services.contains { $0.existing != nil }
            let volumes = isUpdate ? await AnonymousVolumeWarnings.volumes(session) : []
            let hasChanges = !check.changes.isEmpty || (release.prunes && !check.changes.leftOver.isEmpty)
            try await ReleaseFollower(arguments, session).follow(
                try await send(release, session), saysResult: hasChanges || release.source != nil)
            await AnonymousVolumeWarnings.warnOfNewVolumes(check.changes, before: volumes, session)
            try await conclude(release.stack, check, session)
        }
    }

    /// Has the managers check the stack, and prints what `run` would do.
    ///
    /// - Returns: whether it would change anything.
    @discardableResult
    func plan(in session: Session) async throws -> Bool {
        let (defined, layers) = try await withLoginsAndFiles(session)
        let records = BuildRecords(of: defined.stack)
        let continuation = try await session.engine.continuation(of: defined)
        var release = continuation.release
        session.console.warn(of: continuation.notes)
        for hazard in continuation.hazards + LFSPointer.hazards(of: records.pointers + layers.pointers) {
            session.console.line(Hazards.mark + hazard)
        }
        let state = try await StackState.load(session.engine, of: stack.name)
        let behind = await StackBuilds.leftBehind(release.stack, state, session)
        let changes = try await askingRegistries(continuation, session).changes(
            of: &release, from: state, outdated: behind.keys)
        await warn(of: release.stack, changes, continuation, session)
        var builds = try await StackBuilds.missing(release.stack, state, session)
        if buildsChanged {
            let due = buildsAll ? stack.orderedBuilds.map(\.build) : records.changed
            for build in due where !builds.contains(where: { $0.image == build.image }) { builds.append(build) }
        }
        for (build, omission) in records.outdated(besides: Set(builds.flatMap(\.names))) {
            if buildsOnWorker { builds.append(build) } else { release.stack.omissions.append(omission) }
        }
        release.stack.omissions += behind.omissions
        release.stack.omissions += await OutdatedVolumes.omissions(
            of: release.stack, renews: renewal != nil, session.engine)
        return try await StackChangesView.show(
            StackCheck(release, changes, from: state, session.engine), of: release, builds: builds, session)
    }

    private func withLoginsAndFiles(_ session: Session) async throws -> (release: ReleaseSpec, layers: ProjectFiles) {
        var release = draft
        if arguments.flag("ignore-unsupported") { release.stack.ignoresUnsupported = true }
        release.logins.merge(await session.logins(for: stack)) { _, own in own }
        release.use(logins: logins)
        try await addRecords(to: &release.stack, session)
        let layers = try await ProjectFiles(in: &release.stack, files, getsData: getsData, session)
        return (release, layers)
    }

    /// Adds the labels of `Stack.keepRecords`, and the request for new anonymous volumes.
    private func addRecords(to stack: inout Stack, _ session: Session) async throws {
        let present = try await session.engine.services(inStack: stack.name).map(\.spec)
        stack.keepRecords(of: present)
        if !draft.isEdit { try await BuildRecords.takeFromFailedReleases(for: &stack, besides: present, session) }
        await renewal?.apply(to: &stack, session)
    }

    /// Compares a release with the cluster, and notes its images in it.
    ///
    /// - Parameter outdated: the services that do not run the newest build of their image, by their names in the files.
    private func changes(
        of release: inout ReleaseSpec, from state: StackState, outdated: Set<String> = [], built: Set<String> = [],
        digests: [String: String] = [:]
    ) throws -> StackChanges {
        // A newer build is that of the image which the service has now.
        let builds = newerBuilds.filter { name, _ in
            let image = release.stack.services.first { $0.name == name }?.spec.pinnedImage.familiarName
            return state.services.first { $0.name == name }?.spec.pinnedImage.familiarName == image
        }
        release.take(builds: builds)
        let isRefreshed = { (service: StackService) in
            refreshesImages || outdated.contains(service.key) || builds[service.name] != nil
                || unanswered.contains { $0.name == service.name }
        }
        var state = state
        state.failed.formUnion(release.dueReruns(in: state))
        let changes = try StackChanges(release.stackToWrite, from: state, built: built, resolvesImages: isRefreshed)
            .sparing(release.spared)
        release.note(changes, built: built, digests: knownDigests.merging(digests) { $1 }, isRefreshed: isRefreshed)
        return try noting(builds, in: &release, changes, from: state)
    }

    private func warn(of stack: Stack, _ changes: StackChanges, _ continuation: Continuation, _ session: Session) async
    {
        session.console.warn(
            of: Notice.summary(of: stack.notices) + changes.warnings + continuation.release.keptProtections)
        session.console.warn(
            of: continuation.setBack.map {
                "a manual change is set back: \($0). 'clusterctl stack edit' keeps changes"
            })
        await HealthConditions.warn(stack, session)
        await AnonymousVolumeWarnings.warnOfRenames(changes, session)
    }

    /// Checks the stack, builds its images and sends its files, and checks it again with them.
    private func prepare(_ session: Session) async throws -> (ReleaseSpec, StackCheck) {
        var (defined, layers) = try await withLoginsAndFiles(session)
        // Problems with the cluster are told before anything is built.
        let first = try await session.engine.continuation(of: defined)
        let records = BuildRecords(of: defined.stack)
        let hazards = first.hazards + LFSPointer.hazards(of: records.pointers + layers.pointers)
        session.console.warn(of: first.notes + hazards)
        var release = first.release
        let asked = await askingRegistries(first, session)
        var check = try await StackCheck.passed(by: release, session.engine) { state in
            let changes = try asked.changes(of: &release, from: state)
            await warn(of: release.stack, changes, first, session)
            return changes
        }
        if !isAgreed { try await Hazards.confirm(hazards, arguments, session) }
        guard stack.services.contains(where: { $0.build != nil }) || !layers.isComplete else { return (release, check) }
        var (built, digests) = (Set<String>(), [String: String]())
        if buildsOnWorker {
            let result = try await WorkerBuilds.run(stack, logins: logins, session)
            if let again = try withExposedPorts?(result.exposedPorts).release(prunes: true) {
                defined.stack = again.stack
                defined.sourceContent = again.sourceContent
                try await addRecords(to: &defined.stack, session)
            }
            digests = result.digests
            built = Set(digests.keys)
        } else {
            built = try await StackBuilds.run(
                stack, check.state, all: buildsAll, changed: buildsChanged ? records.changed : [], session)
        }
        try records.record(built, in: &defined.stack)
        try await layers.send(for: &defined.stack, session)
        // Builds take a while, in which the cluster may have changed.
        release = try await session.engine.continuation(of: defined).release
        var omissions: [Omission] = []
        check = try await StackCheck.passed(by: release, session.engine) { state in
            let outdated = try await outdated(in: state, built: built, digests: digests, session)
            omissions = outdated.omissions
            return try asked.changes(of: &release, from: state, outdated: outdated.keys, built: built, digests: digests)
        }
        release.stack.omissions += records.outdated(besides: built).map(\.omission) + omissions
        return (release, check)
    }

    /// The services that do not run the newest build of their image, by their names in the files.
    private func outdated(
        in state: StackState, built: Set<String>, digests: [String: String], _ session: Session
    ) async throws -> (keys: Set<String>, omissions: [Omission]) {
        if buildsOnWorker { return (WorkerBuilds.outdated(stack, state, digests: digests), []) }
        let outdated = try await StackBuilds.outdated(stack, state, built: built, session)
        if buildsAll { return (outdated, []) }
        let behind = await StackBuilds.leftBehind(stack, state, session)
        return (outdated.union(behind.keys), behind.omissions)
    }

    private func send(_ release: ReleaseSpec, _ session: Session) async throws -> ReleaseProgress {
        do {
            return try await session.engine.fetch(
                ReleaseProgress.self, EngineClient.releases(of: stack.name), method: .post, json: release)
        } catch let error as EngineError where error.status == 412 {
            // The result of an edit decides which override the caller's next attempt has.
            if let newest = try? await session.engine.releases(of: stack.name).last, newest.isUnderWay,
                (try? await session.engine.spec(of: newest))?.keepsChanges == true
            {
                try await session.awaitReleases(of: stack.name, arguments)
            }
            throw error
        }
    }

    private func conclude(_ deployed: Stack, _ check: StackCheck, _ session: Session) async throws {
        var deployed = deployed
        deployed.omissions += await OutdatedVolumes.omissions(of: deployed, session.engine)
        session.console.warn(of: deployed.omissionWarnings)
        await AnonymousVolumeWarnings.warnOfBindings(check.changes, session)
        if check.state.services(of: stack.name).isEmpty { await remindOfBackups(session) }
        let paused = try await stillPaused(check.state.services(of: stack.name), session)
        // Otherwise the wait has reported them.
        if arguments.flag("detach") { try report(paused, session) }
        if check.changes.isEmpty, check.changes.leftOver.isEmpty, paused.isEmpty {
            session.console.line(deployed.unchangedSummary)
        }
    }

    /// Says at the first deployment of a stack with data that the cluster makes no backups.
    private func remindOfBackups(_ session: Session) async {
        let mayHaveData = stack.services.contains { service in
            service.spec.taskTemplate.containerSpec?.mounts?.contains {
                $0.readOnly != true && ($0.localVolumeName ?? $0.folder) != nil
            } == true
        }
        guard mayHaveData, stack.production == nil, (try? await session.backups())?.unsavedPlaces != nil else { return }
        session.console.line(
            "Note: \(stack.name) keeps data, and the cluster makes no backups. \(BackupConfigure.reminder)")
    }

    /// The services whose update was paused before this deployment, and which it has not resumed.
    private func stillPaused(_ before: [Service], _ session: Session) async throws -> [Service] {
        let paused = before.filter { service in
            service.isPaused && stack.services.contains { $0.spec.name == service.name }
        }
        guard !paused.isEmpty else { return [] }
        let present = try await session.engine.fetch([Service].self, ["services"])
        return paused.filter { old in present.contains { $0.id == old.id && $0.updateStatus == old.updateStatus } }
    }

    /// - Throws: `Failure` if an update is paused after a failure.
    private func report(_ paused: [Service], _ session: Session) throws {
        var failures: [String] = []
        for service in paused {
            guard let text = service.updateText else { continue }
            if service.updateStatus?.awaitsPromotion == true {
                session.console.line(text)
            } else {
                failures.append(text)
            }
        }
        guard !failures.isEmpty else { return }
        throw Failure(
            (["\(stack.name) is not fully deployed"] + failures).joined(separator: "\n  "),
            hint: "Run 'clusterctl stack ps \(stack.name) --all --no-trunc' to see why tasks failed.")
    }
}

extension Session {
    /// The user's logins at the registries of a stack's images, as `ReleaseSpec.logins` has them.
    func logins(for stack: Stack) async -> [String: String] {
        var byRegistry: [String: String?] = [:]
        var logins: [String: String] = [:]
        for spec in stack.services.map(\.spec) {
            let registry = RegistryName.of(image: spec.pinnedImage.name)
            if byRegistry[registry] == nil {
                byRegistry[registry] = .some(await spec.imageLogin(self)["X-Registry-Auth"])
            }
            logins[spec.pinnedImage.familiarName] = byRegistry[registry] ?? nil
        }
        return logins
    }
}
