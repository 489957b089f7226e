import APIClient
import FoundationEssentials
import Glibc
import HTTP
import Platform

/// Builds an image from a Dockerfile.
enum Build: Command {
    static let syntax = Syntax(
        path: ["build"], summary: "Build an image from a Dockerfile on this node",
        positionals: [
            .init(
                "PATH", "Build context: a directory, the URL of a git repository or an archive, or - for standard input"
            )
        ],
        options: [
            .repeated("tag", short: "t", "NAME[:TAG]", "Name of the image"),
            .value("file", short: "f", "FILE", "Dockerfile, or - for standard input (default PATH/Dockerfile)"),
            .repeated("build-arg", "NAME=VALUE", "Value for ARG. Without =VALUE, it is taken from the environment"),
            .repeated(
                "build-context", "NAME=SOURCE", "Directory, URL or docker-image://IMAGE for a name in FROM or --from"),
            .value("target", "STAGE", "Stage to build (default the last one)"),
            .flag("no-cache", "Do not use the build cache"),
            .repeated("cache-from", "IMAGE", "Use an image that was built earlier as a cache source"),
            .flag("pull", "Check the registry for newer versions of base images"),
            .repeated("secret", "id=ID[,src=FILE|,env=NAME]", "Secret for RUN --mount=type=secret"),
            .repeated("label", "KEY=VALUE", "Label of the image"),
            .value("network", "NETWORK", "Network of RUN: bridge, host, none or a network of this node"),
            .repeated("add-host", "NAME:IP", "Line for /etc/hosts in RUN"),
            .value("memory", short: "m", "SIZE", "Memory that each RUN may use"),
            .value("shm-size", "SIZE", "Size of /dev/shm in RUN"),
            .value("iidfile", "FILE", "File to write the image ID to"),
            .flag("quiet", short: "q", "Print only the image ID"),
        ],
        notes: [
            "Files that match PATH/.dockerignore are not sent.",
            "Values of --build-arg can be read in the image's history. Use --secret for passwords.",
        ],
        examples: [
            .init("clusterctl build -t web:1 .", "Build from the Dockerfile in the current directory"),
            .init(
                "clusterctl build https://git.example/app.git#v2:web", "Build the directory web of the branch or tag v2"
            ),
            .init("clusterctl build --secret id=token,src=token.txt .", "Give RUN --mount=type=secret,id=token a file"),
        ])

    private static let secretLimit = 40 << 10

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let id = try await build(arguments, at: ["build"], in: session)["ID"]?.text
        if let path = arguments.value("iidfile"), let id {
            do { try Files.write(path, Array(id.utf8)) } catch { throw Failure("\(path): \(error.reason)") }
        }
    }

    /// Sends a build to a route of the API, prints its output and returns what `BuildOutput.print` does.
    ///
    /// - Parameter known: secrets beside those of the arguments, by their IDs.
    static func build(
        _ arguments: Arguments, secrets known: [String: [UInt8]] = [:], headers: HTTPHeaders = HTTPHeaders(),
        at path: [String],
        in session: Session
    ) async throws -> JSONValue {
        let files = try BuildFiles(
            context: arguments.positionals[0], file: arguments.value("file"),
            others: arguments.pairs("build-context") ?? [:])
        var headers = headers
        headers["Content-Type"] = "application/x-tar"
        if let secrets = try secrets(arguments, besides: known) { headers["X-Martlet-Build-Secrets"] = secrets }
        let response = try await session.engine.open(
            .post, path, query: try query(arguments, files), headers: headers, body: files.body)
        return try await BuildOutput.print(response, to: session.console, isQuiet: arguments.flag("quiet"))
    }

    private static func query(_ arguments: Arguments, _ files: BuildFiles) throws -> [(String, String?)] {
        var query: [(String, String?)] = [("dockerfile", files.dockerfile)]
        if let remote = files.remote { query.append(("remote", remote)) }
        if !files.contexts.isEmpty { query.append(("contexts", try JSONValue(encoding: files.contexts).compact)) }
        query += arguments.values("tag").map { ("t", $0) }
        var values: [String: JSONValue] = [:]
        for word in arguments.values("build-arg") {
            let (name, value) = word.split(at: "=")
            guard !name.isEmpty else { throw arguments.invalid("build-arg", word, "NAME=VALUE") }
            if let value = value ?? getenv(name).map({ String(cString: $0) }) { values[name] = .string(value) }
        }
        if !values.isEmpty { query.append(("buildargs", JSONValue.object(values).compact)) }
        if let labels = try arguments.pairs("label") {
            query.append(("labels", JSONValue.object(labels.mapValues { .string($0) }).compact))
        }
        for (option, name) in [("target", "target"), ("network", "networkmode")] {
            if let value = arguments.value(option) { query.append((name, value)) }
        }
        query += arguments.values("add-host").map { ("extrahosts", $0) }
        for (option, name) in [("memory", "memory"), ("shm-size", "shmsize")] {
            if let bytes = try arguments.bytes(option) { query.append((name, String(bytes))) }
        }
        if arguments.flag("no-cache") { query.append(("nocache", "1")) }
        if arguments.flag("cache-from") {
            query.append(("cachefrom", try JSONValue(encoding: arguments.values("cache-from")).compact))
        }
        if arguments.flag("pull") { query.append(("pull", "1")) }
        return query
    }

    /// For the daemon's memory alone: in a header, and not among the files.
    private static func secrets(_ arguments: Arguments, besides known: [String: [UInt8]]) throws -> String? {
        var secrets = known.mapValues { Data($0) }
        for word in arguments.values("secret") {
            var fields: [String: String] = [:]
            for field in word.split(byte: ",") {
                let (name, value) = String(field).split(at: "=")
                fields[name == "source" ? "src" : name] = value
            }
            guard let id = fields["id"], !id.isEmpty else {
                throw arguments.invalid("secret", word, "id=ID, with src=FILE or env=NAME")
            }
            if let name = fields["env"] ?? (fields["src"] == nil && getenv(id) != nil ? id : nil) {
                guard let value = getenv(name) else { throw Failure("the variable \(name) of secret \(id) is not set") }
                secrets[id] = Data(String(cString: value).utf8)
            } else {
                secrets[id] = Data(try Upload(path: fields["src"] ?? id).bytes(upTo: secretLimit + 1))
            }
        }
        if secrets.isEmpty { return nil }
        let text = try Data(JSON.encode(secrets)).base64EncodedString()
        guard text.utf8.count <= secretLimit else {
            throw Failure("the secrets are larger than \(secretLimit / 2 >> 10) KB")
        }
        return text
    }
}
