import APIClient
import HTTP
import Model

/// Compares versions of a service.
enum ServiceDiff: Command {
    static let syntax = Syntax(
        path: ["service", "diff"], summary: "Show how two versions of a service differ",
        positionals: [
            .init("SERVICE", "Service name, ID or ID prefix"), .init("VERSION", "Number of the earlier version"),
            .init("VERSION", "Number of the later version (default: the current one)", .optional),
        ], examples: [.init("clusterctl service diff web 3 5", "Show what changed from version 3 to version 5")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let numbers = arguments.positionals.dropFirst().map { UInt64($0) }
        guard let first = numbers.first ?? nil, !numbers.contains(nil) else {
            throw arguments.usage("the versions must be numbers, as 'clusterctl service versions' lists them")
        }
        try await show(arguments.positionals[0], from: first, to: numbers.dropFirst().first ?? nil, in: session)
    }

    /// - Parameter later: nil: the present one.
    static func show(_ name: String, from earlier: UInt64, to later: UInt64?, in session: Session) async throws {
        let versions = try await session.engine.fetch([ServiceVersion].self, ["cluster", "services", name, "versions"])
        func find(_ number: UInt64?) throws -> ServiceVersion {
            guard let version = number.map({ number in versions.first { $0.number == number } }) ?? versions.last else {
                throw Failure(
                    "\(name) has no version \(number ?? 0)",
                    hint: "Run 'clusterctl service versions \(name)' to list those that are kept.")
            }
            return version
        }
        let (old, new) = (try find(earlier), try find(later))
        let names = try await session.engine.networkNames()
        var (before, after) = (old.spec.naming(names), new.spec.naming(names))
        // The number of replicas is no part of a version.
        (before.mode, after.mode) = (nil, nil)
        let differences = try SpecDifference.list(before, after)
        for difference in differences { session.console.line("\(difference.path): \(difference.text)") }
        if differences.isEmpty {
            session.console.line("Versions \(old.number) and \(new.number) have the same settings")
        }
    }
}
