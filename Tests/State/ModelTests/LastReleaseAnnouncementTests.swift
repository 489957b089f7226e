import Model
import Platform
import Testing

/// The expected masks are those that release 0.6.0 sends.
struct LastReleaseAnnouncementTests {
    private let description: NodeDescription = NodeDescription(
        hostname: "host", platform: .init(architecture: nil, os: nil), resources: Resources(),
        engine: EngineDescription(engineVersion: ""))

    private func text(_ value: some Encodable) throws -> String {
        String(decoding: try JSON.encode(value), as: UTF8.self)
    }

    @Test(
        arguments: [
            ([], 0xF6DF_EF5F), ([.imageSharing, .ipv6, .bridgeFiltering, .haproxy, .btrfs, .restic], 0xFFFF_FF7F),
        ]
            as [([HostAbility], UInt32)])
    func registrationsAndNodesHaveTheLevelAndTheMaskOfTheirHost(abilities: [HostAbility], mask: UInt32) throws {
        var registration = Registration(description: description, dataPathAddress: "192.0.2.1", statuses: [])
        registration.abilities? += abilities
        #expect(try text(registration).contains(#""features":\#(mask)"#))
        #expect(try text(registration).contains(#""level":3"#))
        var node = Node(
            id: "n", createdAt: .zero, spec: NodeSpec(role: .worker), description: description,
            status: NodeStatus(state: .ready))
        node.note(abilities: abilities)
        #expect(try text(node).contains(#""Features":\#(mask)"#))
        #expect(try text(node).contains(#""DispatchLevel":3"#))
    }

    @Test(arguments: [(0xF6DF_EF7F, [.rsync, .imageSharing]), (0xF6DF_EF5F, [.rsync])] as [(UInt32, [HostAbility])])
    func agentOfTheLastReleaseSharesImagesIfItsMaskSaysSo(mask: UInt32, expected: [HostAbility]) throws {
        let registration = Registration(
            description: description, dataPathAddress: "", statuses: [], abilities: [.rsync])
        let json = try text(registration).cut(bytes: "\(0xF6DF_EF5F)")
        let sent = Array("\(json.before)\(mask)\(try #require(json.after))".utf8)
        #expect(try JSON.decode(Registration.self, from: sent).allAbilities == expected)
    }

    @Test func sessionHasTheLevelTheMaskAndTheCurrentVersion() throws {
        let session = Session(id: "s", heartbeatPeriodNanoseconds: 1, managers: [])
        #expect(try text(session).contains(#""features":\#(0xF6FF_FF7F)"#))
        #expect(try text(session).contains(#""level":3"#))
        #expect(try JSON.decode(Session.self, from: JSON.encode(session)).protocolVersion == ProtocolVersion.current)
    }

    @Test(arguments: [(#","level":3"#, 16), (#","level":2"#, nil), ("", nil)] as [(String, Int?)])
    func leaderWithoutAVersionIsKnownByItsLevel(level: String, version: Int?) throws {
        let json: String = #"{"id":"s","heartbeatPeriodNanoseconds":1,"managers":[]\#(level)}"#
        #expect(try JSON.decode(Session.self, from: Array(json.utf8)).protocolVersion == version)
    }

    @Test func unknownAbilitiesAreKept() throws {
        var node = Node(
            id: "n", createdAt: .zero, spec: NodeSpec(role: .worker), description: description,
            status: NodeStatus(state: .ready))
        #expect(!node.hasRegistered && !node.has(.restic))
        node.note(abilities: [.restic, HostAbility(rawValue: "zfs")])
        #expect(try text(node).contains(#""Abilities":["restic","zfs"]"#))
        let read = try JSON.decode(Node.self, from: JSON.encode(node))
        #expect(read.hasRegistered && read.has(.restic) && !read.has(.rsync))
    }
}
