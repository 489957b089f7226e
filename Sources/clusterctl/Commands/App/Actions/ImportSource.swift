import APIClient
import Compose
import Model
import Platform
import Stacks

/// The place that `app import` copies from. Only the provider's action knows how to read it.
struct ImportSource {
    private enum Limits {
        static let addressBytes = 16 << 10
        static let files = 16
    }

    /// The field `Source` of the action's input.
    private(set) var description: [String: JSONValue] = [:]
    /// The IDs of the networks on which it is reachable.
    private(set) var networks: [String] = []
    /// The client's service that has the data; nil if it is elsewhere.
    private(set) var service: Service?
    /// The names under which services reach it; the usual one first.
    private(set) var hosts: [String] = []

    /// - Parameter current: the client's connection before the import.
    init(_ arguments: Arguments, of current: StackConnection, _ session: Session) async throws {
        guard let name = arguments.value("from") else {
            let bytes = try Upload(path: arguments.value("from-file") ?? "-").bytes(upTo: Limits.addressBytes)
            let lines = String(decoding: bytes, as: UTF8.self).lines
            let address = String(lines.first ?? "").trimmed
            description["URL"] = .string(address)
            hosts = [ConnectionAddress(address).host].filter { !$0.isEmpty }
            return
        }
        if name == current.provider, let address = current.values[current.variable ?? ""] {
            let provider = try await Provider(name, with: .connect, session)
            description["URL"] = .string(address)
            hosts = current.values.values.map { ConnectionAddress($0).host }.sorted { $0.count < $1.count }
            networks = provider.service.spec.attachedNetworks.prefix(1).map(\.target)
            return
        }
        let found = try await StackServiceNames.choose([name], of: current.client, session)[0]
        service = found
        let names =
            [found.spec.nameInStack, found.name ?? ""] + found.spec.attachedNetworks.flatMap { $0.aliases ?? [] }
        hosts = names + names.map { "tasks.\($0)" }
        networks = found.spec.attachedNetworks.map(\.target)
        description["Host"] = .string(found.name ?? "")
        description["Environment"] = .object(try await Self.environment(of: found.name ?? found.id, session))
    }

    /// The variables of a running service, with its secrets. `NAME_FILE` gives `NAME` the content of a file in `/run/secrets`.
    private static func environment(of service: String, _ session: Session) async throws -> [String: JSONValue] {
        func read(_ path: String) async throws -> String {
            let bytes = try await session.output(of: "reading \(path)", running: ["cat", path], in: service)
            return String(decoding: bytes, as: UTF8.self)
        }
        var values: [String: String] = [:]
        for entry in try await read("/proc/self/environ").split(byte: "\0") {
            let (name, value) = entry.cut(byte: "=")
            values[String(name)] = String(value ?? "")
        }
        let files = values.filter { $0.key.hasSuffix("_FILE") && $0.value.hasPrefix(bytes: "/run/secrets/") }
        for (name, path) in files.sorted(by: { $0.key < $1.key }).prefix(Limits.files) {
            let content = try await read(path)
            values[String(name.dropLast("_FILE".count))] = String(content.lines.first ?? "")
        }
        return values.mapValues(JSONValue.string)
    }
}
