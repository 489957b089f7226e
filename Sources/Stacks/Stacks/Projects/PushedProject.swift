import APIClient
package import Compose
import Dockerfile
package import Model
import Platform

/// The stack that a commit describes. The commit is input from outside, so nothing but its own files and the stack's variables is read.
package struct PushedProject {
    private static let fileLimit = 2 << 20
    /// The names under which a repository may have its Compose file.
    package static let composeFiles = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]

    package private(set) var definition: StackDefinition
    /// The Dockerfile that Martlet has written; nil if the repository has its own.
    package private(set) var written: (language: Language, dockerfile: String)?
    /// Sentences that tell the user which kind of project was detected, and why.
    package private(set) var reasons: [String]

    /// Whether the stack's port may depend on the ports that its built image exposes.
    package private(set) var needsExposedPorts = false
    /// The names of the env files that the repository lacks, and whose place the stack's variables take.
    package private(set) var replacedFiles: [String] = []

    /// - Parameters:
    ///   - variables: those that the commit may read.
    ///   - revision: the commit; nil for a template.
    ///   - exposedPorts: see `needsExposedPorts`.
    ///   - buildsFromAddresses: whether the context of a build may be a git address.
    ///   - origins: see `ProjectSources.origins`.
    /// - Throws: `Failure` or `ComposeError`.
    package init(
        _ checkout: Checkout, settings: PushSettings, variables: [String: StackSettings.Variable],
        revision: String? = nil, exposedPorts: [UInt16] = [], buildsFromAddresses: Bool = false,
        origins: [Place: Place] = [:]
    ) throws {
        let (name, staging) = (settings.stack.id, settings.stack.staging)
        let host = staging.map(\.host) ?? settings.cluster.host(of: name)
        let tree = ProjectTree(checkout: checkout, path: checkout.root + (settings.stack.folder.map { "/" + $0 } ?? ""))
        guard checkout.contains(tree.path), Files.isDirectory(tree.path) else {
            throw Failure("the commit has no directory \(settings.stack.folder ?? "")")
        }
        var sources = ProjectSources(folder: tree.path, variable: { variables[$0]?.value }, read: checkout.read)
        sources.origins = origins
        var replaced: Set<String> = []
        sources.variablesInPlaceOf = { path in
            guard ProjectSources.isLocalEnvFile(path), let file = path.split(byte: "/").last else { return nil }
            replaced.insert(String(file))
            return variables.mapValues(\.value)
        }
        var files: [String] = []
        if variables["COMPOSE_FILE"] != nil {
            reasons = ["Detected a Compose project, because the stack has the variable COMPOSE_FILE"]
        } else if let file = Self.composeFiles.first(where: tree.has) {
            reasons = ["Detected a Compose project, because it has \(file)"]
        } else {
            let project = try GeneratedProject(
                tree, stack: name, variables: variables, host: host, baseImages: settings.cluster.baseImages,
                exposedPorts: exposedPorts)
            written = project.written
            reasons = project.reasons
            needsExposedPorts = written == nil
            // The program may have a .env of its own, in any format.
            sources.read = { path, limit in
                if Project.stagingFiles.contains(where: { path == "\(tree.path)/\($0)" }) {
                    return try checkout.read(path, limit: limit)
                }
                return path == "\(tree.path)/compose.yaml" ? Array(project.composeFile.utf8) : nil
            }
            files = ["compose.yaml"]
        }
        var request = Project.Request(files: files, name: name)
        request.isStaging = staging == nil ? nil : true
        let project = try Project(request, from: sources)
        guard !project.services.isEmpty else {
            throw Failure("the Compose files have no services, or only those of profiles that are off")
        }
        // No Compose file has asked for the secrets in such a file to be shown.
        sources.hiddenValues = variables.values.filter { $0.isHidden || $0.isSecret && !replaced.isEmpty }.map(\.value)
        replacedFiles = replaced.sorted()
        definition = try StackDefinition(name, of: project, from: sources, settings: settings, revision: revision)
        // A generated project gives all variables to its processes.
        if !files.isEmpty { definition.noteUse(of: variables.keys, andAll: true) }
        for (index, service) in stack.services.enumerated() {
            try Self.check(service, in: stack, checkout, buildsFromAddresses)
            guard let given = service.build else { continue }
            let (build, names) = try Self.build(given, of: service, with: variables, checkout)
            definition.stack.services[index].build = build
            definition.noteUse(of: names)
            for name in names {
                definition.stack.stagingBuilds?.variables.updateValue(variables[name]?.value, forKey: name)
            }
        }
        let preview = settings.stack.preview
        if let preview {
            try definition.stack.isolate(
                on: host, settings.proxy, settings.stack.previewOptions ?? .init(), parent: settings.parentServices,
                hasData: preview.hasData == true)
        }
        definition.stack.stagingBuilds?.readsAll = written != nil
        definition.complete(host: settings.stack.isolatedFrom == nil ? host : nil, labels: settings.stack.labels)
        definition.stack.rollsBack = true
    }

    package var stack: Stack { definition.stack }

    /// A build with the variables that its Dockerfile has an `ARG` for, and with the values of the secrets that it mounts.
    ///
    /// - Returns: the build, and the names of the variables that it would take.
    private static func build(
        _ given: StackBuild, of service: StackService, with variables: [String: StackSettings.Variable],
        _ checkout: Checkout
    ) throws -> (StackBuild, [String]) {
        var build = given
        let file = Files.resolved(build.dockerfilePath ?? "\(build.context)/Dockerfile")
        let text =
            try build.dockerfileText.map { Array($0.utf8) } ?? file.flatMap { try checkout.read($0, limit: fileLimit) }
        // The builder reports the mistakes of a Dockerfile.
        let dockerfile = try? Dockerfile(text ?? [])
        let (arguments, secrets) = (dockerfile?.argumentNames ?? [], dockerfile?.secretIDs ?? [])
        for (name, variable) in variables.sorted(by: { $0.key < $1.key }) {
            if !variable.isSecret, arguments.contains(name) {
                build.arguments[name] = build.arguments[name] ?? variable.value
            }
            if secrets.contains(name) { build.secrets[name] = build.secrets[name] ?? .variable(name) }
            guard variable.isHidden, build.arguments.values.contains(variable.value) else { continue }
            throw ComposeError(
                "service \(service.key): the secret \(name) would stay in the image as an argument of its build. Use "
                    + "RUN --mount=type=secret,id=\(name),env=\(name)", at: service.place)
        }
        build.secrets = try build.secrets.mapValues { source in
            let value: [UInt8]? =
                switch source {
                case .variable(let name): variables[name].map { Array($0.value.utf8) }
                case .file(let path): try checkout.read(path, limit: fileLimit)
                case .value(let bytes): bytes
                }
            guard let value else {
                throw ComposeError(
                    "service \(service.key): a secret of its build is neither in \(checkout.title) nor a variable of the stack",
                    at: service.place)
            }
            return .value(value)
        }
        return (build, Array(arguments).filter { given.arguments[$0] == nil } + secrets)
    }

    /// Checks the paths that are not read through `ProjectSources`: those of mounts and builds.
    private static func check(
        _ service: StackService, in stack: Stack, _ checkout: Checkout, _ buildsFromAddresses: Bool
    ) throws(ComposeError) {
        for mount in service.spec.taskTemplate.containerSpec?.mounts ?? [] where mount.type == .bind {
            guard let source = mount.source, stack.relativeSources[source] != nil, !checkout.contains(source) else {
                continue
            }
            let inside = source.after(bytes: checkout.root + "/")
            // Data is usually not in git. Its volume begins empty.
            if inside != nil, !Files.exists(source), stack.writes(to: source) { continue }
            throw ComposeError(
                "service \(service.key): the mount at \(mount.target): \(inside ?? "its source") is not in \(checkout.title)",
                at: service.place(of: .mount(mount.target)))
        }
        guard let build = service.build else { return }
        for (name, source) in build.contexts where !checkout.contains(source) {
            if [StackBuild.imagePrefix, StackBuild.servicePrefix].contains(where: source.hasPrefix(bytes:)) {
                continue
            }
            throw ComposeError(
                "service \(service.key): the additional context \(name) must be an image, a service or a directory in \(checkout.title)",
                at: service.place)
        }
        if buildsFromAddresses, GitAddress(build.context)?.scheme == "https" { return }
        guard checkout.contains(build.context), build.dockerfilePath.map(checkout.contains) ?? true else {
            throw ComposeError(
                "service \(service.key): the context and the Dockerfile of its build must exist in \(checkout.title)",
                at: service.place)
        }
    }
}
