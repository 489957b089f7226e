import DockerAPI
import Engine
import Glibc
import Images
import Platform

/// Runs a command in a container, and makes a layer of what it has written.
struct RunStep: Sendable {
    /// Why a command has failed, for its user.
    struct Failure: Error, CustomStringConvertible {
        var command: String
        var exitCode: Int32

        var description: String { "The command '\(command)' returned a non-zero code: \(exitCode)" }
    }

    let node: NodeEngine
    let action: RunAction
    /// The user's settings for all containers of the build: their network and limits.
    let settings: HostSettings
    /// By their IDs.
    let secrets: [String: [UInt8]]
    /// For what is mounted.
    let folder: StepFolder
    /// Paths on the host for each mount of files.
    let mounts: [ContainerMount]

    private var engine: ContainerEngine { node.containers }

    /// - Parameters:
    ///   - image: has the layers below.
    ///   - started: is told the container's ID.
    func run(
        in image: Image, started: @escaping @Sendable (String) async -> Void,
        output: @escaping @Sendable (String) async -> Void
    ) async throws -> ImageStore.StepLayer? {
        let specification = try await specification(image)
        let id = specification.id
        do {
            let layer = try await withTaskCancellationHandler {
                try await run(specification, image, started, output)
            } onCancel: {
                // Whoever waits for the end hears of it by that.
                Task { try? await engine.kill(id, signal: SIGKILL) }
            }
            await remove(id)
            return layer
        } catch {
            await remove(id)
            throw error
        }
    }

    /// Also when the build was cancelled, which would cancel the runtime's commands.
    private func remove(_ id: String) async {
        await Task {
            do { try await engine.remove(id, force: true, withVolumes: true) } catch let error as EngineError
                where error.code == .notFound
            {} catch {
                Logger("build").warning("cannot remove a step's container", ["container": id, "error": "\(error)"])
            }
        }.value
    }

    private func run(
        _ specification: ContainerSpecification, _ image: Image, _ started: @Sendable (String) async -> Void,
        _ output: @escaping @Sendable (String) async -> Void
    ) async throws -> ImageStore.StepLayer? {
        let (id, paths) = (specification.id, engine.fileSystem(of: specification.id))
        let targets = specification.mounts.map(\.target) + specification.files.compactMap(\.path)
        let (volumes, users) = (action.volumes, engine.buildUsers(settings.options))
        // To its end, cancelled or not: half a start is hard to take back.
        let (stubs, copyOutput) = try await Task {
            _ = try await engine.create(specification)
            let stubs = try await runOnThread(named: "build") {
                let stubs = try MountStubs(targets, in: paths.root)
                let tree = try FileTree(paths.root)
                let root = users?.root ?? 0
                try users?.ownNewFiles()
                // One that cannot be made is of no use to the command either, which says so.
                for path in volumes { _ = try? tree.directory(FileTree.names(path.utf8)[...], owner: (root, root)) }
                return stubs
            }
            let copyOutput = try await engine.subscribeToOutput(of: id)
            try await engine.start(id, contents: contents)
            return (stubs, copyOutput)
        }.value
        await started(id)
        if Task.isCancelled { try? await engine.kill(id, signal: SIGKILL) }
        let text = StepOutput(output)
        await copyOutput(text)
        await text.finish()
        let exit = try await engine.wait(id)
        try Task.checkCancellation()
        guard exit.code == 0 else {
            let reason = exit.wasOutOfMemory ? " (it ran out of memory)" : ""
            throw Failure(command: action.arguments.joined(separator: " ") + reason, exitCode: exit.code)
        }
        await engine.released(id)
        let lower = try await node.images.mountableLayers(of: image)
        let (content, limit) = (node.images.content, node.images.uploadLimit)
        return try await runOnThread(named: "build") {
            try content.storeLayer(paths.upper, over: lower, stubs: stubs.missing, limit: limit, subject: "the layer")
        }
    }

    /// The content of secrets by the names that `files` gives them.
    private var contents: [String: [UInt8]] {
        var result: [String: [UInt8]] = [:]
        for mount in action.mounts {
            if case .secret(let id, _, _, _, _) = mount.kind, let secret = secrets[id] { result[id] = secret }
        }
        return result
    }

    private func specification(_ image: Image) async throws -> ContainerSpecification {
        let taken = Set(await engine.list().map(\.name))
        var result = ContainerSpecification(
            id: ContainerIdentifier.random(), name: RandomName.make { !taken.contains($0) },
            image: image.id.description,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "", isIsolated: true))
        result.standalone = StandaloneOptions()
        try settings.apply(to: &result)
        result.standalone?.isTemporary = true
        if let network = action.network { result.standalone?.networkMode = network }
        result.entrypoint = action.arguments
        result.environment = action.unnoticedEnvironment + action.environment
        result.workingDirectory = action.workingDirectory
        result.user = action.user
        result.attachedStreams = ["stdout", "stderr"]
        result.mounts += mounts
        for mount in action.mounts {
            guard case .secret(let id, let isRequired, let mode, let user, let group) = mount.kind else { continue }
            guard secrets[id] != nil else {
                if isRequired {
                    throw EngineError(.invalid, "the secret \(id.prefix(80)) was not given: use --secret id=\(id)")
                }
                continue
            }
            var file = ContainerFile(
                contentID: id, name: id, path: mount.target.isEmpty ? nil : mount.target, userID: user, groupID: group,
                mode: mode)
            file.variable = mount.variable
            result.files.append(file)
        }
        return result
    }
}
