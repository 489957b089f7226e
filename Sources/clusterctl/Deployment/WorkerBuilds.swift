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

    /// A build whose node could not be reached, or has stopped answering.
    private struct Interruption: Error {
        let node: BuildNode?
        let reason: String

        var failure: Failure {
            Failure(
                "the build on \(node?.name ?? "the manager") was interrupted: \(reason)",
                hint: "Nothing was changed. Try again.", exitStatus: GitHost.interruptedStatus)
        }
    }

    /// Builds all images of a stack. If a builder is lost, all builds begin again on another one, because its images are lost too.
    /// That happens once: the build itself may be what brings nodes down.
    ///
    /// - Parameter logins: `X-Registry-Auth` by registry, for the base images.
    static func run(_ stack: Stack, logins: [String: String], _ session: Session) async throws -> Result {
        var lost: Interruption?
        while true {
            do {
                return try await buildAll(of: stack, logins: logins, after: lost, session)
            } catch let interruption as Interruption {
                guard lost == nil, let node = interruption.node else { throw interruption.failure }
                session.console.line(Terminal.harmless("\(node.name) does not respond. Looking for another builder"))
                lost = interruption
            }
        }
    }

    private static func buildAll(
        of stack: Stack, logins: [String: String], after lost: Interruption?, _ session: Session
    ) async throws -> Result {
        var result = Result()
        guard stack.services.contains(where: { $0.build != nil }) else { return result }
        // A preview must not fill the caches of its stack.
        var headers: HTTPHeaders = ["X-Martlet-Cache-Scope": stack.name]
        if !logins.isEmpty {
            let credentials = logins.compactMapValues { RegistryCredentials(headerValue: $0) }
            headers["X-Registry-Config"] = Data(try JSON.encode(credentials)).base64EncodedString()
        }
        let builds = BuildChain(distinctBuilds(of: stack))
        for (keys, given) in builds.all {
            let build = try builds.prepared(given)
            let services = keys.joined(separator: ", ")
            let nodes = try await builders(
                of: builds.names(needing: given), for: services, in: stack, avoiding: lost?.node, session)
            if let lost, nodes.contains(where: { $0 == nil || $0?.id == lost.node?.id }) { throw lost.failure }
            var digests: [String] = []
            for node in nodes {
                let target = node?.architecture.map { " for \($0)" } ?? ""
                session.console.line(
                    Terminal.harmless("Building \(services)\(target)" + (node.map { " on \($0.name)" } ?? "")))
                let image = try await run(build, on: node, isOneOfSeveral: nodes.count > 1, headers, session)
                try check(image, isFor: node?.architecture, services)
                digests.append(
                    try await session.engine.digest(ofNewImage: image["ID"]?.text ?? "", clock: SystemTime()))
                let ports = (image["ExposedPorts"]?.text ?? "").words.compactMap {
                    UInt16($0.replacing("/tcp", with: ""))
                }
                if digests.count == 1 { result.exposedPorts += ports }
            }
            let digest = try await combine(digests, as: build.image, session)
            for name in build.names { result.digests[name] = digest }
        }
        return result
    }

    /// One node for each architecture that these images may run on. Nil stands for the manager that was asked.
    private static func builders(
        of images: Set<String>, for services: String, in stack: Stack, avoiding lost: BuildNode?, _ session: Session
    ) async throws -> [BuildNode?] {
        let users = stack.services.filter { $0.spec.namesImage(among: images) }
        let placements = try users.map {
            String(decoding: try JSON.encode($0.spec.taskTemplate.placement ?? Placement()), as: UTF8.self)
        }
        var query: [(String, String?)] = [("stack", stack.name)] + Set(placements).sorted().map { ("placement", $0) }
        if let lost { query.append(("avoid", lost.id)) }
        let nodes = try await session.engine.fetch([BuildNode].self, ["cluster", "builders"], query: query)
        guard nodes.first?.architecture != nil else { return [nodes.first] }
        let (able, missing) = (nodes.filter { $0.isUnavailable != true }, nodes.filter { $0.isUnavailable == true })
        let names = missing.map { "\($0.architecture ?? "") (such as \($0.name))" }.joined(separator: " or ")
        guard !able.isEmpty else {
            throw Failure(
                "\(services) cannot be built: no node with \(names) is up",
                hint: "Nothing was changed. Bring one back, and try again.", exitStatus: GitHost.interruptedStatus)
        }
        if !missing.isEmpty {
            session.console.warn(of: [
                "no node with \(names) is up, so \(services) will not run on such nodes. "
                    + "When one is back, run 'clusterctl stack rebuild \(stack.name)'"
            ])
        }
        return able
    }

    /// - Returns: the summary of the image, with its `ID` and `ExposedPorts`.
    private static func run(
        _ build: StackBuild, on node: BuildNode?, isOneOfSeveral: Bool, _ headers: HTTPHeaders, _ session: Session
    ) async throws -> JSONValue {
        let draft = try build.dockerfileText.map { try TemporaryFile(Array($0.utf8)) }
        defer { withExtendedLifetime(draft) {} }
        var arguments = StackBuilds.arguments(for: build, dockerfile: draft?.path)
        arguments.values["quiet"] = nil
        let secrets = build.secrets.compactMapValues { if case .value(let bytes) = $0 { bytes } else { nil } }
        do {
            return try await Build.build(
                arguments, secrets: secrets, headers: headers,
                at: node.map { ["cluster", "builders", $0.id, "build"] } ?? ["build"], in: session)
        } catch let error as HTTPError {
            throw Interruption(node: node, reason: error.message)
        } catch let error as EngineError where (502...504).contains(error.status) {
            throw Interruption(node: node, reason: error.plainMessage)
        } catch let failure as Failure where failure.isOutcomeUnknown {
            throw Interruption(node: node, reason: failure.message)
        } catch let failure as Failure {
            let advice =
                "If the cause is the architecture \(node?.architecture ?? ""), limit its services with 'platform' in a Compose file."
            let hints = [failure.hint, isOneOfSeveral ? advice : nil].compactMap(\.self)
            // A step's own exit status must not look like an interruption.
            throw Failure(failure.message, hint: hints.isEmpty ? nil : hints.joined(separator: " "), exitStatus: 1)
        }
    }

    /// An image has the architecture of its base, wherever it is built.
    private static func check(_ image: JSONValue, isFor architecture: String?, _ services: String) throws {
        guard let architecture, let actual = image["Architecture"]?.text, Architecture.name(of: actual) != architecture
        else { return }
        throw Failure(
            "\(services) cannot be built for \(architecture), because its base image is only for \(actual)",
            hint:
                "Nothing was changed. Use a base image that has both, or set 'platform: linux/\(actual)' in a Compose file."
        )
    }

    /// The digest of one image with the builds for all architectures.
    private static func combine(_ digests: [String], as name: String, _ session: Session) async throws -> String {
        if digests.count == 1 { return digests[0] }
        let image = try await session.engine.fetch(
            JSONValue.self, ["cluster", "images", "combine"], method: .post,
            json: ImageCombination(name: name, digests: digests))
        return try await session.engine.digest(ofNewImage: image["ID"]?.text ?? "", clock: SystemTime())
    }

    /// The builds with the services that have each. Builds that differ only in the names of their images are made once.
    private static func distinctBuilds(of stack: Stack) -> [(keys: [String], build: StackBuild)] {
        var builds: [(keys: [String], build: StackBuild)] = []
        for (key, build) in stack.orderedBuilds {
            let same = builds.firstIndex { known in
                var renamed = build
                (renamed.image, renamed.tags) = (known.build.image, known.build.tags)
                return renamed == known.build
            }
            guard let same else {
                builds.append(([key], build))
                continue
            }
            builds[same].keys.append(key)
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
