import FoundationEssentials
import Platform

/// A placeholder of a template that stands for a new value, such as `${password:32}`.
struct TemplateGenerator {
    enum Kind: String {
        case domain, password, base64, hash, uuid, jwt, email, username, randomPort, timestamp, timestampms, timestamps
    }

    private static let lengths = 1...4_096
    private static let tokenLife: Int64 = 10 * 365 * 86_400

    let kind: Kind
    /// The text behind the first colon.
    private let argument: String?

    /// Nil if the text between the braces names no generator.
    init?(_ text: String) {
        let (name, argument) = text.cut(byte: ":")
        // `${password:-x}` is a variable of Compose or of a shell.
        guard let kind = Kind(rawValue: String(name)), argument?.hasPrefix(bytes: "-") != true else { return nil }
        self.kind = kind
        self.argument = argument.map(String.init)
    }

    var isSecret: Bool { [.password, .base64, .hash, .uuid, .jwt].contains(kind) }

    /// - Parameter variable: the value of a variable that an argument names.
    func value(domain: String, at now: Timestamp, variable: (String) throws(ComposeError) -> String?)
        throws(ComposeError) -> String
    {
        switch kind {
        case .domain: return domain
        case .password: return Self.word(of: try length(or: 16))
        case .base64: return Data(randomBytes(try length(or: 32))).base64EncodedString()
        case .hash: return try String(Identifier.randomHex(bytes: length(or: 8)).prefix(length(or: 8)))
        case .uuid: return UUID().uuidString.lowercased()
        case .email: return "admin@\(domain.isEmpty ? "example.com" : domain)"
        case .username: return "user" + Self.word(of: 6)
        case .randomPort: return "\(Int.random(in: 20_000..<30_000))"
        case .timestamp, .timestampms, .timestamps:
            let seconds = argument.flatMap { Timestamp($0) ?? Timestamp($0 + "T00:00:00Z") }?.seconds ?? now.seconds
            return "\(kind == .timestamps ? seconds : seconds * 1_000)"
        case .jwt:
            guard let argument, Int(argument) == nil else { return Identifier.randomHex(bytes: try length(or: 32)) }
            let (key, claims) = argument.cut(byte: ":")
            var payload = #"{"iss":"dokploy","iat":\#(now.seconds),"exp":\#(now.seconds + Self.tokenLife)}"#
            if let claims, let given = try variable(String(claims)) { payload = given.trimmed }
            // Some templates name no variable, and use the token as a password.
            return Self.token(payload, key: try variable(String(key)) ?? Identifier.randomHex(bytes: 32))
        }
    }

    private func length(or usual: Int) throws(ComposeError) -> Int {
        guard let length = argument.map({ Int($0) }) ?? usual, Self.lengths.contains(length) else {
            throw TemplateSettings.error("the length of a \(kind) must be a number up to \(Self.lengths.upperBound)")
        }
        return length
    }

    private static func word(of length: Int) -> String {
        String((0..<length).compactMap { _ in "abcdefghijklmnopqrstuvwxyz0123456789".randomElement() })
    }

    /// A JSON Web Token that is signed with HS256 (RFC 7519).
    private static func token(_ payload: String, key: String) -> String {
        let signed = [#"{"alg":"HS256","typ":"JWT"}"#, payload].map { Base64URL.text(Array($0.utf8)) }
            .joined(separator: ".")
        return signed + "." + Base64URL.text(Digest.hmacSHA256(key: Array(key.utf8), message: Array(signed.utf8)))
    }
}
