import APIClient
import HTTP
import Model
import Platform

/// Shows or changes the cluster's default address pool.
enum NetworkPool: Command {
    static let syntax = Syntax(
        path: ["network", "pool"], summary: "Show or change the address pool for the subnets of new networks",
        positionals: [.init("CIDR", "The ranges that replace the current ones, in the order of their use", .any)],
        options: [.value("mask-length", "BITS", "Prefix length of the subnets")],
        notes: ["Existing networks keep their subnets."],
        examples: [.init("clusterctl network pool 10.200.0.0/16", "Take the subnets of new networks from this range")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "network", "pool"]
        let size = try arguments.integer("mask-length", in: 16...29)
        var current = try await session.engine.fetch(Fetched<AddressPool>.self, path)
        var pool = current.value
        if !arguments.positionals.isEmpty { pool.ranges = arguments.positionals }
        if let size { pool.subnetSize = UInt32(size) }
        if pool != current.value {
            current = try await session.engine.fetch(Fetched<AddressPool>.self, path, method: .post, json: pool)
        }
        guard case .table = session.format else { return try session.show([current.raw]) }
        session.console.line("Ranges:   \(current.value.ranges.joined(separator: ", "))")
        session.console.line("Subnets:  /\(current.value.subnetSize)")
    }
}
