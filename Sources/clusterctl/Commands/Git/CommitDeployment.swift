import APIClient
import Compose
import Glibc
import Model
import Platform
import Stacks

/// Checks out a commit, works out its stack and deploys it.
struct CommitDeployment {
    let git: Git
    let session: Session
    var reason = "push"
    var usesCache = true
    var pulls = false

    /// Deploys a commit, and begins again if the stack gets another release or other variables during the builds.
    ///
    /// - Parameter choose: returns the commit to deploy, given the stack's releases, or throws if these forbid the deployment.
    func run(
        as stack: String, choose: (_ releases: [StackRelease], _ isRepeated: Bool) async throws -> StackRelease.Source
    ) async throws {
        var hadReleases = false
        for attempt in 1...Retry.attempts {
            let releases = try await session.engine.releases(of: stack)
            guard !hadReleases || !releases.isEmpty else {
                throw Failure("the stack \(stack) was removed in the meantime")
            }
            hadReleases = !releases.isEmpty
            let settings = try await session.engine.settings(of: stack)
            var variables = settings.stack.variables
            if let parent = settings.stack.preview?.parent {
                variables = try await session.engine.settings(of: parent).stack.previewVariables
            }
            do {
                let basis = ReleaseSpec.Basis(settings.stack, newest: releases.last)
                return try await deploy(try await choose(releases, attempt > 1), settings, variables, basis)
            } catch let error as EngineError where error.status == 412 && attempt < Retry.attempts {
                session.console.line("\(stack) was changed during the build")
            }
        }
    }

    /// - Parameter variables: those that the commit may read.
    private func deploy(
        _ source: StackRelease.Source, _ settings: PushSettings, _ variables: [String: StackSettings.Variable],
        _ basis: ReleaseSpec.Basis
    ) async throws {
        let parent = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        let folder = "\(parent)/clusterctl-\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        defer { try? Files.remove(folder) }
        let checkout = try await Checkout(source.commit, with: git, in: folder)
        session.console.warn(
            of: checkout.submodules.prefix(5).map { "the submodule \($0) is empty: git does not push its files" })
        let project: PushedProject
        do { project = try PushedProject(checkout, settings: settings, variables: variables) } catch let error
            as ComposeError
        {
            let stack = settings.stack.preview.map { "\($0.parent) --previews" } ?? settings.stack.id
            throw Failure(
                "\(error)",
                hint: error.missing != nil
                    ? "What is not in git can be a variable: 'clusterctl stack env set \(stack) --secret NAME'. A secret takes it with 'environment: NAME'."
                    : nil)
        }
        if let (language, dockerfile) = project.written {
            session.console.line("The repository has no Dockerfile. This one is used for \(language.rawValue):")
            for line in dockerfile.split(byte: "\n") { session.console.line("    \(line)") }
        }
        var release = ReleaseSpec(project.stack, prunes: true)
        (release.source, release.reason, release.basis) = (source, reason, basis)
        for index in release.stack.services.indices {
            if !usesCache { release.stack.services[index].build?.isWithoutCache = true }
            if pulls { release.stack.services[index].build?.pulls = true }
        }
        var deployment = StackDeployment(release, files: .all, Arguments(path: []))
        (deployment.buildsOnWorker, deployment.refreshesImages) = (true, pulls)
        try await deployment.run(in: session)
        try await showAddresses(of: release.stack.name)
    }

    private func showAddresses(of stack: String) async throws {
        let services = try await StackServiceNames.load(stack, session).map(\.value)
        let names = Set(services.compactMap(\.name))
        let routes = ((try? await session.routes().value.routes) ?? []).filter {
            names.contains($0.service) && $0.redirect == nil
        }
        for url in Set(routes.map(\.url)).sorted() { session.console.line(Terminal.harmless(url)) }
        for service in services where routes.isEmpty && !service.portsText.isEmpty {
            session.console.line("\(service.name ?? "") has the ports \(service.portsText)")
        }
    }
}

extension [StackRelease] {
    /// The newest release that runs or is about to.
    var current: StackRelease? { last { $0.state == .done || $0.isUnderWay } }
}
