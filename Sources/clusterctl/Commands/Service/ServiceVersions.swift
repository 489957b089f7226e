import APIClient
import HTTP
import Model
import Platform

/// Lists the versions of a service that it can return to.
enum ServiceVersions: Command {
    static let syntax = Syntax(
        path: ["service", "versions"], summary: "List the last versions of a service",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix")],
        options: [.value("diff", "N", "Show how version N differs from the current one")],
        notes: [
            "The last ten versions are kept. Scaling does not create a version. "
                + "'clusterctl service rollback SERVICE --to N' returns to one."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        if let number = try arguments.integer("diff", in: 1...Int.max) {
            return try await ServiceDiff.show(name, from: UInt64(number), to: nil, in: session)
        }
        let versions = try await session.engine.fetch(
            [Fetched<ServiceVersion>].self, ["cluster", "services", name, "versions"])
        try session.show(listing(versions, now: session.now))
    }

    static func listing(_ versions: [Fetched<ServiceVersion>], now: Timestamp) -> Listing {
        Listing(
            [
                "VERSION": "Version", "CREATED": "Created", "IMAGE": "Image", "CHANGE": "Change", "BY": "By",
                "RUNNING": "Running", "NOTE": "Note",
            ],
            rows: versions.reversed().map { version in
                let value = version.value
                return .init(
                    cells: [
                        "\(value.number)", DurationText.ago(value.createdAt, now: now), value.spec.imageText,
                        Terminal.harmless(value.reason), Terminal.harmless(value.author ?? "managers"),
                        "\(value.runningTasks ?? 0)", note(value),
                    ], object: version.raw, id: "\(value.number)")
            })
    }

    private static func note(_ version: ServiceVersion) -> String {
        var notes: [String] = []
        if version.isPresent == true {
            notes.append(version.worked == true ? "present" : "present, not on all tasks yet")
        }
        if version.isPresent != true, version.worked != true { notes.append("never ran on all tasks") }
        if let missing = version.missing { notes.append("removed: \(missing.joined(separator: ", "))") }
        return Terminal.harmless(notes.joined(separator: "; "))
    }
}
