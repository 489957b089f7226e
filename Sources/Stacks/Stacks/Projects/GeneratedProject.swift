import APIClient
import Dockerfile
import Model
import Platform

/// The Compose file for a repository that has none: one image, and a service for each process.
struct GeneratedProject {
    private static let defaultPort: UInt16 = 8080
    /// The ports of web servers, for an image that exposes several.
    private static let usualPorts: [UInt16] = [80, 8080, 3000, 8000, 5000]

    /// JSON, which is YAML too.
    let composeFile: String
    /// The Dockerfile that Martlet has written; nil if the repository has its own.
    let written: (language: Language, dockerfile: String)?
    /// See `PushedProject.reasons`.
    private(set) var reasons = ["Detected a Dockerfile, and no Compose file"]

    /// - Parameters:
    ///   - host: of the route to the process `web`. Without one, the managers choose a port to publish.
    ///   - exposedPorts: those of the image that the repository's own Dockerfile has made; none before it is built.
    /// - Throws: `Failure` that says which files the repository needs.
    init(
        _ project: ProjectTree, stack: String, variables: [String: StackSettings.Variable], host: String?,
        baseImages: [String: String], exposedPorts: [UInt16]
    ) throws {
        var processes =
            try project.read("Procfile", limit: Procfile.Limits.bytes + 1).map(Procfile.init)?.processes.map {
                (name: $0.name, command: String?($0.command))
            } ?? []
        let own = try project.read("Dockerfile")
        var hasCommand = true
        if own == nil {
            guard let detection = Detection(project) else {
                throw Failure(
                    "the repository has no compose.yaml and no Dockerfile, and its language is unknown",
                    hint:
                        "Add one of them, or one of these files: \(Language.allCases.flatMap(\.marks).joined(separator: ", "))."
                )
            }
            let dockerfile = GeneratedDockerfile(
                detection.language, for: project, variables: variables.mountable,
                hasProcesses: processes.contains { $0.name != "release" }, baseImages: baseImages)
            written = (detection.language, dockerfile.text)
            reasons = detection.reasons + dockerfile.reasons
            hasCommand = dockerfile.hasCommand
        } else {
            written = nil
        }
        if !processes.isEmpty { reasons.append("The Procfile starts \(processes.map(\.name).joined(separator: ", "))") }
        if processes.allSatisfy({ $0.name == "release" }) {
            guard hasCommand else {
                throw Failure(
                    "the repository does not say how its program starts",
                    hint: "\(reasons[0]). Add a Procfile with a line such as 'web: COMMAND'.")
            }
            processes.append(("web", nil))
        }
        let port =
            variables["PORT"].flatMap { UInt16($0.value) } ?? own.flatMap { Self.port(of: $0, among: exposedPorts) }
            ?? Self.defaultPort
        let hasRelease = processes.contains { $0.name == "release" }
        var common = Self.settings(for: variables, port: port)
        common["image"] = .string("\(stack.lowercased())-app")
        var build: [String: JSONValue] = ["context": .string(".")]
        build["dockerfile_inline"] = written.map { Self.literal($0.dockerfile) }
        common["build"] = .object(build)
        // The managers ask a server with a route themselves.
        let check = host == nil ? written?.language.healthCheck : nil
        let services = processes.map { name, command in
            var service = common.merging(Self.settings(of: name, port: port, host: host, followsRelease: hasRelease)) {
                $1
            }
            service["command"] = command.map { .array([.string("/bin/sh"), .string("-c"), Self.literal($0)]) }
            // The health check of an image is meant for its server.
            service["healthcheck"] = name == "web" ? check.map(Self.healthCheck) : .object(["disable": .bool(true)])
            return (name, JSONValue.object(service))
        }
        let secrets = variables.filter(\.value.isFile).keys.map {
            ($0, JSONValue.object(["environment": .string($0)]))
        }
        composeFile =
            JSONValue.object([
                "services": .object(Dictionary(services) { first, _ in first }),
                "secrets": .object(Dictionary(secrets) { first, _ in first }),
            ]).pretty
    }

    /// The settings of all processes. Values stay out of the file: the loader takes them from the variables, as text.
    private static func settings(for variables: [String: StackSettings.Variable], port: UInt16) -> [String: JSONValue] {
        var environment: [String: JSONValue] = [:]
        for (name, variable) in variables where variable.isFile {
            environment[name + "_FILE"] = .string("/run/secrets/\(name)")
        }
        for (name, variable) in variables where !variable.isFile { environment[name] = .null }
        environment["PORT"] = .string("\(port)")
        // Few programs end at SIGTERM when they are the first process of a container.
        return [
            "init": .bool(true), "environment": .object(environment),
            "secrets": .array(variables.filter(\.value.isFile).keys.sorted().map { .string($0) }),
        ]
    }

    private static func settings(of process: String, port: UInt16, host: String?, followsRelease: Bool) -> [String:
        JSONValue]
    {
        guard process != "release" else { return ["restart": .string("no")] }
        var settings: [String: JSONValue] = [:]
        if followsRelease {
            settings["depends_on"] = .object([
                "release": .object(["condition": .string("service_completed_successfully")])
            ])
        }
        // Without a policy, a worker that ends with status 0 during its release would count as complete.
        guard process == "web" else { return settings.merging(["restart": .string("always")]) { $1 } }
        var deploy: [String: JSONValue] = ["update_config": .object(["order": .string("start-first")])]
        if let host {
            deploy["labels"] = .object([Label.route.name: .string("\(host):\(port)")])
        } else {
            settings["ports"] = .array([.string("\(port)")])
        }
        settings["deploy"] = .object(deploy)
        return settings
    }

    private static func healthCheck(_ command: [String]) -> JSONValue {
        .object([
            "test": .array(command.map(literal)), "start_period": .string("2m"), "start_interval": .string("500ms"),
        ])
    }

    /// The port that the last stage of a Dockerfile names first, or else one that its image has from elsewhere.
    private static func port(of dockerfile: [UInt8], among exposed: [UInt16]) -> UInt16? {
        let named = (try? Dockerfile(dockerfile))?.firstPort
        // The route speaks plain HTTP.
        return (named == 443 ? nil : named) ?? usualPorts.first(where: exposed.contains) ?? named ?? exposed.min()
    }

    /// Text in which the loader replaces no variable.
    private static func literal(_ text: String) -> JSONValue {
        .string(String(decoding: text.utf8.flatMap { $0 == UInt8(ascii: "$") ? [$0, $0] : [$0] }, as: UTF8.self))
    }
}

extension StackSettings.Variable {
    /// Whether processes get it as a file.
    fileprivate var isFile: Bool { isSecret && !isHidden }
}

extension [String: StackSettings.Variable] {
    /// Without the longest secrets, if not all fit into the request of a build.
    fileprivate var mountable: Self {
        var room = 16 << 10
        let fitting = sorted { ($0.value.value.utf8.count, $0.key) < ($1.value.value.utf8.count, $1.key) }.filter {
            name, variable in
            if variable.isSecret { room -= name.utf8.count + variable.value.utf8.count }
            return !variable.isSecret || room >= 0
        }
        return Dictionary(uniqueKeysWithValues: fitting.map { ($0.key, $0.value) })
    }
}
