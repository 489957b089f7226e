import APIClient
import HTTP
import Model
import Platform

/// Shows or rotates the root certificate of the cluster.
enum ManagerCA: Command {
    static let syntax = Syntax(
        path: ["manager", "ca"], summary: "Show or rotate the root certificate of the cluster",
        positionals: [.init("ACTION", "show or rotate (default show)", .optional)],
        options: [
            .value("ca-cert", "FILE", "Root certificate to rotate to instead of a new one (PEM)"),
            .value("ca-key", "FILE", "Private key of the root certificate (PEM, without a passphrase)"),
            .flag("detach", short: "d", "Do not wait for the nodes"),
            .value("timeout", "DURATION", "How long to wait (default 5m)"),
            .flag("quiet", short: "q", "Do not show progress"),
        ],
        notes: [
            "A rotation has three steps: all nodes trust both root certificates, then all get new node certificates, then all drop "
                + "the old root. Containers keep running. The rotation waits for nodes that are down; remove lost ones with "
                + "'clusterctl node rm --force'. Afterwards the join tokens are new."
        ])

    private static let interval: Duration = .milliseconds(200)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        switch arguments.positionals.first ?? "show" {
        case "show": session.console.write(try await state(session).tls.trustRoot)
        case "rotate":
            try await begin(arguments, in: session)
            if !arguments.flag("detach") { try await wait(arguments, in: session) }
        case let other: throw arguments.usage("ACTION must be show or rotate, not '\(other)'")
        }
    }

    /// Where a change is under way already, it is only waited for.
    private static func begin(_ arguments: Arguments, in session: Session) async throws {
        let certificate = try Init.pem(arguments, "ca-cert", besides: "ca-key")
        let key = try Init.pem(arguments, "ca-key", besides: "ca-cert")
        let state = try await state(session)
        if state.rotation?.isUnderWay == true {
            guard certificate == nil else {
                throw Failure("another rotation of the root certificate is already in progress")
            }
            return
        }
        var config = state.spec["CAConfig"] ?? .object([:])
        let count: Int64 = if case .integer(let count)? = config["ForceRotate"] { count } else { 0 }
        config = config.setting("ForceRotate", .integer(count + 1))
        if let certificate { config = config.setting("SigningCACert", .string(certificate)) }
        if let key { config = config.setting("SigningCAKey", .string(key)) }
        try await session.engine.call(
            .post, ["swarm", "update"], query: [("version", "\(state.version.index)")],
            json: state.spec.setting("CAConfig", config))
    }

    private static func wait(_ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        let progress = arguments.flag("quiet") ? nil : session.console.progress()
        var text = ""
        let isComplete = try await session.wait(every: interval, within: timeout) {
            guard let rotation = try await state(session).rotation else { return true }
            text = rotation.text(try await session.engine.fetch([Node].self, ["nodes"]))
            progress?.show([text])
            return false
        }
        progress?.finish()
        guard isComplete else {
            throw Failure(
                "the rotation is not complete after \(DurationText.human(timeout).firstLowercased): \(text)",
                hint:
                    "It continues when these nodes are back. Run 'clusterctl node rm --force NODE' to remove a lost node."
            )
        }
        guard !arguments.flag("quiet") else { return }
        session.console.line(
            "The root certificate was rotated, and all nodes have new certificates.\n"
                + "The join tokens changed. Run 'clusterctl manager token worker' to print the new one.")
    }

    private static func state(_ session: Session) async throws -> RootState {
        try await session.engine.fetch(RootState.self, ["swarm"])
    }
}

/// Members of `GET /swarm` that are needed here.
private struct RootState: Decodable, Sendable {
    var version: ObjectVersion
    var spec: JSONValue
    var tls: TLS
    var rotation: Rotation?

    struct TLS: Decodable, Sendable {
        var trustRoot: String

        enum CodingKeys: String, CodingKey { case trustRoot = "TrustRoot" }
    }

    struct Rotation: Decodable, Sendable {
        var phase: ClusterSecrets.RootRotation.Phase
        var waiting: [String]

        enum CodingKeys: String, CodingKey {
            case phase = "Phase"
            case waiting = "Waiting"
        }

        var isUnderWay: Bool { phase != .forgetting }

        /// `step 2 of 3: nodes have new certificates: 3 of 5, waiting for host4 (down)`
        func text(_ nodes: [Node]) -> String {
            let step =
                switch phase {
                case .trusting: "step 1 of 3: nodes trust the new root"
                case .issuing: "step 2 of 3: nodes have new certificates"
                case .forgetting: "step 3 of 3: nodes drop the old root"
                }
            let left = nodes.filter { waiting.contains($0.id) }.sorted { $0.displayName < $1.displayName }
            let names = left.map { "\($0.displayName) (\($0.status.state.rawValue))" }.joined(separator: ", ")
            return "\(step): \(nodes.count - left.count) of \(nodes.count)"
                + (left.isEmpty ? "" : ", waiting for \(names)")
        }
    }

    enum CodingKeys: String, CodingKey {
        case version = "Version"
        case spec = "Spec"
        case tls = "TLSInfo"
        case rotation = "RootRotation"
    }
}
