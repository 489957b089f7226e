import APIClient
import Compose
import DockerAPI
import FoundationEssentials
import HTTP
import Model
import Platform
import Stacks

/// Builds the images of pushed code. That happens on a worker where there is one, because managers hold the secrets of all stacks.
enum WorkerBuilds {
    /// The images that were built.
    struct Result {
        /// Their digests, by the names under which nodes list them.
        var digests: [String: String] = [:]
        /// The TCP ports that they expose.
        var exposedPorts: [UInt16] = []
    }

    /// Builds all images of a stack.
    ///
    /// - Parameter logins: `X-Registry-Auth` by registry, for the base images.
    static func run(_ stack: Stack, logins: [String: String], _ session: Session) async throws -> Result {
        var result = Result()
        guard stack.services.contains(where: { $0.build != nil }) else { return result }
        // A preview must not fill the caches of its stack.
        var headers: HTTPHeaders = ["X-Martlet-Cache-Scope": stack.name]
        if !logins.isEmpty {
            let credentials = logins.compactMapValues { RegistryCredentials(headerValue: $0) }
            headers["X-Registry-Config"] = Data(try JSON.encode(credentials)).base64EncodedString()
        }
        let worker = try await session.engine.fetch(
            [BuildNode].self, ["cluster", "builders"], query: [("stack", stack.name)]
        ).first
        for (keys, build) in distinctBuilds(of: stack) {
            session.console.line(
                Terminal.harmless("Building \(keys.joined(separator: ", "))" + (worker.map { " on \($0.name)" } ?? "")))
            let draft = try build.dockerfileText.map { try TemporaryFile(Array($0.utf8)) }
            var arguments = StackBuilds.arguments(for: build, dockerfile: draft?.path)
            arguments.values["quiet"] = nil
            let secrets = build.secrets.compactMapValues { if case .value(let bytes) = $0 { bytes } else { nil } }
            let image: JSONValue
            do {
                image = try await Build.build(
                    arguments, secrets: secrets, headers: headers,
                    at: worker.map { ["cluster", "builders", $0.id, "build"] } ?? ["build"], in: session)
            } catch let error as HTTPError {
                throw Failure(
                    "the build on \(worker?.name ?? "the manager") was interrupted: \(error.message)",
                    hint: "Nothing was changed. Try again.", exitStatus: GitHost.interruptedStatus)
            } catch let failure as Failure {
                // A step's own exit status must not look like an interruption.
                throw Failure(
                    failure.message, hint: failure.hint,
                    exitStatus: failure.isOutcomeUnknown ? GitHost.interruptedStatus : 1)
            }
            withExtendedLifetime(draft) {}
            let digest = try await session.engine.digest(ofNewImage: image["ID"]?.text ?? "", clock: SystemTime())
            for name in build.names { result.digests[name] = digest }
            result.exposedPorts += (image["ExposedPorts"]?.text ?? "").words.compactMap {
                UInt16($0.replacing("/tcp", with: ""))
            }
        }
        return result
    }

    /// The builds with the services that have each. Builds that differ only in the names of their images are made once.
    private static func distinctBuilds(of stack: Stack) -> [(keys: [String], build: StackBuild)] {
        var builds: [(keys: [String], build: StackBuild)] = []
        for service in stack.services {
            guard let build = service.build else { continue }
            let same = builds.firstIndex { known in
                var renamed = build
                (renamed.image, renamed.tags) = (known.build.image, known.build.tags)
                return renamed == known.build
            }
            guard let same else {
                builds.append(([service.key], build))
                continue
            }
            builds[same].keys.append(service.key)
            let known = builds[same].build.names
            builds[same].build.tags += build.names.filter { !known.contains($0) }
        }
        return builds
    }

    /// The services that name one of the built images and run another one, by their names in the files.
    static func outdated(_ stack: Stack, _ state: StackState, digests: [String: String]) -> Set<String> {
        let (present, names) = (state.services.byName, Set(digests.keys))
        let outdated = stack.services.filter { service in
            service.spec.namesImage(among: names)
                && present[service.name]?.spec.pinnedImage.digest != digests[service.spec.pinnedImage.familiarName]
        }
        return Set(outdated.map(\.key))
    }
}
