/// Names one setting of a service, so that a client can find it in the user's files.
public struct SpecField: Codable, Sendable, Hashable {
    /// As in the Engine API. It is text, because newer managers may name more fields.
    public let name: String
    /// Which entry of a list or a map; nil for the whole field.
    public let item: String?

    public static let ports = SpecField(name: "Ports", item: nil)
    public static let healthcheck = SpecField(name: "Healthcheck", item: nil)
    public static let logDriver = SpecField(name: "LogDriver", item: nil)

    /// A port by its published number.
    public static func port(_ published: String) -> SpecField { SpecField(name: ports.name, item: published) }

    /// A placement constraint by its text.
    public static func constraint(_ text: String) -> SpecField { SpecField(name: "Constraints", item: text) }

    /// A label of the service by its name.
    public static func label(_ name: String) -> SpecField { SpecField(name: "Labels", item: name) }

    /// A mount by its path in the container.
    public static func mount(_ target: String) -> SpecField { SpecField(name: "Mounts", item: target) }

    /// The field that the entry belongs to.
    public var whole: SpecField { SpecField(name: name, item: nil) }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case item = "Item"
    }
}
