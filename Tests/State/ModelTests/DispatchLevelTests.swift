import Model
import Platform
import Testing

struct DispatchLevelTests {
    private func node(_ features: DispatchFeatures, level: Int? = nil, abilities: [HostAbility]? = nil) -> Node {
        let description = NodeDescription(
            hostname: "host", platform: .init(architecture: nil, os: nil), resources: Resources(),
            engine: EngineDescription(engineVersion: ""))
        var node = Node(
            id: "n", createdAt: .zero, spec: NodeSpec(role: .worker), description: description,
            status: NodeStatus(state: .ready))
        node.features = features
        node.dispatchLevel = level
        node.abilities = abilities
        return node
    }

    @Test func featuresAreFrozen() {
        #expect(DispatchFeatures.current.union([.btrfs, .proxy]).rawValue == 0xFFFF_FF7F)
    }

    @Test func announcedAbilitiesAreCompleteAndUnknownOnesAreKept() throws {
        let written = try JSON.encode(
            node(.current, level: 7, abilities: [.restic, HostAbility(rawValue: "zfs")]))
        #expect(String(decoding: written, as: UTF8.self).contains(#""Abilities":["restic","zfs"]"#))
        let later = try JSON.decode(Node.self, from: written)
        #expect(later.reaches(dispatchLevel: DispatchLevel.current))
        #expect(later.has(.restic) && !later.has(.rsync))
    }
}
