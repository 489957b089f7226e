public import Model
import Platform

/// Checks the values that Martlet's labels and Traefik's have in common. Whatever reaches the proxy has passed one of these.
public enum RouteValue {
    private enum Limits {
        static let pathBytes = 512
        static let nameBytes = 128
        /// HAProxy keeps 5 KB of a buffer free for headers, among them its own.
        static let headerBytes = 4 << 10
        static let headers = 32
        static let ranges = 1024
        static let users = 256
        /// A password is checked in the thread that serves other requests too: 2^10 rounds take 60 ms.
        static let bcryptCost = 10
    }

    /// They delimit a message or its connection, so that only the proxy sets them.
    private static let reservedHeaders: Set = ["connection", "content-length", "transfer-encoding", "upgrade", "te"]

    /// Stands for a cookie that is named after the service, so that services on one host do not share it.
    static let defaultCookie = "martlet"

    /// The words of a list with commas or white space between them.
    public static func list(_ text: String) -> [String] {
        text.split(byte: ",").flatMap(\.words).map(String.init)
    }

    static func host(_ text: some StringProtocol) throws(RouteMistake) -> RouteHost {
        if let host = RouteHost(String(text)), !host.isHidden, !text.utf8.allSatisfy(\.isDigit) { return host }
        let isASCII = text.utf8.allSatisfy { $0 < 0x80 }
        throw RouteMistake(
            text, mustBe: isASCII ? "a host name, *.DOMAIN or *" : "written in ASCII, as its name in DNS is (xn--...)")
    }

    /// A path as it was written, with a final slash if it has one.
    static func path(_ text: some StringProtocol) throws(RouteMistake) -> String {
        let segments = text.split(byte: "/")
        guard text.hasPrefix(bytes: "/"), text.utf8.count <= Limits.pathBytes,
            text.utf8.allSatisfy(WebRoute.isPathByte), text.cut(bytes: "//").after == nil,
            !segments.contains("."), !segments.contains("..")
        else { throw RouteMistake(text, mustBe: "a path of letters, digits and - . _ ~ @ + =, such as /api") }
        return String(text)
    }

    /// The same without the final slash.
    static func segments(_ text: some StringProtocol) throws(RouteMistake) -> String {
        let path = try path(text)
        return path.hasSuffix("/") ? String(path.dropLast()) : path
    }

    static func port(_ text: some StringProtocol) throws(RouteMistake) -> UInt16 {
        UInt16(try number(text, in: 1...65_535))
    }

    static func number(_ text: some StringProtocol, in range: ClosedRange<Int>) throws(RouteMistake) -> Int {
        guard text.utf8.allSatisfy(\.isDigit), let number = Int(text), range.contains(number) else {
            throw RouteMistake(text, mustBe: "a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    static func flag(_ text: String) throws(RouteMistake) -> Bool {
        guard let flag = Bool(text.lowercased()) else { throw RouteMistake(text, mustBe: "true or false") }
        return flag
    }

    static func seconds(_ text: String, upTo most: Int) throws(RouteMistake) -> Int {
        guard let seconds = Quantity.nanoseconds(text).map({ Int($0 / 1_000_000_000) }), (1...most).contains(seconds)
        else { throw RouteMistake(text, mustBe: "a duration from 1s to \(most / 86_400)d") }
        return seconds
    }

    static func choice<Word: RawRepresentable<String> & CaseIterable>(_ text: String) throws(RouteMistake) -> Word {
        guard let word = Word(rawValue: text) else {
            throw RouteMistake(text, mustBe: "one of " + Word.allCases.map(\.rawValue).joined(separator: ", "))
        }
        return word
    }

    /// The name of a header, a cookie or a user.
    static func name(_ text: some StringProtocol, also others: String = "") throws(RouteMistake) -> String {
        guard (1...Limits.nameBytes).contains(text.utf8.count),
            text.utf8.allSatisfy({ $0.isAlphanumeric || ("-_." + others).utf8.contains($0) })
        else { throw RouteMistake(text, mustBe: "a name of letters, digits and - _ .") }
        return String(text)
    }

    /// A list of names of headers or cookies.
    ///
    /// - Parameter others: the further characters that they may have.
    static func names(_ text: String, also others: String = "") throws(RouteMistake) -> [String] {
        let words = list(text)
        guard words.count <= Limits.headers else {
            throw RouteMistake(text, mustBe: "a list of at most \(Limits.headers) names")
        }
        return try words.map { word throws(RouteMistake) in try name(word, also: others) }
    }

    /// The URL of a service that checks requests.
    static func forwardAuth(_ text: String) throws(RouteMistake) -> RouteOptions.ForwardAuth {
        let (scheme, rest) = text.cut(bytes: "://")
        let (front, query) = (rest ?? "").cut(byte: "?")
        let (authority, tail) = front.cut(byte: "/")
        let (host, number) = authority.cut(byte: ":")
        guard scheme == "http" || scheme == "https", text.utf8.count <= 2 * Limits.pathBytes,
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }), let name = try? name(host)
        else { throw RouteMistake(text, mustBe: "a URL such as http://authelia:9091/api/authz/forward-auth") }
        return .init(
            isSecure: scheme == "https", host: name.lowercased(), port: try number.map(port),
            target: try path("/" + (tail ?? "")) + (query.map { "?" + $0 } ?? ""))
    }

    /// One line of text.
    static func line(_ text: some StringProtocol) throws(RouteMistake) -> String {
        guard text.utf8.count <= Limits.headerBytes, text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw RouteMistake(text, mustBe: "one line of at most \(Limits.headerBytes) bytes")
        }
        return String(text)
    }

    /// Adds a header to a list, in the place of one with the same name.
    static func set(_ name: String, _ value: String, in headers: inout [RouteOptions.Field]?) throws(RouteMistake) {
        let name = try Self.name(name).lowercased()
        guard !reservedHeaders.contains(name) else { throw RouteMistake("the header \(name) cannot be set") }
        let all = (headers ?? []).filter { $0.name != name } + [.init(name, try line(value.trimmed))]
        guard all.count <= Limits.headers,
            all.reduce(0, { $0 + $1.name.utf8.count + $1.value.utf8.count }) <= Limits.headerBytes
        else {
            throw RouteMistake("a route can set \(Limits.headers) headers with \(Limits.headerBytes) bytes together")
        }
        headers = all
    }

    /// Addresses and prefixes of both IP versions, each as a prefix.
    public static func ranges(_ words: [String]) throws(RouteMistake) -> [String] {
        guard words.count <= Limits.ranges else { throw RouteMistake("at most \(Limits.ranges) ranges are possible") }
        return try words.map { word throws(RouteMistake) in
            let ipv4 = IPv4Prefix(word) ?? IPv4Prefix(word + "/32")
            let ipv6 = IPv6Prefix(word) ?? IPv6Prefix(word + "/128")
            guard let range = ipv4?.network.description ?? ipv6?.network.description else {
                throw RouteMistake(word, mustBe: "an address or a range such as 192.0.2.0/24")
            }
            return range
        }
    }

    /// `https://example.com/docs`, without a final slash.
    static func origin(_ text: String) throws(RouteMistake) -> String {
        let (scheme, rest) = text.cut(bytes: "://")
        guard scheme == "http" || scheme == "https", let (authority, path) = rest?.cut(byte: "/"),
            let host = RouteHost(String(authority.cut(byte: ":").before)), !host.isPattern
        else { throw RouteMistake(text, mustBe: "a URL such as https://example.com") }
        let number = try authority.cut(byte: ":").after.map(port).map { ":\($0)" } ?? ""
        return "\(scheme)://\(host)\(number)\(try segments("/" + (path ?? "")))"
    }

    /// Users in the form of `htpasswd`. Empty lines and comments are skipped. A mistake shows no hash.
    public static func users(_ lines: [String]) throws(RouteMistake) -> [RouteOptions.Field] {
        var users: [RouteOptions.Field] = []
        for (index, line) in lines.map(\.trimmed).enumerated() where !line.isEmpty && !line.hasPrefix(bytes: "#") {
            guard let hash = line.cut(byte: ":").after, let user = try? name(line.cut(byte: ":").before, also: "@+")
            else { throw RouteMistake("entry \(index + 1) must be NAME:HASH, as 'htpasswd -nB NAME' prints it") }
            guard isSupported(hash: hash) else {
                throw RouteMistake(
                    "the password of \(user) must be hashed by bcrypt with a cost of at most \(Limits.bcryptCost) "
                        + "('htpasswd -nB \(user)'), by APR1, or by SHA-256 or SHA-512 with the default rounds")
            }
            guard !users.contains(where: { $0.name == user }) else { throw RouteMistake("\(user) is listed twice") }
            guard users.count < Limits.users else { throw RouteMistake("at most \(Limits.users) users are possible") }
            users.append(.init(user, String(hash)))
        }
        guard !users.isEmpty else { throw RouteMistake("there is no user") }
        return users
    }

    private static func isSupported(hash: Substring) -> Bool {
        let parts = hash.split(byte: "$", omittingEmptySubsequences: false)
        guard parts.count == 4, parts[0].isEmpty, (22...86).contains(parts[3].utf8.count), parts[2].utf8.count <= 16,
            hash.utf8.allSatisfy({ $0.isAlphanumeric || "$./".utf8.contains($0) })
        else { return false }
        if ["2a", "2b", "2y"].contains(parts[1]) { return (4...Limits.bcryptCost).contains(Int(parts[2]) ?? 0) }
        return ["apr1", "5", "6"].contains(parts[1])
    }
}
