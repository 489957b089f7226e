import Platform
import Synchronization

@testable import DNS

/// A directory that tests write by hand.
final class TableDirectory: ServiceDirectory {
    struct Content: Sendable {
        var revision: UInt64 = 1
        var services: [String: [(tags: [String], entry: DirectoryEntry)]] = [:]
        var nodes: [DirectoryEntry] = []
        var names: [HostAddress: [String]] = [:]
        /// What prepared queries find, for each client.
        var queries: [String: @Sendable (HostAddress?) -> DirectoryChoice] = [:]
    }

    private let content: Mutex<Content>

    init(_ change: (inout Content) -> Void = { _ in }) {
        var first = Content()
        change(&first)
        content = Mutex(first)
    }

    func change(_ change: (inout Content) -> Void) {
        content.withLock { content in
            change(&content)
            content.revision += 1
        }
    }

    var revision: UInt64 { content.withLock { $0.revision } }

    func instances(of service: String, tag: String?) -> [DirectoryEntry]? {
        content.withLock { content in
            let all = content.services[service] ?? []
            let wanted = all.filter { instance in tag.map { instance.tags.contains($0) } ?? true }
            return wanted.isEmpty ? nil : wanted.map(\.entry)
        }
    }

    func node(named name: String) -> DirectoryEntry? {
        content.withLock { $0.nodes.first { $0.node.lowercased() == name } }
    }

    func names(of address: HostAddress) -> [String] { content.withLock { $0.names[address] ?? [] } }

    func choice(ofQuery name: String, for client: HostAddress?) -> DirectoryChoice? {
        content.withLock { $0.queries[name] }?(client)
    }

    /// `web` on three nodes, one of them critical; `db` with an address of its own, tag `primary`; two services elsewhere.
    static func example() -> TableDirectory {
        TableDirectory { content in
            content.nodes = [
                DirectoryEntry(node: "Host1", nodeAddress: "192.0.2.1", meta: ["rack": "a7", "rfc1035-note": "plain"]),
                DirectoryEntry(node: "host2", nodeAddress: "192.0.2.2"),
                DirectoryEntry(node: "host6", nodeAddress: "2001:db8::6"),
            ]
            content.services["web"] = [
                (["v1"], DirectoryEntry(node: "Host1", nodeAddress: "192.0.2.1", port: 8080, weight: 10)),
                (
                    ["v1", "v2.beta"],
                    DirectoryEntry(node: "host2", nodeAddress: "192.0.2.2", port: 8081, health: .warning)
                ),
                ([], DirectoryEntry(node: "host3", nodeAddress: "192.0.2.3", port: 8082, health: .critical)),
            ]
            content.services["db"] = [
                (["primary"], DirectoryEntry(node: "host2", address: "10.0.1.2", nodeAddress: "192.0.2.2", port: 5432))
            ]
            content.services["mail"] = [
                ([], DirectoryEntry(node: "host2", address: "mx.example.com", nodeAddress: "192.0.2.2", port: 25))
            ]
            content.services["alias"] = [
                ([], DirectoryEntry(node: "host2", address: "second.service.consul", nodeAddress: "192.0.2.2"))
            ]
            content.services["second"] = [
                ([], DirectoryEntry(node: "host2", address: "DB.service.dc1.consul", nodeAddress: "192.0.2.2"))
            ]
            content.services["ring"] = [
                ([], DirectoryEntry(node: "host2", address: "ring.service.consul", nodeAddress: "192.0.2.2"))
            ]
            content.services["down"] = [
                ([], DirectoryEntry(node: "host3", nodeAddress: "192.0.2.3", health: .critical))
            ]
            content.names[.ipv4(IPv4Address(192, 0, 2, 1))] = ["Host1.node.dc1"]
            if let address = HostAddress("2001:db8::6") { content.names[address] = ["host6.node.dc1", "six.service"] }
        }
    }
}
