import APIClient
import Compose
import DockerAPI
import HTTP
import Model
import Platform
import Stacks

/// The client's part of a deployment: it checks a stack, builds its images, sends it as a release and shows the progress.
struct StackDeployment {
    private let draft: ReleaseSpec
    /// With the options of `ConvergenceWait`.
    private let arguments: Arguments
    private let files: ProjectFiles.Choice
    /// Whether images are built although they exist.
    var buildsAll = false
    /// Whether all images are built, on a worker if there is one.
    var buildsOnWorker = false
    /// Whether the stack is a preview with a copy of data.
    var getsData = false
    /// Whether all tags are looked up again.
    var refreshesImages = false
    /// `X-Registry-Auth` by registry. They take the place of the user's own logins.
    var logins: [String: String] = [:]
    /// Makes the stack again once the ports that its built image exposes are known; nil keeps it.
    var withExposedPorts: (([UInt16]) throws -> Stack)?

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
            await HealthConditions.warn(stack, session)
            if release.source == nil, check.state.releases?.last?.source != nil {
                session.console.warn(of: [
                    "\(stack.name) was deployed from git. Until its next push, it lacks the route and the labels that a push adds"
                ])
            }
            if release.template == nil, let template = check.state.releases?.last?.template {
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
            if let progress = try await send(release, check.state, session) {
                let hasChanges = !check.changes.isEmpty || (release.prunes && !check.changes.leftOver.isEmpty)
                try await ReleaseFollower(arguments, session).follow(
                    progress, saysResult: hasChanges || release.source != nil)
            } else {
                try await rollOut(release, from: check.state, session)
            }
            await AnonymousVolumeWarnings.warnOfNewVolumes(check.changes, before: volumes, session)
            try await conclude(check, session)
        }
    }

    /// Checks the stack, builds its images and sends its files, and checks it again with them.
    private func prepare(_ session: Session) async throws -> (ReleaseSpec, StackCheck) {
        var release = draft
        try await release.stack.keepUpdatedImages(session.engine)
        release.logins = await session.logins(for: release.stack)
        for image in release.stack.services.map(\.spec.pinnedImage) {
            if let login = logins[RegistryName.of(image: image.name)] { release.logins[image.familiarName] = login }
        }
        let layers = try await ProjectFiles(in: &release.stack, files, getsData: getsData, session)
        // Problems with the cluster are told before anything is built.
        var check = try await StackCheck.passed(by: release, session.engine) { [stack = release.stack] state in
            let changes = try StackChanges(stack, from: state) { _ in refreshesImages }
            StackChangesView.warn(stack, changes, session)
            await AnonymousVolumeWarnings.warnOfRenames(changes, session)
            return changes
        }
        var (built, digests, outdated) = (Set<String>(), [String: String](), Set<String>())
        if stack.services.contains(where: { $0.build != nil }) || !layers.isComplete {
            if buildsOnWorker {
                let result = try await WorkerBuilds.run(stack, logins: logins, session)
                release.stack = try withExposedPorts?(result.exposedPorts) ?? release.stack
                digests = result.digests
                built = Set(digests.keys)
            } else {
                built = try await StackBuilds.run(stack, check.state, all: buildsAll, session)
            }
            try await layers.send(for: &release.stack, session)
            // Builds take a while, in which the cluster may have changed.
            check = try await StackCheck.passed(by: release, session.engine) { [stack = release.stack] state in
                outdated = try await self.outdated(in: state, built: built, digests: digests, session)
                return try StackChanges(stack, from: state, built: built) {
                    refreshesImages || outdated.contains($0.key)
                }
            }
        }
        release.note(check.changes, built: built, digests: digests) { refreshesImages || outdated.contains($0.key) }
        return (release, check)
    }

    /// The services that do not run the newest build of their image, by their names in the files.
    private func outdated(
        in state: StackState, built: Set<String>, digests: [String: String], _ session: Session
    ) async throws -> Set<String> {
        if buildsOnWorker { return WorkerBuilds.outdated(stack, state, digests: digests) }
        let outdated = try await StackBuilds.outdated(stack, state, built: built, session)
        return buildsAll ? outdated : outdated.union(await StackBuilds.leftBehind(stack, state, session))
    }

    /// - Returns: nil if the managers have a version without releases.
    private func send(_ release: ReleaseSpec, _ state: StackState, _ session: Session) async throws -> ReleaseProgress?
    {
        guard state.releases != nil else {
            guard stack.savesData != true else {
                throw Failure(
                    "x-martlet.save_data needs managers that keep releases", hint: "Upgrade all managers first.")
            }
            if stack.rollsBack {
                session.console.warn(of: ["a failure is not rolled back until all managers support releases"])
            }
            return nil
        }
        return try await session.engine.fetch(
            ReleaseProgress.self, EngineClient.releases(of: stack.name), method: .post, json: release)
    }

    /// Does the work of the leader, for managers before version 0.3.0.
    private func rollOut(_ release: ReleaseSpec, from state: StackState, _ session: Session) async throws {
        let (console, isQuiet) = (session.console, arguments.flag("quiet"))
        var rollout = StackRollout(release, session.engine, clock: SystemTime()) { console.print($0, isQuiet: isQuiet) }
        try await ConvergenceWait.run(try await rollout.run(), of: stack.name, arguments, in: session)
        let known = Set((state.secrets + state.configs).map(\.id))
        try await rollout.removeOutdatedFiles { known.contains($0.id) }
    }

    private func conclude(_ check: StackCheck, _ session: Session) async throws {
        await AnonymousVolumeWarnings.warnOfBindings(check.changes, session)
        if check.state.services(of: stack.name).isEmpty { await remindOfBackups(session) }
        let paused = try await stillPaused(check.state.services(of: stack.name), session)
        // Otherwise the wait has reported them.
        if arguments.flag("detach") { try report(paused, session) }
        if check.changes.isEmpty, check.changes.leftOver.isEmpty, paused.isEmpty {
            session.console.line("\(stack.name) is up to date")
        }
    }

    /// Says at the first deployment of a stack with data that the cluster makes no backups.
    private func remindOfBackups(_ session: Session) async {
        let mayHaveData = stack.services.contains { service in
            service.spec.taskTemplate.containerSpec?.mounts?.contains {
                $0.readOnly != true && ($0.localVolumeName ?? $0.folder) != nil
            } == true
        }
        guard mayHaveData, (try? await session.backups())?.unsavedPlaces != nil else { return }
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
