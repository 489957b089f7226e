/// An address that may contain a user and a password, such as that of a proxy or a repository. It prints without them.
public struct PrivateURL: Sendable, Hashable, CustomStringConvertible, CustomReflectable, ExpressibleByStringLiteral {
    /// The whole address, for the program that connects to it. Empty for none.
    public let withCredentials: String

    public init(_ text: String) { withCredentials = text }
    public init(stringLiteral text: String) { self.init(text) }

    public var isEmpty: Bool { withCredentials.isEmpty }
    public var customMirror: Mirror { Mirror(self, children: ["address": description]) }

    /// The address without its user and password. It need not have a scheme.
    public var description: String {
        let (first, afterScheme) = withCredentials.cut(bytes: "://")
        let rest = afterScheme ?? first
        let authority = rest.cut(byte: "/").before
        // A password with a slash that is not encoded looks like a port that is no number.
        let port = authority.cut(byte: ":").after
        let isCut =
            !authority.contains(byte: "@") && !authority.hasPrefix(bytes: "[") && port.map { UInt16($0) == nil } == true
        guard let at = (isCut ? rest : authority).lastIndex(byte: "@") else { return withCredentials }
        return (afterScheme == nil ? "" : "\(first)://") + String(decoding: rest.utf8[at...].dropFirst(), as: UTF8.self)
    }

    /// The message of another program without the credentials of the addresses in it. libcurl and git put those in single quotes.
    public static func hidingCredentials(in message: String) -> String {
        guard message.contains(byte: "@") else { return message }
        let hide = { (text: Substring) in
            text.cut(bytes: "://").after == nil ? String(text) : PrivateURL(String(text)).description
        }
        return message.split(byte: "'", omittingEmptySubsequences: false).enumerated().map { place, part in
            if place % 2 == 1, part.contains(byte: ":") { return PrivateURL(String(part)).description }
            return part.split(byte: " ", omittingEmptySubsequences: false).map(hide).joined(separator: " ")
        }.joined(separator: "'")
    }
}
