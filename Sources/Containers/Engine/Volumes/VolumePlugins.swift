import FoundationEssentials
import Platform
import Synchronization

/// The volume plugins of this node, found by Docker's rules: `NAME.sock`, or a `NAME.spec` or `NAME.json` that says the address.
///
/// Source: moby, pkg/plugins/discovery.go.
final class VolumePlugins: Sendable {
    /// Where Docker looks.
    static let standardDirectories = ["/run/docker/plugins", "/etc/docker/plugins", "/usr/lib/docker/plugins"]

    private struct Specification: Decodable {
        var address: String
        var tls: [String: Ignored]?
        enum CodingKeys: String, CodingKey {
            case address = "Addr"
            case tls = "TLSConfig"
        }
        struct Ignored: Decodable {}
    }

    private let directories: [String]
    private let loop: EventLoop
    private let active = Mutex<[String: VolumePlugin]>([:])

    init(directories: [String], loop: EventLoop) {
        self.directories = directories
        self.loop = loop
    }

    /// The plugin of that name.
    func plugin(_ name: String) async throws -> VolumePlugin {
        if let known = active.withLock({ $0[name] }) { return known }
        guard let address = try address(of: name) else {
            throw EngineError(
                .notFound,
                "error looking up volume plugin \(name.prefix(100)): plugin \"\(name.prefix(100))\" not found")
        }
        let plugin = try await VolumePlugin.activate(name, at: address, loop: loop)
        active.withLock { $0[name] = plugin }
        return plugin
    }

    /// All that can be reached.
    func all() async -> [VolumePlugin] {
        var found: [VolumePlugin] = []
        for name in names() { if let plugin = try? await plugin(name) { found.append(plugin) } }
        return found
    }

    /// The names of all plugins, sorted.
    func names() -> [String] {
        var names: Set<String> = []
        for directory in directories {
            for file in (try? Files.list(directory)) ?? [] {
                for ending in [".sock", ".spec", ".json"] where file.hasSuffix(ending) {
                    names.insert(String(file.dropLast(ending.count)))
                }
                if Files.exists("\(directory)/\(file)/\(file).sock") { names.insert(file) }
            }
        }
        return names.sorted()
    }

    func address(of name: String) throws -> SocketAddress? {
        guard !name.isEmpty, !name.hasPrefix("."), !name.contains(byte: "/"), !name.utf8.contains(0) else { return nil }
        for directory in directories {
            for socket in ["\(directory)/\(name).sock", "\(directory)/\(name)/\(name).sock"]
            where Files.exists(socket) { return .unix(socket) }
        }
        for directory in directories {
            for path in ["\(directory)/\(name)", "\(directory)/\(name)/\(name)"] {
                if let text = try? Files.readText(path + ".spec", limit: 4_096) {
                    return try Self.address(text.trimmed, of: name)
                }
                guard let bytes = try? Files.read(path + ".json", limit: 65_536) else { continue }
                guard let specification = try? JSON.decode(Specification.self, from: bytes) else {
                    throw EngineError(.invalid, "\(path).json is not the description of a plugin")
                }
                guard specification.tls == nil else {
                    throw EngineError(.unsupported, "plugin \"\(name)\" wants TLS, which is not supported yet")
                }
                return try Self.address(specification.address, of: name)
            }
        }
        return nil
    }

    /// `unix:///path`, `tcp://host:port` or `http://host:port`.
    private static func address(_ text: String, of name: String) throws -> SocketAddress {
        if text.hasPrefix("unix://") { return .unix(String(text.dropFirst(7))) }
        for scheme in ["tcp://", "http://"] where text.hasPrefix(scheme) {
            let rest = text.dropFirst(scheme.count).replacing("localhost:", with: "127.0.0.1:")
            if let address = SocketAddress.parse(String(rest.prefix { $0 != "/" })) { return address }
        }
        throw EngineError(
            .unsupported, "plugin \"\(name)\" has the address \(text.prefix(200)), which is not supported")
    }
}
