public import Platform

/// The other end of a connection, as a rule of a network policy names it.
public enum PolicyPeer: Hashable, Sendable, CodedAsText {
    /// Every container, the proxy, and every address.
    case any
    case proxy
    case service(String)
    /// The services of a stack; nil for the stack of the rule's service.
    case stack(String?)
    /// The services of the same team that have a label.
    case label(String, value: String)
    /// The services of the team whose tokens are limited to a label.
    case owner(String, value: String)
    /// A container that is attached to an overlay network without a service.
    case container(String)
    /// Addresses outside the overlay networks.
    case addresses(AddressRange)

    public static var textName: String { "a peer of a network policy" }
    private static let keywords: [String: PolicyPeer] = ["any": .any, "proxy": .proxy, "stack": .stack(nil)]

    public init?(_ text: some StringProtocol) {
        let (key, rest) = String(text).cut(byte: "=")
        guard let value = rest.map(String.init) else {
            let name = String(key)
            let peer = Self.keywords[name] ?? AddressRange(name).map(Self.addresses)
            guard peer != nil || Self.isPlainName(name) else { return nil }
            self = peer ?? .service(name)
            return
        }
        let (kind, label) = key.cut(byte: ".")
        switch (kind, label) {
        case ("service", nil) where Self.isName(value): self = .service(value)
        case ("stack", nil) where Self.isName(value): self = .stack(value)
        case ("container", nil) where Self.isName(value): self = .container(value)
        case ("label", let label?) where !label.isEmpty: self = .label(String(label), value: value)
        case ("owner", let label?) where !label.isEmpty: self = .owner(String(label), value: value)
        default: return nil
        }
    }

    public var description: String {
        switch self {
        case .any: "any"
        case .proxy: "proxy"
        case .service(let name): Self.isPlainName(name) ? name : "service=\(name)"
        case .stack(let name): name.map { "stack=\($0)" } ?? "stack"
        case .label(let key, let value): "label.\(key)=\(value)"
        case .owner(let key, let value): "owner.\(key)=\(value)"
        case .container(let name): "container=\(name)"
        case .addresses(let range): "\(range)"
        }
    }

    private static func isName(_ text: String) -> Bool {
        text.utf8.first?.isAlphanumeric == true && text.utf8.allSatisfy { $0.isAlphanumeric || "._-".utf8.contains($0) }
    }

    /// Whether a service's name can stand alone. One without letters is more likely a port or a mistyped address.
    private static func isPlainName(_ text: String) -> Bool {
        isName(text) && keywords[text] == nil && text != "none"
            && text.utf8.contains { $0.isAlphanumeric && !$0.isDigit }
    }
}
