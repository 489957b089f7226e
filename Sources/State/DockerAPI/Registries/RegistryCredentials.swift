import FoundationEssentials
import Platform

/// A login at a registry, as Docker's clients send it in `X-Registry-Auth` (Engine API, `AuthConfig`).
public struct RegistryCredentials: Codable, Hashable, Sendable {
    /// Bytes of the header field that are read.
    private static let lengthLimit = 64 << 10

    public var username = ""
    public var password = ""
    /// A refresh token, which stands for user and password.
    public var identityToken = ""
    /// A token that is shown to the registry as it is.
    public var registryToken = ""
    /// The registry that they are for: `registry.example:5000`, or Docker Hub's `https://index.docker.io/v1/`.
    public var server = ""

    enum CodingKeys: String, CodingKey {
        case username, password, auth
        case identityToken = "identitytoken"
        case registryToken = "registrytoken"
        case server = "serveraddress"
    }

    public init() {}

    public init(username: String, password: String, server: String = "") {
        self.username = username
        self.password = password
        self.server = server
    }

    /// Reads the header field's value: JSON in the URL-safe base64, with or without padding. Nil for anything else.
    public init?(headerValue text: String) {
        guard text.utf8.count <= Self.lengthLimit else { return nil }
        var bytes = text.utf8.filter { $0 != UInt8(ascii: "=") }.map { byte in
            byte == UInt8(ascii: "-") ? UInt8(ascii: "+") : byte == UInt8(ascii: "_") ? UInt8(ascii: "/") : byte
        }
        while !bytes.count.isMultiple(of: 4) { bytes.append(UInt8(ascii: "=")) }
        guard let json = Data(base64Encoded: Data(bytes)),
            let read = try? JSON.decodeLeniently(RegistryCredentials.self, from: Array(json))
        else { return nil }
        self = read
    }

    /// The value of `X-Registry-Auth`.
    public var headerValue: String {
        let json = Data((try? JSON.encode(self)) ?? [])
        let text = json.base64EncodedString().utf8.map { byte in
            byte == UInt8(ascii: "+") ? UInt8(ascii: "-") : byte == UInt8(ascii: "/") ? UInt8(ascii: "_") : byte
        }
        return String(decoding: text, as: UTF8.self)
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        func text(_ key: CodingKeys) throws -> String { try container.decodeIfPresent(String.self, forKey: key) ?? "" }
        username = try text(.username)
        password = try text(.password)
        identityToken = try text(.identityToken)
        registryToken = try text(.registryToken)
        server = try text(.server)
        if username.isEmpty { userAndPassword = try text(.auth) }
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        for (key, text) in [
            (CodingKeys.username, username), (.password, password), (.identityToken, identityToken),
            (.registryToken, registryToken), (.server, server),
        ] where !text.isEmpty {
            try container.encode(text, forKey: key)
        }
    }

    /// Whether they say nothing about who asks.
    public var isEmpty: Bool { username.isEmpty && identityToken.isEmpty && registryToken.isEmpty }

    /// `USER:PASSWORD` in base64, as docker's configuration file has them and RFC 7617 sends them. Setting what is none changes nothing.
    public var userAndPassword: String {
        get { Data("\(username):\(password)".utf8).base64EncodedString() }
        set {
            let parts = Data(base64Encoded: newValue)?
                .split(separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
            guard let parts, parts.count == 2 else { return }
            username = String(decoding: parts[0], as: UTF8.self)
            // Docker's file may have a NUL behind it.
            password = String(decoding: parts[1].prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}
