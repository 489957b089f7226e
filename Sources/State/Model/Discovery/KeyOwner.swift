import Platform

/// The stack, or the service without a stack, whose tasks share a key prefix, sessions and limits.
public enum KeyOwner: Codable, Sendable, Hashable, CustomStringConvertible {
    case stack(String)
    case service(String)

    private static let stacks = "martlet/stacks/"
    private static let services = "martlet/services/"

    /// Nil if the name is empty, a dot segment or has a slash: its prefix could lie within that of another owner.
    public init?(stack: String?, service: String) {
        let name = stack ?? service
        guard !["", ".", ".."].contains(name), !name.contains(byte: "/") else { return nil }
        self = stack == nil ? .service(name) : .stack(name)
    }

    /// The owner whose prefix the key has; nil for all other keys.
    public init?(key: String) {
        let stack = key.after(bytes: Self.stacks)
        guard let rest = stack ?? key.after(bytes: Self.services), rest.contains(byte: "/") else { return nil }
        let name = String(rest.cut(byte: "/").before)
        self.init(stack: stack == nil ? nil : name, service: name)
    }

    /// The name of the stack or service.
    public var name: String {
        switch self {
        case .stack(let name), .service(let name): name
        }
    }

    /// `martlet/stacks/NAME/` or `martlet/services/NAME/`.
    public var prefix: String {
        switch self {
        case .stack(let name): Self.stacks + name + "/"
        case .service(let name): Self.services + name + "/"
        }
    }

    /// `stack NAME` or `service NAME`.
    public var description: String {
        switch self {
        case .stack(let name): "stack \(name)"
        case .service(let name): "service \(name)"
        }
    }
}
