import DockerAPI
import GRPC
import HTTP
import Images

/// A client's connection to its builds. It provides files, secrets and logins.
///
/// Source: moby/buildkit, session/session.go.
struct BuildSession: Sendable {
    private enum Header {
        static let id = "X-Docker-Expose-Session-Uuid"
        static let method = "X-Docker-Expose-Session-Grpc-Method"
    }

    let id: String
    let client: GRPCClient
    /// Methods that the client serves, in lower case.
    private let methods: Set<String>

    /// - Parameter values: the values of a header field, in the request that opens the session.
    init(_ values: (String) -> [String], _ client: GRPCClient) throws(HTTPError) {
        guard let id = values(Header.id).first, !id.isEmpty else {
            throw HTTPError(.badRequest, "the header \(Header.id) is missing")
        }
        self.id = id
        self.client = client
        methods = Set(values(Header.method).map { $0.lowercased() })
    }

    func supports(_ method: String) -> Bool { methods.contains(method.lowercased()) }

    // MARK: Secrets

    /// Nil if the client has none of that name.
    func secret(_ id: String) async throws -> [UInt8]? {
        let method = "/moby.buildkit.secrets.v1.Secrets/GetSecret"
        guard supports(method) else { return nil }
        do {
            let answer = try await client.call(method, ProtobufWriter.message { $0.text(1, id) })
            return try BytesMessage(answer).data
        } catch let status as GRPCStatus where status.code == .notFound {
            return nil
        }
    }

    // MARK: Logins

    /// The client's login at the registry of an image.
    func credentials(for image: ImageReference) async -> RegistryCredentials? {
        let method = "/moby.filesync.v1.Auth/Credentials"
        guard supports(method) else { return nil }
        let host = image.domain == "docker.io" ? "registry-1.docker.io" : image.domain
        guard let answer = try? await client.call(method, ProtobufWriter.message({ $0.text(1, host) })) else {
            return nil
        }
        var (reader, login) = (ProtobufReader(answer), RegistryCredentials(username: "", password: ""))
        while let field = try? reader.next(), let text = try? field.text() {
            if field.number == 1 { login.username = text }
            if field.number == 2 { login.password = text }
        }
        // A secret without a user is a token.
        if login.username.isEmpty { (login.identityToken, login.password) = (login.password, "") }
        return login.isEmpty ? nil : login
    }
}

/// Bytes alone, as several services send them.
struct BytesMessage {
    var data: [UInt8] = []

    init(_ message: [UInt8]) throws(ProtobufReader.Malformed) {
        var reader = ProtobufReader(message)
        while let field = try reader.next() { if field.number == 1 { data = try field.bytes() } }
    }

    static func encode(_ data: [UInt8]) -> [UInt8] { ProtobufWriter.message { $0.data(1, data) } }
}
