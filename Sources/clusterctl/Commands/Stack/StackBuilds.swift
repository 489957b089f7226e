import Compose
import Model
import Platform

/// Builds the images of a stack on the node that is asked.
enum StackBuilds {
    /// Builds what is missing there, or everything with `--build`.
    ///
    /// - Returns: the services whose images are others than before, by their names in the files.
    static func run(_ stack: Stack, _ arguments: Arguments, _ session: Session) async throws -> Set<String> {
        var changed: Set<String> = []
        // Several services may use one image.
        var built: [(build: StackBuild, isNew: Bool)] = []
        for service in stack.services {
            guard let build = service.build else { continue }
            if let known = built.first(where: { $0.build == build }) {
                if known.isNew { changed.insert(service.key) }
                continue
            }
            let former = try await identity(of: build.image, session)
            guard former == nil || arguments.flag("build") else { continue }
            session.console.line("building \(build.image) from \(build.context)")
            let draft = try build.dockerfileText.map { try TemporaryFile(Array($0.utf8)) }
            try await Build.run(self.arguments(for: build, dockerfile: draft?.path), in: session)
            withExtendedLifetime(draft) {}
            let isNew = try await identity(of: build.image, session) != former
            built.append((build, isNew))
            if isNew { changed.insert(service.key) }
        }
        return changed
    }

    /// The builds whose images the node has, and those that a deployment would run. Each image is listed once.
    static func survey(_ stack: Stack, _ session: Session) async throws -> (
        present: [StackBuild], missing: [StackBuild]
    ) {
        var (present, missing) = ([StackBuild](), [StackBuild]())
        var seen: Set<String> = []
        for build in stack.services.compactMap(\.build) where seen.insert(build.image).inserted {
            do {
                if try await identity(of: build.image, session) == nil {
                    missing.append(build)
                } else {
                    present.append(build)
                }
            } catch let error as EngineError where error.status == 403 {
                // A token may plan services without the right to read images.
                continue
            }
        }
        return (present, missing)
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
        if let file = build.dockerfile {
            arguments.values["file"] = [file.hasPrefix(bytes: "/") ? file : "\(build.context)/\(file)"]
        }
        if let dockerfile { arguments.values["file"] = [dockerfile] }
        arguments.values["add-host"] = build.hosts.isEmpty ? nil : build.hosts
        arguments.values["shm-size"] = build.sharedMemory.map { [$0] }
        arguments.values["secret"] = build.secrets.isEmpty ? nil : build.secrets
        arguments.values["target"] = build.target.map { [$0] }
        arguments.values["network"] = build.network.map { [$0] }
        arguments.values["build-arg"] = build.arguments.isEmpty ? nil : pairs(build.arguments)
        arguments.values["label"] = build.labels.isEmpty ? nil : pairs(build.labels)
        if build.isWithoutCache { arguments.values["no-cache"] = [""] }
        if build.pulls { arguments.values["pull"] = [""] }
        return arguments
    }

    private static func pairs(_ values: [String: String]) -> [String] {
        values.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
    }
}
