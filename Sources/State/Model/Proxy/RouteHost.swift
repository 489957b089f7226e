public import Platform

/// The host of a route: a DNS name in lower case, `*.example.com` for all names one level below another, or `*` for all names.
public struct RouteHost: Sendable, Hashable, Comparable, CodedAsText {
    /// A little less than DNS allows, because it becomes part of a file name.
    private static let longest = 250
    /// Endings that no public authority issues certificates for (RFC 6761, RFC 6762, RFC 8375, ICANN's `.internal`).
    public static let localEndings = ["test", "internal", "localhost", "local", "home.arpa"]
    private static let hiddenDomain = "martlet.invalid"
    /// The host of a default route.
    public static let any = RouteHost(checked: "*")
    public static var textName: String { "a host name" }

    public let text: String

    private init(checked text: String) { self.text = text }

    /// Nil for anything else than these forms. Case and a final dot do not matter.
    public init?(_ given: String) {
        guard given.utf8.count <= Self.longest, given.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
        text = (given.hasSuffix(".") ? String(given.dropLast()) : given).lowercased()
        guard text != "*" else { return }
        let labels = (text.after(bytes: "*.") ?? text[...]).split(byte: ".", omittingEmptySubsequences: false)
        let isValid = labels.allSatisfy { label in
            (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
                && label.utf8.allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "-") }
        }
        guard isValid else { return nil }
    }

    public var description: String { text }

    /// The host of a route that has none: one for a TCP port, or to a service that checks requests. No client can ask for it.
    static func hidden(_ name: String) -> RouteHost { RouteHost(checked: "\(name).\(hiddenDomain)") }

    /// Whether it was made by `hidden`.
    public var isHidden: Bool { isWithin(Self.hiddenDomain) }

    /// Whether it is the other host, or a pattern for it.
    public func covers(_ other: RouteHost) -> Bool { self == .any || self == other || self == other.wildcard }

    /// Whether it stands for several names.
    public var isPattern: Bool { text.utf8.first == UInt8(ascii: "*") }

    /// The wildcard that covers this name; nil for a pattern and for a single label.
    public var wildcard: RouteHost? {
        isPattern ? nil : text.cut(byte: ".").after.map { RouteHost(checked: "*.\($0)") }
    }

    /// Whether the cluster's own authority issues its certificate.
    public var isLocal: Bool { Self.localEndings.contains(where: isWithin) }

    /// Whether a public authority may issue a certificate for it.
    public var isPublic: Bool { !isLocal && !isHidden && text.contains(byte: ".") && IPv4Address(text) == nil }

    /// Whether it is this domain, given in lower case, or lies below it.
    public func isWithin(_ domain: String) -> Bool { text == domain || text.hasSuffix(".\(domain)") }

    public static func < (left: RouteHost, right: RouteHost) -> Bool { left.text < right.text }
}
