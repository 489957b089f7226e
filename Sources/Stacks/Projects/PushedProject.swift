import APIClient
package import Compose
package import Model
import Platform

/// The stack that a commit describes. The commit is input from outside, so nothing but its own files and the stack's variables is read.
package struct PushedProject {
    private static let composeFiles = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]

    package private(set) var stack: Stack
    /// The Dockerfile that Martlet has written; nil if the repository has its own.
    package private(set) var written: (language: Language, dockerfile: String)?

    /// - Parameter variables: those that the commit may read.
    /// - Throws: `Failure` or `ComposeError`.
    package init(_ checkout: Checkout, settings: PushSettings, variables: [String: StackSettings.Variable]) throws {
        let (name, isPreview) = (settings.stack.id, settings.stack.preview != nil)
        let host = settings.cluster.host(of: name)
        var sources = ProjectSources(folder: checkout.root, variable: { variables[$0]?.value }, read: checkout.read)
        var files: [String] = []
        if !Self.composeFiles.contains(where: checkout.has), variables["COMPOSE_FILE"] == nil {
            let project = try GeneratedProject(
                stack: name, variables: variables, host: host, baseImages: settings.cluster.baseImages,
                read: { try checkout.read("\(checkout.root)/\($0)", limit: $1) }, has: checkout.has)
            written = project.written
            // The program may have a .env of its own, in any format.
            sources.read = { path, _ in path == "\(checkout.root)/compose.yaml" ? Array(project.composeFile.utf8) : nil
            }
            files = ["compose.yaml"]
        }
        let project = try Project(Project.Request(files: files, name: name), from: sources)
        guard !project.services.isEmpty else {
            throw Failure("the Compose files have no services, or only those of profiles that are off")
        }
        stack = try Stack(name, of: project, from: sources)
        for service in stack.services { try Self.check(service, in: stack, checkout) }
        if isPreview { try stack.isolate(on: host) } else if let host { stack.addRoute(on: host) }
        stack.add(labels: settings.stack.labels)
        stack.rollsBack = true
    }

    /// Checks the paths that are not read through `ProjectSources`: those of mounts and builds.
    private static func check(_ service: StackService, in stack: Stack, _ checkout: Checkout) throws(ComposeError) {
        for mount in service.spec.taskTemplate.containerSpec?.mounts ?? [] where mount.type == .bind {
            guard let source = mount.source, stack.relativeSources[source] != nil, !checkout.contains(source) else {
                continue
            }
            let inside = source.after(bytes: checkout.root + "/")
            // Data is usually not in git. Its volume begins empty.
            if inside != nil, !Files.exists(source), stack.writes(to: source) { continue }
            throw ComposeError(
                "service \(service.key): the mount at \(mount.target): \(inside ?? "its source") is not in the repository",
                at: service.place(of: .mount(mount.target)))
        }
        guard let build = service.build else { return }
        let file = build.dockerfile.map { $0.hasPrefix(bytes: "/") ? $0 : "\(build.context)/\($0)" }
        guard checkout.contains(build.context), file.map(checkout.contains) ?? true else {
            throw ComposeError(
                "service \(service.key): the context and the Dockerfile of its build must exist in the repository",
                at: service.place)
        }
        guard build.secrets.isEmpty else {
            throw ComposeError(
                "service \(service.key): build.secrets is not supported in a pushed repository", at: service.place)
        }
    }
}
