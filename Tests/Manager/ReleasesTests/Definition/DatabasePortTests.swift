import Compose
import Model
import Platform
import TestSupport
import Testing

@testable import ManagerTestSupport

/// The ports of databases that the files publish without an address.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DatabasePortTests {
    private func file(_ ports: String, version: Int = 1) -> String {
        StackUsers.compose("shop", version: version, web: "ports: [\(ports)]")
    }

    /// The container ports with their addresses, sorted.
    private func published(_ users: StackUsers) throws -> String {
        let spec = try users.spec("shop_web")
        let addresses = PortAddresses(of: spec)
        return (spec.endpointSpec?.ports ?? []).map {
            "\($0.targetPort) \(addresses[$0]?.map { "\($0.address)" }.joined(separator: "+") ?? "all")"
        }.sorted().joined(separator: ", ")
    }

    @Test(
        arguments: [
            ("'5432:5432'", "5432 127.0.0.1"), ("'16379:6379', '81:81'", "6379 127.0.0.1, 81 all"), ("'5432'", ""),
            ("'5432:81'", "81 all"), ("'0.0.0.0:5432:5432'", "5432 all"), ("'0.0.0.0::5432'", "5432 all"),
            ("'10.0.0.5:5432:5432'", "5432 10.0.0.5"), ("'5431-5432:5431-5432'", "5431 all, 5432 127.0.0.1"),
        ], [StackUsers.Way.files, .push])
    func onlyAnAddressOpensTheirPorts(example: (ports: String, published: String), way: StackUsers.Way) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", file(example.ports), by: way)
            #expect(try published(users) == example.published)
            #expect(try DatabasePorts.openWithoutAddress(in: users.spec("shop_web")).isEmpty)
        }
    }

    @Test(arguments: [("0.0.0.0:5432:5432", "5432:5432"), ("0.0.0.0::5432", "5432")])
    func anOpenPortStaysOpenUntilTheFileNamesAnAddress(explicit: String, plain: String) async throws {
        try await StackUsers.run { users in
            let others = "'127.0.0.1:81:81', "
            try await users.deploy("shop", file(others + "'\(explicit)'"))
            // As `docker stack deploy` or the last release leaves it.
            _ = try await users.update("shop_web") { $0.labels?[Label.openPorts.name] = nil }
            try await users.deploy("shop", file(others + "'\(plain)'", version: 2))
            #expect(try published(users) == "5432 all, 81 127.0.0.1")
            try await users.edit("shop") { $0.edit("services: {web: {environment: {A: b}}}") }
            #expect(try published(users) == "5432 all, 81 127.0.0.1")
            #expect(try users.environment("shop_web") == ["A=b"])

            try await users.deploy("shop", file(others + "'\(explicit)'", version: 2))
            try await users.deploy("shop", file(others + "'\(plain)'", version: 2))
            #expect(try !published(users).contains("all"))
        }
    }
}
