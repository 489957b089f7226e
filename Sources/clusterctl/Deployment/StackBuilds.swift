import APIClient
import Compose
import Model
import Platform
import Stacks

/// Builds the images of a stack on the node that is asked.
enum StackBuilds {
    /// Builds the images that are missing, or all.
    ///
    /// - Parameter changed: builds that run although their images exist.
    /// - Returns: the names of the images that were built, as nodes list them.
    static func run(
        _ stack: Stack, _ state: StackState, all: Bool, changed: [StackBuild] = [], _ session: Session
    ) async throws -> Set<String> {
        // The first build is allowed, as it is without `changed`: each node may have been given the image.
        if all || !changed.isEmpty && !state.services(of: stack.name).isEmpty {
            try await checkSharing(of: stack, session)
        }
        // Several services may use one image.
        var built: [StackBuild] = []
        let chain = BuildChain(stack.orderedBuilds.map { ([$0.key], $0.build) })
        for (_, build) in chain.all where !built.contains(build) {
            if !all, !changed.contains(build), try await exists(build, of: stack, state, session) { continue }
            session.console.line("building \(build.image) from \(build.context)")
            let draft = try build.dockerfileText.map { try TemporaryFile(Array($0.utf8)) }
            try await Build.run(self.arguments(for: chain.prepared(build), dockerfile: draft?.path), in: session)
            withExtendedLifetime(draft) {}
            built.append(build)
        }
        return Set(built.flatMap(\.names))
    }

    /// The services that name one of the built images and are not known to run it, by their names in the files.
    static func outdated(
        _ stack: Stack, _ state: StackState, built: Set<String>, _ session: Session
    ) async throws -> Set<String> {
        var outdated: Set<String> = []
        for service in stack.services where service.spec.namesImage(among: built) {
            guard let running = state.services.first(where: { $0.name == service.spec.name })?.spec.pinnedImage else {
                continue
            }
            if running.digest != nil,
                try await identity(of: running.description, session)
                    == identity(of: service.spec.pinnedImage.name, session)
            {
                continue
            }
            outdated.insert(service.key)
        }
        return outdated
    }

    /// The services that a failed deployment has left on an older build than others of the stack, by their names in the files. Those
    /// that were rolled back from the newer one keep theirs, which is an omission.
    static func leftBehind(_ stack: Stack, _ state: StackState, _ session: Session) async -> (
        keys: Set<String>, omissions: [Omission]
    ) {
        var (behind, omissions) = (Set<String>(), [Omission]())
        let present = state.services(of: stack.name)
        for name in Set(stack.services.compactMap(\.build).flatMap(\.names)).sorted() {
            let users = present.filter { $0.spec.pinnedImage.familiarName == name }
            let digests = Set(users.compactMap(\.spec.pinnedImage.digest))
            // A token may lack the right to list images.
            guard digests.count > 1,
                let newest = (try? await clusterImages(named: name, session))?.first(where: { $0.isMade(as: name) }),
                digests.contains(where: newest.has)
            else { continue }
            let isNewest = { (spec: ServiceSpec?) in spec?.pinnedImage.digest.map(newest.has) ?? false }
            for service in stack.services where service.spec.namesImage(among: [name]) {
                guard let user = users.first(where: { $0.name == service.spec.name }), !isNewest(user.spec) else {
                    continue
                }
                if user.updateStatus?.state.hasPrefix("rollback") == true || isNewest(user.previousSpec) {
                    omissions.append(
                        Omission(
                            "\(user.name ?? "") was rolled back and keeps an older \(name) than other services of the stack",
                            remedy: "Correct the sources and run 'clusterctl stack deploy --build \(stack.name)'"))
                } else {
                    behind.insert(service.key)
                }
            }
        }
        return (behind, omissions)
    }

    /// Fails if other nodes could not get the new images, and would run their own images of those names.
    private static func checkSharing(of stack: Stack, _ session: Session) async throws {
        guard let name = stack.services.compactMap(\.build).first?.names.first,
            try await clusterImages(named: name, session) == nil, try await session.engine.nodeNames().count > 1
        else { return }
        throw Failure(
            "this node runs with share-images = off, so other nodes would not get the images that --build makes",
            hint:
                "Set share-images = on for all nodes. Or run 'clusterctl build', load the image on every node, deploy "
                + "without --build, and run 'clusterctl service update --force' for its services.")
    }

    /// The builds that a deployment would run without `--build`. Each image is listed once.
    static func missing(_ stack: Stack, _ state: StackState, _ session: Session) async throws -> [StackBuild] {
        var missing: [StackBuild] = []
        var seen: Set<String> = []
        for build in stack.services.compactMap(\.build) where seen.insert(build.image).inserted {
            do {
                if try await !exists(build, of: stack, state, session) { missing.append(build) }
            } catch let error as EngineError where error.status == 403 {
                // A token may plan services without the right to read images.
                continue
            }
        }
        return missing
    }

    /// Whether the node has the image, or the stack runs one that another node has built. An image of the same name that only
    /// others use does not count. Neither does a build that was taken back, if a new service would get it.
    private static func exists(
        _ build: StackBuild, of stack: Stack, _ state: StackState, _ session: Session
    ) async throws -> Bool {
        let (name, present) = (PinnedImage(build.image).familiarName, state.services.byName)
        let isForNewService = stack.services.contains { present[$0.name] == nil && $0.spec.namesImage(among: [name]) }
        if isForNewService, state.releases?.hasWithdrawnBuild(of: name) == true { return false }
        if try await identity(of: build.image, session) != nil { return true }
        let running = state.services(of: stack.name).map(\.spec.pinnedImage).filter { $0.familiarName == name }
        guard !running.isEmpty else { return false }
        return try await (clusterImages(named: name, session) ?? []).contains { image in
            image.isMade(as: name) && running.contains { $0.digest == image.digest }
        }
    }

    /// Nil if the node does not share images.
    private static func clusterImages(named name: String, _ session: Session) async throws -> [ClusterImage]? {
        do {
            return try await session.engine.fetch([ClusterImage].self, ["cluster", "images"], query: [("name", name)])
        } catch let error as EngineError where error.status == 501 {
            return nil
        }
    }

    /// Whether the name of an image with a digest still stands for that image on this node.
    static func isNewest(_ image: PinnedImage, _ session: Session) async throws -> Bool {
        try await identity(of: image.description, session) == identity(of: image.name, session)
    }

    /// Nil if the node has no such image.
    private static func identity(of image: String, _ session: Session) async throws -> String? {
        do {
            return try await session.engine.fetch(JSONValue.self, ["images", image, "json"])["Id"]?.text
        } catch let error as EngineError where error.isNotFound {
            return nil
        }
    }

    /// The command line of `clusterctl build` that does the same.
    ///
    /// - Parameter dockerfile: a file with the Dockerfile that the Compose file contains.
    static func arguments(for build: StackBuild, dockerfile: String? = nil) -> Arguments {
        var arguments = Arguments(path: ["build"])
        arguments.positionals = [build.context]
        arguments.values["tag"] = [build.image] + build.tags
        arguments.values["quiet"] = [""]
        arguments.values["file"] = (dockerfile ?? build.dockerfilePath).map { [$0] }
        arguments.values["add-host"] = build.hosts.isEmpty ? nil : build.hosts
        arguments.values["shm-size"] = build.sharedMemory.map { [$0] }
        let secrets = build.secrets.sorted { $0.key < $1.key }.compactMap { id, source -> String? in
            switch source {
            case .file(let path): "id=\(id),src=\(path)"
            case .variable(let name): "id=\(id),env=\(name)"
            case .value: nil
            }
        }
        arguments.values["secret"] = secrets.isEmpty ? nil : secrets
        arguments.values["target"] = build.target.map { [$0] }
        arguments.values["network"] = build.network.map { [$0] }
        arguments.values["build-arg"] = build.arguments.isEmpty ? nil : pairs(build.arguments)
        arguments.values["build-context"] = build.contexts.isEmpty ? nil : pairs(build.contexts)
        arguments.values["label"] = build.labels.isEmpty ? nil : pairs(build.labels)
        if !build.cacheImages.isEmpty { arguments.values["cache-from"] = build.cacheImages }
        if build.isWithoutCache { arguments.values["no-cache"] = [""] }
        if build.pulls { arguments.values["pull"] = [""] }
        return arguments
    }

    private static func pairs(_ values: [String: String]) -> [String] {
        values.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
    }
}
