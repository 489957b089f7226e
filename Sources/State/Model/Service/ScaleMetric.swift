internal import Platform

/// A number that each container of a service shows on a page of its own, in Prometheus' text format:
/// `http://:9100/metrics#requests_in_flight`.
public struct ScaleMetric: Sendable, Hashable {
    /// A mistake in the text.
    public struct Failure: Error, CustomStringConvertible {
        public let description: String
    }

    private static let textBytes = 1024

    public let port: UInt16
    /// With its query.
    public let path: String
    public let name: String

    public init(_ text: String) throws(Failure) {
        let failure = Failure(
            description:
                "'\(text.prefix(80))' must be the page and the name of a metric, such as "
                + "http://:9100/metrics#requests_in_flight")
        guard text.utf8.count <= Self.textBytes, text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }),
            let rest = text.after(bytes: "http://:")
        else { throw failure }
        let (page, name) = rest.cut(byte: "#")
        let (digits, path) = page.cut(byte: "/")
        guard let name, !name.isEmpty, name.utf8.allSatisfy(Self.isNameByte), let port = UInt16(digits), port > 0 else {
            throw failure
        }
        self.port = port
        self.path = "/" + (path ?? "")
        self.name = String(name)
    }

    /// `[a-zA-Z0-9_:]`, as Prometheus names metrics.
    static func isNameByte(_ byte: UInt8) -> Bool {
        byte.isAlphanumeric || byte == UInt8(ascii: ":") || byte == UInt8(ascii: "_")
    }
}
