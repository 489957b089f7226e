import APIClient
import Compose
import HTTP
import Model
import Stacks

/// Lists stacks.
enum StackList: Command {
    static let syntax = Syntax(
        path: ["stack", "ls"], summary: "List stacks", options: [.flag("quiet", short: "q", "Print only names")],
        examples: [.init("clusterctl stack ls", "List all stacks, also installed applications")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let services = try await session.engine.fetch([Service].self, ["services"])
        let releases = try await session.engine.fetch([StackRelease].self, ["cluster", "stacks"])
        let listing = listing(services, releases)
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
        session.console.warn(of: services.sleepObstacles)
    }

    /// - Parameter releases: the newest one of each stack.
    static func listing(_ services: [Service], _ releases: [StackRelease] = []) -> Listing {
        let newest = Dictionary(releases.map { ($0.stack, $0) }) { first, _ in first }
        var members = newest.mapValues { _ in [Service]() }
        for service in services { if let stack = service.spec.stack { members[stack, default: []].append(service) } }
        return Listing(
            ["NAME": "Name", "SERVICES": "Services", "RELEASE": "Release"],
            rows: members.sorted { $0.key < $1.key }.map { name, services in
                let release = newest[name].map { "\($0.number)" + note(on: $0) }
                let stopped = services.count(where: \.spec.isStopped)
                var object: [String: JSONValue] = [
                    "Name": .string(name), "Services": .integer(Int64(services.count)),
                    "Stopped": .integer(Int64(stopped)),
                ]
                object["Release"] = newest[name].map { .integer(Int64($0.number)) }
                object["Incomplete"] = newest[name]?.incomplete.map { .integer(Int64($0)) }
                let sleeping = services.count(where: \.isSleeping)
                if sleeping > 0 { object["Asleep"] = .integer(Int64(sleeping)) }
                let isWaking = sleeping == 0 && services.contains(where: \.isWaking)
                let count =
                    "\(services.count)" + (stopped == 0 ? "" : " (\(stopped) stopped)")
                    + (sleeping == 0 ? "" : " (\(sleeping) asleep)") + (isWaking ? " (waking)" : "")
                return .init(cells: [name, count, release ?? ""], object: .object(object), id: name)
            })
    }

    /// Empty only if the stack runs the whole definition of the release.
    private static func note(on release: StackRelease) -> String {
        guard release.state == .done else { return " (\(release.state.rawValue))" }
        return release.incomplete == nil ? "" : " (half deployed)"
    }
}

/// The services of a stack, for commands that show something of them.
enum StackServiceNames {
    /// - Throws: `Failure` where there is no such stack.
    static func load(_ stack: String, _ session: Session) async throws -> [Fetched<Service>] {
        let filter = EngineClient.filters(["label": ["\(Stack.nameLabel)=\(stack)"]])
        let services = try await session.engine.fetch(
            [Fetched<Service>].self, ["services"], query: [("status", "true"), filter])
        guard !services.isEmpty else { throw missing(stack) }
        return services.sorted { ($0.value.name ?? "") < ($1.value.name ?? "") }
    }

    /// The services that a user names as the files do, or all without names.
    ///
    /// - Throws: `Failure` for an unknown stack or service.
    static func choose(_ names: some Collection<String>, of stack: String, _ session: Session) async throws -> [Service]
    {
        let services = try await load(stack, session).map(\.value)
        guard !names.isEmpty else { return services }
        var seen: Set<String> = []
        return try names.map { name in
            guard let service = try ServiceSpelling(name).service(among: services, in: stack) else {
                throw missing(name, in: stack)
            }
            return service
        }.filter { seen.insert($0.id).inserted }
    }

    static func missing(_ name: String, in stack: String) -> Failure {
        Failure(
            "the stack \(stack) has no service \(name)", hint: "Run 'clusterctl stack services \(stack)' to list them.")
    }

    static func missing(_ stack: String) -> Failure {
        Failure("stack not found: \(stack)", hint: "Run 'clusterctl stack ls' to list stacks.")
    }
}
