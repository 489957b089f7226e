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

    /// - Parameter variables: those that the commit may read.
    func run(_ source: StackRelease.Source, _ settings: PushSettings, variables: [String: StackSettings.Variable])
        async throws
    {
        let parent = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        let folder = "\(parent)/clusterctl-\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        defer { try? Files.remove(folder) }
        let checkout = try await Checkout(source.commit, with: git, in: folder)
        session.console.warn(
            of: checkout.submodules.prefix(5).map { "the submodule \($0) is empty: git does not push its files" })
        let project = try PushedProject(checkout, settings: settings, variables: variables)
        if let (language, dockerfile) = project.written {
            session.console.line("The repository has no Dockerfile. This one is used for \(language.rawValue):")
            for line in dockerfile.split(byte: "\n") { session.console.line("    \(line)") }
        }
        var release = ReleaseSpec(project.stack, prunes: true)
        (release.source, release.reason) = (source, reason)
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
