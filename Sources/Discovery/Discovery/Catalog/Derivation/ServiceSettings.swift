import Platform

/// Settings of services by the author of a container: `SERVICE_...` among labels and variables, as Registrator reads
/// them. Examples are `SERVICE_NAME`, `SERVICE_443_NAME`, `SERVICE_TAGS`, `SERVICE_443_IGNORE`.
public struct ServiceSettings: Sendable {
    static let prefix = "SERVICE_"
    /// Names that are no metadata, and beginnings of others.
    private static let own: Set = ["name", "tags", "ignore", "id"]

    /// By name in lower case, without `SERVICE_`.
    private var values: [String: String] = [:]

    /// - Parameters:
    ///   - environment: `NAME=value`.
    ///   - labels: count more than variables; of the same name, the last ones count.
    public init(environment: [String], labels: [[String: String]]) {
        for variable in environment where variable.hasPrefix(bytes: Self.prefix) {
            let (name, value) = variable.cut(byte: "=")
            if let value { values[Self.key(name)] = String(value) }
        }
        for (name, value) in labels.joined() where name.hasPrefix(bytes: Self.prefix) { values[Self.key(name)] = value }
    }

    private static func key(_ name: some StringProtocol) -> String {
        CatalogName(name.after(bytes: prefix).map { String($0) } ?? "").text
    }

    /// Whether a name is given, for all ports or for one.
    public var hasNames: Bool {
        values.contains { ($0.key == "name" || $0.key.hasSuffix("_name")) && !$0.value.isEmpty }
    }

    /// The setting for the port, or else for all ports; nil if it is empty.
    public func value(_ name: String, port: UInt32?) -> String? {
        let value = port.flatMap { values["\($0)_\(name)"] } ?? values[name]
        return value?.isEmpty == false ? value : nil
    }

    /// The port's own name, or else that of all with the port where there are several.
    ///
    /// - Parameter other: for a container that has no name.
    public func name(port: UInt32?, isOneOfSeveral: Bool, or other: String? = nil) -> String? {
        guard let name = value("name", port: port) ?? other else { return nil }
        guard isOneOfSeveral, let port, values["\(port)_name"] == nil else { return name }
        return "\(name)-\(port)"
    }

    /// Parted by commas; `\,` is one.
    public func tags(port: UInt32?) -> [String] { Self.list(value("tags", port: port) ?? "") }

    /// All settings that have no meaning here.
    public func meta(port: UInt32?) -> [String: String] {
        var meta: [String: String] = [:]
        var ofPort: [String: String] = [:]
        for (name, value) in values {
            let (number, rest) = name.cut(byte: "_")
            if let number = UInt32(number), let rest {
                if number == port { ofPort[String(rest)] = value }
            } else {
                meta[name] = value
            }
        }
        return meta.merging(ofPort) { $1 }.filter { !Self.own.contains($0.key) && !$0.key.hasPrefix(bytes: "check_") }
    }

    static func list(_ text: String) -> [String] {
        var tags: [String] = []
        var tag: [UInt8] = []
        func end() {
            if !tag.isEmpty { tags.append(String(decoding: tag, as: UTF8.self)) }
            tag = []
        }
        for byte in text.utf8 {
            if byte != UInt8(ascii: ",") {
                tag.append(byte)
            } else if tag.last == UInt8(ascii: "\\") {
                tag[tag.count - 1] = byte
            } else {
                end()
            }
        }
        end()
        return tags
    }
}
