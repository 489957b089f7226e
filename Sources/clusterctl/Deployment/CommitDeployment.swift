import APIClient
import Compose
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
    /// See `ReleaseSpec.keepsChanges`.
    var keepsChanges = false
    /// See `ReleaseSpec.variableUndo`.
    var variableUndo: VariableUndo?
    /// The command's options that `Hazards` reads.
    var arguments = Arguments(path: [])

    /// Deploys a commit, and begins again if the stack gets another release or other variables during the builds, or if the
    /// release fails because its builder is lost.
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
            var settings = try await session.engine.settings(of: stack)
            var variables = settings.stack.variables
            let source = try await choose(releases, attempt > 1)
            if let preview = settings.stack.preview {
                let parent = try await session.engine.settings(of: preview.parent).stack
                variables = parent.variables(of: preview)
                settings.stack.folder = parent.folder
                settings.override = nil
                settings.stack.logins = parent.logins
                settings.stack.previewOptions = parent.previewOptions
                settings.parentServices = try await session.engine.services(inStack: preview.parent).map(\.spec)
                try checkApproval(of: source, in: preview, parent)
                if releases.current == nil { explainVariables(of: preview, parent) }
            }
            do {
                return try await TemporaryFolder.with {
                    try await deploy(source, settings, variables, releases, in: $0)
                }
            } catch let error as EngineError where error.status == 412 && attempt < Retry.attempts {
                session.console.line("\(stack) was changed during the build")
            } catch let error as EngineError where (502...504).contains(error.status) {
                throw Failure(error.plainMessage, hint: "Try again.", exitStatus: GitHost.interruptedStatus)
            } catch let failure as Failure where attempt == 1 {
                guard (try? await hasLostImage(of: source, in: stack, after: releases.last)) == true else {
                    throw failure
                }
                session.console.warn(Terminal.harmlessLines(failure.message))
                session.console.line("The builder was lost before another node had its image. Building again")
            }
        }
    }

    /// Whether the release of this deployment has failed, and no connected node has one of the images that were built for it.
    private func hasLostImage(of source: StackRelease.Source, in stack: String, after former: StackRelease?)
        async throws -> Bool
    {
        let release = try await session.engine.releases(of: stack).first { $0.number > former?.number ?? 0 }
        guard let release, release.source == source, release.state == .failed else { return false }
        for image in release.builtImages.map({ PinnedImage($0) }) where image.digest != nil {
            let found = try await session.engine.fetch(
                ImageLookup.self, ["cluster", "images", "lookup"],
                query: [("name", image.name), ("digest", image.digest)])
            if found.byDigest.isEmpty { return true }
        }
        return false
    }

    /// Refuses the commit of a pull request on a copy of the data, unless a user has approved it. The branch or the settings may have
    /// changed since the leader has looked at the pull request.
    private func checkApproval(
        of source: StackRelease.Source, in preview: StackSettings.Preview, _ parent: StackSettings
    ) throws {
        guard preview.hasData == true, reason == "follow", parent.upstream?.approved?[preview.branch] != source.commit
        else { return }
        throw Failure("the commit \(source.commit.prefix(12)) is not approved", exitStatus: GitHost.interruptedStatus)
    }

    /// Names the variables of a stack that its preview does not get.
    private func explainVariables(of preview: StackSettings.Preview, _ parent: StackSettings) {
        let given = parent.variables(of: preview)
        let lacking = parent.variables.keys.filter { given[$0] == nil }.sorted()
        if !lacking.isEmpty {
            session.console.line(
                "The preview lacks these variables of \(parent.id): \(lacking.joined(separator: ", ")). "
                    + "'clusterctl stack env set \(parent.id) --previews' sets separate values for previews")
        }
        guard preview.hasData == true, parent.previewOptions?.shared.isEmpty != false,
            parent.variables.contains(where: { $0.value.isSecret && given[$0.key]?.value != $0.value.value })
        else { return }
        session.console.warn(
            "The copied data keeps its passwords. 'clusterctl stack configure \(parent.id) --preview-share NAME' gives one to previews"
        )
    }

    /// Creates the preview of a branch or extends its time, and has `deploy` deploy the stack of that name.
    func withPreview(of branch: String, in parent: StackSettings, deploy: (String) async throws -> Void) async throws {
        let name = PreviewName.make(of: parent.id, branch: branch)
        let seconds = parent.previewSeconds ?? 0
        // The time counts from the end of the deployment, and must not be over during it.
        let keep = { (time: Duration) in
            try await session.engine.editSettings(of: name) { settings in
                settings.labels = parent.labels
                settings.preview = .init(parent: parent.id, branch: branch, expiresAt: session.now + time)
            }
        }
        do { _ = try await keep(.seconds(seconds + 3_600)) } catch let error as EngineError where error.status == 403 {
            throw Failure(
                "cannot create the preview \(name): \(error.plainMessage)",
                hint: parent.labels.isEmpty
                    ? "Previews need a token with a team's label, and that label from 'clusterctl stack configure \(parent.id) --label'."
                    : nil
            )
        } catch let error as EngineError where error.status == 409 {
            throw Failure(error.plainMessage, exitStatus: GitHost.interruptedStatus)
        }
        try await deploy(name)
        _ = try await keep(.seconds(seconds))
        session.console.line(
            "The preview \(name) is removed with its branch, or in \(DurationText.human(.seconds(seconds)).firstLowercased)"
        )
    }

    /// - Parameter variables: those that the commit may read.
    private func deploy(
        _ source: StackRelease.Source, _ settings: PushSettings, _ variables: [String: StackSettings.Variable],
        _ releases: [StackRelease], in folder: String
    ) async throws {
        let logins = settings.stack.logins ?? [:]
        let submodules = SubmoduleSource(settings.cluster, logins: logins, loop: git.loop)
        let checkout = try await Checkout(source.commit, with: git, in: folder, submodules: submodules)
        session.console.warn(of: Array(checkout.warnings.prefix(5)))
        let project: PushedProject
        do {
            project = try PushedProject(checkout, settings: settings, variables: variables, revision: source.commit)
        } catch let error
            as ComposeError
        {
            let stack = settings.stack.preview.map { "\($0.parent) --previews" } ?? settings.stack.id
            throw Failure(
                "\(error)",
                hint: error.missing != nil
                    ? "Provide a file that is not in git as a variable: 'clusterctl stack env set \(stack) --secret NAME'. A secret takes it with 'environment: NAME'."
                    : nil)
        }
        for reason in project.reasons { session.console.line(reason) }
        for name in project.replacedFiles {
            session.console.line(
                Terminal.harmless(
                    "\(name) is not in the repository. The \(variables.count) variables of 'clusterctl stack env' are used instead"
                ))
        }
        if let (language, dockerfile) = project.written {
            session.console.line("The repository has no Dockerfile. This one is used for \(language.rawValue):")
            for line in dockerfile.split(byte: "\n") { session.console.line("    \(line)") }
        }
        var release = project.definition.release(prunes: true)
        // A commit that has not worked yet is deployed as a whole, and so is one whose services a refresh has removed.
        if keepsChanges, releases.lastComplete != nil, releases.inForce?.source == source,
            settings.stack.staging?.isRefreshing != true
        {
            release.keepsChanges = true
        }
        release.variableUndo = variableUndo
        release.source = source
        release.reason = reason
        release.basis = ReleaseSpec.Basis(settings.stack, newest: releases.last)
        for index in release.stack.services.indices {
            if !usesCache { release.stack.services[index].build?.isWithoutCache = true }
            if pulls { release.stack.services[index].build?.pulls = true }
        }
        var deployment = StackDeployment(release, files: .all, arguments)
        (deployment.buildsOnWorker, deployment.refreshesImages) = (true, pulls)
        deployment.logins = logins
        deployment.getsData = settings.stack.dataSource != nil
        if project.needsExposedPorts {
            deployment.withExposedPorts = {
                try PushedProject(
                    checkout, settings: settings, variables: variables, revision: source.commit, exposedPorts: $0
                ).definition
            }
        }
        try await deployment.run(in: session)
        try await session.showAddresses(of: release.stack.name)
    }
}

extension Session {
    /// Prints the URLs of a stack's routes, or else its ports.
    func showAddresses(of stack: String) async throws {
        let services = try await StackServiceNames.load(stack, self).map(\.value)
        let names = Set(services.compactMap(\.name))
        let routes = ((try? await routes().value.routes) ?? []).filter {
            names.contains($0.service) && $0.redirect == nil
        }
        for url in Set(routes.map(\.url)).sorted() { console.line(Terminal.harmless(url)) }
        for service in services where routes.isEmpty && !service.portsText.isEmpty {
            console.line("\(service.name ?? "") has the ports \(service.portsText)")
        }
    }
}
